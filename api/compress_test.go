package api_test

import (
	"compress/gzip"
	"io"
	"net/http"
	"strings"
	"testing"

	"skerry/fsm"
)

func TestLongAnswersAreSentAsGzip(t *testing.T) {
	d, node := openNode(t, nil)
	fill(d, 100)
	node.MustPropose(&fsm.FrameCommand{Key: fsm.Key{1}, Device: "cam", Resource: "motion", Width: 1, Height: 1, JPEG: make([]byte, 5000)})
	for _, c := range []struct {
		name, path, accept string
		packed             bool
	}{
		{"a long one", "/v1/readings", "br, gzip", true},
		{"with a weight", "/v1/readings", "br;q=1.0, GZIP; q=0.5", true},
		{"for who takes all", "/v1/readings", "*", true},
		{"for who takes all others", "/v1/readings", "*, gzip;q=0", false},
		{"for who prefers it as it is", "/v1/readings", "identity, gzip;q=0.5", false},
		{"a short one", "/v1/readings?limit=1", "gzip", false},
		{"for who does not take it", "/v1/readings", "", false},
		{"a picture", "/v1/frames/1", "gzip", false},
		{"an error", "/v1/none", "gzip", false},
	} {
		plain := d.with(http.MethodGet, c.path, http.Header{"Accept-Encoding": {""}}, "")
		got := d.with(http.MethodGet, c.path, http.Header{"Accept-Encoding": {c.accept}}, "")
		if packed := got.Header.Get("Content-Encoding") == "gzip"; packed != c.packed {
			t.Errorf("%s: packed = %v, want %v", c.name, packed, c.packed)
			continue
		}
		if c.packed {
			if len(got.body) > len(plain.body)/3 {
				t.Errorf("%s: %d bytes of %d", c.name, len(got.body), len(plain.body))
			}
			unpacked, err := gzip.NewReader(strings.NewReader(string(got.body)))
			if err != nil {
				t.Fatal(err)
			}
			if got.body, err = io.ReadAll(unpacked); err != nil {
				t.Fatal(err)
			}
		}
		if got.StatusCode != plain.StatusCode || string(got.body) != string(plain.body) {
			t.Errorf("%s: %d %.60q, want %d %.60q", c.name, got.StatusCode, got.body, plain.StatusCode, plain.body)
		}
	}
}

func TestABodyMayComeAsGzip(t *testing.T) {
	d, _ := openNode(t, nil)
	const pack = `[{"n":"a/t","v":1}]`
	packed := func(text string) string {
		var b strings.Builder
		w := gzip.NewWriter(&b)
		_, _ = io.WriteString(w, text)
		_ = w.Close()
		return b.String()
	}
	post := func(coding, body string) reply {
		return d.with("POST", "/v1/readings", http.Header{"Content-Type": {"application/senml+json"}, "Content-Encoding": {coding}}, body)
	}
	post("gzip", packed(pack)).want(t, http.StatusOK, nil)
	post("gzip", packed(pack+strings.Repeat(" ", 128<<10))).problem(t, http.StatusRequestEntityTooLarge, "too-large", "")
	post("gzip", strings.Repeat(packed(""), 8000)).problem(t, http.StatusRequestEntityTooLarge, "too-large", "")
	post("gzip", pack).problem(t, http.StatusBadRequest, "body", "damaged")
	post("br", pack).problem(t, http.StatusUnsupportedMediaType, "content-encoding", "gzip")
}
