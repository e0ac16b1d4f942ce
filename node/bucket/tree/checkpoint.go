package tree

import (
	"fmt"
	"iter"
	"math"
	"time"

	"github.com/floe-storage/floe/shard"
	"github.com/floe-storage/floe/shard/bcs"
)

// Checkpoint stands for all records of a bucket up to a height. Readers need only those that were certified later.
type Checkpoint struct {
	Height   uint64
	Sequence uint64 // the highest so far
	Cleaned  uint64 // see [Tree.Cleaned]
	// Spare are blobs that the bucket has needed, and needs no longer. So none of them waits for its description.
	Spare []shard.BlobID
	// Records have the versions that are kept, the latest last. Each has only Height and Changes, and its locations have
	// blob IDs.
	Records []Record
}

// Checkpoint returns the versions of the tree, without Height and Spare. It leaves out versions that were replaced before
// a time, removals before that time that hide nothing, and earlier versions in blobs for which isKept returns false.
func (t *Tree) Checkpoint(before time.Time, isKept func(shard.BlobID) bool) *Checkpoint {
	kept := map[*Record][]Entry{}
	cleaned := max(t.Cleaned(), t.lastDrop)
	var versions []*history
	for latest := range t.histories() {
		versions = append(versions[:0], latest)
		for h := latest; h.earlier != nil; h = h.earlier {
			isLost := h.earlier.entry.Kind == File && (!t.hasContent(h.earlier) || !isKept(h.earlier.location().Blob))
			if !h.record.Changes.Time.Before(before) && !isLost {
				versions = append(versions, h.earlier)
			} else {
				cleaned = max(cleaned, h.record.Height)
			}
		}
		if len(versions) == 1 && latest.entry.Kind == Removed && latest.record.Changes.Time.Before(before) {
			continue
		}
		for _, h := range versions {
			kept[h.record] = append(kept[h.record], h.version().Entry)
			if h.note != nil {
				kept[h.note.record] = append(kept[h.note.record], *h.note.entry)
			}
		}
	}
	c := &Checkpoint{Sequence: t.sequence, Cleaned: cleaned}
	for _, r := range t.sortedRecords() {
		if entries := kept[r]; entries != nil {
			changes := r.Changes
			changes.Entries = entries
			c.Records = append(c.Records, Record{Height: r.Height, Changes: changes})
		}
	}
	return c
}

// Files yields the present and earlier files of the checkpoint. The caller may change their locations.
func (c *Checkpoint) Files() iter.Seq[*Entry] {
	return func(yield func(*Entry) bool) {
		for i := range c.Records {
			entries := c.Records[i].Changes.Entries
			for k := range entries {
				if entries[k].Kind == File && !yield(&entries[k]) {
					return
				}
			}
		}
	}
}

// Contents yields the blob and the SHA-256 of the content of each present or earlier file, and of those that were dropped since
// the checkpoint.
func (t *Tree) Contents() iter.Seq2[shard.BlobID, [32]byte] {
	return func(yield func(shard.BlobID, [32]byte) bool) {
		for h := t.dropped; h != nil; h = h.earlier {
			if !yield(h.location().Blob, h.entry.Hash) {
				return
			}
		}
		for latest := range t.histories() {
			for h := latest; h != nil; h = h.earlier {
				if h.entry.Kind == File && !yield(h.location().Blob, h.entry.Hash) {
					return
				}
			}
		}
	}
}

// Tree returns the tree at the checkpoint. The checkpoint must not change afterwards.
func (c *Checkpoint) Tree() *Tree {
	t := emptyTree(true)
	t.sequence, t.cleaned = c.Sequence, c.Cleaned
	records := make([]*Record, len(c.Records))
	for i := range c.Records {
		records[i] = &c.Records[i]
	}
	return t.apply(records)
}

// AppendBinary appends the canonical form to b.
func (c *Checkpoint) AppendBinary(b []byte) ([]byte, error) {
	e := bcs.NewEncoder(b)
	e.U8(signedFormat)
	e.U64(c.Height)
	e.U64(c.Sequence)
	e.U64(c.Cleaned)
	e.Count(len(c.Spare))
	for _, id := range c.Spare {
		e.Fixed(id[:])
	}
	e.Count(len(c.Records))
	var changes []byte
	for i := range c.Records {
		var err error
		if changes, err = c.Records[i].Changes.AppendBinary(changes[:0]); err != nil {
			return nil, err
		}
		e.U64(c.Records[i].Height)
		e.Bytes(changes)
	}
	return e.Data(), nil
}

// ParseCheckpoint reads the canonical form. Its error is an [ErrMalformed], and may be [ErrNewer].
func ParseCheckpoint(b []byte) (*Checkpoint, error) {
	d := bcs.NewDecoder(b)
	format := d.U8()
	if format > signedFormat {
		return nil, ErrNewer
	}
	if format != signedFormat {
		d.Fail("no such format")
	}
	c := &Checkpoint{Height: d.U64(), Sequence: d.U64(), Cleaned: d.U64()}
	c.Spare = make([]shard.BlobID, d.Count(math.MaxInt32, shard.BlobIDSize))
	for i := range c.Spare {
		d.Fixed(c.Spare[i][:])
	}
	const leastRecord = 8 + 1 + 1 + 8 + 8 + 1
	last := uint64(0)
	for range d.Count(math.MaxInt32, leastRecord) {
		height, data := d.U64(), d.Bytes(MaxChanges)
		if height < last || height > c.Height {
			d.Fail("heights are not in order")
		}
		if d.Err() != nil {
			break
		}
		changes, err := ParseChanges(data)
		if err != nil {
			return nil, err
		}
		c.Records, last = append(c.Records, Record{Height: height, Changes: *changes}), height
	}
	if err := d.Finish(); err != nil {
		return nil, fmt.Errorf("%w: checkpoint: %w", ErrMalformed, err)
	}
	return c, nil
}
