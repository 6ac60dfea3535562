package replica

import (
	"math"
	"slices"
	"strconv"

	"skerry/fsm"
	"skerry/fsm/segment"
)

// windower gathers the first limit windows of a series, whatever the order of
// its readings. The limit shrinks, to 2 at least, where their last readings have
// more than maxPageBytes.
//
// Invariant: no reading at end or later is wanted.
type windower struct {
	q        *WindowQuery
	allKinds bool // texts and bytes count too
	last     bool // the last reading of each window is wanted
	limit    int
	windows  map[int64]*window // by start
	end      int64             // microseconds since 1970 UTC
	now      *window           // of the reading before
	grown    bool              // since end was set
	bytes    int               // of texts and data among last readings since the last trim
}

// window is one in the making.
type window struct {
	start, until int64 // start <= time < until
	count        int
	numbers      int // how many of count are numbers and flags
	increase     float64
	min, max     float64
	sum          sum
	last         fsm.Value
	unit         string   // of last
	lastAt       position // of last; its seq may be that of the part's first row
}

// at is the window of a time, nil for one that is not wanted.
func (w *windower) at(time int64) *window {
	if n := w.now; n != nil && n.start <= time && time < n.until {
		return n
	}
	if time >= w.end {
		return nil
	}
	start, until := w.q.bounds(time)
	n := w.windows[start]
	if n == nil {
		if len(w.windows) >= 2*w.limit+64 {
			w.trim()
			if time >= w.end {
				return nil
			}
		}
		n = &window{start: start, until: until, min: math.Inf(1), max: math.Inf(-1), lastAt: position{math.MinInt64, 0}}
		w.windows[start], w.grown = n, true
	}
	w.now = n
	return n
}

// trim leaves the windows that come first, and sets end where there are enough.
func (w *windower) trim() {
	if len(w.windows) >= w.limit && w.grown || w.bytes >= 2*maxPageBytes {
		w.cut()
	}
}

func (w *windower) cut() {
	starts := w.starts()
	w.bytes = 0
	for i, s := range starts {
		if w.bytes += payload(&w.windows[s].last); w.bytes > maxPageBytes {
			w.limit = min(w.limit, max(i+1, 2))
			break
		}
	}
	if len(starts) < w.limit {
		return
	}
	for _, s := range starts[w.limit:] {
		delete(w.windows, s)
	}
	w.end = w.windows[starts[w.limit-1]].until
	w.now, w.grown = nil, false
}

func (w *windower) starts() []int64 {
	starts := make([]int64, 0, len(w.windows))
	for s := range w.windows {
		starts = append(starts, s)
	}
	slices.Sort(starts)
	return starts
}

func (w *windower) narrow(from, to int64) (int64, int64) {
	w.trim()
	return from, min(to, w.end)
}

// counts tells whether readings of a kind count.
func (w *windower) counts(kind fsm.Kind) bool {
	return w.allKinds || kind == fsm.Number || kind == fsm.Flag
}

// reading takes one reading.
func (w *windower) reading(x *fsm.Reading) {
	if !w.counts(x.Value.Kind) {
		return
	}
	n := w.at(x.Time)
	if n == nil {
		return
	}
	n.count++
	if number, ok := numberOf(&x.Value); ok {
		n.add(number)
	}
	if p := positionOf(x); w.last && n.lastAt.compare(p) < 0 {
		w.keep(n, p, *x)
	}
}

// keep makes a reading the last of its window.
func (w *windower) keep(n *window, p position, x fsm.Reading) {
	n.lastAt, n.last, n.unit = p, x.Value, x.Unit
	if w.bytes += payload(&x.Value); w.bytes >= 2*maxPageBytes {
		w.trim()
	}
}

// run takes rows of a file, which ascend by time.
func (w *windower) run(run *segment.Run, cut fsm.Cut) bool {
	for i := 0; i < run.Len(); {
		if !w.counts(run.KindOf(i)) {
			i++
			continue
		}
		n := w.at(run.Time[i])
		if n == nil {
			return false
		}
		end := i + 1
		for end < run.Len() && run.Time[end] < n.until && w.counts(run.KindOf(end)) {
			end++
		}
		n.count += end - i
		n.addRun(run, i, end)
		// Later rows of this file win over earlier ones at the same time,
		// and files do not overlap in seq.
		if p := (position{run.Time[end-1], cut.First}); w.last && n.lastAt.compare(p) <= 0 {
			w.keep(n, p, run.Reading(end-1))
		}
		i = end
	}
	return true
}

// addRun takes the numbers and flags among rows lo to hi.
func (n *window) addRun(run *segment.Run, lo, hi int) {
	if run.Kind != fsm.Number {
		for i := lo; i < hi; i++ {
			switch run.KindOf(i) {
			case fsm.Number:
				n.add(run.Number(i))
			case fsm.Flag:
				n.add(float64(run.Bits[i]))
			}
		}
		return
	}
	least, greatest := n.min, n.max
	for _, bits := range run.Bits[lo:hi] {
		x := math.Float64frombits(uint64(bits))
		least, greatest = min(least, x), max(greatest, x)
		n.sum.add(x)
	}
	n.min, n.max, n.numbers = least, greatest, n.numbers+hi-lo
}

func (n *window) add(x float64) {
	n.min, n.max = min(n.min, x), max(n.max, x)
	n.numbers++
	n.sum.add(x)
}

func (n *window) finished() Window {
	w := Window{Start: n.start, Count: n.count, Unit: n.unit, last: n.last, numbers: n.numbers > 0}
	if w.numbers {
		w.min, w.max, w.increase = n.min, n.max, min(n.increase, math.MaxFloat64)
		// Rounding may not lead out of what was measured.
		w.avg = min(max(n.sum.mean(n.numbers), n.min), n.max)
	}
	return w
}

// page is the answer when all is read.
func (w *windower) page() (p WindowPage) {
	w.cut()
	starts := w.starts()
	for i, s := range starts {
		n := w.windows[s]
		if len(p.Windows) == w.limit-1 {
			p.Next = strconv.FormatInt(starts[i], 10)
			break
		}
		p.Windows = append(p.Windows, n.finished())
	}
	return p
}

// numberOf is a number, or a flag as 0 or 1; ok is false for texts and bytes.
func numberOf(v *fsm.Value) (x float64, ok bool) {
	if v.Kind == fsm.Flag && v.Flag {
		return 1, true
	}
	return v.Number, v.Kind == fsm.Number || v.Kind == fsm.Flag
}
