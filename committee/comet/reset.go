package comet

import (
	"errors"
	"fmt"
	"io/fs"

	cmtjson "github.com/cometbft/cometbft/libs/json"
	"github.com/cometbft/cometbft/privval"

	"github.com/floe-storage/floe/durable"
)

// ResetSignState replaces a sign state that is missing or damaged with an empty one, and marks that as a copy: see
// [MarkRestored]. It refuses to replace one that can be read. No node may run in dir.
func ResetSignState(dir string) error {
	_, err := LastSigned(dir)
	if err == nil {
		return errors.New("the record of the last signature is not damaged")
	}
	if errors.Is(err, fs.ErrPermission) { // it may be whole
		return err
	}
	empty, err := cmtjson.Marshal(privval.FilePVLastSignState{})
	if err != nil {
		return fmt.Errorf("make a sign state: %w", err)
	}
	if err := MarkRestored(dir); err != nil { // first, so that the empty record never counts as true
		return err
	}
	if err := durable.WriteFile(StateFile(dir), empty, 0o600); err != nil {
		return fmt.Errorf("write a sign state: %w", err)
	}
	return nil
}
