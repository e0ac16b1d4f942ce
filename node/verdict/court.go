package verdict

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/bls"
	"github.com/floe-storage/floe/p2p"
	"github.com/floe-storage/floe/p2p/exchange"
	"github.com/floe-storage/floe/shard"
)

// ErrConfig says that a Config lacks something. The error lists everything that is missing.
var ErrConfig = errors.New("verdict: incomplete configuration")

// Ledger is the part of the ledger that a court needs. Its methods are called from any goroutine.
type Ledger interface {
	// Committee returns the committee of the running epoch. Not nil.
	Committee() *committee.Committee
	// Wanted reports whether a blob is certified, has not ended and is not invalid.
	Wanted(id shard.BlobID) bool
	// Invalidate records a blob as invalid, and returns when this is done. It is no error if another node was faster.
	Invalidate(ctx context.Context, id shard.BlobID, cert committee.Certificate) error
}

// Peers sends requests to other peers. *exchange.Client implements it.
type Peers interface {
	Attest(ctx context.Context, to p2p.PeerID, id shard.BlobID, e committee.Epoch, proof []byte) (exchange.SignedConfirmation, error)
	Proof(ctx context.Context, from p2p.PeerID, id shard.BlobID, limit int) (*shard.InconsistencyProof, error)
	// Metadata returns unverified metadata from a peer.
	Metadata(ctx context.Context, from p2p.PeerID, id shard.BlobID) (*shard.Metadata, error)
}

// Config configures a [Court]. Fields without a default are required.
type Config struct {
	Self   committee.NodeID
	Params shard.Params
	Dir    string // of the proofs; created if missing
	Ledger Ledger
	Peers  Peers
	// Metadata returns verified metadata from this node, or an error.
	Metadata func(id shard.BlobID) (*shard.Metadata, error)
	// Signer returns the secret key for the public key with which the node was chosen.
	Signer func(chosen bls.PublicKey) *bls.SecretKey
	// Again is called with a blob whose proof was lost and has to be found again. It may be nil.
	Again func(id shard.BlobID)
	// Missed is called from Run once there is room again after a proof was dropped for lack of room. More proofs may
	// have to be found again. It may be nil.
	Missed func(ctx context.Context)
	// Offense is called with a peer that brought a wrong proof, or signed wrongly. It may be nil.
	Offense func(peer p2p.PeerID, reason error)
	// Standby is how long a node at least leaves a case to others if it has not found the proof itself. It waits up
	// to twice as long. Default 15 s.
	Standby time.Duration
	// AskTimeout bounds one request to one member; default 90 s, for the largest
	// proofs.
	AskTimeout time.Duration
	// Logger receives what an operator should know. Nil discards it.
	Logger *slog.Logger
}

func (c *Config) validate() error {
	var errs []error
	for name, missing := range map[string]bool{
		"Params": c.Params.Shards() == 0, "Dir": c.Dir == "", "Ledger": c.Ledger == nil, "Peers": c.Peers == nil,
		"Metadata": c.Metadata == nil, "Signer": c.Signer == nil,
	} {
		if missing {
			errs = append(errs, fmt.Errorf("%w: %s is missing", ErrConfig, name))
		}
	}
	if c.Again == nil {
		c.Again = func(shard.BlobID) {}
	}
	if c.Missed == nil {
		c.Missed = func(context.Context) {}
	}
	if c.Offense == nil {
		c.Offense = func(p2p.PeerID, error) {}
	}
	if c.Standby <= 0 {
		c.Standby = 15 * time.Second
	}
	if c.AskTimeout <= 0 {
		c.AskTimeout = 90 * time.Second
	}
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
	return errors.Join(errs...)
}

const (
	// atOnce is how many cases and notices are worked on at the same time.
	atOnce = 4
	// retryMin and retryMax bound how long a case waits after a failed attempt.
	retryMin, retryMax = 2 * time.Second, time.Minute
)

// Court is one node's part in the committee's decisions about wrongly encoded blobs.
type Court struct {
	cfg       Config
	proofs    proofStore
	cases     *caseList
	admission *proofAdmission
	// examined has room for the proofs that are verified at the same time. That is one, because verifying uses all
	// cores.
	examined chan struct{}
	host     *p2p.Host                 // nil before Join
	topic    atomic.Pointer[p2p.Topic] // nil while the node is not on it
	turned   chan struct{}             // has one element when an epoch has begun
	counts   activityCounts
}

// New returns a court that answers requests, and does nothing else until Run. The error is [ErrConfig], or says why
// the directory could not be created.
func New(cfg Config) (*Court, error) {
	if err := cfg.validate(); err != nil {
		return nil, err
	}
	s := proofStore{cfg.Dir, cfg.Params.InconsistencyProofSize(shard.MaxSymbolSize)}
	if err := s.prepareDir(); err != nil {
		return nil, err
	}
	return &Court{
		cfg: cfg, proofs: s, cases: newCaseList(), admission: newProofAdmission(),
		examined: make(chan struct{}, 1), turned: make(chan struct{}, 1),
	}, nil
}

// Found handles repair.Config.OnInconsistent: this node has made a proof itself. It returns when the proof is on the
// disk, if there is room.
func (c *Court) Found(id shard.BlobID, _ *shard.Metadata, proof *shard.InconsistencyProof) {
	c.openCase(id, proof.AppendTagged(nil), 0)
}

// Settled tells the court that the ledger has changed its status of a blob, which may end a case. It does not block.
func (c *Court) Settled(id shard.BlobID) {
	c.cases.makeDue(id)
}

// Turned tells the court that an epoch has begun, or may have. The court tries again at once what failed in the last
// epoch, and joins or leaves the topic.
func (c *Court) Turned() {
	c.cases.retryFailed()
	select {
	case c.turned <- struct{}{}:
	default:
	}
}

// openCase opens a case against a blob, to be worked on after a delay.
func (c *Court) openCase(id shard.BlobID, body []byte, delay time.Duration) {
	if !c.cases.reserveRoom(id, len(body), delay) {
		return
	}
	// A crash from here on leaves a complete file or none. The next start finds the proof, or the part of the node
	// that found it the first time does.
	err := c.proofs.put(id, body)
	if err != nil {
		c.cfg.Logger.Warn("proof is not kept", "blob", id, "err", err)
	}
	if c.cases.markStored(id, err == nil) {
		c.counts.opened.Add(1)
		c.cfg.Logger.Info("there is a proof that a blob was encoded wrongly", "blob", id)
	} else if err := c.proofs.drop(id); err != nil {
		c.cfg.Logger.Warn("proof is not deleted", "blob", id, "err", err)
	}
}

// closeCase closes a case.
func (c *Court) closeCase(ctx context.Context, id shard.BlobID) {
	known, missed := c.cases.close(id)
	if known {
		if err := c.proofs.drop(id); err != nil {
			c.cfg.Logger.WarnContext(ctx, "proof is not deleted", "blob", id, "err", err)
		}
	}
	if missed {
		c.cfg.Missed(ctx)
	}
}

// Run works on cases and notices when they are due, starting with those from before a restart, until ctx ends. It
// returns ctx's error, and leaves nothing running. Call it only once.
func (c *Court) Run(ctx context.Context) error {
	var parts sync.WaitGroup
	defer parts.Wait()
	if c.host != nil {
		parts.Go(func() { c.listenWhileMember(ctx) }) // ends with ctx
	}
	c.restoreCases(ctx)
	for ctx.Err() == nil {
		due, wait, changed := c.cases.dueCases(atOnce)
		var working sync.WaitGroup
		for _, id := range due {
			working.Go(func() { c.processCase(ctx, id) }) // ends with ctx and the timeout of one request
		}
		working.Wait()
		if len(due) > 0 {
			continue
		}
		timer := time.NewTimer(wait)
		select {
		case <-ctx.Done():
		case <-timer.C:
		case <-changed:
		}
		timer.Stop()
	}
	return ctx.Err()
}

// processCase does the next step in a case.
func (c *Court) processCase(ctx context.Context, id shard.BlobID) {
	if !c.cfg.Ledger.Wanted(id) {
		c.closeCase(ctx, id)
		return
	}
	if holders := c.cases.proofHolders(id); holders != nil {
		c.fetchProof(ctx, id, holders)
		return
	}
	err := c.collectAttestations(ctx, id)
	switch {
	case err == nil:
		c.closeCase(ctx, id)
	case errors.Is(err, errShelf):
		c.closeCase(ctx, id)
		c.cfg.Again(id)
	default:
		retry := c.cases.postponeCase(id)
		if ctx.Err() == nil {
			c.cfg.Logger.LogAttrs(ctx, slog.LevelWarn, "blob is not recorded as invalid yet", slog.Any("blob", id),
				slog.Duration("retry", retry), slog.Any("err", err))
		}
	}
}

// restoreCases reopens the cases that a restart interrupted.
func (c *Court) restoreCases(ctx context.Context) {
	ids, err := c.proofs.list()
	if err != nil {
		c.cfg.Logger.WarnContext(ctx, "proofs are not read", "err", err)
	}
	for _, id := range ids {
		if ctx.Err() != nil {
			return
		}
		if c.cases.has(id) { // found again meanwhile
			continue
		}
		body, err := c.loadProof(id)
		if err == nil && c.cases.reserveRoom(id, len(body), 0) && c.cases.markStored(id, true) {
			continue
		}
		if err := c.proofs.drop(id); err != nil {
			c.cfg.Logger.WarnContext(ctx, "proof is not deleted", "blob", id, "err", err)
		}
		if err != nil && c.cfg.Ledger.Wanted(id) {
			c.cfg.Logger.WarnContext(ctx, "proof is of no use: it has to be found again", "blob", id, "err", err)
			c.cfg.Again(id)
		}
	}
}

// loadProof reads a stored proof and verifies it.
func (c *Court) loadProof(id shard.BlobID) ([]byte, error) {
	if !c.cfg.Ledger.Wanted(id) {
		return nil, errEnded
	}
	body, err := c.proofs.get(id)
	if err != nil {
		return nil, err
	}
	md, err := c.cfg.Metadata(id)
	if err != nil {
		return nil, err
	}
	proof, err := shard.ParseTaggedInconsistencyProof(body)
	if err != nil {
		return nil, err
	}
	return body, proof.Verify(c.cfg.Params, md)
}

var errEnded = errors.New("verdict: the blob is not certified, or invalid already")
