package replica

import (
	"cmp"
	"slices"
	"sort"
	"sync"

	"skerry/fsm"
)

// latestBatch bounds the series that are looked at under one hold of the
// state's lock.
const latestBatch = 1024

// inOrder shows latestBatch series at most to visit, by name from one on, until it
// returns false, and returns the name to go on with. end: there is none. It holds
// the state's lock, which all who post wait for: whoever wants more asks again.
func (r *Replica) inOrder(at fsm.SeriesName, visit func(id uint32, name fsm.SeriesName) bool) (next fsm.SeriesName, end bool) {
	version, names, ids := r.byName()
	i := sort.Search(len(ids), func(i int) bool { return compareNames(names[ids[i]], at) >= 0 })
	r.mu.RLock()
	defer r.mu.RUnlock()
	if r.idsVersion != version { // names have other ids now
		return at, false
	}
	ids = ids[i:]
	for _, id := range ids[:min(latestBatch, len(ids))] {
		if !visit(id, names[id]) {
			return at, true
		}
	}
	if len(ids) <= latestBatch {
		return at, true
	}
	return names[ids[latestBatch]], false
}

func compareNames(a, b fsm.SeriesName) int {
	return cmp.Or(cmp.Compare(a.Device, b.Device), cmp.Compare(a.Resource, b.Resource))
}

// nameOrder keeps the ids of all series in the order of their names: 4 bytes a
// series. Names are only added until idsVersion rises.
type nameOrder struct {
	mu         sync.Mutex // held while sorting, so that one sorts at a time
	idsVersion uint64     // of the state whose ids these are
	ids        []uint32   // never changed, replaced
}

// byName returns the names of a state's series by id, and the ids in the order
// of names. It sorts without the state's lock.
func (r *Replica) byName() (version uint64, names []fsm.SeriesName, ids []uint32) {
	o := &r.order
	o.mu.Lock()
	defer o.mu.Unlock()
	r.mu.RLock()
	version = r.idsVersion
	_, all := r.state.Head()
	r.mu.RUnlock()
	names = all.Series
	if o.idsVersion != version {
		o.idsVersion, o.ids = version, nil
	}
	if known := len(o.ids); known < len(names) {
		added := make([]uint32, 0, len(names)-known)
		for id := known; id < len(names); id++ {
			added = append(added, uint32(id))
		}
		byName := func(a, b uint32) int { return compareNames(names[a], names[b]) }
		slices.SortFunc(added, byName)
		o.ids = merged(o.ids, added, byName)
	}
	return version, names, o.ids
}

// merged is the elements of two sorted lists, sorted.
func merged(a, b []uint32, compare func(a, b uint32) int) []uint32 {
	out := make([]uint32, 0, len(a)+len(b))
	for len(a) > 0 && len(b) > 0 {
		if compare(a[0], b[0]) < 0 {
			out, a = append(out, a[0]), a[1:]
		} else {
			out, b = append(out, b[0]), b[1:]
		}
	}
	return append(append(out, a...), b...)
}
