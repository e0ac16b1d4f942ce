package comet

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	dbm "github.com/cometbft/cometbft-db"
	cmtstate "github.com/cometbft/cometbft/proto/tendermint/state"
	cmtproto "github.com/cometbft/cometbft/proto/tendermint/types"
	"github.com/cometbft/cometbft/state"
	"github.com/cometbft/cometbft/store"
	"github.com/cometbft/cometbft/types"
	"github.com/cometbft/cometbft/version"
	"github.com/cosmos/gogoproto/proto"

	"github.com/floe-storage/floe/durable"
)

// Where a state is stored on its way from peers to the node's database.
func joinPath(dir string) string   { return filepath.Join(dir, "join") }
func nextPath(dir string) string   { return filepath.Join(dir, "ledger.next") }
func ledgerPath(dir string) string { return filepath.Join(dir, "ledger.db") }
func oldPath(dir string) string    { return filepath.Join(dir, "ledger.old") }

// finishSwap replaces the node's database with a restored one. After a crash at any point, it finishes the work:
//
//	ledger.next and ledger.db    nothing has happened yet
//	ledger.next and ledger.old   the old one is out of the way
//	ledger.db and ledger.old     done, except for removing the old one
//
// CometBFT's message log belongs to the old blocks, and is removed, too. The record of the last signature stays,
// because it belongs to the key and not to the database.
func finishSwap(dir string) error {
	_, err := os.Stat(nextPath(dir))
	if errors.Is(err, fs.ErrNotExist) {
		return os.RemoveAll(oldPath(dir))
	}
	if err == nil {
		err = os.RemoveAll(filepath.Join(dir, "wal"))
	}
	if err == nil {
		if _, err = os.Stat(ledgerPath(dir)); err == nil {
			err = errors.Join(os.RemoveAll(oldPath(dir)), os.Rename(ledgerPath(dir), oldPath(dir)))
		} else if errors.Is(err, fs.ErrNotExist) {
			err = nil
		}
	}
	if err == nil {
		err = errors.Join(durable.Rename(nextPath(dir), ledgerPath(dir)), os.RemoveAll(oldPath(dir)))
	}
	if err != nil {
		return fmt.Errorf("put the restored state in place: %w", err)
	}
	return nil
}

// restoreDatabase builds a database from chunks and headers, and returns its path.
func (j *joinAttempt) restoreDatabase(ctx context.Context, p *snapshotProof) (path string, err error) {
	path = ledgerPath(joinPath(j.n.cfg.Dir))
	db, err := openDatabase(joinPath(j.n.cfg.Dir))
	if err != nil {
		return "", err
	}
	chunks := &chunkReader{alive: ctx.Err, j: j}
	defer chunks.close()
	hash, err := importTree(db, p.last.Height+1, chunks)
	if err == nil && !bytes.Equal(hash, p.later[0].AppHash) {
		err = fmt.Errorf("%w: it hashes to %x, the header says %x", errSnapshot, hash, p.later[0].AppHash)
	}
	if err == nil {
		err = bootstrapStores(&j.n.cfg, db, p)
	}
	if err = errors.Join(err, db.Close()); err != nil {
		return "", fmt.Errorf("restore: %w", err)
	}
	return path, nil
}

// bootstrapStores writes what consensus needs to go on after p.last, from verified headers.
func bootstrapStores(cfg *Config, db *database, p *snapshotProof) (err error) {
	defer catchPanic(&err) // CometBFT's stores panic when the disk fails
	last, current, next := p.last, p.later[0], p.later[1]
	t, err := loadTree(db)
	if err != nil {
		return err
	}
	evidence, err := evidenceParams(cfg.Machine, t.base)
	if err != nil {
		return fmt.Errorf("%w: %w", errSnapshot, err)
	}
	params := cfg.genesisDoc().ConsensusParams.Update(&cmtproto.ConsensusParams{Evidence: evidence})
	if !bytes.Equal(params.Hash(), current.ConsensusHash) {
		return fmt.Errorf("%w: its consensus parameters are others", errSnapshot)
	}
	restored := state.State{
		Version:                          cmtstate.Version{Consensus: current.Version, Software: version.TMCoreSemVer},
		ChainID:                          cfg.ChainID,
		InitialHeight:                    initialHeight,
		LastBlockHeight:                  last.Height,
		LastBlockID:                      last.Commit.BlockID,
		LastBlockTime:                    last.Time,
		NextValidators:                   next.ValidatorSet,
		Validators:                       current.ValidatorSet,
		LastValidators:                   last.ValidatorSet,
		LastHeightValidatorsChanged:      next.Height,
		ConsensusParams:                  params,
		LastHeightConsensusParamsChanged: current.Height,
		LastResultsHash:                  current.LastResultsHash,
		AppHash:                          current.AppHash,
	}
	if err := state.NewStore(dbm.NewPrefixDB(db, []byte("s/")), state.StoreOptions{}).Bootstrap(restored); err != nil {
		return err
	}
	blockStore := store.NewBlockStore(dbm.NewPrefixDB(db, []byte("b/")))
	if err := blockStore.SaveSeenCommit(last.Height, last.Commit); err != nil {
		return err
	}
	if p.first != nil {
		if err := saveLight(db, p.first); err != nil {
			return err
		}
	}
	return bindChain(db, cfg.chainHash()) // this also syncs everything written before
}

// saveLight stores a verified header, with its commit and validators, under CometBFT's keys, as if its block had been
// pruned.
func saveLight(db *database, b *types.LightBlock) error {
	validators, err := b.ValidatorSet.ToProto()
	if err != nil {
		return err
	}
	info := cmtstate.ValidatorsInfo{ValidatorSet: validators, LastHeightChanged: b.Height}
	meta := types.BlockMeta{BlockID: b.Commit.BlockID, Header: *b.Header}
	for _, kv := range []struct {
		key string
		msg proto.Message
	}{{"b/H", meta.ToProto()}, {"b/C", b.Commit.ToProto()}, {"s/validatorsKey", &info}} {
		value, err := proto.Marshal(kv.msg)
		if err == nil {
			err = db.Set(fmt.Appendf(nil, "%s:%d", kv.key, b.Height), value)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

var errTurns = errors.New("comet: the proposer priorities that a peer sent do not fit the blocks")

// checkTurns checks the proposer priorities of the height after the snapshot, which no hash covers. It compares them
// with the proposers of that height and, while the validators are the same, of later heights. A third of the blocks
// may disagree, because a faulty proposer can put another validator's name into its header.
func checkTurns(blocks []*types.LightBlock) error {
	set := blocks[0].ValidatorSet
	checked, wrong := 0, 0
	for _, b := range blocks {
		if !bytes.Equal(b.ValidatorsHash, blocks[0].ValidatorsHash) {
			break
		}
		checked++
		if !hadTurn(set, b.ProposerAddress, b.Commit.Round) {
			wrong++
		}
		set = set.CopyIncrementProposerPriority(1)
	}
	if wrong > (checked+2)/3 {
		return fmt.Errorf("%w: %d of %d were another's turn", errTurns, wrong, checked)
	}
	return nil
}

// hadTurn reports whether a validator was the proposer of any round up to last. A block that is proposed again in a
// later round keeps the name of its first proposer.
func hadTurn(set *types.ValidatorSet, proposer types.Address, last int32) bool {
	for range last {
		if bytes.Equal(set.GetProposer().Address, proposer) {
			return true
		}
		set = set.CopyIncrementProposerPriority(1)
	}
	return bytes.Equal(set.GetProposer().Address, proposer)
}
