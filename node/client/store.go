package client

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"time"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/committee/ledgerrpc"
	"github.com/floe-storage/floe/p2p/tracing"
	"github.com/floe-storage/floe/shard"
)

// StoreOptions says how a blob is to be kept.
type StoreOptions struct {
	Epochs    uint32 // counting the current one; 0 means 1; ignored with Storage or Pool
	Deletable bool   // its owner may delete it
	Force     bool   // register the blob again even if it is stored
	// NewObject is for a service that stores for many users with one account. A blob that one user
	// has stored, and may delete, does not count as stored for another user. Only a permanent blob
	// that lasts long enough counts; otherwise Store registers a new blob object. ReuseResources
	// overrides NewObject.
	NewObject bool
	SendTo    ledger.Address // owner of the blob object afterwards; zero: the wallet's account; not with Pool
	Progress  func(Progress) // called as a step begins or goes on, one call at a time; must not block; may be nil
	// Storage is a storage resource of the wallet's account to use instead of new storage. If the
	// blob needs only part of it, the account keeps the rest. Zero: none.
	Storage committee.ObjectID
	// Pool is a pool of the wallet's account to store into; the blob ends with it.
	// Zero: none.
	Pool committee.ObjectID
	// PoolGrows is for estimating costs: the estimate assumes that the Pool gets enough room before
	// the blob is stored.
	PoolGrows bool
	// Before are messages that the transaction which registers the blob carries out first. They may buy room for the
	// Pool. If one of them is a [ledger.CreatePool], the blob goes into the new pool, which lasts for Epochs; Pool must
	// then be zero. With [Client.StoreMany], all blobs must fit into one transaction. Cost does not include their price.
	Before []ledger.Message
	// Guard returns messages that the transaction which certifies the blob carries out just before, such as a
	// [ledger.GuardPool]. They must make no objects. Guard is called before anything is paid, and again after the ledger
	// has refused them with CodePoolChanged. Its error ends the storing. It is not called for a blob that is certified
	// already. nil: none.
	Guard func(ctx context.Context) ([]ledger.Message, error)
	// Attributes are put on the blob object, at most [ledger.MaxAttributes].
	Attributes []ledger.Attribute
	// KeepAttributes leaves the attributes of an object alone that is certified already.
	KeepAttributes bool
	// Share lets anybody pay for more epochs of the blob. The blob must not be deletable, in a
	// pool, or sent to another account.
	Share bool
	// ReuseResources stores with what the account already has, where possible. It extends an object
	// that ends too early, and uses idle storage.
	ReuseResources bool
	// Admit is called for each blob once its ID is known, before anything is paid. An error of
	// Admit ends the storing. nil: all blobs are admitted.
	Admit func(ctx context.Context, id shard.BlobID) error
	// Paying is called whenever a transaction is about to be sent, by several goroutines at a time.
	// It must not block. From then on the account may pay, whatever Store returns. May be nil.
	Paying func()
	// Key makes repeated requests count once. A Store with the same key within a week returns the
	// first result, or [ErrKeyUsed] if the content or the options differ. Empty: none.
	Key string

	// asked is how many epochs the caller has asked for, if this is one of several blobs that must
	// end together; 0: as many as Epochs.
	asked uint32
	// earlier are the blobs that the same call has already stored; nil: none.
	earlier *storedBlobs
}

// Step is a part of storing a blob.
type Step string

// The steps of storing, in order.
const (
	StepEncode   Step = "encode"
	StepRegister Step = "register"
	StepUpload   Step = "upload"
	StepCertify  Step = "certify"
)

// Progress says how far storing has come.
type Progress struct {
	Step        Step
	Done, Total int // shards confirmed of all shards, in StepUpload; a quorum is enough
	// Bytes counts the bytes of the blob that were read, in StepEncode, or the bytes of slivers
	// that nodes have received, in StepUpload. AllBytes is the total.
	Bytes, AllBytes int64
	// Part is the number of this blob among several, from 1 on, and Parts how many there are; 0 if
	// that is not known. Part is 0 for a single blob, and for the manifest that follows the parts
	// of a file.
	Part, Parts int
}

// Operation says how a blob got its registration.
type Operation uint8

const (
	// RegisteredFromScratch is a new registration with storage bought for it.
	RegisteredFromScratch Operation = iota
	// ReusedRegistration is one that an earlier attempt had left uncertified.
	ReusedRegistration
	// ReusedStorage is a new registration with storage that was there.
	ReusedStorage
	// RegisteredInPool is a new registration in a pool.
	RegisteredInPool
	// ExtendedCertified is more epochs for a blob object that was certified.
	ExtendedCertified
	// ExtendedRegistration is more epochs for a registration that an earlier
	// attempt had left uncertified.
	ExtendedRegistration
)

// StoreResult is the result of storing a blob.
type StoreResult struct {
	BlobID           shard.BlobID
	Size             uint64 // bytes before encoding
	Encoded          uint64 // bytes of storage that it takes
	AlreadyCertified bool   // it was there for long enough: nothing was done or paid
	Operation        Operation
	Epochs           uint32      // bought, anew or in addition
	Cost             uint64      // FROST: storage, writing, fees, and what the network kept of the deposit
	PaidBefore       uint64      // FROST that an earlier attempt had paid, besides Cost, and did not get back
	Blob             ledger.Blob // as it is now; Blob.Point is the point of availability
	Times            Times
}

// Times says how long the steps took.
type Times struct{ Encode, Register, Upload, Certify time.Duration }

// Store encodes data, pays for it, sends the slivers to the committee and has the ledger certify
// that a quorum holds them. It returns once the blob is certified. Nodes that were slower than the
// quorum still receive their slivers for a while (see Flush). data must not be modified before
// Store returns.
//
// Errors: [*shard.TooLargeError], [*ledger.Error] (insufficient funds among
// them), [ErrUnavailable], [ErrNoAccount], [ErrOptions], [ErrKeyUsed],
// [ErrInconsistent] for a blob that was once stored with a wrong encoding,
// [ErrDenied].
func (c *Client) Store(ctx context.Context, data []byte, opt StoreOptions) (*StoreResult, error) {
	return c.StoreFrom(ctx, bytes.NewReader(data), int64(len(data)), opt)
}

// StoreFrom is [Client.Store] for content from a reader, which need not fit into memory. It stores
// size bytes of r, or everything up to its end if size is negative. Large content waits in files in
// Config.TempDir. If r fails, StoreFrom returns its error; if r has less than size bytes,
// io.ErrUnexpectedEOF.
func (c *Client) StoreFrom(ctx context.Context, r io.Reader, size int64, opt StoreOptions) (_ *StoreResult, err error) {
	ctx, span := tracing.Start(ctx, "store")
	defer func() { span.End(err) }()
	s, err := c.beginStore(ctx, nil, &opt)
	if err != nil {
		return nil, err
	}
	if size < 0 {
		most := int64(s.net.Committee.Params().MaxBlobSize())
		held, n, err := c.spoolToFile(&progressReader{ctx: ctx, r: r, told: func(int64) {}}, most)
		if err != nil {
			return nil, err
		}
		defer held.Close() //nolint:errcheck // it is deleted, and was only read
		r, size = held, n
	}
	began := time.Now()
	if err := s.encodeBlob(ctx, r, size); err != nil {
		return nil, err
	}
	s.result.Times.Encode = time.Since(began)
	tracing.Note(span, "blob", s.result.BlobID)
	span.Count("size", size)
	if err = s.checkAdmitted(ctx); err == nil {
		err = s.storeEncoded(ctx)
	}
	if fault := s.source.removeUser(); err == nil {
		err = fault
	}
	if err != nil {
		return nil, err
	}
	return s.result, nil
}

// checkAdmitted asks StoreOptions.Admit whether the blob may be stored.
func (s *storeRun) checkAdmitted(ctx context.Context) error {
	if s.opt.Admit == nil {
		return nil
	}
	return s.opt.Admit(ctx, s.result.BlobID)
}

// beginStore checks the options, and reads the network if net is nil, before any content is read.
func (c *Client) beginStore(ctx context.Context, net *Network, opt *StoreOptions) (*storeRun, error) {
	if c.wallet == nil {
		return nil, ErrNoAccount
	}
	opt.Epochs = max(opt.Epochs, 1)
	if net == nil { // what matters before the blob is encoded does not change much
		net = c.directory.freshNetwork()
	}
	if net == nil {
		var err error
		if net, err = c.Network(ctx); err != nil {
			return nil, err
		}
	}
	if err := opt.check(net.Params); err != nil {
		return nil, err
	}
	if c.tails.isClosing() {
		return nil, ErrClosed
	}
	s := c.newRun(net, *opt)
	c.checkRoomEarly(ctx, net)
	s.opt.Progress(Progress{Step: StepEncode})
	return s, nil
}

// storeEncoded stores an encoded blob, unless the same call has already stored it.
func (s *storeRun) storeEncoded(ctx context.Context) error {
	endTurn, err := s.opt.earlier.waitForTurn(ctx, s.result.BlobID)
	if err != nil {
		return err
	}
	defer endTurn()
	if r := s.opt.earlier.find(s.result.BlobID); r != nil {
		*s.result = *r
		return nil
	}
	leave, busy, err := s.lockEntry(ctx)
	if err != nil {
		return err
	}
	defer leave()
	if !busy {
		if err := s.openEntry(); err != nil || s.entry.hasResult() {
			return err
		}
	}
	unlock, err := s.client.lockBlobs(ctx, s)
	if err != nil {
		return err
	}
	defer unlock()
	if err := s.run(ctx); err != nil {
		return err
	}
	s.opt.earlier.add(s.result)
	if err := s.entry.finish(s.result); err != nil { // the blob is stored all the same
		s.client.log.WarnContext(ctx, "result not noted", "blob", s.result.BlobID, "err", err)
	}
	return nil
}

// readObject reads a blob object that a transaction of ours has made or changed.
func (c *Client) readObject(ctx context.Context, id committee.ObjectID) (b ledger.Blob, err error) {
	err = ledgerrpc.ViewAhead(ctx, c.ledger, ledger.BlobWants(id), func(r ledger.Reader, _ uint64) (err error) {
		if b, err = ledger.ReadBlob(r, id); err != nil {
			return fmt.Errorf("blob object %v: %w", id, err)
		}
		return nil
	})
	return b, markUnavailable(err)
}
