// Package signedtext checks the signatures that accounts make of texts.
package signedtext

import "crypto/ed25519"

// Tag comes before each text that an account signs. No transaction begins with it.
const Tag = "floe/text/1\n"

// Verify reports whether the account with a public key has signed a text.
func Verify(key [ed25519.PublicKeySize]byte, text string, signature [ed25519.SignatureSize]byte) bool {
	return ed25519.Verify(key[:], []byte(Tag+text), signature[:])
}
