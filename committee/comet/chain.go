package comet

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
)

// chain is a node's database with consensus on top of it. A node has one chain at a time. When it has fetched a
// snapshot, it replaces its chain with one on a new database.
type chain struct {
	log        *slog.Logger
	db         *database
	app        *app
	engine     *engine
	sw         *peerSwitch
	useCounter // counts those who read its state or its blocks

	stopping chan struct{}  // closed when stop begins
	starting sync.WaitGroup // consensus
	began    chan struct{}  // closed when it has started
	replaced chan struct{}  // closed when the node has replaced this chain
	work     sync.WaitGroup // the goroutines that watch, prune and take snapshots
}

// openChain starts a chain on n's directory, after replaying the blocks that a crash left unapplied. If it fails, it
// leaves nothing running.
func openChain(ctx context.Context, n *Node) (*chain, error) {
	cfg := &n.cfg
	db, err := openDatabase(cfg.Dir)
	if err != nil {
		return nil, err
	}
	db.onWrite = cfg.onWrite
	c, err := startChain(ctx, n, db)
	if err != nil {
		return nil, fmt.Errorf("open %s: %w", cfg.Dir, errors.Join(err, db.Close()))
	}
	return c, nil
}

func startChain(ctx context.Context, n *Node, db *database) (*chain, error) {
	cfg := &n.cfg
	if err := bindChain(db, cfg.chainHash()); err != nil {
		return nil, err
	}
	t, err := loadTree(db)
	if err != nil {
		return nil, err
	}
	a := newApp(cfg.Machine, cfg.Genesis, t, cfg.Logger)
	a.results, a.committed, a.dir = n.results, cfg.committed, cfg.Dir
	wait := !n.guard.hearHeights(nil, len(cfg.otherMembers()))
	e, err := newEngine(ctx, cfg, db, a, n.guard, wait)
	if err != nil {
		return nil, err
	}
	c := &chain{log: cfg.Logger, db: db, app: a, engine: e, stopping: make(chan struct{}), began: make(chan struct{}), replaced: make(chan struct{})}
	c.sw = newSwitch(cfg, e.reactors)
	c.sw.reached, c.sw.listens, c.sw.waits = e.sync.noteHeight, n.guard.needsWholeCommittee, e.rounds.WaitSync
	c.sw.voter = n.guard.address
	e.sync.takesPart = c.sw.takesPart
	maker := newSnapshotMaker(cfg, c, n.shelf)
	c.work.Go(func() { e.intake.run(c.stopping) })
	if err := c.sw.start(context.WithoutCancel(ctx)); err != nil {
		close(c.stopping)
		c.work.Wait()
		e.stop()
		return nil, fmt.Errorf("start consensus: %w", err)
	}
	c.work.Go(c.watchConsensus)
	c.work.Go(c.watchHalt)
	c.starting.Go(func() { c.startAfterHearing(context.WithoutCancel(ctx), n) })
	c.work.Go(func() { c.resolveDoubt(n.guard, cfg.doubtPatience, n.again) })
	c.work.Go(func() { c.trimLog(cfg.Dir) })
	if maker != nil {
		c.work.Go(maker.run)
	}
	if cfg.KeepBlocks > 0 {
		p := &pruner{keep: cfg.KeepBlocks, db: db, blocks: e.blocks, states: e.states, tree: t, shelf: n.shelf, log: cfg.Logger}
		c.work.Go(func() { c.pruneLoop(p) })
	}
	return c, nil
}

// loadTree is openTree, but returns a disk fault as an error.
func loadTree(db *database) (t *stateTree, err error) {
	defer catchFault(&err)
	return openTree(db)
}

// bindChain writes the chain's name into an empty database. In any other, it checks the name.
func bindChain(db *database, hash [32]byte) error {
	key := []byte("chain")
	have, err := db.Get(key)
	if err != nil {
		return fmt.Errorf("read the chain's name: %w", err)
	}
	if have == nil {
		return db.SetSync(key, hash[:])
	}
	if !bytes.Equal(have, hash[:]) {
		return fmt.Errorf("%w: it has genesis %x, not %x", ErrWrongChain, have[:8], hash[:8])
	}
	return nil
}

// watchConsensus halts the chain if consensus ends by itself. It returns when consensus has ended, at the latest in
// stop.
func (c *chain) watchConsensus() {
	select {
	case <-c.began:
	case <-c.app.halted:
		return // it never began
	case <-c.stopping:
		return // stop waits for startAfterHearing, and the reactor then for consensus
	}
	c.engine.consensus.Wait()
	if c.isRunning() {
		c.app.haltOn(errors.New("consensus ended; the log has the reason"))
	}
}

// watchHalt reports a halt, takes the node off the network and stops consensus. Otherwise CometBFT's message log
// would end the process if it had to begin a new file while the disk is full. It returns after a halt, or with stop.
func (c *chain) watchHalt() {
	select {
	case <-c.stopping:
	case <-c.app.halted:
		c.log.Error("the chain halted at this node", "height", c.app.height.Load(), "full", lacksRoom(c.app.haltedBy()), "err", c.app.haltedBy())
		c.sw.disconnectAll()
		select {
		case <-c.began:
			_ = c.engine.rounds.Stop() // it is running, unless stop was faster
		case <-c.stopping:
		}
	}
}

// isRunning returns false once stop has begun.
func (c *chain) isRunning() bool {
	select {
	case <-c.stopping:
		return false
	default:
		return true
	}
}

// stop waits until nobody uses the chain, then until nothing of it runs, except two goroutines that CometBFT's
// message log leaves behind. Call it only once.
func (c *chain) stop() error {
	idle, _ := c.shut()
	close(c.stopping)
	<-idle
	c.starting.Wait() // or consensus would start after it was stopped
	c.sw.stop(c.app.haltedBy() != nil)
	c.work.Wait()
	c.engine.stop()
	return c.db.Close()
}
