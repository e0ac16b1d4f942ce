package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"

	"github.com/floe-storage/floe/shard"
	"github.com/floe-storage/floe/shard/store"
)

const shards = 7 // all on one node

// sizes are the upper limits for the sizes of blobs. With the first, slivers lie beside their keys. With the second,
// many slivers fit into a segment, and with the third, few do.
var sizes = []int{2000, 60_000, 900_000}

// isRarelyRead chooses slivers so that large blobs are written partly through the system's cache and partly past it.
func isRarelyRead(a shard.Axis, i shard.SliverIndex) bool { return a != shard.Primary || i%4 != 0 }

// blob is a blob as it is stored.
type blob struct {
	id    shard.BlobID
	md    *shard.Metadata
	items []shard.StoredSliver
}

// blobMaker generates blobs from their numbers.
type blobMaker struct {
	seed   uint64
	params shard.Params
}

func newBlobs(seed uint64) (blobMaker, error) {
	p, err := shard.NewParams(shards)
	return blobMaker{seed, p}, err
}

func (g blobMaker) make(n int) (blob, error) {
	var key [32]byte
	for i := range 8 {
		key[i], key[8+i] = byte(g.seed>>(8*i)), byte(n>>(8*i))
	}
	src := rand.NewChaCha8(key)
	data := make([]byte, 1+rand.New(src).IntN(sizes[n%len(sizes)]))
	_, _ = src.Read(data)
	md, pairs, err := shard.Encode(g.params, data)
	if err != nil {
		return blob{}, err
	}
	b := blob{id: md.ID(), md: md}
	for i, pair := range pairs {
		at := g.params.ShardOf(b.id, shard.PairIndex(i))
		b.items = append(b.items, shard.StoredSliver{Shard: at, Sliver: pair.Primary}, shard.StoredSliver{Shard: at, Sliver: pair.Secondary})
	}
	return b, nil
}

func (b blob) put(ctx context.Context, s *store.Store) error {
	if err := s.PutMetadata(ctx, b.id, b.md); err != nil {
		return err
	}
	return s.PutSlivers(ctx, b.id, b.items)
}

// errWrong means that a read returned other bytes than the writer had written.
var errWrong = errors.New("WRONG BYTES SERVED")

// checkSliver reads one sliver. If the read succeeds, the bytes must be right.
func (b blob) checkSliver(s *store.Store, i int) error {
	want := &b.items[i]
	got, err := s.Sliver(b.id, want.Shard, want.Sliver.Axis)
	if err != nil {
		return err
	}
	if got.Index != want.Sliver.Index || got.SymbolSize != want.Sliver.SymbolSize || string(got.Data) != string(want.Sliver.Data) {
		return fmt.Errorf("%w: %v of blob %v on shard %d", errWrong, &want.Sliver, b.id, want.Shard)
	}
	return nil
}

// checkMetadata does the same for the metadata.
func (b blob) checkMetadata(s *store.Store) error {
	md, err := s.Metadata(b.id)
	if err == nil && md.ID() != b.id {
		return fmt.Errorf("%w: metadata of blob %v", errWrong, b.id)
	}
	return err
}
