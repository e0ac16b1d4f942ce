package client

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/committee/ledgerrpc"
	"github.com/floe-storage/floe/committee/ledgerrpc/rpctest"
	"github.com/floe-storage/floe/committee/light"
	"github.com/floe-storage/floe/internal/checkpoint"
	"github.com/floe-storage/floe/p2p"
	"github.com/floe-storage/floe/p2p/p2ptest"
)

// agedNetwork is a ledger whose first block has just expired, and whose last has not. Its card names only a peer that
// is no member.
type agedNetwork struct {
	genesis      ledger.Genesis
	chain        *rpctest.Chain
	member, seed *p2p.Host
	cfg          DialConfig
	notices      []string
}

func newAgedNetwork(t *testing.T) *agedNetwork {
	t.Helper()
	hosts := p2ptest.New(t, 2, func(_ int, cfg *p2p.Config) {
		cfg.Network, cfg.Listen = rpctest.ChainID, []string{"/ip4/127.0.0.1/tcp/0"} // where a dead peer refuses at once
	})
	n := &agedNetwork{member: hosts[0], seed: hosts[1]}
	founder, _ := rpctest.Member(0)
	founder.NetworkKey, founder.Addrs = n.member.ID(), n.member.Addrs()
	n.genesis = rpctest.Genesis(stageShards, founder)
	n.genesis.Time = uint64(time.Now().Add(-light.DefaultTrustPeriod - time.Minute).UnixMilli())
	n.chain = rpctest.New(t, n.genesis)
	n.chain.EndEpoch()
	for _, h := range hosts {
		t.Cleanup(ledgerrpc.Serve(h, n.chain).Close)
	}
	n.cfg = DialConfig{
		Bootstrap: n.seed.Addrs(), Root: n.chain.Root(), StateDir: t.TempDir(),
		Notice: func(text string) { n.notices = append(n.notices, text) },
	}
	return n
}

// visit opens a session and closes it.
func (n *agedNetwork) visit(t *testing.T) error {
	t.Helper()
	s, err := Dial(bounded(t), n.cfg)
	if err != nil {
		return err
	}
	return s.Close()
}

func (n *agedNetwork) mustVisit(t *testing.T) {
	t.Helper()
	if err := n.visit(t); err != nil {
		t.Fatal(err)
	}
}

// savedFiles returns the paths of the session's files that match a pattern.
func (n *agedNetwork) savedFiles(t *testing.T, pattern string) []string {
	t.Helper()
	paths, err := filepath.Glob(filepath.Join(n.cfg.StateDir, "trust", "*", pattern))
	if err != nil {
		t.Fatal(err)
	}
	return paths
}

func TestExpiredCardIsMentionedOnce(t *testing.T) {
	t.Parallel()
	n := newAgedNetwork(t)
	for range 2 {
		n.mustVisit(t)
		n.chain.Commit()
	}
	if len(n.notices) != 1 || !strings.Contains(n.notices[0], "two thirds") {
		t.Errorf("got notices %q", n.notices)
	}
}

func TestStrictSessionRefusesAnExpiredCard(t *testing.T) {
	t.Parallel()
	n := newAgedNetwork(t)
	n.mustVisit(t) // what the weaker rule has accepted does not count
	n.cfg.Strict = true
	if err := n.visit(t); !errors.Is(err, light.ErrExpired) {
		t.Errorf("got %v", err)
	}
}

func TestSessionOutlivesThePeersOfItsCard(t *testing.T) {
	t.Parallel()
	n := newAgedNetwork(t)
	n.mustVisit(t)
	if err := n.seed.Close(); err != nil {
		t.Fatal(err)
	}
	n.mustVisit(t)
	n.cfg.OnlyBootstrap = true
	if err := n.visit(t); !errors.Is(err, ErrUnavailable) {
		t.Errorf("with only the card's peer: got %v", err)
	}
}

func TestDamagedCheckpointIsReplaced(t *testing.T) {
	t.Parallel()
	n := newAgedNetwork(t)
	n.mustVisit(t)
	for _, damage := range []string{"", "{", `{"header":"AAAA","peers":["x"]}`} {
		path := n.savedFiles(t, "checkpoint.json")[0]
		if err := os.WriteFile(path, []byte(damage), 0o600); err != nil {
			t.Fatal(err)
		}
		n.mustVisit(t)
		if _, err := checkpoint.Load(filepath.Dir(path), rpctest.ChainID); err != nil {
			t.Errorf("after %q: %v", damage, err)
		}
	}
}

func TestCheckpointServesOnlyItsOwnRoot(t *testing.T) {
	t.Parallel()
	n := newAgedNetwork(t)
	n.mustVisit(t)
	n.cfg.Root.Hash[0]++
	if err := n.visit(t); err == nil {
		t.Error("a wrong root is accepted")
	}
}

func TestSessionBelievesTheLocalNode(t *testing.T) {
	t.Parallel()
	n := newAgedNetwork(t)
	header, err := n.chain.LightBlock(t.Context(), 0)
	if err != nil {
		t.Fatal(err)
	}
	n.cfg.NodeDir, n.cfg.Strict = t.TempDir(), true
	if err := errors.Join(checkpoint.Record{Header: header, Peers: n.member.LocalAddrs()}.Save(n.cfg.NodeDir, rpctest.ChainID), n.seed.Close()); err != nil {
		t.Fatal(err)
	}
	n.chain.Commit()
	n.mustVisit(t)
}

// evidenceBox is a ledger that collects evidence.
type evidenceBox struct {
	*rpctest.Chain
	mu    sync.Mutex // mu guards the field below.
	count int
}

func (b *evidenceBox) AddEvidence(context.Context, light.Evidence) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.count++
	return nil
}

func (b *evidenceBox) taken() int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.count
}

func TestForkIsSavedAndReported(t *testing.T) {
	t.Parallel()
	n := newAgedNetwork(t)
	n.mustVisit(t)
	other := rpctest.New(t, n.genesis)
	other.EndEpoch()
	other.EndEpoch()
	n.chain.Commit()
	t.Cleanup(ledgerrpc.Serve(n.seed, other).Close)
	n.cfg.Bootstrap, n.cfg.OnlyBootstrap = append(n.seed.Addrs(), n.member.Addrs()...), true
	if _, isFork := errors.AsType[*light.ForkError](n.visit(t)); !isFork || len(n.savedFiles(t, "fork-*.json")) != 1 {
		t.Fatalf("got no fork, or no file; notices %q", n.notices)
	}
	// No node has taken the evidence, so a later session brings it.
	box := &evidenceBox{Chain: n.chain}
	t.Cleanup(ledgerrpc.Serve(n.member, box).Close)
	n.cfg.Bootstrap = n.member.Addrs()
	n.mustVisit(t)
	if box.taken() == 0 {
		t.Error("the node got no evidence")
	}
}
