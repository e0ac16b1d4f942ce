package bucket

import (
	"encoding/xml"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
)

func TestSystemdAcceptsTheUnit(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("systemd-analyze"); err != nil {
		t.Skip(err)
	}
	dir := t.TempDir()
	program := filepath.Join(dir, "100% flöe $HOME")
	s := systemdService(program, dir, []string{"XDG_STATE_HOME", `/a "b" %z`})
	unit := filepath.Join(dir, filepath.Base(s.file))
	for path, mode := range map[string]os.FileMode{unit: 0o644, program: 0o755} {
		if err := os.WriteFile(path, []byte(s.content), mode); err != nil {
			t.Fatal(err)
		}
	}
	verify := exec.CommandContext(t.Context(), "systemd-analyze", "--user", "verify", unit)
	verify.Env = []string{"HOME=" + dir, "XDG_RUNTIME_DIR=" + dir}
	if out, err := verify.CombinedOutput(); err != nil || len(out) > 0 {
		t.Errorf("%v: %s", err, out)
	}
}

func TestLaunchdGetsTheProgramAsItIsCalled(t *testing.T) {
	t.Parallel()
	const program = "/Apps/<a & b>/floe"
	var plist struct {
		Arguments []string `xml:"dict>array>string"`
	}
	err := xml.Unmarshal([]byte(launchdService(program, "/Users/a&b", []string{"XDG_STATE_HOME", "<"}).content), &plist)
	if want := []string{program, "folder", "run"}; err != nil || !slices.Equal(plist.Arguments, want) {
		t.Errorf("got %q, %v; want %q", plist.Arguments, err, want)
	}
}
