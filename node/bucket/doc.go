// Package bucket keeps files with names on a Floe network.
//
// # Words
//
//   - bucket: a named tree of files of one account. On the ledger it is a storage
//     pool, which buys room and time for all files at once.
//   - anchor: a small blob in the pool that holds the bucket's name, its keys and its
//     readers.
//   - changes: the part of a blob in the pool that describes files, see package tree.
//   - checkpoint: a blob with all changes up to a height.
//
// # How it works
//
// The blobs of the pool alone define what is in a bucket, so there is no index to back up. With the account's key and
// the network's card, any machine finds every file. It reads the anchor, the latest checkpoint and the blobs after that,
// and from then on only what the ledger's log of the pool says is new. A local cache avoids fetching known blobs again, and
// can be deleted at any time.
//
//	attribute floe   content of the blob
//	bucket           the anchor, which the owner signs with the pool's ID: see description_text.go and standing.go
//	changes          a quilt: small files, and a patch .floe/changes that describes them and other files
//	file             one large file; the attributes floe-00, floe-01, … describe it
//	checkpoint       see checkpoint.go
//	link             a copy of a small file, to which links lead: see file_key.go
//
// A bucket of format 1 has no signatures and no checkpoints, and normalizes paths. It stays so until [Bucket.Adopt].
//
// In a private bucket, all these blobs are age files or hold some. They are encrypted to the bucket's key, but the
// anchor to the owner and the readers. The number of files, their sizes and the times of writing are public, and so is
// one byte of a keyed hash of each path that changes.
//
// With a policy of the ledger, a private bucket also opens for the readers whom the policy allows: see policy.go.
//
// An interrupted upload of an encrypted file resumes with the same bytes: see seal.go. The ledger extends a bucket
// from its balance: see life.go. A server that answers many requests keeps buckets open with an [Opener].
//
// # Invariants
//
// A function that changes files returns once the ledger has certified all blobs. If it is interrupted, each path has
// either its old or its new content.
//
// A writer reads what it is about to publish with the reader's code. The ledger certifies it only if the anchor is still the
// same, and the blobs that it refers to are still there: see guard.go. Cleaning deletes only what no version refers to: see
// clean.go.
//
// # Concurrency
//
// A Bucket is safe for concurrent use. Calls that change the same path take turns. Several machines may write to a
// bucket and clean it at once. If two of them change the same path, the change that is certified later wins, and the other
// stays as an earlier version, unless the condition of an [Upload] refuses it. All that the ledger does for this needs
// version 8 of its rules.
package bucket
