package client

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net"
	"net/http"
	"net/url"
	"os"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"skerry/cluster/pki"
	"skerry/cmd/skerry/enroll"
)

const (
	// maxProblem bounds what is read of an answer that is not a success, in bytes.
	maxProblem = 64 << 10
	// idleConns is how many connections are kept for the next request.
	idleConns = 4
	// connTimeout bounds the making of a connection.
	connTimeout = 5 * time.Second
	// answerTimeout bounds the wait for an answer to begin. A node waits 30 s
	// for its site before it says so.
	answerTimeout = 45 * time.Second
	// patientTimeout is answerTimeout for what ships or moves data first: a
	// node gives up after 10 minutes.
	patientTimeout = 11 * time.Minute
)

// Config says where a node is and who asks.
type Config struct {
	// Addr is http://host:port, https://host:port or unix:/path of a node's own socket, or
	// several with commas between them: where one does not answer the next is asked.
	Addr     string
	PlainToo bool // fall back to plain HTTP where the node at an https:// Addr has no TLS
	// Token says who asks, and which site is to answer; "" for none. It goes over HTTPS only.
	Token string
	// CAFile is a PEM file with the authority of the node's certificate, for one that is
	// not the site's. "" for the site of the token, and without a token for those that the
	// system knows.
	CAFile string
	// Patience bounds the wait for an answer to begin, 0 for answerTimeout.
	Patience time.Duration
}

// Client asks one node at a time. It may be used by several goroutines.
type Client struct {
	doors    []*door
	at       atomic.Int32 // the door that is asked, by its place
	plainToo bool         // fall back to plain HTTP
	token    string
	http     *http.Client
	brief    *http.Client // where others can be asked as well
	slow     *http.Client // for answers that may take long to begin
}

// New makes a client; it opens nothing yet.
func New(cfg Config) (*Client, error) {
	doors, err := doorsAt(cfg.Addr)
	if err != nil {
		return nil, err
	}
	transport := &http.Transport{
		DialContext:           dial(doors, connTimeout),
		MaxIdleConnsPerHost:   idleConns,
		TLSHandshakeTimeout:   connTimeout,
		ResponseHeaderTimeout: cmp.Or(cfg.Patience, answerTimeout),
		TLSClientConfig:       &tls.Config{MinVersion: tls.VersionTLS12},
		DisableCompression:    true, // a gateway has less time than a local network
	}
	if cfg.Token != "" {
		token, err := pki.ParseToken(cfg.Token)
		if err != nil {
			return nil, err
		}
		cfg.Token = token.String()
		transport.TLSClientConfig = token.Site.TLS()
	}
	if cfg.CAFile != "" {
		transport.TLSClientConfig = &tls.Config{MinVersion: tls.VersionTLS12}
		pem, err := os.ReadFile(cfg.CAFile)
		if err != nil {
			return nil, err
		}
		pool := x509.NewCertPool()
		if !pool.AppendCertsFromPEM(pem) {
			return nil, fmt.Errorf("%s holds no PEM certificate", cfg.CAFile)
		}
		transport.TLSClientConfig.RootCAs = pool
	}
	patient, brief := transport.Clone(), transport.Clone()
	patient.ResponseHeaderTimeout = patientTimeout
	brief.DialContext = dial(doors, briefTimeout)
	brief.ResponseHeaderTimeout = min(briefTimeout, transport.ResponseHeaderTimeout)
	return &Client{
		doors: doors, plainToo: cfg.PlainToo, token: cfg.Token,
		http: &http.Client{Transport: transport}, brief: &http.Client{Transport: brief}, slow: &http.Client{Transport: patient},
	}, nil
}

// get reads the JSON answer of a GET into v.
func (c *Client) get(ctx context.Context, path string, query url.Values, v any) error {
	return c.do(ctx, http.MethodGet, path, query, nil, v)
}

// Raw returns the JSON answer of a GET as it came.
func (c *Client) Raw(ctx context.Context, path string) (raw json.RawMessage, err error) {
	err = c.get(ctx, path, nil, &raw)
	return raw, err
}

// segment is a name as one segment of a path. "." and ".." would be taken for
// steps on the way.
func segment(name string) string {
	if name == "." || name == ".." {
		return strings.ReplaceAll(name, ".", "%2E")
	}
	return url.PathEscape(name)
}

// request is one for a node. A body is JSON unless header says otherwise.
type request struct {
	method string
	path   string
	query  url.Values
	header http.Header
	body   []byte // nil for none
}

// do sends a request with a JSON body, nil for none, and reads the JSON answer
// into v, nil to drop it.
func (c *Client) do(ctx context.Context, method, path string, query url.Values, body, v any) error {
	r, err := jsonRequest(method, path, body)
	if err != nil {
		return err
	}
	r.query = query
	return c.ask(ctx, r, v)
}

// jsonRequest is a request with a JSON body, nil for none.
func jsonRequest(method, path string, body any) (r request, err error) {
	r = request{method: method, path: path}
	if body != nil {
		r.body, err = json.Marshal(body)
	}
	return r, err
}

// ask sends a request and reads the JSON answer into v, nil to drop it.
func (c *Client) ask(ctx context.Context, r request, v any) error {
	resp, err := c.send(ctx, r)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if v == nil {
		_, err := io.Copy(io.Discard, resp.Body)
		return err
	}
	if err := json.NewDecoder(resp.Body).Decode(v); err != nil {
		return fmt.Errorf("answer of %s to %s %s: %w", c.where(), r.method, r.path, err)
	}
	return nil
}

// send returns the answer of a request that succeeded; the caller closes its
// body.
func (c *Client) send(ctx context.Context, r request) (*http.Response, error) {
	resp, err := c.askDoors(ctx, r)
	if err != nil {
		if ctx.Err() != nil {
			return nil, err
		}
		return nil, c.explain(err)
	}
	if resp.StatusCode >= 300 {
		defer resp.Body.Close()
		return nil, problem(resp)
	}
	return resp, nil
}

// try asks one door; others tells that there are more to ask.
func (c *Client) try(ctx context.Context, d *door, r request, others bool) (*http.Response, error) {
	target := d.url() + r.path
	if len(r.query) > 0 {
		target += "?" + r.query.Encode()
	}
	req, err := http.NewRequestWithContext(ctx, r.method, target, bytes.NewReader(r.body))
	if err != nil {
		return nil, err
	}
	if r.body != nil {
		req.Header.Set("Content-Type", "application/json")
	}
	maps.Copy(req.Header, r.header)
	if c.token != "" && req.URL.Scheme == "https" {
		req.Header.Set("Authorization", "Bearer "+c.token)
	}
	switch {
	case r.path == syncPath || r.path == reshipPath || r.path == leavePath || r.path == snapshotPath || r.path == leadPath || strings.HasPrefix(r.path, membersPath+"/"):
		return c.slow.Do(req)
	case others && r.safe():
		return c.brief.Do(req)
	}
	return c.http.Do(req)
}

// explain says what to do about an answer that did not come.
func (c *Client) explain(err error) error {
	var slow net.Error
	var unproven *tls.CertificateVerificationError
	switch {
	case errors.As(err, &slow) && slow.Timeout() && !notSent(err):
		return fmt.Errorf("the node at %s takes too long: look after its process, or name another node with --addr: %w", c.where(), err)
	case errors.Is(err, fs.ErrPermission):
		return fmt.Errorf("%s is for root and the user as whom the node runs: use sudo, or skerry login GATEWAY TOKEN", c.where())
	case errors.Is(err, syscall.ECONNREFUSED) || errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("%w at %s: look whether skerry agent runs there; from another machine run skerry login GATEWAY TOKEN, or name a node with --addr", ErrNoNode, c.where())
	case errors.Is(err, http.ErrSchemeMismatch):
		return fmt.Errorf("the node at %s runs with --dev: write --addr %s", c.where(), strings.Replace(c.where(), "https://", "http://", 1))
	case errors.Is(err, pki.ErrOtherSite):
		return fmt.Errorf("who answers at %s is no gateway of the site that your token is for, and was told nothing: another machine may have this address, or stand in between. Look at the address, or run skerry login with a token of that site: %w", c.where(), err)
	case errors.As(err, &unproven):
		return fmt.Errorf("nothing proves that %s is the node that you mean: type sudo before the command on a gateway, or run skerry login GATEWAY TOKEN once, or give --ca", c.where())
	}
	return enroll.Unreached(err)
}
