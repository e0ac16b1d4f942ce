package foldersync

import (
	"context"
	"io"
	"io/fs"
	"mime"
	"os"
	"path"
	"runtime"
	"strings"
	"time"

	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/bucket/tree"
)

// UploadOf returns the upload of one file on this machine, to a path in a bucket.
func UploadOf(name, to string, info fs.FileInfo) bucket.Upload {
	local := localItem(info, time.Now())
	return bucket.Upload{Entry: fileEntry(to, &local), Open: func() (io.ReadCloser, error) { return os.Open(name) }}
}

func fileEntry(to string, local *item) tree.Entry {
	return tree.Entry{
		Path: to, Size: local.size, Modified: local.modified.toTime(), Executable: local.executable, Mode: local.mode,
		Type: mime.TypeByExtension(path.Ext(to)),
	}
}

// listUploads returns the changes of the bucket in a plan, and the operation of each.
func (s *pass) listUploads(p *plan) (uploads []bucket.Upload, ops []*operation) {
	for i := range p.operations {
		op := &p.operations[i]
		if op.action != Store && op.action != Unstore {
			continue
		}
		u, err := s.uploadFor(op)
		if err == nil {
			err = u.Check()
		}
		if err != nil {
			s.leaveOut(op.node.path, err)
			continue
		}
		if p.direction == Both && op.subject().kind != folder {
			u.If = func(now tree.Version, there bool) error {
				if found := remoteItem(&now.Entry); there != op.was.isLeaf() || there && !found.hasContentOf(&op.was) {
					return errOutrun
				}
				return nil
			}
		}
		uploads, ops = append(uploads, u), append(ops, op)
	}
	return uploads, ops
}

func (s *pass) uploadFor(op *operation) (u bucket.Upload, err error) {
	n, to := op.node, s.pathInBucket(op.node.path)
	if op.subject().kind == folder {
		to += "/"
	} else if op.was.isLeaf() {
		to = n.stored
	}
	switch {
	case op.action == Unstore:
		u.Entry = tree.Entry{Path: to, Kind: tree.Removed}
	case n.local.kind == folder:
		u.Entry = tree.Entry{Path: to, Kind: tree.Folder, Modified: n.local.modified.toTime(), Mode: n.local.mode}
	case n.local.kind == link:
		u.Entry = tree.Entry{Path: to, Kind: tree.Link, Modified: n.local.modified.toTime()}
		u.Target, err = s.root.Readlink(nameOnDisk(n.path))
	default:
		u.Entry = fileEntry(to, &n.local)
		u.Open = func() (io.ReadCloser, error) { return s.openWatched(n.path) }
	}
	if op.action == Store && n.local.kind == file && n.local.hasContentOf(&op.was) {
		old, _ := s.tree.Lookup(to)
		u.Hash, u.Hashed, u.Type, u.Properties = n.local.hash, true, old.Type, old.Properties
	}
	if runtime.GOOS == "windows" && op.action == Store { // it has no modes, and must not take them from the others
		u.Mode, u.Executable = op.was.mode, op.was.executable
	}
	return u, err
}

// openWatched opens a file whose reading counts as progress.
func (s *pass) openWatched(path string) (io.ReadCloser, error) {
	f, err := openFile(s.root, path)
	if err != nil {
		return nil, err
	}
	return struct {
		io.Reader
		io.Closer
	}{&watchedReader{f, func() error { return nil }, func(int64) { s.pair.showProgress("", 0, 0) }}, f}, nil
}

// changeBucket carries out the operations of a plan in the bucket.
func (s *pass) changeBucket(ctx context.Context, p *plan) error {
	if err := s.untangle(ctx, p); err != nil {
		return err
	}
	uploads, ops := s.listUploads(p)
	if len(uploads) == 0 {
		return nil
	}
	isSkipped := make([]bool, len(uploads))
	for i := range uploads {
		uploads[i].Skip = func(why error) {
			if !isSkipped[i] {
				isSkipped[i] = true
				s.leaveOut(ops[i].node.path, why)
			}
		}
	}
	r, err := s.pair.remote.Put(ctx, uploads, func(done, all int64) { s.pair.showProgress("store", done, all) })
	if r != nil {
		s.report.Cost, s.report.NewBytes = s.report.Cost+r.Cost, r.Bytes
	}
	now := s.pair.remote.Tree()
	for _, action := range []Action{Unstore, Store} { // a path that changes its kind has both
		for i, op := range ops {
			if op.action == action && !isSkipped[i] && (err == nil || hasEntry(now, &uploads[i].Entry)) {
				s.noteUploaded(op, &uploads[i].Entry, p.keepsFolders)
			}
		}
	}
	return err
}

// hasEntry reports whether a tree is at a path as an entry says.
func hasEntry(t *tree.Tree, x *tree.Entry) bool {
	lookUp := t.Lookup
	if strings.HasSuffix(x.Path, "/") {
		lookUp = t.LookupFolder
	}
	v, ok := lookUp(x.Path)
	if !ok {
		return x.Kind == tree.Removed
	}
	found, wanted := remoteItem(&v.Entry), remoteItem(x)
	return found.hasContentOf(&wanted) && found.hasMetadataOf(&wanted)
}

// noteUploaded remembers an entry that the bucket has got.
func (s *pass) noteUploaded(op *operation, x *tree.Entry, keepsModes bool) {
	s.count(op)
	if op.action == Unstore {
		if op.was != op.node.hidden {
			s.memory.forget(op.node.path)
		}
		return
	}
	b := base{op.node.local, remoteItem(x)}
	if b.local.size != b.remote.size { // it has changed since the scan
		b.local.isRacy = true
	}
	b.local.hash, b.local.size = b.remote.hash, b.remote.size
	if !keepsModes {
		b.remote.mode = 0
	}
	s.memory.agree(op.node.path, b)
}

// untangle gives the files of the bucket that have the names of folders the names of conflict copies.
func (s *pass) untangle(ctx context.Context, p *plan) error {
	for _, op := range p.operations {
		if op.action != Untangle {
			continue
		}
		copied := conflictName(op.node.path, s.began, func(path string) bool { return s.nodes[path] != nil })
		to := s.pathInBucket(copied)
		if _, err := tree.CleanPath(to); err != nil {
			s.leaveOut(op.node.path, err)
			continue
		}
		r, err := s.pair.remote.Move(ctx, map[string]string{op.node.stored: to})
		if _, isThere := s.pair.remote.Tree().Lookup(op.node.stored); err != nil && !isThere {
			return errOutrun
		}
		if err != nil {
			return err
		}
		s.report.Conflicts, s.report.Cost, s.leavesWork = append(s.report.Conflicts, copied), s.report.Cost+r.Cost, true
	}
	return nil
}
