// Package comet runs the ledger on CometBFT: it turns the pure state machine of
// package ledger into a chain that a committee agrees on.
//
// # Words
//
// A node is one member or follower of the chain. A height is a block's number,
// from 1; height 0 is the genesis state. A transaction is submitted at one node
// and committed in a block that two thirds of the voting power signed. A
// snapshot is the state of one height as bytes, cut into chunks. To join is to
// take the state from a snapshot instead of replaying all blocks.
//
// # How it works
//
// CometBFT is assembled from its public constructors. Below it, app.go drives the state machine: an overlay above the
// last committed state, flushed in key order into a Merkle tree whose hash goes into the next header. tree.go keeps
// that tree (IAVL), and database.go keeps the node's only LevelDB database. Beside it, switch.go carries consensus
// messages over the node's only libp2p host, so that a node has one identity and one port. sync.go fetches blocks
// when a node has fallen behind.
//
// Peers do not gossip between blocks (rest.go). A node forwards a vote to the peers that do not get it from the voter
// (relay.go). A node that is not a validator hears only of new blocks (follow.go).
//
// A node that is far behind, or lacks blocks that its peers have pruned, joins. join.go asks its peers for snapshots,
// package light verifies the headers that prove a snapshot, or backwards.go if they are older than the trust root.
// joining.go fetches the chunks, and restore.go makes a new database from them. The new database replaces the old one
// while the node runs. maker.go takes snapshots and lend.go lends them; prune.go removes old data.
//
// # Disk
//
//	Dir/consensus_key.json    Ed25519 signing key, mode 0600
//	Dir/consensus_state.json  the last signature: never sign twice
//	Dir/consensus_restored    the record is a copy: more may have been signed than it says
//	Dir/wal/                  CometBFT's log of messages
//	Dir/ledger.db/            LevelDB, one key prefix per use:
//	                          b/ blocks, s/ validators and results, e/ evidence,
//	                          a/ the state's tree, x/ transaction hash to height,
//	                          p/ how far has been pruned
//	Dir/snapshots/<height>/   a manifest, and the chunks by number
//	Dir/join/                 a snapshot that is being fetched and restored
//	Dir/ledger.next/          a restored database that will replace ledger.db
//	Dir/ledger.old/           the replaced database
//
// The tree's version v is the state after height v-1; version 1 is genesis.
//
// # Wire
//
// Protocol consensus/1, one stream per pair of peers, opened by either of them.
// The opener sends its hello, the other answers with a verdict and its own:
//
//	hello:   magic "FLC1" ‖ session u64le ‖ n u8 ‖ chain ID (n bytes) ‖ genesis hash (32)
//	verdict: one byte, 0 accepted ‖ hello
//	frame:   channel u8 ‖ length uvarint ‖ protobuf of the channel's message
//
// Protocol snapshot/1, one stream for each question:
//
//	question: genesis hash (32) ‖ what u8 ‖ height u64le ‖ index u32le
//	answer:   status u8 ‖ length u32le ‖ the requested data
//
// # Invariants
//
// The state is never ahead of the blocks: a block is on disk before it is applied. A block that is applied twice,
// after a crash, starts from the same state and gives the same hash. A block that writes nothing does not change the
// hash; otherwise an idle chain would make blocks without end. When the disk fails, the chain stops at this node and
// skips nothing.
//
// # Concurrency
//
// All methods of [Node] are safe for concurrent use.
package comet
