package coap

import (
	"sync/atomic"
	"time"

	"skerry/coap/admission"
	"skerry/coap/message"
	"skerry/coap/refusal"
	"skerry/fsm"
)

// session is a peer's own way in and out: DTLS, TCP or TLS. Plain CoAP over UDP
// has none.
type session struct {
	id     uint64 // never used twice by a process
	device string // the device that the peer proved to be; "" over plain TCP
	stream bool   // over TCP: no message layer, nothing is sent again
	gone   bool   // it has ended; guarded by observers.mu
	carrier
	pass *admission.Pass // nil for a peer that proved nothing
	owed owed            // of a stream
}

// owed counts the requests of a stream that wait for their answers.
type owed struct {
	requests atomic.Int64
	paid     chan struct{} // gets one when there are none
}

// pay notes an answer.
func (o *owed) pay() {
	if o.requests.Add(-1) == 0 {
		select {
		case o.paid <- struct{}{}:
		default: // who waits looks again in any case
		}
	}
}

// settle waits until all is answered, but not beyond the end of the connection,
// nor for longer than any answer takes.
func (o *owed) settle(ended <-chan struct{}) {
	late := time.NewTimer(proposeTimeout)
	defer late.Stop()
	for o.requests.Load() > 0 {
		select {
		case <-o.paid:
		case <-ended:
			return
		case <-late.C:
			return
		}
	}
}

// carrier brings messages to a session's peer.
type carrier interface {
	// deliver sends a message, which is the carrier's for the call only. It does
	// not wait for the peer: what cannot be sent is dropped, or ends the session.
	deliver(m *message.Message)
}

// mayWrite checks that a request may say something in a device's name. Who
// proved nothing may: plain CoAP is served only where the operator says so.
func (q *call) mayWrite(device string) error {
	s := q.from.session
	if device == fsm.SiteDevice {
		return refusal.New(message.Forbidden, "%s is the site's own name: post under another one", device)
	}
	if s == nil || s.pass == nil || s.pass.MayWrite(device) {
		return nil
	}
	return refusal.New(message.Forbidden, "%s may not write as %s: post under your own name, or have the operator allow it", s.device, device)
}

// mayRead keeps from a device that proved who it is what one stolen key is not to show: who
// changed the site, and the pictures and desired documents of names that it may not write.
func (q *call) mayRead(g *read) error {
	s := q.from.session
	private := g.device == fsm.SiteDevice || g.place == atDesired || g.place == atSeries && g.choosy && g.accept == message.FormatJPEG
	if !private || s == nil || s.pass == nil || q.mayWrite(g.device) == nil {
		return nil
	}
	return refusal.New(message.Forbidden, "%s may not read this of %s: ask under a name that you may write", s.device, g.device)
}

// scheme is what a session's messages come over; none is plain UDP.
func (s *session) scheme() string {
	switch {
	case s == nil:
		return "coap"
	case !s.stream:
		return "coaps"
	case s.device != "":
		return "coaps+tcp"
	}
	return "coap+tcp"
}
