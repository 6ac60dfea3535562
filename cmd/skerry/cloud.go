package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/urfave/cli/v2"

	"skerry/cloudsync"
	"skerry/cluster/health"
)

func cloudCommand() *cli.Command {
	return &cli.Command{
		Name:  "cloud",
		Usage: "see and move what goes to the bucket",
		Subcommands: []*cli.Command{
			{
				Name: "status", Usage: "show backlog, lag and last commit", Action: asks(cloudStatus),
				Description: "BACKLOG is what the bucket lacks, LAG the age of the oldest of it, LEFT how long it will take to ship.\n" +
					"Only the node that leads knows LEFT, and WHEN the last COMMIT was.",
			},
			{
				Name: "sync", Usage: "close what is open, ship it, and return when the bucket has it", Action: asks(cloudSync),
				Description: "While the bucket does not answer it waits, for ten minutes at most: skerry cloud status says why.",
			},
			{
				Name: "reship", Usage: "give up the tables, and ship all that the site holds into an empty bucket", Action: asks(cloudReship),
				Description: "For a bucket that is lost for good, or has more than a restored site. First start all gateways with an empty\n" +
					"bucket or prefix as --cloud. What the site has dropped becomes gaps. The old tables are left as they are.",
				Flags: []cli.Flag{yesFlag()},
			},
			{
				Name:  "verify",
				Usage: "read the tables and say what is wrong with them",
				Description: "Without --cloud it reads the bucket of the node at --addr, which must be reachable from here,\n" +
					"with the same file of credentials, and compares it with what the site has shipped. With --cloud it needs no node.",
				Flags: []cli.Flag{
					&cli.StringFlag{Name: "cloud", EnvVars: []string{"SKERRY_CLOUD"}, Usage: "`URL` of the bucket (default: that of the node)"},
					&cli.StringFlag{Name: "site", EnvVars: []string{"SKERRY_SITE"}, Usage: "`NAME` of the site (default: that of the node, or demo with --cloud)"},
				},
				Action: cloudVerify,
			},
			{
				Name: "fleet", Usage: "show all sites that ship to a bucket", ArgsUsage: "URL", Action: cloudFleet,
				Description: "URL is what the sites have as --cloud. It reads the ends of their logs there, and needs no node.",
			},
		},
	}
}

func cloudStatus(ctx context.Context, c *call) (any, func(*table), error) {
	raw, err := c.node.Raw(ctx, "/v1/cloud")
	return cloudRows(raw, err)
}

func cloudSync(ctx context.Context, c *call) (any, func(*table), error) {
	raw, err := c.node.Sync(ctx)
	return cloudRows(raw, err)
}

func cloudReship(ctx context.Context, c *call) (any, func(*table), error) {
	var bucket struct {
		URL string `json:"url"`
	}
	raw, err := c.node.Raw(ctx, "/v1/cloud")
	if err == nil {
		err = json.Unmarshal(raw, &bucket)
	}
	if err != nil {
		return nil, nil, err
	}
	what := "the site would never ship to its old tables again, nor erase in them. New ones at " + bucket.URL +
		" would get only what the gateways still hold; after a restore that includes what was erased since the file was saved"
	if err := confirm(c.Context, what); err != nil {
		return nil, nil, err
	}
	return bucket, func(t *table) {
		t.line("the site ships all that it holds to " + bucket.URL + ": skerry cloud status shows how far it is")
	}, c.node.Reship(ctx)
}

// cloudRows are a bucket's status as a node wrote it.
func cloudRows(raw json.RawMessage, err error) (any, func(*table), error) {
	var s cloudsync.Status
	if err == nil {
		err = json.Unmarshal(raw, &s)
	}
	return raw, func(t *table) {
		if s.State == cloudsync.Following {
			t.line(fmt.Sprintf("%s, seen from %s: another node leads and ships", s.URL, s.Node))
		} else {
			t.line(fmt.Sprintf("%s, %s at node %s", s.URL, s.State, s.Node))
		}
		told := ""
		for _, b := range s.Tables { // the same keeps all of them, or each has its own
			if b.LastError != "" && b.LastError != told {
				told = b.LastError
				t.line(b.Table + ": " + told)
			}
			if b.CareError != "" {
				t.line(b.Table + ", where erased rows may be left: " + b.CareError)
			}
		}
		if s.LastError != "" && told == "" {
			t.line("last error: " + s.LastError)
		}
		t.row("TABLE", "SITE HAS", "BUCKET HAS", "BACKLOG ROWS", "BACKLOG BYTES", "LAG", "LEFT", "COMMIT", "WHEN")
		for _, b := range s.Tables {
			when := "-"
			if b.LastCommit != nil {
				when = b.LastCommit.String()
			}
			seconds := func(s float64) time.Duration { return time.Duration(s * float64(time.Second)).Round(time.Second) }
			t.row(b.Table, b.Last, b.Synced, b.BacklogRows, b.BacklogBytes, seconds(b.LagSeconds), seconds(b.LeftSeconds), b.Commit, when)
		}
	}, err
}

func cloudVerify(c *cli.Context) error {
	if _, err := operands(c); err != nil {
		return err
	}
	if _, err := wantsJSON(c); err != nil {
		return err
	}
	url, site, known, err := bucketOf(c)
	if err != nil {
		return err
	}
	report, err := cloudsync.Verify(c.Context, url, site)
	if err != nil {
		return err
	}
	for _, t := range known {
		report.Expect(t.Table, t.Commit)
	}
	if err := show(c, report, func(t *table) { verifyTable(t, &report) }); err != nil {
		return err
	}
	if n := len(report.Findings); n > 0 {
		return fmt.Errorf("the bucket %s is damaged: %d findings", url, n)
	}
	return nil
}

func cloudFleet(c *cli.Context) error {
	given, err := operands(c, "URL")
	if err != nil {
		return err
	}
	if _, err := wantsJSON(c); err != nil {
		return err
	}
	sites, err := cloudsync.Fleet(c.Context, given[0])
	if err != nil {
		return err
	}
	return show(c, sites, func(t *table) {
		t.row("SITE", "BEHIND", "READINGS", "PENDING", "FRAMES", "GAPS", "GATEWAY", "VERSION")
		for _, s := range sites {
			behind := "-"
			if s.LastCommit != nil {
				behind = health.Age(s.Behind).String()
			}
			t.row(s.Site, behind, s.Readings, s.Pending, s.Frames, s.Gaps, s.Node, s.Version)
		}
		for _, s := range sites {
			if s.Trouble != "" {
				t.line(s.Site + ": " + s.Trouble)
			}
		}
	})
}

// bucketOf is the bucket to verify, and what the site says of its tables where
// a node was asked.
func bucketOf(c *cli.Context) (url, site string, known []cloudsync.TableStatus, err error) {
	url, site = c.String("cloud"), c.String("site")
	if url != "" {
		if site == "" {
			site = defaultSite
		}
		return url, site, nil, nil
	}
	if site != "" {
		return "", "", nil, usagef("--site without --cloud: a node's bucket is of its own site")
	}
	cl, err := connect(c)
	if err != nil {
		return "", "", nil, err
	}
	node, err := cl.Status(c.Context)
	if err != nil {
		return "", "", nil, err
	}
	var status cloudsync.Status
	raw, err := cl.Raw(c.Context, "/v1/cloud")
	if err == nil {
		err = json.Unmarshal(raw, &status)
	}
	if err == nil && status.URL == "" {
		err = errors.New("the node names no bucket: give --cloud URL")
	}
	return status.URL, node.Site, status.Tables, err
}

func verifyTable(t *table, r *cloudsync.Report) {
	t.row("TABLE", "COMMITS TO", "FILES", "ROWS", "LAST", "BYTES")
	for _, b := range r.Tables {
		t.row(b.Table, b.Commit, b.Files, b.Rows, b.Last, b.Bytes)
	}
	for _, f := range r.Notes {
		t.line("note: " + f.String())
	}
	for _, f := range r.Findings {
		t.line("WRONG: " + f.String())
	}
	if r.OK() {
		t.line("nothing is wrong")
	}
}
