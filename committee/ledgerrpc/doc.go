// Package ledgerrpc submits transactions to the ledger and reads its state, from this process or from another
// peer.
//
// # Words
//
// A [Ledger] is a place to read the state and submit transactions: a node's own ledger, or other peers
// ([Client]). A [Wallet] has an account's key and sends transactions from that account.
//
// # How it works
//
// The protocol ledger/1 carries one call per stream: read the state, broadcast a transaction, wait for its
// block, get a light block, follow the events, get the genesis part by part, or report a fork. To read the state,
// a client sends as many requests for keys and ranges as it needs, and the server answers all of them from the state of
// one height. A remote state is a [ledger.Reader] like a local one, so the typed readers of package ledger work
// with both.
//
//	client                                       server
//	Get or Range, minimum height, known header →
//	                                           ← fault, or height, light block, spans
//	Get or Range …                             →               any number of times
//	Broadcast                                  →
//	                                           ← fault, or the mempool's verdict
//	Await                                      →
//	                                           ← fault, or receipt, proof, light blocks
//	Block, height                              →
//	                                           ← fault, or light block
//	Genesis, first byte                        →
//	                                           ← fault, or its size and some of its bytes
//	Evidence, common height, light block       →
//	                                           ← fault, or nothing: the node has taken it
//	Follow, first height                       →
//	                                           ← a block's events, in one frame or several
//	                                           ← … without end
//
// A client starts from a trust root and believes no peer:
//
//	what is read   proven by spans (package light) against the header of the next height,
//	               which the validators have signed; a range proves that nothing is missing
//	receipts       proven against two headers, except for the text of a refusal
//	refusals       a mempool's refusal is not proven: two peers must agree, if there are two
//	events         proven by the state, which has the hash of each block's events for a million
//	               blocks; a range over many heights proves many blocks, and that the others
//	               had no events
//	times          of new blocks are usually checked against their headers; of old blocks they
//	               are a peer's claim
//	the genesis    is known by its hash
//	fees           follow from what was read, and a [Wallet] has a limit on top
//
// The state after a block is named by the header of the next block. So the client holds back the newest block
// until the next one arrives. That takes a moment if the block has events, and some seconds on an idle chain if
// it has none.
//
// If a peer sends something that an honest peer could not send, the client drops it and asks another one. A
// peer that merely fails is asked last. A call fails only when no peer is left, and the error says how each one
// failed. The client never goes back in time: the next state that it reads has at least the height of the last
// one.
//
// Every frame is a length in four bytes and a message. message.go defines the messages.
//
// # Concurrency
//
// Ledger and Wallet are safe for concurrent use.
package ledgerrpc

import (
	"context"
	"errors"
	"iter"

	"github.com/floe-storage/floe/committee/ledger"
)

// ErrUnavailable says that no peer could answer. One may answer later.
var ErrUnavailable = errors.New("ledgerrpc: no peer answers for the ledger")

// Ledger reads the state and submits transactions.
type Ledger interface {
	// View calls read with the state after some recent block. The state does not change during the call. If the
	// state is at another peer, reading may fail halfway. From then on, r finds nothing, and View ignores what
	// read returns: it calls read again from the beginning with another peer's state, or returns an error. So
	// read must not accumulate results over several calls.
	View(ctx context.Context, read func(r ledger.Reader, height uint64) error) error
	// Broadcast sends a transaction to the validators. If they refuse it at once, the result has a code and the
	// error is nil. Broadcasting a transaction again is harmless.
	Broadcast(ctx context.Context, tx []byte) (ledger.TxResult, error)
	// Await waits until a transaction is in a block, and returns its result.
	Await(ctx context.Context, hash [32]byte) (ledger.Receipt, error)
	// Events yields the events of every block from a height on, in order and without gaps. Then it waits for
	// new blocks until ctx ends. A caller that saves the last height can continue with the next one, and misses
	// and repeats nothing.
	Events(ctx context.Context, from uint64) iter.Seq2[ledger.BlockEvents, error]
}
