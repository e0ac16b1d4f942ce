package comet

import (
	"errors"
	"sync"
	"time"

	"github.com/cometbft/cometbft/consensus"
	cmtp2p "github.com/cometbft/cometbft/p2p"
	bcproto "github.com/cometbft/cometbft/proto/tendermint/blocksync"
	"github.com/cometbft/cometbft/state"
	"github.com/cometbft/cometbft/store"
	"github.com/cometbft/cometbft/types"

	"github.com/floe-storage/floe/p2p"
)

// How a node that has fallen behind catches up.
const (
	syncChannel     = byte(0x40)
	syncPriority    = 4                      // below everything that consensus waits for
	syncWindow      = 32                     // blocks asked for or held at once: 32 MiB if they are full
	perPeerWindow   = 8                      // of these from one peer
	syncPatience    = 5 * time.Second        // for a block, before we ask another peer
	syncStrikes     = 5                      // blocks that did not come, before we punish the peer
	syncTick        = 500 * time.Millisecond // how often we look for late blocks
	farBehind       = 10                     // blocks; a node less far behind first waits a tick for gossip
	statusHeartbeat = 15 * time.Second       // how often we tell which blocks we have, which also shows that we are alive
)

// syncReactor fetches blocks from peers that have more of them. It runs beside the gossip of consensus, which can
// stall on its own. It replaces CometBFT's block sync. Run beside consensus, that one takes 20 blocks per second,
// falls behind the gossip that it should help, and accuses peers with small blocks of being slow.
type syncReactor struct {
	cmtp2p.BaseReactor

	blocks   *store.BlockStore
	states   state.Store
	executor *state.BlockExecutor
	rounds   *consensus.Reactor

	takesPart func() bool    // whether gossip brings blocks
	floor     int64          // our height at the start; after a snapshot it is above the newest block
	distance  int64          // this far behind, a snapshot may be the better way
	far       chan struct{}  // has one element when we are that far behind, or need blocks that all peers have pruned
	heard     chan struct{}  // has one element when a peer has told its height
	stopping  chan struct{}  // closed by OnStop
	work      sync.WaitGroup // the one goroutine of run
	wake      chan struct{}  // has one element when there is news

	mu       sync.Mutex // mu guards the fields below.
	paused   bool       // no blocks are fetched while a snapshot is
	peers    map[cmtp2p.ID]*syncPeer
	fetching map[int64]*blockFetch // by height
	last     int64                 // our height at the last tick
	toldAt   time.Time
}

// syncPeer is a peer and the blocks that it says it has.
type syncPeer struct {
	cmtp2p.Peer
	base, height int64
	asked        int // requested blocks that have not arrived
	strikes      int
}

// blockFetch is a block that was requested, or has to be.
type blockFetch struct {
	from  cmtp2p.ID
	at    time.Time
	block *types.Block  // nil until it has arrived
	proof *types.Commit // of the block, if it was the newest; else the block after it has one
	late  cmtp2p.ID     // the peer that was asked before and did not answer
}

func newSyncReactor(floor int64, distance uint64, blocks *store.BlockStore, states state.Store, executor *state.BlockExecutor, rounds *consensus.Reactor) *syncReactor {
	r := &syncReactor{
		takesPart: func() bool { return true },
		floor:     floor,
		distance:  int64(distance),
		far:       make(chan struct{}, 1),
		heard:     make(chan struct{}, 1),
		blocks:    blocks,
		states:    states,
		executor:  executor,
		rounds:    rounds,
		stopping:  make(chan struct{}),
		wake:      make(chan struct{}, 1),
		peers:     map[cmtp2p.ID]*syncPeer{},
		fetching:  map[int64]*blockFetch{},
	}
	r.BaseReactor = *cmtp2p.NewBaseReactor("Sync", r)
	return r
}

// OnStart starts the only goroutine, which ends with OnStop.
func (r *syncReactor) OnStart() error {
	r.work.Go(r.run)
	return nil
}

// OnStop waits until no block is being handed to consensus.
func (r *syncReactor) OnStop() {
	close(r.stopping)
	r.work.Wait()
}

// GetChannels implements [cmtp2p.Reactor].
func (r *syncReactor) GetChannels() []*cmtp2p.ChannelDescriptor {
	return []*cmtp2p.ChannelDescriptor{{
		ID:                  syncChannel,
		Priority:            syncPriority,
		SendQueueCapacity:   2 * syncWindow,
		RecvMessageCapacity: maxMessageSize,
		MessageType:         &bcproto.Message{},
	}}
}

// AddPeer tells a new peer which blocks we have, and our height in consensus if that has begun.
func (r *syncReactor) AddPeer(p cmtp2p.Peer) {
	p.TrySend(r.statusMessage())
	if !r.rounds.WaitSync() {
		p.TrySend(heightMessage(r.height()))
	}
}

// RemovePeer forgets a peer. Other peers are then asked for the blocks that it owed.
func (r *syncReactor) RemovePeer(p cmtp2p.Peer, _ any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.peers, p.ID())
	for height, f := range r.fetching {
		if f.from == p.ID() && f.block == nil {
			delete(r.fetching, height)
		}
	}
	r.wakeLoop()
}

func (r *syncReactor) statusMessage() cmtp2p.Envelope {
	return cmtp2p.Envelope{ChannelID: syncChannel, Message: &bcproto.StatusResponse{Base: r.blocks.Base(), Height: r.blocks.Height()}}
}

// Receive implements [cmtp2p.Reactor].
func (r *syncReactor) Receive(e cmtp2p.Envelope) {
	switch msg := e.Message.(type) {
	case *bcproto.StatusResponse:
		r.receiveStatus(e.Src, msg)
	case *bcproto.BlockRequest:
		r.sendBlock(e.Src, msg.Height)
	case *bcproto.BlockResponse:
		block, err := types.BlockFromProto(msg.Block)
		if err != nil {
			r.Switch.StopPeerForError(e.Src, err)
			return
		}
		var proof *types.Commit
		if msg.ExtCommit != nil {
			extended, err := types.ExtendedCommitFromProto(msg.ExtCommit)
			if err != nil {
				r.Switch.StopPeerForError(e.Src, err)
				return
			}
			proof = extended.ToCommit()
		}
		r.receiveBlock(e.Src, block, proof)
	case *bcproto.NoBlockResponse:
		r.mu.Lock()
		defer r.mu.Unlock()
		if f := r.fetching[msg.Height]; f != nil && f.from == e.Src.ID() && f.block == nil {
			r.missLocked(msg.Height, f)
		}
	default:
		r.Switch.StopPeerForError(e.Src, errSyncMessage)
	}
}

var errSyncMessage = errors.New("comet: not a message of block sync")

func (r *syncReactor) receiveStatus(src cmtp2p.Peer, msg *bcproto.StatusResponse) {
	if msg.Base < 0 || msg.Height < msg.Base {
		r.Switch.StopPeerForError(src, errSyncMessage)
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	p := r.peers[src.ID()]
	if p == nil || p.Peer != src {
		p = &syncPeer{Peer: src}
		r.peers[src.ID()] = p
	}
	p.base, p.height = msg.Base, msg.Height
	r.wakeLoop()
	select {
	case r.heard <- struct{}{}:
	default:
	}
}

// noteHeight notes that a peer has a new height.
func (r *syncReactor) noteHeight(src cmtp2p.Peer, height int64) {
	ours := r.height()
	r.mu.Lock()
	defer r.mu.Unlock()
	p := r.peers[src.ID()]
	if p == nil || p.Peer != src || p.height >= height {
		return
	}
	p.height = height
	if height > ours {
		r.wakeLoop()
	}
}

// memberClaims returns the heights that connected members of the committee have told.
func (r *syncReactor) memberClaims() map[p2p.PeerID]int64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	claims := map[p2p.PeerID]int64{}
	for _, p := range r.peers {
		if member, ok := p.Peer.(*peer); ok && p.IsPersistent() {
			claims[member.id] = p.height
		}
	}
	return claims
}

// sendBlock sends a block, unless the peer already has plenty of them to read.
func (r *syncReactor) sendBlock(src cmtp2p.Peer, height int64) {
	if p, ok := src.(*peer); ok && p.queued.Load() > maxQueuedSize/2 {
		return
	}
	block := r.blocks.LoadBlockProto(height)
	if block == nil {
		src.TrySend(cmtp2p.Envelope{ChannelID: syncChannel, Message: &bcproto.NoBlockResponse{Height: height}})
		return
	}
	answer := &bcproto.BlockResponse{Block: block}
	if height >= r.blocks.Height()-1 { // the next block may not exist yet when this one arrives
		if proof := r.blocks.LoadSeenCommit(height); proof != nil {
			answer.ExtCommit = proof.WrappedExtendedCommit().ToProto()
		}
	}
	src.TrySend(cmtp2p.Envelope{ChannelID: syncChannel, Message: answer})
}

// receiveBlock accepts a requested block. It drops all others: they are late.
func (r *syncReactor) receiveBlock(src cmtp2p.Peer, block *types.Block, proof *types.Commit) {
	r.mu.Lock()
	defer r.mu.Unlock()
	f := r.fetching[block.Height]
	if f == nil || f.from != src.ID() || f.block != nil {
		return
	}
	f.block, f.proof = block, proof
	if p := r.peers[f.from]; p != nil {
		p.asked--
		p.strikes = 0
	}
	r.wakeLoop()
}

func (r *syncReactor) wakeLoop() {
	select {
	case r.wake <- struct{}{}:
	default:
	}
}

// run fetches blocks and hands them to consensus, until OnStop.
func (r *syncReactor) run() {
	tick := time.NewTicker(syncTick)
	defer tick.Stop()
	for {
		ticked := false
		select {
		case <-r.stopping:
			return
		case <-tick.C:
			ticked = true
		case <-r.wake:
		}
		for r.ingestNext() {
			r.requestBlocks(false)
		}
		r.requestBlocks(ticked)
		if ticked {
			r.tellStatus()
		}
	}
}

// tellStatus tells the peers from time to time which blocks we have. They hear of each new height at once.
func (r *syncReactor) tellStatus() {
	now := time.Now()
	r.mu.Lock()
	due := now.Sub(r.toldAt) >= statusHeartbeat
	if due {
		r.toldAt = now
	}
	r.mu.Unlock()
	if due {
		r.Switch.TryBroadcast(r.statusMessage())
	}
}

// requestBlocks asks for missing blocks if gossip does not bring them. It brings none to followers.
func (r *syncReactor) requestBlocks(ticked bool) {
	now, next := time.Now(), r.height()+1
	r.mu.Lock()
	defer r.mu.Unlock()
	stalled := ticked && r.last == next
	if ticked {
		r.last = next
	}
	best := r.bestLocked(next)
	if r.paused {
		return
	}
	for height, f := range r.fetching {
		switch {
		case height < next:
			r.dropLocked(height, f)
		case f.block == nil && f.from != "" && now.Sub(f.at) > syncPatience:
			r.missLocked(height, f)
		}
	}
	switch gossip := r.takesPart(); {
	case best < next, gossip && best == next: // the newest is on its way
		return
	case gossip && !stalled && len(r.fetching) == 0 && best-next < farBehind:
		return
	}
	for height := next; height <= min(best, next+syncWindow-1); height++ {
		f := r.fetching[height]
		if f != nil && f.from != "" {
			continue
		}
		if f == nil {
			f = &blockFetch{}
		}
		r.askLocked(height, f, now)
	}
}

// bestLocked returns the greatest height of a peer. It signals on r.far if we are far behind.
func (r *syncReactor) bestLocked(next int64) (best int64) {
	for _, p := range r.peers {
		best = max(best, p.height)
	}
	if best-next >= r.distance || best > next && !r.reachLocked(next) {
		select {
		case r.far <- struct{}{}:
		default:
		}
	}
	return best
}

// reachLocked reports whether some peer has a block.
func (r *syncReactor) reachLocked(height int64) bool {
	for _, p := range r.peers {
		if p.base <= height && height <= p.height {
			return true
		}
	}
	return false
}

// leastSnapshot returns the lowest height whose snapshot helps, because it saves many blocks, or blocks that no peer
// has.
func (r *syncReactor) leastSnapshot() uint64 {
	next := r.height() + 1
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.reachLocked(next) {
		next += r.distance / 2
	}
	return uint64(next)
}

// height returns our height.
func (r *syncReactor) height() int64 { return max(r.blocks.Height(), r.floor) }

// setPaused stops fetching, or lets it go on.
func (r *syncReactor) setPaused(paused bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.paused = paused
	if !paused {
		r.wakeLoop()
	}
}

// askLocked asks the least busy peer that has the block and was not late with it.
func (r *syncReactor) askLocked(height int64, f *blockFetch, now time.Time) {
	var to *syncPeer
	for id, p := range r.peers {
		has := p.base <= height && height <= p.height && p.asked < perPeerWindow
		if has && (id != f.late || len(r.peers) == 1) && (to == nil || p.asked < to.asked) {
			to = p
		}
	}
	if to == nil || !to.TrySend(cmtp2p.Envelope{ChannelID: syncChannel, Message: &bcproto.BlockRequest{Height: height}}) {
		return
	}
	to.asked++
	f.from, f.at = to.ID(), now
	r.fetching[height] = f
}

// dropLocked forgets a block. If it has not arrived, the peer no longer owes it.
func (r *syncReactor) dropLocked(height int64, f *blockFetch) {
	if p := r.peers[f.from]; p != nil && f.block == nil {
		p.asked--
	}
	delete(r.fetching, height)
}

// missLocked counts a block that did not arrive against the peer that was asked for it.
func (r *syncReactor) missLocked(height int64, f *blockFetch) {
	r.dropLocked(height, f)
	r.fetching[height] = &blockFetch{late: f.from}
	if p := r.peers[f.from]; p != nil {
		if p.strikes++; p.strikes >= syncStrikes {
			p.strikes, p.height = 0, 0 // until it tells its height again
		}
	}
}
