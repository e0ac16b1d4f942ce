package keyholder_test

import (
	"context"
	"crypto/rand"
	"errors"
	"path/filepath"
	"testing"
	"time"

	"github.com/floe-storage/floe/access/ibe"
	"github.com/floe-storage/floe/access/policy"
	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/committee/ledgerrpc"
	"github.com/floe-storage/floe/committee/ledgerrpc/rpctest"
	"github.com/floe-storage/floe/node/keyholder"
	"github.com/floe-storage/floe/p2p"
	"github.com/floe-storage/floe/p2p/p2ptest"
)

const members = 4

// world has the holders of a network's key in one process, with a ledger that makes a block for each transaction.
type world struct {
	t       *testing.T
	chain   *rpctest.Chain
	hosts   []*p2p.Host // of the members, and of a reader
	dir     string
	holders [members]*keyholder.Holder
	senders [members]keyholder.Sender
	change  [members]func(*world, *keyholder.Config) // what is special about a member; nil: nothing
	policy  committee.ObjectID                       // of account 0, which alone may read
}

// newWorld returns a world whose members have not made the key yet. They pass it on in each epoch.
func newWorld(t *testing.T, rule policy.Expression) *world {
	t.Helper()
	return newWorldBy(t, rule, ledger.LatestVersion(), 100_000) // as many blocks pass in that time
}

// newWorldBy is newWorld with a version of the ledger's rules, and epochs of so many ms.
func newWorldBy(t *testing.T, rule policy.Expression, version, epoch uint64) *world {
	t.Helper()
	w := &world{t: t, dir: t.TempDir()}
	w.hosts = p2ptest.New(t, members+1, func(_ int, cfg *p2p.Config) { cfg.Network = rpctest.ChainID })
	var founders []ledger.Founder
	for i := range byte(members) {
		f, key := rpctest.Member(i)
		f.Account, f.NetworkKey = rpctest.Address(rpctest.Account(i)), w.hosts[i].ID()
		f.Possession = key.Sign(committee.PossessionMessage(0, f.Account, f.BLSKey))
		founders = append(founders, f)
	}
	g := rpctest.Genesis(13, founders...)
	g.Time, g.Version = uint64(time.Now().UnixMilli()), version
	g.Params.EpochDuration = epoch
	if version > 4 {
		g.KeyRules = ledger.KeyRules{Epochs: 1, FaultPenalty: 500}
	}
	w.chain = rpctest.New(t, g)
	for i := range members {
		w.senders[i] = ledgerrpc.NewWallet(w.chain, rpctest.Account(byte(i)))
		w.restart(i)
	}
	text, err := rule.Bytes()
	if err != nil {
		t.Fatal(err)
	}
	w.policy = w.send(ledger.CreatePolicy{Rule: text}).Object(0)
	return w
}

// send sends messages of account 0.
func (w *world) send(messages ...ledger.Message) ledgerrpc.Sent {
	w.t.Helper()
	sent, err := ledgerrpc.NewWallet(w.chain, rpctest.Account(0)).Send(w.t.Context(), messages...)
	if err != nil {
		w.t.Fatal(err)
	}
	return sent
}

// restart replaces a member's holder by one that knows only what is on the disk and on the ledger.
func (w *world) restart(i int) {
	w.t.Helper()
	f, _ := rpctest.Member(byte(i))
	cfg := keyholder.Config{
		Self: ledger.NodeIDOf(f.BLSKey), Host: w.hosts[i], Ledger: w.chain, Wallet: w.senders[i], Identity: p2ptest.Identity(i),
		Dir: filepath.Join(w.dir, f.Profile.Name),
	}
	if w.change[i] != nil {
		w.change[i](w, &cfg)
	}
	h, err := keyholder.New(cfg)
	if err != nil {
		w.t.Fatal(err)
	}
	w.holders[i] = h
}

// lastBlock returns the time of the ledger's last block.
func (w *world) lastBlock() (at time.Time) {
	for b := range w.chain.Events(w.t.Context(), w.chain.Height()) {
		at = time.UnixMilli(int64(b.Time))
		break
	}
	return at
}

// sawBlocks tells all members the time of the ledger's last block.
func (w *world) sawBlocks() {
	for _, h := range w.holders {
		h.SawBlock(w.lastBlock())
	}
}

// errCrash ends a member's process.
var errCrash = errors.New("the process ends")

// work lets some members do all that the ledger wants of them, until done. A member that crashes starts anew.
func (w *world) work(done func(r ledger.Reader) bool, working ...int) {
	w.t.Helper()
	for range 200 {
		ready := false
		if err := w.chain.View(w.t.Context(), func(r ledger.Reader, _ uint64) error { ready = done(r); return nil }); err != nil {
			w.t.Fatal(err)
		}
		if ready {
			return
		}
		before := w.chain.Height()
		for _, i := range working {
			w.holders[i].SawBlock(w.lastBlock())
			if _, err := w.holders[i].TakeSteps(w.t.Context()); errors.Is(err, errCrash) {
				w.restart(i)
			} else if err != nil {
				w.t.Fatalf("member %d: %v", i, err)
			}
		}
		if w.chain.Height() == before { // they wait for a deadline
			w.chain.Commit()
		}
	}
	w.t.Fatal("the members do not come to an end")
}

// holds reports whether so many members have confirmed their shares of a generation.
func holds(generation uint32, count int) func(r ledger.Reader) bool {
	return func(r ledger.Reader) bool {
		term, err := ledger.ReadKeyTerm(r)
		if err != nil || term.Generation != generation {
			return false
		}
		k, err := ledger.ReadNetworkKey(r)
		active := 0
		for _, h := range k.Holders {
			if h.Active {
				active++
			}
		}
		return err == nil && active >= count
	}
}

// opens checks that the shares of some members open what was encrypted with a network's public key.
func (w *world) opens(public ibe.PublicKey, generation uint32, some ...int) {
	w.t.Helper()
	reader, err := ibe.NewRequester(rand.Reader)
	if err != nil {
		w.t.Fatal(err)
	}
	identity := []byte("a file of the first epoch")
	var parts []ibe.SeatKey
	for _, i := range some {
		for _, s := range w.holders[i].SharesOf(generation) {
			part, err := s.Release(rand.Reader, identity, reader.Key)
			if err != nil {
				w.t.Fatal(err)
			}
			parts = append(parts, ibe.SeatKey{Seat: s.Seat, Key: part})
		}
	}
	sealed, wrong, err := w.key(generation).Combine(parts, identity, reader.Key)
	if err != nil || len(wrong) > 0 || public.Check(reader.Open(sealed), identity) != nil {
		w.t.Errorf("generation %d: %d shares of members %v do not open the file: %v, wrong %v", generation, len(parts), some, err, wrong)
	}
}

// key returns the network's key as a generation has it.
func (w *world) key(generation uint32) (k ibe.NetworkKey) {
	w.t.Helper()
	if err := w.chain.View(w.t.Context(), func(r ledger.Reader, _ uint64) error {
		record, err := ledger.ReadKeyOf(r, generation)
		if err == nil {
			k, err = ibe.ParseNetworkKey(record.Points)
		}
		return err
	}); err != nil {
		w.t.Fatal(err)
	}
	return k
}

// mortal is a wallet that loses its process at each message twice: before it was sent, and after it is on the ledger.
type mortal struct {
	keyholder.Sender
	crashes int
}

func (m *mortal) Send(ctx context.Context, messages ...ledger.Message) (ledgerrpc.Sent, error) {
	if m.crashes++; m.crashes%2 == 1 {
		return ledgerrpc.Sent{}, errCrash
	}
	if _, err := m.Sender.Send(ctx, messages...); err != nil {
		return ledgerrpc.Sent{}, err
	}
	return ledgerrpc.Sent{}, errCrash
}
