package sigv4

import (
	"crypto/hmac"
	"crypto/sha1" //nolint:gosec // the old signature is defined by it, and HMAC does not need a hash without collisions
	"encoding/base64"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/floe-storage/floe/node/s3/s3error"
)

// Some clients, such as aws 1 and boto3, still write presigned URLs and forms with version 2 of the signature, unless
// their configuration names version 4. Everywhere else, version 2 is refused.

// isOldPresigned reports whether a URL has a whole signature of version 2.
func isOldPresigned(r *http.Request) bool {
	q := r.URL.Query()
	return q.Has("AWSAccessKeyId") && q.Has("Signature") && q.Has("Expires") && r.Header.Get("Authorization") == ""
}

// verifyOldPresigned is [VerifyInHost] for a presigned URL of version 2.
func verifyOldPresigned(r *http.Request, bucket string, now time.Time, secrets Lookup) (*Signed, error) {
	q := r.URL.Query()
	id, expires := q.Get("AWSAccessKeyId"), q.Get("Expires")
	seconds, err := strconv.ParseInt(expires, 10, 64)
	if err != nil {
		return nil, s3error.MalformedQuery("Invalid date (should be seconds since epoch): %.30q", expires)
	}
	secret, ok := secrets(id)
	if !ok {
		return nil, s3error.ErrInvalidAccessKey.With("AWSAccessKeyId", id)
	}
	text := oldTextToSign(r, bucket, expires)
	if want := signOld(secret, text); !hmac.Equal([]byte(want), []byte(q.Get("Signature"))) {
		return nil, explainMismatch(id, text, q.Get("Signature"))
	}
	if end := time.Unix(seconds, 0); now.After(end) {
		return nil, s3error.ErrExpiredURL.With("Expires", end.UTC().Format(time.RFC3339)).With("ServerTime", now.UTC().Format(time.RFC3339))
	}
	return &Signed{KeyID: id, Payload: Unsigned, Presigned: true}, nil
}

// signOld returns the signature of a text by version 2.
func signOld(secret, text string) string {
	mac := hmac.New(sha1.New, []byte(secret))
	_, _ = mac.Write([]byte(text)) // hashes never fail
	return base64.StdEncoding.EncodeToString(mac.Sum(nil))
}

// IsOldPolicy reports whether a form is signed with version 2. fields has the names in lower case.
func IsOldPolicy(fields map[string]string) bool {
	return fields["awsaccesskeyid"] != "" && fields["signature"] != ""
}

// verifyOldPolicy is [VerifyPolicy] for a form that is signed with version 2.
func verifyOldPolicy(fields map[string]string, secrets Lookup) (keyID string, err error) {
	id := fields["awsaccesskeyid"]
	secret, ok := secrets(id)
	if !ok {
		return "", s3error.ErrInvalidAccessKey.With("AWSAccessKeyId", id)
	}
	if want := signOld(secret, fields["policy"]); !hmac.Equal([]byte(want), []byte(fields["signature"])) {
		return "", explainMismatch(id, fields["policy"], fields["signature"])
	}
	return id, nil
}

// oldTextToSign returns what a client has signed with version 2. The path begins with the bucket even if that is in the
// host.
func oldTextToSign(r *http.Request, bucket, expires string) string {
	lines := []string{r.Method, r.Header.Get("Content-MD5"), r.Header.Get("Content-Type"), expires}
	headers := oldAmazonHeaders(r)
	resource := r.URL.EscapedPath()
	if bucket != "" {
		resource = "/" + bucket + resource
	}
	var signed []string
	for name, values := range r.URL.Query() {
		if !slices.Contains(signedByOld, name) {
			continue
		}
		if values[0] != "" {
			name += "=" + values[0]
		}
		signed = append(signed, name)
	}
	if slices.Sort(signed); len(signed) > 0 {
		resource += "?" + strings.Join(signed, "&")
	}
	return strings.Join(append(append(lines, headers...), resource), "\n")
}

// oldAmazonHeaders returns the lines for the x-amz- headers. Those in the query count too, or anybody could add some to a link.
// One that is also a header with the same value counts once.
func oldAmazonHeaders(r *http.Request) []string {
	var pairs [][2]string
	for _, fields := range []map[string][]string{r.Header, r.URL.Query()} {
		for name, values := range fields {
			if name = strings.ToLower(name); strings.HasPrefix(name, "x-amz-") {
				pairs = append(pairs, [2]string{name, canonicalValues(values)})
			}
		}
	}
	slices.SortFunc(pairs, comparePairs)
	return joinPairs(slices.Compact(pairs), ":")
}

// signedByOld lists the parameters that version 2 signs.
var signedByOld = []string{
	"acl", "cors", "delete", "lifecycle", "location", "logging", "notification", "partNumber", "policy", "requestPayment", "tagging",
	"torrent", "uploadId", "uploads", "versionId", "versioning", "versions", "website", "response-cache-control",
	"response-content-disposition", "response-content-encoding", "response-content-language", "response-content-type", "response-expires",
}
