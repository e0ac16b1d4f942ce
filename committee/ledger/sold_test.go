package ledger

import (
	"math/rand/v2"
	"testing"

	"github.com/floe-storage/floe/access/policy"
	"github.com/floe-storage/floe/committee"
)

const testDay = 86400_000 // ms

func TestNobodyPaysForAListThatMayNotRead(t *testing.T) {
	t.Parallel()
	w := newWorld(t).runBy(soldVersion)
	id := w.sale(policy.List(1), 0)
	w.must(0, ChangePolicy{Policy: Object(id), Rule: rule(t, policy.Admin())})
	buy := BuyAccess{Policy: id, List: 1, Periods: 1, MaxPrice: testPrice}
	w.refused("buy", CodeBadOffer, 1, buy)
	w.refused("give", CodeBadOffer, 1, GiveAccess{buy, accountAddress(2)})
}

func TestBuyerGetsTheRuleThatItSawOrKeepsTheMoney(t *testing.T) {
	t.Parallel()
	w := newWorld(t).runBy(soldVersion)
	id := w.sale(policy.List(1), 0)
	seen := RequireRule{Policy: id, Version: w.policy(id).Version}
	w.must(1, seen)
	w.must(0, ChangePolicy{Policy: Object(id), Rule: rule(t, policy.Subscription(1))})
	w.refused("after the change", CodeBadOffer, 1, seen)
	w.refused("of no policy", CodeNotFound, 1, RequireRule{Version: 1})
}

func TestSalesOfEarlierVersionsAreKept(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct{ sold, other policy.Expression }{
		{policy.List(1), policy.Subscription(1)}, {policy.Subscription(1), policy.List(1)},
	} {
		w := newWorld(t).runBy(soldVersion - 1)
		id := w.sale(tt.sold, 0)
		w.must(1, BuyAccess{Policy: id, List: 1, Periods: 1, MaxPrice: testPrice})
		w.runBy(soldVersion).must(0, ChangePolicy{Policy: Object(id), Rule: rule(t, policy.Anyone())})
		w.refused("sell something else", CodeBought, 0, ChangePolicy{Policy: Object(id), Rule: rule(t, tt.other)})
		w.must(0, ChangePolicy{Policy: Object(id), Rule: rule(t, tt.sold)})
	}
}

func TestDeletedPolicyLeavesNoRecords(t *testing.T) {
	t.Parallel()
	w := newWorld(t).runBy(soldVersion)
	id := w.sale(policy.List(1), 1000)
	w.must(1, BuyAccess{Policy: id, List: 1, Periods: 1, Period: 1000, MaxPrice: testPrice})
	w.time += 1000
	w.must(0, ChangePolicyList{Policy: Object(id), List: 1, Remove: []Address{accountAddress(1)}}, DeletePolicy{Object(id)})
	if n := w.countMarketKeys(id); n != 0 {
		t.Errorf("%d records are left", n)
	}
}

// randomRule returns a valid rule about two lists.
func randomRule(dice *rand.Rand, now uint64, depth int) policy.Expression {
	list := 1 + uint16(dice.IntN(5)/4)
	leaves := []policy.Expression{
		policy.List(list), policy.List(list), policy.Subscription(list), policy.Subscription(list), policy.Anyone(), policy.Admin(),
		policy.Not(policy.List(list)), policy.After(now + testDay), policy.Not(policy.After(now + testDay)),
	}
	switch n := dice.IntN(5); {
	case depth == 0 || n < 2:
		return leaves[dice.IntN(len(leaves))]
	case n == 2:
		return policy.And(randomRule(dice, now, depth-1), randomRule(dice, now, depth-1))
	}
	return policy.Or(randomRule(dice, now, depth-1), randomRule(dice, now, depth-1))
}

// randomEdit returns something that the admin of a policy may try.
func (w *world) randomEdit(dice *rand.Rand, id committee.ObjectID) Message {
	list, some := 1+uint16(dice.IntN(5)/4), []Address{accountAddress(1 + byte(dice.IntN(testAccounts-1)))}
	switch dice.IntN(8) {
	case 0:
		return SetOffer{Policy: Object(id), List: list, Price: testPrice, Period: dice.Uint64N(4) * testDay}
	case 1:
		return ChangePolicyList{Policy: Object(id), List: list, Add: some}
	case 2, 3:
		return ChangePolicyList{Policy: Object(id), List: list, Remove: some}
	case 4:
		return GrantAccess{Policy: Object(id), List: list, Until: w.time + dice.Uint64N(2*testDay), Accounts: some}
	}
	return ChangePolicy{Policy: Object(id), Rule: rule(w.t, randomRule(dice, w.time, 2))}
}

// paidAccess is a purchase as its buyer remembers it.
type paidAccess struct {
	buyer       byte
	from, until uint64
	all, days   bool // it was for all files while it lasts; for the files of its days
}

// covers reports whether the buyer has paid to read a file of a day now.
func (p paidAccess) covers(day, now uint64) bool {
	ofItsDays := day < p.until && day+testDay > p.from
	return p.all && now < p.until || p.days && ofItsDays
}

// tryPurchase lets an account buy a list, and returns what it was promised.
func (w *world) tryPurchase(id committee.ObjectID, list uint16, buyer byte) (paidAccess, bool) {
	offer, _ := ReadOffer(w.state, id, list) // without one, the purchase is refused
	if w.block(w.signed(buyer, BuyAccess{Policy: id, List: list, Periods: 1, Period: offer.Period, MaxPrice: testPrice})).Txs[0].Err() != nil {
		return paidAccess{}, false
	}
	e, err := policy.Parse(w.policy(id).Rule)
	paid := paidAccess{buyer: buyer, from: w.time, until: Forever}
	paid.days = value(w, e, err).Uses(policy.KindSubscription) && e.AllowsAllIn(policy.Subscription(list))
	paid.all = !paid.days || e.AllowsAllIn(policy.List(list))
	if offer.Period > 0 {
		paid.until = w.time + offer.Period
	}
	return paid, true
}

// countCheatedBuyers plays a random history of purchases and edits. It counts the purchases, and those whose buyer was refused a
// file that it had paid for.
func countCheatedBuyers(t *testing.T, version, seed uint64) (purchases, cheated int) {
	t.Helper()
	w, dice := newWorld(t).runBy(version), rand.New(rand.NewPCG(seed, 0))
	id := w.sale([]policy.Expression{policy.List(1), policy.Subscription(1)}[seed%2], seed%3*testDay)
	first := w.time - w.time%testDay
	var paid []paidAccess
	for range 40 {
		switch dice.IntN(6) {
		case 0:
			w.time += dice.Uint64N(2 * testDay)
		case 1:
			if p, ok := w.tryPurchase(id, 1+uint16(dice.IntN(5)/4), 1+byte(dice.IntN(testAccounts-1))); ok {
				paid = append(paid, p)
			}
		default:
			w.block(w.signed(0, w.randomEdit(dice, id)))
		}
		for _, p := range paid {
			for day := first - min(first, testDay); day <= w.time; day += testDay {
				if p.covers(day, w.time) && w.refusal(id, p.buyer, policy.NamedDayResource(day, [16]byte{1})) != "" {
					return len(paid), 1
				}
			}
		}
	}
	return len(paid), 0
}

func TestWhatWasBoughtStaysWhateverTheSellerDoes(t *testing.T) {
	t.Parallel()
	var purchases, cheatedBefore int
	for seed := range uint64(100) {
		bought, cheated := countCheatedBuyers(t, soldVersion, seed)
		if cheated > 0 {
			t.Errorf("seed %d: a buyer may not read what it has paid for", seed)
		}
		purchases += bought
		if cheatedBefore == 0 {
			_, cheatedBefore = countCheatedBuyers(t, soldVersion-1, seed)
		}
	}
	if purchases < 100 || cheatedBefore == 0 {
		t.Errorf("the histories prove little: %d purchases, and %d cheated under the earlier rules", purchases, cheatedBefore)
	}
}
