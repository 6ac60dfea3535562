package api

import (
	_ "embed" // for the document
	"net/http"
)

// openAPI describes all routes. It is written by hand; tests hold it against the routes, and
// against the answers of a running site.
//
//go:embed openapi.yaml
var openAPI []byte

func getOpenAPI(w http.ResponseWriter, _ *http.Request) error {
	w.Header().Set("Content-Type", "application/yaml") // RFC 9512
	w.Header().Set("Cache-Control", "no-cache")
	_, err := w.Write(openAPI)
	return err
}
