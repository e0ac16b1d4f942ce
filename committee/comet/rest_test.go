package comet

import (
	"testing"
	"testing/synctest"
	"time"

	cmtcons "github.com/cometbft/cometbft/proto/tendermint/consensus"
	"github.com/cosmos/gogoproto/proto"
)

// Gossip looks at once after news, and otherwise only after a nap. The times are virtual.
func TestGossipRests(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name  string
		quiet time.Duration // since the last news
		comes proto.Message // a millisecond into the wait; nil: nothing
		want  time.Duration
	}{
		{"fresh news", alert - 1, nil, 0},
		{"old news", alert, nil, nap},
		{"a vote comes", time.Hour, &cmtcons.Vote{}, time.Millisecond},
		{"a question about votes comes", time.Hour, &cmtcons.VoteSetMaj23{}, nap},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				news := newGossipSignal()
				news.note(&cmtcons.Proposal{})
				<-time.After(c.quiet)
				later := time.AfterFunc(time.Millisecond, func() { news.note(c.comes) })
				defer later.Stop()
				began := time.Now()
				news.await(nil)
				if got := time.Since(began); got != c.want {
					t.Errorf("waited %v, want %v", got, c.want)
				}
			})
		})
	}
}
