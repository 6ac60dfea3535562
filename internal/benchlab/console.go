package main

import (
	"bufio"
	"context"
	_ "embed"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"skerry/cmd/skerry/bench"
	"skerry/cmd/skerry/site"
)

const (
	// pagePoll is how often a page asks. The copies of a request are spread over this time.
	pagePoll = 2 * time.Second
	// These have a value a minute.
	viewedSeries, zoomedSeries, unreadSeries = "meter-3500/temperature", "meter-7500/temperature", "meter-5500/temperature"
	// liveSeries is one that the load posts to.
	liveSeries = "dev-0/temperature"
)

//go:embed console.js
var consoleScript string

// consolePlan is how the page is measured.
type consolePlan struct {
	*common
	pages, rounds int
	load          bench.Config
	copies        atomic.Int64 // how many are made of each request of the browser now
}

// console times the page of a site with a year behind it in Chromium. Then it measures, in turns with and
// without further open pages, the leader's processor time and how long posts take. So many browsers would
// take the machine for themselves: each request of one real page is sent once more for each of them.
func console(ctx context.Context, args []string) (err error) {
	p := consolePlan{common: newCommon("console", "ssd", 64)}
	p.IntVar(&p.pages, "pages", 20, "how many are open")
	p.IntVar(&p.rounds, "rounds", 3, "how often they are opened and closed")
	p.Float64Var(&p.load.Rate, "rate", 200, "posts a second")
	p.DurationVar(&p.load.Duration, "duration", time.Minute, "of each half of a round; a page asks for some things once a minute")
	_ = p.Parse(args) // ends the program
	p.prepare = func(dir string) error {
		if _, err := os.Stat(filepath.Join(dir, "n1")); err == nil { // of an earlier run
			return nil
		}
		return liveYear(ctx, dir, p.seed)
	}
	s, end, err := p.site(ctx, 256<<20, false)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, end()) }()
	leader, err := s.WaitLeader(ctx)
	if err != nil {
		return err
	}
	p.load.To, p.load.Pids, p.load.Clients = []netip.AddrPort{netip.MustParseAddrPort(leader.Addresses.CoAP)}, []int{leader.PID()}, p.clients
	p.load.Warmup = pagePoll
	if _, err := bench.Run(ctx, bench.Config{To: p.load.To, Clients: p.clients, Rate: p.load.Rate, Duration: pagePoll, Seed: p.seed}); err != nil {
		return err
	}
	return p.browse(ctx, leader)
}

// browse runs console.js, and the rounds once that has its page open.
func (p *consolePlan) browse(ctx context.Context, node *site.Node) error {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	g, ctx := errgroup.WithContext(ctx)
	browser := exec.CommandContext(ctx, "node", "-", "http://"+node.Addresses.HTTP, viewedSeries, zoomedSeries, unreadSeries, liveSeries)
	browser.Stdin, browser.Stderr = strings.NewReader(consoleScript), os.Stderr
	browser.Cancel = func() error { return browser.Process.Signal(os.Interrupt) } // it then closes Chromium
	out, err := browser.StdoutPipe()
	if err != nil {
		return err
	}
	if err := browser.Start(); err != nil {
		return err
	}
	client := &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: p.pages}}
	for lines := bufio.NewScanner(out); lines.Scan(); {
		switch line := lines.Text(); {
		case line == "open":
			g.Go(func() error { defer stop(); return p.compare(ctx) })
		case strings.HasPrefix(line, "http://"):
			for range p.copies.Load() {
				g.Go(func() error { return askAgain(ctx, client, line) })
			}
		default:
			fmt.Println(line)
		}
	}
	if err = browser.Wait(); ctx.Err() != nil { // it was told to end
		err = nil
	}
	stop()
	return errors.Join(err, g.Wait())
}

// compare prints a line for each round.
func (p *consolePlan) compare(ctx context.Context) error {
	for round := range p.rounds {
		var core, p99 [2]float64
		for _, i := range []int{round % 2, 1 - round%2} { // each goes first in turn
			p.copies.Store(int64(p.pages * (1 - i)))
			p.load.Seed = rand.Uint64()
			r, err := bench.Run(ctx, p.load)
			if err := errors.Join(err, ctx.Err()); err != nil {
				return err
			}
			core[i], p99[i] = 100*r.CPUPerRequest*r.RequestsPerSec/1e6, r.P99Millis
		}
		fmt.Printf("with and without %d copies of a page's requests: posts' p99 %.2f and %.2f ms; %.2f and %.2f %% of a core, %.3f %% a page\n",
			p.pages, p99[0], p99[1], core[0], core[1], (core[0]-core[1])/float64(p.pages))
	}
	return nil
}

// askAgain sends a request of the browser as another page would, a little later.
func askAgain(ctx context.Context, client *http.Client, url string) error {
	if err := pause(ctx, rand.N(pagePoll)); err != nil {
		return err
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return err
	}
	req.Header.Set("Accept-Encoding", "gzip")
	resp, err := client.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return fmt.Errorf("%s answers %s", url, resp.Status)
	}
	_, err = io.Copy(io.Discard, resp.Body)
	return err
}
