package store

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/dgraph-io/badger/v4"

	"github.com/floe-storage/floe/buffers"
	"github.com/floe-storage/floe/shard"
)

// ErrSliver says that the store cannot hold a sliver of this shape: a bug in the
// caller.
var ErrSliver = errors.New("store: sliver has no storable shape")

// sliverHeader is the length of symbolSize and sliverIndex in a sliver's value.
const sliverHeader = 4

// PutSlivers stores slivers of one blob, and replaces those that the store already
// has. They are on the disk when it returns nil; after an error, some of them may be.
// Concurrent callers share one sync. PutSlivers does not verify the slivers: the
// caller must. It neither keeps nor changes their data. It returns [ErrFull] if the
// disk has no room.
func (s *Store) PutSlivers(ctx context.Context, id shard.BlobID, items []shard.StoredSliver) error {
	return s.PutBlob(ctx, id, nil, items)
}

// PutBlob stores a blob's metadata and slivers of it, as [Store.PutMetadata] and
// [Store.PutSlivers] do, in less time than both of them. md may be nil.
func (s *Store) PutBlob(ctx context.Context, id shard.BlobID, md *shard.Metadata, items []shard.StoredSliver) error {
	if err := s.beginCall(); err != nil {
		return err
	}
	defer s.calls.Done()
	p := blobWrite{ops: make([]writeOp, 0, len(items)+1)}
	if md != nil {
		body, err := md.AppendBinary(nil)
		if err != nil {
			return fmt.Errorf("put metadata of blob %v: %w", id, err)
		}
		p.addValue(writeOp{key: keyOfMetadata(id)}, segmentEntry{parts: [][]byte{body}})
	}
	for i := range items {
		it := &items[i]
		sl := &it.Sliver
		if sl.SymbolSize < 1 || sl.SymbolSize > 0xffff || sl.Axis > shard.Secondary || len(sl.Data) > maxSealedLength-sealLen-sliverHeader {
			return fmt.Errorf("put %v sliver %d of blob %v: %w: %d bytes of symbols of %d",
				sl.Axis, sl.Index, id, ErrSliver, len(sl.Data), sl.SymbolSize)
		}
		header := binary.LittleEndian.AppendUint16(make([]byte, 0, sliverHeader), uint16(sl.SymbolSize))
		header = binary.LittleEndian.AppendUint16(header, uint16(sl.Index))
		p.addValue(writeOp{
			key: keyOfSliver(id, it.Shard, sl.Axis), row: keyOfHolding(id, it.Shard, sl.Axis), held: holdingRow{length: uint32(len(sl.Data))},
		}, segmentEntry{parts: [][]byte{header, sl.Data}, uncached: s.cfg.RarelyRead != nil && s.cfg.RarelyRead(sl.Axis, sl.Index)})
	}
	if err := s.writeBlob(ctx, &p); err != nil {
		return fmt.Errorf("put blob %v: %w", id, err)
	}
	return nil
}

// blobWrite is what one call writes. Large values go to a segment first.
type blobWrite struct {
	ops   []writeOp
	large []segmentEntry
	which []int // the index in ops of each entry in large
}

// addValue adds a value under the key of o. Its last part says whether it is large.
func (p *blobWrite) addValue(o writeOp, value segmentEntry) {
	value.key = o.key
	if len(value.parts[len(value.parts)-1]) < segmentThreshold {
		o.value = seal(o.key, value.parts...)
	} else {
		p.large, p.which = append(p.large, value), append(p.which, len(p.ops))
	}
	p.ops = append(p.ops, o)
}

func (s *Store) writeBlob(ctx context.Context, p *blobWrite) error {
	if len(p.large) > 0 {
		at, release, err := s.appendLarge(ctx, p.large, false)
		if err != nil {
			return err
		}
		defer release()
		for i, place := range at {
			p.ops[p.which[i]].pointTo(place)
		}
	}
	return s.commit(ctx, p.ops)
}

// Sliver returns a sliver; its data belongs to the caller. It returns [ErrNotFound]
// if the store does not have it. It returns [ErrCorrupt] with the sliver's name if
// the disk returns something other than what was stored: then delete the sliver and
// repair it.
func (s *Store) Sliver(id shard.BlobID, sh shard.Index, a shard.Axis) (shard.Sliver, error) {
	return s.findSliver(SliverID{id, sh, a}, &readMode{})
}

// LendSliver is like [Store.Sliver], but reuses memory. The data is valid until the
// caller calls giveBack, which it may do once, also after an error.
func (s *Store) LendSliver(id shard.BlobID, sh shard.Index, a shard.Axis) (_ shard.Sliver, giveBack func(), _ error) {
	mode := &readMode{lend: true}
	sliver, err := s.findSliver(SliverID{id, sh, a}, mode)
	return sliver, func() { buffers.Recycle(mode.lent) }, err
}

// findSliver reads a sliver's row, and then the sliver.
func (s *Store) findSliver(id SliverID, mode *readMode) (shard.Sliver, error) {
	if err := s.beginCall(); err != nil {
		return shard.Sliver{}, err
	}
	defer s.calls.Done()
	row, err := s.rowOf(id)
	if err != nil {
		return shard.Sliver{}, fmt.Errorf("get %v sliver of blob %v on shard %d: %w", id.Axis, id.Blob, id.Shard, err)
	}
	return s.readSliver(id, row, mode)
}

// readSliver reads the sliver with the given row.
func (s *Store) readSliver(id SliverID, row []byte, mode *readMode) (shard.Sliver, error) {
	a := id.Axis
	body, err := s.followRow(keyOfSliver(id.Blob, id.Shard, a), row, mode)
	if err == nil && len(body) < sliverHeader {
		err = fmt.Errorf("%w: %w", ErrCorrupt, errSealShort)
	}
	if err != nil {
		return shard.Sliver{}, fmt.Errorf("get %v sliver of blob %v on shard %d: %w", a, id.Blob, id.Shard, err)
	}
	return shard.Sliver{
		Axis:       a,
		Index:      shard.SliverIndex(binary.LittleEndian.Uint16(body[2:])),
		SymbolSize: int(binary.LittleEndian.Uint16(body)),
		Data:       body[sliverHeader:],
	}, nil
}

// Has reports whether the store has a sliver, without reading it.
func (s *Store) Has(id shard.BlobID, sh shard.Index, a shard.Axis) (bool, error) {
	h, err := s.Holdings(id, []shard.Index{sh})
	if err != nil {
		return false, err
	}
	return a == shard.Primary && h[0].Primary || a == shard.Secondary && h[0].Secondary, nil
}

// Holdings returns which slivers of a blob the store has for each of the shards, in
// the order of shards.
func (s *Store) Holdings(id shard.BlobID, shards []shard.Index) ([]shard.HeldPair, error) {
	if err := s.beginCall(); err != nil {
		return nil, err
	}
	defer s.calls.Done()
	held := make([]shard.HeldPair, len(shards))
	err := s.db.View(func(t *badger.Txn) error {
		for i, sh := range shards {
			held[i].Shard = sh
			var err error
			if held[i].Primary, err = hasKey(t, keyOfHolding(id, sh, shard.Primary)); err != nil {
				return err
			}
			if held[i].Secondary, err = hasKey(t, keyOfHolding(id, sh, shard.Secondary)); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("look up holdings of blob %v: %w: %w", id, ErrCorrupt, err)
	}
	return held, nil
}

func hasKey(t *badger.Txn, key []byte) (bool, error) {
	_, err := t.Get(key)
	if errors.Is(err, badger.ErrKeyNotFound) {
		return false, nil
	}
	return err == nil, err
}

// pointTo makes o point its key to the value at p.
func (o *writeOp) pointTo(p valuePointer) {
	o.value = sealPointer(o.key, p)
	o.held.segment, o.held.stored = p.segment, p.length
}

// appendLarge writes values into segments if the disk has enough free space. An
// urgent call needs a smaller reserve.
func (s *Store) appendLarge(ctx context.Context, entries []segmentEntry, urgent bool) ([]valuePointer, func(), error) {
	if err := ctx.Err(); err != nil {
		return nil, nil, err
	}
	if err := s.syncError(); err != nil {
		return nil, nil, err
	}
	size := uint64(0)
	for _, e := range entries {
		size += rowRoom
		for _, p := range e.parts {
			size += uint64(len(p))
		}
	}
	coming := s.coming.Add(size) // includes the bytes of concurrent calls
	defer s.coming.Add(-size)
	reserve := s.cfg.Reserve + s.tables.Load()
	if urgent {
		reserve = openRoom
	}
	if free, err := s.free(s.dir); err == nil && free < reserve+coming {
		s.refused.Add(1)
		return nil, nil, fmt.Errorf("%w: %d bytes free, %d wanted, %d kept in reserve", ErrFull, free, size, reserve)
	}
	write := s.segments.append
	if size <= sharedLimit {
		write = s.segments.appendShared
	}
	at, release, err := write(entries)
	if isFull(err) {
		s.refused.Add(1)
		err = fmt.Errorf("%w: %w", ErrFull, err)
	}
	return at, release, err
}

// readValue returns the unsealed value of a key, or [ErrNotFound] or [ErrCorrupt].
func (s *Store) readValue(key []byte) ([]byte, error) {
	value, err := s.valueOf(key)
	if err != nil {
		return nil, err
	}
	return s.followRow(key, value, &readMode{})
}

// followRow returns the unsealed value of a key, given its row in Badger.
func (s *Store) followRow(key, value []byte, mode *readMode) ([]byte, error) {
	for {
		at, away, err := unsealPointer(key, value)
		if err != nil {
			return nil, fmt.Errorf("%w: %w", ErrCorrupt, err)
		}
		if !away {
			break
		}
		far, err := s.segments.read(at, mode)
		if errors.Is(err, errAway) {
			// The value may have been moved since the row was read; then the row has
			// changed.
			now, err := s.valueOf(key)
			if err != nil {
				return nil, err
			}
			if !bytes.Equal(now, value) {
				value = now
				continue
			}
			return nil, fmt.Errorf("%w: %w", ErrCorrupt, errAway)
		}
		if err != nil {
			return nil, err
		}
		value = far
		break
	}
	body, err := unseal(key, value)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrCorrupt, err)
	}
	return body, nil
}

// errRowLost says that Badger has dropped a damaged block that held a sliver's row.
// The sliver's holding still exists.
var errRowLost = fmt.Errorf("%w: the sliver's row is lost", ErrCorrupt)

// rowOf returns the row of a sliver. It returns [ErrNotFound] if the store does not
// have the sliver, and errRowLost if only the row is missing.
func (s *Store) rowOf(id SliverID) ([]byte, error) {
	row, err := s.valueOf(keyOfSliver(id.Blob, id.Shard, id.Axis))
	if !errors.Is(err, ErrNotFound) {
		return row, err
	}
	lost, lostErr := s.rowLost(id)
	if lostErr != nil {
		return nil, fmt.Errorf("%w: %w", ErrCorrupt, lostErr)
	}
	if lost {
		return nil, errRowLost
	}
	return nil, err
}

// rowLost reports whether a sliver has a holding but no row. It reads both in one
// transaction.
func (s *Store) rowLost(id SliverID) (lost bool, err error) {
	err = s.db.View(func(t *badger.Txn) error {
		if there, err := hasKey(t, keyOfSliver(id.Blob, id.Shard, id.Axis)); there || err != nil {
			return err
		}
		lost, err = hasKey(t, keyOfHolding(id.Blob, id.Shard, id.Axis))
		return err
	})
	return lost, err
}

// valueOf returns the sealed value that Badger has for a key.
func (s *Store) valueOf(key []byte) (value []byte, err error) {
	err = s.db.View(func(t *badger.Txn) error {
		item, err := t.Get(key)
		if err == nil {
			value, err = item.ValueCopy(nil)
		}
		return err
	})
	switch {
	case errors.Is(err, badger.ErrKeyNotFound):
		return nil, ErrNotFound
	case err != nil:
		return nil, fmt.Errorf("%w: %w", ErrCorrupt, err)
	}
	return value, nil
}
