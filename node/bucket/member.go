package bucket

import (
	"bytes"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/committee/ledgerrpc"
	"github.com/floe-storage/floe/node/bucket/tree"
	"github.com/floe-storage/floe/node/client"
	"github.com/floe-storage/floe/shard"
	"github.com/floe-storage/floe/shard/manifest"
	"github.com/floe-storage/floe/shard/quilt"
)

// blobRole is the role of a blob in the pool of a bucket.
type blobRole uint8

const (
	roleNone       blobRole = iota // the blob has no role that this program knows
	roleAnchor                     // see bucketDescription
	roleChanges                    // a quilt with small files and a patch of changes
	roleFile                       // a large file, with its changes in attributes
	roleCheckpoint                 // see checkpoint.go
	roleLink                       // the copy of a small file to which links lead
	roles
)

const (
	roleKey        = "floe"
	changesPatch   = ".floe/changes"
	entryKeyPrefix = "floe-"         // followed by two digits: a piece of the changes of a large file, in base64
	contentsKey    = "floe.contents" // how many contents a quilt has; a quilt of format 1 does not say
	linkKey        = "floe.link"     // which content a copy has: see linkTag
)

var roleNames = [roles]string{roleAnchor: "bucket", roleChanges: "changes", roleFile: "file", roleCheckpoint: "checkpoint", roleLink: "link"}

func (r blobRole) attribute() ledger.Attribute {
	return ledger.Attribute{Key: roleKey, Value: roleNames[r]}
}

// poolBlob is a blob in the pool of a bucket.
type poolBlob struct {
	blob    shard.BlobID
	object  committee.ObjectID
	height  uint64 // of the block that certified it; 0: it is not certified
	number  uint64 // in the log of the pool
	encoded uint64 // bytes of storage that it takes
	role    blobRole
	// data is the stored anchor, a checkpoint or the changes. Changes from the ledger are encrypted until decodeChanges has
	// read them. nil: not fetched.
	data    []byte
	plain   bool
	changes *tree.Changes // data in decoded form; nil: not decoded yet
	cached  bool          // it is in the cache file
}

func (m *poolBlob) hasChanges() bool { return m.role == roleChanges || m.role == roleFile }

// decodeChanges decodes the changes of a blob. It decrypts them first if they are still encrypted.
func (m *poolBlob) decodeChanges(about *bucketDescription) (err error) {
	data := m.data
	if !m.plain {
		if data, err = about.decrypt(data); err != nil {
			return err
		}
	}
	changes, err := tree.ParseChanges(data)
	if err != nil {
		return err
	}
	m.data, m.plain, m.changes = data, true, changes
	return nil
}

// poolObject is a blob with what else the ledger says about it.
type poolObject struct {
	poolBlob

	epoch      committee.Epoch // in which it was certified, or else registered
	contents   int             // see contentsKey; -1: it does not say
	link       string          // see linkKey
	isManifest bool
}

// objectsAtOnce is how many objects one request reads from the ledger.
const objectsAtOnce = 256

// readPoolBlobs reads objects from the ledger. It leaves out those that are deleted.
func readPoolBlobs(ctx context.Context, l ledgerrpc.Ledger, ids []committee.ObjectID) ([]*poolObject, error) {
	var out []*poolObject
	for some := range slices.Chunk(ids, objectsAtOnce) {
		wants := ledger.BlobWants(some...)
		for _, id := range some {
			wants.Keys = append(wants.Keys, ledger.AttributesKey(id))
		}
		var found []*poolObject
		err := ledgerrpc.ViewAhead(ctx, l, wants, func(r ledger.Reader, _ uint64) error {
			found = nil
			for _, id := range some {
				blob, err := ledger.ReadBlob(r, id)
				if isNotFound(err) {
					continue
				}
				if err != nil {
					return err
				}
				attributes, err := ledger.ReadAttributes(r, id)
				if err != nil {
					return err
				}
				found = append(found, newPoolObject(blob, attributes))
			}
			return nil
		})
		if err != nil {
			return nil, fmt.Errorf("blobs of a bucket: %w", err)
		}
		out = append(out, found...)
	}
	return out, nil
}

// findObjects returns the objects that a pool has of blobs, certified or not.
func findObjects(ctx context.Context, l ledgerrpc.Ledger, pool committee.ObjectID, blobs []shard.BlobID) (map[shard.BlobID]*poolObject, error) {
	var ids []committee.ObjectID
	for some := range slices.Chunk(blobs, objectsAtOnce) {
		var wants ledger.Wants
		for _, id := range some {
			wants.Keys = append(wants.Keys, ledger.PooledKey(pool, id))
		}
		before := len(ids)
		err := ledgerrpc.ViewAhead(ctx, l, wants, func(r ledger.Reader, _ uint64) error {
			ids = ids[:before]
			for _, key := range wants.Keys {
				if object := r.Get(key); len(object) == len(pool) {
					ids = append(ids, committee.ObjectID(object))
				}
			}
			return nil
		})
		if err != nil {
			return nil, fmt.Errorf("blobs of a bucket: %w", err)
		}
	}
	objects, err := readPoolBlobs(ctx, l, ids)
	return byBlobID(objects), err
}

func byBlobID(objects []*poolObject) map[shard.BlobID]*poolObject {
	found := make(map[shard.BlobID]*poolObject, len(objects))
	for _, o := range objects {
		found[o.blob] = o
	}
	return found
}

// isCertified reports whether there is an object, and it is certified.
func (o *poolObject) isCertified() bool { return o != nil && o.height > 0 }

// newPoolObject derives the role of a blob from its attributes. Do not trust them: anybody could have written them.
func newPoolObject(blob ledger.Blob, attributes []ledger.Attribute) *poolObject {
	o := &poolObject{
		poolBlob: poolBlob{blob: blob.BlobID, object: blob.ID, height: blob.Point.Height, encoded: blob.Storage.Size},
		epoch:    max(blob.Registered, blob.Certified), contents: -1,
	}
	var pieces strings.Builder // attributes are sorted by key
	for _, a := range attributes {
		switch {
		case strings.HasPrefix(a.Key, entryKeyPrefix):
			pieces.WriteString(a.Value)
		case a.Key == roleKey:
			o.role = blobRole(max(slices.Index(roleNames[:], a.Value), 0))
		case a.Key == contentsKey:
			o.contents, _ = strconv.Atoi(a.Value)
		case a.Key == linkKey:
			o.link = a.Value
		case a.Key == manifest.AttributeKey:
			o.isManifest = a.Value == manifest.AttributeValue
		}
	}
	if o.role == roleFile {
		o.data, _ = base64.RawStdEncoding.DecodeString(pieces.String()) // what is not base64 is malformed changes
	}
	return o
}

// fetchesAtOnce is how many anchors and changes are fetched concurrently.
const fetchesAtOnce = 16

// fetchMissingData gets the missing anchors and changes of members from the storage nodes. It returns [ErrTooLarge] if the
// changes have more than most bytes in total.
func (b *Bucket) fetchMissingData(ctx context.Context, members []*poolBlob, most int64) error {
	var left atomic.Int64
	left.Store(most)
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(fetchesAtOnce)
	for _, m := range members {
		if m.data != nil || m.role != roleAnchor && m.role != roleChanges {
			continue
		}
		group.Go(func() error {
			data, err := fetchData(ctx, b.session.Client, m, &left)
			if isNonsense(err) {
				data, err = []byte{}, nil // empty data, which readers skip as malformed
			}
			if err != nil {
				return b.explainFetch(ctx, m, err)
			}
			m.data = data
			return nil
		})
	}
	return group.Wait()
}

// explainFetch returns the error for a blob that could not be fetched: errCleaned if it was deleted meanwhile.
func (b *Bucket) explainFetch(ctx context.Context, m *poolBlob, err error) error {
	if found, fault := readPoolBlobs(ctx, b.session.Chain(), []committee.ObjectID{m.object}); fault == nil && len(found) == 0 {
		return errCleaned
	}
	return contentError(fmt.Sprintf("blob %v of a bucket", m.blob), err)
}

// isNonsense reports whether a blob can never be what its attributes say, however often it is fetched.
func isNonsense(err error) bool {
	return errors.Is(err, quilt.ErrMalformed) || errors.Is(err, quilt.ErrNotFound) || errors.Is(err, client.ErrInconsistent)
}

func fetchData(ctx context.Context, c *client.Client, m *poolBlob, left *atomic.Int64) ([]byte, error) {
	if m.role == roleAnchor {
		blob, err := c.Open(ctx, m.blob)
		if err != nil || blob.Size() > maxDescription {
			return []byte{}, err
		}
		return c.Read(ctx, m.blob, client.ReadOptions{})
	}
	q, err := c.OpenQuilt(ctx, m.blob)
	if err != nil {
		return nil, err
	}
	patch, err := q.Patch(ctx, changesPatch)
	if err != nil {
		return nil, err
	}
	if patch.Size > maxSealedChanges {
		return []byte{}, nil
	}
	if left.Add(-patch.Size) < 0 {
		return nil, ErrTooLarge
	}
	var b bytes.Buffer
	_, err = patch.WriteTo(ctx, &b, 0, patch.Size)
	return b.Bytes(), err
}

// maxSealedChanges is how many bytes the changes of a blob have at most when they are encrypted.
const maxSealedChanges = tree.MaxChanges
