package keyholder

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/floe-storage/floe/access/ibe"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/p2p"
	"github.com/floe-storage/floe/p2p/wire"
)

// The seed of a generation is private, stays the same until it is erased, and is needed besides the identity.
func TestReceiverSeeds(t *testing.T) {
	t.Parallel()
	id, err := p2p.GenerateIdentity()
	if err != nil {
		t.Fatal(err)
	}
	h := &heldKey{number: 1, Holder: &Holder{cfg: Config{Identity: id, Dir: filepath.Join(t.TempDir(), "shares")}}}
	if _, err := h.loadReceiver(2); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("before the first one: got %v, want ErrNotExist", err)
	}
	first, err := h.makeReceiver(2)
	if err != nil {
		t.Fatal(err)
	}
	next, err := h.makeReceiver(3)
	if err != nil || next == first {
		t.Errorf("the next generation has the same secret, or %v", err)
	}
	if again, err := h.loadReceiver(2); err != nil || again != first {
		t.Errorf("after a restart: another secret, or %v", err)
	}
	if info, err := os.Stat(h.filesFor(2)[0]); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("got %v, %v, want a private file", info, err)
	}
	if later, err := h.makeReceiver(2 + 2*seedSlots); err != nil || later == first {
		t.Errorf("a much later generation has the same secret, or %v", err)
	}
	if _, err := h.loadReceiver(2); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the secret is still there after another one has replaced it: %v", err)
	}
	if _, err := h.makeReceiver(2); err == nil {
		t.Error("a node whose ledger is behind has replaced a later seed")
	}
	second := &heldKey{number: 2, Holder: h.Holder}
	other, err := second.makeReceiver(1)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := h.makeReceiver(1); err != nil {
		t.Fatal(err)
	}
	if err := h.eraseReceivers(3); err != nil {
		t.Fatal(err)
	}
	if kept, err := second.loadReceiver(1); err != nil || kept != other {
		t.Errorf("the secret for another key is gone: %v", err)
	}
	if _, err := h.loadReceiver(1); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("after erasing: got %v, want ErrNotExist", err)
	}
	if kept, err := h.loadReceiver(3); err != nil || kept != next {
		t.Errorf("the next generation's secret is gone: %v", err)
	}
}

// A key that was made by older rules has a secret without a seed.
func TestFirstReceiver(t *testing.T) {
	t.Parallel()
	id, err := p2p.GenerateIdentity()
	if err != nil {
		t.Fatal(err)
	}
	h := &heldKey{number: 1, Holder: &Holder{cfg: Config{Identity: id, Dir: t.TempDir()}}}
	for _, passesOn := range []bool{false, true} {
		made, err := h.newFirstReceiver(passesOn)
		if err != nil {
			t.Fatal(err)
		}
		key := made.Key()
		if found, err := h.firstReceiver(key[:]); err != nil || found != made {
			t.Errorf("with new rules %t: found another secret, or %v", passesOn, err)
		}
	}
	if _, err := h.firstReceiver([]byte("another")); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("for a key of another secret: got %v, want ErrNotExist", err)
	}
}

// Readers get answers from the generation on which they count. After the change, former holders answer only for a moment.
func TestSharesForReaders(t *testing.T) {
	t.Parallel()
	changed := time.UnixMilli(1_700_000_000_000)
	term := ledger.KeyTerm{Generation: 3, Height: 50, Time: uint64(changed.UnixMilli())}
	for _, tt := range []struct {
		name       string
		generation uint32
		height     uint64 // that the reader has seen
		after      time.Duration
		want       uint16 // seat; 0: none
		code       wire.Code
	}{
		{"the new holders", 3, 50, 0, 3, 0},
		{"the former ones at first", 2, 49, grace - 1, 2, 0},
		{"the former ones later", 2, 49, grace, 0, wire.CodeNotFound},
		{"even older ones", 1, 10, 0, 0, wire.CodeNotFound},
		{"later ones", 4, 60, 0, 0, wire.CodeNotFound},
		{"an old program before the change", 0, 49, 1, 2, 0},
		{"an old program just after it", 0, 50, oldView - 1, 0, wire.CodeBusy},
		{"an old program later", 0, 50, oldView, 3, 0},
	} {
		h := &heldKey{Holder: &Holder{blockAt: changed.Add(tt.after)}, held: map[uint32]heldShares{}}
		for g := range uint32(5) {
			h.held[g] = heldShares{shares: []ibe.Share{{Seat: uint16(g)}}}
		}
		got, err := h.sharesFor(noState{}, term, tt.generation, tt.height)
		refusal, _ := errors.AsType[*wire.Error](err)
		if tt.want == 0 && (refusal == nil || refusal.Code != tt.code) || tt.want > 0 && (err != nil || got[0].Seat != tt.want) {
			t.Errorf("%s: got %v and %v", tt.name, got, err)
		}
	}
}

// noState is a ledger without any records.
type noState struct{}

func (noState) Get([]byte) []byte { return nil }

func (noState) Ascend(_, _ []byte, _ func(key, value []byte) bool) {}
