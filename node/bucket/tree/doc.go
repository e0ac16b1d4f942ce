// Package tree computes the files of a bucket from the descriptions in its blobs.
//
// # Words
//
//   - path: the name of a file in a bucket, with slashes between folders.
//   - entry: a statement about one path: a file with its content, a link, a folder, or
//     that the path is removed.
//   - amendment: an entry that names versions of its path by their IDs, to drop them
//     or to give one a note. A checkpoint has the notes of its versions, and no drops.
//   - changes: entries that were written together.
//   - record: changes, with the blob that carries them and the height at which the
//     ledger certified that blob.
//   - checkpoint: the records up to a height in one blob, less the versions that
//     are no longer kept.
//
// # How it works
//
// The blobs of a bucket alone define what is in it: its latest checkpoint, and the records after that. Records are in the
// order in which the ledger certified them. The last entry for a path counts; those before it are earlier versions. So
// everybody who reads the same blobs sees the same tree.
//
// # Canonical bytes
//
//	changes     02 ‖ u64 sequence ‖ u64 time ‖ 32 bytes writer's key ‖ ULEB count ‖ entry…   in the order of their paths
//	entry       statement ‖ 64 bytes signature ‖ location, of a file
//	statement   text path ‖ u8 kind ‖ bool normalized ‖ the fields of the kind ‖ u16 mode ‖ ULEB count ‖ (u16 tag ‖ bytes)…
//	file        u64 size ‖ modified ‖ bool executable ‖ text type ‖ ULEB count ‖ (text key ‖ text value)…
//	            ‖ 32 bytes SHA-256 of the content
//	link        modified ‖ text target
//	folder      modified
//	removed     nothing
//	amendment   ULEB count ‖ 16 bytes version ID… ‖ ULEB count ‖ (text key ‖ text value)…
//	modified    i64 seconds since 1970 ‖ u32 nanoseconds
//	location    32 bytes blob ID, zero for the blob that carries the changes ‖ text patch, empty for the whole blob
//	checkpoint  02 ‖ u64 height ‖ u64 sequence ‖ u64 cleaned height ‖ ULEB count ‖ 32 bytes spare blob ID…
//	            ‖ ULEB count ‖ (u64 height ‖ bytes changes)…
//
// The time of changes is in nanoseconds since 1970, as a signed number.
//
// The writer signs each entry by itself, without its location: see [Changes.Statement]. So a version keeps its ID and its
// signature when its content is repacked or its neighbors are dropped, and it can be shown without showing another one.
//
// The format grows by new kinds and by tagged fields: see [Extra]. What a program does not know, it keeps or refuses.
//
// Format 1 begins with 01. It has no writer, signatures, folders, amendments, modes, tagged fields or flag "normalized": all its paths
// are in Unicode's form NFC. Its "modified" is nanoseconds since 1970.
//
// # Invariants
//
// Do not trust the input: anybody who may write to a bucket can write nonsense. ParseChanges refuses everything that
// this package would not write, so a path is always clean.
//
// # Concurrency
//
// A Tree does not change once it is built. It is safe for concurrent use.
package tree
