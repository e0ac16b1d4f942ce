package s3

import (
	"slices"
	"strings"

	"github.com/floe-storage/floe/node/s3/s3error"
)

const (
	// signatureParams are the parameters of a link that are no settings, in lower case.
	signatureParams = "x-amz-algorithm x-amz-credential x-amz-date x-amz-expires x-amz-signedheaders x-amz-signature x-amz-content-sha256 " +
		"x-amz-sdk-checksum-algorithm"
	// emptyCRC32 is in every link for uploads that the JavaScript SDK signs by default, whatever is sent later.
	emptyCRC32 = "AAAAAA=="
)

// addQuerySettings gives the request a header for each x-amz- parameter, where SDKs put the settings of a signed link. Both
// versions of the signature cover these parameters.
func (q *request) addQuerySettings() error {
	for name, values := range q.query {
		name = strings.ToLower(name)
		isPlaceholder := name == "x-amz-checksum-crc32" && values[0] == emptyCRC32
		if !strings.HasPrefix(name, amazonPrefix) || hasName(signatureParams, name) || isPlaceholder {
			continue
		}
		if !isToken(name) || !isHeaderText(strings.Join(values, "")) {
			return s3error.InvalidArgument(name, "", "A parameter has characters that no header can have.")
		}
		if sent := q.Header.Values(name); sent != nil && !slices.Equal(sent, values) {
			return s3error.InvalidArgument(name, values[0], "The query and the headers have different values for %s.", name)
		}
		if q.Request == q.received {
			q.Request = q.Clone(q.Context())
		}
		q.Header.Del(name)
		for _, value := range values {
			q.Header.Add(name, value)
		}
	}
	return nil
}

// isToken reports whether a text can be the name of a header.
func isToken(text string) bool {
	return text != "" && !strings.ContainsFunc(text, func(r rune) bool { return r <= ' ' || r > '~' || strings.ContainsRune(`"(),/:;<=>?@[\]{}`, r) })
}
