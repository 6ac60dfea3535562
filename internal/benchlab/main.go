// Command benchlab measures what a load alone does not show: how long a node that
// holds much takes to start, what work in the background does to the answers that
// devices wait for, and what the page in a browser costs.
// It makes a site of its own from the binary that -skerry names.
//
//	benchlab start   [-readings N] [-series N] [-log MIB] ...
//	benchlab disturb [-rate N] [-rounds N] ...
//	benchlab console [-dir FOLDER] [-pages N] ...
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"

	"skerry/cmd/skerry/site"
)

const siteName = "bench"

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := run(ctx, os.Args[1:])
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "benchlab:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, args []string) error {
	if len(args) > 0 {
		switch args[0] {
		case "start":
			return start(ctx, args[1:])
		case "console":
			return console(ctx, args[1:])
		case "disturb":
			return disturb(ctx, args[1:])
		}
	}
	return errors.New("say what to measure: start, disturb or console; -help after it lists the flags")
}

// common are the flags of all measurements.
type common struct {
	*flag.FlagSet
	binary, dir, profile string
	agent                []string // further flags of the agents
	clients              int
	seed                 uint64
	prepare              func(dir string) error // fills the folder before the nodes start; nil does not
}

func newCommon(name, profile string, clients int) *common {
	c := &common{FlagSet: flag.NewFlagSet(name, flag.ExitOnError)}
	c.StringVar(&c.binary, "skerry", "bin/skerry", "the binary to measure")
	c.StringVar(&c.dir, "dir", "", "folder for the site, kept afterwards (default: a temporary one)")
	c.StringVar(&c.profile, "profile", profile, "of the nodes")
	c.Func("agent-flag", "FLAG=VALUE for the agents, as log-store=bolt", func(text string) error {
		c.agent = append(c.agent, "--"+text)
		return nil
	})
	c.IntVar(&c.clients, "clients", clients, "how many send readings one by one")
	c.Uint64Var(&c.seed, "seed", rand.Uint64(), "of the values")
	return c
}

// site starts three nodes that take a snapshot after so many bytes of log. end stops
// them, and removes a folder that was not named.
func (c *common) site(ctx context.Context, snapshotAfter int64, bucket bool) (s *site.Site, end func() error, err error) {
	dir, remove := c.dir, func() error { return nil }
	if dir == "" {
		if dir, err = os.MkdirTemp("", "benchlab-*"); err != nil {
			return nil, nil, err
		}
		remove = func() error { return os.RemoveAll(dir) }
	}
	if c.prepare != nil {
		if err := c.prepare(dir); err != nil {
			return nil, nil, errors.Join(err, remove())
		}
	}
	cfg := site.Config{
		Binary: c.binary, Dir: dir, Nodes: 3, Site: siteName,
		Args: append([]string{"--profile", c.profile, "--snapshot-after", fmt.Sprint(snapshotAfter)}, c.agent...),
	}
	if bucket {
		cfg.Cloud = "file://" + filepath.Join(dir, "bucket")
	}
	if s, err = site.Start(ctx, cfg); err != nil {
		return nil, nil, fmt.Errorf("%w (the nodes' logs are in %s)", err, dir)
	}
	return s, func() error { return errors.Join(s.Close(), remove()) }, nil
}

// pause waits for d, or returns ctx's error when that ends before.
func pause(ctx context.Context, d time.Duration) error {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
