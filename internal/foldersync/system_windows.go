package foldersync

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"
)

const openWithoutWaiting = 0

// stampOf returns no stamp: listing a folder does not say when a file has changed. Only size and time show a change.
func stampOf(fs.FileInfo) stamp { return stamp{} }

// deviceOf returns the same number for all file systems: a drive that is missing has no folders.
func deviceOf(fs.FileInfo) uint64 { return 0 }

// setTime sets when a file or folder was modified. A link keeps its time, because setting it would follow the link.
func setTime(root *os.Root, path string, modified time.Time, isLink bool) error {
	if isLink {
		return nil
	}
	return root.Chtimes(nameOnDisk(path), time.Time{}, modified)
}

// syncFolder does nothing: a folder cannot be synced.
func syncFolder(*os.Root, string) error { return nil }

// isNameAllowed reports whether the system takes the last name of a path for just that, and not for a device, a stream, a
// path or a shorter name.
func isNameAllowed(path string) bool {
	name := nameOf(path)
	return filepath.IsLocal(name) && !strings.ContainsAny(name, `\:*?"<>|`) && name == strings.TrimRight(name, ". ")
}
