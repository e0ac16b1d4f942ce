package shard

import (
	"github.com/floe-storage/floe/shard/merkle"
	"github.com/floe-storage/floe/shard/rs"
)

// inPlaceSize is the symbol size from which it pays to leave symbols where they are
// instead of copying them to lanes.
const inPlaceSize = 4 << 10

// inPlaceCoder codes symbols that lie anywhere in memory.
type inPlaceCoder struct {
	wholes [][]byte   // the whole blocks of the symbols
	tails  laneBuffer // the rest of each symbol
}

// expandSymbols computes parity symbols from all source symbols: first the whole blocks of each, then
// the rest. All have the same size.
func (c *inPlaceCoder) expandSymbols(code *rs.Code, source, parity [][]byte, work *rs.Work) error {
	k, size := len(source), len(source[0])
	whole := rs.Whole(size)
	if whole > 0 {
		c.wholes = c.wholes[:0]
		for _, list := range [][][]byte{source, parity} {
			for _, symbol := range list {
				c.wholes = append(c.wholes, symbol[:whole])
			}
		}
		if err := code.Encode(c.wholes[:k], c.wholes[k:], work); err != nil {
			return err
		}
	}
	if whole == size {
		return nil
	}
	layout := rs.NewLayout(size-whole, 1)
	tails := c.tails.take(k+len(parity), layout.Len())
	for i, symbol := range source {
		layout.Put(tails[i], 0, symbol[whole:])
	}
	if err := code.Encode(tails[:k], tails[k:], work); err != nil {
		return err
	}
	for i, symbol := range parity {
		layout.Get(symbol[whole:], tails[k+i], 0)
	}
	return nil
}

// cutCells fills list with the symbols of a sliver.
func cutCells(list [][]byte, sliver []byte, symbolSize int) [][]byte {
	list = list[:0]
	for at := 0; at < len(sliver); at += symbolSize {
		list = append(list, sliver[at:at+symbolSize])
	}
	return list
}

// expandRowInPlace fills the cells of row r that are right of the blob.
func (e *matrixEncoder) expandRowInPlace(w *colWorker, r int) error {
	ss, cols := e.symbolSize, e.Cols()
	w.cells = cutCells(w.cells, e.blobRun(w.run, r*cols*ss), ss)
	for _, sliver := range e.right {
		w.cells = append(w.cells, sliver[r*ss:(r+1)*ss])
	}
	return w.inPlace.expandSymbols(e.codes[Primary], w.cells[:cols], w.cells[cols:], &w.work)
}

const (
	// pieceBytes is about how many bytes of all symbols a worker expands at a time, so that they are
	// still in its core's own cache when it hashes and copies them.
	pieceBytes = 256 << 10
	// pieceSymbols is from how many symbols on the vector code for hashes is fast.
	pieceSymbols = 64
)

// pieceSize returns how many bytes of each of so many symbols a worker expands at a time.
func pieceSize(symbols int) int { return max(pieceBytes/symbols, 4*merkle.Align) &^ (merkle.Align - 1) }

// expandInPieces expands count columns, hashes their cells to leaves and copies them to the slivers
// that hold them. It works on a piece of every symbol at a time.
func (e *matrixEncoder) expandInPieces(w *colWorker, leaves []Hash, first, count int) error {
	most := (pieceSymbols + e.n - 1) / e.n
	if w.pieces == nil {
		w.pieces = merkle.NewPieces(e.n * most)
	}
	together := min(count, most)
	for i := 0; i < count; i += together {
		columns := min(together, count-i)
		w.column = resize(w.column, e.n*columns)
		size := pieceSize(len(w.column))
		for off := 0; off < e.symbolSize; off += size {
			if err := e.expandPiece(w, first+i, columns, off, min(size, e.symbolSize-off)); err != nil {
				return err
			}
		}
		for r := range e.n {
			copy(leaves[r*count+i:], w.column[r*columns:(r+1)*columns])
		}
	}
	return nil
}

// expandPiece does the work of expandInPieces for size bytes of each symbol, from byte off on. With the
// last piece, it sets w.column.
func (e *matrixEncoder) expandPiece(w *colWorker, first, count, off, size int) error {
	ss, rows, cols := e.symbolSize, e.Rows(), e.Cols()
	room := w.buffer.take(e.n*count, size)
	w.cells = resize(w.cells, e.n*count) // by row and column
	// Parity is computed where it stays, unless it then goes past the caches.
	inSlivers := e.primary[0] != nil && !e.past
	for i := range count {
		c := first + i
		column := w.line[:0]
		for r := range rows {
			cell := room[r*count+i]
			if c < cols {
				cell = e.blobRun(cell, (r*cols+c)*ss+off)
			} else {
				cell = e.right[c-cols][r*ss+off:][:size]
			}
			column = append(column, cell)
		}
		for r := rows; r < e.n; r++ {
			cell := room[r*count+i]
			if inSlivers && c < cols {
				cell = e.primary[r][c*ss+off:][:size]
			}
			column = append(column, cell)
		}
		if err := w.inPlace.expandSymbols(e.codes[Secondary], column[:rows], column[rows:], &w.work); err != nil {
			return err
		}
		for r, cell := range column {
			w.cells[r*count+i] = cell
			if c < cols && (r < rows || !inSlivers) {
				e.keepPiece(e.primary[r], c, off, cell)
			}
			if c < cols && r < rows {
				e.keepPiece(e.secondary[c], r, off, cell)
			}
		}
		w.line = column
	}
	if off+size < ss {
		w.pieces.Write(0, off, w.cells)
	} else {
		w.pieces.Finish(w.column, 0, off, w.cells)
	}
	return nil
}

// keepPiece copies a piece of cell i to a sliver, unless the caller needs no slivers.
func (e *matrixEncoder) keepPiece(sliver []byte, i, off int, piece []byte) {
	if sliver != nil {
		e.copyCells(sliver[i*e.symbolSize+off:][:len(piece)], piece)
	}
}
