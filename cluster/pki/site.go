package pki

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"
)

// ErrOtherSite: who answers has no certificate of the site that is wanted.
var ErrOtherSite = errors.New("who answers is not a gateway of the wanted site")

// Fingerprint names a site's key: half of the SHA-256 of its public part.
type Fingerprint [fingerprintBytes]byte

func fingerprintOf(c *x509.Certificate) (f Fingerprint) {
	sum := sha256.Sum256(c.RawSubjectPublicKeyInfo)
	copy(f[:], sum[:])
	return f
}

// Site is the key of a site. It signs the certificates that its gateways show to operators,
// and files that leave the site.
type Site struct {
	key  *ecdsa.PrivateKey
	cert *x509.Certificate
}

// Names and addresses for which a site's key can vouch: those that only a local network has.
// Whoever trusts a site's certificate on a phone, and has a gateway stolen, is not to lose the
// rest of the internet to the thief.
var (
	localDomains  = []string{"local", "lan", "internal", "home.arpa", "localhost"}
	localNetworks = []string{
		"10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "100.64.0.0/10", "169.254.0.0/16", "127.0.0.0/8", "fc00::/7", "fe80::/10", "::1/128",
	}
)

// NewSite makes the key of a site, as bytes for OpenSite.
func NewSite() ([]byte, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	return x509.MarshalPKCS8PrivateKey(key)
}

// OpenSite reads a site's key. All gateways make the same certificate of it.
func OpenSite(name string, private []byte) (*Site, error) {
	parsed, err := x509.ParsePKCS8PrivateKey(private)
	if err != nil {
		return nil, fmt.Errorf("the site's key: %w", err)
	}
	key, ok := parsed.(*ecdsa.PrivateKey)
	if !ok {
		return nil, errors.New("the site's key is of another kind")
	}
	var networks []*net.IPNet
	for _, text := range localNetworks {
		_, network, err := net.ParseCIDR(text)
		if err != nil {
			return nil, err
		}
		networks = append(networks, network)
	}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "skerry site " + name},
		NotBefore: time.Date(2020, 1, 1, 0, 0, 0, 0, time.UTC), NotAfter: time.Date(2099, 12, 31, 0, 0, 0, 0, time.UTC),
		IsCA: true, BasicConstraintsValid: true, MaxPathLenZero: true, KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageDigitalSignature,
		PermittedDNSDomainsCritical: true, PermittedDNSDomains: localDomains, PermittedIPRanges: networks,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}, // not for programs or mail
	}
	// Without random numbers the signature is the same everywhere (RFC 6979).
	der, err := x509.CreateCertificate(nil, template, template, key.Public(), key)
	if err != nil {
		return nil, fmt.Errorf("certificate of the site: %w", err)
	}
	cert, err := x509.ParseCertificate(der)
	return &Site{key, cert}, err
}

// Fingerprint names the key.
func (s *Site) Fingerprint() Fingerprint { return fingerprintOf(s.cert) }

// PEM is the site's certificate, for browsers that are to trust its gateways.
func (s *Site) PEM() []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: s.cert.Raw})
}

// certificateLasts is as long as phones take a certificate for.
const certificateLasts = 397 * 24 * time.Hour

// Certificate is one for a gateway at this time, for the names and addresses by which
// browsers may ask it. Those that are not of a local network are left out.
func (s *Site) Certificate(now time.Time, names []string, addresses []netip.Addr) (*tls.Certificate, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	serial, err := rand.Int(rand.Reader, new(big.Int).Lsh(big.NewInt(1), 120))
	if err != nil {
		return nil, err
	}
	template := &x509.Certificate{
		SerialNumber: serial, Subject: pkix.Name{CommonName: "skerry gateway"}, NotBefore: now.Add(-24 * time.Hour), NotAfter: now.Add(certificateLasts - 24*time.Hour),
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
	}
	for _, name := range names {
		if slices.ContainsFunc(localDomains, func(of string) bool { return name == of || strings.HasSuffix(name, "."+of) }) {
			template.DNSNames = append(template.DNSNames, name)
		}
	}
	for _, a := range addresses {
		if a = a.Unmap().WithZone(""); slices.ContainsFunc(localNetworks, func(of string) bool { return netip.MustParsePrefix(of).Contains(a) }) {
			template.IPAddresses = append(template.IPAddresses, a.AsSlice())
		}
	}
	der, err := x509.CreateCertificate(rand.Reader, template, s.cert, key.Public(), s.key)
	if err != nil {
		return nil, fmt.Errorf("certificate of the gateway: %w", err)
	}
	return &tls.Certificate{Certificate: [][]byte{der, s.cert.Raw}, PrivateKey: key}, nil
}

// Sign signs the SHA-256 of something.
func (s *Site) Sign(sum [sha256.Size]byte) (signature []byte, err error) {
	return ecdsa.SignASN1(rand.Reader, s.key, sum[:])
}

// Public is the key's public part, for Verify.
func (s *Site) Public() []byte { return s.cert.RawSubjectPublicKeyInfo }

// Verify checks what Sign returned, by the public part of a key with this fingerprint. Errors
// wrap ErrOtherSite.
func (f Fingerprint) Verify(public []byte, sum [sha256.Size]byte, signature []byte) error {
	got := sha256.Sum256(public)
	key, err := x509.ParsePKIXPublicKey(public)
	if err != nil || [fingerprintBytes]byte(got[:fingerprintBytes]) != f {
		return fmt.Errorf("%w: it was signed with another key", ErrOtherSite)
	}
	if ec, ok := key.(*ecdsa.PublicKey); !ok || !ecdsa.VerifyASN1(ec, sum[:], signature) {
		return fmt.Errorf("%w: the signature is wrong", ErrOtherSite)
	}
	return nil
}

// ServerName is whom a client asks for that knows a site by its fingerprint. It gets the site's
// own certificate, also where browsers get another.
const ServerName = "skerry.internal"

// TLS is for a client that wants any gateway of the site with this fingerprint. Neither names
// nor dates count: addresses change, and clocks may be wrong.
func (f Fingerprint) TLS() *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS13, InsecureSkipVerify: true, ServerName: ServerName,
		VerifyConnection: func(s tls.ConnectionState) error {
			if n := len(s.PeerCertificates); n < 2 || fingerprintOf(s.PeerCertificates[n-1]) != f {
				return ErrOtherSite
			}
			if err := s.PeerCertificates[0].CheckSignatureFrom(s.PeerCertificates[len(s.PeerCertificates)-1]); err != nil {
				return fmt.Errorf("%w: %w", ErrOtherSite, err)
			}
			return nil
		},
	}
}
