package client

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/shard"
)

// Slots let a quorum in first. The others follow when one node fails or falls behind, or when the
// blob is certified.
func TestSlots(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := testSlots(2, time.Minute)
		take := func(within time.Duration) (func(bool), error) {
			ctx, cancel := context.WithTimeout(t.Context(), within)
			defer cancel()
			return s.waitForSlot(ctx)
		}
		must := func(within time.Duration) func(bool) {
			t.Helper()
			leave, err := take(within)
			if err != nil {
				t.Fatal(err)
			}
			return leave
		}
		first, second := must(time.Second), must(time.Second)
		if _, err := take(time.Second); !errors.Is(err, context.DeadlineExceeded) {
			t.Fatalf("a third beside two: got %v, want that it waits", err)
		}
		first(false)
		third := must(time.Millisecond)
		time.Sleep(8 * time.Second)
		second(true)
		if _, err := take(time.Second); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("just after one was done: got %v, want that the other gets more time", err)
		}
		fourth := must(2 * time.Second)
		began := time.Now()
		must(2 * time.Minute)(true)
		if waited := time.Since(began); waited != s.patience {
			t.Errorf("behind nodes that are slow: waited %v, want %v", waited, s.patience)
		}
		s.releaseAll()
		must(time.Millisecond)(true)
		third(false)
		fourth(false)
	})
}

func TestNewSlots(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct{ shards, members, want int }{{100, 10, 7}, {7, 7, 5}, {4, 1, 1}, {1000, 100, 67}, {100, 4, 3}} {
		members := make([]committee.Member, tt.members)
		for i := range tt.shards {
			m := &members[i%tt.members]
			m.ID = committee.NodeID{byte(i%tt.members) + 1}
			m.Shards = append(m.Shards, shard.Index(i))
		}
		c, err := committee.New(1, tt.shards, members)
		if err != nil {
			t.Fatal(err)
		}
		if got := cap(newUploadSlots(c, crowdSize, nil).free); got != tt.want {
			t.Errorf("%d members with %d shards: %d slots, want %d", tt.members, tt.shards, got, tt.want)
		}
		if s := newUploadSlots(c, crowdSize-1, nil); s.free != nil {
			t.Errorf("a small blob: got %d slots, want no limit", cap(s.free))
		}
	}
}

// When a node is done, another one starts only if the client has time for it and needs it.
func TestSlotOfFinishedNode(t *testing.T) {
	t.Parallel()
	const patience = time.Minute
	for _, tt := range []struct {
		name        string
		rate        int64 // of all nodes for eight seconds more; before it was 100
		quorum      bool
		least, most time.Duration // until the next node starts
	}{
		{"the others are slow", 40, false, time.Second, 2 * time.Second},
		{"the others fill the line", 100, false, 8 * time.Second, 10 * time.Second},
		{"a quorum has confirmed", 0, true, patience, patience},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := testSlots(1, patience)
			send := func(seconds int, rate int64) {
				for range 10 * seconds {
					time.Sleep(time.Second / 10)
					s.sent.Add(rate)
				}
			}
			leave, _ := s.waitForSlot(t.Context())
			send(4, 100)
			leave(true)
			if tt.quorum {
				s.noteQuorum()
			}
			var sending sync.WaitGroup
			defer sending.Wait()
			sending.Go(func() { send(8, tt.rate) })
			began := time.Now()
			s.waitForSlot(t.Context())
			if waited := time.Since(began); waited < tt.least || waited > tt.most {
				t.Errorf("%s: the next node waited %v, want %v to %v", tt.name, waited, tt.least, tt.most)
			}
		})
	}
}

func testSlots(count int, patience time.Duration) uploadSlots {
	return uploadSlots{
		free: make(chan struct{}, count), certain: make(chan struct{}), patience: patience,
		sent: new(atomic.Int64), enough: new(atomic.Bool),
	}
}
