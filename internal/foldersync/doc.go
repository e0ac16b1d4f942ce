// Package foldersync keeps a folder on this machine in step with a folder of a bucket.
//
// # Words
//
//   - pair: the two folders.
//   - item: what one side has at a path: a file, a link, a folder, nothing, or
//     something that could not be looked at.
//   - base: the two items of a path when it was last in step.
//   - pass: one look at both sides, one plan, and the operations of that plan.
//
// # How it works
//
// A pass puts three trees over each other: the folder (scan.go), the bucket (compare.go) and the bases (memory.go). The
// planner (plan.go) is a pure function from these to operations. A runner carries them out in the folder (apply.go,
// download.go) and in the bucket (upload.go). A run has more passes if the first leaves something to do, such as a conflict
// copy to store. [Pair.Watch] begins a run when the system or the ledger says that something has changed.
//
// # Invariants
//
// What could not be looked at is not gone: nothing at or below it changes on either side.
//
// A file of the folder is replaced or removed only if its content has been in the bucket, and it is still as the pass saw
// it. Otherwise it is moved aside. In both directions, a path of the bucket changes only if it is still as the pass saw it.
//
// The memory is a cache. Without it, a run compares contents, and in both directions it removes nothing. It is saved only
// after the files that it speaks of are on the disk.
//
// Nothing is written through a link, or outside of the folder.
//
// # Concurrency
//
// Only one call at a time may use a Pair. Passes of several processes over the same pair take turns.
package foldersync
