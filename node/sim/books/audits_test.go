package books

import (
	"slices"
	"testing"

	"github.com/floe-storage/floe/audit"
	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/committee/ledgerrpc/rpctest"
)

// The books agree with the ledger about reports of audits: which count, which are drawn, and who pays.
func TestAudits(t *testing.T) {
	t.Parallel()
	drawn := 0
	for seed := byte(0); drawn == 0; seed++ {
		account := rpctest.Address(rpctest.Account(0))
		var nodes []ledger.Founder
		for n := range byte(4) {
			m, key := rpctest.Member(n)
			m.Account, m.Stake = account, uint64(n+1)*ledger.FrostPerWAL
			m.Possession = key.Sign(committee.PossessionMessage(0, account, m.BLSKey))
			nodes = append(nodes, m)
		}
		w := newWorldOf(t, rpctest.Genesis(13, nodes...))
		w.hash = [32]byte{seed}
		expect := func(messages ...ledger.Message) {
			t.Helper()
			if faults := w.apply(t, nil, messages...); len(faults) > 0 {
				t.Fatalf("seed %d, height %d: %v", seed, w.height, faults)
			}
		}
		pay := ledger.Send{To: rpctest.Address(rpctest.Account(1)), Amount: 1}
		w.late = rpctest.EpochDuration / 2
		expect(pay)
		members, err := ledger.ReadCommittee(w.state)
		if err != nil {
			t.Fatal(err)
		}
		for i, m := range members.Members() {
			report := ledger.ReportAudits{Node: m.ID, Epoch: 1, Scores: []byte{0, 200, 255, 255}}
			report.Scores[1] += byte(i)
			expect(ledger.ReportScores{Node: m.ID, Epoch: 1, Scores: []byte{0, 0, 0xff}}) // refused
			if i > 1 {
				expect(ledger.ReportScores{Node: m.ID, Epoch: 1, Scores: audit.PackScores(report.Scores)})
			}
			expect(report) // refused if the member has reported
			expect(report) // refused
		}
		for range 8 {
			expect(pay)
		}
		for _, m := range members.Members() {
			if _, ok, err := ledger.ReadDrawn(w.state, m.ID); err != nil {
				t.Fatal(err)
			} else if ok {
				drawn++
			}
		}
		if drawn == 0 {
			continue
		}
		supply := w.books.supply
		for range 110 {
			expect(pay)
		}
		if w.books.supply != supply {
			t.Error("somebody pays, although only the blocks have passed")
		}
		w.late = 2 * rpctest.EpochDuration
		expect(pay)
		fined := func(m ledger.Founder) bool {
			n, err := ledger.ReadNode(w.state, ledger.NodeIDOf(m.BLSKey))
			return err == nil && n.Stake < m.Stake
		}
		if !slices.ContainsFunc(nodes, fined) {
			t.Error("nobody pays although nobody has shown anything")
		}
		if w.books.epoch != 2 {
			t.Errorf("epoch %d", w.books.epoch)
		}
	}
}
