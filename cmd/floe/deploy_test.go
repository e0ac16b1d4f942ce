package main

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/floe-storage/floe/node/admin"
	"github.com/floe-storage/floe/node/devnet"
)

// A running node has all metrics that the dashboard and the alert rules use. It also speaks the protocols that floe
// version lists.
func TestDeployedMetrics(t *testing.T) {
	t.Parallel()
	n, err := devnet.Open(t.Context(), devnet.Config{Dir: t.TempDir(), Nodes: 2, Shards: 4, HTTP: "127.0.0.1:0"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := n.Close(); err != nil {
			t.Error(err)
		}
	})
	w, err := admin.OpenWindow(t.Context(), admin.WindowConfig{Listen: "127.0.0.1:0"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := w.Close(); err != nil {
			t.Error(err)
		}
	})
	w.Show(n.Node(0))
	have := scrape(t, w.Addr())
	maps.Copy(have, scrape(t, n.Card().HTTP)) // with the metrics of a gateway
	asked := 0
	for _, expr := range append(dashboardQueries(t), alertQueries(t)...) {
		for _, name := range regexp.MustCompile(`\b(floe|go|process)_[a-z0-9_]+\b`).FindAllString(expr, -1) {
			asked++
			if !have[name] {
				t.Errorf("%s: no metric %s", expr, name)
			}
		}
	}
	if asked < 50 {
		t.Errorf("only %d names were looked for", asked)
	}
	s, err := n.Node(0).Status(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if !slices.Equal(s.Protocols, listProtocols()) {
		t.Errorf("a node speaks %q, floe version lists %q", s.Protocols, listProtocols())
	}
}

// scrape returns the names of the metrics at an address.
func scrape(t *testing.T, addr string) map[string]bool {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+addr+"/metrics", nil)
	if err != nil {
		t.Fatal(err)
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	b, err := io.ReadAll(resp.Body)
	if err != nil || resp.StatusCode != http.StatusOK {
		t.Fatalf("got %s, %v", resp.Status, err)
	}
	names := map[string]bool{}
	for _, m := range regexp.MustCompile(`(?m)^([a-z0-9_]+)[{ ]`).FindAllStringSubmatch(string(b), -1) {
		names[m[1]] = true
	}
	return names
}

func dashboardQueries(t *testing.T) (exprs []string) {
	t.Helper()
	b, err := os.ReadFile(filepath.Join("deploy", "dashboard.json"))
	if err != nil {
		t.Fatal(err)
	}
	type rect struct{ H, W, X, Y int }
	var board struct {
		Title, UID string
		Panels     []struct {
			ID      int
			Title   string
			GridPos rect
			Targets []struct{ Expr, RefID string }
		}
	}
	if err := json.Unmarshal(b, &board); err != nil || board.UID == "" || board.Title == "" {
		t.Fatalf("got %+v, %v", board, err)
	}
	ids, places := map[int]bool{}, map[string]bool{}
	for _, p := range board.Panels {
		place := fmt.Sprint(p.GridPos.X, p.GridPos.Y)
		if ids[p.ID] || places[place] || p.Title == "" || p.GridPos.X+p.GridPos.W > 24 {
			t.Errorf("panel %d, %q, has no name or is where another is: %+v", p.ID, p.Title, p.GridPos)
		}
		ids[p.ID], places[place] = true, true
		for _, target := range p.Targets {
			if !balanced(target.Expr) || !strings.Contains(target.Expr, "floe_") && !strings.Contains(target.Expr, "process_") && !strings.Contains(target.Expr, "go_") {
				t.Errorf("panel %q asks for %q", p.Title, target.Expr)
			}
			exprs = append(exprs, target.Expr)
		}
	}
	return exprs
}

func alertQueries(t *testing.T) (exprs []string) {
	t.Helper()
	path := filepath.Join("deploy", "alerts.yaml")
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	var rules struct {
		Groups []struct {
			Name  string
			Rules []struct {
				Alert, Expr, For    string
				Labels, Annotations map[string]string
			}
		}
	}
	if err := yaml.Unmarshal(b, &rules); err != nil {
		t.Fatal(err)
	}
	seen := map[string]bool{}
	for _, g := range rules.Groups {
		for _, r := range g.Rules {
			if seen[r.Alert] || !strings.HasPrefix(r.Alert, "Floe") || !balanced(r.Expr) || r.Annotations["summary"] == "" || r.Annotations["action"] == "" ||
				!slices.Contains([]string{"critical", "warning", "info"}, r.Labels["severity"]) {
				t.Errorf("%s: %+v", g.Name, r)
			}
			seen[r.Alert] = true
			exprs = append(exprs, r.Expr)
		}
	}
	return exprs
}

// balanced reports whether every bracket in a query is closed.
func balanced(expr string) bool {
	for _, pair := range []string{"()", "{}", "[]"} {
		if strings.Count(expr, pair[:1]) != strings.Count(expr, pair[1:]) {
			return false
		}
	}
	return expr != ""
}

// The alert rules are valid, and fire when they should.
func TestAlertsByPromtool(t *testing.T) {
	t.Parallel()
	tool, err := exec.LookPath("promtool")
	if err != nil {
		t.Skip("promtool is not installed")
	}
	for _, args := range [][]string{
		{"check", "rules", filepath.Join("deploy", "alerts.yaml")},
		{"test", "rules", filepath.Join("testdata", "alerts.yaml")}, // tests when the rules fire, and when they do not
	} {
		out, err := exec.CommandContext(t.Context(), tool, args...).CombinedOutput()
		if err != nil {
			t.Errorf("promtool %s: %v\n%s", args[0], err, out)
		}
	}
}
