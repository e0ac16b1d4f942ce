package ledger

import (
	"slices"
	"strings"
	"testing"

	"github.com/floe-storage/floe/committee"
)

// founder returns the number of the account of a node of the genesis. It is empty.
func founder(n byte) byte { return 100 + n }

// free returns a transaction without a fee.
func (w *world) free(from byte, messages ...Message) []byte {
	w.t.Helper()
	tx := w.tx(from, messages...)
	tx.Fee = 0
	return tx.Sign(accountSecret(from))
}

func (w *world) allowance(n byte) uint64 {
	w.t.Helper()
	left, err := ReadAllowance(w.state, nodeID(n))
	return value(w, left, err)
}

func moved(n byte) UpdateNode {
	return UpdateNode{Node: nodeID(n), Profile: Profile{Name: "moved"}, Addrs: []string{"/dns/new"}}
}

func TestWhatGoesWithoutFee(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name     string
		version  uint64
		from     byte
		messages []Message
		want     Code
	}{
		{"a duty", dutyVersion, founder(0), []Message{moved(0)}, CodeOK},
		{"two duties", dutyVersion, founder(0), []Message{moved(0), moved(0)}, CodeOK},
		{"by earlier rules", dutyVersion - 1, founder(0), []Message{moved(0)}, CodeFeeTooLow},
		{"of another's node", dutyVersion, founder(1), []Message{moved(0)}, CodeFeeTooLow},
		{"of no node", dutyVersion, founder(0), []Message{moved(9)}, CodeFeeTooLow},
		{"of the zero ID", dutyVersion, founder(0), []Message{UpdateNode{Node: committee.NodeID{}}}, CodeFeeTooLow},
		{"of two nodes", dutyVersion, founder(0), []Message{moved(0), moved(1)}, CodeFeeTooLow},
		{"with something else", dutyVersion, founder(0), []Message{moved(0), BurnFunds{}}, CodeFeeTooLow},
		{"no duty", dutyVersion, founder(0), []Message{TransferNode{Node: nodeID(0)}}, CodeFeeTooLow},
	} {
		w := newWorld(t).runBy(tt.version)
		before := w.state.clone()
		r := w.block(w.free(tt.from, tt.messages...)).Txs[0]
		if Code(r.Code) != tt.want {
			t.Errorf("%s: got code %d (%s), want %d", tt.name, r.Code, r.Info, tt.want)
		}
		if keys := changed(before, w.state); tt.want != CodeOK && len(keys) > 0 {
			t.Errorf("%s: the refusal has changed %q", tt.name, keys)
		}
	}
}

func TestFreeDutyIsNotReplayed(t *testing.T) {
	t.Parallel()
	w := newWorld(t).runBy(dutyVersion)
	tx := w.free(founder(0), moved(0))
	if got := w.block(tx, tx).Txs; got[0].Err() != nil || Code(got[1].Code) != CodeNonceUsed {
		t.Errorf("got %+v, want it accepted once", got)
	}
}

func TestForgedDutyUsesNoAllowance(t *testing.T) {
	t.Parallel()
	w := newWorld(t).runBy(dutyVersion)
	tx := w.free(founder(0), moved(0))
	tx[len(tx)-1] ^= 1
	if r := w.block(tx).Txs[0]; Code(r.Code) != CodeBadSignature || w.allowance(0) != memberAllowance {
		t.Errorf("got code %d and an allowance of %d", r.Code, w.allowance(0))
	}
}

// Refused duties count, too. Otherwise a proposer could fill blocks with them.
func TestAllowanceEndsAndComesBack(t *testing.T) {
	t.Parallel()
	w := newWorld(t).runBy(dutyVersion)
	large := DealShares{Node: nodeID(0), Deal: make([]byte, 4000)}
	sent := uint64(0)
	for {
		tx := w.free(founder(0), slices.Repeat([]Message{large}, 15)...)
		r := w.block(tx).Txs[0]
		if Code(r.Code) == CodeFeeTooLow && strings.Contains(r.Info, "used up") {
			break
		}
		if sent += uint64(len(tx)); sent > memberAllowance {
			t.Fatalf("%d bytes went without a fee: %s", sent, r.Info)
		}
	}
	if sent < memberAllowance*9/10 || w.allowance(1) != memberAllowance {
		t.Errorf("%d bytes went without a fee, and another node has %d left", sent, w.allowance(1))
	}
	w.turn()
	if got := w.allowance(0); got != memberAllowance {
		t.Errorf("in the next epoch: got %d, want %d", got, memberAllowance)
	}
}

func TestCandidateHasSmallAllowance(t *testing.T) {
	t.Parallel()
	w := newWorld(t).runBy(dutyVersion)
	w.join(4, 3000*FrostPerWAL)
	if got := w.allowance(4); got != candidateAllowance {
		t.Errorf("before it is chosen: got %d, want %d", got, candidateAllowance)
	}
	w.at(testDuration / 2)
	if got := w.allowance(4); got != memberAllowance {
		t.Errorf("chosen: got %d, want %d", got, memberAllowance)
	}
}

// Otherwise it would go last, and be the first to leave a full queue.
func TestFreeDutyWaitsLikePaidOne(t *testing.T) {
	t.Parallel()
	w := newWorld(t).runBy(dutyVersion)
	ticket, r := w.machine.NewScreen(w.state, w.height).Read(w.free(founder(0), moved(0)))
	if r.Err() != nil || ticket.Fee == 0 || ticket.Fee != ticket.LeastFee {
		t.Errorf("got %+v, %v", ticket, r.Err())
	}
}
