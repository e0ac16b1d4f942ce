package auditor

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"log/slog"
	"sync"
	"time"

	"github.com/floe-storage/floe/audit"
	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/p2p"
	"github.com/floe-storage/floe/shard"
	"github.com/floe-storage/floe/shard/store"
)

// Ledger is what the ledger says about the committee and its blobs.
type Ledger interface {
	// Committee returns the running committee, or nil before it is known.
	Committee() *committee.Committee
	// Holders returns which members have which shards while some are being handed over, or nil if none are.
	Holders() *committee.Committee
	// CertifiedUntil visits the blobs that were certified before an epoch or up to a height, and have not ended. It
	// visits them in ascending order starting at from, until visit returns false.
	CertifiedUntil(ctx context.Context, epoch committee.Epoch, height uint64, from shard.BlobID, visit func(shard.BlobID) bool) error
	// IsCertifiedUntil reports whether CertifiedUntil visits a blob.
	IsCertifiedUntil(epoch committee.Epoch, height uint64, id shard.BlobID) bool
	// Former returns the committee of the epoch before the running one, or nil if there was none.
	Former() *committee.Committee
	// Wanted reports whether a blob is certified and has not ended.
	Wanted(id shard.BlobID) bool
}

// Store is where the node keeps its slivers and its audits, as [store.Store] does.
type Store interface {
	Sliver(id shard.BlobID, s shard.Index, a shard.Axis) (shard.Sliver, error)
	Symbol(id shard.BlobID, s shard.Index, a shard.Axis, symbol shard.SliverIndex) ([]byte, error)
	Metadata(id shard.BlobID) (*shard.Metadata, error)
	Value(name string) ([]byte, error)
	PutValue(ctx context.Context, name string, value []byte) error
}

// Config configures an [Auditor]. All fields are required unless their comment says otherwise.
type Config struct {
	Self     committee.NodeID
	Params   shard.Params
	Host     *p2p.Host
	Identity p2p.Identity // of the host
	Ledger   Ledger
	Store    Store
	Reports  Reports
	// EpochTime returns when the running epoch began and how long it should last.
	EpochTime func(ctx context.Context) (began time.Time, length time.Duration, err error)
	// Rules returns the version of the ledger's rules in the running epoch.
	Rules func(ctx context.Context) (uint64, error)
	// Busy reports whether the node is serving readers and writers; reading for audits then waits. Nil: never.
	Busy func() bool
	// Suspect receives blobs that lack a sliver here or elsewhere. The node should see whether it has all its slivers.
	Suspect func(id shard.BlobID)
	// Damaged receives slivers on this node's disk that are damaged, to be repaired.
	Damaged func(ctx context.Context, id store.SliverID, reason error)
	Logger  *slog.Logger // nil: no log
}

const (
	// currentRules is the version of the ledger's rules since which all members speak Protocol.
	currentRules = 6
	// leastSettle is how long nodes have, at least, to repair a blob of the running epoch before it counts.
	leastSettle = 2 * time.Minute
	// nightOff is how long a member may be switched off, and then fetch the blobs of that time, without that counting as
	// a loss. It does not hold where epochs are shorter than leastEpoch: such networks are for tests.
	nightOff, leastEpoch = 16 * time.Hour, time.Hour
)

// Auditor compares this node's slivers with the other members' slivers.
type Auditor struct {
	cfg     Config
	secret  []byte
	reading chan struct{} // has an element while a round reads slivers
	turned  chan struct{} // has an element when an epoch has begun
	passing chan struct{} // has an element for each round that is passed on
	blocks  blockLog
	sent    sentLog

	// mu guards the fields below.
	mu   sync.Mutex
	book *epochBook
}

// New returns an auditor that answers other members from now on. It begins rounds itself once Run runs.
func New(cfg Config) (*Auditor, error) {
	if cfg.Host == nil || cfg.Ledger == nil || cfg.Store == nil || cfg.Reports == nil || cfg.EpochTime == nil || cfg.Rules == nil || cfg.Suspect == nil || cfg.Damaged == nil {
		return nil, errors.New("auditor: a part of the configuration is missing")
	}
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	secret, err := cfg.Identity.Secret("floe/audit/1", sha256.Size)
	if err != nil {
		return nil, err
	}
	a := &Auditor{
		cfg: cfg, secret: secret, reading: make(chan struct{}, 1), turned: make(chan struct{}, 1), passing: make(chan struct{}, maxPassing),
		book: newEpochBook(0),
	}
	cfg.Host.Handle(Protocol, a.answerRound)
	cfg.Host.Handle(FormerProtocol, a.answerFormerRound)
	cfg.Host.Handle(PassProtocol, a.passRound)
	cfg.Host.Handle(SentProtocol, a.answerSent)
	return a, nil
}

// Rebuilding tells the auditor that a member asks for the symbols of some slivers of its own, so that it lacked them. A
// round then does not count these as held, unless the blob is so new that the member may never have got it.
func (a *Auditor) Rebuilding(from p2p.PeerID, id shard.BlobID, axis shard.Axis, shards []shard.Index) {
	a.mu.Lock()
	b := a.book
	a.mu.Unlock()
	now := time.Now()
	if b.committee == nil || now.Before(b.opens) {
		return
	}
	if !a.cfg.Ledger.IsCertifiedUntil(b.epochBeforeNight(now), a.blocks.findBefore(now.Add(-b.settle)), id) {
		return // it may still have to arrive
	}
	if m := b.committee.ByNetworkKey(from); m != nil {
		for _, s := range shards {
			b.noteRebuilt(rebuiltSliver{m.ID, id, s, axis})
		}
	}
}

// Turn tells the auditor that an epoch has begun, or that the ledger wants to see a transcript.
func (a *Auditor) Turn() {
	select {
	case a.turned <- struct{}{}:
	default: // the last signal has not been received yet
	}
}

// ownHalf returns this node's half of a nonce. It follows from the arguments, so that a restart or another attempt does
// not change what a round asks for. peer cannot predict it.
func (a *Auditor) ownHalf(r *audit.Round, peer committee.NodeID, commitment [32]byte) (half audit.Half) {
	h := hmac.New(sha256.New, a.secret)
	_, _ = h.Write(binary.LittleEndian.AppendUint32([]byte{r.Number}, uint32(r.Epoch))) // a hash never fails
	_, _ = h.Write(peer[:])
	_, _ = h.Write(commitment[:])
	h.Sum(half[:0])
	return half
}

// ascendBlobs returns the function with which package audit reads the blobs that count in an epoch, up to a height.
func (a *Auditor) ascendBlobs(ctx context.Context, e committee.Epoch, height uint64) func(shard.BlobID, func(shard.BlobID) bool) error {
	return func(from shard.BlobID, visit func(shard.BlobID) bool) error {
		return a.cfg.Ledger.CertifiedUntil(ctx, e, height, from, visit)
	}
}

// countedBlobs says about how many blobs there are to compare.
type countedBlobs struct {
	height uint64 // up to which blobs of the running epoch count
	spread uint8  // of rounds by the former protocol
	narrow uint8  // of rounds by the current one
	// groupBlobs is the least number of blobs that a group has on average. 0: there is nothing to compare.
	groupBlobs int
}

// countBlobs returns about how many blobs count up to a height.
func (a *Auditor) countBlobs(ctx context.Context, b *epochBook, height uint64) (c countedBlobs, err error) {
	if c = b.countedBlobs(); c.height == height && c.groupBlobs > 0 {
		return c, nil
	}
	c = countedBlobs{height: height}
	ascend := a.ascendBlobs(ctx, b.epoch, height)
	if c.spread, err = audit.Spread(b.epoch, ascend); err != nil {
		return c, err
	}
	blobs := 0
	if err = ascend(shard.BlobID{}, func(shard.BlobID) bool {
		blobs++
		return blobs < audit.ManyBlobs
	}); err == nil {
		c.narrow, c.groupBlobs = audit.NarrowSpread(c.spread, blobs), min(blobs, audit.GroupBlobs)
		b.noteBlobs(c)
	}
	return c, err
}

// spreadFor returns the spread of rounds by one of the protocols.
func (c *countedBlobs) spreadFor(former bool) uint8 {
	if former {
		return c.spread
	}
	return c.narrow
}

// currentBook returns the records of the running epoch, and begins new ones if the epoch has changed. It returns nil if
// this node is not in the committee.
func (a *Auditor) currentBook(ctx context.Context) (*epochBook, error) {
	members := a.cfg.Ledger.Committee()
	if members == nil || members.Member(a.cfg.Self) == nil {
		return nil, nil
	}
	a.mu.Lock()
	book := a.book
	a.mu.Unlock()
	if book.epoch == members.Epoch() {
		return book, nil
	}
	next := newEpochBook(members.Epoch())
	next.committee = members
	began, length, err := a.cfg.EpochTime(ctx)
	if err != nil {
		return nil, err
	}
	next.setTimes(began, length)
	rules, err := a.cfg.Rules(ctx)
	if err != nil {
		return nil, err
	}
	next.former = rules < currentRules
	if _, err := a.countBlobs(ctx, next, 0); err != nil {
		return nil, err
	}
	a.loadBook(next)
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.book.epoch < next.epoch { // another goroutine may have been faster
		a.book = next
	}
	return a.book, nil
}

// setTimes sets the times that follow from when the epoch began and how long it lasts.
func (b *epochBook) setTimes(began time.Time, length time.Duration) {
	b.began, b.length = began, length
	b.opens, b.settle = began.Add(length/100*audit.FirstRound), max(length/100*audit.FirstRound, leastSettle)
	if length >= leastEpoch {
		b.settle = max(b.settle, nightOff)
	}
}

// epochBeforeNight returns the latest epoch that has surely begun more than a night ago.
func (b *epochBook) epochBeforeNight(now time.Time) committee.Epoch {
	missing := nightOff - now.Sub(b.began)
	if b.length < leastEpoch || missing <= 0 {
		return b.epoch
	}
	back := committee.Epoch((missing + b.length - 1) / b.length)
	return b.epoch - min(b.epoch, back)
}
