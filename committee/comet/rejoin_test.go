package comet

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/cometbft/cometbft/crypto/tmhash"
	cmtproto "github.com/cometbft/cometbft/proto/tendermint/types"
	"github.com/cometbft/cometbft/types"

	"github.com/floe-storage/floe/committee/light"
	"github.com/floe-storage/floe/longtest"
	"github.com/floe-storage/floe/p2p"
)

// doubleVote returns evidence that member i has signed two votes at a height.
func (c *cluster) doubleVote(i int, height int64) *types.DuplicateVoteEvidence {
	c.t.Helper()
	e, key := c.members[0].node.chain.Load().engine, c.signers()[i]
	validators, err := e.states.LoadValidators(height)
	if err != nil {
		c.t.Fatal(err)
	}
	index, _ := validators.GetByAddress(key.GetAddress())
	vote := func(block string) *types.Vote {
		hash := tmhash.Sum([]byte(block))
		v := &types.Vote{
			Type: cmtproto.PrevoteType, Height: height, BlockID: types.BlockID{Hash: hash, PartSetHeader: types.PartSetHeader{Total: 1, Hash: hash}},
			Timestamp: time.Now().UTC(), ValidatorAddress: key.GetAddress(), ValidatorIndex: index,
		}
		if v.Signature, err = key.Key.PrivKey.Sign(types.VoteSignBytes(c.chainID, v.ToProto())); err != nil {
			c.t.Fatal(err)
		}
		return v
	}
	ev, err := types.NewDuplicateVoteEvidence(vote("a"), vote("b"), e.blocks.LoadBlockMeta(height).Header.Time, validators)
	if err != nil {
		c.t.Fatal(err)
	}
	return ev
}

// A node that has joined lacks the headers for older evidence. It follows the chain all the same, first by fetching
// blocks and then as a validator, and bans nobody for passing the evidence on.
func TestEvidenceFromBeforeSnapshot(t *testing.T) {
	t.Parallel()
	c, height, j := snapshotChain(t, 1)
	n := c.start(j)
	c.joined(j, height)
	nonce := 0
	commitEvidence := func(at int64) {
		t.Helper()
		ev := c.doubleVote(0, at)
		if err := c.members[0].node.chain.Load().engine.evidence.AddEvidence(ev); err != nil {
			t.Fatal(err)
		}
		eventually(t, "the evidence to be in a block", func() bool {
			c.mustSubmit(0, "eve %d k v", nonce)
			nonce++
			power, _ := c.get(0, fmt.Sprintf("evidence/%d/%x", at, []byte(ev.VoteA.ValidatorAddress)))
			return power != ""
		})
		c.sameHash(c.members[0].node.Height(), 0, j)
	}
	commitEvidence(int64(height) - 1)

	c.mustSubmit(0, "val 0 validator/%x 1", c.signers()[j].Key.PubKey.Bytes())
	c.mustSubmit(0, "val 1 k v")
	c.sameHash(c.mustSubmit(0, "val 2 k v").Height, 0, j)
	commitEvidence(int64(height))

	sw := n.chain.Load().sw
	sw.mu.Lock()
	defer sw.mu.Unlock()
	if len(sw.bans) > 0 {
		t.Error("it has banned an honest peer")
	}
}

// Otherwise a proposer could make up evidence while enough validators cannot verify it.
func TestNoVoteForUnverifiedEvidence(t *testing.T) {
	t.Parallel()
	c, height, j := snapshotChain(t, 1)
	e := c.start(j)
	c.joined(j, height)
	list := types.EvidenceList{c.doubleVote(0, int64(height)-1)}
	engine := e.chain.Load().engine
	for _, agreed := range []bool{false, true} {
		err := evidencePool{engine.evidence, engine.blocks, func() bool { return agreed }}.CheckEvidence(list)
		if (err == nil) != agreed {
			t.Errorf("agreed by the others: %v, got %v", agreed, err)
		}
	}
}

func TestCheckTurns(t *testing.T) {
	t.Parallel()
	set, _ := types.RandValidatorSet(4, 10)
	for _, tt := range []struct {
		name string
		late [checkedTurns]int32 // by how many turns the proposer in the header comes after the proposer of round 0
		last int32               // the round of each commit
		want error
	}{
		{name: "all in round 0"},
		{name: "proposed in round 0, committed in round 2", last: 2},
		{name: "proposed in any round", late: [...]int32{0, 1, 2, 1, 2, 0, 1, 2}, last: 2},
		{name: "one of four proposers names another", late: [...]int32{1, 0, 0, 0, 1, 0, 0, 0}},
		{name: "two have changed places", late: [...]int32{1, 3, 0, 0, 1, 3, 0, 0}, want: errTurns},
		{name: "all are late", late: [...]int32{2, 2, 2, 2, 2, 2, 2, 2}, last: 1, want: errTurns},
	} {
		var blocks []*types.LightBlock
		for i, late := range tt.late {
			turn := set
			for range int32(i) + late {
				turn = turn.CopyIncrementProposerPriority(1)
			}
			blocks = append(blocks, &types.LightBlock{ValidatorSet: set, SignedHeader: &types.SignedHeader{
				Header: &types.Header{Height: int64(101 + i), ValidatorsHash: set.Hash(), ProposerAddress: turn.GetProposer().Address},
				Commit: &types.Commit{Round: tt.last},
			}})
		}
		if err := checkTurns(blocks); !errors.Is(err, tt.want) {
			t.Errorf("%s: got %v, want %v", tt.name, err, tt.want)
		}
	}
}

// trust makes the nodes that start from now on trust the first node's header of a height.
func (c *cluster) trust(height uint64) light.Root {
	c.t.Helper()
	hash := c.members[0].node.chain.Load().engine.blocks.LoadBlockMeta(int64(height)).BlockID.Hash
	root, adjust := light.Root{ChainID: c.chainID, Height: height, Hash: [32]byte(hash)}, c.adjust
	c.adjust = func(cfg *Config) {
		adjust(cfg)
		cfg.Trust = root
	}
	return root
}

func TestJoinWithRootAfterSnapshot(t *testing.T) {
	t.Parallel()
	c, height, j := snapshotChain(t, 1)
	for i := range checkedTurns {
		c.mustSubmit(0, "cid %d k v", i)
		if c.members[0].node.Height() > height+checkedTurns {
			break
		}
	}
	for _, root := range []uint64{height + 1, height + checkedTurns + 1} { // within the snapshot's proof, and beyond it
		c.trust(root)
		c.start(j)
		c.joined(j, height)
		c.stop(j)
		j = c.add()
	}
}

// answerWithoutHeaders answers like a peer that does not know askHeaders.
func (l *snapshotServer) answerWithoutHeaders(ctx context.Context, from p2p.PeerID, st *p2p.Stream) {
	q, err := readQuestion(st)
	if err != nil {
		return
	}
	status, body := lentNone, []byte(nil)
	if q.what != askHeaders {
		status, body = l.answerQuestion(ctx, from, q)
	}
	_, _ = st.Write(append(binary.LittleEndian.AppendUint32([]byte{byte(status)}, uint32(len(body))), body...))
}

func TestWalkBack(t *testing.T) {
	t.Parallel()
	c, height, j := snapshotChain(t, 1)
	root := c.trust(height + 2)
	want := lightBlock(t, c.members[0].node, c.chainID, height).Hash()
	c.adjust = nil
	c.hostUp(j)
	n := c.members[0].node
	onHeaders := func(change func([]byte) []byte) func(byte, []byte) []byte {
		return func(what byte, b []byte) []byte {
			if what == askHeaders {
				return change(b)
			}
			return b
		}
	}
	for _, tt := range []struct {
		name   string
		change func([]byte) []byte
		want   error
	}{
		{"honest", func(b []byte) []byte { return b }, nil},
		{"of an earlier release", nil, nil},
		{"altered", func(b []byte) []byte { b[len(b)-1] ^= 1; return b }, errLent},
		{"cut off", func(b []byte) []byte { return b[:len(b)-1] }, errLent},
		{"too many", func(b []byte) []byte { return append(b, b...) }, errLent},
		{"empty", func([]byte) []byte { return []byte{} }, errLent},
	} {
		m := meddle(t, c, onHeaders(tt.change))
		if tt.change == nil {
			m.host.Handle(snapshotProtocol, n.lend.answerWithoutHeaders)
		}
		c.members[j].host.AddAddrs(m.host.ID(), m.host.Addrs())
		client, err := light.New(root, nil, light.Config{})
		if err != nil {
			t.Fatal(err)
		}
		attempt := &joinAttempt{
			n: n, c: n.chain.Load(), client: client, offer: snapshotOffer{height: height},
			from: []snapshotSource{{c.members[j].host, m.host.ID(), n.lend.chain}}, failures: map[snapshotSource]int{},
		}
		roots, err := attempt.walkBack(t.Context())
		if !errors.Is(err, tt.want) || err == nil && roots[height].Hash != [32]byte(want) {
			t.Errorf("%s: got %v, %v, want %x, %v", tt.name, roots[height], err, want, tt.want)
		}
	}
}

// The worst case with the default settings: the next snapshot is just due, so nearly all blocks since the last one
// have to be replayed. The oldest card is tried, and the newest.
func TestLongJoinWithAnyCard(t *testing.T) {
	longtest.SkipUnlessWanted(t)
	c := newCluster(t, 1)
	c.time = time.Now().Add(-light.DefaultTrustPeriod + time.Hour)
	c.adjust = func(cfg *Config) { cfg.SnapshotEvery = DefaultSnapshotEvery }
	c.grow(0, DefaultSnapshotEvery-1, nil)
	n := c.start(0)
	c.mustSubmit(0, "ann 0 k v")
	eventually(t, "the snapshot is there", func() bool { return n.shelf.has(DefaultSnapshotEvery) })
	c.stop(0)
	const top = 2*DefaultSnapshotEvery - 10
	c.grow(0, top, nil)
	c.start(0)
	for _, root := range []uint64{2, top} {
		c.trust(root)
		j, began := c.add(), time.Now()
		c.start(j)
		c.joined(j, DefaultSnapshotEvery)
		t.Logf("with the root at %d: joined in %v", root, time.Since(began).Round(time.Second/10))
		c.stop(j)
	}
}
