package ledger

import (
	"crypto/rand"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/floe-storage/floe/access/ibe"
	"github.com/floe-storage/floe/access/keygen"
	"github.com/floe-storage/floe/access/policy"
	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/longtest"
)

func rule(t testing.TB, e policy.Expression) []byte {
	t.Helper()
	b, err := e.Bytes()
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// refusal returns why an account may not read a blob object under a policy, or "" if it may.
func (w *world) refusal(id committee.ObjectID, reader byte, resource policy.Resource) string {
	w.t.Helper()
	text, err := ReadingRefusal(w.state, id, accountAddress(reader), resource, w.time)
	return value(w, text, err)
}

func TestPolicyDecidesByTheState(t *testing.T) {
	t.Parallel()
	w := newWorld(t).runBy(accessVersion)
	blob := w.addBlob(2, 1, 3, true, true)
	storage := w.must(3, ReserveStorage{Size: 20_000, Epochs: 3})[0]
	pool := w.must(3, CreatePool{Object(storage)})[0]
	id := w.must(0, CreatePolicy{Rule: rule(t, policy.Or(policy.List(1), policy.Pool(pool), policy.BlobOwner())), Members: []Address{accountAddress(1)}})[0]
	named := policy.ObjectResource(blob)
	check := func(when, want string) {
		t.Helper()
		got := ""
		for n := range byte(testAccounts) {
			if w.refusal(id, n, named) == "" {
				got += string('0' + n)
			}
		}
		if got != want {
			t.Errorf("%s: accounts %s may read, want %s", when, got, want)
		}
	}
	check("at first", "123")
	w.must(0, ChangePolicyList{Policy: Object(id), List: 1, Remove: []Address{accountAddress(1)}, Add: []Address{accountAddress(4)}})
	check("after a change of the list", "234")
	w.must(2, TransferObject{Object(blob), accountAddress(1)})
	w.must(3, TransferObject{Object(pool), accountAddress(0)})
	check("after new owners", "014")
	w.must(1, DeleteBlob{Object(blob)})
	check("without the blob", "04")
	w.must(0, ChangePolicy{Policy: Object(id), Rule: rule(t, policy.And(policy.Admin(), policy.After(w.time+1000)))})
	if got := w.refusal(id, 0, named); !strings.Contains(got, "opens at") {
		t.Errorf("before the time: got %q", got)
	}
	w.time += 1000
	check("after the time", "0")
	p, err := ReadPolicy(w.state, id)
	if err != nil || p.Version != 2 || p.Members != 1 || p.Deposit == 0 {
		t.Errorf("policy is %+v, %v", p, err)
	}
	var found []committee.ObjectID
	AscendPolicies(w.state, accountAddress(0), func(id committee.ObjectID) bool { found = append(found, id); return true })
	if !slices.Equal(found, []committee.ObjectID{id}) {
		t.Errorf("the admin has policies %v", found)
	}
}

func TestPolicyRefusals(t *testing.T) {
	t.Parallel()
	w := newWorld(t).runBy(accessVersion)
	admin, zero := rule(t, policy.Admin()), Address{}
	id := Object(w.must(0, CreatePolicy{Rule: admin, Members: []Address{accountAddress(1)}})[0])
	frozen := Object(w.must(0, CreatePolicy{Rule: admin, Frozen: true})[0])
	for _, tt := range []struct {
		name string
		code Code
		from byte
		m    Message
	}{
		{"no rule", CodeBadRule, 0, CreatePolicy{}},
		{"a malformed rule", CodeBadRule, 0, CreatePolicy{Rule: []byte{99}}},
		{"an account twice", CodeInList, 0, CreatePolicy{Rule: admin, Members: []Address{accountAddress(1), accountAddress(1)}}},
		{"nobody in a list", CodeNobody, 0, CreatePolicy{Rule: admin, Members: []Address{zero}}},
		{"no money for the deposit", CodeInsufficientFunds, 4, CreatePolicy{Rule: admin}},
		{"another's policy", CodeNotOwner, 1, ChangePolicy{Policy: id, Freeze: true}},
		{"another's list", CodeNotOwner, 1, ChangePolicyList{Policy: id, List: 1}},
		{"another's policy to delete", CodeNotOwner, 1, DeletePolicy{id}},
		{"no policy", CodeNotFound, 0, DeletePolicy{Object(committee.ObjectID{5})}},
		{"nothing to change", CodeBadRule, 0, ChangePolicy{Policy: id}},
		{"a bad new rule", CodeBadRule, 0, ChangePolicy{Policy: id, Rule: []byte{99}}},
		{"a frozen policy", CodeFrozen, 0, ChangePolicy{Policy: frozen, Rule: admin}},
		{"a frozen policy to delete", CodeFrozen, 0, DeletePolicy{frozen}},
		{"an account that is not in the list", CodeNotFound, 0, ChangePolicyList{Policy: id, List: 2, Remove: []Address{accountAddress(1)}}},
		{"an account that is in the list", CodeInList, 0, ChangePolicyList{Policy: id, List: 1, Add: []Address{accountAddress(1)}}},
		{"a policy with members", CodeListNotEmpty, 0, DeletePolicy{id}},
	} {
		w.refused(tt.name, tt.code, tt.from, tt.m)
	}
	// The deposit comes back, whoever is the admin then.
	before := w.account(2).Balance
	w.must(0, ChangePolicyList{Policy: id, List: 1, Remove: []Address{accountAddress(1)}}, ChangePolicy{Policy: id, Admin: accountAddress(2)})
	p, err := ReadPolicy(w.state, id.ID)
	if err != nil {
		t.Fatal(err)
	}
	tx := w.tx(2, DeletePolicy{id})
	w.must(2, DeletePolicy{id})
	if got, want := w.account(2).Balance, before+p.Deposit-tx.Fee; got != want || p.Deposit == 0 {
		t.Errorf("balance after deleting: got %d, want %d", got, want)
	}
	older := newWorld(t).runBy(3)
	if r := older.block(older.signed(0, CreatePolicy{Rule: admin})).Txs[0]; Code(r.Code) != CodeMalformed || r.Fee != 0 {
		t.Errorf("under version 3 of the rules: got %+v, want CodeMalformed for free", r)
	}
}

// keyMakers are the nodes of a world in a key ceremony.
type keyMakers struct {
	*world
	secrets [4]keygen.Receiver
}

func newKeyMakers(t *testing.T) *keyMakers {
	k := &keyMakers{world: newWorld(t).runBy(accessVersion).operated(4)}
	k.must(0, CreatePolicy{Rule: rule(t, policy.Admin())})
	for i := range k.secrets {
		var err error
		if k.secrets[i], err = keygen.NewReceiver(rand.Reader); err != nil {
			t.Fatal(err)
		}
	}
	return k
}

// place returns a node's place in the ceremony.
func (k *keyMakers) place(n byte) int {
	return slices.IndexFunc(k.ceremony().Members, func(m CeremonyMember) bool { return m.Node == nodeID(n) })
}

func (k *keyMakers) ceremony() Ceremony {
	k.t.Helper()
	c, err := ReadCeremony(k.state, k.height+1)
	return value(k.world, c, err)
}

// step lets a node do its part of the present step.
func (k *keyMakers) step(n byte) {
	k.t.Helper()
	k.must(operator(n), k.message(n))
}

func (k *keyMakers) message(n byte) Message {
	k.t.Helper()
	c, err := ReadCeremony(k.state, k.height+1)
	if err != nil || c.Step == StepJoin || c.Failed(k.height+1) {
		return JoinCeremony{nodeID(n), k.secrets[n].Key()}
	}
	board, err := ReadBoard(k.state, c)
	table := value(k.world, board, err)
	read, err := keygen.Read(table)
	if err != nil {
		k.t.Fatal(err)
	}
	switch c.Step {
	case StepDeal:
		deal, err := read.Deal(rand.Reader, k.place(n))
		return DealShares{nodeID(n), c.Attempt, value(k.world, deal, err)}
	case StepCheck:
		found, err := read.Check(rand.Reader, k.place(n), k.secrets[n])
		return CheckShares{nodeID(n), c.Attempt, value(k.world, found, err)}
	default:
		o, err := read.Outcome()
		return ConfirmKey{nodeID(n), c.Attempt, value(k.world, o, err).Key.Bytes()}
	}
}

// finish checks that the network has a key for which the given nodes have right shares.
func (k *keyMakers) finish(active ...byte) {
	k.t.Helper()
	key, err := ReadNetworkKey(k.state)
	if err != nil {
		k.t.Fatal(err)
	}
	public, err := ibe.ParseNetworkKey(key.Points)
	if err != nil {
		k.t.Fatal(err)
	}
	board, err := ReadBoard(k.state, k.ceremony())
	read, err2 := keygen.Read(value(k.world, board, err))
	if err2 != nil {
		k.t.Fatal(err2)
	}
	o, err := read.Outcome()
	if err != nil {
		k.t.Fatal(err)
	}
	r, err := ibe.NewRequester(rand.Reader)
	if err != nil {
		k.t.Fatal(err)
	}
	var parts []ibe.SeatKey
	for n := range byte(4) {
		if h := key.Holders[k.place(n)]; h.Active != slices.Contains(active, n) || h.Node != nodeID(n) {
			k.t.Errorf("node %d: %+v, want %v to be active", n, h, active)
		} else if !h.Active {
			continue
		}
		shares, err := read.Shares(o, k.place(n), k.secrets[n])
		for _, s := range value(k.world, shares, err) {
			part, err := s.Release(rand.Reader, []byte("identity"), r.Key)
			parts = append(parts, ibe.SeatKey{Seat: s.Seat, Key: value(k.world, part, err)})
		}
	}
	sealed, wrong, err := public.Combine(parts, []byte("identity"), r.Key)
	if err != nil || len(wrong) > 0 || public.Public().Check(r.Open(sealed), []byte("identity")) != nil {
		k.t.Errorf("the shares of %v do not give the key: %v, wrong %v", active, err, wrong)
	}
}

func TestKeyCeremony(t *testing.T) {
	t.Parallel()
	k := newKeyMakers(t)
	for step := range StepFinished {
		for n := range byte(4) {
			if _, err := ReadNetworkKey(k.state); err == nil {
				k.must(operator(n), ConfirmKey{nodeID(n), 1, k.networkPoints()}) // the last one confirms late
				continue
			}
			if c, err := ReadCeremony(k.state, k.height+1); err == nil && c.Step != step {
				t.Fatalf("step %v, want %v", c.Step, step)
			}
			k.step(n)
		}
	}
	k.finish(0, 1, 2, 3)
	k.refused("join again", CodeWrongStep, operator(0), JoinCeremony{nodeID(0), k.secrets[0].Key()})
	k.refused("confirm again", CodeWrongStep, operator(0), ConfirmKey{nodeID(0), 1, k.networkPoints()})
}

// networkPoints returns the network's key.
func (k *keyMakers) networkPoints() []byte {
	k.t.Helper()
	key, err := ReadNetworkKey(k.state)
	return value(k.world, key, err).Points
}

// One of four nodes is silent from some step on. The others make the key without it, once its time is up.
func TestLongKeyCeremonyWithoutOne(t *testing.T) {
	longtest.SkipUnlessWanted(t)
	t.Parallel()
	for silent := range StepFinished {
		k := newKeyMakers(t)
		for step := range StepFinished {
			for n := range byte(4) {
				if _, err := ReadNetworkKey(k.state); err != nil && (n != 1 || step < silent) {
					k.step(n)
				}
			}
			if step < StepConfirm && (step == StepJoin || silent != StepJoin) && step >= silent { // the step waits for the silent one
				if c := k.ceremony(); c.Step != step {
					t.Fatalf("silent from %v: step %v began too early", silent, c.Step)
				}
				k.height += stepBlocks + 1
			}
		}
		k.finish(0, 2, 3)
	}
}

// If too few take part, the next ceremony begins anew with those who are members then.
func TestKeyCeremonyBeginsAgain(t *testing.T) {
	t.Parallel()
	k := newKeyMakers(t)
	k.step(0)
	k.step(1)
	k.height += stepBlocks + 1
	if c := k.ceremony(); c.Step != StepJoin || !c.Failed(k.height+1) {
		t.Fatalf("two of four: %+v", c)
	}
	k.step(2)
	if c := k.ceremony(); c.Attempt != 2 || c.Failed(k.height+1) || c.countSeats(StepDeal) == 0 {
		t.Fatalf("after the next one has joined: %+v", c)
	}
	k.refused("deal of the first attempt", CodeWrongStep, operator(2), DealShares{nodeID(2), 1, nil})
	k.refused("check too early", CodeWrongStep, operator(2), CheckShares{Node: nodeID(2), Attempt: 2})
	k.refused("join twice", CodeWrongStep, operator(2), JoinCeremony{nodeID(2), k.secrets[2].Key()})
	k.refused("join for another's node", CodeNotOwner, operator(2), JoinCeremony{nodeID(0), k.secrets[2].Key()})
	k.step(0)
	k.step(1)
	k.step(3)
	k.refused("deal nonsense", CodeBadSize, operator(2), DealShares{nodeID(2), 2, []byte("nonsense")})
}

func TestKeyCeremonyNeedsPolicy(t *testing.T) {
	t.Parallel()
	w := newWorld(t).runBy(accessVersion).operated(4)
	w.refused("without a policy", CodeWrongStep, operator(0), JoinCeremony{Node: nodeID(0)})
}

// In the ceremony that makes the key, a liar pays and has no part in it. Whoever accuses an honest dealer pays instead, and
// the accusation changes nothing.
func TestNodeThatDealsAWrongShareOrAccusesWronglyLosesStake(t *testing.T) {
	t.Parallel()
	for _, liar := range []int{-1, 2} { // -1: everybody is honest
		k := newKeyMakers(t)
		k.runBy(nextKeyVersion)
		h := &heirs{world: k.world}
		for n := range byte(4) {
			k.step(n)
		}
		for n := range byte(4) {
			m := k.message(n).(DealShares)
			if int(n) == liar {
				m.Deal[len(m.Deal)-proofSize-1] ^= 1 // of the last seat
			}
			k.must(operator(n), m)
		}
		accuser, last := byte(0), len(k.ceremony().Members)-1
		for nodeID(accuser) != k.ceremony().Members[last].Node {
			accuser++
		}
		honest := byte(slices.Index([]bool{accuser != 0, accuser != 1}, true))
		accuse := AccuseDealers{Node: nodeID(accuser), Attempt: 1, Disputes: k.message(accuser).(CheckShares).Disputes}
		if (len(accuse.Disputes) == 1) != (liar >= 0 && int(accuser) != liar) {
			t.Fatalf("liar %d, accuser %d: got %d disputes", liar, accuser, len(accuse.Disputes))
		}
		wrong := keygen.Dispute{Dealer: uint16(k.place(honest)), Seat: k.firstSeat(last)}
		k.refused("nobody", CodeBadSize, operator(accuser), AccuseDealers{Node: nodeID(accuser), Attempt: 1})
		k.refused("too many", CodeBadSize, operator(accuser), AccuseDealers{Disputes: make([]keygen.Dispute, maxKeyDisputes+1)})
		k.refused("with the old message", CodeBadDeal, operator(accuser), CheckShares{nodeID(accuser), 1, []keygen.Dispute{wrong}})
		want := fmt.Sprintf("[%d for 5]", accuser)
		if liar >= 0 && len(accuse.Disputes) > 0 {
			want = fmt.Sprintf("[%d for 5 %d for 5]", liar, accuser)
		}
		accuse.Disputes = append(accuse.Disputes, wrong, wrong)
		h.apply(h.signed(operator(accuser), accuse))
		if got := fmt.Sprint(h.penalized); got != want {
			t.Errorf("liar %d: penalized %s, want %s", liar, got, want)
		}
		for n := range byte(4) {
			if n != accuser {
				k.must(operator(n), CheckShares{Node: nodeID(n), Attempt: 1})
			}
		}
		for n := range byte(4) {
			if _, err := ReadNetworkKey(k.state); err != nil {
				k.step(n)
			} else {
				k.must(operator(n), ConfirmKey{nodeID(n), 1, k.networkPoints()})
			}
		}
		k.finish(0, 1, 2, 3)
		board, err := ReadBoard(k.state, k.ceremony())
		read, err2 := keygen.Read(value(k.world, board, err))
		o, err := value(k.world, read, err2).Outcome()
		if dealers := len(value(k.world, o, err).Dealers); dealers != 4-min(liar+1, 1) {
			t.Errorf("liar %d: the key has %d dealers", liar, dealers)
		}
	}
}

// firstSeat returns the first seat of a member of the ceremony.
func (k *keyMakers) firstSeat(member int) uint16 {
	seat := uint16(1)
	for _, m := range k.ceremony().Members[:member] {
		seat += m.Seats
	}
	return seat
}
