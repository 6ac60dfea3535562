package health

import (
	"slices"
	"sync"
	"time"

	"skerry/cluster/health/language"
)

// MaxEvents is how many events a History holds: one more takes the place of the oldest.
const MaxEvents = 1000

// Event is something that happened in a site, as one gateway saw it.
type Event struct {
	Time time.Time `json:"time"`
	// Code is that of a reason that began or ended, or else leader, error or refused.
	Code   string          `json:"code"`
	Ended  bool            `json:"ended,omitempty"`
	Node   string          `json:"node,omitempty"`
	Device string          `json:"device,omitempty"`
	Text   language.Phrase `json:"text"`
}

// History is what a gateway remembers of its verdicts, in memory. The zero History is empty.
type History struct {
	mu      sync.Mutex
	reasons []Reason // that have begun, and are not known to have ended
	leader  string
	ahead   time.Duration // the site's time, of this machine's
	events  []Event       // the oldest first
}

// Follow notes as events how a verdict differs from the one before, and sets Since of its
// reasons. now is the site's time.
func (h *History) Follow(v *Verdict, now time.Time) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.ahead = time.Until(now)
	now = now.UTC().Truncate(time.Millisecond)
	var unknown []Reason
	for _, r := range h.reasons {
		switch {
		case slices.ContainsFunc(v.Reasons, r.same):
		case v.cannotTell(&r):
			unknown = append(unknown, r)
		default:
			h.add(Event{Time: now, Code: r.Code, Ended: true, Node: r.Node, Device: r.Device,
				Text: say("over after {0}: {1}", Age(max(0, now.Sub(r.Since).Seconds())), r.Text)})
		}
	}
	for i := range slices.Backward(v.Reasons) { // the worst is the newest
		r := &v.Reasons[i]
		if known := slices.IndexFunc(h.reasons, r.same); known >= 0 {
			r.Since = h.reasons[known].Since
			continue
		}
		r.Since = now
		h.add(Event{Time: now, Code: r.Code, Node: r.Node, Device: r.Device, Text: r.Text})
	}
	h.reasons = slices.Concat(v.Reasons, unknown)
	if leader := v.leader(); leader != h.leader {
		if h.leader = leader; leader != "" {
			h.add(Event{Time: now, Code: "leader", Node: leader, Text: say("{0} leads", leader)})
		}
	}
}

// cannotTell is true where the gateway that knows whether a reason has ended gave no report.
func (v *Verdict) cannotTell(r *Reason) bool {
	switch r.Code {
	case "no-leader", "no-room", "shipping-stopped", "bucket-unreachable":
		return v.leader() == ""
	}
	return slices.ContainsFunc(v.Gateways, func(g Gateway) bool { return g.Name == r.Node && g.Report == nil })
}

// leader is the name of the gateway that leads, "" for none.
func (v *Verdict) leader() string {
	for i := range v.Gateways {
		if g := &v.Gateways[i]; g.Role == "leader" {
			return g.Name
		}
	}
	return ""
}

// Add notes an event that no verdict shows.
func (h *History) Add(code string, text language.Phrase) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.add(Event{Time: time.Now().Add(h.ahead).Truncate(time.Millisecond), Code: code, Text: text})
}

func (h *History) add(e Event) {
	h.events = append(h.events[max(0, len(h.events)+1-MaxEvents):], e)
}

// Events are those that are remembered, the oldest first. The slice is the caller's.
func (h *History) Events() []Event {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Clone(h.events)
}
