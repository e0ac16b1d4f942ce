package comet

import (
	"errors"
	"os"
	"testing"
	"time"
)

func TestResetSignState(t *testing.T) {
	t.Parallel()
	for name, damage := range map[string]func(path string) error{
		"missing": os.Remove,
		"garbled": func(path string) error { return os.WriteFile(path, []byte("{\x00"), 0o600) },
	} {
		dir := testGuard(t, 0).dir
		if err := damage(StateFile(dir)); err != nil {
			t.Fatal(err)
		}
		if err := ResetSignState(dir); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if _, err := loadSigner(dir, nil); err != nil || !isRestored(dir) {
			t.Errorf("%s: got %v, marked as a copy: %v", name, err, isRestored(dir))
		}
	}
}

func TestWholeSignStateIsNotReset(t *testing.T) {
	t.Parallel()
	dir := testGuard(t, 0).dir
	if err := ResetSignState(dir); err == nil || isRestored(dir) {
		t.Errorf("got %v, marked as a copy: %v", err, isRestored(dir))
	}
}

// A validator whose record was lost goes on where it was, and the chain can rely on its vote again.
func TestValidatorGoesOnAfterReset(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 2)
	c.adjust = func(cfg *Config) { cfg.doubtPatience = 100 * time.Millisecond }
	c.startAll()
	c.mustSubmit(0, "ann 0 k v")
	c.stop(1)
	if err := errors.Join(os.Remove(StateFile(c.nodeDir(1))), ResetSignState(c.nodeDir(1))); err != nil {
		t.Fatal(err)
	}
	c.start(1)
	c.mustSubmit(0, "ann 1 k v")
	if isRestored(c.nodeDir(1)) {
		t.Error("the mark is left")
	}
}
