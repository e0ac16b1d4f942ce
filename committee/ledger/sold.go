package ledger

import (
	"encoding/binary"

	"github.com/floe-storage/floe/access/policy"
	"github.com/floe-storage/floe/committee"
)

// What a buyer gets follows from the rule at the moment of the purchase. "list 1" sells all files while the access lasts,
// and "subscription 1" sells the files of its days for ever. Neither includes the other. The ledger remembers which of the
// two a list has sold, and takes only rules that still give it.

const soldVersion = 8 // a purchase checks the rule, and later rules keep what was sold

// soldAccess is what the buyers of a list may count on.
type soldAccess struct {
	AllUntil uint64 // ms since 1970: until then, somebody has paid for all files
	Days     bool   // somebody has paid for the files of certain days
}

func (s *soldAccess) listFields(c *codec) {
	c.u64(&s.AllUntil)
	c.bool(&s.Days)
}

// withSale adds an access that was sold under a rule.
func (s soldAccess) withSale(rule []byte, list uint16, until uint64) soldAccess {
	if e, err := policy.Parse(rule); err == nil && e.AllowsAllIn(policy.List(list)) {
		s.AllUntil = max(s.AllUntil, until)
	}
	s.Days = s.Days || sellsDays(rule, list)
	return s
}

// soldKey returns the key of a [soldAccess]. An offer has at most one, which its deposit covers.
func soldKey(id committee.ObjectID, list uint16) []byte {
	return binary.BigEndian.AppendUint16(append([]byte{keyMarket, marketSold}, id[:]...), list)
}

// readSold returns what a list has sold. Sales of earlier versions have no record, and count as sales under the present
// rule.
func (x *execution) readSold(p Policy, list uint16) soldAccess {
	sold, err := readRecord[soldAccess](x.state, soldKey(p.ID, list), "sold access")
	panicIfDamaged(ignoreNotFound(err))
	if err == nil {
		return sold
	}
	o, err := ReadOffer(x.state, p.ID, list)
	panicIfDamaged(ignoreNotFound(err))
	if o.Sales == 0 {
		return soldAccess{}
	}
	return soldAccess{}.withSale(p.Rule, list, o.Until)
}

// hasSoldDays reports whether an access that was bought counts for ever, also after its end.
func (x *execution) hasSoldDays(p Policy, list uint16) bool {
	if x.version < soldVersion {
		return sellsDays(p.Rule, list)
	}
	return x.readSold(p, list).Days
}

// keepSold refuses a new rule for a policy unless buyers read all that they have paid for. It records what that is, because
// the new rule may no longer tell.
func (x *execution) keepSold(p Policy, next policy.Expression) *Error {
	var lists []uint16
	if err := AscendOffers(x.state, p.ID, func(list uint16, o Offer) bool {
		if o.Sales > 0 {
			lists = append(lists, list)
		}
		return true
	}); err != nil {
		return refuseDamaged(err)
	}
	for _, list := range lists {
		sold := x.readSold(p, list)
		if !x.mayHaveEnded(sold.AllUntil) && !next.AllowsAllIn(policy.List(list)) {
			return refuse(CodeBought, "accounts have paid to be in list %d of policy %v, and the new rule does not let all of them read all files", list, p.ID)
		}
		if sold.Days && !next.AllowsAllIn(policy.Subscription(list)) {
			return refuse(CodeBought, "accounts have paid to be in list %d of policy %v, and the new rule does not let all of them read the files of their days", list, p.ID)
		}
		x.state.Set(soldKey(p.ID, list), encode(sold))
	}
	return nil
}

// RequireRule refuses its transaction unless a policy still has the rule that the sender has seen. A buyer puts it before
// [BuyAccess], so that the seller cannot change what is sold while the transaction is on its way.
type RequireRule struct {
	Policy  committee.ObjectID
	Version uint32 // of the policy
}

func (RequireRule) kind() byte { return kindRequireRule }

func (RequireRule) sinceVersion() uint64 { return soldVersion }

func (RequireRule) work() uint64 { return workPlain }

func (m *RequireRule) listFields(c *codec) {
	c.objectID(&m.Policy)
	c.u32(&m.Version)
}

func (m RequireRule) apply(x *execution) *Error {
	p, err := ReadPolicy(x.state, m.Policy)
	if err != nil {
		return refuse(CodeNotFound, "%v: %v", m.Policy, err)
	}
	if p.Version != m.Version {
		return refuse(CodeBadOffer, "the rule of policy %v has changed: it has version %d, not %d", p.ID, p.Version, m.Version)
	}
	return nil
}

// KnowsRequireRule reports whether the network has [RequireRule].
func (s System) KnowsRequireRule() bool { return s.Version() >= soldVersion }
