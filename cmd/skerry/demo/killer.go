package demo

import (
	"context"
	"errors"
	"time"

	"skerry/cmd/skerry/site"
)

const (
	// downFor is how long a killed node stays down, so that the page, which asks every 2 s,
	// shows it. Where kills follow each other fast it is half of the time between two.
	downFor = 5 * time.Second
	// spared is how many kills leave out the node whose page people look at.
	spared = 3
)

// killer kills the leader's process with SIGKILL again and again.
type killer struct {
	site  *site.Site
	shown *site.Node // whose page people look at
	every time.Duration
	tell  *teller
	kills int // valid when run has returned
}

// run kills and restarts until ctx is done. When it returns every node's
// process runs, or it returns why one could not be started.
func (k *killer) run(ctx context.Context) error {
	if k.every <= 0 {
		return nil
	}
	ticker := time.NewTicker(k.every)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-ticker.C:
		}
		if err := k.kill(ctx); err != nil {
			return err
		}
	}
}

// kill kills the leader once and starts it again. It waits until all nodes are
// ready first, so that a majority stays; when ctx is done before, it does
// nothing.
func (k *killer) kill(ctx context.Context) error {
	for _, n := range k.site.Nodes {
		if err := n.WaitReady(ctx); err != nil {
			return ignoreDone(ctx, err)
		}
	}
	leader, err := k.victim(ctx)
	if err != nil {
		return ignoreDone(ctx, err)
	}
	pid := leader.PID()
	if err := leader.Kill(); err != nil {
		return err
	}
	k.kills++
	k.tell.event("kill -9 %d: leader %s is dead", pid, leader.Name)
	pause(ctx, min(downFor, k.every/2))
	if err := leader.Start(); err != nil {
		return err
	}
	k.tell.event("%s is started again", leader.Name)
	return nil
}

// victim is the leader. While the shown node is spared, it hands the lead over first. Where no
// other node takes the lead, it is not spared.
func (k *killer) victim(ctx context.Context) (*site.Node, error) {
	leader, err := k.site.WaitLeader(ctx)
	if err != nil || leader != k.shown || k.kills >= spared {
		return leader, err
	}
	if next, err := leader.Client().TransferLead(ctx, ""); err == nil {
		k.tell.event("%s hands the lead to %s, so that its page stays up", leader.Name, next)
	}
	return k.site.WaitLeader(ctx)
}

// revive starts nodes again that somebody kills by hand, as the README invites to, until ctx is done. It
// returns why another one ended.
func (d *demo) revive(ctx context.Context) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case err := <-d.site.Failed():
			killed := (*site.KilledError)(nil)
			if !errors.As(err, &killed) {
				return err
			}
			d.tell.event("%s was killed", killed.Node.Name)
			pause(ctx, downFor)
			if err := killed.Node.Start(); err != nil {
				return err
			}
			d.tell.event("%s is started again", killed.Node.Name)
		}
	}
}

// ignoreDone is nil when err is only that ctx is done.
func ignoreDone(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return nil
	}
	return err
}

// pause returns after d or when ctx is done.
func pause(ctx context.Context, d time.Duration) {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
}
