package bucketsim

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/longtest"
	"github.com/floe-storage/floe/node/sim/virtual"
)

// play runs a simulation in a bubble, and fails the test if it finds a violation.
func play(t *testing.T, cfg Config) (result *Result) {
	t.Helper()
	virtual.Prepare()
	cfg.CacheDir = t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		var err error
		result, err = Run(t.Context(), cfg)
		time.Sleep(time.Minute) // goroutines of libraries notice the end at their next tick
		if err != nil {
			t.Fatal(err)
		}
		if result.Violation != nil {
			t.Fatalf("%v, after:\n%s", result.Violation, strings.Join(result.Trace, "\n"))
		}
	})
	return result
}

func TestBucketsAgreeWithTheModel(t *testing.T) {
	latest := ledger.LatestVersion()
	for i, shape := range []Shape{
		{Shards: 7, Rules: latest},
		{Shards: 4, Rules: latest, Public: true},
		{Shards: 7, Rules: latest, Released: true},
		{Shards: 7, Rules: conditionsVersion - 1},
		{Shards: 7, Rules: conditionsVersion - 1, Released: true},
	} {
		t.Run(shape.String(), func(t *testing.T) {
			r := play(t, Config{Seed: uint64(i), Operations: 60, Shape: shape})
			for _, kind := range []string{"put", "clean", "interleaved", "stranger hands over"} {
				if r.Counts[kind] == 0 {
					t.Errorf("there was no %q in %v", kind, r.Counts)
				}
			}
		})
	}
}

func TestLongBucketsAgreeWithTheModel(t *testing.T) {
	longtest.SkipUnlessWanted(t)
	for seed := range uint64(8) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			play(t, Config{Seed: seed, Operations: 400, Shape: ShapeOf(seed)})
		})
	}
}
