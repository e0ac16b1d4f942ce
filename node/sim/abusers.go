package sim

import (
	"context"
	"crypto/ed25519"
	"crypto/sha256"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/node/client"
)

const (
	abuserFunds  = 10_000 * ledger.FrostPerWAL
	abuserStream = 1 << 34
	abuserPause  = 500 * time.Millisecond // between two actions of an abuser that need not be fast

	floodPause  = time.Second
	floodSize   = 80 // messages in one transaction of a flooder: nearly what fits into a block
	floodAhead  = 4  // transactions that a flooder sends at once
	probePause  = time.Second
	overpaid    = 5 * ledger.FrostPerWAL
	litterSize  = 50     // addresses to which a litterer sends at once
	unpaidSize  = 20_000 // bytes of a squatter's blobs
	pricedState = 3      // the version of the rules since which a record has a price
	subsidyRate = 20_000

	answeredComplaints = 3 // the version since which nodes can answer complaints
	// handoverBlocks is the deadline of a hand-over if somebody complains. A tenth of it is the time to answer, which
	// has to fit into the short epochs of a scenario.
	handoverBlocks = 100
)

// abuser is a stranger with an account who harms others with what the ledger allows.
type abuser struct {
	run  *simulationRun
	kind string
	*simClient
	key  ed25519.PrivateKey
	dice *rand.Rand
}

// abuses has a function for each kind of abuser. It runs until ctx ends.
var abuses = map[string]func(a *abuser, ctx context.Context){
	flooder:   (*abuser).floodLedger,
	overpayer: (*abuser).overpayFees,
	clinger:   (*abuser).abandonStake,
	litterer:  (*abuser).litterAccounts,
	squatter:  (*abuser).orderUnpaid,
	intruder:  (*abuser).breakPolicies,

	hoarder:    (*abuser).hoardKeys,
	swindler:   (*abuser).cheatBuyers,
	freeloader: (*abuser).understateOrders,
}

// admitAbusers starts the abusers, who have accounts with money. work waits for them.
func (r *simulationRun) admitAbusers(ctx context.Context, work *sync.WaitGroup) error {
	for kind, abuse := range abuses {
		for i := range r.w.s.countStrangers(kind) {
			key := r.w.accountKey(kind, i)
			c, err := r.w.newClient(ctx, r.root, key)
			if err != nil {
				return err
			}
			a := &abuser{run: r, kind: kind, simClient: c, key: key, dice: rand.New(rand.NewPCG(r.cfg.Seed, abuserStream+uint64(i)))}
			work.Go(func() {
				abuse(a, ctx)
				_ = c.close() // it was a stranger's
			})
		}
	}
	if r.w.s.countStrangers(flooder) > 0 {
		return r.probePayments(ctx, work)
	}
	return nil
}

// accountKey returns the key of an account that only some scenarios have.
func (w *simNetwork) accountKey(who string, i int) ed25519.PrivateKey {
	seed := w.deriveSecret(who, i)
	return ed25519.NewKeyFromSeed(seed[:])
}

// fundAbusers gives the abusers of a scenario their money, and sets the parameters that they need to do harm.
func (w *simNetwork) fundAbusers() {
	fund := func(who string, i int) {
		w.genesis.Accounts = append(w.genesis.Accounts, ledger.Funding{Address: addressOf(w.accountKey(who, i)), Balance: abuserFunds})
	}
	for _, kind := range slices.Sorted(maps.Keys(abuses)) {
		for i := range w.s.countStrangers(kind) {
			fund(kind, i)
		}
	}
	if w.s.countStrangers(flooder) > 0 {
		fund(prober, 0)
	}
	if w.s.countStrangers(intruder) > 0 {
		fund(secondReader, 0)
	}
	if w.s.countStrangers(overpayer) > 0 {
		w.genesis.Params.SubsidyRate = subsidyRate
	}
	for _, part := range w.wrong {
		if part.complains {
			w.genesis.Params.HandoverBlocks = handoverBlocks
		}
	}
}

// floodLedger sends transactions that need nearly all the work that fits into a block, for the lowest fee. In every
// second transaction, the last message fails. Others must not wait much longer for a payment than the two blocks
// that it takes otherwise, because all accounts take turns.
func (a *abuser) floodLedger(ctx context.Context) {
	if sleep(ctx, a.run.w.s.Duration/3) != nil { // payments are timed before the flood, too
		return
	}
	for ctx.Err() == nil {
		var params ledger.Params
		var mine ledger.Account
		var height uint64
		var epoch committee.Epoch
		err := a.ledger.View(ctx, func(r ledger.Reader, at uint64) (err error) {
			s, err := ledger.ReadSystem(r)
			height, epoch = at, s.Epoch
			if err != nil {
				return err
			}
			if params, err = ledger.ReadParams(r); err == nil {
				mine, err = ledger.ReadAccount(r, addressOf(a.key))
			}
			return err
		})
		for ahead := range uint64(floodAhead) {
			if err != nil {
				break
			}
			tx := ledger.Tx{ChainID: chainID, Nonce: mine.Nonce + ahead, Salt: a.dice.Uint64(), Expiry: height + coreExpiry}
			for range floodSize {
				tx.Messages = append(tx.Messages, ledger.ReserveStorageFor{Size: 1, End: epoch + 1})
			}
			if ahead%2 == 1 {
				tx.Messages = append(tx.Messages, ledger.Send{Amount: ledger.MaxSupply})
			}
			tx.Fee = params.Fee(tx)
			_, err = a.ledger.Broadcast(ctx, tx.Sign(a.key))
			a.run.countStrangerAction(flooder)
		}
		_ = sleep(ctx, floodPause)
	}
}

// probePayments sends payments and audits how long they take.
func (r *simulationRun) probePayments(ctx context.Context, work *sync.WaitGroup) error {
	c, err := r.w.newClient(ctx, r.root, r.w.accountKey(prober, 0))
	if err != nil {
		return err
	}
	work.Go(func() {
		quiet := r.w.now() + r.w.s.Duration/3
		for sleep(ctx, probePause) == nil {
			promised, began := r.w.watchTolerance(), r.w.now()
			if _, err := c.wallet.Send(ctx, ledger.Send{To: r.payers[0], Amount: 1}); err != nil {
				if ctx.Err() == nil {
					r.audit.Failed("pay while others flood the ledger", err, promised())
				}
				continue
			}
			r.audit.Payment(r.w.now()-began, began > quiet)
		}
		_ = c.close() // nothing depends on it any more
	})
	return nil
}

// overpayFees pays fees that are far too high, in a network whose subsidies are twice an epoch's revenue. If fees were
// revenue, an operator with most of the shards would get them back with a profit. The subsidy fund must not pay
// anything for them, because fees are no revenue.
func (a *abuser) overpayFees(ctx context.Context) {
	if _, err := a.wallet.Send(ctx, ledger.FundSubsidies{Amount: abuserFunds / 2}); err != nil {
		return
	}
	for sleep(ctx, abuserPause) == nil {
		err := a.ledger.View(ctx, func(r ledger.Reader, at uint64) error {
			mine, err := ledger.ReadAccount(r, addressOf(a.key))
			if err != nil || mine.Balance < 2*overpaid {
				return err
			}
			tx := ledger.Tx{ChainID: chainID, Nonce: mine.Nonce, Expiry: at + coreExpiry, Fee: overpaid, Messages: []ledger.Message{ledger.Send{To: a.run.payers[0], Amount: 1}}}
			result, err := a.ledger.Broadcast(ctx, tx.Sign(a.key))
			if err == nil && result.Err() == nil {
				a.run.countStrangerAction(overpayer)
				a.run.audit.Overpaid(overpaid)
			}
			return err
		})
		if err != nil {
			continue // the next round tries again
		}
	}
}

// abandonStake puts a little stake on every node and gives it to the treasury, which never collects it. Nodes that leave
// must still get their deposits.
func (a *abuser) abandonStake(ctx context.Context) {
	clung := map[int]bool{}
	for sleep(ctx, abuserPause) == nil {
		for i, p := range a.run.w.nodes {
			if clung[i] {
				continue
			}
			if _, err := a.wallet.Send(ctx, ledger.Stake{Node: p.id, Amount: ledger.FrostPerWAL}, ledger.TransferObject{Object: ledger.Result(0), To: ledger.Treasury()}); err == nil {
				clung[i] = true
				a.run.countStrangerAction(clinger)
			}
		}
	}
}

// litterAccounts sends one FROST to each of many addresses that nobody has. It must not be able to make the state grow for
// less than the price of a record.
func (a *abuser) litterAccounts(ctx context.Context) {
	for n := 0; sleep(ctx, abuserPause) == nil; n++ {
		var messages []ledger.Message
		for i := range litterSize {
			to := ledger.Address(sha256.Sum256(fmt.Append(nil, a.key.Public(), n, i)))
			messages = append(messages, ledger.Send{To: to, Amount: 1})
		}
		_, err := a.wallet.Send(ctx, messages...)
		if err == nil || isRefusedWith(err, ledger.CodeInsufficientFunds) {
			a.run.countStrangerAction(litterer)
		}
	}
}

// orderUnpaid has nodes take blobs for signed orders, and stops each time before it pays. When the
// load has ended, nothing of that may stay on the disks.
func (a *abuser) orderUnpaid(ctx context.Context) {
	for n := 0; sleep(ctx, abuserPause) == nil && a.run.w.now() < a.run.w.s.Duration; n++ {
		storing, stop := context.WithCancel(ctx)
		data := fmt.Appendf(make([]byte, unpaidSize), "%x %d", a.key.Public(), n)
		_, err := a.Store(storing, data, client.StoreOptions{Deletable: true, Paying: stop})
		stop()
		if err != nil && ctx.Err() == nil {
			a.run.countStrangerAction(squatter)
		}
	}
}
