package tree

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/internal/signedtext"
	"github.com/floe-storage/floe/shard/bcs"
)

const (
	unsignedFormat = 1
	signedFormat   = 2
)

func (c *Changes) isSigned() bool { return c.Writer != [32]byte{} }

// AppendBinary appends the canonical form to b. It sorts the entries by path.
func (c *Changes) AppendBinary(b []byte) ([]byte, error) {
	slices.SortFunc(c.Entries, func(x, y Entry) int { return cmp.Compare(x.Path, y.Path) })
	e, signed := bcs.NewEncoder(b), c.isSigned()
	if signed {
		e.U8(signedFormat)
	} else {
		e.U8(unsignedFormat)
	}
	e.U64(c.Sequence)
	e.U64(uint64(c.Time.UnixNano()))
	if signed {
		e.Fixed(c.Writer[:])
	}
	e.Count(len(c.Entries))
	for i := range c.Entries {
		x := &c.Entries[i]
		x.encodeStatement(e, signed)
		if signed {
			e.Fixed(x.Signature[:])
		}
		if x.Kind == File {
			e.Fixed(x.Content.Blob[:])
			e.String(x.Content.Patch)
		}
	}
	return e.Data(), nil
}

// encodeStatement writes what stays the same for the whole life of a version.
func (x *Entry) encodeStatement(e *bcs.Encoder, signed bool) {
	e.String(x.Path)
	e.U8(uint8(x.Kind))
	if signed {
		e.Bool(x.Normalized)
	}
	switch x.Kind {
	case File:
		e.U64(uint64(x.Size))
		writeModified(e, x.Modified, signed)
		e.Bool(x.Executable)
		e.String(x.Type)
		writeProperties(e, x.Properties)
		e.Fixed(x.Hash[:])
	case Link:
		writeModified(e, x.Modified, signed)
		e.String(x.Target)
	case Folder:
		writeModified(e, x.Modified, signed)
	case Drop, Note:
		e.Count(len(x.Amends))
		for _, id := range x.Amends {
			e.Fixed(id[:])
		}
		writeProperties(e, x.Properties)
	default: // a removed path has no more fields
	}
	if !signed {
		return
	}
	e.U16(uint16(x.Mode))
	e.Count(len(x.Extras))
	for _, extra := range x.Extras {
		e.U16(extra.Tag)
		e.Bytes([]byte(extra.Value))
	}
}

func writeProperties(e *bcs.Encoder, properties []Property) {
	e.Count(len(properties))
	for _, p := range properties {
		e.String(p.Key)
		e.String(p.Value)
	}
}

func writeModified(e *bcs.Encoder, t time.Time, signed bool) {
	if !signed {
		e.U64(uint64(t.UnixNano()))
		return
	}
	e.U64(uint64(t.Unix()))
	e.U32(uint32(t.Nanosecond()))
}

// digest returns the hash of an entry of the changes, without its location.
func (c *Changes) digest(x *Entry) [32]byte {
	e := bcs.NewEncoder(make([]byte, 0, 512))
	e.U64(c.Sequence)
	e.U64(uint64(c.Time.UnixNano()))
	e.Fixed(c.Writer[:])
	x.encodeStatement(e, c.isSigned())
	return sha256.Sum256(e.Data())
}

// Statement returns the text that the writer signs for an entry of the changes. It names the bucket's pool, and the SHA-256
// of sequence, time, writer's key and the entry's statement, in their canonical bytes.
func (c *Changes) Statement(pool committee.ObjectID, x *Entry) string {
	return fmt.Sprintf("floe bucket version\npool: %x\ndigest: %x\n", pool[:], c.digest(x))
}

func (v *Version) changes() *Changes {
	return &Changes{Sequence: v.Sequence, Time: v.Written, Writer: v.Writer}
}

// ID returns a name for the version that never changes.
func (v Version) ID() [16]byte {
	digest := v.changes().digest(&v.Entry)
	return [16]byte(digest[:])
}

// Verify reports whether Writer has signed the version for the bucket in a pool. Versions of format 1 are not signed.
func (v Version) Verify(pool committee.ObjectID) bool {
	c := v.changes()
	return c.isSigned() && signedtext.Verify(v.Writer, c.Statement(pool, &v.Entry), v.Signature)
}

// changesDecoder reads the fields of changes.
type changesDecoder struct {
	*bcs.Decoder

	signed bool
	newer  bool // it has met something that a later program may know
}

// ParseChanges reads the canonical form. Its error is an [ErrMalformed], and may be [ErrNewer].
func ParseChanges(b []byte) (*Changes, error) {
	if len(b) > MaxChanges {
		return nil, fmt.Errorf("%w: %d bytes, at most %d are possible", ErrMalformed, len(b), MaxChanges)
	}
	d := &changesDecoder{Decoder: bcs.NewDecoder(b)}
	format := d.U8()
	if format > signedFormat {
		return nil, ErrNewer
	}
	c := &Changes{Sequence: d.U64(), Time: time.Unix(0, int64(d.U64()))}
	d.signed = format == signedFormat
	if d.signed {
		d.Fixed(c.Writer[:])
	}
	if format == 0 || d.signed != c.isSigned() {
		d.Fail("no such format")
	}
	const leastEntry = 3 // a path of one byte with its length, and a kind
	c.Entries = make([]Entry, d.Count(MaxEntries, leastEntry))
	for i := 0; i < len(c.Entries) && d.Err() == nil; i++ {
		d.readEntry(&c.Entries[i])
		if d.Err() == nil && i > 0 && c.Entries[i-1].Path >= c.Entries[i].Path {
			d.Fail("paths are not in order")
		}
	}
	if d.newer {
		return nil, ErrNewer
	}
	if err := d.Finish(); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrMalformed, err)
	}
	return c, nil
}

func (d *changesDecoder) readText(limit int) string { return strings.Clone(d.String(limit)) }

func (d *changesDecoder) failAsNewer() {
	d.newer = d.signed && d.Err() == nil
	d.Fail("an unknown kind or field")
}

func (d *changesDecoder) readEntry(x *Entry) {
	x.Path = d.readText(MaxPath)
	x.Kind = Kind(d.U8())
	x.Normalized = !d.signed || d.Bool()
	switch x.Kind {
	case File:
		d.readFile(x)
	case Link:
		x.Modified = d.readModified()
		x.Target = d.readText(MaxTarget)
	case Folder:
		x.Modified = d.readModified()
	case Drop, Note:
		d.readAmendment(x)
	case Removed: // it has no more fields
	default:
		d.failAsNewer()
	}
	if x.checkPath() != nil || x.Normalized && Normalize(x.Path) != x.Path || x.isOfFolder() && !d.signed {
		d.Fail("a path is not clean")
	}
	if d.signed {
		x.Mode = Mode(d.U16())
		x.Extras = d.readExtras()
		d.Fixed(x.Signature[:])
	}
	if x.Kind == File {
		d.Fixed(x.Content.Blob[:])
		x.Content.Patch = d.readText(MaxPath)
	}
}

func (d *changesDecoder) readFile(x *Entry) {
	x.Size = int64(d.U64())
	if x.Size < 0 {
		d.Fail("a size is negative")
	}
	x.Modified = d.readModified()
	x.Executable = d.Bool()
	x.Type = d.readText(MaxType)
	d.readProperties(x)
	d.Fixed(x.Hash[:])
}

func (d *changesDecoder) readAmendment(x *Entry) {
	x.Amends = make([][16]byte, d.Count(MaxAmended, 16))
	for i := range x.Amends {
		d.Fixed(x.Amends[i][:])
	}
	d.readProperties(x)
	if !d.signed || x.Check() != nil {
		d.Fail("an amendment is not possible")
	}
}

func (d *changesDecoder) readProperties(x *Entry) {
	if n := d.Count(MaxProperties, 2); n > 0 {
		x.Properties = make([]Property, n)
	}
	for i := range x.Properties {
		x.Properties[i] = Property{d.readText(MaxProperty), d.readText(MaxProperty)}
	}
}

func (d *changesDecoder) readModified() time.Time {
	if !d.signed {
		return time.Unix(0, int64(d.U64()))
	}
	seconds, nanoseconds := int64(d.U64()), d.U32()
	if time.Duration(nanoseconds) >= time.Second {
		d.Fail("a time has too many nanoseconds")
	}
	return time.Unix(seconds, int64(nanoseconds))
}

func (d *changesDecoder) readExtras() (extras []Extra) {
	const leastExtra = 3
	for i := range d.Count(MaxExtras, leastExtra) {
		extra := Extra{d.U16(), string(d.Bytes(MaxExtra))}
		if i > 0 && extra.Tag <= extras[i-1].Tag {
			d.Fail("tags are not in order")
		}
		if extra.Tag%2 == 1 && !d.newer {
			d.failAsNewer()
		}
		extras = append(extras, extra)
	}
	return extras
}
