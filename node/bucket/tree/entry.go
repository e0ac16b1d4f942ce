package tree

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/floe-storage/floe/shard"
)

// Limits of an entry.
const (
	MaxEntries    = 1 << 16 // in the changes of one blob
	MaxTarget     = 4096    // bytes of a link's target
	MaxType       = 255     // bytes of a content type
	MaxProperties = 64
	MaxProperty   = 2048 // bytes of a key or value
	MaxAmended    = 1024 // versions that a Drop names
	MaxExtras     = 16
	MaxExtra      = 4096     // bytes of a value
	MaxChanges    = 64 << 20 // bytes of the changes of one blob
)

// ErrMalformed says that bytes are not the changes of a bucket.
var ErrMalformed = errors.New("tree: malformed changes")

// ErrNewer says that a later program has written something that this one does not know. It matches [ErrMalformed].
var ErrNewer = fmt.Errorf("%w: a later version of Floe has written them, so update this one", ErrMalformed)

// Kind is the kind of an entry.
type Kind uint8

// The kinds of entries.
const (
	File Kind = iota
	Link
	Removed
	// Folder keeps a folder with its time and mode, even if it is empty. Its path ends with a slash, also when it is removed.
	// A slash alone is the bucket's own folder. Only [Tree.Folders] and [Tree.LookupFolder] return it. Format 1 does not have it.
	Folder
	// Drop deletes versions of its path for good. If the latest is among them, an earlier one takes its place.
	Drop
	// Note gives one version of its path properties that can change, without a new version: see [Version.Note].
	Note
	kinds
)

// Property is a key and a value that a user or program has attached to a file.
type Property struct{ Key, Value string }

// Mode is the Unix permission bits of a file or folder. The zero value says that they are not known.
type Mode uint16

const modeKnown Mode = 1 << 15

// ModeOf returns the mode with the permissions of a file. It leaves out the bits that give a program more rights.
func ModeOf(m fs.FileMode) Mode { return modeKnown | Mode(m.Perm()) }

// Permissions returns the permissions, or false if they are not known.
func (m Mode) Permissions() (fs.FileMode, bool) { return fs.FileMode(m).Perm(), m&modeKnown != 0 }

// Extra is a tagged field of an entry. A program keeps a field with an even tag that it does not know. One with an odd tag
// changes what the entry means, so the program refuses the bucket. No tag is in use yet.
type Extra struct {
	Tag   uint16
	Value string
}

// Location says where the content of a file is.
type Location struct {
	Blob  shard.BlobID // zero in Changes: the blob that carries them
	Patch string       // identifier in the quilt Blob; "": the whole blob, or a file in parts
}

// Entry describes one path.
type Entry struct {
	Path       string // clean, see [CleanPath]
	Kind       Kind
	Modified   time.Time
	Size       int64 // of the content, in bytes; of a File
	Executable bool
	Type       string     // content type, "" if unknown; of a File
	Properties []Property // in the order of their keys; of a File or Note
	Hash       [32]byte   // SHA-256 of the content; of a File
	Content    Location   // of a File
	Target     string     // of a Link
	Amends     [][16]byte // IDs of versions; of a Drop or Note
	// Normalized says that the path was brought into Unicode's form NFC when it was stored, as format 1 does. The entry
	// then answers to every form of its path.
	Normalized bool
	Mode       Mode     // of a File or Folder; format 1 does not have it
	Extras     []Extra  // in the order of their tags
	Signature  [64]byte // by the writer of the changes; zero in format 1
}

// Changes are entries that were written together, each for a different path.
type Changes struct {
	// Sequence is higher than the sequence of all changes that the writer knew.
	Sequence uint64
	Time     time.Time // by the writer's clock
	Entries  []Entry
	Writer   [32]byte // the public key of the account that has signed the entries; zero: the changes have format 1
}

// Equal reports whether two entries of a path are the same for readers, wherever their contents are.
func (x *Entry) Equal(o *Entry) bool {
	return x.Kind == o.Kind && x.Hash == o.Hash && x.Size == o.Size && x.Target == o.Target && x.Type == o.Type && x.Executable == o.Executable &&
		x.Mode == o.Mode && x.Modified.Equal(o.Modified) && slices.Equal(x.Properties, o.Properties) && slices.Equal(x.Extras, o.Extras) &&
		slices.Equal(x.Amends, o.Amends)
}

// isOfFolder reports whether the entry keeps or removes a folder.
func (x *Entry) isOfFolder() bool { return strings.HasSuffix(x.Path, "/") }

func (x *Entry) checkPath() error {
	path := x.Path
	if path == "/" && (x.Kind == Folder || x.Kind == Removed) {
		return nil
	}
	if x.Kind == Folder && !x.isOfFolder() {
		return fmt.Errorf("%w: %q is a folder, and does not end with a slash", ErrPath, shortenPath(path))
	}
	if (x.Kind == Folder || x.Kind == Removed) && len(path) <= MaxPath {
		path = strings.TrimSuffix(path, "/")
	}
	_, err := CleanPath(path)
	return err
}

// Check returns an error if the format cannot hold the entry. Call it before storing anything for the entry.
func (x *Entry) Check() error {
	if err := x.checkPath(); err != nil {
		return err
	}
	switch {
	case x.Kind >= kinds:
		return fmt.Errorf("%s: there is no kind %d", x.Path, x.Kind)
	case x.Kind == Drop && (len(x.Amends) == 0 || len(x.Amends) > MaxAmended), x.Kind == Note && len(x.Amends) != 1:
		return fmt.Errorf("%s: an entry of kind %d cannot be about %d versions", x.Path, x.Kind, len(x.Amends))
	case x.Kind == Link && (x.Target == "" || len(x.Target) > MaxTarget || !utf8.ValidString(x.Target)):
		return fmt.Errorf("%s: the target of a link must be UTF-8 text of 1 to %d bytes", x.Path, MaxTarget)
	case !utf8.ValidString(x.Type):
		return fmt.Errorf("%s: the content type is not UTF-8", x.Path)
	case len(x.Type) > MaxType:
		return fmt.Errorf("%s: the content type has %d bytes, at most %d are possible", x.Path, len(x.Type), MaxType)
	case len(x.Properties) > MaxProperties:
		return fmt.Errorf("%s: %d properties, at most %d are possible", x.Path, len(x.Properties), MaxProperties)
	}
	for _, p := range x.Properties {
		if len(p.Key) > MaxProperty || len(p.Value) > MaxProperty || !utf8.ValidString(p.Key+p.Value) {
			return fmt.Errorf("%s: property %q is not UTF-8 text of at most %d bytes", x.Path, shortenPath(p.Key), MaxProperty)
		}
	}
	return nil
}
