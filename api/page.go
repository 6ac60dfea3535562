package api

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"net/http"
	"slices"
	"strings"
	"time"

	"skerry/api/console"
	"skerry/cluster"
	"skerry/cluster/pki"
	"skerry/fsm"
)

// getPage answers with the site as people see it, or asks them to log in. It does not mind unknown
// parameters: chat and mail programs add their own to a link.
func (d *door) getPage(w http.ResponseWriter, r *http.Request) error {
	role := fsm.Admin
	if d.Secured {
		who, err := d.asker(r)
		if err != nil {
			if _, given := sessionOf(r); !given {
				err = nil // he has not tried yet
			}
			return d.askToLogIn(w, r, err)
		}
		role = who.role
	}
	in := languageOf(r)
	site := d.overview(in)
	now, _ := d.Site.Time()
	page := console.Page{
		Language: in, Site: site.Site, Node: site.Node, Now: now, Verdict: site.Verdict, Find: r.URL.Query().Get("find"),
		Overview: site, Secured: d.Secured, Role: role, CoAPSPort: d.CoAPSPort,
	}
	// A node that has nothing to answer from still says how the site is.
	if view, err := d.Site.View(r.Context(), cluster.Local); err == nil {
		latest, err := view.LatestPage(cluster.LatestQuery{Words: words(page.Find), Limit: console.Rows})
		if err != nil {
			return err
		}
		page.More = latest.Next != ""
		if page.Find == "" && !slices.ContainsFunc(latest.Readings, func(x fsm.Reading) bool { return x.Value.Kind == fsm.Data }) { // bytes can be long
			page.Latest = map[string]any{"readings": rowsOf(latest.Readings), "next": latest.Next, "seq": site.LastSeq}
		}
		for i := range latest.Readings {
			values := valuesOf(&latest.Readings[i].Value)
			page.Readings = append(page.Readings, console.ReadingOf(&latest.Readings[i], values.Printed()))
		}
	}
	pageHeader(w)
	return page.Write(w)
}

// words are what series are found by.
func words(text string) []string { return strings.Fields(strings.ToLower(text)) }

func pageHeader(w http.ResponseWriter) {
	h := w.Header()
	h.Set("Content-Type", "text/html; charset=utf-8")
	h.Set("Content-Security-Policy", console.Policy)
	h.Set("Referrer-Policy", "no-referrer")
	h.Set("Cache-Control", "no-store")
}

// askToLogIn answers with the page for that, and why the last try failed; nil for the first.
func (d *door) askToLogIn(w http.ResponseWriter, r *http.Request, why error) error {
	status := d.Site.Status()
	login, code := console.Login{Language: languageOf(r), Site: status.Site, Node: status.Node}, http.StatusOK
	if why != nil {
		p := problemOf(why)
		login.Problem, code = p.Detail, p.Status
	}
	pageHeader(w)
	w.WriteHeader(code)
	return login.Write(w)
}

// getFile answers with a file that the page consists of. It is the same for everybody.
func (d *door) getFile(w http.ResponseWriter, r *http.Request) error {
	f, ok := console.Open(r.PathValue("file"))
	if !ok {
		return d.getNothing(w, r)
	}
	h := w.Header()
	h.Set("ETag", f.ETag)
	h.Set("Cache-Control", "no-cache")
	if isCurrent(r, f.ETag) {
		w.WriteHeader(http.StatusNotModified)
		return nil
	}
	h.Set("Content-Type", f.Type)
	_, err := w.Write(f.Content)
	return err
}

const (
	// sessionCookie holds the token of a browser. By its prefix no other host can set it.
	sessionCookie = "__Host-skerry"
	// sessionLasts is as long as browsers allow: an admin ends it before with skerry token rm.
	sessionLasts = 400 * 24 * time.Hour
	// ownMark follows a token in the cookie that was made for this browser alone. The token's seed
	// follows the mark.
	ownMark = ".own"
	// logoutTimeout is how long somebody who logs out waits for a site without a leader.
	logoutTimeout = 3 * time.Second
)

// sessionOf is the token of a request from a browser that has logged in.
func sessionOf(r *http.Request) (token string, given bool) {
	c, err := r.Cookie(sessionCookie)
	if err != nil || c.Value == "" {
		return "", false
	}
	token, _, _ = strings.Cut(c.Value, ownMark)
	return token, true
}

// browserToken is the token that is made of a random seed. Nobody can find a seed for another token,
// so who shares one with others cannot remove it by logging out.
func browserToken(site pki.Fingerprint, seed string) pki.Token {
	token, sum := pki.Token{Site: site}, sha256.Sum256([]byte(seed))
	copy(token.Secret[:], sum[:])
	return token
}

// setSession sets a cookie that comes with a link from elsewhere too, as from another gateway or
// from a chat. No GET changes anything.
func setSession(w http.ResponseWriter, token string, lasts time.Duration) {
	http.SetCookie(w, &http.Cookie{
		Name: sessionCookie, Value: token, Path: "/", MaxAge: int(lasts.Seconds()), Secure: true, HttpOnly: true, SameSite: http.SameSiteLaxMode,
	})
}

// postSession logs a browser in: with a lasting token as it is, and with a typed one changed for
// a lasting one of its own.
func (d *door) postSession(w http.ResponseWriter, r *http.Request) error {
	if !d.Secured {
		return errNotSecured()
	}
	r.Body = http.MaxBytesReader(w, r.Body, maxTokenBody)
	given, err := pki.ParseToken(strings.TrimSpace(r.PostFormValue("token")))
	if err != nil {
		return d.askToLogIn(w, r, unauthorized("token", "%s: copy it again", err))
	}
	session := given.String()
	if !d.allows(given) {
		seed := rand.Text()
		own := browserToken(given.Site, seed)
		cmd := fsm.UseTokenCommand{Hash: fsm.HashToken(given.Secret[:]), Name: strings.TrimSpace(r.PostFormValue("name")), Lasting: fsm.HashToken(own.Secret[:])}
		if _, err := d.useToken(r, given, cmd); err != nil {
			return d.askToLogIn(w, r, err)
		}
		session = own.String() + ownMark + seed
	}
	setSession(w, session, sessionLasts)
	http.Redirect(w, r, strings.TrimSuffix("/?"+r.URL.Query().Encode(), "?"), http.StatusSeeOther)
	return nil
}

// deleteSession has the browser forget its token. One that was made for it is removed, as the site
// has room for fsm.MaxTokens only.
func (d *door) deleteSession(w http.ResponseWriter, r *http.Request) error {
	if id, ok := d.ownToken(r); ok {
		ctx, cancel := context.WithTimeout(r.Context(), logoutTimeout)
		defer cancel()
		err := d.record(r.WithContext(ctx), "logs out and removes token "+id)
		if err == nil {
			_, err = d.decide(ctx, fsm.RemoveTokensCommand{ID: id})
		}
		if err != nil {
			d.Logger.Warn("the token of a browser that logged out may still count: remove it with skerry token rm", "id", id, "err", err)
		}
	}
	setSession(w, "", -time.Second)
	http.Redirect(w, r, "/", http.StatusSeeOther)
	return nil
}

// ownToken is the ID of the token that was made for a browser, while it counts.
func (d *door) ownToken(r *http.Request) (id string, ok bool) {
	c, err := r.Cookie(sessionCookie)
	if err != nil {
		return "", false
	}
	text, seed, _ := strings.Cut(c.Value, ownMark)
	token, err := pki.ParseToken(text)
	return fsm.HashToken(token.Secret[:]).ID(), err == nil && token == browserToken(token.Site, seed) && d.allows(token)
}
