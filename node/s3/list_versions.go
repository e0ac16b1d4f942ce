package s3

import (
	"encoding/xml"
	"slices"
	"strings"

	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/bucket/tree"
	"github.com/floe-storage/floe/node/s3/s3error"
)

// versionPage is a page of versions while it is filled.
type versionPage struct {
	*versionsResult

	bucket   *bucket.Bucket
	periods  versioning
	index    *keyIndex
	owner    owner
	encode   func(string) string
	count    int
	key, ver string // of the last item
}

// listVersions is GET ?versions of a bucket.
func (q *request) listVersions() error {
	encode, err := q.keyEncoder()
	if err != nil {
		return err
	}
	b, err := q.openBucket()
	if err != nil {
		return err
	}
	limit, err := q.parseLimit("max-keys", maxListed)
	if err != nil {
		return err
	}
	query := tree.Query{Prefix: q.queryParam("prefix"), Delimiter: q.queryParam("delimiter"), After: q.queryParam("key-marker"), Limit: limit + 1}
	afterID := q.queryParam("version-id-marker")
	if afterID != "" && query.After == "" {
		return s3error.InvalidArgument("version-id-marker", afterID, "A version-id marker cannot be specified without a key marker.")
	}
	p := &versionPage{bucket: b, periods: versioningOf(b), owner: q.owner(), encode: encode, versionsResult: &versionsResult{
		Name: q.bucket, Prefix: encode(query.Prefix), Delimiter: encode(query.Delimiter), EncodingType: q.queryParam("encoding-type"),
		MaxKeys: limit, KeyMarker: encode(query.After), VersionIDMarker: afterID,
	}}
	if limit > 0 {
		p.index = q.gateway.indexes.get(b, p.periods)
		p.fill(query, afterID)
	}
	if p.IsTruncated {
		p.NextKeyMarker, p.NextVersionIDMarker = encode(p.key), p.ver
	}
	return q.answerXML(p.versionsResult)
}

func (p *versionPage) fill(query tree.Query, afterID string) {
	rest, hasPrefix := strings.CutPrefix(query.After, query.Prefix)
	isGrouped := query.Delimiter != "" && strings.Contains(rest, query.Delimiter)
	if at, ok := slices.BinarySearch(p.index.keys, query.After); ok && afterID != "" && hasPrefix && !isGrouped {
		p.addVersions(at, afterID)
	}
	for !p.IsTruncated {
		found := query.Select(p.index.keys)
		for _, at := range found.Names {
			for len(found.Groups) > 0 && found.Groups[0] < p.index.keys[at] {
				p.addGroup(found.Groups[0])
				found.Groups = found.Groups[1:]
			}
			p.addVersions(at, "")
		}
		for _, group := range found.Groups {
			p.addGroup(group)
		}
		if found.Next == "" {
			return
		}
		query.After = found.Next
	}
}

// admit counts an item, or returns false if the page is full.
func (p *versionPage) admit(key, id string) bool {
	if p.count == p.MaxKeys {
		p.IsTruncated = true
		return false
	}
	p.count, p.key, p.ver = p.count+1, key, id
	return true
}

func (p *versionPage) addGroup(group string) {
	if p.admit(group, "") {
		p.CommonPrefixes = append(p.CommonPrefixes, commonPrefix{p.encode(group)})
	}
}

// addVersions adds the versions of a key that come after one. If that one is gone, it adds all: clients that empty a bucket
// delete each page before they ask for the next.
func (p *versionPage) addVersions(at int, afterID string) {
	if p.IsTruncated {
		return
	}
	key, versions := p.index.keys[at], p.periods.shown(p.index.tree, p.index.paths[at])
	first := 0
	if afterID != "" {
		first = 1 + slices.IndexFunc(versions, func(v tree.Version) bool { return p.periods.idOf(v) == afterID })
	}
	for i := first; i < len(versions); i++ {
		v := versions[i]
		item := listedVersion{
			XMLName: xml.Name{Local: "DeleteMarker"}, Key: p.encode(key), VersionID: p.periods.idOf(v), IsLatest: i == 0,
			LastModified: formatTime(v.Written), Owner: &p.owner,
		}
		if v.Kind != tree.Removed {
			file, ok := contentOf(p.bucket, v)
			if !ok {
				continue // a link that leads nowhere is no object
			}
			c := checksumOf(file.Entry)
			item.XMLName.Local, item.LastModified, item.ETag, item.Size = "Version", formatTime(file.Written), tagOf(file.Entry), &file.Size
			item.StorageClass, item.ChecksumAlgorithm, item.ChecksumType = standardClass, string(c.algorithm), c.kind
		}
		if !p.admit(key, item.VersionID) {
			return
		}
		p.Versions = append(p.Versions, item)
	}
}
