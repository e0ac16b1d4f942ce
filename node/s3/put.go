package s3

import (
	"cmp"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/bucket/tree"
	"github.com/floe-storage/floe/node/s3/checksum"
	"github.com/floe-storage/floe/node/s3/s3error"
)

// putObject is PUT of an object.
func (q *request) putObject() error {
	b, err := q.openBucket()
	if err != nil {
		return err
	}
	if q.Header.Get("X-Amz-Copy-Source") != "" {
		return q.copyObject(b)
	}
	entry, err := q.newObject(b)
	if err != nil {
		return err
	}
	condition, err := writeCondition(q.Header)
	if err != nil {
		return err
	}
	expected, err := q.expectedChecksum()
	if err != nil {
		return err
	}
	if expected.algorithm == "" {
		expected.algorithm = checksum.CRC64NVME
	}
	if _, err := q.bodySize(); err != nil {
		return err
	}
	if condition != nil { // rather than receive a body in vain; it is checked again when the object is stored
		if err := condition(b.Tree().Lookup(entry.Path)); err != nil {
			return err
		}
	}
	f, err := q.gateway.cfg.Spill.New()
	if err != nil {
		return err
	}
	defer f.Close() //nolint:errcheck // it has no name and is of no more use
	body, err := q.receiveBody(f, expected)
	if err != nil {
		return err
	}
	body.fillEntry(&entry)
	stored, err := q.storeObject(b, bucket.Upload{
		Entry: entry, Hashed: true, Fixed: true, If: condition,
		Open: func() (io.ReadCloser, error) { return io.NopCloser(f.Reader()), nil },
	})
	if err != nil {
		return err
	}
	h := q.w.Header()
	h.Set("ETag", tagOf(entry))
	h.Set("X-Amz-Object-Size", strconv.FormatInt(entry.Size, 10))
	body.checksum.writeHeaders(h)
	q.writeStored(b, stored)
	q.w.WriteHeader(http.StatusOK)
	return nil
}

// copySource returns the bucket and the object that a request wants to copy.
func (q *request) copySource() (*bucket.Bucket, tree.Version, error) {
	header := q.Header.Get("X-Amz-Copy-Source")
	text, version, _ := strings.Cut(header, "?versionId=")
	text, err := url.PathUnescape(text)
	if err != nil {
		return nil, tree.Version{}, s3error.InvalidArgument("x-amz-copy-source", header, "Invalid copy source encoding")
	}
	name, key, _ := strings.Cut(strings.TrimPrefix(text, "/"), "/")
	if !isBucketName(name) {
		return nil, tree.Version{}, s3error.InvalidArgument("x-amz-copy-source", header, "Invalid copy source bucket name")
	}
	if _, err := pathOf(key); err != nil {
		return nil, tree.Version{}, s3error.InvalidArgument("x-amz-copy-source", header, "Invalid copy source object key")
	}
	if want := q.Header.Get("X-Amz-Source-Expected-Bucket-Owner"); want != "" && !q.isOwner(want) {
		return nil, tree.Version{}, s3error.ErrAccessDenied
	}
	b, err := q.openOther(name)
	if err != nil {
		return nil, tree.Version{}, err
	}
	v, err := lookupVersion(b, key, version)
	if before, id, ok := strings.Cut(key, "?versionId="); ok && version == "" && err != nil { // some clients encode all of it
		version = id
		v, err = lookupVersion(b, before, version)
	}
	if err != nil {
		return nil, v, err
	}
	if v.Kind == tree.Removed && version != "" {
		return nil, v, s3error.InvalidRequest("The source of a copy request may not specifically refer to a delete marker by version id.")
	}
	versioningOf(b).writeID(q.w.Header(), "X-Amz-Copy-Source-Version-Id", v)
	v, ok := contentOf(b, v)
	if !ok {
		return nil, v, s3error.ErrNoSuchKey.With("Key", key)
	}
	return b, v, checkConditions(q.Header, copyPrefix, v)
}

// copyObject is PUT with x-amz-copy-source. Within a bucket, no content is stored again.
func (q *request) copyObject(to *bucket.Bucket) error {
	if name := q.Header.Get("X-Amz-Checksum-Algorithm"); name != "" {
		if _, ok := checksum.Parse(name); !ok {
			return s3error.ErrUnknownChecksum
		}
	}
	from, v, err := q.copySource()
	if err != nil {
		return err
	}
	entry, err := q.copyEntry(from, to, v)
	if err != nil {
		return err
	}
	if q.Header.Get("X-Amz-Tagging-Directive") == "REPLACE" {
		err = q.setHeaderTags(to, &entry)
	} else {
		err = setTags(to, &entry, tagsOf(v))
	}
	if err != nil {
		return err
	}
	condition, err := writeCondition(q.Header)
	if err != nil {
		return err
	}
	if err := q.copyChecksum(from, v, &entry); err != nil {
		return err
	}
	var stored storedObject
	return q.answerSlowly(func() (any, error) {
		var err error
		stored, err = q.storeObject(to, bucket.Upload{
			Entry: entry, Hashed: true, If: condition,
			Open: func() (io.ReadCloser, error) { return openContent(q.Context(), from, v, 0, v.Size) },
		})
		return &copyObjectResult{ETag: tagOf(entry), LastModified: formatTime(stored.Written), checksumFields: checksumOf(entry).toFields()}, err
	}, func() { q.writeStored(to, stored) })
}

// copyEntry returns the entry of a copy: with the metadata of its source or of the request.
func (q *request) copyEntry(from, to *bucket.Bucket, v tree.Version) (tree.Entry, error) {
	directive := cmp.Or(q.Header.Get("X-Amz-Metadata-Directive"), "COPY")
	if directive != "COPY" && directive != "REPLACE" {
		return tree.Entry{}, s3error.InvalidArgument("x-amz-metadata-directive", directive, "Unknown metadata directive.")
	}
	if tagging := q.Header.Get("X-Amz-Tagging-Directive"); tagging != "" && tagging != "COPY" && tagging != "REPLACE" {
		return tree.Entry{}, s3error.InvalidArgument("x-amz-tagging-directive", tagging, "Unknown tagging directive.")
	}
	entry, err := q.newObject(to)
	if err != nil {
		return entry, err
	}
	if directive == "COPY" {
		source, _ := url.PathUnescape(q.Header.Get("X-Amz-Copy-Source")) // it was checked
		isNew := strings.Contains(source, "?versionId=") ||
			q.Header.Get("X-Amz-Storage-Class")+q.Header.Get("X-Amz-Checksum-Algorithm")+q.Header.Get(encryptionHeader) != ""
		if from == to && entry.Path == v.Path && !isNew {
			return entry, s3error.ErrCopyToItself
		}
		copied := v.Entry
		copied.Path = entry.Path
		if err := setKey(&copied, q.key); err != nil {
			return copied, err
		}
		copied.Content = tree.Location{}
		return copied, nil
	}
	entry.Size, entry.Hash = v.Size, v.Hash
	for _, name := range []string{propertyTag, propertyParts, propertyChecksum} {
		setProperty(&entry, name, propertyOf(v.Entry, name))
	}
	return entry, nil
}

// copyChecksum computes the checksum that a copy asks for, unless its source has it.
func (q *request) copyChecksum(from *bucket.Bucket, v tree.Version, entry *tree.Entry) error {
	name := q.Header.Get("X-Amz-Checksum-Algorithm")
	if name == "" {
		return nil
	}
	a, _ := checksum.Parse(name) // it was checked
	if old := checksumOf(v.Entry); old.algorithm == a && old.kind == checksum.FullObject {
		return nil
	}
	in, err := openContent(q.Context(), from, v, 0, v.Size)
	if err != nil {
		return err
	}
	defer in.Close() //nolint:errcheck // read only
	sum := a.New()
	if _, err := io.Copy(sum, in); err != nil {
		return err
	}
	setProperty(entry, propertyChecksum, objectChecksum{a, checksum.Encode(sum), checksum.FullObject}.format())
	return nil
}
