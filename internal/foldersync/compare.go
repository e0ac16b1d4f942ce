package foldersync

import (
	"context"
	"crypto/sha256"
	"errors"
	"io"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"
	"golang.org/x/text/unicode/norm"

	"github.com/floe-storage/floe/internal/ignore"
	"github.com/floe-storage/floe/node/bucket/tree"
)

const (
	// hashesAtOnce is how many files are hashed concurrently.
	hashesAtOnce = 4
	// writableByOthers are the permissions that another account's bucket cannot give to anything on this machine.
	writableByOthers = 0o022
)

// patternsIn returns the patterns for what is in a folder, which only the bucket may have.
func (s *pass) patternsIn(folder string) ignore.Rules {
	rules, ok := s.patterns[folder]
	if !ok && folder == "" {
		return s.pair.patterns
	}
	if !ok {
		rules = s.patternsIn(parentOf(folder)).Enter(folder)
		s.patterns[folder] = rules
	}
	return rules
}

// skipsFile reports whether a file or link of the bucket or the memory is none of the pair's.
func (s *pass) skipsFile(path string) bool {
	return isPart(nameOf(path)) || s.isInOwnFolder(path) || s.patternsIn(parentOf(path)).SkipsFile(path)
}

func (s *pass) isInOwnFolder(path string) bool {
	isIn := func(folder string) bool {
		return strings.HasPrefix(path, folder) && (path == folder || path[len(folder)] == '/')
	}
	return isIn(RemovedFolder) || slices.ContainsFunc(s.ownPaths, isIn)
}

// addBases adds what was last in step to the nodes. It forgets what is left out now.
func (s *pass) addBases() {
	for path, b := range s.memory.bases {
		isSkipped := b.local.kind == folder && s.patternsIn(path).SkipsFolder() || b.local.kind != folder && s.skipsFile(path)
		if isSkipped && s.nodes[path] == nil {
			s.memory.forget(path)
			continue
		}
		s.nodes.at(path).base = b
	}
}

// addBucket adds what the bucket has to the nodes.
func (s *pass) addBucket() {
	prefix := strings.TrimPrefix(s.pair.cfg.Prefix+"/", "/")
	spelling := s.listSpellings()
	var leaves []*node
	heights := map[*node]uint64{} // of the newest entry in each folder
	imply := func(path string, height uint64) {
		for n := s.nodes.at(path); heights[n] <= height; n = s.nodes[parentOf(n.path)] {
			heights[n] = height + 1
			if n.remote.kind == absent {
				n.remote = item{kind: folder, isImplied: true}
			}
		}
	}
	imply("", 0)
	for v := range s.tree.Folders(prefix) {
		if path := strings.TrimSuffix(v.Path[len(prefix):], "/"); !s.isInOwnFolder(path) && !s.patternsIn(path).SkipsFolder() {
			imply(path, v.Height)
		}
	}
	for v := range s.tree.WithPrefix(prefix) {
		path := v.Path[len(prefix):]
		if v.Normalized {
			path = s.respell(path, spelling)
		}
		if !s.skipsFile(path) {
			imply(parentOf(path), v.Height)
			n := s.nodes.at(path)
			n.stored, leaves = v.Path, append(leaves, n)
		}
	}
	for n := range heights {
		if v, ok := s.tree.LookupFolder(s.pathInBucket(n.path) + "/"); ok {
			n.remote = remoteItem(&v.Entry)
		}
	}
	for _, n := range leaves {
		v, _ := s.tree.Lookup(n.stored)
		s.addLeaf(n, &v, heights[n])
	}
	for path, scanned := range s.skipped {
		if n := s.nodes[path]; n != nil {
			n.local, n.holdsOthers = scanned.item, scanned.holdsOthers
		}
	}
	if !s.pair.remote.Own() {
		for _, n := range s.nodes {
			n.remote.mode &^= writableByOthers
		}
	}
}

// addLeaf gives a node a file or link of the bucket. If the bucket also has a folder there, whose entries are older than a
// height, a run from the bucket sees only the newer one.
func (s *pass) addLeaf(n *node, v *tree.Version, folderHeight uint64) {
	n.showLeaf(remoteItem(&v.Entry), s.pair.cfg.Direction == Down && v.Height >= folderHeight)
	if n.hidden.kind != absent && s.pair.cfg.Direction == Down {
		s.leaveOut(n.path, errors.New("the bucket has a file and a folder of that name, and only the newer one is written"))
	}
}

// showLeaf makes a file or link the remote item. If that is a folder so far, one of the two is hidden.
func (n *node) showLeaf(leaf item, hidesFolder bool) {
	switch {
	case n.remote.kind != folder:
		n.remote = leaf
	case hidesFolder:
		n.remote, n.hidden = leaf, n.remote
		hideBelow(n)
	default:
		n.hidden = leaf
	}
}

func hideBelow(n *node) {
	for _, child := range n.children {
		child.remote, child.stored = item{}, ""
		hideBelow(child)
	}
}

// listSpellings returns the paths on this machine whose accents are not in the normal form, by that form. It leaves out those
// that the bucket could not keep apart from another one.
func (s *pass) listSpellings() map[string]string {
	var odd []string
	for path := range s.nodes {
		if !norm.NFC.IsNormalString(path) {
			odd = append(odd, path)
		}
	}
	slices.Sort(odd)
	spelling := map[string]string{}
	for _, path := range odd {
		n, normal := s.nodes[path], tree.Normalize(path)
		twin := s.nodes[normal]
		if other, ok := spelling[normal]; ok {
			twin = s.nodes[other]
		}
		if twin == nil || twin.local.kind == absent {
			spelling[normal] = path
		} else if whole := s.pathInBucket(path); n.local.isLeaf() && s.pair.remote.StoredPath(whole) != whole {
			s.loseSight(n, errors.New("another file has that name, with its accents written in another way"))
		}
	}
	return spelling
}

// respell returns a normalized path of the bucket with its accents as this machine writes them.
func (s *pass) respell(path string, spelling map[string]string) string {
	if path == "" || len(spelling) == 0 {
		return path
	}
	if other, ok := spelling[path]; ok {
		return other
	}
	if n := s.nodes[path]; n != nil && n.local.kind != absent {
		return path
	}
	return joinPath(s.respell(parentOf(path), spelling), nameOf(path))
}

// hashFiles finds out the contents of the files on this machine that the plan depends on. It reads only those that have
// changed since they were in step, unless all are to be compared.
func (s *pass) hashFiles(ctx context.Context) error {
	var unsure []*node
	leaving := map[int64]bool{} // sizes of files that may have been moved
	for _, n := range s.nodes {
		if n.remote.kind == file && n.local.kind == absent && n.base.local.kind == file {
			leaving[n.remote.size] = true
		}
	}
	all := int64(0)
	for _, n := range s.nodes {
		isAsBefore := n.local.isUntouchedSince(&n.base.local) && !n.base.local.isRacy && !s.pair.cfg.Checksum
		switch {
		case n.local.kind != file:
		case isAsBefore:
			n.local.hash = n.base.local.hash
		case s.needsHash(n) || leaving[n.local.size] && s.pair.cfg.Direction == Both:
			unsure, all = append(unsure, n), all+n.local.size
		}
	}
	var done atomic.Int64
	var group errgroup.Group
	group.SetLimit(hashesAtOnce)
	for _, n := range unsure {
		group.Go(func() (err error) {
			n.local.hash, err = hashFile(ctx, s.root, n.path, func(more int64) { s.pair.showProgress("compare", done.Add(more), all) })
			if err != nil && ctx.Err() == nil {
				s.loseSight(n, err)
			}
			return ctx.Err()
		})
	}
	return group.Wait()
}

// needsHash reports whether the size of a file on this machine does not say enough.
func (s *pass) needsHash(n *node) bool {
	hasSameSize := func(i *item) bool { return i.kind == file && i.size == n.local.size }
	switch s.pair.cfg.Direction {
	case Up:
		return hasSameSize(&n.remote)
	case Down:
		return n.remote.kind != absent || s.pair.cfg.Delete || s.isReplaced(parentOf(n.path))
	default:
		return hasSameSize(&n.remote) || hasSameSize(&n.base.local)
	}
}

// isReplaced reports whether the bucket has a file or link in the place of a folder, or of one above it.
func (s *pass) isReplaced(path string) bool {
	return path != "" && (s.nodes[path].remote.isLeaf() || s.isReplaced(parentOf(path)))
}

// markSaved notes which files and links on this machine some version in the bucket has.
func (s *pass) markSaved() {
	now := s.pair.remote.Tree()
	for _, n := range s.nodes {
		switch {
		case !n.local.isHashed() || n.local.hasContentOf(&n.remote):
		case n.local.kind == file:
			_, n.isSaved = now.Stored(n.local.hash, n.local.size)
		default:
			isSame := func(v tree.Version) bool { return v.Kind == tree.Link && hashOfTarget(v.Target) == n.local.hash }
			n.isSaved = slices.ContainsFunc(now.Versions(s.pathInBucket(n.path)), isSame)
		}
	}
}

// openFile opens a file for reading. It does not wait if the file has become a pipe.
func openFile(root *os.Root, path string) (*os.File, error) {
	f, err := root.OpenFile(nameOnDisk(path), os.O_RDONLY|openWithoutWaiting, 0)
	if err != nil {
		return nil, err
	}
	if info, err := f.Stat(); err != nil || !info.Mode().IsRegular() {
		return nil, errors.Join(errChanged, f.Close())
	}
	return f, nil
}

// hashFile returns the SHA-256 of a file. It calls told with the bytes that it has read since.
func hashFile(ctx context.Context, root *os.Root, path string, told func(int64)) (hash [32]byte, err error) {
	f, err := openFile(root, path)
	if err != nil {
		return hash, err
	}
	defer f.Close() //nolint:errcheck // read only
	sum := sha256.New()
	_, err = io.Copy(sum, &watchedReader{f, ctx.Err, told})
	return [32]byte(sum.Sum(nil)), err
}

// watchedReader says how much it reads, and stops at an error of stopped.
type watchedReader struct {
	from    io.Reader
	stopped func() error
	told    func(int64)
}

// Read implements [io.Reader].
func (r *watchedReader) Read(b []byte) (int, error) {
	if err := r.stopped(); err != nil {
		return 0, err
	}
	n, err := r.from.Read(b)
	r.told(int64(n))
	return n, err
}

// statItem returns what a folder has at a path now.
func statItem(root *os.Root, path string) (item, error) {
	info, err := root.Lstat(nameOnDisk(path))
	if errors.Is(err, os.ErrNotExist) {
		return item{}, nil
	}
	if err != nil {
		return item{kind: unknown}, err
	}
	i := localItem(info, time.Now())
	if i.kind != link {
		return i, nil
	}
	target, err := root.Readlink(nameOnDisk(path))
	i.hash = hashOfTarget(target)
	return i, err
}
