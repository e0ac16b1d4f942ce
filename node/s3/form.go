package s3

import (
	"encoding/hex"
	"encoding/xml"
	"errors"
	"io"
	"mime"
	"mime/multipart"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/bucket/tree"
	"github.com/floe-storage/floe/node/s3/checksum"
	"github.com/floe-storage/floe/node/s3/postpolicy"
	"github.com/floe-storage/floe/node/s3/s3error"
	"github.com/floe-storage/floe/node/s3/sigv4"
)

const (
	maxFields = 100
	maxField  = 20 << 10 // bytes of all fields together
)

// uploadForm is a form with a file, as a web page sends it.
type uploadForm struct {
	fields map[string]string // with names in lower case
	file   *multipart.Part
}

// readForm reads the fields of a form up to its file. What follows the file does not count.
func (q *request) readForm() (*uploadForm, error) {
	kind, params, err := mime.ParseMediaType(q.Header.Get("Content-Type"))
	if err != nil || kind != "multipart/form-data" {
		return nil, s3error.ErrPreconditionFailed.With("Condition", "Bucket POST must be of the enclosure-type multipart/form-data")
	}
	malformed := &s3error.Error{
		Code: "MalformedPOSTRequest", Message: "The body of your POST request is not well-formed multipart/form-data.", Status: http.StatusBadRequest,
	}
	if params["boundary"] == "" {
		return nil, malformed
	}
	f := &uploadForm{fields: map[string]string{}}
	parts := multipart.NewReader(&patientReader{q.Body, http.NewResponseController(q.w)}, params["boundary"])
	left := int64(maxField)
	for range maxFields {
		part, err := parts.NextPart()
		if errors.Is(err, io.EOF) {
			return nil, s3error.InvalidArgument("file", "", "POST requires exactly one file upload per request.")
		}
		if err != nil {
			return nil, malformed
		}
		name := strings.ToLower(part.FormName())
		if name == "file" {
			f.file = part
			f.fields["key"] = strings.ReplaceAll(f.fields["key"], "${filename}", part.FileName())
			return f, nil
		}
		value, err := io.ReadAll(io.LimitReader(part, left+1))
		if err != nil {
			return nil, malformed
		}
		if left -= int64(len(value)); left < 0 {
			return nil, s3error.ErrMessageTooLong
		}
		f.fields[name] = string(value)
	}
	return nil, malformed
}

// checkFormPolicy checks the signature of the form's policy, and returns the policy.
func (q *request) checkFormPolicy(f *uploadForm) (*postpolicy.Policy, error) {
	for _, name := range []string{"policy", "x-amz-algorithm", "x-amz-credential", "x-amz-date", "x-amz-signature"} {
		if _, ok := f.fields[name]; !ok && !sigv4.IsOldPolicy(f.fields) {
			if f.fields["x-amz-signature"]+f.fields["policy"]+f.fields["x-amz-credential"] == "" {
				return nil, s3error.ErrAccessDenied
			}
			return nil, s3error.InvalidArgument(name, "", "Bucket POST must contain a field named '%s'.  If it is specified, please check the order of the fields.", name)
		}
	}
	id, err := sigv4.VerifyPolicy(f.fields, time.Now(), q.gateway.cfg.Keys.lookupSecret)
	if err != nil {
		return nil, err
	}
	if q.access, err = ParseAccess(id); err != nil || q.access.ReadOnly || !q.access.allows(q.bucket) {
		return nil, s3error.ErrAccessDenied
	}
	return postpolicy.Parse(f.fields["policy"])
}

// postForm is POST of a bucket: a web page uploads an object by a form that the owner of an access key has signed.
func (q *request) postForm() error {
	f, err := q.readForm()
	if err != nil {
		return err
	}
	if f.fields["key"] == "" {
		return s3error.InvalidArgument("key", "", "Bucket POST must contain a field named 'key'.  If it is specified, please check the order of the fields.")
	}
	q.key = f.fields["key"]
	if _, err := pathOf(q.key); err != nil {
		return err
	}
	policy, err := q.checkFormPolicy(f)
	if err != nil {
		return err
	}
	b, err := q.openBucket()
	if err != nil {
		return err
	}
	f.fields["bucket"] = q.bucket
	if err := policy.Check(f.fields, time.Now()); err != nil {
		return err
	}
	return q.storeForm(b, f, policy)
}

// describeForm returns the entry of a form's file. The fields become the headers of the request.
func (q *request) describeForm(b *bucket.Bucket, f *uploadForm) (tree.Entry, error) {
	q.Request = q.Clone(q.Context())
	q.Header = http.Header{}
	for name, value := range f.fields {
		if name == "acl" {
			name = "x-amz-acl"
		}
		if !hasName(signatureParams, name) {
			q.Header.Set(name, value)
		}
	}
	if err := (&route{method: http.MethodPost, headers: objectHeaders}).checkHeaders(q.Header); err != nil {
		return tree.Entry{}, err
	}
	entry, err := q.newObject(b)
	if err != nil || f.fields["tagging"] == "" {
		return entry, err
	}
	tags, err := parseTagging([]byte(f.fields["tagging"]))
	if err == nil {
		err = setTags(b, &entry, tags)
	}
	return entry, err
}

// storeForm stores the file of a form.
func (q *request) storeForm(b *bucket.Bucket, f *uploadForm, policy *postpolicy.Policy) error {
	entry, err := q.describeForm(b, f)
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
	file, err := q.gateway.cfg.Spill.New()
	if err != nil {
		return err
	}
	defer file.Close() //nolint:errcheck // it has no name and is of no more use
	body, err := copySummed(file, io.LimitReader(f.file, min(policy.Max, maxObject)+1), expected.algorithm)
	if err != nil {
		return err
	}
	rest := int64(0)
	if body.size > policy.Max { // the error names the whole size, unless the file is very large
		rest, _ = io.CopyN(io.Discard, f.file, lingerSize) // it is refused anyway
	}
	if err := policy.CheckSize(body.size + rest); err != nil {
		return err
	}
	if expected.value != "" && expected.value != body.checksum.value {
		return s3error.BadDigest(string(expected.algorithm))
	}
	body.fillEntry(&entry)
	stored, err := q.storeObject(b, bucket.Upload{
		Entry: entry, Hashed: true, Fixed: true, Open: func() (io.ReadCloser, error) { return io.NopCloser(file.Reader()), nil },
	})
	if err != nil {
		return err
	}
	q.writeStored(b, stored)
	return q.answerForm(f, `"`+hex.EncodeToString(body.md5)+`"`)
}

// answerForm answers as the form wants it.
func (q *request) answerForm(f *uploadForm, tag string) error {
	location := strings.TrimSuffix(q.objectURL(), "/") + "/" + sigv4.Encode(q.key, "/")
	h := q.w.Header()
	h.Set("ETag", tag)
	h.Set("Location", location)
	if to, err := url.Parse(f.fields["success_action_redirect"]); err == nil && (to.Scheme == "https" || to.Scheme == "http") {
		query := to.Query()
		query.Set("bucket", q.bucket)
		query.Set("key", q.key)
		query.Set("etag", tag)
		to.RawQuery = query.Encode()
		h.Set("Location", to.String())
		q.w.WriteHeader(http.StatusSeeOther)
		return nil
	}
	switch f.fields["success_action_status"] {
	case "200":
		q.w.WriteHeader(http.StatusOK)
	case "201":
		text, err := xml.Marshal(&postResponse{Location: location, Bucket: q.bucket, Key: q.key, ETag: tag})
		if err != nil {
			return err
		}
		q.writeXML(http.StatusCreated, text)
	default:
		q.w.WriteHeader(http.StatusNoContent)
	}
	return nil
}
