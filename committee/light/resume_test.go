package light_test

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/floe-storage/floe/committee/light"
	"github.com/floe-storage/floe/committee/light/lighttest"
)

const day = 24 * time.Hour

var founders = []byte{1, 2, 3, 4}

// oldChain returns a chain whose ten blocks are a month old.
func oldChain() *lighttest.Chain { return chainFrom(time.Now().Add(-30*day), founders, 10) }

// goOn adds blocks of some time ago. All but the first two are by the given validators, without the absent ones.
func goOn(c *lighttest.Chain, ago time.Duration, blocks int, validators, absent []byte) *lighttest.Chain {
	start := time.Now().Add(-ago)
	for i := range blocks {
		b := lighttest.Block{Time: start.Add(time.Duration(i) * time.Millisecond), Validators: validators}
		if i >= 2 {
			b.Absent = absent
		}
		c.Commit(b)
	}
	return c
}

// resuming returns a configuration that allows the weaker rule, and counts the notices.
func resuming(notices *int) light.Config {
	return light.Config{Resumed: func(light.Header) { *notices++ }}
}

// pruned returns a source that lacks the headers of some heights.
func pruned(c *lighttest.Chain, from, to uint64) *source {
	return &source{Source: c, name: "pruned", bend: func(height uint64, b []byte, err error) ([]byte, error) {
		if height >= from && height <= to {
			return nil, errors.New("pruned")
		}
		return b, err
	}}
}

func checkpointAt(t *testing.T, c *lighttest.Chain, height uint64) []byte {
	t.Helper()
	b, err := c.LightBlock(t.Context(), height)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func wantHeader(t *testing.T, l *light.Client, c *lighttest.Chain, height uint64) {
	t.Helper()
	got, err := l.Header(t.Context(), height)
	if err != nil {
		t.Fatalf("height %d: %v", height, err)
	}
	if want := c.Root(max(height, got.Height)); got.Hash != want.Hash || height == 0 && got.Height != c.Height() {
		t.Fatalf("height %d: got another header, of height %d", height, got.Height)
	}
}

func TestStrangerCannotStopAClient(t *testing.T) {
	t.Parallel()
	future := chain([]byte{9}, 20)
	future.Commit(lighttest.Block{Time: time.Now().Add(time.Hour)})
	good := goOn(oldChain(), time.Minute, 10, nil, nil)
	for name, stranger := range map[string]*lighttest.Chain{
		"a header of the future":      future,
		"a header before the root":    chain([]byte{9}, 2),
		"a header after expired ones": chain([]byte{9}, 7),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			wantHeader(t, client(t, good.Root(5), light.Config{Checkpoint: checkpointAt(t, good, 12)}, stranger, good), good, 0)
		})
	}
}

func TestClockMayBeAMinuteBehind(t *testing.T) {
	t.Parallel()
	c := chain(founders, 5)
	c.Commit(lighttest.Block{Time: time.Now().Add(time.Minute)})
	wantHeader(t, client(t, c.Root(1), light.Config{}, c), c, 6)
}

// A client that is used every ten days follows a chain whose validators all change each time, from a root that has
// long expired and been pruned.
func TestCheckpointOutlivesTheRoot(t *testing.T) {
	t.Parallel()
	c := goOn(oldChain(), 10*day, 5, []byte{5, 6, 7, 8}, nil)
	l := client(t, c.Root(3), light.Config{Checkpoint: checkpointAt(t, c, 15)}, pruned(c, 1, 15))
	goOn(c, time.Minute, 5, []byte{9, 10, 11, 12}, nil)
	wantHeader(t, l, c, 0)
	if got, err := light.ReadHeader(l.Checkpoint()); err != nil || got.Height != c.Height() {
		t.Errorf("the next checkpoint: got height %d, %v, want %d", got.Height, err, c.Height())
	}
}

func TestCheckpointVouchesForLowerHeaders(t *testing.T) {
	t.Parallel()
	c := goOn(oldChain(), time.Minute, 10, nil, nil)
	l := client(t, c.Root(3), light.Config{Checkpoint: checkpointAt(t, c, 20)}, c)
	for _, height := range []uint64{18, 7, 3} {
		wantHeader(t, l, c, height)
	}
}

func TestExpiredLowerHeaderNeedsAQuorum(t *testing.T) {
	t.Parallel()
	c := goOn(oldChain(), time.Minute, 10, []byte{3, 4, 5, 6}, nil)
	l := client(t, c.Root(3), light.Config{Checkpoint: checkpointAt(t, c, 20)}, c)
	wantHeader(t, l, c, 11) // fresh: half of the validators are enough
	if _, err := l.Header(t.Context(), 7); !errors.Is(err, light.ErrUnavailable) {
		t.Errorf("got %v", err)
	}
}

func TestNewerRootReplacesTheCheckpoint(t *testing.T) {
	t.Parallel()
	c := chain(founders, 20)
	if got := client(t, c.Root(15), light.Config{Checkpoint: checkpointAt(t, c, 10)}).Latest(); got != 0 {
		t.Errorf("trusts height %d", got)
	}
}

func TestMalformedCheckpointIsRefused(t *testing.T) {
	t.Parallel()
	if _, err := light.New(chain(founders, 2).Root(1), nil, light.Config{Checkpoint: []byte("garbage")}); !errors.Is(err, light.ErrBlock) {
		t.Errorf("got %v", err)
	}
}

func TestWeakerRuleNeedsTwoThirds(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		validators, absent []byte
		want               error
	}{
		"the same validators":        {founders, nil, nil},
		"three of four":              {[]byte{1, 2, 3, 9}, nil, nil},
		"two of four":                {[]byte{1, 2, 8, 9}, nil, light.ErrExpired},
		"three, of which one sleeps": {[]byte{1, 2, 3, 9}, []byte{3}, light.ErrExpired},
	} {
		c, notices := goOn(oldChain(), time.Minute, 20, tt.validators, tt.absent), 0
		l := client(t, c.Root(5), resuming(&notices), c)
		_, err := l.Header(t.Context(), 0)
		if !errors.Is(err, tt.want) || (notices == 1) != (tt.want == nil) {
			t.Errorf("%s: got %v and %d notices, want %v", name, err, notices, tt.want)
		}
	}
}

func TestWeakerRuleLooksAtTheCommitsBefore(t *testing.T) {
	t.Parallel()
	c, notices := goOn(oldChain(), time.Minute, 20, []byte{1, 2, 3, 9}, nil), 0
	c.Commit(lighttest.Block{Time: time.Now(), Absent: []byte{3}})
	wantHeader(t, client(t, c.Root(5), resuming(&notices), c), c, 0)
}

func TestWeakerRuleIsNeededOnce(t *testing.T) {
	t.Parallel()
	c, notices := goOn(oldChain(), time.Minute, 5, nil, nil), 0
	first := client(t, c.Root(0), resuming(&notices), c)
	wantHeader(t, first, c, 0)
	goOn(c, time.Second, 5, []byte{5, 6, 7, 8}, nil)
	wantHeader(t, client(t, c.Root(0), light.Config{Checkpoint: first.Checkpoint()}, c), c, 0)
}

// The last state of a ledger that halted weeks ago can be read, but its validators do not take the root's place.
func TestWeakerRuleIsNotChained(t *testing.T) {
	t.Parallel()
	c, notices := goOn(oldChain(), 20*day, 5, []byte{1, 2, 3, 9}, nil), 0
	l := client(t, c.Root(5), resuming(&notices), c)
	wantHeader(t, l, c, 0)
	goOn(c, time.Minute, 20, []byte{1, 2, 8, 9}, nil)
	if _, err := l.Header(t.Context(), 0); !errors.Is(err, light.ErrExpired) {
		t.Errorf("got %v", err)
	}
}

// The founders have left, and forge a chain with their old keys. One honest source is enough to stop them.
func TestOneObjectionStopsTheWeakerRule(t *testing.T) {
	t.Parallel()
	old := oldChain()
	honest := goOn(old.Fork(), time.Minute, 20, []byte{5, 6, 7, 8}, nil)
	for name, tt := range map[string]struct {
		blocks  int
		witness light.Source
	}{
		"the same height":              {20, honest},
		"a height that is yet to come": {40, honest},
		"a height that is pruned":      {5, pruned(honest, 2, 25)},
	} {
		forger, notices := goOn(old.Fork(), time.Second, tt.blocks, nil, nil), 0
		cfg := resuming(&notices)
		cfg.Witnesses = []light.Source{tt.witness}
		l := client(t, old.Root(5), cfg, forger, forger.Fork(), forger.Fork())
		if _, err := l.Accept(t.Context(), forger, checkpointAt(t, forger, 0)); !errors.Is(err, light.ErrExpired) || notices != 0 {
			t.Errorf("%s: got %v and %d notices", name, err, notices)
		}
	}
}

func TestWeakerRuleGoesOnWithoutObjection(t *testing.T) {
	t.Parallel()
	old := oldChain()
	behind := goOn(old.Fork(), time.Hour, 5, nil, nil)
	c := goOn(behind.Fork(), time.Minute, 5, nil, nil)
	stranger := chain([]byte{9}, 20)
	notices := 0
	cfg := resuming(&notices)
	cfg.Stranger = func(s light.Source) bool { return s == light.Source(stranger) }
	wantHeader(t, client(t, c.Root(5), cfg, stranger, c, old, behind, pruned(c, 0, 99)), c, 0)
}

func genesisOf(c *lighttest.Chain) func(context.Context) (light.Root, error) {
	return func(context.Context) (light.Root, error) { return c.Root(0), nil }
}

func TestGenesisStandsInForAPrunedRoot(t *testing.T) {
	t.Parallel()
	c, notices := goOn(oldChain(), time.Minute, 5, nil, nil), 0
	cfg := resuming(&notices)
	cfg.Genesis = genesisOf(c)
	wantHeader(t, client(t, c.Root(5), cfg, pruned(c, 2, 10)), c, 0)
	if notices != 1 {
		t.Errorf("got %d notices, want one", notices)
	}
}

// A source that hides the root's header cannot make the client fall back on the founders' keys.
func TestOneSourceWithTheRootIsEnough(t *testing.T) {
	t.Parallel()
	old := oldChain()
	honest := goOn(old.Fork(), time.Hour, 20, []byte{5, 6, 7, 8}, nil)
	forger, notices := pruned(goOn(old.Fork(), time.Minute, 40, nil, nil), 25, 25), 0
	cfg := resuming(&notices)
	cfg.Genesis = genesisOf(old)
	wantHeader(t, client(t, honest.Root(25), cfg, forger, honest), honest, 0)
}

func TestGenesisDoesNotStandInForARootOfAnotherChain(t *testing.T) {
	t.Parallel()
	c := chain(founders, 20)
	root := light.Root{ChainID: chainID, Height: 5, Hash: [32]byte{1}}
	l := client(t, root, light.Config{Genesis: genesisOf(c)}, c, pruned(c, 2, 10))
	if _, err := l.Header(t.Context(), 0); err == nil {
		t.Error("a chain without the root's header is believed")
	}
}

func TestForkHasBothHeadersAsEvidence(t *testing.T) {
	t.Parallel()
	c := chain(founders, 10)
	fork := c.Fork()
	later(c, lighttest.Block{})
	later(fork, lighttest.Block{Txs: [][]byte{{1}}})
	for name, tt := range map[string]struct {
		checkpoint []byte
		common     uint64
	}{"from the root": {nil, 5}, "at the checkpoint": {checkpointAt(t, c, 11), 10}} {
		var evidence []light.Evidence
		l := client(t, c.Root(5), light.Config{Checkpoint: tt.checkpoint, Forked: func(e *light.ForkError) { evidence = e.Evidence() }}, fork, c)
		if _, err := l.Header(t.Context(), 0); !isFork(err) || len(evidence) != 2 {
			t.Fatalf("%s: got %v and %d headers", name, err, len(evidence))
		}
		for _, side := range []*lighttest.Chain{c, fork} {
			isOfSide := func(e light.Evidence) bool {
				h, err := light.ReadHeader(e.Block)
				return err == nil && h.Hash == side.Root(11).Hash && e.Common == tt.common
			}
			if !slices.ContainsFunc(evidence, isOfSide) {
				t.Errorf("%s: one side is missing", name)
			}
		}
	}
}
