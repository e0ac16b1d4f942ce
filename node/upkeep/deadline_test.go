package upkeep

import (
	"context"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/node/custody/custodytest"
	"github.com/floe-storage/floe/repair"
	"github.com/floe-storage/floe/shard"
)

func TestGivingUpNeedsBlocksAndTime(t *testing.T) {
	t.Parallel()
	p, began := ledger.DefaultParams("test", 10), time.UnixMilli(1_700_000_000_000)
	timed := ledger.Duty{Deadline: p.HandoverBlocks, Until: uint64(began.UnixMilli()) + p.HandoverTime()}
	for _, tt := range []struct {
		name   string
		duty   ledger.Duty
		height uint64
		passed time.Duration
		want   bool
	}{
		{"a busy chain", timed, 9000, time.Hour, false},
		{"a chain that stood still", timed, 7999, 48 * time.Hour, false},
		{"both", timed, 8000, 23 * time.Hour, true},
		{"a busy chain by earlier rules", ledger.Duty{Deadline: p.HandoverBlocks}, 8000, time.Hour, true},
	} {
		if got := deadlineOf(tt.duty, p).before(giveUpPart).hasCome(tt.height, began.Add(tt.passed)); got != tt.want {
			t.Errorf("%s: got %v, want %v", tt.name, got, tt.want)
		}
	}
}

// A look at all blobs that never ends stands for millions of them.
func TestReportWaitsForNoScan(t *testing.T) {
	t.Parallel()
	f := newFixture(t, 0)
	b := f.Blob("not handed over", 1000)
	f.Certify(b)
	f.Put(b, f.Own(b)...)
	ctx, cancel := context.WithCancel(t.Context())
	scanning := make(chan struct{}, 1)
	var err error
	if f.migrator, err = repair.NewMigrator(repair.MigratorConfig{
		Self: f.self, Params: f.params, Holders: custodytest.Nobody{}, Store: endlessStore{repairStore{f.Store, f.Custody}, scanning, ctx.Done()},
		Ledger: f.Chain, Patience: time.Millisecond,
	}); err != nil {
		t.Fatal(err)
	}
	f.Gain()
	if err := f.Chain.Refresh(ctx); err != nil {
		t.Fatal(err)
	}
	duty := f.Duty()
	var running sync.WaitGroup
	defer running.Wait()
	defer cancel()
	running.Go(func() { _ = f.TakeOver(ctx) })
	<-scanning
	for f.Backend.Height() < duty.Deadline {
		f.Backend.Commit()
	}
	custodytest.Eventually(t, "the shards to be reported", func() bool { return len(f.Duty().Take) == 0 })
	if got := f.complaints(t); !slices.Equal(got, duty.Take) {
		t.Errorf("got complaints about %v, want about %v", got, duty.Take)
	}
}

// endlessStore does not say what it holds until it is stopped.
type endlessStore struct {
	repairStore
	asked chan struct{}
	stop  <-chan struct{}
}

func (s endlessStore) Holdings(shard.BlobID, []shard.Index) ([]shard.HeldPair, error) {
	signal(s.asked)
	<-s.stop
	return nil, context.Canceled
}
