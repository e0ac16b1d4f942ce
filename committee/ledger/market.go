package ledger

import (
	"encoding/binary"
	"math"
	"slices"

	"github.com/floe-storage/floe/access/policy"
	"github.com/floe-storage/floe/committee"
)

// A list of a policy can be for sale. Then whoever pays the price comes into the list, for ever or for a period. Accounts
// can also be put into a list until a date, for free. An access says since when and until when an account is in a list.

// Forever is the end of an access that does not end.
const Forever = math.MaxUint64

const (
	// offerBytes, accessBytes and purchaseBytes are the sizes of these records with their keys.
	offerBytes    = (2 + 32 + 2) + 5*8 + 1 // without About
	accessBytes   = (2 + 32 + 2 + 32 + 8) + (8 + 1)
	purchaseBytes = (2 + 32 + 32 + 2) + 3*8

	maxAbout = 280 // bytes of text about an offer

	// timedMember is the value of an account in a list if its accesses say when it is there. Otherwise it is there for
	// ever, and the value is empty.
	timedMember byte = 1
)

// Offer says what it costs to come into a list of a policy.
type Offer struct {
	Price  uint64 // FROST; 0: the list is not for sale any more
	Period uint64 // ms that the price pays for; 0: for ever
	Sales  uint64
	Income uint64 // FROST that buyers have paid
	Until  uint64 // ms since 1970: the latest end of what was sold
	About  string // what the seller says about it
}

func (o *Offer) listFields(c *codec) {
	c.u64(&o.Price)
	c.u64(&o.Period)
	c.u64(&o.Sales)
	c.u64(&o.Income)
	c.u64(&o.Until)
	c.text(&o.About, maxAbout)
}

// Access says when an account is in a list of a policy.
type Access struct {
	From, Until uint64 // ms since 1970; Until is the first moment without access, or Forever
	Bought      bool   // nobody can take it back
}

func (a *Access) listFields(c *codec) { // the key has Until
	c.u64(&a.From)
	c.bool(&a.Bought)
}

// Purchase says what an account has paid to be in a list of a policy.
type Purchase struct {
	Paid  uint64 // FROST
	Times uint64
	Last  uint64 // ms since 1970
}

func (p *Purchase) listFields(c *codec) {
	c.u64(&p.Paid)
	c.u64(&p.Times)
	c.u64(&p.Last)
}

const (
	marketOffer byte = iota
	marketAccess
	marketPurchase
	marketReleases // what nodes have released
	marketRevocation
	marketSold
)

func offerPrefix(id committee.ObjectID) []byte {
	return append([]byte{keyMarket, marketOffer}, id[:]...)
}

func offerKey(id committee.ObjectID, list uint16) []byte {
	return binary.BigEndian.AppendUint16(offerPrefix(id), list)
}

func accessPrefix(id committee.ObjectID, list uint16, a Address) []byte {
	k := append([]byte{keyMarket, marketAccess}, id[:]...)
	return append(binary.BigEndian.AppendUint16(k, list), a[:]...)
}

func accessKey(id committee.ObjectID, list uint16, a Address, until uint64) []byte {
	return binary.BigEndian.AppendUint64(accessPrefix(id, list, a), until)
}

func purchaseKey(a Address, id committee.ObjectID, list uint16) []byte {
	k := append([]byte{keyMarket, marketPurchase}, a[:]...)
	return binary.BigEndian.AppendUint16(append(k, id[:]...), list)
}

// ReadOffer returns what it costs to come into a list of a policy. If the list was never for sale, the error is an *Error
// with CodeNotFound.
func ReadOffer(r Reader, id committee.ObjectID, list uint16) (Offer, error) {
	return readRecord[Offer](r, offerKey(id, list), "offer")
}

// AscendOffers visits the lists of a policy that are or were for sale, until visit returns false.
func AscendOffers(r Reader, id committee.ObjectID, visit func(list uint16, o Offer) bool) error {
	prefix := offerPrefix(id)
	return ascendRecords(r, prefix, 2, "offer", func(rest []byte, o Offer) bool { return visit(binary.BigEndian.Uint16(rest), o) })
}

// ascendRecords visits the records whose keys have a prefix and then rest bytes.
func ascendRecords[T any, P fieldListerOf[T]](r Reader, prefix []byte, rest int, what string, visit func(rest []byte, v T) bool) (fault error) {
	r.Ascend(prefix, prefixEnd(prefix), func(key, value []byte) bool {
		if len(key) != len(prefix)+rest {
			return true
		}
		v, err := parseRecord[T, P](value, what)
		fault = err
		return err == nil && visit(slices.Clone(key[len(prefix):]), v)
	})
	return fault
}

// AscendPurchases visits what an account has bought, by policy and list, until visit returns false.
func AscendPurchases(r Reader, a Address, visit func(id committee.ObjectID, list uint16, p Purchase) bool) error {
	prefix := append([]byte{keyMarket, marketPurchase}, a[:]...)
	return ascendRecords(r, prefix, 32+2, "purchase", func(rest []byte, p Purchase) bool {
		return visit(committee.ObjectID(rest[:32]), binary.BigEndian.Uint16(rest[32:]), p)
	})
}

// ReadPurchase returns what an account has paid to be in a list of a policy, or zero.
func ReadPurchase(r Reader, a Address, id committee.ObjectID, list uint16) (Purchase, error) {
	p, err := readRecord[Purchase](r, purchaseKey(a, id, list), "purchase")
	return p, ignoreNotFound(err)
}

// FindAccess returns the first access of an account to a list that ends after begin and began before end. It returns
// false if there is none.
func FindAccess(r Reader, id committee.ObjectID, list uint16, a Address, begin, end uint64) (Access, bool) {
	member := r.Get(memberKey(id, list, a))
	if member == nil {
		return Access{}, false
	}
	if len(member) == 0 {
		return Access{Until: Forever}, true
	}
	var found Access
	prefix := accessPrefix(id, list, a)
	r.Ascend(accessKey(id, list, a, addOrForever(begin, 1)), prefixEnd(prefix), func(key, value []byte) bool {
		if access, err := parseRecord[Access](value, "access"); err == nil && access.From < end {
			found = access
			found.Until = binary.BigEndian.Uint64(key[len(prefix):])
		}
		return false
	})
	return found, found.Until > 0
}

// addOrForever returns a moment some time after another one.
func addOrForever(at, ms uint64) uint64 {
	if at > Forever-ms {
		return Forever
	}
	return at + ms
}

// WasInList implements [policy.SubscriptionReader].
func (p *policyRecords) WasInList(list uint16, a policy.ID, begin, end uint64) bool {
	_, ok := FindAccess(p.state, p.policy, list, a, begin, end)
	return ok
}

// mayHaveEnded reports whether a moment has passed. A [Checker] does not know the time of the next block, so it takes
// that for granted.
func (x *execution) mayHaveEnded(until uint64) bool {
	return until <= x.time || x.time == 0 && until != Forever
}

// putAccess lets an account be in a list until a time. It extends or replaces the access that the account has now, but
// never shortens one that was bought. It returns the access, and how many bytes its record needs more than before.
func (x *execution) putAccess(p *Policy, list uint16, a Address, until uint64, bought bool) (now Access, bytes uint64) {
	member := x.state.Get(memberKey(p.ID, list, a))
	now = Access{From: x.time, Until: until, Bought: bought}
	before, has := FindAccess(x.state, p.ID, list, a, x.time, Forever)
	if has {
		now.From, now.Bought = before.From, bought || before.Bought
		if now.Bought {
			now.Until = max(until, before.Until)
		}
	} else if before, has = FindAccess(x.state, p.ID, list, a, 0, Forever); has { // it has ended
		has = !before.Bought || !x.hasSoldDays(*p, list)
	}
	if has && len(member) > 0 {
		x.state.Delete(accessKey(p.ID, list, a, before.Until))
	} else {
		bytes = accessBytes
	}
	if member == nil {
		p.Members++
	}
	if len(member) == 0 {
		x.state.Set(memberKey(p.ID, list, a), []byte{timedMember})
	}
	x.state.Set(accessKey(p.ID, list, a, now.Until), encode(now))
	return now, bytes
}

// dropAccesses removes the accesses of an account to a list. It refuses to take back what was bought.
func (x *execution) dropAccesses(p *Policy, list uint16, a Address) *Error {
	if len(x.state.Get(memberKey(p.ID, list, a))) == 0 {
		return nil
	}
	prefix := accessPrefix(p.ID, list, a)
	var keys [][]byte
	kept, soldDays := false, x.hasSoldDays(*p, list)
	fault := ascendRecords(x.state, prefix, 8, "access", func(rest []byte, access Access) bool {
		kept = access.Bought && (soldDays || !x.mayHaveEnded(binary.BigEndian.Uint64(rest)))
		keys = append(keys, slices.Concat(prefix, rest))
		return !kept
	})
	if fault != nil {
		return refuseDamaged(fault)
	}
	if kept {
		return refuse(CodeBought, "account %v has paid to be in list %d of policy %v", a, list, p.ID)
	}
	for _, key := range keys {
		x.state.Delete(key)
	}
	x.state.Delete(purchaseKey(a, p.ID, list))
	return nil
}

// sellsDays reports whether a rule lets an account read what came out while it was in a list. Then an access counts for
// ever, also after its end.
func sellsDays(rule []byte, list uint16) bool {
	e, err := policy.Parse(rule)
	return err == nil && e.Uses(policy.KindSubscription) && e.AllowsAllIn(policy.Subscription(list))
}

// requireBuyersKept refuses a new rule for a policy if it would exclude accounts that have paid.
func (x *execution) requireBuyersKept(p Policy, rule []byte) *Error {
	next, err := policy.Parse(rule)
	if err != nil {
		return refuseDamaged(err)
	}
	if x.version >= soldVersion {
		return x.keepSold(p, next)
	}
	var refusal *Error
	if err := AscendOffers(x.state, p.ID, func(list uint16, o Offer) bool {
		keepsSubscribers := next.AllowsAllIn(policy.Subscription(list))
		keepsMembers := keepsSubscribers || next.AllowsAllIn(policy.List(list))
		cutsPaidAccess := !x.mayHaveEnded(o.Until) && !keepsMembers
		cutsBackIssues := sellsDays(p.Rule, list) && !keepsSubscribers
		if o.Sales > 0 && (cutsPaidAccess || cutsBackIssues) {
			refusal = refuse(CodeBought, "accounts have paid to be in list %d of policy %v, and the new rule does not let all of them read", list, p.ID)
		}
		return refusal == nil
	}); err != nil {
		return refuseDamaged(err)
	}
	return refusal
}

// removeOffers removes the offers of a policy that is deleted.
func (x *execution) removeOffers(id committee.ObjectID) *Error {
	var lists []uint16
	if err := AscendOffers(x.state, id, func(list uint16, _ Offer) bool { lists = append(lists, list); return true }); err != nil {
		return refuseDamaged(err)
	}
	for _, list := range lists {
		x.state.Delete(offerKey(id, list))
		if x.version >= soldVersion {
			x.state.Delete(soldKey(id, list))
		}
	}
	return nil
}
