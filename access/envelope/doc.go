// Package envelope encrypts files under policies of a network, as age files.
//
// # Words
//
// An age file has a header with the file's key, encrypted to each recipient, and after it the content. A lock is the part
// of the header for the readers whom a policy allows: it has the file's key, encrypted to an identity of the network.
//
// # Layout
//
// A lock is a stanza of the header. Binary values are in base64 without padding:
//
//	-> floe-policy-1 NETWORK POLICY RESOURCE KEY
//	BODY
//
//	NETWORK    the network's name
//	POLICY     the ID of the policy
//	RESOURCE   what the file is to the policy's rules
//	KEY        SHA-256 of the network's key
//	BODY       the file's key of 16 bytes, wrapped as package access/ibe describes
//
// If the network's key is retired, the file's author can keep a spare lock beside the file: see spare.go.
//
// Everything else that is needed to open a file comes from its header and from the ledger. The header can have other
// recipients beside, such as the owner's age key. Then the owner can open the file without the network.
//
// # Invariants
//
// A lock that this package has written opens: it is tried out before the file's key is forgotten.
//
// # Concurrency
//
// All functions are safe for concurrent use.
//
// # Sources
//
//	the file format: age-encryption.org/v1
package envelope
