package node

import (
	"context"
	"slices"
	"time"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/internal/checkpoint"
)

// checkpointEvery is how often a node looks whether its checkpoint is out of date.
const checkpointEvery = 15 * time.Second

// saveCheckpoint writes the node's newest header, its own and the members' addresses into its directory.
// Commands on this machine start from there, and so does the node's search for peers after a restart. The node runs
// without the file, so a failure only means that it tries again.
func (w *nodeWatcher) saveCheckpoint(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, w.notify.interval()) // a slow ledger must not delay heartbeats
	defer cancel()
	header, err := w.node.Ledger().LightBlock(ctx, 0)
	if err != nil {
		return // there is no block yet
	}
	var members *committee.Committee
	err = w.node.Ledger().View(ctx, func(r ledger.Reader, _ uint64) error {
		sys, err := ledger.ReadSystem(r)
		if err != nil {
			return err
		}
		members, err = ledger.ReadCommitteeAt(r, sys.Epoch)
		return err
	})
	if err != nil {
		return
	}
	w.savedAt = time.Now()
	record := checkpoint.Record{Header: header, Peers: slices.Concat(w.host.LocalAddrs(), checkpoint.MemberAddrs(w.host, members))}
	_ = record.Save(w.home.dir, w.home.card.ChainID) // see above
}
