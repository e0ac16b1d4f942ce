package store

import (
	"context"
	"errors"
	"fmt"
	"slices"
)

const (
	// deadRatio is the part of a segment that must be dead before the store empties it.
	// A lower ratio copies more for each byte gained. With a fifth, the segments take
	// at most 1.25 times the size of their live values.
	deadRatio = 0.2
	// collectLimit is how many segments one pass over the holdings empties at most.
	collectLimit = 32
	// residentLimit bounds the list of values to move: some 10 MiB of keys.
	residentLimit = 64 << 10
	// moveBytes bounds the bytes that are moved at a time, and so the memory for them.
	moveBytes = 8 << 20
)

// collectSegments empties segments that are largely dead and removes empty ones. It
// ends when none are left or ctx ends. It returns the number of removed files.
func (s *Store) collectSegments(ctx context.Context) (files int, err error) {
	s.segments.retireDead(deadRatio)
	done := map[uint32]bool{} // segments that this call has already emptied
	for ctx.Err() == nil {
		n, err := s.dropUnwanted(ctx)
		files += n
		if err != nil {
			return files, err
		}
		victims := slices.DeleteFunc(s.segments.mostlyDead(deadRatio, len(done)+collectLimit),
			func(n uint32) bool { return done[n] })
		if len(victims) == 0 {
			return files, nil
		}
		all, err := s.emptySegments(ctx, victims)
		if err != nil {
			return files, err
		}
		for _, n := range victims {
			done[n] = all
		}
	}
	return files, ctx.Err()
}

// dropUnwanted removes the segments to which no row points.
func (s *Store) dropUnwanted(ctx context.Context) (int, error) {
	list := s.segments.withoutRows()
	if len(list) == 0 {
		return 0, nil
	}
	// The change that deleted or moved the last row must be on the disk before the file
	// is removed. Otherwise a crash could bring the row back, and it would point
	// nowhere.
	if err := s.Settle(ctx); err != nil {
		return 0, err
	}
	return s.segments.remove(list)
}

// segmentValue is the key of a value in a segment. For a sliver it also has the key of
// the holding.
type segmentValue struct{ key, row []byte }

// valuesInSegments returns keys whose values are in the victims: all of them, if there
// are fewer than residentLimit.
func (s *Store) valuesInSegments(ctx context.Context, victims []uint32) (list []segmentValue, err error) {
	prefix := []byte{holdingPrefix}
	s.visitRows(prefix, prefix, true, func(key, value []byte, e error) bool {
		if err = errors.Join(e, ctx.Err()); err != nil {
			return false
		}
		var h holdingRow
		if h, err = parseHolding(value); err != nil {
			return false
		}
		if h.stored > 0 && slices.Contains(victims, h.segment) {
			if id, sh, a, ok := holdingOf(key); ok {
				list = append(list, segmentValue{keyOfSliver(id, sh, a), key})
			}
		}
		return len(list) < residentLimit
	})
	if err != nil || len(list) >= residentLimit {
		return list, err
	}
	prefix = []byte{metadataPrefix}
	s.visitRows(prefix, prefix, true, func(key, value []byte, e error) bool {
		err = errors.Join(e, ctx.Err())
		if p, away, bad := unsealPointer(key, value); err == nil && away && bad == nil && slices.Contains(victims, p.segment) {
			list = append(list, segmentValue{key, nil})
		}
		return err == nil && len(list) < residentLimit
	})
	return list, err
}

// emptySegments moves the live values in the victims to other segments, and reports
// whether it moved all of them.
func (s *Store) emptySegments(ctx context.Context, victims []uint32) (all bool, err error) {
	list, err := s.valuesInSegments(ctx, victims)
	all = len(list) < residentLimit
	for len(list) > 0 && err == nil {
		if err = ctx.Err(); err == nil {
			list, err = s.moveValues(ctx, victims, list)
		}
	}
	return all, err
}

// moveValues moves some of the values in list, if they are still in victims, and
// returns the rest of list. A value that cannot be read would keep its segment forever.
// So such a sliver goes to the quarantine, and such metadata is dropped.
func (s *Store) moveValues(ctx context.Context, victims []uint32, list []segmentValue) (rest []segmentValue, err error) {
	var ops []writeOp
	var entries []segmentEntry
	var which []int // the ops of entries
	for size := 0; len(list) > 0 && size < moveBytes; list = list[1:] {
		o := writeOp{key: list[0].key, row: list[0].row, urgent: true}
		if o.expect, err = s.valueOf(o.key); errors.Is(err, ErrNotFound) {
			continue // deleted since
		} else if err != nil {
			return nil, err
		}
		at, away, err := unsealPointer(o.key, o.expect)
		if err == nil && (!away || !slices.Contains(victims, at.segment)) {
			continue // replaced since
		}
		var body []byte
		if err == nil {
			body, err = s.followRow(o.key, o.expect, &readMode{})
			if err != nil && !errors.Is(err, ErrCorrupt) {
				return nil, err
			}
		}
		if err == nil && o.row != nil && len(body) < sliverHeader {
			err = errSealShort
		}
		if err != nil {
			s.cfg.Logger.WarnContext(ctx, "value cannot be read: it is put away", "key", fmt.Sprintf("%x", o.key), "err", err)
			if o.row != nil {
				o.bad = quarantineNote(o.row, err)
			}
			ops = append(ops, o)
			continue
		}
		size += len(body)
		if o.row != nil {
			o.held.length = uint32(len(body) - sliverHeader)
		}
		entries, which = append(entries, segmentEntry{key: o.key, parts: [][]byte{body}}), append(which, len(ops))
		ops = append(ops, o)
	}
	if len(entries) > 0 {
		at, release, err := s.appendLarge(ctx, entries, true)
		if err != nil {
			return nil, fmt.Errorf("move %d values: %w", len(entries), err)
		}
		defer release()
		for i, p := range at {
			ops[which[i]].pointTo(p)
		}
	}
	// If we crash here, the rows point to the old places of the values, and the
	// appended copies are dead.
	return list, s.commit(ctx, ops)
}
