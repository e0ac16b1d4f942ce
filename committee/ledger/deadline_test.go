package ledger

import (
	"testing"
	"time"
)

func TestHandoverTime(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		epoch  time.Duration
		blocks uint64
		want   time.Duration
	}{
		{14 * 24 * time.Hour, 10_000, 100_000 * time.Second},
		{24 * time.Hour, 10_000, 24 * time.Hour},
		{8 * time.Second, 3, 3 * time.Second},
		{time.Hour, 1 << 62, time.Hour},
	} {
		p := Params{EpochDuration: uint64(tt.epoch.Milliseconds()), HandoverBlocks: tt.blocks}
		if got := time.Duration(p.HandoverTime()) * time.Millisecond; got != tt.want {
			t.Errorf("%d blocks in epochs of %v: got %v, want %v", tt.blocks, tt.epoch, got, tt.want)
		}
	}
}

// gaining is a network in which node 4 has just gained four shards. Each costs 1 % of a stake.
func gaining(t *testing.T, version uint64) *world {
	t.Helper()
	w := newWorld(t).operated(4).runBy(version).with(func(p *Params) { p.SenderPenalty, p.ReceiverPenalty = 100, 100 })
	w.join(4, 3000*FrostPerWAL)
	w.at(testDuration / 2)
	w.at(testDuration)
	if got := len(w.duty(4).Take); got != 4 {
		t.Fatalf("the newcomer gains %d shards, want 4", got)
	}
	return w
}

func TestHandoverNeedsBlocksAndTime(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name    string
		version uint64
		blocks  int
		idle    bool   // the time of the hand-over passes
		want    uint64 // basis points that the silent newcomer pays
	}{
		{"a busy chain", timedVersion, 50, false, 0},
		{"a chain that stood still", timedVersion, 9, true, 0},
		{"both", timedVersion, 10, true, handoverCap},
		{"a busy chain by earlier rules", timedVersion - 1, 10, false, 400},
	} {
		w := gaining(t, tt.version)
		stake := w.node(4).Stake
		if tt.idle {
			w.time += w.params().HandoverTime()
		}
		for range tt.blocks {
			w.block()
		}
		if got, open := (stake-w.node(4).Stake)*wholeRate/stake, w.system().Deadline != 0; got != tt.want || open != (tt.want == 0) {
			t.Errorf("%s: it pays %d basis points, want %d; the hand-over goes on: %v", tt.name, got, tt.want, open)
		}
	}
}

func TestComplaintNeedsTimeForAnswer(t *testing.T) {
	t.Parallel()
	for _, inTime := range []bool{false, true} {
		w := gaining(t, timedVersion)
		stake := w.node(4).Stake
		left := w.params().HandoverTime() / answerPart
		if !inTime {
			left -= 100
		}
		w.block()
		end := w.system().EpochStart + 3*testDuration
		w.time = end - left - 10
		w.complains(4, true)
		w.useSettled(end - testDuration)
		w.block()
		w.time = end
		paid := fines(t, w.block().Events)
		if w.system().Epoch != 3 || (len(paid[FaultSender]) > 0) != inTime {
			t.Errorf("with %d ms to answer: got %v in epoch %d", left, paid, w.system().Epoch)
		}
		if got := paid[FaultReceiver][nodeID(4)]; inTime && got != stake*handoverCap/wholeRate {
			t.Errorf("the newcomer pays %d of %d FROST, want 1 %%", got, stake)
		}
	}
}

// useSettled makes it so that a quorum held its shards at a time.
func (w *world) useSettled(at uint64) {
	s := w.system()
	s.Phase, s.Settled = PhaseSettled, at
	w.state.Set([]byte{keySystem}, encode(s))
}

func TestShowingNeedsTime(t *testing.T) {
	t.Parallel()
	w := audited(t).runBy(timedVersion)
	reporter := w.committee(w.system().Epoch).Members()[w.drawReport()].ID
	w.with(func(p *Params) { p.EpochDuration *= 10 }) // so that the time ends before the epoch
	stake := func() uint64 {
		n, err := ReadNode(w.state, reporter)
		return value(w, n, err).Stake
	}
	before := stake()
	for range showBlocks + 1 {
		w.block()
	}
	if stake() != before {
		t.Fatal("it pays after blocks alone")
	}
	w.time += w.params().idleTime(showBlocks)
	w.block()
	if stake() == before {
		t.Error("it pays nothing after the time, too")
	}
}
