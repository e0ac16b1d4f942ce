//go:build unix

package foldersync

import (
	"errors"
	"io/fs"
	"os"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

const openWithoutWaiting = syscall.O_NONBLOCK

func stampOf(info fs.FileInfo) stamp {
	s, ok := info.Sys().(*syscall.Stat_t)
	if !ok {
		return stamp{}
	}
	return stamp{changed: changeTime(s), inode: s.Ino}
}

// deviceOf returns a number for the file system that something is on.
func deviceOf(info fs.FileInfo) uint64 {
	s, ok := info.Sys().(*syscall.Stat_t)
	if !ok {
		return 0
	}
	return uint64(s.Dev) //nolint:unconvert // its type differs between systems
}

// setTime sets when something in a folder was modified. It follows no link, and takes any year.
func setTime(root *os.Root, path string, modified time.Time, _ bool) error {
	dir, err := root.Open(nameOnDisk(parentOf(path)))
	if err != nil {
		return err
	}
	defer dir.Close() //nolint:errcheck // read only
	at, err := unix.TimeToTimespec(modified)
	if err == nil {
		times := []unix.Timespec{unix.NsecToTimespec(time.Now().UnixNano()), at}
		err = unix.UtimesNanoAt(int(dir.Fd()), nameOnDisk(nameOf(path)), times, unix.AT_SYMLINK_NOFOLLOW)
	}
	if err != nil {
		return &fs.PathError{Op: "set the time of", Path: path, Err: err}
	}
	return nil
}

// syncFolder brings the names in a folder to the disk, if its file system has a way to do that.
func syncFolder(root *os.Root, path string) error {
	dir, err := root.Open(nameOnDisk(path))
	if err != nil {
		return err
	}
	err = dir.Sync()
	if errors.Is(err, errors.ErrUnsupported) || errors.Is(err, syscall.EINVAL) {
		err = nil
	}
	return errors.Join(err, dir.Close())
}

// isNameAllowed reports whether the system takes the last name of a path for just that.
func isNameAllowed(string) bool { return true }
