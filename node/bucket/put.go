package bucket

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/floe-storage/floe/node/bucket/tree"
	"github.com/floe-storage/floe/shard"
)

// ErrChanged says that a file changed while it was being stored. The bucket does not record such a file.
var ErrChanged = errors.New("the file changed while it was stored")

// Upload is a file or link to put into a bucket.
type Upload struct {
	// Entry has the path and the properties. [Bucket.Put] sets Content and, unless Hashed is true, Size and Hash.
	tree.Entry
	// Open returns the content of a file from its beginning. It is called twice: first to check whether the bucket
	// has the content already, then to store it.
	Open func() (io.ReadCloser, error)
	// Hashed says that the caller has set Size and Hash. Open is then called only to store the content.
	Hashed bool
	// Fixed says that the content cannot change, such as a file without a name. Then it is not compared with Hash again
	// while it is stored.
	Fixed bool
	// If is a condition; nil: none. It is called with the path's present version just before the upload; there is
	// false if there is none. If it returns an error, the whole call stores nothing.
	If func(now tree.Version, there bool) error

	pieces []uint64 // see pieceSums; nil if Hashed
}

// Result says what a change of a bucket has done.
type Result struct {
	Files  int    // recorded by the change
	Same   int    // already in the bucket, with the same content and properties
	Bytes  int64  // of new content
	Reused int64  // of content that was already there
	Cost   uint64 // in FROST
}

// pendingContent is content that the bucket does not have yet, with the entries that use it.
type pendingContent struct {
	hash    [32]byte
	size    int64
	open    func() (io.ReadCloser, error)
	pieces  []uint64 // see pieceSums; nil: not known
	fixed   bool     // see Upload
	entries []tree.Entry

	describedLater bool // another blob describes the files that use it
}

// reuseTime is how long the content of a removed or replaced file is used again. Another machine may be deleting older
// ones: see [Bucket.Clean].
const reuseTime = 12 * time.Hour

// Put puts files into the bucket and replaces those with the same paths. An upload of the kind [tree.Removed] removes
// the file at its path. Equal contents are stored once. Put reports through progress how many of all bytes are
// stored, from one goroutine at a time; progress may be nil.
func (b *Bucket) Put(ctx context.Context, uploads []Upload, progress func(done, all int64)) (*Result, error) {
	return b.putUploads(ctx, uploads, func(ctx context.Context, contents []*pendingContent, loose []tree.Entry) (uint64, error) {
		return b.storeChange(ctx, contents, loose, progress)
	})
}

// putUploads finds out what a bucket lacks, and calls store for it. store returns the cost.
func (b *Bucket) putUploads(ctx context.Context, uploads []Upload, store func(ctx context.Context, contents []*pendingContent, loose []tree.Entry) (uint64, error)) (*Result, error) {
	if err := checkUploads(uploads); err != nil {
		return nil, err
	}
	if err := hashUploads(ctx, uploads); err != nil {
		return nil, err
	}
	paths := make([]string, len(uploads))
	for i, u := range uploads {
		paths[i] = u.Path
	}
	release, err := b.claimPaths(ctx, paths)
	if err != nil {
		return nil, err
	}
	defer release()
	b.announceWrite()
	if err := b.checkConditions(ctx, uploads); err != nil {
		return nil, err
	}
	contents, loose, result := b.sortUploads(uploads)
	if result.Same > 0 && !b.Pool().ID.IsZero() { // another machine may have changed these files meanwhile
		if err := b.Refresh(ctx); err != nil {
			return nil, err
		}
		contents, loose, result = b.sortUploads(uploads)
	}
	if result.Files == 0 {
		return result, nil
	}
	result.Cost, err = store(ctx, contents, loose)
	return result, err
}

// checkConditions refreshes the bucket and calls the conditions of the uploads.
func (b *Bucket) checkConditions(ctx context.Context, uploads []Upload) error {
	if !slices.ContainsFunc(uploads, func(u Upload) bool { return u.If != nil }) {
		return nil
	}
	if err := b.Refresh(ctx); err != nil {
		return err
	}
	now := b.Tree()
	for _, u := range uploads {
		if u.If == nil {
			continue
		}
		if err := u.If(now.Lookup(u.Path)); err != nil {
			return err
		}
	}
	return nil
}

// sortUploads returns the contents that the bucket does not have, the largest first. It returns separately the
// entries that need no new content.
func (b *Bucket) sortUploads(uploads []Upload) (contents []*pendingContent, loose []tree.Entry, result *Result) {
	result = &Result{}
	fresh := map[[32]byte]*pendingContent{}
	now := b.Tree()
	for _, u := range uploads {
		if old, ok := now.Lookup(u.Path); ok && sameEntry(old.Entry, u.Entry) || !ok && u.Kind == tree.Removed {
			result.Same++
			continue
		}
		result.Files++
		if u.Kind != tree.File {
			loose = append(loose, u.Entry)
			continue
		}
		if there, ok := now.StoredSince(u.Hash, u.Size, time.Now().Add(-reuseTime)); ok {
			u.Content = there.Content
			result.Reused += u.Size
			loose = append(loose, u.Entry)
			continue
		}
		c := fresh[u.Hash]
		if c == nil {
			c = &pendingContent{hash: u.Hash, size: u.Size, open: u.Open, pieces: u.pieces, fixed: u.Hashed && u.Fixed}
			fresh[u.Hash] = c
			result.Bytes += u.Size
		} else {
			result.Reused += u.Size
		}
		c.entries = append(c.entries, u.Entry)
	}
	contents = slices.SortedFunc(maps.Values(fresh), func(x, y *pendingContent) int {
		return cmp.Or(cmp.Compare(y.size, x.size), cmp.Compare(x.entries[0].Path, y.entries[0].Path))
	})
	return contents, loose, result
}

// Delete removes files from the bucket. Their contents stay as earlier versions until [Bucket.Clean] deletes them.
// The error matches [fs.ErrNotExist] if a path has no file.
func (b *Bucket) Delete(ctx context.Context, paths ...string) (*Result, error) {
	release, err := b.claimPaths(ctx, paths)
	if err != nil {
		return nil, err
	}
	defer release()
	now := b.Tree()
	entries := make([]tree.Entry, 0, len(paths))
	for _, path := range paths {
		if _, ok := now.Lookup(path); !ok {
			return nil, notExist(path)
		}
		entries = append(entries, tree.Entry{Path: path, Kind: tree.Removed})
	}
	cost, err := b.storeChange(ctx, nil, entries, nil)
	return &Result{Files: len(paths), Cost: cost}, err
}

// Move gives files new paths and replaces any files there. It stores no content again.
func (b *Bucket) Move(ctx context.Context, paths map[string]string) (*Result, error) {
	entries := map[string]tree.Entry{}
	clean := make(map[string]string, len(paths))
	var both []string
	for from, to := range paths {
		to, err := tree.CleanPath(to)
		if err != nil {
			return nil, err
		}
		clean[from] = to
		entries[from] = tree.Entry{Path: from, Kind: tree.Removed}
		both = append(both, from, to)
	}
	release, err := b.claimPaths(ctx, both)
	if err != nil {
		return nil, err
	}
	defer release()
	now := b.Tree()
	for from, to := range clean {
		old, ok := now.Lookup(from)
		if !ok {
			return nil, notExist(from)
		}
		if e, ok := entries[to]; ok && e.Kind != tree.Removed {
			return nil, fmt.Errorf("two files would be called %q", to)
		}
		moved := old.Entry
		moved.Path = to
		entries[to] = moved
	}
	var all []tree.Entry
	for _, e := range entries {
		all = append(all, e)
	}
	cost, err := b.storeChange(ctx, nil, all, nil)
	return &Result{Files: len(paths), Cost: cost}, err
}

func checkUploads(uploads []Upload) error {
	var faults []error
	paths := map[string]bool{}
	for i := range uploads {
		u := &uploads[i]
		path, err := tree.CleanPath(u.Path)
		if err == nil {
			u.Path = path
			err = u.Check()
		}
		if err == nil && paths[path] {
			err = fmt.Errorf("two files are called %q; letters with accents may be written differently", path)
		}
		paths[path] = true
		if u.Modified.IsZero() { // the zero time does not fit into nanoseconds since 1970
			u.Modified = time.Unix(0, 0)
		}
		if err != nil {
			faults = append(faults, err)
		}
	}
	return errors.Join(faults...)
}

// hashesAtOnce is how many files are hashed concurrently.
const hashesAtOnce = 4

// hashUploads computes the sizes and hashes of the contents.
func hashUploads(ctx context.Context, uploads []Upload) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(hashesAtOnce)
	for i := range uploads {
		u := &uploads[i]
		if u.Content = (tree.Location{}); u.Kind != tree.File || u.Hashed {
			continue
		}
		group.Go(func() error {
			if err := ctx.Err(); err != nil {
				return err
			}
			in, err := u.Open()
			if err != nil {
				return err
			}
			defer in.Close() //nolint:errcheck // read only
			sum, pieces := sha256.New(), &pieceSums{}
			if u.Size, err = io.Copy(io.MultiWriter(sum, pieces), in); err != nil {
				return fmt.Errorf("read %s: %w", u.Path, err)
			}
			u.Hash, u.pieces = [32]byte(sum.Sum(nil)), pieces.all()
			return nil
		})
	}
	return group.Wait()
}

// sameEntry reports whether two entries of one path are equal, apart from the location of the content.
func sameEntry(a, b tree.Entry) bool {
	return a.Kind == b.Kind && a.Size == b.Size && a.Hash == b.Hash && a.Target == b.Target && a.Executable == b.Executable &&
		a.Type == b.Type && a.Modified.Equal(b.Modified) && slices.Equal(a.Properties, b.Properties)
}

// newChanges returns changes with these entries and the present time.
func newChanges(sequence uint64, entries []tree.Entry) *tree.Changes {
	return &tree.Changes{Sequence: sequence, Time: time.Now(), Entries: entries}
}

// withPatchLocation returns the entries with a patch of the blob that carries them as their content; "" stands for
// the whole blob.
func withPatchLocation(entries []tree.Entry, patch string) []tree.Entry {
	out := slices.Clone(entries)
	for i := range out {
		out[i].Content = tree.Location{Patch: patch}
	}
	return out
}

// withBlobLocation returns the entries with another blob as their content.
func withBlobLocation(entries []tree.Entry, blob shard.BlobID) []tree.Entry {
	out := slices.Clone(entries)
	for i := range out {
		out[i].Content = tree.Location{Blob: blob}
	}
	return out
}
