package ledger

import (
	"github.com/floe-storage/floe/access/policy"
	"github.com/floe-storage/floe/committee"
)

// MaxListChange is how many accounts one message can put into a list of a policy, or take out of it.
const MaxListChange = 100

// CreatePolicy makes a policy, which the sender may change. The rule is a policy.Expression. Files that are encrypted
// under the policy can be read by the accounts that the rule allows. The accounts in Members come into list 1. The
// policy holds a deposit for its records, which the sender pays.
type CreatePolicy struct {
	Rule    []byte
	Frozen  bool // the rule and the admin can never change
	Members []Address
}

func (CreatePolicy) kind() byte { return kindCreatePolicy }

func (CreatePolicy) sinceVersion() uint64 { return accessVersion }

func (m CreatePolicy) work() uint64 { return workPlain + workMember*uint64(len(m.Members)) }

func (m *CreatePolicy) listFields(c *codec) {
	c.bytes(&m.Rule, policy.MaxSize)
	c.bool(&m.Frozen)
	addressList(c, &m.Members)
}

func addressList(c *codec, v *[]Address) {
	list(c, v, MaxListChange, len(Address{}), func(c *codec, a *Address) { c.address(a) })
}

func (m CreatePolicy) apply(x *execution) *Error {
	if err := x.checkRule(m.Rule); err != nil {
		return err
	}
	p := Policy{ID: x.newObject(), Admin: x.sender, Version: 1, Frozen: m.Frozen, Rule: m.Rule}
	if err := x.addMembers(&p, firstList, m.Members); err != nil {
		return err
	}
	if err := x.replacePolicy(Policy{}, &p); err != nil {
		return err
	}
	x.emit(PolicyChanged{Policy: p.ID, Admin: p.Admin, Version: p.Version, Frozen: p.Frozen})
	return nil
}

// firstList is the list that commands use unless they name another one.
const firstList = 1

func (x *execution) checkRule(rule []byte) *Error {
	e, err := policy.Parse(rule)
	if err != nil {
		return refuse(CodeBadRule, "%v", err)
	}
	if x.version < marketVersion && e.Uses(policy.KindSubscription) {
		return refuse(CodeBadRule, "the network does not know subscriptions yet")
	}
	return nil
}

// ChangePolicy changes the rule of one of the sender's policies, gives the policy to another admin, or freezes it. The
// policy must not be frozen. Files that were encrypted under the policy follow the new rule at once. Since version 5 of the
// rules, accounts that have paid for access must still be able to read. Since version 8, they must read the same files:
// "list 1" cannot become "subscription 1" while somebody has paid for all files.
type ChangePolicy struct {
	Policy Ref
	Rule   []byte  // empty: keep the rule
	Admin  Address // zero: keep the admin
	Freeze bool    // the rule and the admin can never change again
}

func (ChangePolicy) kind() byte { return kindChangePolicy }

func (ChangePolicy) sinceVersion() uint64 { return accessVersion }

func (ChangePolicy) work() uint64 { return workPlain }

func (m *ChangePolicy) listFields(c *codec) {
	m.Policy.listFields(c)
	c.bytes(&m.Rule, policy.MaxSize)
	c.address(&m.Admin)
	c.bool(&m.Freeze)
}

func (m ChangePolicy) apply(x *execution) *Error {
	before, err := x.ownedPolicy(m.Policy)
	if err != nil {
		return err
	}
	if before.Frozen {
		return refuse(CodeFrozen, "policy %v is frozen", before.ID)
	}
	if len(m.Rule) == 0 && m.Admin == (Address{}) && !m.Freeze {
		return refuse(CodeBadRule, "nothing to change")
	}
	p := before
	if len(m.Rule) > 0 {
		if err := x.checkRule(m.Rule); err != nil {
			return err
		}
		if err := x.requireBuyersKept(p, m.Rule); err != nil {
			return err
		}
		p.Rule = m.Rule
		p.Version++
	}
	if m.Admin != (Address{}) {
		p.Admin = m.Admin
	}
	p.Frozen = m.Freeze
	if p.Version != before.Version || p.Admin != before.Admin {
		x.noteRevocation(p.ID)
	}
	if err := x.replacePolicy(before, &p); err != nil {
		return err
	}
	x.emit(PolicyChanged{Policy: p.ID, Admin: p.Admin, Version: p.Version, Frozen: p.Frozen})
	return nil
}

// ChangePolicyList puts accounts into a list of one of the sender's policies, and takes others out of it. This works for
// frozen policies, too. Accounts in Remove must be in the list, and accounts in Add must not be there for ever. An account
// that is taken out keeps what it has opened, but can open nothing more. Whoever has paid cannot be taken out.
type ChangePolicyList struct {
	Policy Ref
	List   uint16
	Remove []Address
	Add    []Address
}

func (ChangePolicyList) kind() byte { return kindChangePolicyList }

func (ChangePolicyList) sinceVersion() uint64 { return accessVersion }

func (m ChangePolicyList) work() uint64 {
	return workPlain + workMember*uint64(len(m.Add)+len(m.Remove))
}

func (m *ChangePolicyList) listFields(c *codec) {
	m.Policy.listFields(c)
	c.u16(&m.List)
	addressList(c, &m.Remove)
	addressList(c, &m.Add)
}

func (m ChangePolicyList) apply(x *execution) *Error {
	before, err := x.ownedPolicy(m.Policy)
	if err != nil {
		return err
	}
	p := before
	for _, a := range m.Remove {
		key := memberKey(p.ID, m.List, a)
		if x.state.Get(key) == nil {
			return refuse(CodeNotFound, "account %v is not in list %d of policy %v", a, m.List, p.ID)
		}
		if err := x.dropAccesses(&p, m.List, a); err != nil {
			return err
		}
		x.state.Delete(key)
		p.Members--
	}
	if err := x.addMembers(&p, m.List, m.Add); err != nil {
		return err
	}
	if err := x.replacePolicy(before, &p); err != nil {
		return err
	}
	if len(m.Remove) > 0 || mayExcludeMembers(p.Rule) {
		x.noteRevocation(p.ID)
	}
	x.emit(PolicyListChanged{Policy: p.ID, List: m.List, Added: uint32(len(m.Add)), Removed: uint32(len(m.Remove))})
	return nil
}

// DeletePolicy removes one of the sender's policies and pays back its deposit. Nobody can open the files that were
// encrypted under it any more, unless they were encrypted to somebody else, too. The lists of the policy must be empty,
// and it must not be frozen.
type DeletePolicy struct{ Policy Ref }

func (DeletePolicy) kind() byte { return kindDeletePolicy }

func (DeletePolicy) sinceVersion() uint64 { return accessVersion }

func (DeletePolicy) work() uint64 { return workPlain }

func (m *DeletePolicy) listFields(c *codec) { m.Policy.listFields(c) }

func (m DeletePolicy) apply(x *execution) *Error {
	p, err := x.ownedPolicy(m.Policy)
	if err != nil {
		return err
	}
	if p.Frozen {
		return refuse(CodeFrozen, "policy %v is frozen", p.ID)
	}
	if p.Members > 0 {
		return refuse(CodeListNotEmpty, "%d accounts are in lists of policy %v", p.Members, p.ID)
	}
	if err := x.removeOffers(p.ID); err != nil {
		return err
	}
	x.state.Delete(PolicyKey(p.ID))
	x.state.Delete(adminKey(p.Admin, p.ID))
	x.state.Delete(policyLevelKey(p.ID))
	if x.version >= revocationVersion {
		x.state.Delete(revocationKey(p.ID))
	}
	x.emit(PolicyDeleted{Policy: p.ID, Admin: p.Admin})
	return x.creditAccount(x.sender, p.Deposit)
}

// ownedPolicy returns a policy whose admin is the sender.
func (x *execution) ownedPolicy(r Ref) (Policy, *Error) {
	id, refusal := x.resolveRef(r)
	if refusal != nil {
		return Policy{}, refusal
	}
	p, err := ReadPolicy(x.state, id)
	if err != nil {
		return p, refuse(CodeNotFound, "%v: %v", id, err)
	}
	if p.Admin != x.sender {
		return p, refuse(CodeNotOwner, "the admin of policy %v is %v", id, p.Admin)
	}
	return p, nil
}

// addMembers puts accounts into a list of a policy.
func (x *execution) addMembers(p *Policy, list uint16, accounts []Address) *Error {
	for _, a := range accounts {
		key := memberKey(p.ID, list, a)
		if _, forever := FindAccess(x.state, p.ID, list, a, Forever-1, Forever); forever {
			return refuse(CodeInList, "account %v is in list %d of policy %v", a, list, p.ID)
		}
		if a == (Address{}) {
			return refuse(CodeNobody, "the zero address belongs to nobody")
		}
		if x.state.Get(key) != nil { // until a time
			_, bytes := x.putAccess(p, list, a, Forever, false)
			if err := x.depositRecords(p, bytes); err != nil {
				return err
			}
			continue
		}
		x.state.Set(key, nil)
		p.Members++
	}
	return nil
}

// replacePolicy writes a policy. before is the zero value for a new one. If its records need more room than before, the
// sender pays the deposit for that, and gets a part of the deposit back if they need less.
func (x *execution) replacePolicy(before Policy, p *Policy) *Error {
	var had uint64
	if before.ID != (committee.ObjectID{}) {
		had = before.stateBytes()
	}
	switch has := p.stateBytes(); {
	case has > had:
		amount := statePrice * x.params.FeePerByte * (has - had)
		if err := x.chargeSender(amount); err != nil {
			return err
		}
		p.Deposit += amount
	case has < had:
		amount := mulDiv(before.Deposit, had-has, had)
		if err := x.creditAccount(x.sender, amount); err != nil {
			return err
		}
		p.Deposit -= amount
	}
	if before.ID != (committee.ObjectID{}) && before.Admin != p.Admin {
		x.state.Delete(adminKey(before.Admin, p.ID))
	}
	x.state.Set(adminKey(p.Admin, p.ID), nil)
	x.state.Set(PolicyKey(p.ID), encode(*p))
	return nil
}
