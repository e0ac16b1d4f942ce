// Package store keeps the slivers and the metadata of blobs on one node's disk.
//
// # Words
//
// A holding is one sliver that the store has: a blob, a shard and an axis. A named
// value is a few bytes of the node's own state, such as how far it has followed the
// ledger. A segment is a file of large values. The quarantine is the list of bad
// slivers that have not been replaced yet.
//
// # Layout
//
// A store is a directory with a lock file, one Badger database and segments:
//
//	DIR/lock            held while the store is open; contains the process ID
//	DIR/closed          exists while the store is properly closed; see mark.go
//	DIR/db/             Badger's files
//	DIR/segments/       NNNNNNNN.seg, values one after the other
//	DIR/unmatched       exists until rows are compared after damage; see match.go
//	DIR/damaged/        files that could not be read, if any; see [Store.Aside]
//
// Keys, byte by byte (integers big-endian so that keys sort as numbers do):
//
//	's' shard:2 blob:32 axis:1     a sliver; one shard's slivers lie in blob order
//	'h' blob:32 shard:2 axis:1     a holding; finds all slivers of one blob
//	'q' blob:32 shard:2 axis:1     a sliver in quarantine
//	'm' blob:32                    a blob's metadata
//	'v' name                       a named value
//
// Values (integers little-endian):
//
//	's'   1  crc:4  symbolSize:2  sliverIndex:2  data
//	or    2  crc:4  segment:4  offset:4  length:4      the place of a value of form 1
//	'h'   dataLength:4
//	or    dataLength:4  segment:4  length:4            as in form 2 of 's'
//	'q'   1  crc:4  what was wrong
//	'm'   1  crc:4  BCS of the metadata
//	'v'   1  crc:4  the caller's bytes
//
// The first byte is the version of the form. The CRC-32C covers the key and all
// bytes after the checksum, so the store also refuses a value under a wrong key.
// Slivers and metadata of at least [segmentThreshold] bytes lie in segments;
// smaller ones lie beside their keys. The row of metadata in a segment also has
// form 2.
//
// Large slivers that readers rarely want go past the system's cache; see direct.go.
// The files are the same either way.
//
// # Damage
//
// Open checks Badger's files before Badger opens them, and rewrites what Badger
// would refuse or leave out. After a power cut, the manifest and the logs can end
// in the middle of a change, in zeros or in garbage. Open cuts them off there.
// Nothing is lost, because acknowledged data lies before that point.
//
// If a disk has damaged a file, Open keeps what is readable, down to single rows,
// and sets the damaged file aside. Then it compares the rows: a lost sliver has no
// holding, so the node notices that the sliver is missing. Open does not touch a
// store of another format.
//
// # Room
//
// Deleted values stay on the disk as dead bytes until [Store.Reclaim]. The holdings
// say how much of each segment is alive. Reclaim removes a segment without live
// values. If a fifth of a segment is dead, Reclaim moves the live values: it copies
// them to another segment, syncs it, and changes the rows that have not changed
// meanwhile. Small slivers and rows lie in Badger's tables; compaction removes the
// dead ones.
//
// # Invariants
//
// Data is on the disk when a Put returns: the store applies the writes of all
// waiting callers together and syncs once. A sliver is durable in its segment
// before a row points to it. A read returns only data that matches its checksum.
// One transaction writes or deletes a sliver together with its holding, and
// likewise its removal together with its quarantine entry. The store never appends
// to a closed segment. It removes a segment only when it is durable that no row
// points to it.
//
// # Concurrency
//
// Any goroutine may call any method of [Store]. Callers write segments themselves,
// a few at the same time. Callers with a few bytes each share a sync: one of them
// writes for all that wait. One goroutine of the store writes rows, and another syncs
// them while the next rows are written. Close waits for running calls.
package store
