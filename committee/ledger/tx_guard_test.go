package ledger

import (
	"slices"
	"testing"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/shard"
)

// guardedPool is a world in which account 0 has a pool with blob 1.
type guardedPool struct {
	*world
	pool, first committee.ObjectID
	seen        uint64 // the height after blob 1 was certified
}

func newGuardedPool(t *testing.T, version uint64) *guardedPool {
	t.Helper()
	p := &guardedPool{world: newWorld(t).runBy(version)}
	p.pool = p.must(0, ReserveStorage{Size: 1 << 20, Epochs: 2}, CreatePool{Result(0)})[1]
	p.first = p.add(1)
	p.seen = p.height
	return p
}

func (p *guardedPool) register(n byte) committee.ObjectID {
	m := RegisterPooledBlob{Pool: Object(p.pool), Deletable: true}
	m.BlobID, m.Root, m.Size = blobOf(n)
	return p.must(0, m)[0]
}

// add certifies the nth blob in the pool, after other messages.
func (p *guardedPool) add(n byte, before ...Message) committee.ObjectID {
	id := p.register(n)
	p.must(0, append(before, p.certify(id))...)
	return id
}

func (p *guardedPool) touching(marks ...uint16) GuardPool {
	return GuardPool{Pool: p.pool, Since: p.height, Touches: marksOf(marks...)}
}

func (p *guardedPool) log(after uint64) (all []committee.ObjectID) {
	if err := AscendPoolLog(p.state, p.pool, after, func(b LoggedBlob) bool { all = append(all, b.Object); return true }); err != nil {
		p.t.Fatal(err)
	}
	return all
}

func marksOf(numbers ...uint16) (m Marks) {
	for _, n := range numbers {
		m.Add(n)
	}
	return m
}

func blobIDsOf(n byte) []shard.BlobID {
	id, _, _ := blobOf(n)
	return []shard.BlobID{id}
}

func TestGuardPool(t *testing.T) {
	t.Parallel()
	nothing := func(*guardedPool) {}
	deleteFirst := func(p *guardedPool) { p.must(0, DeleteBlob{Object(p.first)}) }
	for _, tt := range []struct {
		name    string
		between func(*guardedPool)
		guard   GuardPool
		want    Code
	}{
		{"nothing has changed", nothing, GuardPool{Depends: marksOf(3), Keeps: blobIDsOf(1), KeepsAll: true}, CodeOK},
		{"a blob with other marks", func(p *guardedPool) { p.add(2, p.touching(4, 259)) }, GuardPool{Depends: marksOf(3)}, CodeOK},
		{"a blob with the mark", func(p *guardedPool) { p.add(2, p.touching(4, 511)) }, GuardPool{Depends: marksOf(3, 511)}, CodePoolChanged},
		{"a blob of the same change", func(p *guardedPool) {
			p.add(2, GuardPool{Pool: p.pool, Change: 5, Touches: marksOf(3)})
		}, GuardPool{Change: 5, Depends: marksOf(3)}, CodeOK},
		{"a blob of another change", func(p *guardedPool) {
			p.add(2, GuardPool{Pool: p.pool, Change: 6, Touches: marksOf(3)})
		}, GuardPool{Change: 5, Depends: marksOf(3)}, CodePoolChanged},
		{"a blob without a guard", func(p *guardedPool) { p.add(2) }, GuardPool{Depends: marksOf(3)}, CodePoolChanged},
		{"it depends on nothing", func(p *guardedPool) { p.add(2) }, GuardPool{}, CodeOK},
		{"a blob that is only registered", func(p *guardedPool) { p.register(2) }, GuardPool{Depends: marksOf(3)}, CodeOK},
		{"a blob that came and went", func(p *guardedPool) {
			p.must(0, DeleteBlob{Object(p.add(2, p.touching(3)))})
		}, GuardPool{Depends: marksOf(3)}, CodePoolChanged},
		{"an older blob was deleted", deleteFirst, GuardPool{Depends: marksOf(3)}, CodeOK},
		{"a kept blob was deleted", deleteFirst, GuardPool{Keeps: blobIDsOf(1)}, CodePoolChanged},
		{"a kept blob is only registered", func(p *guardedPool) { p.register(2) }, GuardPool{Keeps: blobIDsOf(2)}, CodePoolChanged},
		{"one of all blobs was deleted", deleteFirst, GuardPool{KeepsAll: true}, CodePoolChanged},
		{"the pool was given away", func(p *guardedPool) {
			p.must(0, TransferObject{Object(p.pool), accountAddress(1)})
		}, GuardPool{}, CodeNotOwner},
		{"the pool was given away and back", func(p *guardedPool) {
			p.must(0, TransferObject{Object(p.pool), accountAddress(1)})
			p.must(1, TransferObject{Object(p.pool), accountAddress(0)})
		}, GuardPool{}, CodePoolChanged},
	} {
		p := newGuardedPool(t, poolLogVersion)
		tt.between(p)
		tt.guard.Pool, tt.guard.Since = p.pool, p.seen
		if got := Code(p.block(p.signed(0, tt.guard)).Txs[0].Code); got != tt.want {
			t.Errorf("%s: got code %d, want %d", tt.name, got, tt.want)
		}
	}
}

func TestOneOfTwoGuardedBlobsInABlockWins(t *testing.T) {
	t.Parallel()
	p := newGuardedPool(t, poolLogVersion)
	a, b := p.register(2), p.register(3)
	guard := GuardPool{Pool: p.pool, Since: p.seen, Depends: marksOf(7), Touches: marksOf(7)}
	second := p.tx(0, guard, p.certify(b))
	second.Nonce++
	txs := p.block(p.signed(0, guard, p.certify(a)), second.Sign(accountSecret(0))).Txs
	if Code(txs[0].Code) != CodeOK || Code(txs[1].Code) != CodePoolChanged {
		t.Errorf("got codes %d and %d", txs[0].Code, txs[1].Code)
	}
}

func TestPoolLogHasWhatWasCertifiedAfterAHeight(t *testing.T) {
	t.Parallel()
	p := newGuardedPool(t, poolLogVersion)
	second, third := p.add(2), p.add(3)
	p.register(4)
	p.must(0, DeleteBlob{Object(second)})
	if got, want := p.log(0), []committee.ObjectID{p.first, third}; !slices.Equal(got, want) {
		t.Errorf("all: got %v, want %v", got, want)
	}
	if got, want := p.log(p.seen), []committee.ObjectID{third}; !slices.Equal(got, want) {
		t.Errorf("what is new: got %v, want %v", got, want)
	}
}

func TestGuardPinsOneBlob(t *testing.T) {
	t.Parallel()
	p := newGuardedPool(t, poolLogVersion)
	a, b := p.register(2), p.register(3)
	p.must(0, GuardPool{Pool: p.pool, Pin: []byte("x")}, p.certify(a), p.certify(b))
	var got []PinnedBlob
	err := AscendPinned(p.state, p.pool, func(b PinnedBlob) bool { got = append(got, b); return true })
	if err != nil || len(got) != 1 || got[0].Object != a || got[0].Number != 2 || string(got[0].Pin) != "x" {
		t.Errorf("got %+v, %v", got, err)
	}
}

func TestPoolHistoryNamesMakerAndTransfer(t *testing.T) {
	t.Parallel()
	p := newGuardedPool(t, poolLogVersion)
	p.must(0, TransferObject{Object(p.pool), accountAddress(1)})
	got, err := ReadPoolHistory(p.state, p.pool)
	if want := (PoolHistory{Maker: accountAddress(0), Received: p.height, Certified: 1}); err != nil || got != want {
		t.Errorf("got %+v, %v; want %+v", got, err, want)
	}
}

// Neither a pool that has ended nor one under earlier rules has a log or a history in the state.
func TestPoolLogLeavesNothingBehind(t *testing.T) {
	t.Parallel()
	ended := newGuardedPool(t, poolLogVersion)
	ended.add(2, GuardPool{Pool: ended.pool, Pin: []byte("x")})
	ended.turn()
	ended.turn()
	for _, p := range []*guardedPool{ended, newGuardedPool(t, poolLogVersion-1)} {
		for _, key := range p.state.keys() {
			if key[0] == keyPoolHistory || key[0] == keyPoolLog {
				t.Errorf("version %d: the state has key %x", p.system().Version(), key)
			}
		}
	}
}
