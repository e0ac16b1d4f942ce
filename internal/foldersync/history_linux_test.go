package foldersync

import (
	"context"
	"flag"
	"fmt"
	"os"
	"syscall"
	"testing"

	"github.com/floe-storage/floe/internal/synctrial"
	"github.com/floe-storage/floe/node/client"
)

var (
	firstHistory  = flag.Uint64("first", 0, "first seed of the random histories on real folders")
	diskHistories = flag.Uint64("histories", 40, "number of these histories")
)

// runStep does the run of a step with a folder of a bucket.
func runStep(ctx context.Context, r synctrial.Run, prefix string, remote remoteFolder) (Report, error) {
	cfg := Config{
		Dir: r.Dir, StateDir: r.StateDir, Prefix: prefix, Delete: true, Force: r.Act != synctrial.Unmounted, DryRun: r.Act == synctrial.DryRun,
		Direction: map[synctrial.Mode]Direction{synctrial.Up: Up, synctrial.Down: Down, synctrial.Both: Both}[r.Mode],
		Exclude:   []string{synctrial.Excluded}, WritesAtOnce: 1, Progress: func(string, int64, int64) { r.Moment() },
	}
	switch {
	case r.Act == synctrial.Mistyped && cfg.Direction == Down:
		cfg.Prefix += "n"
	case r.Act == synctrial.Mistyped:
		cfg.Dir += "n"
	case cfg.Direction == Down && !remote.Tree().HasFolder(prefix):
		return Report{}, nil
	}
	p, err := openPair(cfg, remote, [32]byte{})
	if err != nil {
		return Report{}, err
	}
	before := remote.Tree()
	report, err := p.Run(ctx)
	for v := range before.WithPrefix(prefix + "/" + r.Unread + "/") {
		if _, isKept := remote.Tree().Lookup(v.Path); !isKept {
			return report, fmt.Errorf("%s was removed although its folder could not be read", v.Path)
		}
	}
	return report, err
}

// checkOnDisk plays a history on real folders and a bucket in memory.
func checkOnDisk(t *testing.T, h synctrial.History) error {
	t.Helper()
	b, dir := newFakeBucket(), t.TempDir()
	defer os.RemoveAll(dir)
	return synctrial.Check(h, &synctrial.Disk{
		Dir: dir, Modes: h.Modes,
		NewContext: func() (context.Context, context.CancelFunc) { return context.WithCancel(t.Context()) },
		Sync: func(ctx context.Context, r synctrial.Run) (hasChanged, leavesOut bool, err error) {
			m := &fakeMachine{fakeBucket: b, fails: func(isRead bool) error {
				return map[synctrial.Act]error{synctrial.Outage: client.ErrUnavailable, synctrial.FullDisk: map[bool]error{true: syscall.ENOSPC}[isRead]}[r.Fails()]
			}}
			m.look()
			height := b.height
			report, err := runStep(ctx, r, "in", m)
			return report.Changed() || b.height > height, len(report.LeftOut) > 0, err
		},
	})
}

// go test ./internal/foldersync -run TestRealFolders -histories 5000 runs more of them.
func TestRealFoldersOnRandomHistories(t *testing.T) {
	t.Parallel()
	for seed := *firstHistory; seed < *firstHistory+*diskHistories; seed++ {
		h := synctrial.Random(seed, 40)
		if err := checkOnDisk(t, h); err != nil {
			h = synctrial.Shrink(h, func(h synctrial.History) bool {
				shorter := checkOnDisk(t, h)
				if shorter != nil {
					err = shorter
				}
				return shorter != nil
			})
			t.Fatalf("seed %d: %v\n%v", seed, err, h)
		}
	}
}
