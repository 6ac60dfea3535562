package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/url"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"skerry/cluster"
	"skerry/cluster/pki"
	"skerry/cmd/skerry/client"
)

// httpPort is that of the operators' door where nothing is said.
const httpPort = "7480"

// login is what skerry login notes for the commands after it.
type login struct {
	Site     string   `json:"site"`
	Token    string   `json:"token"`
	Gateways []string `json:"gateways"` // URLs
}

func loginCommand() *cli.Command {
	return &cli.Command{
		Name:  "login",
		Usage: "let this user's commands ask a site from this machine",
		Description: "GATEWAY is the name or address of any gateway of the site. An admin makes the TOKEN with\n" +
			"skerry token create. It is changed for one that lasts, which is kept, with the addresses of all\n" +
			"gateways, in skerry/login.json in this user's folder for settings (~/.config). The site's\n" +
			"certificate lies beside it, for browsers and phones that are to trust the gateways.",
		ArgsUsage: "GATEWAY TOKEN",
		Action:    logIn,
	}
}

func logIn(c *cli.Context) error {
	given, err := operands(c, "GATEWAY", "TOKEN")
	if err != nil {
		return err
	}
	typed, err := typedToken(given)
	if err != nil {
		return err
	}
	at := gatewayURL(given[0])
	node, err := client.New(client.Config{Addr: at, Token: typed.String()})
	if err != nil {
		return usageError{err}
	}
	file, err := loginFile()
	if err != nil {
		return err
	}
	// The folder first: a token is not to be used up for nothing.
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		return err
	}
	own := pki.NewToken(typed.Site)
	in, err := node.Login(c.Context, whoIsHere(), own)
	if err != nil {
		return err
	}
	to := login{Site: in.Site, Token: own.String(), Gateways: []string{at}}
	for _, other := range in.Gateways {
		if !slices.Contains(to.Gateways, other) {
			to.Gateways = append(to.Gateways, other)
		}
	}
	if err := keepLogin(file, to); err != nil {
		return fmt.Errorf("the token is used up, and the login could not be kept: %w", err)
	}
	cert, err := node.Authority(c.Context)
	certFile := filepath.Join(filepath.Dir(file), filepath.Base(in.Site)+".crt")
	if err == nil {
		err = newFile(certFile, 0o644, func(f *os.File) error { _, err := f.Write(cert); return err })
	}
	if err != nil {
		return fmt.Errorf("you are logged in to %s, but its certificate for browsers could not be kept: %w", in.Site, err)
	}
	page := at
	if len(in.Gateways) > 0 { // the certificate counts for an address, and not for every name
		page = in.Gateways[0]
	}
	return show(c, in, func(t *table) {
		t.line(fmt.Sprintf("you are logged in to %s as %s, role %s", in.Site, in.Name, in.Role))
		t.line("its page is at " + page)
		t.line("its certificate, for browsers and phones, is " + certFile)
	})
}

// typedToken is the second of the operands GATEWAY TOKEN.
func typedToken(given []string) (pki.Token, error) {
	token, err := pki.ParseToken(given[1])
	if err == nil {
		return token, nil
	}
	if _, swapped := pki.ParseToken(given[0]); swapped == nil {
		err = errors.New("the gateway comes first, and then the token")
	}
	return token, usageError{err}
}

// gatewayURL is the URL of the operators' door of a gateway, by its name, address or URL.
func gatewayURL(gateway string) string {
	switch {
	case strings.Contains(gateway, "://"):
		return strings.TrimSuffix(gateway, "/")
	case strings.Count(gateway, ":") > 1 && gateway[0] != '[': // an IPv6 address alone
		return "https://" + net.JoinHostPort(gateway, httpPort)
	case strings.HasSuffix(gateway, "]") || !strings.Contains(gateway, ":"):
		return "https://" + gateway + ":" + httpPort
	}
	return "https://" + gateway
}

// gatewayURLs is gatewayURL of a list with commas, which may have sockets too.
func gatewayURLs(list string) string {
	all := strings.Split(list, ",")
	for i, at := range all {
		if at = strings.TrimSpace(at); at != "" && !strings.HasPrefix(at, "unix:") {
			all[i] = gatewayURL(at)
		}
	}
	return strings.Join(all, ",")
}

// gatewaysFor lists the gateways of the login, with commas, where a token is of the same site.
func gatewaysFor(token string) string {
	l, _ := readLogin() // who gives a token needs none
	own, err := pki.ParseToken(l.Token)
	if err != nil {
		return ""
	}
	if given, err := pki.ParseToken(token); err != nil || given.Site != own.Site {
		return ""
	}
	return strings.Join(l.Gateways, ",")
}

// whoIsHere names the user and the machine, as anna@laptop.
func whoIsHere() string {
	name := "somebody"
	if u, err := user.Current(); err == nil {
		name = u.Username
	}
	return name + "@" + hostName()
}

// meet has the login know the site's gateways of today: after a year of new machines those of
// the day of the login may all be gone. Where it fails the next command does it.
func meet(ctx context.Context, c *call) {
	l, err := readLogin()
	if err != nil || !slices.Contains(l.Gateways, firstAddr(c.Context)) { // another site may be asked
		return
	}
	members, err := c.node.Members(ctx)
	if err != nil {
		return
	}
	now := doorsOf(members, l.Gateways)
	if file, err := loginFile(); err == nil && !slices.Equal(now, l.Gateways) {
		l.Gateways = now
		_ = keepLogin(file, l) // the old one is as good as it was
	}
}

// doorsOf is the URLs of the members' doors, and those of old that have a name: it outlives
// addresses. A member whose door is not known, as one that is down, keeps its old one. It is old
// where no door is known.
func doorsOf(members []cluster.Member, old []string) (now []string) {
	unknown := map[string]bool{} // by host
	for i := range members {
		if at, ok := outside(members[i].HTTP, members[i].Address); ok {
			now = append(now, "https://"+at)
		} else if host, _, err := net.SplitHostPort(members[i].Address); err == nil {
			unknown[host] = true
		}
	}
	if now == nil {
		return old
	}
	for _, at := range old {
		if u, err := url.Parse(at); err == nil && !slices.Contains(now, at) && (net.ParseIP(u.Hostname()) == nil || unknown[u.Hostname()]) {
			now = append(now, at)
		}
	}
	return now
}

func keepLogin(file string, l login) error {
	return newFile(file, 0o600, func(f *os.File) error { return json.NewEncoder(f).Encode(l) })
}

func loginFile() (string, error) {
	dir, err := os.UserConfigDir()
	if err != nil {
		return "", fmt.Errorf("this user has no folder for settings: set HOME, or use --addr and --token: %w", err)
	}
	return filepath.Join(dir, "skerry", "login.json"), nil
}

// readLogin is what skerry login noted, empty where nobody logged in.
func readLogin() (l login, err error) {
	file, err := loginFile()
	if err != nil {
		return l, nil // a service without a home has no login
	}
	b, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return l, nil
	}
	if err == nil {
		err = json.Unmarshal(b, &l)
	}
	if err != nil {
		return l, fmt.Errorf("%s cannot be read: run skerry login again, or remove it: %w", file, err)
	}
	return l, nil
}
