package comet

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/cometbft/cometbft/privval"

	"github.com/floe-storage/floe/durable"
)

// restoredFile marks the sign state beside it as restored from a copy.
const restoredFile = "consensus_restored"

// StateFile returns the path of the file in which a node in dir records its last signature.
func StateFile(dir string) string {
	_, state := keyPaths(dir)
	return state
}

// MarkRestored notes that key and sign state in dir were restored from a copy: more may have been signed than the
// state says. The node that is opened there next signs nothing until it knows how far the chain is, from members that
// make more than two thirds of the committee with it or from a new block, and then nothing that it may have signed
// already. The first signature removes the mark. Dir must exist.
func MarkRestored(dir string) error {
	path := filepath.Join(dir, restoredFile)
	if err := durable.WriteFile(path, nil, 0o600); err != nil {
		return fmt.Errorf("mark the sign state as a copy: %w", err)
	}
	return nil
}

// isRestored reports whether the mark exists. If it cannot find out, it returns true.
func isRestored(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, restoredFile))
	return !errors.Is(err, fs.ErrNotExist)
}

// forgetRestored removes the mark. If it fails, the vote is not sent, although it is on record.
func forgetRestored(dir string) error {
	if err := os.Remove(filepath.Join(dir, restoredFile)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("take the mark of a copy off the sign state: %w", err)
	}
	return nil
}

// LastSigned returns the height of the last block for which the node in dir has signed a vote, or 0 if there is none.
// It works also while the node runs.
func LastSigned(dir string) (height uint64, err error) {
	var state privval.FilePVLastSignState
	if err := readJSON(StateFile(dir), &state); err != nil {
		return 0, fmt.Errorf("%w: %w", ErrSignState, err)
	}
	return uint64(max(state.Height, 0)), nil
}
