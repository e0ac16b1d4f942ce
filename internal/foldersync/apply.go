package foldersync

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"github.com/floe-storage/floe/node/client"
)

const (
	writesAtOnce = 8
	// maxFailures is after how many files in a row the network counts as away.
	maxFailures = 2 * writesAtOnce
)

// errTaken says that a name is there although the pass has not seen it.
var errTaken = errors.New("something else has that name now, or a name that this file system does not keep apart from it")

// folderChange carries out the operations of a plan in the folder.
type folderChange struct {
	*pass

	staged map[*node]string // where the files of moves wait, by their sources
	failed map[string]bool  // paths at and below which nothing more is done
	bin    string           // the folder for files that it discards; "": none yet

	opening sync.Mutex      // guards opened
	opened  map[string]bool // folders whose names or metadata change; true: they get the bucket's metadata
	naming  sync.Mutex      // held while a file gets a new name
}

// changeFolder carries out the operations of a plan in the folder. One that fails leaves its path out.
func (s *pass) changeFolder(ctx context.Context, p *plan) error {
	c := &folderChange{pass: s, staged: map[*node]string{}, failed: map[string]bool{}, opened: map[string]bool{}}
	var writes []*operation
	for i := range p.operations {
		if op := &p.operations[i]; op.action == Move {
			c.stage(ctx, op)
		}
	}
	for i := range p.operations {
		switch op := &p.operations[i]; {
		case op.action >= Store || ctx.Err() != nil || c.isBlocked(op):
		case op.action == Write || op.action == Move:
			writes = append(writes, op)
		default:
			c.finish(op, c.applyOne(ctx, op))
		}
	}
	err := c.writeAll(ctx, writes)
	if err == nil && len(s.report.LeftOut) == 0 && p.direction != Up {
		c.removeParts()
	}
	c.closeFolders()
	return err
}

// isBlocked reports whether an operation depends on one that has failed.
func (c *folderChange) isBlocked(op *operation) bool {
	for path := op.node.path; path != ""; path = parentOf(path) {
		if c.failed[path] {
			return true
		}
	}
	return false
}

// finish counts an operation, or reports why it has failed.
func (c *folderChange) finish(op *operation, err error) {
	if err != nil {
		c.leaveOut(op.node.path, err)
		c.failed[op.node.path] = op.action != SetMetadata
		return
	}
	c.count(op)
}

func (c *folderChange) applyOne(ctx context.Context, op *operation) error {
	n := op.node
	if op.action == SetMetadata && n.local.kind == folder {
		c.opened[n.path] = true
		return nil
	}
	if !isNameAllowed(n.path) {
		return errors.New("this system does not allow the name")
	}
	c.openFolder(parentOf(n.path))
	switch op.action {
	case SetAside:
		return c.setAside(n)
	case MakeFolder:
		return c.makeFolder(n)
	default:
	}
	if err := c.requireUnchanged(ctx, n.path, &op.was); err != nil {
		return err
	}
	switch op.action {
	case Discard:
		return c.discard(n)
	case Remove:
		return c.remove(n)
	default:
		return c.setMetadata(n)
	}
}

// requireUnchanged returns an error unless the folder still has an item at a path.
func (c *folderChange) requireUnchanged(ctx context.Context, path string, seen *item) error {
	now, err := statItem(c.root, path)
	switch {
	case err != nil:
		return err
	case seen.kind == absent && now.kind != absent:
		return errTaken
	case seen.kind == file && now.isUntouchedSince(seen) && seen.isRacy && seen.isHashed():
		if now.hash, err = hashFile(ctx, c.root, path, func(int64) {}); err != nil {
			return err
		}
	case seen.kind == file && now.isUntouchedSince(seen):
		return nil
	}
	if !now.hasContentOf(seen) {
		return errChanged
	}
	return nil
}

// openFolder notes that the names in a folder are about to change, and lets its owner change them.
func (c *folderChange) openFolder(path string) {
	c.opening.Lock()
	defer c.opening.Unlock()
	if _, isOpen := c.opened[path]; !isOpen {
		c.opened[path] = false
	}
	const writable = 0o700
	n := c.nodes[path]
	if perm, isKnown := n.local.mode.Permissions(); isKnown && n.local.kind == folder && perm&writable != writable {
		_ = c.root.Chmod(nameOnDisk(path), perm|writable) // if that fails, so does the change
	}
}

func (c *folderChange) setAside(n *node) error {
	copied := conflictName(n.path, c.began, func(path string) bool {
		_, err := c.root.Lstat(nameOnDisk(path))
		return c.nodes[path] != nil || err == nil
	})
	if err := c.root.Rename(nameOnDisk(n.path), nameOnDisk(copied)); err != nil {
		return err
	}
	c.memory.forget(n.path)
	c.pair.watcher.forgetBelow(n.path)
	c.report.Conflicts, c.leavesWork = append(c.report.Conflicts, copied), c.pair.cfg.Direction == Both
	return nil
}

func (c *folderChange) discard(n *node) error {
	if err := c.makeBin(); err != nil {
		return err
	}
	kept := joinPath(c.bin, n.path)
	if err := c.root.MkdirAll(nameOnDisk(parentOf(kept)), 0o700); err != nil {
		return err
	}
	if err := c.root.Rename(nameOnDisk(n.path), nameOnDisk(kept)); err != nil {
		return err
	}
	c.memory.forget(n.path)
	c.report.Discarded = append(c.report.Discarded, kept)
	return nil
}

// makeBin makes a new folder in RemovedFolder, unless the change has one. An earlier one may have links.
func (c *folderChange) makeBin() error {
	c.openFolder("")
	_ = c.root.Mkdir(RemovedFolder, 0o700) // it may be there
	if found, err := statItem(c.root, RemovedFolder); found.kind != folder {
		return cmp.Or(err, errors.New(RemovedFolder+" is no folder, and cannot be made"))
	}
	for number := 1; c.bin == ""; number++ {
		bin := RemovedFolder + "/" + c.began.Format(nameTime)
		if number > 1 {
			bin += " " + strconv.Itoa(number)
		}
		switch err := c.root.Mkdir(nameOnDisk(bin), 0o700); {
		case err == nil:
			c.bin = bin
		case !errors.Is(err, fs.ErrExist):
			return err
		}
	}
	return nil
}

func (c *folderChange) remove(n *node) error {
	if n.local.kind == folder {
		for _, part := range c.parts {
			if parentOf(part) == n.path {
				_ = c.root.Remove(nameOnDisk(part)) // if that fails, the folder is not empty
			}
		}
	}
	err := c.root.Remove(nameOnDisk(n.path))
	if errors.Is(err, fs.ErrExist) { // something new is in the folder
		return errChanged
	}
	if err == nil {
		delete(c.opened, n.path)
		c.memory.forget(n.path)
		c.pair.watcher.forgetBelow(n.path)
	}
	return err
}

func (c *folderChange) makeFolder(n *node) error {
	perm := fs.FileMode(0o777)
	if known, isKnown := n.remote.mode.Permissions(); isKnown {
		perm = known | 0o700
	}
	err := c.root.Mkdir(nameOnDisk(n.path), perm)
	if errors.Is(err, fs.ErrExist) {
		return errTaken
	}
	if err == nil {
		c.opened[n.path] = true
	}
	return err
}

// setMetadata gives a file or link the time and the mode that it has in the bucket.
func (c *folderChange) setMetadata(n *node) error {
	if err := applyMetadata(c.root, n.path, &n.remote, &n.local); err != nil {
		return err
	}
	return c.noteWritten(n, n.local.hash)
}

// noteWritten remembers that the folder has got what the bucket has at a path, whose content has a hash.
func (c *folderChange) noteWritten(n *node, hash [32]byte) error {
	now, err := statItem(c.root, n.path)
	if err != nil {
		return err
	}
	if now.kind != n.remote.kind {
		return errChanged
	}
	// Whoever has written to it since has given it a new time, unless the one that it has got is as new.
	isOld := c.began.Sub(n.remote.modified.toTime()).Abs() > coarsestTick
	now.isMounted = n.local.isMounted
	now.hash, now.isRacy = hash, now.kind == file && (now.modified != n.remote.modified || now.size != n.remote.size || !isOld)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.memory.agree(n.path, base{now, n.remote})
	return nil
}

// stage takes the file of a move from its place, so that its folder can go. If that fails, the file is fetched instead.
func (c *folderChange) stage(ctx context.Context, op *operation) {
	from := op.from
	waiting := partName("", sha256.Sum256([]byte(from.path)))
	c.openFolder(parentOf(from.path))
	c.openFolder("")
	err := c.requireUnchanged(ctx, from.path, &from.local)
	if _, taken := c.root.Lstat(waiting); err == nil && taken != nil && c.root.Rename(nameOnDisk(from.path), waiting) == nil {
		c.staged[from], c.parts = waiting, append(c.parts, waiting)
	} else if err == nil {
		err = c.root.Remove(nameOnDisk(from.path))
	}
	if err != nil {
		c.leaveOut(from.path, err)
		return
	}
	c.memory.forget(from.path)
}

// writeAll writes files and links, several at a time. It returns an error if the network seems to be away.
func (c *folderChange) writeAll(ctx context.Context, writes []*operation) error {
	var done, failures atomic.Int64
	all := int64(0)
	for _, op := range writes {
		all += op.node.remote.size
	}
	group, writing := errgroup.WithContext(ctx)
	group.SetLimit(cmp.Or(c.pair.cfg.WritesAtOnce, writesAtOnce))
	for _, op := range writes {
		if writing.Err() != nil {
			break
		}
		group.Go(func() error {
			err := c.write(writing, op, func(more int64) { c.pair.showProgress("read", done.Add(more), all) })
			switch {
			case err == nil:
				failures.Store(0)
				c.mu.Lock()
				defer c.mu.Unlock()
				c.count(op)
			case writing.Err() != nil, errors.Is(err, client.ErrUnavailable) && failures.Add(1) >= maxFailures:
				return err
			default:
				c.leaveOut(op.node.path, err)
			}
			return nil
		})
	}
	if err := group.Wait(); err != nil {
		return err
	}
	return ctx.Err()
}

// write gives the folder a file or link of the bucket. It replaces only what the pass has seen there.
func (c *folderChange) write(ctx context.Context, op *operation, told func(int64)) error {
	n := op.node
	if !isNameAllowed(n.path) {
		return errors.New("this system does not allow the name")
	}
	if err := c.requireUnchanged(ctx, n.path, &op.was); err != nil { // rather than fetch it in vain
		return err
	}
	c.openFolder(parentOf(n.path))
	v, _ := c.tree.Lookup(n.stored)
	v.Mode = n.remote.mode
	part := partName(n.path, n.remote.hash)
	if staged, ok := c.staged[op.from]; ok {
		_ = c.root.Rename(staged, nameOnDisk(part)) // otherwise it is fetched
	}
	d := download{root: c.root, remote: c.pair.remote, version: v, part: part, told: told}
	hash, err := d.fetch(ctx, &op.was)
	if err != nil {
		return err
	}
	if err := c.install(ctx, part, op); err != nil {
		return errors.Join(err, c.root.Remove(nameOnDisk(part)))
	}
	return c.noteWritten(n, hash)
}

// install gives a complete file its name.
func (c *folderChange) install(ctx context.Context, part string, op *operation) error {
	c.naming.Lock() // two names may be one for the file system
	defer c.naming.Unlock()
	if err := c.requireUnchanged(ctx, op.node.path, &op.was); err != nil {
		return err
	}
	return c.root.Rename(nameOnDisk(part), nameOnDisk(op.node.path))
}

// removeParts removes the incomplete files that no download has needed.
func (c *folderChange) removeParts() {
	for _, part := range c.parts {
		if _, err := c.root.Lstat(nameOnDisk(part)); err == nil && c.nodes[parentOf(part)] != nil {
			c.openFolder(parentOf(part))
			_ = c.root.Remove(nameOnDisk(part)) // the next run tries again
		}
	}
}

// closeFolders gives the folders that have changed their times and modes, the deepest first, and brings their names to the
// disk.
func (c *folderChange) closeFolders() {
	for _, path := range slices.Backward(slices.Sorted(maps.Keys(c.opened))) {
		c.pair.watcher.forget(path)
		if err := c.closeFolder(c.nodes[path], c.opened[path]); err != nil && !errors.Is(err, os.ErrNotExist) {
			c.leaveOut(path, err)
		}
	}
}

func (c *folderChange) closeFolder(n *node, takesRemote bool) error {
	now, err := statItem(c.root, n.path)
	if err != nil || now.kind != folder {
		return err
	}
	if err := syncFolder(c.root, n.path); err != nil {
		for _, child := range n.children { // a file that a power cut takes back would count as removed
			c.memory.forget(child.path)
		}
		return err
	}
	wanted := n.local
	if takesRemote {
		wanted = n.remote
	} else if n.remote.kind != folder || n.remote.isImplied && c.pair.cfg.Direction == Down {
		wanted.modified = now.modified
	}
	if n.path == "" && !c.isNew { // the user's own folder is opened to nobody else
		wanted.mode &^= 0o077 &^ now.mode
	}
	if !wanted.isImplied && wanted.kind == folder {
		err := applyMetadata(c.root, n.path, &wanted, &now)
		if isForeign := errors.Is(err, fs.ErrPermission); err != nil && !isForeign { // only its owner may
			return err
		}
	}
	if !takesRemote {
		return nil
	}
	return c.noteWritten(n, [32]byte{})
}
