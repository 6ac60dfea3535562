package replica

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strconv"
	"time"

	"skerry/fsm"
	"skerry/fsm/segment"
)

// Aggregate is what becomes of the readings of a window.
type Aggregate uint8

// Min, Max and Avg are of numbers, and of flags as 0 and 1; texts and bytes are
// left out of them. Count counts readings of every kind. Last is the reading
// with the latest time, of those the one with the highest seq. Increase is how much
// a counter rose: each number adds what it has more than the one before it, also where that lies
// before the window or before From. One that has less was counted from 0 again.
const (
	Avg Aggregate = iota
	Min
	Max
	Count
	Last
	Increase
)

// Aggregates are the names of the aggregates, by number.
var Aggregates = []string{Avg: "avg", Min: "min", Max: "max", Count: "count", Last: "last", Increase: "increase"}

// Bounds of a step.
const (
	MinStep = 1_000                       // microseconds
	MaxStep = 366 * 24 * 3600 * 1_000_000 // microseconds
)

// WindowQuery asks for values for each window [t, t+Step) in which the
// series has readings with From <= time < To. t is a multiple of Step since
// 1970 UTC.
type WindowQuery struct {
	Device     string
	Resource   string
	From       int64 // microseconds since 1970 UTC, inclusive
	To         int64 // exclusive; math.MaxInt64 for no end
	Step       int64 // microseconds, MinStep to MaxStep
	Aggregates []Aggregate
	// Zone has a Step of whole days begin at its midnights. nil is UTC.
	Zone *time.Location
	// ByReceived takes the time at which a reading was received for its own.
	ByReceived bool
	Limit      int    // of windows, 1 to MaxLimit
	Cursor     string // WindowPage.Next of the page before, "" for the first
}

// Window is what became of a window's readings.
type Window struct {
	Start int64  // microseconds since 1970 UTC
	Count int    // of its numbers and flags; with Count or Last, of all its readings
	Unit  string // with Last

	numbers                 bool // it has some
	avg, min, max, increase float64
	last                    fsm.Value
}

// Value is one of the aggregates that were asked for. One of numbers has no Kind where the window
// has only texts and bytes.
func (w *Window) Value(a Aggregate) fsm.Value {
	switch {
	case a == Count:
		return fsm.NumberValue(float64(w.Count))
	case a == Last:
		return w.last
	case !w.numbers:
		return fsm.Value{}
	}
	return fsm.NumberValue([...]float64{Avg: w.avg, Min: w.min, Max: w.max, Increase: w.increase}[a])
}

// WindowPage is a part of an answer. Next is "" after the last one.
type WindowPage struct {
	Windows []Window
	Next    string
}

// Windows answers a query. It holds about twice the page.
// Errors: ErrMissing, ErrCursor, context errors.
func (v *View) Windows(ctx context.Context, q WindowQuery) (WindowPage, error) {
	s, err := v.r.readSeries(ctx)
	if err != nil {
		return WindowPage{}, err
	}
	defer s.close()
	s.byReceived = q.ByReceived
	return s.windows(ctx, q)
}

func (s *seriesReader) windows(ctx context.Context, q WindowQuery) (WindowPage, error) {
	if err := checkLimit(q.Limit); err != nil {
		return WindowPage{}, err
	}
	if q.Step < MinStep || q.Step > MaxStep {
		return WindowPage{}, fmt.Errorf("step of %d microseconds: out of range", q.Step)
	}
	if q.Cursor != "" {
		start, err := strconv.ParseInt(q.Cursor, 10, 64)
		if err != nil {
			return WindowPage{}, fmt.Errorf("%w: %q", ErrCursor, q.Cursor)
		}
		q.From = max(q.From, start)
	}
	w := windower{q: &q, limit: q.Limit + 1, windows: map[int64]*window{}, end: math.MaxInt64}
	w.last = slices.Contains(q.Aggregates, Last)
	w.allKinds = w.last || slices.Contains(q.Aggregates, Count)
	var err error
	if slices.Contains(q.Aggregates, Increase) {
		err = s.counter(ctx, &w)
	} else {
		ask := segment.Ask{Device: q.Device, Resource: q.Resource, From: q.From, To: q.To, Whole: w.last}
		err = s.read(ctx, seriesAsk{Ask: ask, narrow: w.narrow, reading: w.reading, run: w.run})
	}
	if err != nil {
		return WindowPage{}, err
	}
	return w.page(), nil
}

// counter fills windows with their increase. That needs the readings in order, which is slower.
func (s *seriesReader) counter(ctx context.Context, w *windower) error {
	s.valuesOnly = !w.last // which has a unit
	before, begun := 0.0, false
	err := s.walk(ctx, w.q.earlier(), func(x *fsm.Reading) bool {
		before, begun = numberOf(&x.Value)
		return !begun
	})
	if err != nil {
		return err
	}
	return s.walk(ctx, w.q.readings(), func(x *fsm.Reading) bool {
		if number, ok := numberOf(&x.Value); ok {
			if number < before {
				before = min(number, 0)
			}
			if n := w.at(x.Time); n != nil && begun {
				n.increase += number - before
			}
			before, begun = number, true
		}
		w.reading(x)
		return len(w.windows) < w.limit
	})
}

// readings asks for the readings that the windows are made of.
func (q *WindowQuery) readings() Query {
	return Query{Device: q.Device, Resource: q.Resource, From: q.From, To: q.To, Limit: walkPage}
}

// earlier asks for the readings before From, the newest first.
func (q *WindowQuery) earlier() Query {
	return Query{Device: q.Device, Resource: q.Resource, From: math.MinInt64, To: q.From, Descending: true, Limit: 1}
}
