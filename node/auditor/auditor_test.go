package auditor

import (
	"context"
	"testing"
	"time"

	"github.com/floe-storage/floe/audit"
	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/p2p/wire"
	"github.com/floe-storage/floe/shard"
	"github.com/floe-storage/floe/shard/store"
)

// eventually waits for the end of a round at the member that has not begun it.
func eventually(t *testing.T, what string, ok func() bool) {
	t.Helper()
	for !ok() {
		select {
		case <-t.Context().Done():
			t.Fatalf("waited in vain for %s", what)
		case <-time.After(time.Millisecond):
		}
	}
}

// Two honest members find nothing, and a member that lacks or has damaged slivers is found by the other, with reasons.
func TestRound(t *testing.T) {
	t.Parallel()
	w := newTestWorld(t, 3, 10, 40, nil)
	if err := w.compare(t, 0, 1, 0); err != nil {
		t.Fatal(err)
	}
	eventually(t, "the round at the answerer", func() bool { return w.found(1, 0).Rounds == 1 })
	for _, m := range []Member{w.found(0, 1), w.found(1, 0)} {
		if m.Score != audit.Everything || m.Compared < 100 || m.OwnRight != m.OwnCompared || m.OwnCompared != m.Compared || len(m.Findings) > 0 {
			t.Errorf("honest members: got %+v", m)
		}
	}
	traffic := w.hosts[0].Traffic()[Protocol]
	if got := traffic.Sent + traffic.Received; got < RoundSize || got > RoundSize+200 { // the name of the protocol
		t.Errorf("a round has %d bytes, want about %d", got, RoundSize)
	}
	silently, openly := w.ledger.blobs[3], w.ledger.blobs[11]
	for _, at := range w.member(1).Shards {
		for _, a := range []shard.Axis{shard.Primary, shard.Secondary} {
			w.stores[1].bad[store.SliverID{Blob: silently, Shard: at, Axis: a}] = true
			w.stores[1].lost[store.SliverID{Blob: openly, Shard: at, Axis: a}] = true
		}
	}
	if err := w.compare(t, 1, 0, 1); err != nil {
		t.Fatal(err)
	}
	eventually(t, "the round at the answerer", func() bool { return w.found(0, 1).Rounds == 2 })
	m := w.found(0, 1)
	reasons := map[shard.BlobID]string{}
	for _, f := range m.Findings {
		reasons[f.Blob] = f.Reason
	}
	if m.Score == audit.Everything || len(reasons) != 2 || reasons[silently] == "" || reasons[openly] == "" || reasons[silently] == reasons[openly] {
		t.Errorf("got score %d, %v", m.Score, reasons)
	}
	if back := w.found(1, 0); back.Score != audit.Everything || back.OwnRight >= back.OwnCompared {
		t.Errorf("the member with losses blames the honest one: %+v", back)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if id := w.member(1).ID; len(w.damaged[id]) == 0 || len(w.suspects[id]) == 0 {
		t.Error("the member does not repair what it lacks")
	}
	if id := w.member(0).ID; len(w.damaged[id]) > 0 || len(w.suspects[id]) == 0 {
		t.Error("the honest member does not look after the blobs in danger")
	}
	if s := w.auditors[1].Status(); s.Score == audit.Everything || len(s.Own) == 0 {
		t.Errorf("the member does not see its own losses: %+v", s)
	}
}

// Only members may ask, for the rounds that they begin, in the running epoch, and with one half of the nonce.
func TestAdmission(t *testing.T) {
	t.Parallel()
	w := newTestWorld(t, 4, 10, 3, nil)
	for name, c := range map[string]struct {
		from int
		m    beginMessage
		want wire.Code
	}{
		"good":            {2, beginMessage{Epoch: testEpoch, Number: 1}, wire.CodeOK},
		"not its round":   {2, beginMessage{Epoch: testEpoch}, wire.CodeInvalid},
		"no such round":   {2, beginMessage{Epoch: testEpoch, Number: 5}, wire.CodeInvalid},
		"other epoch":     {2, beginMessage{Epoch: testEpoch + 1, Number: 1}, wire.CodeBusy},
		"narrow windows":  {2, beginMessage{Epoch: testEpoch, Number: 1, Spread: 2}, wire.CodeInvalid},
		"narrowest":       {2, beginMessage{Epoch: testEpoch, Number: 1, Spread: 255}, wire.CodeInvalid},
		"the node itself": {0, beginMessage{Epoch: testEpoch, Number: 1}, wire.CodeWrongShard},
	} {
		if _, err := w.auditors[0].admitRound(t.Context(), w.hosts[c.from].ID(), w.signBegin(c.from, 0, c.m), false); wire.CodeOf(err) != c.want {
			t.Errorf("%s: got %v, want %v", name, err, c.want)
		}
		if c.want == wire.CodeOK {
			w.auditors[0].book.endAnswer(w.member(c.from).ID)
		}
	}
	good := beginMessage{Epoch: testEpoch, Number: 1}
	for name, c := range map[string]struct {
		from   [32]byte
		former bool
		m      *signedBeginMessage
		want   wire.Code
	}{
		"a stranger":                     {[32]byte{9}, false, w.signBegin(2, 0, good), wire.CodeWrongShard},
		"the same commitment again":      {w.hosts[2].ID(), false, w.signBegin(2, 0, good), wire.CodeInvalid},
		"for another answerer":           {w.hosts[2].ID(), false, w.signBegin(2, 1, good), wire.CodeInvalid},
		"by the former protocol":         {w.hosts[2].ID(), true, &signedBeginMessage{beginMessage: good}, wire.CodeInvalid},
		"blobs that this node must know": {w.hosts[2].ID(), false, &signedBeginMessage{beginMessage: good, Member: w.member(2).ID, Height: 7}, wire.CodeInvalid},
	} {
		if _, err := w.auditors[0].admitRound(t.Context(), c.from, c.m, c.former); wire.CodeOf(err) != c.want {
			t.Errorf("%s: got %v, want %v", name, err, c.want)
		}
	}
	passed := w.signBegin(3, 0, beginMessage{Epoch: testEpoch, Number: 3, Commitment: [32]byte{1}})
	if round, err := w.auditors[0].admitRound(t.Context(), w.hosts[1].ID(), passed, false); err != nil || round.peer.ID != w.member(3).ID {
		t.Errorf("a round that another member passes on: got %+v, %v", round, err)
	}
}

// Members of a network that still runs by version 5 of the rules compare with members that know no other version.
func TestFormerProtocol(t *testing.T) {
	t.Parallel()
	for _, rules := range []uint64{currentRules - 1, currentRules} {
		w := newTestWorld(t, 2, 7, 30, func(_ int, cfg *Config) { cfg.Rules = func(context.Context) (uint64, error) { return rules, nil } })
		w.hosts[1].Unhandle(Protocol)
		err := w.compare(t, 0, 1, 0)
		if former := rules < currentRules; (err == nil) != former || (w.found(0, 1).Rounds == 1) != former {
			t.Errorf("version %d: got %v, %+v", rules, err, w.found(0, 1))
		}
		w.hosts[1].Handle(Protocol, w.auditors[1].answerRound)
		if err := w.compare(t, 1, 0, 1); err != nil {
			t.Errorf("version %d, both know the current protocol: %v", rules, err)
		}
	}
}

// If two members cannot reach each other, a third one passes their round on. It cannot make a member that is gone look alive.
func TestPassedRound(t *testing.T) {
	t.Parallel()
	w := newTestWorld(t, 4, 10, 30, nil)
	w.hosts[0].Confine(w.hosts[2].ID(), w.hosts[3].ID())
	w.hosts[1].Confine(w.hosts[2].ID(), w.hosts[3].ID())
	eventually(t, "the end of their connection", func() bool {
		return !w.hosts[0].Connected(w.hosts[1].ID()) && !w.hosts[1].Connected(w.hosts[0].ID())
	})
	if err := w.compare(t, 0, 1, 0); err != nil {
		t.Fatal(err)
	}
	if m := w.found(0, 1); m.Score != audit.Everything || m.Compared < 100 {
		t.Errorf("got %+v", m)
	}
	w.hosts[1].Confine()
	if err := w.compare(t, 0, 1, 2); err == nil {
		t.Error("a member that nobody reaches has answered")
	}
}

// Blobs of the running epoch count once nodes have had time to repair them.
func TestYoungBlobs(t *testing.T) {
	t.Parallel()
	w := newTestWorld(t, 2, 7, 20, nil)
	old, young := w.ledger.blobs[:1], w.ledger.blobs[1:]
	w.ledger.young = map[shard.BlobID]uint64{}
	for i, id := range young {
		w.ledger.young[id] = uint64(10 + i)
	}
	if err := w.compare(t, 0, 1, 0); err != nil {
		t.Fatal(err)
	}
	few := w.found(0, 1)
	if want := uint32(len(old) * audit.Groups); few.Compared != want || few.Score != audit.Everything {
		t.Errorf("got %+v, want %d symbols", few, want)
	}
	for _, a := range w.auditors {
		a.blocks.addBlock(20, time.Now().Add(-time.Hour))
		a.blocks.addBlock(30, time.Now())
	}
	if err := w.compare(t, 0, 1, 2); err != nil {
		t.Fatal(err)
	}
	if got, want := w.found(0, 1).Compared-few.Compared, few.Compared*12; got != want { // up to height 20
		t.Errorf("later: got %d symbols, want %d", got, want)
	}
}

// A member gets no credit for blobs that it has fetched for a round, whoever begins the round.
func TestBorrowedSymbols(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ begins, sends int }{
		"from another member":       {0, 2},
		"from the member that asks": {0, 0},
		"it begins the round":       {1, 2},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newTestWorld(t, 3, 7, 600, nil)
			w.stores[1].fetch = w.auditors[c.sends].Sent
			if err := w.compare(t, c.begins, 1-c.begins, uint8(c.begins)); err != nil {
				t.Fatal(err)
			}
			eventually(t, "the end of the round", func() bool { return w.found(0, 1).Rounds == 1 })
			if m := w.found(0, 1); m.Right*10 > m.Compared || len(m.Findings) == 0 {
				t.Errorf("got %d of %d symbols right, %d findings", m.Right, m.Compared, len(m.Findings))
			}
		})
	}
}

// A member that stops after it has learned what a round asks for has failed, until it finishes the round.
func TestUnanswered(t *testing.T) {
	t.Parallel()
	w := newTestWorld(t, 2, 7, 30, nil)
	b, err := w.auditors[0].currentBook(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	b.noteAsked(w.member(1).ID, 0, 300)
	if m := w.found(0, 1); m.Score != audit.Nothing || m.Unanswered != 300 {
		t.Errorf("got %+v", m)
	}
	if err := w.compare(t, 0, 1, 0); err != nil {
		t.Fatal(err)
	}
	if m := w.found(0, 1); m.Score != audit.Everything || m.Unanswered != 0 {
		t.Errorf("after the round: got %+v", m)
	}
}

// What a member has rebuilt does not count as held.
func TestRebuilt(t *testing.T) {
	t.Parallel()
	w := newTestWorld(t, 2, 7, 20, nil)
	if _, err := w.auditors[0].currentBook(t.Context()); err != nil {
		t.Fatal(err)
	}
	rebuilt := w.ledger.blobs[4]
	for _, axis := range []shard.Axis{shard.Primary, shard.Secondary} {
		w.auditors[0].Rebuilding(w.hosts[1].ID(), rebuilt, axis, w.member(1).Shards)
		w.auditors[0].Rebuilding([32]byte{1}, w.ledger.blobs[5], axis, w.member(1).Shards) // a stranger
	}
	if err := w.compare(t, 0, 1, 0); err != nil {
		t.Fatal(err)
	}
	m := w.found(0, 1)
	if len(m.Findings) == 0 || m.Compared-m.Right != uint32(len(m.Findings)) {
		t.Errorf("got %+v", m)
	}
	for _, f := range m.Findings {
		if f.Blob != rebuilt {
			t.Errorf("got a finding about %v, want %v only", f.Blob, rebuilt)
		}
	}
}

// A member that was off for a night fetches the blobs of that time in the morning. They must not count yet.
func TestBlobsOfTheNightDoNotCount(t *testing.T) {
	t.Parallel()
	const epoch, day = 30, 24 * time.Hour
	for _, tt := range []struct {
		length, passed time.Duration
		settle         time.Duration   // after which a blob of the running epoch counts
		before         committee.Epoch // rebuilding counts for all blobs from before it
	}{
		{14 * day, 2 * day, 14 * day / 10, epoch},
		{day, 3 * time.Hour, nightOff, epoch - 1},
		{day, nightOff, nightOff, epoch},
		{6 * time.Hour, time.Hour, nightOff, epoch - 3},
		{time.Hour, -day, nightOff, 0},
		{time.Minute, 10 * time.Second, leastSettle, epoch},
	} {
		b, began := newEpochBook(epoch), time.Now()
		b.setTimes(began, tt.length)
		if got := b.epochBeforeNight(began.Add(tt.passed)); got != tt.before || b.settle != tt.settle {
			t.Errorf("%v of %v: got epoch %d and %v, want %d and %v", tt.passed, tt.length, got, b.settle, tt.before, tt.settle)
		}
	}
}

// Run does all rounds of a committee, and tells a silent member from one's own bad connection.
func TestRun(t *testing.T) {
	t.Parallel()
	// All rounds are due at once, and the report is minutes away.
	w := newTestWorld(t, 4, 10, 20, func(_ int, cfg *Config) {
		cfg.EpochTime = epochFrom(time.Now().Add(-audit.LastRound*time.Hour/100), time.Hour)
	})
	w.hosts[3].Unhandle(Protocol)
	for _, a := range w.auditors[:3] {
		go func() { _ = a.Run(t.Context()) }()
	}
	eventually(t, "all rounds", func() bool {
		done := 0
		for i := range 3 {
			for j := range 3 {
				if i != j && w.found(i, j).Rounds == audit.Rounds {
					done++
				}
			}
		}
		return done == 6 && w.found(0, 3).Fault != ""
	})
	for i := range 3 {
		for j := range 3 {
			if m := w.found(i, j); i != j && m.Score != audit.Everything {
				t.Errorf("%d about %d: got %+v", i, j, m)
			}
		}
	}
	if m := w.found(0, 3); m.Score != audit.Nothing {
		t.Errorf("a silent member: got %+v", m)
	}
}
