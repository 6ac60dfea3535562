package api

import (
	"cmp"
	"math"
	"net/http"
	"slices"

	"skerry/cluster/health"
	"skerry/cluster/health/language"
)

// Overview is the site as the asked node sees it.
type Overview struct {
	Site      string           `json:"site"`
	Node      string           `json:"node"`
	Verdict   health.Verdict   `json:"verdict"`
	Gateways  []health.Gateway `json:"gateways"`
	LastSeq   uint64           `json:"last_seq"` // of what this node has applied
	LastFrame uint64           `json:"last_frame"`
}

func (d *door) overview(in language.Language) Overview {
	v, s := d.Site.Verdict().In(in), d.Site.Status()
	return Overview{Site: s.Site, Node: s.Node, Verdict: v, Gateways: v.Gateways, LastSeq: s.LastSeq, LastFrame: s.LastFrame}
}

// languageOf is the language that a request asks for. Only the page has the parameter.
func languageOf(r *http.Request) language.Language {
	return language.Best(cmp.Or(r.URL.Query().Get("lang"), r.Header.Get("Accept-Language")))
}

// getSite answers with the verdict, and with what each gateway says of itself.
func (d *door) getSite(w http.ResponseWriter, r *http.Request) error {
	return writeJSON(w, http.StatusOK, d.overview(languageOf(r)))
}

// getEvents answers with what this node saw happen, the newest first.
func (d *door) getEvents(w http.ResponseWriter, r *http.Request) error {
	q := parseQuery(r, "from", "limit")
	from, limit := q.time("from", math.MinInt64), q.limit()
	if err := q.err(); err != nil {
		return err
	}
	events := []health.Event{}
	if d.Events != nil {
		events = append(events, d.Events()...)
	}
	events = slices.DeleteFunc(events, func(e health.Event) bool { return e.Time.UnixMicro() < from })
	slices.SortStableFunc(events, func(a, b health.Event) int { return a.Time.Compare(b.Time) })
	slices.Reverse(events)
	events = events[:min(limit, len(events))]
	in := languageOf(r)
	for i := range events {
		events[i].Time, events[i].Text = events[i].Time.UTC(), events[i].Text.In(in)
	}
	return writeJSON(w, http.StatusOK, map[string][]health.Event{"events": events})
}
