package api

import (
	"bytes"
	"errors"
	"net/http"
	"strings"
	"sync"

	"skerry/cluster"
	"skerry/cluster/pki"
	"skerry/fsm"
)

// asker is who sent a request to a secured site, and what he may do.
type asker struct {
	name string
	role fsm.Role
}

// localUser is the key of a request's context under which the name of the user is who opened
// this node's socket.
type localUser struct{}

// asker is who sent a request. It goes by what this node has applied, so it needs no leader.
// No bound slows down who guesses: a secret has 128 bits.
func (d *door) asker(r *http.Request) (asker, error) {
	if user, ok := r.Context().Value(localUser{}).(string); ok {
		return asker{plainOrQuoted(user) + " at " + d.Site.Status().Node, fsm.Admin}, nil
	}
	token, err := bearer(r)
	if err != nil {
		return asker{}, err
	}
	if t, ok := d.Site.Allows(fsm.HashToken(token.Secret[:])); ok {
		return asker{plainOrQuoted(t.Name), t.Role}, nil
	}
	return asker{}, d.stranger(r, token)
}

// bearer is the token of a request.
func bearer(r *http.Request) (pki.Token, error) {
	scheme, text, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	session, loggedIn := sessionOf(r)
	switch {
	case strings.EqualFold(scheme, "Bearer"):
	case loggedIn:
		text = session
	default:
		return pki.Token{}, unauthorized("login", "this site asks who you are: run skerry login GATEWAY TOKEN with a token that an admin made (skerry token create), or the command as root on a gateway")
	}
	token, err := pki.ParseToken(text)
	if err != nil {
		return token, unauthorized("token", "%s: copy it again", err)
	}
	return token, nil
}

// stillMay is nil while who sent a request may go on to read its answer.
func (d *door) stillMay(r *http.Request) error {
	if !d.Secured {
		return nil
	}
	_, err := d.asker(r)
	return err
}

// stranger says why a token does not count.
func (d *door) stranger(r *http.Request, token pki.Token) error {
	// A node that has not read its log knows no tokens yet.
	if _, err := d.Site.View(r.Context(), cluster.Local); err != nil {
		return err
	}
	if key, err := d.key.open(d.Site); err == nil && key.Fingerprint() != token.Site {
		return unauthorized("other-site", "this token is of another site than %s: run skerry login with a token of this one", d.Site.Status().Site)
	}
	if _, ok := d.typedToken(token); ok {
		return unauthorized("typed-token", "this token is to be changed for a lasting one first: run skerry login GATEWAY TOKEN")
	}
	return unauthorized("token", "this token is not known, or not any more: have an admin make another (skerry token create), and run skerry login GATEWAY TOKEN")
}

func unauthorized(kind, format string, args ...any) *problem {
	return problemf(http.StatusUnauthorized, kind, format, args...)
}

// changes is the resource of fsm.SiteDevice under which it is kept what was changed and by
// whom.
const changes = "changes"

// record keeps who is about to change the site, and how.
func (d *door) record(r *http.Request, change string) error {
	if !d.Secured {
		return nil
	}
	who, err := d.asker(r)
	if err != nil {
		return err
	}
	return d.note(r, who.name+" "+change)
}

// note stores a text as a reading of the site's own. Full disks take no readings, and must not keep
// anybody from making room or revoking a key: then the node's log has the text.
func (d *door) note(r *http.Request, text string) error {
	text = strings.ToValidUTF8(text[:min(len(text), fsm.MaxText)], "")
	_, err := d.propose(r.Context(), &fsm.Batch{Items: []fsm.Item{{
		Key: randomKey(), Records: []fsm.Record{{Device: fsm.SiteDevice, Resource: changes, Relative: true, Value: fsm.TextValue(text)}},
	}}})
	if errors.Is(err, cluster.ErrDiskFull) {
		d.Logger.Warn("a change is recorded here alone, as the disks are full", "change", text)
		return nil
	}
	return err
}

// siteKey opens the site's key, once for each that there is.
type siteKey struct {
	mu      sync.Mutex
	private []byte // what site was made of
	site    *pki.Site
}

// open is the key as it is now. A node that is in no site yet has none.
func (k *siteKey) open(site Site) (*pki.Site, error) {
	private := site.Secrets().Site
	if len(private) == 0 {
		return nil, problemf(http.StatusConflict, "not-secured", "this node has no site's key: it runs with --dev, where nobody needs a token, or is in no site yet")
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	if bytes.Equal(private, k.private) {
		return k.site, nil
	}
	opened, err := pki.OpenSite(site.Status().Site, private)
	if err == nil {
		k.private, k.site = private, opened
	}
	return opened, err
}
