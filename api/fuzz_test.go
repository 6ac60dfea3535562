package api_test

import (
	"bufio"
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"encoding/json"
	"fmt"
	"image"
	"image/jpeg"
	"io"
	"log/slog"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/prometheus/client_golang/prometheus"

	"skerry/api"
	"skerry/cluster/pki"
	"skerry/fsm"
	"skerry/internal/clustertest"
)

// FuzzStranger asks without a token: only the open routes answer, with nothing that devices
// sent, and nothing changes.
func FuzzStranger(f *testing.F) {
	addRequests(f, func(*operation) bool { return true })
	s := openFilled(f)
	open := regexp.MustCompile(`^/(|logout|ca\.pem|healthz|readyz|v1/openapi\.yaml|console/.*)$`)
	f.Fuzz(func(t *testing.T, method, path, query, header string, body []byte) {
		r := request(t, method, path, query, header, body)
		status, answer := s.ask(t, 0, r)
		if status < 400 && !open.MatchString(r.URL.Path) || bytes.Contains(answer, []byte(s.private)) || s.proposals > 0 {
			t.Errorf("got %d after %d proposals: %s", status, s.proposals, answer)
		}
	})
}

// FuzzViewer reads, and changes nothing whatever it asks.
func FuzzViewer(f *testing.F) {
	addRequests(f, func(op *operation) bool { return op.role() == "viewer" || op.role() == "" })
	s := openFilled(f)
	f.Fuzz(func(t *testing.T, method, path, query, header string, body []byte) {
		if s.ask(t, fsm.Viewer, request(t, method, path, query, header, body)); s.proposals > 0 {
			t.Errorf("a viewer made %d proposals", s.proposals)
		}
	})
}

// FuzzAdmin changes a site, a new one each time, which can be read afterwards.
func FuzzAdmin(f *testing.F) {
	addRequests(f, func(op *operation) bool { return op.role() == "operator" || op.role() == "admin" })
	f.Fuzz(func(t *testing.T, method, path, query, header string, body []byte) {
		r := request(t, method, path, query, header, body)
		synctest.Test(t, func(t *testing.T) {
			s := openFilled(t)
			s.ask(t, fsm.Admin, r)
			for _, path := range []string{"/", "/v1/readings", "/v1/devices", "/v1/devices/pump-7", "/v1/tasks", "/v1/tokens", "/v1/retention"} {
				s.ask(t, fsm.Admin, request(t, "GET", path, "", "", nil))
			}
		})
	})
}

// addRequests seeds a target from openapi.yaml: each operation with its examples, and once
// more with each parameter.
func addRequests(f *testing.F, wanted func(*operation) bool) {
	f.Helper()
	all := operations(f)
	for _, route := range slices.Sorted(maps.Keys(all)) {
		op := all[route]
		if !wanted(op) {
			continue
		}
		method, path, _ := strings.Cut(route, " ")
		query, header, body := "", "Accept-Encoding: gzip\n", []byte("{}")
		for kind, content := range op.RequestBody.Content {
			if content.Example != nil {
				header += "Content-Type: " + kind + "\n"
				body, _ = json.Marshal(content.Example)
			}
		}
		for _, p := range op.Parameters {
			if p.In == "path" {
				path = strings.Replace(path, "{"+p.Name+"}", cmp.Or(p.Example, "1"), 1)
			} else if p.Required {
				query += p.Name + "=" + url.QueryEscape(p.Example) + "&"
			}
		}
		f.Add(method, path, query, header, body)
		for _, p := range op.Parameters {
			for _, value := range append([]string{cmp.Or(p.Example, "1")}, p.Schema.Enum...) {
				if p.In == "header" {
					f.Add(method, path, query, header+p.Name+": "+value+"\n", body)
				} else if !p.Required {
					f.Add(method, path, query+p.Name+"="+value, header, body)
				}
			}
		}
	}
	other := pki.Token{}.String()
	f.Add("HEAD", "/", "", "Cookie: __Host-skerry="+other+"\n", []byte{})
	f.Add("POST", "/", "", "Origin: https://gw\nContent-Type: application/x-www-form-urlencoded\n", []byte("name=a&token="+other))
	f.Add("POST", "/v1/login", "", "Authorization: Bearer "+other+"\n", fmt.Appendf(nil, `{"name":"a","hash":"%064d"}`, 0))
	f.Add("POST", "/v1/readings", "", "Content-Type: application/senml+cbor\n", []byte("\x81\xa2\x00\x63a/b\x02\x01"))
	f.Add("GET", "/v1/windows", "step=24h&tz=America/Santiago&from=-9e9&agg=avg,min,max,count,last,increase", "", []byte{})
	f.Add("GET", "/v1/windows", "series=pump-7/mode&series=a/b&changes=true&by=received&from=2&limit=1", "", []byte{})
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_, _ = io.WriteString(w, `{"note":"a"}`) // memory takes all
	_ = w.Close()
	f.Add("PUT", "/v1/devices/a", "", "Content-Encoding: gzip\n", packed.Bytes())
	f.Add("GET", "/v1/readings/pump-7/temperature", "from=1970-01-01T00:00:00Z&to=9e9&step=8760h&agg=avg", "", []byte{})
}

// request reads a request as the server does, and skips one that would not reach the door.
func request(t *testing.T, method, path, query, header string, body []byte) *http.Request {
	t.Helper()
	text := fmt.Sprintf("%s %s?%s HTTP/1.1\nHost: gw\nContent-Length: %d\n%s\n%s", method, path, query, len(body), header, body)
	r, err := http.ReadRequest(bufio.NewReader(strings.NewReader(text)))
	if err != nil {
		t.Skip(err)
	}
	return r
}

// filled is the secured door of a real node with something of everything.
type filled struct {
	api.Site
	door      http.Handler
	tokens    map[fsm.Role]string
	private   string // a reading that nobody can guess
	proposals int    // of the door, since it was filled
	log       bytes.Buffer
}

func (s *filled) Propose(ctx context.Context, cmd fsm.Command) (fsm.Result, error) {
	s.proposals++
	return s.Site.Propose(ctx, cmd)
}

func openFilled(tb testing.TB) *filled {
	tb.Helper()
	node := clustertest.Open(tb, 1, nil).Nodes[0]
	s := &filled{Site: api.At(node.Node), tokens: map[fsm.Role]string{}, private: "the-valve-is-at-4711"}
	key := setSecrets(tb, node, 1)
	for _, role := range []fsm.Role{fsm.Viewer, fsm.Admin} {
		token := pki.NewToken(key.Fingerprint())
		node.MustPropose(fsm.AddTokenCommand{Hash: fsm.HashToken(token.Secret[:]), Role: role, Name: "anna"})
		s.tokens[role] = token.String()
	}
	var picture bytes.Buffer
	err := jpeg.Encode(&picture, image.NewGray(image.Rect(0, 0, 96, 8)), nil)
	if err != nil {
		tb.Fatal(err)
	}
	for _, cmd := range []fsm.Command{
		clustertest.Reading(tb, "pump-7", "temperature", 1_790_000_000e6, 1.7e308), // their sum is no number
		clustertest.Reading(tb, "pump-7", "temperature", 1_790_000_001e6, 1.7e308),
		clustertest.Reading(tb, "pump-7", "temperature", fsm.MinTime, -1),
		clustertest.Valued(tb, "pump-7", "temperature", fsm.MaxTime, fsm.FlagValue(true)),
		clustertest.Valued(tb, "pump-7", "mode", 1, fsm.TextValue(s.private)),
		clustertest.Valued(tb, "tmp-1/<ü>", "raw", 1, fsm.DataValue([]byte{0xff})),
		&fsm.FrameCommand{Key: fsm.Key{1}, Device: "gate", Resource: "motion", Width: 96, Height: 8, JPEG: picture.Bytes()},
		&fsm.FrameCommand{Key: fsm.Key{2}, Device: "gate", Resource: "motion", Width: 960, Height: 80, JPEG: []byte("no picture")},
		fsm.PutDeviceCommand{Name: "pump-7", Note: s.private, Create: true},
		fsm.AddKeyCommand{Device: "pump-7", Identity: "pump-7", Secret: []byte(s.private)},
		fsm.PutDocumentCommand{Device: "pump-7", Kind: fsm.Desired, Body: []byte(s.private)},
		fsm.CreateTaskCommand{ID: "hot-pumps", Spec: fsm.TaskSpec{Kind: "count", Device: "*", Resource: "t", Every: minute, OutputDevice: "a", OutputResource: "b"}},
	} {
		node.MustPropose(cmd)
	}
	s.door, err = api.New(api.Config{
		Site: s, Secured: true, Logger: slog.New(slog.NewTextHandler(&s.log, nil)), Registry: prometheus.NewRegistry(),
		Packs: packs(func() ([16]byte, bool) { return [16]byte{1}, true }), LetIn: node.LetIn,
	})
	if err != nil {
		tb.Fatal(err)
	}
	return s
}

// impatient is a client that goes away when an answer without end has begun.
type impatient struct {
	*httptest.ResponseRecorder
	leave func()
}

func (w impatient) Flush() { w.leave() }

// ask serves a request in a role, 0 for none, and checks what holds for every answer.
func (s *filled) ask(t *testing.T, role fsm.Role, r *http.Request) (status int, body []byte) {
	t.Helper()
	if role != 0 {
		r.Header.Set("Authorization", "Bearer "+s.tokens[role])
	}
	ctx, leave := context.WithCancel(t.Context())
	defer leave()
	w := impatient{httptest.NewRecorder(), leave}
	s.door.ServeHTTP(w, r.WithContext(ctx))
	header, body := w.Header(), w.Body.Bytes()
	if header.Get("Content-Encoding") == "gzip" {
		plain, err := gzip.NewReader(w.Body)
		if err == nil {
			body, err = io.ReadAll(plain)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	kind := header.Get("Content-Type")
	if flaw := flawOf(r, w.Code, kind, body); flaw != "" {
		t.Errorf("%s %s: %s: %d %s %s\n%s", r.Method, r.URL, flaw, w.Code, kind, body, &s.log)
	}
	return w.Code, body
}

// flawOf says what is wrong with an answer, "" for nothing.
func flawOf(r *http.Request, status int, kind string, body []byte) string {
	var p struct {
		Type, Detail string
		Status       int
	}
	switch {
	case status == http.StatusInternalServerError:
		return "a fault of the node"
	case strings.HasSuffix(kind, "json") && !json.Valid(body):
		return "no JSON"
	case status < 400, r.URL.Path == "/" && strings.HasPrefix(kind, "text/html"): // the form to log in
		return ""
	case kind != "application/problem+json" || json.Unmarshal(body, &p) != nil || p.Status != status || p.Type == "" || p.Detail == "":
		return "no problem document"
	}
	return ""
}
