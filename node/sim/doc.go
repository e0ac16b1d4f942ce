// Package sim runs a whole network on simulated links, in virtual time or in real time. It breaks the network and
// audits what the network has promised.
//
// # Words
//
// A [Scenario] is a value that describes a network, its load and its events. A run plays a scenario with a seed.
//
// # How it works
//
// The peers run the product's code: package node puts together a libp2p host that speaks QUIC, a Badger store and a
// CometBFT validator. Simulated are only the layer below QUIC (package links), the clock (package virtual), and the
// adversaries. Each client has a peer of its own.
//
//	scenario.go  what a scenario can ask for, and which scenarios are impossible
//	event.go     what can happen, and what cannot happen after it
//	cast.go      the adversaries; strangers.go: the ones that are not nodes; abusers.go: the ones with accounts
//	cheats.go    strangers that want keys, money or storage for nothing
//	intruder.go  a stranger that asks for keys; key_holders.go: the nodes that lie to readers
//	key_dealers.go  nodes that deal wrongly, or lose their shares of the key
//	empty.go     the nodes that store nothing, and the verdicts of audits about them
//	world.go     the nodes, and which of them are reliable; harm.go: how the run damages them
//	timeline.go  the events
//	customer.go  a client; load.go: its operations
//	watch.go     the checks while the network runs
//	settle.go    the checks after it has come to rest
//	holdings.go  what nodes have, should have and should not have
//	replay.go    applies the blocks once more after the end; core.go: the pure parts alone
//	run.go       all of it in order
//	door.go      the HTTP server of a run in real time
//
// When the load has ended, every stopped node starts again and every cut heals. Within Scenario.Settle every honest
// node must have everything that its shards need, and nothing else. What was ordered and not paid for may stay until
// its order expires. Then a client that has seen none of the acknowledged blobs reads all of them.
//
// With Config.HTTP, time is real. Datagrams go over sockets of this machine, on links that delay, lose and cut them
// like the simulated ones. Everything else is the same.
//
// # Invariants
//
// [Run] leaves nothing but the files in its directory. Without Config.HTTP, the caller must be in a bubble (package
// virtual).
//
// The seed decides all keys and with them the genesis, who asks for what and when, the bytes of blobs, which nodes
// an event strikes, and which datagrams are lost. It does not decide the order of goroutines that are ready at the
// same time, or the random numbers of cryptography. So runs with one seed begin with the same ledger and resemble
// each other, but are not equal.
//
// The pure parts have to be reproducible. After each run, an empty ledger applies the run's blocks once more and
// must come to the same state at each height. The ledger, its changes of epoch and the plans of repairs also play a
// history of their own, one step after the other. Its hash depends on scenario and seed alone.
//
// In virtual time, the work of the processor and of the disk takes no time at all. So latencies come from the links
// alone, and no scenario finds out what is too slow.
//
// # Concurrency
//
// A bubble has one run at a time. In real time there may be several runs.
package sim
