package store

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/floe-storage/floe/shard"
)

// Cursor says how far a scrub has come: it has checked everything before the
// slivers of Blob on Shard. The zero value is the beginning.
type Cursor struct {
	Shard shard.Index
	Blob  shard.BlobID
}

// Bad is a fault that a scrub has found: a sliver or, if Metadata is set, the
// metadata of the blob.
type Bad struct {
	SliverID
	Metadata bool
	Reason   error
}

// Scrubbed is the result of a scrub.
type Scrubbed struct {
	Next       Cursor // where to continue; the beginning if Done
	Done       bool   // the end was reached
	Slivers    int    // read
	Bytes      int64  // read of slivers
	FromDisk   int64  // part of Bytes that came from the disk itself and not from the system's cache
	Unverified int    // slivers with a correct checksum, but without metadata to compare them with
	Bad        []Bad  // needs repair: slivers are now in quarantine, metadata was dropped
}

// scrubName names the value in which ScrubStep keeps its cursor.
const scrubName = "!scrub"

// Scrub checks slivers, starting at a cursor, in the order of shards and blobs. It
// stops after budget bytes, but checks at least the slivers of one blob on one
// shard. It compares each sliver with the metadata: the sliver must hash to its
// root and be on the right shard.
//
// Scrub puts a bad sliver into the quarantine. Reads and Holdings then treat it as
// missing until it is put again or deleted. Scrub drops metadata that does not hash
// to its blob's ID. At the end it looks for holdings whose slivers the database has
// lost; holdings are short, so this ignores the budget.
//
// It reads slivers in segments from the disk, and smaller ones from the database.
// Writes and deletes continue meanwhile. An error comes from the database or from
// ctx; the result is valid even then.
func (s *Store) Scrub(ctx context.Context, from Cursor, budget int64) (Scrubbed, error) {
	if err := s.beginCall(); err != nil {
		return Scrubbed{Next: from}, err
	}
	defer s.calls.Done()
	return s.scrubWith(ctx, from, budget, s.quarantineOrDrop)
}

// scrubWith calls putAway for each fault, with the row in which it was found.
func (s *Store) scrubWith(ctx context.Context, from Cursor, budget int64, putAway func(context.Context, Bad, []byte) error) (Scrubbed, error) {
	out := Scrubbed{Next: from}
	var group []SliverID // slivers of one blob on one shard
	look := func() error {
		err := s.scrubGroup(ctx, group, &out, putAway)
		group = group[:0]
		return err
	}
	start := keyOfSliver(from.Blob, from.Shard, shard.Primary)
	for id, err := range s.sliversFrom([]byte{sliverPrefix}, start) {
		if err == nil {
			err = ctx.Err()
		}
		if err != nil {
			return out, fmt.Errorf("scrub: %w", err)
		}
		if len(group) > 0 && (group[0].Blob != id.Blob || group[0].Shard != id.Shard) {
			if err := look(); err != nil {
				return out, err
			}
			out.Next = Cursor{Shard: id.Shard, Blob: id.Blob}
			if out.Bytes >= budget {
				return out, nil
			}
		}
		group = append(group, id)
	}
	if len(group) > 0 {
		if err := look(); err != nil {
			return out, err
		}
	}
	if err := s.scrubHoldings(ctx, &out, putAway); err != nil {
		return out, err
	}
	out.Next, out.Done = Cursor{}, true
	return out, nil
}

// scrubHoldings looks for slivers that have a holding but no row.
func (s *Store) scrubHoldings(ctx context.Context, out *Scrubbed, putAway func(context.Context, Bad, []byte) error) (err error) {
	prefix := []byte{holdingPrefix}
	s.visitKeys(prefix, prefix, func(key []byte, e error) bool {
		if err = errors.Join(e, ctx.Err()); err != nil {
			return false
		}
		id, sh, a, ok := holdingOf(key)
		if !ok {
			err = fmt.Errorf("%w: holding key %x", ErrCorrupt, key)
			return false
		}
		at := SliverID{id, sh, a}
		var lost bool
		if lost, err = s.rowLost(at); lost && err == nil {
			err = s.handleBad(ctx, Bad{SliverID: at, Reason: errRowLost}, nil, out, putAway)
		}
		return err == nil
	})
	if err != nil {
		return fmt.Errorf("scrub holdings: %w", err)
	}
	return nil
}

// handleBad passes a fault to putAway and adds it to the result.
func (s *Store) handleBad(ctx context.Context, b Bad, row []byte, out *Scrubbed, putAway func(context.Context, Bad, []byte) error) error {
	s.scrubBad.Add(1)
	if err := putAway(ctx, b, row); err != nil {
		return fmt.Errorf("scrub blob %v: %w", b.Blob, err)
	}
	out.Bad = append(out.Bad, b)
	return nil
}

// scrubGroup checks slivers of one blob on one shard.
func (s *Store) scrubGroup(ctx context.Context, group []SliverID, out *Scrubbed, putAway func(context.Context, Bad, []byte) error) error {
	found := func(b Bad, row []byte) error { return s.handleBad(ctx, b, row, out, putAway) }
	md, row, err := s.readMetadata(group[0].Blob)
	if errors.Is(err, ErrCorrupt) {
		if err := found(Bad{SliverID: SliverID{Blob: group[0].Blob}, Metadata: true, Reason: err}, row); err != nil {
			return err
		}
	} else if err != nil && !errors.Is(err, ErrNotFound) {
		return err
	}
	for _, id := range group {
		from := readMode{fresh: true}
		row, sl, err := s.sliverRow(id, &from)
		if errors.Is(err, ErrNotFound) {
			continue // deleted since
		}
		if err == nil {
			out.Slivers++
			out.Bytes += int64(len(sl.Data))
			s.scrubbed.Add(uint64(len(sl.Data)))
			if from.disk {
				out.FromDisk += int64(len(sl.Data))
				s.scrubbedDisk.Add(uint64(len(sl.Data)))
			}
			if md == nil {
				out.Unverified++
				continue
			}
			err = verifySliver(md, id, &sl)
		} else if !errors.Is(err, ErrCorrupt) {
			return fmt.Errorf("scrub: %w", err) // it may be fine
		}
		if err != nil {
			if err := found(Bad{SliverID: id, Reason: err}, row); err != nil {
				return err
			}
		}
	}
	return nil
}

// verifySliver compares the sliver stored under id with its blob's metadata.
func verifySliver(md *shard.Metadata, id SliverID, sl *shard.Sliver) error {
	p, err := shard.NewParams(md.Shards())
	if err == nil {
		err = shard.VerifySliver(p, md, sl)
	}
	if err != nil {
		return err
	}
	if at := p.ShardOf(id.Blob, p.PairOfSliver(sl.Axis, sl.Index)); at != id.Shard {
		return fmt.Errorf("%w: %v belongs on shard %d", ErrCorrupt, sl, at)
	}
	return nil
}

// readMetadata reads a blob's metadata and its row, and checks that the metadata
// hashes to the blob's ID.
func (s *Store) readMetadata(id shard.BlobID) (md *shard.Metadata, row []byte, err error) {
	key := keyOfMetadata(id)
	if row, err = s.valueOf(key); err != nil {
		return nil, row, err
	}
	body, err := s.followRow(key, row, &readMode{fresh: true})
	if err != nil && !errors.Is(err, ErrCorrupt) {
		return nil, row, err
	}
	if err == nil {
		md, err = shard.ParseMetadata(body)
	}
	if err == nil && md.ID() != id {
		err = errors.New("metadata does not hash to the blob's ID")
	}
	if err != nil {
		return nil, row, fmt.Errorf("%w: metadata of blob %v: %w", ErrCorrupt, id, err)
	}
	return md, row, nil
}

// sliverRow reads a sliver from the disk, and its row.
func (s *Store) sliverRow(id SliverID, from *readMode) (row []byte, sl shard.Sliver, err error) {
	key := keyOfSliver(id.Blob, id.Shard, id.Axis)
	if row, err = s.valueOf(key); err != nil {
		return row, sl, err
	}
	sl, err = s.readSliver(id, row, from)
	return row, sl, err
}

// ScrubStep runs Scrub from where the last step ended, even if the store was closed
// in between. After the end it starts again from the beginning.
func (s *Store) ScrubStep(ctx context.Context, budget int64) (Scrubbed, error) {
	var from Cursor
	b, err := s.Value(scrubName)
	// A damaged cursor counts as none.
	if err != nil && !errors.Is(err, ErrNotFound) && !errors.Is(err, ErrCorrupt) {
		return Scrubbed{}, err
	}
	if len(b) == 2+idLen {
		from.Shard = shard.Index(binary.BigEndian.Uint16(b))
		copy(from.Blob[:], b[2:])
	}
	out, err := s.Scrub(ctx, from, budget)
	if err != nil || out.Next == from {
		return out, err
	}
	b = append(binary.BigEndian.AppendUint16(nil, uint16(out.Next.Shard)), out.Next.Blob[:]...)
	if err := s.PutValue(ctx, scrubName, b); err != nil && !errors.Is(err, ErrFull) { // the next call repeats the step
		return out, err
	}
	return out, nil
}

// checkStep is how many bytes Check reads before it checks the context again.
const checkStep = 64 << 20

// Check checks all slivers, as Scrub does, and all metadata. It calls found for
// each fault. It changes nothing unless quarantine is set; then it first does with
// the fault what Scrub does. The result has no Bad.
func (s *Store) Check(ctx context.Context, quarantine bool, found func(Bad)) (Scrubbed, error) {
	var total Scrubbed
	if err := s.beginCall(); err != nil {
		return total, err
	}
	defer s.calls.Done()
	putAway := func(ctx context.Context, b Bad, row []byte) error {
		if quarantine {
			if err := s.quarantineOrDrop(ctx, b, row); err != nil {
				return err
			}
		}
		found(b)
		return nil
	}
	// Check metadata first, so that bad metadata is not reported again for each
	// shard.
	for id, err := range s.Blobs() {
		if err != nil {
			return total, fmt.Errorf("check: %w", err)
		}
		if _, row, err := s.readMetadata(id); errors.Is(err, ErrCorrupt) {
			if err := putAway(ctx, Bad{SliverID: SliverID{Blob: id}, Metadata: true, Reason: err}, row); err != nil {
				return total, fmt.Errorf("check: %w", err)
			}
		}
		if err := ctx.Err(); err != nil {
			return total, fmt.Errorf("check: %w", err)
		}
	}
	slivers := func(ctx context.Context, b Bad, row []byte) error {
		if b.Metadata {
			return nil
		}
		return putAway(ctx, b, row)
	}
	for !total.Done {
		part, err := s.scrubWith(ctx, total.Next, checkStep, slivers)
		total.Next, total.Done = part.Next, part.Done
		total.Slivers += part.Slivers
		total.Bytes += part.Bytes
		total.FromDisk += part.FromDisk
		total.Unverified += part.Unverified
		if err != nil {
			return total, err
		}
	}
	return total, nil
}
