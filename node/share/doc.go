// Package share makes links to single files, and has the page that opens them.
//
// # How it works
//
// A link looks like this:
//
//	http://GATEWAY/open/ID#KEY/holiday.jpg
//	                    │  │   └ the name of the file
//	                    │  └ the key of this one file, 16 bytes in base64
//	                    └ the blob, or the patch of a quilt, that holds the encrypted file
//
// Browsers never send what follows the #. The page fetches the encrypted bytes from the API of its gateway and decrypts
// them itself, so any gateway serves any link. The file is an age file, and the key is the one that its header wraps for
// the bucket. It opens no other file.
//
// A link to a file whose readers a policy decides has no key, but names the policy:
// /open/ID?policy=POLICY#/holiday.jpg. Its page signs a request with an account of the browser, and sends it through
// the gateway to the nodes that hold the network's key. The gateway adds up their answers, which only the page can
// decrypt. The page then tries the key out. If the policy wants that readers announce what they open, the page also
// signs a transaction, which the gateway sends to the ledger.
//
// These are the scripts:
//
//	floe.js    ChaCha20-Poly1305, the format of age files, links; pages of other origins can use it, too
//	keys.js    gets keys from the nodes; such pages load it after floe.js
//	curves.js  the elliptic curves that keys.js needs
//	worker.js  a service worker that decrypts a stream, so that films play at once and seek
//	page.js    shows the file
//
// All but curves.js are written for Floe, and have no dependencies. curves.js has two curves of @noble/curves, made by:
//
//	npm install --save-exact @noble/curves@2.0.1 @noble/hashes@2.0.1 esbuild@0.28.2
//	echo 'export { bls12_381 } from "@noble/curves/bls12-381.js"; export { ed25519 } from "@noble/curves/ed25519.js";' |
//		npx esbuild --bundle --minify --format=iife --global-name=nobleCurves --target=es2022 --legal-comments=none
//
// # Invariants
//
// A file cannot run a script on the origin of the gateway. The page shows pictures, films, sound, PDF and text, each
// with a fixed type, and everything else is downloaded.
//
// A link with a key or a policy shows only bytes that the file's key has authenticated, and its size is proven by the last
// chunk before anything is shown. A link with neither shows what the gateway sends.
//
// The secret of the browser's account stays in the storage of the gateway's origin. The browser keeps it only after a policy
// has refused the account, so that somebody can let it in.
//
// # Sources
//
//	[RFC8439] ChaCha20 and Poly1305 for IETF Protocols
//	https://age-encryption.org/v1
package share
