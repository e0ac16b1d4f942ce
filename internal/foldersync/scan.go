package foldersync

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/floe-storage/floe/internal/ignore"
	"github.com/floe-storage/floe/node/bucket/tree"
)

// maxIgnoreFile is how many bytes an IgnoreFile has at most.
const maxIgnoreFile = 1 << 20

// listedName is a name in a folder on this machine.
type listedName struct {
	name string
	item item
	err  error // why the item is unknown
}

// listing is what a folder on this machine has.
type listing struct {
	info     fs.FileInfo
	self     item
	names    []listedName
	patterns []byte // of its IgnoreFile
}

// readListing reads a folder. If it cannot read all names or the patterns, that is an error.
func readListing(dir string, usesPatterns bool) (*listing, error) {
	info, err := os.Lstat(dir)
	if err != nil {
		return nil, err
	}
	if !info.IsDir() {
		return nil, errChanged
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	now := time.Now()
	l := &listing{info: info, self: localItem(info, now), names: make([]listedName, len(entries))}
	above, err := os.Lstat(filepath.Dir(dir))
	if err != nil {
		return nil, err
	}
	l.self.isMounted = deviceOf(info) != deviceOf(above)
	for i, e := range entries {
		l.names[i] = readName(filepath.Join(dir, e.Name()), now)
		if e.Name() == IgnoreFile && usesPatterns {
			if l.patterns, err = readPatterns(filepath.Join(dir, IgnoreFile)); err != nil {
				return nil, fmt.Errorf("its %s cannot be read: %s", IgnoreFile, reasonOf(err))
			}
		}
	}
	return l, nil
}

// isOf reports whether a name still leads to the folder that was listed. No notification says that a disk has come or gone.
func (l *listing) isOf(dir string) bool {
	info, err := os.Lstat(dir)
	return err == nil && os.SameFile(info, l.info)
}

func readName(path string, now time.Time) listedName {
	n := listedName{name: filepath.Base(path), item: item{kind: unknown}}
	info, err := os.Lstat(path)
	if err != nil {
		n.err = err
		return n
	}
	n.item = localItem(info, now)
	switch n.item.kind {
	case unknown:
		n.err = errors.New("it is neither a file nor a link")
	case link:
		var target string
		target, n.err = os.Readlink(path)
		n.item.hash = hashOfTarget(target)
	default:
	}
	return n
}

func readPatterns(path string) ([]byte, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() || info.Size() > maxIgnoreFile {
		return nil, fmt.Errorf("it is no file of at most %d bytes", maxIgnoreFile)
	}
	return os.ReadFile(path)
}

// scanFolder adds what a folder on this machine has to the nodes. An error means that the folder itself cannot be read.
func (s *pass) scanFolder(ctx context.Context, path string, rules ignore.Rules) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	l, err := s.listFolder(path)
	if err != nil {
		return err
	}
	if l.patterns != nil {
		if rules, err = rules.WithFile(path, l.patterns); err != nil {
			return fmt.Errorf("%s, %w", IgnoreFile, err)
		}
	}
	s.patterns[path] = rules
	scanned := scannedFolder{item: l.self}
	for i := range l.names {
		if s.scanName(ctx, joinPath(path, l.names[i].name), &l.names[i], rules) {
			scanned.holdsOthers = true
		}
	}
	if rules.SkipsFolder() {
		s.skipped[path] = scanned
		return ctx.Err()
	}
	n := s.nodes.at(path)
	n.local, n.holdsOthers = scanned.item, scanned.holdsOthers
	return ctx.Err()
}

// scannedFolder is a folder on this machine. One that is excluded counts only if something in it is included.
type scannedFolder struct {
	item        item
	holdsOthers bool
}

// listFolder reads a folder, unless a watcher says that it is as before.
func (s *pass) listFolder(path string) (*listing, error) {
	s.pair.showProgress("scan", 0, 0)
	w := s.pair.watcher
	if l := w.knownListing(path); l != nil && l.isOf(s.pathOnDisk(path)) {
		return l, nil
	}
	w.watch(s.dir, path)
	l, err := readListing(s.pathOnDisk(path), !s.pair.cfg.IsCopy)
	if err == nil {
		w.keepListing(path, l)
	}
	return l, err
}

// scanName adds a name of a folder to the nodes, and reports whether patterns leave it out.
func (s *pass) scanName(ctx context.Context, path string, n *listedName, rules ignore.Rules) (isExcluded bool) {
	if isPart(n.name) && n.item.isLeaf() {
		s.parts = append(s.parts, path)
		return false
	}
	inner := rules
	if n.item.kind == folder {
		inner = rules.Enter(path)
		isExcluded = inner.SkipsAll() || s.isOwnFolder(path)
	} else {
		isExcluded = rules.SkipsFile(path)
	}
	if isExcluded {
		return true
	}
	err := n.err
	if err == nil {
		_, err = tree.CleanPath(s.pathInBucket(path))
	}
	if err == nil && n.item.kind == folder {
		err = s.scanFolder(ctx, path, inner)
	} else if err == nil {
		s.nodes.at(path).local = n.item
	}
	if err != nil && ctx.Err() == nil {
		s.loseSight(s.nodes.at(path), err)
	}
	return inner.SkipsFolder()
}

// isOwnFolder reports whether a folder has this program's own files.
func (s *pass) isOwnFolder(path string) bool {
	return path == RemovedFolder || slices.Contains(s.ownFolders, s.pathOnDisk(path))
}

// loseSight notes that a path could not be looked at. That matters to a run from the bucket only if it has to go there.
func (s *pass) loseSight(n *node, why error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	n.local, s.unseen[n] = item{kind: unknown}, why
}

// reasonOf returns why something has failed, without the path, which the caller names.
func reasonOf(err error) string {
	if errors.Is(err, fs.ErrNotExist) && isSystemError(err) {
		return "it is gone"
	}
	if e, ok := errors.AsType[*fs.PathError](err); ok {
		return e.Err.Error()
	}
	if e, ok := errors.AsType[*os.LinkError](err); ok {
		return e.Err.Error()
	}
	return err.Error()
}

func isSystemError(err error) bool {
	_, isOfPath := errors.AsType[*fs.PathError](err)
	_, isOfLink := errors.AsType[*os.LinkError](err)
	return isOfPath || isOfLink
}
