package upkeep

import (
	"context"
	"crypto/ed25519"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/node/custody"
	"github.com/floe-storage/floe/p2p/tracing"
	"github.com/floe-storage/floe/repair"
	"github.com/floe-storage/floe/shard"
	"github.com/floe-storage/floe/shard/store"
)

// availabilityLimit bounds the blobs whose announcements are remembered.
const availabilityLimit = 100_000

// Others is the other members, as the repairer and the migrator use them.
type Others interface {
	repair.Peers
	repair.Holders
}

// Config configures a [Keeper]. Fields without a default are required.
type Config struct {
	Self    committee.NodeID
	Params  shard.Params
	Chain   *custody.Chain
	Custody *custody.Custody
	Store   *store.Store
	Others  Others
	Account ed25519.PrivateKey // pays for reports
	// Behind reports whether the ledger may be further than this node. Nil: never.
	Behind func() bool
	// Forgets is called each time before the keeper looks for data that need not be kept. It may be nil.
	Forgets func()
	// Busy reports whether the node is serving others; the scrub then waits. Nil: never.
	Busy func() bool
	// Arriving is repair.Config.Arriving. Nil: no blob is arriving.
	Arriving func(id shard.BlobID) bool
	// Spare is repair.Config.Spare. Nil: no bound.
	Spare func() int64
	// Restored, Lost, Digest and Fault are repair.Config's OnRestored, OnLost, OnDigest and OnFault. Moved is
	// repair.MigratorConfig's OnMoved. They may be nil.
	Restored func(id shard.BlobID, slivers []repair.Restored)
	Moved    func(id shard.BlobID, shards []shard.Index)
	Lost     func(id shard.BlobID, shards []shard.Index)
	Digest   func(repair.Digest)
	Fault    func(from committee.NodeID, f repair.Fault)
	// Inconsistent is repair.Config.OnInconsistent: it receives proofs that blobs were encoded wrongly. It may be
	// nil.
	Inconsistent func(id shard.BlobID, md *shard.Metadata, proof *shard.InconsistencyProof)
	// RepairGrace is how long a newly certified blob may take to arrive by itself.
	RepairGrace time.Duration
	// ReclaimInterval is how often the room of forgotten data is given back to the disk.
	ReclaimInterval time.Duration
	// ScrubPeriod is the time within which every sliver is read again.
	ScrubPeriod time.Duration
	// Patience is how long the migrator waits for a former holder. 0: its default.
	Patience time.Duration
	Logger   *slog.Logger
}

// Keeper keeps one node's slivers.
type Keeper struct {
	cfg      Config
	self     committee.NodeID
	params   shard.Params
	chain    *custody.Chain
	custody  *custody.Custody
	store    *store.Store
	log      *slog.Logger
	repairer *repair.Repairer
	migrator *repair.Migrator
	moving   repair.Moving
	scrubber scrubState
	turned   chan struct{}   // signals TakeOver that an epoch has begun
	released chan struct{}   // signals Release that shards may have been taken over
	accused  chan struct{}   // signals Answer that somebody may have complained about this node
	swept    committee.Epoch // in which ended blobs were last looked for; only Release uses it
	scanned  committee.Epoch // in which lost slivers were last looked for; used by Start, then only by TakeOver
	lost     []shard.Index   // shards that the former holders did not hand over in that epoch; only TakeOver uses it
	awaited  atomic.Uint32   // the epoch that moving is about
	hurried  atomic.Bool     // the time to move shards is running out
	pulled   atomic.Pointer[pulledShards]
	pullEnds chan struct{} // signals watchDeadlines that pulled is set
}

// New returns a keeper that does nothing yet.
func New(cfg Config) (*Keeper, error) {
	k := &Keeper{
		cfg: cfg, self: cfg.Self, params: cfg.Params, chain: cfg.Chain, custody: cfg.Custody, store: cfg.Store, log: cfg.Logger,
		turned: make(chan struct{}, 1), released: make(chan struct{}, 1), accused: make(chan struct{}, 1), pullEnds: make(chan struct{}, 1),
	}
	var err error
	if k.repairer, err = repair.New(repair.Config{
		Self: k.self, Peers: cfg.Others, Store: repairStore{k.store, k.custody}, Ledger: k.chain,
		Availability: repair.NewAvailability(availabilityLimit), Grace: cfg.RepairGrace, Arriving: cfg.Arriving,
		Committees: k.chain.Near, Settled: k.chain.Settled,
		OnAttempt: traceRepair, OnRestored: cfg.Restored, OnLost: cfg.Lost, OnDigest: cfg.Digest, OnFault: cfg.Fault,
		OnInconsistent: cfg.Inconsistent, Spare: cfg.Spare, Moving: k.isMovingHere, Holders: k.chain.Holders, Logger: k.log,
	}); err != nil {
		return nil, err
	}
	k.migrator, err = repair.NewMigrator(repair.MigratorConfig{
		Self: k.self, Params: k.params, Holders: cfg.Others, Store: repairStore{k.store, k.custody}, Ledger: k.chain,
		Patience: cfg.Patience, Hurry: k.hurried.Load, OnFault: cfg.Fault, OnMoved: cfg.Moved, Logger: k.log,
	})
	return k, err
}

// traceRepair starts a trace of a blob's repair.
func traceRepair(ctx context.Context, id shard.BlobID) (context.Context, func(error)) {
	ctx, span := tracing.Start(ctx, "repair")
	tracing.Note(span, "blob", id)
	return ctx, span.End
}

// Start notes the work to be done, before the loops run. A caller that asks afterwards sees all of it waiting.
func (k *Keeper) Start(ctx context.Context) error {
	t, err := readTakeoverPlan(ctx, k.chain.Ledger, k.self)
	if err != nil {
		return err
	}
	if k.expectShards(t); len(t.moves) > 0 {
		return k.repairer.Scan(ctx) // except for what TakeOver moves here first
	}
	return k.scanShards(ctx, t.epoch)
}

// Turn makes the keeper look for what the node should hold and lacks, and for what it no longer needs to hold. Call
// it whenever an epoch has begun.
func (k *Keeper) Turn() { signal(k.turned); signal(k.released) }

// Taken makes the keeper look for shards that others may have taken over, or may have complained about.
func (k *Keeper) Taken() { signal(k.released); signal(k.accused) }

// signal wakes the goroutine that waits on c, now or when it waits next.
func signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default: // the last signal has not been received yet
	}
}

// Repairer returns the repairer, which restores slivers. The caller must call its Run.
func (k *Keeper) Repairer() *repair.Repairer { return k.repairer }

// Moved returns statistics of what was moved here from former holders of shards.
func (k *Keeper) Moved() repair.MigratorStats { return k.migrator.Stats() }

// Metrics returns the metrics of repairing and moving.
func (k *Keeper) Metrics() []prometheus.Collector {
	return append(k.repairer.Metrics(), k.migrator.Metrics()...)
}

// Repaired waits until no shard is being moved here and nothing is left to repair.
func (k *Keeper) Repaired(ctx context.Context) error {
	if err := k.moving.Wait(ctx); err != nil {
		return err
	}
	return k.repairer.WaitIdle(ctx)
}
