package bucket

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/floe-storage/floe/internal/heartbeat"
	"github.com/floe-storage/floe/node/bucket/tree"
	"github.com/floe-storage/floe/node/client"
)

// ErrChanged says that a file changed while it was being stored. The bucket does not record such a file.
var ErrChanged = errors.New("the file changed while it was stored")

// Upload is a file, link or folder to put into a bucket.
type Upload struct {
	// Entry has the path and the properties. [Bucket.Put] sets Content and, unless Hashed is true, Size and Hash.
	tree.Entry
	// Open returns the content of a file from its beginning. It is called at least twice: first to check whether the bucket
	// has the content already, then to store it.
	Open func() (io.ReadCloser, error)
	// Hashed says that the caller has set Size and Hash. Open is then called only to store the content.
	Hashed bool
	// Fixed says that the content cannot change, such as a file without a name. Then it is not compared with Hash again
	// while it is stored.
	Fixed bool
	// If is a condition; nil: none. It is called with the path's present version just before the upload; there is
	// false if there is none. If it returns an error then, the whole call stores nothing. It is called again whenever
	// another machine may have changed the path, and the file is stored only if it still holds. Before version 8 of the
	// ledger's rules, a change by another machine in the last moment goes unnoticed.
	If func(now tree.Version, there bool) error
	// After makes the upload a new version even if the path has the same one, or a removal even if it has no file, unless
	// that was written after this time. Zero: such an upload changes nothing.
	After time.Time
	// Skip lets [Bucket.Put] store the other files if this one cannot be read, or changes meanwhile. It is called with the
	// reason, and may be called for several files at a time. nil: the whole call fails.
	Skip func(why error)

	pieces    []uint64 // see pieceSums; nil if Hashed
	isSkipped bool
	isMoved   bool // it is written even if an equal file is there: another machine may be removing that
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
	skips   []func(error) // of the entries; see Upload

	describedLater bool // another blob describes the files that use it
}

// reuseTime is how long the content of a removed or replaced file is used again, unless the ledger guards all cleaning.
// Another machine may be deleting older ones.
const reuseTime = 12 * time.Hour

// Put puts files into the bucket and replaces those with the same paths. An upload of the kind [tree.Removed] removes
// the file at its path. Equal contents are stored once. Put reports through progress how many of all bytes are
// stored, from one goroutine at a time; progress may be nil.
func (b *Bucket) Put(ctx context.Context, uploads []Upload, progress func(done, all int64)) (*Result, error) {
	return b.putUploads(ctx, uploads, progress, (*bucketWrite).storeApart)
}

// storeMethod stores contents, and entries that need none.
type storeMethod func(w *bucketWrite, ctx context.Context, contents []*pendingContent, loose []tree.Entry) error

// putUploads stores what a bucket lacks of uploads. The result has the cost, even with an error.
func (b *Bucket) putUploads(ctx context.Context, uploads []Upload, progress func(done, all int64), store storeMethod) (*Result, error) {
	if err := checkUploads(uploads); err != nil {
		return nil, err
	}
	if err := hashUploads(ctx, uploads); err != nil {
		return nil, err
	}
	paths := make([]string, len(uploads))
	for i, u := range uploads {
		paths[i] = tree.Normalize(u.Path)
	}
	release, err := b.claimPaths(ctx, paths)
	if err != nil {
		return nil, err
	}
	b.announceWrite()
	c := &pendingChange{bucket: b, uploads: uploads, progress: progress, store: store}
	err = c.run(ctx)
	release()
	if err == nil && c.result.Files > 0 {
		b.afterChange(ctx)
	}
	return c.result, err
}

// pendingChange is a change of files, with all attempts to store it.
type pendingChange struct {
	bucket   *Bucket
	uploads  []Upload // that are not recorded yet
	progress func(done, all int64)
	store    storeMethod
	result   *Result // nil until the first attempt begins to store
}

// run stores the change. It plans the rest again while other machines make its plan stale.
func (c *pendingChange) run(ctx context.Context) error {
	for try := 1; ; try++ {
		if err := c.attempt(ctx); !isStale(err) || try == changeTries {
			return err
		}
	}
}

func (c *pendingChange) attempt(ctx context.Context) error {
	b := c.bucket
	now, err := b.refreshToChange(ctx)
	if err != nil {
		return err
	}
	plan, err := b.planChange(ctx, &now, c.uploads)
	if err != nil {
		return err
	}
	if c.result == nil {
		c.result = &plan.result
	}
	if plan.result.Files == 0 {
		return nil
	}
	if now.standing() == Unconfirmed && now.about.isPublic() {
		b.warn(ctx, "everybody can read bucket %[1]s, and nothing shows that you have made it; if it is yours, floe bucket adopt %[1]s says so", now.about.name)
	}
	w, err := b.newWrite(ctx, now)
	if err != nil {
		return err
	}
	w.progress, w.conditions = c.progress, plan.conditions
	err = c.store(w, ctx, plan.contents, plan.loose)
	w.end()
	c.result.Cost += w.cost
	c.result.Files -= len(w.skipped)
	c.result.Bytes = max(c.result.Bytes-w.skippedBytes, 0)
	if err == nil {
		return b.Refresh(ctx)
	}
	c.uploads = plan.without(append(w.recorded, w.skipped...))
	return errors.Join(err, b.Refresh(ctx))
}

// Delete removes files from the bucket, and the entries of folders whose paths end with a slash. Contents stay as earlier
// versions until [Bucket.Clean] deletes them.
// The error matches [fs.ErrNotExist] if a path has no file.
func (b *Bucket) Delete(ctx context.Context, paths ...string) (*Result, error) {
	now, err := b.refreshToChange(ctx)
	if err != nil {
		return nil, err
	}
	removals := map[string]Upload{}
	for _, path := range paths {
		v, ok := lookUp(now.tree, path)
		if !ok {
			return nil, notExist(path)
		}
		removals[v.Path] = Upload{Entry: tree.Entry{Path: v.Path, Kind: tree.Removed}}
	}
	r, err := b.Put(ctx, slices.Collect(maps.Values(removals)), nil)
	if r != nil {
		r = &Result{Files: len(paths), Cost: r.Cost}
	}
	return r, err
}

// errSourceChanged says that another machine has changed a file while it was being moved.
var errSourceChanged = fmt.Errorf("%w: another machine changes a file that is to be moved", client.ErrUnavailable)

// Move gives files new paths and replaces any files there. It stores no content again. If another machine changes one of
// the files meanwhile, Move takes the new version.
func (b *Bucket) Move(ctx context.Context, paths map[string]string) (*Result, error) {
	result := &Result{Files: len(paths)}
	for try := 1; ; try++ {
		now, err := b.refreshToChange(ctx)
		if err != nil {
			return nil, err
		}
		uploads, err := b.planMoves(ctx, &now, paths)
		if err != nil {
			return nil, err
		}
		isBegun := false
		r, err := b.putUploads(ctx, uploads, nil, func(w *bucketWrite, ctx context.Context, contents []*pendingContent, loose []tree.Entry) error {
			defer func() { isBegun = isBegun || len(w.recorded) > 0 }()
			return w.storeTogether(ctx, contents, loose)
		})
		if r != nil {
			result.Cost += r.Cost
		}
		if !errors.Is(err, errSourceChanged) || isBegun || try == changeTries {
			return result, err
		}
	}
}

// planMoves returns the uploads that move files, on the condition that these are still the same.
func (b *Bucket) planMoves(ctx context.Context, now *bucketState, paths map[string]string) ([]Upload, error) {
	sources, targets := map[string]tree.Version{}, map[string]Upload{}
	for from, to := range paths {
		old, ok := lookUp(now.tree, from)
		if !ok {
			return nil, notExist(from)
		}
		moved := Upload{Entry: old.Entry, Hashed: true, isMoved: true}
		moved.Path, _ = now.resolvePath(to)
		if _, ok := targets[moved.Path]; ok {
			return nil, fmt.Errorf("two files would be called %q", to)
		}
		moved.Open = func() (io.ReadCloser, error) { // only if the bucket has lost the content, or is about to
			c, err := b.Content(ctx, old)
			if err != nil {
				return nil, err
			}
			return c.Reader(ctx), nil
		}
		sources[old.Path], targets[moved.Path] = old, moved
	}
	for path, old := range sources {
		u, isTarget := targets[path]
		if !isTarget {
			u = Upload{Entry: tree.Entry{Path: path, Kind: tree.Removed}}
		}
		u.If = func(now tree.Version, there bool) error {
			if !there || now.ID() != old.ID() {
				return errSourceChanged
			}
			return nil
		}
		targets[path] = u
	}
	return slices.Collect(maps.Values(targets)), nil
}

func checkUploads(uploads []Upload) error {
	var faults []error
	paths := map[string]bool{}
	for i := range uploads {
		u := &uploads[i]
		err := u.Check()
		if err == nil && paths[u.Path] {
			err = fmt.Errorf("two files are called %q", u.Path)
		}
		paths[u.Path] = true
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
		u.Content, u.isSkipped = tree.Location{}, false
		if u.Kind != tree.File || u.Hashed {
			continue
		}
		group.Go(func() error {
			if err := ctx.Err(); err != nil {
				return err
			}
			err := u.hash(ctx)
			if err != nil && u.Skip != nil && ctx.Err() == nil {
				u.isSkipped = true
				u.Skip(err)
				return nil
			}
			return err
		})
	}
	return group.Wait()
}

func (u *Upload) hash(ctx context.Context) error {
	in, err := u.Open()
	if err != nil {
		return err
	}
	defer in.Close() //nolint:errcheck // read only
	sum, pieces := sha256.New(), &pieceSums{}
	if u.Size, err = io.Copy(io.MultiWriter(untilDone(ctx.Err), sum, pieces, heartbeat.Writer{}), in); err != nil {
		return fmt.Errorf("read %s: %w", u.Path, err)
	}
	u.Hash, u.pieces = [32]byte(sum.Sum(nil)), pieces.all()
	heartbeat.Beat()
	return nil
}

// untilDone is a writer that discards what it gets, until the function returns an error.
type untilDone func() error

// Write implements [io.Writer].
func (done untilDone) Write(b []byte) (int, error) { return len(b), done() }
