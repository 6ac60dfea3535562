package api

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"math"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"
	_ "time/tzdata" // a gateway may have no zones of its own

	"skerry/cluster"
	"skerry/fsm"
)

// getWindows answers GET /v1/windows with the windows, or the changes, of many series, in columns.
func (d *door) getWindows(w http.ResponseWriter, r *http.Request) error {
	q := parseQuery(r, "series", "device", "resource", "from", "to", "step", "agg", "tz", "by", "changes", "limit", "cursor", "consistency")
	ask, consistency := q.curves(), q.consistency()
	pick := cluster.LatestQuery{Series: q.series(), Filter: q.filter(), Limit: min(q.limit(), maxSeries), Cursor: q.values.Get("cursor")}
	if len(pick.Series) > 0 && !pick.Filter.All() {
		q.fail("give series, or the patterns device and resource, not both")
	}
	if err := q.err(); err != nil {
		return err
	}
	view, err := d.view(r.Context(), consistency)
	if err != nil {
		return err
	}
	names, next, err := pickSeries(view, pick)
	if err != nil {
		return err
	}
	curves, err := view.Curves(r.Context(), names, ask)
	if err != nil {
		return err
	}
	b := []byte(`{"series":[`)
	for i := range curves {
		if i > 0 {
			b = append(b, ',')
		}
		b = appendCurve(b, &curves[i], &ask)
	}
	b = appendText(append(b, `],"next":`...), next)
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-store")
	_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(chunkTimeout))
	_, err = w.Write(append(b, "}\n"...))
	return err
}

// curves reads what is asked of each series.
func (q *query) curves() cluster.WindowQuery {
	ask := cluster.WindowQuery{
		From: q.time("from", 0), To: q.time("to", math.MaxInt64), Zone: q.zone(),
		ByReceived: q.oneOf("by", "time", "received") == "received",
	}
	if ask.From > ask.To {
		q.fail("from is after to: no reading can be between them")
	}
	if q.oneOf("changes", "false", "true") == "false" {
		ask.Step, ask.Aggregates = q.step(), q.aggregates()
	} else if q.values.Has("step") || q.values.Has("agg") {
		q.fail("changes have no windows: leave step and agg out")
	}
	return ask
}

// aggregates reads a list of them, with commas.
func (q *query) aggregates() (list []cluster.Aggregate) {
	for name := range strings.SplitSeq(cmp.Or(q.values.Get("agg"), "avg"), ",") {
		i := slices.Index(cluster.Aggregates, name)
		if i < 0 {
			q.fail("agg has %q: use some of %s", name, strings.Join(cluster.Aggregates, ", "))
		}
		list = append(list, cluster.Aggregate(i))
	}
	slices.Sort(list)
	return slices.Compact(list)
}

// zone reads a time zone; that of the gateway is none, as each may have another.
func (q *query) zone() *time.Location {
	name := q.values.Get("tz")
	zone, err := time.LoadLocation(name)
	if err != nil || name == "Local" {
		q.fail("tz is %q: give the name of a time zone, as Europe/Oslo", name)
	}
	return zone
}

// pickSeries is one page of names. Those that were named keep their order, and their cursor counts them.
func pickSeries(view View, pick cluster.LatestQuery) (names []fsm.SeriesName, next string, err error) {
	if len(pick.Series) == 0 {
		page, err := view.LatestPage(pick)
		for i := range page.Readings {
			names = append(names, fsm.SeriesName{Device: page.Readings[i].Device, Resource: page.Readings[i].Resource})
		}
		return names, page.Next, err
	}
	done, err := strconv.Atoi(cmp.Or(pick.Cursor, "0"))
	if err != nil || done < 0 || done > len(pick.Series) {
		return nil, "", cluster.ErrCursor
	}
	if names = pick.Series[done:]; len(names) > pick.Limit {
		return names[:pick.Limit], strconv.Itoa(done + pick.Limit), nil
	}
	return names, "", nil
}

// appendCurve appends one series as a JSON object.
func appendCurve(b []byte, c *cluster.Curve, ask *cluster.WindowQuery) []byte {
	b = appendText(append(b, `{"device":`...), c.Device)
	b = appendText(append(b, `,"resource":`...), c.Resource)
	b = appendText(append(b, `,"unit":`...), c.Unit)
	column := func(name string, value func(*cluster.Window) fsm.Value) {
		b = append(b, `,"`+name+`":[`...)
		for i := range c.Windows {
			if i > 0 {
				b = append(b, ',')
			}
			b = appendValue(b, value(&c.Windows[i]))
		}
		b = append(b, ']')
	}
	column("time", func(w *cluster.Window) fsm.Value { return fsm.NumberValue(float64(w.Start) / 1e6) })
	if ask.Step == 0 {
		column("values", func(w *cluster.Window) fsm.Value { return w.Value(cluster.Last) })
	} else if !slices.Contains(ask.Aggregates, cluster.Count) {
		column("count", func(w *cluster.Window) fsm.Value { return w.Value(cluster.Count) })
	}
	for _, a := range ask.Aggregates {
		column(cluster.Aggregates[a], func(w *cluster.Window) fsm.Value { return w.Value(a) })
	}
	return append(b, '}')
}

// appendValue appends a value as JSON; bytes are a text in base64.
func appendValue(b []byte, v fsm.Value) []byte {
	switch v.Kind {
	case fsm.Number:
		return append(b, fsm.FormatNumber(v.Number)...)
	case fsm.Flag:
		return strconv.AppendBool(b, v.Flag)
	case fsm.Text:
		return appendText(b, v.Text)
	case fsm.Data:
		return appendText(b, base64.StdEncoding.EncodeToString(v.Data))
	}
	return append(b, "null"...)
}

func appendText(b []byte, text string) []byte {
	quoted, _ := json.Marshal(text) // never fails for a string
	return append(b, quoted...)
}
