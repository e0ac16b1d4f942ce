package foldersync

import (
	"context"
	"crypto/ed25519"
	"flag"
	"fmt"
	"io"
	"syscall"
	"testing"

	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/internal/synctrial"
	"github.com/floe-storage/floe/longtest"
	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/bucket/tree"
	"github.com/floe-storage/floe/node/client"
	"github.com/floe-storage/floe/node/devnet"
)

var networkHistories = flag.Uint64("network-histories", 3, "number of the random histories on a devnet")

// openMachines returns one new bucket, as each of three machines of its owner has opened it.
func openMachines(t *testing.T) (machines [3]*bucket.Bucket) {
	t.Helper()
	ctx := t.Context()
	net, err := devnet.Open(ctx, devnet.Config{Dir: t.TempDir(), Nodes: 4, Shards: 12, HTTP: "127.0.0.1:0"})
	must(t, err)
	t.Cleanup(func() { must(t, net.Close()) })
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	for i := range machines {
		// One peer for all: a machine then sees what the one before it has stored.
		s, err := client.Dial(ctx, client.DialConfig{Bootstrap: net.Bootstrap()[:1], Root: net.Card().Root, Account: key})
		must(t, err)
		t.Cleanup(func() { _ = s.Close() })
		if i == 0 {
			_, err = net.Client().Wallet.Send(ctx, ledger.Send{To: s.Wallet.Address(), Amount: 1000 * ledger.FrostPerWAL})
			must(t, err)
			machines[i], err = bucket.Create(ctx, s, "folders", bucket.CreateOptions{Epochs: 3}, bucket.Config{})
		} else {
			machines[i], err = bucket.Open(ctx, s, "folders", bucket.Config{})
		}
		must(t, err)
	}
	return machines
}

// unreliableFolder is a real bucket that can lose its network or its disk.
type unreliableFolder struct {
	bucketFolder

	fails func() synctrial.Act
}

func (u unreliableFolder) writeContent(ctx context.Context, v tree.Version, from int64, w io.Writer) error {
	if u.fails() == synctrial.FullDisk {
		return syscall.ENOSPC
	}
	return u.bucketFolder.writeContent(ctx, v, from, w)
}

// FLOE_LONG_TESTS=1 go test ./internal/foldersync -run TestLongDevnet -network-histories 100 runs more of them.
func TestLongDevnetOnRandomHistories(t *testing.T) {
	longtest.SkipUnlessWanted(t)
	t.Parallel()
	machines := openMachines(t)
	for seed := *firstHistory; seed < *firstHistory+*networkHistories; seed++ {
		h := synctrial.Random(seed, 40)
		err := synctrial.Check(h, &synctrial.Disk{
			Dir: t.TempDir(), Modes: h.Modes,
			NewContext: func() (context.Context, context.CancelFunc) { return context.WithCancel(t.Context()) },
			Sync: func(ctx context.Context, r synctrial.Run) (hasChanged, leavesOut bool, err error) {
				b := machines[r.Machine]
				if err := b.Refresh(ctx); err != nil {
					return false, false, err
				}
				ctx, cutOff := context.WithCancel(ctx)
				defer cutOff()
				moment := r.Moment
				r.Moment = func() {
					if moment(); r.Fails() == synctrial.Outage {
						cutOff()
					}
				}
				before := b.Tree()
				report, err := runStep(ctx, r, fmt.Sprint("seed", seed), unreliableFolder{bucketFolder{b}, r.Fails})
				if err != nil { // a transaction that is on its way counts for this step
					_, waitErr := b.Session().Wallet.Send(t.Context(), ledger.Send{To: ledger.Address{1}, Amount: 1})
					must(t, waitErr)
				}
				return report.Changed() || err == nil && b.Tree() != before, len(report.LeftOut) > 0, err
			},
		})
		if err != nil {
			t.Fatalf("seed %d: %v\n%v", seed, err, h)
		}
	}
}
