package ledger

import (
	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/shard"
)

// rules has everything that the transactions of one block are checked against. params and system are up to date
// with the last transaction that was applied.
type rules struct {
	params    Params
	system    System
	shape     shard.Params
	committee *committee.Committee
	height    uint64
	time      uint64             // of the block, in ms since 1970; 0 in a checker
	version   uint64             // version of the rules for this block
	verdicts  *certificateChecks // nil in a checker
	seats     *committeeCache
	signed    *signatureCache

	timekeeper Address // zero: nobody can end epochs early
}

func (m *Machine) readRules(r Reader, height uint64) (rules, error) {
	u := rules{height: height, seats: &m.seats, signed: &m.signed}
	var err error
	if u.params, err = ReadParams(r); err != nil {
		return u, err
	}
	if u.system, err = ReadSystem(r); err != nil {
		return u, err
	}
	u.version = u.system.Version()
	if u.timekeeper, err = ReadTimekeeper(r); err != nil {
		return u, err
	}
	if u.shape, err = shard.NewParams(int(u.params.Shards)); err != nil {
		return u, err
	}
	u.committee, err = m.committeeOf(r, &u)
	return u, err
}

// execution applies the messages of one transaction. It also does what a block does by itself, which has no
// sender.
type execution struct {
	rules
	state   *Overlay // only for this execution
	sender  Address
	hash    [32]byte
	lot     [32]byte // hash of the block, which draws reports of audits; zero while transactions are applied
	events  []Event
	results Results
	made    []committee.ObjectID // objects made so far
	order   *Order               // has the IDs of the blobs that are registered next; nil: none
	ordered uint32               // number of the next blob in the order
	guard   *GuardPool           // for the next blob of a pool that is certified; nil: none
	sent    bool                 // whether an account got FROST
	opened  []Address            // empty accounts that got FROST, since version 4
	parts   parts
}

// run checks a transaction and applies it to state. If it is refused for a reason that the sender could not
// know beforehand, it still pays its fee and uses up its nonce. Any other refusal changes nothing. work is the
// work of the block so far. If an accepted transaction changes the rules, the change holds for the next one.
func (u *rules) run(state Store, b []byte, work *uint64) TxResult {
	tx, refusal := u.parseKnownTx(b)
	if refusal != nil {
		return refusedResult(refusal)
	}
	if *work += workOf(tx.Messages); *work > MaxBlockWork {
		return refusedResult(refuse(CodeTooMuchWork, "the block's transactions take %d units of work, at most %d", *work, MaxBlockWork))
	}
	if refusal := u.chargeFee(state, &tx); refusal != nil {
		return refusedResult(refusal)
	}
	return u.applyMessages(state, &tx)
}

// parseKnownTx parses a transaction and refuses messages that the rules do not know.
func (u *rules) parseKnownTx(b []byte) (Signed, *Error) {
	tx, err := ParseTx(b)
	if err != nil {
		return tx, refuse(CodeMalformed, "%v", err)
	}
	return tx, u.requireKnownMessages(tx.Messages)
}

// chargeFee admits a transaction, takes its fee and uses up its nonce.
func (u *rules) chargeFee(state Store, tx *Signed) *Error {
	account, refusal := u.admit(state, tx)
	if refusal != nil {
		return refusal
	}
	ring, err := readRing(state, u.system.Epoch)
	if err != nil {
		return refuse(CodeMalformed, "%v", err)
	}
	if ring.Rewards, refusal = addChecked(ring.Rewards, tx.Fee); refusal != nil {
		return refusal
	}
	if u.version >= feesVersion {
		ring.Subsidized += tx.Fee // otherwise, paying too much would draw on the fund
	}
	if u.asksForAllowance(tx) {
		if refusal := u.chargeAllowance(state, tx); refusal != nil {
			return refusal
		}
	}
	account.Balance -= tx.Fee
	account.Nonce++
	state.Set(accountKey(tx.Sender()), encode(account))
	u.noteShort(state, tx.Sender(), account)
	state.Set(ringKey(u.system.Epoch), encode(ring))
	return nil
}

// applyMessages applies all messages of a transaction that has paid its fee, or none of them.
func (u *rules) applyMessages(state Store, tx *Signed) TxResult {
	x := &execution{rules: *u, state: NewOverlay(state), sender: tx.Sender(), hash: tx.hash}
	for _, m := range tx.Messages {
		before := len(x.made)
		if refusal := m.apply(x); refusal != nil {
			r := refusedResult(refusal)
			r.Fee = tx.Fee
			return r
		}
		var made committee.ObjectID
		if len(x.made) > before {
			made = x.made[before]
		}
		x.results = append(x.results, made)
	}
	refusal := x.depositParts()
	if refusal == nil {
		refusal = x.depositAccounts()
	}
	if refusal != nil {
		r := refusedResult(refusal)
		r.Fee = tx.Fee
		return r
	}
	x.state.Flush(state)
	*u = x.rules
	data, _ := x.results.AppendBinary(nil)
	return TxResult{Data: data, Events: x.events, Fee: tx.Fee}
}

// admit checks everything in a transaction except its messages, and returns the sender's account.
func (u *rules) admit(r Reader, tx *Signed) (Account, *Error) {
	var none Account
	if refusal := u.checkTerms(tx); refusal != nil {
		return none, refusal
	}
	account, err := ReadAccount(r, tx.Sender())
	if err != nil {
		return none, refuse(CodeMalformed, "%v", err)
	}
	switch {
	case tx.Nonce < account.Nonce:
		return none, refuse(CodeNonceUsed, "nonce %d was used, the next is %d", tx.Nonce, account.Nonce)
	case tx.Nonce > account.Nonce:
		return none, refuse(CodeNonceAhead, "nonce %d, the next is %d", tx.Nonce, account.Nonce)
	case account.Balance < tx.Fee:
		return none, refuseUnpayable(tx.Sender(), account.Balance, tx.Fee)
	case !u.signed.verifySender(tx):
		return none, refuse(CodeBadSignature, "the signature is not by the sender's key")
	}
	return account, nil
}

// checkTerms checks the parts of a transaction that do not depend on an account: chain, expiry and fee.
func (u *rules) checkTerms(tx *Signed) *Error {
	if tx.ChainID != u.params.ChainID {
		return refuse(CodeWrongChain, "transaction for chain %q, this is %q", tx.ChainID, u.params.ChainID)
	}
	if tx.Expiry < u.height {
		return refuse(CodeTxExpired, "valid until height %d, this is %d", tx.Expiry, u.height)
	}
	if tx.Expiry-u.height > MaxTxLifetime {
		return refuse(CodeTxExpired, "valid until height %d, at most %d after the present %d", tx.Expiry, MaxTxLifetime, u.height)
	}
	if least := u.leastFee(tx); tx.Fee < least && !u.asksForAllowance(tx) {
		return refuse(CodeFeeTooLow, "fee of %d FROST, %d are needed", tx.Fee, least)
	}
	return nil
}

func (u *rules) leastFee(tx *Signed) uint64 {
	return u.params.feeFor(len(tx.body)+len(tx.Key)+len(tx.Signature), workOf(tx.Messages))
}

func refusedResult(err *Error) TxResult { return TxResult{Code: uint32(err.Code), Info: err.Info} }

func refuseUnpayable(a Address, has, needs uint64) *Error {
	return refuse(CodeInsufficientFunds, "account %v has %d FROST, %d are needed", a, has, needs)
}

func (x *execution) newObject() committee.ObjectID {
	id := ObjectIDOf(x.hash, uint32(len(x.made)))
	x.made = append(x.made, id)
	return id
}

func (x *execution) emit(e typedEvent) { x.events = append(x.events, toEvent(e)) }

// setSystem writes the running state. It holds for this transaction and later ones.
func (x *execution) setSystem(s System) {
	x.system = s
	x.state.Set([]byte{keySystem}, encode(s))
}

// setParams writes the parameters. They hold for this transaction and later ones.
func (x *execution) setParams(p Params) {
	x.params = p
	writeParams(x.state, p)
}

// chargeSender takes FROST from the sender. The caller decides where they go.
func (x *execution) chargeSender(amount uint64) *Error {
	a, err := ReadAccount(x.state, x.sender)
	if err != nil {
		return refuse(CodeMalformed, "%v", err)
	}
	if a.Balance < amount {
		return refuseUnpayable(x.sender, a.Balance, amount)
	}
	a.Balance -= amount
	x.state.Set(accountKey(x.sender), encode(a))
	x.noteShort(x.state, x.sender, a)
	return nil
}

func (x *execution) creditAccount(to Address, amount uint64) *Error {
	a, err := ReadAccount(x.state, to)
	if err != nil {
		return refuse(CodeMalformed, "%v", err)
	}
	sum, refusal := addChecked(a.Balance, amount)
	if refusal != nil {
		return refusal
	}
	if x.version >= remainderVersion && a.Balance == 0 && sum > 0 {
		x.noteShort(x.state, to, Account{Balance: sum, Nonce: a.Nonce})
	}
	a.Balance = sum
	x.state.Set(accountKey(to), encode(a))
	return nil
}

// resolveRef returns the ID of the object that a reference names.
func (x *execution) resolveRef(r Ref) (committee.ObjectID, *Error) {
	if !r.Result {
		return r.ID, nil
	}
	if int(r.From) >= len(x.results) || x.results[r.From].IsZero() {
		return committee.ObjectID{}, refuse(CodeNotFound, "message %d made no object", r.From)
	}
	return x.results[r.From], nil
}

func (x *execution) ringEntryOf(e committee.Epoch) (ringEntry, *Error) {
	r, err := readRing(x.state, e)
	if err != nil {
		return r, refuse(CodeMalformed, "%v", err)
	}
	return r, nil
}

func (x *execution) setRing(e committee.Epoch, r ringEntry) { x.state.Set(ringKey(e), encode(r)) }

func readRing(r Reader, e committee.Epoch) (ringEntry, error) {
	if r.Get(ringKey(e)) == nil {
		return ringEntry{}, nil
	}
	return readRecord[ringEntry](r, ringKey(e), "ring entry")
}
