// Package s3 serves buckets to programs that speak S3.
//
// # Words
//
//   - object: a file in a bucket, as S3 calls it.
//   - key: the name of an object. Most keys are paths of the bucket, see key.go.
//   - access key: the ID and the secret by which a client signs its requests, see access.go.
//   - part: a piece of an upload in several requests, see parts.go.
//
// # How it works
//
//	request → route → signature → understood? → body on disk, with its checksums → bucket.Put
//	sigv4/        checks signatures
//	awschunked/   unwraps bodies that are sent in chunks
//	checksum/     the checksums of S3
//	s3error/      the errors that S3's clients understand
//
// The gateway has no index. S3's metadata are properties of the files, so another gateway of the same account serves
// the same objects with the same entity tags. The settings of a bucket are in its anchor, see settings.go, and versions are
// the bucket's own, see versions.go. Only unfinished uploads are on the gateway's disk.
//
// # Invariants
//
// An answer of success means that the network has certified the change. Small objects that arrive together share a
// blob, see batch.go. A condition such as If-None-Match holds across gateways from version 8 of the ledger's rules on, and
// before that at one gateway. If two gateways write the same key at once without one, the later certificate wins.
//
// What is not understood is not carried out: operations.go lists the parameters and headers of each operation, and a request
// with another one that could change its meaning gets NotImplemented.
//
// # Concurrency
//
// A Gateway is safe for concurrent use.
package s3
