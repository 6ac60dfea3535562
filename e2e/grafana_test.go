//go:build e2e

package e2e_test

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// TestGrafana has promtool judge docs/grafana and a gateway's metrics, and looks whether the
// gateway has all metrics that are named there.
func TestGrafana(t *testing.T) {
	p := startPlant(t)
	must(t, os.CopyFS(p.dir, os.DirFS("../docs/grafana")))
	must(t, os.WriteFile(filepath.Join(p.dir, "prometheus.token"), []byte(p.token), 0o600))
	queries := dashboardAsRules(t)
	must(t, os.WriteFile(filepath.Join(p.dir, "dashboard.yml"), []byte(queries), 0o600))
	alerts, err := os.ReadFile("../docs/grafana/alerts.yml")
	must(t, err)

	var metrics string
	eventually(t, startTimeout, "the gateway has all metrics", func() error {
		metrics = p.ask("GET", "/metrics", "", "")
		for _, name := range regexp.MustCompile(`\b(skerry|process|go)_\w+`).FindAllString(queries+string(alerts), -1) {
			if !regexp.MustCompile(`(?m)^` + name + `[ {]`).MatchString(metrics) {
				return fmt.Errorf("it lacks %s", name)
			}
		}
		return nil
	})
	for _, args := range []string{"check config prometheus.yml", "check rules alerts.yml dashboard.yml", "test rules alerts_test.yml", "check metrics"} {
		cmd := exec.CommandContext(t.Context(), peer(t, "promtool"), strings.Fields(args)...)
		cmd.Dir, cmd.Stdin = p.dir, strings.NewReader(metrics)
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Errorf("promtool %s: %v: %s", args, err, out)
		}
	}
}

// dashboardAsRules has a recording rule for each query of the dashboard, so that promtool reads it.
func dashboardAsRules(t *testing.T) string {
	t.Helper()
	text, err := os.ReadFile("../docs/grafana/dashboard.json")
	must(t, err)
	var dashboard struct {
		Panels []struct{ Targets []struct{ Expr string } }
	}
	must(t, json.Unmarshal(text, &dashboard))
	var rules []string
	for _, panel := range dashboard.Panels {
		for _, target := range panel.Targets {
			rules = append(rules, fmt.Sprintf("{record: query%d, expr: %q}", len(rules), strings.ReplaceAll(target.Expr, "$__rate_interval", "1m")))
		}
	}
	if len(rules) == 0 {
		t.Fatal("the dashboard has no queries")
	}
	return "groups: [{name: dashboard, rules: [" + strings.Join(rules, ", ") + "]}]"
}
