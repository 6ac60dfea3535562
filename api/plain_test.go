package api_test

import (
	"crypto/tls"
	"log/slog"
	"net/http"
	"testing"

	"skerry/api"
)

func TestABrowserThatComesWithoutTLSIsSentToHTTPS(t *testing.T) {
	never := func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return nil, http.ErrNotSupported }
	door, err := api.Listen("127.0.0.1:0", &tls.Config{GetCertificate: never}, http.NotFoundHandler(), slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	ended := make(chan error, 1)
	go func() { ended <- door.Run(t.Context()) }()
	t.Cleanup(func() {
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
	for _, tt := range []struct {
		path, to string
		status   int
	}{
		{"/", "https://gw-1.local:7480/", http.StatusTemporaryRedirect},
		{"/v1/status", "", http.StatusBadRequest}, // a program is not to go on sending its token in the open
	} {
		r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+door.Addr().String()+tt.path, http.NoBody)
		if err != nil {
			t.Fatal(err)
		}
		r.Host = "gw-1.local:7480"
		answer, err := new(http.Transport).RoundTrip(r)
		if err != nil {
			t.Fatal(err)
		}
		_ = answer.Body.Close()
		if to := answer.Header.Get("Location"); answer.StatusCode != tt.status || to != tt.to {
			t.Errorf("%s: got %d to %q, want %d to %q", tt.path, answer.StatusCode, to, tt.status, tt.to)
		}
	}
}
