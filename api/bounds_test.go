package api_test

import (
	"bytes"
	"context"
	"fmt"
	"image"
	"image/jpeg"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/prometheus/client_golang/prometheus"

	"skerry/api"
	"skerry/fsm"
)

func TestAHeaderHasFewLinesAndABodyAnyNumber(t *testing.T) {
	s := openSecured(t)
	token := s.token(fsm.AddTokenCommand{Role: fsm.Operator, Name: "ann"})
	for range 60 { // on one connection
		s.get("/healthz").want(t, http.StatusOK, nil)
	}
	s.as(token, "POST", "/v1/readings", strings.Repeat("\n", 20_000)+`[{"n":"a/t","v":1}]`).want(t, http.StatusOK, nil)
	for _, c := range []struct{ lines, want int }{{90, http.StatusOK}, {200, http.StatusBadRequest}} {
		header := http.Header{"X-Note": strings.Fields(strings.Repeat("something ", c.lines))}
		if got := s.with("GET", "/healthz", header, "").StatusCode; got != c.want {
			t.Errorf("%d lines: status %d, want %d", c.lines, got, c.want)
		}
	}
	s.url = strings.Replace(s.url, "https:", "http:", 1)
	if got := s.get("/v1/status"); got.StatusCode != http.StatusBadRequest || !bytes.Contains(got.body, []byte("HTTPS")) {
		t.Errorf("without TLS: %d %q, want to be told of HTTPS", got.StatusCode, got.body)
	}
}

// stalled is a client that takes nothing of its answer, and then goes away.
type stalled struct {
	*httptest.ResponseRecorder
	gone <-chan struct{}
}

func (s stalled) Write([]byte) (int, error) {
	<-s.gone
	return 0, context.Canceled
}

// besideStalled asks for a path while 20 clients do not take their answers, and when they have gone.
func besideStalled(t *testing.T, path, coding string) (during, after *httptest.ResponseRecorder) {
	t.Helper()
	during, after = httptest.NewRecorder(), httptest.NewRecorder()
	synctest.Test(t, func(t *testing.T) {
		h, err := api.New(api.Config{Site: &stub{}, Logger: slog.New(slog.DiscardHandler), Registry: prometheus.NewRegistry(), Packs: packs(nil)})
		if err != nil {
			t.Fatal(err)
		}
		ask := func(w http.ResponseWriter) {
			r := httptest.NewRequestWithContext(t.Context(), "GET", path, nil)
			r.Header.Set("Accept-Encoding", coding)
			h.ServeHTTP(w, r)
		}
		gone := make(chan struct{})
		for range 20 {
			go func() {
				defer func() { _ = recover() }() // the door cuts the connection
				ask(stalled{httptest.NewRecorder(), gone})
			}()
		}
		synctest.Wait()
		ask(during)
		close(gone)
		synctest.Wait()
		ask(after)
	})
	return during, after
}

func TestFewAnswersAreCompressedAtOnce(t *testing.T) {
	during, after := besideStalled(t, "/console/page.css", "gzip")
	if during.Header().Get("Content-Encoding") != "" || during.Body.Len() <= after.Body.Len() || after.Header().Get("Content-Encoding") != "gzip" {
		t.Errorf("got %v, then %v: want it as it is, then as gzip", during.Header(), after.Header())
	}
}

func TestFewLongAnswersAreHeldAtOnce(t *testing.T) {
	during, after := besideStalled(t, fmt.Sprintf("/v1/readings?format=senml&after=%d", int64(1)<<40), "identity")
	if during.Code != http.StatusServiceUnavailable || after.Code != http.StatusOK {
		t.Errorf("got %d, then %d: want 503, then 200", during.Code, after.Code)
	}
}

func TestLargeLatestValuesAreNotHeldAllAtOnce(t *testing.T) {
	d, _ := openNode(t, nil)
	const count = 24
	for i := range count {
		d.stored("", fmt.Sprintf(`[{"n":"a/r%02d","vd":%q}]`, i, strings.Repeat("A", 120_000)))
	}
	for _, path := range []string{"/", "/v1/devices/a"} {
		if got := d.get(path).body; len(got) > 2<<20 || !bytes.Contains(got, []byte("r00")) {
			t.Errorf("%s has %d bytes, want the first values only", path, len(got))
		}
	}
	var all page
	if d.get("/v1/latest").want(t, http.StatusOK, &all); len(all.seqs()) != count {
		t.Errorf("/v1/latest has %d readings, want %d", len(all.seqs()), count)
	}
}

func TestNoThumbnailIsMadeThatCostsTooMuch(t *testing.T) {
	d, node := openNode(t, nil)
	var b bytes.Buffer
	if err := jpeg.Encode(&b, image.NewGray(image.Rect(0, 0, 2000, 2400)), nil); err != nil {
		t.Fatal(err)
	}
	for i, c := range []struct {
		after string // markers behind the picture's end, which only the guard looks at
		width int
		want  string
	}{{"\xff\xc2", 100, "2000 x 2400"}, {strings.Repeat("\xff\xda", 100), 100, "scans"}, {"", 1920, "too high"}} {
		node.MustPropose(&fsm.FrameCommand{Key: fsm.Key{byte(i + 1)}, Device: "cam", Resource: "motion", Width: 2000, Height: 2400, JPEG: []byte(b.String() + c.after)})
		got := d.get(fmt.Sprintf("/v1/frames/%d?width=%d", i+1, c.width))
		if got.StatusCode != http.StatusUnprocessableEntity || !bytes.Contains(got.body, []byte(c.want)) {
			t.Errorf("status %d, want 422 with %q", got.StatusCode, c.want)
		}
	}
}
