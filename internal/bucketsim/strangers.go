package bucketsim

import (
	"context"
	"errors"
	"fmt"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/client"
)

// makePool makes a pool of an account with an anchor, as a release does.
func makePool(ctx context.Context, session *client.Session, anchor []byte) (committee.ObjectID, error) {
	sent, err := session.Wallet.Send(ctx, ledger.ReserveStorage{Size: 1 << 20, Epochs: epochsSold}, ledger.CreatePool{Storage: ledger.Result(0)})
	if err != nil {
		return committee.ObjectID{}, err
	}
	pool := sent.Object(1)
	_, err = session.Store(ctx, anchor, client.StoreOptions{Pool: pool, Deletable: true, Attributes: []ledger.Attribute{{Key: roleKey, Value: roleAnchor}}})
	return pool, err
}

// makeGift returns a pool of the stranger that claims the name of the owner's bucket. It has the stranger's own anchor, in
// either format, or a copy of the owner's.
func (s *simulation) makeGift(ctx context.Context) (committee.ObjectID, error) {
	session := s.stranger.session
	switch n := s.dice.IntN(3); {
	case n == 0:
		opt := bucket.CreateOptions{Public: true, Epochs: epochsSold}
		if s.rules >= ledger.AutoRenewalVersion {
			opt.Monthly = ledger.FrostPerWAL
		}
		b, err := bucket.Create(ctx, session, bucketName, opt, bucket.Config{})
		if err != nil {
			return committee.ObjectID{}, err
		}
		return b.Pool().ID, nil
	case n == 1 && !s.pool.IsZero():
		anchor, err := s.readAnchor(ctx)
		if err != nil {
			return committee.ObjectID{}, err
		}
		return makePool(ctx, session, anchor)
	default:
		anchor, err := releasedAnchor(nil)
		if err != nil {
			return committee.ObjectID{}, err
		}
		return makePool(ctx, session, anchor)
	}
}

// readAnchor returns an anchor of the owner's bucket as anybody can read it.
func (s *simulation) readAnchor(ctx context.Context) ([]byte, error) {
	state, _ := s.net.chain.head()
	blobs, err := poolBlobs(state, s.pool)
	if err != nil {
		return nil, err
	}
	for _, blob := range blobs {
		if blob.Certified != 0 && blob.role == roleAnchor {
			return s.stranger.session.Read(ctx, blob.BlobID, client.ReadOptions{})
		}
	}
	return nil, errors.New("the bucket has no anchor")
}

// handOver lets the stranger transfer a pool to the owner. The owner's bucket must stay what it is, and a write to it must
// go there. Then the owner gives the pool back, so that gifts do not make the audits slow.
func (s *simulation) handOver(ctx context.Context) (err error) {
	gift := s.oldGift
	s.oldGift = committee.ObjectID{}
	state, _ := s.net.chain.head()
	_, sys, err := s.readPool()
	if err != nil {
		return err
	}
	if pool, err := ledger.ReadPool(state, gift); err != nil || pool.End <= sys.Epoch {
		if gift, err = s.makeGift(ctx); err != nil {
			return fmt.Errorf("make a stranger's pool: %w", err)
		}
	}
	s.noteEvent("stranger hands over")
	if _, err := s.stranger.session.Wallet.Send(ctx, ledger.TransferObject{Object: ledger.Object(gift), To: accountAddress(ownerAccount)}); err != nil {
		return fmt.Errorf("hand over a pool: %w", err)
	}
	state, _ = s.net.chain.head()
	if order, err := ledger.ReadAutoRenewal(state, gift); err != nil || order.Monthly > 0 {
		return errors.Join(err, violation(ruleRenewal, "the owner's account pays for a pool that a stranger has handed over"))
	}
	op := s.newPut("put", s.newUpload(s.anyPath(), s.newContent(100)))
	op.opens, op.isAlone = true, true
	if s.isContestable() {
		err = s.expectContest(ctx, op)
	} else {
		err = s.perform(ctx, s.idleMachine(), op)
	}
	if err != nil {
		return err
	}
	if _, err := s.auditor.session.Wallet.Send(ctx, ledger.TransferObject{Object: ledger.Object(gift), To: ledger.Address{1}}); err != nil {
		return fmt.Errorf("give a pool away: %w", err)
	}
	return s.audit(ctx)
}

// isContestable reports whether nothing tells the owner's bucket from a stranger's: it is not signed, and the ledger did not
// record who made its pool.
func (s *simulation) isContestable() bool { return !s.signed && s.shape.Rules < conditionsVersion }

// expectContest checks that a write goes to the owner's bucket or nowhere while two pools may claim its name.
func (s *simulation) expectContest(ctx context.Context, op *operation) error {
	op.excuses = func(err error) bool { return errors.Is(err, bucket.ErrContested) }
	m := s.idleMachine()
	if err := m.execute(ctx, &operation{opens: true, call: func(context.Context, *bucket.Bucket) error { return nil }}); err != nil {
		return violation(ruleRefused, "while a stranger claims the name: %v", err)
	}
	if m.bucket.Pool().ID == s.pool {
		return s.perform(ctx, m, op)
	}
	strangers := m.bucket
	m.bucket = nil
	if err := op.call(ctx, strangers); !op.excuses(err) {
		return violation(ruleExposed, "a write to a stranger's bucket of the same name ends with: %v", err)
	}
	return nil
}
