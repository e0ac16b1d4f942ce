package bucket

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/node/bucket/tree"
	"github.com/floe-storage/floe/node/client"
	"github.com/floe-storage/floe/shard"
	"github.com/floe-storage/floe/shard/manifest"
)

// storeFiles stores large files, each in a blob of its own. While the first ones are encoded, it buys the room for them and
// for the quilts that follow them.
func (w *bucketWrite) storeFiles(ctx context.Context, contents []*pendingContent, groups []quiltBatch) error {
	var roomErr error
	bought := make(chan struct{})
	go func() { // storeFiles waits for it
		defer close(bought)
		roomErr = w.makeRoom(ctx, contents, groups)
	}()
	waitForRoom := func() error {
		<-bought
		return roomErr
	}
	group, storing := errgroup.WithContext(ctx)
	group.SetLimit(filesAtOnce)
	for _, c := range contents {
		group.Go(func() error { return w.storeFile(storing, c, waitForRoom) })
	}
	err := group.Wait()
	if waitForRoom() != nil { // the files have failed because of it
		return roomErr
	}
	return err
}

// storeFile stores a large file. It calls waitForRoom before it pays for anything.
func (w *bucketWrite) storeFile(ctx context.Context, c *pendingContent, waitForRoom func() error) error {
	changes, attributes, err := w.describeFile(c, true)
	if err != nil {
		return err
	}
	g := w.guardChanges(changes.Changes)
	g.inParts = uint64(w.storedSize(c.size)) > w.params.MaxBlobSize()
	opt := w.fileOptions(g, attributes...)
	admit := opt.Admit
	opt.Admit = func(ctx context.Context, id shard.BlobID) error {
		if err := waitForRoom(); err != nil {
			return err
		}
		return admit(ctx, id)
	}
	var r *client.FileResult
	for try := 1; ; try++ {
		r, err = w.sendFile(ctx, c, opt)
		if !isRoomTaken(err) || try == roomTries {
			break
		}
		if err := w.makeRoom(ctx, nil, nil); err != nil {
			return err
		}
	}
	if w.skip(c, err) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("store %s: %w", c.entries[0].Path, err)
	}
	stored := storedBlob{StoreResult: r.Blob, role: roleFile, bytes: c.size, cost: r.Cost}
	if hasAttributes(r, attributes) { // else the same bytes were stored before, or by another machine
		stored.changes = &changes
	}
	if stored.changes == nil || len(changes.Entries) == 0 {
		stored.late = withPatchLocation(c.entries, "")
	}
	w.noteParts(r)
	stored.room, err = encodedSize(w.params, r.Size)
	w.recordStored(stored)
	return err
}

// hasAttributes reports whether a stored file has exactly these attributes, besides the mark of a manifest.
func hasAttributes(r *client.FileResult, attributes []ledger.Attribute) bool {
	if r.Parts != nil {
		attributes = append(slices.Clone(attributes), ledger.Attribute{Key: manifest.AttributeKey, Value: manifest.AttributeValue})
	}
	sorted, err := ledger.ChangeAttributes(nil, ledger.SetAttributes{Set: attributes})
	return err == nil && ledger.AttributesHash(sorted) == r.Blob.Blob.Attributes
}

func (w *bucketWrite) noteParts(r *client.FileResult) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, part := range r.Parts {
		w.parts[r.Blob.BlobID] = append(w.parts[r.Blob.BlobID], part.BlobID)
	}
}

// sendFile stores the content of a large file. It encrypts the content unless the bucket is public.
func (w *bucketWrite) sendFile(ctx context.Context, c *pendingContent, opt client.FileOptions) (*client.FileResult, error) {
	in, err := c.openVerified()
	if err != nil {
		return nil, err
	}
	defer in.Close() //nolint:errcheck // read only
	if w.about.isPublic() {
		return w.bucket.session.StoreFile(ctx, in, c.size, opt)
	}
	var sealed io.Reader
	if sealed, err = w.sealStream(c, in); err != nil {
		return nil, err
	}
	r, err := w.bucket.session.StoreFile(ctx, sealed, w.storedSize(c.size), opt)
	if err == nil || errors.Is(err, ErrChanged) {
		err = errors.Join(err, removeCache(w.headFile(c)))
	}
	return r, err
}

// describeFile returns the changes for a large file, and the file's attributes, which hold them. If its entries are too
// long for attributes or are to come later, the changes have none.
func (w *bucketWrite) describeFile(c *pendingContent, isFinal bool) (changes sealedChanges, attributes []ledger.Attribute, err error) {
	const most = entryPieces * entryPiece
	var entries []tree.Entry
	if !c.describedLater && len(c.entries) < most/entryEstimate {
		entries = withPatchLocation(c.entries, "")
	}
	changes, err = w.sealChanges(entries, isFinal)
	if err == nil && base64.RawStdEncoding.EncodedLen(len(changes.sealed)) > most {
		changes, err = w.sealChanges(nil, isFinal)
	}
	if err != nil {
		return changes, nil, err
	}
	attributes = []ledger.Attribute{roleFile.attribute()}
	for piece := range slices.Chunk(base64.RawStdEncoding.AppendEncode(nil, changes.sealed), entryPiece) {
		attributes = append(attributes, ledger.Attribute{Key: fmt.Sprintf("%s%02d", entryKeyPrefix, len(attributes)-1), Value: string(piece)})
	}
	return changes, attributes, nil
}
