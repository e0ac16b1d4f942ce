package books

import (
	"math"
	"slices"

	"github.com/floe-storage/floe/access/policy"
	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
)

// These are the bytes of records in the state, with their keys. The policy that they belong to holds a deposit for them.
const (
	policySize   = 179 // without the rule
	memberSize   = 67
	offerSize    = 77 // without the text about it
	accessSize   = 85
	purchaseSize = 92
	giftSize     = 248 // for the buyer and the reader
)

// policyRecord is a policy, as far as money is concerned.
type policyRecord struct {
	admin   ledger.Address
	deposit uint64
	members uint32
	frozen  bool
	rule    string // a policy.Expression
	version uint32
}

func (p policyRecord) size() uint64 {
	return policySize + uint64(len(p.rule)) + memberSize*uint64(p.members)
}

// listName names a list of a policy.
type listName struct {
	policy committee.ObjectID
	number uint16
}

// readerName names an account in a list.
type readerName struct {
	list    listName
	account ledger.Address
}

// giftName names a reader and the account that has paid.
type giftName struct {
	reader readerName
	buyer  ledger.Address
}

// accessTime is a time during which an account is in a list. One that does not end has the greatest until.
type accessTime struct {
	from, until uint64
	bought      bool
	unrecorded  bool // the account was put into the list without an end, and has no record of its time
}

// spanNow returns the place of the span that has not ended, or the number of spans.
func spanNow(spans []accessTime, now uint64) int {
	i := slices.IndexFunc(spans, func(s accessTime) bool { return s.until > now })
	if i < 0 {
		return len(spans)
	}
	return i
}

// doPolicy carries out messages about who may read.
func (x *txExecution) doPolicy(m ledger.Message) ledger.Code {
	switch m := m.(type) {
	case ledger.CreatePolicy:
		p := policyRecord{admin: x.sender, frozen: m.Frozen, rule: string(m.Rule), version: 1}
		id := x.nextObjectID()
		if c := firstRefusal(x.checkRule(p.rule), x.listForever(&p, listName{id, 1}, m.Members)); c != ledger.CodeOK {
			return c
		}
		return x.replacePolicy(id, 0, p)
	case ledger.RequireRule:
		return firstRefusal(refuseUnless(x.policies.has(m.Policy), ledger.CodeNotFound), refuseUnless(x.policies.get(m.Policy).version == m.Version, ledger.CodeBadOffer))
	case ledger.BuyAccess:
		return x.buyAccess(m, x.sender)
	case ledger.GiveAccess:
		if m.Reader == (ledger.Address{}) {
			return ledger.CodeNobody
		}
		return x.buyAccess(m.Buy, m.Reader)
	case ledger.ChangePolicy:
		return x.changePolicy(x.resolveRef(m.Policy), m)
	case ledger.ChangePolicyList:
		return x.changeList(x.resolveRef(m.Policy), m)
	case ledger.SetOffer:
		return x.setOffer(x.resolveRef(m.Policy), m)
	case ledger.GrantAccess:
		return x.grantAccess(x.resolveRef(m.Policy), m)
	case ledger.DeletePolicy:
		id := x.resolveRef(m.Policy)
		p, c := x.ownPolicy(id)
		if c = firstRefusal(c, refuseUnless(!p.frozen, ledger.CodeFrozen), refuseUnless(p.members == 0, ledger.CodeListNotEmpty)); c != ledger.CodeOK {
			return c
		}
		for list := range x.offers.rows {
			if list.policy == id {
				x.offers.drop(list)
				x.sold.drop(list)
			}
		}
		x.levels.drop(id)
		x.policies.drop(id)
		x.creditAccount(x.sender, p.deposit)
	}
	return ledger.CodeOK
}

func (x *txExecution) ownPolicy(id committee.ObjectID) (policyRecord, ledger.Code) {
	p := x.policies.get(id)
	return p, firstRefusal(refuseUnless(x.policies.has(id), ledger.CodeNotFound), refuseUnless(p.admin == x.sender, ledger.CodeNotOwner))
}

func (x *txExecution) checkRule(rule string) ledger.Code {
	e, err := policy.Parse([]byte(rule))
	return refuseUnless(err == nil && (x.version >= 5 || !e.Uses(policy.KindSubscription)), ledger.CodeBadRule)
}

// letsRead reports whether a rule lets everybody read who is in a list, and whether that also holds for the files of the
// days on which they were in it.
func letsRead(rule string, list uint16) (now, days bool) {
	e, _ := policy.Parse([]byte(rule)) // the ledger has accepted it
	days = e.AllowsAllIn(policy.Subscription(list))
	return days || e.AllowsAllIn(policy.List(list)), days
}

// sellsDays reports whether buyers can read the files of their days for ever.
func sellsDays(rule string, list uint16) bool {
	e, _ := policy.Parse([]byte(rule)) // as above
	_, days := letsRead(rule, list)
	return days && e.Uses(policy.KindSubscription)
}

// sellsAll reports whether buyers can read all files while their access lasts.
func sellsAll(rule string, list uint16) bool {
	e, _ := policy.Parse([]byte(rule)) // as above
	return e.AllowsAllIn(policy.List(list))
}

// soldVersion is the version since which the ledger remembers what a list has sold.
const soldVersion = 8

// soldFiles is what the buyers of a list may count on: all files until a time, and the files of their days.
type soldFiles struct {
	allUntil uint64
	days     bool
}

func (s soldFiles) withSale(rule string, list uint16, until uint64) soldFiles {
	if sellsAll(rule, list) {
		s.allUntil = max(s.allUntil, until)
	}
	s.days = s.days || sellsDays(rule, list)
	return s
}

// soldOf returns what a list has sold. If nobody has noted that, it follows from the rule.
func (x *txExecution) soldOf(list listName, rule string) soldFiles {
	if o := x.offers.get(list); o.Sales > 0 && !x.sold.has(list) {
		return soldFiles{}.withSale(rule, list.number, o.Until)
	}
	return x.sold.get(list)
}

// stateDeposit returns the deposit for bytes in the state.
func (x *txExecution) stateDeposit(bytes uint64) uint64 {
	return recordPrice * x.params.FeePerByte * bytes
}

// payDeposit has the sender pay for records of a policy.
func (x *txExecution) payDeposit(p *policyRecord, bytes uint64) ledger.Code {
	p.deposit += x.stateDeposit(bytes)
	return x.chargeSender(x.stateDeposit(bytes))
}

// replacePolicy writes a policy that had some bytes before, and pays or returns the deposit for the difference.
func (x *txExecution) replacePolicy(id committee.ObjectID, had uint64, p policyRecord) ledger.Code {
	c := ledger.CodeOK
	if has := p.size(); has >= had {
		c = x.payDeposit(&p, has-had)
	} else {
		back := mulDiv(p.deposit, had-has, had)
		p.deposit -= back
		x.creditAccount(x.sender, back)
	}
	x.policies.set(id, p)
	return c
}

// listForever puts accounts into a list without an end.
func (x *txExecution) listForever(p *policyRecord, list listName, accounts []ledger.Address) ledger.Code {
	for _, a := range accounts {
		name := readerName{list, a}
		spans := x.readers.get(name)
		switch i := spanNow(spans, math.MaxUint64-1); {
		case i < len(spans):
			return ledger.CodeInList
		case a == ledger.Address{}:
			return ledger.CodeNobody
		case len(spans) == 0:
			x.readers.set(name, []accessTime{{until: math.MaxUint64, unrecorded: true}})
			p.members++
		default:
			_, bytes := x.extendSpan(p, name, math.MaxUint64, false)
			if c := x.payDeposit(p, bytes); c != ledger.CodeOK {
				return c
			}
		}
	}
	return ledger.CodeOK
}

// extendSpan lets an account be in a list until a time. It returns the end, and the bytes of new records.
func (x *txExecution) extendSpan(p *policyRecord, name readerName, until uint64, bought bool) (end, bytes uint64) {
	spans := slices.Clone(x.readers.get(name))
	if len(spans) == 0 {
		p.members++
	}
	i := spanNow(spans, x.time)
	now := accessTime{from: x.time, until: until, bought: bought}
	if i < len(spans) {
		was := spans[i]
		now.from, now.bought = was.from, was.bought || bought
		if now.bought {
			now.until = max(until, was.until)
		}
	} else if len(spans) > 0 && (!spans[0].bought || !x.soldOf(name.list, p.rule).days) {
		i = 0 // nobody needs the old one
	}
	if i == len(spans) || spans[i].unrecorded {
		bytes = accessSize
	}
	x.readers.set(name, append(append(spans[:i:i], now), spans[min(i+1, len(spans)):]...))
	return now.until, bytes
}

func (x *txExecution) changePolicy(id committee.ObjectID, m ledger.ChangePolicy) ledger.Code {
	p, c := x.ownPolicy(id)
	if c = firstRefusal(c, refuseUnless(!p.frozen, ledger.CodeFrozen), refuseUnless(len(m.Rule) > 0 || m.Admin != ledger.Address{} || m.Freeze, ledger.CodeBadRule)); c != ledger.CodeOK {
		return c
	}
	had := p.size()
	if len(m.Rule) > 0 {
		if c := x.checkRule(string(m.Rule)); c != ledger.CodeOK {
			return c
		}
		for list, o := range x.offers.rows {
			if list.policy != id || o.Sales == 0 {
				continue
			}
			sold := x.soldOf(list, p.rule)
			now, days := letsRead(string(m.Rule), list.number)
			cutsAccess := o.Until > x.time && !now
			if x.version >= soldVersion {
				cutsAccess = sold.allUntil > x.time && !sellsAll(string(m.Rule), list.number)
				x.sold.set(list, sold)
			}
			if cutsAccess || sold.days && !days {
				return ledger.CodeBought
			}
		}
		p.rule = string(m.Rule)
		p.version++
	}
	if m.Admin != (ledger.Address{}) {
		p.admin = m.Admin
	}
	p.frozen = m.Freeze
	return x.replacePolicy(id, had, p)
}

func (x *txExecution) changeList(id committee.ObjectID, m ledger.ChangePolicyList) ledger.Code {
	p, c := x.ownPolicy(id)
	if c != ledger.CodeOK {
		return c
	}
	had := p.size()
	for _, a := range m.Remove {
		name := readerName{listName{id, m.List}, a}
		if !x.readers.has(name) {
			return ledger.CodeNotFound
		}
		if slices.ContainsFunc(x.readers.get(name), func(s accessTime) bool {
			return s.bought && (x.soldOf(name.list, p.rule).days || s.until > x.time)
		}) {
			return ledger.CodeBought
		}
		x.readers.drop(name)
		x.purchases.drop(name)
		p.members--
	}
	if c := x.listForever(&p, listName{id, m.List}, m.Add); c != ledger.CodeOK {
		return c
	}
	return x.replacePolicy(id, had, p)
}

func (x *txExecution) setOffer(id committee.ObjectID, m ledger.SetOffer) ledger.Code {
	p, c := x.ownPolicy(id)
	if c != ledger.CodeOK {
		return c
	}
	list := listName{id, m.List}
	if sells, _ := letsRead(p.rule, m.List); m.Price > 0 && (!sells || m.Price < x.stateDeposit(memberSize+accessSize+purchaseSize)) {
		return ledger.CodeBadOffer
	}
	o, bytes := x.offers.get(list), 0
	if !x.offers.has(list) {
		if m.Price == 0 {
			return ledger.CodeNotFound
		}
		bytes = offerSize
	}
	bytes += max(len(m.About)-len(o.About), 0)
	c = x.payDeposit(&p, uint64(bytes))
	x.policies.set(id, p)
	o.Price, o.Period, o.About = m.Price, m.Period, m.About
	x.offers.set(list, o)
	return c
}

func (x *txExecution) grantAccess(id committee.ObjectID, m ledger.GrantAccess) ledger.Code {
	p, c := x.ownPolicy(id)
	if c = firstRefusal(c, refuseUnless(m.Until > x.time, ledger.CodeExpired)); c != ledger.CodeOK {
		return c
	}
	had, bytes := p.size(), uint64(0)
	for _, a := range m.Accounts {
		if a == (ledger.Address{}) {
			return ledger.CodeNobody
		}
		_, more := x.extendSpan(&p, readerName{listName{id, m.List}, a}, m.Until, false)
		bytes += more
	}
	return x.replacePolicy(id, had-bytes, p) // as if the policy had grown by these, too
}

func (x *txExecution) buyAccess(m ledger.BuyAccess, reader ledger.Address) ledger.Code {
	list := listName{m.Policy, m.List}
	p, o, name := x.policies.get(m.Policy), x.offers.get(list), readerName{list, reader}
	price := o.Price * uint64(m.Periods)
	if o.Price == 0 {
		return ledger.CodeNotFound
	}
	if sells, _ := letsRead(p.rule, m.List); x.version >= soldVersion && !sells {
		return ledger.CodeBadOffer
	}
	if o.Period != m.Period || m.Periods == 0 || o.Period == 0 && m.Periods > 1 || price/o.Price != uint64(m.Periods) || price > m.MaxPrice {
		return ledger.CodeBadOffer
	}
	spans, until := x.readers.get(name), uint64(math.MaxUint64)
	if i := spanNow(spans, x.time); i < len(spans) && spans[i].until == until {
		return ledger.CodeInList
	} else if o.Period > 0 {
		if until = x.time; i < len(spans) {
			until = spans[i].until
		}
		until += o.Period * uint64(m.Periods)
	}
	if c := x.chargeSender(price); c != ledger.CodeOK {
		return c
	}
	had := p.size()
	end, bytes := x.extendSpan(&p, name, until, true)
	bytes += p.size() - had
	if reader != x.sender {
		if c := x.noteGift(giftName{name, x.sender}, price); c != ledger.CodeOK {
			return c
		}
	} else {
		if !x.purchases.has(name) {
			bytes += purchaseSize
		}
		x.purchases.set(name, addPayment(x.purchases.get(name), price, x.time))
	}
	deposit := min(price, x.stateDeposit(bytes))
	p.deposit += deposit
	x.creditAccount(p.admin, price-deposit)
	x.policies.set(m.Policy, p)
	if x.version >= soldVersion {
		x.sold.set(list, x.soldOf(list, p.rule).withSale(p.rule, m.List, end))
	}
	o.Sales, o.Income, o.Until = o.Sales+1, o.Income+price, max(o.Until, end)
	x.offers.set(list, o)
	return ledger.CodeOK
}

func addPayment(p ledger.Purchase, price, now uint64) ledger.Purchase {
	return ledger.Purchase{Paid: p.Paid + price, Times: p.Times + 1, Last: now}
}

// noteGift adds a payment for another account. The nodes get the price of the first one's records.
func (x *txExecution) noteGift(name giftName, price uint64) ledger.Code {
	c := ledger.CodeOK
	if !x.gifts.has(name) {
		c = x.chargeSender(x.stateDeposit(giftSize))
		x.addRevenue(x.stateDeposit(giftSize))
	}
	x.gifts.set(name, addPayment(x.gifts.get(name), price, x.time))
	return c
}

// comparePolicies compares policies, what they sell, and who may read.
func (b *Books) comparePolicies(r ledger.Reader) {
	for id := range b.policies.changed {
		p, err := ledger.ReadPolicy(r, id)
		compareEntry(b, policyRecord{p.Admin, p.Deposit, p.Members, p.Frozen, string(p.Rule), p.Version}, b.policies.get(id), err, "policy", id)
	}
	for list := range b.offers.changed {
		o, err := ledger.ReadOffer(r, list.policy, list.number)
		compareEntry(b, o, b.offers.get(list), err, "offer", list)
	}
	for name := range b.readers.changed {
		access, _ := ledger.FindAccess(r, name.list.policy, name.list.number, name.account, b.time, math.MaxUint64)
		want := accessTime{}
		if spans := b.readers.get(name); spanNow(spans, b.time) < len(spans) {
			want = spans[spanNow(spans, b.time)]
			want.unrecorded = false
		}
		compareEntry(b, accessTime{from: access.From, until: access.Until, bought: access.Bought}, want, nil, "reader", name)
		p, err := ledger.ReadPurchase(r, name.account, name.list.policy, name.list.number)
		compareEntry(b, p, b.purchases.get(name), err, "what was paid by", name)
	}
	for name := range b.gifts.changed {
		var paid ledger.Purchase
		err := ledger.AscendGifts(r, name.reader.account, func(g ledger.Gift) bool {
			if g.Buyer == name.buyer && g.Reader == name.reader.account && (listName{g.Policy, g.List}) == name.reader.list {
				paid = g.Purchase
			}
			return true
		})
		compareEntry(b, paid, b.gifts.get(name), err, "gift", name)
	}
	clear(b.gifts.changed)
	clear(b.sold.changed)
	clear(b.policies.changed)
	clear(b.offers.changed)
	clear(b.readers.changed)
	clear(b.purchases.changed)
}
