package s3

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/bucket/tree"
	"github.com/floe-storage/floe/node/s3/s3error"
)

// getObject is GET and HEAD of an object.
func (q *request) getObject() error {
	if number := q.queryParam("partNumber"); number != "" {
		if _, err := parsePartNumber(number); err != nil {
			return err
		}
	}
	b, v, err := q.findObject()
	if err != nil {
		return err
	}
	h := q.w.Header()
	writeMetadata(h, v)
	if err := firstError(q.overrideHeaders(h), checkConditions(q.Header, "", v)); err != nil {
		return err
	}
	span, err := q.selectBytes(v)
	if err != nil {
		h.Set("Content-Range", fmt.Sprintf("bytes */%d", v.Size))
		return err
	}
	writeEncryption(h, b)
	writeTagCount(h, v)
	if !q.hasQueries("versionId") {
		writeExpiry(h, b, q.key, v)
	}
	if strings.EqualFold(q.Header.Get("X-Amz-Checksum-Mode"), "ENABLED") {
		span.checksumIn(v).writeHeaders(h)
	}
	h.Set("Content-Length", strconv.FormatInt(span.size, 10))
	status := http.StatusOK
	if span.partial {
		status = http.StatusPartialContent
		h.Set("Content-Range", fmt.Sprintf("bytes %d-%d/%d", span.start, span.start+span.size-1, v.Size))
	}
	if span.parts > 0 {
		h.Set("X-Amz-Mp-Parts-Count", strconv.Itoa(span.parts))
	}
	if q.Method == http.MethodHead || span.size == 0 {
		q.w.WriteHeader(status)
		return nil
	}
	content, err := b.Content(q.Context(), v)
	if err != nil {
		return err
	}
	q.w.WriteHeader(status)
	q.begun = true
	if _, err := content.WriteTo(q.Context(), q.w, span.start, span.size); err != nil {
		q.gateway.log.InfoContext(q.Context(), "download broken off", "request", q.id, "err", err)
		panic(http.ErrAbortHandler) //nolint:forbidigo // so the client sees that bytes are missing
	}
	return nil
}

// overrideHeaders replaces headers of the answer by those in the query, such as response-content-type.
func (q *request) overrideHeaders(h http.Header) error {
	for _, name := range []string{"Content-Type", "Content-Language", "Expires", "Cache-Control", "Content-Disposition", "Content-Encoding"} {
		value := q.queryParam("response-" + strings.ToLower(name))
		if value == "" {
			continue
		}
		if q.signed == nil {
			return s3error.InvalidRequest("Request specific response headers cannot be used for anonymous GET requests.")
		}
		h.Set(name, value)
	}
	return nil
}

// byteSpan is the bytes of an object that a client wants.
type byteSpan struct {
	start, size int64
	partial     bool // the client has asked for some of them
	parts       int  // of the object, if the client has asked for one
	part        int  // its number; 0: none
}

// checksumIn returns the checksum of these bytes of an object. It has no value if that is not known.
func (s byteSpan) checksumIn(v tree.Version) objectChecksum {
	switch {
	case s.parts > 0:
		return partSumsOf(v.Entry, s.parts)[s.part-1]
	case !s.partial || s.part > 0:
		return checksumOf(v.Entry)
	}
	return objectChecksum{}
}

// selectBytes reads which bytes of an object a request asks for.
func (q *request) selectBytes(v tree.Version) (byteSpan, error) {
	header, number := q.Header.Get("Range"), q.queryParam("partNumber")
	if !isRangeCurrent(q.Header, v) {
		header = ""
	}
	if number == "" {
		return parseRange(header, v.Size)
	}
	if header != "" {
		return byteSpan{}, s3error.ErrRangeAndPart
	}
	n, err := parsePartNumber(number)
	if err != nil {
		return byteSpan{}, err
	}
	sizes := parseSizes(propertyOf(v.Entry, propertyParts), v.Size)
	if len(sizes) == 0 && n == 1 {
		return byteSpan{size: v.Size, partial: v.Size > 0, part: n}, nil
	}
	if n > len(sizes) {
		return byteSpan{}, s3error.ErrInvalidPartNumber.With("PartNumberRequested", number).With("ActualPartCount", strconv.Itoa(max(len(sizes), 1)))
	}
	s := byteSpan{size: sizes[n-1], partial: true, parts: len(sizes), part: n}
	for _, size := range sizes[:n-1] {
		s.start += size
	}
	return s, nil
}

// parseRange reads a Range header. Like S3, it ignores a header that it does not understand.
func parseRange(header string, size int64) (byteSpan, error) {
	whole := byteSpan{size: size}
	text, ok := strings.CutPrefix(header, "bytes=")
	first, last, found := strings.Cut(text, "-")
	if !ok || !found || strings.ContainsFunc(first+last, func(r rune) bool { return r < '0' || r > '9' }) || first+last == "" {
		return whole, nil
	}
	end := size - 1
	if last != "" {
		n, err := strconv.ParseInt(last, 10, 64)
		if err != nil {
			return whole, nil //nolint:nilerr // see above
		}
		end = n
	}
	unsatisfiable := s3error.ErrInvalidRange.With("RangeRequested", header).With("ActualObjectSize", strconv.FormatInt(size, 10))
	if first == "" { // the last bytes
		if end == 0 {
			return whole, unsatisfiable
		}
		if size == 0 {
			return whole, nil
		}
		end = min(end, size)
		return byteSpan{start: size - end, size: end, partial: true}, nil
	}
	start, err := strconv.ParseInt(first, 10, 64)
	if err != nil || last != "" && start > end {
		return whole, nil //nolint:nilerr // see above
	}
	if start >= size {
		return whole, unsatisfiable
	}
	return byteSpan{start: start, size: min(end, size-1) - start + 1, partial: true}, nil
}

// openContent returns a reader for some bytes of an object. The caller must close it.
func openContent(ctx context.Context, b *bucket.Bucket, v tree.Version, start, size int64) (io.ReadCloser, error) {
	content, err := b.Content(ctx, v)
	if err != nil {
		return nil, err
	}
	in, out := io.Pipe()
	go func() { // ends when everything is read or the reader is closed
		_, err := content.WriteTo(ctx, out, start, size)
		_ = out.CloseWithError(err) // never fails
	}()
	return in, nil
}

// getAttributes is GET ?attributes of an object.
func (q *request) getAttributes() error {
	if _, err := q.openBucket(); err != nil {
		return err
	}
	var wanted []string
	for _, value := range q.Header.Values("X-Amz-Object-Attributes") {
		for name := range strings.SplitSeq(value, ",") {
			if name = strings.TrimSpace(name); name != "" {
				wanted = append(wanted, name)
			}
		}
	}
	if len(wanted) == 0 {
		return s3error.ErrNoAttributes
	}
	for _, name := range wanted {
		if !slices.Contains([]string{"ETag", "Checksum", "ObjectParts", "StorageClass", "ObjectSize"}, name) {
			return s3error.InvalidArgument("x-amz-object-attributes", name, "Invalid attribute name specified.")
		}
	}
	_, v, err := q.findObject()
	if err != nil {
		return err
	}
	answer := &objectAttributes{}
	if slices.Contains(wanted, "ETag") {
		answer.ETag = strings.Trim(tagOf(v.Entry), `"`)
	}
	if c := checksumOf(v.Entry); slices.Contains(wanted, "Checksum") && c.value != "" {
		fields := c.toFields()
		answer.Checksum = &fields
	}
	if slices.Contains(wanted, "StorageClass") {
		answer.StorageClass = standardClass
	}
	if slices.Contains(wanted, "ObjectSize") {
		answer.ObjectSize = &v.Size
	}
	if sizes := parseSizes(propertyOf(v.Entry, propertyParts), v.Size); slices.Contains(wanted, "ObjectParts") && len(sizes) > 0 {
		answer.ObjectParts = q.listSizes(sizes, partSumsOf(v.Entry, len(sizes)))
	}
	q.w.Header().Set("Last-Modified", formatModified(v))
	return q.answerXML(answer)
}

// listSizes returns a page of the parts of an object.
func (q *request) listSizes(sizes []int64, sums []objectChecksum) *attributeParts {
	marker, _ := strconv.Atoi(q.Header.Get("X-Amz-Part-Number-Marker"))
	most, err := strconv.Atoi(q.Header.Get("X-Amz-Max-Parts"))
	if err != nil || most < 0 || most > maxListed {
		most = maxListed
	}
	p := &attributeParts{PartsCount: len(sizes), PartNumberMarker: marker, MaxParts: most}
	for i := min(max(marker, 0), len(sizes)); i < len(sizes); i++ {
		if len(p.Parts) == most {
			p.IsTruncated = true
			break
		}
		sums[i].kind = ""
		p.Parts = append(p.Parts, attributePart{PartNumber: i + 1, Size: sizes[i], checksumFields: sums[i].toFields()})
		p.NextPartNumberMarker = i + 1
	}
	return p
}
