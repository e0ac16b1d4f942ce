package s3

import (
	"encoding/base64"
	"slices"
	"strconv"
	"sync"

	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/bucket/tree"
	"github.com/floe-storage/floe/node/s3/s3error"
	"github.com/floe-storage/floe/node/s3/sigv4"
)

const (
	maxListed  = 1000 // objects in one answer
	maxIndexes = 64
)

// keyIndex is the keys of a tree in order. The order of paths may be another one.
type keyIndex struct {
	tree  *tree.Tree
	keys  []string
	paths []string // for each key
}

// newKeyIndex returns the keys that have an object. With periods, it adds those that have only earlier versions or markers.
func newKeyIndex(t *tree.Tree, periods versioning) *keyIndex {
	x := &keyIndex{tree: t, keys: make([]string, 0, t.Len()), paths: make([]string, 0, t.Len())}
	versions := t.WithPrefix("")
	if periods != nil {
		versions = t.AllLatest()
	}
	for v := range versions {
		if v.Kind == tree.Removed && len(periods.shown(t, v.Path)) == 0 {
			continue
		}
		x.keys, x.paths = append(x.keys, keyOf(v.Entry)), append(x.paths, v.Path)
	}
	if slices.IsSorted(x.keys) {
		return x
	}
	order := make([]int, len(x.keys))
	for i := range order {
		order[i] = i
	}
	slices.SortFunc(order, func(a, b int) int {
		if x.keys[a] < x.keys[b] {
			return -1
		}
		return 1
	})
	keys, paths := make([]string, len(order)), make([]string, len(order))
	for i, at := range order {
		keys[i], paths[i] = x.keys[at], x.paths[at]
	}
	x.keys, x.paths = keys, paths
	return x
}

// keyIndexes keeps the index of each bucket until the bucket changes.
type keyIndexes struct {
	mu  sync.Mutex // mu guards the field below.
	all map[indexName]*keyIndex
}

type indexName struct {
	bucket      *bucket.Bucket
	hasVersions bool
}

// get returns the index of a bucket's present tree.
func (k *keyIndexes) get(b *bucket.Bucket, periods versioning) *keyIndex {
	t, name := b.Tree(), indexName{b, periods != nil}
	k.mu.Lock()
	defer k.mu.Unlock()
	if x := k.all[name]; x != nil && x.tree == t {
		return x
	}
	if k.all == nil || len(k.all) >= maxIndexes {
		k.all = map[indexName]*keyIndex{}
	}
	x := newKeyIndex(t, periods)
	k.all[name] = x
	return x
}

// objectPage is a page of a bucket's objects.
type objectPage struct {
	query    tree.Query
	objects  []tree.Version
	keys     []string // of the objects
	prefixes []string
	next     string // the marker of the next page; "": this is the last one
}

// listPage returns the objects that a request asks for, after a marker.
func (q *request) listPage(after, limitName string) (*objectPage, error) {
	b, err := q.openBucket()
	if err != nil {
		return nil, err
	}
	limit, err := q.parseLimit(limitName, maxListed)
	if err != nil {
		return nil, err
	}
	p := &objectPage{query: tree.Query{Prefix: q.queryParam("prefix"), Delimiter: q.queryParam("delimiter"), After: after, Limit: limit}}
	if limit == 0 {
		return p, nil
	}
	index := q.gateway.indexes.get(b, nil)
	found := p.query.Select(index.keys)
	p.prefixes, p.next = found.Groups, found.Next
	for _, at := range found.Names {
		v, ok := index.tree.Lookup(index.paths[at])
		if v.Kind == tree.Link {
			v, err = b.Follow(v.Path)
			ok = ok && err == nil
		}
		if ok { // a link that leads nowhere is no object
			p.objects, p.keys = append(p.objects, v), append(p.keys, index.keys[at])
		}
	}
	return p, nil
}

// parseLimit reads how many items an answer may have.
func (q *request) parseLimit(name string, most int) (int, error) {
	text := q.queryParam(name)
	if text == "" {
		return most, nil
	}
	n, err := strconv.ParseInt(text, 10, 32)
	if err != nil {
		return 0, s3error.InvalidArgument(name, text, "Provided %s not an integer or within integer range", text)
	}
	if n < 0 {
		return 0, s3error.InvalidArgument(name, text, "Argument %s must be an integer between 0 and 2147483647", text)
	}
	return min(int(n), most), nil
}

// keyEncoder returns a function that writes keys as the client wants them.
func (q *request) keyEncoder() (func(string) string, error) {
	switch kind := q.queryParam("encoding-type"); kind {
	case "":
		return func(s string) string { return s }, nil
	case "url":
		return func(s string) string { return sigv4.Encode(s, "/") }, nil
	default:
		return nil, s3error.InvalidArgument("encoding-type", kind, "Invalid Encoding Method specified in Request")
	}
}

// listObjects is GET of a bucket, in its two versions.
func (q *request) listObjects() error {
	encode, err := q.keyEncoder()
	if err != nil {
		return err
	}
	second := q.queryParam("list-type") == "2"
	after := q.queryParam("marker")
	if second {
		after = q.queryParam("start-after")
		if token := q.queryParam("continuation-token"); token != "" {
			text, err := base64.URLEncoding.DecodeString(token)
			if err != nil {
				return s3error.InvalidArgument("continuation-token", token, "The continuation token provided is incorrect")
			}
			after = string(text)
		}
	}
	p, err := q.listPage(after, "max-keys")
	if err != nil {
		return err
	}
	answer := &listResult{
		Name: q.bucket, Prefix: encode(p.query.Prefix), Delimiter: encode(p.query.Delimiter), EncodingType: q.queryParam("encoding-type"),
		MaxKeys: p.query.Limit, IsTruncated: p.next != "", CommonPrefixes: toPrefixes(p.prefixes, encode),
	}
	own := q.owner()
	for i, v := range p.objects {
		o := listedObject{
			Key: encode(p.keys[i]), LastModified: formatTime(v.Written), ETag: tagOf(v.Entry), Size: v.Size, StorageClass: standardClass,
		}
		if c := checksumOf(v.Entry); c.value != "" {
			o.ChecksumAlgorithm, o.ChecksumType = string(c.algorithm), c.kind
		}
		if !second || q.queryParam("fetch-owner") == "true" {
			o.Owner = &own
		}
		answer.Contents = append(answer.Contents, o)
	}
	if !second {
		marker := encode(q.queryParam("marker"))
		answer.Prefix = p.query.Prefix // clients do not decode it in this version
		answer.Marker, answer.NextMarker = &marker, encode(p.next)
		return q.answerXML(answer)
	}
	count := len(p.objects) + len(p.prefixes)
	answer.KeyCount, answer.StartAfter = &count, encode(q.queryParam("start-after"))
	if q.hasQueries("continuation-token") {
		answer.ContinuationToken = &q.query["continuation-token"][0]
	}
	if p.next != "" {
		answer.NextContinuationToken = base64.URLEncoding.EncodeToString([]byte(p.next))
	}
	return q.answerXML(answer)
}

func toPrefixes(prefixes []string, encode func(string) string) (out []commonPrefix) {
	for _, p := range prefixes {
		out = append(out, commonPrefix{encode(p)})
	}
	return out
}
