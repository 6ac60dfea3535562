package api

import (
	"crypto/tls"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"sync"
	"time"

	"skerry/cluster/pki"
)

// certificateAge is after how much of the site's time a gateway makes itself a new certificate.
const certificateAge = 30 * 24 * time.Hour

// Certificates are what the door of a secured site proves itself with.
type Certificates struct {
	Site Site
	// Name is the node's.
	Name string
	// CertFile and KeyFile are the operator's own, in PEM, for browsers. They are read for
	// each connection, so new ones count at once. "" for the site's.
	CertFile, KeyFile string
	Logger            *slog.Logger

	key siteKey

	mu    sync.Mutex
	own   *tls.Certificate // as CertFile and KeyFile were when they could be read
	made  *tls.Certificate // by the site's key
	by    *pki.Site        // that key
	at    time.Time        // of the site, when it was made
	names []netip.Addr     // for which it was made
}

// TLS is for Listen.
func (c *Certificates) TLS() *tls.Config {
	return &tls.Config{MinVersion: tls.VersionTLS12, GetCertificate: c.get}
}

func (c *Certificates) get(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
	if c.CertFile != "" && hello.ServerName != pki.ServerName {
		if own := c.given(); own != nil {
			return own, nil
		}
	}
	site, err := c.key.open(c.Site)
	if err != nil {
		return nil, err
	}
	now, _ := c.Site.Time()
	to := netip.Addr{}
	if at, ok := hello.Conn.LocalAddr().(*net.TCPAddr); ok {
		to = at.AddrPort().Addr().Unmap().WithZone("")
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	// The site's time may step back a little, and far when it was wrong.
	if age := now.Sub(c.at); site == c.by && age > -time.Hour && age < certificateAge && slices.Contains(c.names, to) {
		return c.made, nil
	}
	names := append(ownAddresses(), to)
	made, err := site.Certificate(now, c.hostNames(), names)
	if err != nil {
		return nil, err
	}
	c.made, c.by, c.at, c.names = made, site, now, names
	return made, nil
}

// hostNames are the names by which a browser may ask the node: what it tells of itself
// (mDNS), and what routers call it.
func (c *Certificates) hostNames() []string {
	return []string{c.Name + ".local", c.Name + ".lan", c.Name + ".internal", c.Name + ".home.arpa", "localhost"}
}

// ownAddresses are the machine's. Where they are not known the one that was asked does.
func ownAddresses() (list []netip.Addr) {
	all, _ := net.InterfaceAddrs()
	for _, a := range all {
		if prefix, err := netip.ParsePrefix(a.String()); err == nil {
			list = append(list, prefix.Addr().Unmap().WithZone(""))
		}
	}
	return list
}

// given is the operator's own certificate. While a new one is written the last one counts.
// It is nil where none could be read since the start.
func (c *Certificates) given() *tls.Certificate {
	read, err := tls.LoadX509KeyPair(c.CertFile, c.KeyFile)
	c.mu.Lock()
	defer c.mu.Unlock()
	if err == nil {
		c.own = &read
		return c.own
	}
	c.Logger.Warn("the certificate for browsers cannot be read: look at --http-cert and --http-key", "err", err)
	return c.own
}

// getAuthority answers with the site's certificate, for phones and browsers that are to trust
// its gateways.
func (d *door) getAuthority(w http.ResponseWriter, _ *http.Request) error {
	key, err := d.key.open(d.Site)
	if err != nil {
		return err
	}
	h := w.Header()
	h.Set("Content-Type", "application/x-x509-ca-cert") // phones offer to install it
	h.Set("Content-Disposition", `attachment; filename="`+d.Site.Status().Site+`.crt"`)
	_, err = w.Write(key.PEM())
	return err
}
