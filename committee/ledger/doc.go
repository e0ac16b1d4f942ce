// Package ledger is the replicated state machine. It records what was stored and paid for, when it became
// available, and who must hold it.
//
// # Words
//
// An account is an address with a balance of FROST and a nonce. An object is a storage resource, a blob, a pool
// or a stake; it has an ID of 32 bytes and an owner. A transaction is an ordered list of messages, signed by
// one account. Either all of them take effect, or none. The ring has an entry for the running epoch and for
// each later one that can be paid for: the capacity sold, and the revenue to distribute.
//
// A blob has its own storage, or takes space in a pool. A blob in a pool has the pool's owner and the pool's
// end. Walrus also has buckets; here a pool does their job, because it can be transferred, and because only a
// blob's owner certifies the blob. A shared blob is one that anybody may pay for. A deposit is paid when a blob
// is registered, and held until the blob is certified.
//
// A node is a registered storage node. Its stake is in its stake pool. A candidate is a node that has stake and
// is not leaving. The candidates with the most stake become the committee of an epoch. The hand-over is the
// beginning of an epoch, when members take over the shards that they have gained.
//
// A policy is a rule that says who may read what was encrypted under it; package access/policy has the rules. The members
// of a committee make the key that enforces them in a ceremony: see ceremony.go. Its holders pass the key on to later
// committees: see reshare.go. They show that they have their shares: see roll_call.go. A key that is dead, or that a quorum
// votes against, is retired for the next one: see next_key.go.
//
// In an audit, two members check that both still have what they are paid for; package audit explains it. Once in an epoch,
// each member reports what its audits have shown. The score of a member is the weighted median of these reports, and its
// reward follows from the score: see audit_judge.go.
//
// # Epochs
//
//	hand-over ----------------> settled ----------> selected ----------> the next epoch
//	      a quorum has reported,       half of             all of
//	      or the deadline has come     Params.EpochDuration later
//
// The next epoch waits for shards that are still being handed over, but only until the deadline. All of this
// happens at the beginning of blocks, without any message: see epoch.go. If the genesis names a timekeeper,
// that account can bring the last two steps forward. The next committee is selected by the stake, keys and
// capacity votes of that moment. Later changes count for the committee after it. Stake that leaves a member is
// held for committee.LiabilityPeriod: see liability.go. The deadlines of hand-overs and audits need both blocks and
// time to pass: see deadline.go.
//
// # How it works
//
// [Machine.ApplyBlock] is a function from a state and a block to a new state and results. A Machine has caches,
// which save work and never change a result. The state is an ordered map from keys to values behind [Store];
// the caller decides where it is stored and how it is hashed. [Checker] checks transactions before they enter a
// block. state.go lists the keys of the state. Every record lists its fields once, for reading and for writing:
// see fields.go. Every object lists its index entries: see object.go. TRANSACTIONS.md lists each message with
// all its possible results.
//
// # Work
//
// A message takes a number of units of work, about a microsecond each. The sender pays for them, and a block
// takes at most [MaxBlockWork]. The certificates of a block are verified together. A transaction that waits for
// a block has not paid yet. So a [Screen] does the cheap checks first, stops at the first refusal, and leaves
// BLS signatures to the block, where the sender pays even for a bad one. A node has an allowance for its duties, so
// that these need no fee: see duty.go.
//
// # Invariants
//
// The package uses no clock, random numbers, files, network, goroutines, floats or maps. So two validators that
// apply the same blocks have the same bytes. Amounts are integers with overflow checks, and each division says
// who gets the remainder. After each block, the ledger adds up the FROST in all changed values: the sum may
// change only as much as the supply. A block that changes nothing writes nothing.
//
// # Changing the rules
//
// Nodes are upgraded one after the other. So a new release must apply blocks exactly like the earlier ones
// until the network has voted for its rules. All changes of one release form one version, [LatestVersion],
// which is one higher than the last release's.
//
// Code that differs between versions checks the version of its block. That applies to messages, to what a block
// does by itself, and to a [Checker]:
//
//	if x.version >= 2 { … } else { … }
//
// Never use x.system.Version(): it changes within the block that begins an epoch. The old branch stays forever,
// because blocks are replayed. A new message has a method since, which returns its version. The work of a
// message never changes. New data gets new records under new keys, and old records keep their fields, because
// clients of earlier releases read them. TestReleased applies the blocks of earlier releases and compares the
// states.
//
// Operators upgrade one node after the other, and may go back. When all nodes have the new release, members of
// the committee vote for its rules. DIGEST is the SHA-256 of the release:
//
//	floe params upgrade 4 EPOCH DIGEST --node NODE
//
// Once members with a quorum of the shards have voted for the same version, it is in force from EPOCH on. A
// program that does not know the version stops there, and a newer one can continue in its place. New networks
// begin with the latest version, which [Genesis] names.
//
// # Concurrency
//
// The package uses no locks. Only one call at a time may use a Store.
//
// # Sources
//
//	walrus-ledger.md and walrus-encoding.md are pages of the manual, cmd/floe/manual
package ledger

//go:generate go run ../../scripts/ledgerdoc -o TRANSACTIONS.md .
