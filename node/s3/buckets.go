package s3

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/xml"
	"errors"
	"net"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/client"
	"github.com/floe-storage/floe/node/s3/s3error"
)

const maxBuckets = 10_000 // in one answer

// listBuckets is GET of the service.
func (q *request) listBuckets() error {
	limit, err := strconv.Atoi(q.queryParam("max-buckets"))
	if q.queryParam("max-buckets") == "" {
		limit, err = maxBuckets, nil
	}
	if err != nil || limit < 1 || limit > maxBuckets {
		return s3error.InvalidArgument("max-buckets", q.queryParam("max-buckets"), "Argument max-buckets must be an integer between 1 and 10000.")
	}
	after, err := base64.URLEncoding.DecodeString(q.queryParam("continuation-token"))
	if err != nil {
		return s3error.InvalidArgument("continuation-token", q.queryParam("continuation-token"), "The continuation token provided is incorrect")
	}
	all, err := bucket.List(q.Context(), q.gateway.cfg.Session, q.gateway.cfg.Buckets)
	if err != nil {
		return err
	}
	net, err := q.gateway.cfg.Session.Network(q.Context())
	if err != nil {
		return err
	}
	answer := &bucketsResult{Owner: q.owner(), Prefix: q.queryParam("prefix")}
	last := string(after)
	for _, b := range all { // in order
		name := b.Name()
		if name <= last || !strings.HasPrefix(name, answer.Prefix) || !q.access.allows(name) {
			continue
		}
		if len(answer.Buckets) == limit {
			answer.ContinuationToken = base64.URLEncoding.EncodeToString([]byte(last))
			break
		}
		last = name
		answer.Buckets = append(answer.Buckets, listedBucket{name, formatTime(epochStart(net, b.Pool().Start))})
	}
	return q.answerXML(answer)
}

// epochStart returns about when an epoch begins or began.
func epochStart(net *client.Network, epoch committee.Epoch) time.Time {
	ahead := int64(epoch) - int64(net.System.Epoch)
	const most = 1 << 20 // epochs: later than any date that matters
	ahead = min(max(ahead, -most), most)
	return time.UnixMilli(int64(net.System.EpochStart) + ahead*int64(net.Params.EpochDuration))
}

// paidUntil returns when the paid time of a bucket ends, or false if that is not known.
func (g *Gateway) paidUntil(ctx context.Context, b *bucket.Bucket) (time.Time, bool) {
	net, err := g.cfg.Session.Network(ctx)
	if err != nil {
		return time.Time{}, false
	}
	return epochStart(net, b.Pool().End), true
}

// headBucket is HEAD of a bucket.
func (q *request) headBucket() error {
	if _, err := q.openBucket(); err != nil {
		return err
	}
	q.w.Header().Set("X-Amz-Bucket-Region", defaultRegion)
	q.w.WriteHeader(http.StatusOK)
	return nil
}

// defaultRegion is the region that the gateway names. Clients may use any other.
const defaultRegion = "us-east-1"

// getLocation is GET ?location of a bucket. An empty answer stands for the default region.
func (q *request) getLocation() error {
	if _, err := q.openBucket(); err != nil {
		return err
	}
	return q.answerXML(&struct {
		XMLName xml.Name `xml:"http://s3.amazonaws.com/doc/2006-03-01/ LocationConstraint"`
	}{})
}

// isBucketName reports whether a bucket of S3 may have a name. An address would be mistaken for one of the gateway.
func isBucketName(name string) bool { return bucket.CheckName(name) == nil && net.ParseIP(name) == nil }

// createBucket is PUT of a bucket.
func (q *request) createBucket() error {
	if !isBucketName(q.bucket) {
		return s3error.ErrInvalidBucketName.With("BucketName", q.bucket)
	}
	isPublic := q.Header.Get("X-Amz-Acl") == publicRead
	if err := checkOptions(q.Header, isPublic); err != nil {
		return err
	}
	if strings.EqualFold(q.Header.Get("X-Amz-Bucket-Object-Lock-Enabled"), "true") {
		return s3error.ErrHeaderNotImplemented.With("Header", "x-amz-bucket-object-lock-enabled")
	}
	tags, err := q.readNewBucket()
	if err != nil {
		return err
	}
	g := q.gateway
	network, err := g.cfg.Session.Network(q.Context())
	if err != nil {
		return err
	}
	opt := bucket.UsualOptions(network)
	opt.Epochs, opt.Retention = cmp.Or(g.cfg.Epochs, opt.Epochs), g.cfg.Retention
	opt.Public = isPublic
	if !g.cfg.Renew {
		opt.Monthly = 0
	}
	b, err := bucket.Create(q.Context(), g.cfg.Session, q.bucket, opt, g.cfg.Buckets)
	if errors.Is(err, bucket.ErrExists) {
		return s3error.ErrBucketOwned.With("BucketName", q.bucket)
	}
	if err == nil && len(tags.Set.Tags) > 0 {
		err = q.storeSetting(b, taggingSetting, tags)
		g.buckets.Forget(ledger.Address{}, q.bucket)
	}
	if err != nil {
		return err
	}
	q.w.Header().Set("Location", "/"+q.bucket)
	q.w.Header().Set("X-Amz-Bucket-Arn", "arn:aws:s3:::"+q.bucket)
	q.w.WriteHeader(http.StatusOK)
	return nil
}

// readNewBucket returns the tags in the request for a new bucket. The region in it does not matter.
func (q *request) readNewBucket() (*tagging, error) {
	var wanted createBucketRequest
	if q.ContentLength != 0 {
		if err := q.readXML(&wanted); err != nil {
			return nil, err
		}
	}
	tags := &tagging{}
	tags.Set.Tags = wanted.Tags
	return tags, firstError(refuseOthers(wanted.Others), tags.prepare(nil))
}

// deleteBucket is DELETE of a bucket. Earlier versions that S3 does not show go with it.
func (q *request) deleteBucket() error {
	b, err := q.openBucket()
	if err != nil {
		return err
	}
	if err := b.Refresh(q.Context()); err != nil {
		return err
	}
	if hasVersions(b) {
		return newError(http.StatusConflict, "BucketNotEmpty", "The bucket you tried to delete is not empty. You must delete all versions in the bucket.").
			With("BucketName", q.bucket)
	}
	err = b.DestroyEmpty(q.Context())
	if errors.Is(err, bucket.ErrNotEmpty) {
		return s3error.ErrBucketNotEmpty.With("BucketName", q.bucket)
	}
	if err != nil {
		return err
	}
	q.gateway.buckets.Forget(ledger.Address{}, q.bucket)
	q.gateway.parts.removeBucket(q.bucket)
	q.w.WriteHeader(http.StatusNoContent)
	return nil
}
