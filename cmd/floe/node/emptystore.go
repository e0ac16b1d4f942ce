package node

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/floe-storage/floe/node"
)

// describeEmptyStore returns a warning if a node that has run in dir before finds its store empty; otherwise "".
func describeEmptyStore(dir string) string {
	if _, err := node.KnownID(dir); err != nil {
		return "" // it is new, or restored from a copy of its keys
	}
	path := filepath.Join(dir, node.StoreDir)
	entries, err := os.ReadDir(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "" // opening the store says what is wrong
	}
	if slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() != "lost+found" }) {
		return ""
	}
	return "warning: " + path + " is empty, although this node has run here before. It now fetches all its slivers from the others again. " +
		"If that is a disk that is not mounted, stop the node, empty the directory, and mount the disk."
}
