package foldersync

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"github.com/floe-storage/floe/internal/heartbeat"
	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/bucket/tree"
)

// WriteFile writes one file or link of a bucket to a path on this machine, and replaces what is there. If it is interrupted,
// the next call goes on where it stopped. told is called with the bytes that have come since.
func WriteFile(ctx context.Context, b *bucket.Bucket, v tree.Version, path string, told func(int64)) error {
	dir, name := filepath.Dir(path), filepath.Base(path)
	if err := os.MkdirAll(dir, 0o777); err != nil {
		return err
	}
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close() //nolint:errcheck // the file is synced
	was, err := statItem(root, name)
	if err != nil {
		return err
	}
	if was.kind == folder || was.kind == unknown {
		return fmt.Errorf("%s is there, and is no file", path)
	}
	if !b.Own() {
		v.Mode &^= writableByOthers
	}
	d := download{root: root, remote: bucketFolder{b}, version: v, part: partName(name, remoteItem(&v.Entry).hash), told: told}
	if _, err := d.fetch(ctx, &was); err != nil {
		return err
	}
	if err := root.Rename(d.part, name); err != nil {
		return errors.Join(err, root.Remove(d.part))
	}
	return syncFolder(root, "")
}

// download fetches a version into an incomplete file.
type download struct {
	root    *os.Root
	remote  remoteFolder
	version tree.Version
	part    string
	told    func(int64)
}

// fetch makes the part a complete file or link with its time and mode, and returns its hash. was is what it will replace.
func (d *download) fetch(ctx context.Context, was *item) (hash [32]byte, err error) {
	name, wanted := nameOnDisk(d.part), remoteItem(&d.version.Entry)
	if found, _ := statItem(d.root, d.part); found.kind != absent && (found.kind != file || wanted.kind == link) {
		_ = d.root.Remove(name) // if that fails, so does what follows
	}
	if wanted.kind == link {
		hash, err = wanted.hash, d.root.Symlink(d.version.Target, name)
	} else {
		hash, err = d.fetchFile(ctx, &wanted, was)
	}
	if err != nil {
		return hash, err
	}
	made, err := statItem(d.root, d.part)
	if err != nil {
		return hash, err
	}
	if was.kind == file && wanted.mode == 0 { // it stays as private as it was
		made.mode = was.mode
	}
	return hash, applyMetadata(d.root, d.part, &wanted, &made)
}

// fetchFile goes on with what an earlier run has fetched. If that turns out to be damaged, it begins again.
func (d *download) fetchFile(ctx context.Context, wanted, was *item) (hash [32]byte, err error) {
	name, perm := nameOnDisk(d.part), fs.FileMode(0o666)
	if wanted.mode != 0 || was.kind == file {
		perm = 0o600 // until it is complete
	}
	if found, _ := statItem(d.root, d.part); found.kind == file && found.size == wanted.size {
		if hash, err := hashFile(ctx, d.root, d.part, d.told); err == nil && hash == wanted.hash {
			return hash, nil // a file that was moved; it may have other names, and may be read-only
		}
		_ = d.root.Remove(name)
	}
	f, err := d.root.OpenFile(name, os.O_CREATE|os.O_RDWR, perm)
	if err != nil {
		return hash, err
	}
	hash, resumed, err := d.fillFile(ctx, f)
	if err == nil && hash != wanted.hash && resumed {
		if err = f.Truncate(0); err == nil {
			hash, _, err = d.fillFile(ctx, f)
		}
	}
	if err == nil {
		err = f.Sync()
	}
	size, _ := f.Seek(0, io.SeekEnd)
	err = errors.Join(err, f.Close())
	if err != nil && (size == 0 || errors.Is(err, syscall.ENOSPC)) { // other files may fit
		_ = d.root.Remove(name)
	}
	return hash, err
}

// fillFile appends what a file lacks of the content, and returns the hash of all of it.
func (d *download) fillFile(ctx context.Context, f *os.File) (hash [32]byte, resumed bool, err error) {
	sum := sha256.New()
	have, err := io.Copy(sum, &watchedReader{io.NewSectionReader(f, 0, d.version.Size), ctx.Err, d.told})
	if err != nil {
		return hash, false, err
	}
	w := &sparseWriter{file: f, at: have, told: d.told}
	if have < d.version.Size {
		err = d.remote.writeContent(ctx, d.version, have, io.MultiWriter(w, sum))
	}
	return [32]byte(sum.Sum(nil)), have > 0, errors.Join(err, f.Truncate(w.at))
}

// holeSize is the size of the blocks that can be holes in most file systems.
const holeSize = 4096

// sparseWriter appends to a file, and leaves holes for blocks of zeros. The file must get its size in the end.
type sparseWriter struct {
	file *os.File
	at   int64
	told func(int64)
}

// Write implements [io.Writer].
func (w *sparseWriter) Write(b []byte) (int, error) {
	var zeros [holeSize]byte
	blockAt := func(i int) []byte { return b[i:min(len(b), i+holeSize-int((w.at+int64(i))%holeSize))] }
	isZero := func(block []byte) bool { return bytes.Equal(block, zeros[:len(block)]) }
	for i := 0; i < len(b); {
		end := i
		for end < len(b) && !isZero(blockAt(end)) {
			end += len(blockAt(end))
		}
		if _, err := w.file.WriteAt(b[i:end], w.at+int64(i)); err != nil {
			return 0, err
		}
		i = end + len(blockAt(end))
	}
	w.at += int64(len(b))
	heartbeat.Beat()
	w.told(int64(len(b)))
	return len(b), nil
}

// applyMetadata gives something in a folder the time and the mode of an item. Without a mode, it gets only the right to be
// executed. has is what it has now.
func applyMetadata(root *os.Root, path string, wanted, has *item) error {
	perm, isKnown := wanted.mode.Permissions()
	if !isKnown && wanted.kind == file {
		perm, isKnown = has.mode.Permissions()
		perm &^= 0o111
		if wanted.executable {
			perm |= perm & 0o444 >> 2
		}
	}
	if err := setTime(root, path, wanted.modified.toTime(), wanted.kind == link); err != nil {
		return err
	}
	if !isKnown {
		return nil
	}
	info, err := root.Lstat(nameOnDisk(path))
	if err != nil || info.Mode().Perm() == perm || info.Mode()&fs.ModeSymlink != 0 {
		return err
	}
	err = root.Chmod(nameOnDisk(path), perm|info.Mode()&(fs.ModeSetgid|fs.ModeSticky))
	if hasNoModes := errors.Is(err, fs.ErrPermission) || errors.Is(err, errors.ErrUnsupported); hasNoModes { // such as FAT
		return nil
	}
	return err
}
