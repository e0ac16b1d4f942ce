package sim

import (
	"testing"
	"time"

	"github.com/floe-storage/floe/longtest"
)

func TestLongKeyOutlastsLyingDealersAndLostShares(t *testing.T) { //nolint:paralleltest // bubbles
	longtest.SkipUnlessWanted(t)
	with := func(adversary string, losers ...int) Scenario {
		return small(func(s *Scenario) {
			s.Duration, s.Load, s.Adversaries = 25*time.Second, Load{Clients: 1, Every: 2 * time.Second, MaxSize: 8 << 10}, []Adversary{{intruder, 1}}
			if adversary != "" {
				s.Adversaries = append(s.Adversaries, Adversary{adversary, 1})
			} else {
				s.Events = []Event{{At: 12 * time.Second, Do: LoseShares, Nodes: losers}}
			}
		})
	}
	testPromises(t, map[string]Scenario{
		"a borrowed point": with("key-borrower"), "wrong shares": with("key-spoiler"), "one loses its shares": with("", 1), "two do": with("", 1, 2),
	})
}
