package api

import (
	"bufio"
	"bytes"
	"io"
	"net"
	"net/http"
)

// redirecting is a listener below TLS. Somebody who types a gateway's address and port into a
// browser comes with plain HTTP, and is sent to HTTPS. All other plain requests are refused by
// tlsConn: a program would follow, and go on sending its token in the open.
type redirecting struct{ net.Listener }

// Accept is net.Listener's.
func (l redirecting) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return &maybePlain{Conn: conn}, nil
}

// maybePlain is a connection of redirecting.
type maybePlain struct {
	net.Conn
	begun bool // something was read; TLS reads with one goroutine at a time
}

// Read answers a plain request for the page itself, within the deadline of the handshake.
func (c *maybePlain) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	first := !c.begun
	c.begun = true
	if !first || !bytes.HasPrefix(b[:n], []byte("GET / ")) {
		return n, err
	}
	host := hostIn(io.MultiReader(bytes.NewReader(b[:n]), io.LimitReader(c.Conn, maxHeader)))
	if host == "" {
		return 0, io.EOF
	}
	answer := http.Response{
		StatusCode: http.StatusTemporaryRedirect, ProtoMajor: 1, ProtoMinor: 1, Close: true,
		Header: http.Header{"Location": {"https://" + host + "/"}},
	}
	if err := answer.Write(c.Conn); err != nil {
		return 0, err
	}
	return 0, io.EOF
}

// hostIn reads a request's header and keeps only its host, so that many lines take no memory.
func hostIn(header io.Reader) (host string) {
	for lines := bufio.NewScanner(header); lines.Scan() && len(lines.Bytes()) > 0; {
		if name, value, _ := bytes.Cut(lines.Bytes(), []byte(":")); bytes.EqualFold(name, []byte("Host")) {
			host = string(bytes.TrimSpace(value))
		}
	}
	return host
}
