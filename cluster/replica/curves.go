package replica

import (
	"bytes"
	"context"
	"errors"
	"fmt"

	"skerry/fsm"
)

// Bounds of work, see workOfFile.
const (
	// maxCurvesWork is for all curves of one answer: a few seconds of a processor.
	maxCurvesWork = 200_000_000
	// maxStateWork is for finding what a series was before its first change.
	maxStateWork = 16 * workOfFile
)

var errLongCurves = fmt.Errorf("%w, which has %d values and %d MiB of texts at most: ask for a longer step, a shorter time or fewer series",
	ErrTooMuch, MaxLimit, maxPageBytes>>20)

// Curve is one series over time.
type Curve struct {
	fsm.SeriesName
	Unit    string // of its latest reading
	Windows []Window
}

// Curves answers q for each of some series, in their order; q's own names, Limit and Cursor are not
// used. With a Step of 0 it gives changes: each reading that differs from the one before it is the
// Last of a window that starts at its time. What the series was at From comes first, unless that lies
// many files back. Errors: ErrTooMuch, ErrMissing, context errors.
func (v *View) Curves(ctx context.Context, series []fsm.SeriesName, q WindowQuery) ([]Curve, error) {
	s, err := v.r.readSeries(ctx)
	if err != nil {
		return nil, err
	}
	defer s.close()
	s.byReceived, s.work = q.ByReceived, maxCurvesWork
	curves := make([]Curve, len(series))
	windows, texts := 0, 0
	for i, name := range series {
		latest, known := v.Latest(name.Device, name.Resource)
		curves[i] = Curve{SeriesName: name, Unit: latest.Unit}
		if !known {
			continue
		}
		q.Device, q.Resource, q.Limit, q.Cursor = name.Device, name.Resource, max(MaxLimit-windows, 1), ""
		var page WindowPage
		if q.Step == 0 {
			page.Windows, err = s.changes(ctx, &q, &latest)
		} else {
			page, err = s.windows(ctx, q)
		}
		if err != nil {
			return nil, err
		}
		for i := range page.Windows {
			windows, texts = windows+1, texts+payload(&page.Windows[i].last)
		}
		if page.Next != "" || windows > MaxLimit || texts > maxPageBytes {
			return nil, errLongCurves
		}
		curves[i].Windows = page.Windows
	}
	return curves, nil
}

// changes ends with the first one that is beyond q.Limit or maxPageBytes.
func (s *seriesReader) changes(ctx context.Context, q *WindowQuery, latest *fsm.Reading) (list []Window, err error) {
	s.valuesOnly = true
	was, err := s.stateAt(ctx, q, latest)
	if err != nil {
		return nil, err
	}
	if was.Kind != 0 {
		list = append(list, Window{Start: q.From, last: was})
	}
	texts := 0
	err = s.walk(ctx, q.readings(), func(x *fsm.Reading) bool {
		if !sameValue(&x.Value, &was) {
			was, texts = x.Value, texts+payload(&x.Value)
			list = append(list, Window{Start: x.Time, last: was})
		}
		return len(list) <= q.Limit && texts <= maxPageBytes
	})
	return list, err
}

// stateAt is the last value before q.From. It has no Kind where none is found with maxStateWork.
func (s *seriesReader) stateAt(ctx context.Context, q *WindowQuery, latest *fsm.Reading) (fsm.Value, error) {
	if max(latest.Time, latest.Received) < q.From {
		return latest.Value, nil
	}
	brief := *s
	brief.work = maxStateWork
	page, err := brief.query(ctx, q.earlier())
	s.work -= maxStateWork - brief.work
	if err != nil && !errors.Is(err, ErrTooMuch) {
		return fsm.Value{}, err
	}
	if len(page.Readings) == 0 {
		return fsm.Value{}, nil
	}
	return page.Readings[0].Value, nil
}

func sameValue(a, b *fsm.Value) bool {
	return a.Kind == b.Kind && a.Number == b.Number && a.Flag == b.Flag && a.Text == b.Text && bytes.Equal(a.Data, b.Data)
}
