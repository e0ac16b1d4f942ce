package ledger

import (
	"github.com/floe-storage/floe/access/policy"
	"github.com/floe-storage/floe/committee"
)

// SetOffer sells access to the files of one of the sender's policies: whoever pays the price with [BuyAccess] comes into
// a list. The rule must let everybody in the list read, for example "list 1". A price of 0 ends the offer; what was sold
// stays. The sender pays a deposit for the record of the offer.
type SetOffer struct {
	Policy Ref
	List   uint16
	Price  uint64 // FROST; 0, or at least what the records of a buyer cost
	Period uint64 // ms that the price pays for; 0: for ever
	About  string // what is for sale, in at most 280 bytes
}

func (SetOffer) kind() byte { return kindSetOffer }

func (SetOffer) sinceVersion() uint64 { return marketVersion }

func (SetOffer) work() uint64 { return workPlain }

func (m *SetOffer) listFields(c *codec) {
	m.Policy.listFields(c)
	c.u16(&m.List)
	c.u64(&m.Price)
	c.u64(&m.Period)
	c.text(&m.About, maxAbout)
}

func (m SetOffer) apply(x *execution) *Error {
	p, refusal := x.ownedPolicy(m.Policy)
	if refusal != nil {
		return refusal
	}
	if least := x.params.LeastAccessPrice(); m.Price > 0 && m.Price < least {
		return refuse(CodeBadOffer, "a price of %d FROST, at least %d, because the records of a buyer cost that much", m.Price, least)
	}
	if refusal := requireSellable(p, m.List); m.Price > 0 && refusal != nil {
		return refusal
	}
	o, err := ReadOffer(x.state, p.ID, m.List)
	if err != nil && m.Price == 0 {
		return refuse(CodeNotFound, "list %d of policy %v is not for sale", m.List, p.ID)
	}
	bytes := len(m.About) - min(len(o.About), len(m.About))
	if err != nil {
		bytes += offerBytes
	}
	if refusal := x.depositRecords(&p, uint64(bytes)); refusal != nil { //nolint:gosec // positive
		return refusal
	}
	o.Price, o.Period, o.About = m.Price, m.Period, m.About
	x.state.Set(offerKey(p.ID, m.List), encode(o))
	x.emit(OfferChanged{Policy: p.ID, Seller: x.sender, List: m.List, Price: o.Price, Period: o.Period})
	return nil
}

// LeastAccessPrice returns the lowest price in FROST for which a list of a policy can be for sale. The price pays the
// deposit for the records of the buyer.
func (p Params) LeastAccessPrice() uint64 {
	return statePrice * p.FeePerByte * (memberBytes + accessBytes + purchaseBytes)
}

// requireSellable refuses to sell access to a list that does not let everybody in it read.
func requireSellable(p Policy, list uint16) *Error {
	rule, err := policy.Parse(p.Rule)
	if err != nil {
		return refuseDamaged(err)
	}
	if !rule.AllowsAllIn(policy.List(list)) && !rule.AllowsAllIn(policy.Subscription(list)) {
		return refuse(CodeBadOffer, "the rule of policy %v does not let everybody in list %d read", p.ID, list)
	}
	return nil
}

// depositRecords has the sender pay the deposit for new records of a policy, and writes the policy.
func (x *execution) depositRecords(p *Policy, bytes uint64) *Error {
	amount := statePrice * x.params.FeePerByte * bytes
	if err := x.chargeSender(amount); err != nil {
		return err
	}
	p.Deposit += amount
	x.state.Set(PolicyKey(p.ID), encode(*p))
	return nil
}

// BuyAccess pays for access to the files of a policy. The sender is in the list from this block on, for ever or for the
// periods that it pays. If it has access already, the new periods follow. The admin of the policy gets the price, less
// the deposit for new records, and cannot take the access back before it ends. The offer must have the same period as
// the message, and cost no more than MaxPrice. Since version 8 of the rules, the policy's rule must let everybody in the
// list read; see also [RequireRule].
type BuyAccess struct {
	Policy   committee.ObjectID
	List     uint16
	Periods  uint32 // 1 if the access does not end
	Period   uint64 // ms; 0: for ever
	MaxPrice uint64 // FROST, for all periods together
}

func (BuyAccess) kind() byte { return kindBuyAccess }

func (BuyAccess) sinceVersion() uint64 { return marketVersion }

func (BuyAccess) work() uint64 { return workPlain + workMember }

func (m *BuyAccess) listFields(c *codec) {
	c.objectID(&m.Policy)
	c.u16(&m.List)
	c.u32(&m.Periods)
	c.u64(&m.Period)
	c.u64(&m.MaxPrice)
}

func (m BuyAccess) apply(x *execution) *Error {
	sold, refusal := x.buyAccess(m, x.sender)
	if refusal == nil {
		x.emit(sold)
	}
	return refusal
}

// buyAccess has the sender pay for the access of a reader.
func (x *execution) buyAccess(m BuyAccess, reader Address) (sold AccessBought, refusal *Error) {
	p, err := ReadPolicy(x.state, m.Policy)
	if err != nil {
		return sold, refuse(CodeNotFound, "%v: %v", m.Policy, err)
	}
	o, err := ReadOffer(x.state, p.ID, m.List)
	if err != nil || o.Price == 0 {
		return sold, refuse(CodeNotFound, "list %d of policy %v is not for sale", m.List, p.ID)
	}
	if refusal := requireSellable(p, m.List); x.version >= soldVersion && refusal != nil {
		return sold, refusal
	}
	if o.Period != m.Period {
		return sold, refuse(CodeBadOffer, "the price pays for %d ms now, not for %d", o.Period, m.Period)
	}
	if m.Periods == 0 || o.Period == 0 && m.Periods > 1 {
		return sold, refuse(CodeBadOffer, "%d periods of an access of %d ms", m.Periods, o.Period)
	}
	price, refusal := mulChecked(o.Price, uint64(m.Periods))
	if refusal != nil {
		return sold, refusal
	}
	if price > m.MaxPrice {
		return sold, refuse(CodeBadOffer, "it costs %d FROST now, and the buyer pays at most %d", price, m.MaxPrice)
	}
	until, refusal := x.endOfPurchase(p.ID, m, reader, o.Period)
	if refusal != nil {
		return sold, refusal
	}
	if refusal := x.chargeSender(price); refusal != nil {
		return sold, refusal
	}
	had := p.stateBytes()
	access, bytes := x.putAccess(&p, m.List, reader, until, true)
	bytes += p.stateBytes() - had
	if reader == x.sender {
		created, refusal := x.notePurchase(purchaseKey(reader, p.ID, m.List), price)
		if refusal != nil {
			return sold, refusal
		}
		if created {
			bytes += purchaseBytes
		}
	} else if refusal := x.noteGift(giftName{x.sender, reader, p.ID, m.List}, price); refusal != nil {
		return sold, refusal
	}
	deposit := min(price, statePrice*x.params.FeePerByte*bytes)
	p.Deposit += deposit
	if refusal := x.creditAccount(p.Admin, price-deposit); refusal != nil {
		return sold, refusal
	}
	if x.version >= soldVersion {
		x.state.Set(soldKey(p.ID, m.List), encode(x.readSold(p, m.List).withSale(p.Rule, m.List, access.Until)))
	}
	o.Sales, o.Income, o.Until = o.Sales+1, o.Income+price, max(o.Until, access.Until)
	x.state.Set(PolicyKey(p.ID), encode(p))
	x.state.Set(offerKey(p.ID, m.List), encode(o))
	return AccessBought{Policy: p.ID, List: m.List, Buyer: x.sender, Seller: p.Admin, Paid: price, From: access.From, Until: access.Until}, nil
}

// notePurchase adds a payment to the record with a key. It reports whether the record is new.
func (x *execution) notePurchase(key []byte, price uint64) (created bool, refusal *Error) {
	bought, err := readRecord[Purchase](x.state, key, "purchase")
	if ignoreNotFound(err) != nil {
		return false, refuseDamaged(err)
	}
	x.state.Set(key, encode(Purchase{Paid: bought.Paid + price, Times: bought.Times + 1, Last: x.time}))
	return bought.Times == 0, nil
}

// endOfPurchase returns until when a reader has access after a purchase.
func (x *execution) endOfPurchase(id committee.ObjectID, m BuyAccess, reader Address, period uint64) (uint64, *Error) {
	if _, has := FindAccess(x.state, id, m.List, reader, Forever-1, Forever); has {
		return 0, refuse(CodeInList, "account %v is in list %d of policy %v for ever", reader, m.List, id)
	}
	if period == 0 {
		return Forever, nil
	}
	time, err := mulChecked(period, uint64(m.Periods))
	if err != nil {
		return 0, err
	}
	now, _ := FindAccess(x.state, id, m.List, reader, x.time, Forever)
	return addChecked(max(x.time, now.Until), time)
}

// GrantAccess lets accounts be in a list of one of the sender's policies until a time, for free. It changes the end of an
// access that an account has now, but never shortens one that was bought.
type GrantAccess struct {
	Policy   Ref
	List     uint16
	Until    uint64 // ms since 1970
	Accounts []Address
}

func (GrantAccess) kind() byte { return kindGrantAccess }

func (GrantAccess) sinceVersion() uint64 { return marketVersion }

func (m GrantAccess) work() uint64 { return workPlain + workMember*uint64(len(m.Accounts)) }

func (m *GrantAccess) listFields(c *codec) {
	m.Policy.listFields(c)
	c.u16(&m.List)
	c.u64(&m.Until)
	addressList(c, &m.Accounts)
}

func (m GrantAccess) apply(x *execution) *Error {
	before, refusal := x.ownedPolicy(m.Policy)
	if refusal != nil {
		return refusal
	}
	if m.Until <= x.time || m.Until == 0 {
		return refuse(CodeExpired, "the access would have ended already")
	}
	p, bytes := before, uint64(0)
	for _, a := range m.Accounts {
		if a == (Address{}) {
			return refuse(CodeNobody, "the zero address belongs to nobody")
		}
		_, more := x.putAccess(&p, m.List, a, m.Until, false)
		bytes += more
	}
	if refusal := x.replacePolicy(before, &p); refusal != nil {
		return refusal
	}
	if refusal := x.depositRecords(&p, bytes); refusal != nil {
		return refusal
	}
	if mayExcludeMembers(p.Rule) {
		x.noteRevocation(p.ID)
	}
	x.emit(AccessGranted{Policy: p.ID, List: m.List, Accounts: uint32(len(m.Accounts)), Until: m.Until})
	return nil
}
