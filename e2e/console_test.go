//go:build e2e

package e2e_test

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"
)

// TestConsole has a browser use the page of three secured gateways, which are killed meanwhile: see
// console/look.js. E2E_KEEP keeps its pictures.
func TestConsole(t *testing.T) {
	args := []string{"console/look.js", workDir(t)}
	for _, a := range freeAddresses(t, 3) {
		args = append(args, a.http, a.coap, a.cluster, a.gossip)
	}
	program(t, "coap-client-openssl")
	ctx, cancel := context.WithTimeout(t.Context(), 8*time.Minute)
	defer cancel()
	look := exec.CommandContext(ctx, program(t, "node"), args...)
	look.Cancel = func() error { return look.Process.Signal(syscall.SIGTERM) } // it ends what it has started
	look.Env = append(os.Environ(), "NODE_PATH="+peer(t, "node/node_modules"), "CHROMIUM="+program(t, "chromium"),
		"PATH="+filepath.Dir(binary(t))+":"+os.Getenv("PATH"))
	said, err := look.CombinedOutput()
	t.Logf("%s", said)
	must(t, err)
}
