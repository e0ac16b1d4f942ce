package s3

import (
	"crypto/rand"
	"encoding/xml"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/bucket/tree"
	"github.com/floe-storage/floe/node/s3/s3error"
)

const (
	lifecycleSetting  = "lifecycle"
	maxLifecycleRules = 1000
	maxRuleID         = 255
	oneDay            = 24 * time.Hour
)

// lifecycleConfiguration says when objects, earlier versions and unfinished uploads are deleted. See expire.go.
type lifecycleConfiguration struct {
	XMLName xml.Name `xml:"LifecycleConfiguration"`
	namespaced
	Rules  []lifecycleRule `xml:"Rule"`
	Others otherElements   `xml:",any"`
	Sent   []byte          `xml:",innerxml"` // until it is prepared
}

type lifecycleRule struct {
	ID         string
	Prefix     *string // of the first form of rules
	Filter     *ruleFilter
	Status     string
	Expiration *objectExpiry
	Earlier    *versionExpiry `xml:"NoncurrentVersionExpiration"`
	Uploads    *uploadExpiry  `xml:"AbortIncompleteMultipartUpload"`
	Others     otherElements  `xml:",any"`
}

type ruleFilter struct {
	Prefix  *string
	Tags    []objectTag `xml:"Tag"`
	Greater *int64      `xml:"ObjectSizeGreaterThan"`
	Less    *int64      `xml:"ObjectSizeLessThan"`
	And     *ruleFilter
	Others  otherElements `xml:",any"`
}

type objectExpiry struct {
	Date    *string
	Days    *int32
	Markers *bool         `xml:"ExpiredObjectDeleteMarker"`
	Others  otherElements `xml:",any"`
}

type versionExpiry struct {
	Days   *int32        `xml:"NoncurrentDays"`
	Newer  *int32        `xml:"NewerNoncurrentVersions"` // so many stay, however old they are
	Others otherElements `xml:",any"`
}

type uploadExpiry struct {
	Days   *int32        `xml:"DaysAfterInitiation"`
	Others otherElements `xml:",any"`
}

func (c *lifecycleConfiguration) prepare(b *bucket.Bucket) error {
	if err := firstError(c.check(), checkRuleShape(c.Sent)); err != nil {
		return err
	}
	c.Sent = nil
	for i := range c.Rules {
		if r := &c.Rules[i]; r.ID == "" {
			r.ID = rand.Text()
		}
	}
	if slices.ContainsFunc(c.Rules, func(r lifecycleRule) bool { return r.Earlier != nil }) {
		return b.CheckAmendable()
	}
	return nil
}

// check returns an error unless the rules are understood as a whole: half of a filter would delete too much.
func (c *lifecycleConfiguration) check() error {
	if len(c.Rules) == 0 || len(c.Rules) > maxLifecycleRules {
		return s3error.ErrMalformedXML
	}
	ids := map[string]bool{}
	for i := range c.Rules {
		r := &c.Rules[i]
		if len(r.ID) > maxRuleID || ids[r.ID] {
			return s3error.InvalidArgument("ID", r.ID, "The ID of a rule must be unique, and have at most %d characters.", maxRuleID)
		}
		ids[r.ID] = r.ID != ""
		if err := r.check(); err != nil {
			return err
		}
	}
	return refuseOthers(c.Others)
}

func (r *lifecycleRule) check() error {
	if r.Status != enabled && r.Status != "Disabled" || r.Prefix != nil && r.Filter != nil {
		return s3error.ErrMalformedXML
	}
	err := refuseOthers(r.Others)
	for f := r.Filter; f != nil; f = f.And {
		err = firstError(err, refuseOthers(f.Others), checkObjectTags(f.Tags))
		isAboutObjects := len(f.Tags) > 0 || f.Greater != nil || f.Less != nil
		if isAboutObjects && r.Uploads != nil {
			err = firstError(err, s3error.InvalidRequest("AbortIncompleteMultipartUpload cannot be specified with Tags or Object Size."))
		}
	}
	if r.Expiration == nil && r.Earlier == nil && r.Uploads == nil {
		return firstError(err, s3error.InvalidRequest("At least one action needs to be specified in a rule"))
	}
	if r.Expiration != nil {
		err = firstError(err, r.Expiration.check())
	}
	if e := r.Earlier; e != nil {
		err = firstError(err, refuseOthers(e.Others), checkPositive("NoncurrentDays", e.Days))
		if e.Newer != nil {
			err = firstError(err, checkPositive("NewerNoncurrentVersions", e.Newer))
		}
	}
	if e := r.Uploads; e != nil {
		err = firstError(err, refuseOthers(e.Others), checkPositive("DaysAfterInitiation", e.Days))
	}
	return err
}

func (e *objectExpiry) check() error {
	if err := refuseOthers(e.Others); err != nil {
		return err
	}
	switch {
	case e.Date != nil && e.Days != nil, e.Date == nil && e.Days == nil && e.Markers == nil:
		return s3error.ErrMalformedXML
	case e.Days != nil:
		return checkPositive("Days", e.Days)
	case e.Date != nil:
		if at, err := time.Parse(time.RFC3339, *e.Date); err != nil || at.IsZero() || !at.Equal(at.Truncate(oneDay)) {
			return s3error.InvalidArgument("Date", *e.Date, "'Date' must be at midnight GMT")
		}
	}
	return nil
}

func checkPositive(name string, n *int32) error {
	if n == nil {
		return s3error.ErrMalformedXML
	}
	if *n < 1 {
		return s3error.InvalidArgument(name, "", "'%s' must be a positive integer", name)
	}
	return nil
}

// lifecycleRules are the enabled rules of a bucket.
type lifecycleRules []lifecycleRule

// lifecycleOf returns no rules if a later program has stored some that this one does not understand.
func lifecycleOf(b *bucket.Bucket) lifecycleRules {
	var c lifecycleConfiguration
	if !readSetting(b, lifecycleSetting, &c) || c.check() != nil {
		return nil
	}
	return slices.DeleteFunc(c.Rules, func(r lifecycleRule) bool { return r.Status != enabled })
}

// covers reports whether the rule is about a version with a key.
func (r *lifecycleRule) covers(key string, v tree.Version) bool {
	for f := (&ruleFilter{Prefix: r.Prefix, And: r.Filter}); f != nil; f = f.And {
		lacksTag := slices.ContainsFunc(f.Tags, func(t objectTag) bool { return !slices.Contains(tagsOf(v), t) })
		hasOtherSize := f.Greater != nil && v.Size <= *f.Greater || f.Less != nil && v.Size >= *f.Less
		if lacksTag || hasOtherSize || f.Prefix != nil && !strings.HasPrefix(key, *f.Prefix) {
			return false
		}
	}
	return true
}

// daysAfter returns the midnight after so many days have passed, as S3 counts them.
func daysAfter(start time.Time, days int32) time.Time {
	return start.UTC().Truncate(oneDay).AddDate(0, 0, int(days)+1)
}

// expiryOf returns when the present version of a key expires, and by which rule; nil: never.
func (rules lifecycleRules) expiryOf(key string, v tree.Version) (first time.Time, by *lifecycleRule) {
	for i := range rules {
		r := &rules[i]
		e := r.Expiration
		if e == nil || e.Days == nil && e.Date == nil || !r.covers(key, v) {
			continue
		}
		var at time.Time
		if e.Days != nil {
			at = daysAfter(v.Written, *e.Days)
		} else {
			at, _ = time.Parse(time.RFC3339, *e.Date) // it was checked
		}
		if by == nil || at.Before(first) {
			first, by = at, r
		}
	}
	return first, by
}

// writeExpiry says when the present version of a key expires, if a rule covers it.
func writeExpiry(h http.Header, b *bucket.Bucket, key string, v tree.Version) {
	if at, rule := lifecycleOf(b).expiryOf(key, v); rule != nil {
		writeExpiration(h, at, rule.ID)
	}
}

func writeExpiration(h http.Header, at time.Time, rule string) {
	h.Set("X-Amz-Expiration", `expiry-date="`+at.UTC().Format(http.TimeFormat)+`", rule-id="`+url.PathEscape(rule)+`"`)
}
