package foldersync

import (
	"encoding/json"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

var plantsFaults = flag.Bool("planted", false, "put faults into the code, and check that the random histories find them")

// plantedFaults are faults that programs for syncing have had. Each replaces a text that a file has once.
var plantedFaults = []struct{ name, file, old, new string }{
	{"delete-wrong-prefix", "pass.go", `if cfg.Direction == Down && cfg.Prefix != "" &&`, `if false &&`},
	{"source-is-link", "pass.go", "	if s.root != nil {\n		if err := s.scanFolder", "	if info, err := os.Lstat(s.pair.cfg.Dir); err == nil && info.IsDir() {\n		if err := s.scanFolder"},
	{"delete-empty-source", "removals.go", "e.Removed > 0 && e.IsEmpty || isMost", "isMost"},
	{"delete-unreadable", "scan.go", "n.local, s.unseen[n] = item{kind: unknown}, why", "n.local, s.unseen[n] = item{}, why"},
	{"newer-local-lost", "plan.go", "case !p.isExpendable(n):", "case p.direction == Both && !p.isExpendable(n):"},
	{"same-size-time", "item.go", " && i.stamp == seen.stamp", ""},
	{"stale-machine-wins", "plan.go", "	case !hasLocalChange(n):\n		return Down", "	case !hasLocalChange(n) && n.local.kind == absent:\n		return Down\n	case !hasLocalChange(n):\n		return Up"},
	{"empty-folders", "plan.go", "	if p.keepsFolders {\n		p.add(Store", "	if len(n.children) > 0 {\n		p.add(Store"},
	{"private-mode", "download.go", "	if !isKnown {\n		return nil", "	if isKnown {\n		return nil"},
	{"sparse", "download.go", "return bytes.Equal(block,", "return false && bytes.Equal(block,"},
	{"file-to-folder", "plan.go", "	default:\n		p.removeAll(n)", "	default:"},
	{"exclude-slash", "../ignore/ignore.go", "p.onlyFolders && !isFolder", "p.onlyFolders"},
	{"dry-run-down", "pass.go", "	if cfg.DryRun {\n		return s.describe", "	if cfg.DryRun && cfg.Direction != Down {\n		return s.describe"},
	{"busy-file,watch-vanished", "upload.go", "	if r != nil {\n", "	for _, is := range isSkipped {\n		if is {\n			return bucket.ErrChanged\n		}\n	}\n	if r != nil {\n"},
}

// go test ./internal/foldersync -run TestPlanted -planted builds the package with each fault.
func TestPlantedFaultsAreFound(t *testing.T) {
	t.Parallel()
	for _, fault := range plantedFaults {
		t.Run(fault.name, func(t *testing.T) {
			t.Parallel()
			source, err := os.ReadFile(fault.file)
			must(t, err)
			if n := strings.Count(string(source), fault.old); n != 1 {
				t.Fatalf("%s has the text %d times", fault.file, n)
			}
			if !*plantsFaults {
				return
			}
			changed, overlay := filepath.Join(t.TempDir(), "changed.go"), filepath.Join(t.TempDir(), "overlay.json")
			must(t, os.WriteFile(changed, []byte(strings.Replace(string(source), fault.old, fault.new, 1)), 0o600))
			replaced, err := json.Marshal(map[string]map[string]string{"Replace": {fault.file: changed, "network_linux_test.go": ""}})
			must(t, err)
			must(t, os.WriteFile(overlay, replaced, 0o600))
			out, _ := exec.CommandContext(t.Context(), "go", "test", "-vet=off", "-overlay", overlay, "-run", "TestRealFolders", ".", "-histories", "3000").CombinedOutput()
			if !strings.Contains(string(out), ": seed ") {
				t.Error("the fault was not found")
			}
			t.Logf("%s", out)
		})
	}
}
