package comet

import (
	"testing"
	"time"
)

func TestSnapshotsArePacedByCost(t *testing.T) {
	t.Parallel()
	const day = 24 * time.Hour
	for _, tt := range []struct {
		name      string
		due, took time.Duration
		least     int // snapshots in a day
		most      int
	}{
		{"small state, busy chain", 15 * time.Minute, time.Second, 96, 96},
		{"large state, idle chain", 12 * time.Hour, 10 * time.Minute, 2, 2},
		{"large state, busy chain", 15 * time.Minute, 10 * time.Minute, 11, 15},
	} {
		p := snapshotPace{spent: timeBudget{share: snapshotShare, burst: snapshotBurst}}
		start, made := time.Unix(0, 0), 0
		for at := time.Duration(0); at < day; at += tt.due {
			if p.begin(start.Add(at)) {
				made++
				p.end(start.Add(at+tt.took), tt.took)
			}
		}
		if made < tt.least || made > tt.most {
			t.Errorf("%s: got %d snapshots in a day, want %d to %d", tt.name, made, tt.least, tt.most)
		}
	}
}

// A snapshot that waited for another would keep its state from being pruned.
func TestNoSnapshotWaitsForAnother(t *testing.T) {
	t.Parallel()
	var p snapshotPace
	if now := time.Now(); !p.begin(now) || p.begin(now.Add(time.Hour)) {
		t.Error("want the first to begin, and not the second")
	}
}
