package bucketsim

import (
	"bytes"
	"context"
	"fmt"
	"math"

	"filippo.io/age"

	"github.com/floe-storage/floe/node/bucket"
)

// What anybody can see of a bucket's blobs: see package bucket.
const (
	roleKey        = "floe"
	roleAnchor     = "bucket"
	roleChanges    = "changes"
	roleCheckpoint = "checkpoint"
	changesPatch   = ".floe/changes"
)

// releasedAnchor returns the anchor that releases write for a new bucket. Without an owner, the bucket is public.
func releasedAnchor(owner age.Recipient) ([]byte, error) {
	text := fmt.Sprintf("# floe bucket 1\n# name: %s\n", bucketName)
	if owner == nil {
		return []byte(text), nil
	}
	key, err := age.GenerateX25519Identity()
	if err != nil {
		return nil, err
	}
	var sealed bytes.Buffer
	w, err := age.Encrypt(&sealed, owner)
	if err != nil {
		return nil, err
	}
	if _, err := fmt.Fprintf(w, "%s%v\n", text, key); err != nil {
		return nil, err
	}
	err = w.Close()
	return sealed.Bytes(), err
}

// createReleased makes the owner's bucket as a release does.
func (s *simulation) createReleased(ctx context.Context) error {
	session := s.writers[0].session
	var owner age.Recipient
	if !s.shape.Public {
		identity, err := bucket.Identity(session.Wallet)
		if err != nil {
			return err
		}
		owner = identity.Recipient()
	}
	anchor, err := releasedAnchor(owner)
	if err != nil {
		return err
	}
	s.signedAt = math.MaxUint64
	s.pool, err = makePool(ctx, session, anchor)
	return err
}

// adopt signs a released bucket. The other machines keep theirs open.
func (s *simulation) adopt(ctx context.Context) error {
	op := &operation{kind: "adopt", isAlone: true, call: func(ctx context.Context, b *bucket.Bucket) error { return b.Adopt(ctx, bucketName) }}
	err := s.perform(ctx, s.idleMachine(), op)
	s.signed, s.signedAt = true, s.model.height
	return err
}

func (s *simulation) upgradeRules(ctx context.Context) error {
	s.noteEvent("upgrade of the rules")
	if err := s.net.upgradeRules(ctx); err != nil {
		return err
	}
	sys, err := s.net.system()
	if err != nil {
		return err
	}
	if sys.Version() != s.rules+1 {
		return fmt.Errorf("the rules have version %d after an upgrade from %d", sys.Version(), s.rules)
	}
	s.rules = sys.Version()
	return s.audit(ctx)
}
