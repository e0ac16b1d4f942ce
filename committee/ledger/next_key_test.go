package ledger

import (
	"crypto/rand"
	"errors"
	"slices"
	"testing"

	"github.com/floe-storage/floe/access/keygen"
	"github.com/floe-storage/floe/access/request"
	"github.com/floe-storage/floe/longtest"
)

// proofSize is the size of the proof at the end of a deal.
const proofSize = 96

// newCalledHeirs returns four holders whose ledger has just got version 8 of the rules. Nodes 1 and 3 have 9 of the 28
// seats each, and the others 5. The key needs 19.
func newCalledHeirs(t *testing.T) *heirs {
	t.Helper()
	h := newHeirs(t)
	h.with(func(p *Params) { p.EpochDuration = 1000 * rollCallPeriod }).runBy(nextKeyVersion)
	h.apply()
	return h
}

func (h *heirs) spare(r Reader) int {
	h.t.Helper()
	health, err := ReadKeyHealth(r)
	return value(h.world, health, err).Spare()
}

func (h *heirs) lose(n byte) {
	h.t.Helper()
	h.apply(h.signed(operator(n), ReportLostShares{nodeID(n), h.term().Generation}))
}

func (h *heirs) show(r Reader, n byte) ShowShares {
	h.t.Helper()
	occasion, err := ReadShareOccasion(r, nodeID(n))
	proof, err2 := keygen.ProveShares(rand.Reader, value(h.world, occasion, err), h.shares[n])
	return ShowShares{nodeID(n), 1, value(h.world, proof, err2)}
}

// call begins the next roll call, and lets some nodes answer it.
func (h *heirs) call(nodes ...byte) {
	h.t.Helper()
	h.time, h.height = h.time+rollCallPeriod, h.height+stepBlocks
	h.apply()
	for _, n := range nodes {
		h.apply(h.signed(operator(n), h.show(h.state, n)))
	}
}

func (h *heirs) history(r Reader) KeyHistory {
	h.t.Helper()
	history, err := ReadKeyHistory(r)
	return value(h.world, history, err)
}

func TestSilentHolderCountsAgainOnceItShowsItsShares(t *testing.T) {
	t.Parallel()
	h := newCalledHeirs(t)
	h.call(1, 2, 3)
	during := h.spare(h.state)
	h.call()
	after := h.spare(h.state)
	h.apply(h.signed(operator(0), h.show(h.state, 0)))
	if got := []int{during, after, h.spare(h.state)}; !slices.Equal(got, []int{9, 4, 9}) {
		t.Errorf("spare shares during the call, after it, and when all are shown: got %v", got)
	}
}

func TestLedgerThatStoodStillFindsNobodySilent(t *testing.T) {
	t.Parallel()
	h := newCalledHeirs(t)
	h.call()
	h.time += 48 * rollCallPeriod
	h.apply()
	if got := h.spare(h.state); got != 9 {
		t.Errorf("got %d spare shares, want 9", got)
	}
}

func TestRefusalsAboutSharesAndKeys(t *testing.T) {
	t.Parallel()
	h := newCalledHeirs(t)
	old := h.show(h.state, 0)
	h.refused("before a call", CodeWrongStep, operator(0), old)
	h.call(1)
	borrowed := h.show(h.state, 1)
	h.refused("twice", CodeWrongStep, operator(1), borrowed)
	borrowed.Node = nodeID(0)
	h.refused("another's proof", CodeBadDeal, operator(0), borrowed)
	h.refused("a proof for the last call", CodeBadDeal, operator(0), old)
	h.refused("another's loss", CodeNotOwner, operator(1), ReportLostShares{nodeID(0), 1})
	h.refused("the loss of another generation", CodeWrongStep, operator(0), ReportLostShares{nodeID(0), 2})
	h.refused("a key that is to come", CodeNotFound, operator(0), ForKey{2, ReportLostShares{nodeID(0), 1}})
	h.refused("key 0", CodeNotFound, operator(0), ForKey{0, ReportLostShares{nodeID(0), 1}})
	h.refused("a payment for a key", CodeMalformed, operator(0), ForKey{1, Send{}})
	h.refused("a key in a key", CodeMalformed, operator(0), ForKey{1, ForKey{1, ReportLostShares{nodeID(0), 1}}})
	h.refused("a vote on another key", CodeNotFound, operator(0), VoteNextKey{nodeID(0), 2})
	h.must(operator(0), VoteNextKey{nodeID(0), 1})
	h.refused("a second vote", CodeAlreadyVoted, operator(0), VoteNextKey{nodeID(0), 1})
}

func TestKeyIsRetiredWhenTooFewSharesAreLeft(t *testing.T) {
	t.Parallel()
	for name, harm := range map[string]func(h *heirs){
		"lost":   func(h *heirs) { h.lose(0); h.lose(2) },
		"silent": func(h *heirs) { h.call(1, 3); h.call() },
	} {
		h := newCalledHeirs(t)
		harm(h)
		h.apply()
		_, err := ReadNetworkKey(h.state)
		if refusal, _ := errors.AsType[*Error](err); refusal == nil || refusal.Code != CodeNotFound {
			t.Errorf("%s: the network still has the key: %v", name, err)
		}
		old := KeyReader(h.state, 1)
		if number, _ := FindRetiredKey(h.state, request.KeyID(h.public)); number != 1 || h.history(old).Voted || h.spare(old) != -1 {
			t.Errorf("%s: key %d is retired: %+v", name, number, h.history(old))
		}
		if h.mustStay(0) {
			t.Errorf("%s: a holder has to stay for a dead key", name)
		}
	}
}

func TestDeadKeyLivesAgainWhenItsHoldersReturn(t *testing.T) {
	t.Parallel()
	h := newCalledHeirs(t)
	h.call(1, 3)
	h.call()
	old := KeyReader(h.state, 1)
	h.apply(h.signed(operator(0), ForKey{1, h.show(old, 0)}))
	if got := h.spare(old); got != 4 {
		t.Errorf("got %d spare shares, want 4", got)
	}
}

func TestVotesOfAnEarlierEpochRetireNoKey(t *testing.T) {
	t.Parallel()
	h := newHeirs(t)
	h.runBy(nextKeyVersion)
	vote := func(nodes ...byte) uint32 {
		for _, n := range nodes {
			h.must(operator(n), VoteNextKey{nodeID(n), 1})
		}
		return ReadKeyNumber(h.state)
	}
	first := vote(0, 3)
	h.next()
	if got := []uint32{first, vote(1), vote(0, 3)}; !slices.Equal(got, []uint32{1, 1, 2}) {
		t.Errorf("the current key after each round of votes: got %v", got)
	}
}

func TestNodeGetsNewSharesAtOnceThreeTimesInAnEpoch(t *testing.T) {
	t.Parallel()
	h := newCalledHeirs(t)
	var got []bool
	for range urgentLosses + 1 {
		h.lose(0)
		call, err := readRollCall(h.state)
		got = append(got, value(h.world, call, err).Urgent)
		h.state.Delete(rollCallKey()) // as when new holders take over
	}
	if !slices.Equal(got, []bool{true, true, true, false}) {
		t.Errorf("urgent: got %v", got)
	}
}

// The next holders wait for their epoch when a present one loses its shares. It does not wait with them.
func TestLongLostSharesAreReplacedBeforeTheNextEpoch(t *testing.T) {
	longtest.SkipUnlessWanted(t)
	t.Parallel()
	h := newHeirsAt(t, StepFinished)
	h.runBy(nextKeyVersion)
	epoch := h.system().Epoch
	h.lose(0)
	h.apply()
	for step := StepJoin; step < StepFinished; step++ {
		h.step(0, 1, 2, 3)
	}
	if got := h.term(); got.Generation != 2 || got.Epoch != epoch || h.spare(h.state) != 9 {
		t.Errorf("got %+v with %d spare shares, want all shares in epoch %d", got, h.spare(h.state), epoch)
	}
	if got := h.resharing(); got.Generation != 3 || got.Epoch != epoch+1 {
		t.Errorf("got %+v, want a resharing for the next committee", got)
	}
}

// The present holders lose too many shares while the next ones wait for their epoch.
func TestLongNextHoldersTakeOverFromADeadGeneration(t *testing.T) {
	longtest.SkipUnlessWanted(t)
	t.Parallel()
	h := newHeirsAt(t, StepFinished)
	h.runBy(nextKeyVersion)
	h.take(4, 5, 6, 7)
	h.apply(h.signed(operator(0), ReportLostShares{nodeID(0), 1}), h.signed(operator(1), ReportLostShares{nodeID(1), 1}))
	h.apply()
	if got := h.term().Generation; got != 2 {
		t.Fatalf("got generation %d", got)
	}
	h.opens(4, 5, 6, 7)
}

func TestLongLedgerRemembersADisputeAgainstADealWithoutProof(t *testing.T) {
	longtest.SkipUnlessWanted(t)
	t.Parallel()
	for lies, want := range map[bool]KeyExposure{false: KeyNotExposed, true: KeyMayBeExposed} {
		h := newHeirsAt(t, StepDeal)
		deal := h.message(1).(DealResharing)
		if lies {
			deal.Deals[len(deal.Deals)-1] ^= 1
		}
		h.apply(h.signed(operator(1), deal))
		h.step(0, 2, 3)
		h.step(4, 5, 6, 7)
		before := h.history(h.state).Exposure
		h.runBy(nextKeyVersion)
		h.height = h.resharing().Deadline // nobody confirms, and the next attempt has proofs
		h.apply()
		if after := h.history(h.state).Exposure; before != want || after != want || !isResharingProven(h.state, 2) {
			t.Errorf("with a lie %t: got %d, and %d after the next attempt began; want %d", lies, before, after, want)
		}
	}
}

func TestExposureIsUnknownOnceDealsWithoutProofsAreForgotten(t *testing.T) {
	t.Parallel()
	h := newHeirs(t)
	h.state.Set([]byte{keyCeremony, keyTermRecord}, encode(KeyTerm{Generation: 3}))
	if got := h.history(h.state).Exposure; got != KeyExposureUnknown {
		t.Errorf("got %d", got)
	}
}
