package books

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/committee/ledgerrpc/rpctest"
)

// The books agree with the ledger in random histories in which pools are renewed from accounts that run empty and
// are filled again.
func TestRenewalHistories(t *testing.T) {
	t.Parallel()
	seen := map[string]int{}
	for seed := range uint64(20) {
		playRenewals(t, seed, seen)
	}
	for _, what := range []string{"pool_renewed", "pool_expired", ledger.NoFunds, ledger.NoMonthly, ledger.NoPrice, ledger.NoCapacity} {
		if seen[what] == 0 {
			t.Errorf("no history has %q: %v", what, seen)
		}
	}
}

// playRenewals plays one history. It counts what blocks do by themselves: kinds of events, and reasons against
// renewals.
func playRenewals(t *testing.T, seed uint64, seen map[string]int) {
	t.Helper()
	rng := rand.New(rand.NewPCG(seed, 0))
	g := rpctest.Genesis(13)
	g.Params.StoragePrice, g.Params.MaxEpochsAhead = 1_000_000, 2+rng.Uint32N(20)
	g.Params.EpochDuration = (1 + rng.Uint64N(40)) * 24 * 3600 * 1000
	w := newWorldOf(t, g)
	pools := []committee.ObjectID{{}}
	note := func(r *ledger.BlockResult) {
		for _, e := range slices.Concat(r.Events, r.Txs[0].Events) {
			if v, _ := e.Parse(); e.Kind == "pool_created" {
				pools = append(pools, v.(ledger.PoolCreated).Pool)
			}
		}
		for _, e := range r.Events {
			seen[e.Kind]++
			if v, _ := e.Parse(); e.Kind == "pool_not_renewed" {
				seen[v.(ledger.PoolNotRenewed).Reason]++
			}
		}
	}
	for range 150 {
		if rng.IntN(6) == 0 {
			w.late += g.Params.EpochDuration
		}
		id := pools[len(pools)-1-rng.IntN(min(len(pools), 6))]
		w.key = rpctest.Account(byte(rng.IntN(2)))
		other := rpctest.Address(rpctest.Account(byte(rng.IntN(2))))
		most := w.books.accounts.get(rpctest.Address(w.key)).balance
		pool, monthly := ledger.Object(id), rng.Uint64N(4)*ledger.FrostPerWAL/2
		last := w.books.epoch + w.books.orderHorizon()
		choices := [][]ledger.Message{
			{ledger.ReserveStorage{Size: 1 + rng.Uint64N(400<<20), Epochs: 1 + rng.Uint32N(2)}, ledger.CreatePool{Storage: ledger.Result(0)}, ledger.RenewPool{Pool: ledger.Result(1), Monthly: monthly}},
			{ledger.RenewPool{Pool: pool, Monthly: monthly}},
			{ledger.LabelPool{Pool: pool, Label: []byte("label")}},
			{ledger.FundPool{Pool: pool, Amount: rng.Uint64N(ledger.FrostPerWAL)}},
			{ledger.LimitPool{Pool: pool, MostPrice: rng.Uint64N(4) * 600_000}},
			{ledger.ExtendPool{Pool: pool, Epochs: 1}},
			{ledger.ReserveStorageFor{Size: 50 << 20, End: w.books.pools.get(id).end}, ledger.GrowPool{Pool: pool, Storage: ledger.Result(0)}},
			{ledger.ReserveStorageFor{Size: w.books.params.Capacity - 1<<20, Start: last, End: last + 1}},
			{ledger.TransferObject{Object: pool, To: other}},
			{ledger.DestroyPool{Pool: pool}},
			{ledger.Send{To: other, Amount: most - min(most, 1_000_000+rng.Uint64N(ledger.FrostPerWAL))}},
		}
		if faults := w.apply(t, note, choices[rng.IntN(len(choices))]...); len(faults) > 0 {
			t.Fatalf("seed %d: %v", seed, faults)
		}
	}
}
