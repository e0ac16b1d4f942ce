package s3

import (
	"encoding/xml"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/bucket/tree"
	"github.com/floe-storage/floe/node/s3/s3error"
)

// The tags of a new object are properties of its file. Tags that are changed later are a note about its version, and replace
// those properties.

const (
	taggingSetting = "tagging"
	tagPrefix      = propertyPrefix + "tag:"

	maxObjectTags = 10
	maxBucketTags = 50
	maxTagKey     = 128 // characters
	maxTagValue   = 256
)

type objectTag struct{ Key, Value string }

// tagging is the tags of an object or a bucket.
type tagging struct {
	XMLName xml.Name `xml:"Tagging"`
	namespaced
	Set struct {
		Tags   []objectTag   `xml:"Tag"`
		Others otherElements `xml:",any"`
	} `xml:"TagSet"`
	Others otherElements `xml:",any"`
}

func (t *tagging) prepare(*bucket.Bucket) error {
	if len(t.Set.Tags) > maxBucketTags {
		return newError(http.StatusBadRequest, "BadRequest", "Bucket tag count cannot be greater than %d", maxBucketTags)
	}
	return firstError(refuseOthers(t.Others, t.Set.Others), checkTags(t.Set.Tags))
}

func checkTags(tags []objectTag) error {
	for i, t := range tags {
		switch {
		case t.Key == "" || !isTagText(t.Key, maxTagKey):
			return newError(http.StatusBadRequest, "InvalidTag", "The TagKey you have provided is invalid").With("TagKey", t.Key)
		case !isTagText(t.Value, maxTagValue):
			return newError(http.StatusBadRequest, "InvalidTag", "The TagValue you have provided is invalid").With("TagKey", t.Key).With("TagValue", t.Value)
		case slices.ContainsFunc(tags[:i], func(o objectTag) bool { return o.Key == t.Key }):
			return newError(http.StatusBadRequest, "InvalidTag", "Cannot provide multiple Tags with the same key")
		}
	}
	return nil
}

func isTagText(text string, most int) bool {
	isForeign := func(r rune) bool {
		return !unicode.In(r, unicode.Letter, unicode.Number, unicode.Z) && !strings.ContainsRune("_.:/=+-@", r)
	}
	return utf8.RuneCountInString(text) <= most && !strings.ContainsFunc(text, isForeign)
}

// parseTagging reads the tags of an object from a document.
func parseTagging(text []byte) ([]objectTag, error) {
	var t tagging
	if xml.Unmarshal(text, &t) != nil {
		return nil, s3error.ErrMalformedXML
	}
	return t.Set.Tags, firstError(refuseOthers(t.Others, t.Set.Others), checkObjectTags(t.Set.Tags))
}

func checkObjectTags(tags []objectTag) error {
	if len(tags) > maxObjectTags {
		return newError(http.StatusBadRequest, "BadRequest", "Object tags cannot be greater than %d", maxObjectTags)
	}
	return checkTags(tags)
}

// parseTagHeader reads x-amz-tagging.
func parseTagHeader(header string) (tags []objectTag, err error) {
	for pair := range strings.FieldsFuncSeq(header, func(r rune) bool { return r == '&' }) {
		key, value, _ := strings.Cut(pair, "=")
		key, keyErr := url.QueryUnescape(key)
		value, valueErr := url.QueryUnescape(value)
		if key == "" || keyErr != nil || valueErr != nil || slices.ContainsFunc(tags, func(o objectTag) bool { return o.Key == key }) {
			return nil, s3error.InvalidArgument("x-amz-tagging", header,
				"The header 'x-amz-tagging' shall be encoded as UTF-8 then URLEncoded URL query parameters without tag name duplicates.")
		}
		tags = append(tags, objectTag{key, value})
		if len(tags) > maxObjectTags {
			break
		}
	}
	return tags, checkObjectTags(tags)
}

// tagsOf returns the tags of an object, in the order of their keys.
func tagsOf(v tree.Version) (tags []objectTag) {
	properties := v.Properties
	if v.Note != nil {
		properties = v.Note.Properties
	}
	for _, p := range properties {
		if key, ok := strings.CutPrefix(p.Key, tagPrefix); ok {
			tags = append(tags, objectTag{key, p.Value})
		}
	}
	return tags
}

// setTags replaces the tags of an entry for a bucket.
func setTags(b *bucket.Bucket, x *tree.Entry, tags []objectTag) error {
	x.Properties = slices.DeleteFunc(slices.Clone(x.Properties), func(p tree.Property) bool { return strings.HasPrefix(p.Key, tagPrefix) })
	if len(tags) == 0 {
		return nil
	}
	for _, t := range tags {
		x.Properties = append(x.Properties, tree.Property{Key: tagPrefix + t.Key, Value: t.Value})
	}
	sortProperties(x.Properties)
	return firstError(b.CheckAmendable(), checkRoom(x))
}

// setHeaderTags gives an entry the tags in the request's header.
func (q *request) setHeaderTags(b *bucket.Bucket, x *tree.Entry) error {
	tags, err := parseTagHeader(q.Header.Get("X-Amz-Tagging"))
	if err != nil {
		return err
	}
	return setTags(b, x, tags)
}

func writeTagCount(h http.Header, v tree.Version) {
	if n := len(tagsOf(v)); n > 0 {
		h.Set("X-Amz-Tagging-Count", strconv.Itoa(n))
	}
}

// getObjectTags is GET ?tagging of an object.
func (q *request) getObjectTags() error {
	_, v, err := q.findObject()
	if err != nil {
		return err
	}
	answer := &tagging{}
	answer.Set.Tags = tagsOf(v)
	return q.answerXML(answer)
}

// putObjectTags is PUT ?tagging of an object.
func (q *request) putObjectTags() error {
	if q.isChunked() {
		return s3error.ErrHashUsage
	}
	expected, err := q.expectedChecksum()
	if err != nil {
		return err
	}
	body, err := q.readSmallBody(expected)
	if err != nil {
		return err
	}
	tags, err := parseTagging(body)
	if err != nil {
		return err
	}
	return q.replaceTags(tags, http.StatusOK)
}

// deleteObjectTags is DELETE ?tagging of an object.
func (q *request) deleteObjectTags() error { return q.replaceTags(nil, http.StatusNoContent) }

func (q *request) replaceTags(tags []objectTag, status int) error {
	b, v, err := q.findObject()
	if err != nil {
		return err
	}
	note := tree.Entry{Path: v.Path, Kind: tree.Note, Amends: [][16]byte{v.ID()}}
	if err := setTags(b, &note, tags); err != nil {
		return err
	}
	if len(tags) > 0 || b.CheckAmendable() == nil { // else the object cannot have tags
		if _, err := q.storeChange(b, bucket.Upload{Entry: note}); err != nil {
			return err
		}
	}
	q.w.WriteHeader(status)
	return nil
}
