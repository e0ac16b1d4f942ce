package s3

import (
	"bytes"
	"crypto/md5" //nolint:gosec // entity tags of S3 are MD5
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"hash"
	"io"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/floe-storage/floe/node/bucket/tree"
	"github.com/floe-storage/floe/node/s3/awschunked"
	"github.com/floe-storage/floe/node/s3/checksum"
	"github.com/floe-storage/floe/node/s3/s3error"
	"github.com/floe-storage/floe/node/s3/sigv4"
)

// maxObject is the size of the largest body of a request, in bytes, as in S3. Larger objects come in parts.
const maxObject = 5 << 30

// receivedBody is what was learned of a body while it was received.
type receivedBody struct {
	size     int64
	md5      []byte
	sha256   [32]byte
	checksum objectChecksum
}

// bodySize returns the size of the content that a request sends.
func (q *request) bodySize() (int64, error) {
	size := q.ContentLength
	if q.isChunked() {
		n, err := strconv.ParseInt(q.Header.Get("X-Amz-Decoded-Content-Length"), 10, 64)
		if err != nil || n < 0 {
			return 0, s3error.ErrMissingLength
		}
		size = n
	}
	switch {
	case size < 0:
		return 0, s3error.ErrMissingLength
	case size > maxObject:
		return 0, s3error.ErrEntityTooLarge.With("ProposedSize", strconv.FormatInt(size, 10)).With("MaxSizeAllowed", strconv.FormatInt(maxObject, 10))
	}
	return size, nil
}

func (q *request) isChunked() bool { return strings.HasPrefix(q.payloadHash(), "STREAMING-") }

// payloadHash returns how the body is signed.
func (q *request) payloadHash() string {
	if q.signed == nil {
		return sigv4.Unsigned
	}
	return q.signed.Payload
}

// receiveBody writes the content of the request's body to a writer. It returns an error unless the body has its
// announced size, signature and checksums. If expected has an algorithm and no value, the value follows the body or
// is only computed.
func (q *request) receiveBody(to io.Writer, expected objectChecksum) (*receivedBody, error) {
	size, err := q.bodySize()
	if err != nil {
		return nil, err
	}
	wantMD5, err := q.expectedMD5()
	if err != nil {
		return nil, err
	}
	in := io.Reader(&patientReader{q.Body, http.NewResponseController(q.w)})
	var chunks *awschunked.Reader
	if q.isChunked() {
		if chunks, err = q.openChunks(in, size, expected); err != nil {
			return nil, err
		}
		in = chunks
	}
	b, err := copySummed(to, in, expected.algorithm)
	if err != nil {
		return nil, err
	}
	if b.size != size {
		return nil, s3error.ErrIncompleteBody
	}
	if chunks != nil && chunks.Trailer() != "" {
		if expected.value = chunks.Trailer(); !expected.algorithm.IsValid(expected.value) {
			return nil, s3error.InvalidRequest("Value for %s trailing header is invalid.", expected.algorithm.Header())
		}
	}
	return b, q.compareSums(b, expected, wantMD5)
}

// copySummed copies a body and computes its hashes, and a checksum unless its algorithm is "".
func copySummed(to io.Writer, from io.Reader, algorithm checksum.Algorithm) (*receivedBody, error) {
	sums := []hash.Hash{md5.New(), sha256.New()} //nolint:gosec // see above
	if algorithm != "" {
		sums = append(sums, algorithm.New())
	}
	n, err := io.CopyBuffer(io.MultiWriter(to, parallelHashes(sums)), from, make([]byte, copyBuffer))
	if err != nil {
		return nil, err
	}
	b := &receivedBody{size: n, md5: sums[0].Sum(nil), sha256: [32]byte(sums[1].Sum(nil))}
	if algorithm != "" {
		b.checksum = objectChecksum{algorithm, checksum.Encode(sums[2]), checksum.FullObject}
	}
	return b, nil
}

// parallelHashes writes the same bytes to several hashes at once. They take longer than the disk.
type parallelHashes []hash.Hash

// Write implements [io.Writer].
func (p parallelHashes) Write(b []byte) (int, error) {
	const few = 16 << 10 // bytes for which a goroutine costs more than it saves
	var hashing sync.WaitGroup
	for _, h := range p[1:] {
		if len(b) < few {
			_, _ = h.Write(b) // hashes never fail
			continue
		}
		hashing.Go(func() { _, _ = h.Write(b) }) // as above
	}
	_, _ = p[0].Write(b) // as above
	hashing.Wait()
	return len(b), nil
}

// fillEntry completes the entry of an object that has this content.
func (b *receivedBody) fillEntry(x *tree.Entry) {
	x.Size, x.Hash = b.size, b.sha256
	setProperty(x, propertyTag, hex.EncodeToString(b.md5))
	setProperty(x, propertyChecksum, b.checksum.format())
}

const copyBuffer = 256 << 10

// compareSums returns an error if a body is not what the client says.
func (q *request) compareSums(b *receivedBody, expected objectChecksum, wantMD5 []byte) error {
	if want, err := hex.DecodeString(q.payloadHash()); err == nil && !bytes.Equal(want, b.sha256[:]) {
		return s3error.ErrHashMismatch.With("ClientComputedContentSHA256", q.payloadHash()).With("S3ComputedContentSHA256", hex.EncodeToString(b.sha256[:]))
	}
	if wantMD5 != nil && !bytes.Equal(wantMD5, b.md5) {
		return s3error.ErrMD5Mismatch.With("CalculatedDigest", base64.StdEncoding.EncodeToString(b.md5)).With("ExpectedDigest", hex.EncodeToString(wantMD5))
	}
	if expected.value != "" && expected.value != b.checksum.value {
		return s3error.BadDigest(string(expected.algorithm))
	}
	return nil
}

// openChunks returns a reader for the content of a body in chunks.
func (q *request) openChunks(in io.Reader, size int64, expected objectChecksum) (*awschunked.Reader, error) {
	opt := awschunked.Options{Size: size}
	switch mode := q.payloadHash(); mode {
	case "STREAMING-AWS4-HMAC-SHA256-PAYLOAD-TRAILER":
		opt.SignedTrailer = true
		opt.Chain = q.signed.NewChain()
	case "STREAMING-AWS4-HMAC-SHA256-PAYLOAD":
		opt.Chain = q.signed.NewChain()
	case "STREAMING-UNSIGNED-PAYLOAD-TRAILER":
	default:
		return nil, s3error.NotImplemented("The chunk encoding algorithm %s is not supported.", mode)
	}
	if q.Header.Get("X-Amz-Trailer") != "" {
		opt.Trailer = expected.algorithm.Header()
	}
	return awschunked.NewReader(in, opt), nil
}

// expectedChecksum reads which checksum the client sends, and its value unless that follows the body.
func (q *request) expectedChecksum() (objectChecksum, error) {
	found, err := q.findChecksum()
	if err == nil && found.value != "" && !found.algorithm.IsValid(found.value) {
		err = s3error.InvalidRequest("Value for %s header is invalid.", found.algorithm.Header())
	}
	if err == nil {
		err = q.checkAnnounced(found)
	}
	return found, err
}

// findChecksum reads the headers with checksums. At most one is possible.
func (q *request) findChecksum() (objectChecksum, error) {
	var found objectChecksum
	count, empty := 0, false
	for name, values := range q.Header {
		short, ok := strings.CutPrefix(strings.ToLower(name), checksum.HeaderPrefix)
		if !ok || short == "type" || short == "mode" || short == "algorithm" {
			continue
		}
		a, ok := checksum.Parse(short)
		if !ok {
			return found, s3error.ErrChecksumHeader
		}
		count++
		empty = empty || values[0] == ""
		found = objectChecksum{algorithm: a, value: values[0]}
	}
	if trailer := q.Header.Get("X-Amz-Trailer"); trailer != "" {
		short, ok := strings.CutPrefix(strings.ToLower(strings.TrimSpace(trailer)), checksum.HeaderPrefix)
		a, known := checksum.Parse(short)
		if !ok || !known {
			return found, s3error.ErrUnknownTrailer
		}
		count++
		found = objectChecksum{algorithm: a}
	}
	if count > 1 {
		return found, s3error.ErrSeveralChecksums
	}
	if empty {
		return found, s3error.InvalidRequest("Value for %s header is invalid.", found.algorithm.Header())
	}
	return found, nil
}

// checkAnnounced compares the checksum that a request has with the one that it announces.
func (q *request) checkAnnounced(found objectChecksum) error {
	name := q.Header.Get("X-Amz-Sdk-Checksum-Algorithm")
	if name == "" {
		return nil
	}
	a, ok := checksum.Parse(name)
	switch {
	case !ok:
		return s3error.InvalidRequest("Value for x-amz-sdk-checksum-algorithm header is invalid.")
	case found.algorithm == "":
		return s3error.ErrMissingChecksum
	case a != found.algorithm:
		return s3error.InvalidRequest("Value for x-amz-sdk-checksum-algorithm header is invalid.")
	}
	return nil
}

// expectedMD5 reads Content-MD5. It returns nil if there is none.
func (q *request) expectedMD5() ([]byte, error) {
	values := q.Header.Values("Content-MD5")
	if len(values) == 0 {
		return nil, nil
	}
	sum, err := base64.StdEncoding.DecodeString(values[0])
	if err != nil || len(sum) != md5.Size {
		return nil, s3error.ErrInvalidDigest.With("Content-MD5", values[0])
	}
	return sum, nil
}

// readSmallBody returns the body of a request that is a document.
func (q *request) readSmallBody(expected objectChecksum) ([]byte, error) {
	if q.ContentLength > maxXML {
		return nil, s3error.ErrMessageTooLong
	}
	var b bytes.Buffer
	if _, err := q.receiveBody(&b, expected); err != nil {
		return nil, err
	}
	return b.Bytes(), nil
}

// patientReader reads from a client that may be slow but must not stop.
type patientReader struct {
	body    io.Reader
	control *http.ResponseController
}

// Read implements [io.Reader].
func (p *patientReader) Read(b []byte) (int, error) {
	_ = p.control.SetReadDeadline(time.Now().Add(stall)) // only connections in tests have none
	defer func() {
		_ = p.control.SetReadDeadline(time.Time{}) // or the server ends the request then, even a download
	}()
	return p.body.Read(b)
}
