package bucket_test

import (
	"errors"
	"math"
	"testing"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/client"
	"github.com/floe-storage/floe/node/devnet"
)

func TestUsualMonthly(t *testing.T) {
	t.Parallel()
	p := ledger.DefaultParams("test", 10)
	for _, tt := range []struct{ size, want uint64 }{
		{0, 26 * ledger.FrostPerWAL}, {1 << 38, 26 * ledger.FrostPerWAL}, {1 << 40, 110 * ledger.FrostPerWAL},
	} {
		if got := bucket.UsualMonthly(p, tt.size); got != tt.want {
			t.Errorf("%d bytes: got %d FROST, want %d", tt.size, got, tt.want)
		}
	}
	if got := bucket.UsualMonthly(p, math.MaxUint64); got < p.MonthCost(1<<60) {
		t.Errorf("the largest size: got %d FROST", got)
	}
}

func TestUsualOptionsRenewWhereTheNetworkCan(t *testing.T) {
	t.Parallel()
	for version, renews := range map[uint64]bool{ledger.AutoRenewalVersion - 1: false, ledger.AutoRenewalVersion: true} {
		net := &client.Network{Params: ledger.DefaultParams("test", 10), System: ledger.System{Protocol: ledger.Protocol{Version: version}}}
		if got := bucket.UsualOptions(net); got.Epochs != 14 || (got.Monthly > 0) != renews {
			t.Errorf("version %d: got %+v", version, got)
		}
	}
}

// openNetwork starts a small network.
func openNetwork(t *testing.T) network {
	t.Helper()
	net, err := devnet.Open(t.Context(), devnet.Config{Dir: t.TempDir(), Nodes: 4, Shards: 12, HTTP: "127.0.0.1:0"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = net.Close() })
	return network{t, net}
}

// nextEpoch ends the running epoch, and returns when a session sees the next one.
func (n network) nextEpoch(s *client.Session) committee.Epoch {
	n.t.Helper()
	next, err := n.net.EndEpoch(n.t.Context())
	for seen := committee.Epoch(0); err == nil && seen < next; {
		var net *client.Network
		if net, err = s.Network(n.t.Context()); err == nil {
			seen = net.System.Epoch
		}
	}
	if err != nil {
		n.t.Fatal(err)
	}
	return next
}

func (n network) create(s *client.Session, name string, opt bucket.CreateOptions, cfg bucket.Config) *bucket.Bucket {
	n.t.Helper()
	b, err := bucket.Create(n.t.Context(), s, name, opt, cfg)
	if err != nil {
		n.t.Fatal(err)
	}
	return b
}

func (n network) lifeOf(b *bucket.Bucket) bucket.Life {
	n.t.Helper()
	life, err := b.Life(n.t.Context())
	if err != nil {
		n.t.Fatal(err)
	}
	return life
}

// One epoch passes for buckets that were paid for only that one.
func TestBucketsAtTheirEnd(t *testing.T) {
	t.Parallel()
	n, ctx := openNetwork(t), t.Context()
	owner, stranger := n.session(newKey(t)), n.session(newKey(t))
	here := bucket.Config{CacheDir: t.TempDir()}
	private := n.create(owner, "private", bucket.CreateOptions{}, here)
	n.create(owner, "public", bucket.CreateOptions{Public: true}, here)
	unlabeled := n.create(owner, "unlabeled", bucket.CreateOptions{}, here)
	deleted := n.create(owner, "deleted", bucket.CreateOptions{}, here)
	file, _ := upload("a", 1, 10)
	renewed, _, err := bucket.CreateWith(ctx, owner, "renewed", bucket.CreateOptions{Monthly: ledger.FrostPerWAL}, here, []bucket.Upload{file}, nil)
	if err != nil {
		t.Fatal(err)
	}
	stalled := n.create(owner, "stalled", bucket.CreateOptions{Monthly: 1}, here)
	paid := n.lifeOf(renewed)
	if !n.lifeOf(unlabeled).EndsSoon || !n.lifeOf(deleted).EndsSoon || paid.EndsSoon {
		t.Error("those in their last epoch end soon, and only those")
	}
	_, err = owner.Wallet.Send(ctx, ledger.LabelPool{Pool: ledger.Object(unlabeled.Pool().ID)})
	if err := errors.Join(err, deleted.Destroy(ctx)); err != nil {
		t.Fatal(err)
	}
	end := n.nextEpoch(owner)
	n.catchUp(stranger)

	if got := n.lifeOf(renewed); got.End != paid.End+1 || got.Obstacle != "" {
		t.Errorf("renewed: got %+v after %+v", got, paid)
	}
	if got := n.lifeOf(stalled); got.End != paid.End || got.Obstacle != ledger.NoMonthly {
		t.Errorf("with too small an amount: got %+v", got)
	}
	if _, err := private.Life(ctx); !errors.Is(err, bucket.ErrEnded) {
		t.Errorf("an open bucket: got %v, want ErrEnded", err)
	}
	elsewhere := bucket.Config{Owner: owner.Wallet.Address()}
	for _, tt := range []struct {
		who, name       string
		s               *client.Session
		cfg             bucket.Config
		ended, recorded bool
	}{
		{"new machine", "private", owner, elsewhere, true, true},
		{"new machine", "unlabeled", owner, elsewhere, false, false},
		{"same machine", "unlabeled", owner, here, true, false},
		{"same machine", "deleted", owner, here, false, false},
		{"stranger", "public", stranger, elsewhere, true, true},
		{"stranger", "private", stranger, elsewhere, false, false},
	} {
		_, err := bucket.Open(ctx, tt.s, tt.name, tt.cfg)
		got, ended := errors.AsType[*bucket.EndedError](err)
		if !errors.Is(err, bucket.ErrNoBucket) || ended != tt.ended || ended && (got.End != end || got.Recorded != tt.recorded) {
			t.Errorf("%s, %s: got %v", tt.who, tt.name, err)
		}
	}
}
