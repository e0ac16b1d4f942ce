package tree

import (
	"bytes"
	"cmp"
	"iter"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/google/btree"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/shard"
)

// Record is the changes that one blob of a bucket holds.
type Record struct {
	Blob    shard.BlobID // zero in a checkpoint
	Object  committee.ObjectID
	Height  uint64 // of the block that certified it
	Encoded uint64 // bytes of storage that the blob takes
	Changes Changes
	Number  uint64 // orders the records of one height; 0 if the ledger did not count them yet
}

// compareOrder orders records from the oldest to the latest.
func (r *Record) compareOrder(o *Record) int {
	return cmp.Or(
		cmp.Compare(r.Height, o.Height), cmp.Compare(r.Number, o.Number),
		cmp.Compare(r.Changes.Sequence, o.Changes.Sequence), bytes.Compare(r.Blob[:], o.Blob[:]),
	)
}

// Version is an entry together with the record that holds it. Its Content always has a blob ID.
type Version struct {
	Entry

	Written  time.Time // by the clock of the writer
	Height   uint64    // at which it was first certified
	Writer   [32]byte  // see Changes
	Sequence uint64    // see Changes
	Note     *Entry    // the latest entry of the kind Note about the version; nil: none. Do not modify it.
}

// history is a version of a path, and those before it. Trees share it, so it never changes.
type history struct {
	entry   *Entry
	record  *Record
	earlier *history // nil: there are none
	note    *history // see Version
}

func (h *history) version() Version {
	c := &h.record.Changes
	v := Version{Entry: *h.entry, Written: c.Time, Height: h.record.Height, Writer: c.Writer, Sequence: c.Sequence}
	v.Content = h.location()
	if h.note != nil {
		v.Note = h.note.entry
	}
	return v
}

func (h *history) location() Location {
	at := h.entry.Content
	if h.entry.Kind == File && at.Blob == (shard.BlobID{}) {
		at.Blob = h.record.Blob
	}
	return at
}

type pathItem struct {
	path   string
	latest *history
}

type pathIndex = btree.BTreeG[pathItem]

// storedContent is a content that present or earlier files have.
type storedContent struct {
	hash     [32]byte
	file     *history  // the latest that has it
	present  int       // files that have it now
	versions int       // present and earlier files that have it
	replaced time.Time // when a file that had it was last replaced
}

// recordList is a record and those before it.
type recordList struct {
	record  *Record
	earlier *recordList
}

// Usage says how much a tree has.
type Usage struct {
	Files    int64 // bytes of the present files
	Present  int64 // bytes of their contents, each counted once
	Earlier  int64 // bytes of the contents that only earlier versions have
	Versions int   // present and earlier ones, and removals
	// FirstReplaced is when the oldest earlier version was replaced or removed; zero: there is none.
	FirstReplaced time.Time
	// Dropped is the bytes of the contents that only dropped versions have, and FirstDropped is when the first version was
	// dropped. Both count since the checkpoint.
	Dropped      int64
	FirstDropped time.Time
}

// Tree is the files of a bucket, with their earlier versions.
type Tree struct {
	all      *pathIndex // every path that has a version
	present  *pathIndex // the paths that have a file or a link now
	folders  *pathIndex // the paths that have a Folder now
	contents *btree.BTreeG[storedContent]
	blobs    *btree.BTreeG[shard.BlobID] // of the records
	records  *recordList
	dropped  *history // the files of all paths that were dropped since the checkpoint
	sequence uint64   // the highest so far
	cleaned  uint64   // as the checkpoint says
	lastDrop uint64   // the height at which a version was last dropped, since the checkpoint
	usage    Usage

	fromCheckpoint bool
	cloning        sync.Mutex // held while the indexes are cloned
}

func emptyTree(fromCheckpoint bool) *Tree {
	const degree = 16
	byPath := func(a, b pathItem) bool { return a.path < b.path }
	return &Tree{
		all: btree.NewG(degree, byPath), present: btree.NewG(degree, byPath), folders: btree.NewG(degree, byPath),
		contents:       btree.NewG(degree, func(a, b storedContent) bool { return bytes.Compare(a.hash[:], b.hash[:]) < 0 }),
		blobs:          btree.NewG(degree, func(a, b shard.BlobID) bool { return bytes.Compare(a[:], b[:]) < 0 }),
		fromCheckpoint: fromCheckpoint,
	}
}

// New builds the tree from records in any order. It keeps the slice and sorts it.
func New(records []Record) *Tree { return emptyTree(false).apply(sortRecords(records)) }

// With returns the tree after more records, which must all be later than those that it has. That takes time for the new
// entries only. With keeps the slice and sorts it.
func (t *Tree) With(records []Record) *Tree {
	if len(records) == 0 {
		return t
	}
	t.cloning.Lock()
	next := &Tree{
		all: t.all.Clone(), present: t.present.Clone(), folders: t.folders.Clone(), contents: t.contents.Clone(), blobs: t.blobs.Clone(),
		dropped: t.dropped, lastDrop: t.lastDrop,
		records: t.records, sequence: t.sequence, cleaned: t.cleaned, usage: t.usage, fromCheckpoint: t.fromCheckpoint,
	}
	t.cloning.Unlock()
	return next.apply(sortRecords(records))
}

func sortRecords(records []Record) []*Record {
	slices.SortFunc(records, func(x, y Record) int { return x.compareOrder(&y) })
	sorted := make([]*Record, len(records))
	for i := range records {
		sorted[i] = &records[i]
	}
	return sorted
}

// apply adds records to a tree that nobody else has yet.
func (t *Tree) apply(records []*Record) *Tree {
	for _, r := range records {
		t.records, t.sequence = &recordList{r, t.records}, max(t.sequence, r.Changes.Sequence)
		t.blobs.ReplaceOrInsert(r.Blob)
		for i := range r.Changes.Entries {
			t.addVersion(&history{entry: &r.Changes.Entries[i], record: r})
		}
	}
	return t
}

func (t *Tree) addVersion(h *history) {
	if h.entry.IsAmendment() {
		t.amend(h)
		return
	}
	item, written := pathItem{h.entry.Path, h}, h.record.Changes.Time
	t.usage.Versions++
	t.countContent(h, +1, written)
	if old, replaces := t.all.ReplaceOrInsert(item); replaces {
		h.earlier = old.latest
		t.countContent(old.latest, -1, written)
		if t.usage.FirstReplaced.IsZero() || written.Before(t.usage.FirstReplaced) {
			t.usage.FirstReplaced = written
		}
	}
	index := t.present
	if h.entry.isOfFolder() {
		index = t.folders
	}
	if h.entry.Kind == Removed {
		index.Delete(item)
	} else {
		index.ReplaceOrInsert(item)
	}
}

// countContent counts a version that begins (+1) or is replaced (-1) at a time.
func (t *Tree) countContent(h *history, change int, at time.Time) {
	if h.entry.Kind != File {
		return
	}
	c, known := t.contents.Get(storedContent{hash: h.entry.Hash})
	if known {
		*t.bytesLike(c) -= c.file.entry.Size
	}
	if change > 0 {
		c.hash, c.file, c.versions = h.entry.Hash, h, c.versions+1
	} else {
		c.replaced = at
	}
	c.present += change
	*t.bytesLike(c) += c.file.entry.Size
	t.usage.Files += int64(change) * h.entry.Size
	t.contents.ReplaceOrInsert(c)
}

// bytesLike returns the sum in which a content counts.
func (t *Tree) bytesLike(c storedContent) *int64 {
	if c.present > 0 {
		return &t.usage.Present
	}
	return &t.usage.Earlier
}

// sortedRecords returns all records, the latest last.
func (t *Tree) sortedRecords() (all []*Record) {
	for l := t.records; l != nil; l = l.earlier {
		all = append(all, l.record)
	}
	slices.Reverse(all)
	return all
}

// histories yields the latest version of each path that has one, in order.
func (t *Tree) histories() iter.Seq[*history] {
	return func(yield func(*history) bool) {
		t.all.Ascend(func(item pathItem) bool { return yield(item.latest) })
	}
}

// firstFrom returns the first present file or link whose path does not sort before a text, or nil.
func (t *Tree) firstFrom(text string) (first *history) {
	t.present.AscendGreaterOrEqual(pathItem{path: text}, func(item pathItem) bool {
		first = item.latest
		return false
	})
	return first
}

// Len returns the number of files and links.
func (t *Tree) Len() int { return t.present.Len() }

// Usage returns how much the tree has.
func (t *Tree) Usage() Usage { return t.usage }

// Sequence returns the sequence for the next changes.
func (t *Tree) Sequence() uint64 { return t.sequence + 1 }

// latestIn returns the latest version that answers to a path, or nil.
func latestIn(index *pathIndex, path string) *history {
	if item, ok := index.Get(pathItem{path: path}); ok {
		return item.latest
	}
	if item, ok := index.Get(pathItem{path: Normalize(path)}); ok && item.latest.entry.Normalized {
		return item.latest
	}
	return nil
}

// Lookup returns the file or link at a path. It returns false if there is none. The result has another form of the path if
// it is [Entry.Normalized].
func (t *Tree) Lookup(path string) (Version, bool) {
	h := latestIn(t.present, path)
	if h == nil {
		return Version{}, false
	}
	return h.version(), true
}

// WithPrefix yields the files and links whose paths start with a prefix, in order.
func (t *Tree) WithPrefix(prefix string) iter.Seq[Version] { return versionsIn(t.present, prefix) }

func versionsIn(index *pathIndex, prefix string) iter.Seq[Version] {
	return func(yield func(Version) bool) {
		index.AscendGreaterOrEqual(pathItem{path: prefix}, func(item pathItem) bool {
			return strings.HasPrefix(item.path, prefix) && yield(item.latest.version())
		})
	}
}

// Versions returns all versions of a path that can still be read, the latest first. Do not modify them.
func (t *Tree) Versions(path string) (versions []Version) {
	for h := cmp.Or(latestIn(t.present, path), latestIn(t.all, path)); h != nil; h = h.earlier {
		if versions == nil || t.hasContent(h) {
			versions = append(versions, h.version())
		}
	}
	return versions
}

// hasContent reports whether a version's content is still there. Without checkpoints, an entry can outlive it.
func (t *Tree) hasContent(h *history) bool {
	return h.entry.Kind != File || t.fromCheckpoint || t.blobs.Has(h.location().Blob)
}

// Stored returns a present or earlier file with a content, so that the same bytes need not be stored again. It
// returns false if the bucket does not have the content.
func (t *Tree) Stored(hash [32]byte, size int64) (Version, bool) {
	return t.StoredSince(hash, size, time.Time{})
}

// StoredSince is like [Tree.Stored], but leaves out files that were removed or replaced before a time.
func (t *Tree) StoredSince(hash [32]byte, size int64, since time.Time) (Version, bool) {
	c, ok := t.contents.Get(storedContent{hash: hash})
	if !ok || c.present == 0 && c.replaced.Before(since) || !t.hasContent(c.file) {
		return Version{}, false
	}
	return c.file.version(), c.file.entry.Size == size
}
