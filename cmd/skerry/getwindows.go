package main

import (
	"encoding/csv"
	"errors"
	"fmt"
	"net/url"
	"strconv"
	"strings"

	"github.com/urfave/cli/v2"

	"skerry/api"
	"skerry/cmd/skerry/client"
)

// printWindows prints a series' windows, page after page.
func printWindows(c *cli.Context, node *client.Client, device, resource string, query url.Values) error {
	if step := query.Get("step"); strings.HasSuffix(step, "d") { // a node knows no days
		if seconds, err := parseAge(step); err == nil {
			query.Set("step", strconv.FormatFloat(seconds, 'f', -1, 64))
		}
	}
	cells := csv.NewWriter(c.App.Writer)
	line := func(w *api.Window) error {
		return cells.Write([]string{w.Time.String(), strconv.Itoa(w.Count), w.Printed(), w.Unit})
	}
	switch c.String("o") {
	case "csv":
		if err := cells.Write([]string{"time", "count", "value", "unit"}); err != nil {
			return err
		}
	case "json":
		line = func(w *api.Window) error { return printJSON(c.App.Writer, w) }
	default:
		if _, err := fmt.Fprintf(c.App.Writer, "%-27s  %8s  %s\n", "TIME", "READINGS", "VALUE"); err != nil {
			return err
		}
		line = func(w *api.Window) error {
			_, err := fmt.Fprintf(c.App.Writer, "%-27s  %8d  %s\n", w.Time.String(), w.Count, visible(client.Short(&w.Values)))
			return err
		}
	}
	_, err := eachPage(query, c.Int("limit"), func() (int, string, error) {
		windows, next, err := node.Windows(c.Context, device, resource, query)
		for i := range windows {
			err = errors.Join(err, line(&windows[i]))
		}
		return len(windows), next, err
	})
	cells.Flush()
	return errors.Join(err, cells.Error())
}
