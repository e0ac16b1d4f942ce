package comet

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"slices"
	"time"

	cmtconfig "github.com/cometbft/cometbft/config"
	cmttypes "github.com/cometbft/cometbft/types"

	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/committee/light"
	"github.com/floe-storage/floe/p2p"
)

// Config says how a node takes part in a chain.
type Config struct {
	// Dir holds all files of this package. It is created if missing. Only one node may use it at a time.
	Dir string
	// Key is the content of the consensus key's file, for a key that is not kept in Dir. Nil: the key is in Dir, or
	// is created there. The record of the last signature is always in Dir.
	Key []byte
	// ChainID, GenesisTime and Genesis are the same at all nodes of a chain and
	// never change. ChainID has at most 50 bytes. Genesis is what the state
	// machine starts from; it is not modified.
	ChainID     string
	GenesisTime time.Time
	Genesis     []byte
	// Host carries consensus traffic. It must outlive the node. Nil: a chain of one node.
	Host *p2p.Host
	// Peers returns the committee's network keys; the node leaves out its own. It is called again and again and must
	// not block. Nil or empty: the node dials nobody and waits to be dialed.
	Peers func() []p2p.PeerID
	// Seeds returns more peers to dial. They help a node that was away for so long that nobody may be left of the
	// committee it knows. What they say does not count as the committee's word. It is called like Peers. Nil: none.
	Seeds func() []p2p.PeerID
	// EmptyBlockInterval is how often an idle chain makes a block, so that its
	// clock moves. Zero: 10 s.
	EmptyBlockInterval time.Duration
	// KeepBlocks is how many of the last blocks the node keeps, with their results and the index of their
	// transactions. It removes older ones bit by bit, but keeps headers for as long as evidence against their signers
	// counts. Zero: it keeps all blocks, and every state of the tree. DefaultKeepBlocks suits a storage node.
	KeepBlocks uint64
	// SnapshotEvery is the number of heights between two snapshots of the state. The node leaves some out if they
	// would take more than a tenth of its time. It keeps the last two and lends them to nodes that join. It prunes no
	// block after them, whatever KeepBlocks says. Zero: it makes none and removes those that exist.
	// DefaultSnapshotEvery suits a storage node.
	SnapshotEvery uint64
	// Trust is what a node that is far behind trusts when it checks a peer's snapshot. Zero: the validators of the
	// genesis. The node's own last header takes its place if it is newer. After light's trust period, the weaker
	// rule of that package applies.
	Trust light.Root
	// Machine is the state machine. Nil: package ledger.
	Machine Machine
	// SignTwice makes the node send a second, contradictory vote after each of its own, for which it loses stake. It
	// makes an adversary for simulations.
	SignTwice bool
	// Logger receives log records; nil: nothing is logged.
	Logger *slog.Logger

	joinDistance   uint64                                              // for tests; zero: 1000
	doubtPatience  time.Duration                                       // for tests; zero: 4 s
	alonePatience  time.Duration                                       // for tests; zero: 5 s
	helloTimeout   time.Duration                                       // for tests; zero: 10 s
	wrapSigner     func(cmttypes.PrivValidator) cmttypes.PrivValidator // for tests; nil: unchanged
	committed      func(ledger.Reader)                                 // for tests; called after each commit
	onWrite        func() error                                        // for tests; see database.onWrite
	evidenceBlocks int64                                               // for tests; zero: from the ledger, or 100,000
	evidenceAge    time.Duration                                       // for tests; zero: from the ledger, or 48 h
}

// DefaultKeepBlocks is eleven days of an idle chain, and more than an hour of one that makes blocks without a pause.
const DefaultKeepBlocks = 100_000

// DefaultSnapshotEvery is half a day of an idle chain. The state is written once in that time. A node that joins
// replays the blocks since the last snapshot, in seconds.
const DefaultSnapshotEvery = 5_000

// joinDistance is how far behind a node must be to look for a snapshot: it replays fewer blocks in less time than a
// snapshot takes.
const joinDistance = 1000

// minKeepBlocks leaves some blocks for a peer that has just missed a few.
const minKeepBlocks = 16

const defaultEmptyBlockInterval = 10 * time.Second

// Consensus parameters of every chain. With blocks of more than 1 MiB a round
// does not last long enough under load, and no block is ever agreed on.
const (
	initialHeight   = 1
	maxBlockSize    = 1 << 20
	maxEvidenceSize = 128 << 10 // the rest must hold the commit and some transactions

	// Evidence counts until both of them have passed, unless the ledger's rules say for how long.
	evidenceBlocks = 100_000
	evidenceAge    = 48 * time.Hour
)

// Limits of the mempool, which holds the transactions that wait for a block, and of consensus.
const (
	maxMempoolTxs   = 5000
	maxMempoolSize  = 32 << 20
	manyPeers       = 10 // from this many peers on, gossip is spaced out
	crowd           = 40 // from this many on, even more
	blockSpacing    = 50 * time.Millisecond
	proposeTimeout  = time.Second // the cost of a dead proposer
	voteTimeout     = 300 * time.Millisecond
	clockTolerance  = time.Hour              // a node further behind would refuse agreed blocks, and halt
	voteTimeoutMore = 100 * time.Millisecond // per round; below 100 ms a loaded chain never agrees
)

// validate fills in the defaults and returns all faults joined.
func (c *Config) validate() error {
	var errs []error
	if c.Dir == "" {
		errs = append(errs, errors.New("dir is not set"))
	}
	if c.ChainID == "" || len(c.ChainID) > cmttypes.MaxChainIDLen {
		errs = append(errs, fmt.Errorf("chain ID %q: want 1 to %d bytes", c.ChainID, cmttypes.MaxChainIDLen))
	}
	if c.GenesisTime.IsZero() {
		errs = append(errs, errors.New("genesis time is not set"))
	}
	if c.EmptyBlockInterval < 0 {
		errs = append(errs, fmt.Errorf("empty block interval %v is negative", c.EmptyBlockInterval))
	}
	if c.EmptyBlockInterval == 0 {
		c.EmptyBlockInterval = defaultEmptyBlockInterval
	}
	if c.KeepBlocks != 0 && c.KeepBlocks < minKeepBlocks {
		errs = append(errs, fmt.Errorf("keep blocks is %d, want 0 or at least %d", c.KeepBlocks, minKeepBlocks))
	}
	if !c.Trust.IsZero() && c.Trust.ChainID != c.ChainID {
		errs = append(errs, fmt.Errorf("trust root %v is of another chain", c.Trust))
	}
	if c.doubtPatience == 0 {
		c.doubtPatience = doubtPatience
	}
	if c.alonePatience == 0 {
		c.alonePatience = alonePatience
	}
	if c.joinDistance == 0 {
		c.joinDistance = joinDistance
	}
	if c.Machine == nil {
		c.Machine = &ledgerMachine{}
	}
	if c.evidenceBlocks == 0 {
		c.evidenceBlocks, c.evidenceAge = evidenceBlocks, evidenceAge
	} else {
		c.Machine = struct{ Machine }{c.Machine} // hides what the machine says about evidence
	}
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
	if err := errors.Join(errs...); err != nil {
		return fmt.Errorf("comet: config: %w", err)
	}
	return nil
}

// otherMembers returns the committee without ourselves.
func (c *Config) otherMembers() []p2p.PeerID {
	return c.withoutSelf(c.Peers)
}

// otherSeeds returns the seeds without ourselves.
func (c *Config) otherSeeds() []p2p.PeerID { return c.withoutSelf(c.Seeds) }

func (c *Config) withoutSelf(list func() []p2p.PeerID) []p2p.PeerID {
	if list == nil || c.Host == nil {
		return nil
	}
	self := c.Host.ID()
	return slices.DeleteFunc(slices.Clone(list()), func(p p2p.PeerID) bool { return p == self || p.IsZero() })
}

// isMember reports whether we are in the committee.
func (c *Config) isMember() bool {
	return c.Peers != nil && c.Host != nil && slices.Contains(c.Peers(), c.Host.ID())
}

// chainHash identifies the chain: two nodes are on the same chain if it is equal.
func (c *Config) chainHash() [32]byte {
	h := sha256.New()
	h.Write([]byte("floe chain 1\x00"))
	h.Write([]byte{byte(len(c.ChainID))})
	h.Write([]byte(c.ChainID))
	h.Write(binary.LittleEndian.AppendUint64(nil, uint64(c.GenesisTime.UnixNano())))
	h.Write(c.Genesis)
	return [32]byte(h.Sum(nil))
}

// genesisDoc returns the genesis in CometBFT's form. It names the state machine's genesis by hash. The validators
// come from [app.InitChain].
func (c *Config) genesisDoc() *cmttypes.GenesisDoc {
	params := cmttypes.DefaultConsensusParams()
	params.Block.MaxBytes = maxBlockSize
	params.Block.MaxGas = ledger.MaxBlockWork // the mempool keeps within it
	params.Evidence.MaxBytes = maxEvidenceSize
	params.Evidence.MaxAgeNumBlocks, params.Evidence.MaxAgeDuration = c.evidenceBlocks, c.evidenceAge
	hash := c.chainHash()
	return &cmttypes.GenesisDoc{
		ChainID:         c.ChainID,
		GenesisTime:     c.GenesisTime.UTC(),
		InitialHeight:   initialHeight,
		ConsensusParams: params,
		AppState:        []byte(`"` + hex.EncodeToString(hash[:]) + `"`),
	}
}

func (c *Config) engineConfig() *cmtconfig.Config {
	out := cmtconfig.DefaultConfig()
	cs := out.Consensus
	cs.SetWalFile(filepath.Join(LogDir(c.Dir), "wal"))
	cs.CreateEmptyBlocks = false
	cs.CreateEmptyBlocksInterval = c.EmptyBlockInterval
	cs.TimeoutPropose, cs.TimeoutProposeDelta = proposeTimeout, 2*voteTimeoutMore
	cs.TimeoutPrevote, cs.TimeoutPrevoteDelta = voteTimeout, voteTimeoutMore
	cs.TimeoutPrecommit, cs.TimeoutPrecommitDelta = voteTimeout, voteTimeoutMore
	cs.TimeoutCommit = blockSpacing
	cs.SkipTimeoutCommit = false
	cs.BlockTimeTolerance = clockTolerance
	cs.PeerQueryMaj23SleepDuration = time.Second
	cs.PeerGossipSleepDuration = 10 * time.Millisecond
	switch n := len(c.otherMembers()); {
	case n >= crowd:
		cs.PeerGossipSleepDuration = 50 * time.Millisecond
	case n > manyPeers:
		cs.PeerGossipSleepDuration = 20 * time.Millisecond
	}
	mp := out.Mempool
	mp.Size, mp.MaxTxsBytes = 2*maxMempoolTxs, 2*maxMempoolSize // twice the queue's limits: the queue fills up first
	mp.Recheck, mp.CacheSize = false, 0                         // the queue does both
	mp.MaxTxBytes = ledger.MaxTxSize
	return out
}
