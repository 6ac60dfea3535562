//go:build e2e

package e2e_test

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/hashicorp/memberlist"

	"skerry/cluster/datadir"
	"skerry/cluster/disk"
	"skerry/cluster/pki"
)

// gateway is a machine with an agent as its users run it: with a data directory and nothing else.
type gateway struct {
	t          testing.TB
	space      *space
	name, host string
	data       string
}

// run runs a command of skerry on the machine; it must succeed.
func (g *gateway) run(args ...string) string {
	g.t.Helper()
	ctx, cancel := context.WithTimeout(g.t.Context(), commandTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, binary(g.t), args...)
	cmd.Env = append(os.Environ(), "XDG_CONFIG_HOME="+g.data)
	var out, errs bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &errs
	err := g.space.do(cmd.Start)
	if err == nil {
		err = cmd.Wait()
	}
	if err != nil {
		g.t.Fatalf("%s: skerry %s: %v: %s", g.name, strings.Join(args, " "), err, errs.Bytes())
	}
	return out.String()
}

// sudo is run as root has it there: through the agent's own socket.
func (g *gateway) sudo(args ...string) string {
	g.t.Helper()
	return g.run(append(args, "--addr", "unix:"+filepath.Join(g.data, "skerry.sock"))...)
}

// start starts the agent, with further flags if any, and waits until it answers.
func (g *gateway) start(flags ...string) {
	g.t.Helper()
	log, err := os.Create(g.data + ".log")
	must(g.t, err)
	defer log.Close()
	cmd := exec.Command(binary(g.t), append([]string{"agent", "--name", g.name, "--data", g.data}, flags...)...)
	cmd.Stdout, cmd.Stderr = log, log
	must(g.t, g.space.do(cmd.Start))
	g.t.Cleanup(func() {
		_ = cmd.Process.Signal(syscall.SIGTERM)
		_ = cmd.Wait()
		if said, err := os.ReadFile(log.Name()); err == nil && g.t.Failed() {
			g.t.Logf("%s said:\n%s", g.name, said)
		}
	})
	eventually(g.t, startTimeout, g.name+" answers", func() error {
		_, err := os.Stat(filepath.Join(g.data, "skerry.sock"))
		return err
	})
}

// found is what a command printed where a pattern has its brackets.
func found(t testing.TB, pattern, text string) []string {
	t.Helper()
	m := regexp.MustCompile(pattern).FindStringSubmatch(text)
	if m == nil {
		t.Fatalf("%s is not in %q", pattern, text)
	}
	return m[1:]
}

// TestThreeGatewaysOnANetworkTellItNothing has three machines become a site as the README says,
// listens to all that they and an operator's machine send, and comes without a key that counts.
func TestThreeGatewaysOnANetworkTellItNothing(t *testing.T) {
	if !mayMakeSpaces(t) {
		return
	}
	const site, secret = "quiet-harbour", "the-valve-is-at-4711"
	dir := workDir(t)
	hosts := []string{"10.77.0.1", "10.77.0.2", "10.77.0.3", "10.77.0.9"}
	var networks []string
	for _, h := range hosts {
		networks = append(networks, h+"/24")
	}
	var gateways []*gateway
	var captures []*capture
	for i, m := range newLAN(t, networks...) {
		name := fmt.Sprint("gw-", i+1)
		gateways = append(gateways, &gateway{t, m, name, hosts[i], filepath.Join(dir, name)})
		captures = append(captures, m.capture(t))
	}
	laptop := gateways[3]
	gateways = gateways[:3]
	must(t, os.Mkdir(laptop.data, 0o700))
	for _, g := range gateways {
		g.start()
	}

	began := time.Now()
	begun := gateways[0].sudo("init", "--site", site)
	recovery := found(t, `(skerry-key-\S+)`, begun)[0]
	invited := found(t, `sudo skerry join (\S+) (skr1-\S+)`, begun)
	for _, g := range gateways[1:] {
		g.sudo("join", invited[0], invited[1])
	}
	typed := found(t, `(skr1-\S+)`, gateways[0].sudo("token", "create", "--role", "operator"))[0]
	laptop.run("login", hosts[0], typed)
	healthy := site + " is healthy: 3 of 3 gateways"
	eventually(t, startTimeout, healthy, func() error {
		if said := laptop.run("status"); !strings.HasPrefix(said, healthy) {
			return errors.New(said)
		}
		return nil
	})
	t.Logf("from init to a healthy site: %s", time.Since(began).Round(100*time.Millisecond))

	token := laptop.token()
	for _, host := range hosts[:3] {
		laptop.post(host, token, secret)
	}
	made := found(t, `"identity": *"([^"]+)"(?s:.*)"secret": *"([^"]+)"`, laptop.run("device", "add", "pump-7", "-o", "json"))
	eventually(t, startTimeout, "all gateways know the device", func() error {
		if out := laptop.coap(hosts[1], made[0], made[1], secret); out != "" {
			return errors.New(out)
		}
		return nil
	})
	for _, host := range hosts[:3] { // the readings are on their way between gateways, too
		eventually(t, startTimeout, host+" has them", func() error {
			if said := laptop.ask(http.MethodGet, host, "/v1/readings?consistency=local", token, ""); strings.Count(said, secret) != 4 {
				return errors.New(said)
			}
			return nil
		})
	}

	thief := gateways[2].identity()
	if answer, err := laptop.askForKeys(hosts[0], &thief); err != nil || !strings.Contains(answer, `"keys"`) {
		t.Errorf("a gateway is answered %q: %v", answer, err) // else what follows shows nothing
	}
	gateways[0].sudo("members", "remove", "gw-3", "--yes")
	someone := identity{key: pki.NewNodeKey()}
	someone.id = someone.key.NewServerID("gw-2")
	pretender := identity{id: gateways[1].identity().id, key: someone.key}
	for what, who := range map[string]*identity{
		"one without a key": nil, "one with a key that does not count": &someone,
		"one with a key that calls itself gw-2": &pretender, "a gateway that was removed": &thief,
	} {
		if answer, err := laptop.askForKeys(hosts[0], who); err == nil {
			t.Errorf("%s is answered %q", what, answer)
		}
	}
	if err := laptop.gossip(hosts[0]); err == nil {
		t.Error("one without the key of gossip was heard")
	}
	if out := laptop.coap(hosts[1], made[0], "a-wrong-key", secret); out == "" {
		t.Error("a device with a wrong key could post")
	}

	credentials := gateways[0].credentials()
	const control = "this is in the clear"
	must(t, laptop.space.do(func() error {
		c, err := net.Dial("udp", net.JoinHostPort(hosts[0], "9"))
		if err != nil {
			return err
		}
		_, err = io.WriteString(c, control)
		return errors.Join(err, c.Close())
	}))
	eventually(t, startTimeout, "the captures have all", func() error {
		if !captures[0].holds([]byte(control)) || !captures[3].holds([]byte(control)) {
			return errors.New("what is in the clear is not there")
		}
		return nil
	})
	for what, text := range map[string]string{
		"a reading": secret, "the site's name": site, "a token for gateways": invited[1], "a token to log in": typed, "an operator's token": token,
		"the recovery key": recovery, "a key of gossip": string(credentials.Gossip[0]), "the key of a gateway": string(credentials.Key),
		"the key of a device": made[1],
	} {
		for i, c := range captures {
			if c.holds([]byte(text)) {
				t.Errorf("%s is readable in what machine %d sent or got", what, i+1)
			}
		}
	}
}

// token is the one with which skerry login left the user of the machine.
func (g *gateway) token() string {
	g.t.Helper()
	b, err := os.ReadFile(filepath.Join(g.data, "skerry", "login.json"))
	must(g.t, err)
	var login struct {
		Token string `json:"token"`
	}
	must(g.t, json.Unmarshal(b, &login))
	return login.Token
}

// ask asks a gateway over HTTPS.
func (g *gateway) ask(method, host, path, token, body string) string {
	g.t.Helper()
	parsed, err := pki.ParseToken(token)
	must(g.t, err)
	client := g.space.client()
	client.Transport.(*http.Transport).TLSClientConfig = parsed.Site.TLS()
	req, err := http.NewRequestWithContext(g.t.Context(), method, "https://"+net.JoinHostPort(host, "7480")+path, strings.NewReader(body))
	must(g.t, err)
	req.Header.Set("Authorization", "Bearer "+token)
	req.Header.Set("Content-Type", "application/senml+json")
	resp, err := client.Do(req)
	must(g.t, err)
	defer resp.Body.Close()
	answer, err := io.ReadAll(resp.Body)
	must(g.t, err)
	if resp.StatusCode/100 != 2 {
		g.t.Fatalf("%s %s%s: %s: %s", method, host, path, resp.Status, answer)
	}
	return string(answer)
}

func (g *gateway) post(host, token, text string) {
	g.t.Helper()
	g.ask(http.MethodPost, host, "/v1/readings?id="+host, token, fmt.Sprintf(`[{"n":"log/text","vs":%q}]`, text))
}

// coap posts a text over DTLS, and returns what libcoap's client says.
func (g *gateway) coap(host, identity, key, text string) string {
	g.t.Helper()
	cmd := exec.Command(program(g.t, "coap-client-openssl"), "-B", "3", "-u", identity, "-k", key,
		"-m", "post", "-t", "0", "-e", text, "coaps://"+host+"/r/pump-7/text")
	var out bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &out
	must(g.t, g.space.do(cmd.Start))
	_ = cmd.Wait() // the output says it
	return strings.TrimSpace(out.String())
}

// identity is with what a gateway shows who it is.
type identity struct {
	id  string
	key pki.NodeKey
}

func (g *gateway) credentials() (c datadir.Credentials) {
	g.t.Helper()
	_, err := datadir.ReadRecord(disk.NewOS(g.data), "credentials", &c)
	must(g.t, err)
	return c
}

func (g *gateway) identity() identity {
	g.t.Helper()
	c := g.credentials()
	key, err := c.NodeKey()
	must(g.t, err)
	var own datadir.Identity
	_, err = datadir.ReadRecord(disk.NewOS(g.data), datadir.IdentityFile, &own)
	must(g.t, err)
	return identity{string(own.ID), key}
}

// askForKeys asks the port for gateways at a host for the keys of gossip, as a gateway does that
// was away. who is nil for one that shows no key, and asks in plain text.
func (g *gateway) askForKeys(host string, who *identity) (answer string, err error) {
	var c net.Conn
	if err := g.space.do(func() (err error) {
		c, err = net.DialTimeout("tcp", net.JoinHostPort(host, "7420"), startTimeout)
		return err
	}); err != nil {
		return "", err
	}
	defer c.Close()
	if err := c.SetDeadline(time.Now().Add(askTimeout)); err != nil {
		return "", err
	}
	of := ""
	if who != nil {
		cfg, err := who.key.TLS(who.id, "skerry-raft")
		if err != nil {
			return "", err
		}
		secured := tls.Client(c, cfg)
		if err := secured.Handshake(); err != nil {
			return "", err
		}
		if of, err = pki.PeerID(secured.ConnectionState()); err != nil {
			return "", err
		}
		c = secured
	}
	// The preface of package transport, and its answer.
	if _, err := c.Write(append([]byte{'H', byte(len(of))}, of...)); err != nil {
		return "", err
	}
	var may [1]byte
	if _, err := io.ReadFull(c, may[:]); err != nil {
		return "", err
	}
	if may[0] != 0 {
		return "", fmt.Errorf("the preface is refused with %d", may[0])
	}
	if _, err := io.WriteString(c, "POST /keys HTTP/1.1\r\nHost: x\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"); err != nil {
		return "", err
	}
	b, err := io.ReadAll(c)
	if err == nil && len(b) == 0 {
		err = io.ErrUnexpectedEOF
	}
	return string(b), err
}

// gossip tries to take part in the gossip of a host without its key.
func (g *gateway) gossip(host string) error {
	return g.space.do(func() error {
		cfg := memberlist.DefaultLANConfig()
		cfg.Name, cfg.BindAddr, cfg.LogOutput = "stranger", g.host, io.Discard
		m, err := memberlist.Create(cfg)
		if err != nil {
			g.t.Fatal(err)
		}
		defer func() { _ = m.Shutdown() }()
		_, err = m.Join([]string{net.JoinHostPort(host, "7421")})
		return err
	})
}
