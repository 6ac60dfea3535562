package api

import (
	"cmp"
	"encoding/hex"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"skerry/cluster"
	"skerry/cluster/pki"
	"skerry/fsm"
)

const (
	loginPath  = "/v1/login"
	tokensPath = "/v1/tokens"

	// typedLasts is how long a token that is typed may be changed for what it is for.
	typedLasts = time.Hour
	// gatewayUses is how many gateways enter by one token where nothing is said.
	gatewayUses = 8

	maxTokenBody = 4 << 10 // bytes
)

// Token is a token of the site as JSON shows it, without its secret.
type Token struct {
	ID      string   `json:"id"`
	Role    fsm.Role `json:"role"`
	Name    string   `json:"name"` // whose it is; "" until who uses it says so
	Created fsm.Time `json:"created"`
	// Uses and Used are how often a typed token may be changed for what it is for, and how
	// often it was. A lasting token has neither.
	Uses uint32 `json:"uses,omitempty"`
	Used int    `json:"used,omitempty"`
	// ExpiresIn is how long it still counts, in seconds of the site's clock; nil for ever.
	ExpiresIn *float64 `json:"expires_in,omitempty"`
}

func (d *door) getTokens(w http.ResponseWriter, r *http.Request) error {
	view, err := d.view(r.Context(), cluster.Local)
	if err != nil {
		return err
	}
	rows, now := []Token{}, view.LogTime()
	for _, t := range d.Site.Tokens() {
		row := Token{ID: t.Hash.ID(), Role: t.Role, Name: t.Name, Created: moment(t.Created), Uses: t.Uses, Used: len(t.For)}
		if t.Expires != 0 {
			left := (time.Duration(max(0, t.Expires-now)) * time.Microsecond).Seconds()
			row.ExpiresIn = &left
		}
		rows = append(rows, row)
	}
	return writeJSON(w, http.StatusOK, map[string][]Token{"tokens": rows})
}

// TokenWish is the body of a request for a token.
type TokenWish struct {
	Role    fsm.Role `json:"role"`
	Name    string   `json:"name,omitempty"`
	Uses    uint32   `json:"uses,omitempty"`    // 0 for 1, or for 8 gateways
	Lasting bool     `json:"lasting,omitempty"` // for a program, which cannot log in
}

// NewToken is a token that was made. Nobody can ask for it again.
type NewToken struct {
	ID    string `json:"id"`
	Token string `json:"token"`
	Node  string `json:"node"` // a gateway at which it can be used
}

// postToken makes a token and shows it, this once.
func (d *door) postToken(w http.ResponseWriter, r *http.Request) error {
	var in TokenWish
	if err := readObject(w, r, maxTokenBody, "token", &in); err != nil {
		return err
	}
	// The site may have a new key that this node has not heard of, after a theft.
	if _, err := d.view(r.Context(), cluster.Linearizable); err != nil {
		return err
	}
	key, err := d.key.open(d.Site)
	if err != nil {
		return err
	}
	made := pki.NewToken(key.Fingerprint())
	cmd, err := in.command(fsm.HashToken(made.Secret[:]))
	if err != nil {
		return err
	}
	text := fmt.Sprintf("makes token %s with role %s", cmd.Hash.ID(), cmd.Role)
	if in.Name != "" {
		text += " for " + plainOrQuoted(in.Name)
	}
	if err := d.record(r, text); err != nil {
		return err
	}
	if _, err := d.decide(r.Context(), cmd); errors.Is(err, fsm.Refusal(fsm.Full)) {
		return errManyTokens()
	} else if err != nil {
		return err
	}
	return writeJSON(w, http.StatusCreated, NewToken{cmd.Hash.ID(), made.String(), d.Site.Status().Node})
}

func (t *TokenWish) command(hash fsm.TokenHash) (fsm.AddTokenCommand, error) {
	cmd := fsm.AddTokenCommand{Hash: hash, Role: t.Role, Name: t.Name, Uses: t.Uses, Lasts: typedLasts.Microseconds()}
	switch {
	case t.Role == 0:
		return cmd, problemf(http.StatusBadRequest, "token", "role is missing: use gateway, viewer, operator or admin")
	case t.Lasting && (t.Role == fsm.Gateway || t.Uses != 0 || t.Name == ""):
		return cmd, problemf(http.StatusBadRequest, "token", "a lasting token has a name, no uses, and another role than gateway")
	case t.Lasting:
		cmd.Lasts = 0
	case t.Uses == 0 && t.Role == fsm.Gateway:
		cmd.Uses = gatewayUses
	case t.Uses == 0:
		cmd.Uses = 1
	}
	return cmd, check("token", cmd)
}

func (d *door) deleteToken(w http.ResponseWriter, r *http.Request) error {
	id := r.PathValue("id")
	return d.remove(w, r, fsm.RemoveTokensCommand{ID: id}, problemf(http.StatusNotFound, "no-such-token", "there is no token %q: see skerry token ls", id))
}

// Login is the body of a request that changes a typed token for a lasting one. The lasting
// one never leaves who asks, so an answer that is lost costs nothing: asked again, the same
// token is known.
type Login struct {
	Name string `json:"name"` // whose the lasting token is, where the typed one does not say
	Hash string `json:"hash"` // SHA-256 of the lasting token's secret, in hex
}

// LoggedIn is the answer to it.
type LoggedIn struct {
	Site     string   `json:"site"`
	Role     fsm.Role `json:"role"`
	Name     string   `json:"name"`
	Gateways []string `json:"gateways"` // URLs of the doors of all gateways
}

// postLogin changes the typed token that the request carries for a lasting one.
func (d *door) postLogin(w http.ResponseWriter, r *http.Request) error {
	if !d.Secured {
		return errNotSecured()
	}
	given, err := bearer(r)
	if err != nil {
		return err
	}
	var in Login
	if err := readObject(w, r, maxTokenBody, "login", &in); err != nil {
		return err
	}
	cmd := fsm.UseTokenCommand{Hash: fsm.HashToken(given.Secret[:]), Name: in.Name}
	lasting, err := hex.DecodeString(in.Hash)
	if err != nil || copy(cmd.Lasting[:], lasting) != len(cmd.Lasting) || len(lasting) != len(cmd.Lasting) {
		return problemf(http.StatusBadRequest, "login", "hash is not the SHA-256 of a secret in hex")
	}
	own, err := d.useToken(r, given, cmd)
	if err != nil {
		return err
	}
	return writeJSON(w, http.StatusOK, LoggedIn{Site: d.Site.Status().Site, Role: own.Role, Name: own.Name, Gateways: d.gateways()})
}

func errManyTokens() error {
	return problemf(http.StatusInsufficientStorage, "too-many-tokens", "the site has %d tokens, as many as it may: remove one with skerry token rm ID", fsm.MaxTokens)
}

func errNotSecured() error {
	return problemf(http.StatusConflict, "not-secured", "this node runs with --dev: nobody needs a token")
}

// useToken changes a typed token for the lasting one that cmd has the hash of.
func (d *door) useToken(r *http.Request, given pki.Token, cmd fsm.UseTokenCommand) (own fsm.Token, err error) {
	if err := check("login", cmd); err != nil {
		return own, err
	}
	view, err := d.view(r.Context(), cluster.Linearizable) // the token may be new
	if err != nil {
		return own, err
	}
	typed, ok := d.typedToken(given)
	switch {
	case !ok && d.allows(given):
		return own, unauthorized("token", "this token lasts already: use it with --token-file, or SKERRY_TOKEN")
	case !ok:
		return own, d.stranger(r, given)
	case typed.Role == fsm.Gateway:
		return own, unauthorized("token", "this token is for gateways: run skerry join with it on a new one, and have an admin make one for you with skerry token create")
	}
	if _, counts := d.Site.Allows(cmd.Lasting); !counts && slices.Contains(typed.For, cmd.Lasting.ID()) {
		return own, problemf(http.StatusConflict, "exists", "this token was changed for token %s before, which is removed or has another secret: log in with a new secret", cmd.Lasting.ID())
	}
	// Tokens are removed by ID: with that of another one, this one would take it along.
	if slices.ContainsFunc(d.Site.Tokens(), func(t fsm.Token) bool { return t.Hash != cmd.Lasting && t.Hash.ID() == cmd.Lasting.ID() }) {
		return own, problemf(http.StatusConflict, "exists", "another token has the ID %s: log in with a new secret", cmd.Lasting.ID())
	}
	if typed.Refuses(view.LogTime()) == fsm.Stored { // else nothing comes of it
		text := fmt.Sprintf("%s logs in by token %s with role %s", plainOrQuoted(cmp.Or(typed.Name, cmd.Name)), typed.Hash.ID(), typed.Role)
		if err := d.note(r, text); err != nil {
			return own, err
		}
	}
	if _, err = d.decide(r.Context(), cmd); errors.Is(err, fsm.Refusal(fsm.Full)) {
		return own, errManyTokens()
	} else if err != nil {
		return own, err
	}
	if own, ok = d.Site.Allows(cmd.Lasting); !ok { // this node has not applied it in time, or it was removed meanwhile
		return own, cluster.ErrUnknown
	}
	return own, nil
}

// typedToken finds a token that is to be changed for something, also one that has expired.
func (d *door) typedToken(given pki.Token) (t fsm.Token, ok bool) {
	hash, all := fsm.HashToken(given.Secret[:]), d.Site.Tokens()
	i := slices.IndexFunc(all, func(t fsm.Token) bool { return t.Hash == hash && t.Typed() })
	if i < 0 {
		return t, false
	}
	return all[i], true
}

func (d *door) allows(given pki.Token) bool {
	_, ok := d.Site.Allows(fsm.HashToken(given.Secret[:]))
	return ok
}

// gateways are the URLs of the operators' doors of all nodes, this one's first.
func (d *door) gateways() (list []string) {
	node := d.Site.Status().Node
	for _, m := range d.Site.Members() {
		url := "https://" + m.Door()
		switch {
		case m.Door() == "":
		case m.Name == node:
			list = append([]string{url}, list...)
		default:
			list = append(list, url)
		}
	}
	return list
}
