package sim

import (
	"github.com/floe-storage/floe/access/policy"
	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
)

const (
	accessPeriod = 36 * 3600 * 1000 // ms, of the subscriptions that traders sell: some blocks
	accessPrice  = ledger.FrostPerWAL
)

// tradeAccess returns messages about policies: the trader sells access, gives it away, buys it from others, and tries to
// take it back.
func (t *randomTrader) tradeAccess(r ledger.Reader) []ledger.Message {
	own, others := listPolicies(r, t.me), listPolicies(r, t.friends[len(t.friends)-1])
	if len(own) < tradedLeast || t.dice.IntN(10) == 0 {
		return t.sellAccess()
	}
	this, friend := ledger.Object(own[t.dice.IntN(len(own))]), t.randomFriend()
	switch t.dice.IntN(12) {
	case 10:
		return []ledger.Message{ledger.SetAuditLevel{Policy: this, Level: ledger.AuditLevel(t.dice.IntN(5))}} //nolint:gosec // below 5
	case 11:
		return t.announceReleases(own)
	case 0:
		return []ledger.Message{ledger.SetOffer{Policy: this, List: 1, Price: t.dice.Uint64N(2) * accessPrice, Period: t.dice.Uint64N(2) * accessPeriod, About: "some songs"[:t.dice.IntN(10)]}}
	case 1, 2:
		now, _ := ledger.ReadSystem(r) // it exists
		return []ledger.Message{ledger.GrantAccess{Policy: this, List: 1, Until: now.EpochStart + t.dice.Uint64N(2*coreEpoch), Accounts: []ledger.Address{friend}}}
	case 3:
		return []ledger.Message{ledger.ChangePolicyList{Policy: this, List: 1, Add: []ledger.Address{friend}}}
	case 4, 5:
		return []ledger.Message{ledger.ChangePolicyList{Policy: this, List: 1, Remove: []ledger.Address{friend}}}
	case 6:
		return []ledger.Message{ledger.ChangePolicy{Policy: this, Rule: t.randomRule()}}
	case 7:
		return []ledger.Message{ledger.DeletePolicy{Policy: this}}
	}
	if len(others) == 0 {
		return t.sellAccess()
	}
	id := others[t.dice.IntN(len(others))]
	offer, _ := ledger.ReadOffer(r, id, 1) // without one, the purchase is refused
	buy := ledger.BuyAccess{Policy: id, List: 1, Periods: 1, Period: offer.Period, MaxPrice: accessPrice}
	if now, _ := ledger.ReadSystem(r); now.KnowsGifts() && t.dice.IntN(3) == 0 { // it exists
		return []ledger.Message{ledger.GiveAccess{Buy: buy, Reader: friend}}
	}
	if now, _ := ledger.ReadSystem(r); now.KnowsRequireRule() && t.dice.IntN(3) == 0 { // it exists
		return []ledger.Message{ledger.RequireRule{Policy: id, Version: 1}, buy}
	}
	return []ledger.Message{buy}
}

// announceReleases returns a message that announces some releases, now and then one for the second time.
func (t *randomTrader) announceReleases(policies []committee.ObjectID) []ledger.Message {
	var m ledger.AnnounceReleases
	for range 1 + t.dice.IntN(3) {
		id := policies[t.dice.IntN(len(policies))]
		m.Releases = append(m.Releases, ledger.ReleaseName{Policy: id, Name: [32]byte{byte(t.dice.IntN(50))}}) //nolint:gosec // below 50
	}
	return []ledger.Message{ledger.SetAuditLevel{Policy: ledger.Object(m.Releases[0].Policy), Level: ledger.LevelStrict}, m}
}

func listPolicies(r ledger.Reader, admin ledger.Address) (ids []committee.ObjectID) {
	ledger.AscendPolicies(r, admin, func(id committee.ObjectID) bool {
		ids = append(ids, id)
		return true
	})
	return ids
}

// sellAccess returns messages that make a policy and sell it.
func (t *randomTrader) sellAccess() []ledger.Message {
	return []ledger.Message{
		ledger.CreatePolicy{Rule: t.randomRule(), Members: t.friends[:t.dice.IntN(2)]},
		ledger.SetOffer{Policy: ledger.Result(0), List: 1, Price: accessPrice, Period: t.dice.Uint64N(2) * accessPeriod},
	}
}

func (t *randomTrader) randomRule() []byte {
	rules := []policy.Expression{
		policy.List(1), policy.List(1), policy.Subscription(1), policy.Or(policy.Admin(), policy.List(1)), policy.Or(policy.List(1), policy.Subscription(1)), policy.Anyone(), policy.Admin(),
	}
	b, _ := rules[t.dice.IntN(len(rules))].Bytes() // all are valid
	return b
}
