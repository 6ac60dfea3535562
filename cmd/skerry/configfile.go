package main

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/pelletier/go-toml/v2"
	"github.com/urfave/cli/v2"
)

// notInFile are the agent's flags that are no settings of a config file.
var notInFile = []string{"config", "help", "h"}

// readConfigFile sets the flags that neither the command line nor the
// environment has set; "" is no file. Its keys are the flags' names. A key that
// is not known and a value that its flag does not take are errors that name the line.
func readConfigFile(c *cli.Context, file string) error {
	if file == "" {
		return nil
	}
	text, err := os.ReadFile(file)
	if err != nil {
		return usagef("--config: %w", err)
	}
	text = bytes.TrimPrefix(text, []byte("\ufeff")) // editors on Windows begin with it
	var values map[string]any
	if err := toml.Unmarshal(text, &values); err != nil {
		var at *toml.DecodeError
		if errors.As(err, &at) {
			line, _ := at.Position()
			err = fmt.Errorf("line %d: %w", line, err)
		}
		return usagef("--config %s: %w", file, err)
	}
	for _, name := range slices.Sorted(maps.Keys(values)) {
		known := func(f cli.Flag) bool { return f.Names()[0] == name }
		if !slices.ContainsFunc(agentFlags(), known) || slices.Contains(notInFile, name) {
			return usagef("--config %s: line %d: there is no setting %q", file, lineOf(name, text), name)
		}
		if c.IsSet(name) {
			continue
		}
		if err := setFlag(c, name, values[name]); err != nil {
			return usagef("--config %s: line %d: %s: %w", file, lineOf(name, text), name, err)
		}
	}
	return nil
}

// setFlag sets a flag to a value of the file; a list flag item by item.
func setFlag(c *cli.Context, name string, value any) error {
	list, ok := value.([]any)
	if !ok {
		list = []any{value}
	}
	for _, item := range list {
		if err := c.Set(name, fmt.Sprint(item)); err != nil {
			return err
		}
	}
	return nil
}

// lineOf is the line of a file that has a key, or the table of this name.
func lineOf(key string, text []byte) int {
	return 1 + slices.IndexFunc(strings.Split(string(text), "\n"), func(line string) bool {
		name, _, _ := strings.Cut(line, "=")
		return strings.Trim(name, "[]\"' \t") == key
	})
}
