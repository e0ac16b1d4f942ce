package sim

import (
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/node"
	"github.com/floe-storage/floe/node/admin"
	"github.com/floe-storage/floe/node/client"
	"github.com/floe-storage/floe/node/sim/audit"
	"github.com/floe-storage/floe/shard"
)

const (
	settleInterval = time.Second
	leaving        = 4 // epochs until a node that leaves has its deposit: it serves for at most two, and is liable for one
	// orderPatience is how long an idle chain takes at most until all orders have expired.
	orderPatience = 2 * ledger.MaxOrderLifetime * 10 * time.Second
)

// undoFaults ends all faults: it heals the partition and starts all nodes.
func (r *simulationRun) undoFaults(ctx context.Context) {
	r.markEvent("everything that stopped starts again, every cut heals")
	ctx, cancel := context.WithTimeout(ctx, actionLimit)
	defer cancel()
	all := make([]int, r.w.s.Nodes)
	for i := range all {
		all[i] = i
	}
	r.w.partitionNodes(nil)
	if err := r.applyToNodes(ctx, Start, all); err != nil && r.hurry.Err() == nil {
		r.audit.Failed("start all nodes", err, true)
	}
}

// awaitSettled waits until every honest node has what it should have, and nothing else. It waits no longer than the
// scenario allows, except that nodes may keep slivers until the last order has expired.
func (r *simulationRun) awaitSettled(ctx context.Context) {
	began := r.w.now()
	ordersEnd := r.w.newestHeight() + ledger.MaxOrderLifetime + behind
	for {
		faults := map[int]string{}
		excess := 0 // of the faults
		for _, i := range r.w.runningNodes() {
			n := r.w.runningNode(i)
			if !r.w.isHonest(i) || n == nil {
				continue
			}
			text := r.describeMissing(n, math.MaxInt64)
			if text == "" {
				if text = r.describeExcess(ctx, n); text != "" {
					excess++
				}
			}
			if text == "" && r.w.hasUnreadDamage(i) {
				text = "slivers may be corrupt that it has not read since"
			}
			if text != "" {
				faults[i] = text
			}
		}
		limit := r.w.s.Settle
		if excess == len(faults) && r.w.newestHeight() <= ordersEnd {
			limit += orderPatience
		}
		switch {
		case len(faults) == 0:
			r.mu.Lock()
			r.healed = max(r.w.now()-began, 1)
			r.mu.Unlock()
			return
		case r.w.now()-began >= limit:
			for i, text := range faults {
				r.audit.Unhealed(i, text)
			}
			return
		case sleep(ctx, settleInterval) != nil:
			return
		}
	}
}

// inspectNetwork runs the final checks: of what nodes have on their disks, of the ledger, and of each acknowledged
// blob, through a client that has seen none of them.
func (r *simulationRun) inspectNetwork(ctx context.Context, c *simClient) error {
	for _, i := range r.w.runningNodes() {
		n := r.w.runningNode(i)
		if !r.w.isHonest(i) || n == nil {
			continue
		}
		if _, err := n.Check(ctx, false, func(f admin.Finding) { r.audit.Unhealed(i, fmt.Sprintf("%+v", f)) }); err != nil {
			return fmt.Errorf("check node %d: %w", i, err)
		}
	}
	for _, i := range r.w.runningNodes() {
		if n := r.w.runningNode(i); n != nil {
			if err := errors.Join(r.auditSupply(ctx, n), r.judgeLedger(ctx, n)); err != nil {
				return err
			}
			break
		}
	}
	r.mu.Lock()
	misencoded := r.misencoded
	r.mu.Unlock()
	for _, id := range misencoded {
		limited, cancel := context.WithTimeout(ctx, operationLimit)
		got, err := c.Read(limited, id, client.ReadOptions{Check: shard.CheckStrict})
		cancel()
		if err == nil {
			r.audit.Misread(id, len(got))
		}
	}
	newest := r.w.newestHeight() // nothing happens any more, so one height serves for all
	all, _ := r.audit.Known()
	for _, b := range all {
		if err := r.readAgain(ctx, c, b, newest); err != nil {
			return err
		}
	}
	return nil
}

// judgeLedger checks the final ledger: the version of its rules, and the deposits of the nodes that have left.
func (r *simulationRun) judgeLedger(ctx context.Context, n *node.Node) error {
	return n.Ledger().View(ctx, func(s ledger.Reader, _ uint64) error {
		system, err := ledger.ReadSystem(s)
		if err != nil {
			return err
		}
		r.checkRules(system)
		if err := r.judgeVerdicts(s); err != nil {
			return err
		}
		r.mu.Lock()
		defer r.mu.Unlock()
		for i, epoch := range r.leftIn {
			if system.Epoch < epoch+leaving {
				continue
			}
			if left, err := ledger.ReadNode(s, r.w.nodes[i].id); err == nil && left.Deposit > 0 {
				r.audit.Detained(i, left.Deposit)
			}
		}
		return nil
	})
}

// readAgain reads a blob, and asks the ledger for its status. An error means that the time of the run is over.
func (r *simulationRun) readAgain(ctx context.Context, c *simClient, b audit.Blob, newest uint64) error {
	limited, cancel := context.WithTimeout(ctx, operationLimit)
	defer cancel()
	status, err := r.auditStatus(limited, c, b.ID, newest, r.w.watchTolerance())
	if err == nil {
		r.audit.Available(b.ID, status.Available(), status.Blob.Storage.End, status.Epoch)
		if b.Brief { // it may end before the read
			return nil
		}
	}
	var got []byte
	if err == nil && status.Available() {
		got, err = r.readerFor(c).Read(limited, b.ID, client.ReadOptions{})
	}
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case err != nil:
		r.audit.Unread(b.ID, err, false, true)
	case status.Available():
		r.audit.Read(b.ID, 0, got, true, true)
	}
	return nil
}
