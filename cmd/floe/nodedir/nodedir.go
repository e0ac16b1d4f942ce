// Package nodedir reads and writes the directory of a storage node: its configuration and its keys, also if a
// passphrase protects them.
package nodedir

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/floe-storage/floe/cmd/floe/cli"
	"github.com/floe-storage/floe/node"
	"github.com/floe-storage/floe/shard/store"
)

// lockName is the name of the lock file in a node's directory. The lock is held while the node runs or its files are
// copied.
const lockName = "node.lock"

// Lock locks a node's directory.
func Lock(dir string) (release func() error, err error) {
	release, err = store.LockFile(filepath.Join(dir, lockName))
	switch {
	case errors.Is(err, store.ErrLocked):
		return nil, cli.WithHint(fmt.Errorf("the node in %s runs already: %w", dir, err), "stop the other process, or choose another directory; one node never runs twice")
	case err != nil && !cli.FileExists(dir):
		return nil, cli.WithHint(fmt.Errorf("no node in %s: %w", dir, err), "make one with floe node init --dir "+dir)
	}
	return release, err
}

// CheckKeys checks that a node's keys exist. The node would create missing keys, but nobody would know the new ones.
func CheckKeys(dir string) error {
	if IsSealed(dir) {
		return nil
	}
	var missing []error
	files := node.KeyFiles(dir)
	for _, path := range files {
		if _, err := os.Stat(path); err != nil {
			missing = append(missing, err)
		}
	}
	switch len(missing) {
	case 0:
		return nil
	case len(files):
		return cli.WithHint(fmt.Errorf("no node in %s: %w", dir, missing[0]), "make one with floe node init --dir "+dir)
	}
	return cli.WithHint(
		fmt.Errorf("a key of the node in %s is lost: %w", dir, errors.Join(missing...)),
		"put it back with floe node restore FILE --dir NEW, into a new directory; without it this is another node, and what was staked on it has to be asked back",
	)
}

// IsNodeDir reports whether text names a directory with the keys or the configuration of a node.
func IsNodeDir(text string) bool {
	const blsKey = 1 // index in node.KeyFiles; the account key would not do, because a devnet's directory has one too
	return IsSealed(text) || cli.FileExists(node.KeyFiles(text)[blsKey]) || cli.FileExists(filepath.Join(text, ConfigFile))
}

// DevnetFlag is the flag of floe node run that makes a node part of a devnet.
const DevnetFlag = "devnet"
