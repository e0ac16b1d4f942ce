package s3

import (
	"encoding/hex"
	"encoding/xml"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/bucket/tree"
	"github.com/floe-storage/floe/node/s3/s3error"
)

// Every bucket keeps earlier versions. Versioning only says which of them S3 shows. One that was written while it was enabled,
// by whichever program, has its ID. All others are called null, and the latest of those hides the rest. A removal is a delete
// marker, unless it came before versioning was first set.

const (
	versioningSetting = settingPrefix + "versioning"
	enabled           = "Enabled"
	suspended         = "Suspended"
	nullVersion       = "null"

	versionHeader = "X-Amz-Version-Id"
	markerHeader  = "X-Amz-Delete-Marker"
)

// versioningPeriod is the state of versioning from a sequence of the bucket's changes on.
type versioningPeriod struct {
	status string
	from   uint64
}

// versioning is all periods of a bucket, the latest last. It is nil if versioning was never set.
type versioning []versioningPeriod

func versioningOf(b *bucket.Bucket) versioning { return parseVersioning(b.Setting(versioningSetting)) }

// parseVersioning reads a setting such as "Enabled:1 Suspended:17".
func parseVersioning(text string) (periods versioning) {
	for field := range strings.FieldsSeq(text) {
		status, number, _ := strings.Cut(field, ":")
		if from, err := strconv.ParseUint(number, 10, 64); err == nil {
			periods = append(periods, versioningPeriod{status, from})
		}
	}
	return periods
}

// status returns the present state, or "".
func (p versioning) status() string {
	if p == nil {
		return ""
	}
	return p[len(p)-1].status
}

// statusOf returns the state in which a version was written, or "".
func (p versioning) statusOf(v tree.Version) string {
	for _, period := range slices.Backward(p) {
		if period.from <= v.Sequence {
			return period.status
		}
	}
	return ""
}

func (p versioning) idOf(v tree.Version) string {
	if p.statusOf(v) != enabled {
		return nullVersion
	}
	id := v.ID()
	return hex.EncodeToString(id[:])
}

// shown returns the versions and delete markers of a path that S3 shows, the latest first.
func (p versioning) shown(t *tree.Tree, path string) (versions []tree.Version) {
	hasNull := false
	for i, v := range t.Versions(path) {
		status := p.statusOf(v)
		isHidden := status != enabled && hasNull || status == "" && v.Kind == tree.Removed || i > 0 && v.Kind == tree.Link
		if !isHidden {
			versions = append(versions, v)
		}
		hasNull = hasNull || status != enabled
	}
	return versions
}

// find returns the version or the delete marker of a path that has an ID.
func (p versioning) find(t *tree.Tree, path, id string) (tree.Version, bool) {
	for _, v := range p.shown(t, path) {
		if p.idOf(v) == id {
			return v, true
		}
	}
	return tree.Version{}, false
}

// writeID sets a header to the ID of a version, unless the bucket has never had versions.
func (p versioning) writeID(h http.Header, name string, v tree.Version) {
	if p != nil {
		h.Set(name, p.idOf(v))
	}
}

// checkVersionID returns an error unless a text looks like the ID of a version, here or at another provider.
func checkVersionID(id string) error {
	const least, most = 16, 64
	isForeign := func(r rune) bool { return (r < '0' || r > '9') && (r < 'a' || r > 'z') && (r < 'A' || r > 'Z') }
	if id != nullVersion && (len(id) < least || len(id) > most || strings.ContainsFunc(id, isForeign)) {
		return s3error.InvalidArgument("versionId", id, "Invalid version id specified")
	}
	return nil
}

// lookupVersion returns the version of a key that has an ID; "" stands for the latest. It may be a delete marker or a link.
func lookupVersion(b *bucket.Bucket, key, id string) (tree.Version, error) {
	path, err := pathOf(key)
	if err != nil {
		return tree.Version{}, err
	}
	t, periods := b.Tree(), versioningOf(b)
	if id != "" && (periods != nil || id != nullVersion) {
		if v, ok := periods.find(t, path, id); ok {
			return v, nil
		}
		return tree.Version{}, firstError(checkVersionID(id), s3error.ErrNoSuchVersion.With("Key", key).With("VersionId", id))
	}
	if v, ok := t.Lookup(path); ok {
		return v, nil
	}
	if v, ok := t.Latest(path); ok && periods.statusOf(v) != "" {
		return v, nil
	}
	return tree.Version{}, s3error.ErrNoSuchKey.With("Key", key)
}

// contentOf returns the file that a version stands for. It follows links, which S3 does not have.
func contentOf(b *bucket.Bucket, v tree.Version) (tree.Version, bool) {
	if v.Kind != tree.Link {
		return v, v.Kind == tree.File
	}
	v, err := b.Follow(v.Path)
	return v, err == nil
}

// findObject returns the object of the request, and its bucket. It sets the headers that say which version that is.
func (q *request) findObject() (*bucket.Bucket, tree.Version, error) {
	b, err := q.openBucket()
	if err != nil {
		return nil, tree.Version{}, err
	}
	id, h := q.queryParam("versionId"), q.w.Header()
	if id == "" && q.hasQueries("versionId") && q.Method != http.MethodGet && q.Method != http.MethodHead {
		return nil, tree.Version{}, checkVersionID(id)
	}
	v, err := lookupVersion(b, q.key, id)
	if err != nil {
		return nil, v, err
	}
	versioningOf(b).writeID(h, versionHeader, v)
	if v.Kind == tree.Removed {
		h.Set(markerHeader, "true")
		if id != "" && !q.hasQueries("attributes") || q.hasQueries(taggingSetting) {
			h.Set("Allow", http.MethodDelete)
			h.Set("Last-Modified", formatModified(v))
			return nil, v, s3error.ErrMethodNotAllowed.With("Method", q.Method).With("ResourceType", "DeleteMarker")
		}
	}
	v, ok := contentOf(b, v)
	if !ok {
		return nil, v, s3error.ErrNoSuchKey.With("Key", q.key)
	}
	return b, v, nil
}

type versioningConfiguration struct {
	XMLName xml.Name `xml:"VersioningConfiguration"`
	namespaced
	Status    string        `xml:",omitempty"`
	MfaDelete string        `xml:",omitempty"`
	Others    otherElements `xml:",any"`
}

// getVersioning is GET ?versioning.
func (q *request) getVersioning() error {
	b, err := q.openBucket()
	if err != nil {
		return err
	}
	return q.answerXML(&versioningConfiguration{Status: versioningOf(b).status()})
}

// putVersioning is PUT ?versioning.
func (q *request) putVersioning() error {
	if q.isChunked() {
		return s3error.ErrHashUsage
	}
	var wanted versioningConfiguration
	if err := q.readXML(&wanted); err != nil {
		return err
	}
	if wanted.Status != enabled && wanted.Status != suspended {
		return s3error.ErrMalformedXML
	}
	if wanted.MfaDelete != "" && wanted.MfaDelete != "Disabled" {
		return s3error.NotImplemented("This gateway has no MFA delete.")
	}
	b, err := q.openBucket()
	if err != nil {
		return err
	}
	if err := firstError(refuseOthers(wanted.Others), b.CheckAmendable()); err != nil {
		return err
	}
	err = b.ChangeSetting(q.Context(), versioningSetting, func(old string) string {
		if parseVersioning(old).status() == wanted.Status {
			return old
		}
		return strings.TrimSpace(fmt.Sprintf("%s %s:%d", old, wanted.Status, b.Tree().Sequence()))
	})
	if err != nil {
		return err
	}
	q.w.WriteHeader(http.StatusOK)
	return nil
}

// hasVersions reports whether S3 shows any version or delete marker of a bucket with versioning.
func hasVersions(b *bucket.Bucket) bool {
	t, periods := b.Tree(), versioningOf(b)
	if periods == nil {
		return false
	}
	for v := range t.AllLatest() {
		if len(periods.shown(t, v.Path)) > 0 {
			return true
		}
	}
	return false
}
