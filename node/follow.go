package node

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/comet"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/p2p"
	"github.com/floe-storage/floe/repair"
	"github.com/floe-storage/floe/shard"
	"github.com/floe-storage/floe/shard/store"
)

const (
	// cursorName is the name under which the store keeps the last height that the node has followed.
	cursorName = "followed-height"
	// leftName is the name under which the store keeps whether the node has left the network. The ledger cannot say:
	// it knows as little about a former node as about one that never registered.
	leftName = "left"
)

// followLedger reacts to every block from where the node left off, until ctx ends. If it missed blocks that nobody
// has any more, it continues from the present state.
func (n *Node) followLedger(ctx context.Context) error {
	from, err := n.nextHeight()
	for err == nil {
		if err = n.followFrom(ctx, from); errors.Is(err, comet.ErrNoBlock) {
			from, err = n.skipMissedBlocks(ctx, from)
		}
	}
	return err
}

// skipMissedBlocks makes up for the blocks from a height on that the node has missed, and returns the height at which
// to continue. It forgets blobs that ended meanwhile. The keeper looks for blobs that were certified meanwhile, as it
// does at the start of an epoch.
func (n *Node) skipMissedBlocks(ctx context.Context, from uint64) (uint64, error) {
	var next uint64
	if err := n.chain.Ledger.View(ctx, func(_ ledger.Reader, height uint64) error {
		next = height + 1
		return nil
	}); err != nil {
		return 0, err
	}
	n.log.InfoContext(ctx, "blocks were missed", "from", from, "to", next-1)
	if err := errors.Join(n.chain.Refresh(ctx), n.checkOwnID(ctx)); err != nil {
		return 0, err
	}
	if err := n.custody.ForgetEnded(ctx); errors.Is(err, store.ErrFull) { // the keeper tries again
		n.log.WarnContext(ctx, "disk full: what has ended is not forgotten yet", "err", err)
	} else if err != nil {
		return 0, err
	}
	n.keeper.Turn()
	n.invalidator.Turned()
	return next, n.recordHeight(ctx, next-1)
}

func (n *Node) followFrom(ctx context.Context, from uint64) error {
	var ended []shard.BlobID // but not forgotten yet
	for block, err := range n.chain.Ledger.Events(ctx, from) {
		if err != nil {
			return fmt.Errorf("follow the ledger: %w", err)
		}
		isCatchingUp := n.comet != nil && n.comet.Behind() // then the age of a block says nothing about the clock
		if block.Height > n.first && !isCatchingUp {
			n.lag.Came(time.UnixMilli(int64(block.Time)), time.Now()) //nolint:gosec // of a valid block: below 2^63
		}
		n.auditor.SawBlock(block.Height)
		n.keyholder.SawBlock(time.UnixMilli(int64(block.Time))) //nolint:gosec // as above
		waiting := len(ended)
		for _, ev := range block.Events {
			if err = n.handleEvent(ctx, ev.Event, &ended); err != nil {
				break
			}
		}
		if err != nil {
			return fmt.Errorf("follow the ledger at height %d: %w", block.Height, err)
		}
		ended = append(ended, n.custody.ExpireOrders(block.Height)...)
		err = n.custody.Forget(ctx, ended...)
		if errors.Is(err, store.ErrFull) {
			if len(ended) > waiting {
				n.log.WarnContext(ctx, "disk full: what has ended is not forgotten yet", "blobs", len(ended), "err", err)
			}
			continue // the next block tries again, or a restart from the recorded height
		}
		if err != nil {
			return fmt.Errorf("follow the ledger at height %d: %w", block.Height, err)
		}
		ended = ended[:0]
		if len(block.Events) == 0 {
			continue // after a restart, the node only reads this block again
		}
		if err := n.recordHeight(ctx, block.Height); err != nil {
			return err
		}
	}
	return ctx.Err()
}

// recordHeight records the last height that the node has reacted to.
func (n *Node) recordHeight(ctx context.Context, height uint64) error {
	err := n.store.PutValue(ctx, cursorName, binary.BigEndian.AppendUint64(nil, height))
	if err != nil && !errors.Is(err, store.ErrFull) {
		return fmt.Errorf("record height %d: %w", height, err)
	}
	return nil
}

// nextHeight returns the height of the first block that the node has not reacted to yet. If the record is lost, it
// returns 1: to react to a block again does no harm.
func (n *Node) nextHeight() (uint64, error) {
	const size = 8
	b, err := n.store.Value(cursorName)
	switch {
	case errors.Is(err, store.ErrNotFound):
		return 1, nil
	case errors.Is(err, store.ErrCorrupt), err == nil && len(b) != size:
		n.log.Warn("height followed is unreadable: the ledger is followed from the beginning", "len", len(b), "err", err)
		return 1, nil
	case err != nil:
		return 0, err
	}
	return binary.BigEndian.Uint64(b) + 1, nil
}

// isLedgerOutdated reports whether this node's ledger cannot say what the node should keep. That is so if it is older
// than what the node has already followed, for example because its files were replaced, or if it knows the node by
// another ID.
func (n *Node) isLedgerOutdated() bool {
	from, err := n.nextHeight()
	if err != nil {
		return true
	}
	err = n.chain.Ledger.View(context.Background(), func(r ledger.Reader, height uint64) error { //nolint:forbidigo // reads memory and local disk
		if height+1 < from {
			return comet.ErrNoBlock
		}
		return n.checkIDIn(r)
	})
	return err != nil
}

// handleEvent reacts to an event. If the event ends a blob, handleEvent adds the blob to ended. After a crash the
// node sees events again, so everything here can be repeated.
func (n *Node) handleEvent(ctx context.Context, ev ledger.Event, ended *[]shard.BlobID) error {
	v, err := ev.Parse()
	if err != nil {
		return err
	}
	switch v := v.(type) {
	case ledger.BlobRegistered:
		n.custody.NotePaid(v.BlobID, v.Object)
	case ledger.BlobCertified:
		if !v.Extension {
			n.repairer.CertifiedObject(v.BlobID, v.Object, v.Epoch)
		}
	case ledger.BlobDeleted:
		if v.Certified {
			n.custody.CancelOrders(v.BlobID)
		}
		n.invalidator.Settled(v.BlobID)
		*ended = append(*ended, v.BlobID)
	case ledger.BlobExpired:
		n.invalidator.Settled(v.BlobID)
		*ended = append(*ended, v.BlobID)
	case ledger.BlobInvalid:
		n.log.WarnContext(ctx, "blob was encoded wrongly: it is forgotten", "blob", v.BlobID, "epoch", v.Epoch)
		n.invalidator.Settled(v.BlobID)
		*ended = append(*ended, v.BlobID)
	case ledger.DeniedBlobDeleted:
		n.log.WarnContext(ctx, "the network has denied a blob: it is forgotten", "blob", v.BlobID, "epoch", v.Epoch)
		n.invalidator.Settled(v.BlobID)
		*ended = append(*ended, v.BlobID)
	case ledger.PolicyChanged, ledger.CeremonyStepDone, ledger.NetworkKeyMade, ledger.ResharingAdvanced, ledger.KeyHoldersChanged,
		ledger.KeyHoldersCalled, ledger.NetworkKeyRetired:
		n.keyholder.Wake()
	case ledger.NodeRegistered:
		return errors.Join(n.noteLeft(ctx, v.Node, false), n.checkOwnID(ctx))
	case ledger.NodeRemoved:
		return n.noteLeft(ctx, v.Node, true)
	case ledger.NodeKeyRotated:
		return n.checkOwnID(ctx)
	case ledger.AuditDrawn:
		if v.Node == n.id {
			n.auditor.Turn()
		}
	case ledger.RewardPaid:
		return n.noteReward(ctx, v)
	case ledger.EpochChanged:
		if err := n.chain.Refresh(ctx); err != nil {
			return err
		}
		n.log.InfoContext(ctx, "epoch began", "epoch", v.Epoch)
		n.protectMembers()
		n.keeper.Turn()
		n.invalidator.Turned()
		n.auditor.Turn()
		n.releases.Wake()
	case ledger.CommitteeSelected:
		if err := n.chain.Refresh(ctx); err != nil {
			return err
		}
		n.protectMembers()
	case ledger.ShardsReceived, ledger.ShardsUnreported, ledger.HandoverEnded:
		if err := n.chain.Refresh(ctx); err != nil {
			return err
		}
		n.keeper.Taken()
	}
	return nil
}

// noteLeft records that this node has left the network, or has come back. It ignores other nodes.
func (n *Node) noteLeft(ctx context.Context, id committee.NodeID, left bool) error {
	if id != n.id || left == n.HasLeft() {
		return nil
	}
	err := n.store.PutValue(ctx, leftName, fmt.Append(nil, left))
	if errors.Is(err, store.ErrFull) { // the operator's status is less exact then
		return nil
	}
	return err
}

// HasLeft reports whether the node was registered and has left the network for good.
func (n *Node) HasLeft() bool {
	b, err := n.store.Value(leftName)
	return err == nil && string(b) == "true"
}

// ErrRenamed says that the ledger knows this node by another ID than the one that it started with. The node's ledger
// was behind at the start, so the node did not know yet that one of its keys belongs to an older node. When it is
// opened again, it uses the right ID.
var ErrRenamed = errors.New("node: the ledger knows this node by another ID")

// checkOwnID returns [ErrRenamed] if the ledger has another ID for the node's keys than the node uses.
func (n *Node) checkOwnID(ctx context.Context) error {
	return n.chain.Ledger.View(ctx, func(r ledger.Reader, _ uint64) error { return n.checkIDIn(r) })
}

func (n *Node) checkIDIn(r ledger.Reader) error {
	if id := n.keys.NodeID(r); id != n.id {
		return fmt.Errorf("%w: %v, not %v", ErrRenamed, id, n.id)
	}
	return nil
}

// protectMembers gives the host the addresses of the members of the current, the previous and the next committee. It
// also makes the host keep its connections to them, and no longer to former members.
func (n *Node) protectMembers() {
	if n.host == nil {
		return
	}
	near := map[p2p.PeerID]bool{}
	for _, c := range n.chain.Near() { // the current committee comes first: its addresses are newer
		for _, m := range c.Members() {
			if id := p2p.PeerID(m.NetworkKey); id != n.host.ID() && !near[id] {
				n.addMemberAddrs(m)
				n.host.Protect(id)
				near[id] = true
			}
		}
	}
	for id := range n.protected {
		if !near[id] {
			n.host.Unprotect(id)
		}
	}
	n.protected = near
}

// reportFault reports a member's fault to the host.
func (n *Node) reportFault(id committee.NodeID, f repair.Fault) {
	for _, c := range n.chain.Near() {
		m := c.Member(id)
		if m == nil {
			continue
		}
		if f == repair.Lied {
			n.host.Report(m.NetworkKey, p2p.Lie)
		} else {
			n.host.Report(m.NetworkKey, p2p.Slow)
		}
		return
	}
}

// addMemberAddrs gives the host the addresses that a member has declared.
func (n *Node) addMemberAddrs(m committee.Member) { n.host.AddAddrs(p2p.PeerID(m.NetworkKey), m.Addrs) }
