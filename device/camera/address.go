package camera

import (
	"errors"
	"fmt"
	"net/url"
	"strings"
)

// Shown is a source's address as logs and errors may have it. Cameras take
// passwords before the host and in the query, under any name, so both are left
// out; and all of an address that cannot be read, as it may be a password.
func Shown(address string) string {
	u, err := url.Parse(address)
	if err != nil || u.Host == "" || cutInPassword(u) {
		return "(not shown)"
	}
	shown := url.URL{Scheme: u.Scheme, Host: u.Host, Path: u.Path}
	if u.RawQuery != "" {
		return shown.String() + "?..."
	}
	return shown.String()
}

// parseAddress reads the address of a camera. Its errors have nothing of it that
// may be a password.
func parseAddress(address string) (*url.URL, error) {
	u, err := url.Parse(address)
	if err != nil || u.Hostname() == "" || cutInPassword(u) {
		return nil, errors.New("camera source is not an address: use http://HOST/PATH or http://USER:PASSWORD@HOST/PATH, with %40 for @, %23 for #, %2F for /, %3F for ?, %5E for ^ and %25 for % in a password")
	}
	if u.Scheme != "http" && u.Scheme != "https" {
		return nil, fmt.Errorf("camera source %s is not known: use http://HOST/PATH", Shown(address))
	}
	return u, nil
}

// cutInPassword reports whether a /, ? or # in a password seems to have ended the host, so that
// the @ before the real one comes later.
func cutInPassword(u *url.URL) bool {
	return strings.Contains(u.EscapedPath()+u.Fragment, "@") || u.Path == "" && strings.Contains(u.RawQuery, "@")
}

// withoutAddress takes the address out of an error of net/http, which names it
// with its query, and of a redirect too.
func withoutAddress(err error) error {
	var at *url.Error
	if !errors.As(err, &at) {
		return err
	}
	if errors.As(at.Err, new(*url.Error)) {
		return fmt.Errorf("%s: the camera sends an address that cannot be read", at.Op)
	}
	return at.Err
}
