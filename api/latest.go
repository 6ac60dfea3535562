package api

import (
	"net/http"
	"strings"

	"skerry/cluster"
	"skerry/fsm"
)

// maxSeries bounds the series that a request names, and those of which one answer has windows.
const maxSeries = 200

// series reads the exact names of series.
func (q *query) series() (names []fsm.SeriesName) {
	for _, text := range q.values["series"] {
		name, ok := fsm.ParseSeriesName(text)
		if !ok {
			q.fail("series is %q: give DEVICE/RESOURCE", text)
		}
		names = append(names, name)
	}
	if len(names) > maxSeries {
		q.fail("series is given %d times: ask for %d at most", len(names), maxSeries)
	}
	return names
}

// filter reads the patterns by which series are picked.
func (q *query) filter() fsm.Filter {
	f, err := fsm.NewFilter(q.values.Get("device"), q.values.Get("resource"))
	if err != nil {
		q.fail("%s", strings.TrimSpace(err.Error()))
	}
	return f
}

// getLatest answers with the latest reading of each series, by device, then
// resource.
func (d *door) getLatest(w http.ResponseWriter, r *http.Request) error {
	q := parseQuery(r, "device", "resource", "find", "series", "after", "until", "limit", "cursor", "consistency", "format")
	ask := cluster.LatestQuery{
		Filter: q.filter(), Words: words(q.values.Get("find")), After: q.seq("after"),
		Series: q.series(), Until: q.values.Get("until"), Cursor: q.values.Get("cursor"),
	}
	limit, format, consistency := q.limit(), q.oneOf("format", "json", "csv", "jsonl", "senml"), q.consistency()
	if err := q.err(); err != nil {
		return err
	}
	view, err := d.view(r.Context(), consistency)
	if err != nil {
		return err
	}
	return d.readings(w, format, limit, func(limit int) ([]fsm.Reading, string, error) {
		ask.Limit = limit
		page, err := view.LatestPage(ask)
		ask.Cursor = page.Next
		return page.Readings, page.Next, err
	})
}
