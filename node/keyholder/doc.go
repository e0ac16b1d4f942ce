// Package keyholder holds a node's shares of the network's key, and releases keys to readers whom a policy allows.
//
// # Words
//
// The network's key is shared among the seats of several nodes: see package access/keygen. A reader asks for the keys of
// items, which are resources under policies: see package access/request.
//
// # How it works
//
//	holder.go    the node's shares, and when they change
//	key.go       the node's part in one key, current or retired; shows its shares, or reports them as lost
//	ceremony.go  takes part in making the key, step by step, with transactions
//	reshare.go   passes the key on to later committees, and takes it over from earlier ones
//	shares.go    the shares of the present and the last generation of holders
//	receiver.go  the secrets that receive shares
//	serve.go     answers readers
//	decide.go    checks a request, and asks the node's own ledger about each item
//	limit.go     how often a peer and an account may ask
//
// Nodes make the key once the ledger has a policy. A node that finds the key without its own confirmation confirms it
// later, for example after a restart.
//
// The shares are nowhere on the disk. The node computes them again from the ledger when it starts, with a secret that
// follows from its identity and a seed in a file. Each generation of holders has a seed of its own. When others have taken
// over, the node answers for a short time longer, for readers who do not know yet. Then it erases the seed, and nobody can
// compute these shares any more, even with the node's identity. If a seed is lost before, the node tells the ledger, which has the
// others deal new shares. Before version 8 of the rules, it has none until the key is next passed on.
//
// # Layout
//
// Protocol keys/1, one request for each stream. Each message is a frame of package p2p/wire:
//
//	reader                       node
//	request.Request           →
//	                          ←  wire.Error; code 0: an answer follows
//	                          ←  request.Answer
//
// Protocol keys/2 is the same, but the first message is a [GenerationRequest]. Readers use it once the key was passed on.
//
// # Invariants
//
// A node releases a key only if its own ledger allows it at that moment, and only if that ledger is no older than
// [maxStale]. Each item has a result of its own: one that is refused does not keep the others from the reader. No share
// and no key is ever in a log, in an error or on the disk.
//
// # Concurrency
//
// A [Holder] is safe for concurrent use. Run owns every goroutine, except those that the host starts for requests.
package keyholder
