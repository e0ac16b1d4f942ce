package ledger

import (
	"crypto/ed25519"
	"crypto/rand"
	"fmt"
	"maps"
	"slices"
	"sync"
	"testing"

	"github.com/floe-storage/floe/access/ibe"
	"github.com/floe-storage/floe/access/keygen"
	"github.com/floe-storage/floe/access/policy"
	"github.com/floe-storage/floe/access/request"
	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/longtest"
	"github.com/floe-storage/floe/shard/bcs"
)

// heirs are the nodes of a world that pass the network's key on. Each has the shares of the latest generation.
type heirs struct {
	*world
	receivers map[byte]keygen.Receiver
	shares    map[byte][]ibe.Share
	public    ibe.PublicKey
	proofs    map[int][]byte // of the deals, by dealer; with them, these nodes dispute as earlier releases did
	penalized []string       // nodes and their faults
	table     struct {       // what was on the board when the present step began
		generation, attempt uint32
		step                CeremonyStep
		read                *keygen.Ceremony
	}
}

// apply applies a block, and notes who was penalized.
func (h *heirs) apply(txs ...[]byte) {
	h.t.Helper()
	out := h.block(txs...)
	events := out.Events
	for _, r := range out.Txs {
		if err := r.Err(); err != nil {
			h.t.Fatal(err)
		}
		events = append(events, r.Events...)
	}
	for _, e := range events {
		v, err := e.Parse()
		if p, ok := value(h.world, v, err).(NodePenalized); ok && p.Amount > 0 {
			n := byte(0)
			for nodeID(n) != p.Node {
				n++
			}
			h.penalized = append(h.penalized, fmt.Sprintf("%d for %d", n, p.Fault))
		}
	}
}

// honestHeirs are the heirs with which tests begin, because the key's mathematics takes long. The first ones have just made
// the key. Each of the next ones has done one more step of passing it on to nodes 4 to 7.
var honestHeirs struct {
	mu    sync.Mutex // mu guards the field below.
	after []*heirs
}

// newHeirs returns a world whose first four nodes have made a key by the rules of version 4. The rules are now of version 5.
func newHeirs(t *testing.T) *heirs { return newHeirsAt(t, StepJoin) }

// newHeirsAt returns heirs that come to a step of passing the key on to nodes 4 to 7. At StepJoin they have yet to be
// replaced.
func newHeirsAt(t *testing.T, step CeremonyStep) *heirs {
	t.Helper()
	honestHeirs.mu.Lock()
	defer honestHeirs.mu.Unlock()
	for done := len(honestHeirs.after); done <= int(step); done++ {
		var h *heirs
		if done == 0 {
			h = makeHeirs(t)
		} else if h = honestHeirs.after[done-1].fork(t); done == 1 {
			h.replace(4, 5, 6, 7)
		}
		if done > 0 {
			h.step(0, 1, 2, 3, 4, 5, 6, 7)
		}
		honestHeirs.after = append(honestHeirs.after, h)
	}
	return honestHeirs.after[step].fork(t)
}

func (h *heirs) fork(t *testing.T) *heirs {
	next := *h
	next.world, next.receivers, next.shares = h.world.fork(t), maps.Clone(h.receivers), maps.Clone(h.shares)
	next.table.read, next.proofs = nil, maps.Clone(h.proofs)
	return &next
}

func makeHeirs(t *testing.T) *heirs {
	t.Helper()
	k := newKeyMakers(t)
	for range StepFinished {
		for n := range byte(4) {
			if _, err := ReadNetworkKey(k.state); err != nil {
				k.step(n)
			}
		}
	}
	h := &heirs{world: k.world, receivers: map[byte]keygen.Receiver{}, shares: map[byte][]ibe.Share{}, proofs: map[int][]byte{}}
	h.public = h.key().Public()
	board, err := ReadBoard(k.state, k.ceremony())
	read, err2 := keygen.Read(value(k.world, board, err))
	o, err := value(k.world, read, err2).Outcome()
	outcome := value(k.world, o, err)
	for n := range byte(4) {
		shares, err := read.Shares(outcome, k.place(n), k.secrets[n])
		h.shares[n] = value(k.world, shares, err)
	}
	h.must(operator(3), ConfirmKey{nodeID(3), 1, k.networkPoints()}) // the others were enough
	h.runBy(reshareVersion)
	return h
}

func (h *heirs) key() ibe.NetworkKey {
	h.t.Helper()
	k, err := ReadNetworkKey(h.state)
	points, err2 := ibe.ParseNetworkKey(value(h.world, k, err).Points)
	return value(h.world, points, err2)
}

// replace gives new nodes the most stake, and chooses them for the next committee.
func (h *heirs) replace(nodes ...byte) {
	h.t.Helper()
	h.with(func(p *Params) { p.CommitteeSize = uint32(len(nodes)) })
	for n := range byte(20) {
		id := nodeID(n)
		if _, err := ReadNode(h.state, id); err != nil {
			if slices.Contains(nodes, n) {
				h.join(n, 1000*FrostPerWAL)
			}
		} else if !slices.Contains(nodes, n) {
			h.restake(n, 10*FrostPerWAL)
		}
	}
	h.choose()
}

func (h *heirs) resharing() Resharing {
	h.t.Helper()
	r, err := ReadResharing(h.state)
	return value(h.world, r, err)
}

// read returns what was on the board when the present step began. That is enough for what nodes send during a step.
func (h *heirs) read() *keygen.Ceremony {
	h.t.Helper()
	r, t := h.resharing(), &h.table
	if t.read == nil || t.generation != r.Generation || t.attempt != r.Attempt || t.step != r.Step {
		board, err := ReadResharingBoard(h.state, r)
		if value(h.world, board, err).Unproven {
			board.Unproven = false
			for dealer, deal := range board.Former.Deals {
				board.Former.Deals[dealer] = append(deal, h.proofs[dealer]...)
			}
		}
		read, err2 := keygen.Read(board)
		t.generation, t.attempt, t.step, t.read = r.Generation, r.Attempt, r.Step, value(h.world, read, err2)
	}
	return t.read
}

// message returns what a node sends at the present step, or nil if it has no part in it.
func (h *heirs) message(n byte) Message {
	h.t.Helper()
	r := h.resharing()
	member := slices.IndexFunc(r.Members, func(m CeremonyMember) bool { return m.Node == nodeID(n) })
	former := slices.IndexFunc(r.Former, func(f FormerHolder) bool { return f.Node == nodeID(n) })
	switch {
	case r.Step == StepDeal && former >= 0 && r.Former[former].State == FormerExpected:
		m := DealResharing{Node: nodeID(n), Generation: r.Generation, Attempt: r.Attempt}
		read := h.read()
		for _, s := range h.shares[n][:r.DealtSeats(r.Former[former])] {
			deal, err := read.PassOn(rand.Reader, s)
			if size := len(value(h.world, deal, err)) - proofSize; !isResharingProven(h.state, r.Generation) {
				deal, h.proofs[int(s.Seat)-1] = deal[:size], deal[size:]
			}
			m.Deals = append(m.Deals, deal...)
		}
		return m
	case r.Step == StepDeal || member < 0:
		return nil
	case r.Step == StepJoin:
		receiver, err := keygen.NewReceiver(rand.Reader)
		h.receivers[n] = value(h.world, receiver, err)
		return JoinResharing{nodeID(n), r.Generation, r.Attempt, receiver.Key()}
	case r.Step == StepCheck:
		found, err := h.read().Check(rand.Reader, member, h.receivers[n])
		return CheckResharing{nodeID(n), r.Generation, r.Attempt, value(h.world, found, err)}
	}
	o, err := h.read().Outcome()
	return ConfirmResharing{nodeID(n), r.Generation, r.Attempt, value(h.world, o, err).Key.Bytes()}
}

// step lets nodes do their part of the present step, and waits for its end.
func (h *heirs) step(nodes ...byte) {
	h.t.Helper()
	before := h.resharing()
	for _, n := range nodes {
		if m := h.message(n); m != nil {
			h.apply(h.signed(operator(n), m))
		}
	}
	if h.apply(); h.resharing().Step == before.Step && h.resharing().Attempt == before.Attempt {
		h.height = before.Deadline
		h.apply()
	}
}

// take gives nodes their new shares, once the step of confirming is over.
func (h *heirs) take(nodes ...byte) {
	h.t.Helper()
	r, read := h.resharing(), h.read()
	o, err := read.Outcome()
	outcome := value(h.world, o, err)
	h.shares = map[byte][]ibe.Share{}
	for _, n := range nodes {
		member := slices.IndexFunc(r.Members, func(m CeremonyMember) bool { return m.Node == nodeID(n) })
		shares, err := read.Shares(outcome, member, h.receivers[n])
		h.shares[n] = value(h.world, shares, err)
	}
}

// opens checks that the shares of nodes open what was encrypted with the first key.
func (h *heirs) opens(nodes ...byte) {
	h.t.Helper()
	reader, err := ibe.NewRequester(rand.Reader)
	if err != nil {
		h.t.Fatal(err)
	}
	var parts []ibe.SeatKey
	for _, n := range nodes {
		for _, s := range h.shares[n] {
			part, err := s.Release(rand.Reader, []byte("identity"), reader.Key)
			parts = append(parts, ibe.SeatKey{Seat: s.Seat, Key: value(h.world, part, err)})
		}
	}
	sealed, wrong, err := h.key().Combine(parts, []byte("identity"), reader.Key)
	if err != nil || len(wrong) > 0 || h.public.Check(reader.Open(sealed), []byte("identity")) != nil {
		h.t.Errorf("the shares of %v do not open: %v, wrong %v", nodes, err, wrong)
	}
}

// mustStay reports whether a node that leaves for good has to wait for its successors.
func (h *heirs) mustStay(n byte) bool {
	return (&execution{state: NewOverlay(h.state)}).mustPassKeyOn(nodeID(n))
}

func (h *heirs) term() KeyTerm {
	h.t.Helper()
	t, err := ReadKeyTerm(h.state)
	return value(h.world, t, err)
}

// Three epochs replace all holders of a key that was made by older rules. It stays the same.
func TestLongFileOpensEvenIfNoneOfTheNodesIsLeftThatMadeTheKey(t *testing.T) {
	longtest.SkipUnlessWanted(t)
	t.Parallel()
	h := newHeirs(t)
	last := []byte{0, 1, 2, 3}
	for i, next := range [][]byte{{4, 5, 6, 7}, {8, 9, 10}, {11, 12, 13, 14, 15}} {
		h.replace(next...)
		all := slices.Concat(last, next)
		for step := StepJoin; step < StepFinished; step++ {
			if got := h.resharing(); got.Step != step || got.Epoch != h.system().Epoch+1 || got.Attempt != 1 {
				t.Fatalf("got %+v, want step %v", got, step)
			}
			if !h.mustStay(last[0]) || h.mustStay(next[0]) {
				t.Errorf("step %v: former holders may leave, or new ones may not", step)
			}
			h.step(all...)
		}
		h.take(next...)
		if got := h.term().Generation; got != uint32(i+1) {
			t.Errorf("before the epoch: got generation %d, want %d", got, i+1)
		}
		h.turn()
		if got := h.term(); got.Generation != uint32(i+2) || got.Epoch != h.system().Epoch || got.Height != h.height {
			t.Errorf("after the epoch: got %+v, want generation %d", got, i+2)
		}
		h.opens(next...)
		if h.mustStay(last[0]) {
			t.Error("former holders may not leave after the change")
		}
		k, err := ReadNetworkKey(h.state)
		if err != nil || len(k.Holders) != len(next) || k.Epoch != 1 {
			t.Errorf("got %+v, %v", k, err)
		}
		h.hand()
		last = next
	}
	var kept []byte // generations with deals
	h.state.Ascend([]byte{keyCeremony, resharingDeal}, []byte{keyCeremony, resharingDeal + 1}, func(key, _ []byte) bool {
		if !slices.Contains(kept, key[5]) {
			kept = append(kept, key[5])
		}
		return true
	})
	if !slices.Equal(kept, []byte{3, 4}) || h.state.Get(ceremonyKeyOf(ceremonyDeal, 0)) != nil {
		t.Errorf("the state has the deals of generations %v, want those of the last two", kept)
	}
}

// One of the nodes does wrong or nothing at some step. The others pass the key on without it, and only liars and absent
// dealers pay.
func TestLongResharingWithoutOne(t *testing.T) {
	longtest.SkipUnlessWanted(t)
	t.Parallel()
	for name, tt := range map[string]struct {
		node      byte // 0 to 2 are former holders, and 4 to 7 are new ones
		step      CeremonyStep
		lie       func(m Message) Message // nil: it does nothing from that step on
		penalized string
	}{
		"does not join":    {5, StepJoin, nil, "[]"},
		"does not deal":    {1, StepDeal, nil, "[1 for 6]"},
		"does not check":   {5, StepCheck, nil, "[]"},
		"does not confirm": {5, StepConfirm, nil, "[]"},
		"deals a wrong share": {1, StepDeal, func(m Message) Message {
			d := m.(DealResharing)
			d.Deals[len(d.Deals)-1] ^= 1 // of the last seat
			return d
		}, "[1 for 5]"},
		"accuses the honest": {5, StepCheck, func(m Message) Message {
			c := m.(CheckResharing)
			c.Disputes = []keygen.Dispute{{Dealer: 0, Seat: 8}, {Dealer: 9, Seat: 8}}
			return c
		}, "[5 for 5]"},
		"accuses nobody": {5, StepCheck, func(m Message) Message {
			c := m.(CheckResharing)
			c.Disputes = []keygen.Dispute{{Dealer: 99, Seat: 99}}
			return c
		}, "[5 for 5]"},
		"confirms another key": {5, StepConfirm, func(m Message) Message {
			c := m.(ConfirmResharing)
			copy(c.Points[len(c.Points)-96:], c.Points)
			return c
		}, "[]"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := newHeirsAt(t, tt.step)
			if tt.step == StepJoin {
				h.replace(4, 5, 6, 7)
			}
			for step := tt.step; step < StepFinished; step++ {
				if got := h.resharing(); got.Step != step || got.Attempt != 1 {
					t.Fatalf("got %+v, want step %v", got, step)
				}
				nodes := []byte{0, 1, 2, 3, 4, 5, 6, 7}
				if step == tt.step && tt.lie != nil {
					h.apply(h.signed(operator(tt.node), tt.lie(h.message(tt.node))))
				}
				h.step(slices.DeleteFunc(nodes, func(n byte) bool { return n == tt.node })...)
			}
			active := []byte{4, 5, 6, 7}
			if tt.node >= 4 {
				active = slices.Delete(active, int(tt.node-4), int(tt.node-3))
			}
			h.take(active...)
			h.time += testDuration
			h.apply()
			h.opens(active...)
			if got := fmt.Sprint(h.penalized); got != tt.penalized {
				t.Errorf("penalized: %s, want %s", got, tt.penalized)
			}
		})
	}
}

// An attempt that fails is followed by another one, with the committee that is known then. Messages of the first attempt,
// of others and with nonsense are refused.
func TestLongResharingBeginsAgain(t *testing.T) {
	longtest.SkipUnlessWanted(t)
	t.Parallel()
	h := newHeirsAt(t, StepDeal)
	deal := h.message(0).(DealResharing)
	changed, short := deal, deal
	changed.Deals = slices.Clone(deal.Deals)
	changed.Deals[5] ^= 1
	short.Deals = deal.Deals[1:]
	h.refused("a changed deal", CodeBadDeal, operator(0), changed)
	h.refused("a short deal", CodeBadSize, operator(0), short)
	h.refused("another's deal", CodeNotOwner, operator(1), deal)
	deal.Node = nodeID(5)
	h.refused("the deal of a node without shares", CodeNotMember, operator(5), deal)
	h.refused("to join too late", CodeWrongStep, operator(4), JoinResharing{Node: nodeID(4), Generation: 2, Attempt: 1})
	h.refused("to check too early", CodeWrongStep, operator(4), CheckResharing{Node: nodeID(4), Generation: 2, Attempt: 1})
	h.refused("too many disputes", CodeBadSize, operator(4), CheckResharing{Disputes: make([]keygen.Dispute, maxKeyDisputes+1)})
	h.step(0, 1) // of four
	if got := h.resharing(); got.Attempt != 2 || got.Step != StepJoin {
		t.Fatalf("got %+v, want another attempt", got)
	}
	h.refused("a deal of the first attempt", CodeWrongStep, operator(0), deal)
	h.turn()
	h.hand()
	for step := StepJoin; step < StepFinished; step++ {
		if step == StepConfirm {
			h.refused("another key", CodeBadDeal, operator(4), ConfirmResharing{nodeID(4), 2, 2, make([]byte, len(h.message(4).(ConfirmResharing).Points))})
			h.take(4, 5, 6, 7)
			for _, n := range []byte{4, 5, 6} { // the last one is late
				h.apply(h.signed(operator(n), h.message(n)))
			}
			late := h.message(7)
			h.height = h.resharing().Deadline
			h.apply()
			h.opens(4, 5, 6)
			h.apply(h.signed(operator(7), late))
			h.refused("to confirm twice", CodeWrongStep, operator(7), late)
			break
		}
		h.step(0, 1, 2, 3, 4, 5, 6, 7)
	}
	k, err := ReadNetworkKey(h.state)
	if err != nil || slices.ContainsFunc(k.Holders, func(h KeyHolder) bool { return !h.Active }) || h.term().Generation != 2 {
		t.Errorf("got %+v, %v, want four active holders of generation 2", k, err)
	}
}

// The key is passed on after some epochs, and earlier if more than half of the seats that may fail are gone.
func TestKeyIsPassedOnEveryFewEpochsOrWhenTooFewHoldersAreInTheCommittee(t *testing.T) {
	t.Parallel()
	h := newHeirs(t)
	h.state.Set(keyRulesKey(), encode(KeyRules{Epochs: 3}))
	for e := 2; e <= 4; e++ {
		h.choose()
		if _, err := ReadResharing(h.state); (err == nil) != (e == 4) {
			t.Errorf("before epoch %d: %v", e, err)
		}
		h.next()
	}
	k, err := ReadNetworkKey(h.state)
	if err != nil {
		t.Fatal(err)
	}
	members := h.assignment(h.system().Epoch)
	for left, want := range []bool{true, true, true, true, false} { // seats: 9, 9, 5, 5; 19 are needed
		a := assignment{Members: members.Members[:left]}
		if got := isShortOfHolders(k, a); got != want {
			t.Errorf("with %d of 4 holders: got %t", left, got)
		}
	}
	older := newHeirs(t)
	older.runBy(accessVersion)
	older.replace(4, 5, 6, 7)
	if _, err := ReadResharing(older.state); err == nil {
		t.Error("version 4 of the rules passes the key on")
	}
	if r := older.block(older.signed(0, JoinResharing{Node: nodeID(0)})).Txs[0]; Code(r.Code) != CodeMalformed || r.Fee != 0 {
		t.Errorf("under version 4 of the rules: got %+v, want CodeMalformed for free", r)
	}
}

func (h *heirs) assignment(e committee.Epoch) assignment {
	h.t.Helper()
	a, err := readAssignment(h.state, e)
	return value(h.world, a, err)
}

// A holder that sends a wrong part of a key to a reader pays for it, once in an epoch. Nobody can accuse an honest one.
func TestLongNodeThatSendsAWrongPartOfAKeyLosesStakeIfReported(t *testing.T) {
	longtest.SkipUnlessWanted(t)
	t.Parallel()
	h := newHeirsAt(t, StepFinished)
	h.take(4, 5, 6, 7)
	h.turn()
	reader, err := ibe.NewRequester(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	item := request.Item{Policy: committee.ObjectID{1}, Resource: policy.ObjectResource(committee.ObjectID{2})}
	r := &request.Request{Key: request.KeyID(h.public), Items: []request.Item{item}, To: reader.Key.Bytes()}
	r.Permit.Network = testChain
	report := func(signer byte, height uint64, change func(r *request.Request, a *request.Answer)) ReportKeyLie {
		asked, a := *r, &request.Answer{Height: height, Releases: make([]request.Release, 1)}
		for _, s := range h.shares[5] {
			part, err := s.Release(rand.Reader, policy.Identity(testChain, item.Policy, item.Resource), reader.Key)
			a.Releases[0].Parts = append(a.Releases[0].Parts, request.Part{Seat: s.Seat, Key: value(h.world, part, err).Bytes()})
		}
		change(&asked, a)
		copy(a.Signature[:], ed25519.Sign(accountSecret(200-signer), a.SignedBytes(&asked)))
		var e bcs.Encoder
		asked.EncodeTo(&e)
		return ReportKeyLie{Node: nodeID(5), Request: e.Data(), Answer: a.Bytes(), Part: 1}
	}
	wrong := func(_ *request.Request, a *request.Answer) { a.Releases[0].Parts[1].Key = a.Releases[0].Parts[0].Key }
	since := h.term().Height
	h.refused("a right part", CodeBadDeal, 0, report(5, since, func(*request.Request, *request.Answer) {}))
	h.refused("a request that nobody can answer", CodeBadDeal, 0, report(5, since, func(r *request.Request, a *request.Answer) {
		other, err := ibe.NewRequester(rand.Reader)
		b := value(h.world, other, err).Key.Bytes()
		copy(r.To[48:], b[48:])
		wrong(r, a)
	}))
	h.refused("an answer of another node", CodeBadDeal, 0, report(6, since, wrong))
	h.refused("an old answer", CodeExpired, 0, report(5, since-1, wrong))
	h.refused("nonsense", CodeBadDeal, 0, ReportKeyLie{Node: nodeID(5), Request: []byte("nonsense")})
	lie := report(5, since, wrong)
	none := lie
	none.Part = 200
	h.refused("a part that is missing", CodeBadDeal, 0, none)
	h.apply(h.signed(0, lie))
	if got := fmt.Sprint(h.penalized); got != "[5 for 5]" {
		t.Errorf("penalized: %s", got)
	}
	h.refused("the same again", CodeReported, 0, lie)
}

// Holders that stay keep their seats, and newcomers take the places of those that leave.
func TestKeepPlaces(t *testing.T) {
	t.Parallel()
	parse := func(text string) (members []CeremonyMember) { // a letter and a digit: a node and its seats
		for i := 0; i < len(text); i += 2 {
			members = append(members, CeremonyMember{Node: committee.NodeID{text[i]}, Seats: uint16(text[i+1] - '0')})
		}
		return members
	}
	for _, tt := range []struct{ before, now, want, keep string }{
		{"a7b7c7d7", "a7b7c7d7", "a7b7c7d7", "abcd"},
		{"b7c7d7e7", "a7b7d7e7", "b7a7d7e7", "bde"},
		{"a7b7c7d7", "e7f7g7h7", "e7f7g7h7", ""},
		{"a9b9c5d5", "a9b5c9d5", "a9c9b5d5", "ad"}, // b and c change their seats, so they are like newcomers
		{"a9b9c5", "a5b9c9", "c9b9a5", "b"},
		{"a7b7c7d7", "a7b7c7", "a7b7c7", ""}, // another threshold
		{"a7b7c7", "b9c9a9", "b9c9a9", ""},
	} {
		keys := [2]NetworkKey{}
		for _, m := range parse(tt.before) {
			keys[0].Holders = append(keys[0].Holders, KeyHolder{Node: m.Node, Seats: m.Seats})
		}
		got := ""
		for _, m := range keepPlaces(parse(tt.now), keys[0].Holders) {
			keys[1].Holders = append(keys[1].Holders, KeyHolder{Node: m.Node, Seats: m.Seats})
			got += fmt.Sprintf("%c%d", m.Node[0], m.Seats)
		}
		keep := ""
		for n := 'a'; n < 'i'; n++ {
			if KeepsSeats(keys[0], keys[1], committee.NodeID{byte(n)}) {
				keep += string(n)
			}
		}
		if got != tt.want || keep != tt.keep {
			t.Errorf("%s then %s: got %s, and %q keep their seats; want %s and %q", tt.before, tt.now, got, keep, tt.want, tt.keep)
		}
	}
}
