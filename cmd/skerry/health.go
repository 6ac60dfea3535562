package main

import (
	"context"
	"time"

	"skerry/cloudsync"
	"skerry/cluster/health"
	"skerry/fsm"
)

// judgeEvery is the longest time between two verdicts.
const judgeEvery = 5 * time.Second

// health is what the parts beside the node say to who makes the verdict on the site.
func (p *parts) health() (h health.Parts) {
	if p.bucket != nil {
		if s, err := p.bucket.Status(context.Background()); err == nil { // of this node's own view, which waits for nobody
			h.Bucket = bucketHealth(&s, p.ages)
		}
	}
	for _, cam := range p.cameras {
		if s := cam.Stats(); !s.Connected && s.LastError != "" {
			h.Cameras = append(h.Cameras, health.FailedCamera{Device: s.Device, Failure: s.LastError})
		}
	}
	if p.backups != nil {
		if s := p.backups.State(); s.Error != "" {
			h.Backup = &health.FailedBackup{Dir: s.Dir, Failure: s.Error}
		}
	}
	if p.webhook != nil {
		h.Webhook = new(p.webhook.State())
	}
	return h
}

func bucketHealth(s *cloudsync.Status, ages cloudsync.Ages) *health.Bucket {
	b := &health.Bucket{Failure: s.LastError, Stopped: s.State == cloudsync.Stopped}
	for _, t := range s.Tables {
		b.Behind = max(b.Behind, t.LagSeconds)
	}
	if b.Backlog = s.Tables[fsm.Readings].BacklogRows; b.Backlog > 0 {
		b.Due = max(0, ages.Of(b.Backlog).Seconds()-b.Behind)
	}
	return b
}

func (p *parts) bucketInDoubt(s fsm.Stream) bool { return p.bucket != nil && p.bucket.InDoubt(s) }

// leadersBucket is what keeps the leader from shipping.
func (p *parts) leadersBucket(ctx context.Context) (why string, stopped bool) {
	r, err := p.node.LeaderHealth(ctx)
	if err != nil {
		return "", false
	}
	if r.Parts.Bucket == nil {
		return "the gateway that leads knows of no bucket: start it with the same --cloud as the others", true
	}
	return r.Parts.Bucket.Failure, r.Parts.Bucket.Stopped
}

// followVerdict has the verdict made while nobody asks for it, for the events and the webhook.
func (p *parts) followVerdict(ctx context.Context) {
	tick := time.NewTicker(judgeEvery)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		v := p.node.Verdict()
		if p.webhook == nil {
			continue
		}
		if err := p.webhook.Follow(ctx, &v); err != nil && ctx.Err() == nil {
			p.log.Error("the webhook was not told how the site is: check --webhook and the network; it is tried again", "err", err)
		}
	}
}
