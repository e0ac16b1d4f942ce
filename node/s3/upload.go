package s3

import (
	"cmp"
	"encoding/base64"
	"encoding/hex"
	"hash/crc32"
	"io"
	"math"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/floe-storage/floe/node/bucket/tree"
	"github.com/floe-storage/floe/node/s3/checksum"
	"github.com/floe-storage/floe/node/s3/s3error"
)

// createUpload is POST ?uploads: it begins an upload in parts.
func (q *request) createUpload() error {
	b, err := q.openBucket()
	if err != nil {
		return err
	}
	entry, err := q.newObject(b)
	if err != nil {
		return err
	}
	sum, err := q.uploadChecksum()
	if err != nil {
		return err
	}
	u := &partUpload{Bucket: q.bucket, Key: q.key, Entry: entry, Sum: sum}
	if err := q.gateway.parts.create(u); err != nil {
		return err
	}
	if sum.Algorithm != "" {
		q.w.Header().Set("X-Amz-Checksum-Algorithm", sum.Algorithm)
		q.w.Header().Set("X-Amz-Checksum-Type", sum.Kind)
	}
	writeEncryption(q.w.Header(), b)
	return q.answerXML(&createUploadResult{Bucket: q.bucket, Key: q.key, UploadID: u.ID})
}

// uploadChecksum reads which checksum an object in parts shall have.
func (q *request) uploadChecksum() (objectSum, error) {
	name, kind := q.Header.Get("X-Amz-Checksum-Algorithm"), strings.ToUpper(q.Header.Get("X-Amz-Checksum-Type"))
	a, ok := checksum.Parse(name)
	switch {
	case name != "" && !ok:
		return objectSum{}, s3error.ErrUnknownChecksum
	case kind != "" && kind != checksum.FullObject && kind != checksum.Composite:
		return objectSum{}, s3error.InvalidRequest("Value for x-amz-checksum-type header is invalid.")
	case kind != "" && name == "":
		return objectSum{}, s3error.ErrTypeWithoutAlgorithm
	case name == "":
		return objectSum{}, nil
	}
	usual := checksum.Composite
	if a == checksum.CRC64NVME {
		usual = checksum.FullObject
	}
	kind = cmp.Or(kind, usual)
	if kind == checksum.FullObject && !a.IsCRC() || kind == checksum.Composite && a == checksum.CRC64NVME {
		return objectSum{}, s3error.InvalidRequest("The %s checksum type cannot be used with the %s checksum algorithm.", kind, strings.ToLower(string(a)))
	}
	return objectSum{Algorithm: string(a), Kind: kind}, nil
}

func parsePartNumber(text string) (int, error) {
	n, err := strconv.Atoi(text)
	if err != nil || n < 1 || n > maxParts {
		return 0, s3error.InvalidArgument("partNumber", text, "Part number must be an integer between 1 and 10000, inclusive.")
	}
	return n, nil
}

// putPart is PUT ?partNumber&uploadId: it stores a part, or a copy of a part of an object.
func (q *request) putPart() error {
	b, err := q.openBucket()
	if err != nil {
		return err
	}
	writeEncryption(q.w.Header(), b)
	number, err := parsePartNumber(q.queryParam("partNumber"))
	if err != nil {
		return err
	}
	if q.Header.Get("X-Amz-Copy-Source") != "" {
		return q.copyPart(number)
	}
	u, err := q.gateway.parts.findOpen(q.bucket, q.key, q.queryParam("uploadId"))
	if err != nil {
		return err
	}
	size, err := q.bodySize()
	if err != nil {
		return err
	}
	wanted := checksum.Algorithm(u.Sum.Algorithm)
	sent, err := q.expectedChecksum()
	if err != nil {
		return err
	}
	if wanted != "" && sent.algorithm != wanted && (sent.algorithm != "" || u.Sum.Kind == checksum.Composite) {
		return s3error.InvalidRequest("Checksum Type mismatch occurred, expected checksum Type: %s, actual checksum Type: %s",
			wanted, cmp.Or(string(sent.algorithm), "null"))
	}
	expected := sent
	expected.algorithm = cmp.Or(sent.algorithm, wanted, checksum.CRC64NVME)
	p, err := q.gateway.parts.writePart(u, number, size, func(to io.Writer) (*uploadedPart, error) {
		crc := crc32.New(crc32.MakeTable(crc32.Castagnoli))
		body, err := q.receiveBody(io.MultiWriter(to, crc), expected)
		if err != nil {
			return nil, err
		}
		return &uploadedPart{MD5: body.md5, CRC: crc.Sum32(), Sum: objectSum{string(body.checksum.algorithm), body.checksum.value, ""}}, nil
	})
	if err != nil {
		return err
	}
	q.w.Header().Set("ETag", p.etag())
	if sent.algorithm != "" || wanted != "" {
		q.w.Header().Set(checksum.Algorithm(p.Sum.Algorithm).Header(), p.Sum.Value)
	}
	q.w.WriteHeader(http.StatusOK)
	return nil
}

func (p *uploadedPart) etag() string { return `"` + hex.EncodeToString(p.MD5) + `"` }

// copyPart stores some bytes of an object as a part.
func (q *request) copyPart(number int) error {
	from, v, err := q.copySource()
	if err != nil {
		return err
	}
	u, err := q.gateway.parts.findOpen(q.bucket, q.key, q.queryParam("uploadId"))
	if err != nil {
		return err
	}
	start, size, err := parseCopyRange(q.Header.Get("X-Amz-Copy-Source-Range"), v.Size)
	if err != nil {
		return err
	}
	if size > maxObject {
		return s3error.InvalidRequest("The specified copy source is larger than the maximum allowable size for a copy source: %d", int64(maxObject))
	}
	algorithm := checksum.Algorithm(u.Sum.Algorithm)
	return q.answerSlowly(func() (any, error) {
		p, err := q.gateway.parts.writePart(u, number, size, func(to io.Writer) (*uploadedPart, error) {
			in, err := openContent(q.Context(), from, v, start, size)
			if err != nil {
				return nil, err
			}
			defer in.Close() //nolint:errcheck // read only
			crc, md5 := crc32.New(crc32.MakeTable(crc32.Castagnoli)), checksum.MD5.New()
			sum := cmp.Or(algorithm, checksum.CRC64NVME).New()
			if _, err := io.Copy(io.MultiWriter(to, crc, md5, sum), in); err != nil {
				return nil, err
			}
			return &uploadedPart{MD5: md5.Sum(nil), CRC: crc.Sum32(), Sum: objectSum{string(cmp.Or(algorithm, checksum.CRC64NVME)), checksum.Encode(sum), ""}}, nil
		})
		if err != nil {
			return nil, err
		}
		answer := &copyPartResult{ETag: p.etag(), LastModified: formatTime(p.Written)}
		if algorithm != "" {
			answer.checksumFields = objectChecksum{algorithm, p.Sum.Value, ""}.toFields()
		}
		return answer, nil
	}, nil)
}

// parseCopyRange reads which bytes of an object to copy.
func parseCopyRange(header string, all int64) (start, size int64, err error) {
	if header == "" {
		return 0, all, nil
	}
	text, ok := strings.CutPrefix(header, "bytes=")
	first, last, found := strings.Cut(text, "-")
	start, err1 := strconv.ParseInt(first, 10, 64)
	end, err2 := strconv.ParseInt(last, 10, 64)
	if !ok || !found || err1 != nil || err2 != nil || start < 0 || start > end {
		return 0, 0, s3error.InvalidArgument("x-amz-copy-source-range", header, "The x-amz-copy-source-range value must be of the form bytes=first-last "+
			"where first and last are the zero-based offsets of the first and last bytes to copy")
	}
	if end >= all {
		return 0, 0, s3error.InvalidArgument("x-amz-copy-source-range", header, "Range specified is not valid for source object of size: %d", all)
	}
	return start, end - start + 1, nil
}

// abortUpload is DELETE ?uploadId.
func (q *request) abortUpload() error {
	if _, err := q.openBucket(); err != nil {
		return err
	}
	u, err := q.gateway.parts.findOpen(q.bucket, q.key, q.queryParam("uploadId"))
	if err != nil {
		return err
	}
	if text := q.Header.Get("X-Amz-If-Match-Initiated-Time"); text != "" {
		if at, err := http.ParseTime(text); err == nil && at.Unix() != u.Started.Unix() && at.Before(time.Now()) { // S3 ignores the future
			return s3error.ErrPreconditionFailed.With("Condition", "If-Match-Initiated-Time")
		}
	}
	if err := q.gateway.parts.abort(u); err != nil {
		return err
	}
	q.w.WriteHeader(http.StatusNoContent)
	return nil
}

// listParts is GET ?uploadId.
func (q *request) listParts() error {
	if _, err := q.openBucket(); err != nil {
		return err
	}
	limit, err := q.parseLimit("max-parts", maxListed)
	if err != nil {
		return err
	}
	marker := 0
	if q.queryParam("part-number-marker") != "" {
		if marker, err = q.parseLimit("part-number-marker", math.MaxInt32); err != nil {
			return err
		}
	}
	u, err := q.gateway.parts.findOpen(q.bucket, q.key, q.queryParam("uploadId"))
	if err != nil {
		return err
	}
	answer := &partsResult{
		Bucket: q.bucket, Key: q.key, UploadID: u.ID, Initiator: q.owner(), Owner: q.owner(), StorageClass: standardClass,
		PartNumberMarker: marker, MaxParts: limit, ChecksumAlgorithm: u.Sum.Algorithm, ChecksumType: u.Sum.Kind,
	}
	for _, p := range q.gateway.parts.listParts(u) {
		if p.Number <= marker {
			continue
		}
		if len(answer.Parts) == limit {
			answer.IsTruncated = true
			break
		}
		item := listedPart{PartNumber: p.Number, LastModified: formatTime(p.Written), ETag: p.etag(), Size: p.Size}
		if u.Sum.Algorithm != "" {
			item.checksumFields = objectChecksum{checksum.Algorithm(p.Sum.Algorithm), p.Sum.Value, ""}.toFields()
		}
		answer.Parts, answer.NextPartNumberMarker = append(answer.Parts, item), p.Number
	}
	return q.answerXML(answer)
}

// uploadIDLetters are those that the ID of an upload can have.
const uploadIDLetters = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567"

// listUploads is GET ?uploads.
func (q *request) listUploads() error {
	if _, err := q.openBucket(); err != nil {
		return err
	}
	encode, err := q.keyEncoder()
	if err != nil {
		return err
	}
	limit, err := q.parseLimit("max-uploads", maxListed)
	if err != nil {
		return err
	}
	all := q.gateway.parts.listUploads(q.bucket)
	keys := make([]string, len(all))
	for i, u := range all {
		keys[i] = u.Key
	}
	marker, idMarker := q.queryParam("key-marker"), q.queryParam("upload-id-marker")
	if marker != "" && strings.Trim(idMarker, uploadIDLetters) != "" {
		return s3error.InvalidArgument("upload-id-marker", idMarker, "Invalid uploadId marker")
	}
	answer := &uploadsResult{
		Bucket: q.bucket, KeyMarker: encode(marker), UploadIDMarker: idMarker, Delimiter: encode(q.queryParam("delimiter")), Prefix: encode(q.queryParam("prefix")),
		EncodingType: q.queryParam("encoding-type"), MaxUploads: limit,
	}
	count := 0
	addItem := func(key, id string) bool { // the last item is the marker of the next page
		if count == limit {
			answer.IsTruncated = true
			return false
		}
		count++
		answer.NextKeyMarker, answer.NextUploadIDMarker = encode(key), id
		return true
	}
	found := tree.Query{Prefix: q.queryParam("prefix"), Delimiter: q.queryParam("delimiter")}.Select(keys)
	groups := slices.DeleteFunc(found.Groups, func(g string) bool { return g <= marker })
	addGroups := func(before string) { // "": all
		for len(groups) > 0 && (before == "" || groups[0] < before) && addItem(groups[0], "") {
			answer.CommonPrefixes = append(answer.CommonPrefixes, commonPrefix{encode(groups[0])})
			groups = groups[1:]
		}
	}
	passed := marker == "" || idMarker == "" // the upload of the marker
	for _, at := range found.Names {
		u := all[at]
		if u.Key < marker || u.Key == marker && (idMarker == "" || !passed) {
			passed = passed || u.ID == idMarker
			continue
		}
		if addGroups(u.Key); !addItem(u.Key, u.ID) {
			break
		}
		answer.Uploads = append(answer.Uploads, listedUpload{
			Key: encode(u.Key), UploadID: u.ID, Initiator: q.owner(), Owner: q.owner(), StorageClass: standardClass, Initiated: formatTime(u.Started),
			ChecksumAlgorithm: u.Sum.Algorithm, ChecksumType: u.Sum.Kind,
		})
	}
	addGroups("")
	if !answer.IsTruncated {
		answer.NextKeyMarker, answer.NextUploadIDMarker = "", ""
	}
	return q.answerXML(answer)
}

// decodeSum returns the bytes of a checksum in base64.
func decodeSum(text string) []byte {
	b, _ := base64.StdEncoding.DecodeString(text) // it was encoded here
	return b
}
