package admin_test

import (
	"testing"
	"time"

	"github.com/floe-storage/floe/node/admin"
)

// One old block means nothing. If all new blocks are old, the youngest shows how wrong our clock is.
func TestLag(t *testing.T) {
	t.Parallel()
	now := time.Unix(1_000_000, 0)
	var l admin.Lag
	for i, tt := range []struct {
		age, want time.Duration
		known     bool
	}{
		{time.Hour, 0, false},
		{time.Second, 0, false},
		{time.Minute, time.Second, true},
		{time.Minute, time.Second, true},
		{2 * time.Minute, time.Minute, true},
		{-time.Minute, -time.Minute, true},
	} {
		now = now.Add(time.Second)
		l.Came(now.Add(-tt.age), now)
		age, last := l.Least()
		if age != tt.want || last.IsZero() == tt.known || tt.known && !last.Equal(now) {
			t.Errorf("after block %d: got %v at %v, want %v", i, age, last, tt.want)
		}
	}
}

// A node that fetches the last blocks of a halted ledger gets old blocks, but its clock is right.
func TestMissedBlocksSayNothingOfTheClock(t *testing.T) {
	t.Parallel()
	now := time.Unix(1_000_000, 0)
	var l admin.Lag
	for i := range 10 {
		l.Came(now.Add(-time.Hour+time.Duration(i)*10*time.Second), now.Add(time.Duration(i)*time.Millisecond))
	}
	c := admin.Chain{Height: 10, BlockTime: now.Add(-time.Hour)}
	c.Lag, c.Arrived = l.Least()
	if got := c.Clock(now); got != "" {
		t.Errorf("got %q", got)
	}
}
