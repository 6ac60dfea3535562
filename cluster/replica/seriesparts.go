package replica

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"skerry/fsm"
	"skerry/fsm/segment"
)

// Work is counted in numbers that are read from a file. This is what other things cost.
const (
	workOfFile    = 20_000 // to find a series in a file
	workOfReading = 10     // to read all columns of a row
)

// ErrTooMuch: an answer would take more work or memory than one request may.
var ErrTooMuch = errors.New("this is too much for one answer")

// seriesAsk reads one series from all parts of the history. Order between
// parts is by their times, not by those of readings: parts overlap where
// devices send late.
type seriesAsk struct {
	segment.Ask
	// narrow tells what of a range of times is still wanted.
	narrow func(from, to int64) (int64, int64)
	// reading takes a row that comes in no order of time. It must not keep the pointer.
	reading func(*fsm.Reading)
	// run takes rows of the file of a cut; false for no more of this file.
	run func(*segment.Run, fsm.Cut) bool
}

// span is what a file may hold.
type span struct {
	*part
	time   segment.Range
	device segment.NameRange
}

func (s *span) mayHold(ask *segment.Ask) bool {
	return s.time.Min < ask.To && ask.From <= s.time.Max && s.device.Min <= ask.Device && ask.Device <= s.device.Max
}

// seriesReader reads series from the history as it was at one moment. It is for one goroutine.
type seriesReader struct {
	r      *Replica
	h      history
	erased uint64 // of decodedCache, before h was taken
	// byReceived puts the time at which a reading was received in the place of its own.
	byReceived bool
	// valuesOnly says that of whole readings only the times, the values and their order are needed.
	valuesOnly bool
	work       int64         // how much it may still do, see workOfFile
	page       []fsm.Reading // of the last query; the next takes its memory
}

// readSeries waits for its turn among maxQueries. The reader must be closed.
func (r *Replica) readSeries(ctx context.Context) (*seriesReader, error) {
	select {
	case r.queries <- struct{}{}:
		return &seriesReader{r: r, erased: r.decoded.erased.Load(), h: r.History(fsm.Readings, 1), work: math.MaxInt64}, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func (s *seriesReader) close() { <-s.r.queries }

// read reads what is asked for. Errors: ErrMissing, ErrTooMuch, those of ctx and files.
func (s *seriesReader) read(ctx context.Context, ask seriesAsk) error {
	ask.After = max(s.h.erased.Of(fsm.Readings, ask.Device), s.h.kept-1)
	// What is in memory comes first: it costs no reading and narrows the rest.
	for i := range s.h.closed {
		if c := s.h.closed[i].memory; c != nil {
			s.ofMemory(&ask, &c.Rows, &c.Names)
		}
	}
	s.ofMemory(&ask, &s.h.head, &s.h.names)
	spans, err := s.spans(ctx, &ask.Ask)
	if err != nil {
		return err
	}
	for _, file := range spans {
		ask.From, ask.To = ask.narrow(ask.From, ask.To)
		if !file.mayHold(&ask.Ask) {
			continue
		}
		if err := s.spend(ctx, workOfFile); err != nil {
			return err
		}
		if err := s.ofFile(ctx, &ask, file.part); err != nil {
			return fmt.Errorf("readings %d to %d: %w", file.cut.First, file.cut.Last, err)
		}
	}
	return s.spend(ctx, 0)
}

// spend counts work, and tells whether the reader may go on.
func (s *seriesReader) spend(ctx context.Context, work int64) error {
	if s.work -= work; s.work < 0 {
		return fmt.Errorf("%w: ask for fewer series or a shorter time", ErrTooMuch)
	}
	return ctx.Err()
}

// spans are the files that may hold what is asked for, in the order in which they are to be read.
func (s *seriesReader) spans(ctx context.Context, ask *segment.Ask) (spans []span, err error) {
	for i := range s.h.closed {
		p := &s.h.closed[i]
		if p.memory != nil || p.until <= ask.After {
			continue
		}
		stats, err := s.r.statsOf(ctx, p.cut)
		if err != nil {
			return nil, fmt.Errorf("readings %d to %d: %w", p.cut.First, p.cut.Last, err)
		}
		file := span{part: p, time: stats.Time, device: stats.Device}
		if s.byReceived {
			file.time = stats.Received
		}
		if file.mayHold(ask) {
			spans = append(spans, file)
		}
	}
	slices.SortStableFunc(spans, func(a, b span) int {
		if ask.Descending {
			return cmp.Compare(b.time.Max, a.time.Max)
		}
		return cmp.Compare(a.time.Min, b.time.Min)
	})
	return spans, nil
}

// ofFile hands on the rows of a file that are asked for.
func (s *seriesReader) ofFile(ctx context.Context, ask *seriesAsk, p *part) error {
	if ok, err := s.ofCache(ctx, ask, p); ok || err != nil {
		return err
	}
	inFile, take, work := ask.Ask, ask.run, 1
	inFile.Until = p.until
	if s.byReceived { // a file is sorted by the readings' own times
		inFile.From, inFile.To, inFile.Whole, take = math.MinInt64, math.MaxInt64, true, ask.runByReceived
	}
	if inFile.Whole {
		work = workOfReading
	}
	return s.r.withSegment(ctx, fsm.Readings, p.cut, func(seg *segment.Segment) error {
		return seg.Runs(ctx, inFile, func(run *segment.Run) bool {
			s.work -= int64(work * run.Len())
			return take(run, p.cut)
		})
	})
}

func (a *seriesAsk) runByReceived(run *segment.Run, _ fsm.Cut) bool {
	var x fsm.Reading
	for i := range run.Len() {
		if x = run.Reading(i); a.From <= x.Received && x.Received < a.To {
			x.Time = x.Received
			a.reading(&x)
		}
	}
	return true
}

// ofMemory hands on the rows in memory that are asked for.
func (s *seriesReader) ofMemory(ask *seriesAsk, rows *fsm.Rows, names *fsm.Names) {
	id, ok := s.r.idIn(names, fsm.SeriesName{Device: ask.Device, Resource: ask.Resource})
	if !ok {
		return
	}
	ask.From, ask.To = ask.narrow(ask.From, ask.To)
	x := fsm.Reading{Device: ask.Device, Resource: ask.Resource}
	for i := 0; ; i++ {
		others := slices.Index(rows.Series[i:], id)
		if others < 0 {
			return
		}
		i += others
		s.work--
		if x.Seq, x.Time = rows.First+fsm.Seq(i), rows.Time[i]; s.byReceived {
			x.Time = rows.Received(i)
		}
		if x.Seq <= ask.After || x.Time < ask.From || x.Time >= ask.To {
			continue
		}
		if x.Value = rows.Value(i); ask.Whole {
			x.Unit, x.Received = names.Units[rows.Unit[i]], rows.Received(i)
		}
		ask.reading(&x)
	}
}

// idIn is the id of a series among names. It is the state's, unless that has given up names since.
func (r *Replica) idIn(names *fsm.Names, name fsm.SeriesName) (id uint32, ok bool) {
	r.Read(func(s *fsm.State) { id, ok = s.Series(name.Device, name.Resource) })
	if ok && int(id) < len(names.Series) && names.Series[id] == name {
		return id, true
	}
	i := slices.Index(names.Series, name)
	return uint32(i), i >= 0
}

// statsOf is what the file of a part of the readings may hold; the file is opened
// only if it never was.
func (r *Replica) statsOf(ctx context.Context, cut fsm.Cut) (segment.Stats, error) {
	if err := ctx.Err(); err != nil {
		return segment.Stats{}, err
	}
	if h := r.Segments.Exact(fsm.Readings, cut); h != nil {
		return r.Segments.StatsOf(h)
	}
	return r.Borrows.statsOf(ctx, cut)
}
