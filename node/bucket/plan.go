package bucket

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/floe-storage/floe/node/bucket/tree"
	"github.com/floe-storage/floe/shard"
)

// changePlan is what a bucket lacks of uploads.
type changePlan struct {
	uploads    []Upload          // with the paths that they get
	contents   []*pendingContent // that the bucket does not have, the largest first
	loose      []tree.Entry      // that need no new content
	conditions map[string]func(*tree.Tree) error
	result     Result
}

// resolvePath returns the path under which a file is stored, and whether it answers to all forms of its name. Format 1
// normalizes all paths, and a file that has come from there stays so.
func (s *bucketState) resolvePath(path string) (stored string, isNormalized bool) {
	if !s.about.isSigned() {
		return tree.Normalize(path), true
	}
	if v, ok := s.tree.Lookup(path); ok {
		return v.Path, v.Normalized
	}
	return path, false
}

// lookUp returns the file or link at a path, or the folder if the path ends with a slash.
func lookUp(t *tree.Tree, path string) (tree.Version, bool) {
	if strings.HasSuffix(path, "/") {
		return t.LookupFolder(path)
	}
	return t.Lookup(path)
}

// StoredPath returns the path that a file gets if it is put at a path. It differs in the form of its accents if the bucket
// has format 1, or has the file from there.
func (b *Bucket) StoredPath(path string) string {
	now := b.snapshot()
	now.tree = b.Tree()
	stored, _ := now.resolvePath(path)
	return stored
}

// planChange checks the conditions of uploads, and finds out what the bucket lacks of them.
func (b *Bucket) planChange(ctx context.Context, now *bucketState, uploads []Upload) (*changePlan, error) {
	uploads = slices.DeleteFunc(slices.Clone(uploads), func(u Upload) bool { return u.isSkipped })
	p := &changePlan{uploads: uploads, conditions: map[string]func(*tree.Tree) error{}}
	if err := p.resolvePaths(now); err != nil {
		return nil, err
	}
	since := time.Now().Add(-reuseTime)
	if now.hasCheckpoints() {
		since = time.Time{}
	}
	blobs := map[shard.BlobID]bool{}
	for _, u := range p.uploads {
		if there, ok := now.tree.StoredSince(u.Hash, u.Size, since); ok && u.Kind == tree.File {
			blobs[there.Content.Blob] = true
		}
		if old, ok := now.tree.Lookup(u.Path); ok && old.Kind == tree.File && old.Equal(&u.Entry) {
			blobs[old.Content.Blob] = true
		}
	}
	kept, err := findObjects(ctx, b.session.Chain(), now.pool.ID, slices.Collect(maps.Keys(blobs)))
	if err != nil {
		return nil, err
	}
	p.sortUploads(now.tree, since, func(v tree.Version) bool {
		isOwn := v.Height > now.history.Received // an earlier owner can claim any hash
		return v.Kind != tree.File || isOwn && kept[v.Content.Blob].isCertified()
	})
	return p, nil
}

// resolvePaths gives the uploads their paths in the bucket, and calls their conditions.
func (p *changePlan) resolvePaths(now *bucketState) error {
	taken := make(map[string]bool, len(p.uploads))
	for i := range p.uploads {
		u := &p.uploads[i]
		u.Path, u.Normalized = now.resolvePath(u.Path)
		if err := now.checkAmendable(); err != nil && u.IsAmendment() {
			return err
		}
		if taken[u.Path] {
			return fmt.Errorf("two files are called %q; letters with accents may be written differently", u.Path)
		}
		taken[u.Path] = true
		if err := u.Check(); err != nil {
			return err
		}
		if strings.HasSuffix(u.Path, "/") && !now.about.isSigned() {
			return fmt.Errorf("folder %s: %w", u.Path, ErrUnsigned)
		}
		u.Entry = storableEntry(u.Entry, now.about)
		if u.If == nil {
			continue
		}
		p.conditions[u.Path] = func(t *tree.Tree) error { return u.If(lookUp(t, u.Path)) }
		if err := p.conditions[u.Path](now.tree); err != nil {
			return err
		}
	}
	return nil
}

// storableEntry returns an entry as readers will see it, with only the fields that its kind and the format have.
func storableEntry(x tree.Entry, about *bucketDescription) tree.Entry {
	if !about.isSigned() {
		x.Extras, x.Mode = nil, 0
		if first := time.Unix(0, math.MinInt64); x.Modified.Before(first) {
			x.Modified = first
		} else if last := time.Unix(0, math.MaxInt64); x.Modified.After(last) {
			x.Modified = last
		}
	}
	x.Signature = [64]byte{}
	switch x.Kind {
	case tree.Link:
		return tree.Entry{Path: x.Path, Kind: x.Kind, Normalized: x.Normalized, Extras: x.Extras, Modified: x.Modified, Target: x.Target}
	case tree.Folder:
		return tree.Entry{Path: x.Path, Kind: x.Kind, Extras: x.Extras, Modified: x.Modified, Mode: x.Mode}
	case tree.Drop, tree.Note:
		return tree.Entry{Path: x.Path, Kind: x.Kind, Extras: x.Extras, Amends: x.Amends, Properties: x.Properties}
	case tree.Removed:
		return tree.Entry{Path: x.Path, Kind: x.Kind, Normalized: x.Normalized, Extras: x.Extras}
	default:
		x.Target, x.Amends = "", nil
		return x
	}
}

// sortUploads divides the uploads into those that are there, those that need only an entry, and new contents. isKept
// reports whether the ledger still keeps the content of a version.
func (p *changePlan) sortUploads(now *tree.Tree, since time.Time, isKept func(tree.Version) bool) {
	fresh := map[[32]byte]*pendingContent{}
	for _, u := range p.uploads {
		if u.isRecorded(now, isKept) {
			p.result.Same++
			continue
		}
		p.result.Files++
		if u.Kind != tree.File {
			p.loose = append(p.loose, u.Entry)
			continue
		}
		if there, ok := now.StoredSince(u.Hash, u.Size, since); ok && isKept(there) {
			u.Content = there.Content
			p.result.Reused += u.Size
			p.loose = append(p.loose, u.Entry)
			continue
		}
		c := fresh[u.Hash]
		if c == nil {
			c = &pendingContent{hash: u.Hash, size: u.Size, open: u.Open, pieces: u.pieces, fixed: u.Hashed && u.Fixed}
			fresh[u.Hash] = c
			p.result.Bytes += u.Size
		} else {
			p.result.Reused += u.Size
		}
		c.entries, c.skips = append(c.entries, u.Entry), append(c.skips, u.Skip)
	}
	p.contents = slices.SortedFunc(maps.Values(fresh), func(x, y *pendingContent) int {
		return cmp.Or(cmp.Compare(y.size, x.size), cmp.Compare(x.entries[0].Path, y.entries[0].Path))
	})
}

// isRecorded reports whether storing the upload would change nothing.
func (u *Upload) isRecorded(now *tree.Tree, isKept func(tree.Version) bool) bool {
	old, ok := lookUp(now, u.Path)
	if !ok && u.Kind == tree.Removed {
		old, ok = now.Latest(u.Path)
		return u.After.IsZero() || ok && !old.Written.Before(u.After)
	}
	return ok && !u.isMoved && old.Equal(&u.Entry) && isKept(old) && !old.Written.Before(u.After)
}

// without returns the uploads of the plan that have none of the paths.
func (p *changePlan) without(paths []string) []Upload {
	slices.Sort(paths)
	return slices.DeleteFunc(slices.Clone(p.uploads), func(u Upload) bool {
		_, found := slices.BinarySearch(paths, u.Path)
		return found
	})
}
