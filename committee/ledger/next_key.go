package ledger

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"

	"github.com/floe-storage/floe/access/curve"
	"github.com/floe-storage/floe/committee"
)

// The network's keys have numbers from 1 on. The records of the current key are under keyCeremony. When the key is dead, or
// a quorum votes for the next one, it is retired: its records move under keyRetired, and the members make a key as if there
// had been none. A retired key is served and passed on like the current one, by the same code: see keyView.

const (
	// nextKeyVersion has deals with proofs, holders that show their shares, and a next key.
	nextKeyVersion = 8

	keyRetired byte = 0x33
)

// These are more kinds of records under keyCeremony.
const (
	ceremonyProven  byte = iota + keyLieRecord + 1
	resharingProven      // of a generation
	keyHistoryRecord
	rollCallRecord
	nextKeyVote   // of a node
	keyLossRecord // of a node
)

// isOfOneKey reports whether a record of the state belongs to the current key alone.
func isOfOneKey(key []byte) bool {
	return len(key) >= 2 && key[0] == keyCeremony && key[1] != keyRulesRecord && key[1] != keyLieRecord && key[1] != keyLossRecord
}

// retiredPrefix returns how the state's keys of a retired key begin. Number 0 is the index of these keys.
func retiredPrefix(number uint32) []byte {
	return binary.BigEndian.AppendUint32([]byte{keyRetired}, number)
}

// keyView is a state in which a retired key and the current one have changed places. A range must lie within one kind of
// the records of a key, or have none of them.
type keyView struct {
	state  Reader
	prefix []byte
}

func (v keyView) swap(key []byte) []byte {
	if isOfOneKey(key) {
		return append(bytes.Clone(v.prefix), key[1:]...)
	}
	if rest, ok := bytes.CutPrefix(key, v.prefix); ok {
		return append([]byte{keyCeremony}, rest...)
	}
	return key
}

// Get implements [Reader].
func (v keyView) Get(key []byte) []byte { return v.state.Get(v.swap(key)) }

// Ascend implements [Reader].
func (v keyView) Ascend(start, end []byte, visit func(key, value []byte) bool) {
	if !isOfOneKey(start) {
		v.state.Ascend(start, end, visit)
		return
	}
	v.state.Ascend(v.swap(start), append(bytes.Clone(v.prefix), end[1:]...), func(key, value []byte) bool { return visit(v.swap(key), value) })
}

// keyStore is a keyView that can be written.
type keyStore struct {
	keyView
	store Store
}

// Set implements [Store].
func (s keyStore) Set(key, value []byte) { s.store.Set(s.swap(key), value) }

// Delete implements [Store].
func (s keyStore) Delete(key []byte) { s.store.Delete(s.swap(key)) }

// KeyReader returns a state in which the key with a number seems to be the current one. With it, [ReadNetworkKey] and all
// other functions about the network's key tell of that key.
func KeyReader(r Reader, number uint32) Reader {
	if number == ReadKeyNumber(r) {
		return r
	}
	return keyView{r, retiredPrefix(number)}
}

// underKey calls do with a state in which a retired key seems to be the current one.
func (x *execution) underKey(number uint32, do func()) {
	outer := x.state
	view := keyView{outer, retiredPrefix(number)}
	x.state = NewOverlay(view)
	do()
	x.state.Flush(keyStore{view, outer})
	x.state = outer
}

// ReadKeyNumber returns the number of the current key, which may not be made yet. All keys with lower numbers are retired.
func ReadKeyNumber(r Reader) uint32 { return storedKeyHistory(r).Number }

// FindRetiredKey returns the number of the retired key with a request.KeyID.
func FindRetiredKey(r Reader, id [32]byte) (number uint32, ok bool) {
	b := r.Get(append(retiredPrefix(0), id[:]...))
	if len(b) != 4 {
		return 0, false
	}
	return binary.BigEndian.Uint32(b), true
}

// retiredKeys returns the numbers of the retired keys, also in a keyView.
func retiredKeys(r Reader) (numbers []uint32) {
	if r.Get([]byte{keyCeremony, keyHistoryRecord}) == nil {
		return nil
	}
	r.Ascend(retiredPrefix(0), retiredPrefix(1), func(_, _ []byte) bool {
		numbers = append(numbers, uint32(len(numbers)+1)) //nolint:gosec // each has a number of this size
		return true
	})
	return numbers
}

// retireKey makes room for the next key.
func (x *execution) retireKey(voted bool) {
	k, err := ReadNetworkKey(x.state)
	panicIfDamaged(err)
	h := storedKeyHistory(x.state)
	h.Retired, h.Voted = x.system.Epoch, voted
	x.setKeyHistory(h)
	x.deleteAll([]byte{keyCeremony, nextKeyVote}, []byte{keyCeremony, nextKeyVote + 1})
	var records []stateWrite
	x.state.Ascend([]byte{keyCeremony}, []byte{keyCeremony + 1}, func(key, value []byte) bool {
		if isOfOneKey(key) {
			records = append(records, stateWrite{key: bytes.Clone(key), value: bytes.Clone(value)})
		}
		return true
	})
	for _, record := range records {
		x.state.Delete(record.key)
		x.state.Set(append(retiredPrefix(h.Number), record.key[1:]...), record.value)
	}
	id := sha256.Sum256(k.Points[:curve.G2Size])
	x.state.Set(append(retiredPrefix(0), id[:]...), binary.BigEndian.AppendUint32(nil, h.Number))
	x.setKeyHistory(KeyHistory{Number: h.Number + 1})
	x.emit(NetworkKeyRetired{Epoch: x.system.Epoch, Number: h.Number, Voted: voted})
}

// KeyExposure says whether disputes against deals without proofs may have opened shares of a key. Values never change their
// meaning, and a higher one is worse.
type KeyExposure uint8

const (
	// KeyNotExposed means that the ledger has taken no such dispute.
	KeyNotExposed KeyExposure = iota + 1
	// KeyExposureUnknown means that there were deals without proofs, and the state no longer has all of them.
	KeyExposureUnknown
	// KeyMayBeExposed means that there was such a dispute.
	KeyMayBeExposed
)

// KeyHistory is what has happened to one of the network's keys.
type KeyHistory struct {
	Number   uint32
	Exposure KeyExposure
	Retired  committee.Epoch // 0: it is the current key
	Voted    bool            // it was retired by a vote, not because it was dead
}

func (h *KeyHistory) listFields(c *codec) {
	c.u32(&h.Number)
	c.u8((*uint8)(&h.Exposure))
	c.epoch(&h.Retired)
	c.bool(&h.Voted)
}

// storedKeyHistory returns the record, whose exposure is 0 until the ledger has noted one.
func storedKeyHistory(r Reader) KeyHistory {
	h, err := readRecord[KeyHistory](r, []byte{keyCeremony, keyHistoryRecord}, "history of the network's key")
	if err != nil {
		return KeyHistory{Number: 1}
	}
	return h
}

func (x *execution) setKeyHistory(h KeyHistory) {
	x.state.Set([]byte{keyCeremony, keyHistoryRecord}, encode(h))
}

// ReadKeyHistory returns what has happened to the network's key. If there is no key, the error is an *Error with
// CodeNotFound.
func ReadKeyHistory(r Reader) (KeyHistory, error) {
	h := storedKeyHistory(r)
	t, err := ReadKeyTerm(r)
	if err != nil {
		return h, err
	}
	if h.Exposure == 0 {
		h.Exposure = KeyNotExposed
		hasForgotten := t.Generation > 2 || t.Generation == 2 && !hasRecords(r, ceremonyDeal)
		if hasForgotten && !isCeremonyProven(r) {
			h.Exposure = KeyExposureUnknown
		}
	}
	disputed, err := hasUnprovenDispute(r, t.Generation)
	if disputed {
		h.Exposure = KeyMayBeExposed
	}
	return h, err
}

func hasRecords(r Reader, kind byte) (found bool) {
	r.Ascend([]byte{keyCeremony, kind}, []byte{keyCeremony, kind + 1}, func(_, _ []byte) bool {
		found = true
		return false
	})
	return found
}

// hasUnprovenDispute reports whether the state shows a dispute against a deal without proof.
func hasUnprovenDispute(r Reader, generation uint32) (found bool, err error) {
	if !isCeremonyProven(r) {
		if err := ascendPrefix(r, []byte{keyCeremony, ceremonyCheck}, func(_, value []byte) error {
			disputes, err := parseRecord[disputeRecord](value, "disputes")
			found = found || len(disputes.List) > 0
			return err
		}); err != nil {
			return false, err
		}
	}
	for _, key := range [][]byte{
		{keyCeremony, resharingRunning}, generationKey(resharingFinished, generation), generationKey(resharingFinished, generation-1),
	} {
		s, err := readRecord[Resharing](r, key, "resharing of the network's key")
		if ignoreNotFound(err) != nil {
			return false, err
		}
		found = found || s.formerSeats(FormerLied) > 0 && !isResharingProven(r, s.Generation)
	}
	return found, nil
}

// noteExposure keeps what the records of the key say about its exposure, before some of them are removed.
func (x *execution) noteExposure() {
	if x.version < nextKeyVersion {
		return
	}
	h, err := ReadKeyHistory(x.state)
	panicIfDamaged(err)
	x.setKeyHistory(h)
}

// An attempt that has begun under older rules has no proofs to its end.

func isCeremonyProven(r Reader) bool { return r.Get([]byte{keyCeremony, ceremonyProven}) != nil }

func isResharingProven(r Reader, generation uint32) bool {
	return r.Get(generationKey(resharingProven, generation)) != nil
}
