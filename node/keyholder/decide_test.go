package keyholder_test

import (
	"testing"
	"time"

	"github.com/floe-storage/floe/access/policy"
	"github.com/floe-storage/floe/access/request"
	"github.com/floe-storage/floe/committee/ledgerrpc/rpctest"
	"github.com/floe-storage/floe/node/keyholder"
)

func TestNobodyGetsTheKeyOfADayThatHasNotBegun(t *testing.T) {
	t.Parallel()
	w := newWorld(t, policy.Anyone())
	w.work(holds(1, members), 0, 1, 2, 3)
	if _, err := w.holders[0].TakeSteps(t.Context()); err != nil { // it finds its shares
		t.Fatal(err)
	}
	w.sawBlocks()
	a := &requestSender{world: w, account: rpctest.Account(1), session: rpctest.Account(2), key: request.KeyID(w.key(1).Public())}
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
