package serving

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledgerrpc/rpctest"
	"github.com/floe-storage/floe/node/custody/custodytest"
	"github.com/floe-storage/floe/p2p"
	"github.com/floe-storage/floe/p2p/exchange"
	"github.com/floe-storage/floe/p2p/wire"
	"github.com/floe-storage/floe/shard"
	"github.com/floe-storage/floe/shard/store"
)

// A blob that the ledger does not know is refused, but only after the time that a registration may take to get here.
func TestUploadUnregistered(t *testing.T) { //nolint:paralleltest // a bubble
	synctest.Test(t, func(t *testing.T) {
		backend := rpctest.New(t, rpctest.Genesis(custodytest.Shards))
		n := chainOnly(backend)
		_, err := n.Upload(t.Context(), p2p.PeerID{}, exchange.UploadHeader{Blob: shard.BlobID{1}}, nil, nil)
		wants(t, "upload", err, wire.CodeNotRegistered)
		if wire.Answer(err).RetryAfter == 0 {
			t.Error("the writer is not told when to come back")
		}
		_, err = n.Confirm(t.Context(), p2p.PeerID{}, shard.BlobID{1}, committee.Persistence{})
		wants(t, "confirm", err, wire.CodeNotRegistered)
		broken := errors.New("broken")
		backend.Halt(broken)
		if _, err = n.Confirm(t.Context(), p2p.PeerID{}, shard.BlobID{1}, committee.Persistence{}); !errors.Is(err, broken) {
			t.Errorf("halted: got %v", err)
		}
	})
}

// An upload may arrive before the block with its registration.
func TestUploadAwaitsRegistration(t *testing.T) {
	t.Parallel()
	f := newFixture(t, store.Config{})
	b := f.Blob("early", 1000)
	f.Backend.Hold(true)
	done := make(chan error, 1)
	go func() {
		_, err := f.upload(b, committee.Persistence{}, f.Own(b)...)
		done <- err
	}()
	registered := make(chan struct{})
	go func() { f.Register(b, false, 1); close(registered) }()
	custodytest.Eventually(t, "the registration", func() bool { return f.Backend.Waiting() == 1 })
	f.Backend.Commit()
	<-registered
	if err := <-done; err != nil {
		t.Error(err)
	}
}

// The repairer can ask which blobs are being sent.
func TestArriving(t *testing.T) {
	t.Parallel()
	f := newFixture(t, store.Config{})
	b := f.Blob("arriving", 1000)
	p := f.Register(b, false, 1)
	if f.handler.Arriving(b.ID) {
		t.Error("it arrives before it is sent")
	}
	seen := false
	slivers := func(yield func(shard.Sliver, error) bool) {
		seen = f.handler.Arriving(b.ID)
		custodytest.Sequence(f.Own(b), nil)(yield)
	}
	h := exchange.UploadHeader{Blob: b.ID, Persistence: p, Size: b.Metadata.Size}
	if _, err := f.handler.Upload(t.Context(), p2p.PeerID{}, h, b.Metadata, slivers); err != nil {
		t.Fatal(err)
	}
	if !seen || f.handler.Arriving(b.ID) {
		t.Errorf("it arrives while it is sent: %v; afterwards: %v", seen, f.handler.Arriving(b.ID))
	}
}

func TestUpload(t *testing.T) {
	t.Parallel()
	f := newFixture(t, store.Config{})
	b := f.Blob("upload", 100_000)
	p := f.Register(b, false, 2)
	f.mustStore(b, p)
	if f.Slivers() != len(f.Own(b)) {
		t.Errorf("%d slivers on the disk", f.Slivers())
	}
	f.mustStore(b, p) // again, all slivers at once
	own := f.Own(b)
	if r, err := f.upload(b, p, append(own, own...)...); err != nil || r.Stored != 2*len(own) { // each twice
		t.Errorf("twice: %+v, %v", r, err)
	}
	if f.Slivers() != len(own) {
		t.Errorf("%d slivers on the disk after repetitions", f.Slivers())
	}
	c, err := f.handler.Confirm(t.Context(), p2p.PeerID{}, b.ID, p)
	if err != nil {
		t.Fatal(err)
	}
	f.check(b, p, &c)
	for _, s := range own {
		got, err := f.handler.Sliver(t.Context(), p2p.PeerID{}, b.ID, exchange.SliverID{Axis: s.Axis, Index: s.Index}, roomy)
		if err != nil || !bytes.Equal(got.Data, s.Data) {
			t.Errorf("%v: %v", &s, err)
		}
	}
	md, err := f.handler.Metadata(t.Context(), p2p.PeerID{}, b.ID)
	if err != nil || md.ID() != b.ID {
		t.Error(err)
	}
	held, err := f.handler.Status(t.Context(), p2p.PeerID{}, []shard.BlobID{{7}, b.ID})
	if n := uint16(len(own) / 2); err != nil || held[0] != (exchange.Holding{}) || held[1] != (exchange.Holding{Metadata: true, Primary: n, Secondary: n}) {
		t.Errorf("status %+v, %v", held, err)
	}
	_, err = f.handler.Metadata(t.Context(), p2p.PeerID{}, shard.BlobID{7})
	wants(t, "unknown metadata", err, wire.CodeNotFound)
	_, err = f.handler.Sliver(t.Context(), p2p.PeerID{}, shard.BlobID{7}, exchange.SliverID{}, roomy)
	wants(t, "unknown sliver", err, wire.CodeNotFound)
}

// The good slivers of a faulty upload are kept, and nothing is confirmed.
func TestFaultyUploads(t *testing.T) {
	t.Parallel()
	f := newFixture(t, store.Config{})
	gone := errors.New("the stream ended")
	foreign := func(b *custodytest.Blob) shard.Sliver {
		for i, pair := range b.Pairs {
			if f.Chain.Committee().HolderOfPair(b.ID, shard.PairIndex(i)).ID != f.Self {
				return pair.Primary
			}
		}
		return shard.Sliver{}
	}
	for name, tt := range map[string]struct {
		change func(b *custodytest.Blob, own []shard.Sliver) []shard.Sliver // of the slivers to send
		md     func(b *custodytest.Blob) *shard.Metadata
		end    error
		kept   int // of the node's slivers; if negative, so many fewer than all
		want   wire.Code
	}{
		"wrong shard": {change: func(b *custodytest.Blob, own []shard.Sliver) []shard.Sliver {
			return append(own[:3:3], foreign(b), own[3])
		}, kept: 3, want: wire.CodeWrongShard},
		"wrong bytes": {change: func(_ *custodytest.Blob, own []shard.Sliver) []shard.Sliver {
			own[1].Data = slices.Clone(own[1].Data)
			own[1].Data[7]++
			return own
		}, kept: -1, want: wire.CodeInvalid},
		"another's bytes": {change: func(_ *custodytest.Blob, own []shard.Sliver) []shard.Sliver {
			own[0].Data = own[2].Data
			return own
		}, kept: -1, want: wire.CodeInvalid},
		"one missing":    {change: func(_ *custodytest.Blob, own []shard.Sliver) []shard.Sliver { return own[1:] }, kept: -1, want: wire.CodeNotFound},
		"none":           {change: func(*custodytest.Blob, []shard.Sliver) []shard.Sliver { return nil }, want: wire.CodeNotFound},
		"stream ends":    {change: func(_ *custodytest.Blob, own []shard.Sliver) []shard.Sliver { return own[:2] }, end: gone, kept: 2, want: wire.CodeInternal},
		"no metadata":    {md: func(*custodytest.Blob) *shard.Metadata { return nil }, want: wire.CodeNotFound},
		"wrong metadata": {md: func(*custodytest.Blob) *shard.Metadata { return f.Blob("another", 100_000).Metadata }, want: wire.CodeInvalid},
		"forged metadata": {md: func(b *custodytest.Blob) *shard.Metadata {
			forged := *b.Metadata
			forged.Hashes = slices.Clone(b.Metadata.Hashes)
			forged.Hashes[3].Primary[0]++
			return &forged
		}, want: wire.CodeInvalid},
		"metadata of few": {md: func(b *custodytest.Blob) *shard.Metadata { return &shard.Metadata{Size: b.Metadata.Size} }, want: wire.CodeInvalid},
	} {
		b := f.Blob(name, 100_000)
		p := f.Register(b, false, 2)
		before := f.Slivers()
		sent, md := f.Own(b), b.Metadata
		if tt.change != nil {
			sent = tt.change(b, sent)
		}
		if tt.md != nil {
			md = tt.md(b)
		}
		h := exchange.UploadHeader{Blob: b.ID, Persistence: p, Size: b.Metadata.Size, Confirm: true}
		r, err := f.handler.Upload(t.Context(), p2p.PeerID{}, h, md, custodytest.Sequence(sent, tt.end))
		wants(t, name, err, tt.want)
		if tt.end != nil && !errors.Is(err, tt.end) {
			t.Errorf("%s: got %v", name, err)
		}
		if r.Confirmation != nil {
			t.Errorf("%s: confirmed", name)
		}
		kept := tt.kept
		if kept < 0 {
			kept += len(f.Own(b))
		}
		if got := f.Slivers() - before; got != kept {
			t.Errorf("%s: %d slivers kept, want %d", name, got, kept)
		}
		if tt.md == nil {
			f.mustStore(b, p) // good slivers are accepted afterwards
		}
	}
}

func TestDiskFull(t *testing.T) {
	t.Parallel()
	f := newFixture(t, store.Config{Reserve: 1 << 62})
	b := f.Blob("full", 1000)
	p := f.Register(b, false, 2)
	_, err := f.upload(b, p, f.Own(b)...)
	wants(t, "upload", err, wire.CodeBusy)
	if wire.Answer(err).RetryAfter == 0 {
		t.Error("the writer is not told when to come back")
	}
}

// A sliver that the disk has damaged is not served. The node drops it as if it had never been here, and repairs it.
func TestSpoiledSliver(t *testing.T) {
	t.Parallel()
	f := newFixture(t, store.Config{})
	b := f.Blob("spoiled", 500_000)
	p := f.Register(b, false, 2)
	f.mustStore(b, p)
	own := f.Own(b)
	f.Spoil(own[0].Data)
	f.Spoil(own[3].Data)
	if f.Slivers() != len(own) {
		t.Fatal("the damage is seen at once; the test would show nothing")
	}
	_, err := f.handler.Sliver(t.Context(), p2p.PeerID{}, b.ID, exchange.SliverID{Axis: own[0].Axis, Index: own[0].Index}, roomy)
	wants(t, "read", err, wire.CodeNotFound)
	if f.Slivers() != len(own)-1 || len(f.lost) != 1 {
		t.Errorf("%d slivers here, %+v", f.Slivers(), f.lost)
	}
	if _, err := f.handler.signConfirmation(t.Context(), b.ID, p); err == nil {
		t.Error("confirmed without the sliver")
	}
	// The secondary slivers serve as sources of symbols. One of them is damaged.
	var sources []shard.SliverIndex
	for _, s := range own {
		if s.Axis == shard.Secondary {
			sources = append(sources, s.Index)
		}
	}
	reply, err := f.handler.Symbols(t.Context(), p2p.PeerID{}, exchange.SymbolRequest{
		Blob: b.ID, SymbolSize: own[0].SymbolSize, Axis: shard.Primary, Targets: []shard.SliverIndex{0}, Sources: sources,
	})
	if err != nil || len(reply.Sources) != len(sources)-1 || slices.Contains(reply.Sources, own[3].Index) {
		t.Errorf("symbols of %v, %v", reply.Sources, err)
	}
	if f.Slivers() != len(own)-2 {
		t.Errorf("%d slivers here", f.Slivers())
	}
	f.mustStore(b, p)
}

func TestSymbols(t *testing.T) {
	t.Parallel()
	f := newFixture(t, store.Config{})
	b := f.Blob("symbols", 50_000)
	f.mustStore(b, f.Register(b, false, 2))
	size := b.Pairs[0].Primary.SymbolSize
	for _, axis := range []shard.Axis{shard.Primary, shard.Secondary} {
		var all, held []shard.SliverIndex
		for i := range custodytest.Shards {
			source := shard.SliverIndex(i)
			all = append(all, source)
			if f.Chain.Committee().HolderOfPair(b.ID, f.Params.PairOfSliver(axis.Other(), source)).ID == f.Self {
				held = append(held, source)
			}
		}
		targets := []shard.SliverIndex{12, 0, 7}
		for _, proofs := range []bool{false, true} {
			r := exchange.SymbolRequest{Blob: b.ID, SymbolSize: size, Axis: axis, Targets: targets, Sources: all, Proofs: proofs}
			reply, err := f.handler.Symbols(t.Context(), p2p.PeerID{}, r)
			if err != nil || !slices.Equal(reply.Sources, held) {
				t.Fatalf("sources %v, want %v: %v", reply.Sources, held, err)
			}
			for i, target := range targets {
				for j, source := range held {
					if proofs {
						if err := shard.VerifySymbol(f.Params, b.Metadata, axis, target, reply.Proven[i][j]); err != nil || reply.Proven[i][j].Source != source {
							t.Errorf("%v %d of %d: %v", axis, target, source, err)
						}
					} else if want := cell(b, f.Params, axis, target, source); want != nil && !bytes.Equal(reply.Symbols[i][j], want) {
						t.Errorf("%v %d of %d: another symbol", axis, target, source)
					}
				}
			}
			r.SymbolSize += 2
			_, err = f.handler.Symbols(t.Context(), p2p.PeerID{}, r)
			wants(t, "other size", err, wire.CodeInvalid)
			r.Blob[0]++
			if reply, err := f.handler.Symbols(t.Context(), p2p.PeerID{}, r); err != nil || len(reply.Sources) != 0 {
				t.Errorf("unknown blob: %v, %v", reply.Sources, err)
			}
		}
	}
}

// cell returns the symbol where a target crosses a source, taken from the target itself. It returns nil if it is in
// the first part of neither.
func cell(b *custodytest.Blob, p shard.Params, axis shard.Axis, target, source shard.SliverIndex) []byte {
	pair := b.Pairs[p.PairOfSliver(axis, target)]
	s := pair.Primary
	if axis == shard.Secondary {
		s = pair.Secondary
	}
	at := int(source) * s.SymbolSize
	if at >= len(s.Data) {
		return nil
	}
	return s.Data[at : at+s.SymbolSize]
}

// A sliver is not read if there is no memory for it, or if its size is not the announced one. Reading would find a
// damaged one.
func TestReadsOnlyWhatFits(t *testing.T) {
	t.Parallel()
	f := newFixture(t, store.Config{})
	b := f.Blob("large", 500_000)
	f.Put(b, f.Own(b)...)
	f.Certify(b)
	s := f.Own(b)[0]
	f.Spoil(s.Data)
	full := &wire.Error{Code: wire.CodeBusy, RetryAfter: retryAfter}
	asked := 0
	reserve := func(bytes int) error {
		asked = bytes
		return full
	}
	_, err := f.handler.Sliver(t.Context(), p2p.PeerID{}, b.ID, exchange.SliverID{Axis: s.Axis, Index: s.Index}, reserve)
	if !errors.Is(err, full) || asked != len(s.Data) {
		t.Errorf("a sliver of %d bytes: asked for %d, %v", len(s.Data), asked, err)
	}
	at := f.Params.ShardOf(b.ID, f.Params.PairOfSliver(s.Axis, s.Index))
	member := p2p.PeerID(f.Chain.Committee().Member(f.Self).NetworkKey)
	entries := 0
	for entry, err := range f.handler.SyncShard(t.Context(), member, at, shard.BlobID{}, reserve) {
		if entries++; entry.Blob != b.ID || !errors.Is(err, full) {
			t.Errorf("a shard: got %v, %v", entry.Blob, err)
		}
	}
	if entries != 1 {
		t.Errorf("a shard: got %d entries, want 1", entries)
	}
	_, err = f.handler.Symbols(t.Context(), p2p.PeerID{}, exchange.SymbolRequest{
		Blob: b.ID, SymbolSize: 2, Axis: s.Axis.Other(), Targets: []shard.SliverIndex{0}, Sources: []shard.SliverIndex{s.Index},
	})
	wants(t, "a symbol of two bytes", err, wire.CodeInvalid)
	if len(f.lost) > 0 {
		t.Error("it was read")
	}
}

// No answer to a peer names a path or another internal detail.
func TestAnswersTellNothing(t *testing.T) {
	t.Parallel()
	f := newFixture(t, store.Config{})
	b := f.Blob("closed", 1000)
	p := f.Register(b, false, 2)
	if err := f.Store.Close(); err != nil {
		t.Fatal(err)
	}
	_, uploaded := f.upload(b, p)
	_, read := f.handler.Sliver(t.Context(), p2p.PeerID{}, b.ID, exchange.SliverID{}, roomy)
	_, status := f.handler.Status(t.Context(), p2p.PeerID{}, []shard.BlobID{b.ID})
	_, metadata := f.handler.Metadata(t.Context(), p2p.PeerID{}, b.ID)
	_, symbols := f.handler.Symbols(t.Context(), p2p.PeerID{}, exchange.SymbolRequest{Blob: b.ID, Sources: []shard.SliverIndex{1}})
	for _, err := range []error{uploaded, read, status, metadata, symbols} {
		wants(t, "closed", err, wire.CodeInternal)
		if text := wire.Answer(err).Text; strings.Contains(text, "store") {
			t.Errorf("a peer is told %q", text)
		}
	}
}

// A confirmation agrees with the ledger about how the blob is kept, and in which epoch.
func TestConfirmWhatTheLedgerSays(t *testing.T) {
	t.Parallel()
	f := newFixture(t, store.Config{})
	b, other := f.Blob("deletable", 1000), f.Blob("other", 1000)
	p := f.Register(b, true, 4)
	ofOther := f.Register(other, true, 4)
	f.mustStore(b, p)
	refused := func(what string, b *custodytest.Blob, p committee.Persistence) {
		t.Helper()
		_, err := f.handler.signConfirmation(t.Context(), b.ID, p)
		wants(t, what, err, wire.CodeNotRegistered)
	}
	// The attack: get a deletable blob confirmed as a permanent one, delete it, and certify a permanent registration
	// that was never fully paid for.
	refused("permanent, with a deletable registration", b, committee.Persistence{})
	refused("the object of another blob", b, ofOther)
	refused("another object", b, committee.Persistence{Deletable: true, Object: committee.ObjectID{1}})
	f.Backend.EndEpoch() // the node's view has not seen it
	c, err := f.handler.signConfirmation(t.Context(), b.ID, p)
	if err != nil {
		t.Fatal(err)
	}
	f.check(b, p, &c)
	if f.Chain.Committee().Epoch() != 2 {
		t.Errorf("the committee of epoch %d signs in epoch 2", f.Chain.Committee().Epoch())
	}
	f.Delete(p.Object)
	refused("deleted", b, p)
	if _, err := f.upload(b, committee.Persistence{Deletable: true, Object: p.Object}, f.Own(b)...); err == nil {
		t.Error("a deleted blob is taken")
	}
	permanent := f.Register(b, false, 1)
	if c, err := f.handler.signConfirmation(t.Context(), b.ID, permanent); err != nil {
		t.Error(err)
	} else {
		f.check(b, permanent, &c)
	}
	f.Backend.EndEpoch()
	refused("expired", b, permanent)
}

// If a node should have something and does not, it answers that it lacks it for as long as the ledger wants the blob.
// Only for a blob that the ledger does not know does it answer that it is not there.
func TestLacking(t *testing.T) {
	t.Parallel()
	f := newFixture(t, store.Config{})
	b := f.Blob("lacking", 1000)
	sliver := func(at shard.Index) error {
		index := f.Params.SliverOf(shard.Primary, f.Params.PairOf(b.ID, at))
		_, err := f.handler.Sliver(t.Context(), p2p.PeerID{}, b.ID, exchange.SliverID{Axis: shard.Primary, Index: index}, roomy)
		return err
	}
	metadata := func() error {
		_, err := f.handler.Metadata(t.Context(), p2p.PeerID{}, b.ID)
		return err
	}
	ours := f.Shards()[0]
	var others shard.Index
	for f.Chain.Committee().Holder(others).ID == f.Self {
		others++
	}
	wants(t, "an unknown blob's sliver", sliver(ours), wire.CodeNotFound)
	wants(t, "an unknown blob's metadata", metadata(), wire.CodeNotFound)
	f.behind = true
	wants(t, "a sliver of what may be on the ledger", sliver(ours), wire.CodeLacking)
	wants(t, "metadata of what may be on the ledger", metadata(), wire.CodeLacking)
	f.behind = false
	p := f.Certify(b)
	wants(t, "a known blob's sliver", sliver(ours), wire.CodeLacking)
	wants(t, "a known blob's metadata", metadata(), wire.CodeLacking)
	wants(t, "another's sliver", sliver(others), wire.CodeNotFound)
	if err := sliver(ours); !wire.IsNotFound(err) || wire.Answer(err).RetryAfter == 0 {
		t.Errorf("got %v, want an error that sends readers to others", err)
	}
	f.Put(b, f.Own(b)...)
	wants(t, "what is here", errors.Join(sliver(ours), metadata()), wire.CodeOK)
	f.Delete(p.Object)
	if err := f.Custody.Forget(t.Context(), b.ID); err != nil {
		t.Fatal(err)
	}
	wants(t, "a deleted blob's sliver", sliver(ours), wire.CodeNotFound)
}

// The handler recycles each sliver once, and only when it no longer needs it.
func TestUploadRecycles(t *testing.T) {
	t.Parallel()
	f := newFixture(t, store.Config{})
	recycled := 0
	f.handler.cfg.Recycle = func(data []byte) { clear(data); recycled++ }
	b := f.Blob("recycled", 100_000)
	p := f.Register(b, false, 1)
	for round := 1; round <= 2; round++ { // the second time, the node has them already
		slivers := f.Own(b)
		for i := range slivers {
			slivers[i].Data = slices.Clone(slivers[i].Data)
		}
		if _, err := f.upload(b, p, slivers...); err != nil || recycled != round*len(slivers) {
			t.Fatalf("round %d: %d slivers of %d were recycled, %v", round, recycled, len(slivers), err)
		}
	}
	for _, want := range f.Own(b) {
		got, err := f.handler.Sliver(t.Context(), p2p.PeerID{}, b.ID, exchange.SliverID{Axis: want.Axis, Index: want.Index}, func(int) error { return nil })
		if err != nil || !slices.Equal(got.Data, want.Data) {
			t.Errorf("%v: got other bytes, or %v", &want, err)
		}
	}
}
