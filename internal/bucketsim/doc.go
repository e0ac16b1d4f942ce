// Package bucketsim runs random operations on a real bucket, and compares it with a plain model after each step.
//
// # Words
//
//   - operation: one call that a machine makes, such as a put or a clean.
//   - model: a map of paths to their versions, and a map of settings.
//   - audit: a machine with nothing but the owner's key opens the bucket, compares it
//     with the model, and reads every byte of every version.
//   - exact: a signed bucket under rules that have conditions. Its cleaning drops just the
//     old versions, and every operation is safe beside every other one.
//
// # How it works
//
// Buckets, clients and the ledger's rules are the product's. The chain has no consensus and no proofs, and one node holds
// all shards in memory. Time is virtual.
//
// A machine can be stopped before any of its calls to the ledger. Then it is killed or cut off, or other machines run
// whole operations, which can be stopped in turn. The bucket is audited before and after them. So between two audits only
// one operation has worked, unless the transaction of a stopped one was still waiting for a block.
//
// The model does not predict which of two operations wins. Each operation says what it may change. An audit accepts a
// difference only if an operation that has worked may make it, and then takes it into the model. When an operation is
// acknowledged, all that it wanted must have been seen. An error needs a reason: a kill, a cut, or a state of the model.
//
//	run.go        the steps of a run
//	operation.go  stopping, disturbing and judging an operation
//	files.go      changes of files; read.go, links.go: reads and links; upkeep.go: renewing, and time
//	cleaned.go    cleaning, and what it must free; readers.go: sharing, and what it must hide
//	strangers.go  pools that are handed over; released.go: the format and the rules of releases
//	model.go      the model
//	audit.go      the audit
//	network.go    the machines; chain.go, line.go, storage.go: what they talk to
//
// # Invariants
//
// The seed decides operations, contents and disturbances. It does not decide keys, or the order of an operation's own
// goroutines. So two runs with one seed begin alike and can drift apart; the trace of a violation says what has happened.
//
// Buckets with a policy are not simulated, because the network has no key holders. No machine reads a ledger that is
// behind, and all clocks agree.
package bucketsim
