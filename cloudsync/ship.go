package cloudsync

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"time"

	"skerry/cloudsync/delta"
	"skerry/cloudsync/target"
	"skerry/cluster"
	"skerry/fsm"
	"skerry/fsm/segment"
)

// ErrAhead: the table has rows that the site has not closed, so the site lost
// some of its history.
var ErrAhead = errors.New("the bucket has rows that this site does not: restore the site, or take another --site")

// errNoFile: this node has no file of a cut yet.
var errNoFile = errors.New("the segment is not written yet")

// session is the shipping of one leader from a claim to the first error that concerns all tables.
type session struct {
	*pauses
	s      *Syncer
	lead   Proposer
	me     writer
	tables [3]*table // by stream; nil where one has to be opened again after an error
	parked [3]parking
	marked [3]bool // the site's state knows all rows that the table has
}

// parking is the rest that a table has after an error of its own.
type parking struct {
	backoff
	until time.Time
}

// park puts a table aside after an error of its own; others it returns.
func (x *session) park(stream fsm.Stream, err error) error {
	if err == nil || !ofOneTable(err) {
		return err
	}
	state, pause := x.parked[stream].after(err)
	x.parked[stream].until = time.Now().Add(pause)
	x.tables[stream] = nil
	x.s.tableFailed(stream, state, err)
	return nil
}

// wake ends the rests of all tables.
func (x *session) wake() {
	for i := range x.parked {
		x.parked[i].until = time.Time{}
	}
}

// open reads the end of a table's log.
func (x *session) open(ctx context.Context, view View, stream fsm.Stream) error {
	synced, version := view.Synced(stream)
	if err := x.current(view); err != nil {
		return err
	}
	t, err := openTable(ctx, x.s.bucket, stream, x.me, synced, version)
	if err == nil {
		x.s.opened(stream)
	}
	if errors.Is(err, ErrForeign) { // skerry's own rows count all the same
		if err := x.mark(ctx, t); err != nil {
			return err
		}
	}
	x.tables[stream], t.checked = t, &x.s.upkeep[stream].checked
	return err
}

// claim makes a table this leader's, if it is open.
func (x *session) claim(ctx context.Context, stream fsm.Stream) error {
	t := x.tables[stream]
	if t == nil {
		return nil
	}
	if err := x.eraseAgain(ctx, t); err != nil {
		return err
	}
	err := t.claim(ctx, time.Now())
	x.s.shipped(t)
	return err
}

// eraseAgain has a site that was restored erase what it had erased after it was saved, before the
// claim hides where to read of it.
func (x *session) eraseAgain(ctx context.Context, t *table) error {
	for _, e := range t.learned {
		upTo := [2]fsm.Seq{fsm.Seq(e.Readings), fsm.Seq(e.Frames)}
		if err := propose(ctx, x.lead, fsm.EraseCommand{Device: e.Device, Before: e.Before, UpTo: &upTo}); err != nil {
			return fmt.Errorf("erase %s again: %w", e.Device, err)
		}
	}
	t.learned = nil
	return nil
}

// round ships one file of each table: gaps first, because a commit of readings that
// steps over a gap must find it in its table. next is when to come again, 0 for now.
func (x *session) round(ctx context.Context) (state State, next time.Duration, err error) {
	if err := x.s.node.Alarm(); err != nil {
		return "", 0, err
	}
	if err := x.markAll(ctx); err != nil {
		return "", 0, err
	}
	state, next = Idle, x.look
	for _, stream := range []fsm.Stream{fsm.Gaps, fsm.Readings, fsm.Frames} {
		if stream == fsm.Frames && state == Shipping {
			break // pictures take what readings leave of the link
		}
		if rest := time.Until(x.parked[stream].until); rest > 0 {
			next = min(next, rest)
			continue
		}
		more, err := x.step(ctx, stream)
		switch {
		case ctx.Err() != nil:
			return "", 0, ctx.Err()
		case errors.Is(err, errNoFile):
			state, next = Waiting, min(next, x.file)
		case err != nil:
			if err := x.park(stream, err); err != nil {
				return "", 0, err
			}
			next = min(next, x.retryFirst)
		default:
			if x.s.tableFine(stream); more {
				state, next = Shipping, 0
			}
		}
	}
	return state, next, nil
}

// step ships one file of a table; more tells that there may be others.
func (x *session) step(ctx context.Context, stream fsm.Stream) (more bool, err error) {
	view, err := x.s.node.View(ctx, cluster.Local)
	if err != nil {
		return false, err
	}
	if x.tables[stream] == nil {
		if err := x.open(ctx, view, stream); err != nil {
			return false, err
		}
		if err := x.claim(ctx, stream); err != nil {
			return false, err
		}
	}
	t := x.tables[stream]
	if err := x.mark(ctx, t); err != nil {
		return false, err
	}
	if stream == fsm.Gaps {
		return x.shipGaps(ctx, view)
	}
	return x.shipCuts(ctx, t)
}

// markAll marks what is open: a gap that is closed before that counts rows as dropped that are in
// their table.
func (x *session) markAll(ctx context.Context) error {
	for stream, t := range x.tables {
		if t == nil || x.marked[stream] {
			continue
		}
		if err := x.park(fsm.Stream(stream), x.mark(ctx, t)); err != nil {
			return err
		}
	}
	return nil
}

// mark proposes what the table has and the site's state does not know yet.
func (x *session) mark(ctx context.Context, t *table) error {
	view, err := x.s.node.View(ctx, cluster.Local)
	if err != nil {
		return err
	}
	synced, _ := view.Synced(t.stream)
	for _, r := range minus(t.has, synced) {
		err := propose(ctx, x.lead, fsm.SyncedCommand{Stream: t.stream, First: r.First, Last: r.Last, Version: t.shipped, Edition: x.me.edition})
		if errors.Is(err, fsm.Refusal(fsm.Precondition)) {
			return ErrEdition
		}
		if errors.Is(err, fsm.Refusal(fsm.BadRange)) {
			return fmt.Errorf("%s %d to %d: %w", t.stream, r.First, r.Last, ErrAhead)
		}
		if err != nil {
			return fmt.Errorf("mark %s %d to %d: %w", t.stream, r.First, r.Last, err)
		}
	}
	x.marked[t.stream] = true
	return nil
}

// shipCuts ships the newest cuts that the table lacks, as many as lie in one file. After an outage
// it is what people wait for; the backlog follows. What the state has for synced and
// the table does not have is in a gap that was shipped.
func (x *session) shipCuts(ctx context.Context, t *table) (more bool, err error) {
	view, err := x.s.node.View(ctx, cluster.Local)
	if err != nil {
		return false, err
	}
	synced, _ := view.Synced(t.stream)
	if err := x.current(view); err != nil {
		return false, err
	}
	settled := fsm.IntervalSet(synced)
	cuts := view.Cuts(t.stream, settled.Prefix()+1)
	all := settled
	for _, c := range cuts {
		all = all.With(fsm.Interval{First: c.First, Last: c.Last})
	}
	if len(all) > 1 || len(all) == 1 && all[0].First > 1 {
		return false, errNoFile // dropped since the gaps were shipped: the next round ships theirs first
	}
	from, to := 0, len(cuts)-1
	for ; to >= 0; to-- {
		n := settled.Overlap(fsm.Interval{First: cuts[to].First, Last: cuts[to].Last})
		if n == 0 {
			break
		}
		if n < uint64(cuts[to].Rows()) {
			return false, fmt.Errorf("%w: of %s %d to %d, which go up as one file, %d rows are in the table or dropped already", ErrLog, t.stream, cuts[to].First, cuts[to].Last, n)
		}
	}
	if to < 0 {
		return false, nil
	}
	together := func(from int) fsm.Cut { return x.s.node.Together(t.stream, cuts[from:to+1]) }
	alone := t.stream == fsm.Frames && target.Limit(x.s.bucket) > 0 // else readings wait long for a few pictures
	for from = to; !alone && from > 0 && !settled.Contains(fsm.Interval{First: cuts[from-1].First, Last: cuts[from-1].First}) && together(from-1).Last == cuts[to].Last; {
		from--
	}
	return true, x.shipCut(ctx, t, together(from), minus(upTo(cuts[len(cuts)-1].Last), settled))
}

// shipCut ships the rows of a cut, or of several as one: this node's own file as
// it is, or the rows out of a larger one.
func (x *session) shipCut(ctx context.Context, t *table, cut fsm.Cut, lacking fsm.IntervalSet) error {
	path, ok := x.s.node.SegmentFile(t.stream, cut)
	var f *file
	err := errNoDay
	if ok {
		x.s.enter(Shipping)
		f, err = segmentFile(ctx, path, t.stream, cut)
	}
	if errors.Is(err, errNoDay) {
		if path, err = takeOut(ctx, x.s.node, t.stream, cut); err != nil {
			return err
		}
		defer func() { _ = os.Remove(path) }() // what stays behind is in the system's folder for temporary files
		x.s.enter(Shipping)
		f, err = segmentFile(ctx, path, t.stream, cut)
	}
	if errors.Is(err, fs.ErrNotExist) {
		return errNoFile // dropped or merged since the state was read
	}
	if errors.Is(err, segment.ErrDamaged) {
		x.s.node.SuspectSegment(t.stream, cut)
	}
	if err != nil {
		return err
	}
	return x.ship(ctx, t, f, lacking)
}

// shipGaps ships gaps that are not in their table, once they are closed. They wait for a table that
// may have some of their rows.
func (x *session) shipGaps(ctx context.Context, view View) (more bool, err error) {
	t := x.tables[fsm.Gaps]
	open := view.Gaps(t.has.Prefix())
	if len(open) == 0 || slices.ContainsFunc(open, func(g fsm.Gap) bool { return !x.marked[g.Stream] }) {
		return false, nil
	}
	closed, err := x.closeGaps(ctx)
	if err != nil {
		return false, err
	}
	gaps := view.Gaps(t.has.Prefix()) // as they are for good
	if err := x.current(view); err != nil {
		return false, err
	}
	gaps = slices.DeleteFunc(gaps, func(g fsm.Gap) bool { return g.Seq > closed })
	f, err := gapsFile(gaps[:min(len(gaps), maxGaps)], time.Now())
	if err != nil {
		return false, err
	}
	defer func() { _ = os.Remove(f.path) }()
	return true, x.ship(ctx, t, f, minus(upTo(closed), t.has))
}

// closeGaps returns the last gap that does not change any more.
func (x *session) closeGaps(ctx context.Context) (fsm.Seq, error) {
	res, err := x.lead.Propose(ctx, fsm.CloseGapsCommand{})
	if err != nil {
		return 0, fmt.Errorf("close the gaps: %w", err)
	}
	return res.Outcomes[0].First, res.Outcomes[0].Code.Err()
}

// ship uploads a file, commits it and marks it. lacking are the closed rows that the table has not,
// those of the file among them.
func (x *session) ship(ctx context.Context, t *table, f *file, lacking fsm.IntervalSet) error {
	began := time.Now()
	if err := f.upload(ctx, x.s.bucket, t.prefix); err != nil {
		return fmt.Errorf("ship %s %d to %d: %w", t.stream, f.first, f.last, err)
	}
	// The upload may have taken long. What others have committed since, the next put finds out.
	if err := t.confirm(ctx); err != nil {
		return err
	}
	x.marked[t.stream] = false
	// Where it has some of the rows a commit of this leader came late. The others go up by themselves.
	for t.has.Overlap(fsm.Interval{First: f.first, Last: f.last}) == 0 {
		c, err := t.shipment(f, lacking)
		if err != nil {
			return err
		}
		if _, err := t.put(ctx, c); err != nil {
			return err
		}
	}
	x.s.shipped(t)
	x.s.sent(t, f.size, time.Since(began))
	x.s.cfg.Log.Debug("shipped", "table", t.stream.String(), "commit", t.version, "first", f.first, "last", f.last,
		"bytes", f.size, "took", time.Since(began))
	return x.mark(ctx, t)
}

// shipment is the commit that adds a file.
func (t *table) shipment(f *file, lacking fsm.IntervalSet) (*delta.Commit, error) {
	now := time.Now()
	add, err := f.add()
	if err != nil {
		return nil, err
	}
	c := t.commit(now, "WRITE")
	c.Info.OperationParameters["mode"] = "Append"
	own := c.Info.Skerry
	own.Range = &delta.Range{First: uint64(f.first), Last: uint64(f.last)}
	own.Closed = uint64(max(lastOf(lacking), lastOf(t.has)))
	for _, r := range minus(lacking, fsm.IntervalSet{{First: f.first, Last: f.last}}) {
		own.Pending = append(own.Pending, delta.Range{First: uint64(r.First), Last: uint64(r.Last)})
	}
	c.Txns = []delta.Txn{{AppID: t.me.site, Version: own.Commit, LastUpdated: now.UnixMilli()}}
	c.Adds = []delta.Add{add}
	return c, nil
}
