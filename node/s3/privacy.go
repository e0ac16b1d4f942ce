package s3

import (
	"encoding/xml"
	"net/http"
	"strings"

	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/s3/s3error"
)

// A bucket is private and encrypted, or public and not encrypted, from the day it is made. Clients may ask for an ACL or for
// encryption if that is what the bucket has anyway.

const (
	publicRead       = "public-read"
	encryptionHeader = "X-Amz-Server-Side-Encryption"
	managedKeys      = "AES256" // what S3 calls encryption with keys that the server has
)

var errNotEncrypted = s3error.InvalidRequest("Everybody can read a public bucket, so it is not encrypted.")

// checkOptions returns an error if the headers of a new object or bucket ask for functions that are not there. Ignoring them
// would mislead the client.
func checkOptions(h http.Header, isPublic bool) error {
	if acl := h.Get("X-Amz-Acl"); acl != "" && !isOwnerACL(acl) && (acl != publicRead || !isPublic) {
		return s3error.ErrNoACLs
	}
	for name := range h {
		switch name = strings.ToLower(name); {
		case strings.HasPrefix(name, "x-amz-grant-"):
			return s3error.ErrNoACLs
		case strings.HasPrefix(name, "x-amz-object-lock-"):
			return s3error.ErrNoLock
		}
	}
	if kind := h.Get(encryptionHeader); kind != "" {
		return checkEncryption(kind, isPublic)
	}
	return nil
}

// isOwnerACL reports whether an ACL grants nothing to others. As in S3, it does not hide an object of a public bucket.
func isOwnerACL(acl string) bool { return acl == "private" || acl == "bucket-owner-full-control" }

func checkEncryption(kind string, isPublic bool) error {
	if kind != managedKeys {
		return s3error.ErrHeaderNotImplemented.With("Header", strings.ToLower(encryptionHeader))
	}
	if isPublic {
		return errNotEncrypted
	}
	return nil
}

// writeEncryption says that the objects of a bucket are encrypted, if they are.
func writeEncryption(h http.Header, b *bucket.Bucket) {
	if !b.Public() {
		h.Set(encryptionHeader, managedKeys)
	}
}

type encryptionConfiguration struct {
	XMLName xml.Name `xml:"ServerSideEncryptionConfiguration"`
	namespaced
	Rules []struct {
		Default struct {
			SSEAlgorithm string
			Others       otherElements `xml:",any"`
		} `xml:"ApplyServerSideEncryptionByDefault"`
		BucketKeyEnabled *bool
		Others           otherElements `xml:",any"`
	} `xml:"Rule"`
}

func (c *encryptionConfiguration) prepare(b *bucket.Bucket) error {
	if len(c.Rules) != 1 {
		return s3error.ErrMalformedXML
	}
	rule := c.Rules[0]
	return firstError(refuseOthers(rule.Others, rule.Default.Others), checkEncryption(rule.Default.SSEAlgorithm, b.Public()))
}

// openACLTarget returns the bucket of a request about an ACL, once it has seen that the object is there.
func (q *request) openACLTarget() (*bucket.Bucket, error) {
	if q.key == "" {
		return q.openBucket()
	}
	b, _, err := q.findObject()
	return b, err
}

// getACL is GET ?acl: the owner may do everything, and everybody may read a public bucket.
func (q *request) getACL() error {
	b, err := q.openACLTarget()
	if err != nil {
		return err
	}
	const grantee = `<Grant><Grantee xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:type=`
	id := q.owner().ID // letters and digits
	names := "<ID>" + id + "</ID><DisplayName>" + id + "</DisplayName>"
	grants := grantee + `"CanonicalUser">` + names + "</Grantee><Permission>FULL_CONTROL</Permission></Grant>"
	if b.Public() {
		grants = grantee + `"Group"><URI>http://acs.amazonaws.com/groups/global/AllUsers</URI></Grantee><Permission>READ</Permission></Grant>` + grants
	}
	q.writeXML(http.StatusOK, []byte("<AccessControlPolicy "+namespace+"><Owner>"+names+"</Owner><AccessControlList>"+grants+
		"</AccessControlList></AccessControlPolicy>"))
	return nil
}

// putACL is PUT ?acl. Only what holds anyway is accepted.
func (q *request) putACL() error {
	if err := q.checkDocument(); err != nil {
		return err
	}
	b, err := q.openACLTarget()
	if err != nil {
		return err
	}
	if err := checkOptions(q.Header, b.Public()); err != nil {
		return err
	}
	if acl := q.Header.Get("X-Amz-Acl"); acl == "" || isOwnerACL(acl) == b.Public() {
		return s3error.ErrNoACLs
	}
	q.w.WriteHeader(http.StatusOK)
	return nil
}
