package node

import (
	"context"
	"encoding/binary"
	"errors"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/bls"
	"github.com/floe-storage/floe/committee/keyfile"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/committee/ledgerrpc"
	"github.com/floe-storage/floe/node/custody/custodytest"
	"github.com/floe-storage/floe/node/verdict"
	"github.com/floe-storage/floe/p2p"
	"github.com/floe-storage/floe/p2p/exchange"
	"github.com/floe-storage/floe/p2p/p2ptest"
	"github.com/floe-storage/floe/p2p/wire"
	"github.com/floe-storage/floe/shard"
	"github.com/floe-storage/floe/shard/store"
)

// pruned is a ledger that no longer has the blocks before a height.
type pruned struct {
	ledgerrpc.Backend
	first uint64
}

// A node that missed blocks which nobody has any more forgets the blobs that ended meanwhile, looks for what it
// lacks, and continues from the present.
func TestFollowSkips(t *testing.T) {
	t.Parallel()
	f := newFixture(t, store.Config{})
	ended, deleted, kept := f.Blob("ended", 1000), f.Blob("deleted", 1000), f.Blob("kept", 1000)
	f.mustStore(ended, f.Register(ended, false, 1))
	ofDeleted := f.Register(deleted, true, 4)
	f.mustStore(deleted, ofDeleted)
	f.mustStore(kept, f.Register(kept, false, 4))
	f.Backend.EndEpoch() // the node does not see this
	var last uint64
	if err := f.Backend.View(t.Context(), func(_ ledger.Reader, height uint64) error {
		last = height
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	f.Chain.Ledger = pruned{f.Backend, last + 1}
	stop := f.following()
	each := len(f.Own(kept))
	custodytest.Eventually(t, "the ended blob to be forgotten", func() bool { return f.Slivers() == 2*each })
	custodytest.Eventually(t, "the epoch to be seen", func() bool { return f.Chain.Committee().Epoch() == 2 })
	f.Delete(ofDeleted.Object)
	custodytest.Eventually(t, "a later deletion to be seen", func() bool { return f.Slivers() == each })
	if err := stop(); err != nil {
		t.Fatal(err)
	}
}

// watchedLedger notes the epoch of the committee that a court has last looked at.
type watchedLedger struct {
	verdict.Ledger
	seen atomic.Uint32
}

func (l *watchedLedger) Committee() *committee.Committee {
	c := l.Ledger.Committee()
	l.seen.Store(uint32(c.Epoch()))
	return c
}

// If an epoch began in the missed blocks, the court looks whether the node is a member now, and so on the topic.
func TestSkippingWakesCourt(t *testing.T) {
	t.Parallel()
	f := newFixture(t, store.Config{})
	cfg := f.node.invalidationConfig(unheard{})
	watched := &watchedLedger{Ledger: cfg.Ledger}
	cfg.Ledger = watched
	court, err := verdict.New(cfg)
	if err != nil {
		t.Fatal(err)
	}
	f.node.invalidator = court
	host := p2ptest.New(t, 1, func(_ int, cfg *p2p.Config) { cfg.Topics = []string{verdict.Topic} })[0]
	if err := court.Join(host); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	defer running.Wait()
	defer cancel()
	running.Go(func() { _ = court.Run(ctx) }) // ended by cancel, whose error it returns
	f.Backend.EndEpoch()                      // the node does not see this
	if _, err := f.node.skipMissedBlocks(ctx, 1); err != nil {
		t.Fatal(err)
	}
	custodytest.Eventually(t, "the court to see the new committee", func() bool { return watched.seen.Load() == 2 })
}

// A node goes on following the ledger on a disk that is too full even for deletions. Once there is room, it forgets
// the blobs that have ended.
func TestFollowFullDisk(t *testing.T) {
	t.Parallel()
	var full atomic.Bool
	f := newFixture(t, store.Config{Free: func(string) (uint64, error) {
		if full.Load() {
			return 0, nil
		}
		return 1 << 40, nil
	}})
	b := f.Blob("ended", 1000)
	p := f.Register(b, true, 4)
	f.mustStore(b, p)
	full.Store(true)
	stop := f.following()
	f.Delete(p.Object)
	f.Backend.EndEpoch()
	custodytest.Eventually(t, "the epoch to be seen", func() bool { return f.Chain.Committee().Epoch() == 2 })
	if f.Slivers() == 0 {
		t.Error("the disk was not full")
	}
	full.Store(false)
	f.Backend.Commit()
	custodytest.Eventually(t, "the ended blob to be forgotten", func() bool { return f.Slivers() == 0 })
	if err := stop(); err != nil {
		t.Fatal(err)
	}
}

// The node forgets blobs without a claim, and no others, even if it sees the events several times.
func TestFollowForgets(t *testing.T) {
	t.Parallel()
	f := newFixture(t, store.Config{})
	deleted, expired, twice, kept := f.Blob("deleted", 1000), f.Blob("expired", 1000), f.Blob("twice", 1000), f.Blob("kept", 1000)
	ofDeleted := f.Register(deleted, true, 4)
	f.mustStore(deleted, ofDeleted)
	f.mustStore(expired, f.Register(expired, false, 1))
	first, second := f.Register(twice, true, 4), f.Register(twice, true, 4)
	f.mustStore(twice, first)
	f.mustStore(kept, f.Register(kept, false, 4))
	stop := f.following()
	f.Delete(ofDeleted.Object)
	f.Delete(first.Object)
	f.Backend.EndEpoch()
	each := len(f.Own(kept))
	custodytest.Eventually(t, "two blobs to be forgotten", func() bool { return f.Slivers() == 2*each })
	custodytest.Eventually(t, "the epoch to be seen", func() bool { return f.Chain.Committee().Epoch() == 2 })
	if err := stop(); err != nil {
		t.Fatal(err)
	}
	if !f.Custody.Forgotten() {
		t.Error("nothing is to be reclaimed")
	}
	// Repeat all events, as after a crash before the node first recorded the height.
	if err := f.Store.PutValue(t.Context(), cursorName, make([]byte, 8)); err != nil {
		t.Fatal(err)
	}
	stop = f.following()
	f.Delete(second.Object)
	custodytest.Eventually(t, "the third to be forgotten", func() bool { return f.Slivers() == each })
	if err := stop(); err != nil {
		t.Fatal(err)
	}
	if _, err := f.handler.Confirm(t.Context(), p2p.PeerID{}, kept.ID, committee.Persistence{}); err != nil {
		t.Errorf("what is left: %v", err)
	}
}

// At the start of an epoch, the node takes over the shards that it has gained.
func TestFollowTurns(t *testing.T) {
	t.Parallel()
	f := newFixture(t, store.Config{})
	before := len(f.Shards())
	stop := f.following()
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error, 1)
	go func() { done <- f.node.keeper.TakeOver(ctx) }()
	f.Gain()
	custodytest.Eventually(t, "the shards to be reported", func() bool { return len(f.Duty().Take) == 0 })
	if got := len(f.Shards()); got <= before || f.Chain.Committee().Epoch() != 2 {
		t.Errorf("got %d shards in epoch %d, want more than %d in 2", got, f.Chain.Committee().Epoch(), before)
	}
	cancel()
	if err := <-done; !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
	if err := stop(); err != nil {
		t.Fatal(err)
	}
}

// The node forgets a blob that is known to be invalid, though it has not ended, and does not confirm it any more.
func TestFollowInvalid(t *testing.T) {
	t.Parallel()
	f := newFixture(t, store.Config{})
	bad, kept := f.Blob("bad", 1000), f.Blob("kept", 1000)
	f.mustStore(bad, f.Register(bad, false, 4))
	f.mustStore(kept, f.Register(kept, false, 4))
	stop := f.following()
	f.Invalidate(bad.ID)
	custodytest.Eventually(t, "the blob to be forgotten", func() bool { return f.Slivers() == len(f.Own(kept)) })
	if err := stop(); err != nil {
		t.Fatal(err)
	}
	if _, err := f.upload(bad, committee.Persistence{}, f.Own(bad)...); wire.Answer(err).Code != wire.CodeNotRegistered {
		t.Errorf("uploaded again: got %v, want that it is not registered", err)
	}
}

func TestFollowResumes(t *testing.T) {
	t.Parallel()
	f := newFixture(t, store.Config{})
	from := func() uint64 {
		t.Helper()
		height, err := f.node.nextHeight()
		if err != nil {
			t.Fatal(err)
		}
		return height
	}
	if got := from(); got != 1 {
		t.Errorf("a new node begins at %d", got)
	}
	b := f.Blob("resumes", 1000)
	f.Register(b, false, 1)
	registered := f.Backend.Height() - 1 // the last one is empty
	stop := f.following()
	custodytest.Eventually(t, "the cursor", func() bool { return from() == registered+1 })
	f.Backend.Commit() // a block without events: the node does not record its height
	if err := errors.Join(stop(), f.node.followLedger(ended(t))); !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
	if got := from(); got != registered+1 {
		t.Errorf("goes on at %d, want %d", got, registered+1)
	}
	for _, bad := range [][]byte{{}, {1, 2, 3}, make([]byte, 9)} {
		if err := f.Store.PutValue(t.Context(), cursorName, bad); err != nil {
			t.Fatal(err)
		}
		if got := from(); got != 1 {
			t.Errorf("cursor %x: goes on at %d, want 1", bad, got)
		}
	}
}

// A ledger is outdated if it is older than what the node has followed, or if it knows the node by another ID.
func TestOutdated(t *testing.T) {
	t.Parallel()
	f := newFixture(t, store.Config{})
	for _, tt := range []struct {
		followed uint64
		want     bool
	}{{0, false}, {f.Backend.Height(), false}, {f.Backend.Height() + 1, true}} {
		if err := f.node.recordHeight(t.Context(), tt.followed); err != nil {
			t.Fatal(err)
		}
		if got := f.node.isLedgerOutdated(); got != tt.want {
			t.Errorf("height %d, followed to %d: got %v", f.Backend.Height(), tt.followed, got)
		}
	}
	if err := f.node.recordHeight(t.Context(), 0); err != nil {
		t.Fatal(err)
	}
	if f.node.id = (committee.NodeID{1}); !f.node.isLedgerOutdated() {
		t.Error("another ID: want that it is outdated")
	}
}

func ended(t *testing.T) context.Context {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	return ctx
}

// followLedger returns the error that halted the chain. An unknown or malformed event is an error too.
func TestFollowEnds(t *testing.T) {
	t.Parallel()
	f := newFixture(t, store.Config{})
	broken := errors.New("broken")
	stop := f.following()
	f.Backend.Halt(broken)
	custodytest.Eventually(t, "follow to end", func() bool { return f.node.followLedger(t.Context()) != nil })
	if err := f.node.followLedger(t.Context()); !errors.Is(err, broken) {
		t.Errorf("got %v", err)
	}
	_ = stop()
	for _, ev := range []ledger.Event{{Kind: "unknown"}, {Kind: "blob_deleted", Body: []byte{1}}} {
		if err := f.node.handleEvent(t.Context(), ev, nil); !errors.Is(err, ledger.ErrEvent) {
			t.Errorf("%s: got %v", ev.Kind, err)
		}
	}
}

// After a new certificate, the node checks the blob once the grace period is over. After an extension, it does not.
func TestFollowCertified(t *testing.T) {
	t.Parallel()
	f := newFixture(t, store.Config{})
	e := ledger.BlobCertified{BlobID: shard.BlobID{1}, Extension: true}
	if err := f.node.handleEvent(t.Context(), event(t, e), nil); err != nil || f.node.repairer.Stats().Waiting != 0 {
		t.Errorf("an extension: %v, %+v", err, f.node.repairer.Stats())
	}
	e.Extension = false
	if err := f.node.handleEvent(t.Context(), event(t, e), nil); err != nil || f.node.repairer.Stats().Waiting != 1 {
		t.Errorf("a new one: %v, %+v", err, f.node.repairer.Stats())
	}
}

func event(t *testing.T, e ledger.BlobCertified) ledger.Event {
	t.Helper()
	le := binary.LittleEndian
	b := le.AppendUint32(nil, uint32(e.Epoch))
	b = append(b, e.BlobID[:]...)
	b = le.AppendUint32(b, uint32(e.End))
	b = append(append(append(b, 0), e.Object[:]...), 0)
	if e.Extension {
		b[len(b)-1] = 1
	}
	b = append(append(b, e.Owner[:]...), e.Pool[:]...)
	ev := ledger.Event{Kind: "blob_certified", Body: b}
	if v, err := ev.Parse(); err != nil || v != e {
		t.Fatal(v, err)
	}
	return ev
}

// Uploads, confirmations and deletions of one blob run at the same time. In any order, the node confirms only while a
// claim lives, and in the end nothing is left on the disk.
func TestForgetRaces(t *testing.T) {
	t.Parallel()
	f := newFixture(t, store.Config{})
	b := f.Blob("raced", 20_000)
	stop := f.following()
	for range 8 {
		p := f.Register(b, true, 4)
		var wg sync.WaitGroup
		for range 3 {
			wg.Go(func() {
				for {
					h := exchange.UploadHeader{Blob: b.ID, Persistence: p, Size: b.Metadata.Size, Confirm: true}
					ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
					_, err := f.handler.Upload(ctx, p2p.PeerID{}, h, b.Metadata, custodytest.Sequence(f.Own(b), nil))
					cancel()
					if err != nil { // deleted, sooner or later
						return
					}
				}
			})
		}
		wg.Go(func() {
			for {
				ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
				c, err := f.handler.Confirm(ctx, p2p.PeerID{}, b.ID, p)
				cancel()
				if errors.Is(err, context.DeadlineExceeded) { // Confirm waits for another registration
					return
				}
				if err == nil && len(c.Message) == 0 {
					t.Error("an empty confirmation")
				}
			}
		})
		f.Delete(p.Object)
		wg.Wait()
		custodytest.Eventually(t, "the blob to be forgotten", func() bool {
			has, err := f.Store.HasMetadata(b.ID)
			return err == nil && !has && f.Slivers() == 0
		})
	}
	if err := stop(); err != nil {
		t.Error(err)
	}
}

// A node with two BLS keys signs with the one that the committee lists, and has the same ID with either.
func TestRotatedKey(t *testing.T) {
	t.Parallel()
	f := newFixture(t, store.Config{})
	f.Gain() // pays the node's account
	if _, err := keyfile.LoadOrCreate(filepath.Join(f.node.cfg.Dir, nextBLSFile), func() ([]byte, error) {
		k, err := bls.GenerateKey()
		return k.Bytes(), err
	}); err != nil {
		t.Fatal(err)
	}
	keys, err := LoadOrCreateKeys(f.node.cfg.Dir)
	if err != nil || keys.NextBLS == nil {
		t.Fatalf("got %+v, %v, want a next key", keys, err)
	}
	*f.node.keys = *keys
	wallet := ledgerrpc.NewWallet(f.Backend, keys.Account)
	next := keys.NextBLS.PublicKey()
	sameNode := func(keys *Keys) {
		t.Helper()
		if err := f.Backend.View(t.Context(), func(r ledger.Reader, _ uint64) error {
			if got := keys.NodeID(r); got != f.node.id {
				t.Errorf("got node %v, want %v", got, f.node.id)
			}
			return nil
		}); err != nil {
			t.Fatal(err)
		}
	}
	signed := func(by bls.PublicKey) {
		t.Helper()
		if err := f.Chain.Refresh(t.Context()); err != nil {
			t.Fatal(err)
		}
		b := f.Blob(by.String(), 1000)
		p := f.Register(b, true, 1)
		r, err := f.upload(b, p, f.Own(b)...)
		if err != nil || r.Confirmation == nil {
			t.Fatalf("got %+v, %v", r, err)
		}
		if err := by.Verify(r.Confirmation.Message, r.Confirmation.Signature); err != nil {
			t.Errorf("epoch %d: %v", f.Epoch(), err)
		}
	}
	if _, err := wallet.Send(t.Context(), ledger.ReportSync{Node: f.node.id, Epoch: 2}, ledger.RotateKey{
		Node: f.node.id, BLSKey: next, Possession: keys.NextBLS.Sign(committee.PossessionMessage(2, wallet.Address(), next)),
	}); err != nil {
		t.Fatal(err)
	}
	sameNode(keys)
	sameNode(&Keys{BLS: keys.NextBLS})
	signed(keys.BLS.PublicKey())
	f.Backend.EndEpoch()
	sameNode(keys)
	sameNode(&Keys{BLS: keys.NextBLS})
	signed(next)

	// This copy has only the new key, and started before it knew the ledger.
	if err := f.node.checkOwnID(t.Context()); err != nil {
		t.Errorf("a node with both keys: %v", err)
	}
	*f.node.keys = Keys{BLS: keys.NextBLS, Account: keys.Account}
	f.node.id = ledger.NodeIDOf(next)
	if err := f.following()(); err != nil && !errors.Is(err, ErrRenamed) {
		t.Error(err)
	}
	if err := f.node.followLedger(t.Context()); !errors.Is(err, ErrRenamed) {
		t.Errorf("got %v, want %v", err, ErrRenamed)
	}
}
