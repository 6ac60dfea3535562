package main

import (
	"bytes"
	"encoding/json"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"skerry/api"
	"skerry/cluster"
	"skerry/cluster/pki"
	"skerry/fsm"
	"skerry/internal/clustertest"
)

// securedSite is one node that asks for tokens. It returns the URL of its door and the address
// of its socket.
func securedSite(t *testing.T) (url, socket string) {
	t.Helper()
	node := clustertest.Open(t, 1, nil).Nodes[0]
	private, err := pki.NewSite()
	if err != nil {
		t.Fatal(err)
	}
	node.MustPropose(fsm.SetSecretsCommand{Secrets: fsm.Secrets{Version: 1, Site: private, Gossip: [][]byte{make([]byte, 32)}, Recovery: "age1x"}})
	log, site, dir := slog.New(slog.DiscardHandler), api.At(node.Node), t.TempDir()
	handler, err := api.New(api.Config{
		Site: site, Secured: true, Logger: log, Registry: prometheus.NewRegistry(),
		Packs: api.Packs{Decode: decodePack, Item: packItem(node.Node), Encode: encodePack},
	})
	if err != nil {
		t.Fatal(err)
	}
	proof := &api.Certificates{Site: site, Name: node.Name}
	outside, err := api.Listen("127.0.0.1:0", proof.TLS(), handler, log)
	if err != nil {
		t.Fatal(err)
	}
	inside, err := api.ListenLocal(dir, handler, log)
	if err != nil {
		t.Fatal(err)
	}
	for _, door := range []*api.Server{outside, inside} {
		ended := make(chan error, 1)
		go func() { ended <- door.Run(t.Context()) }()
		t.Cleanup(func() {
			if err := <-ended; err != nil {
				t.Error(err)
			}
		})
	}
	return "https://" + outside.Addr().String(), "unix:" + filepath.Join(dir, api.SocketName)
}

// typed runs a command line and returns what it prints.
func typed(t *testing.T, words ...string) (string, error) {
	t.Helper()
	var out bytes.Buffer
	app := newApp(&out, &out)
	err := app.RunContext(t.Context(), arrange(app, append([]string{"skerry"}, words...)))
	return out.String(), err
}

func TestAnOperatorLogsInAndIsKnown(t *testing.T) {
	config := t.TempDir()
	t.Setenv("XDG_CONFIG_HOME", config)
	gateway, socket := securedSite(t)
	refused := func(advice string, words ...string) {
		t.Helper()
		if out, err := typed(t, words...); err == nil || !strings.Contains(err.Error(), advice) {
			t.Errorf("%s: got %q and %v, want %q", strings.Join(words, " "), out, err, advice)
		}
	}
	done := func(want string, words ...string) string {
		t.Helper()
		out, err := typed(t, words...)
		if err != nil || !strings.Contains(out, want) {
			t.Errorf("%s: got %q and %v, want %q", strings.Join(words, " "), out, err, want)
		}
		return out
	}
	refused("skerry login GATEWAY TOKEN", "members", "--addr", gateway)
	refused("use gateway, viewer, operator or admin", "token", "create", "--addr", socket)
	refused("--lasting goes with --name", "token", "create", "--role", "viewer", "--lasting", "--addr", socket)

	var made api.NewToken
	if err := json.Unmarshal([]byte(done("skr1-", "token", "create", "--role", "operator", "--name", "anna", "--addr", socket, "-o", "json")), &made); err != nil {
		t.Fatal(err)
	}
	refused("this is no whole token", "login", gateway, made.Token[:20])
	refused("run skerry login GATEWAY TOKEN", "members", "--addr", gateway, "--token", made.Token)
	done("as anna, role operator\nits page is at "+gateway, "login", gateway, made.Token)
	refused("used up", "login", gateway, made.Token)
	done("n1", "members")
	done("n1", "members", "--addr", gateway)
	done("n1", "members", "--addr", strings.TrimPrefix(gateway, "https://"))
	refused("role admin", "token", "ls")
	admin := strings.Fields(done("skr1-", "token", "create", "--role", "admin", "--lasting", "--name", "carl", "--addr", socket))[1]
	done("carl", "token", "ls", "--token", admin) // at the gateways of the login
	done("anna logs in by token "+made.ID, "get", "skerry/changes", "--from", "2020-01-01T00:00:00Z")

	done("stored: pump-7/temperature = 21.6", "post", "pump-7/temperature", "21.6", "--unit", "Cel", "--time", "2026-01-31T12:00:00Z")
	done("21.6   Cel", "get", "pump-7")
	done("21.6", "get", "pump-7/temperature", "--from", "2026-01-31", "--to", "2026-02-01", "--step", "1d")
	done("anna logs in", "get", "skerry/changes", "--from", "1h")
	done("anna logs in", "export", "--from", "-7d")
	done("exported 0 readings", "export", "skerry", "--to", "1h")
	refused("--to coap://GATEWAY", "post", "cam-1/front", "--file", "main.go", "--timeout", "10ms")
	refused("own name", "post", "skerry/changes", "none")

	file := filepath.Join(config, "skerry", "login.json")
	if info, err := os.Stat(file); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("the login is kept as %v (%v), want it for its owner alone", info, err)
	}
	if cert, err := os.ReadFile(filepath.Join(config, "skerry", "test.crt")); err != nil || !bytes.HasPrefix(cert, []byte("-----BEGIN CERTIFICATE-----")) {
		t.Errorf("the site's certificate is %q (%v)", cert, err)
	}
	refused("no token has the ID or the name", "token", "rm", "ben", "--addr", socket)
	done("token "+made.ID+" is removed", "token", "rm", "anna", "--addr", socket) // and the login that came of it
	refused("not any more", "members")
}

func TestALoginKnowsTheGatewaysOfToday(t *testing.T) {
	members := []cluster.Member{
		{Name: "gw-4", Address: "10.0.0.4:7420", HTTP: "0.0.0.0:7480"},
		{Name: "gw-5", Address: "10.0.0.5:7420"}, // its door is not known yet
	}
	old := []string{"https://gw-1:7480", "https://10.0.0.1:7480"}
	if got, want := doorsOf(members, old), []string{"https://10.0.0.4:7480", "https://gw-1:7480"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	if got := doorsOf(members[1:], old); !slices.Equal(got, old) {
		t.Errorf("where no door is known got %q, want %q", got, old)
	}
}

func TestALoginKeepsAGatewayThatIsDown(t *testing.T) {
	members := []cluster.Member{
		{Name: "gw-1", Address: "10.0.0.1:7420", HTTP: "0.0.0.0:7480"},
		{Name: "gw-2", Address: "10.0.0.2:7420"},
	}
	old := []string{"https://10.0.0.1:7480", "https://10.0.0.2:7480"}
	if got := doorsOf(members, old); !slices.Equal(got, old) {
		t.Errorf("got %q, want %q", got, old)
	}
}
