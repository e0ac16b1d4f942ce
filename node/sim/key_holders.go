package sim

import (
	"bytes"
	"context"
	"slices"
	"sync"

	"github.com/floe-storage/floe/access/request"
	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/committee/ledgerrpc"
	"github.com/floe-storage/floe/node/keyholder"
)

// keysFn changes how a node releases keys to readers.
type keysFn = func(w *simNetwork, node int, cfg keyholder.Config) keyholder.Config

// sendWrongKeys makes a node sign wrong parts of keys. They are points of the curve, as right ones are.
func (w *simNetwork) sendWrongKeys(node int, cfg keyholder.Config) keyholder.Config {
	return alterReleases(cfg, func(r *request.Release) {
		w.nodes[node].lied.Store(true)
		for i := range r.Parts {
			key := &r.Parts[i].Key
			copy(key[:len(key)/2], key[len(key)/2:])
		}
	})
}

// refuseReaders makes a node say that policies allow nobody to read.
func (*simNetwork) refuseReaders(_ int, cfg keyholder.Config) keyholder.Config {
	return alterReleases(cfg, func(r *request.Release) {
		*r = request.Release{Code: request.Denied, Reason: "nobody may read this"}
	})
}

// alterReleases makes a node change each release before it signs the answer.
func alterReleases(cfg keyholder.Config, alter func(r *request.Release)) keyholder.Config {
	cfg.Note = func(_ context.Context, _ *request.Request, a *request.Answer) error {
		for i := range a.Releases {
			if a.Releases[i].Code == request.Released {
				alter(&a.Releases[i])
			}
		}
		return nil
	}
	return cfg
}

// useOldLedger makes a node decide by the ledger as it was when the node got its shares. So it refuses new readers, and
// releases keys to those who were revoked since.
func (w *simNetwork) useOldLedger(node int, cfg keyholder.Config) keyholder.Config {
	cfg.Ledger = &frozenLedger{Backend: cfg.Ledger, self: w.nodes[node].id}
	return cfg
}

// frozenLedger shows the same state for ever once a node has its shares of the network's key.
type frozenLedger struct {
	ledgerrpc.Backend
	self committee.NodeID

	// mu guards the fields below.
	mu     sync.Mutex
	state  *ledger.Overlay // nil: the node has no shares yet
	height uint64
}

// View implements [ledgerrpc.Ledger].
func (f *frozenLedger) View(ctx context.Context, read func(r ledger.Reader, height uint64) error) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.state != nil {
		return read(f.state, f.height)
	}
	return f.Backend.View(ctx, func(r ledger.Reader, height uint64) error {
		k, err := ledger.ReadNetworkKey(r)
		if err == nil && slices.ContainsFunc(k.Holders, func(h ledger.KeyHolder) bool { return h.Node == f.self && h.Active }) {
			f.state, f.height = ledger.NewOverlay(emptyState{}), height
			r.Ascend(nil, nil, func(key, value []byte) bool {
				f.state.Set(bytes.Clone(key), bytes.Clone(value))
				return true
			})
		}
		return read(r, height)
	})
}

// auditKeyPenalty checks a penalty for lies about the network's key. Only a node that sends wrong keys may have to pay, and
// it pays the part of its stake that the rules name.
func (r *simulationRun) auditKeyPenalty(node int, p ledger.NodePenalized) {
	if r.w.wrong[node].borrows {
		r.audit.Disclosed("a dealer that has borrowed a point: the disputes against it open an honest dealer's shares")
		return
	}
	if node < 0 || !r.w.wrong[node].wrongKeys {
		r.audit.Accused(node, p.Amount)
		return
	}
	if want := ledger.DefaultKeyRules().FaultPenalty; p.Rate != want || p.Amount == 0 {
		r.audit.Spared(node, "it has paid %d FROST, which are %d of 10000 parts of its stake, and the rules want %d", p.Amount, p.Rate, want)
	}
	r.markEvent("node %v has paid for a wrong part of a key", p.Node)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.exposed[node] = true
}

// auditExposure reports the nodes that have sent wrong keys and have not paid. A node that nobody has asked for a key
// has not lied.
func (r *simulationRun) auditExposure() {
	r.mu.Lock()
	defer r.mu.Unlock()
	for node := range r.w.wrong {
		if r.w.nodes[node].lied.Load() && !r.exposed[node] {
			r.audit.Spared(node, "nobody has shown that it sends wrong parts of keys, or deals wrong shares")
		}
	}
}
