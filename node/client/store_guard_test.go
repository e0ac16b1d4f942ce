package client

import (
	"context"
	"errors"
	"testing"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
)

// newPoolStage returns a stage whose account has a pool.
func newPoolStage(t *testing.T) (*stage, committee.ObjectID) {
	t.Helper()
	s := newStageWithRules(t, ledger.LatestVersion())
	sent, err := s.wallet.Send(t.Context(), ledger.ReserveStorage{Size: 1 << 20, Epochs: 2}, ledger.CreatePool{Storage: ledger.Result(0)})
	if err != nil {
		t.Fatal(err)
	}
	return s, sent.Object(1)
}

func TestGuardIsAskedAgainAfterARefusal(t *testing.T) {
	t.Parallel()
	s, pool := newPoolStage(t)
	seen := s.chain.Height()
	if _, err := s.client.Store(t.Context(), []byte("first"), StoreOptions{Pool: pool}); err != nil {
		t.Fatal(err)
	}
	asked, errGiveUp := 0, errors.New("give up")
	_, err := s.client.Store(t.Context(), []byte("second"), StoreOptions{Pool: pool, Guard: func(context.Context) ([]ledger.Message, error) {
		if asked++; asked > 1 {
			return nil, errGiveUp
		}
		return []ledger.Message{ledger.GuardPool{Pool: pool, Since: seen, Depends: ledger.Marks{1}}}, nil
	}})
	if !errors.Is(err, errGiveUp) || asked != 2 {
		t.Errorf("got %v after %d calls, want %v after 2", err, asked, errGiveUp)
	}
}

func TestKeepAttributesLeavesACertifiedObjectAlone(t *testing.T) {
	t.Parallel()
	s, pool := newPoolStage(t)
	var hashes [][32]byte
	for _, value := range []string{"first", "second"} {
		r, err := s.client.Store(t.Context(), []byte("x"), StoreOptions{Pool: pool, KeepAttributes: true, Attributes: []ledger.Attribute{{Key: "k", Value: value}}})
		if err != nil {
			t.Fatal(err)
		}
		hashes = append(hashes, r.Blob.Attributes)
	}
	if want := ledger.AttributesHash([]ledger.Attribute{{Key: "k", Value: "first"}}); hashes[0] != want || hashes[1] != want {
		t.Errorf("got attributes %x, want %x twice", hashes, want)
	}
}
