package exchange

import (
	"context"
	"iter"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/p2p"
	"github.com/floe-storage/floe/shard"
)

// Handler is the part of a storage node that the server needs. Many goroutines call its methods at once.
// The connection proves from. A method returns a *wire.Error to choose what the peer learns; for other
// errors the peer learns only that the call failed (see wire.Answer). ctx ends when the server closes.
// Methods must end soon after it, because the server waits for them.
type Handler interface {
	// Upload stores an upload. md is decoded but not verified; it is nil if the writer sent none. slivers
	// yields the slivers as they arrive. Each has an axis, an index below the number of shards, and the
	// size that follows from h.Size. They are not verified and belong to the handler. The sequence can be
	// read only once. An error in it means that the rest will not arrive; the handler then returns that
	// error, and may keep what it has.
	//
	// To accept, Upload reads the sequence to its end. It returns nil only when everything that it counts
	// as stored is durable, including the confirmation. To refuse, it returns early; then the writer
	// learns that at once. Slivers that the node already has count as stored and are not an error.
	Upload(ctx context.Context, from p2p.PeerID, h UploadHeader, md *shard.Metadata, slivers iter.Seq2[shard.Sliver, error]) (UploadResult, error)

	// Confirm returns a confirmation if the node durably holds all slivers for its shards.
	Confirm(ctx context.Context, from p2p.PeerID, blob shard.BlobID, p committee.Persistence) (SignedConfirmation, error)

	// Metadata returns verified metadata. The server does not change it.
	Metadata(ctx context.Context, from p2p.PeerID, blob shard.BlobID) (*shard.Metadata, error)

	// Sliver returns a sliver whose data does not change while it is sent. It must call reserve before it
	// reads.
	Sliver(ctx context.Context, from p2p.PeerID, blob shard.BlobID, id SliverID, reserve Reserve) (shard.Sliver, error)

	// Status returns what the node has of each blob, in their order.
	Status(ctx context.Context, from p2p.PeerID, blobs []shard.BlobID) ([]Holding, error)

	// Symbols returns the symbols from the sources that the node has, with proofs if r.Proofs is set. r
	// has at least one target and one source, all below the number of shards and without duplicates, and
	// the answer fits MaxBody. The server does not change the reply. It has reserved memory for the reply
	// and for one source of r.SymbolSize. So the handler must read only such sources, and one after the
	// other.
	Symbols(ctx context.Context, from p2p.PeerID, r SymbolRequest) (SymbolReply, error)

	// SyncShard yields the node's slivers of a shard that others should keep. It starts at blob first and
	// follows the order of blob IDs, with the primary sliver of a blob before the secondary one. The data
	// of a sliver must not change while it is sent. An error ends the sequence; if it comes first, the
	// call is refused. Before SyncShard reads a sliver, it calls reserve. If reserve fails, it yields that
	// error with the blob, from which the peer continues later.
	SyncShard(ctx context.Context, from p2p.PeerID, at shard.Index, first shard.BlobID, reserve Reserve) iter.Seq2[ShardSliver, error]
}

// SliverLender is a [Handler] that reuses the memory of the slivers that it sends.
type SliverLender interface {
	// LendSliver is called instead of Handler.Sliver. The server calls giveBack once when it no longer needs
	// the data, also after an error.
	LendSliver(ctx context.Context, from p2p.PeerID, blob shard.BlobID, id SliverID, reserve Reserve) (s shard.Sliver, giveBack func(), err error)
}

// Reserve reserves memory for one sliver and releases the memory for the previous one. An error says that
// there is not enough memory: the handler must read nothing and return the error.
type Reserve func(bytes int) error
