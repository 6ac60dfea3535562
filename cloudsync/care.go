package cloudsync

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"time"

	"skerry/fsm"
)

// Limits of the care for a table that lives for years.
const (
	careCommits = 100 // commits read in a row; then shipping has its turn
	careDefers  = 3   // looks that a backlog comes before; then the care has its turn, too
)

// upkeep is when a table is looked after next, and how far that has come in this term.
type upkeep struct {
	look, sweep time.Time
	left        error // why the last sweep left something
	checked     checked
}

// care looks after the tables whose turn it is: it erases, makes few files of many, writes
// checkpoints and removes leftovers, one step a call. It is called between rounds, so nothing of
// this term is on its way up. next is when it wants to be called again. What goes wrong is logged
// and tried again by the next look; an error is one that concerns all tables. busy tells that there
// is a backlog: it comes first for a while.
func (x *session) care(ctx context.Context, busy bool) (next time.Duration, err error) {
	next = x.look
	for _, t := range x.tables {
		if t == nil {
			continue
		}
		u := &x.s.upkeep[t.stream]
		wait := time.Until(u.look)
		if busy {
			wait += careDefers * x.look
		}
		if wait > 0 {
			next = min(next, wait)
			continue
		}
		more, err := x.careFor(ctx, t, busy)
		if ctx.Err() != nil {
			return 0, ctx.Err()
		}
		if end := (*endError)(nil); errors.As(err, &end) {
			if err := x.park(t.stream, end.error); err != nil {
				return 0, err
			}
			next = min(next, x.retryFirst)
			continue
		}
		if bad := (*fileError)(nil); errors.As(err, &bad) {
			t.aside[bad.path] = time.Now()
			x.s.cfg.Log.Warn("a file of the table in the bucket cannot be read, so what is erased may still be in it: see skerry cloud verify",
				"table", t.stream.String(), "file", bad.path, "again", x.sweep, "err", bad.error)
			more, err = true, nil
		}
		if err == nil && more {
			next = min(next, x.between)
			continue
		}
		x.endLook(t, err)
	}
	return next, nil
}

// endLook says when the next look after a table is, and tells what kept this one from its end.
func (x *session) endLook(t *table, err error) {
	u, pause := &x.s.upkeep[t.stream], x.look
	if errors.Is(err, errManyFiles) {
		pause = day // to find that out again reads all of the log
	}
	u.look = time.Now().Add(pause)
	if err != nil {
		t.book.begun = false
		x.s.cfg.Log.Warn("look after the table in the bucket", "table", t.stream.String(), "again", pause, "err", err)
	} else if err = u.left; err == nil && len(t.aside) > 0 {
		err = fmt.Errorf("files that cannot be read: %d, see skerry cloud verify", len(t.aside))
	}
	x.s.lookedAfter(t, err)
}

// endError is an error met at the end of a log, after which the table has to be opened again.
type endError struct{ error }

// fileError is that a file in the table is not there, or not as the log has it. It is set aside for a
// while, so that the others are looked after.
type fileError struct {
	error
	path string
}

func (e *fileError) Unwrap() error { return e.error }

// careFor takes the next step for one table; more tells that there may be another one.
func (x *session) careFor(ctx context.Context, t *table, busy bool) (more bool, err error) {
	whole, err := t.book.read(ctx, t, careCommits)
	if err == nil && !whole && t.book.crowded() {
		err = t.checkpoint(ctx, x.replaced+4*x.sweep)
	}
	if err != nil || !whole {
		return true, err
	}
	if t.book.metaData != nil && t.book.metaData.Lacks(columnsOf(t.stream)) {
		return true, t.addColumns(ctx)
	}
	maps.DeleteFunc(t.aside, func(_ string, since time.Time) bool { return time.Since(since) >= x.sweep })
	if t.stream != fsm.Gaps {
		if more, err := x.eraseNext(ctx, t); err != nil || more {
			return more, err
		}
		if paths := t.book.smallFiles(t.aside, mergeBound(x.s.bucket, busy)); len(paths) > 0 {
			date := t.book.files[paths[0]].date
			done, err := t.merge(ctx, paths, x.s.maker(t))
			if done {
				x.s.cfg.Log.Info("made one file of small ones", "table", t.stream.String(), "files", len(paths), "date", date)
			}
			return true, err
		}
	}
	if t.book.checkpointDue() {
		return true, t.checkpoint(ctx, x.replaced+4*x.sweep)
	}
	u := &x.s.upkeep[t.stream]
	if time.Now().Before(u.sweep) {
		return false, nil
	}
	more, u.left = x.removeLeftovers(ctx, t)
	if !more {
		u.sweep = time.Now().Add(x.sweep)
	}
	return more, u.left
}

// addColumns gives a table of an older skerry the columns that came since.
func (t *table) addColumns(ctx context.Context) error {
	now := time.Now()
	c, m := t.commit(now, "ADD COLUMNS"), *t.book.metaData
	c.Info.IsBlindAppend = false
	m.SchemaString = t.metaData(now).SchemaString
	c.MetaData = &m
	if _, err := t.put(ctx, c); err != nil {
		return &endError{err}
	}
	return nil
}

// maker gives a rewritten file a name that no other will have.
func (s *Syncer) maker(t *table) maker {
	s.attempts++
	m := t.me.maker()
	m.attempt = s.attempts
	return m
}
