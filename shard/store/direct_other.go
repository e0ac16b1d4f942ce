//go:build !linux

package store

import (
	"errors"
	"os"
)

// openDirect fails, because only Linux has writes that bypass the system's cache in this way.
func openDirect(string) (*os.File, error) { return nil, errors.ErrUnsupported }
