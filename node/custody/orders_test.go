package custody_test

import (
	"errors"
	"math/rand/v2"
	"testing"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/committee/ledgerrpc/rpctest"
	"github.com/floe-storage/floe/node/custody"
	"github.com/floe-storage/floe/node/custody/custodytest"
	"github.com/floe-storage/floe/shard/store"
)

// orderOf returns an order of the wallet for blobs, which lasts for a number of blocks.
func orderOf(w *custodytest.World, salt, blocks uint64, blobs ...*custodytest.Blob) *ledger.SignedOrder {
	o := &ledger.SignedOrder{ChainID: rpctest.Genesis(custodytest.Shards).Params.ChainID, Order: ledger.Order{Salt: salt, Expiry: w.Backend.Height() + blocks}}
	for _, b := range blobs {
		o.Blobs = append(o.Blobs, ledger.OrderedBlob{ID: b.ID, Size: b.Metadata.Size})
	}
	w.Wallet.SignOrder(o)
	return o
}

// An order is a claim to its blobs until it expires, even if a blob is registered and deleted meanwhile.
func TestOrderIsClaim(t *testing.T) {
	t.Parallel()
	w := custodytest.New(t, store.Config{})
	b, other := w.Blob("ordered", 1000), w.Blob("other", 1000)
	o := orderOf(w, 1, 3, b)
	p := committee.Persistence{Deletable: true, Object: o.Object(w.Wallet.Address(), 0)}
	if _, _, err := w.Custody.Hold(t.Context(), b.ID, p); !errors.Is(err, custody.ErrNoClaim) {
		t.Fatalf("before the order: got %v", err)
	}
	arrived := make(chan error, 1)
	go func() { arrived <- w.Custody.Await(t.Context(), b.ID, p) }() // an upload may come before its order
	if err := w.Custody.TakeOrder(t.Context(), o); err != nil {
		t.Fatal(err)
	}
	if err := <-arrived; err != nil {
		t.Fatal(err)
	}
	if _, _, err := w.Custody.Hold(t.Context(), other.ID, p); !errors.Is(err, custody.ErrNoClaim) {
		t.Errorf("another blob: got %v", err)
	}
	if _, _, err := w.Custody.Hold(t.Context(), b.ID, committee.Persistence{}); !errors.Is(err, custody.ErrNoClaim) {
		t.Errorf("as a permanent blob: got %v", err)
	}
	w.Put(b, w.Own(b)...)
	have := w.Slivers()
	if err := w.Custody.ForgetEnded(t.Context()); err != nil || w.Slivers() != have || have == 0 {
		t.Fatalf("%d of %d slivers are left while the order lives, %v", w.Slivers(), have, err)
	}
	if ended := w.Custody.ExpireOrders(o.Expiry - 1); len(ended) != 0 {
		t.Errorf("ended too early: %v", ended)
	}
	ended := w.Custody.ExpireOrders(o.Expiry)
	if err := w.Custody.Forget(t.Context(), ended...); err != nil || len(ended) != 1 || w.Slivers() != 0 {
		t.Errorf("%d blobs ended, %d slivers are left, %v", len(ended), w.Slivers(), err)
	}
}

// A node takes only what the account can pay for here and now.
func TestRefusedOrders(t *testing.T) {
	t.Parallel()
	w := custodytest.New(t, store.Config{})
	b := w.Blob("ordered", 1000)
	for name, spoil := range map[string]func(o *ledger.SignedOrder){
		"another network": func(o *ledger.SignedOrder) { o.ChainID = "another"; w.Wallet.SignOrder(o) },
		"without blobs":   func(o *ledger.SignedOrder) { o.Blobs = nil; w.Wallet.SignOrder(o) },
		"expired":         func(o *ledger.SignedOrder) { o.Expiry = w.Backend.Height(); w.Wallet.SignOrder(o) },
		"too long": func(o *ledger.SignedOrder) {
			o.Expiry = w.Backend.Height() + ledger.MaxOrderLifetime + 1
			w.Wallet.SignOrder(o)
		},
		"too large":          func(o *ledger.SignedOrder) { o.Blobs[0].Size = 1 << 60; w.Wallet.SignOrder(o) },
		"changed on its way": func(o *ledger.SignedOrder) { o.Salt++ },
	} {
		o := orderOf(w, 1, 3, b)
		spoil(o)
		if err := w.Custody.TakeOrder(t.Context(), o); !errors.Is(err, custody.ErrOrder) {
			t.Errorf("%s: got %v", name, err)
		}
	}
	poor := orderOf(w, 1, 3, b)
	poor.Sign(rpctest.Account(99))
	if err := w.Custody.TakeOrder(t.Context(), poor); !errors.Is(err, custody.ErrManyOrders) {
		t.Errorf("an account without money: got %v", err)
	}
}

// What an account orders and does not pay for is bounded until the epoch ends, and what it pays for is not.
func TestUnpaidOrders(t *testing.T) {
	t.Parallel()
	w := custodytest.New(t, store.Config{})
	b := w.Blob("large", 2_900_000)
	fill := func(paid bool) (taken uint64) {
		for ; taken < 100; taken++ {
			o := orderOf(w, w.Backend.Height()<<8+taken, 3, b)
			if err := w.Custody.TakeOrder(t.Context(), o); err != nil {
				if !errors.Is(err, custody.ErrManyOrders) {
					t.Fatal(err)
				}
				return taken
			}
			if paid {
				w.Custody.NotePaid(b.ID, o.Object(w.Wallet.Address(), 0))
			}
			w.Custody.ExpireOrders(o.Expiry)
		}
		return taken
	}
	if paid := fill(true); paid != 100 {
		t.Errorf("only %d orders that are paid for were taken", paid)
	}
	w.Backend.Commit()
	unpaid := fill(false)
	if unpaid == 0 || unpaid > 40 {
		t.Errorf("%d orders that nobody pays for were taken", unpaid)
	}
	w.Backend.Commit()
	if again := fill(false); again != 0 {
		t.Errorf("%d more in the same epoch", again)
	}
	w.Backend.EndEpoch()
	if next := fill(false); next != unpaid {
		t.Errorf("%d in the next epoch, want %d", next, unpaid)
	}
}

func TestOrderWithWrongSizeKeepsNothing(t *testing.T) {
	t.Parallel()
	w := custodytest.New(t, store.Config{})
	b := w.Blob("ended", 100_000)
	w.Put(b, w.Own(b)...)
	o := orderOf(w, 1, 3, b)
	o.Blobs[0].Size = 1
	w.Wallet.SignOrder(o)
	if err := w.Custody.TakeOrder(t.Context(), o); err != nil {
		t.Fatal(err)
	}
	p := committee.Persistence{Deletable: true, Object: o.Object(w.Wallet.Address(), 0)}
	if _, _, err := w.Custody.Hold(t.Context(), b.ID, p); !errors.Is(err, custody.ErrNoClaim) {
		t.Fatalf("to confirm it: got %v", err)
	}
	if err := w.Custody.ForgetEnded(t.Context()); err != nil || w.Slivers() != 0 {
		t.Errorf("%d slivers are left, %v", w.Slivers(), err)
	}
}

func TestPayingForAnotherBlobSettlesNoOrder(t *testing.T) {
	t.Parallel()
	w := custodytest.New(t, store.Config{})
	large, small := w.Blob("large", 2_900_000), w.Blob("small", 1)
	for salt := range uint64(100) {
		o := orderOf(w, salt, 3, large)
		if errors.Is(w.Custody.TakeOrder(t.Context(), o), custody.ErrManyOrders) {
			return
		}
		w.Custody.NotePaid(small.ID, o.Object(w.Wallet.Address(), 0))
	}
	t.Error("100 large orders were taken")
}

// Orders with few salts and blobs are taken, paid, canceled and ended in any order.
func TestNothingStaysOfOrdersThatHaveEnded(t *testing.T) {
	t.Parallel()
	w := custodytest.New(t, store.Config{})
	blobs := []*custodytest.Blob{w.Blob("a", 10), w.Blob("b", 10), w.Blob("c", 10)}
	dice := rand.New(rand.NewPCG(1, 2))
	some := func() *custodytest.Blob { return blobs[dice.IntN(len(blobs))] }
	for round := range 20 {
		for range 10 {
			o := orderOf(w, dice.Uint64N(2), 1+dice.Uint64N(2), some(), some())
			if err := w.Custody.TakeOrder(t.Context(), o); err != nil {
				t.Fatal(err)
			}
			switch dice.IntN(4) {
			case 0:
				w.Custody.CancelOrders(some().ID)
			case 1:
				w.Custody.NotePaid(some().ID, o.Object(w.Wallet.Address(), 0))
			case 2:
				w.Custody.ExpireOrders(w.Backend.Height() + 1)
			}
		}
		w.Custody.ExpireOrders(w.Backend.Height() + 2)
		if blobs, bytes := w.Custody.CountOrdered(); blobs != 0 || bytes != 0 {
			t.Fatalf("round %d: %d blobs and %d bytes count as ordered", round, blobs, bytes)
		}
	}
}

// restartWithOrder returns the custody of a node that has stored a blob for an order, and was started again.
func restartWithOrder(t *testing.T) (*custodytest.World, *custody.Custody) {
	t.Helper()
	w := custodytest.New(t, store.Config{})
	b := w.Blob("ordered", 1000)
	if err := w.Custody.TakeOrder(t.Context(), orderOf(w, 1, ledger.MaxOrderLifetime, b)); err != nil {
		t.Fatal(err)
	}
	w.Put(b, w.Own(b)...)
	again := custody.New(w.Chain, w.Store)
	if err := again.NoteRestart(t.Context()); err != nil {
		t.Fatal(err)
	}
	return w, again
}

func TestRestartKeepsOrderedSliversUntilTheOrderExpires(t *testing.T) {
	t.Parallel()
	w, again := restartWithOrder(t)
	for expiry := w.Backend.Height() + ledger.MaxOrderLifetime; w.Backend.Height() < expiry; {
		if err := again.ForgetEnded(t.Context()); err != nil || w.Slivers() == 0 {
			t.Fatalf("height %d: no sliver is left, %v", w.Backend.Height(), err)
		}
		w.Backend.Commit()
	}
	if err := again.Forget(t.Context(), again.ExpireOrders(w.Backend.Height())...); err != nil || w.Slivers() != 0 {
		t.Errorf("%d slivers are left after the expiry, %v", w.Slivers(), err)
	}
}

func TestRestartKeepsNoOrderedSliversInTheNextEpoch(t *testing.T) {
	t.Parallel()
	w, again := restartWithOrder(t)
	w.Backend.EndEpoch()
	if err := again.ForgetEnded(t.Context()); err != nil || w.Slivers() != 0 {
		t.Errorf("%d slivers are left, %v", w.Slivers(), err)
	}
}
