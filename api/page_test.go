package api_test

import (
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"skerry/cluster/pki"
	"skerry/fsm"
)

func TestThePageSaysHowTheSiteIsWithoutJavaScript(t *testing.T) {
	d, _ := openNode(t, nil)
	d.stored("", `[{"n":"cold/temperature","u":"Cel","v":-18.5},{"n":"<b>pump</b>/state","vs":"</td><script>alert(1)</script>"}]`)
	page := string(d.get("/").body)
	for _, want := range []string{
		"nothing protects its readings yet", "Let two more gateways join.", "<b>n1</b>", "<b>cold</b> temperature", "-18.5 °C",
		"&lt;b&gt;pump&lt;/b&gt;", "&lt;script&gt;alert(1)",
	} {
		if !strings.Contains(page, want) {
			t.Errorf("the page has no %q:\n%s", want, page)
		}
	}
	if strings.Contains(page, "<script>alert") {
		t.Error("the page has a script that a device sent")
	}
	if found := string(d.get("/?find=COLD").body); !strings.Contains(found, "temperature") || strings.Contains(found, "pump") {
		t.Errorf("the page for what is cold:\n%s", found)
	}
}

func TestALinkToThePageWorksAfterAChatAddedToIt(t *testing.T) {
	d, _ := openNode(t, nil)
	if page := d.get("/?utm_source=chat"); page.StatusCode != http.StatusOK {
		t.Errorf("got %d: %s", page.StatusCode, page.body)
	}
}

func TestAllThatThePageNamesComesFromTheGateway(t *testing.T) {
	d, _ := openNode(t, nil)
	page := d.get("/")
	if policy := page.Header.Get("Content-Security-Policy"); !strings.HasPrefix(policy, "default-src 'none'; script-src 'self' 'sha256-") {
		t.Errorf("policy %q", policy)
	}
	named := regexp.MustCompile(`(?:src|href)="([^"]+)"|"(/console/[^"]+)"`).FindAllStringSubmatch(string(page.body), -1)
	if len(named) < 8 {
		t.Fatalf("the page names %d files, want 8 at least", len(named))
	}
	for _, m := range named {
		name := m[1] + m[2]
		file := d.get(name)
		if file.StatusCode != http.StatusOK || !strings.HasPrefix(name, "/console/") {
			t.Errorf("%s: %d", name, file.StatusCode)
		}
		again := d.with("GET", name, http.Header{"If-None-Match": {file.Header.Get("ETag")}}, "")
		if again.StatusCode != http.StatusNotModified {
			t.Errorf("%s, asked again: %d", name, again.StatusCode)
		}
	}
	d.get("/console/page.html").problem(t, http.StatusNotFound, "route", "there is no")
}

func TestNothingThatADeviceSentIsRunByABrowser(t *testing.T) {
	d, _ := openNode(t, nil)
	if policy := d.get("/v1/status").Header.Get("Content-Security-Policy"); !strings.HasSuffix(policy, "sandbox") {
		t.Errorf("policy %q", policy)
	}
}

func TestABrowserLogsIn(t *testing.T) {
	s := openSecured(t)
	s.http.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	send := func(method, path string, header http.Header, token string) reply {
		header.Set("Content-Type", "application/x-www-form-urlencoded")
		return s.with(method, path, header, url.Values{"token": {token}, "name": {"anna@phone"}}.Encode())
	}
	if first := s.get("/"); !strings.Contains(string(first.body), `name="token"`) || strings.Contains(string(first.body), "alert") {
		t.Errorf("who is not logged in gets\n%s", first.body)
	}
	typed := s.token(fsm.AddTokenCommand{Role: fsm.Viewer, Uses: 1, Lasts: minute})
	lasting := s.token(fsm.AddTokenCommand{Role: fsm.Viewer, Name: "screen"})
	for _, c := range []struct {
		name, token, problem string
	}{
		{"a typed token", typed, ""},
		{"the same once more", typed, "is used up"},
		{"a lasting one", lasting, ""},
		{"one that was cut", lasting[:30], "copy it again"},
		{"one that was never made", pki.NewToken(s.key.Fingerprint()).String(), "not known"},
	} {
		res := send("POST", "/", http.Header{}, c.token)
		if c.problem != "" {
			if !strings.Contains(string(res.body), c.problem) || res.Header.Get("Set-Cookie") != "" {
				t.Errorf("%s: %d %s", c.name, res.StatusCode, res.body)
			}
			continue
		}
		cookie := res.Header.Get("Set-Cookie")
		if res.StatusCode != http.StatusSeeOther || !strings.Contains(cookie, "; HttpOnly; Secure; SameSite=Lax") {
			t.Fatalf("%s: %d, cookie %q: %s", c.name, res.StatusCode, cookie, res.body)
		}
		session, _, _ := strings.Cut(cookie, ";")
		loggedIn := http.Header{"Cookie": {session}}
		s.with("GET", "/v1/status", loggedIn, "").want(t, http.StatusOK, nil)
		if page := s.with("GET", "/", loggedIn, ""); !strings.Contains(string(page.body), "Latest readings") {
			t.Errorf("%s: the page is\n%s", c.name, page.body)
		}
		if out := send("POST", "/logout", loggedIn, ""); !strings.Contains(out.Header.Get("Set-Cookie"), "__Host-skerry=; Path=/; Max-Age=0") {
			t.Errorf("%s: logging out sets %q", c.name, out.Header.Get("Set-Cookie"))
		}
	}
	send("POST", "/", http.Header{"Origin": {"https://elsewhere.example"}}, lasting).problem(t, http.StatusForbidden, "foreign-origin", "elsewhere")
}

func TestLoggingOutRemovesTheTokenThatWasMadeForTheBrowser(t *testing.T) {
	s := openSecured(t)
	s.http.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	for token, want := range map[string]int{
		s.token(fsm.AddTokenCommand{Role: fsm.Viewer, Uses: 1, Lasts: minute}): http.StatusUnauthorized,
		s.token(fsm.AddTokenCommand{Role: fsm.Viewer, Name: "all screens"}):    http.StatusOK,
	} {
		session, _, _ := strings.Cut(s.with("POST", "/", form(), "name=anna&token="+token).Header.Get("Set-Cookie"), ";")
		loggedIn := http.Header{"Cookie": {session}}
		s.with("GET", "/v1/status", loggedIn, "").want(t, http.StatusOK, nil)
		s.with("POST", "/logout", loggedIn, "")
		if got := s.with("GET", "/v1/status", loggedIn, "").StatusCode; got != want {
			t.Errorf("a copy of the cookie gets %d, want %d", got, want)
		}
	}
}

func form() http.Header { return http.Header{"Content-Type": {"application/x-www-form-urlencoded"}} }
