// Package diary has what a node notes of those who come to its devices' door, for
// the operator: when and from where a device came, what it was refused for, and who
// was not let in. Nothing is replicated.
package diary

import (
	"net/netip"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"skerry/coap/message"
	"skerry/coap/recent"
	"skerry/coap/refusal"
	"skerry/fsm"
)

// MaxDevices is how many devices are remembered.
const MaxDevices = 8192

// Entry is what a node noted of a device since it started.
type Entry struct {
	Seen       fsm.Time `json:"seen"`            // when its last request came
	Address    string   `json:"address"`         // where that came from, host:port
	Over       string   `json:"over"`            // coap, coaps, coap+tcp or coaps+tcp
	LwM2M      string   `json:"lwm2m,omitempty"` // the version that it registered with
	Requests   uint64   `json:"requests"`        // with those that came again
	Blocks     uint64   `json:"blocks"`          // of them, blocks of larger bodies
	Readings   uint64   `json:"readings"`        // of posts that were answered as stored
	Duplicates uint64   `json:"duplicates"`      // requests whose message id had come before
	Refused    uint64   `json:"refused"`
	Refusal    *Refusal `json:"refusal,omitempty"` // the last one
}

// Refusal is an answer that was not 2.xx.
type Refusal struct {
	At   fsm.Time `json:"at"`
	Code string   `json:"code"` // as in 4.00
	Text string   `json:"text"`
}

// Diary has the entries by device, and the strangers.
type Diary struct {
	mu        sync.Mutex
	devices   recent.Map[string, *Device]
	strangers []stranger
}

// New returns an empty diary.
func New() *Diary {
	return &Diary{devices: recent.Map[string, *Device]{Limit: MaxDevices}}
}

// Device is an entry as it is kept: Readings is everybody's, the rest is guarded
// by Diary.mu.
type Device struct {
	Readings atomic.Uint64

	Entry   // but for Readings and the texts of times
	seen    time.Time
	from    netip.AddrPort
	refused time.Time
}

// Request is what is noted of a request.
type Request struct {
	From  netip.AddrPort
	Over  string
	LwM2M string // "" for none
	Block bool
	Again bool // its message id had come before
}

// See notes a request of a device and returns what further is noted in: nil for a
// name that is none. A nil request was noted before.
func (y *Diary) See(device string, r *Request, now time.Time) *Device {
	if device == "" || len(device) > fsm.MaxDevice {
		return nil
	}
	y.mu.Lock()
	defer y.mu.Unlock()
	e := y.of(device)
	if r == nil {
		return e
	}
	e.seen, e.from, e.Over = now, r.From, r.Over
	e.Requests++
	if r.LwM2M != "" {
		e.LwM2M = strings.Clone(r.LwM2M)
	}
	if r.Block {
		e.Blocks++
	}
	if r.Again {
		e.Duplicates++
	}
	return e
}

// Refuse notes why a device was refused; nil is nobody.
func (y *Diary) Refuse(e *Device, why *refusal.Error, now time.Time) {
	if e == nil {
		return
	}
	y.mu.Lock()
	defer y.mu.Unlock()
	e.refuse(why.Code, why.Text, now)
}

func (e *Device) refuse(code message.Code, text string, now time.Time) {
	e.Refused++
	e.refused = now
	e.Refusal = &Refusal{Code: code.String(), Text: refusal.Cut(text, refusal.MaxText)}
}

// Fail notes that somebody at an address named the device and was not let in, and
// why. He proved nothing, so nothing else is noted of him.
func (y *Diary) Fail(device, over string, from netip.AddrPort, why string, now time.Time) {
	y.mu.Lock()
	defer y.mu.Unlock()
	e := y.of(device)
	if e.Requests == 0 { // it was not heard before
		e.seen, e.from, e.Over = now, from, over
	}
	e.refuse(message.Unauthorized, "not let in over "+over+" from "+from.String()+": "+why, now)
}

// of finds or makes what is kept of a device.
func (y *Diary) of(device string) *Device {
	e, ok := y.devices.Get(device)
	if !ok {
		e = &Device{}
		y.devices.Put(strings.Clone(device), e) // a part of a message is no reason to keep all of it
	}
	return e
}

// Entry is what was noted of a device; ok is false when nothing was, or too long
// ago. siteTime turns a time of this gateway's own clock into the site's.
func (y *Diary) Entry(device string, siteTime func(time.Time) fsm.Time) (entry Entry, ok bool) {
	y.mu.Lock()
	defer y.mu.Unlock()
	e, ok := y.devices.Get(device)
	if !ok {
		return y.refusedAs(plain(device, maxName), siteTime)
	}
	entry = e.Entry
	entry.Seen, entry.Address, entry.Readings = siteTime(e.seen), e.from.String(), e.Readings.Load()
	if e.Refusal != nil {
		last := *e.Refusal
		last.At = siteTime(e.refused)
		entry.Refusal = &last
	}
	return entry, true
}

// Refused is the last refusal of a device.
type Refused struct {
	Device string
	Refusal
}

// Refusals are those of the devices that were refused last, limit at most, the latest first.
// siteTime is as for Entry.
func (y *Diary) Refusals(limit int, siteTime func(time.Time) fsm.Time) (list []Refused) {
	y.mu.Lock()
	for device, e := range y.devices.All() {
		if e.Refusal != nil {
			list = append(list, Refused{device, Refusal{At: siteTime(e.refused), Code: e.Refusal.Code, Text: e.Refusal.Text}})
		}
	}
	y.mu.Unlock()
	slices.SortFunc(list, func(a, b Refused) int { return b.At.Compare(a.At.Time) })
	return list[:min(limit, len(list))]
}
