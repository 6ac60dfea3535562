package api_test

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"encoding/pem"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"net/http"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"skerry/api"
	"skerry/cluster"
	"skerry/cluster/pki"
	"skerry/fsm"
	"skerry/internal/clustertest"
	"skerry/internal/testca"
)

const minute = 60 * 1_000_000 // of log time

// secured is a door that asks for tokens.
type secured struct {
	*door
	node *clustertest.Member
	key  *pki.Site
}

// openSecured serves a site of one node over HTTPS.
func openSecured(t *testing.T) *secured {
	t.Helper()
	return openSecuredWith(t, asks)
}

func openSecuredWith(t *testing.T, change func(*api.Config)) *secured {
	t.Helper()
	node := clustertest.Open(t, 1, nil).Nodes[0]
	key := setSecrets(t, node, 1)
	site := api.At(node.Node)
	proof := &api.Certificates{Site: site, Name: "n1"}
	d := serve(t, site, change, func(h http.Handler, log *slog.Logger) (*api.Server, error) {
		return api.Listen("127.0.0.1:0", proof.TLS(), h, log)
	})
	d.url = strings.Replace(d.url, "http://", "https://", 1)
	transport := &http.Transport{TLSClientConfig: key.Fingerprint().TLS()}
	t.Cleanup(transport.CloseIdleConnections)
	d.http = &http.Client{Transport: transport}
	return &secured{door: d, node: node, key: key}
}

func asks(c *api.Config) { c.Secured = true }

// setSecrets gives the site a new key.
func setSecrets(tb testing.TB, node *clustertest.Member, version uint64) *pki.Site {
	tb.Helper()
	private, err := pki.NewSite()
	if err != nil {
		tb.Fatal(err)
	}
	key, err := pki.OpenSite(node.Node.Site(), private)
	if err != nil {
		tb.Fatal(err)
	}
	node.MustPropose(fsm.SetSecretsCommand{Secrets: fsm.Secrets{Version: version, Site: private, Gossip: [][]byte{make([]byte, 32)}, Recovery: "age1x"}})
	return key
}

// as asks with a token, "" for none.
func (s *secured) as(token, method, path, body string) reply {
	s.tb.Helper()
	header := http.Header{}
	if token != "" {
		header.Set("Authorization", "Bearer "+token)
	}
	if path == "/v1/readings" {
		header.Set("Content-Type", "application/senml+json")
	}
	return s.with(method, path, header, body)
}

// token makes one and returns its text.
func (s *secured) token(cmd fsm.AddTokenCommand) string {
	s.tb.Helper()
	made := pki.NewToken(s.key.Fingerprint())
	cmd.Hash = fsm.HashToken(made.Secret[:])
	s.node.MustPropose(cmd)
	return made.String()
}

// changes are the site's own readings.
func (s *secured) changes(token string) (list []string) {
	s.tb.Helper()
	var page struct{ Readings []struct{ Text string } }
	s.as(token, "GET", "/v1/readings/skerry/changes", "").want(s.tb, http.StatusOK, &page)
	for _, r := range page.Readings {
		list = append(list, r.Text)
	}
	return list
}

func TestEachRouteSaysWhoMayAsk(t *testing.T) {
	if got := api.RoutesWithoutRight(); len(got) > 0 {
		t.Errorf("rights has no %s", strings.Join(got, ", "))
	}
}

func TestARequestNeedsATokenWithItsRole(t *testing.T) {
	s := openSecured(t)
	viewer := s.token(fsm.AddTokenCommand{Role: fsm.Viewer, Name: "screen"})
	operator := s.token(fsm.AddTokenCommand{Role: fsm.Operator, Name: "anna"})
	admin := s.token(fsm.AddTokenCommand{Role: fsm.Admin, Name: "bob"})
	typed := s.token(fsm.AddTokenCommand{Role: fsm.Admin, Uses: 1, Lasts: minute})
	elsewhere := pki.NewToken(pki.Fingerprint{1}).String()
	const pack, device = `[{"n":"pump/t","v":1}]`, "/v1/devices/pump"
	for _, c := range []struct {
		name, token, method, path, body string
		status                          int
		advice                          string
	}{
		{"health needs none", "", "GET", "/healthz", "", 200, ""},
		{"nor does the site's certificate", "", "GET", "/ca.pem", "", 200, ""},
		{"all else does", "", "GET", "/v1/status", "", 401, "skerry login"},
		{"a question without a body too", "", "HEAD", "/v1/status", "", 401, ""},
		{"one that was cut", viewer[:40], "GET", "/v1/status", "", 401, "copy it again"},
		{"one that was never made", pki.NewToken(s.key.Fingerprint()).String(), "GET", "/v1/status", "", 401, "not known"},
		{"one of another site", elsewhere, "GET", "/v1/status", "", 401, "of another site"},
		{"one that is to be changed", typed, "GET", "/v1/status", "", 401, "skerry login"},
		{"a viewer reads", viewer, "GET", "/v1/status", "", 200, ""},
		{"a viewer posts nothing", viewer, "POST", "/v1/readings", pack, 403, "needs a token with role operator"},
		{"an operator posts", operator, "POST", "/v1/readings", pack, 200, ""},
		{"nobody posts as the site", admin, "POST", "/v1/readings", `[{"n":"skerry/changes","vs":"bob sleeps"}]`, 403, "own name"},
		{"nor counts as it", operator, "POST", "/v1/tasks", `{"spec":{"kind":"count","device":"*","resource":"t","every":60000000,"output_device":"skerry","output_resource":"changes"}}`, 403, "own name"},
		{"an operator registers", operator, "PUT", device, "", 201, ""},
		{"an operator erases nothing", operator, "DELETE", device + "/data", "", 403, "role admin"},
		{"an admin does", admin, "DELETE", device + "/data", "", 204, ""},
		{"but not what the site wrote", admin, "DELETE", "/v1/devices/skerry/data", "", 403, "not erased"},
		{"nor so", admin, "DELETE", "/v1/data?device=s*", "", 403, "not erased"},
		{"an operator sees no secrets", operator, "GET", "/v1/snapshot", "", 403, "role admin"},
		{"nor has the site drop what it holds", operator, "PUT", "/v1/retention", `{"readings":{"age":1}}`, 403, "role admin"},
		{"nor makes tokens", operator, "POST", "/v1/tokens", `{"role":"admin"}`, 403, "role admin"},
	} {
		t.Run(c.name, func(t *testing.T) {
			got := s.as(c.token, c.method, c.path, c.body)
			if got.StatusCode != c.status || !strings.Contains(string(got.body), c.advice) {
				t.Errorf("got %d %s, want %d with %q", got.StatusCode, got.body, c.status, c.advice)
			}
			if challenge := got.Header.Get("WWW-Authenticate"); (challenge == "Bearer") != (c.status == 401) {
				t.Errorf("WWW-Authenticate is %q", challenge)
			}
			if c.token != "" && strings.Contains(string(got.body), c.token[len(c.token)-8:]) {
				t.Errorf("the answer shows the token: %s", got.body)
			}
		})
	}
	want := []string{"anna adds a task", "anna registers device pump", "bob erases what device pump has sent", "bob erases what device skerry has sent", `bob erases what devices s* have sent`}
	if got := s.changes(viewer); !slices.Equal(got, want) {
		t.Errorf("changes are %q, want %q", got, want)
	}
}

// late is a node that hears of new secrets when it asks its site.
type late struct {
	api.Site
	was   fsm.Secrets
	asked atomic.Bool
}

func (l *late) Secrets() fsm.Secrets {
	if l.asked.Load() {
		return l.Site.Secrets()
	}
	return l.was
}

func (l *late) View(ctx context.Context, as cluster.Consistency) (api.View, error) {
	l.asked.Store(l.asked.Load() || as == cluster.Linearizable)
	return l.Site.View(ctx, as)
}

func TestATokenIsOfTheKeyThatTheSiteHasNow(t *testing.T) {
	site := new(late)
	s := openSecuredWith(t, func(c *api.Config) {
		asks(c)
		site.Site, site.was = c.Site, c.Site.Secrets()
		c.Site = site
	})
	admin := s.token(fsm.AddTokenCommand{Role: fsm.Admin, Name: "bob"})
	s.as(admin, "GET", "/v1/status", "").want(t, http.StatusOK, nil) // over a connection that goes on
	now := setSecrets(t, s.node, 2)
	var made api.NewToken
	s.as(admin, "POST", "/v1/tokens", `{"role":"gateway"}`).want(t, http.StatusCreated, &made)
	if token, err := pki.ParseToken(made.Token); err != nil || token.Site != now.Fingerprint() {
		t.Errorf("the token is of the key that the site had: %v", err)
	}
}

func TestWithoutATokenForGatewaysNobodyReachesTheLeader(t *testing.T) {
	var asked []string
	s := openSecuredWith(t, func(c *api.Config) {
		asks(c)
		c.LetIn = func(_ context.Context, n cluster.Newcomer) (w cluster.Welcome, err error) {
			asked = append(asked, n.ID)
			return w, nil
		}
	})
	join := func(token, id string) reply {
		return s.as(token, "POST", "/v1/join", fmt.Sprintf(`{"id":%q,"address":":7420"}`, id))
	}
	reader := s.token(fsm.AddTokenCommand{Role: fsm.Viewer, Name: "screen"})
	invented := pki.NewToken(s.key.Fingerprint()).String()
	for _, token := range []string{invented, reader, s.token(fsm.AddTokenCommand{Role: fsm.Admin, Uses: 1, Lasts: minute})} {
		join(token, "n8.1").problem(t, 403, "not-let-in", "no such token")
	}
	join(s.token(fsm.AddTokenCommand{Role: fsm.Gateway, Uses: 1, Lasts: minute}), "n9.1").want(t, 200, nil)
	if !slices.Equal(asked, []string{"n9.1"}) {
		t.Errorf("the leader was asked for %q, want n9.1 alone", asked)
	}
	if got := s.changes(reader); len(got) != 1 || !strings.HasPrefix(got[0], "gateway n9 joins by token ") {
		t.Errorf("the changes are %q, want that n9 joins", got)
	}
}

func TestAConnectionCarriesOneRequestAtATime(t *testing.T) {
	s := openSecured(t)
	wants := &http.Transport{TLSClientConfig: s.key.Fingerprint().TLS(), ForceAttemptHTTP2: true}
	t.Cleanup(wants.CloseIdleConnections)
	s.http = &http.Client{Transport: wants}
	if got := s.as("", "GET", "/healthz", ""); got.ProtoMajor != 1 {
		t.Errorf("it speaks %s, want HTTP/1.1, whose bounds are those of connections", got.Proto)
	}
}

// full is a site whose disks take no readings.
type full struct{ api.Site }

func (f full) Propose(ctx context.Context, cmd fsm.Command) (fsm.Result, error) {
	if cmd.Op() != fsm.OpReadings {
		return f.Site.Propose(ctx, cmd)
	}
	return fsm.Result{}, cluster.ErrDiskFull
}

func TestAnAdminCanOrderAReshipWhileTheDisksAreFull(t *testing.T) {
	s := openSecuredWith(t, func(c *api.Config) { c.Secured, c.Site, c.Cloud = true, full{c.Site}, bucket{} })
	for role, want := range map[fsm.Role]int{fsm.Operator: http.StatusForbidden, fsm.Admin: http.StatusNoContent} {
		token := s.token(fsm.AddTokenCommand{Role: role, Name: role.String()})
		if got := s.as(token, "POST", "/v1/cloud/reship", ""); got.StatusCode != want {
			t.Errorf("as %s: %d %s, want %d", role, got.StatusCode, got.body, want)
		}
	}
}

func TestFullDisksDoNotKeepAnAdminFromMakingRoom(t *testing.T) {
	s := openSecuredWith(t, func(c *api.Config) { c.Secured, c.Site = true, full{c.Site} })
	admin := s.token(fsm.AddTokenCommand{Role: fsm.Admin, Name: "anna"})
	s.as(admin, "PUT", "/v1/retention", `{"readings":{"age":86400},"unshipped":"drop"}`).want(t, http.StatusOK, nil)
	s.as(admin, "PUT", "/v1/devices/pump", "{}").want(t, http.StatusCreated, nil)
	s.as(admin, "POST", "/v1/tokens", `{"role":"gateway"}`).want(t, http.StatusCreated, nil)
}

func TestATokenLives(t *testing.T) {
	s := openSecured(t)
	admin := s.token(fsm.AddTokenCommand{Role: fsm.Admin, Name: "root at n1"})
	var made api.NewToken
	s.as(admin, "POST", "/v1/tokens", `{"role":"operator"}`).want(t, http.StatusCreated, &made)
	s.as(admin, "POST", "/v1/tokens", `{"role":"operator","lasting":true}`).problem(t, 400, "token", "has a name")
	s.as(admin, "POST", "/v1/tokens", `{"role":"chef"}`).problem(t, 400, "token", "use gateway, viewer, operator or admin")

	own := pki.NewToken(s.key.Fingerprint())
	login := func(typed string, own pki.Token) reply {
		hash := fsm.HashToken(own.Secret[:])
		return s.as(typed, "POST", "/v1/login", fmt.Sprintf(`{"name":"anna@laptop","hash":"%x"}`, hash))
	}
	for range 2 { // an answer may be lost
		var in api.LoggedIn
		login(made.Token, own).want(t, http.StatusOK, &in)
		if in.Role != fsm.Operator || in.Name != "anna@laptop" || in.Site != s.node.Node.Site() {
			t.Errorf("logged in as %+v", in)
		}
	}
	login(made.Token, pki.NewToken(own.Site)).problem(t, 403, "token-used", "")
	login(own.String(), own).problem(t, 401, "token", "lasts already")
	login(pki.NewToken(own.Site).String(), own).problem(t, 401, "token", "not known")
	login(s.token(fsm.AddTokenCommand{Role: fsm.Gateway, Uses: 8, Lasts: minute}), own).problem(t, 401, "token", "skerry join")
	s.as(own.String(), "GET", "/v1/status", "").want(t, 200, nil)

	var list struct{ Tokens []api.Token }
	res := s.as(admin, "GET", "/v1/tokens", "")
	res.want(t, 200, &list)
	if len(list.Tokens) != 4 || list.Tokens[1].Used != 1 || list.Tokens[1].ExpiresIn == nil || list.Tokens[2].ExpiresIn != nil {
		t.Errorf("the tokens are %s", res.body)
	}
	if id := hex.EncodeToString(sha256.New().Sum(nil)); strings.Contains(string(res.body), id) || strings.Contains(string(res.body), "skr1") {
		t.Errorf("the list shows more than IDs: %s", res.body)
	}
	s.as(admin, "DELETE", "/v1/tokens/"+list.Tokens[2].ID, "").want(t, 204, nil)
	s.as(admin, "DELETE", "/v1/tokens/"+list.Tokens[2].ID, "").problem(t, 404, "no-such-token", "skerry token ls")
	s.as(own.String(), "GET", "/v1/status", "").problem(t, 401, "token", "not any more")
	if got := strings.Join(s.changes(admin), "\n"); strings.Count(got, "anna@laptop logs in") != 1 {
		t.Errorf("the changes are %s, want one login", got)
	}
	if got := s.changes(admin); !strings.HasPrefix(got[0], `"root at n1" makes token `) {
		t.Errorf("the first change is %q: a name must not look like more", got[0])
	}
}

func TestABrowserTrustsTheSitesCertificate(t *testing.T) {
	s := openSecured(t)
	shown := func(serverName string, key *pki.Site) *x509.Certificate {
		t.Helper()
		pool := x509.NewCertPool()
		pool.AppendCertsFromPEM(key.PEM())
		conn, err := tls.Dial("tcp", strings.TrimPrefix(s.url, "https://"), &tls.Config{RootCAs: pool, ServerName: serverName})
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		return conn.ConnectionState().PeerCertificates[0]
	}
	first := shown("n1.local", s.key)
	if !shown("127.0.0.1", s.key).Equal(first) {
		t.Error("each connection gets another certificate")
	}
	if got := s.as("", "GET", "/ca.pem", ""); string(got.body) != string(s.key.PEM()) {
		t.Errorf("/ca.pem is %s", got.body)
	}
	if next := setSecrets(t, s.node, 2); shown("n1.local", next).Equal(first) {
		t.Error("the certificate is still of the old key")
	}
}

func TestBrowsersGetTheOperatorsOwnCertificate(t *testing.T) {
	node := clustertest.Open(t, 1, nil).Nodes[0]
	key := setSecrets(t, node, 1)
	authority := testca.New(t)
	own := authority.Gateway()
	private, err := x509.MarshalPKCS8PrivateKey(own.PrivateKey)
	if err != nil {
		t.Fatal(err)
	}
	certFile, keyFile := filepath.Join(t.TempDir(), "cert"), filepath.Join(t.TempDir(), "key")
	for file, block := range map[string]*pem.Block{certFile: {Type: "CERTIFICATE", Bytes: own.Certificate[0]}, keyFile: {Type: "PRIVATE KEY", Bytes: private}} {
		if err := os.WriteFile(file, pem.EncodeToMemory(block), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	log := slog.New(slog.DiscardHandler)
	proof := &api.Certificates{Site: api.At(node.Node), Name: "n1", CertFile: certFile, KeyFile: keyFile, Logger: log}
	at := serve(t, api.At(node.Node), asks, func(h http.Handler, log *slog.Logger) (*api.Server, error) {
		return api.Listen("127.0.0.1:0", proof.TLS(), h, log)
	}).url
	for _, c := range []struct {
		who    string
		trusts *tls.Config
	}{
		{"a browser", &tls.Config{RootCAs: authority.Pool(), ServerName: "127.0.0.1"}},
		{"a browser while a new certificate is written", &tls.Config{RootCAs: authority.Pool(), ServerName: "127.0.0.1"}},
		{"a command line", key.Fingerprint().TLS()},
	} {
		conn, err := tls.Dial("tcp", strings.TrimPrefix(at, "http://"), c.trusts)
		if err != nil {
			t.Errorf("%s: %v", c.who, err)
			continue
		}
		_ = conn.Close()
		_ = os.Remove(keyFile)
	}
}

func TestBrowsersGetTheSitesCertificateWhereTheOwnWasNeverRead(t *testing.T) {
	node := clustertest.Open(t, 1, nil).Nodes[0]
	pool := x509.NewCertPool()
	pool.AppendCertsFromPEM(setSecrets(t, node, 1).PEM())
	proof := &api.Certificates{Site: api.At(node.Node), Name: "n1", CertFile: os.DevNull, KeyFile: os.DevNull, Logger: slog.New(slog.DiscardHandler)}
	at := serve(t, api.At(node.Node), asks, func(h http.Handler, log *slog.Logger) (*api.Server, error) {
		return api.Listen("127.0.0.1:0", proof.TLS(), h, log)
	}).url
	conn, err := tls.Dial("tcp", strings.TrimPrefix(at, "http://"), &tls.Config{RootCAs: pool})
	if err != nil {
		t.Fatal(err)
	}
	_ = conn.Close()
}

func TestWhoOpensTheNodesSocketIsAnAdmin(t *testing.T) {
	node := clustertest.Open(t, 1, nil).Nodes[0]
	setSecrets(t, node, 1)
	dir := filepath.Join(t.TempDir(), strings.Repeat("long", 40)) // the kernel takes names of 107 bytes
	if err := os.Mkdir(dir, 0o750); err != nil {
		t.Fatal(err)
	}
	socket := filepath.Join(dir, api.SocketName)
	if err := os.WriteFile(socket, nil, 0o600); err != nil { // as a killed process leaves it
		t.Fatal(err)
	}
	listen := func(h http.Handler, log *slog.Logger) (*api.Server, error) { return api.ListenLocal(dir, h, log) }
	d := serve(t, api.At(node.Node), asks, listen)
	if info, err := os.Stat(socket); err != nil || info.Mode() != fs.ModeSocket|0o600 {
		t.Errorf("the socket is %v (%v), want it for its owner alone", info, err)
	}
	if _, err := listen(nil, slog.New(slog.DiscardHandler)); err == nil || !strings.Contains(err.Error(), "in use") {
		t.Errorf("a second node with this folder: %v, want that it is in use", err)
	}
	transport := &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) { return api.DialLocal(ctx, socket) }}
	t.Cleanup(transport.CloseIdleConnections)
	d.url, d.http = "http://localhost", &http.Client{Transport: transport}
	d.do("PUT", "/v1/devices/pump", "", "").want(t, http.StatusCreated, nil)
	me, err := user.Current()
	if err != nil {
		t.Fatal(err)
	}
	if got, want := d.get("/v1/readings/skerry/changes"), me.Username+" at "+node.Name+" registers device pump"; !strings.Contains(string(got.body), want) {
		t.Errorf("the changes are %s, want %s", got.body, want)
	}
}

func TestALoginCannotTakeTheIDOfAnotherToken(t *testing.T) {
	s := openSecured(t)
	admin := fsm.HashToken([]byte("of an admin"))
	s.node.MustPropose(fsm.AddTokenCommand{Hash: admin, Role: fsm.Admin, Name: "ben"})
	typed := s.token(fsm.AddTokenCommand{Role: fsm.Viewer, Uses: 1, Lasts: minute})
	login := func(id string) reply {
		return s.as(typed, "POST", "/v1/login", `{"name":"anna","hash":"`+id+strings.Repeat("0", 56)+`"}`)
	}
	login(admin.ID()).problem(t, http.StatusConflict, "exists", "new secret")
	login("aaaaaaaa").want(t, http.StatusOK, nil)
}

func TestAViewerCannotRemoveASharedTokenByLoggingOut(t *testing.T) {
	s := openSecured(t)
	shared := s.token(fsm.AddTokenCommand{Role: fsm.Viewer, Name: "all screens"})
	for _, mark := range []string{".own", ".ownAAAA"} {
		s.with("POST", "/logout", http.Header{"Cookie": {"__Host-skerry=" + shared + mark}}, "")
		s.as(shared, "GET", "/v1/status", "").want(t, http.StatusOK, nil)
	}
}
