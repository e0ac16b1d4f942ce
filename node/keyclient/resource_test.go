package keyclient

import (
	"math/rand/v2"
	"slices"
	"testing"

	"filippo.io/age"

	"github.com/floe-storage/floe/access/policy"
	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/committee/ledgerrpc"
	"github.com/floe-storage/floe/committee/ledgerrpc/rpctest"
)

const minute = 60_000 // ms

// sharedPolicy is a policy of account 0 under which an owner stores files.
type sharedPolicy struct {
	t     *testing.T
	chain *rpctest.Chain
	admin *ledgerrpc.Wallet
	id    committee.ObjectID
	owner *age.X25519Identity
}

func orFail[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func newSharedPolicy(t *testing.T, version uint64, rule policy.Expression) *sharedPolicy {
	t.Helper()
	genesis := rpctest.Genesis(4)
	genesis.Version = version
	p := &sharedPolicy{t: t, chain: rpctest.New(t, genesis), owner: orFail(age.GenerateX25519Identity())}
	p.admin = ledgerrpc.NewWallet(p.chain, rpctest.Account(0))
	p.id = orFail(p.admin.Send(t.Context(), ledger.CreatePolicy{Rule: orFail(rule.Bytes()), Members: []ledger.Address{{1}}})).Object(0)
	return p
}

// now returns the time of the last block.
func (p *sharedPolicy) now() (at uint64) {
	for b := range p.chain.Events(p.t.Context(), p.chain.Height()) {
		at = b.Time
		break
	}
	return at
}

// store returns the resource of a file that is stored at a time, and which of the accounts {1} to {3} may read it then.
func (p *sharedPolicy) store(at uint64) (resource policy.Resource, readers []byte) {
	p.t.Helper()
	if err := p.chain.View(p.t.Context(), func(r ledger.Reader, _ uint64) error {
		resource = orFail(orFail(readPolicyView(r, p.id, at)).newResource(p.owner, withinOwner))
		for n := byte(1); n <= 3; n++ {
			if orFail(ledger.ReadingRefusal(r, p.id, ledger.Address{n}, resource, at)) == "" {
				readers = append(readers, n)
			}
		}
		return nil
	}); err != nil {
		p.t.Fatal(err)
	}
	return resource, readers
}

func TestFilesOfADayShareAKeyWhileNoReaderLeaves(t *testing.T) {
	t.Parallel()
	p := newSharedPolicy(t, ledger.LatestVersion(), policy.List(1))
	day, _, _ := policy.DayResource(p.now() + 24*60*minute).Day()
	first, _ := p.store(day)
	orFail(p.admin.Send(t.Context(), ledger.ChangePolicyList{Policy: ledger.Object(p.id), List: 1, Add: []ledger.Address{{2}}}))
	if later, _ := p.store(day + 600*minute); later != first {
		t.Errorf("got %x and %x", first, later)
	}
}

func TestOnlyTheOwnerKnowsTheNameOfAKey(t *testing.T) {
	t.Parallel()
	p := newSharedPolicy(t, ledger.LatestVersion(), policy.Subscription(1))
	own, _ := p.store(p.now())
	p.owner = orFail(age.GenerateX25519Identity())
	if guessed, _ := p.store(p.now()); guessed == own {
		t.Errorf("another account computes %x", own)
	}
}

// The readers take each key as soon as a file has it, and keep it.
func TestRevokedReaderHasNoKeyOfLaterFiles(t *testing.T) {
	t.Parallel()
	for seed := range uint64(12) {
		p, dice := newSharedPolicy(t, ledger.LatestVersion(), policy.List(1)), rand.New(rand.NewPCG(seed, 0))
		this, kept, now := ledger.Object(p.id), map[policy.Resource][]byte{}, p.now()
		for step := range 60 {
			now = max(now, p.now()) + dice.Uint64N(5*minute)
			list, some := 1+uint16(dice.IntN(4)/3), []ledger.Address{{1 + byte(dice.IntN(3))}}
			rules := []policy.Expression{
				policy.List(1), policy.Subscription(1), policy.And(policy.List(1), policy.Not(policy.List(2))),
				policy.Or(policy.List(1), policy.Not(policy.After(now+10*minute))),
			}
			edits := []ledger.Message{
				ledger.ChangePolicyList{Policy: this, List: list, Add: some},
				ledger.ChangePolicyList{Policy: this, List: list, Remove: some},
				ledger.GrantAccess{Policy: this, List: list, Until: now + 1 + dice.Uint64N(15*minute), Accounts: some},
				ledger.ChangePolicy{Policy: this, Rule: orFail(rules[dice.IntN(len(rules))].Bytes())},
			}
			if n := dice.IntN(2 * len(edits)); n < len(edits) {
				_, _ = p.admin.Send(t.Context(), edits[n]) // some are refused
			}
			resource, readers := p.store(now)
			for _, n := range kept[resource] {
				if !slices.Contains(readers, n) {
					t.Fatalf("seed %d, step %d: account %d may not read, and has the key of a new file", seed, step, n)
				}
			}
			kept[resource] = readers
		}
	}
}

func TestKeyOfAnEndingAccessIsNotUsedLater(t *testing.T) {
	t.Parallel()
	p := newSharedPolicy(t, ledger.LatestVersion(), policy.List(1))
	end, _, _ := policy.DayResource(p.now() + 24*60*minute).Day()
	end += 60 * minute
	orFail(p.admin.Send(t.Context(), ledger.GrantAccess{Policy: ledger.Object(p.id), List: 1, Until: end, Accounts: []ledger.Address{{2}}}))
	early, _ := p.store(end + 1) // by a clock that is ahead of the nodes
	if later, _ := p.store(end + 10*minute); later == early {
		t.Errorf("both have %x", early)
	}
}

func TestKeysLastHalfAMinuteIfTheLedgerCannotTellOfALoss(t *testing.T) {
	t.Parallel()
	crowded := newSharedPolicy(t, ledger.LatestVersion(), policy.List(1))
	for hundred := range byte(3) {
		grant := ledger.GrantAccess{Policy: ledger.Object(crowded.id), List: 1, Until: ledger.Forever}
		for n := range byte(100) {
			grant.Accounts = append(grant.Accounts, ledger.Address{9, hundred, n})
		}
		orFail(crowded.admin.Send(t.Context(), grant))
	}
	for name, p := range map[string]*sharedPolicy{
		"version 7":     newSharedPolicy(t, 7, policy.List(1)),
		"an owner":      newSharedPolicy(t, ledger.LatestVersion(), policy.Owns(policy.ID{1})),
		"many accesses": crowded,
	} {
		first, _ := p.store(p.now())
		if later, _ := p.store(p.now() + minute/2); later == first {
			t.Errorf("%s: both have %x", name, first)
		}
	}
}

// Nodes of earlier releases would take a named day for a file without a day.
func TestSubscriptionsKeepPlainDaysBeforeVersion8(t *testing.T) {
	t.Parallel()
	p := newSharedPolicy(t, 7, policy.Subscription(1))
	if got, _ := p.store(p.now()); got != policy.DayResource(p.now()) {
		t.Errorf("got %x", got)
	}
}
