package comet

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/cometbft/cometbft/types"

	"github.com/floe-storage/floe/committee/light"
)

// A node trusts its own last header, however old its card is.
func TestNodeStartsFromItsLastHeader(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 1)
	c.startAll()
	height := c.mustSubmit(0, "ann 0 k v").Height
	n := c.members[0].node
	client, err := n.lightClient(n.chain.Load(), nil)
	if err != nil {
		t.Fatal(err)
	}
	if got := client.Latest(); got < height {
		t.Errorf("trusts height %d, want at least %d", got, height)
	}
}

// The root of a card is a month old, and no peer has its header any more.
func TestJoinWithExpiredRoot(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 1)
	c.time = time.Now().Add(-30 * 24 * time.Hour)
	var root light.Root
	c.adjust = func(cfg *Config) {
		cfg.SnapshotEvery, cfg.KeepBlocks, cfg.joinDistance = testSnapshots, minKeepBlocks, testDistance
		cfg.evidenceBlocks, cfg.evidenceAge = 2*minKeepBlocks, time.Millisecond
		cfg.Trust = root
	}
	const snapshot = 5 * testSnapshots
	c.grow(0, snapshot-2, func(uint64) [][]byte { return nil })
	n := c.start(0)
	for i := 0; n.Height() < snapshot+4; i++ {
		c.mustSubmit(0, "bob %d k v", i)
	}
	eventually(t, "the snapshot is there", func() bool { return n.shelf.has(snapshot) })
	eventually(t, "the root's header is gone", func() bool { _, err := n.LightBlock(t.Context(), 5); return errors.Is(err, ErrNoBlock) })
	root = light.Root{ChainID: c.chainID, Height: 5, Hash: [32]byte{5}}
	j := c.add()
	c.start(j)
	c.joined(j, snapshot)
}

// forgeHeader returns the light block of a height with another state, signed by the first validators.
func forgeHeader(t *testing.T, c *cluster, height uint64, signers int) []byte {
	t.Helper()
	b := lightBlock(t, c.members[0].node, c.chainID, height)
	b.AppHash = slices.Repeat([]byte{7}, 32)
	b.Commit.BlockID.Hash = b.Hash()
	for i := range b.Commit.Signatures {
		b.Commit.Signatures[i] = types.NewCommitSigAbsent()
	}
	for _, signer := range c.signers()[:signers] {
		at, _ := b.ValidatorSet.GetByAddress(signer.GetAddress())
		b.Commit.Signatures[at] = types.CommitSig{BlockIDFlag: types.BlockIDFlagCommit, ValidatorAddress: signer.GetAddress(), Timestamp: b.Time}
		signature, err := signer.Key.PrivKey.Sign(b.Commit.VoteSignBytes(c.chainID, at))
		if err != nil {
			t.Fatal(err)
		}
		b.Commit.Signatures[at].Signature = signature
	}
	pb, err := b.ToProto()
	if err != nil {
		t.Fatal(err)
	}
	raw, err := pb.Marshal()
	if err != nil {
		t.Fatal(err)
	}
	return raw
}

func TestForgedHeaderConvictsItsSigners(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 4)
	c.startAll()
	common := c.mustSubmit(0, "ann 0 k v").Height
	height := c.mustSubmit(0, "ann 1 k v").Height
	c.mustSubmit(0, "ann 2 k v")
	n := c.members[0].node
	genuine, err := n.LightBlock(t.Context(), height)
	if err != nil {
		t.Fatal(err)
	}
	forged := forgeHeader(t, c, height, 3)
	for name, e := range map[string]light.Evidence{
		"the true header":  {Common: common, Block: genuine},
		"too few signers":  {Common: common, Block: forgeHeader(t, c, height, 2)},
		"no header":        {Common: common, Block: []byte("garbage")},
		"no common height": {Block: forged},
	} {
		if err := n.AddEvidence(t.Context(), e); err == nil {
			t.Errorf("%s is taken as evidence", name)
		}
	}
	if err := n.AddEvidence(t.Context(), light.Evidence{Common: common, Block: forged}); err != nil {
		t.Fatal(err)
	}
	isConvicted := func(i int) bool {
		power, _ := c.get(1, fmt.Sprintf("evidence/%d/%x", common, []byte(c.signers()[i].GetAddress())))
		return power != ""
	}
	for i := 3; !isConvicted(0); i++ {
		if i == 50 {
			t.Fatal("the evidence is in no block")
		}
		c.mustSubmit(1, "ann %d k v", i)
	}
	if got := []bool{isConvicted(1), isConvicted(2), isConvicted(3)}; !slices.Equal(got, []bool{true, true, false}) {
		t.Errorf("convicted: got %v, want only those who signed", got)
	}
}
