package s3

import (
	"context"
	"maps"
	"net/http"
	"slices"
	"time"

	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/bucket/tree"
	"github.com/floe-storage/floe/node/s3/s3error"
)

// deletion is what deleting an object, or one version of it, changes in its bucket.
type deletion struct {
	result  deletedKey
	path    string
	removal *bucket.Upload // nil: a version is deleted for good
	drops   [][16]byte     // that version and those that it hides, the latest first
}

// planDeletion returns what deleting an object does. Its condition must hold now.
func planDeletion(b *bucket.Bucket, periods versioning, o deletedObject) (*deletion, error) {
	path, err := pathOf(o.Key)
	if err != nil {
		return nil, err
	}
	condition, err := deleteCondition(o)
	if err != nil {
		return nil, err
	}
	d := &deletion{result: deletedKey{Key: o.Key, VersionID: o.VersionID}, path: b.StoredPath(path)}
	if o.VersionID != "" && (periods != nil || o.VersionID != nullVersion) {
		return d, d.planDrops(b.Tree(), periods, condition)
	}
	d.removal = &bucket.Upload{Entry: tree.Entry{Path: d.path, Kind: tree.Removed}, If: condition}
	if periods != nil {
		d.removal.After = time.Now()
	}
	return d, nil
}

// planDrops finds the version to delete. It is no error if that is gone already.
func (d *deletion) planDrops(t *tree.Tree, periods versioning, condition func(tree.Version, bool) error) error {
	id := d.result.VersionID
	if err := checkVersionID(id); err != nil {
		return err
	}
	if periods == nil {
		return s3error.ErrNoSuchVersion
	}
	v, ok := periods.find(t, d.path, id)
	if !ok {
		return nil
	}
	if condition != nil {
		if err := condition(v, v.Kind != tree.Removed); err != nil {
			return err
		}
	}
	d.result.DeleteMarker = new(v.Kind == tree.Removed)
	if v.Kind == tree.Removed {
		d.result.MarkerID = id
	}
	d.path = v.Path
	if id != nullVersion {
		d.drops = [][16]byte{v.ID()}
		return nil
	}
	for _, other := range t.Versions(v.Path) {
		if periods.statusOf(other) != enabled {
			d.drops = append(d.drops, other.ID())
		}
	}
	return nil
}

// noteMarker completes the result of a removal that is stored.
func (d *deletion) noteMarker(b *bucket.Bucket, periods versioning) {
	if d.removal != nil && periods != nil {
		d.result.DeleteMarker, d.result.MarkerID = new(true), periods.idOf(findStored(b, periods, *d.removal))
	}
}

// dropUploads returns the changes that delete versions of a path for good. The latest is first among the IDs, and last among
// the changes, so that an interruption brings no earlier one back.
func dropUploads(path string, ids [][16]byte) (uploads []bucket.Upload) {
	for some := range slices.Chunk(ids, tree.MaxAmended) {
		uploads = append(uploads, bucket.Upload{Entry: tree.Entry{Path: path, Kind: tree.Drop, Amends: some}})
	}
	slices.Reverse(uploads)
	return uploads
}

// putInTurn stores changes in their order. Neighbors are stored together unless they have the same path.
func putInTurn(ctx context.Context, b *bucket.Bucket, uploads []bucket.Upload) error {
	for len(uploads) > 0 {
		n, paths := 0, map[string]bool{}
		for ; n < min(len(uploads), maxListed) && !paths[uploads[n].Path]; n++ {
			paths[uploads[n].Path] = true
		}
		if _, err := putSmall(ctx, b, uploads[:n]); err != nil {
			return err
		}
		uploads = uploads[n:]
	}
	return nil
}

// deleteObject is DELETE of an object. It succeeds if there is none.
func (q *request) deleteObject() error {
	b, err := q.openBucket()
	if err != nil {
		return err
	}
	id, periods := q.queryParam("versionId"), versioningOf(b)
	if id == "" && q.hasQueries("versionId") {
		return checkVersionID(id)
	}
	d, err := planDeletion(b, periods, deletedObject{
		Key: q.key, VersionID: id,
		ETag: q.Header.Get("If-Match"), LastModifiedTime: q.Header.Get("X-Amz-If-Match-Last-Modified-Time"), Size: q.Header.Get("X-Amz-If-Match-Size"),
	})
	if err != nil {
		return err
	}
	uploads := dropUploads(d.path, d.drops)
	if d.removal != nil {
		uploads = append(uploads, *d.removal)
	}
	for _, u := range uploads {
		if _, err := q.storeChange(b, u); err != nil {
			return err
		}
	}
	d.noteMarker(b, periods)
	if d.result.MarkerID != "" {
		id = d.result.MarkerID
		q.w.Header().Set(markerHeader, "true")
	}
	if id != "" {
		q.w.Header().Set(versionHeader, id)
	}
	q.w.WriteHeader(http.StatusNoContent)
	return nil
}

// deleteObjects is POST ?delete: it deletes up to a thousand objects at once.
func (q *request) deleteObjects() error {
	b, err := q.openBucket()
	if err != nil {
		return err
	}
	if expected, err := q.expectedChecksum(); err != nil || expected.algorithm == "" && q.Header.Get("Content-MD5") == "" {
		return firstError(err, s3error.ErrChecksumRequired)
	}
	var wanted deleteRequest
	if err := q.readXML(&wanted); err != nil {
		return err
	}
	if len(wanted.Objects) == 0 || len(wanted.Objects) > maxListed {
		return s3error.ErrMalformedXML
	}
	if err := refuseOthers(wanted.Others); err != nil {
		return err
	}
	answer, periods := &deleteResult{}, versioningOf(b)
	var deletions []*deletion
	for _, o := range wanted.Objects {
		d, err := planDeletion(b, periods, o)
		if err == nil && d.removal != nil && d.removal.If != nil { // so that it does not keep the others from being deleted
			err = d.removal.If(b.Tree().Lookup(d.path))
		}
		if err != nil {
			e := toS3Error(err)
			answer.Errors = append(answer.Errors, deleteError{Key: o.Key, VersionID: o.VersionID, Code: e.Code, Message: e.Message})
			continue
		}
		deletions = append(deletions, d)
	}
	return q.answerSlowly(func() (any, error) {
		err := putInTurn(q.Context(), b, joinDeletions(deletions))
		for _, d := range deletions {
			if !wanted.Quiet {
				d.noteMarker(b, periods)
				answer.Deleted = append(answer.Deleted, d.result)
			}
		}
		return answer, err
	}, nil)
}

// joinDeletions returns few changes that do all deletions.
func joinDeletions(deletions []*deletion) (uploads []bucket.Upload) {
	drops, removals := map[string][][16]byte{}, map[string]bucket.Upload{}
	for _, d := range deletions {
		drops[d.path] = append(drops[d.path], d.drops...)
		if d.removal != nil {
			removals[d.path] = *d.removal
		}
	}
	for path, ids := range drops {
		uploads = append(uploads, dropUploads(path, ids)...)
	}
	return slices.AppendSeq(uploads, maps.Values(removals))
}

func firstError(errs ...error) error {
	for _, err := range errs {
		if err != nil {
			return err
		}
	}
	return nil
}

// deleteCondition returns the condition under which an object may be deleted; nil: none.
func deleteCondition(o deletedObject) (func(tree.Version, bool) error, error) {
	if err := refuseOthers(o.Others); err != nil {
		return nil, err
	}
	if o.ETag == "" && o.LastModifiedTime == "" && o.Size == "" {
		return nil, nil
	}
	size, at, err := o.parseConditions()
	if err != nil {
		return nil, err
	}
	return func(now tree.Version, there bool) error {
		switch {
		case !there:
			return nil
		case o.ETag != "" && !hasStrongTag(o.ETag, tagOf(now.Entry)):
			return s3error.ErrPreconditionFailed.With("Condition", "If-Match")
		case !at.IsZero() && now.Written.Unix() != at.Unix():
			return s3error.ErrPreconditionFailed.With("Condition", "If-Match-Last-Mod-Time")
		case size >= 0 && now.Size != size:
			return s3error.ErrPreconditionFailed.With("Condition", "If-Match-Size")
		}
		return nil
	}, nil
}
