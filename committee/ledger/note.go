package ledger

import (
	"encoding/binary"
	"slices"

	"github.com/floe-storage/floe/committee"
)

// keyNote begins the keys of numbers that the ledger notes about a node until the running epoch ends.
const keyNote byte = 0x35

// The kinds of such numbers.
const (
	noteAllowance  byte = iota // how much of its allowance it has used
	noteComplained             // when it complained about shards, in ms since 1970
	noteDrawn                  // when its report of audits was drawn, the same
)

func noteKey(kind byte, id committee.NodeID) []byte { return append([]byte{keyNote, kind}, id[:]...) }

// readNote returns a number that was noted about a node in the running epoch, or 0.
func readNote(r Reader, kind byte, id committee.NodeID) uint64 {
	if b := r.Get(noteKey(kind, id)); len(b) == 8 {
		return binary.BigEndian.Uint64(b)
	}
	return 0
}

func writeNote(s Store, kind byte, id committee.NodeID, v uint64) {
	s.Set(noteKey(kind, id), binary.BigEndian.AppendUint64(nil, v))
}

// forgetNotes removes the notes of the epoch that ends.
func (x *execution) forgetNotes() {
	var keys [][]byte
	x.state.Ascend([]byte{keyNote}, []byte{keyNote + 1}, func(key, _ []byte) bool {
		keys = append(keys, slices.Clone(key))
		return true
	})
	for _, key := range keys {
		x.state.Delete(key)
	}
}
