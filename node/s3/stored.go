package s3

import (
	"strconv"
	"time"

	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/bucket/tree"
)

// storedObject is the version that a request has written.
type storedObject struct {
	tree.Version

	cost uint64 // in FROST
}

// storeObject stores an object. That is a new version with a new date, even if the bucket has the same one.
func (q *request) storeObject(b *bucket.Bucket, upload bucket.Upload) (storedObject, error) {
	upload.After = time.Now()
	cost, err := q.storeChange(b, upload)
	if err != nil {
		return storedObject{}, err
	}
	return storedObject{findStored(b, versioningOf(b), upload), cost}, nil
}

// findStored returns the version that an upload has become. Another one may have replaced it already.
func findStored(b *bucket.Bucket, periods versioning, upload bucket.Upload) tree.Version {
	found := tree.Version{Entry: upload.Entry, Written: time.Now()}
	latest, _ := b.Tree().Latest(upload.Path)
	versions := []tree.Version{latest}
	if periods != nil && !latest.Equal(&upload.Entry) {
		versions = b.Tree().Versions(upload.Path)
	}
	for _, v := range versions {
		if v.Equal(&upload.Entry) {
			return v
		}
	}
	return found
}

// writeStored sets the headers that say which version an object is, what it costs, and until when it is kept.
func (q *request) writeStored(b *bucket.Bucket, stored storedObject) {
	h := q.w.Header()
	h.Set("X-Floe-Cost", strconv.FormatUint(stored.cost, 10))
	if end, ok := q.gateway.paidUntil(q.Context(), b); ok {
		writeExpiration(h, end, "paid")
	}
	writeExpiry(h, b, q.key, stored.Version)
	writeEncryption(h, b)
	if id := versioningOf(b).idOf(stored.Version); id != nullVersion {
		h.Set(versionHeader, id)
	}
}
