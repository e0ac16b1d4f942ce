package comet

import (
	"testing"

	cmtproto "github.com/cometbft/cometbft/proto/tendermint/types"
)

func TestVoteIsOnTheDiskBeforeItIsSent(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if _, err := LoadOrCreateConsensusKey(dir); err != nil {
		t.Fatal(err)
	}
	signer, err := loadSigner(dir, nil)
	if err != nil {
		t.Fatal(err)
	}
	if err := signer.SignVote("c", &cmtproto.Vote{Type: cmtproto.PrevoteType, Height: 7, Round: 2}); err != nil {
		t.Fatal(err)
	}
	again, err := loadSigner(dir, nil)
	if err != nil {
		t.Fatal(err)
	}
	if last := again.LastSignState; last.Height != 7 || last.Round != 2 {
		t.Errorf("after a restart, the last vote is of height %d and round %d", last.Height, last.Round)
	}
}
