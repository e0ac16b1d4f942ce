package sim

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"

	"github.com/floe-storage/floe/access/curve"
	"github.com/floe-storage/floe/access/keygen"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/committee/ledgerrpc"
	"github.com/floe-storage/floe/node"
	"github.com/floe-storage/floe/node/keyholder"
)

// lyingDealer is the wallet of a node that changes what it deals for the network's first key.
type lyingDealer struct {
	keyholder.Sender
	ledger ledgerrpc.Ledger
	change func(deal []byte, b *keygen.Board) (ready bool)
}

// Send implements [keyholder.Sender]. If the deal is not ready, the node deals again after a moment.
func (d lyingDealer) Send(ctx context.Context, messages ...ledger.Message) (ledgerrpc.Sent, error) {
	m, ok := messages[0].(ledger.DealShares)
	if !ok {
		return d.Sender.Send(ctx, messages...)
	}
	var board *keygen.Board
	if err := d.ledger.View(ctx, func(r ledger.Reader, height uint64) error {
		c, err := ledger.ReadCeremony(r, height+1)
		if err == nil {
			board, err = ledger.ReadBoard(r, c)
		}
		return err
	}); err != nil || len(m.Deal) != board.DealSize() || !d.change(m.Deal, board) {
		return ledgerrpc.Sent{}, err
	}
	return d.Sender.Send(ctx, m)
}

// dealWrongShares makes a node deal zeros instead of encrypted shares.
func (w *simNetwork) dealWrongShares(node int, cfg keyholder.Config) keyholder.Config {
	cfg.Wallet = lyingDealer{cfg.Wallet, cfg.Ledger, func(deal []byte, b *keygen.Board) bool {
		clear(deal[keygen.DealSize(b.Threshold, 0):keygen.DealSize(b.Threshold, b.Seats())])
		w.nodes[node].lied.Store(!b.Unproven) // nobody can show it otherwise
		return true
	}}
	return cfg
}

// borrowPoint makes a node deal with twice the point of another dealer. A dispute against it would open that dealer's share.
func (*simNetwork) borrowPoint(_ int, cfg keyholder.Config) keyholder.Config {
	cfg.Wallet = lyingDealer{cfg.Wallet, cfg.Ledger, func(deal []byte, b *keygen.Board) bool {
		victim := slices.IndexFunc(b.Members, func(m keygen.Member) bool { return m.Deal != nil })
		if victim < 0 {
			return false
		}
		at := keygen.KeySize(b.Threshold)
		point, err := curve.ParseG1(b.Members[victim].Deal[at : at+curve.G1Size])
		twice := point.Add(point).Bytes()
		copy(deal[at:], twice[:])
		return err == nil
	}}
	return cfg
}

// loseShares starts a node anew without its shares of the network's keys. The caller holds w.turn.
func (w *simNetwork) loseShares(ctx context.Context, i int) error {
	if err := w.stopNode(i); err != nil {
		return err
	}
	for _, path := range node.ShareFiles(w.nodes[i].dir) {
		if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return w.startNode(ctx, i)
}

// countShareLosses returns for how many nodes the scenario has the loss of their shares.
func (s *Scenario) countShareLosses() (nodes int) {
	for _, e := range s.Events {
		if e.Do == LoseShares {
			nodes += max(len(e.Nodes), 1)
		}
	}
	return nodes
}

// auditShares reports the honest holders that have not got new shares of the current key after a loss.
func (r *simulationRun) auditShares(ctx context.Context) {
	if r.w.s.countShareLosses() == 0 {
		return
	}
	for _, i := range r.w.runningNodes() {
		n := r.w.runningNode(i)
		if n == nil || !r.w.isHonest(i) {
			continue
		}
		var k ledger.NetworkKey
		err := n.Ledger().View(ctx, func(state ledger.Reader, _ uint64) (err error) {
			k, err = ledger.ReadNetworkKey(state)
			return err
		})
		isHolder := slices.ContainsFunc(k.Holders, func(h ledger.KeyHolder) bool { return h.Node == n.ID() })
		if err != nil {
			r.audit.Unhealed(i, fmt.Sprintf("a key for policies: %v", err))
		} else if isHolder && n.KeySeats() == 0 {
			r.audit.Unhealed(i, "its shares of the key for policies")
		}
	}
}
