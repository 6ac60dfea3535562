package replica

import (
	"fmt"
	"iter"
	"slices"
	"sort"
	"strings"

	"skerry/fsm"
)

// rowsPerSeries is how many new rows are gone through in the time that it takes to look one series up.
const rowsPerSeries = 32

// Latest readings that are given at once end with the one that reaches a bound.
const (
	maxLatestBytes = 1 << 20 // of texts and data
	maxLatestOf    = 1 << 14 // resources of one device
)

// LatestQuery asks for the latest readings of series, by device, then resource.
type LatestQuery struct {
	Filter fsm.Filter
	Limit  int    // 1 to MaxLimit
	Cursor string // Page.Next of the page before, "" for the first
	Until  string // a Page.Next: series after that page are left out. "" leaves out none
	// After leaves out series whose latest reading has this seq or a lower one.
	After fsm.Seq
	// Words picks series in whose device/resource all of them are; they are in lower case.
	Words []string
	// Series leaves out all others, unless it is empty.
	Series []fsm.SeriesName
}

// LatestPage answers a query. A series that has frames only is not in it.
// Readings that come in between two pages are in the second as they then are.
// Errors: ErrCursor.
func (v *View) LatestPage(q LatestQuery) (page Page, err error) {
	if err := checkLimit(q.Limit); err != nil {
		return Page{}, err
	}
	from, to, err := q.bounds()
	if err != nil {
		return Page{}, err
	}
	names := v.r.namesBetween(from, to, q.After)
	if len(q.Series) > 0 {
		asked := slices.Compact(slices.SortedFunc(slices.Values(q.Series), compareNames))
		names = slices.Values(slices.DeleteFunc(asked, func(name fsm.SeriesName) bool {
			return compareNames(name, from) <= 0 || compareNames(name, to) > 0
		}))
	}
	held := 0
	for name := range names {
		if !q.Filter.Match(name) || !hasWords(name, q.Words) {
			continue
		}
		x, _ := v.Latest(name.Device, name.Resource)
		if x.Seq <= q.After {
			continue
		}
		if len(page.Readings) == q.Limit || held >= maxLatestBytes {
			last := &page.Readings[len(page.Readings)-1]
			page.Next = last.Device + "/" + last.Resource
			break
		}
		page.Readings, held = append(page.Readings, x), held+payload(&x.Value)
	}
	return page, nil
}

// bounds are those of the names that are asked for: from < name <= to.
func (q *LatestQuery) bounds() (from, to fsm.SeriesName, err error) {
	from.Device = q.Filter.DevicePrefix()
	to.Device = from.Device + "\xff" // no name has this byte
	var ok bool
	if q.Cursor != "" {
		if from, ok = fsm.ParseSeriesName(q.Cursor); !ok {
			return from, to, fmt.Errorf("%w: %q", ErrCursor, q.Cursor)
		}
	}
	if q.Until != "" {
		if to, ok = fsm.ParseSeriesName(q.Until); !ok {
			return from, to, fmt.Errorf("%w: %q", ErrCursor, q.Until)
		}
	}
	return from, to, nil
}

// namesBetween are the series with from < name <= to, in order. It may leave out those that have no
// reading after a seq. It does not hold the state's lock.
func (r *Replica) namesBetween(from, to fsm.SeriesName, after fsm.Seq) iter.Seq[fsm.SeriesName] {
	return func(yield func(fsm.SeriesName) bool) {
		version, names, ids := r.byName()
		ids = ids[sort.Search(len(ids), func(i int) bool { return compareNames(names[ids[i]], from) > 0 }):]
		ids = ids[:sort.Search(len(ids), func(i int) bool { return compareNames(names[ids[i]], to) > 0 })]
		changed := r.changedAfter(after, version, rowsPerSeries*len(ids))
		for _, id := range ids {
			if (changed == nil || changed[id/64]&(1<<(id%64)) != 0) && !yield(names[id]) {
				return
			}
		}
	}
}

// changedAfter has a bit for each series id of a version, which is set where the series has a reading
// after a seq. It is nil where the head does not have all these readings, or they are more than most.
func (r *Replica) changedAfter(after fsm.Seq, version uint64, most int) []uint64 {
	r.mu.RLock()
	head, names := r.state.Head()
	same := r.idsVersion == version
	r.mu.RUnlock()
	after = min(after, head.Last())
	if !same || after == 0 || after+1 < head.First || head.Last()-after > fsm.Seq(most) {
		return nil
	}
	changed := make([]uint64, len(names.Series)/64+1)
	for _, id := range head.Series[after+1-head.First:] {
		changed[id/64] |= 1 << (id % 64)
	}
	return changed
}

// hasWords tells whether all words, which are in lower case, are in device/resource.
func hasWords(name fsm.SeriesName, words []string) bool {
	if len(words) == 0 {
		return true
	}
	device, resource := strings.ToLower(name.Device), strings.ToLower(name.Resource)
	return !slices.ContainsFunc(words, func(word string) bool {
		found := strings.Contains(device, word) || strings.Contains(resource, word) ||
			strings.Contains(word, "/") && strings.Contains(device+"/"+resource, word)
		return !found
	})
}
