package replica

import (
	"cmp"
	"context"
	"slices"

	"skerry/cluster/gentle"
	"skerry/fsm"
)

const (
	// A device is silent after silentPauses times its longest pause, and not before leastSilence.
	// Where its rhythm is not known, its pause is taken to be a day.
	silentPauses = 3
	leastSilence = 3 * minute
	// A device's clock is wrong when it is this far ahead of the site's, or so
	// far behind that no device kept its reading for so long.
	wrongAhead  = 5 * minute
	wrongBehind = 30 * day
)

// The codes of a Concern.
const (
	silent      = "silent"
	clockAhead  = "clock-ahead"
	clockBehind = "clock-behind"
)

// Concern is why a device needs a look.
type Concern struct {
	Device  string `json:"device"`
	Code    string `json:"code"`    // silent, clock-ahead or clock-behind
	Seconds int64  `json:"seconds"` // how long it is silent, or how far its clock is off; above 0
}

// Attention says which devices need a look.
type Attention struct {
	Devices int // how many have posted
	// Concerns has a device once at most. The silent ones come first, the shortest silence first, as
	// that is news; then the wrong clocks, the worst first.
	Concerns []Concern
}

// lastWord is what the latest readings of a device say of it.
type lastWord struct {
	device         string
	camera         bool
	seq            fsm.Seq // of the last one that it has sent itself, 0 for none
	time, received int64   // of that one
}

// Attention looks at all devices, with rests as Devices takes them. now is the site's time in
// microseconds since 1970; with 0 no device is silent. Errors: ErrMissing, context errors.
func (v *View) Attention(ctx context.Context, now int64) (a Attention, err error) {
	work := gentle.Begin(ctx, nil)
	if err := v.r.learnRhythms(ctx, work); err != nil {
		return a, err
	}
	v.lastWords(work, func(w *lastWord) {
		a.Devices++
		if c, ok := v.r.concern(w, now); ok {
			a.Concerns = append(a.Concerns, c)
		}
	})
	slices.SortFunc(a.Concerns, func(a, b Concern) int {
		switch {
		case a.Code == silent && b.Code == silent:
			return cmp.Or(cmp.Compare(a.Seconds, b.Seconds), cmp.Compare(a.Device, b.Device))
		case a.Code == silent:
			return -1
		case b.Code == silent:
			return 1
		}
		return cmp.Or(cmp.Compare(b.Seconds, a.Seconds), cmp.Compare(a.Device, b.Device))
	})
	return a, nil
}

// lastWords shows each device that has posted to visit, without the state's lock.
func (v *View) lastWords(work *gentle.Work, visit func(*lastWord)) {
	outputs := map[fsm.SeriesName]bool{}
	for _, t := range v.Tasks() {
		outputs[fsm.SeriesName{Device: t.Spec.OutputDevice, Resource: t.Spec.OutputResource}] = true
		outputs[fsm.SeriesName{Device: t.Spec.OutputDevice, Resource: t.Spec.OutputResource + fsm.RevisionSuffix}] = true
	}
	var words []lastWord
	for at, end := (fsm.SeriesName{}), false; !end; work.Rest() {
		at, end = v.r.inOrder(at, func(id uint32, name fsm.SeriesName) bool {
			x, reading := v.r.state.Latest(id)
			_, frame := v.r.state.LatestFrame(id)
			if !reading && !frame {
				return true
			}
			if len(words) == 0 || words[len(words)-1].device != name.Device {
				words = append(words, lastWord{device: name.Device})
			}
			w := &words[len(words)-1]
			w.camera = w.camera || frame
			if x.Seq > w.seq && name.Device != fsm.SiteDevice && !outputs[name] {
				w.seq, w.time, w.received = x.Seq, x.Time, x.Received
			}
			return true
		})
		whole := len(words)
		if !end { // more resources of the last one may follow
			whole = max(whole-1, 0)
		}
		for i := range whole {
			visit(&words[i])
		}
		words = slices.Delete(words, 0, whole)
	}
}

func (r *Replica) concern(w *lastWord, now int64) (c Concern, ok bool) {
	if w.seq == 0 || w.received < fsm.ClockSet {
		return c, false
	}
	if !w.camera && now-w.received > leastSilence {
		lately, pause := r.rhythms.of(w.device), day
		if lately.known() {
			pause = lately.pause
		} else if before := r.recalled.of(w.device); before.known() {
			pause = before.pause
		}
		// A device that sends old readings is heard, though its latest ones stay.
		if quiet := now - max(w.received, lately.last); quiet > max(silentPauses*pause, leastSilence) {
			return Concern{w.device, silent, quiet / second}, true
		}
	}
	ahead := w.time - w.received
	if ahead > 0 {
		return Concern{w.device, clockAhead, ahead / second}, ahead > wrongAhead
	}
	return Concern{w.device, clockBehind, -ahead / second}, -ahead > wrongBehind
}
