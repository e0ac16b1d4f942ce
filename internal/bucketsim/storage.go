package bucketsim

import (
	"bytes"
	"context"
	"iter"
	"sync"
	"sync/atomic"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/bls"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/p2p"
	"github.com/floe-storage/floe/p2p/exchange"
	"github.com/floe-storage/floe/p2p/wire"
	"github.com/floe-storage/floe/shard"
)

// storageNode holds all shards in memory. It serves a blob as long as the ledger has a claim to it. It is an
// [exchange.Handler].
type storageNode struct {
	chain *chain
	key   *bls.SecretKey

	cutOff        atomic.Bool // it answers no call
	refusesOrders atomic.Bool // it takes only blobs that are registered
	sawSecret     atomic.Bool // a sliver had the text secretMark

	mu    sync.Mutex // mu guards the field below.
	blobs map[shard.BlobID]storedBlob
}

type storedBlob struct {
	metadata *shard.Metadata
	slivers  map[exchange.SliverID]shard.Sliver
}

func errCutOff() error { return wire.Errorf(wire.CodeUnavailable, "the node is cut off") }

// Upload implements [exchange.Handler].
func (n *storageNode) Upload(ctx context.Context, from p2p.PeerID, h exchange.UploadHeader, md *shard.Metadata, slivers iter.Seq2[shard.Sliver, error]) (r exchange.UploadResult, err error) {
	if n.cutOff.Load() {
		return r, errCutOff()
	}
	blob := storedBlob{md, map[exchange.SliverID]shard.Sliver{}}
	for s, err := range slivers {
		if err != nil {
			return r, err
		}
		if bytes.Contains(s.Data, []byte(secretMark)) {
			n.sawSecret.Store(true)
		}
		blob.slivers[exchange.SliverID{Axis: s.Axis, Index: s.Index}] = s
		r.Stored++
	}
	n.mu.Lock()
	if _, known := n.blobs[h.Blob]; !known && md != nil {
		n.blobs[h.Blob] = blob
	}
	n.mu.Unlock()
	confirmation, err := n.Confirm(ctx, from, h.Blob, h.Persistence)
	r.Confirmation = &confirmation
	return r, err
}

// takeOrder answers an order. It keeps none: while the node takes orders, it takes any upload.
func (n *storageNode) takeOrder(context.Context, *ledger.SignedOrder) error {
	if n.refusesOrders.Load() {
		return wire.Errorf(wire.CodeBusy, "no orders now")
	}
	return nil
}

// Confirm implements [exchange.Handler].
func (n *storageNode) Confirm(_ context.Context, _ p2p.PeerID, id shard.BlobID, p committee.Persistence) (c exchange.SignedConfirmation, err error) {
	if _, err := n.findBlob(id); err != nil {
		return c, err
	}
	state, _ := n.chain.head()
	sys, err := ledger.ReadSystem(state)
	if err != nil {
		return c, err
	}
	if _, ok, err := ledger.ReadClaim(state, id, p); err != nil || !ok && n.refusesOrders.Load() {
		return c, wire.Errorf(wire.CodeNotRegistered, "the blob is not registered")
	}
	c.Message = committee.Confirmation{Epoch: sys.Epoch, Blob: id, Persistence: p}.Message()
	c.Signature = n.key.Sign(c.Message)
	return c, nil
}

func (n *storageNode) findBlob(id shard.BlobID) (storedBlob, error) {
	if n.cutOff.Load() {
		return storedBlob{}, errCutOff()
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	blob, ok := n.blobs[id]
	if !ok {
		return blob, wire.Errorf(wire.CodeNotFound, "no such blob")
	}
	return blob, nil
}

func (n *storageNode) findLivingBlob(id shard.BlobID) (storedBlob, error) {
	state, _ := n.chain.head()
	if !isClaimed(state, id) {
		return storedBlob{}, wire.Errorf(wire.CodeNotFound, "the blob has ended")
	}
	return n.findBlob(id)
}

func isClaimed(state ledger.Reader, id shard.BlobID) bool {
	status, err := ledger.ReadStatus(state, id)
	return err == nil && status.Kind != ledger.StatusNone
}

// dropUnclaimed frees the blobs that have ended. No upload may be running.
func (n *storageNode) dropUnclaimed() {
	state, _ := n.chain.head()
	n.mu.Lock()
	defer n.mu.Unlock()
	for id := range n.blobs {
		if !isClaimed(state, id) {
			delete(n.blobs, id)
		}
	}
}

// Metadata implements [exchange.Handler].
func (n *storageNode) Metadata(_ context.Context, _ p2p.PeerID, id shard.BlobID) (*shard.Metadata, error) {
	blob, err := n.findLivingBlob(id)
	return blob.metadata, err
}

// Sliver implements [exchange.Handler].
func (n *storageNode) Sliver(_ context.Context, _ p2p.PeerID, id shard.BlobID, which exchange.SliverID, _ exchange.Reserve) (shard.Sliver, error) {
	blob, err := n.findLivingBlob(id)
	if err != nil {
		return shard.Sliver{}, err
	}
	s, ok := blob.slivers[which]
	if !ok {
		return s, wire.Errorf(wire.CodeNotFound, "no such sliver")
	}
	return s, nil
}

// Status implements [exchange.Handler]. It reports no holdings, so writers always upload.
func (n *storageNode) Status(_ context.Context, _ p2p.PeerID, blobs []shard.BlobID) ([]exchange.Holding, error) {
	return make([]exchange.Holding, len(blobs)), nil
}

// Symbols implements [exchange.Handler]. A reader needs symbols only for a sliver that this node lacks.
func (n *storageNode) Symbols(context.Context, p2p.PeerID, exchange.SymbolRequest) (exchange.SymbolReply, error) {
	return exchange.SymbolReply{}, wire.Errorf(wire.CodeNotFound, "no symbols")
}

// SyncShard implements [exchange.Handler]. No shard ever moves.
func (n *storageNode) SyncShard(context.Context, p2p.PeerID, shard.Index, shard.BlobID, exchange.Reserve) iter.Seq2[exchange.ShardSliver, error] {
	return func(func(exchange.ShardSliver, error) bool) {}
}
