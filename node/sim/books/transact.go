package books

import (
	"slices"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
)

// txExecution is a transaction while its messages are carried out.
type txExecution struct {
	*Books
	sender ledger.Address
	hash   [32]byte
	made   uint32                        // how many objects it has created
	order  *ledger.Order                 // has the IDs of the blobs that are registered next; nil: none
	placed uint32                        // number of the next blob in the order
	named  map[uint32]committee.ObjectID // IDs of the objects that an order has named, by their number
	result []committee.ObjectID          // of each message: the first object that it created
	sent   bool                          // it has sent FROST to an account
	opened []ledger.Address              // accounts that had nothing, and got FROST
	parts  parts
	events []ledger.Event // that the ledger reports for it
	blind  bool           // it has a message that the books do not check
}

// unjudged are refusals whose reasons the books cannot check.
var unjudged = []ledger.Code{
	ledger.CodeBadBlobID, ledger.CodeBadEncoding, ledger.CodeBadCertificate, ledger.CodeNoQuorum, ledger.CodeWrongEpoch, ledger.CodeBadPersistence,
	ledger.CodeOverflow, ledger.CodeBadText, ledger.CodeBadRate, ledger.CodeBadPossession, ledger.CodeBadAttribute, ledger.CodeNoAttribute,
	ledger.CodeKeyTaken, ledger.CodeNotMember, ledger.CodeReported, ledger.CodeBadShards, ledger.CodeBadVote, ledger.CodeBadTranscript,
	ledger.CodePoolChanged,
}

// executeTx carries out a transaction and compares the outcome with the ledger's result.
func (b *Books) executeTx(tx []byte, r ledger.TxResult) {
	s, err := ledger.ParseTx(tx)
	code := ledger.Code(r.Code)
	if err != nil {
		if code == ledger.CodeOK {
			b.addFault("what is no transaction was accepted: %v", err)
		}
		return
	}
	x := &txExecution{Books: b, sender: s.Sender(), hash: ledger.TxHash(tx), events: r.Events}
	a := b.accounts.get(x.sender)
	if !hasPaidFee(s, r) {
		switch {
		case code == ledger.CodeInsufficientFunds && a.balance >= s.Fee:
			b.addFault("%v has %d FROST and cannot pay a fee of %d", x.sender, a.balance, s.Fee)
		case (code == ledger.CodeNonceUsed || code == ledger.CodeNonceAhead) && a.nonce == s.Nonce:
			b.addFault("%v may not use its nonce %d", x.sender, s.Nonce)
		}
		return
	}
	if a.nonce != s.Nonce || a.balance < s.Fee || r.Fee != s.Fee {
		b.addFault("%v paid %d FROST for transaction %d with a fee of %d; it had %d, and the next one is %d", x.sender, r.Fee, s.Nonce, s.Fee, a.balance, a.nonce)
		return
	}
	if s.Fee < b.params.Fee(s.Tx) && !b.mayGoFree(s) {
		b.addFault("%v paid only %d FROST for %T", x.sender, s.Fee, s.Messages[0])
	}
	b.accounts.set(x.sender, accountRecord{a.balance - s.Fee, a.nonce + 1})
	b.noteReview(x.sender)
	if b.version >= 2 {
		b.addSettledRevenue(b.epoch, s.Fee)
	} else {
		b.addRevenue(s.Fee)
	}
	for _, t := range b.tables() {
		t.keep()
	}
	x.applyMessages(s.Messages, r)
}

// mayGoFree reports whether a transaction needs no fee: since version 8, the duties that a node's account sends. The books
// do not count how many there are.
func (b *Books) mayGoFree(s ledger.Signed) bool {
	ownsNode := false
	for _, n := range b.nodes.rows {
		ownsNode = ownsNode || n.account == s.Sender()
	}
	return b.version >= 8 && s.Fee == 0 && ownsNode && ledger.AreDuties(s.Messages)
}

// hasPaidFee reports whether a transaction has paid its fee, even if its messages were refused.
func hasPaidFee(s ledger.Signed, r ledger.TxResult) bool {
	before := []ledger.Code{
		ledger.CodeMalformed, ledger.CodeWrongChain, ledger.CodeBadSignature, ledger.CodeNonceUsed, ledger.CodeNonceAhead, ledger.CodeTxExpired,
		ledger.CodeFeeTooLow, ledger.CodeTooMuchWork,
	}
	return r.Fee > 0 || s.Fee == 0 && !slices.Contains(before, ledger.Code(r.Code))
}

// applyMessages carries out all messages or none of them.
func (x *txExecution) applyMessages(messages []ledger.Message, r ledger.TxResult) {
	before := x.ledgerTotals
	refusal, at := ledger.CodeOK, 0
	for at = range messages {
		made := x.made
		if refusal = x.applyMessage(messages[at]); refusal != ledger.CodeOK {
			break
		}
		var first committee.ObjectID
		if x.made > made {
			first = x.objectID(made)
		}
		x.result = append(x.result, first)
	}
	if refusal == ledger.CodeOK {
		if refusal = x.depositParts(); refusal == ledger.CodeOK {
			refusal = x.depositAccounts()
		}
	}
	accepted := ledger.Code(r.Code) == ledger.CodeOK
	switch {
	case accepted && refusal != ledger.CodeOK:
		x.addFault("%v was let do what it may not, by code %d: %T%+v", x.sender, refusal, messages[at], messages[at])
	case !accepted && refusal == ledger.CodeOK && !x.blind && !slices.Contains(unjudged, ledger.Code(r.Code)):
		x.addFault("%v may do what was refused with code %d, %s: %T%+v", x.sender, r.Code, r.Info, messages[at], messages[at])
	}
	if !accepted {
		x.ledgerTotals = before
		for _, t := range x.tables() {
			t.undo()
		}
		return
	}
	for _, ev := range r.Events {
		x.applyVoteEvent(ev)
	}
	for _, t := range x.tables() {
		t.keep()
	}
}

// objectID returns the ID of the nth object that the transaction creates.
func (x *txExecution) objectID(n uint32) committee.ObjectID {
	if id, ok := x.named[n]; ok {
		return id
	}
	return ledger.ObjectIDOf(x.hash, n)
}

// nextBlobID returns the ID of the next blob object that the transaction creates.
func (x *txExecution) nextBlobID() committee.ObjectID {
	if x.order != nil {
		if x.named == nil {
			x.named = map[uint32]committee.ObjectID{}
		}
		x.named[x.made] = x.order.Object(x.sender, x.placed)
		x.placed++
	}
	x.made++
	return x.objectID(x.made - 1)
}

// nextObjectID returns the ID of the next object that the transaction creates, if it is no blob.
func (x *txExecution) nextObjectID() committee.ObjectID {
	x.made++
	return ledger.ObjectIDOf(x.hash, x.made-1)
}

// resolveRef returns the object that a message refers to. It is zero if that is the result of a message without
// one.
func (x *txExecution) resolveRef(r ledger.Ref) committee.ObjectID {
	switch {
	case !r.Result:
		return r.ID
	case int(r.From) < len(x.result):
		return x.result[r.From]
	}
	return committee.ObjectID{}
}

// chargeSender takes FROST from the sender.
func (x *txExecution) chargeSender(amount uint64) ledger.Code {
	a := x.accounts.get(x.sender)
	if a.balance < amount {
		return ledger.CodeInsufficientFunds
	}
	a.balance -= amount
	x.accounts.set(x.sender, a)
	x.noteReview(x.sender)
	return ledger.CodeOK
}

// firstRefusal returns the first code that is a refusal, or CodeOK.
func firstRefusal(codes ...ledger.Code) ledger.Code {
	for _, c := range codes {
		if c != ledger.CodeOK {
			return c
		}
	}
	return ledger.CodeOK
}

// refuseUnless returns c, or CodeOK if ok is true.
func refuseUnless(ok bool, c ledger.Code) ledger.Code {
	if ok {
		return ledger.CodeOK
	}
	return c
}
