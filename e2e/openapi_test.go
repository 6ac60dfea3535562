//go:build e2e

package e2e_test

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"skerry/cluster/pki"
	"skerry/fsm"
)

// ofMembers are the paths that change who is in the site and who leads. Among other requests they
// would leave no site to ask, so they come last, with their examples only.
const ofMembers = `^/v1/(lead|members/.*)$`

// TestOpenAPI has schemathesis make requests from the document that a site serves, right and wrong
// ones, and judge the answers by it. openapi/ has its settings.
func TestOpenAPI(t *testing.T) {
	effort, last := "--max-examples=5", "DELETE"
	if text := os.Getenv("OPENAPI_TIME"); text != "" {
		long, err := time.ParseDuration(text)
		must(t, err)
		effort, last = fmt.Sprintf("--max-time=%.0f", long.Seconds()/3), "." // all methods together
	}
	p := startPlant(t)
	// What deletes comes last: after it much is answered 404, whatever is asked.
	p.schemathesis(effort, "--include-method=GET")
	p.allReadsSucceeded()
	p.schemathesis(effort, "--include-method-regex=PUT|POST", "--exclude-path-regex="+ofMembers)
	p.schemathesis(effort, "--include-method-regex="+last, "--exclude-path-regex="+ofMembers)
	p.schemathesis("--phases=examples", "--include-path-regex="+ofMembers)
}

// allReadsSucceeded fails where a route was only ever refused: its answer was never judged then.
func (p *plant) allReadsSucceeded() {
	p.t.Helper()
	metrics := p.ask("GET", "/metrics", "", "")
	for _, m := range regexp.MustCompile(`method="GET",route="(/v1/[^"]+)"`).FindAllStringSubmatch(metrics, -1) {
		if m[1] != "/v1/recover" && !strings.Contains(metrics, `code="200",`+m[0]) { // the majority is not lost
			p.t.Errorf("GET %s was never answered 200: give it an example, and the site something to answer", m[1])
		}
	}
}

func (p *plant) schemathesis(args ...string) {
	p.t.Helper()
	settings, err := filepath.Abs("openapi")
	must(p.t, err)
	token, err := pki.ParseToken(p.token)
	must(p.t, err)
	cmd := exec.CommandContext(p.t.Context(), peer(p.t, "schemathesis/bin/schemathesis"), append([]string{
		"--config-file", filepath.Join(settings, "schemathesis.toml"), "run", p.url() + "/v1/openapi.yaml",
		"--tls-verify", p.authority, "--seed", cmp.Or(os.Getenv("OPENAPI_SEED"), "1"),
	}, args...)...)
	cmd.Dir = p.dir
	cmd.Env = append(os.Environ(), "PYTHONDONTWRITEBYTECODE=1", "SCHEMATHESIS_HOOKS="+filepath.Join(settings, "hooks.py"),
		"TYPED_TOKEN="+p.typed, "TOKEN="+p.token, "TOKEN_ID="+fsm.HashToken(token.Secret[:]).ID())
	out, err := cmd.CombinedOutput()
	p.t.Logf("%s", out)
	if err != nil {
		p.t.Errorf("schemathesis %v: %v", args, err)
	}
}
