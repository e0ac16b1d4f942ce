package node

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/floe-storage/floe/cmd/floe/cli"
	"github.com/floe-storage/floe/cmd/floe/connect"
	"github.com/floe-storage/floe/committee/comet"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/committee/light"
	"github.com/floe-storage/floe/node"
	"github.com/floe-storage/floe/p2p"
	"github.com/floe-storage/floe/shard/store"
)

// An error that keeps a node from running is one sentence, with a hint.
func TestNodeError(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for _, tt := range []struct {
		err        error
		says, hint string
		code       int
	}{
		{&p2p.ListenError{Addr: "/ip4/1.2.3.4/udp/1", Err: syscall.EADDRINUSE}, "/ip4/1.2.3.4/udp/1", "listen elsewhere", cli.ExitAddressInUse},
		{&p2p.ListenError{Addr: "/ip4/1.2.3.4/udp/1", Err: syscall.EADDRNOTAVAIL}, "/ip4/1.2.3.4/udp/1", "does not have the address", cli.ExitError},
		{&p2p.ListenError{Addr: "/ip6/::/udp/1", Err: syscall.EAFNOSUPPORT}, "/ip6/::/udp/1", "does not have the address", cli.ExitError},
		{store.ErrFull, "the disk is full", "make room where " + dir, cli.ExitError},
		{syscall.ENOSPC, "the disk is full", "nothing that was acknowledged is lost", cli.ExitError},
		{syscall.EDQUOT, "the disk is full", "make room", cli.ExitError},
		{ledger.ErrProtocol, "does not know", "install a newer release", cli.ExitError},
		{comet.ErrHalted, "halted", "it goes on where it was", cli.ExitError},
		{comet.ErrSignState, "", "floe node restore --sign-state --dir " + dir, cli.ExitCorrupt},
		{comet.ErrWrongChain, "", "join that one's card again", cli.ExitWrongNetwork},
		{light.ErrExpired, "", "get a new card", cli.ExitError},
		{light.ErrClock, "clock", "timedatectl", cli.ExitError},
	} {
		for _, err := range []error{tt.err, fmt.Errorf("open: %w", tt.err), errors.Join(tt.err, errors.New("close: too"))} {
			got := nodeError(err, dir)
			code, hint := cli.ClassifyError(got)
			if !errors.Is(got, tt.err) || !strings.Contains(got.Error(), tt.says) || !strings.Contains(hint, tt.hint) {
				t.Errorf("%v: got %v, hint %q; want %q, %q", err, got, hint, tt.says, tt.hint)
			}
			if code != tt.code {
				t.Errorf("%v: got exit status %d, want %d", err, code, tt.code)
			}
		}
	}
	if err := nodeError(nil, dir); err != nil {
		t.Errorf("got %v of nothing", err)
	}
	if isFull(dir) {
		t.Error("a directory with room is full")
	}
}

// A message about a wrong clock is one line. It says how wrong the clock is and what to do.
func TestClockFault(t *testing.T) {
	t.Parallel()
	now := time.Unix(1_000_000, 0)
	for _, tt := range []struct {
		block        time.Time
		err          error
		doubt, fault string
	}{
		{now.Add(-time.Minute), nil, "", ""},
		{now.Add(connect.ClockSlack), nil, "", ""},
		{now.Add(3 * time.Minute), nil, "", "this machine's clock is at least 3m0s behind the network's"},
		{time.Time{}, fmt.Errorf("%w: it says noon", light.ErrClock), "", "this machine's clock is behind the network's: light: the header is of the future: check this machine's clock: it says noon"},
		{now.Add(-2 * time.Hour), nil, "2h0m0s old: either the network stands still, or this machine's clock is that far ahead; if so, set it", ""},
	} {
		doubt, err := clockFault(tt.block, now, tt.err)
		if !strings.Contains(doubt, tt.doubt) || (doubt == "") != (tt.doubt == "") {
			t.Errorf("%v: got doubt %q, want %q", tt.block, doubt, tt.doubt)
		}
		_, hint := cli.ClassifyError(err)
		if tt.fault == "" && err != nil || tt.fault != "" && (err == nil || err.Error() != tt.fault || !strings.Contains(hint, "timedatectl")) {
			t.Errorf("%v: got %v, hint %q; want %q", tt.block, err, hint, tt.fault)
		}
	}
}

// A node that learns its right ID is opened again, as often as necessary. No other error opens it again.
func TestServeAgain(t *testing.T) {
	t.Parallel()
	renamed := fmt.Errorf("follow: %w", node.ErrRenamed)
	for _, tt := range []struct {
		ends  []error
		calls int
		want  error
	}{
		{[]error{nil}, 1, nil},
		{[]error{renamed, renamed, nil}, 3, nil},
		{[]error{renamed, comet.ErrHalted, nil}, 2, comet.ErrHalted},
	} {
		var said strings.Builder
		a := &cli.App{Environment: cli.Environment{Err: &said}}
		calls := 0
		err := restartOnNewID(t.Context(), a, func() error { calls++; return tt.ends[calls-1] })
		if !errors.Is(err, tt.want) || calls != tt.calls || strings.Count(said.String(), "starting again") != calls-1 {
			t.Errorf("%v: got %v after %d calls, said %q; want %v after %d", tt.ends, err, calls, &said, tt.want, tt.calls)
		}
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	calls := 0
	if err := restartOnNewID(ctx, (&cli.App{Environment: cli.Environment{Err: io.Discard}}), func() error { calls++; return renamed }); calls != 1 || !errors.Is(err, node.ErrRenamed) {
		t.Errorf("told to stop: got %v after %d calls", err, calls)
	}
}
