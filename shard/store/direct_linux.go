package store

import (
	"os"

	"golang.org/x/sys/unix"
)

// openDirect opens a file for writes that bypass the system's cache.
func openDirect(path string) (*os.File, error) {
	return os.OpenFile(path, os.O_WRONLY|unix.O_DIRECT, 0)
}
