package replica

import (
	"context"
	"math"
	"slices"

	"skerry/fsm"
	"skerry/fsm/segment"
)

// maxCachedRows bounds a run in the cache. Of a series with more in a file, finding it there is little of the work.
const maxCachedRows = 1 << 14

// ofCache is ofFile by way of the cache, which has times, numbers and flags. ok is false where these
// are not enough; nothing was handed on then.
func (s *seriesReader) ofCache(ctx context.Context, ask *seriesAsk, p *part) (ok bool, err error) {
	if s.byReceived || ask.Whole && !s.valuesOnly || ask.After >= p.cut.First || p.until < p.cut.Last {
		return false, nil
	}
	key := cacheKey{s.erased, p.cut, fsm.SeriesName{Device: ask.Device, Resource: ask.Resource}}
	all, err := s.r.runs.get(key, func() (*segment.Run, int, error) { return s.r.readRun(ctx, key) })
	if all == nil || ask.Whole && all.Len() > 0 && all.Kind != fsm.Number && all.Kind != fsm.Flag {
		return false, err
	}
	hi, _ := slices.BinarySearch(all.Time, ask.To)
	lo, _ := slices.BinarySearch(all.Time[:hi], ask.From)
	if !ask.Whole {
		s.work -= int64(hi - lo)
		ask.run(&segment.Run{Time: all.Time[lo:hi], Bits: all.Bits[lo:hi], Kind: all.Kind, Kinds: all.Kinds[lo:hi]}, p.cut)
		return true, nil
	}
	s.work -= workOfReading * int64(hi-lo)
	var x fsm.Reading
	for i := lo; i < hi; i++ {
		// The seq is made up, but gives readings of one time the order that their own do.
		x.Seq, x.Time, x.Value = p.cut.First+fsm.Seq(i), all.Time[i], fsm.NumberValue(all.Number(i))
		if all.Kind == fsm.Flag {
			x.Value = fsm.FlagValue(all.Bits[i] != 0)
		}
		ask.reading(&x)
	}
	return true, nil
}

// readRun reads all of a series in a file; nil is for more than maxCachedRows.
func (r *Replica) readRun(ctx context.Context, key cacheKey) (_ *segment.Run, bytes int, err error) {
	var all segment.Run
	ask := segment.Ask{Device: key.series.Device, Resource: key.series.Resource, From: math.MinInt64, To: math.MaxInt64}
	err = r.withSegment(ctx, fsm.Readings, key.cut, func(seg *segment.Segment) error {
		return seg.Runs(ctx, ask, func(run *segment.Run) bool {
			if all.Len() == 0 {
				all.Kind = run.Kind
			} else if all.Kind != run.Kind {
				all.Kind = 0
			}
			all.Time, all.Bits, all.Kinds = append(all.Time, run.Time...), append(all.Bits, run.Bits...), append(all.Kinds, run.Kinds...)
			return all.Len() <= maxCachedRows
		})
	})
	if err != nil || all.Len() > maxCachedRows {
		return nil, 0, err
	}
	return &all, 8*cap(all.Time) + 8*cap(all.Bits) + cap(all.Kinds), nil
}
