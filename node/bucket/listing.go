package bucket

import (
	"context"
	"encoding/binary"
	"fmt"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/committee/ledgerrpc"
	"github.com/floe-storage/floe/shard"
)

// The pins of a bucket's blobs:
//
//	'a'                 the anchor
//	'c' ‖ u64 height    a checkpoint with the records up to that height
const (
	pinAnchor     = 'a'
	pinCheckpoint = 'c'
	maxPins       = 1000
)

func checkpointPin(height uint64) []byte {
	return binary.LittleEndian.AppendUint64([]byte{pinCheckpoint}, height)
}

// readDepth says how much of a bucket is read.
type readDepth uint8

const (
	readOwnAnchor readDepth = iota // only the anchor, and nothing of a pool that was handed over
	readAnyAnchor
	readFiles
)

// poolListing is what the ledger says about a pool at one height.
type poolListing struct {
	height  uint64
	logged  bool
	pool    ledger.Pool
	history ledger.PoolHistory

	anchor, checkpoint ledger.PinnedBlob // the latest; zero: none is pinned
	base               uint64            // the height of the checkpoint
	pins               int

	// blobs has the objects to read, with their numbers in the log.
	blobs map[committee.ObjectID]uint64
	// onlyNew says that blobs has what was certified after the reader's last look, and that nothing was deleted since.
	// Otherwise it has at least all that was certified after base.
	onlyNew bool
}

// listNews asks the ledger what has changed in a bucket since the state was.
func listNews(ctx context.Context, chain ledgerrpc.Ledger, was *bucketState, depth readDepth) (l poolListing, err error) {
	id := was.pool.ID
	wants := ledger.Wants{Keys: [][]byte{ledger.PoolKey(id), ledger.PoolHistoryKey(id)}, Ranges: []ledger.Range{ledger.PinnedRange(id)}}
	if was.tree != nil && was.logged {
		wants.Ranges = append(wants.Ranges, ledger.PoolLogRange(id, was.height))
	}
	err = ledgerrpc.ViewAhead(ctx, chain, wants, func(r ledger.Reader, height uint64) error {
		l = poolListing{height: height, blobs: map[committee.ObjectID]uint64{}}
		if err := l.readHead(r, id); err != nil {
			return err
		}
		return l.readBlobs(r, was, depth)
	})
	if err != nil {
		return l, fmt.Errorf("pool %v: %w", id, err)
	}
	return l, nil
}

func (l *poolListing) readHead(r ledger.Reader, id committee.ObjectID) (err error) {
	if l.pool, err = ledger.ReadPool(r, id); err != nil {
		return err
	}
	sys, err := ledger.ReadSystem(r)
	if err != nil {
		return err
	}
	l.logged = sys.LogsPools()
	if l.history, err = ledger.ReadPoolHistory(r, id); err != nil {
		return err
	}
	err = ledger.AscendPinned(r, id, func(p ledger.PinnedBlob) bool {
		switch {
		case string(p.Pin) == string(pinAnchor) && p.Number > l.anchor.Number:
			l.anchor = p
		case len(p.Pin) == len(checkpointPin(0)) && p.Pin[0] == pinCheckpoint && p.Number > l.checkpoint.Number:
			l.checkpoint, l.base = p, binary.LittleEndian.Uint64(p.Pin[1:])
		}
		l.pins++
		return l.pins <= maxPins
	})
	if l.pins > maxPins {
		return fmt.Errorf("%w: its pool has more than %d pinned blobs", errNotBucket, maxPins)
	}
	return err
}

func (l *poolListing) readBlobs(r ledger.Reader, was *bucketState, depth readDepth) error {
	isPinned := !l.anchor.Object.IsZero()
	if isPinned {
		l.blobs[l.anchor.Object] = l.anchor.Number
	}
	switch {
	case depth != readFiles && isPinned:
		return nil
	case depth == readOwnAnchor && l.history.Received > 0:
		return ErrHandedOver
	}
	after := l.base
	l.onlyNew = was.tree != nil && was.logged && l.history.Deleted <= was.height && l.checkpoint.Object == was.checkpoint.object
	isAllLogged := l.history.Maker != (ledger.Address{}) || l.base > 0 && isPinned
	if l.onlyNew {
		after = was.height
	} else if !isAllLogged {
		if err := ledger.AscendPool(r, l.pool.ID, shard.BlobID{}, func(_ shard.BlobID, object committee.ObjectID) bool {
			l.blobs[object] = 0
			return true
		}); err != nil {
			return err
		}
	}
	if l.history.Certified == 0 {
		return nil
	}
	return ledger.AscendPoolLog(r, l.pool.ID, after, func(b ledger.LoggedBlob) bool {
		l.blobs[b.Object] = b.Number
		return true
	})
}

// listPool returns the pool and the IDs of its blobs.
func listPool(ctx context.Context, l ledgerrpc.Ledger, id committee.ObjectID) (pool ledger.Pool, blobs map[committee.ObjectID]shard.BlobID, err error) {
	err = l.View(ctx, func(r ledger.Reader, _ uint64) error {
		blobs = map[committee.ObjectID]shard.BlobID{}
		if pool, err = ledger.ReadPool(r, id); err != nil {
			return err
		}
		return ledger.AscendPool(r, id, shard.BlobID{}, func(blob shard.BlobID, object committee.ObjectID) bool {
			blobs[object] = blob
			return true
		})
	})
	if err != nil {
		return pool, nil, fmt.Errorf("pool %v: %w", id, err)
	}
	return pool, blobs, nil
}
