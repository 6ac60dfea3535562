package api

import (
	"compress/gzip"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
)

// shortAnswer is how many bytes go as they are: they fit into a packet.
const shortAnswer = 1400

// maxGzips bounds the answers that are compressed at once. Further ones go as they are.
const maxGzips = 16

// compressed are the types of what gets much shorter.
var compressed = []string{
	"application/json", "application/jsonl", "application/senml+json", "application/yaml", "text/csv", "text/html", "text/javascript", "text/css", "image/svg+xml",
}

// compressors are idle ones: each holds some 800 KB.
var compressors = sync.Pool{New: func() any {
	w, _ := gzip.NewWriterLevel(nil, gzip.BestSpeed) // fails for an unknown level only
	return w
}}

// compressor is an answer that goes as gzip if it is long. Until that is known it is held
// back, with its status.
type compressor struct {
	http.ResponseWriter
	gzips  quota
	status int
	held   []byte
	plain  bool         // all goes as it is
	gzip   *gzip.Writer // nil until the answer is long
}

// compress runs an action, behind a compressor where who asks takes gzip. After an error nothing
// that was held back is sent.
func (d *door) compress(act action, w http.ResponseWriter, r *http.Request) error {
	if !takesGzip(r) || r.Method == http.MethodHead {
		return act(w, r)
	}
	c := &compressor{ResponseWriter: w, gzips: d.gzips}
	defer func() {
		if c.gzip != nil {
			compressors.Put(c.gzip)
			<-c.gzips
		}
	}()
	if err := act(c, r); err != nil {
		return err
	}
	return c.end()
}

// takesGzip tells whether who asks takes gzip, and does not prefer the answer as it is (RFC 9110 section 12.5.3).
func takesGzip(r *http.Request) bool {
	weights := map[string]float64{}
	for item := range strings.SplitSeq(strings.ToLower(strings.Join(r.Header.Values("Accept-Encoding"), ",")), ",") {
		coding, parameter, _ := strings.Cut(item, ";")
		weight := 1.0
		if text, ok := strings.CutPrefix(strings.TrimSpace(parameter), "q="); ok {
			weight, _ = strconv.ParseFloat(text, 64) // 0 for what is no number
		}
		weights[strings.TrimSpace(coding)] = weight
	}
	weight, named := weights["gzip"]
	if !named {
		weight = weights["*"]
	}
	return weight > 0 && weight >= weights["identity"]
}

func (c *compressor) WriteHeader(status int) {
	if c.status != 0 {
		return
	}
	c.status = status
	kind, _, _ := strings.Cut(c.Header().Get("Content-Type"), ";")
	if c.plain = !slices.Contains(compressed, kind) || c.Header().Get("Content-Encoding") != ""; c.plain {
		c.ResponseWriter.WriteHeader(status)
		return
	}
	c.Header().Add("Vary", "Accept-Encoding")
}

func (c *compressor) Write(b []byte) (int, error) {
	c.WriteHeader(http.StatusOK)
	switch {
	case c.plain:
		return c.ResponseWriter.Write(b)
	case c.gzip != nil:
		return c.gzip.Write(b)
	}
	if len(c.held)+len(b) <= shortAnswer {
		c.held = append(c.held, b...)
		return len(b), nil
	}
	select {
	case c.gzips <- struct{}{}:
		c.Header().Set("Content-Encoding", "gzip")
		c.Header().Del("Content-Length")
		c.gzip = compressors.Get().(*gzip.Writer)
		c.gzip.Reset(c.ResponseWriter)
	default:
		c.plain = true
	}
	c.ResponseWriter.WriteHeader(c.status)
	if _, err := c.Write(c.held); err != nil {
		return 0, err
	}
	return c.Write(b)
}

func (c *compressor) end() error {
	switch {
	case c.gzip != nil:
		return c.gzip.Close()
	case c.status == 0 || c.plain:
		return nil
	}
	c.ResponseWriter.WriteHeader(c.status)
	_, err := c.ResponseWriter.Write(c.held)
	return err
}

// Unwrap lets http.ResponseController reach the connection.
func (c *compressor) Unwrap() http.ResponseWriter { return c.ResponseWriter }
