package sim

import (
	"context"
	"errors"
	"fmt"

	"github.com/floe-storage/floe/committee/comet"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/node"
	"github.com/floe-storage/floe/node/sim/audit"
	"github.com/floe-storage/floe/node/sim/books"
	"github.com/floe-storage/floe/node/sim/report"
)

// auditCoreModel runs the pure parts alone and records the result.
func (r *simulationRun) auditCoreModel() {
	out, err := r.w.runCoreModel(r.audit.Misbooked)
	if err != nil {
		r.audit.Failed("play the pure parts alone", err, true)
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.core = out
}

// replayChain applies the blocks of the committee once more, beginning with the genesis, when all nodes have
// stopped. A ledger that depends on its blocks alone comes to the same state at each height. replayChain also
// audits the accounts on the way.
func (r *simulationRun) replayChain(ctx context.Context) {
	for i, p := range r.w.nodes {
		if !r.w.isHonest(i) {
			continue
		}
		got, err := node.Replay(ctx, p.dir, r.w.bytes, &replayAuditor{genesis: r.w.bytes, audit: r.audit, taken: r.cfg.taken})
		switch {
		case errors.Is(err, comet.ErrNoBlock): // the node joined with a snapshot
			continue
		case err != nil:
			r.audit.Diverged(i, err)
			return
		}
		r.mu.Lock()
		defer r.mu.Unlock()
		r.chain = report.Chain{Blocks: got.Blocks, Txs: got.Txs, Hash: fmt.Sprintf("%x", got.Hash)}
		return
	}
	r.audit.Missing("chain that can be applied again")
}

// replayAuditor compares each block of a replay with books of its own.
type replayAuditor struct {
	genesis []byte
	audit   *audit.Auditor
	taken   func(ledger.Message) // may be nil
	books   *books.Books         // nil if they could not be opened
}

// Began implements [comet.Witness].
func (k *replayAuditor) Began(r ledger.Reader) {
	var err error
	if k.books, err = books.New(k.genesis, r); err != nil {
		k.audit.Misbooked([]string{err.Error()})
	}
}

// Applied implements [comet.Witness].
func (k *replayAuditor) Applied(b ledger.Block, result ledger.BlockResult, r ledger.Reader, changed [][]byte) {
	if k.books != nil {
		k.audit.Misbooked(k.books.Check(b, result, r, changed))
	}
	for i, raw := range b.Txs {
		if k.taken == nil || result.Txs[i].Err() != nil {
			continue
		}
		tx, _ := ledger.ParseTx(raw) // the ledger has parsed it
		for _, m := range tx.Messages {
			k.taken(m)
		}
	}
}
