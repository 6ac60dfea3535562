package demo

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"time"

	"golang.org/x/sync/errgroup"

	"skerry/cmd/skerry/site"
	"skerry/device"
	"skerry/device/sim"
)

const (
	siteName = "demo"
	// shipAfter has the bucket filled while it is looked at, through changes
	// of the leader.
	shipAfter = "5s"
)

// Config is what is shown.
type Config struct {
	Nodes     int
	Dir       string        // an empty folder for the nodes and the bucket
	Duration  time.Duration // of the load, 0 until ctx is done
	KillEvery time.Duration // kills the leader that often, 0 never
	Sensors   int
	Every     time.Duration // between two measurements of a sensor
	Seed      uint64        // of the sensors
	Out       io.Writer     // where it tells what happens
}

// demo is a run.
type demo struct {
	cfg    Config
	bucket string // its URL
	site   *site.Site
	camera camera
	ledger device.Ledger
	meter  meter
	tell   teller
	began  time.Time // of the load
}

// Run shows the site until the duration is over or ctx is done, then settles
// and audits it. The report is valid when err is nil; whether the promise was
// kept is report.Err.
func Run(ctx context.Context, cfg Config) (report Report, err error) {
	d := &demo{cfg: cfg, bucket: "file://" + filepath.Join(cfg.Dir, "bucket"), tell: teller{w: cfg.Out}}
	d.camera.visits = sim.Visits{Seed: cfg.Seed, Start: time.Now()}
	source, stop, err := d.camera.start()
	if err != nil {
		return Report{}, err
	}
	defer stop()
	d.site, err = site.Start(ctx, site.Config{
		Dir: cfg.Dir, Nodes: cfg.Nodes, Site: siteName, Cloud: d.bucket,
		Args:     []string{"--ship-after", shipAfter},
		NodeArgs: map[string][]string{fmt.Sprint("n", cfg.Nodes): {"--camera", cameraName + "=" + source}},
	})
	if err != nil {
		return Report{}, err
	}
	defer func() { err = errors.Join(err, d.site.Close()) }()
	kills, err := d.play(ctx)
	if err != nil {
		return Report{}, err
	}
	d.tell.event("the sensors have stopped: shipping, then reading every node's history")
	report, err = d.settle(context.WithoutCancel(ctx))
	report.Kills = kills
	return report, err
}

// play runs the load, and the kills beside it, until its time is over.
func (d *demo) play(ctx context.Context) (kills int, err error) {
	load, err := d.newLoad()
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, load.close()) }()
	if err := d.prepare(ctx, load); err != nil {
		return 0, err
	}
	d.announce()
	if d.cfg.Duration > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, d.cfg.Duration)
		defer cancel()
	}
	d.began = time.Now()
	k := killer{site: d.site, shown: d.shown(), every: d.cfg.KillEvery, tell: &d.tell}
	g, gctx := errgroup.WithContext(ctx)
	g.Go(func() error { d.watch(gctx); return nil })
	g.Go(func() error { return k.run(gctx) })
	g.Go(func() error { return load.sensors.Run(gctx) })
	g.Go(func() error { return d.revive(gctx) })
	err = g.Wait()
	return k.kills, err
}

// shown is the node whose page people are sent to, and which watches the camera. It is the
// last one, because the first one begins as the leader.
func (d *demo) shown() *site.Node { return d.site.Nodes[len(d.site.Nodes)-1] }

// announce tells where the page and the nodes are.
func (d *demo) announce() {
	d.tell.event("see the site in a browser: http://%s", d.shown().Addresses.HTTP)
	d.tell.event("%d nodes, in %s", d.cfg.Nodes, d.cfg.Dir)
	for _, n := range d.site.Nodes {
		d.tell.event("%s: http://%s  coap://%s  log %s", n.Name, n.Addresses.HTTP, n.Addresses.CoAP, n.Log)
	}
}
