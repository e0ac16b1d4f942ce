// Package verdict makes the ledger record wrongly encoded blobs as invalid.
//
// # Words
//
// A proof shows that a blob was encoded wrongly; any node or client that repairs or reads such a blob can make one. A
// matter is an open case: a blob against which this node has seen a proof, while the ledger still considers the blob
// good. An attestation is a member's signature, for one epoch, that it has seen a proof. Attestations by enough
// members to include an honest one make a certificate, and with it the ledger records the blob as invalid. A notice
// on the topic alerts says that its author holds a proof. Only members are on that topic.
//
// # How it works
//
//	court.go     what a node does about its cases, and when
//	matters.go   the open cases
//	shelf.go     their proofs on the disk
//	attest.go    answers other peers: examines their proofs, and signs
//	collect.go   asks other members for attestations, and informs the ledger
//	notice.go    sends and receives notices on the topic
//
// A node that finds a proof by itself collects attestations at once. Other nodes get the proof because they were
// asked to attest or have heard a notice. They wait, and collect if the ledger has not recorded the blob after a
// while. So a case outlives the node that found it. Several certificates do no harm: the ledger takes the first.
//
// A case ends when the ledger says that the blob is invalid, or no longer wanted. When an epoch begins, attestations
// are collected again, because each is valid for one epoch.
//
// # Layout
//
// A proof is a file in the proof's tagged canonical form, named by the blob ID in hexadecimal with .proof. After a
// restart it is verified again like any other proof.
//
//	notice    0 ‖ blob 32 ‖ epoch u32, little endian
//
// # Invariants
//
// A node signs only the message that a blob is invalid, and only after it has verified a proof against metadata that
// hashes to the blob's ID. There is no such proof against an honest blob. So no honest node attests against it, and
// dishonest nodes weigh too little for a certificate.
//
// The cost that a peer can cause is bounded. Each peer can bring one proof at a time, and all peers outside the
// committee together only one. No proof is read that is larger than the blob's can be, or that is about a blob that
// is not certified. A peer that brings a wrong proof cannot bring another for a while.
//
// # Concurrency
//
// A [Court] is safe for concurrent use. Run owns every goroutine.
package verdict
