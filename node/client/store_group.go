package client

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/committee/ledgerrpc"
	"github.com/floe-storage/floe/p2p/tracing"
)

// errAlone says that a blob did not fit into the transaction of its group.
var errAlone = errors.New("client: the blob is certified by itself")

// storeGroup is a number of planned blobs that share their transactions; often only one. Its
// methods set the err of each blob.
type storeGroup []*storeRun

// txOutcome is the outcome of a transaction.
type txOutcome struct {
	sent ledgerrpc.Sent
	err  error
}

// carryOut carries out the plans of the group. All of them register or certify.
func (g storeGroup) carryOut(ctx context.Context) {
	fresh := 0
	for _, s := range g {
		s.takeOver()
		if s.err = nil; s.plan.action == registerObject {
			fresh++
		}
	}
	if fresh == 0 {
		g.certifyBlobs(ctx)
		return
	}
	g.registerBlobs(ctx, fresh)
}

// registerBlobs registers the blobs whose plans say so, in one transaction, and has all blobs of
// the group certified. It uploads the blobs while it waits for a header that proves the
// registration. Nodes confirm only blobs that they see registered, so a quorum of confirmations is
// proof enough.
func (g storeGroup) registerBlobs(ctx context.Context, fresh int) {
	if err := g.checkBeforePaying(ctx); err != nil {
		g.failRegistration(err)
		return
	}
	if g.canOrder() && g.storeByOrder(ctx) {
		return
	}
	messages, made := g.registrationMessages(nil)
	note, ended := g.registrationHooks()
	began := time.Now()
	var p *ledgerrpc.Pending
	err := g[0].whileRoom(ctx, func(ctx context.Context) (err error) {
		p, err = g[0].client.wallet.Begin(ctx, g[0].guardNonce(note), messages...)
		return err
	})
	if err != nil {
		ended(err)
		g.failRegistration(err)
		return
	}
	for i, s := range g {
		if made[i] >= 0 {
			s.expectObject(p.Object(countObjects(messages[:made[i]])))
			s.result.Times.Register += time.Since(began)
		}
	}
	uploading, stop := context.WithCancel(ctx)
	defer stop()
	proven := make(chan txOutcome, 1)
	go func() { // ends with the transaction's fate or with ctx
		ctx, span := tracing.Start(ctx, string(StepRegister))
		sent, err := g[0].awaitTx(ctx, p)
		span.End(err)
		if err != nil {
			stop() // nobody will confirm
		}
		proven <- txOutcome{sent, err}
	}()
	g.certifyBlobs(uploading)
	a := <-proven
	ended(a.err)
	fees := divideEvenly(a.sent.Fee, fresh)
	for i, s := range g {
		if made[i] >= 0 {
			s.settleRegistration(a, made[i], fees())
		}
	}
	if a.err == nil { // the peer that took the certificates may have been behind the quorum
		g.filterByError(func(err error) bool { return refusedWith(err, ledger.CodeNotFound) }).sendCertificates(ctx)
	}
}

// checkBeforePaying returns an error if the blobs cannot be stored, before anything is paid.
func (g storeGroup) checkBeforePaying(ctx context.Context) error {
	if err := g[0].client.checkRoom(ctx, g[0].net); err != nil {
		return err
	}
	if len(g) > 1 { // the account may still be able to pay for some of them
		return nil
	}
	return g[0].plan.checkBalance()
}

// failRegistration sets the error of each blob after a failed registration.
func (g storeGroup) failRegistration(err error) {
	for _, s := range g {
		if refusedWith(err, ledger.CodeInsufficientFunds) && len(g) == 1 {
			err = s.plan.insufficientFunds() // the ledger's error names only a part of the price
		}
		s.err = fmt.Errorf("register blob %v: %w", s.result.BlobID, markUnavailable(err))
	}
}

// wasOutrun reports whether another process has used the account before the group could register
// anything. The caller must then plan again.
func (g storeGroup) wasOutrun() bool {
	if len(g) < 2 || !errors.Is(g[0].err, errOutrun) {
		return false
	}
	for _, s := range g[1:] {
		s.nonce, s.outruns = g[0].nonce, g[0].outruns
	}
	return true
}

// registrationMessages returns the messages that register blobs of the group. made has, for each
// blob, the index of the message that makes its object, or -1 if the object exists. order is nil if
// the blobs were not ordered.
func (g storeGroup) registrationMessages(order *blobOrder) (messages []ledger.Message, made []int) {
	messages = slices.Clone(g[0].opt.Before)
	for _, s := range g {
		if s.plan.action != registerObject {
			made = append(made, -1)
			continue
		}
		if order != nil {
			messages = append(messages, order.messagesBefore(s)...)
		}
		base := uint16(len(messages))
		for _, m := range s.plan.register {
			if r, ok := m.(ledger.RegisterBlob); ok && r.Storage.Result {
				r.Storage.From += base
				m = r
			}
			messages = append(messages, m)
		}
		made = append(made, len(messages)-1)
	}
	return messages, made
}

// countObjects returns how many objects the messages before a registration make. Only growing a pool makes none.
func countObjects(messages []ledger.Message) (n uint32) {
	for _, m := range messages {
		if _, ok := m.(ledger.GrowPool); !ok {
			n++
		}
	}
	return n
}

// registrationHooks returns two functions for the group's registration. note records the
// transaction before it is sent; ended takes its outcome.
func (g storeGroup) registrationHooks() (note func(tx []byte) error, ended func(error)) {
	e := g[0].entry
	ended = func(err error) { // the next plan need not ask what became of a refused transaction
		g[0].settled = g[0].settled || isFinalError(err)
	}
	if len(g) > 1 {
		e = g[0].client.journal.newBatchEntry()
		ended = func(err error) {
			if err == nil || isFinalError(err) {
				_ = e.finish(nil) // an entry that stays is resumed later, which costs nothing
			}
		}
	}
	return func(tx []byte) error {
		if err := e.recordTx(tx); err != nil {
			return err
		}
		for _, s := range g {
			if s.plan.action == registerObject {
				s.opt.Paying()
			}
		}
		return nil
	}, ended
}

// expectObject sets the object that the registration will make.
func (s *storeRun) expectObject(object committee.ObjectID) {
	s.object = s.plan.object
	s.object.ID = object
	s.object.Deposit, _ = s.net.Params.Deposit(s.result.Encoded) // the plan's price has the same
	s.end, s.anew = s.plan.end, true
}

// settleRegistration records the outcome of the registration and adds its costs. at is the index of
// the message that makes the object.
func (s *storeRun) settleRegistration(a txOutcome, at int, fee uint64) {
	if a.err == nil && a.sent.Object(at) != s.object.ID {
		a.err = fmt.Errorf("object %v was made, want %v", a.sent.Object(at), s.object.ID)
	}
	s.settled = a.err == nil || isFinalError(a.err)
	s.spent += int64(fee)
	if a.err != nil {
		s.err = fmt.Errorf("register blob %v: %w", s.result.BlobID, markUnavailable(a.err))
		if s.settled { // there is no such object
			s.object, s.end, s.anew = ledger.Blob{}, 0, false
		}
		return
	}
	c, err := s.plan.priceOf(0)
	if s.err == nil {
		s.err = err
	}
	s.spent += int64(c.price + c.deposit)
	if s.plan.operation == RegisteredFromScratch {
		s.result.Epochs = s.plan.epochsToBuy()
	}
	s.updateCosts()
}

// collectCertificates uploads all blobs at once and collects a certificate for each.
func (g storeGroup) collectCertificates(ctx context.Context) {
	together := g.newJointUploads()
	atOnce(g, func(i int) {
		s := g[i]
		if s.cert, s.err = s.uploadAndConfirm(ctx, together); s.err == nil && len(g) > 1 {
			s.uploaded() // others may be waiting for memory
		}
	})
}

// certifyBlobs collects the confirmations of all blobs at once. It then certifies as many blobs as
// fit into one transaction.
func (g storeGroup) certifyBlobs(ctx context.Context) {
	g.collectCertificates(ctx)
	confirmed := g.filterByError(func(err error) bool { return err == nil })
	if len(g) == 1 && len(confirmed) == 1 {
		defer g[0].uploaded()
	}
	confirmed.sendCertificates(ctx)
}

// filterByError returns the blobs for whose error ok returns true.
func (g storeGroup) filterByError(ok func(err error) bool) (some storeGroup) {
	for _, s := range g {
		if ok(s.err) {
			some = append(some, s)
		}
	}
	return some
}

// sendCertificates certifies the blobs and adds the costs.
func (g storeGroup) sendCertificates(ctx context.Context) {
	var messages []ledger.Message
	var in storeGroup
	for _, s := range g {
		more := s.plan.certificationMessages(ledger.Object(s.object.ID), s.cert)
		if len(messages)+len(more) > ledger.MaxMessages {
			s.err = errAlone
			continue
		}
		messages, in = append(messages, more...), append(in, s)
	}
	if len(in) == 0 {
		return
	}
	began := time.Now()
	for _, s := range in {
		s.opt.Progress(Progress{Step: StepCertify})
		s.opt.Paying()
	}
	var sent ledgerrpc.Sent
	var blobs []ledger.Blob
	err := tracing.Do(ctx, string(StepCertify), func(ctx context.Context) error {
		return in[0].whileRoom(ctx, func(ctx context.Context) (err error) {
			if sent, err = in[0].client.wallet.Send(ctx, messages...); err == nil {
				blobs, err = in.readCertified(ctx, sent)
			}
			return err
		})
	})
	fees := divideEvenly(sent.Fee, len(in))
	for i, s := range in {
		s.spent += int64(fees())
		s.result.Times.Certify += time.Since(began)
		if err != nil {
			s.err = fmt.Errorf("certify blob %v: %w", s.result.BlobID, markUnavailable(err))
			continue
		}
		s.settleCertification(blobs[i])
	}
}

// readCertified reads the objects that a transaction has certified. Another process may have deleted
// one since. It was stored all the same, so the result has it as the transaction left it.
func (g storeGroup) readCertified(ctx context.Context, sent ledgerrpc.Sent) (blobs []ledger.Blob, err error) {
	ids := make([]committee.ObjectID, len(g))
	for i, s := range g {
		ids[i] = s.object.ID
	}
	err = ledgerrpc.ViewAhead(ctx, g[0].client.ledger, ledger.BlobWants(ids...), func(r ledger.Reader, height uint64) error {
		blobs = nil
		for _, s := range g {
			b, err := ledger.ReadBlob(r, s.object.ID)
			if refusedWith(err, ledger.CodeNotFound) && height >= sent.Height {
				b, err = s.certifiedAt(sent.Height), nil
			}
			if err != nil {
				return fmt.Errorf("blob object %v: %w", s.object.ID, err)
			}
			blobs = append(blobs, b)
		}
		return nil
	})
	return blobs, markUnavailable(err)
}

// certifiedAt returns the object as the plan has left it at a height.
func (s *storeRun) certifiedAt(height uint64) ledger.Blob {
	b := s.object
	b.Owner, b.Certified, b.Point.Height, b.Deposit = s.client.wallet.Address(), s.net.System.Epoch, height, 0
	if pairs, err := ledger.ChangeAttributes(nil, ledger.SetAttributes{Set: s.plan.changes.attributes}); err == nil {
		b.Attributes = ledger.AttributesHash(pairs)
	}
	return b
}

// settleCertification records a certified object and adds what its certification has cost.
func (s *storeRun) settleCertification(b ledger.Blob) {
	s.result.Blob = b
	s.spent -= int64(s.net.Params.Refund(s.object.Deposit, s.net.Committee.WeightOf(s.cert.Signers)))
	s.err = s.payEpochs()
	s.updateCosts()
}

// uploadAndConfirm uploads a blob and collects a certificate for its object.
func (s *storeRun) uploadAndConfirm(ctx context.Context, together *jointUploads) (committee.Certificate, error) {
	if s.plan.action == certifyObject {
		s.object, s.end = s.plan.object, s.plan.end
	}
	s.opt.Progress(Progress{Step: StepUpload})
	began := time.Now()
	cert, err := s.collectCertificate(ctx, together)
	s.result.Times.Upload += time.Since(began)
	return cert, err
}

// atOnce calls do for each run, concurrently, and waits for all calls.
func atOnce(runs []*storeRun, do func(i int)) {
	var working sync.WaitGroup
	for i := range runs {
		working.Go(func() { do(i) }) // ends with the context of the caller
	}
	working.Wait()
}

// divideEvenly returns a function that returns the amount in n parts, one at each call. The parts
// differ by at most 1.
func divideEvenly(amount uint64, n int) func() uint64 {
	return func() uint64 {
		part := amount / uint64(n)
		amount, n = amount-part, n-1
		return part
	}
}
