package pki_test

import (
	"bytes"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"io"
	"net"
	"net/netip"
	"strings"
	"testing"
	"time"

	"filippo.io/age"

	"skerry/cluster/pki"
)

// shake connects two ends and returns what each has to say of the other.
func shake(tb testing.TB, server, client *tls.Config) (serverErr, clientErr error, state tls.ConnectionState) {
	tb.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		tb.Fatal(err)
	}
	b, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		tb.Fatal(err)
	}
	a, err := l.Accept()
	if err != nil {
		tb.Fatal(err)
	}
	_ = l.Close()
	for _, c := range []net.Conn{a, b} {
		tb.Cleanup(func() { _ = c.Close() })
		if err := c.SetDeadline(time.Now().Add(30 * time.Second)); err != nil {
			tb.Fatal(err)
		}
	}
	errs := make(chan error, 1)
	s := tls.Server(a, server)
	go func() {
		err := s.Handshake()
		if err == nil {
			_, err = s.Write([]byte("x"))
		}
		errs <- err
		_ = a.Close()
	}()
	c := tls.Client(b, client)
	clientErr = c.Handshake()
	if clientErr == nil {
		_, clientErr = io.ReadFull(c, make([]byte, 1)) // a refusal comes after the client's part
	}
	_ = b.Close()
	return <-errs, clientErr, s.ConnectionState()
}

func nodeTLS(tb testing.TB, key pki.NodeKey, id string) *tls.Config {
	tb.Helper()
	c, err := key.TLS(id, "skerry-raft")
	if err != nil {
		tb.Fatal(err)
	}
	return c
}

func TestBothEndsProveTheirIDs(t *testing.T) {
	a, b, thief := pki.NewNodeKey(), pki.NewNodeKey(), pki.NewNodeKey()
	idA, idB := a.NewServerID("gw-1"), b.NewServerID("gw-2")
	if !strings.HasPrefix(idA, "gw-1.") || pki.SameKey(idA, idB) || !pki.SameKey(idA, a.NewServerID("gw-1")) || pki.SameKey("n1", "n1") {
		t.Errorf("IDs are %s and %s", idA, idB)
	}
	serverErr, clientErr, state := shake(t, nodeTLS(t, a, idA), nodeTLS(t, b, idB))
	if serverErr != nil || clientErr != nil {
		t.Fatalf("two gateways: %v, %v", serverErr, clientErr)
	}
	if id, err := pki.PeerID(state); id != idB || err != nil {
		t.Errorf("the other end is %q (%v), want %q", id, err, idB)
	}
	if serverErr, _, _ := shake(t, nodeTLS(t, a, idA), nodeTLS(t, thief, idB)); !errors.Is(serverErr, pki.ErrNotProven) {
		t.Errorf("another key under the ID of gw-2: %v, want ErrNotProven", serverErr)
	}
	if _, clientErr, _ := shake(t, nodeTLS(t, thief, idA), nodeTLS(t, b, idB)); !errors.Is(clientErr, pki.ErrNotProven) {
		t.Errorf("another key under the ID of gw-1: %v, want ErrNotProven", clientErr)
	}
	none := &tls.Config{InsecureSkipVerify: true}
	if serverErr, clientErr, _ := shake(t, nodeTLS(t, a, idA), none); serverErr == nil || clientErr == nil {
		t.Error("who shows no certificate gets in")
	}
	old := nodeTLS(t, b, idB)
	old.MinVersion, old.MaxVersion = tls.VersionTLS12, tls.VersionTLS12
	if serverErr, _, _ := shake(t, nodeTLS(t, a, idA), old); serverErr == nil {
		t.Error("TLS 1.2 is spoken")
	}
}

func newSite(tb testing.TB) (*pki.Site, []byte) {
	tb.Helper()
	private, err := pki.NewSite()
	if err != nil {
		tb.Fatal(err)
	}
	s, err := pki.OpenSite("plant-1", private)
	if err != nil {
		tb.Fatal(err)
	}
	return s, private
}

func serves(tb testing.TB, s *pki.Site, now time.Time) *tls.Config {
	tb.Helper()
	c, err := s.Certificate(now, []string{"gw-1", "gw-1.local", "example.org"}, []netip.Addr{netip.MustParseAddr("10.0.0.1"), netip.MustParseAddr("192.0.2.1")})
	if err != nil {
		tb.Fatal(err)
	}
	return &tls.Config{Certificates: []tls.Certificate{*c}}
}

func TestAnOperatorKnowsAnyGatewayOfTheSiteWhateverTheClocksSay(t *testing.T) {
	site, private := newSite(t)
	again, err := pki.OpenSite("plant-1", private)
	if err != nil || !bytes.Equal(site.PEM(), again.PEM()) {
		t.Fatalf("two gateways have different certificates of their site (%v)", err)
	}
	for _, year := range []int{1970, 2026, 2040} {
		now := time.Date(year, 6, 1, 0, 0, 0, 0, time.UTC)
		if _, err, _ := shake(t, serves(t, again, now), site.Fingerprint().TLS()); err != nil {
			t.Errorf("a gateway in %d: %v", year, err)
		}
	}
	other, _ := newSite(t)
	if _, err, _ := shake(t, serves(t, other, time.Now()), site.Fingerprint().TLS()); !errors.Is(err, pki.ErrOtherSite) {
		t.Errorf("a gateway of another site: %v, want ErrOtherSite", err)
	}
	// The site's certificate is public: to show it is not enough.
	theirs, ours := serves(t, other, time.Now()), serves(t, site, time.Now())
	theirs.Certificates[0].Certificate[1] = ours.Certificates[0].Certificate[1]
	if _, err, _ := shake(t, theirs, site.Fingerprint().TLS()); !errors.Is(err, pki.ErrOtherSite) {
		t.Errorf("somebody in the middle: %v, want ErrOtherSite", err)
	}
}

func TestABrowserTrustsLocalNamesOnly(t *testing.T) {
	site, _ := newSite(t)
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(site.PEM()) {
		t.Fatal("the site's certificate is not PEM")
	}
	served := serves(t, site, time.Now())
	leaf, err := x509.ParseCertificate(served.Certificates[0].Certificate[0])
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]bool{"gw-1.local": true, "10.0.0.1": true, "example.org": false, "192.0.2.1": false} {
		if _, err := leaf.Verify(x509.VerifyOptions{DNSName: name, Roots: pool}); (err == nil) != want {
			t.Errorf("%s: %v, trusted is to be %t", name, err, want)
		}
	}
}

func TestATextThatWasCopiedWrongIsNotRead(t *testing.T) {
	site, _ := newSite(t)
	token, recovery := pki.NewToken(site.Fingerprint()), pki.NewRecoveryKey(site.Fingerprint())
	if got, err := pki.ParseToken(" " + strings.ToUpper(token.String()) + "\n"); got != token || err != nil {
		t.Errorf("token %s is read as %v (%v)", token, got, err)
	}
	typed := strings.ToUpper(strings.ReplaceAll(strings.TrimPrefix(recovery.String(), "skerry-key-"), "0", "o"))
	if got, err := pki.ParseRecoveryKey(typed); got != recovery || err != nil {
		t.Errorf("recovery key %s is read as %v (%v)", typed, got, err)
	}
	for text, parse := range map[string]func(string) error{
		token.String():    func(s string) error { _, err := pki.ParseToken(s); return err },
		recovery.String(): func(s string) error { _, err := pki.ParseRecoveryKey(s); return err },
	} {
		for _, wrong := range []string{"", text[:len(text)-1], text[5:], text + "0", swap(text, len(text)-8)} {
			if err := parse(wrong); err == nil {
				t.Errorf("%q is read as %q", wrong, text)
			}
		}
	}
}

// swap changes one letter.
func swap(text string, i int) string {
	if text[i] == '-' {
		i++
	}
	c := byte('x')
	if text[i] == c {
		c = 'y'
	}
	return text[:i] + string(c) + text[i+1:]
}

func TestTheRecoveryKeyOpensWhatWasSealedForIt(t *testing.T) {
	site, _ := newSite(t)
	key := pki.NewRecoveryKey(site.Fingerprint())
	text, err := key.Recipient()
	if err != nil {
		t.Fatal(err)
	}
	to, err := age.ParseX25519Recipient(text)
	if err != nil {
		t.Fatal(err)
	}
	var sealed bytes.Buffer
	w, err := age.Encrypt(&sealed, to)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := w.Write([]byte("readings")); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	onPaper, err := pki.ParseRecoveryKey(key.String())
	if err != nil {
		t.Fatal(err)
	}
	id, err := onPaper.Identity()
	if err != nil {
		t.Fatal(err)
	}
	r, err := age.Decrypt(&sealed, id)
	if err != nil {
		t.Fatal(err)
	}
	if got, err := io.ReadAll(r); string(got) != "readings" || err != nil {
		t.Errorf("opened: %q (%v)", got, err)
	}
}

func TestASignatureIsOfTheSiteThatTheFingerprintNames(t *testing.T) {
	site, _ := newSite(t)
	other, _ := newSite(t)
	sum := sha256.Sum256([]byte("a file"))
	signature, err := site.Sign(sum)
	if err != nil {
		t.Fatal(err)
	}
	if err := site.Fingerprint().Verify(site.Public(), sum, signature); err != nil {
		t.Error(err)
	}
	if err := other.Fingerprint().Verify(site.Public(), sum, signature); !errors.Is(err, pki.ErrOtherSite) {
		t.Errorf("signed by another site: %v", err)
	}
	if err := site.Fingerprint().Verify(site.Public(), sha256.Sum256([]byte("another")), signature); !errors.Is(err, pki.ErrOtherSite) {
		t.Errorf("another file: %v", err)
	}
}

// Limits on host names say nothing about programs and mail.
func TestTheSiteVouchesForServersOnly(t *testing.T) {
	private, err := pki.NewSite()
	if err != nil {
		t.Fatal(err)
	}
	site, err := pki.OpenSite("plant", private)
	if err != nil {
		t.Fatal(err)
	}
	block, _ := pem.Decode(site.PEM())
	cert, err := x509.ParseCertificate(block.Bytes)
	if err != nil {
		t.Fatal(err)
	}
	roots := x509.NewCertPool()
	roots.AddCert(cert)
	for use, want := range map[x509.ExtKeyUsage]bool{
		x509.ExtKeyUsageServerAuth: true, x509.ExtKeyUsageClientAuth: false, x509.ExtKeyUsageCodeSigning: false, x509.ExtKeyUsageEmailProtection: false,
	} {
		if _, err := cert.Verify(x509.VerifyOptions{Roots: roots, KeyUsages: []x509.ExtKeyUsage{use}}); (err == nil) != want {
			t.Errorf("%v: got %v, want trusted %v", use, err, want)
		}
	}
}
