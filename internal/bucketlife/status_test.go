package bucketlife

import (
	"strings"
	"testing"

	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/node/bucket"
)

const epochPrice = 11_000

// endingStatus returns the status of a bucket of 1 MiB that was paid for 14 epochs, and has 2 left.
func endingStatus() Status {
	return Status{
		Life: bucket.Life{End: 15, Until: 15, EndsSoon: true}, Name: "photos", Own: true, Pool: ledger.Pool{Start: 1, End: 15, Size: 1 << 20},
		Params: ledger.DefaultParams("test", 10), System: ledger.System{Epoch: 13, Protocol: ledger.Protocol{Version: ledger.AutoRenewalVersion}},
	}
}

func TestWarningNamesTheCommand(t *testing.T) {
	t.Parallel()
	for want, change := range map[string]func(*Status){
		"floe bucket renew photos keeps":     func(*Status) {},
		"floe bucket fund photos":            func(s *Status) { s.System.Protocol.Version = 7 },
		"floe bucket fund photos AMOUNT":     func(s *Status) { s.Funded = true },
		"floe bucket extend photos":          func(s *Status) { s.System.Protocol.Version = 2 },
		"floe bucket limit photos":           func(s *Status) { s.TooDear = true },
		"floe bucket renew photos --monthly": func(s *Status) { s.EndsSoon, s.Obstacle = false, ledger.NoMonthly },
		"send money":                         func(s *Status) { s.EndsSoon, s.Obstacle = false, ledger.NoFunds },
		"floe sync photos:":                  func(s *Status) { s.EndsSoon, s.Obstacle = false, ledger.NoCapacity },
		"/photos AMOUNT":                     func(s *Status) { s.Own = false },
		"only its owner":                     func(s *Status) { s.Own, s.TooDear = false, true },
	} {
		s := endingStatus()
		change(&s)
		if got := s.Warning(); !strings.Contains(got, want) || !strings.Contains(got, "(epoch 15)") {
			t.Errorf("got %q, want %q and the end", got, want)
		}
	}
}

func TestNoWarningWithoutDanger(t *testing.T) {
	t.Parallel()
	s := endingStatus()
	s.EndsSoon = false
	if got := s.Warning(); got != "" {
		t.Errorf("got %q", got)
	}
}

func TestEpochsToBuy(t *testing.T) {
	t.Parallel()
	const rich = ledger.FrostPerWAL
	for name, tt := range map[string]struct {
		change  func(*Status)
		balance uint64
		want    uint32
	}{
		"half a year ahead":  {func(*Status) {}, rich, 12},
		"as long again":      {func(s *Status) { s.Pool.Start = 9 }, rich, 4},
		"three epochs ahead": {func(s *Status) { s.Pool.Start = 13 }, rich, 1},
		"what is sold":       {func(s *Status) { s.Params.MaxEpochsAhead = 5 }, rich, 3},
		"no more is sold":    {func(s *Status) { s.Params.MaxEpochsAhead = 1 }, rich, 0},
		"half of the money":  {func(*Status) {}, 10 * epochPrice, 5},
		"the last money":     {func(*Status) {}, epochPrice, 1},
		"too little money":   {func(*Status) {}, epochPrice - 1, 0},
		"not soon":           {func(s *Status) { s.EndsSoon = false }, rich, 0},
		"above the limit":    {func(s *Status) { s.TooDear = true }, rich, 0},
		"another's":          {func(s *Status) { s.Own = false }, rich, 0},
		"ended":              {func(s *Status) { s.System.Epoch = 15 }, rich, 0},
	} {
		s := endingStatus()
		tt.change(&s)
		if got := s.epochsToBuy(tt.balance); got != tt.want {
			t.Errorf("%s: got %d epochs, want %d", name, got, tt.want)
		}
	}
}
