package shard

import (
	"errors"
	"fmt"
	"slices"

	"github.com/floe-storage/floe/buffers"
	"github.com/floe-storage/floe/shard/rs"
)

// storedMatrix holds the part of the expanded matrix that slivers need.
type storedMatrix struct {
	*grid // with the symbol size of the blob

	blob  matrixPart // Rows×Cols symbols, row by row, zero beyond the blob
	below matrixPart // primary slivers Rows … n-1; absent if the caller needs no slivers
	right matrixPart // secondary slivers Cols … n-1

	recycle bool // close offers the memory for reuse
}

// matrixPart is a part of the matrix, in memory or in a file. The zero value is absent.
type matrixPart struct {
	memory []byte
	file   *tempFile
}

// matrixSize returns how many bytes a storedMatrix with slivers takes.
func matrixSize(p Params, symbolSize int) int64 {
	return int64(p.n*p.Cols()+p.Faulty()*p.Rows()) * int64(symbolSize)
}

// newStoredMatrix makes a matrix in temporary files, or in memory with arbitrary contents. If keep is
// false, it has no room for the rows below the blob.
func newStoredMatrix(g *grid, cfg StreamConfig, held, keep bool) (*storedMatrix, error) {
	m := &storedMatrix{grid: g, recycle: cfg.Recycle}
	symbols := []int{g.Rows() * g.Cols(), g.Faulty() * g.Rows(), (g.n - g.Rows()) * g.Cols()}
	for i, part := range []*matrixPart{&m.blob, &m.right, &m.below} {
		size := int64(symbols[i]) * int64(g.symbolSize)
		if part == &m.below && !keep {
			break
		}
		if held {
			part.memory = buffers.Take(int(size))
			continue
		}
		var err error
		if part.file, err = newTempFile(cfg.TempDir, size); err != nil {
			return nil, errors.Join(err, m.close())
		}
	}
	return m, nil
}

func (m *storedMatrix) close() error {
	if m == nil {
		return nil
	}
	if m.recycle {
		for _, part := range []*matrixPart{&m.blob, &m.right, &m.below} {
			buffers.Recycle(part.memory)
			part.memory = nil
		}
	}
	return errors.Join(m.blob.file.Close(), m.right.file.Close(), m.below.file.Close())
}

// clearRowsFrom sets rows first … Rows-1 to zero. New files have only zeros already.
func (m *storedMatrix) clearRowsFrom(first int) {
	if m.blob.file != nil {
		return
	}
	clear(m.blob.memory[first*m.Cols()*m.symbolSize:])
	for column := range slices.Chunk(m.right.memory, m.Rows()*m.symbolSize) {
		clear(column[first*m.symbolSize:])
	}
}

// isAbsent reports whether nobody needs this part.
func (p *matrixPart) isAbsent() bool { return p.memory == nil && p.file == nil }

// read returns len(buf) bytes from offset off. They are in buf, or in the part itself.
func (p *matrixPart) read(buf []byte, off int64) ([]byte, error) {
	if p.file == nil {
		return p.memory[off : off+int64(len(buf)) : off+int64(len(buf))], nil
	}
	if _, err := p.file.ReadAt(buf, off); err != nil {
		return nil, fmt.Errorf("read temporary file: %w", err)
	}
	return buf, nil
}

// write stores b at offset off. Other goroutines see it in memory after rs.StreamFence.
func (p *matrixPart) write(b []byte, off int64) error {
	if p.file == nil {
		rs.StreamCopy(p.memory[off:off+int64(len(b))], b)
		return nil
	}
	if _, err := p.file.WriteAt(b, off); err != nil {
		return fmt.Errorf("write temporary file: %w", err)
	}
	return nil
}

// readCells returns bytes off … off+size-1 of the symbols of count columns in row r < Rows, starting
// at column first. They are in buf, or in the matrix itself. If count is more than 1, size must be
// the symbol size.
func (m *storedMatrix) readCells(buf []byte, r, first, count, off, size int) ([]byte, error) {
	rows, cols := m.Rows(), m.Cols()
	inBlob := max(0, min(count, cols-first))
	at := int64(r*cols+first)*int64(m.symbolSize) + int64(off)
	if inBlob == count {
		return m.blob.read(buf[:count*size], at)
	}
	if inBlob > 0 {
		run, err := m.blob.read(buf[:inBlob*size], at)
		if err != nil {
			return nil, err
		}
		copy(buf, run)
	}
	for i := inBlob; i < count; i++ {
		cell := buf[i*size : (i+1)*size]
		run, err := m.right.read(cell, int64((first+i-cols)*rows+r)*int64(m.symbolSize)+int64(off))
		if err != nil {
			return nil, err
		}
		copy(cell, run)
	}
	return buf[:count*size], nil
}

// wholeSliver returns the part that has the sliver in one piece, and where. The part is nil for
// columns of the blob.
func (m *storedMatrix) wholeSliver(a Axis, i int) (part *matrixPart, off int64) {
	size := int64(m.SliverSize(a, m.symbolSize))
	switch rows, cols := m.Rows(), m.Cols(); {
	case a == Primary && i < rows:
		return &m.blob, int64(i) * size
	case a == Primary:
		return &m.below, int64(i-rows) * size
	case i < cols:
		return nil, 0
	default:
		return &m.right, int64(i-cols) * size
	}
}

// isShared reports whether readSliver returns this sliver in memory of the matrix.
func (m *storedMatrix) isShared(a Axis, i int) bool {
	part, _ := m.wholeSliver(a, i)
	return part != nil && part.file == nil
}

// readSliver returns a sliver. Its data is in buf if that is large enough, in new memory, or in the
// matrix itself. Many goroutines may call readSliver at once.
func (m *storedMatrix) readSliver(a Axis, i int, buf []byte) (Sliver, error) {
	size := m.SliverSize(a, m.symbolSize)
	s := Sliver{Axis: a, Index: SliverIndex(i), SymbolSize: m.symbolSize}
	part, off := m.wholeSliver(a, i)
	if part != nil && part.file == nil {
		s.Data = part.memory[off : off+int64(size) : off+int64(size)]
		return s, nil
	}
	s.Data = resize(buf, size)[:size:size]
	if part != nil {
		_, err := part.read(s.Data, off)
		return s, err
	}
	for r := range m.Rows() {
		cell := s.Data[r*m.symbolSize : (r+1)*m.symbolSize]
		run, err := m.readCells(cell, r, i, 1, 0, m.symbolSize)
		if err != nil {
			return s, err
		}
		if m.blob.file == nil {
			copy(cell, run)
		}
	}
	return s, nil
}
