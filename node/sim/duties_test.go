package sim

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"reflect"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/longtest"
)

var allRules = flag.Bool("all-rules", false, "see nodes send their messages under each version of the rules, not only the last two")

// sentByNodes has the first and the last version of the rules under which nodes send a message by themselves; 0: no last one.
var sentByNodes = map[string][2]int{
	"ReportSync": {1, 0}, "InvalidateBlob": {1, 0}, "AnswerComplaints": {3, 0},
	"JoinCeremony": {4, 0}, "DealShares": {4, 0}, "CheckShares": {4, 0}, "ConfirmKey": {4, 0},
	"JoinResharing": {5, 0}, "DealResharing": {5, 0}, "CheckResharing": {5, 0}, "ConfirmResharing": {5, 0},
	"ReportReleases": {5, 0}, "ReportAudits": {5, 6}, "ReportScores": {7, 0}, "ShowAudit": {5, 0},
	"AccuseDealers":    {8, 0}, // before, deals have no proofs
	"ReportLostShares": {8, 0}, "ForKey": {8, 0},
}

// otherDuties are sent by commands of operators. ShowShares is due after six hours: package keyholder tests it.
var otherDuties = []string{
	"UpdateNode", "RotateKey", "VotePrices", "ProposeParams", "VoteUpgrade", "CollectCommission", "ExitNode", "VoteNextKey", "ShowShares",
}

func TestEachDutyOfTheLedgerHasASender(t *testing.T) {
	t.Parallel()
	source, err := os.ReadFile("../../committee/ledger/duty.go")
	if err != nil {
		t.Fatal(err)
	}
	duties := regexp.MustCompile(`func \(m (\w+)\) dutyOf`).FindAllStringSubmatch(string(source), -1)
	if len(duties) < len(otherDuties) {
		t.Fatalf("found only %d duties", len(duties))
	}
	for _, duty := range duties {
		if _, ok := sentByNodes[duty[1]]; !ok && !slices.Contains(otherDuties, duty[1]) {
			t.Errorf("nobody is known to send %s", duty[1])
		}
	}
}

// ofShortRuns are the messages for which only the short scenario gives reasons.
var ofShortRuns = []string{"InvalidateBlob", "AnswerComplaints"}

// dutiful returns a scenario that gives nodes reasons for their messages. Only a short one ends while the wrongly encoded blob
// is still there, and only a long one has time to pass the key on.
func dutiful(rules int, long bool) Scenario {
	return small(func(s *Scenario) {
		s.Nodes, s.Shards, s.Rules, s.Epoch, s.Duration, s.Settle = 5, 20, rules, 15*time.Second, 45*time.Second, 20*time.Second
		s.Load = Load{Clients: 1, Every: 2 * time.Second, MaxSize: 8 << 10}
		s.Adversaries = []Adversary{{"complainer", 1}, {wrongEncoder, 1}, {intruder, 1}}
		s.Events = []Event{{At: 20 * time.Second, Do: Leave, Nodes: []int{0}}}
		if !long {
			s.Regions = RegionNames() // so that a complainer is faster than its node, which has to fetch shards
			return
		}
		s.Duration, s.Adversaries = 90*time.Second, []Adversary{{intruder, 1}}
		if rules >= sentByNodes["AccuseDealers"][0] {
			s.Adversaries = append(s.Adversaries, Adversary{"key-spoiler", 1})
			s.Events = append(s.Events, Event{At: 70 * time.Second, Do: LoseShares, Nodes: []int{1, 2}})
		}
	})
}

// The ledger draws one of twenty reports of audits, so a network may have to run several times.
func TestLongNodesSendEachOfTheirMessagesUnderEachVersion(t *testing.T) { //nolint:paralleltest // bubbles
	longtest.SkipUnlessWanted(t)
	const mostRuns = 8
	latest := int(ledger.LatestVersion())
	first := latest - 1
	if *allRules {
		first = 1
	}
	for rules := first; rules <= latest; rules++ {
		t.Run(fmt.Sprint(rules), func(t *testing.T) {
			missing := maps.Clone(sentByNodes)
			maps.DeleteFunc(missing, func(_ string, versions [2]int) bool {
				return rules < versions[0] || versions[1] > 0 && rules > versions[1]
			})
			for run := 0; run < mostRuns && len(missing) > 0; run++ {
				long := !slices.ContainsFunc(ofShortRuns, func(name string) bool { return missing[name] != [2]int{} })
				r := play(t, Config{Scenario: dutiful(rules, long), taken: func(m ledger.Message) { delete(missing, reflect.TypeOf(m).Name()) }})
				t.Logf("violations: %v; not sent yet: %v", r.Violations, slices.Sorted(maps.Keys(missing)))
			}
			if len(missing) > 0 {
				t.Errorf("the ledger has taken no %v", slices.Sorted(maps.Keys(missing)))
			}
		})
	}
}
