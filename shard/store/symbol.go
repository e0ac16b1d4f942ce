package store

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/floe-storage/floe/shard"
)

// Symbol returns a symbol of a sliver without reading the rest of the sliver. So it cannot notice all damage: a caller that gets an
// unexpected symbol should read the sliver. It returns [ErrNotFound] if the store does not have the sliver, and nil if the
// symbol has to be computed from the sliver.
func (s *Store) Symbol(id shard.BlobID, sh shard.Index, a shard.Axis, symbol shard.SliverIndex) ([]byte, error) {
	if err := s.beginCall(); err != nil {
		return nil, err
	}
	defer s.calls.Done()
	sliver := SliverID{id, sh, a}
	key := keyOfSliver(id, sh, a)
	row, err := s.rowOf(sliver)
	var at valuePointer
	away := false
	if err == nil {
		if at, away, err = unsealPointer(key, row); err != nil {
			err = fmt.Errorf("%w: %w", ErrCorrupt, err)
		}
	}
	if err != nil {
		return nil, fmt.Errorf("get %v sliver of blob %v on shard %d: %w", a, id, sh, err)
	}
	if away {
		part, err := s.segments.readSymbol(at, int(symbol))
		if !errors.Is(err, errAway) {
			return part, err
		}
	}
	whole, err := s.readSliver(sliver, row, &readMode{}) // it is short, or was moved since the row was read
	if err != nil {
		return nil, err
	}
	from := int(symbol) * whole.SymbolSize
	if from+whole.SymbolSize > len(whole.Data) {
		return nil, nil
	}
	return whole.Data[from : from+whole.SymbolSize], nil
}

// readSymbol reads a symbol of the sliver at p, or returns nil if the sliver is too short for it.
func (g *segmentStore) readSymbol(p valuePointer, symbol int) ([]byte, error) {
	const before = sealLen + sliverHeader
	header, err := g.read(valuePointer{p.segment, p.offset, min(p.length, before)}, &readMode{})
	if err != nil {
		return nil, err
	}
	if len(header) < before {
		return nil, fmt.Errorf("%w: %w", ErrCorrupt, errSealShort)
	}
	size := int(binary.LittleEndian.Uint16(header[sealLen:]))
	from := before + symbol*size
	if size == 0 || from+size > int(p.length) {
		return nil, nil
	}
	return g.read(valuePointer{p.segment, p.offset + uint32(from), uint32(size)}, &readMode{}) //nolint:gosec // within the sliver
}
