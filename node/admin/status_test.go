package admin_test

import (
	"strings"
	"testing"
	"time"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/node/admin"
	"github.com/floe-storage/floe/p2p"
	"github.com/floe-storage/floe/shard"
)

// The line says that a node is ready, or everything that it lacks.
func TestJudge(t *testing.T) {
	t.Parallel()
	now := time.Unix(1_000_000, 0)
	healthy := func() admin.Status {
		return admin.Status{
			Chain:   admin.Chain{Epoch: 3, Height: 120, BlockTime: now.Add(-5 * time.Second), Patience: time.Minute},
			Stake:   admin.Stake{Registered: true, Amount: 1},
			Shards:  admin.Shards{Held: []shard.Index{1, 2}},
			Store:   admin.Store{Slivers: 1},
			Network: admin.Network{Members: 9, Connected: 5, Reach: p2p.Reach{Direct: true}},
		}
	}
	for name, tt := range map[string]struct {
		change func(*admin.Status)
		want   string
	}{
		"healthy":     {func(*admin.Status) {}, "ready: epoch 3, height 120, 2 shards, 1 sliver, nothing lost"},
		"standing by": {func(s *admin.Status) { s.Shards.Held = nil }, "standing by: epoch 3, height 120, no shard assigned"},
		"not registered": {
			func(s *admin.Status) { s.Shards.Held, s.Stake = nil, admin.Stake{} },
			"standing by: epoch 3, height 120, no shard assigned: it is not registered: floe node register",
		},
		"is gone": {
			func(s *admin.Status) { s.Shards.Held, s.Stake = nil, admin.Stake{Left: true} },
			"standing by: epoch 3, height 120, no shard assigned: it has left the network, and can be stopped",
		},
		"stake has ended": {
			func(s *admin.Status) { s.Shards.Held, s.Stake.Amount, s.Node = nil, 0, committee.NodeID{7} },
			"standing by: epoch 3, height 120, no shard assigned: nothing is staked on it any more: floe stake add " + committee.NodeID{7}.String() + " 1000WAL",
		},
		"has left": {
			func(s *admin.Status) { s.Shards.Held, s.Stake.Exiting = nil, true },
			"standing by: epoch 3, height 120, no shard assigned: it has left, and can be stopped",
		},
		"clock is behind": {
			func(s *admin.Status) { s.Chain.BlockTime = now.Add(90 * time.Second) },
			"not ready: this machine's clock is 2m0s behind the network's: set it, for instance with timedatectl set-ntp true, or this node signs nothing that counts",
		},
		"clock is ahead": {
			func(s *admin.Status) {
				s.Chain.BlockTime, s.Chain.Arrived, s.Chain.Lag = now.Add(-time.Hour), now.Add(-2*time.Second), time.Hour
			},
			"not ready: this machine's clock is 1h0m0s ahead of the network's: set it, for instance with timedatectl set-ntp true, or this node signs nothing that counts",
		},
		"catching up": {
			func(s *admin.Status) {
				s.Chain.BlockTime, s.Chain.Arrived, s.Chain.Lag, s.Chain.Behind = now.Add(-time.Hour), now.Add(-2*time.Second), time.Hour, true
			},
			"not ready: the last block is 1h0m0s old: the ledger stands still, or this node is cut off",
		},
		"restarted": {
			func(s *admin.Status) { s.Chain.Behind, s.Chain.Starting = true, true },
			"not ready: it gets the blocks since it was stopped",
		},
		"cut off": {
			func(s *admin.Status) {
				s.Chain.BlockTime, s.Chain.Arrived, s.Chain.Lag = now.Add(-time.Hour), now.Add(-time.Hour+time.Second), time.Second
			},
			"not ready: the last block is 1h0m0s old: the ledger stands still, or this node is cut off",
		},
		"only waiting": {func(s *admin.Status) { s.Repair.Waiting = 7 }, "ready: epoch 3, height 120, 2 shards, 1 sliver, nothing lost"},
		"fault":        {func(s *admin.Status) { s.Fault = "follow: broken" }, "not ready: a part of the node has ended: follow: broken"},
		"no block":     {func(s *admin.Status) { s.Chain.Height = 0 }, "not ready: no block is here yet"},
		"behind":       {func(s *admin.Status) { s.Chain.BlockTime = now.Add(-3 * time.Minute) }, "not ready: the last block is 3m0s old: the ledger stands still, or this node is cut off"},
		"lonely":       {func(s *admin.Status) { s.Network.Connected = 4 }, "not ready: only 4 of 9 other members are connected"},
		"one of many": {
			func(s *admin.Status) { s.Network.Members, s.Network.Connected = 99, 10 },
			"ready: epoch 3, height 120, 2 shards, 1 sliver, nothing lost",
		},
		"lonely among many": {
			func(s *admin.Status) { s.Network.Members, s.Network.Connected = 99, 9 },
			"not ready: only 9 of 99 other members are connected",
		},
		"alone": {
			func(s *admin.Status) { s.Network.Connected = 0 },
			"not ready: none of 9 other members can be reached: see that this machine is online and that UDP gets through; if they have moved, floe network join with a new card",
		},
		"relayed": {
			func(s *admin.Status) { s.Network.Reach = p2p.Reach{Relays: []p2p.PeerID{{1}}} },
			"ready: epoch 3, height 120, 2 shards, 1 sliver, nothing lost",
		},
		"out of reach": {
			func(s *admin.Status) { s.Network.Reach = p2p.Reach{} },
			"not ready: nobody can dial this node, and no relay has taken it yet: open its UDP port, or have the router forward it and announce the address",
		},
		"moving":    {func(s *admin.Status) { s.Shards.Moving = 1 }, "not ready: 1 shard of 2 to be taken over"},
		"disk full": {func(s *admin.Status) { s.Store.Full = true }, "not ready: disk full: writes are refused: make room, or take a larger disk; nothing that was acknowledged is lost"},
		"disk full for the ledger": {
			func(s *admin.Status) { s.Chain.Full = now.Add(-time.Second) },
			"not ready: no block since 1970-01-12T13:46:39Z: the disk is full, and the ledger stands still here: make room, and it goes on by itself",
		},
		"disk is lossy": {func(s *admin.Status) { s.Store.Broken = "x" }, "not ready: the disk does not keep what is written: replace it and start again"},
		"beyond repair now": {func(s *admin.Status) {
			s.Repair.Lost, s.Repair.Oldest, s.Repair.Margins = 2, now.Add(-10*time.Second), [5]int{1, 1}
		}, "not ready: 2 blobs to be restored from the other nodes, the oldest for 10s; of 1 too little is left as long as other nodes are away"},
		"lost, and full": {func(s *admin.Status) {
			s.Repair.Lost, s.Repair.Oldest, s.Store.Full = 2, now.Add(-10*time.Second), true
		}, "not ready: 2 blobs to be restored from the other nodes, the oldest for 10s; nothing is lost; disk full: writes are refused: make room, or take a larger disk; nothing that was acknowledged is lost"},
	} {
		s := healthy()
		tt.change(&s)
		s.Judge(now)
		if s.Line != tt.want || s.Ready == strings.HasPrefix(s.Line, "not ready") || s.Ready != (len(s.Missing) == 0) {
			t.Errorf("%s: got %q, ready %v, missing %q; want %q", name, s.Line, s.Ready, s.Missing, tt.want)
		}
	}
}

// Operators wait for "ready" between two upgrades, and a node that cannot report still serves.
func TestInabilityIsWarning(t *testing.T) {
	t.Parallel()
	s := admin.Status{Chain: admin.Chain{Height: 1, BlockTime: time.Now()}, Shards: admin.Shards{Held: []shard.Index{0}}, Stake: admin.Stake{Unable: "it cannot report"}}
	s.Network.Reach.Direct = true
	s.Judge(time.Now())
	if !s.Ready || !strings.HasSuffix(s.Line, "; warning: it cannot report") {
		t.Errorf("got %v, %q", s.Ready, s.Line)
	}
}
