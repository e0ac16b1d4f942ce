package keyholder_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/floe-storage/floe/access/curve"
	"github.com/floe-storage/floe/access/keygen"
	"github.com/floe-storage/floe/access/policy"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/committee/ledgerrpc"
	"github.com/floe-storage/floe/committee/ledgerrpc/rpctest"
	"github.com/floe-storage/floe/longtest"
	"github.com/floe-storage/floe/node/keyclient"
	"github.com/floe-storage/floe/node/keyholder"
	"github.com/floe-storage/floe/p2p"
	"github.com/floe-storage/floe/p2p/wire"
)

var (
	everybody = []int{0, 1, 2, 3}
	author, _ = age.GenerateX25519Identity() // of all files
)

// newKeyedWorld returns a world whose members have made a key. Only account 0 may read.
func newKeyedWorld(t *testing.T, version uint64) *world {
	t.Helper()
	w := newWorldBy(t, policy.Admin(), version, rpctest.EpochDuration)
	w.work(holds(1, members), everybody...)
	w.settle()
	return w
}

// settle lets all members work until they send nothing more, and a block has passed.
func (w *world) settle() {
	w.t.Helper()
	for round, quiet := 0, 0; quiet < 2; round, quiet = round+1, quiet+1 {
		if round == 100 {
			w.t.Fatal("the members do not come to an end")
		}
		w.chain.Commit()
		before := w.chain.Height()
		for i, h := range w.holders {
			h.SawBlock(w.lastBlock())
			if _, err := h.TakeSteps(w.t.Context()); err != nil {
				w.t.Fatalf("member %d: %v", i, err)
			}
		}
		if w.chain.Height() != before {
			quiet = -1
		}
	}
}

func (w *world) seedDir(member int) string {
	return filepath.Join(w.dir, fmt.Sprintf("node-%d", member))
}

// loseDisks starts members anew without their seeds.
func (w *world) loseDisks(some ...int) {
	w.t.Helper()
	for _, i := range some {
		if err := os.RemoveAll(w.seedDir(i)); err != nil {
			w.t.Fatal(err)
		}
		w.restart(i)
	}
}

func (w *world) client(account byte) *keyclient.Client {
	w.t.Helper()
	c, err := keyclient.New(keyclient.Config{Host: w.hosts[members], Ledger: w.chain, Account: ledgerrpc.NewWallet(w.chain, rpctest.Account(account))})
	if err != nil {
		w.t.Fatal(err)
	}
	return c
}

// seal returns a file that an account has encrypted whom the policy does not allow to read.
func (w *world) seal(c *keyclient.Client) ([]byte, error) {
	s, err := c.NewSealer(w.t.Context(), w.policy, author)
	if err != nil {
		return nil, err
	}
	head, err := s.NewHead()
	if err != nil {
		return nil, err
	}
	r, err := s.Seal(head, bytes.NewReader([]byte("the plan")))
	if err != nil {
		return nil, err
	}
	return io.ReadAll(r)
}

func (w *world) mustSeal(c *keyclient.Client) []byte {
	w.t.Helper()
	file, err := w.seal(c)
	if err != nil {
		w.t.Fatal(err)
	}
	return file
}

// open opens a file as the policy's reader.
func (w *world) open(file []byte) error {
	_, err := age.Decrypt(bytes.NewReader(file), w.client(0).Identity(w.t.Context()))
	return err
}

func (w *world) read(read func(r ledger.Reader) error) {
	w.t.Helper()
	if err := w.chain.View(w.t.Context(), func(r ledger.Reader, _ uint64) error { return read(r) }); err != nil {
		w.t.Fatal(err)
	}
}

// describeKeys returns the generation and the spare shares of each key.
func (w *world) describeKeys() (keys []string) {
	w.t.Helper()
	w.read(func(r ledger.Reader) error {
		for number := uint32(1); number <= ledger.ReadKeyNumber(r); number++ {
			term, err := ledger.ReadKeyTerm(ledger.KeyReader(r, number))
			health, err2 := ledger.ReadKeyHealth(ledger.KeyReader(r, number))
			if err != nil || err2 != nil {
				return errors.Join(err, err2)
			}
			keys = append(keys, fmt.Sprintf("generation %d, spare %d", term.Generation, health.Spare()))
		}
		return nil
	})
	return keys
}

func (w *world) wantKeys(want ...string) {
	w.t.Helper()
	if got := w.describeKeys(); !slices.Equal(got, want) {
		w.t.Fatalf("keys: got %q, want %q", got, want)
	}
}

func (w *world) voteNextKey(number uint32) {
	w.t.Helper()
	for i := range byte(members - 1) {
		f, _ := rpctest.Member(i)
		if _, err := ledgerrpc.NewWallet(w.chain, rpctest.Account(i)).Send(w.t.Context(), ledger.VoteNextKey{Node: ledger.NodeIDOf(f.BLSKey), Number: number}); err != nil {
			w.t.Fatal(err)
		}
	}
}

func TestLongHolderThatHasLostItsSharesGetsNewOnesAtOnce(t *testing.T) {
	longtest.SkipUnlessWanted(t)
	t.Parallel()
	w := newKeyedWorld(t, ledger.LatestVersion())
	file := w.mustSeal(w.client(2))
	w.loseDisks(3)
	w.settle()
	w.wantKeys("generation 2, spare 9")
	if err := w.open(file); err != nil || w.holders[3].Seats() == 0 {
		t.Errorf("got %v, and the node has %d seats", err, w.holders[3].Seats())
	}
}

func TestLongOldBackupHasNoPresentShares(t *testing.T) {
	longtest.SkipUnlessWanted(t)
	t.Parallel()
	w := newKeyedWorld(t, ledger.LatestVersion())
	seed := keyholder.SeedFiles(w.seedDir(0))[1]
	backup, err := os.ReadFile(seed)
	if err != nil {
		t.Fatal(err)
	}
	w.loseDisks(3)
	w.settle()
	w.loseDisks(0)
	if err := errors.Join(os.Mkdir(w.seedDir(0), 0o700), os.WriteFile(seed, backup, 0o600)); err != nil {
		t.Fatal(err)
	}
	if _, err := w.holders[0].TakeSteps(t.Context()); err != nil || w.holders[0].Seats() != 0 {
		t.Errorf("got %v and %d seats, want none", err, w.holders[0].Seats())
	}
}

func TestLongNetworkMakesANewKeyWhenTheOldOneIsDead(t *testing.T) {
	longtest.SkipUnlessWanted(t)
	t.Parallel()
	w := newKeyedWorld(t, ledger.LatestVersion())
	writer := w.client(2)
	old := w.mustSeal(writer)
	w.loseDisks(2, 3)
	w.settle()
	if got := w.describeKeys(); len(got) != 2 || got[1] != "generation 1, spare 9" {
		t.Fatalf("keys: %q", got)
	}
	if err := w.open(w.mustSeal(writer)); err != nil {
		t.Errorf("a new file: %v", err)
	}
	if err := w.open(old); !errors.Is(err, keyclient.ErrKeyLost) {
		t.Errorf("an old file: got %v, want ErrKeyLost", err)
	}
}

// By these rules, the ledger does not learn of the loss.
func TestLongNothingIsEncryptedUnderAKeyThatCannotBeUsed(t *testing.T) {
	longtest.SkipUnlessWanted(t)
	t.Parallel()
	w := newKeyedWorld(t, 7)
	w.loseDisks(2, 3)
	w.settle()
	for _, account := range []byte{0, 2} { // a reader, and an author that is none
		if _, err := w.seal(w.client(account)); !errors.Is(err, keyclient.ErrUnavailable) {
			t.Errorf("account %d: got %v, want ErrUnavailable", account, err)
		}
	}
}

// The retired key is passed on, and its holders get new shares, as with the current key.
func TestLongOldFilesOpenUnderTheOldKeyAsLongAsItLives(t *testing.T) {
	longtest.SkipUnlessWanted(t)
	t.Parallel()
	w := newKeyedWorld(t, ledger.LatestVersion())
	writer := w.client(2)
	old := w.mustSeal(writer)
	w.voteNextKey(1)
	if _, err := w.seal(writer); !errors.Is(err, keyclient.ErrNoKey) {
		t.Errorf("after the vote: got %v, want ErrNoKey", err)
	}
	w.settle()
	files := [][]byte{old, w.mustSeal(writer)}
	w.loseDisks(3)
	w.settle()
	w.loseDisks(0)
	w.restart(1)
	w.settle()
	w.wantKeys("generation 3, spare 9", "generation 3, spare 9")
	for i, file := range files {
		if err := w.open(file); err != nil {
			t.Errorf("file of key %d: %v", i+1, err)
		}
	}
}

func TestLongReaderWaitsForHoldersThatAreStarting(t *testing.T) {
	longtest.SkipUnlessWanted(t)
	t.Parallel()
	w := newKeyedWorld(t, ledger.LatestVersion())
	file := w.mustSeal(w.client(2))
	var asked atomic.Bool
	for _, i := range []int{0, 1} { // they start when they have been asked in vain
		w.hosts[i].Handle(keyholder.Protocol, func(ctx context.Context, _ p2p.PeerID, s *p2p.Stream) {
			asked.Store(true)
			w.restart(i)
			w.holders[i].SawBlock(time.Now())
			if _, err := w.holders[i].TakeSteps(context.WithoutCancel(ctx)); err != nil {
				t.Error(err)
			}
			_ = wire.Write(s, wire.Errorf(wire.CodeLacking, "no block yet"))
		})
	}
	if err := w.open(file); err != nil || !asked.Load() {
		t.Errorf("got %v; asked too early: %t", err, asked.Load())
	}
}

// spy is a wallet that notes the kinds of messages that the ledger takes. It can spoil deals.
type spy struct {
	keyholder.Sender
	taken map[string]bool
	spoil func(deal []byte)
}

func (s *spy) Send(ctx context.Context, messages ...ledger.Message) (ledgerrpc.Sent, error) {
	switch m := messages[0].(type) {
	case ledger.DealShares:
		s.spoil(m.Deal)
	case ledger.DealResharing:
		s.spoil(m.Deals)
	}
	sent, err := s.Sender.Send(ctx, messages...)
	s.taken[fmt.Sprintf("%T", messages[0])] = err == nil
	if m, ok := messages[0].(ledger.CheckResharing); ok && len(m.Disputes) > 0 {
		s.taken["a dispute in a resharing"] = err == nil
	}
	return sent, err
}

// newSpiedWorld returns a world whose last member changes its deals. taken has the messages of all members.
func newSpiedWorld(t *testing.T, version uint64, spoil func(deal []byte)) (w *world, taken map[string]bool) {
	t.Helper()
	w, taken = newWorldBy(t, policy.Admin(), version, rpctest.EpochDuration), map[string]bool{}
	for i := range members {
		s := &spy{Sender: w.senders[i], taken: taken, spoil: func([]byte) {}}
		if i == members-1 {
			s.spoil = spoil
		}
		w.senders[i] = s
		w.restart(i)
	}
	return w, taken
}

// spoilShares makes all shares of a deal wrong.
func spoilShares(deal []byte) {
	const seats = 28
	end := keygen.DealSize(ledger.KeyThreshold(seats), seats)
	clear(deal[end-seats*curve.ScalarSize : end])
}

func TestLongNodeThatDealsAWrongShareLosesStakeAndStopsNoKey(t *testing.T) {
	longtest.SkipUnlessWanted(t)
	t.Parallel()
	w, taken := newSpiedWorld(t, ledger.LatestVersion(), spoilShares)
	w.work(holds(1, members), everybody...)
	w.chain.EndEpoch()
	w.work(holds(2, members), everybody...)
	if !taken["ledger.AccuseDealers"] || !taken["a dispute in a resharing"] {
		t.Errorf("the ledger has taken %v", taken)
	}
	liar, _ := rpctest.Member(members - 1)
	var paid []bool
	for b := range w.chain.Events(t.Context(), 1) {
		for _, e := range b.Events {
			v, _ := e.Parse()
			if p, ok := v.(ledger.NodePenalized); ok && p.Fault == ledger.FaultKeyShare {
				paid = append(paid, p.Node == ledger.NodeIDOf(liar.BLSKey) && p.Amount > 0)
			}
		}
		if b.Height >= w.chain.Height() {
			break
		}
	}
	if !slices.Equal(paid, []bool{true, true}) {
		t.Errorf("penalties, and whether the liar paid them: %v", paid)
	}
}

func TestLongCeremonyThatNeedsADisputeWaitsForProofs(t *testing.T) {
	longtest.SkipUnlessWanted(t)
	t.Parallel()
	for _, version := range []uint64{4, 7} {
		w, taken := newSpiedWorld(t, version, spoilShares)
		w.settle()
		if taken["ledger.CheckShares"] || taken["ledger.AccuseDealers"] || !w.holders[0].AwaitsProofs() {
			t.Errorf("version %d: the ledger has taken %v, and the node awaits proofs: %t", version, taken, w.holders[0].AwaitsProofs())
		}
	}
}

func TestLongHoldersShowEverySixHoursThatTheyHaveTheirShares(t *testing.T) {
	longtest.SkipUnlessWanted(t)
	t.Parallel()
	const period = 6 * time.Hour
	w := newWorldBy(t, policy.Admin(), ledger.LatestVersion(), uint64((100 * period).Milliseconds()))
	w.work(holds(1, members), everybody...)
	for range 2 { // calls, which the last member does not answer
		for range 100 {
			w.chain.Commit()
		}
		for began := w.lastBlock(); w.lastBlock().Sub(began) < period; {
			w.chain.EndEpoch() // which only lets time pass, because epochs are so long
		}
		for _, h := range w.holders[:members-1] {
			if _, err := h.TakeSteps(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
	}
	if got := w.describeKeys(); len(got) != 1 || got[0] == "generation 1, spare 9" {
		t.Fatalf("while a member is silent: %q", got)
	}
	w.settle()
	w.wantKeys("generation 1, spare 9")
}
