package node

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/floe-storage/floe/committee"
)

func TestEmptyStoreIsNoticed(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name   string
		hasRun bool
		folder string
		warns  bool
	}{
		{"a new node", false, "store", false},
		{"with its store", true, "store/index", false},
		{"a disk that is not mounted", true, "store", true},
		{"a new disk", true, "store/lost+found", true},
		{"no store", true, "other", true},
	} {
		dir := t.TempDir()
		if err := os.MkdirAll(filepath.Join(dir, tt.folder), 0o700); err != nil {
			t.Fatal(err)
		}
		if tt.hasRun {
			if err := os.WriteFile(filepath.Join(dir, "node.id"), []byte(committee.NodeID{1}.String()), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		if got := describeEmptyStore(dir); (got != "") != tt.warns {
			t.Errorf("%s: got %q", tt.name, got)
		}
	}
}
