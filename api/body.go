package api

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"strings"
)

// gzipOverhead is how many bytes longer than its content a body may be as gzip.
const gzipOverhead = 1024

// readBody reads a body of at most limit bytes. Of one that comes as gzip the unpacked bytes count.
func readBody(w http.ResponseWriter, r *http.Request, limit int64) (body []byte, err error) {
	content := r.Body
	switch coding := strings.ToLower(strings.Join(r.Header.Values("Content-Encoding"), ", ")); coding {
	case "", "identity":
	case "gzip", "x-gzip":
		content, err = gzip.NewReader(http.MaxBytesReader(w, r.Body, limit+gzipOverhead))
	default:
		w.Header().Set("Accept-Encoding", "gzip") // RFC 9110 section 12.5.3
		return nil, problemf(http.StatusUnsupportedMediaType, "content-encoding", "Content-Encoding is %q: send the body as it is, or as gzip", coding)
	}
	if err == nil {
		body, err = io.ReadAll(http.MaxBytesReader(w, content, limit))
	}
	var tooLarge *http.MaxBytesError
	if errors.As(err, &tooLarge) {
		return nil, problemf(http.StatusRequestEntityTooLarge, "too-large", "the body is over %d bytes: send it in parts", limit)
	}
	if err != nil {
		return nil, problemf(http.StatusBadRequest, "body", "the body ended early or is damaged: %s", err)
	}
	return body, nil
}

// readObject reads one JSON object of at most limit bytes into v. kind names what is
// wrong with another body.
func readObject(w http.ResponseWriter, r *http.Request, limit int64, kind string, v any) error {
	body, err := readBody(w, r, limit)
	if err != nil {
		return err
	}
	if err := strictJSON(body, v); err != nil {
		return problemf(http.StatusBadRequest, kind, "%s", err)
	}
	return nil
}

// errTrailing: more than one value in a body.
var errTrailing = errors.New("the body has more after its first JSON value: send one object")

// strictJSON reads one JSON object into v. A field that v does not have is an
// error, so that a typing error is not taken for "leave it as it is".
func strictJSON(body []byte, v any) error {
	if !bytes.HasPrefix(bytes.TrimSpace(body), []byte("{")) { // null would pass for an empty one
		return errors.New("the body is no JSON object: send one")
	}
	dec := json.NewDecoder(bytes.NewReader(body))
	dec.DisallowUnknownFields()
	if err := dec.Decode(v); err != nil {
		return err
	}
	if _, err := dec.Token(); err != io.EOF {
		return errTrailing
	}
	return nil
}
