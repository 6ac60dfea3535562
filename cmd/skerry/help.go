package main

import (
	"slices"
	"strings"

	"github.com/urfave/cli/v2"
)

// helpWidth is that of the text about a flag, in bytes; with its indent it fits 80 columns.
const helpWidth = 66

// flagHelp is a flag in --help: its name on one line, and what it does folded below. A default
// is named unless it is zero: then the flag's own text says what that means.
func flagHelp(f cli.Flag) string {
	head := "--" + f.Names()[0]
	if len(f.Names()[0]) == 1 {
		head = head[1:]
	}
	doc, ok := f.(cli.DocGenerationFlag)
	if !ok {
		return head
	}
	parts := strings.Split(doc.GetUsage(), "`")
	if len(parts) > 1 {
		head += " " + parts[1]
	} else if doc.TakesValue() {
		head += " VALUE"
	}
	if many, ok := f.(cli.DocGenerationSliceFlag); ok && many.IsSliceFlag() {
		head += " (may be repeated)"
	}
	if env := doc.GetEnvVars(); len(env) > 0 {
		head += "  [$" + env[0] + "]"
	}
	text := strings.Join(parts, "")
	if value := doc.GetDefaultText(); doc.TakesValue() && !slices.Contains([]string{"", "0", "0s"}, value) {
		text += " (default: " + value + ")"
	}
	return strings.Join(append([]string{head}, fold(text, helpWidth)...), "\n       ")
}
