package api

import (
	"net/http"
	"slices"
	"strconv"
	"time"

	"skerry/cluster"
	"skerry/fsm"
)

// Window is a window of a series as JSON shows it.
type Window struct {
	Time  fsm.Time `json:"time"` // its start
	Count int      `json:"count"`
	Unit  string   `json:"unit,omitempty"`
	Values
}

// Cells are the window as CSV shows it.
func (w *Window) Cells() []string {
	return append([]string{w.Time.String(), strconv.Itoa(w.Count), w.Unit}, w.Values.Cells()...)
}

// windowShape shows one aggregate of windows.
func windowShape(a cluster.Aggregate) shape[cluster.Window] {
	return shape[cluster.Window]{
		name: "windows",
		row: func(w *cluster.Window) row {
			return &Window{Time: moment(w.Start), Count: w.Count, Unit: w.Unit, Values: valuesOf(new(w.Value(a)))}
		},
		columns: append([]string{"time", "count", "unit"}, valueColumns...),
	}
}

// step reads the length of a window, in microseconds: as Go writes durations, or
// in seconds.
func (q *query) step() int64 {
	s := q.values.Get("step")
	step, err := time.ParseDuration(s)
	if seconds, errSeconds := strconv.ParseFloat(s, 64); errSeconds == nil && seconds >= 0 && seconds <= cluster.MaxStep/1e6 {
		step, err = time.Duration(seconds*1e6)*time.Microsecond, nil
	}
	micros := step.Microseconds()
	if err != nil || micros < cluster.MinStep || micros > cluster.MaxStep {
		q.fail("step is %q: give the length of a window as 30s, 5m, 24h or in seconds, 1ms to 366 days", s)
	}
	return micros
}

// aggregate reads what becomes of a window's readings.
func (q *query) aggregate() cluster.Aggregate {
	return cluster.Aggregate(slices.Index(cluster.Aggregates, q.oneOf("agg", cluster.Aggregates...)))
}

// getSeriesWindows answers with one row for each window of a series, by time: it is getSeries
// with a step. GET /v1/windows is getWindows.
func (d *door) getSeriesWindows(w http.ResponseWriter, r *http.Request, q *query, ask cluster.Query) error {
	window := cluster.WindowQuery{
		Device: ask.Device, Resource: ask.Resource, From: ask.From, To: ask.To, Cursor: ask.Cursor,
		Step: q.step(), Aggregates: []cluster.Aggregate{q.aggregate()},
	}
	limit, format, consistency := q.limit(), q.oneOf("format", "json", "csv", "jsonl"), q.consistency()
	if ask.Descending {
		q.fail("windows come by time: leave order out")
	}
	if err := q.err(); err != nil {
		return err
	}
	view, err := d.view(r.Context(), consistency)
	if err != nil {
		return err
	}
	return answer(w, newRows(w, format, windowShape(window.Aggregates[0])), limit, func(limit int) ([]cluster.Window, string, error) {
		window.Limit = limit
		page, err := view.Windows(r.Context(), window)
		window.Cursor = page.Next
		return page.Windows, page.Next, err
	})
}
