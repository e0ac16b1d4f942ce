package serving

import (
	"testing"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/committee/ledgerrpc/rpctest"
	"github.com/floe-storage/floe/node/custody/custodytest"
	"github.com/floe-storage/floe/p2p/wire"
	"github.com/floe-storage/floe/shard/store"
)

func TestOrderStoresOnlyTheSizeThatItNames(t *testing.T) {
	t.Parallel()
	for _, size := range []int{1000, smallBlob + 1} {
		f := newFixture(t, store.Config{})
		b := f.Blob("ordered", size)
		order := func(salt, size uint64) committee.Persistence {
			o := &ledger.SignedOrder{
				ChainID: rpctest.Genesis(custodytest.Shards).Params.ChainID, Order: ledger.Order{Salt: salt, Expiry: f.Backend.Height() + 3},
				Blobs: []ledger.OrderedBlob{{ID: b.ID, Size: size}},
			}
			f.Wallet.SignOrder(o)
			if err := f.handler.TakeOrder(t.Context(), o); err != nil {
				t.Fatal(err)
			}
			return committee.Persistence{Deletable: true, Object: o.Object(f.Wallet.Address(), 0)}
		}
		_, err := f.upload(b, order(1, 1), f.Own(b)...)
		wants(t, "an order for one byte", err, wire.CodeInvalid)
		if has, _ := f.Store.HasMetadata(b.ID); has || f.Slivers() > 0 {
			t.Errorf("%d bytes: %d slivers are stored, and metadata: %v", size, f.Slivers(), has)
		}
		f.mustStore(b, order(2, b.Metadata.Size))
	}
}
