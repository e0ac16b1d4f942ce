package keyholder_test

import (
	"context"
	"testing"
	"time"

	"github.com/floe-storage/floe/access/policy"
	"github.com/floe-storage/floe/access/request"
	"github.com/floe-storage/floe/committee/ledgerrpc/rpctest"
	"github.com/floe-storage/floe/node/keyholder"
	"github.com/floe-storage/floe/p2p/wire"
)

// newAnsweredSender lets the members make the key, and returns a reader whom member 0 answers.
func newAnsweredSender(w *world) *requestSender {
	w.t.Helper()
	w.work(holds(1, members), 0, 1, 2, 3)
	if _, err := w.holders[0].TakeSteps(w.t.Context()); err != nil { // it finds its shares
		w.t.Fatal(err)
	}
	w.sawBlocks()
	return &requestSender{world: w, account: rpctest.Account(1), session: rpctest.Account(2), key: request.KeyID(w.key(1).Public())}
}

func TestNobodyGetsTheKeyOfADayThatHasNotBegun(t *testing.T) {
	t.Parallel()
	w := newWorld(t, policy.Anyone())
	a := newAnsweredSender(w)
	const day = 24 * time.Hour
	for ahead, want := range map[time.Duration]request.Code{-day: request.Released, 0: request.Released, day + time.Hour: request.Denied, 3650 * day: request.Denied} {
		at := unixMS(time.Now().Add(ahead))
		for _, resource := range []policy.Resource{policy.DayResource(at), policy.NamedDayResource(at, [policy.NameSize]byte{1})} {
			r, _ := a.newRequest(func(r *request.Request) { r.Items[0].Resource = resource })
			if answer, err := a.sendMessage(0, keyholder.Protocol, r); err != nil || answer.Releases[0].Code != want {
				t.Errorf("%x, %v ahead: got %+v and %v, want code %d", resource, ahead, answer, err, want)
			}
		}
	}
}

func TestNodeReleasesNoKeyThatItCouldNotNote(t *testing.T) {
	t.Parallel()
	w := newWorld(t, policy.Anyone())
	w.change[0] = func(_ *world, cfg *keyholder.Config) {
		cfg.Note = func(context.Context, *request.Request, *request.Answer) error {
			return wire.Errorf(wire.CodeBusy, "the log's disk is full")
		}
	}
	w.restart(0)
	a := newAnsweredSender(w)
	r, _ := a.newRequest(nil)
	if answer, err := a.sendMessage(0, keyholder.Protocol, r); wire.CodeOf(err) != wire.CodeBusy || len(answer.Releases) > 0 {
		t.Errorf("got %+v and %v", answer, err)
	}
}
