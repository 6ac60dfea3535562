package cluster

import (
	"context"
	"fmt"
	"slices"

	"skerry/cluster/rowstore"
	"skerry/cluster/space"
	"skerry/cluster/survey"
	"skerry/cluster/transport"
	"skerry/fsm"
)

// makeSpace drops what the site is not to keep, and what it must not keep while
// its disks are full. Each drop is a command, so it is the same everywhere.
func (l *leadership) makeSpace(ctx context.Context, reports []survey.Answer) error {
	if len(reports) == 0 {
		return nil
	}
	var all [len(rowstore.Streams)]survey.Keeping
	for i, s := range rowstore.Streams {
		all[i] = survey.KeepingOf(l.replica, s, reports)
	}
	now := l.logTime()
	for i := range all {
		from, why := all[i].Wanted(now)
		if err := l.retain(ctx, &all[i], from, why); err != nil {
			return err
		}
	}
	if survey.NoMajority(reports) {
		return l.relieve(ctx, &all, reports)
	}
	return l.spare(ctx, reports)
}

// retain proposes the drop of what comes before from.
func (l *leadership) retain(ctx context.Context, k *survey.Keeping, from fsm.Seq, why string) error {
	from = k.Allowed(from)
	if from <= k.From {
		return nil
	}
	if doubt := l.cfg.BucketInDoubt; !k.Lost && doubt != nil && doubt(k.Stream) {
		return nil // the site may hold the last copy
	}
	cmd := fsm.RetainCommand{Stream: k.Stream, From: from}
	if k.Lost {
		cmd.Reason = why
	}
	if err := l.commit(ctx, cmd); err != nil {
		return fmt.Errorf("drop %s before %d: %w", k.Stream, from, err)
	}
	l.log.Info("dropped", "stream", k.Stream, "first", k.From, "last", from-1, "why", why)
	k.From = from
	return nil
}

// relieve drops the oldest rows while no majority has room: of the stream that
// takes more, as much as brings the fullest disk back.
func (l *leadership) relieve(ctx context.Context, all *[len(rowstore.Streams)]survey.Keeping, reports []survey.Answer) error {
	var need int64
	for _, h := range reports {
		if h.Report.Room != space.OK {
			need = max(need, h.Report.Lacks())
		}
	}
	order := []*survey.Keeping{&all[fsm.Readings], &all[fsm.Frames]}
	slices.SortFunc(order, func(a, b *survey.Keeping) int { return int(min(max(b.Bytes-a.Bytes, -1), 1)) })
	for _, k := range order {
		was := k.From
		if err := l.retain(ctx, k, k.Freeing(need), "the disks are full"); err != nil || k.From > was {
			return err
		}
	}
	return nil
}

// spare lets one full node go without its own copies of the oldest rows, where
// a majority keeps them, and has it hold them again when it has room.
func (l *leadership) spare(ctx context.Context, reports []survey.Answer) error {
	for _, h := range reports {
		if !h.Fresh() {
			continue
		}
		for _, s := range rowstore.Streams {
			cmd, due := survey.Spared(l.replica, h, s, reports)
			if !due {
				continue
			}
			if err := l.commit(ctx, cmd); err != nil {
				return err
			}
			said := "a node whose disk is full drops old copies"
			if cmd.Before == 0 {
				said = "a node has room again and keeps all copies"
			}
			l.log.Info(said, "peer", transport.NodeName(h.Server.ID), "stream", s, "before", cmd.Before)
			return nil // one at a time: the next is judged by the state after it
		}
	}
	return nil
}
