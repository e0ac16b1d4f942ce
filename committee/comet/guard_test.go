package comet

import (
	"bufio"
	"context"
	"errors"
	"io"
	"math"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cometbft/cometbft/consensus"
	bcproto "github.com/cometbft/cometbft/proto/tendermint/blocksync"
	cmtproto "github.com/cometbft/cometbft/proto/tendermint/types"

	"github.com/floe-storage/floe/p2p"
)

func testGuard(t *testing.T, signed int64) *signingGuard {
	t.Helper()
	dir := t.TempDir()
	if _, err := LoadOrCreateConsensusKey(dir); err != nil {
		t.Fatal(err)
	}
	signer, err := loadSigner(dir, nil)
	if err != nil {
		t.Fatal(err)
	}
	signer.LastSignState.Height = signed
	return newSigningGuard(signer, dir, alonePatience)
}

// told returns the same height, as told by a number of members.
func told(members int, height int64) []int64 { return slices.Repeat([]int64{height}, members) }

func TestGuardHears(t *testing.T) {
	t.Parallel()
	const signed = 100
	for _, tt := range []struct {
		name    string
		heights []int64
		members int
		waited  time.Duration
		begins  bool
		floor   int64 // nothing is signed up to and including the next height
	}{
		{"alone by design", nil, 0, 0, true, 0},
		{"nobody there yet", nil, 3, 0, false, 0},
		{"nobody there", nil, 3, 2 * alonePatience, true, 0},
		{"one of three", []int64{100}, 3, 0, false, 0},
		{"one of three, for long", []int64{100}, 3, 2 * hearPatience, true, 0},
		{"two of three", []int64{100, 99}, 3, 0, true, 0},
		{"all restarted", []int64{100, 100, 99, 100, 100, 100}, 6, 0, true, 0},
		{"it was away", []int64{150, 149, 150}, 3, 0, true, 150},
		{"a liar says more", []int64{100, math.MaxInt64, 100}, 3, 0, true, 0},
		{"a liar says less", []int64{150, 1, 150}, 3, 0, true, 150},
		{"two liars of six", []int64{1 << 50, 99, 100, 1 << 60, 100, 98}, 6, 0, true, 0},
		{"neighbors of 99", told(10, 150), 99, hearPatience, false, 0},
		{"half of 99", told(50, 150), 99, 0, true, 150},
		{"half of 99, a third of all lie", append(told(17, 100), told(33, 1<<50)...), 99, 0, true, 0},
		{"few of 99, for long", told(10, 150), 99, 3 * hearPatience, true, 150},
		{"few of 99, for long, and one lags", append(told(4, 150), 1), 99, 3 * hearPatience, true, 150},
		{"few of 99, for long, and one lies", append(told(4, 100), 1<<50), 99, 3 * hearPatience, true, 0},
	} {
		g := testGuard(t, signed)
		g.started = time.Now().Add(-tt.waited)
		if got := g.hearHeights(tt.heights, tt.members); got != tt.begins || g.floor != tt.floor {
			t.Errorf("%s: got %v and floor %d, want %v and %d", tt.name, got, g.floor, tt.begins, tt.floor)
		}
	}
}

func TestGuardSigns(t *testing.T) {
	t.Parallel()
	g := testGuard(t, 100)
	sign := func(height int64, round int32, kind cmtproto.SignedMsgType) error {
		if kind == cmtproto.ProposalType {
			return g.SignProposal("c", &cmtproto.Proposal{Type: kind, Height: height, Round: round})
		}
		return g.SignVote("c", &cmtproto.Vote{Type: kind, Height: height, Round: round})
	}
	if !g.hearHeights([]int64{110, 110, 110}, 3) {
		t.Fatal("not settled")
	}
	for height := int64(101); height <= 111; height++ {
		for _, kind := range []cmtproto.SignedMsgType{cmtproto.ProposalType, cmtproto.PrevoteType, cmtproto.PrecommitType} {
			if err := sign(height, 0, kind); !errors.Is(err, errDoubt) {
				t.Errorf("height %d, %v: got %v, want doubt", height, kind, err)
			}
		}
	}
	if got := g.doubtfulHeight(); got != 111 {
		t.Errorf("got doubt about %d, want 111", got)
	}
	if !g.allowHeightAfter(111, signingStep{round: 1, step: 1}) { // the others show a prevote of round 1
		t.Error("it forgot that it refused a signature")
	}
	for _, tt := range []struct {
		round int32
		kind  cmtproto.SignedMsgType
		want  error
	}{
		{0, cmtproto.PrecommitType, errDoubt},
		{1, cmtproto.ProposalType, errDoubt},
		{1, cmtproto.PrevoteType, errDoubt},
		{1, cmtproto.PrecommitType, nil},
		{2, cmtproto.ProposalType, nil},
		{2, cmtproto.PrevoteType, nil},
	} {
		if err := sign(111, tt.round, tt.kind); !errors.Is(err, tt.want) {
			t.Errorf("round %d, %v: got %v, want %v", tt.round, tt.kind, err, tt.want)
		}
	}
	if got := g.doubtfulHeight(); got != 0 {
		t.Errorf("it doubts twice, about %d", got)
	}
	if err := sign(112, 0, cmtproto.PrevoteType); err != nil {
		t.Errorf("the height after: %v", err)
	}
	if err := sign(112, 0, cmtproto.PrevoteType); err != nil {
		t.Errorf("the same again: %v", err)
	}
}

// The record was restored from a copy: the node waits for the others however long they take, and signs nothing that
// it may have signed before.
func TestGuardRestored(t *testing.T) {
	t.Parallel()
	const signed = 100
	for _, tt := range []struct {
		name    string
		heights []int64
		members int
		begins  bool
		floor   int64
	}{
		{"alone by design", nil, 0, true, 0},
		{"nobody there", nil, 3, false, 0},
		{"one that may lie", []int64{100}, 3, false, 0},
		{"two of three, no further than the copy", []int64{100, 100}, 3, true, 100},
		{"further", []int64{150, 150, 150}, 3, true, 150},
		{"a third of 99, who may all lie", told(33, 150), 99, false, 0},
		{"two thirds of 99", told(66, 150), 99, true, 150},
		{"two thirds of 99, and some lag", append(told(61, 150), told(5, 1)...), 99, true, 150},
	} {
		g := testGuard(t, signed)
		if err := MarkRestored(g.dir); err != nil {
			t.Fatal(err)
		}
		signer, err := loadSigner(g.dir, nil)
		if err != nil {
			t.Fatal(err)
		}
		signer.LastSignState.Height = signed
		g = newSigningGuard(signer, g.dir, alonePatience)
		g.started = time.Now().Add(-time.Hour)
		if got := g.hearHeights(tt.heights, tt.members); got != tt.begins || g.floor != tt.floor {
			t.Errorf("%s: got %v and floor %d, want %v and %d", tt.name, got, g.floor, tt.begins, tt.floor)
		}
		if !tt.begins || tt.floor == 0 {
			continue
		}
		vote := func(height int64) error {
			return g.SignVote("c", &cmtproto.Vote{Type: cmtproto.PrevoteType, Height: height})
		}
		if err := vote(tt.floor + 1); !errors.Is(err, errDoubt) || !isRestored(g.dir) {
			t.Errorf("%s: the height in doubt: got %v, mark %v", tt.name, err, isRestored(g.dir))
		}
		if err := vote(tt.floor + 2); err != nil || isRestored(g.dir) {
			t.Errorf("%s: the height after: got %v, mark %v", tt.name, err, isRestored(g.dir))
		}
	}
}

func TestIsBehind(t *testing.T) {
	t.Parallel()
	const height = 100
	for _, tt := range []struct {
		name    string
		heights []int64
		others  int
		member  bool
		want    bool
	}{
		{"alone by design", nil, 0, true, false},
		{"one of three", told(1, 100), 3, true, true},
		{"two of three", told(2, 101), 3, true, false},
		{"others are ahead", told(3, 102), 3, true, true},
		{"ten of 99", told(10, 100), 99, true, false},
		{"ten of 99, ahead", told(10, 150), 99, true, true},
		{"ten of 99, three lie", append(told(7, 100), told(3, 1<<50)...), 99, true, false},
		{"one of 99", told(1, 100), 99, true, true},
		{"a follower's five of ten", told(5, 100), 10, false, false},
		{"a follower's one of ten", told(1, 100), 10, false, true},
	} {
		if got := isBehind(height, tt.heights, tt.others, tt.member); got != tt.want {
			t.Errorf("%s: got %v, want %v", tt.name, got, tt.want)
		}
	}
}

// chorus is some members of a committee that accept streams and tell a height, but dial nobody.
type chorus struct {
	ids   []p2p.PeerID
	addrs [][]string
	open  atomic.Int32 // streams to them
}

func newChorus(c *cluster, members int, height int64) *chorus {
	cfg := c.config(0)
	mine := helloMessage{session: 1, chainID: c.chainID, genesis: cfg.chainHash()}
	status, err := (&bcproto.Message{Sum: &bcproto.Message_StatusResponse{StatusResponse: &bcproto.StatusResponse{Height: height}}}).Marshal()
	if err != nil {
		c.t.Fatal(err)
	}
	answer := append(mine.append([]byte{byte(accepted)}), syncChannel, byte(len(status)))
	answer = append(answer, status...)
	s := &chorus{}
	for range members {
		h, err := p2p.New(c.t.Context(), p2p.Config{Network: c.chainID, Listen: []string{"/ip4/127.0.0.1/udp/0/quic-v1"}})
		if err != nil {
			c.t.Fatal(err)
		}
		c.t.Cleanup(func() { _ = h.Close() })
		h.Handle(protocol, func(_ context.Context, _ p2p.PeerID, st *p2p.Stream) {
			s.open.Add(1)
			defer s.open.Add(-1)
			if _, err := readHello(st); err != nil {
				return
			}
			if _, err := st.Write(answer); err == nil {
				_, _ = io.Copy(io.Discard, st) // until it ends
			}
		})
		c.members[0].host.AddAddrs(h.ID(), h.Addrs())
		s.ids, s.addrs = append(s.ids, h.ID()), append(s.addrs, h.Addrs())
	}
	return s
}

// A validator of a large committee has few neighbors. With a restored record it dials all members until enough have
// told the chain's height, and then keeps only its neighbors.
func TestGuardDialsAll(t *testing.T) {
	t.Parallel()
	const height = 7
	c := newCluster(t, 1)
	c.hostUp(0)
	others := newChorus(c, meshSize+5, height)
	committee := append(others.ids, c.members[0].host.ID())
	c.adjust = func(cfg *Config) { cfg.Peers = func() []p2p.PeerID { return committee } }
	if _, err := LoadOrCreateConsensusKey(c.nodeDir(0)); err != nil {
		t.Fatal(err)
	}
	if err := MarkRestored(c.nodeDir(0)); err != nil {
		t.Fatal(err)
	}
	n := c.start(0)
	eventually(t, "enough to have told their height", n.guard.isSettled)
	if got := n.guard.doubtfulHeight(); got != height+1 {
		t.Errorf("got doubt about %d, want %d", got, height+1)
	}
	eventually(t, "the neighbors alone to be left", func() bool { return others.open.Load() == ringDials+otherDials })
}

// A peer that learns where consensus is sends its proposals and votes, each once. Before consensus has begun they
// would be lost, and with few validators the round would never end.
func TestSilentUntilBegun(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 1)
	c.hostUp(0)
	s := newStranger(c, t)
	c.adjust = func(cfg *Config) {
		cfg.Peers, cfg.alonePatience = func() []p2p.PeerID { return []p2p.PeerID{s.host.ID()} }, time.Hour // it must not begin without us
	}
	c.start(0)
	st, v := s.join()
	if v != accepted {
		t.Fatalf("got %v, want accepted", v)
	}
	_ = st.SetDeadline(time.Now().Add(patience))
	r := bufio.NewReader(st)
	frame := func() byte {
		t.Helper()
		id, err := r.ReadByte()
		if err != nil {
			t.Fatal(err)
		}
		size, err := readLength(r)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := r.Discard(int(size)); err != nil {
			t.Fatal(err)
		}
		return id
	}
	if got := frame(); got != syncChannel { // the messages of consensus are more urgent
		t.Fatalf("the first message is of channel %#x, want %#x", got, syncChannel)
	}
	status, err := (&bcproto.Message{Sum: &bcproto.Message_StatusResponse{StatusResponse: &bcproto.StatusResponse{}}}).Marshal()
	if err != nil {
		t.Fatal(err)
	}
	if _, err := st.Write(append([]byte{syncChannel, byte(len(status))}, status...)); err != nil {
		t.Fatal(err)
	}
	for frame() != consensus.StateChannel {
	}
}

// A validator comes back while nothing happens. Soon it votes on the next block, although it may have voted there
// before, and need not begin anew for that.
func TestReturnedValidatorVotes(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 4)
	c.adjust = func(cfg *Config) { cfg.doubtPatience = 100 * time.Millisecond }
	c.startAll()
	c.mustSubmit(0, "ann 0 k v")
	c.stop(3)
	height := c.mustSubmit(0, "ann 1 k v").Height
	n := c.start(3)
	c.waitHeight(height, 3)
	begun := n.chain.Load()
	eventually(t, "the doubt to end", func() bool { return n.guard.isSettled() && !n.DoubtsVote() })
	if n.guard.floor < int64(height) || n.chain.Load() != begun {
		t.Errorf("got doubt about the height after %d, want at least %d; begun anew: %v", n.guard.floor, height, n.chain.Load() != begun)
	}
	c.stop(2)
	c.mustSubmit(0, "ann 2 k v")
}
