// Package keyclient gets the keys of files from the nodes that hold the network's key.
//
// # Words
//
// A holder is a node with seats, which are shares of the network's key. A collection is one request with the answers of
// several holders.
//
// # How it works
//
//	client.go      opens files whose policy allows an account
//	collect.go     asks as many holders as needed, and more if some are slow or fail
//	tally.go       adds up their answers about one item
//	seal.go        encrypts files, and tries whether they open
//	resource.go    which files share a key, so that a revoked reader has none of later files
//	kept.go        keys that the client got before
//	announce.go    puts on the ledger what it will ask for, if a policy wants that
//	log.go         asks nodes for their logs of releases
//	permit.go      the account's signature and the session key, for several requests
//
// The client reads the holders and the network's public key from the ledger. So it needs no configuration to open a file.
// It asks a few holders more than needed only when some do not answer, and waits for those that are starting.
// Files are encrypted under the network's current key. A file names its key, and opens as long as that has enough shares.
//
// # Invariants
//
// An item has a key or a reason for itself: one that is refused does not keep the others from opening. A key is checked
// against the network's public key before it is used. If it is wrong, the client finds the holders that lied, and does
// without them.
//
// # Concurrency
//
// A [Client] is safe for concurrent use.
package keyclient
