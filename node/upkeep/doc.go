// Package upkeep makes sure that a storage node keeps what it should hold, while others come and go.
//
//	upkeep.go    the repairer and the migrator, and when they act
//	others.go    the other members and the store, for those two
//	handover.go  taking over an epoch's new shards
//	migrate.go   moving them here from their former holders
//	deadline.go  reporting them in time, however many blobs there are
//	answer.go    denying complaints that are untrue
//	release.go   forgetting shards that others have taken over
//	scrub.go     reading everything again, slowly, and repairing what is bad
//	maintain.go  giving room back to the disk
//
// # Concurrency
//
// A [Keeper] is safe for concurrent use. TakeOver, Answer, Release, Scrub, Maintain and the repairer's Run are loops.
// The caller runs each of them once, in a goroutine of its own.
package upkeep
