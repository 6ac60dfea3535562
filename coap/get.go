package coap

import (
	"context"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"skerry/cluster"
	"skerry/coap/link"
	"skerry/coap/message"
	"skerry/coap/refusal"
	"skerry/coap/senml"
	"skerry/fsm"
)

const (
	// maxHistory is how many readings a history has at most.
	maxHistory = 1000
	// manyResources of a device are too many to be read between two messages.
	manyResources = 128
)

// read is a GET, decoded. It holds no memory of the datagram.
type read struct {
	target
	*ask
	query    cluster.Query
	history  bool
	search   *link.Search // of a list of links
	gateways []Gateway    // of the site, where they are listed
}

// get answers a GET, at once or from a goroutine of its own.
func (d *desk) get(ctx context.Context, q *call) (*reply, error) {
	if q.from.over {
		return nil, refusal.TooFast
	}
	g, err := d.read(q)
	if err != nil {
		return nil, err
	}
	if err := q.mayRead(&g); err != nil {
		return nil, err
	}
	if further := d.resume(q); further != nil {
		return further, nil
	}
	d.observes(q, &g)
	beside := g.slow() || d.s.crowded(ctx, &g)
	if (beside || q.to.watch != nil) && !d.proven(q.from) { // before work is done that one datagram does not pay for
		d.challenge(q)
		return nil, nil
	}
	if !beside {
		return d.s.answer(ctx, &g, q.to.watch)
	}
	return nil, d.s.readBeside(ctx, g, q.to)
}

// crowded tells whether all of a device is asked for, and that is much.
func (s *Server) crowded(ctx context.Context, g *read) bool {
	if g.place != atDevice {
		return false
	}
	view, err := s.cfg.View(ctx)
	return err == nil && view.CountOf(g.device, manyResources+1) > manyResources
}

// read decodes a GET.
func (d *desk) read(q *call) (read, error) {
	var err error
	if q.to.ask, err = d.ask(q); err != nil {
		return read{}, err
	}
	g := read{target: q.at, ask: q.to.ask}
	if q.at.place.lists() {
		if (g.place == atCore || g.place == atGateways) && d.s.cfg.Gateways != nil {
			g.gateways = d.s.cfg.Gateways()
		}
		g.search, err = link.ParseSearch(d.msg.Values(message.URIQuery), g.place.pages())
		return g, err
	}
	g.query = cluster.Query{Device: q.at.device, Resource: q.at.resource, To: math.MaxInt64, Limit: maxHistory}
	for parameter := range d.msg.Values(message.URIQuery) {
		if err := g.parameter(string(parameter)); err != nil {
			return g, err
		}
	}
	return g, nil
}

func (g *read) parameter(q string) (err error) {
	name, value, _ := strings.Cut(q, "=")
	if g.place != atSeries {
		return refusal.New(message.BadRequest, "query %q is not known here: leave it out", refusal.Cut(name, 32))
	}
	g.history = true
	switch name {
	case "from":
		g.query.From, err = instant(value)
	case "to":
		g.query.To, err = instant(value)
	case "limit":
		var n int
		if n, err = strconv.Atoi(value); err == nil && n >= 1 {
			g.query.Limit = min(n, maxHistory)
			return nil
		}
		return refusal.New(message.BadRequest, "limit=%s: send a number of readings, at least 1", refusal.Cut(value, 32))
	default:
		return refusal.New(message.BadRequest, "query %q is not known: from, to and limit are", refusal.Cut(name, 32))
	}
	if err != nil {
		return refusal.New(message.BadRequest, "%s=%s: send RFC 3339 (2026-01-31T08:00:00Z) or Unix seconds", name, refusal.Cut(value, 40))
	}
	return nil
}

// instant reads RFC 3339 or Unix seconds into microseconds.
func instant(s string) (int64, error) {
	if t, err := time.Parse(time.RFC3339Nano, s); err == nil {
		return t.UnixMicro(), nil
	}
	seconds, err := senml.ParseNumber(s)
	if err != nil {
		return 0, err
	}
	micros, _, err := senml.ParseTime(seconds)
	return micros, err
}

// slow tells whether the read may touch a disk: those are done beside who reads
// messages.
func (g *read) slow() bool {
	return g.history || g.wide() || g.place == atSeries && g.choosy && g.accept == message.FormatJPEG
}

// answer reads from the site as this node has applied it, for an observer where
// w is not nil. The error is always a *refusal.Error.
func (s *Server) answer(ctx context.Context, g *read, w *watch) (*reply, error) {
	if g.place == atTime {
		if g.choosy && g.accept != message.FormatText {
			return nil, unacceptable("text (0)")
		}
		now, known := s.cfg.Now()
		if !known {
			return nil, refusal.NoTime
		}
		return content(message.FormatText, wallSeconds(now)), nil
	}
	view, err := s.cfg.View(ctx)
	if err != nil {
		return nil, s.refusalOfRead(err)
	}
	if w != nil {
		w.begin(view)
	}
	answer, err := g.from(ctx, ahead{view, s.backlog})
	if err != nil {
		return nil, s.refusalOfRead(err)
	}
	return answer, nil
}

func (g *read) from(ctx context.Context, view View) (*reply, error) {
	switch {
	case g.place == atDevice:
		return g.latestOf(view)
	case g.place > atTime:
		return g.beyondReadings(ctx, view)
	case g.history:
		return g.between(ctx, view)
	case g.choosy && g.accept == message.FormatJPEG:
		return g.frame(ctx, view)
	}
	return g.latest(view)
}

// refusalOfRead maps the errors of reading a view.
func (s *Server) refusalOfRead(err error) *refusal.Error {
	var own *refusal.Error
	switch {
	case errors.As(err, &own):
		return own
	case errors.Is(err, cluster.ErrMissing), errors.Is(err, cluster.ErrNotReady), errors.Is(err, cluster.ErrNoLeader), errors.Is(err, cluster.ErrClosed), errors.Is(err, context.DeadlineExceeded):
		return refusal.NotReady(err.Error())
	}
	s.log.Error("a reading cannot be read", "err", err)
	return refusal.Internal
}

func (g *read) latest(view Readings) (*reply, error) {
	reading, ok := view.Latest(g.device, g.resource)
	if !ok {
		return nil, refusal.New(message.NotFound, "there is no reading of %s/%s", g.device, g.resource)
	}
	own := uint32(message.FormatText)
	if reading.Value.Kind == fsm.Data {
		own = message.FormatOctets
	}
	var answer *reply
	var err error
	switch {
	case (!g.choosy || g.accept == own) && own == message.FormatOctets:
		answer = content(message.FormatOctets, reading.Value.Data)
	case !g.choosy || g.accept == own:
		answer = content(message.FormatText, []byte(reading.Value.String()))
	case g.accept == message.FormatSenMLJSON || g.accept == message.FormatSenMLCBOR:
		answer, err = g.pack([]fsm.Reading{reading})
	default:
		return nil, unacceptable("text (0), bytes (42) where the value is bytes, SenML in JSON (110) or CBOR (112), and image/jpeg (22) for a frame")
	}
	if err == nil {
		answer.etag = tagOf(reading.Seq, answer.format)
	}
	return answer, err
}

func (g *read) latestOf(view Readings) (*reply, error) {
	readings := view.LatestOf(g.device)
	if len(readings) == 0 {
		return nil, refusal.New(message.NotFound, "there is no reading of %s", g.device)
	}
	return g.pack(readings)
}

// between answers with the first readings of the range that fit.
func (g *read) between(ctx context.Context, view Readings) (*reply, error) {
	page, err := view.Range(ctx, g.query)
	if err != nil {
		return nil, err
	}
	return g.pack(page.Readings)
}

// pack is SenML in the format asked for, in JSON if none was. What does not fit
// into maxBody is left out at the end.
func (g *read) pack(readings []fsm.Reading) (*reply, error) {
	format, encoding := uint16(message.FormatSenMLJSON), senml.JSON
	switch {
	case g.choosy && g.accept == message.FormatSenMLCBOR:
		format, encoding = message.FormatSenMLCBOR, senml.CBOR
	case g.choosy && g.accept != message.FormatSenMLJSON:
		return nil, unacceptable("SenML in JSON (110) or CBOR (112)")
	}
	body, _ := senml.Encode(encoding, readings, maxBody)
	return content(format, body), nil
}

func (g *read) frame(ctx context.Context, view Frames) (*reply, error) {
	f, ok := view.LatestFrame(g.device, g.resource)
	if !ok {
		return nil, refusal.New(message.NotFound, "there is no frame of %s/%s", g.device, g.resource)
	}
	picture, err := view.JPEG(ctx, f.Seq)
	if err != nil {
		return nil, err
	}
	return content(message.FormatJPEG, picture), nil
}

// content is an answer with a representation, which is cut into blocks when it
// is sent.
func content(format uint16, body []byte) *reply {
	return &reply{code: message.Content, format: format, typed: true, payload: body}
}

func unacceptable(formats string) *refusal.Error {
	return refusal.New(message.NotAcceptable, "Accept: this is given as %s", formats)
}

// wallSeconds is a time as /time gives it: seconds with milliseconds.
func wallSeconds(t time.Time) []byte {
	ms := t.UnixMilli()
	return fmt.Appendf(nil, "%d.%03d", ms/1000, ms%1000)
}
