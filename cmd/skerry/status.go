package main

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"skerry/cluster"
	"skerry/cluster/health"
	"skerry/device/camera"
)

func statusCommand() *cli.Command {
	return &cli.Command{
		Name:  "status",
		Usage: "say how the site does, and what is to be done",
		Description: "Any node can say it, also where none leads. With -o json the verdict is followed by all that the asked\n" +
			"node knows of itself.",
		Action: asks(status),
	}
}

func status(ctx context.Context, c *call) (any, func(*table), error) {
	// What the node adds to its status is passed on in JSON as it came.
	raw, err := c.node.Raw(ctx, "/v1/status")
	if err != nil {
		return nil, nil, err
	}
	var s struct {
		cluster.Status
		Verdict  health.Verdict   `json:"verdict"`
		Gateways []health.Gateway `json:"gateways"`
		Cameras  []camera.Stats   `json:"cameras"`
	}
	if err := json.Unmarshal(raw, &s); err != nil {
		return nil, nil, fmt.Errorf("status: %w", err)
	}
	meet(ctx, c)
	return raw, func(t *table) {
		t.line(s.Verdict.Sentence)
		printReasons(t, s.Verdict.Reasons)
		t.line("")
		t.row("NAME", "ROLE", "HEALTH", "DISK", "UP")
		for i := range s.Gateways {
			g := &s.Gateways[i]
			t.row(g.Name, g.Role, g.Health, diskText(g.Report), upText(g.Report))
		}
		for i := range s.Cameras {
			t.line("camera " + s.Cameras[i].Device + ": " + cameraText(&s.Cameras[i]))
		}
	}, nil
}

// printReasons prints what is wrong, and below it what to do: once where that is the same for
// several gateways.
func printReasons(t *table, reasons []health.Reason) {
	advice := func(i int) []string {
		return append(fold(reasons[i].Detail.String(), 78), fold(reasons[i].Do.String(), 78)...)
	}
	for i, r := range reasons {
		if i == 0 || !slices.Equal(advice(i-1), advice(i)) {
			t.line("")
		}
		t.line("- " + r.Text.String())
		if i+1 < len(reasons) && slices.Equal(advice(i), advice(i+1)) {
			continue
		}
		for _, line := range advice(i) {
			t.line("  " + line)
		}
	}
}

// fold breaks a text into lines of so many bytes, or more where a word is longer.
func fold(text string, width int) (lines []string) {
	for _, word := range strings.Fields(text) {
		if last := len(lines) - 1; last >= 0 && len(lines[last])+1+len(word) <= width {
			lines[last] += " " + word
		} else {
			lines = append(lines, word)
		}
	}
	return lines
}

// diskText is how much room a gateway has, "-" where it does not answer.
func diskText(r *health.Report) string {
	if r == nil {
		return "-"
	}
	return fmt.Sprintf("%s of %s free", byteText(float64(r.Disk.Free)), byteText(float64(r.Disk.Total)))
}

// upText is how long a gateway's process runs.
func upText(r *health.Report) string {
	if r == nil {
		return "-"
	}
	return health.Age(r.Uptime).String()
}
