package comet

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/floe-storage/floe/committee/ledger"
)

var (
	// ErrHalted means that the chain stopped at this node: the disk failed, or
	// an invariant of consensus broke. It needs an operator and a restart. A disk
	// that is merely full is ErrNoRoom.
	ErrHalted = errors.New("comet: the chain halted at this node")
	// ErrWrongChain means that the directory holds another chain.
	ErrWrongChain = errors.New("comet: directory belongs to another chain")
)

// Node is a running member or follower of a chain.
type Node struct {
	cfg   Config
	log   *slog.Logger
	shelf *snapshotDir          // of snapshots
	chain atomic.Pointer[chain] // the running one; only joinLoop changes it
	lend  *snapshotServer       // nil without a host
	guard *signingGuard
	// results outlives a chain. So callers go on waiting for their transactions, and what was offered to one chain is
	// offered to the next.
	results *txOutcomes
	again   chan struct{} // has one element when consensus needs a restart

	closing   chan struct{} // closed when Close begins
	closeOnce sync.Once
	closeErr  error              // written inside closeOnce
	cancel    context.CancelFunc // ends joinLoop and the answers to peers
	work      sync.WaitGroup     // joinLoop
}

// Open starts a node on cfg.Dir, after replaying the blocks that a crash left unapplied. ctx bounds only the start.
// ErrLocked, ErrWrongChain and ErrSignState say what is wrong with the directory.
func Open(ctx context.Context, cfg Config) (*Node, error) {
	if err := cfg.validate(); err != nil {
		return nil, err
	}
	if cfg.Key == nil {
		if _, err := LoadOrCreateConsensusKey(cfg.Dir); err != nil {
			return nil, err
		}
	}
	if err := finishSwap(cfg.Dir); err != nil {
		return nil, err
	}
	signer, err := loadSigner(cfg.Dir, cfg.Key)
	if err != nil {
		return nil, err
	}
	n := &Node{cfg: cfg, log: cfg.Logger, guard: newSigningGuard(signer, cfg.Dir, cfg.alonePatience), results: newTxOutcomes(), again: make(chan struct{}, 1), closing: make(chan struct{})}
	if cfg.wrapSigner != nil {
		n.guard.signer = cfg.wrapSigner(n.guard.signer)
	}
	if cfg.SignTwice {
		n.guard.signer = doubleSigner{n.guard.signer, signer.Key.PrivKey, n.broadcastVote}
	}
	if n.shelf, err = openSnapshotDir(cfg.Dir, cfg.SnapshotEvery > 0); err != nil {
		return nil, err
	}
	c, err := openChain(ctx, n)
	if err != nil {
		return nil, err
	}
	n.chain.Store(c)
	life, cancel := context.WithCancel(context.WithoutCancel(ctx))
	n.cancel = cancel
	if cfg.Host != nil {
		n.lend = newSnapshotServer(n)
		n.lend.serve(life)
	}
	n.work.Go(func() { n.joinLoop(life) })
	return n, nil
}

// Close stops the node. It waits until nobody reads its state and nothing of it runs, except two goroutines that
// CometBFT's message log leaves behind. It may be called again and returns the same error.
func (n *Node) Close() error {
	n.closeOnce.Do(func() {
		close(n.closing)
		n.cancel()
		if n.lend != nil {
			n.lend.close()
		}
		n.work.Wait()
		if c := n.chain.Load(); !c.isShut() { // else replaceChain has failed
			n.closeErr = c.stop()
		}
	})
	return n.closeErr
}

// enterChain returns the running chain, which stays open until the caller calls its leave. While the chain is being
// replaced, enterChain waits, until ctx ends.
func (n *Node) enterChain(ctx context.Context) (*chain, error) {
	for {
		if err := n.checkOpen(); err != nil {
			return nil, err
		}
		c := n.chain.Load()
		if c.enter() {
			return c, nil
		}
		if err := n.awaitReplacement(ctx, c); err != nil {
			return nil, err
		}
	}
}

// awaitReplacement waits until another chain has taken the place of c, which was stopped. The error says why none
// will, or is ctx's.
func (n *Node) awaitReplacement(ctx context.Context, c *chain) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-c.replaced:
		return nil
	case <-n.closing:
		return ErrClosed
	case <-c.app.ended:
		return c.app.haltedBy()
	}
}

// checkOpen returns ErrClosed once Close has begun.
func (n *Node) checkOpen() error {
	select {
	case <-n.closing:
		return ErrClosed
	default:
		return nil
	}
}

// Genesis returns Config.Genesis. The caller must not modify it.
func (n *Node) Genesis() []byte { return n.cfg.Genesis }

// Height returns the last committed height, 0 at genesis.
func (n *Node) Height() uint64 { return n.chain.Load().app.height.Load() }

// Err returns an ErrHalted that says why the node halted for good. It returns nil while the node runs or waits for
// room, see [Node.Full].
func (n *Node) Err() error {
	if err := n.chain.Load().app.haltedBy(); errors.Is(err, ErrHalted) {
		return err
	}
	return nil
}

// Behind reports whether the ledger may be further than this node. Either the node has not heard yet how far the
// committee is, or it has and is not that far. Up to a third of the members that it hears may lie about it.
func (n *Node) Behind() bool {
	c := n.chain.Load()
	select {
	case <-c.began:
	default:
		return true
	}
	heights := slices.Collect(maps.Values(c.engine.sync.memberClaims()))
	return isBehind(int64(c.app.height.Load()), heights, len(n.cfg.otherMembers()), n.cfg.isMember())
}

// DoubtsVote reports whether the node does not vote on the next block yet, because it may have done so before it was
// restarted. That ends after some seconds.
func (n *Node) DoubtsVote() bool {
	c := n.chain.Load()
	select {
	case <-c.began:
		return c.doubtsNextVote(n.guard)
	default:
		return false
	}
}

// Peers returns how many nodes of the chain are connected.
func (n *Node) Peers() int { return n.chain.Load().sw.Peers().Size() }

// View calls fn with the last committed state. The state does not change while fn runs, whatever is committed
// meanwhile. fn must not keep r. View returns fn's error unchanged. Close waits for fn.
func (n *Node) View(ctx context.Context, fn func(r ledger.Reader, height uint64) error) (err error) {
	c, err := n.enterChain(ctx)
	if err != nil {
		return err
	}
	defer c.leave()
	defer catchFault(&err)
	r, height, release, ok := c.app.tree.holdLast()
	if !ok {
		return ErrClosed // impossible after Open has returned
	}
	defer release()
	return fn(r, height)
}

// AppHash returns the hash of the last committed state and its height. The header of the next height
// carries it.
func (n *Node) AppHash() ([]byte, uint64) {
	r, height, ok := n.chain.Load().app.tree.lastState()
	if !ok {
		return nil, 0
	}
	return r.t.Hash(), height
}
