package checkpoint

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/light"
	"github.com/floe-storage/floe/durable"
)

// maxForks is how many forks a client keeps. A fork goes on at every later height, by the same signers.
const maxForks = 4

// fork is the content of a fork's file.
type fork struct {
	Height   uint64           `json:"height"`
	Seen     time.Time        `json:"seen"`
	Evidence []light.Evidence `json:"evidence"`
}

// loadForks reads the forks whose signers can still be punished.
func (k *Keeper) loadForks() {
	if k.dir == "" {
		return
	}
	paths, _ := durable.ListFiles(k.dir, "fork-*.json") // usually the directory has none, or is missing
	for _, path := range paths {
		var f fork
		if err := readJSON(path, &f); err != nil {
			k.cfg.Logger.Warn("the evidence of a fork cannot be read", "err", err)
			continue
		}
		if time.Since(f.Seen) < committee.LiabilityPeriod && len(k.forks) < maxForks {
			k.forks = append(k.forks, f)
		}
	}
}

// keepFork saves a fork that the client has just seen.
func (k *Keeper) keepFork(e *light.ForkError) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if len(k.forks) == maxForks || slices.ContainsFunc(k.forks, func(f fork) bool { return f.Height == e.Height }) {
		return
	}
	f := fork{Height: e.Height, Seen: time.Now(), Evidence: e.Evidence()}
	k.forks = append(k.forks, f)
	if k.dir == "" {
		return
	}
	path := filepath.Join(k.dir, fmt.Sprintf("fork-%d.json", f.Height))
	if err := writeJSON(path, f); err != nil {
		k.cfg.Notice(fmt.Sprintf("the evidence of a fork at height %d cannot be saved: %v", f.Height, err))
		return
	}
	k.cfg.Notice(fmt.Sprintf("validators have signed two headers of height %d: the evidence is in %s, and goes to the nodes", f.Height, path))
}

// ReportForks offers the evidence of all known forks to the connected peers. A peer's word that it has taken it proves
// nothing, so the evidence is offered for as long as it counts.
func (k *Keeper) ReportForks(ctx context.Context) {
	k.mu.Lock()
	forks := slices.Clone(k.forks)
	k.mu.Unlock()
	for _, f := range forks {
		takers := k.ledger.ReportFork(ctx, f.Evidence)
		k.cfg.Logger.WarnContext(ctx, "fork reported", "height", f.Height, "taken_by", takers)
	}
}
