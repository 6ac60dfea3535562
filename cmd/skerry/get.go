package main

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"strconv"
	"time"

	"github.com/urfave/cli/v2"

	"skerry/cluster"
	"skerry/cmd/skerry/client"
)

// pageReadings is how many readings one request asks for.
const pageReadings = 10_000

func consistencyFlag() cli.Flag {
	return &cli.StringFlag{Name: "consistency", Value: "linearizable", Usage: "what the answer must hold: linearizable, leader or local"}
}

func getCommand() *cli.Command {
	return &cli.Command{
		Name:      "get",
		Usage:     "print the latest reading of every series, or of those that a pattern picks, or the history of one",
		ArgsUsage: "[DEVICE[/RESOURCE]]",
		Description: "Without --from, --to and --limit it prints latest readings, with any of them the history of a series\n" +
			"by time; with --step one value for each window of time in which there are readings. For latest readings\n" +
			"DEVICE and RESOURCE are patterns: * stands for any characters, '/' too, ? for one. Quote them for the\n" +
			"shell. A device with a '/' in its name ends with one more. -o takes table, json and csv.",
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "from", Usage: "first `TIME`: " + boundForms},
			&cli.StringFlag{Name: "to", Usage: "`TIME` to stop before"},
			&cli.IntFlag{Name: "limit", Usage: "print at most `N` readings (default: all)"},
			&cli.StringFlag{Name: "order", Value: "asc", Usage: "asc, or desc for the newest first"},
			&cli.StringFlag{Name: "step", Usage: "print one value for each window of this `DURATION`: 30s, 5m, 1d"},
			&cli.StringFlag{Name: "agg", Value: "avg", Usage: "what it is of the readings in the window: min, max, avg, count, last, or the increase of a counter"},
			consistencyFlag(),
		},
		Action: get,
	}
}

func get(c *cli.Context) error {
	device, resource, err := seriesOperand(c)
	if err != nil {
		return err
	}
	out, err := newReadingWriter(c.App.Writer, c.String("o"))
	if err != nil {
		return err
	}
	query, history, err := rangeQuery(c)
	if err != nil {
		return err
	}
	for _, name := range []string{"order", "step", "agg"} {
		if c.IsSet(name) {
			query.Set(name, c.String(name))
			history = true
		}
	}
	if c.IsSet("limit") {
		if c.Int("limit") < 1 {
			return usagef("--limit %d is not positive", c.Int("limit"))
		}
		history = true
	}
	node, err := connect(c)
	if err != nil {
		return err
	}
	switch {
	case !history:
		return printLatest(c, node, device, resource, query, out)
	case resource == "":
		return usagef("a history is of one series: write %s/RESOURCE", cmp.Or(device, "DEVICE"))
	case c.IsSet("step"):
		return printWindows(c, node, device, resource, query)
	}
	return printPages(query, c.Int("limit"), out, func() (client.Page, error) { return node.Series(c.Context, device, resource, query) })
}

// rangeQuery is the query that --consistency, --from and --to stand for; ranged tells
// whether one of the latter is given.
func rangeQuery(c *cli.Context) (query url.Values, ranged bool, err error) {
	if _, err := cluster.ParseConsistency(c.String("consistency")); err != nil {
		return nil, false, usageError{err}
	}
	query = url.Values{"consistency": {c.String("consistency")}}
	for _, name := range []string{"from", "to"} {
		if !c.IsSet(name) {
			continue
		}
		t, err := parseBound(name, c.String(name))
		if err != nil {
			return nil, false, err
		}
		query.Set(name, t.UTC().Format(time.RFC3339Nano))
		ranged = true
	}
	return query, ranged, nil
}

// printLatest prints the latest reading of each series that the patterns pick.
func printLatest(c *cli.Context, node *client.Client, device, resource string, query url.Values, out readingWriter) error {
	pick(query, device, resource)
	return printPages(query, 0, out, func() (client.Page, error) {
		page, err := node.LatestPage(c.Context, query)
		switch {
		case err != nil || len(page.Readings) > 0 || device == "":
			return page, err
		case resource == "":
			return page, fmt.Errorf("device %q has no readings: skerry device show %s prints what is known of it", device, device)
		}
		return page, fmt.Errorf("device %q has no reading of %q: skerry get %s/ prints what it has", device, resource, device)
	})
}

// printPages prints page after page.
func printPages(query url.Values, limit int, out readingWriter, ask func() (client.Page, error)) error {
	next, err := eachPage(query, limit, func() (int, string, error) {
		page, err := ask()
		if err != nil {
			return 0, "", err
		}
		for i := range page.Readings {
			err = errors.Join(err, out.add(&page.Readings[i]))
		}
		return len(page.Readings), page.Next, err
	})
	if err != nil {
		return err
	}
	return out.close(next)
}

// eachPage has ask take page after page, at most limit rows in all (0 for no bound), and
// returns the cursor of what is left, "" when nothing is.
func eachPage(query url.Values, limit int, ask func() (rows int, next string, err error)) (string, error) {
	for taken := 0; ; {
		size := pageReadings
		if limit > 0 {
			size = min(size, limit-taken)
		}
		query.Set("limit", strconv.Itoa(size))
		rows, next, err := ask()
		if taken += rows; err != nil || next == "" || taken == limit {
			return next, err
		}
		query.Set("cursor", next)
	}
}
