package s3

import (
	"net/http"
	"strings"

	"github.com/floe-storage/floe/node/s3/s3error"
)

const (
	amazonPrefix = "x-amz-"

	// commonHeaders may come with any operation. Either all operations heed them, or they describe a new object, and some
	// clients send them with every request.
	commonHeaders = "x-amz-date x-amz-content-sha256 x-amz-security-token x-amz-user-agent x-amz-api-version x-amz-te x-amz-sdk- " +
		"x-amz-decoded-content-length x-amz-trailer x-amz-checksum- x-amz-expected-bucket-owner x-amz-request-payer " +
		"x-amz-meta- x-amz-acl x-amz-storage-class x-amz-server-side-encryption x-amz-metadata-directive x-amz-tagging-directive " +
		"x-amz-bypass-governance-retention"
	// writeModifiers are the headers of HTTP that change what a write means.
	writeModifiers = "if-match if-none-match if-unmodified-since content-range"
	// linkParams are the parameters of a link with a signature of version 2, in lower case.
	linkParams = "awsaccesskeyid signature expires content-type content-md5"
)

// hasName reports whether a list has a name. The list has spaces between its names, and one that ends with a hyphen stands
// for all that begin so.
func hasName(list, name string) bool {
	for known := range strings.FieldsSeq(list) {
		if name == known || strings.HasSuffix(known, "-") && strings.HasPrefix(name, known) {
			return true
		}
	}
	return false
}

// checkUnderstood returns an error if a request has a parameter or a header that could change what it means, and that its
// operation does not know. It may belong to an operation that S3 has got since.
func (q *request) checkUnderstood(r *route) error {
	if q.queryErr != nil && r.writes() {
		return s3error.ErrBadRequest // a parameter was left out
	}
	for name := range q.query {
		if !r.understandsParam(name, q.queryParam(name)) {
			return s3error.NotImplemented("This gateway does not know the parameter %.100q in such a request.", name)
		}
	}
	return r.checkHeaders(q.Header)
}

func (r *route) understandsParam(name, value string) bool {
	lower := strings.ToLower(name)
	isForAll := strings.HasPrefix(lower, "x-") || hasName(linkParams, lower) // x-amz- counts as a header; other x- are for logs
	if isForAll || hasName(r.queries, name) || hasName(r.params, name) {
		return true
	}
	// Pages add parameters such as v=2 or 1700000000 to get past caches. A word without a value selects an operation.
	isWord := lower != "" && 'a' <= lower[0] && lower[0] <= 'z'
	return !r.writes() && (value != "" || !isWord)
}

func (r *route) checkHeaders(h http.Header) error {
	for name := range h {
		name = strings.ToLower(name)
		matters := strings.HasPrefix(name, amazonPrefix) || r.writes() && hasName(writeModifiers, name)
		if matters && !hasName(commonHeaders, name) && !hasName(r.headers, name) {
			return s3error.ErrHeaderNotImplemented.With("Header", name)
		}
	}
	return nil
}
