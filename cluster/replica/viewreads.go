package replica

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sort"

	"skerry/cluster/rowstore"
	"skerry/fsm"
)

// View reads the state as of one moment or later: each call sees at least what
// the view's consistency promises, and never goes back.
type View struct{ r *Replica }

// View is what this replica has applied.
func (r *Replica) View() *View { return &View{r} }

// read calls f with the state, which f must not keep.
func (v *View) read(f func(s *fsm.State)) { v.r.Read(f) }

// Latest is the newest reading of a series, see fsm.State.Latest.
func (v *View) Latest(device, resource string) (x fsm.Reading, ok bool) {
	v.read(func(s *fsm.State) {
		if id, known := s.Series(device, resource); known {
			x, ok = s.Latest(id)
		}
	})
	return x, ok
}

// LatestOf is the latest reading of each resource of a device, by resource, up to maxLatestOf and
// maxLatestBytes.
func (v *View) LatestOf(device string) (list []fsm.Reading) {
	var resources []string
	v.read(func(s *fsm.State) {
		for id := range s.SeriesOf(device) {
			resources = append(resources, s.SeriesName(id).Resource)
		}
	})
	sort.Strings(resources)
	v.read(func(s *fsm.State) {
		for i, held := 0, 0; i < len(resources) && len(list) < maxLatestOf && held < maxLatestBytes; i++ {
			id, known := s.Series(device, resources[i])
			if !known {
				continue
			}
			if x, ok := s.Latest(id); ok {
				list, held = append(list, x), held+payload(&x.Value)
			}
		}
	})
	return list
}

// CountOf is how many resources a device has; it counts no further than most.
func (v *View) CountOf(device string, most int) (n int) {
	v.read(func(s *fsm.State) {
		for id := range s.SeriesOf(device) {
			if !present(s, id) {
				continue
			}
			if n++; n >= most {
				return
			}
		}
	})
	return n
}

// present tells a series from one whose readings and frames were erased.
func present(s *fsm.State, id uint32) bool {
	_, reading := s.Latest(id)
	if reading {
		return true
	}
	_, frame := s.LatestFrame(id)
	return frame
}

// LastOf is the highest seq of a device's latest readings, 0 for none: another one
// when any of them is.
func (v *View) LastOf(device string) (seq fsm.Seq) {
	v.read(func(s *fsm.State) {
		for id := range s.SeriesOf(device) {
			if x, ok := s.Latest(id); ok {
				seq = max(seq, x.Seq)
			}
		}
	})
	return seq
}

// After returns up to limit readings with seq > after, in seq order. Errors:
// ErrMissing, context errors.
func (v *View) After(ctx context.Context, after fsm.Seq, limit int) ([]fsm.Reading, error) {
	return v.r.after(ctx, after, limit)
}

// LatestFrame is the newest frame of a series.
func (v *View) LatestFrame(device, resource string) (f fsm.Frame, ok bool) {
	v.read(func(s *fsm.State) {
		if id, known := s.Series(device, resource); known {
			f, ok = s.LatestFrame(id)
		}
	})
	return f, ok
}

// JPEG returns the bytes of a frame, from a peer if need be. Errors: ErrMissing.
func (v *View) JPEG(ctx context.Context, seq fsm.Seq) ([]byte, error) {
	if seq == 0 || seq > v.Last(fsm.Frames) {
		return nil, fmt.Errorf("there is no frame %d: the last is %d", seq, v.Last(fsm.Frames))
	}
	b, err := v.r.FrameBytes(seq)
	if !errors.Is(err, rowstore.ErrMissing) {
		return b, err
	}
	return v.r.Borrows.frame(ctx, seq)
}

// Last is the last seq given in a stream, 0 for none.
func (v *View) Last(of fsm.Stream) (seq fsm.Seq) {
	v.read(func(s *fsm.State) { seq = s.LastSeq(of) })
	return seq
}

// LastClosed is the last seq of a stream that does not wait to be cut, also where it was dropped.
func (v *View) LastClosed(of fsm.Stream) (seq fsm.Seq) {
	v.read(func(s *fsm.State) { seq = s.LastClosed(of) })
	return seq
}

// Cuts are the closed ranges of a stream from the one that contains from on,
// ascending. The slice is the caller's.
func (v *View) Cuts(of fsm.Stream, from fsm.Seq) (cuts []fsm.Cut) {
	v.read(func(s *fsm.State) {
		all := s.Cuts(of)
		i := sort.Search(len(all), func(i int) bool { return all[i].Last >= from })
		cuts = slices.Clone(all[i:])
	})
	return cuts
}

// Synced are the ranges of a stream that the bucket has, ascending, not
// touching, and the last ship counter (version of the table's txn).
func (v *View) Synced(of fsm.Stream) (ranges []fsm.Interval, version uint64) {
	v.read(func(s *fsm.State) { ranges, version = slices.Clone(s.Synced(of)), s.SyncVersion(of) })
	return ranges, version
}

// Edition is that of the tables which the site ships to.
func (v *View) Edition() (e fsm.Edition) {
	v.read(func(s *fsm.State) { e = s.Edition() })
	return e
}

// Erasures are those that may still concern a file, here or in the bucket, and the version of the
// last one there ever was.
func (v *View) Erasures() (e fsm.Erasures, version uint64) {
	v.read(func(s *fsm.State) { e, version = s.Erasures() })
	return e, version
}

// Retention is what the site keeps, and the version of these settings.
func (v *View) Retention() (r fsm.Retention, version uint64) {
	v.read(func(s *fsm.State) { r, version = s.Retention() })
	return r, version
}

// RetainedFrom is the first seq of a stream that the site has not dropped.
func (v *View) RetainedFrom(of fsm.Stream) (seq fsm.Seq) {
	v.read(func(s *fsm.State) { seq = s.RetainedFrom(of) })
	return seq
}

// Gaps are the gaps with seq > after that their table lacks, ascending.
func (v *View) Gaps(after fsm.Seq) (gaps []fsm.Gap) {
	v.read(func(s *fsm.State) { gaps = slices.Clone(s.Gaps()) })
	return slices.DeleteFunc(gaps, func(g fsm.Gap) bool { return g.Seq <= after })
}

// Tasks are all tasks by ID. The slice is the caller's.
func (v *View) Tasks() (tasks []fsm.Task) {
	v.read(func(s *fsm.State) { tasks = s.Tasks() })
	return tasks
}

// Task is one task.
func (v *View) Task(id string) (t fsm.Task, ok bool) {
	v.read(func(s *fsm.State) { t, ok = s.Task(id) })
	return t, ok
}

// Site is the site's genesis; ok is false before it.
func (v *View) Site() (g fsm.Genesis, ok bool) {
	v.read(func(s *fsm.State) { g, ok = s.Genesis() })
	return g, ok
}

// Incarnation is the counter of the site's history, raised by restore.
func (v *View) Incarnation() (n uint64) {
	v.read(func(s *fsm.State) { n = s.Incarnation() })
	return n
}

// SharedUpTo is the last seq of a stream up to which the history of another
// incarnation is this one's too.
func (v *View) SharedUpTo(incarnation uint64, of fsm.Stream) (last fsm.Seq) {
	v.read(func(s *fsm.State) { last = s.SharedUpTo(incarnation, of) })
	return last
}

// LogTime is the log time of the last applied entry.
func (v *View) LogTime() fsm.LogTime { return v.r.LogTime() }
