package webhook_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"skerry/api/webhook"
	"skerry/cluster/health"
)

// site is the gateways a, b and c, and their webhook. Sets of gateways are strings.
type site struct {
	t       *testing.T
	senders map[string]*webhook.Sender // of those that run
	apart   string                     // two that do not reach each other
	offline string                     // those that do not reach the webhook
	status  int                        // of its answers
	errcode int                        // in their bodies
	got     []string
}

func (s *site) start(names string) {
	for name := range strings.SplitSeq(names, "") {
		s.senders[name] = &webhook.Sender{URL: "http://chat.example/secret", Site: "plant", Node: name, Transport: s}
	}
}

func (s *site) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Method != http.MethodPost {
		return &http.Response{StatusCode: http.StatusOK}, nil
	}
	var m webhook.Message
	if err := json.NewDecoder(r.Body).Decode(&m); err != nil || strings.Contains(s.offline, m.Node) {
		return nil, errors.New("no route to host")
	}
	if s.status == http.StatusOK && s.errcode == 0 {
		s.got = append(s.got, m.Node+" "+string(m.Verdict.Level))
	}
	body := io.NopCloser(strings.NewReader(fmt.Sprintf(`{"errcode":%d,"errmsg":"of /secret"}`, s.errcode)))
	return &http.Response{StatusCode: s.status, Body: body, Header: http.Header{"Location": {"/login"}}}, nil
}

func (s *site) verdictOf(asked string) health.Verdict {
	seen := health.Site{Name: "plant", Asked: asked}
	for name := range strings.SplitSeq("abc", "") {
		g := health.Gateway{Name: name, Role: "voter"}
		if sender := s.senders[name]; sender != nil && s.apart != name+asked && s.apart != asked+name {
			g.Report = &health.Report{State: "leader", Disk: health.Disk{State: "ok"}, Parts: health.Parts{Webhook: new(sender.State())}}
		}
		seen.Gateways = append(seen.Gateways, g)
	}
	return health.Judge(seen)
}

// within lets time pass, in which the webhook is to get just these messages. All gateways look at
// the same moment, so that none knows what the others are about to do.
func (s *site) within(d time.Duration, want ...string) {
	s.t.Helper()
	for range d / (5 * time.Second) {
		<-time.After(5 * time.Second)
		verdicts := map[string]*health.Verdict{}
		for name := range s.senders {
			verdicts[name] = new(s.verdictOf(name))
		}
		for name, v := range verdicts {
			if err := s.senders[name].Follow(s.t.Context(), v); err != nil && strings.Contains(err.Error(), "secret") {
				s.t.Errorf("an error has the URL: %v", err)
			}
		}
	}
	slices.Sort(s.got)
	if !slices.Equal(s.got, want) {
		s.t.Errorf("got %q, want %q", s.got, want)
	}
	s.got = nil
}

func TestAChangeIsSentOnce(t *testing.T) {
	const long = 10 * time.Minute
	for name, story := range map[string]func(*site){
		"the sender dies, then the majority, and both come back": func(s *site) {
			delete(s.senders, "a")
			s.within(long, "b harmed")
			delete(s.senders, "b")
			s.within(long, "c down")
			s.start("ab")
			s.within(long, "a healthy")
		},
		"a quick restart is no change": func(s *site) {
			delete(s.senders, "a")
			s.within(5 * time.Second)
			s.start("a")
			s.within(long)
		},
		"a gateway that keeps restarting is one": func(s *site) {
			for range 6 {
				delete(s.senders, "c")
				s.within(5 * time.Second)
				s.start("c")
				s.within(5 * time.Second)
			}
			delete(s.senders, "c")
			s.within(5*time.Second, "a harmed")
		},
		"the first gateway has no way out": func(s *site) {
			s.offline = "a"
			delete(s.senders, "c")
			s.within(long, "b harmed")
		},
		"the webhook is away for a while": func(s *site) {
			s.offline = "abc"
			delete(s.senders, "c")
			s.within(long)
			s.offline = "a"
			s.within(long, "b harmed")
		},
		"a redirect is no delivery": func(s *site) {
			s.status, s.offline = http.StatusFound, "b"
			delete(s.senders, "c")
			s.within(long)
			s.status = http.StatusOK
			s.within(long, "a harmed")
		},
		"a refusal in the body of a 200 is no delivery": func(s *site) {
			s.errcode, s.offline = 7, "b"
			delete(s.senders, "c")
			s.within(long)
			s.errcode = 0
			s.within(long, "a harmed")
		},
		"two that do not reach each other say so once each": func(s *site) {
			s.apart, s.offline = "ab", "b"
			s.within(20*time.Second, "a harmed")
			s.offline = ""
			s.within(long, "b harmed")
			s.apart = ""
			s.within(long, "a healthy")
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := &site{t: t, senders: map[string]*webhook.Sender{}, status: http.StatusOK}
				s.start("abc")
				s.within(long, "a healthy")
				story(s)
			})
		})
	}
}
