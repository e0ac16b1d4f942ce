package bucket

import (
	"bytes"
	"context"
	"encoding/hex"
	"errors"
	"fmt"

	"filippo.io/age"

	"github.com/floe-storage/floe/access/envelope"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/node/bucket/tree"
	"github.com/floe-storage/floe/shard"
)

// StoredFile says where the bytes of a file are, and how to decrypt them.
type StoredFile struct {
	ID   string // of the blob, or of the patch of a quilt, for a gateway's API
	Key  []byte // the file key of the age file, which opens nothing else; nil if the file is not encrypted
	Cost uint64 // FROST that a copy has cost
}

// StoredFile returns where the network keeps a file, with the key of this one file. That stays true until the last version
// with this content is cleaned. Cleaning moves small files, so such a file gets a copy in a blob of its own.
//
// A file in a quilt of format 1 keeps its patch, until the quilt is repacked on request. So does one in another account's
// bucket, until its owner cleans.
func (b *Bucket) StoredFile(ctx context.Context, v tree.Version) (StoredFile, error) {
	c, err := b.Content(ctx, v)
	if err != nil {
		return StoredFile{}, err
	}
	f := StoredFile{ID: c.blob.String()}
	if moving, ok := c.stored.(*movingBytes); ok {
		f, err = b.placeForLinks(ctx, moving)
	}
	if err == nil && c.identities != nil {
		f.Key, err = c.fileKey(ctx)
	}
	if err != nil {
		return StoredFile{}, fmt.Errorf("%s: %w", v.Path, err)
	}
	return f, nil
}

// ErrPacked says that a file has no ID of its own, and that only the owner of its bucket can give it one.
var ErrPacked = errors.New("the file shares its place with others, and only the bucket's owner can link to it")

// placeForLinks returns where links to a small file lead.
func (b *Bucket) placeForLinks(ctx context.Context, small *movingBytes) (StoredFile, error) {
	patch, hasPatch := small.stored.(storedPatch)
	if !b.Own() && !hasPatch {
		return StoredFile{}, ErrPacked
	}
	if hasPatch {
		id := small.version.Content.Blob
		found, err := findObjects(ctx, b.session.Chain(), b.Pool().ID, []shard.BlobID{id})
		if isReleased := found[id] != nil && found[id].contents < 0; err != nil || isReleased || !b.Own() {
			return StoredFile{ID: patch.ID.String()}, err
		}
	}
	var data bytes.Buffer
	if _, err := small.writeAll(ctx, &data, shard.CheckDefault); err != nil {
		return StoredFile{}, err
	}
	for try := 1; ; try++ {
		f, err := b.storeLinkCopy(ctx, data.Bytes(), small.version.Hash)
		if !isStale(err) || try == changeTries {
			return f, err
		}
	}
}

// storeLinkCopy stores the bytes of a small file in a blob that stays as long as the bucket has its content.
func (b *Bucket) storeLinkCopy(ctx context.Context, data []byte, hash [32]byte) (StoredFile, error) {
	now, err := b.refreshToChange(ctx)
	if err != nil {
		return StoredFile{}, err
	}
	w, err := b.newWrite(ctx, now)
	if err != nil {
		return StoredFile{}, err
	}
	g := &blobGuard{write: w}
	g.touches.Add(linkMark)
	r, err := w.storeBytes(ctx, data, g, roleLink.attribute(), ledger.Attribute{Key: linkKey, Value: now.about.linkTag(hash)})
	if err != nil {
		return StoredFile{}, fmt.Errorf("store a copy for links: %w", err)
	}
	return StoredFile{ID: r.Blob.BlobID.String(), Cost: w.cost}, nil
}

// linkTag returns the tag that names the content of a copy for links. Without the bucket's keys, it reveals nothing.
func (d *bucketDescription) linkTag(content [32]byte) string {
	return hex.EncodeToString(d.keyedHash("floe/bucket-link/1", content[:])[:16])
}

// fileKey reads the header of an age file and returns the key that it holds.
func (c *Content) fileKey(ctx context.Context) ([]byte, error) {
	var head bytes.Buffer
	if _, err := c.stored.writeRange(ctx, &head, 0, min(envelope.MaxHead, c.stored.length())); err != nil {
		return nil, err
	}
	header, err := cutHeader(head.Bytes())
	if err != nil {
		return nil, err
	}
	return age.DecryptHeader(header, c.identities...)
}

// cutHeader returns the header at the beginning of an age file. Its last line begins with three hyphens.
func cutHeader(head []byte) ([]byte, error) {
	last := []byte("\n--- ")
	if i := bytes.Index(head, last); i >= 0 {
		if n := bytes.IndexByte(head[i+1:], '\n'); n >= 0 {
			return head[:i+1+n+1], nil
		}
	}
	return nil, errors.New("bucket: the content is no age file")
}
