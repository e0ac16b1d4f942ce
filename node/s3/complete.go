package s3

import (
	"crypto/md5" //nolint:gosec // entity tags of S3 are MD5
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/bucket/tree"
	"github.com/floe-storage/floe/node/s3/checksum"
	"github.com/floe-storage/floe/node/s3/s3error"
	"github.com/floe-storage/floe/node/s3/sigv4"
)

// leastPart is the size of the smallest part except the last one, in bytes, as in S3.
const leastPart = 5 << 20

// completeUpload is POST ?uploadId: it makes an object of the parts.
func (q *request) completeUpload() error {
	b, err := q.openBucket()
	if err != nil {
		return err
	}
	store := q.gateway.parts
	u, err := store.find(q.bucket, q.key, q.queryParam("uploadId"))
	if err != nil {
		return err
	}
	final, err := q.findChecksum() // of the object, not of the body
	if err != nil {
		return err
	}
	value, count, composite := strings.Cut(final.value, "-")
	if _, err := strconv.ParseUint(count, 10, 16); composite && err != nil || value != "" && !final.algorithm.IsValid(value) {
		return s3error.InvalidRequest("Value for %s header is invalid.", final.algorithm.Header())
	}
	var wanted completeUploadRequest
	if err := q.readCheckedXML(&wanted, objectChecksum{}); err != nil {
		return err
	}
	condition, err := writeCondition(q.Header)
	if err != nil {
		return err
	}
	var stored storedObject
	return q.answerSlowly(func() (any, error) {
		u.finishing.Lock()
		defer u.finishing.Unlock()
		result := store.resultOf(u)
		if result == nil {
			var err error
			if result, err = q.finishUpload(b, u, &wanted, condition); err != nil {
				return nil, err
			}
		}
		stored = result.stored
		return &completeUploadResult{
			Location: q.objectURL(), Bucket: q.bucket, Key: q.key, ETag: result.tag, checksumFields: result.checksum.toFields(),
		}, nil
	}, func() { q.writeStored(b, stored) })
}

// objectURL returns the URL of the object.
func (q *request) objectURL() string {
	scheme := "http://"
	if q.TLS != nil {
		scheme = "https://"
	}
	return scheme + q.Host + sigv4.Encode(q.URL.Path, "/")
}

// finishUpload stores the object that the parts of an upload make.
func (q *request) finishUpload(b *bucket.Bucket, u *partUpload, wanted *completeUploadRequest, condition func(tree.Version, bool) error) (*finishedParts, error) {
	parts, err := q.chooseParts(u, wanted)
	if err != nil {
		return nil, err
	}
	if condition != nil { // rather than read all parts in vain
		if err := condition(b.Tree().Lookup(u.Entry.Path)); err != nil {
			return nil, err
		}
	}
	c := &joinedParts{dir: filepath.Join(q.gateway.parts.dir, u.ID), parts: parts}
	entry := u.Entry
	result, err := q.sumParts(c, u, &entry)
	if err != nil {
		return nil, err
	}
	result.stored, err = q.storeObject(b, bucket.Upload{Entry: entry, Hashed: true, Fixed: true, If: condition, Open: c.open})
	if err != nil {
		return nil, err
	}
	return result, q.gateway.parts.finish(u, result)
}

// chooseParts returns the parts that a client wants, in order.
func (q *request) chooseParts(u *partUpload, wanted *completeUploadRequest) ([]uploadedPart, error) {
	if len(wanted.Parts) == 0 || len(wanted.Parts) > maxParts {
		return nil, s3error.ErrMalformedXML
	}
	kind := strings.ToUpper(q.Header.Get("X-Amz-Checksum-Type"))
	if kind != "" && kind != checksum.FullObject && kind != checksum.Composite {
		return nil, s3error.InvalidRequest("Value for x-amz-checksum-type header is invalid.")
	}
	if kind != "" && u.Sum.Algorithm != "" && kind != u.Sum.Kind {
		return nil, s3error.InvalidRequest("The upload was created using the %s checksum mode. The complete request must use the same checksum mode.", u.Sum.Kind)
	}
	there := map[int]uploadedPart{}
	for _, p := range q.gateway.parts.listParts(u) {
		there[p.Number] = p
	}
	var chosen []uploadedPart
	all := int64(0)
	for i, w := range wanted.Parts {
		if w.PartNumber == nil || w.ETag == nil {
			return nil, s3error.ErrMalformedXML
		}
		if *w.PartNumber < 1 {
			return nil, s3error.InvalidArgument("PartNumber", strconv.Itoa(*w.PartNumber), "PartNumber must be >= 1")
		}
		if i > 0 && *w.PartNumber <= chosen[i-1].Number {
			return nil, s3error.ErrInvalidPartOrder
		}
		p, ok := there[*w.PartNumber]
		if !ok || !hasTag(*w.ETag, p.etag()) {
			return nil, s3error.ErrInvalidPart.With("UploadId", u.ID).With("PartNumber", strconv.Itoa(*w.PartNumber)).With("ETag", *w.ETag)
		}
		if err := checkPartSum(u, p, w); err != nil {
			return nil, err
		}
		chosen = append(chosen, p)
		all += p.Size
	}
	for _, p := range chosen[:len(chosen)-1] {
		if p.Size < leastPart {
			return nil, s3error.ErrEntityTooSmall.With("ProposedSize", strconv.FormatInt(p.Size, 10)).With("MinSizeAllowed", strconv.Itoa(leastPart))
		}
	}
	return chosen, q.checkObjectSize(all)
}

// checkPartSum compares a part's checksum with the one that the client names.
func checkPartSum(u *partUpload, p uploadedPart, w completedPart) error {
	sums := w.listChecksums()
	if len(sums) > 1 || len(sums) == 1 && !sums[0].algorithm.IsValid(sums[0].value) {
		return s3error.InvalidArgument("Checksum", "", "Invalid Base64 or multiple checksums present in request")
	}
	if len(sums) == 0 {
		if u.Sum.Kind == checksum.Composite {
			return s3error.InvalidRequest("The upload was created using a %s checksum. The complete request must include the checksum for each part. "+
				"It was missing for part %d in the request.", strings.ToLower(u.Sum.Algorithm), p.Number)
		}
		return nil
	}
	if u.Sum.Algorithm != "" && string(sums[0].algorithm) != u.Sum.Algorithm {
		return &s3error.Error{
			Code: "BadDigest", Status: http.StatusBadRequest,
			Message: fmt.Sprintf("The %s you specified for part %d did not match what we received.", strings.ToLower(string(sums[0].algorithm)), p.Number),
		}
	}
	if string(sums[0].algorithm) == p.Sum.Algorithm && sums[0].value != p.Sum.Value {
		return s3error.ErrInvalidPart.With("PartNumber", strconv.Itoa(p.Number))
	}
	return nil
}

// checkObjectSize compares the size of an object with the one that the client names.
func (q *request) checkObjectSize(size int64) error {
	text := q.Header.Get("X-Amz-Mp-Object-Size")
	if text == "" {
		return nil
	}
	want, err := strconv.ParseInt(text, 10, 64)
	switch {
	case err != nil:
		return s3error.InvalidRequest("Value for x-amz-mp-object-size header is invalid: '%s'", text)
	case want < 0:
		return s3error.InvalidRequest("Value for x-amz-mp-object-size header is less than zero: '%d'", want)
	case want != size:
		return s3error.InvalidRequest("The provided 'x-amz-mp-object-size' header value %d does not match what was computed: %d", want, size)
	}
	return nil
}

// sumParts reads all parts, checks that the disk has not damaged them, and completes the entry of the object.
func (q *request) sumParts(c *joinedParts, u *partUpload, entry *tree.Entry) (*finishedParts, error) {
	whole, tags := sha256.New(), md5.New() //nolint:gosec // see above
	algorithm, full := checksum.Algorithm(u.Sum.Algorithm), u.Sum.Kind != checksum.Composite
	if algorithm == "" {
		algorithm = checksum.CRC64NVME
	}
	sum := algorithm.New()
	hashes := parallelHashes{whole}
	if full {
		hashes = append(hashes, sum)
	}
	var sizes []int64
	entry.Size = 0
	for _, p := range c.parts {
		crc := crc32.New(crc32.MakeTable(crc32.Castagnoli))
		if err := c.copyPart(append(hashes[:len(hashes):len(hashes)], crc), p); err != nil {
			return nil, err
		}
		if crc.Sum32() != p.CRC {
			return nil, fmt.Errorf("s3: the disk has damaged part %d of upload %s", p.Number, u.ID)
		}
		_, _ = tags.Write(p.MD5) // hashes never fail
		if !full {
			_, _ = sum.Write(decodeSum(p.Sum.Value)) // as above
		}
		sizes = append(sizes, p.Size)
		entry.Size += p.Size
	}
	entry.Hash = [32]byte(whole.Sum(nil))
	tag := hex.EncodeToString(tags.Sum(nil)) + "-" + strconv.Itoa(len(c.parts))
	result := &finishedParts{checksum: objectChecksum{algorithm, checksum.Encode(sum), checksum.FullObject}}
	if !full {
		result.checksum.value += "-" + strconv.Itoa(len(c.parts))
		result.checksum.kind = checksum.Composite
	}
	if err := q.checkFinalSum(u, result.checksum); err != nil {
		return nil, err
	}
	setProperty(entry, propertyTag, tag)
	setProperty(entry, propertyParts, formatSizes(sizes))
	setProperty(entry, propertyChecksum, result.checksum.format())
	if u.Sum.Algorithm != "" { // else the parts may have different ones
		setPartSums(entry, c.parts)
	}
	result.tag = tagOf(*entry)
	return result, nil
}

// checkFinalSum compares the checksum of an object with the one that the client names. Like S3, it ignores that one if
// the upload began without an algorithm.
func (q *request) checkFinalSum(u *partUpload, sum objectChecksum) error {
	want, _, _ := strings.Cut(q.Header.Get(sum.algorithm.Header()), "-")
	if got, _, _ := strings.Cut(sum.value, "-"); u.Sum.Algorithm != "" && want != "" && want != got {
		return s3error.BadDigest(string(sum.algorithm))
	}
	return nil
}

// joinedParts is the content of an object that lies on disk in parts.
type joinedParts struct {
	dir   string
	parts []uploadedPart
}

func (c *joinedParts) copyPart(to io.Writer, p uploadedPart) error {
	f, err := os.Open(filepath.Join(c.dir, p.File))
	if err != nil {
		return err
	}
	defer f.Close() //nolint:errcheck // read only
	_, err = io.CopyBuffer(to, io.LimitReader(f, p.Size), make([]byte, copyBuffer))
	return err
}

// open returns a reader for the whole content.
func (c *joinedParts) open() (io.ReadCloser, error) { return &joinedReader{content: c}, nil }

// joinedReader reads parts one after the other. Only one file is open at a time.
type joinedReader struct {
	content *joinedParts
	next    int
	file    *os.File // nil: none
}

// Read implements [io.Reader].
func (r *joinedReader) Read(b []byte) (int, error) {
	for {
		if r.file == nil {
			if r.next == len(r.content.parts) {
				return 0, io.EOF
			}
			f, err := os.Open(filepath.Join(r.content.dir, r.content.parts[r.next].File))
			if err != nil {
				return 0, err
			}
			r.file = f
			r.next++
		}
		n, err := r.file.Read(b)
		if n > 0 || err != nil && !errors.Is(err, io.EOF) {
			return n, err
		}
		if err != nil {
			if err := r.Close(); err != nil {
				return 0, err
			}
		}
	}
}

// Close implements [io.Closer].
func (r *joinedReader) Close() error {
	if r.file == nil {
		return nil
	}
	f := r.file
	r.file = nil
	return f.Close()
}
