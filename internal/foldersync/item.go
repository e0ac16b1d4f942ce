package foldersync

import (
	"crypto/sha256"
	"io/fs"
	"runtime"
	"strings"
	"time"

	"github.com/floe-storage/floe/node/bucket/tree"
)

type itemKind uint8

const (
	absent itemKind = iota
	file
	link
	folder
	unknown // it could not be looked at, or a bucket cannot have it
)

// instant is a time that can be compared with ==.
type instant struct {
	seconds     int64
	nanoseconds int32
}

func instantOf(t time.Time) instant { return instant{t.Unix(), int32(t.Nanosecond())} }

func (i instant) toTime() time.Time { return time.Unix(i.seconds, int64(i.nanoseconds)) }

// item is what one side has at a path.
type item struct {
	kind       itemKind
	executable bool
	isImplied  bool // a folder of the bucket that has no entry, and so neither time nor mode
	isRacy     bool // it has changed so lately that another change might leave the same stamp
	isMounted  bool // a folder on this machine that is on another file system than the one above it
	mode       tree.Mode
	size       int64
	modified   instant
	hash       [32]byte // of a file's content or a link's target; zero: not computed
	stamp      stamp    // in the folder
}

// stamp changes whenever a file does, even if its size and time stay.
type stamp struct {
	changed int64 // ns since 1970
	inode   uint64
}

func (i *item) isLeaf() bool { return i.kind == file || i.kind == link }

func (i *item) isHashed() bool { return i.hash != [32]byte{} }

// hasContentOf reports whether two items are known to be the same, apart from time and mode.
func (i *item) hasContentOf(o *item) bool {
	return i.kind == o.kind && (!i.isLeaf() || i.isHashed() && i.hash == o.hash)
}

// hasModeOf reports whether two items have the same mode, as far as both have one.
func (i *item) hasModeOf(o *item) bool {
	return i.executable == o.executable && (i.mode == 0 || o.mode == 0 || i.mode == o.mode)
}

// hasMetadataOf reports whether two items have the same time and mode.
func (i *item) hasMetadataOf(o *item) bool {
	return i.isImplied == o.isImplied && i.modified == o.modified && i.hasModeOf(o)
}

// isUntouchedSince reports whether a file of the folder is the one that was seen before, by what the system says about it.
func (i *item) isUntouchedSince(seen *item) bool {
	return i.kind == seen.kind && i.size == seen.size && i.modified == seen.modified && i.stamp == seen.stamp
}

// localItem returns the item for what the system says about a name at a time. The hash is not computed.
func localItem(info fs.FileInfo, now time.Time) item {
	i := item{kind: unknown, modified: instantOf(info.ModTime())}
	switch mode := info.Mode(); {
	case mode.IsRegular():
		i.kind, i.size, i.executable, i.stamp = file, info.Size(), mode&0o100 != 0, stampOf(info)
		i.isRacy = isRacy(info, i.stamp, now)
	case mode.IsDir():
		i.kind = folder
	case mode&fs.ModeSymlink != 0:
		i.kind = link
	}
	if i.kind != link && runtime.GOOS != "windows" {
		i.mode = tree.ModeOf(info.Mode())
	}
	return i
}

// coarsestTick is how exact the times of the worst file systems are.
const coarsestTick = 2 * time.Second

// isRacy reports whether the clock of a file system may not have ticked since a file last changed.
func isRacy(info fs.FileInfo, s stamp, now time.Time) bool {
	changed, tick := time.Unix(0, s.changed), 20*time.Millisecond
	if s.changed == 0 {
		changed = info.ModTime()
	}
	if changed.Nanosecond()%int(10*time.Millisecond) == 0 { // a coarse one, such as FAT's
		tick = coarsestTick
	}
	return now.Sub(changed).Abs() < tick
}

func hashOfTarget(target string) [32]byte { return sha256.Sum256([]byte(target)) }

// remoteItem returns the item for an entry of the bucket.
func remoteItem(x *tree.Entry) item {
	switch x.Kind {
	case tree.File:
		return item{kind: file, size: x.Size, modified: instantOf(x.Modified), mode: x.Mode, executable: x.Executable, hash: x.Hash}
	case tree.Link:
		return item{kind: link, modified: instantOf(x.Modified), hash: hashOfTarget(x.Target)}
	case tree.Folder:
		return item{kind: folder, modified: instantOf(x.Modified), mode: x.Mode}
	default:
		return item{}
	}
}

// base is the two items of a path when it was last in step. They differ if a side cannot keep all that the other has.
type base struct{ local, remote item }

// node is a path in the three trees.
type node struct {
	path          string // from the top of the pair, which is ""
	stored        string // the whole path of remote in the bucket, if that is a file or link
	local, remote item
	base          base
	children      []*node

	holdsOthers bool // the folder on this machine has something that is left out
	isSaved     bool // some version in the bucket has the content of local
	// hidden says that the bucket has both a file and a folder here. It is the one that remote does not show.
	hidden item
}

// nodes are the paths of a pair. Each one's folder is among them.
type nodes map[string]*node

// at returns the node of a path, and makes it if there is none.
func (all nodes) at(path string) *node {
	n := all[path]
	if n != nil {
		return n
	}
	n = &node{path: path}
	all[path] = n
	if path != "" {
		parent := all.at(parentOf(path))
		parent.children = append(parent.children, n)
	}
	return n
}

func parentOf(path string) string { return path[:max(strings.LastIndexByte(path, '/'), 0)] }

func nameOf(path string) string { return path[strings.LastIndexByte(path, '/')+1:] }

func joinPath(folder, name string) string {
	if folder == "" || name == "" {
		return folder + name
	}
	return folder + "/" + name
}
