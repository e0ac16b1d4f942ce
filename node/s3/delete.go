package s3

import (
	"net/http"

	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/bucket/tree"
	"github.com/floe-storage/floe/node/s3/s3error"
)

// deleteObject is DELETE of an object. It succeeds if there is none.
func (q *request) deleteObject() error {
	b, err := q.openBucket()
	if err != nil {
		return err
	}
	path, err := pathOf(q.key)
	if err != nil {
		return err
	}
	removal := bucket.Upload{Entry: tree.Entry{Path: path, Kind: tree.Removed}}
	if removal.If, err = deleteCondition(deletedObject{
		ETag: q.Header.Get("If-Match"), LastModifiedTime: q.Header.Get("X-Amz-If-Match-Last-Modified-Time"), Size: q.Header.Get("X-Amz-If-Match-Size"),
	}); err != nil {
		return err
	}
	if _, err := q.storeUpload(b, removal); err != nil {
		return err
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
	answer := &deleteResult{}
	paths := map[string]bool{}
	var removals []bucket.Upload
	for _, o := range wanted.Objects {
		path, err := pathOf(o.Key)
		var condition func(tree.Version, bool) error
		if err == nil {
			condition, err = deleteCondition(o)
		}
		if err == nil && condition != nil {
			err = condition(b.Tree().Lookup(path))
		}
		if err != nil {
			e := toS3Error(err)
			answer.Errors = append(answer.Errors, deleteError{Key: o.Key, Code: e.Code, Message: e.Message})
			continue
		}
		path = b.StoredPath(path)
		if !paths[path] {
			removals = append(removals, bucket.Upload{Entry: tree.Entry{Path: path, Kind: tree.Removed}, If: condition})
		}
		paths[path] = true
		if !wanted.Quiet {
			answer.Deleted = append(answer.Deleted, deletedKey{o.Key})
		}
	}
	return q.answerSlowly(func() (any, error) {
		_, err := putSmall(q.Context(), b, removals)
		return answer, err
	}, nil)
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
	if o.VersionID != "" && o.VersionID != nullVersion {
		return nil, s3error.ErrNoSuchVersion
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
		case o.ETag != "" && !hasTag(o.ETag, tagOf(now.Entry)):
			return s3error.ErrPreconditionFailed.With("Condition", "If-Match")
		case !at.IsZero() && now.Written.Unix() != at.Unix():
			return s3error.ErrPreconditionFailed.With("Condition", "If-Match-Last-Mod-Time")
		case size >= 0 && now.Size != size:
			return s3error.ErrPreconditionFailed.With("Condition", "If-Match-Size")
		}
		return nil
	}, nil
}
