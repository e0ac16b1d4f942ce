package bucketsim

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"fmt"
	"maps"
	"slices"
	"time"

	"filippo.io/age"

	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/bucket/tree"
	"github.com/floe-storage/floe/node/client"
)

// reader is another account, with which the bucket is shared at times. It keeps the bucket that it has opened last, with
// its keys.
type reader struct {
	*machine

	recipient string
	removedAt uint64 // height since which it is no reader, but has the keys of before; 0: that is not so
}

func (s *simulation) isShared(r *reader) bool {
	return s.shape.Public || s.model.settings[settingReader+r.recipient] != ""
}

// drawShare shares the bucket with a reader, or ends that.
func (s *simulation) drawShare() *operation {
	if s.shape.Public {
		return nil
	}
	r := pick(s, s.readers)
	for _, other := range s.running {
		if _, same := other.settings[settingReader+r.recipient]; same {
			return nil
		}
	}
	return s.newShare(r.recipient)
}

// newShare returns the operation that adds a recipient, or removes it if it is a reader.
func (s *simulation) newShare(recipient string) *operation {
	key := settingReader + recipient
	op := &operation{kind: "share", detail: recipient[:10], change: change{settings: map[string]string{key: "yes"}}, verify: s.auditReaders}
	call := (*bucket.Bucket).Share
	if s.model.settings[key] != "" {
		op.kind, op.settings[key], call = "unshare", "", (*bucket.Bucket).Unshare
	}
	op.call = func(ctx context.Context, b *bucket.Bucket) error { return call(b, ctx, recipient) }
	return op
}

// rotateKeys shares and unshares the bucket until it has more keys than a release could read.
func (s *simulation) rotateKeys(ctx context.Context) error {
	const keys = 103
	recipient, err := bucket.RecipientOf(ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)))
	if err != nil {
		return err
	}
	if err := s.keepOneFile(ctx); err != nil {
		return err
	}
	for range 2 * (keys - len(s.audited.Keys())) {
		op := s.newShare(recipient)
		op.isAlone, op.verify = true, nil
		if err := s.perform(ctx, s.idleMachine(), op); err != nil {
			return err
		}
	}
	return nil
}

// keepOneFile removes and cleans all other files. Each audit has to try all keys on what is left.
func (s *simulation) keepOneFile(ctx context.Context) error {
	if paths := slices.Sorted(maps.Keys(s.model.files())); len(paths) > 1 {
		if err := s.perform(ctx, s.idleMachine(), newDelete(paths[1:])); err != nil {
			return err
		}
	}
	time.Sleep(time.Second)
	return s.perform(ctx, s.idleMachine(), s.newClean(bucket.CleanOptions{Before: time.Now()}))
}

// auditReaders checks that other accounts see the bucket if it is shared with them, and only then.
func (s *simulation) auditReaders(ctx context.Context) error {
	for _, r := range s.readers {
		b, err := bucket.Open(ctx, r.session, bucketName, bucket.Config{Owner: accountAddress(ownerAccount)})
		if !s.isShared(r) {
			if err == nil {
				return violation(ruleExposed, "%s opens a bucket that is not shared with it", r.name)
			}
			continue
		}
		if err != nil {
			return violation(ruleLost, "%s cannot open the bucket that is shared with it: %v", r.name, err)
		}
		r.bucket = b
		if err := compareFiles(b.Tree(), s.model.files()); err != nil {
			return err
		}
		if err := s.auditContents(ctx, b); err != nil {
			return err
		}
	}
	return nil
}

// auditRemovedReaders checks that their keys open no content and no names that the bucket has got since. added are the
// versions that are new since the audit at a height.
func (s *simulation) auditRemovedReaders(ctx context.Context, added []*version, since uint64) error {
	for _, r := range s.readers {
		switch {
		case s.isShared(r) || r.bucket == nil:
			r.removedAt = 0
			continue
		case r.removedAt == 0:
			r.removedAt = s.model.height
			continue
		}
		for _, v := range added {
			isNew := v.Kind == tree.File && s.contents[v.Hash].firstHeight > r.removedAt
			if isNew && s.readContent(ctx, r.bucket, &v.Version) == nil {
				return violation(ruleExposed, "%s, removed at height %d, reads %s", r.name, r.removedAt, describe(&v.Version))
			}
		}
		if err := s.auditNames(ctx, r, since); err != nil {
			return err
		}
	}
	return nil
}

// auditNames checks that the last key of a removed reader opens no changes and no checkpoint after a height.
func (s *simulation) auditNames(ctx context.Context, r *reader, since uint64) error {
	key, err := age.ParseX25519Identity(r.bucket.Keys()[0])
	if err != nil {
		return err
	}
	state, _ := s.net.chain.head()
	blobs, err := poolBlobs(state, s.pool)
	if err != nil {
		return err
	}
	for _, blob := range blobs {
		if blob.Point.Height <= since || blob.role != roleChanges && blob.role != roleCheckpoint {
			continue
		}
		sealed, err := readNames(ctx, s.auditor.session.Client, blob)
		if err != nil {
			return fmt.Errorf("read the names in blob %v: %w", blob, err)
		}
		if _, err := age.Decrypt(bytes.NewReader(sealed), key); err == nil {
			return violation(ruleExposed, "%s, removed at height %d, reads the names in blob %v", r.name, r.removedAt, blob)
		}
	}
	return nil
}

// readNames returns the part of a blob that has entries, as it is stored.
func readNames(ctx context.Context, c *client.Client, blob pooledBlob) ([]byte, error) {
	if blob.role == roleCheckpoint {
		return c.Read(ctx, blob.BlobID, client.ReadOptions{})
	}
	q, err := c.OpenQuilt(ctx, blob.BlobID)
	if err != nil {
		return nil, err
	}
	p, err := q.Patch(ctx, changesPatch)
	if err != nil {
		return nil, err
	}
	var sealed bytes.Buffer
	_, err = p.WriteTo(ctx, &sealed, 0, p.Size)
	return sealed.Bytes(), err
}
