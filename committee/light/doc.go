// Package light verifies what the ledger says without running it. It checks headers against the validators'
// signatures, starting from a trust root, and it checks values, ranges and receipts against headers.
//
// # Words
//
// A [Root] is the one thing that the user must trust: the hash of a header or of the genesis validators, from a
// source that the user believes. A [Source] is a peer that serves headers; nothing it says is believed
// unchecked. A light block is a header with its commit (the signatures on it) and the validators that signed. A
// span is a run of neighboring leaves of the state's tree.
//
// # How it works
//
// A [Client] verifies a header by skipping. If validators with more than a third of the power at a trusted
// height have signed a later header, at least one of them is honest, so the client trusts the later header and
// its validators. If they have not, the client first tries a header in between. Then it asks two other sources
// for the header of the same height. A source that has another header and cannot prove it is dropped. If it can
// prove it, a third of the validators has signed both headers, and the client believes nothing of that height
// ([ForkError]). The error has both sides' headers as [Evidence].
//
// A client can start from a checkpoint: the newest header that an earlier client verified. Its validators vouch
// for lower headers, too.
//
// The header of height h+1 has the hash of the state after height h, and the hash of the results of the
// transactions of height h. [VerifyRange] checks a part of the state against that hash, and [VerifyReceipt]
// checks a receipt.
//
// CometBFT's own light client is not used. It needs two sources where a user has one address, sleeps half a
// minute under a lock when a peer is a block behind, and does not say which source lied. It also links a whole
// node into every program. The signatures are checked by CometBFT's package types.
//
// # The weaker rule
//
// After the trust period, the validators of a header may have taken their stake out, and could sign anything for
// free. With [Config.Resumed], a client whose newest header has expired still accepts a header if
//
//   - validators with more than two thirds of the expired header's power have signed it, and
//   - no source contradicts it. The client asks all of them. A source contradicts if it has another header of that
//     height, or if it lacks the height and its newest header is fresh and does not vouch for the new one.
//
// So a forgery needs two thirds of the old keys, and the silence of all honest sources. That is an assumption of
// this package, not of [LC]. The rule is not applied in a chain: an expired header that it accepts does not take
// the old one's place. If the rule does not hold, the error is [ErrExpired].
//
// # Spans
//
// The state's tree is an IAVL tree. The hash of a leaf is the SHA-256 of height 0, size 1 and the version
// (signed varints), the length of the key (an unsigned varint), the key, 0x20, and the SHA-256 of the value.
// The hash of an inner node is the SHA-256 of its height, size and version, 0x20, the left child's hash, 0x20,
// and the right child's hash. A span in canonical bytes (package bcs):
//
//	leaves     count, then each:
//	  key      bytes
//	  value    enum: 0 the SHA-256 of the value (32 bytes), 1 the value (bytes)
//	  version  u64
//	  path     count, then from the leaf upwards:
//	    height  u8
//	    size    u64
//	    version u64
//	    right   bool: the path comes from the right child (first leaf only)
//	    sibling 32 bytes, the hash of the other child
//
// The first leaf's path leads to the root. The path of each later leaf ends just below the node where it meets
// the path of the leaf before, and always comes from the left child. So the leaves are neighbors, and nothing
// lies between them. The verifier knows the nodes further up from the leaf before. A span proves the content of
// the range [start, end) if its first leaf is start itself, a key before it, or the first key of the tree, and
// if it ends in the same way. For leaves outside the range, the span has only the hash of the value.
//
// # Traces
//
// A trace leads from a root to a header, so that a file can be checked without a network ([VerifyTrace]). In
// canonical bytes:
//
//	chain ID   text
//	headers    count, then each, the earliest first:
//	  version    u64 of the block format, u64 of the application
//	  height     u64
//	  time       u64 seconds since 1970, u32 nanoseconds
//	  parts      u32, of the block before
//	  hashes     each bytes, of 32 or 0: the block before, its parts, its commit, data,
//	             validators, next validators, consensus parameters, state, results,
//	             evidence; then the proposer's address, 20 bytes
//	  round      u32 of the commit
//	  parts      u32 and their hash, bytes: of the block that is signed
//	  validators count, then each, in the order of the set:
//	    key      32 bytes, Ed25519
//	    power    u64
//	    vote     enum: 0 absent, 1 for the block, 2 for none; then, if it is there,
//	             time as above and signature, 64 bytes
//
// The headers of a trace are of one chain, in ascending height. Each has the hash of its validators, and valid
// signatures by more than two thirds of their power. One of the headers is the trust root's: it has the root's
// hash or, for a root of height 0, it has height 1 and the root's validators' hash. The root's header must not
// be older than the trust period.
//
// Each header must follow from the one before. If its height is the next one, it has the hash of the header
// before, and the validators that the header before announces. Otherwise, validators with more than a third of
// the power of the header before have signed it too. From the root's header on, the header before must not be
// older than the trust period, and no header may be more than ten minutes ahead of the clock.
//
// A trace has one shortest form, which clients write. It begins with the root's header, and the next is always
// the last one that the header can vouch for. Votes for no block are marked absent. So is, from the last
// validator to the first, every vote without which the remaining ones still satisfy the two rules above. The
// first releases wrote longer traces: they are accepted, and [TrimTrace] converts them to this form.
//
// # Invariants
//
// Bytes from a source never cause a panic, and never cost more than a fixed multiple of their size. A span has
// only one valid form: a changed byte that still verifies would be a collision of SHA-256. A header is trusted
// for the trust period only, because owners of old keys have nothing to lose any more and could rewrite the
// past. No header's time or height ends a verification before its signatures hold.
//
// # Concurrency
//
// A Client may be used from any goroutine; the functions are pure.
//
// # Sources
//
//	[ICS23] cosmos/ics23: the protobuf form of proofs that comet gives
//	[LC] CometBFT, spec/light-client: skipping verification, trust period
package light
