package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/urfave/cli/v2"

	"skerry/api"
	"skerry/cmd/skerry/client"
	"skerry/fsm"
)

const (
	// exportTries bounds how often an export goes on after an answer that broke
	// off, without a reading between.
	exportTries = 10
	exportPause = 2 * time.Second
)

func exportCommand() *cli.Command {
	return &cli.Command{
		Name:      "export",
		Usage:     "write readings as CSV, JSON lines or Parquet",
		ArgsUsage: "[DEVICE[/RESOURCE]]",
		Description: "All readings that the site has when it is asked, in the order in which they entered it; or those\n" +
			"that patterns and times pick. DEVICE and RESOURCE are patterns: * stands for any characters, '/' too,\n" +
			"? for one. A pattern with a '/' in the device ends with one more. -o takes csv, json (one reading a\n" +
			"line) and parquet; a file's name says it too. At the end it tells how many readings there are and\n" +
			"the seq of the last one: --after and that seq export what has come in since. Where the site has no\n" +
			"leader it writes what the asked node has, and says how old that is.",
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "file", Usage: "write `FILE`, which is complete or not there (default: standard output)"},
			&cli.Uint64Flag{Name: "after", Usage: "begin after `SEQ`"},
			&cli.StringFlag{Name: "from", Usage: "first `TIME`: " + boundForms},
			&cli.StringFlag{Name: "to", Usage: "`TIME` to stop before"},
			consistencyFlag(),
		},
		Action: export,
	}
}

func export(c *cli.Context) error {
	query, _, err := rangeQuery(c)
	if err != nil {
		return err
	}
	device, resource, err := seriesOperand(c)
	if err != nil {
		return err
	}
	pick(query, device, resource)
	format, err := exportFormat(c.String("o"), c.String("file"))
	if err != nil {
		return err
	}
	cl, err := connect(c)
	if err != nil {
		return err
	}
	var count, last uint64 = 0, c.Uint64("after")
	var newest time.Time
	leaderless := false
	err = toFile(c.App.Writer, c.String("file"), func(w io.Writer) error {
		out, err := newReadingWriter(w, format)
		if err != nil {
			return err
		}
		for tries := 0; ; tries++ {
			query.Set("after", strconv.FormatUint(last, 10))
			err := cl.Each(c.Context, query, func(r *api.Reading) error {
				count, last, tries = count+1, uint64(r.Seq), 0
				if r.Received.After(newest) {
					newest = r.Received.Time
				}
				return out.add(r)
			})
			if err == nil {
				return out.close("")
			}
			if client.IsNoLeader(err) && !leaderless && !c.IsSet("consistency") {
				leaderless = true
				query.Set("consistency", "local")
				continue
			}
			if !errors.Is(err, client.ErrBroken) || tries == exportTries || sleep(c.Context, exportPause, err) != nil {
				return fmt.Errorf("after %d readings, the last with seq %d: %w", count, last, err)
			}
		}
	})
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(c.App.ErrWriter, "exported %d readings, the last with seq %d\n", count, last)
	if leaderless {
		asOf := "none is new"
		if !newest.IsZero() {
			asOf = "the newest came in at " + fsm.Time{Time: newest}.String()
		}
		_, err = fmt.Fprintf(c.App.ErrWriter, "the site has no leader: these are the readings of the asked node, %s; other gateways may have newer ones\n", asOf)
	}
	return err
}

// exportFormat is that of newReadingWriter, by what -o says or a file's name.
func exportFormat(o, file string) (string, error) {
	if o == "" {
		o = map[string]string{".json": "json", ".jsonl": "json", ".ndjson": "json", ".parquet": "parquet"}[filepath.Ext(file)]
	}
	switch o {
	case "", "csv":
		return "csv", nil
	case "json":
		return "jsonl", nil
	case "parquet":
		return o, nil
	}
	return "", usagef("-o %s is not known here: use csv, json or parquet", o)
}

// toFile has write fill a new file that everybody may read, or stdout where name
// is "".
func toFile(stdout io.Writer, name string, write func(io.Writer) error) error {
	if name == "" {
		return write(stdout)
	}
	return newFile(name, 0o644, func(f *os.File) error { return write(f) })
}
