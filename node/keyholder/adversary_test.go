package keyholder_test

import (
	"context"
	"crypto/rand"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/floe-storage/floe/access/policy"
	"github.com/floe-storage/floe/access/request"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/committee/ledgerrpc"
	"github.com/floe-storage/floe/committee/ledgerrpc/rpctest"
	"github.com/floe-storage/floe/longtest"
	"github.com/floe-storage/floe/node/keyclient"
	"github.com/floe-storage/floe/node/keyholder"
	"github.com/floe-storage/floe/p2p"
)

// lie makes a holder sign wrong parts of keys.
func lie(_ *world, cfg *keyholder.Config) {
	cfg.Note = func(_ context.Context, _ *request.Request, a *request.Answer) error {
		for i := range a.Releases {
			parts := a.Releases[i].Parts
			for j := 1; j < len(parts); j++ { // all of them move on by a seat
				parts[0].Key, parts[j].Key = parts[j].Key, parts[0].Key
			}
		}
		return nil
	}
}

// fork is a ledger on which the policy allows everybody to read.
type fork struct {
	*rpctest.Chain
	policy ledger.Ref
}

func (f fork) View(ctx context.Context, read func(r ledger.Reader, height uint64) error) error {
	return f.Chain.View(ctx, func(r ledger.Reader, height uint64) error {
		rule, err := policy.Anyone().Bytes()
		if err != nil {
			return err
		}
		params, err := ledger.ReadParams(r)
		if err != nil {
			return err
		}
		key := rpctest.Account(0)
		account, err := ledger.ReadAccount(r, rpctest.Address(key))
		if err != nil {
			return err
		}
		s, err := ledger.ReadSystem(r)
		if err != nil {
			return err
		}
		tx := ledger.Tx{ChainID: rpctest.ChainID, Nonce: account.Nonce, Expiry: height + 10, Messages: []ledger.Message{ledger.ChangePolicy{Policy: f.policy, Rule: rule}}}
		tx.Fee = params.Fee(tx)
		state := ledger.NewOverlay(r)
		out := new(ledger.Machine).ApplyBlock(state, ledger.Block{Height: height + 1, Time: s.EpochStart + 1, Txs: [][]byte{tx.Sign(key)}})
		if err := out.Txs[0].Err(); err != nil {
			return err
		}
		return read(state, height)
	})
}

func runFork(w *world, cfg *keyholder.Config) {
	cfg.Ledger = fork{w.chain, ledger.Object(w.policy)}
}

// As long as no more than a third of the seats misbehave, the reader whom the policy allows gets its keys, and nobody else
// does. Of four members, one may misbehave.
func TestLongDespiteAThirdOfTheSharesReadersOpenTheirFilesAndNobodyElseDoes(t *testing.T) {
	longtest.SkipUnlessWanted(t)
	t.Parallel()
	w := newWorld(t, policy.Admin())
	w.work(holds(1, members), 0, 1, 2, 3)
	last, _ := rpctest.Member(members - 1)
	liar := ledger.NodeIDOf(last.BLSKey)
	for _, tt := range []struct { // the reader avoids liars from then on, so they come last
		name   string
		change func(w *world, cfg *keyholder.Config) // of the last member; nil: it is honest
		silent int                                   // of the first members, so many do not answer
		stale  bool                                  // the last member has no new blocks
		want   error                                 // for the reader
	}{
		{name: "all are honest"},
		{name: "one is silent", silent: 1},
		{name: "one lags", stale: true},
		{name: "one is on a fork", change: runFork},
		{name: "two are silent", silent: 2, want: keyclient.ErrUnavailable},
		{name: "one lies", change: lie},
		{name: "one is silent, and one lies", silent: 1, change: lie, want: keyclient.ErrUnavailable},
	} {
		for i := range members {
			w.change[i] = nil
		}
		w.change[members-1] = tt.change
		for i := range members {
			w.restart(i)
			if i < members-1 || !tt.stale {
				w.holders[i].SawBlock(w.lastBlock())
			}
			if _, err := w.holders[i].TakeSteps(t.Context()); err != nil {
				t.Fatal(err)
			}
			if i < tt.silent {
				w.hosts[i].Handle(keyholder.Protocol, func(_ context.Context, _ p2p.PeerID, s *p2p.Stream) { s.Reset() })
			}
		}
		patience := time.Minute
		if tt.want != nil { // or readers wait in vain for a liar that their host shuns
			patience = 2 * time.Second
		}
		var lies []ledger.ReportKeyLie
		if err := w.askKey(0, patience, func(l ledger.ReportKeyLie) { lies = append(lies, l) }); !errors.Is(err, tt.want) {
			t.Errorf("%s: the reader got %v, want %v", tt.name, err, tt.want)
		}
		if slices.ContainsFunc(lies, func(l ledger.ReportKeyLie) bool { return tt.change == nil || l.Node != liar }) {
			t.Errorf("%s: the reader accuses the honest", tt.name)
		}
		if err := w.askKey(2, patience, nil); err == nil || tt.want == nil && !errors.Is(err, keyclient.ErrDenied) {
			t.Errorf("%s: a stranger got %v, want ErrDenied", tt.name, err)
		}
	}
}

// askKey lets an account ask for a key.
func (w *world) askKey(account byte, patience time.Duration, lied func(ledger.ReportKeyLie)) error {
	w.t.Helper()
	c, err := keyclient.New(keyclient.Config{Host: w.hosts[members], Ledger: w.chain, Account: ledgerrpc.NewWallet(w.chain, rpctest.Account(account)), Lied: lied})
	if err != nil {
		w.t.Fatal(err)
	}
	resource, err := policy.NewResource(rand.Reader)
	if err != nil {
		w.t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(w.t.Context(), patience)
	defer cancel()
	keys, err := c.Keys(ctx, []request.Item{{Policy: w.policy, Resource: resource}})
	if err != nil {
		return err
	}
	return keys[0].Err
}
