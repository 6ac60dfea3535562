package replica

import (
	"context"
	"sort"
	"sync"

	"skerry/cluster/gentle"
	"skerry/fsm"
)

const (
	// recalledRows is how many of the readings from before a node's start it reads to learn rhythms.
	recalledRows = 1 << 20
	// learnedAtOnce bounds the rows that are gone through under one hold of the lock of rhythms.
	learnedAtOnce = 4096
)

// rhythm is when a device posts, by when its readings were received. All is in microseconds.
type rhythm struct {
	first, last int64
	// pause is its longest one of late. It shrinks by the time that goes by in shorter ones: so a
	// burst of messages does not make a daily meter a quick one, and an outage is forgotten.
	pause int64
}

func (r *rhythm) hear(received int64) {
	if r.first == 0 {
		r.first, r.last = received, received
	}
	if gap := received - r.last; gap > 0 {
		r.pause = max(gap, r.pause-gap)
	}
	r.last = received
}

// known tells that the device was heard for longer than one burst takes.
func (r *rhythm) known() bool { return r.last-r.first >= minute }

// rhythms are those of all devices, as this node saw them. They are no part of the site's state.
type rhythms struct {
	mu      sync.Mutex
	seen    fsm.Interval      // the first and the last row that they were learned from
	devices map[string]rhythm // fsm.MaxSeries at most: then all are learned anew
}

// learn goes through the rows that come after those it has seen.
func (r *rhythms) learn(rows *fsm.Rows, names *fsm.Names, work *gentle.Work) {
	for r.learnSome(rows, names) {
		work.Rest()
	}
}

func (r *rhythms) learnSome(rows *fsm.Rows, names *fsm.Names) (more bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.devices == nil || len(r.devices) > fsm.MaxSeries {
		r.devices, r.seen.First = map[string]rhythm{}, rows.First
	}
	if rows.Len() == 0 || rows.Last() <= r.seen.Last {
		return false
	}
	from := int(max(r.seen.Last+1, rows.First) - rows.First)
	to := min(from+learnedAtOnce, rows.Len())
	stamp := sort.Search(len(rows.Stamps), func(i int) bool { return int(rows.Stamps[i].Row) > from }) - 1
	heard := "" // the device of the row before, if that has the same stamp
	for i := from; i < to; i++ {
		for stamp+1 < len(rows.Stamps) && int(rows.Stamps[stamp+1].Row) <= i {
			stamp, heard = stamp+1, ""
		}
		if device := names.Series[rows.Series[i]].Device; device != heard {
			known := r.devices[device]
			known.hear(rows.Stamps[stamp].Received)
			r.devices[device], heard = known, device
		}
	}
	r.seen.Last = rows.First + fsm.Seq(to) - 1
	return true
}

func (r *rhythms) of(device string) rhythm {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.devices[device]
}

func (r *rhythms) learned() fsm.Interval {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.seen
}

// learnRhythms learns from what is in memory and, the first time, from the newest files of before
// this node's start. All between was learned as it was written. Errors: ErrMissing, context errors.
func (r *Replica) learnRhythms(ctx context.Context, work *gentle.Work) error {
	h := r.History(fsm.Readings, r.rhythms.learned().Last+1)
	for _, p := range h.closed {
		if p.memory != nil {
			r.rhythms.learn(&p.memory.Rows, &p.memory.Names, work)
		}
	}
	r.rhythms.learn(&h.head, &h.names, work)
	start := r.rhythms.learned().First
	from := max(start-min(start, recalledRows), r.recalled.learned().Last+1, h.kept)
	if from >= start {
		return nil
	}
	for _, p := range r.History(fsm.Readings, from).closed {
		if p.cut.First >= start {
			break
		}
		rows, names, err := r.rows(ctx, p)
		if err != nil {
			return err
		}
		r.recalled.learn(rows, names, work)
	}
	return nil
}
