package sim

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/floe-storage/floe/longtest"
	"github.com/floe-storage/floe/node/sim/adversary"
	"github.com/floe-storage/floe/node/sim/audit"
	"github.com/floe-storage/floe/node/sim/report"
	"github.com/floe-storage/floe/node/sim/virtual"
	"github.com/floe-storage/floe/p2p"
	"github.com/floe-storage/floe/p2p/exchange"
	"github.com/floe-storage/floe/p2p/wire"
)

var seed = flag.Uint64("seed", 1, "decides what is random in simulated networks")

// play runs a scenario in a bubble. It keeps the files in memory if it can, because these tests are slow on a busy
// disk.
func play(t *testing.T, cfg Config) (out *report.Run) {
	t.Helper()
	virtual.Prepare()
	if info, err := os.Stat("/dev/shm"); err == nil && info.IsDir() {
		t.Setenv("TMPDIR", "/dev/shm")
	}
	cfg.Dir = t.TempDir()
	cfg.Seed = *seed
	if testing.Verbose() {
		cfg.Logger = slog.New(slog.NewTextHandler(t.Output(), &slog.HandlerOptions{Level: slog.LevelWarn}))
	}
	defer func() { // CometBFT leaves two goroutines per node behind, and nobody can end them
		if v := recover(); v != nil && !strings.Contains(fmt.Sprint(v), "main bubble goroutine has exited") {
			panic(v)
		}
	}()
	synctest.Test(t, func(t *testing.T) {
		var err error
		if out, err = Run(t.Context(), cfg); err != nil {
			t.Error(err)
		}
		t.Logf("seed %d: %s, %+v", cfg.Seed, out.Verdict(), out.Counts)
		time.Sleep(lastTick)
	})
	return out
}

// lastTick is the time in which leftover goroutines of libraries notice the end.
const lastTick = time.Minute

// small is a network that tolerates the failure of one node: f = 4 of 13 shards.
func small(change func(*Scenario)) Scenario {
	s := Scenario{
		Name: "small", Nodes: 4, Shards: 13, Duration: 12 * time.Second, Settle: time.Minute,
		Load: Load{Clients: 2, Every: 500 * time.Millisecond, MaxSize: 32 << 10},
	}
	if change != nil {
		change(&s)
	}
	return s
}

// The network keeps its promises under faults that it tolerates.
func TestPromisesKept(t *testing.T) { //nolint:paralleltest // bubbles of many nodes, one after the other
	testPromises(t, map[string]Scenario{
		"stop and loss of datagrams": small(func(s *Scenario) {
			s.Loss = 0.01
			s.Events = []Event{{At: 2 * time.Second, Do: Stop, Pick: One, For: 5 * time.Second}}
		}),
	})
}

func TestLongPromisesKept(t *testing.T) { //nolint:paralleltest // as above
	longtest.SkipUnlessWanted(t)
	testPromises(t, map[string]Scenario{
		"a crash, and a disk that rots": small(func(s *Scenario) {
			s.Events = []Event{
				{At: 2 * time.Second, Do: Crash, Nodes: []int{2}, For: 4 * time.Second},
				{At: 10 * time.Second, Do: Corrupt, Nodes: []int{1}},
			}
		}),
		"a ledger that is lost at one node": small(func(s *Scenario) {
			s.Events = []Event{{At: 5 * time.Second, Do: LoseLedger, Nodes: []int{1}}}
		}),
		"one who tells everybody something else, and strangers": small(func(s *Scenario) {
			s.Duration = 30 * time.Second // so that a gateway is asked for something that it censors
			s.Adversaries = []Adversary{{"equivocator", 1}, {"wrong-encoder", 1}, {"eclipser", 3}, {"sybil", 3}, {"censor", 1}, {"forger", 2}}
		}),
		"one who signs twice, and a crowd": small(func(s *Scenario) {
			s.Adversaries = []Adversary{{"double-signer", 1}}
			s.Events = []Event{{At: 6 * time.Second, Do: Crowd, Count: 4, For: 4 * time.Second}}
		}),
		"a withholder, far away": small(func(s *Scenario) {
			s.Regions = []string{"us-east", "ap-southeast"}
			s.Adversaries = []Adversary{{Kind: "withholder"}}
		}),
		"a liar, and a disk that is lost": small(func(s *Scenario) {
			s.Nodes, s.Shards = 7, 0
			s.Adversaries = []Adversary{{Kind: "liar", Count: 1}}
			s.Events = []Event{{At: 4 * time.Second, Do: Wipe, Nodes: []int{0}}}
		}),
		"one who complains of whom it takes over from": small(func(s *Scenario) {
			s.Nodes, s.Shards, s.Epoch, s.Duration = 5, 20, 20*time.Second, 40*time.Second
			s.Adversaries = []Adversary{{"complainer", 1}}
			s.Events = []Event{{At: 3 * time.Second, Do: Leave, Nodes: []int{0}}}
		}),
		"an upgrade, and strangers with money": small(func(s *Scenario) {
			s.Nodes, s.Validators, s.Rules, s.Epoch, s.Duration = 5, 4, 3, 10*time.Second, 45*time.Second
			s.Load = Load{Clients: 1, Every: 2 * time.Second, MaxSize: 32 << 10}
			s.Adversaries = []Adversary{{"overpayer", 1}, {"clinger", 1}, {"litterer", 1}}
			s.Events = []Event{
				{At: time.Second, Do: Join, Nodes: []int{4}}, {At: 10 * time.Second, Do: Upgrade}, {At: 22 * time.Second, Do: Leave, Nodes: []int{4}},
			}
		}),
		"a flood of transactions": small(func(s *Scenario) {
			s.Duration, s.Load.Every, s.Adversaries = 18*time.Second, 2*time.Second, []Adversary{{"flooder", 2}}
		}),
		"one who wants to read what a policy denies": small(func(s *Scenario) {
			s.Duration, s.Adversaries = 30*time.Second, []Adversary{{"intruder", 1}}
			s.Events = []Event{{At: 15 * time.Second, Do: Stop, Pick: One, For: 8 * time.Second}}
		}),
		"those who want something for nothing": small(func(s *Scenario) {
			s.Duration, s.Adversaries = 30*time.Second, []Adversary{{"hoarder", 1}, {"swindler", 1}, {"freeloader", 1}}
		}),
		"one who would lie about keys, if anybody asked": small(func(s *Scenario) { s.Adversaries = []Adversary{{"key-liar", 1}} }),
		"one who is slow": small(func(s *Scenario) {
			s.Adversaries = []Adversary{{"slow-peer", 1}, {"squatter", 1}} // its orders outlast Settle
		}),
		"a partition, and a disk that is lost in the end": small(func(s *Scenario) {
			s.Events = []Event{
				{At: 3 * time.Second, Do: Partition, Nodes: []int{2}, For: 5 * time.Second},
				{At: 12*time.Second - time.Millisecond, Do: Wipe, Nodes: []int{1}}, // the load ends meanwhile
			}
		}),
	})
}

// Holders of the network's key lie to readers in each way that there is, as many of them as the network tolerates. Readers
// open their files all the same, and nobody else does. The ledger punishes whoever has signed a wrong key.
func TestLongKeyHoldersThatLie(t *testing.T) { //nolint:paralleltest // as above
	longtest.SkipUnlessWanted(t)
	testPromises(t, map[string]Scenario{"holders that lie to readers": small(func(s *Scenario) {
		s.Nodes, s.Shards, s.Duration = 10, 40, 20*time.Second
		s.Load = Load{Clients: 1, Every: time.Second, MaxSize: 16 << 10}
		s.Adversaries = []Adversary{{"key-liar", 1}, {"key-refuser", 1}, {"key-laggard", 1}, {"intruder", 1}}
	})})
}

// testPromises runs scenarios in which no promise may be broken.
func testPromises(t *testing.T, tests map[string]Scenario) {
	t.Helper()
	for name, s := range tests {
		t.Run(name, func(t *testing.T) {
			r := play(t, Config{Scenario: s})
			for _, v := range r.Violations {
				t.Error(v)
			}
			if !r.Passed() || r.HealedIn == 0 || len(r.Samples) == 0 {
				t.Errorf("got %s, whole after %v, %d samples", r.Verdict(), r.HealedIn, len(r.Samples))
			}
			wiped := slices.ContainsFunc(s.Events, func(e Event) bool { return e.Do == Wipe })
			if wiped && len(r.Samples) > 0 && r.Samples[len(r.Samples)-1].Bytes["repair"] == 0 {
				t.Error("a disk was lost, and no bytes were received for repair")
			}
		})
	}
}

// A seed decides the genesis, all keys included. Another seed leads to another genesis.
func TestSeed(t *testing.T) { //nolint:paralleltest // bubbles
	virtual.Prepare()
	begin := func(seed uint64) (genesis []byte) {
		dir := t.TempDir()
		synctest.Test(t, func(t *testing.T) {
			s := small(nil)
			if err := s.Validate(); err != nil {
				t.Fatal(err)
			}
			w, err := newSimNetwork(Config{Scenario: s, Seed: seed, Dir: dir, Logger: slog.New(slog.DiscardHandler)})
			if err != nil {
				t.Fatal(err)
			}
			genesis = w.bytes
			w.net.Close()
		})
		return genesis
	}
	first := begin(7)
	if !bytes.Equal(first, begin(7)) {
		t.Error("the same seed begins with another ledger")
	}
	if bytes.Equal(first, begin(8)) {
		t.Error("another seed begins with the same ledger")
	}
}

// selfish is the handler of a node that returns no symbols.
type selfish struct{ exchange.Handler }

func (selfish) Symbols(context.Context, p2p.PeerID, exchange.SymbolRequest) (exchange.SymbolReply, error) {
	return exchange.SymbolReply{}, &wire.Error{Code: wire.CodeNotFound}
}

// The auditor finds each planted bug, and names the rule that it breaks.
func TestLongBugsFound(t *testing.T) { //nolint:paralleltest // as above
	longtest.SkipUnlessWanted(t)
	tests := map[string]struct {
		cfg  Config
		rule string
	}{
		"a reader that returns a wrong byte": {
			Config{Scenario: small(nil), read: func(b []byte) []byte {
				if len(b) > 0 {
					b[len(b)-1] ^= 1
				}
				return b
			}}, audit.Wrong,
		},
		"nodes that sign and keep nothing": {
			Config{Scenario: small(nil), answers: adversary.Withholder}, audit.Lost,
		},
		"nodes that do not help others to repair": {
			Config{Scenario: small(func(s *Scenario) {
				s.Events = []Event{{At: 6 * time.Second, Do: Wipe, Nodes: []int{1}}}
			}), answers: func(h exchange.Handler) exchange.Handler { return selfish{h} }}, audit.Unhealed,
		},
		"a load that does nothing": {
			Config{Scenario: small(func(s *Scenario) { s.Duration, s.Load.Every = 2*time.Second, time.Hour })}, audit.NoData,
		},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			r := play(t, test.cfg)
			found := false
			for _, v := range r.Violations {
				found = found || v.Rule == test.rule
			}
			if !found {
				t.Errorf("got %s, want a violation of %q; there are %v", r.Verdict(), test.rule, r.Violations)
			}
		})
	}
}

// An interrupted run ends early and reports what it has seen.
func TestInterrupted(t *testing.T) { //nolint:paralleltest // as above
	asked := 0
	r := play(t, Config{Scenario: small(nil), Interrupted: func() bool { asked++; return asked > 10 }})
	if r.Partial == "" || r.Passed() || r.Counts.Stored == 0 || len(r.Violations) > 0 {
		t.Errorf("got %s (%q), %+v", r.Verdict(), r.Partial, r.Counts)
	}
}
