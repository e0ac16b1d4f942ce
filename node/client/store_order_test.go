package client

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"

	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/committee/ledgerrpc"
	"github.com/floe-storage/floe/committee/ledgerrpc/rpctest"
	"github.com/floe-storage/floe/longtest"
	"github.com/floe-storage/floe/node/orders"
	"github.com/floe-storage/floe/shard/shardtest"
)

// newOrderingStage returns a stage whose nodes take every order.
func newOrderingStage(t *testing.T) *stage {
	t.Helper()
	s := newStageWithRules(t, ledger.LatestVersion())
	for _, a := range s.actors {
		a.trusting.Store(true)
		orders.Serve(a.host, func(context.Context, *ledger.SignedOrder) error { return nil })
	}
	return s
}

// lapses are what makes a transaction for an order useless before it is in a block.
var lapses = map[string]func(*stage){
	"the epoch ends": func(s *stage) { s.chain.EndEpoch() },
	"the order expires": func(s *stage) {
		for range ledger.MaxOrderLifetime {
			s.chain.Idle()
		}
	},
}

// storeSmallBlobs stores one blob alone, or several together.
func storeSmallBlobs(ctx context.Context, c *Client, count int, progress func(Progress)) error {
	opt := StoreOptions{Epochs: 3, Deletable: true, Progress: progress}
	if count == 1 {
		_, err := c.Store(ctx, smallBlob(0), opt)
		return err
	}
	var items []Item
	for i := range count {
		items = append(items, Item{Content: bytes.NewReader(smallBlob(i)), Size: int64(len(smallBlob(i)))})
	}
	var errs []error
	for o := range c.StoreMany(ctx, slices.Values(items), opt) {
		errs = append(errs, o.Err)
	}
	return errors.Join(errs...)
}

func smallBlob(i int) []byte { return shardtest.Blob(fmt.Sprint("ordered ", i), 1000) }

// mustHaveOnce checks that the small blobs were registered once, and can be read.
func (s *stage) mustHaveOnce(count int) {
	s.t.Helper()
	for i := range count {
		id := idOf(s.t, smallBlob(i))
		if n := s.registered(id); n != 1 {
			s.t.Errorf("blob %d was registered %d times", i, n)
		}
		s.read(id, smallBlob(i))
	}
}

func TestOrderLapsesAfterUpload(t *testing.T) {
	t.Parallel()
	for name, lapse := range lapses {
		for _, count := range []int{1, 3} {
			t.Run(fmt.Sprint(name, "/", count), func(t *testing.T) {
				t.Parallel()
				s := newOrderingStage(t)
				var once sync.Once
				err := storeSmallBlobs(bounded(t), s.clientOf(Config{Journal: t.TempDir()}), count, func(p Progress) {
					if p.Step == StepCertify {
						once.Do(func() { lapse(s) })
					}
				})
				if err != nil {
					t.Fatal(err)
				}
				s.mustHaveOnce(count)
			})
		}
	}
}

// The journal has a transaction that the ledger will never take. The next process stores the blobs anew.
func TestLongOrderLapsesAfterInterruption(t *testing.T) {
	longtest.SkipUnlessWanted(t)
	t.Parallel()
	for name, lapse := range lapses {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newOrderingStage(t)
			cfg := Config{Journal: t.TempDir()}
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			s.chain.Hold(true)
			first := s.clientOf(cfg)
			done := make(chan error, 1)
			go func() { done <- storeSmallBlobs(ctx, first, 1, nil) }()
			eventually(t, "the transaction to be sent", func() bool { return s.chain.Waiting() > 0 })
			cancel()
			if err := errors.Join(<-done, first.Close()); !errors.Is(err, context.Canceled) {
				t.Fatalf("got %v", err)
			}
			s.chain.Drop()
			s.chain.Hold(false)
			lapse(s)
			s.wallet = ledgerrpc.NewWallet(s.chain, rpctest.Account(0))
			if err := storeSmallBlobs(bounded(t), s.clientOf(cfg), 1, nil); err != nil {
				t.Fatal(err)
			}
			s.mustHaveOnce(1)
		})
	}
}
