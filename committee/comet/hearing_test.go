package comet

import (
	"errors"
	"path/filepath"
	"testing"
	"time"

	cmtproto "github.com/cometbft/cometbft/proto/tendermint/types"

	"github.com/floe-storage/floe/p2p"
)

// restoredGuard returns the guard of a copy whose record ends at height 100.
func restoredGuard(t *testing.T) *signingGuard {
	t.Helper()
	g := testGuard(t, 100)
	g.copied = true
	return g
}

func signsAt(g *signingGuard, height int64) bool {
	return !errors.Is(g.SignVote("c", &cmtproto.Vote{Type: cmtproto.PrecommitType, Height: height}), errDoubt)
}

// The chain is at 5000. Whoever answers first, a copy signs nothing that its original may have signed.
func TestCopySignsOnlyNewHeights(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name    string
		heights []int64
		members int
		proven  int64
		resumes bool // at 5002
	}{
		{"one is restored, too", []int64{0, 5000}, 3, 5000, true},
		{"one lags", []int64{200, 5000}, 3, 5000, true},
		{"both agree", []int64{5000, 5000}, 3, 0, true},
		{"one lags, and the other's proof has not come", []int64{200, 5000}, 3, 0, false},
		{"one lies, and the third is not heard", []int64{5000, 1 << 50}, 3, 0, false},
		{"one lies, and the third is heard", []int64{5000, 5000, 1 << 50}, 3, 0, true},
		{"two of three lag", []int64{200, 200, 5000}, 3, 5000, true},
		{"half of 99 lag, and the others are not heard", told(50, 200), 99, 0, false},
	} {
		g := restoredGuard(t)
		g.noteProven(tt.proven)
		if !g.hearHeights(tt.heights, tt.members) {
			t.Errorf("%s: it does not follow the chain", tt.name)
		}
		for _, height := range []int64{101, 202, 4000, 5001} {
			if signsAt(g, height) {
				t.Errorf("%s: it signs at %d", tt.name, height)
			}
		}
		if got := signsAt(g, 5002); got != tt.resumes {
			t.Errorf("%s: signs at 5002: got %v, want %v", tt.name, got, tt.resumes)
		}
	}
}

// A directory that somebody has copied back by hand has no mark.
func TestProofRaisesFloorOfUnmarkedRecord(t *testing.T) {
	t.Parallel()
	g := testGuard(t, 100)
	g.noteProven(5000)
	g.hearHeights([]int64{100, 5000}, 3)
	if signsAt(g, 5001) || !signsAt(g, 5002) {
		t.Errorf("got floor %d, want 5000", g.floor)
	}
}

func TestLateMemberRaisesFloor(t *testing.T) {
	t.Parallel()
	g := restoredGuard(t)
	g.hearHeights([]int64{200, 200}, 3)
	g.allowHeightAfter(201, signingStep{-1, 0})
	g.noteProven(5000)
	g.hearHeights([]int64{200, 200, 5000}, 3)
	if signsAt(g, 201) || g.doubtfulHeight() != 5001 {
		t.Errorf("got doubt about %d, want 5001 and all below", g.doubtfulHeight())
	}
}

func TestFloorStaysAfterFirstSignature(t *testing.T) {
	t.Parallel()
	g := restoredGuard(t)
	g.hearHeights(told(2, 200), 3)
	signsAt(g, 202)
	g.hearHeights(told(3, 210), 3)
	if !signsAt(g, 203) {
		t.Errorf("got floor %d, want 200", g.floor)
	}
}

// Half of the members are gone, and the chain goes on with those that have most of the power.
func TestNewBlockSettlesCopy(t *testing.T) {
	t.Parallel()
	g := restoredGuard(t)
	g.hearHeights(told(3, 200), 6)
	g.noteBlock(204, g.started.Add(-time.Second))
	if signsAt(g, 300) {
		t.Error("it signs after a block from before its start")
	}
	g.noteBlock(205, g.started.Add(time.Second))
	if signsAt(g, 206) || !signsAt(g, 207) {
		t.Errorf("got floor %d, want 205", g.floor)
	}
}

// Of four validators one is restored, one lags and one is away. The only one that is up to date proves its height.
func TestRestoredValidatorBelievesProof(t *testing.T) {
	t.Parallel()
	const old, top = 10, 30
	c := newCluster(t, 4)
	c.grow(0, old, nil)
	copyDir(t, filepath.Join(c.nodeDir(0), "ledger.db"), filepath.Join(c.nodeDir(3), "ledger.db"))
	c.grow(0, top, nil)
	signer := c.signers()[3]
	signer.LastSignState.Height = old
	signer.LastSignState.Save()
	if err := MarkRestored(c.nodeDir(3)); err != nil {
		t.Fatal(err)
	}
	c.start(0)
	lagging := newChorus(c, 1, old)
	c.hostUp(3)
	c.members[3].host.AddAddrs(lagging.ids[0], lagging.addrs[0])
	committee := []p2p.PeerID{c.keys[0].ID(), lagging.ids[0], c.keys[2].ID(), c.keys[3].ID()}
	c.adjust = func(cfg *Config) { cfg.Peers, cfg.doubtPatience = func() []p2p.PeerID { return committee }, time.Hour }
	n := c.start(3)
	eventually(t, "two to have told their height", n.guard.isSettled)
	if got := n.guard.doubtfulHeight(); got != top+1 {
		t.Errorf("got doubt about %d, want %d", got, top+1)
	}
}
