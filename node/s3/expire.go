package s3

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"time"

	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/bucket/tree"
)

// Each gateway applies the lifecycle rules of its account's buckets. Several may do so at once: an object is removed only if it
// is still the same, and a version is dropped by its ID.

// errReplaced says that an object was written again while it was about to expire.
var errReplaced = newError(http.StatusConflict, "OperationAborted", "The object has changed.")

// applyLifecycles deletes what has expired.
func (g *Gateway) applyLifecycles(ctx context.Context, clock *expiryClock) error {
	all, err := bucket.List(ctx, g.cfg.Session, g.cfg.Buckets)
	if err != nil {
		return err
	}
	var faults []error
	for _, listed := range all {
		if lifecycleOf(listed) == nil {
			continue
		}
		b, err := g.buckets.Open(ctx, ledger.Address{}, listed.Name())
		if err == nil {
			err = g.applyLifecycle(ctx, b, clock)
		}
		faults = append(faults, err)
	}
	return errors.Join(faults...)
}

func (g *Gateway) applyLifecycle(ctx context.Context, b *bucket.Bucket, clock *expiryClock) error {
	if err := b.Refresh(ctx); err != nil {
		return err
	}
	t, rules, periods, name := b.Tree(), lifecycleOf(b), versioningOf(b), b.Name()
	g.parts.removeAll(func(u *partUpload) bool { return u.Bucket == name && rules.endsUpload(u, clock.now) })
	var drops, removals []bucket.Upload
	for v := range t.AllLatest() {
		if ids := rules.expiredVersions(t.Versions(v.Path), periods, clock); len(ids) > 0 {
			for _, u := range dropUploads(v.Path, ids) {
				u.If = unlessRestored(ids)
				drops = append(drops, u)
			}
		}
		if v.Kind == tree.File && rules.endsObject(v, clock) {
			removals = append(removals, removalOf(v))
		}
	}
	if err := putInTurn(ctx, b, drops); err != nil && !errors.Is(err, errReplaced) {
		return err
	}
	for some := range slices.Chunk(removals, maxListed) {
		if _, err := putSmall(ctx, b, some); err != nil && !errors.Is(err, errReplaced) { // the next run takes the others
			return err
		}
	}
	return nil
}

// unlessRestored returns the condition that none of some earlier versions has become the present one again.
func unlessRestored(ids [][16]byte) func(tree.Version, bool) error {
	return func(now tree.Version, there bool) error {
		if there && slices.Contains(ids, now.ID()) {
			return errReplaced
		}
		return nil
	}
}

// removalOf returns the change that removes a file, unless it or its tags change meanwhile.
func removalOf(v tree.Version) bucket.Upload {
	return bucket.Upload{Entry: tree.Entry{Path: v.Path, Kind: tree.Removed}, If: func(now tree.Version, there bool) error {
		if there && (now.ID() != v.ID() || !slices.Equal(tagsOf(now), tagsOf(v))) {
			return errReplaced
		}
		return nil
	}}
}

func (rules lifecycleRules) endsObject(v tree.Version, clock *expiryClock) bool {
	return clock.hasPassed(v, func(written time.Time) (time.Time, bool) {
		v.Written = written
		at, rule := rules.expiryOf(keyOf(v.Entry), v)
		return at, rule != nil
	})
}

func (rules lifecycleRules) endsUpload(u *partUpload, now time.Time) bool {
	return slices.ContainsFunc(rules, func(r lifecycleRule) bool {
		return r.Uploads != nil && r.covers(u.Key, tree.Version{}) && !now.Before(daysAfter(u.Started, *r.Uploads.Days))
	})
}

// expiredVersions returns which of all versions of a path have expired, in their order: earlier ones, also those that S3 does
// not show, or a delete marker that hides nothing.
func (rules lifecycleRules) expiredVersions(all []tree.Version, periods versioning, clock *expiryClock) (ids [][16]byte) {
	key := keyOf(all[0].Entry)
	isNullGone, newer := false, 0 // earlier versions with an ID, or all of a bucket without versioning
	for i := 1; i < len(all); i++ {
		isExpired := slices.ContainsFunc(rules, func(r lifecycleRule) bool {
			e := r.Earlier
			return e != nil && (e.Newer == nil || newer >= int(*e.Newer)) && r.covers(key, all[i]) && clock.isOlder(all[i-1], *e.Days)
		})
		isNull := periods != nil && periods.statusOf(all[i]) != enabled
		if isExpired || isNull && isNullGone { // or the one that it has hidden would come back
			ids, isNullGone = append(ids, all[i].ID()), isNullGone || isNull
		}
		if !isNull && all[i].Kind != tree.Removed {
			newer++
		}
	}
	marker := all[0]
	isLoneMarker := len(all) == 1 && marker.Kind == tree.Removed && periods.statusOf(marker) != ""
	if isLoneMarker && slices.ContainsFunc(rules, func(r lifecycleRule) bool { return r.endsMarker(key, marker, clock) }) {
		return [][16]byte{marker.ID()}
	}
	return ids
}

func (r *lifecycleRule) endsMarker(key string, marker tree.Version, clock *expiryClock) bool {
	e := r.Expiration
	if e == nil || !r.covers(key, marker) {
		return false
	}
	return e.Markers != nil && *e.Markers || e.Days != nil && clock.isOlder(marker, *e.Days)
}
