package serving

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"runtime"
	"slices"
	"sync"
	"time"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/bls"
	"github.com/floe-storage/floe/node/custody"
	"github.com/floe-storage/floe/p2p"
	"github.com/floe-storage/floe/p2p/exchange"
	"github.com/floe-storage/floe/p2p/wire"
	"github.com/floe-storage/floe/shard"
	"github.com/floe-storage/floe/shard/store"
)

const (
	// uploadBatch is how many bytes of slivers are verified and stored together. It is large enough to share work,
	// and small enough to keep memory low.
	uploadBatch = 8 << 20
	retryAfter  = 500 * time.Millisecond
	// smallBlob is up to which size of a blob its metadata is stored together with the first slivers. For a larger one, a
	// full disk must refuse the upload before the slivers arrive.
	smallBlob = 1 << 20
	// lackingRetry is when a peer should ask again for something that has to be restored first.
	lackingRetry = 10 * time.Second
)

// errNotRegistered is the answer to a writer if the ledger does not have the blob with the writer's persistence.
var errNotRegistered = &wire.Error{Code: wire.CodeNotRegistered, Text: "the ledger knows no such blob", RetryAfter: retryAfter}

// Config configures a [Handler]. All fields are required.
type Config struct {
	Self    committee.NodeID
	Params  shard.Params
	Chain   *custody.Chain
	Custody *custody.Custody
	Store   *store.Store
	// Signer returns the secret key for the public key with which the node was chosen.
	Signer func(chosen bls.PublicKey) *bls.SecretKey
	// Behind reports whether the ledger may be further than this node.
	Behind func() bool
	// Lost is called with each blob that the disk has damaged.
	Lost func(id shard.BlobID)
	// Stored is called with the pairs of a blob that a peer has sent, complete or not.
	Stored func(id shard.BlobID, pairs []shard.PairIndex)
	// Confirmed is called with each blob that the node has confirmed for an object that can be deleted, and the epoch
	// of the confirmation. It may be nil.
	Confirmed func(id shard.BlobID, object committee.ObjectID, epoch committee.Epoch)
	// Rebuilding is called when a member asks for symbols of slivers on its shards, because it lacks these. It may be
	// nil.
	Rebuilding func(from p2p.PeerID, id shard.BlobID, axis shard.Axis, shards []shard.Index)
	// Sent is called with a blob when a peer gets a sliver or symbols of it. It may be nil.
	Sent func(id shard.BlobID)
	// Recycle is called with the data of each uploaded sliver that the handler no longer needs. It may be nil.
	Recycle func(data []byte)
	Logger  *slog.Logger
}

// Handler implements exchange.Handler.
type Handler struct {
	cfg     Config
	params  shard.Params
	chain   *custody.Chain
	custody *custody.Custody
	store   *store.Store
	log     *slog.Logger
	cutters sync.Pool // of *shard.Cutter
	checks  sync.Pool // of *shard.Verifier

	arrivals  uploadCounts
	gathered  batchedBytes
	verifying processorSlots // of uploads
	proving   processorSlots // of symbols
}

// New returns a handler with the given configuration.
func New(cfg Config) *Handler {
	return &Handler{
		cfg: cfg, params: cfg.Params, chain: cfg.Chain, custody: cfg.Custody, store: cfg.Store, log: cfg.Logger,
		verifying: make(processorSlots, runtime.GOMAXPROCS(0)), proving: make(processorSlots, max(1, runtime.GOMAXPROCS(0)/provers)),
	}
}

// Confirm implements [exchange.Handler].
func (h *Handler) Confirm(ctx context.Context, _ p2p.PeerID, blob shard.BlobID, p committee.Persistence) (exchange.SignedConfirmation, error) {
	if err := h.custody.Await(ctx, blob, p); err != nil {
		return exchange.SignedConfirmation{}, claimError(err)
	}
	return h.signConfirmation(ctx, blob, p)
}

// Metadata implements [exchange.Handler].
func (h *Handler) Metadata(ctx context.Context, _ p2p.PeerID, blob shard.BlobID) (*shard.Metadata, error) {
	md, err := h.store.Metadata(blob)
	if errors.Is(err, store.ErrCorrupt) {
		h.log.ErrorContext(ctx, "metadata is corrupt: it is fetched anew", "blob", blob, "err", err)
		h.cfg.Lost(blob)
		err = store.ErrNotFound
	}
	return md, h.absenceError(err, blob, len(h.ownShards()) > 0)
}

// Sliver implements [exchange.Handler].
func (h *Handler) Sliver(ctx context.Context, from p2p.PeerID, blob shard.BlobID, id exchange.SliverID, reserve exchange.Reserve) (shard.Sliver, error) {
	s, _, err := h.LendSliver(ctx, from, blob, id, reserve) // the caller keeps it
	return s, err
}

// LendSliver implements [exchange.SliverLender].
func (h *Handler) LendSliver(ctx context.Context, _ p2p.PeerID, blob shard.BlobID, id exchange.SliverID, reserve exchange.Reserve) (shard.Sliver, func(), error) {
	at := h.params.ShardOf(blob, h.params.PairOfSliver(id.Axis, id.Index))
	s, giveBack, err := h.readSliver(ctx, blob, at, id.Axis, reserve)
	return s, giveBack, h.absenceError(err, blob, slices.Contains(h.ownShards(), at))
}

// readSliver reads a sliver if reserve grants memory for it. A caller that no longer needs the data may call giveBack.
func (h *Handler) readSliver(ctx context.Context, blob shard.BlobID, at shard.Index, axis shard.Axis, reserve exchange.Reserve) (s shard.Sliver, giveBack func(), err error) {
	giveBack = func() {}
	length, err := h.store.Length(blob, at, axis)
	if err == nil {
		if err := reserve(length); err != nil {
			return s, giveBack, err
		}
		s, giveBack, err = h.store.LendSliver(blob, at, axis)
	}
	if err == nil && h.cfg.Sent != nil {
		h.cfg.Sent(blob)
	}
	return s, giveBack, h.quarantineCorrupt(ctx, blob, at, axis, err)
}

// Status implements [exchange.Handler].
func (h *Handler) Status(_ context.Context, _ p2p.PeerID, blobs []shard.BlobID) ([]exchange.Holding, error) {
	shards := h.ownShards()
	out := make([]exchange.Holding, len(blobs))
	for i, id := range blobs {
		var err error
		if out[i].Metadata, err = h.store.HasMetadata(id); err != nil {
			return nil, err
		}
		holdings, err := h.store.Holdings(id, shards)
		if err != nil {
			return nil, err
		}
		for _, held := range holdings {
			if held.Primary {
				out[i].Primary++
			}
			if held.Secondary {
				out[i].Secondary++
			}
		}
	}
	return out, nil
}

// Symbols implements [exchange.Handler].
func (h *Handler) Symbols(ctx context.Context, from p2p.PeerID, r exchange.SymbolRequest) (exchange.SymbolReply, error) {
	var reply exchange.SymbolReply
	if err := h.checkRebuild(from, &r); err != nil {
		return reply, err
	}
	if r.Proofs {
		reply.Proven = make([][]shard.RecoverySymbol, len(r.Targets))
	} else {
		reply.Symbols = make([][][]byte, len(r.Targets))
	}
	cut, ok := h.cutters.Get().(*shard.Cutter)
	if !ok {
		cut = shard.NewCutter(h.params)
	}
	defer h.cutters.Put(cut)
	axis := r.Axis.Other()
	fits := func(length int) error {
		if length != h.params.SliverSize(axis, r.SymbolSize) {
			return wire.Errorf(wire.CodeInvalid, "symbols of blob %v have %d bytes", r.Blob, length/h.params.SourceSymbols(axis))
		}
		return nil
	}
	for _, source := range r.Sources {
		at := h.params.ShardOf(r.Blob, h.params.PairOfSliver(axis, source))
		s, giveBack, err := h.readSliver(ctx, r.Blob, at, axis, fits)
		if errors.Is(err, store.ErrNotFound) {
			continue
		}
		if err != nil {
			return reply, err
		}
		reply.Sources = append(reply.Sources, source)
		if r.Proofs {
			symbols, err := h.proveSymbols(ctx, s, r.Targets)
			if err != nil {
				return reply, err
			}
			for t, sym := range symbols {
				reply.Proven[t] = append(reply.Proven[t], sym)
			}
			continue
		}
		symbols, err := cut.Symbols(s, r.Targets)
		giveBack()
		if err != nil {
			return reply, err
		}
		for t, sym := range symbols {
			reply.Symbols[t] = append(reply.Symbols[t], sym)
		}
	}
	return reply, nil
}

// proveSymbols cuts symbols out of a sliver and proves them.
func (h *Handler) proveSymbols(ctx context.Context, s shard.Sliver, targets []shard.SliverIndex) ([]shard.RecoverySymbol, error) {
	if err := h.proving.waitForSlot(ctx); err != nil {
		return nil, err
	}
	defer h.proving.giveBack()
	return shard.ProvenSymbols(h.params, s, targets)
}

// absenceError converts the store's error for something missing into the wire's. If this node should have it, or
// might have to because the ledger may be further, the error says that the node lacks it. That says nothing about the
// blob.
func (h *Handler) absenceError(err error, blob shard.BlobID, ours bool) error {
	switch {
	case !errors.Is(err, store.ErrNotFound):
		return err
	case ours && h.chain.Wanted(blob), h.cfg.Behind():
		return &wire.Error{Code: wire.CodeLacking, RetryAfter: lackingRetry}
	default:
		return &wire.Error{Code: wire.CodeNotFound}
	}
}

// quarantineCorrupt moves a sliver that the disk has damaged to quarantine, so that it no longer counts as present,
// and has it restored from other nodes.
func (h *Handler) quarantineCorrupt(ctx context.Context, blob shard.BlobID, at shard.Index, axis shard.Axis, err error) error {
	if errors.Is(err, store.ErrCorrupt) {
		h.log.ErrorContext(ctx, "sliver is corrupt: it is put in quarantine and repaired", "blob", blob, "shard", at, "axis", axis, "err", err)
		ctx = context.WithoutCancel(ctx) // goes on even if the peer that asked has gone
		if away := h.store.Quarantine(ctx, store.SliverID{Blob: blob, Shard: at, Axis: axis}, err); away != nil {
			return errors.Join(err, away)
		}
		h.cfg.Lost(blob)
		return fmt.Errorf("%w: it was corrupt", store.ErrNotFound)
	}
	return err
}

// ownShards returns the shards that this node holds in the running epoch.
func (h *Handler) ownShards() []shard.Index {
	if m := h.chain.Committee().Member(h.cfg.Self); m != nil {
		return m.Shards
	}
	return nil
}
