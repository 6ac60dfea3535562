// Package webhook posts each change of a site's verdict to a URL, once for the whole site.
//
// It does not use the site's log: the change that matters most is that there is no leader. Each
// gateway says in its report what was sent last, as far as it knows, and how often it has failed to
// send since. Of those that answer, the one with the fewest failures sends, and of several the
// first by name. So a gateway without a way out passes the turn on.
//
// A change comes twice where the receiver's answer is lost, or where the sender dies before
// another gateway has read its report. Gateways that are cut off from each other each send what
// they see.
package webhook

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	"skerry/cluster/health"
)

const (
	// settle is how long a verdict has to last: an election or a restart wakes nobody.
	settle = 10 * time.Second
	// restless is after how long a verdict that keeps changing is sent as it is then.
	restless = time.Minute
	// repeat is the pause before a gateway sends what it has sent and still sees, after another
	// sent something else: two that reach a third but not each other would never stop.
	repeat = time.Hour
	// timeout bounds one request, and retry is the pause of a gateway after one that failed.
	timeout = 10 * time.Second
	retry   = 30 * time.Second
	// maxAnswer bounds what is read of an answer, in bytes.
	maxAnswer = 4 << 10
)

// Message is the body of a request, in JSON.
type Message struct {
	Site    string         `json:"site"`
	Node    string         `json:"node"` // that sends it
	Text    string         `json:"text"` // all for people; chat servers show a field of this name
	Verdict health.Verdict `json:"verdict"`
}

// Sender is one gateway's part. Its exported fields are set before it is used.
type Sender struct {
	URL        string
	Site, Node string
	Transport  http.RoundTripper // nil for the default

	// These are Follow's alone.
	last    string    // digest of the verdict before
	changed time.Time // when last came
	differs time.Time // since when the verdict is not the one sent; zero while it is
	sent    time.Time // when this gateway sent that verdict; zero if it has not
	failed  time.Time

	mu    sync.Mutex
	state health.Webhook
}

// State is for this gateway's report.
func (s *Sender) State() health.Webhook {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.state
}

func (s *Sender) setState(state health.Webhook) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.state = state
}

// Follow is given the verdict every few seconds, by one goroutine, and sends it if that is due and
// this gateway's turn. It blocks meanwhile. An error does not hold the URL's path, which often is a
// secret; a later call tries again.
func (s *Sender) Follow(ctx context.Context, v *health.Verdict) error {
	state, turn := s.compare(v.Gateways)
	s.setState(state)
	digest := v.Digest()
	if !s.due(digest, state.Digest) || !turn || time.Since(s.failed) < retry || time.Since(s.sent) < repeat {
		return nil
	}
	if err := s.post(ctx, v); err != nil {
		s.failed = time.Now()
		state.Failures++
		s.setState(state)
		return err
	}
	s.differs, s.sent = time.Time{}, time.Now()
	s.setState(health.Webhook{Sent: state.Sent + 1, Digest: digest})
	return nil
}

// compare is this gateway's state with what the others know, and whether it is its turn.
func (s *Sender) compare(gateways []health.Gateway) (own health.Webhook, turn bool) {
	own = s.State()
	others := map[string]health.Webhook{}
	for i := range gateways {
		switch g := &gateways[i]; {
		case g.Role == "joining":
		case g.Name == s.Node:
			turn = true
		case g.Report != nil && g.Report.Parts.Webhook != nil:
			other := *g.Report.Parts.Webhook
			others[g.Name] = other
			if other.Sent > own.Sent {
				own = health.Webhook{Sent: other.Sent, Digest: other.Digest}
			}
		}
	}
	for name, other := range others {
		if other.Sent < own.Sent {
			other.Failures = 0 // as it will count when it has heard of that
		}
		if other.Failures < own.Failures || other.Failures == own.Failures && name < s.Node {
			turn = false
		}
	}
	return own, turn
}

// due notes the digest of now, and tells whether its verdict is to be sent.
func (s *Sender) due(digest, sent string) bool {
	if digest != s.last {
		s.last, s.changed, s.sent = digest, time.Now(), time.Time{}
	}
	settled := time.Since(s.changed) >= settle
	if digest == sent {
		if settled {
			s.differs = time.Time{}
		}
		return false
	}
	if s.differs.IsZero() {
		s.differs = time.Now()
	}
	return settled || time.Since(s.differs) >= restless
}

func (s *Sender) post(ctx context.Context, v *health.Verdict) error {
	text := strings.Join(strings.Fields(fmt.Sprintf("%s. %s %s", v.Headline, v.Detail, v.Do)), " ")
	body, err := json.Marshal(Message{Site: s.Site, Node: s.Node, Text: text, Verdict: *v})
	if err != nil {
		return err
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, s.URL, bytes.NewReader(body))
	if err != nil {
		return withoutURL(err)
	}
	req.Header.Set("Content-Type", "application/json")
	// A redirect may be followed by a GET without the body, whose 200 would count as delivery.
	client := http.Client{Transport: s.Transport, Timeout: timeout, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	res, err := client.Do(req)
	if err != nil {
		return withoutURL(err)
	}
	defer res.Body.Close()
	if res.StatusCode/100 != 2 {
		return fmt.Errorf("it answers %d %s", res.StatusCode, http.StatusText(res.StatusCode))
	}
	// Some chat servers refuse with 200. Their text is left out: it may quote the URL.
	var answer struct {
		Errcode int `json:"errcode"`
	}
	if json.NewDecoder(io.LimitReader(res.Body, maxAnswer)).Decode(&answer) == nil && answer.Errcode != 0 {
		return fmt.Errorf("it refuses the message with errcode %d", answer.Errcode)
	}
	return nil
}

func withoutURL(err error) error {
	if u, ok := errors.AsType[*url.Error](err); ok {
		return u.Err
	}
	return err
}
