//go:build e2e

package e2e_test

import (
	"errors"
	"fmt"
	"image"
	"image/jpeg"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"skerry/cluster/pki"
)

// plant is a secured site of three on this machine that has something of everything. That
// includes a reason to complain: its camera does not answer.
type plant struct {
	t         testing.TB
	dir       string
	addresses []nodeAddresses
	token     string // of an admin
	typed     string // a token by which viewers log in
	authority string // the file of the site's certificate
}

func startPlant(t testing.TB) *plant {
	t.Helper()
	p := &plant{t: t, dir: workDir(t), addresses: freeAddresses(t, 6)}
	var gateways []*gateway
	for i, a := range p.addresses[:3] {
		name, spare := fmt.Sprint("gw-", i+1), p.addresses[3+i]
		g := &gateway{t: t, name: name, data: filepath.Join(p.dir, name)}
		g.start("--http", a.http, "--coap", a.coap, "--coaps", spare.coap, "--cluster", a.cluster, "--gossip", a.gossip, "--advertise", "127.0.0.1",
			"--cloud", "file://"+filepath.Join(p.dir, "bucket"), "--backup", t.TempDir(), "--camera", "yard-"+name+"=http://"+spare.http,
			"--webhook", "http://"+spare.http)
		gateways = append(gateways, g)
	}
	first := gateways[0]
	invitation := found(t, `sudo skerry join \S+ (skr1-\S+)`, first.sudo("init", "--site", "plant-1"))[0]
	for _, g := range gateways[1:] {
		g.sudo("join", p.addresses[0].http, invitation)
	}
	p.token = found(t, `(skr1-\S+)`, first.sudo("token", "create", "--role", "admin", "--lasting", "--name", "test"))[0]
	p.typed = found(t, `(skr1-\S+)`, first.sudo("token", "create", "--role", "viewer", "--uses", "64"))[0]
	eventually(t, startTimeout, "all gateways vote", func() error {
		if said := p.ask("GET", "/v1/members", "", ""); strings.Count(said, `"role":"voter"`) != 2 {
			return errors.New(said)
		}
		return nil
	})
	p.authority = filepath.Join(p.dir, "plant-1.crt")
	must(t, os.WriteFile(p.authority, []byte(p.ask("GET", "/ca.pem", "", "")), 0o600))
	p.fill()
	return p
}

// fill gives the site what the examples of api/openapi.yaml name.
func (p *plant) fill() {
	p.t.Helper()
	var picture strings.Builder
	must(p.t, jpeg.Encode(&picture, image.NewGray(image.Rect(0, 0, 320, 240)), nil))
	p.send("post", "/r/gate/picture", "22", picture.String())
	p.send("put", "/d/pump-7/reported", "50", `{"every":30}`)
	p.send("post", "/r/pump-7/temperature", "50", "{") // is refused
	const plain = "application/json"
	p.ask("PUT", "/v1/devices/pump-7", plain, `{"note":"by the door"}`)
	p.ask("PUT", "/v1/devices/pump-7/desired", plain, `{"every":60}`)
	for range 2 { // the first one expires then
		p.ask("POST", "/v1/devices/pump-7/keys", plain, "")
	}
	p.ask("POST", "/v1/tasks", plain, `{"id":"hot-pumps","spec":{"kind":"count","device":"pump-*","resource":"temperature",
		"op":">","operand":20,"every":1000000,"output_device":"stats","output_resource":"hot-pumps"}}`)
	const pack = `[{"n":"pump-7/temperature","u":"Cel","v":21.6},{"n":"pump-7/temperature","u":"Cel","t":-600,"v":19},{"n":"pump-7/running","vb":true},
		{"n":"pump-7/mode","vs":"auto"},{"n":"hall/pump-8/raw","vd":"AQID"},{"n":"tmp-1/level","t":1000000000,"v":1}]`
	p.ask("POST", "/v1/readings", "application/senml+json", pack)
	p.ask("POST", "/v1/cloud/sync", "", "") // so some readings are in a file, and some in memory
	p.ask("POST", "/v1/readings", "application/senml+json", pack)
}

// send sends a body of a content format to the first gateway, as a device does.
func (p *plant) send(method, path, format, body string) {
	p.t.Helper()
	cmd := exec.Command(program(p.t, "coap-client-notls"), "-m", method, "-t", format, "-f", "-", "coap://"+p.addresses[0].coap+path)
	cmd.Stdin = strings.NewReader(body)
	must(p.t, cmd.Run())
}

func (p *plant) url() string { return "https://" + p.addresses[0].http }

// ask asks the first gateway as an admin; it must succeed.
func (p *plant) ask(method, path, contentType, body string) string {
	p.t.Helper()
	token, err := pki.ParseToken(p.token)
	must(p.t, err)
	req, err := http.NewRequestWithContext(p.t.Context(), method, p.url()+path, strings.NewReader(body))
	must(p.t, err)
	req.Header.Set("Authorization", "Bearer "+p.token)
	req.Header.Set("Content-Type", contentType)
	res, err := (&http.Transport{TLSClientConfig: token.Site.TLS(), DisableKeepAlives: true}).RoundTrip(req)
	must(p.t, err)
	defer res.Body.Close()
	answer, err := io.ReadAll(res.Body)
	must(p.t, err)
	if res.StatusCode/100 != 2 {
		p.t.Fatalf("%s %s: %s: %s", method, path, res.Status, answer)
	}
	return string(answer)
}
