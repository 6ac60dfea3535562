package cloudsync

import (
	"context"
	"fmt"
	"time"

	"skerry/cluster"
	"skerry/fsm"
)

// patience is how long a Sync sees no progress before it returns the duty's
// error, if there is one, or that the site has no leader. Shipping goes on
// trying all the same.
const patience = 15 * time.Second

// leaderEvery is how often a Sync elsewhere asks the leader what keeps it from shipping.
const leaderEvery = 2 * time.Second

// Sync closes what is open and returns when the tables have all that was
// acknowledged before the call. It works at any node; at the leader it also
// ends a pause after an error, and returns the error if it comes again: at once
// where somebody must mend its cause, else after some patience.
//
// Errors: those of Propose, what stops the shipping or keeps it from going on,
// and ctx's own with the duty's last error where this node leads.
func (s *Syncer) Sync(ctx context.Context) error {
	if err := propose(ctx, s.node, fsm.CutCommand{}); err != nil {
		return fmt.Errorf("close what is open: %w", err)
	}
	view, err := s.node.View(ctx, cluster.Linearizable)
	if err != nil {
		return err
	}
	goal := goalOf(view)
	before, _ := s.now()
	s.wish()
	left, tired := goal.left(view), time.NewTimer(patience)
	defer tired.Stop()
	ask, asked := time.NewTicker(leaderEvery), left // asked is what was left then
	defer ask.Stop()
	for {
		applied := s.node.Applied()
		now, changed := s.now()
		view, err := s.node.View(ctx, cluster.Local)
		if err != nil {
			return err
		}
		rest := goal.left(view)
		if rest == 0 {
			return nil
		}
		if rest < left {
			left = rest
			tired.Reset(patience)
		}
		trouble := goal.trouble(view, &now)
		if trouble.stopped && now.attempts > before.attempts {
			return fmt.Errorf("shipping has stopped: %w", trouble.err)
		}
		select {
		case <-ctx.Done():
			if trouble.err != nil {
				return fmt.Errorf("%w; shipping last failed with: %w", ctx.Err(), trouble.err)
			}
			return fmt.Errorf("the bucket lacks %d rows yet, see skerry cloud status: %w", rest, ctx.Err())
		case <-ask.C:
			if now.state == Following && rest == asked {
				if why, stopped := s.cfg.Leader(ctx); stopped {
					return fmt.Errorf("the leader's shipping has stopped: %s", why)
				}
			}
			asked = rest
		case <-tired.C:
			if trouble.err != nil && now.attempts > before.attempts {
				return fmt.Errorf("shipping makes no progress and goes on trying, %d rows are left: %w", rest, trouble.err)
			}
			if _, err := s.node.View(ctx, cluster.Linearizable); err != nil {
				return fmt.Errorf("%d rows are left to ship: %w", rest, err) // nobody leads, so nobody ships
			}
			if now.state == Following {
				if why, _ := s.cfg.Leader(ctx); why != "" {
					return fmt.Errorf("the leader makes no progress and goes on trying, %d rows are left: %s", rest, why)
				}
			}
			tired.Reset(patience)
		case <-applied:
		case <-changed:
		}
	}
}

// goal is the last closed seq of each stream; it may be 0 where the table lacks nothing.
type goal [3]fsm.Seq

func goalOf(view View) goal {
	var g goal
	for _, stream := range []fsm.Stream{fsm.Readings, fsm.Frames} {
		for _, cut := range view.Cuts(stream, settled(view, stream).Prefix()+1) {
			g[stream] = cut.Last
		}
	}
	for _, gap := range view.Gaps(0) {
		g[fsm.Gaps] = gap.Seq
	}
	return g
}

// left is how many rows of the goal the tables lack.
func (g goal) left(view View) uint64 {
	var n uint64
	for stream := range g {
		n += g.leftOf(view, fsm.Stream(stream))
	}
	return n
}

func (g goal) leftOf(view View, stream fsm.Stream) uint64 {
	return rows(minus(upTo(g[stream]), settled(view, stream)))
}

// trouble is what keeps the goal from being reached, the one that somebody must mend before others.
func (g goal) trouble(view View, p *progress) (worst trouble) {
	for stream := range g {
		t := p.of(fsm.Stream(stream))
		if t.err != nil && g.leftOf(view, fsm.Stream(stream)) > 0 && (worst.err == nil || t.stopped) {
			worst = t
		}
	}
	return worst
}
