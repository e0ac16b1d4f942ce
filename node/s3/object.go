package s3

import (
	"cmp"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"net/http"
	"net/textproto"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/bucket/tree"
	"github.com/floe-storage/floe/node/s3/checksum"
	"github.com/floe-storage/floe/node/s3/s3error"
)

// A file has S3's metadata as properties. Users' metadata have their own names. The others begin with s3:, which no
// header can.
const (
	propertyPrefix   = "s3:"
	propertyKey      = propertyPrefix + "key" // see keyOf
	propertyTag      = propertyPrefix + "etag"
	propertyParts    = propertyPrefix + "parts"    // sizes of the parts, see formatSizes
	propertyChecksum = propertyPrefix + "checksum" // ALGORITHM:VALUE:TYPE
	bytesPrefix      = propertyPrefix + "bytes:"   // before the name of a property in base64

	metaPrefix  = "x-amz-meta-"
	maxMetadata = 2 << 10 // bytes of names and values
	defaultType = "binary/octet-stream"
	maxSeconds  = 200 * 365 * 24 * 60 * 60 // since 1970, in a time that has a number of nanoseconds
)

// storedHeaders are the headers of an upload that a download has, too.
func storedHeaders() []string {
	return []string{"Cache-Control", "Content-Disposition", "Content-Encoding", "Content-Language", "Expires", "X-Amz-Website-Redirect-Location"}
}

// propertyOf returns a property of a file, or "" if it has none of that name.
func propertyOf(x tree.Entry, key string) string {
	at, ok := slices.BinarySearchFunc(x.Properties, key, func(p tree.Property, key string) int { return strings.Compare(p.Key, key) })
	if !ok {
		return ""
	}
	return x.Properties[at].Value
}

// setProperty changes, adds or, with an empty value, removes a property. It keeps the order.
func setProperty(x *tree.Entry, key, value string) {
	rest := slices.DeleteFunc(slices.Clone(x.Properties), func(p tree.Property) bool { return p.Key == key })
	if value != "" {
		rest = append(rest, tree.Property{Key: key, Value: value})
	}
	sortProperties(rest)
	x.Properties = rest
}

func sortProperties(all []tree.Property) {
	slices.SortFunc(all, func(a, b tree.Property) int { return cmp.Compare(a.Key, b.Key) })
}

// tagOf returns the entity tag of an object, with quotes. Files that other programs have stored have no MD5. Clients
// do not expect one if the tag has a dash.
func tagOf(x tree.Entry) string {
	return `"` + cmp.Or(propertyOf(x, propertyTag), hex.EncodeToString(x.Hash[:16])+"-1") + `"`
}

// isUpload reports whether a file was stored through S3.
func isUpload(x tree.Entry) bool { return propertyOf(x, propertyTag) != "" }

// newObject returns the entry of the object that a request wants to put into a bucket.
func (q *request) newObject(b *bucket.Bucket) (tree.Entry, error) {
	if err := checkOptions(q.Header, b.Public()); err != nil {
		return tree.Entry{}, err
	}
	x, err := newEntry(q.key, q.Header)
	if err != nil {
		return x, err
	}
	err = q.setHeaderTags(b, &x)
	return x, err
}

// newEntry returns the entry of an object that has the metadata of these headers.
func newEntry(key string, h http.Header) (tree.Entry, error) {
	path, err := pathOf(key)
	if err != nil {
		return tree.Entry{}, err
	}
	x := tree.Entry{Path: path, Type: cmp.Or(h.Get("Content-Type"), defaultType), Modified: time.Now()}
	if err := setHeaders(&x, h); err != nil {
		return x, err
	}
	return x, setKey(&x, key)
}

// setKey keeps the key as a property if it does not follow from the path.
func setKey(x *tree.Entry, key string) error {
	setProperty(x, propertyKey, "")
	if keyOf(*x) != key || tree.Normalize(key) != key { // a bucket of format 1 normalizes the path
		setProperty(x, propertyKey, key)
	}
	return checkRoom(x)
}

// checkRoom returns an error if an entry has too many properties, or too long ones.
func checkRoom(x *tree.Entry) error {
	if x.Check() != nil {
		return s3error.ErrMetadataTooLarge
	}
	return nil
}

// setHeaders adds the metadata in headers to an entry.
func setHeaders(x *tree.Entry, h http.Header) error {
	size := 0
	for name, values := range h {
		name, ok := strings.CutPrefix(strings.ToLower(name), metaPrefix)
		if !ok {
			continue
		}
		value := strings.Join(values, ",")
		if size += len(name) + len(value); size > maxMetadata || strings.HasPrefix(name, propertyPrefix) {
			return s3error.ErrMetadataTooLarge.With("MaxSizeAllowed", strconv.Itoa(maxMetadata))
		}
		x.Properties = append(x.Properties, headerProperty(name, value))
	}
	for _, name := range storedHeaders() {
		value := h.Get(name)
		if name == "Content-Encoding" {
			value = withoutChunked(value)
		}
		if value != "" {
			x.Properties = append(x.Properties, headerProperty(propertyPrefix+strings.ToLower(name), value))
		}
	}
	if to := h.Get("X-Amz-Website-Redirect-Location"); to != "" && !strings.HasPrefix(to, "/") &&
		!strings.HasPrefix(to, "http://") && !strings.HasPrefix(to, "https://") {
		return s3error.ErrInvalidRedirect
	}
	sortProperties(x.Properties)
	if at, ok := modifiedTime(*x); ok {
		x.Modified = at
	}
	return nil
}

// headerProperty returns the property that keeps the bytes of a header. Properties are UTF-8, and headers need not be.
func headerProperty(key, value string) tree.Property {
	if utf8.ValidString(value) {
		return tree.Property{Key: key, Value: value}
	}
	return tree.Property{Key: bytesPrefix + key, Value: base64.StdEncoding.EncodeToString([]byte(value))}
}

// formatModified returns the Last-Modified of a version. It is never in the future, whatever the writer's clock said.
func formatModified(v tree.Version) string {
	at := v.Written
	if now := time.Now(); at.After(now) {
		at = now
	}
	return at.UTC().Format(http.TimeFormat)
}

// withoutChunked removes the encoding aws-chunked, which belongs to the transfer and not to the object.
func withoutChunked(encodings string) string {
	var rest []string
	for e := range strings.SplitSeq(encodings, ",") {
		if e = strings.TrimSpace(e); e != "" && !strings.EqualFold(e, "aws-chunked") {
			rest = append(rest, e)
		}
	}
	return strings.Join(rest, ",")
}

// modifiedTime reads when the user's file was changed, from the metadata that rclone sends: seconds since 1970.
func modifiedTime(x tree.Entry) (time.Time, bool) {
	whole, fraction, _ := strings.Cut(propertyOf(x, "mtime"), ".")
	seconds, err := strconv.ParseInt(whole, 10, 64)
	if err != nil || seconds < -maxSeconds || seconds > maxSeconds {
		return time.Time{}, false
	}
	nanoseconds, err := strconv.ParseInt((fraction + "000000000")[:9], 10, 64)
	return time.Unix(seconds, nanoseconds), err == nil
}

// writeMetadata sets the headers that describe an object.
func writeMetadata(h http.Header, v tree.Version) {
	h.Set("Content-Type", cmp.Or(v.Type, defaultType))
	h.Set("Last-Modified", formatModified(v))
	h.Set("ETag", tagOf(v.Entry))
	h.Set("Accept-Ranges", "bytes")
	for _, p := range v.Properties {
		if key, ok := strings.CutPrefix(p.Key, bytesPrefix); ok {
			p = tree.Property{Key: key, Value: string(decodeSum(p.Value))}
		}
		name, own := strings.CutPrefix(p.Key, propertyPrefix)
		if header := textproto.CanonicalMIMEHeaderKey(name); own && slices.Contains(storedHeaders(), header) {
			h.Set(header, p.Value)
		}
		if !own && isHeaderText(p.Key) && isHeaderText(p.Value) {
			h[metaPrefix+strings.ToLower(p.Key)] = []string{p.Value} // clients want it in lower case
		}
	}
	if !isUpload(v.Entry) && v.Modified.Unix() != 0 {
		h[metaPrefix+"mtime"] = []string{fmt.Sprintf("%d.%09d", v.Modified.Unix(), v.Modified.Nanosecond())}
	}
}

// isHeaderText reports whether a text can stand in a header.
func isHeaderText(text string) bool {
	return !strings.ContainsFunc(text, func(r rune) bool { return r < ' ' || r == 0x7f })
}

// objectChecksum is a checksum that is stored with an object.
type objectChecksum struct {
	algorithm checksum.Algorithm
	value     string // in base64
	kind      string // checksum.FullObject or checksum.Composite
}

func (c objectChecksum) format() string {
	if c.value == "" {
		return ""
	}
	return string(c.algorithm) + ":" + c.value + ":" + c.kind
}

// checksumOf returns the checksum of an object. Its value is "" if the object has none.
func checksumOf(x tree.Entry) objectChecksum {
	parts := strings.Split(propertyOf(x, propertyChecksum), ":")
	if len(parts) != 3 {
		return objectChecksum{}
	}
	a, ok := checksum.Parse(parts[0])
	if !ok {
		return objectChecksum{}
	}
	return objectChecksum{a, parts[1], parts[2]}
}

// writeHeaders sets the headers with the checksum, if there is one.
func (c objectChecksum) writeHeaders(h http.Header) {
	if c.value != "" {
		h.Set(c.algorithm.Header(), c.value)
		h.Set("X-Amz-Checksum-Type", c.kind)
	}
}

// formatSizes writes the sizes of an object's parts, such as "3*8388608 1000". It returns "" if that is too long.
func formatSizes(sizes []int64) string {
	var out []string
	for i := 0; i < len(sizes); {
		n := 1
		for i+n < len(sizes) && sizes[i+n] == sizes[i] {
			n++
		}
		text := strconv.FormatInt(sizes[i], 10)
		if n > 1 {
			text = strconv.Itoa(n) + "*" + text
		}
		out = append(out, text)
		i += n
	}
	text := strings.Join(out, " ")
	if len(text) > tree.MaxProperty {
		return ""
	}
	return text
}

// parseSizes reads what formatSizes writes. It returns nil if the text is not the sizes of an object's parts.
func parseSizes(text string, all int64) (sizes []int64) {
	for item := range strings.FieldsSeq(text) {
		count, size, ok := strings.Cut(item, "*")
		if !ok {
			count, size = "1", item
		}
		n, err1 := strconv.Atoi(count)
		bytes, err2 := strconv.ParseInt(size, 10, 64)
		if err1 != nil || err2 != nil || n < 1 || n > maxParts-len(sizes) || bytes < 0 || bytes > all {
			return nil
		}
		for range n {
			sizes = append(sizes, bytes)
			all -= bytes
		}
	}
	if all != 0 {
		return nil
	}
	return sizes
}
