package replica

import (
	"cmp"
	"slices"
	"sort"

	"skerry/cluster/rowstore"
	"skerry/fsm"
)

type missingCut struct {
	Stream fsm.Stream
	Cut    fsm.Cut
}

// MissingCuts are the cuts whose rows this node lacks, by stream and seq.
func (r *Replica) MissingCuts() []missingCut {
	r.mu.RLock()
	defer r.mu.RUnlock()
	list := make([]missingCut, 0, len(r.missing))
	for k, c := range r.missing {
		list = append(list, missingCut{k.stream, c})
	}
	slices.SortFunc(list, func(a, b missingCut) int {
		return cmp.Or(cmp.Compare(a.Stream, b.Stream), cmp.Compare(a.Cut.First, b.Cut.First))
	})
	return list
}

func (r *Replica) IsMissing(m missingCut) bool {
	r.mu.RLock()
	defer r.mu.RUnlock()
	c, ok := r.missing[segmentKey{m.Stream, m.Cut.First}]
	return ok && c == m.Cut
}

// MissingIn are the cuts within a range whose rows this node lacks, ascending.
func (r *Replica) MissingIn(s fsm.Stream, first, last fsm.Seq) []fsm.Cut {
	r.mu.RLock()
	defer r.mu.RUnlock()
	var list []fsm.Cut
	for k, c := range r.missing {
		if k.stream == s && first <= c.First && c.Last <= last {
			list = append(list, c)
		}
	}
	slices.SortFunc(list, func(a, b fsm.Cut) int { return cmp.Compare(a.First, b.First) })
	return list
}

// Spanning is the cut that the state's cuts from first to last would be as one;
// ok is false where they do not begin and end there.
func (r *Replica) Spanning(s fsm.Stream, first, last fsm.Seq) (span fsm.Cut, ok bool) {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return rowstore.SpanOfCuts(r.state.Cuts(s), first, last)
}

// FetchedIfRotten is ErrMissing for an error that is the file's own: its rows
// are fetched then.
func (r *Replica) FetchedIfRotten(h *rowstore.File, err error) error {
	if err == nil || !IsRot(err) {
		return err
	}
	r.Rotten(h, err)
	return rowstore.ErrMissing
}

// Lists reports that the state still has a cut.
func (r *Replica) Lists(stream fsm.Stream, c fsm.Cut) bool {
	r.mu.RLock()
	defer r.mu.RUnlock()
	cuts := r.state.Cuts(stream)
	i := sort.Search(len(cuts), func(i int) bool { return cuts[i].First >= c.First })
	return i < len(cuts) && cuts[i] == c
}

// Together are the first cuts up to a seq as one, and how many they are.
func Together(cuts []fsm.Cut, last fsm.Seq) (span fsm.Cut, n int) {
	span, n = cuts[0], 1
	for n < len(cuts) && cuts[n].Last <= last {
		span = rowstore.Joined(span, cuts[n])
		n++
	}
	return span, n
}
