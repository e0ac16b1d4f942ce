package client

import (
	"fmt"
	"slices"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
)

// storePrice is what a plan takes from the account and gives back, in FROST.
type storePrice struct {
	fee     uint64 // of all transactions
	price   uint64 // of storage and writing
	deposit uint64 // of a new registration
	refund  uint64 // of the deposit of the object, when it is certified
}

// total returns by how much the balance falls. It is negative if the refund of an earlier attempt's
// deposit is more than the costs.
func (c storePrice) total() int64 { // all FROST there can be are below 2^63
	return int64(c.fee + c.price + c.deposit - c.refund)
}

// priceOf returns what a plan costs if nodes with the weight signed sign the certificate.
func (p *storePlan) priceOf(signed committee.Weight) (c storePrice, err error) {
	params, size := p.net.Params, p.object.Storage.Size
	add := func(amount uint64, fault error) {
		if c.price += amount; err == nil {
			err = fault
		}
	}
	deposit := p.object.Deposit
	if p.action == registerObject {
		c.fee = p.registrationFee()
		add(params.WriteCost(p.request.encoded))
		if p.operation == RegisteredFromScratch {
			add(params.StorageCost(size, p.epochsToBuy()))
		}
		if deposit, err = params.Deposit(p.request.encoded); err != nil {
			return c, err
		}
		c.deposit = deposit
	}
	if p.changes.epochs > 0 {
		add(params.StorageCost(size, p.changes.epochs))
	}
	switch p.action {
	case keepObject:
	case changeObject:
		c.fee += p.feeOf(p.changes.messages(ledger.Ref{}))
	case certifyObject, registerObject:
		if !p.isOrdered() {
			c.fee += p.feeOf(p.certificationMessages(ledger.Ref{}, p.blankCertificate()))
		}
		c.refund = params.Refund(deposit, signed)
	}
	return c, err
}

// registrationFee returns the fee of the transaction that registers the blob. If nodes take the blob
// before, this transaction certifies it, too.
func (p *storePlan) registrationFee() uint64 {
	if !p.isOrdered() {
		return p.feeOf(p.register)
	}
	messages := append([]ledger.Message{ledger.FulfillOrder{}}, p.register...)
	return p.feeOf(append(messages, p.certificationMessages(ledger.Result(0), p.blankCertificate())...))
}

// feeOf returns the fee of a transaction.
func (p *storePlan) feeOf(messages []ledger.Message) uint64 {
	return p.net.Params.Fee(ledger.Tx{ChainID: p.net.Params.ChainID, Messages: messages})
}

// certificationMessages returns the messages that certify the object and make the changes.
func (p *storePlan) certificationMessages(object ledger.Ref, cert committee.Certificate) []ledger.Message {
	return slices.Concat(p.guard, []ledger.Message{ledger.CertifyBlob{Blob: object, Certificate: cert}}, p.changes.messages(object))
}

// blankCertificate returns a certificate of the size that the object's certificate will have.
func (p *storePlan) blankCertificate() committee.Certificate {
	message := committee.Confirmation{
		Epoch: p.net.System.Epoch, Blob: p.request.id, Persistence: committee.Persistence{Deletable: p.object.Deletable},
	}.Message()
	return committee.Certificate{Signers: make([]byte, (len(p.net.Committee.Members())+7)/8), Message: message}
}

// leastQuorum returns the least weight that a quorum of the committee can have. The client sends a
// certificate as soon as it has a quorum.
func leastQuorum(c *committee.Committee) committee.Weight {
	n := c.Shards()
	reached := make([]bool, n+1) // sums of the weights of some nodes
	reached[0] = true
	for _, m := range c.Members() {
		weight := int(m.Weight())
		for sum := n; sum >= weight; sum-- {
			reached[sum] = reached[sum] || reached[sum-weight]
		}
	}
	for sum, ok := range reached {
		if ok && committee.Quorum(committee.Weight(sum), n) {
			return committee.Weight(sum)
		}
	}
	return committee.Weight(n)
}

// checkBalance refuses a new registration if the account cannot pay for all of it, before anything
// is paid. The deposit counts in full, because it comes back only after the last fee is paid.
func (p *storePlan) checkBalance() error {
	if c, err := p.priceOf(0); err != nil || p.action != registerObject || p.balance >= uint64(c.total()) {
		return err
	}
	return p.insufficientFunds()
}

// insufficientFunds returns the error for a plan that costs more than the account has.
func (p *storePlan) insufficientFunds() error {
	c, err := p.priceOf(0)
	if err != nil {
		return err
	}
	return &ledger.Error{
		Code: ledger.CodeInsufficientFunds,
		Info: fmt.Sprintf("account %v has %d FROST, and this takes %d FROST with all fees and the deposit", p.request.account, p.balance, c.total()),
	}
}

// certificationCost returns by how much the balance fell when the object was certified.
func (p *storePlan) certificationCost() int64 {
	deposit, _ := p.net.Params.Deposit(p.request.encoded) // the blob was registered
	return int64(p.feeOf(p.certificationMessages(ledger.Ref{}, p.blankCertificate()))) - int64(p.net.Params.Refund(deposit, p.signed))
}

// paidBefore returns what an earlier attempt has paid for the object, at current prices. tx is the
// transaction that it recorded, or nil.
func (p *storePlan) paidBefore(tx []byte) int64 {
	b := p.object
	fresh := &storePlan{request: p.request, net: p.net, end: b.Storage.End}
	fresh.registerIn(ledger.Storage{}, ledger.Pool{ID: b.Pool})
	certified := false // by the transaction that registered it
	fee, bought := fresh.feeOf(fresh.register), b.Pool.IsZero() && b.Storage.Start == b.Registered
	if signed, err := ledger.ParseTx(tx); err == nil && registeredBy(tx, signed) == b.ID {
		fee = signed.Fee
		bought = slices.ContainsFunc(signed.Messages, func(m ledger.Message) bool { _, ok := m.(ledger.ReserveStorage); return ok })
		certified = slices.ContainsFunc(signed.Messages, func(m ledger.Message) bool { _, ok := m.(ledger.CertifyBlob); return ok })
	}
	cost := int64(fee)
	if writing, err := p.net.Params.WriteCost(p.request.encoded); err == nil {
		cost += int64(writing)
	}
	if bought {
		if storage, err := p.net.Params.StorageCost(b.Storage.Size, uint32(b.Storage.End-b.Storage.Start)); err == nil {
			cost += int64(storage)
		}
	}
	if b.Certified == 0 {
		return cost + int64(b.Deposit)
	}
	deposit, _ := p.net.Params.Deposit(p.request.encoded)
	if certified {
		return cost + int64(deposit) - int64(p.net.Params.Refund(deposit, p.signed))
	}
	return cost + int64(deposit) + p.certificationCost()
}

// registeredBy returns the ID of the blob object that a transaction makes. The transaction must
// register a single blob.
func registeredBy(tx []byte, signed ledger.Signed) committee.ObjectID {
	at := registrationIn(signed.Messages)
	for _, m := range signed.Messages[:at] {
		if m, ok := m.(ledger.FulfillOrder); ok {
			return m.Order.Object(signed.Sender(), m.First)
		}
	}
	return ledger.ObjectIDOf(ledger.TxHash(tx), countObjects(signed.Messages[:at]))
}

// registrationIn returns the index of the message that registers a blob.
func registrationIn(messages []ledger.Message) int {
	return max(0, slices.IndexFunc(messages, func(m ledger.Message) bool {
		switch m.(type) {
		case ledger.RegisterBlob, ledger.RegisterPooledBlob:
			return true
		}
		return false
	}))
}
