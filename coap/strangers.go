package coap

import (
	"cmp"
	"crypto/x509"
	"errors"
	"net/netip"
	"strings"
	"time"

	"skerry/coap/diary"
	"skerry/coap/message"
	"skerry/coap/refusal"
	"skerry/coap/secure"
	"skerry/coap/stream"
	"skerry/fsm"
)

// Diary is what this node noted of a device; ok is false when it heard nothing
// of it, or too long ago. It may be called at any time, from any goroutine.
func (s *Server) Diary(device string) (entry diary.Entry, ok bool) {
	return s.diary.Entry(device, s.siteTime())
}

// Strangers are those whom this node's doors did not let in, the latest first.
func (s *Server) Strangers() []diary.Stranger { return s.diary.Strangers(s.siteTime()) }

// Refusals are the last ones of limit devices at most, the latest first.
func (s *Server) Refusals(limit int) []diary.Refused { return s.diary.Refusals(limit, s.siteTime()) }

// siteTime returns what turns a time of this gateway's own clock into the site's.
func (s *Server) siteTime() func(time.Time) fsm.Time {
	now, _ := s.cfg.Now()
	behind := time.Until(now).Round(time.Second)
	return func(t time.Time) fsm.Time { return fsm.Time{Time: t.Add(behind)} }
}

// noteRequest notes the request in d.msg, unless its handler has done so, and what
// it was refused for.
func (d *desk) noteRequest(q *call, refused *refusal.Error) {
	if q.seen == nil {
		d.see(q, d.speaker(q))
	}
	if refused != nil {
		d.s.diary.Refuse(q.seen, refused, d.now)
	}
}

// see notes a request as a device's.
func (d *desk) see(q *call, device string) {
	from := q.from
	r := &diary.Request{
		From: from.from, Over: from.session.scheme(), LwM2M: q.lwm2m, Block: q.to.blockwise, Again: from.again,
	}
	if from.replayed { // noted when it came
		r = nil
	}
	q.seen = d.s.diary.See(device, r, d.now)
}

// speaker is the device that the sender of the request in d.msg is: what it
// proved to be, or whose name it writes in. Anybody may read, so that a reader
// is nobody, but for who reads what a device shall be like.
func (d *desk) speaker(q *call) string {
	switch {
	case q.from.session != nil && q.from.session.device != "":
		return q.from.session.device
	case d.msg.Code == message.GET && q.at.place != atDesired:
		return ""
	}
	return q.at.device
}

// follow notes the message id of what a source sent. Streams have none.
func (f *source) follow(id uint16) {
	if !f.replayed && !f.streamed() {
		f.again = f.peer.ids.Take(id)
	}
}

// notLetIn returns what notes the handshakes at a door that come to nothing: in
// the diary of the device that the name is of, or among the strangers.
func (s *Server) notLetIn(over string) func(name string, from netip.AddrPort, why error) {
	return func(name string, from netip.AddrPort, why error) { s.shakeFailed(over, name, from, why) }
}

func (s *Server) shakeFailed(over, name string, from netip.AddrPort, why error) {
	name, text := cmp.Or(name, nameIn(why)), explain(why)
	registry, err := s.registry()
	if err != nil {
		return
	}
	device, _, known := registry.Identity(name)
	if !known { // nobody has such a key, or no longer; the name may still be a device's
		_, known = registry.Registered(name)
		device = name
	}
	switch unknown := errors.Is(why, secure.ErrUnknown) || errors.Is(why, stream.ErrUnknown); {
	case known && unknown:
		text = "it has no valid key: its keys were revoked or are over, and skerry device key makes a new one"
	case unknown:
		text = "no device or key of this name is registered: skerry device add registers one"
	}
	if known {
		s.diary.Fail(device, over, from, text, time.Now())
		return
	}
	s.diary.NoteStranger(diary.Stranger{Name: name, Over: over, At: fsm.Time{Time: time.Now()}, Why: text}, from)
}

// nameIn is the name in a certificate that was refused, "" for none.
func nameIn(why error) string {
	var other x509.UnknownAuthorityError
	var invalid x509.CertificateInvalidError
	switch {
	case errors.As(why, &other) && other.Cert != nil:
		return other.Cert.Subject.CommonName
	case errors.As(why, &invalid) && invalid.Cert != nil:
		return invalid.Cert.Subject.CommonName
	}
	return ""
}

// explain says why a handshake came to nothing, and what to do.
func explain(why error) string {
	var other x509.UnknownAuthorityError
	var invalid x509.CertificateInvalidError
	switch {
	case errors.Is(why, secure.ErrKey):
		return "its key is not the one that is registered for it"
	case errors.As(why, &other):
		return "its certificate was not signed by an authority in --coaps-client-ca"
	case errors.As(why, &invalid) && invalid.Reason == x509.Expired:
		return "its certificate is valid from " + invalid.Cert.NotBefore.UTC().Format(time.RFC3339) + " to " +
			invalid.Cert.NotAfter.UTC().Format(time.RFC3339) + ", and here it is " + time.Now().UTC().Format(time.RFC3339)
	}
	text := why.Error() // the libraries have no errors to tell these by
	switch {
	case strings.Contains(text, "required client verification"), strings.Contains(text, "didn't provide a certificate"):
		return "it showed no certificate"
	case strings.Contains(text, "alert:"), strings.Contains(text, "remote error"):
		return "it ended the handshake, perhaps because it does not trust the gateway's certificate: " + text
	}
	return "the handshake came to nothing: " + text
}
