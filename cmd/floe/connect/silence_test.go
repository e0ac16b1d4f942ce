package connect

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/floe-storage/floe/cmd/floe/cli"
	"github.com/floe-storage/floe/committee/ledgerrpc"
	"github.com/floe-storage/floe/p2p"
	"github.com/floe-storage/floe/p2p/wire"
)

// steadyWork does so much in a second, for an hour.
type steadyWork struct {
	protocol     string
	bytes, beats int64
	began        time.Time
}

func (w steadyWork) seconds() int64 { return int64(min(time.Since(w.began), time.Hour).Seconds()) }

func (w steadyWork) Traffic() map[string]p2p.Traffic {
	return map[string]p2p.Traffic{w.protocol: {Received: w.bytes * w.seconds()}}
}

func TestOnlySilenceEndsACommand(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		work steadyWork
		want time.Duration
	}{
		"nothing":            {steadyWork{}, silenceLimit},
		"polling the ledger": {steadyWork{protocol: ledgerrpc.Protocol, bytes: 1 << 20}, silenceLimit},
		"asking in vain":     {steadyWork{protocol: wire.BlobProtocol, bytes: 100}, silenceLimit},
		"a slow download":    {steadyWork{protocol: wire.BlobProtocol, bytes: 8 << 10}, time.Hour + silenceLimit},
		"hashing":            {steadyWork{beats: 1}, time.Hour + silenceLimit},
	} {
		synctest.Test(t, func(t *testing.T) {
			c.work.began = time.Now()
			ctx, cancel := untilSilence(t.Context(), func() int64 { return c.work.beats * c.work.seconds() })
			defer cancel()
			ctx.countTrafficOf(c.work)
			child, stop := context.WithCancel(ctx)
			defer stop()
			<-child.Done()
			if got := time.Since(c.work.began); (got - c.want).Abs() > time.Minute {
				t.Errorf("%s: ended after %v, want %v", name, got, c.want)
			}
			if code, body := cli.DescribeError(child.Err()); code != cli.ExitUnavailable || body.Message != "no progress for 10 minutes" {
				t.Errorf("%s: got %+v", name, body)
			}
		})
	}
}

func TestInterruptionIsNoSilence(t *testing.T) {
	t.Parallel()
	parent, interrupt := context.WithCancel(t.Context())
	ctx, cancel := untilSilence(parent, func() int64 { return 0 })
	defer cancel()
	interrupt()
	if err := ctx.Err(); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
}
