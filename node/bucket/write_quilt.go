package bucket

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"slices"
	"strconv"

	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/node/bucket/tree"
	"github.com/floe-storage/floe/node/client"
	"github.com/floe-storage/floe/shard/quilt"
)

// builtQuilt is a quilt that is ready to be stored.
type builtQuilt struct {
	quilt    *quilt.Quilt
	batch    quiltBatch // from sendQuilts
	changes  sealedChanges
	late     []tree.Entry // entries for its contents that its changes do not have
	contents int
	bytes    int64 // of the contents
}

// itemOf returns a quilt as a blob to store.
func (w *bucketWrite) itemOf(q *builtQuilt) client.Item {
	attributes := []ledger.Attribute{roleChanges.attribute(), {Key: "_walrusBlobType", Value: "quilt"}}
	if w.about.isSigned() {
		attributes = append(attributes, ledger.Attribute{Key: contentsKey, Value: strconv.Itoa(q.contents)})
	}
	more := &client.ItemOptions{Attributes: attributes, Guard: w.guardChanges(q.changes.Changes).messages}
	return client.Item{Content: q.quilt.Stream(), Size: q.quilt.Size(), More: more}
}

// storeQuilts stores quilts of small files. It tries again if another machine has used their room.
func (w *bucketWrite) storeQuilts(ctx context.Context, groups []quiltBatch) error {
	for try := 1; len(groups) > 0; try++ {
		left, err := w.sendQuilts(ctx, groups)
		if err != nil && (!isRoomTaken(err) || try == roomTries) {
			return err
		}
		if groups = left; len(left) > 0 {
			if err := w.makeRoom(ctx, nil, nil); err != nil {
				return err
			}
		}
	}
	return nil
}

// sendQuilts stores quilts in shared transactions. It returns the quilts for which there was no room, with an error
// for which isRoomTaken is true. If there is another error, it returns only that one.
func (w *bucketWrite) sendQuilts(ctx context.Context, groups []quiltBatch) (left []quiltBatch, err error) {
	var fault error // why a quilt could not be built or stored; this ends the loop
	var built []*builtQuilt
	quilts := func(yield func(client.Item) bool) {
		for i := 0; i < len(groups) && fault == nil; i++ {
			var q *builtQuilt
			if q, fault = w.buildQuilt(groups[i], true); fault != nil {
				return
			}
			if q.contents+len(q.changes.Entries) == 0 { // all were skipped
				continue
			}
			item := w.itemOf(q)
			q.batch, q.quilt = groups[i], nil // the contents need not stay in memory
			built = append(built, q)
			if !yield(item) {
				return
			}
		}
	}
	var full error
	i := 0
	for o := range w.bucket.session.StoreMany(ctx, quilts, w.storeOptions()) {
		switch q, r := built[i], o.Result; {
		case o.Err == nil:
			w.recordStored(storedBlob{StoreResult: r, role: roleChanges, changes: &q.changes, late: q.late, bytes: q.bytes, room: r.Encoded, cost: r.Cost})
		case isRoomTaken(o.Err):
			left, full = append(left, q.batch), o.Err
		case fault == nil:
			fault = fmt.Errorf("store a quilt of %d files: %w", q.contents, o.Err)
		}
		built[i] = nil
		i++
	}
	if fault != nil {
		return nil, fault
	}
	return left, full
}

// buildQuilt returns the quilt of a batch. Unless isFinal, it does not read the files, and returns a quilt of the same size
// without their contents.
func (w *bucketWrite) buildQuilt(g quiltBatch, isFinal bool) (q *builtQuilt, err error) {
	q = &builtQuilt{contents: len(g.contents), bytes: g.bytes}
	sources := make([]quilt.Source, 0, len(g.contents)+1)
	entries, names := slices.Clone(g.loose), map[string]bool{}
	for i, c := range g.contents {
		source := w.nameSource(c, i, names)
		source.Data, source.Size = bytes.NewReader(nil), w.storedSize(c.size)
		if isFinal {
			data, err := w.readSealed(c)
			if w.skip(c, err) {
				q.contents--
				continue
			}
			if err != nil {
				return nil, err
			}
			source.Data, source.Size = bytes.NewReader(data), int64(len(data))
		}
		sources = append(sources, source)
		own := withPatchLocation(c.entries, source.Identifier)
		n := countFitting(own, namesBytes)
		entries, q.late = append(entries, own[:n]...), append(q.late, own[n:]...)
	}
	if q.changes, err = w.sealChanges(entries, isFinal); err != nil {
		return nil, err
	}
	q.quilt, err = quilt.New(w.params, append(sources, quilt.FromBytes(changesPatch, q.changes.sealed)))
	return q, err
}

// nameSource returns the ith patch of a quilt, without its data. In a public bucket, other programs can find it by the name
// of its file. taken has the identifiers so far, which quilts compare in one Unicode form.
func (w *bucketWrite) nameSource(c *pendingContent, i int, taken map[string]bool) quilt.Source {
	source := quilt.Source{Identifier: strconv.Itoa(i + 1)}
	if !w.about.isPublic() {
		return source
	}
	first := c.entries[0]
	source.Identifier = first.Path
	if quilt.CheckIdentifier(first.Path) != nil || taken[tree.Normalize(first.Path)] {
		source.Identifier = ".floe/" + strconv.Itoa(i+1) // no path looks like that
	}
	taken[tree.Normalize(source.Identifier)] = true
	if first.Type != "" {
		source.Tags = map[string]string{"content-type": first.Type}
	}
	return source
}

// countFitting returns how many entries fit into about so many bytes.
func countFitting(entries []tree.Entry, room int64) int {
	for i := range entries {
		if room -= entrySize(entries[i]); room < 0 {
			return i
		}
	}
	return len(entries)
}

// readSealed returns a small content as it is stored.
func (w *bucketWrite) readSealed(c *pendingContent) ([]byte, error) {
	in, err := c.openVerified()
	if err != nil {
		return nil, err
	}
	defer in.Close() //nolint:errcheck // read only
	data, err := io.ReadAll(in)
	if err != nil {
		return nil, err
	}
	if int64(len(data)) != c.size {
		return nil, sourceError{fmt.Errorf("%s: %w", c.entries[0].Path, ErrChanged)}
	}
	return w.encryptContent(data)
}
