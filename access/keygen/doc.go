// Package keygen makes a key whose whole secret nobody has. It has the steps, and the ledger carries the
// messages.
//
// # Words
//
// A ceremony makes one key. Its members have seats, numbered from 1 on across all members, and each seat gets a share of
// the secret. Threshold many shares give the secret, fewer say nothing about it. A dealer is a member that distributes a
// random secret of its own; the key's secret is the sum of these. A dispute shows that a dealer has sent a wrong share.
//
// # How it works
//
//	join      each member publishes a receiving key, made for this ceremony
//	deal      each member publishes a hidden polynomial, and its value at each seat, encrypted to the seat's member
//	check     each member checks its shares, and publishes a dispute for each wrong one
//	confirm   everybody judges the disputes, adds up what the remaining dealers have dealt, and gets the same key
//
// Holders who leave pass the key on to others. Then the dealers are the seats of the former holders. Each deals its share
// instead of a random secret, and as many deals as their threshold give the same key with new shares. The old shares and
// the new ones do not fit together, so it is safe to lose some of each.
//
// A dispute reveals the one secret that the dealer and the member share, with a proof that it is the right one. With this
// secret, everybody can decrypt the disputed shares and see who lied. The dealer does not have to answer. A deal
// proves that its dealer knows d and the secret that it deals, or it counts as missing. So a dispute reveals only what the
// dealer knew. Older rules of the ledger have deals without proofs, and nobody must dispute these.
//
//	board.go    what has been published
//	deal.go     dealing and decrypting
//	proof.go    proofs of deals, and that a holder has its shares
//	dispute.go  disputes and how to judge them
//	former.go   dealing by former holders
//	outcome.go  the key, and a member's shares
//
// # Layout
//
//	deal      threshold × point of G2 96 ‖ D 48 ‖ seats × share 32 ‖ c 32 ‖ y 32 ‖ z 32
//	          D = d·g1 with a random d; a share is XORed with
//	          SHA-256("floe/deal/1" ‖ 0 ‖ session 32 ‖ dealer u16 ‖ seat u16 ‖ K), K = d·E = e·D
//	          and the receiving key E = e·g1; seats of absent members have zeros
//	          c, y and z are Schnorr's proofs for D and the constant point, bound to the session and the dealer
//	dispute   dealer u16 ‖ seat u16 ‖ K 48 ‖ c 32 ‖ z 32
//	          c and z prove that E has the same factor over g1 as K over D
//
// Integers are little endian. The names of the session, the dealer and the seat are part of the encryption, so a deal
// that somebody copies counts as missing, or without proofs decrypts to nonsense.
//
// # Invariants
//
// The outcome follows from the board alone. An honest member is never found guilty. If members with as many seats as the
// threshold are honest, and all of them join, there is a key, and each of them has its shares. A key that is passed on never
// changes.
//
// # Concurrency
//
// A [Ceremony] is safe for concurrent use after [Read] has returned it.
//
// # Sources
//
//	Schindler, Judmayer, Stifter and Weippl, ETHDKG, eprint 2019/985
package keygen
