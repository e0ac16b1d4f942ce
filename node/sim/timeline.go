package sim

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/committee/ledgerrpc"
	"github.com/floe-storage/floe/node"
)

// actionLimit is the longest that a node may take to start or to register.
const actionLimit = 5 * time.Minute

// expandEvents returns the events of a scenario in order, with each repetition as an event of its own.
func expandEvents(s Scenario) (all []Event) {
	for _, e := range s.Events {
		for at := e.At; at <= s.Duration; at += e.Every {
			one := e
			one.At = at
			all = append(all, one)
			if e.Every == 0 {
				break
			}
		}
	}
	slices.SortStableFunc(all, func(a, b Event) int { return cmp.Compare(a.At, b.At) })
	return all
}

// runEvents makes the events happen until ctx ends. It waits for the events that have begun.
func (r *simulationRun) runEvents(ctx context.Context) {
	var wg sync.WaitGroup
	defer wg.Wait()
	dice := rand.New(rand.NewPCG(r.cfg.Seed, eventStream))
	for _, e := range expandEvents(r.w.s) {
		if sleep(ctx, e.At-r.w.now()+r.began) != nil {
			return
		}
		if e.Do == Crowd {
			r.markEvent("%s: %d clients for %v", e.Do, e.Count, e.For)
			wg.Go(func() {
				limited, cancel := context.WithTimeout(ctx, e.For)
				defer cancel()
				r.runCrowd(limited, e.Count)
			})
			continue
		}
		nodes := r.affectedNodes(e, dice)
		if len(nodes) == 0 && e.Do != Heal && e.Do != Upgrade {
			r.markEvent("%s: there is no node for it", e.Do)
			continue
		}
		wg.Go(func() {
			r.runEvent(e.Do, nodes, e.Region)
			if e.For > 0 && sleep(ctx, e.For) == nil {
				r.runEvent(undoing[e.Do], nodes, e.Region)
			}
		})
	}
}

// affectedNodes returns the nodes that an event happens to.
func (r *simulationRun) affectedNodes(e Event, dice *rand.Rand) []int {
	switch {
	case e.Region != "":
		var out []int
		for i := range r.w.s.Nodes {
			if r.w.regionOf(i) == e.Region {
				out = append(out, i)
			}
		}
		return out
	case e.Pick == "":
		return e.Nodes
	}
	order := dice.Perm(r.w.s.Nodes)
	if e.Do == Join {
		order = slices.DeleteFunc(order, func(i int) bool { return i < r.w.s.Validators || r.isMarked(r.joined, i) })
		return order[:min(1, len(order))]
	}
	if e.Do == Leave {
		c := r.w.currentCommittee()
		order = slices.DeleteFunc(order, func(i int) bool { return c == nil || r.w.shardCount(c, i) == 0 || r.isMarked(r.left, i) })
		return order[:min(1, len(order))]
	}
	if e.Pick == One {
		order = slices.DeleteFunc(order, func(i int) bool { return r.w.runningNode(i) == nil })
		out := r.w.tolerableNodes(order)
		for _, i := range order { // the first in random order
			if slices.Contains(out, i) {
				return []int{i}
			}
		}
		return nil
	}
	return r.w.tolerableNodes(order)
}

// runEvent does something to nodes. The end of the load does not interrupt it.
func (r *simulationRun) runEvent(do Do, nodes []int, region string) {
	switch {
	case region != "":
		r.markEvent("%s: %s, nodes %v", do, region, nodes)
	case do == Heal, do == Upgrade:
		r.markEvent("%s", do)
	default:
		r.markEvent("%s: nodes %v", do, nodes)
	}
	ctx, cancel := context.WithTimeout(r.hurry, actionLimit)
	defer cancel()
	if err := r.applyToNodes(ctx, do, nodes); err != nil && r.hurry.Err() == nil {
		r.audit.Failed(string(do), err, true) // nodes must start and stop whatever else happens
	}
}

func (r *simulationRun) applyToNodes(ctx context.Context, do Do, nodes []int) error {
	r.w.turn <- struct{}{}
	defer func() { <-r.w.turn }()
	each := func(f func(i int) error) error {
		faults := make([]error, len(nodes))
		var wg sync.WaitGroup
		for k, i := range nodes {
			wg.Go(func() { faults[k] = f(i) })
		}
		wg.Wait()
		return errors.Join(faults...)
	}
	switch do {
	case Stop:
		return each(r.w.stopNode)
	case Crash, RegionLoss:
		return each(r.w.crashNode)
	case Corrupt:
		return each(func(i int) error { return r.w.corruptNode(ctx, i) })
	case Start, RegionBack:
		return each(func(i int) error { return r.w.startNode(ctx, i) })
	case Wipe:
		return each(func(i int) error { return r.w.wipeNode(ctx, i) })
	case LoseLedger:
		return each(func(i int) error { return r.w.loseLedger(ctx, i) })
	case LoseShares:
		return each(func(i int) error { return r.w.loseShares(ctx, i) })
	case Partition:
		r.w.partitionNodes(nodes)
	case Heal:
		r.w.partitionNodes(nil)
	case Join:
		return each(func(i int) error { return r.registerNode(ctx, i) })
	case Leave:
		return each(func(i int) error { return r.exitNode(ctx, i) })
	case Upgrade:
		return r.voteUpgrade(ctx)
	case Crowd: // runEvents handles crowds, which are clients
	}
	return nil
}

// registerNode registers a peer as a storage node, with as much stake as each of the others had in the beginning.
// The peer pays from its own account. The caller holds r.w.turn.
func (r *simulationRun) registerNode(ctx context.Context, i int) error {
	n := r.w.runningNode(i)
	if n == nil || !r.markFirst(r.joined, i) {
		return nil
	}
	key, err := node.LoadAccount(node.AccountFile(r.w.nodes[i].dir))
	if err != nil {
		return err
	}
	register, err := node.Register(r.w.nodes[i].dir, chainID, n.Committee().Epoch(), ledger.Candidate{
		Profile: ledger.Profile{Name: fmt.Sprintf("node-%03d", i)}, Addrs: n.Addrs(),
	})
	if err != nil {
		return err
	}
	_, err = ledgerrpc.NewWallet(n.Ledger(), key).Send(ctx, register, ledger.Stake{Node: n.ID(), Amount: nodeStake})
	return err
}

// exitNode announces that a node leaves. The caller holds r.w.turn.
func (r *simulationRun) exitNode(ctx context.Context, i int) error {
	n := r.w.runningNode(i)
	if n == nil || !r.markFirst(r.left, i) {
		return nil
	}
	key, err := node.LoadAccount(node.AccountFile(r.w.nodes[i].dir))
	if err != nil {
		return err
	}
	if _, err = ledgerrpc.NewWallet(n.Ledger(), key).Send(ctx, ledger.ExitNode{Node: n.ID()}); err != nil {
		return err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.leftIn[i] = n.Committee().Epoch()
	return nil
}

// sendDeserters makes the deserters announce that they leave. They go on signing twice, so the ledger has to burn
// stake that is on its way out.
func (r *simulationRun) sendDeserters(ctx context.Context) error {
	r.w.turn <- struct{}{}
	defer func() { <-r.w.turn }()
	for i, part := range r.w.wrong {
		if !part.leaves {
			continue
		}
		if err := r.exitNode(ctx, i); err != nil {
			return fmt.Errorf("node %d leaves: %w", i, err)
		}
	}
	return nil
}

// voteUpgrade makes the members vote for the next version of the ledger's rules, each for itself, like their operators
// would. Votes end with an epoch, so the members may have to vote again. The caller holds r.w.turn.
func (r *simulationRun) voteUpgrade(ctx context.Context) error {
	for {
		var next ledger.Protocol
		for _, i := range r.w.runningNodes() {
			n := r.w.runningNode(i)
			var s ledger.System
			if err := n.Ledger().View(ctx, func(v ledger.Reader, _ uint64) (err error) {
				s, err = ledger.ReadSystem(v)
				return err
			}); err != nil {
				return err
			}
			if s.Protocol.Version > uint64(r.w.s.Rules) {
				return nil
			}
			if next.Version == 0 {
				next = ledger.Protocol{Version: s.Protocol.Version + 1, Start: s.Epoch + 1}
			}
			if r.w.shardCount(n.Committee(), i) == 0 || !r.w.isHonest(i) {
				continue
			}
			key, err := node.LoadAccount(node.AccountFile(r.w.nodes[i].dir))
			if err != nil {
				return err
			}
			vote := ledger.VoteUpgrade{Node: n.ID(), Version: next.Version, Epoch: next.Start, Digest: [32]byte{1}}
			if _, err = ledgerrpc.NewWallet(n.Ledger(), key).Send(ctx, vote); isRefusedWith(err, ledger.CodeBadVersion) || isRefusedWith(err, ledger.CodeAlreadyDecided) {
				break // the epoch is over, or a quorum has voted
			} else if err != nil {
				return err
			}
		}
		if err := sleep(ctx, time.Second); err != nil {
			return err
		}
	}
}

// checkRules checks that the ledger has the expected version of the rules in the end.
func (r *simulationRun) checkRules(s ledger.System) {
	want := uint64(r.w.s.Rules)
	for _, e := range r.w.s.Events {
		if e.Do == Upgrade {
			want++
		}
	}
	if got := s.Version(); got != want {
		r.audit.Missing(fmt.Sprintf("change to version %d of the rules: there is version %d", want, got))
	}
}

// markFirst notes that something happens to a node, and reports whether it is the first time.
func (r *simulationRun) markFirst(done map[int]bool, i int) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	first := !done[i]
	done[i] = true
	return first
}

func (r *simulationRun) isMarked(done map[int]bool, i int) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return done[i]
}
