package client

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/committee/ledgerrpc"
	"github.com/floe-storage/floe/shard"
)

const (
	// maxPlans bounds how often a Store plans. It plans again when an epoch has ended, a
	// transaction was lost, or another process has used the account.
	maxPlans = 16
	// maxOutruns is how often a registration is held back because another process has used the
	// account in between. A process that does so all the time must not stop this one.
	maxOutruns = 3
	// nonceTries and noncePause bound the wait for the ledger to show the transaction that came in
	// between.
	nonceTries = 50
	noncePause = 100 * time.Millisecond
	renewTries = 20
	renewPause = 100 * time.Millisecond // while the ledger's peer is behind the nodes
)

// errOutrun says that another transaction of the account came first. That one may store the same
// blob, so the run looks at the ledger again before it pays.
var errOutrun = errors.New("client: another process has used the account")

// storeRun is the state of storing one blob.
type storeRun struct {
	client *Client
	net    *Network
	opt    StoreOptions
	md     *shard.Metadata
	source *sharedSource
	entry  *journalEntry
	plan   *storePlan
	object ledger.Blob     // registered for the request, as far as is known
	end    committee.Epoch // the object ends when this epoch starts; 0: nothing is registered yet
	result *StoreResult    // separate from the rest, so that a caller who keeps it does not keep the slivers
	cert   committee.Certificate
	err    error // from the last group of this run

	nonce    uint64 // the next plan needs a state in which the account has reached it
	outruns  int
	settled  bool  // the outcome of entry.tx is known
	anew     bool  // the object was registered by this run
	spent    int64 // FROST by which the balance has fallen
	before   int64 // FROST that an earlier attempt has paid
	shown    bool  // StepRegister was reported
	holders  map[committee.NodeID]bool
	behind   bool   // a node was in a later epoch than net
	uploaded func() // starts the uploads that wait until the blob is certified; called once for each collectCertificate
}

func (c *Client) newRun(net *Network, opt StoreOptions) *storeRun {
	if opt.Paying == nil {
		opt.Paying = func() {}
	}
	if opt.Progress == nil {
		opt.Progress = func(Progress) {}
	}
	return &storeRun{client: c, net: net, opt: opt, entry: new(journalEntry), result: new(StoreResult), holders: map[committee.NodeID]bool{}}
}

// setMetadata sets the metadata, and what the result says because of it.
func (s *storeRun) setMetadata(md *shard.Metadata) error {
	encoded, err := s.net.Committee.Params().EncodedSize(md.Size)
	if err != nil {
		return err
	}
	s.md = md
	s.result.BlobID, s.result.Size, s.result.Encoded = md.ID(), md.Size, encoded
	return nil
}

// run makes a plan and carries it out.
func (s *storeRun) run(ctx context.Context) error {
	if err := s.planFromLedger(ctx); err != nil {
		return err
	}
	return s.carryOutPlans(ctx)
}

// carryOutPlans carries out the plan, and plans again if the ledger has changed meanwhile.
func (s *storeRun) carryOutPlans(ctx context.Context) error {
	for try := 1; ; try++ {
		err := s.carryOut(ctx)
		if err == nil {
			return nil
		}
		again, fault := s.shouldReplan(ctx, err)
		if fault != nil || !again || try == maxPlans {
			return errors.Join(err, fault)
		}
		if err := s.planFromLedger(ctx); err != nil {
			return err
		}
	}
}

// planFromLedger makes a plan from the current state of the ledger. It waits until that state
// includes everything that this run knows to have happened.
func (s *storeRun) planFromLedger(ctx context.Context) error {
	c := s.client
	q := &storeRequest{
		StoreOptions: s.opt, account: c.wallet.Address(), id: s.result.BlobID, root: s.md.Root(), size: s.md.Size,
		encoded: s.result.Encoded, registered: s.object.ID, end: s.end,
	}
	for try := 0; ; try++ {
		var plan *storePlan
		var account ledger.Account
		err := ledgerrpc.ViewAhead(ctx, c.ledger, s.keysToRead(), func(r ledger.Reader, height uint64) error {
			net, err := s.net.refreshNetwork(r, height)
			if err != nil {
				return err
			}
			if account, err = c.wallet.Learn(r, height); err != nil {
				return err
			}
			plan, err = planStore(r, net, q)
			return err
		})
		if err != nil {
			return markUnavailable(err)
		}
		lost := s.anew && plan.action == registerObject // the object that we know to be registered
		if lost && (plan.net.System.Epoch >= s.end || try == nonceTries) {
			return &ledger.Error{Code: ledger.CodeNotFound, Info: fmt.Sprintf("blob object %v is gone before it was certified", s.object.ID)}
		}
		if !lost && (account.Nonce >= s.nonce || try == nonceTries) {
			plan.balance = account.Balance
			s.plan, s.net = plan, plan.net
			c.addCommitteeAddrs(s.net)
			return s.askGuard(ctx)
		}
		if err := sleep(ctx, noncePause); err != nil {
			return err
		}
	}
}

// askGuard adds the messages of StoreOptions.Guard to a plan that certifies the blob.
func (s *storeRun) askGuard(ctx context.Context) (err error) {
	certifies := s.plan.action == registerObject || s.plan.action == certifyObject
	if certifies && s.opt.Guard != nil {
		s.plan.guard, err = s.opt.Guard(ctx)
	}
	return err
}

// keysToRead returns what planFromLedger is about to read.
func (s *storeRun) keysToRead() ledger.Wants {
	w := ledger.StatusWants(s.result.BlobID)
	w.Keys = append(w.Keys, ledger.AccountWants(s.client.wallet.Address()).Keys...)
	if s.opt.Deletable && s.net.System.TakesOrders() {
		w.Keys = append(w.Keys, ledger.DeletedKey(s.net.System.Epoch, s.result.BlobID))
	}
	if id := s.opt.Pool; !id.IsZero() {
		w.Keys = append(w.Keys, ledger.PoolKey(id))
	}
	if id := s.object.ID; !id.IsZero() {
		w.Keys = append(w.Keys, ledger.BlobKey(id))
	}
	return w
}

// carryOut carries out the plan once.
func (s *storeRun) carryOut(ctx context.Context) error {
	p := s.plan
	if p.action == registerObject && len(s.entry.tx) > 0 && !s.settled {
		if err := s.settleNoted(ctx); err != nil {
			return err
		}
	}
	if p.action == certifyObject || p.action == registerObject {
		storeGroup{s}.carryOut(ctx)
		return s.err
	}
	s.takeOver()
	defer s.updateCosts()
	s.result.AlreadyCertified = !p.resumed && p.operation != ExtendedCertified
	if p.action == changeObject {
		return s.changeCertified(ctx)
	}
	s.result.Blob = p.object
	return nil
}

// takeOver begins to carry out the plan. It records where the object comes from and what an earlier
// attempt has paid.
func (s *storeRun) takeOver() {
	p := s.plan
	if !s.shown && (p.action != keepObject && p.action != changeObject || p.operation == ExtendedCertified) {
		s.shown = true
		s.opt.Progress(Progress{Step: StepRegister})
	}
	switch {
	case !s.anew:
		s.result.Operation = p.operation
		if p.resumed || p.action == certifyObject {
			s.before = p.paidBefore(s.entry.tx)
		}
	case p.resumed && p.object.Certified != 0: // by a certificate of ours that was thought to be lost
		s.spent += p.certificationCost()
	}
}

// updateCosts sets the costs in the result. A refund for an earlier attempt's deposit reduces what
// that attempt has paid.
func (s *storeRun) updateCosts() {
	cost, before := s.spent, s.before
	if cost < 0 {
		cost, before = 0, max(0, before+cost)
	}
	s.result.Cost, s.result.PaidBefore = uint64(cost), uint64(before)
}

// settleNoted finds out what became of a registration that an earlier attempt has recorded and may
// have sent. It sends the transaction again if the network has forgotten it. If the transaction
// had no effect, the run has no object.
func (s *storeRun) settleNoted(ctx context.Context) error {
	s.settled, s.object = true, ledger.Blob{}
	p, err := s.client.wallet.Resume(s.entry.tx)
	if err != nil {
		return fmt.Errorf("register blob %v: %w", s.result.BlobID, err)
	}
	sent, err := s.awaitTx(ctx, p)
	var refusal *ledger.Error
	switch {
	case errors.Is(err, ledgerrpc.ErrLost), errors.As(err, &refusal) && (sent.Height > 0 || provesNonceFree(refusal)):
		return nil
	case err != nil:
		return fmt.Errorf("register blob %v: %w", s.result.BlobID, err)
	}
	signed, err := ledger.ParseTx(s.entry.tx)
	if err != nil {
		return err
	}
	s.object.ID = sent.Object(registrationIn(signed.Messages))
	return errOutrun
}

// provesNonceFree reports whether a refusal outside of a block is about the content of a
// transaction, such as an order that has expired. Its nonce is then still free. The account's next
// transaction takes it, so at most one of the two has an effect.
func provesNonceFree(refusal *ledger.Error) bool {
	return refusal.Code != ledger.CodeNonceUsed && refusal.Code != ledger.CodeNonceAhead && refusal.Code != ledger.CodeTxExpired
}

// whileRoom is [Client.whileRoom] in the run's network.
func (s *storeRun) whileRoom(ctx context.Context, do func(context.Context) error) error {
	return s.client.whileRoom(ctx, s.net, do)
}

// awaitTx waits until a transaction is in a block, or the nodes have no room for one.
func (s *storeRun) awaitTx(ctx context.Context, p *ledgerrpc.Pending) (sent ledgerrpc.Sent, err error) {
	err = s.whileRoom(ctx, func(ctx context.Context) (err error) {
		sent, err = p.Wait(ctx)
		return err
	})
	return sent, err
}

// changeCertified makes the planned changes to a certified object.
func (s *storeRun) changeCertified(ctx context.Context) error {
	p := s.plan
	object := p.object.ID
	var sent ledgerrpc.Sent
	err := s.whileRoom(ctx, func(ctx context.Context) error {
		pending, err := s.client.wallet.Begin(ctx, s.guardNonce(func([]byte) error { s.opt.Paying(); return nil }), p.changes.messages(ledger.Object(object))...)
		if err == nil {
			sent, err = pending.Wait(ctx)
		}
		return err
	})
	s.spent += int64(sent.Fee)
	if err != nil {
		return fmt.Errorf("change blob object %v: %w", object, err)
	}
	if err := s.payEpochs(); err != nil {
		return err
	}
	s.result.Blob, err = s.client.readObject(ctx, object)
	return err
}

// payEpochs adds what more epochs for the object have cost.
func (s *storeRun) payEpochs() error {
	p := s.plan
	if p.changes.epochs == 0 {
		return nil
	}
	cost, err := s.net.Params.StorageCost(p.object.Storage.Size, p.changes.epochs)
	s.spent, s.result.Epochs = s.spent+int64(cost), p.changes.epochs
	return err
}

// guardNonce returns a function to call before each attempt to send a transaction. It calls note.
// But if the nonce has changed since the first attempt, another transaction of the account came
// first, and it returns errOutrun instead. It does so at most maxOutruns times, and never if the
// run registers a new object in any case.
func (s *storeRun) guardNonce(note func(tx []byte) error) func(tx []byte) error {
	var first uint64
	sent := false
	return func(tx []byte) error {
		signed, err := ledger.ParseTx(tx)
		if err != nil {
			return err
		}
		if sent && signed.Nonce != first && s.outruns < maxOutruns && !s.opt.Force && !s.opt.needsOwnObject() {
			s.nonce, s.settled = signed.Nonce, true
			s.outruns++
			return errOutrun
		}
		first, sent = signed.Nonce, true
		return note(tx)
	}
}

// shouldReplan reports whether a new plan may help after an error.
func (s *storeRun) shouldReplan(ctx context.Context, err error) (bool, error) {
	switch {
	case errors.Is(err, errOutrun), errors.Is(err, ledgerrpc.ErrLost), refusedWith(err, ledger.CodeAlreadyCertified):
		return true, nil
	case refusedWith(err, ledger.CodeOrderExpired), refusedWith(err, ledger.CodeOrderUsed), refusedWith(err, ledger.CodePoolChanged):
		return true, nil
	case refusedWith(err, ledger.CodeNotFound): // the peer was behind the quorum, or the idle storage is used by now
		return s.plan.action == registerObject && (!s.object.ID.IsZero() || s.plan.operation == ReusedStorage && s.opt.Storage.IsZero()), nil
	case refusedWith(err, ledger.CodeWrongEpoch), errors.Is(err, ErrNotEnoughConfirmations):
		s.behind = s.behind || refusedWith(err, ledger.CodeWrongEpoch) // the ledger is in another one
		return s.checkNewEpoch(ctx)
	}
	return false, nil
}

// checkNewEpoch reads the network again and reports whether a new epoch has begun. If a node has
// seen one begin, checkNewEpoch waits a while for the peer that serves the ledger to see it, too.
func (s *storeRun) checkNewEpoch(ctx context.Context) (turned bool, err error) {
	for try := 0; ; try++ {
		net, err := s.client.Network(ctx)
		if err != nil {
			return false, err
		}
		if net.System.Epoch != s.net.System.Epoch {
			s.net, s.behind = net, false
			return true, nil
		}
		if !s.behind || try == renewTries {
			return false, nil
		}
		if err := sleep(ctx, renewPause); err != nil {
			return false, err
		}
	}
}

// sleep waits for a time, or until ctx ends.
func sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
