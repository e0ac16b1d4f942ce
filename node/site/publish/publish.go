// Package publish puts folders on the network as websites.
//
// # How it works
//
// A site is a public bucket. [ReadFolder] reads a folder and checks its rules, before anything is paid. [Folder.Publish]
// makes the bucket like the folder: it stores what has changed and removes what the folder no longer has. Visitors see
// all changes at once.
//
// The block of the ledger in which a change was made is its version. [Rollback] makes the site like an earlier version,
// which costs little, because the network still has the files.
package publish

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/bucket/tree"
	"github.com/floe-storage/floe/node/client"
	"github.com/floe-storage/floe/node/site"
)

// Folder is a folder that can be published.
type Folder struct {
	Rules *site.Rules
	// Notices say which files and rules are left out, and why. Nothing else keeps them from being published.
	Notices []string

	files []bucket.Upload
}

// ReadFolder reads a folder. The error joins everything that would make the site fail for its visitors.
func ReadFolder(ctx context.Context, dir fs.FS) (*Folder, error) {
	rules, err := site.ReadRules(dir)
	if err != nil {
		return nil, err
	}
	f := &Folder{Rules: rules}
	for _, fault := range rules.Faults {
		f.Notices = append(f.Notices, "left out "+fault.Error())
	}
	if err := f.listFiles(dir); err != nil {
		return nil, err
	}
	has := func(name string) bool {
		return slices.ContainsFunc(f.files, func(u bucket.Upload) bool { return u.Path == name })
	}
	if faults := rules.Check(has); len(faults) > 0 {
		return nil, errors.Join(faults...)
	}
	if len(f.files) == 0 {
		return nil, errors.New("the folder has no files")
	}
	if !has("index.html") {
		f.Notices = append(f.Notices, "there is no index.html, so the first page will say that it is not there")
	}
	return f, f.hashFiles(ctx)
}

// listFiles finds the files of a folder. It follows links, as long as dir does.
func (f *Folder) listFiles(dir fs.FS) error {
	leave := func(name, why string) { f.Notices = append(f.Notices, fmt.Sprintf("left out %q: %s", name, why)) }
	return fs.WalkDir(dir, ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if base := path.Base(name); strings.HasPrefix(base, ".") && name != "." && base != ".well-known" {
			leave(name, "names that begin with a dot are not for visitors")
			if d.IsDir() {
				return fs.SkipDir
			}
			return nil
		}
		if d.IsDir() || f.Rules.IsIgnored(name) {
			return nil
		}
		info, err := fs.Stat(dir, name)
		if err != nil || !info.Mode().IsRegular() {
			leave(name, "it is neither a file nor a link to one in the folder")
			return nil //nolint:nilerr // it is left out
		}
		clean, err := tree.CleanPath(tree.Normalize(name)) // as links in pages have it, whatever the file system does
		if err != nil {
			leave(name, err.Error())
			return nil // it is left out
		}
		f.files = append(f.files, bucket.Upload{
			Entry: tree.Entry{Path: clean, Size: info.Size(), Modified: info.ModTime(), Type: site.ContentType(clean)},
			Open:  func() (io.ReadCloser, error) { return dir.Open(name) },
		})
		return nil
	})
}

// hashesAtOnce is how many files are hashed concurrently.
const hashesAtOnce = 4

func (f *Folder) hashFiles(ctx context.Context) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(hashesAtOnce)
	for i := range f.files {
		u := &f.files[i]
		group.Go(func() error {
			if err := ctx.Err(); err != nil {
				return err
			}
			in, err := u.Open()
			if err != nil {
				return err
			}
			defer in.Close() //nolint:errcheck // read only
			sum := sha256.New()
			if u.Size, err = io.Copy(sum, in); err != nil {
				return fmt.Errorf("read %s: %w", u.Path, err)
			}
			u.Hash, u.Hashed = [32]byte(sum.Sum(nil)), true
			return nil
		})
	}
	return group.Wait()
}

// Result says what publishing has done.
type Result struct {
	Bucket  *bucket.Bucket
	Changed int    // files that were stored or have changed
	Removed int    // files that the folder no longer has
	Same    int    // files that the site had already
	Bytes   int64  // of new content
	Cost    uint64 // FROST
	New     bool   // the bucket was made for this
}

// Options configures a site that is published for the first time.
type Options struct {
	// Epochs is for how many epochs to pay, counting the current one.
	Epochs uint32
	// Monthly is as in [bucket.CreateOptions].
	Monthly uint64
	Config  bucket.Config
	// Progress is called with the bytes that are stored, of all new ones. It may be nil.
	Progress func(done, all int64)
}

// ErrPrivate says that a bucket is private, so it cannot be a site.
var ErrPrivate = errors.New("the bucket is private")

// Publish makes the bucket with a name like the folder. It makes the bucket if there is none.
func (f *Folder) Publish(ctx context.Context, s *client.Session, name string, opt Options) (*Result, error) {
	b, err := bucket.Open(ctx, s, name, opt.Config)
	if errors.Is(err, bucket.ErrNoBucket) {
		create := bucket.CreateOptions{Public: true, Epochs: opt.Epochs, Monthly: opt.Monthly}
		made, r, err := bucket.CreateWith(ctx, s, name, create, opt.Config, f.files, opt.Progress)
		if err != nil {
			return nil, err
		}
		return &Result{Bucket: made, Changed: r.Files, Bytes: r.Bytes, Cost: r.Cost, New: true}, nil
	}
	if err != nil {
		return nil, err
	}
	if !b.Public() {
		return nil, fmt.Errorf("bucket %s: %w", name, ErrPrivate)
	}
	return putAll(ctx, b, f.changesFor(b.Tree()), opt.Progress)
}

// changesFor returns the files of the folder, and removals of the files that it does not have. A build often writes the
// same files again: they keep the time that they have in the bucket.
func (f *Folder) changesFor(now *tree.Tree) []bucket.Upload {
	uploads := slices.Clone(f.files)
	there := make(map[string]bool, len(uploads))
	for i := range uploads {
		u := &uploads[i]
		there[u.Path] = true
		if old, ok := now.Lookup(u.Path); ok && old.Hash == u.Hash && old.Size == u.Size {
			u.Modified = old.Modified
		}
	}
	for v := range now.WithPrefix("") {
		if !there[v.Path] {
			uploads = append(uploads, bucket.Upload{Entry: tree.Entry{Path: v.Path, Kind: tree.Removed}})
		}
	}
	return uploads
}

// putAll changes files of a site at once.
func putAll(ctx context.Context, b *bucket.Bucket, uploads []bucket.Upload, progress func(done, all int64)) (*Result, error) {
	removed := 0
	for _, u := range uploads {
		if u.Kind == tree.Removed {
			removed++
		}
	}
	r, err := b.PutTogether(ctx, uploads, progress)
	if err != nil {
		return nil, err
	}
	return &Result{Bucket: b, Changed: r.Files - removed, Removed: removed, Same: r.Same, Bytes: r.Bytes, Cost: r.Cost}, nil
}

// ErrVersion says that a site has no such version, or no longer all of its files.
var ErrVersion = errors.New("the site has no such version")

// Rollback makes a site like an earlier version. It stores no content again.
func Rollback(ctx context.Context, b *bucket.Bucket, version uint64) (*Result, error) {
	now := b.Tree()
	if !slices.ContainsFunc(now.History(), func(c tree.Change) bool { return c.Height == version }) {
		return nil, ErrVersion
	}
	var uploads []bucket.Upload
	for _, entry := range now.Differences(now.At(version)) {
		uploads = append(uploads, bucket.Upload{Entry: entry, Hashed: true, Open: func() (io.ReadCloser, error) {
			return nil, fmt.Errorf("%s: %w", entry.Path, ErrVersion)
		}})
	}
	return putAll(ctx, b, uploads, nil)
}

// DefaultName returns a name for the bucket of a site: the name of its folder. A folder such as dist, into which programs
// build sites, takes the name of the folder around it. The result is "" if no name fits.
func DefaultName(dir string) string {
	for range 3 {
		base := strings.ToLower(path.Base(dir))
		built := slices.Contains([]string{"build", "dist", "docs", "html", "out", "public", "site", "_site", "www"}, base)
		name := strings.Trim(strings.Map(func(r rune) rune {
			if 'a' <= r && r <= 'z' || '0' <= r && r <= '9' || r == '-' {
				return r
			}
			return '-'
		}, base), "-")
		if !built && bucket.CheckName(name) == nil {
			return name
		}
		if !built {
			return ""
		}
		dir = path.Dir(dir)
	}
	return ""
}

// Version is a version of a site.
type Version struct {
	Number  uint64    `json:"version"`
	Time    time.Time `json:"time"`
	Changed int       `json:"changed"` // files
	Removed int       `json:"removed"` // files
	URL     string    `json:"url"`
}
