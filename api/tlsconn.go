package api

import (
	"bytes"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/http"
	"sync/atomic"
)

const (
	// maxHeaderLines bounds a request's header beside maxHeader: each line takes memory of its
	// own, before anybody has shown a token.
	maxHeaderLines = 100
	// headerStep is how many bytes are read between two looks at that bound.
	headerStep = 512
)

var errHeaderLines = errors.New("the header has too many lines")

// tlsListener accepts tlsConns.
type tlsListener struct {
	net.Listener
	proof *tls.Config
}

// Accept is net.Listener's.
func (l tlsListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return &tlsConn{Conn: tls.Server(conn, l.proof)}, nil
}

// tlsConn counts the lines of each request's header. Its first Read shakes hands, within the
// time that the header has.
type tlsConn struct {
	*tls.Conn
	serving atomic.Bool  // the header has been read
	lines   atomic.Int64 // of the header, so far
}

// noteState tells a tlsConn where headers begin and end.
func noteState(conn net.Conn, state http.ConnState) {
	if c, ok := conn.(*tlsConn); ok {
		c.serving.Store(state == http.StateActive)
		c.lines.Store(0)
	}
}

// Read is net.Conn's. What it reads may hold the begin of a body, so only the next one fails.
func (c *tlsConn) Read(b []byte) (int, error) {
	if c.serving.Load() {
		return c.Conn.Read(b)
	}
	if c.lines.Load() > maxHeaderLines {
		return 0, errHeaderLines
	}
	n, err := c.Conn.Read(b[:min(len(b), headerStep)])
	c.lines.Add(int64(bytes.Count(b[:n], []byte("\n"))))
	if plain, ok := errors.AsType[tls.RecordHeaderError](err); ok && plain.Conn != nil {
		// The command line knows a secured gateway by these words.
		_, _ = io.WriteString(plain.Conn, "HTTP/1.0 400 Bad Request\r\n\r\nClient sent an HTTP request to an HTTPS server: use https://\n")
		_ = plain.Conn.Close()
	}
	return n, err
}
