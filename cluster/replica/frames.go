package replica

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"

	"skerry/fsm"
)

// filesPerStep bounds the files that are read for one step among those that lie wholly in it.
const filesPerStep = 2

// FrameQuery asks for frames by seq.
type FrameQuery struct {
	Filter     fsm.Filter
	After      fsm.Seq // leaves out frames up to this one
	From, To   int64   // From <= received < To, microseconds since 1970 UTC
	Descending bool    // the newest first
	// Step, in microseconds, leaves one frame of each camera in each multiple of it since 1970: the
	// first that is found. Where a step has more than filesPerStep files, a camera with few frames may
	// not be found in it. 0 leaves all.
	Step   int64
	Limit  int
	Cursor fsm.Seq // the last frame of the page before, 0 for none
}

// Cameras are the latest frames of the devices of which the site keeps one, by device.
func (v *View) Cameras() (latest []fsm.Frame) {
	var kept fsm.Seq
	v.read(func(s *fsm.State) { latest, kept = s.LatestFrames(), s.RetainedFrom(fsm.Frames) })
	latest = slices.DeleteFunc(latest, func(f fsm.Frame) bool { return f.Seq < kept })
	slices.SortFunc(latest, func(a, b fsm.Frame) int { return cmp.Or(cmp.Compare(a.Device, b.Device), cmp.Compare(b.Seq, a.Seq)) })
	return slices.CompactFunc(latest, func(a, b fsm.Frame) bool { return a.Device == b.Device })
}

// FramesAfter returns up to limit frames with seq > after, in seq order.
func (v *View) FramesAfter(ctx context.Context, after fsm.Seq, limit int) ([]fsm.Frame, error) {
	return v.Frames(ctx, FrameQuery{After: after, From: math.MinInt64, To: math.MaxInt64, Limit: limit})
}

// Frames answers a query. Errors: ErrMissing, context errors.
func (v *View) Frames(ctx context.Context, q FrameQuery) ([]fsm.Frame, error) {
	erased, h := v.r.decoded.erased.Load(), v.r.History(fsm.Frames, q.After+1)
	q.After = max(q.After, h.kept-1)
	parts := append(slices.Clip(h.closed), part{memory: &fsm.Closed{Frames: h.Frames}, until: math.MaxInt64})
	if q.Descending {
		slices.Reverse(parts)
	}
	search := frameSearch{FrameQuery: q, r: v.r, h: &h, erased: erased, steps: map[string]int64{}, files: map[int64]int{}}
	for _, p := range parts {
		if len(search.found) >= q.Limit {
			break
		}
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		if p.memory == nil && !search.needs(p.cut) {
			continue
		}
		frames, err := search.read(ctx, p)
		if err != nil {
			return nil, fmt.Errorf("frames %d to %d: %w", p.cut.First, p.cut.Last, err)
		}
		for i := range frames {
			if q.Descending {
				i = len(frames) - 1 - i
			}
			if frames[i].Seq <= p.until {
				search.take(&frames[i])
			}
		}
	}
	return search.found, nil
}

// frameSearch is a query that is being answered. With a step it goes through the pages before its
// cursor again, to know which cameras have had their frame.
type frameSearch struct {
	FrameQuery
	r      *Replica
	h      *history
	erased uint64 // of decodedCache, before h was taken
	found  []fsm.Frame
	steps  map[string]int64 // by device, the start of the step of its last frame
	files  map[int64]int    // by the start of a step, how many files lay wholly in it
}

// needs tells whether the file of a cut is to be read.
func (s *frameSearch) needs(cut fsm.Cut) bool {
	if s.Step == 0 && s.passed(cut.First) && s.passed(cut.Last) {
		return false
	}
	first, last := int64(cut.Day)*day, int64(cut.Day+1)*day-1
	if last < s.From || first >= s.To {
		return false
	}
	if file := s.r.Segments.Exact(fsm.Frames, cut); file != nil {
		stats, err := s.r.Segments.StatsOf(file)
		if err != nil {
			return true // reading it says what is wrong
		}
		first, last = stats.Received.Min, stats.Received.Max
		if last < s.From || first >= s.To || !mayHavePrefix(stats.Device, s.Filter.DevicePrefix()) {
			return false
		}
	}
	if s.Step == 0 || floor(first, s.Step) != floor(last, s.Step) {
		return true
	}
	step := floor(first, s.Step)
	s.files[step]++
	return s.files[step] <= filesPerStep
}

// read lists the frames of a part. With a step many files are read for few frames, so these are kept.
func (s *frameSearch) read(ctx context.Context, p part) ([]fsm.Frame, error) {
	if s.Step == 0 || p.memory != nil {
		return s.r.framesOf(ctx, p)
	}
	return s.r.frameLists.get(cacheKey{erased: s.erased, cut: p.cut}, func() ([]fsm.Frame, int, error) {
		frames, err := s.r.framesOf(ctx, p)
		return frames, bytesOfFrame * cap(frames), err
	})
}

func (s *frameSearch) take(f *fsm.Frame) {
	if f.Seq <= s.After || f.Received < s.From || f.Received >= s.To || s.h.gone(fsm.Frames, f.Device, f.Seq) ||
		!s.Filter.Match(fsm.SeriesName{Device: f.Device, Resource: f.Resource}) {
		return
	}
	if s.Step > 0 {
		step := floor(f.Received, s.Step)
		if was, ok := s.steps[f.Device]; ok && was == step {
			return
		}
		s.steps[f.Device] = step
	}
	if !s.passed(f.Seq) && len(s.found) < s.Limit {
		s.found = append(s.found, *f)
	}
}

// passed tells that a seq belongs to a page before this one.
func (s *frameSearch) passed(seq fsm.Seq) bool {
	if s.Descending {
		return s.Cursor != 0 && seq >= s.Cursor
	}
	return seq <= s.Cursor
}
