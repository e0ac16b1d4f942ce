package keyclient

import (
	"testing"
	"time"

	"github.com/floe-storage/floe/access/policy"
	"github.com/floe-storage/floe/committee/ledgerrpc"
	"github.com/floe-storage/floe/committee/ledgerrpc/rpctest"
	"github.com/floe-storage/floe/p2p/p2ptest"
)

func TestSessionLastsTenMinutesAtMost(t *testing.T) {
	t.Parallel()
	c := &Client{cfg: Config{Host: p2ptest.New(t, 1, nil)[0], Account: ledgerrpc.NewWallet(nil, rpctest.Account(0))}}
	s := orFail(c.sessionFor([]policy.ID{{1}}))
	if err := s.permit.Check(p2ptest.Network, time.Now().Add(10*time.Minute+time.Second)); err == nil {
		t.Errorf("the permit is valid until %v", time.UnixMilli(int64(s.permit.Until)))
	}
}
