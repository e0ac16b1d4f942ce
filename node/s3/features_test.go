package s3_test

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha1"
	"encoding/base64"
	"encoding/xml"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/floe-storage/floe/longtest"
	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/devnet"
	"github.com/floe-storage/floe/node/s3"
	"github.com/floe-storage/floe/node/s3/sigv4"
)

const (
	get, head, put, del = http.MethodGet, http.MethodHead, http.MethodPut, http.MethodDelete
	versionID           = "X-Amz-Version-Id"
)

// featureTest has a gateway, and a bucket of its own.
type featureTest struct {
	s3Client

	gateway *s3.Gateway
	name    string
}

func TestLongFeatures(t *testing.T) {
	longtest.SkipUnlessWanted(t)
	t.Parallel()
	net, err := devnet.Open(t.Context(), devnet.Config{Dir: t.TempDir(), Nodes: 4, Shards: 12, HTTP: "127.0.0.1:0"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := net.Close(); err != nil {
			t.Error(err)
		}
	})
	for name, try := range map[string]func(featureTest){
		"unknown": featureTest.tryUnknown, "links": featureTest.tryLinks, "headers": featureTest.tryHeaders, "cors": featureTest.tryCORS,
		"versions": featureTest.tryVersions, "null": featureTest.tryNullVersions, "lifecycle": featureTest.tryLifecycle, "public": featureTest.tryPublic,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			g, keys := newGateway(t, net.Client(), t.TempDir())
			server := httptest.NewServer(g)
			defer server.Close()
			f := featureTest{s3Client{t, server.URL + "/" + name, "test", keys.Secret(s3.Access{Name: "test"}), net}, g, name}
			f.ok(put, "", "")
			try(f)
		})
	}
}

// ok sends a request that must succeed.
func (f featureTest) ok(method, path, body string, headers ...string) answer {
	f.t.Helper()
	a := f.send(method, path, []byte(body), headers...)
	if a.StatusCode >= http.StatusMultipleChoices {
		f.t.Fatalf("%s %s: got %d %s", method, path, a.StatusCode, a.body)
	}
	return a
}

func (f featureTest) expectContent(path, want string) {
	f.t.Helper()
	if got := f.ok(get, path, "").body; string(got) != want {
		f.t.Errorf("%s: got %q, want %q", path, got, want)
	}
}

func (f featureTest) expectHeaders(a answer, pairs ...string) {
	f.t.Helper()
	for pair := range slices.Chunk(pairs, 2) {
		if got := a.Header.Get(pair[0]); got != pair[1] {
			f.t.Errorf("%s %s: %s is %q, want %q", a.Request.Method, a.Request.URL, pair[0], got, pair[1])
		}
	}
}

// elsewhere returns the test at a gateway that has not seen the bucket yet.
func (f featureTest) elsewhere() featureTest {
	f.s3Client, _ = startGateway(f.t, f.net, f.net.Client(), f.t.TempDir())
	f.url += "/" + f.name
	return f
}

func (f featureTest) tryUnknown() {
	f.ok(put, "/k", "precious")
	for _, r := range [][]string{
		{put, "/k?encryption"},
		{put, "/k?versionId=null"},
		{del, "/k?annotation&annotationName=n"},
		{get, "/k?annotation"},
		{del, "?metadataConfiguration"},
		{put, "/k", "X-Amz-Write-Offset-Bytes", "8"},
		{put, "/k?x-amz-write-offset-bytes=8"},
		{put, "/k", "Content-Range", "bytes 0-0/8"},
		{del, "/k", "If-None-Match", "*"},
		{put, "/k?tagging", "If-Match", "other"},
	} {
		f.expect(http.StatusNotImplemented, "NotImplemented", r[0], r[1], nil, r[2:]...)
	}
	f.expect(http.StatusBadRequest, "InvalidArgument", put, "/k", nil, "X-Amz-Copy-Source", "")
	f.expectContent("/k?v=2&17&x-id=GetObject", "precious")
}

func (f featureTest) tryLinks() {
	follow := func(link, body string) int {
		return f.do(f.newRequest(put, strings.TrimPrefix(link, f.url), []byte(body))).StatusCode
	}
	link := func(path string) string {
		return sigv4.Presign(f.newRequest(put, path, nil), f.id, f.secret, time.Now(), time.Minute)
	}
	follow(link("/k?x-amz-meta-a=1&x-amz-meta-a-b=2&x-amz-checksum-crc32=AAAAAA%3D%3D&x-amz-sdk-checksum-algorithm=CRC32"), "content")
	f.expectHeaders(f.ok(head, "/k", ""), "X-Amz-Meta-A", "1", "X-Amz-Meta-A-B", "2")
	if got := follow(link("/k?x-amz-checksum-crc32=AAAAAQ%3D%3D"), "other"); got != http.StatusBadRequest {
		f.t.Errorf("a wrong checksum in the link: got %d", got)
	}
	end := fmt.Sprint(time.Now().Add(time.Minute).Unix())
	mac := hmac.New(sha1.New, []byte(f.secret))
	fmt.Fprintf(mac, "PUT\n\n\n%s\nx-amz-meta-a:1\n/links/old", end)
	old := "/old?x-amz-meta-a=1&" + url.Values{"AWSAccessKeyId": {f.id}, "Expires": {end}, "Signature": {base64.StdEncoding.EncodeToString(mac.Sum(nil))}}.Encode()
	for more, want := range map[string]int{"": http.StatusOK, "&x-amz-copy-source=links/k": http.StatusForbidden} {
		if got := follow(old+more, ""); got != want {
			f.t.Errorf("a link of version 2 with %q: got %d, want %d", more, got, want)
		}
	}
}

func (f featureTest) tryHeaders() {
	tag := f.ok(put, "/k", "0123456789", "X-Amz-Meta-Old", "caf\xe9", "X-Amz-Meta-New", "café", "Cache-Control", "max-age=5").Header.Get("ETag")
	whole := f.ok(get, "/k", "")
	f.expectHeaders(whole, "X-Amz-Meta-Old", "caf\xe9", "X-Amz-Meta-New", "café", "X-Amz-Server-Side-Encryption", "AES256")
	f.expectHeaders(f.expect(http.StatusNotModified, "", get, "/k", nil, "If-None-Match", "W/"+tag),
		"ETag", tag, "Cache-Control", "max-age=5", "Last-Modified", whole.Header.Get("Last-Modified"))
	f.expectHeaders(f.expect(http.StatusRequestedRangeNotSatisfiable, "", get, "/k", nil, "Range", "bytes=10-"), "Content-Range", "bytes */10", "X-Amz-Meta-New", "")
	f.expect(http.StatusPartialContent, "", get, "/k", nil, "Range", "bytes=1-2", "If-Range", tag)
	f.expect(http.StatusOK, "", get, "/k", nil, "Range", "bytes=1-2", "If-Range", `"other"`)
	f.expect(http.StatusPreconditionFailed, "", get, "/k", nil, "If-Match", "W/"+tag)
	f.expectHeaders(f.expect(http.StatusMethodNotAllowed, "", http.MethodPatch, "/k", nil), "Allow", "GET, HEAD, PUT, DELETE")

	var first, second struct{ LastModified time.Time }
	_ = xml.Unmarshal(f.ok(put, "/copy", "", "X-Amz-Copy-Source", "headers/k").body, &first) // compared below
	_ = xml.Unmarshal(f.ok(put, "/copy", "", "X-Amz-Copy-Source", "headers/k").body, &second)
	listed := f.ok(get, "?prefix=copy&list-type=2&continuation-token=", "").body
	if !second.LastModified.After(first.LastModified) || !bytes.Contains(listed, []byte(second.LastModified.Format("15:04:05.000"))) {
		f.t.Errorf("the same copy at %v and at %v is listed as %s", first, second, listed)
	}
	if !bytes.Contains(listed, []byte("<ContinuationToken></ContinuationToken>")) {
		f.t.Errorf("no empty token in %s", listed)
	}

	large := randomBytes(1, 3<<20+5)
	f.ok(put, "/large", string(large))
	for _, span := range [][2]int{{0, 0}, {65535, 65536}, {1<<20 - 9, 2<<20 + 9}, {3 << 20, 3<<20 + 4}} {
		if got := f.ok(get, "/large", "", "Range", fmt.Sprintf("bytes=%d-%d", span[0], span[1])).body; !bytes.Equal(got, large[span[0]:span[1]+1]) {
			f.t.Errorf("bytes %v differ", span)
		}
	}
}

func (f featureTest) tryCORS() {
	ask := func(f featureTest, origin, method string) answer {
		r := f.newRequest(http.MethodOptions, "/k", nil)
		r.Header = http.Header{"Origin": {origin}, "Access-Control-Request-Method": {method}, "Access-Control-Request-Headers": {"X-Amz-Date"}}
		return f.do(r)
	}
	const allowed, page = "Access-Control-Allow-Origin", "https://app.example.org"
	f.expectHeaders(ask(f, page, put), allowed, "")
	f.ok(put, "?cors", `<CORSConfiguration><CORSRule><AllowedOrigin>https://*.example.org</AllowedOrigin><AllowedMethod>PUT</AllowedMethod>
		<AllowedMethod>GET</AllowedMethod><AllowedHeader>x-amz-*</AllowedHeader></CORSRule></CORSConfiguration>`)
	f.expectHeaders(ask(f.elsewhere(), page, put), allowed, page, "Access-Control-Allow-Headers", "x-amz-date")
	f.expectHeaders(ask(f, page, del), allowed, "")
	f.expectHeaders(ask(f, page+".example.com", put), allowed, "")
	f.expectHeaders(f.expect(http.StatusNotFound, "NoSuchKey", get, "/k", nil, "Origin", page), allowed, page)
	f.ok(del, "?cors", "")
	f.expectHeaders(ask(f, page, put), allowed, "")
}

func (f featureTest) setVersioning(status string) {
	f.ok(put, "?versioning", "<VersioningConfiguration><Status>"+status+"</Status></VersioningConfiguration>")
}

// expectVersions compares all versions, which it reads one by one. Each is its key, its ID and its kind.
func (f featureTest) expectVersions(want ...string) {
	f.t.Helper()
	var got []string
	for query := ""; ; {
		var page struct {
			NextKeyMarker string
			NextID        string `xml:"NextVersionIdMarker"`
			Items         []struct {
				XMLName xml.Name
				Key     string
				ID      string `xml:"VersionId"`
			} `xml:",any"`
		}
		if err := xml.Unmarshal(f.ok(get, "?versions&max-keys=1"+query, "").body, &page); err != nil {
			f.t.Fatal(err)
		}
		for _, v := range page.Items {
			if v.ID != "" {
				got = append(got, v.Key+" "+v.ID+" "+v.XMLName.Local)
			}
		}
		if page.NextKeyMarker == "" {
			break
		}
		query = "&key-marker=" + page.NextKeyMarker + "&version-id-marker=" + page.NextID
	}
	if !slices.Equal(got, want) {
		f.t.Errorf("got the versions %q, want %q", got, want)
	}
}

// clean cleans the bucket from another machine, and returns it.
func (f featureTest) clean() *bucket.Bucket {
	b, err := bucket.Open(f.t.Context(), f.net.Client(), f.name, bucket.Config{})
	if err == nil {
		_, err = b.Clean(f.t.Context(), time.Time{})
	}
	if err != nil {
		f.t.Fatal(err)
	}
	return b
}

func (f featureTest) tryVersions() {
	f.setVersioning("Enabled")
	one := f.ok(put, "/k", "one", "X-Amz-Tagging", "a=1").Header.Get(versionID)
	two := f.ok(put, "/k", string(randomBytes(2, 2<<20))).Header.Get(versionID)
	f.ok(put, "/k?tagging&versionId="+one, "<Tagging><TagSet><Tag><Key>b</Key><Value/></Tag><Tag><Key>c</Key><Value>3</Value></Tag></TagSet></Tagging>")
	marker := f.ok(del, "/k", "").Header.Get(versionID)
	f.expectHeaders(f.expect(http.StatusNotFound, "NoSuchKey", get, "/k", nil), "X-Amz-Delete-Marker", "true")
	f.expect(http.StatusMethodNotAllowed, "", get, "/k?versionId="+marker, nil)
	f.expect(http.StatusConflict, "BucketNotEmpty", del, "", nil)
	used := f.clean().Pool().Used
	f.elsewhere().expectVersions("k "+marker+" DeleteMarker", "k "+two+" Version", "k "+one+" Version")

	f.ok(del, "/k?versionId="+two, "")
	f.ok(del, "/k?versionId="+marker, "")
	f.expectContent("/k", "one")
	if now := f.clean().Pool().Used; now+2<<20 > used {
		f.t.Errorf("the bucket uses %d bytes without the large version, and has used %d with it", now, used)
	}
	other := f.elsewhere()
	other.expectVersions("k " + one + " Version")
	other.expectHeaders(other.ok(get, "/k", ""), versionID, one, "X-Amz-Tagging-Count", "2")
	other.ok(del, "/k?versionId="+one, "")
	other.ok(del, "", "")
}

func (f featureTest) tryNullVersions() {
	f.ok(put, "/k", "hidden")
	f.expectHeaders(f.ok(put, "/k", "null"), versionID, "")
	f.ok(put, "/gone", "hidden")
	f.ok(del, "/gone", "")
	f.setVersioning("Enabled")
	id := f.ok(put, "/k", "named").Header.Get(versionID)
	f.expectContent("/k?versionId=null", "null")
	f.setVersioning("Suspended")
	f.ok(put, "/k", "later")
	f.expectVersions("k null Version", "k "+id+" Version")
	f.ok(del, "/k", "")
	f.expectVersions("k null DeleteMarker", "k "+id+" Version")
	f.ok(del, "/k?versionId=null", "")
	f.expectVersions("k " + id + " Version")
	f.expectContent("/k", "named")
}

func (f featureTest) tryLifecycle() {
	rules := func(rule string) string {
		return "<LifecycleConfiguration><Rule><ID>r</ID><Status>Enabled</Status>" + rule + "</Rule></LifecycleConfiguration>"
	}
	after := func(days int) {
		if err := f.gateway.ApplyLifecycles(f.t.Context(), time.Now().UTC().AddDate(0, 0, days)); err != nil {
			f.t.Fatal(err)
		}
	}
	const expiry = "<Expiration><Days>3</Days></Expiration>"
	f.expect(http.StatusNotImplemented, "", put, "?lifecycle", []byte(rules("<Filter><Suffix>.tmp</Suffix></Filter>"+expiry)))
	f.expect(http.StatusBadRequest, "MalformedXML", put, "?lifecycle", []byte(rules("<Filter>log</Filter>"+expiry)))
	f.setVersioning("Enabled")
	f.ok(put, "?lifecycle", rules("<Filter><And><Prefix>log</Prefix><Tag><Key>a</Key><Value>1</Value></Tag></And></Filter>"+expiry))
	outside := f.ok(put, "/other", "x", "X-Amz-Tagging", "a=1").Header.Get(versionID)
	untagged := f.ok(put, "/log2", "x").Header.Get(versionID)
	if got := f.ok(put, "/log1", "x", "X-Amz-Tagging", "a=1").Header.Get("X-Amz-Expiration"); !strings.HasSuffix(got, `00:00:00 GMT", rule-id="r"`) {
		f.t.Errorf("the expiry is %s", got)
	}
	after(2)
	if err := f.gateway.ApplyLifecyclesByClock(f.t.Context(), time.Now().AddDate(1, 0, 0)); err != nil {
		f.t.Fatal(err)
	}
	f.expectContent("/log1", "x")
	after(4)
	f.expect(http.StatusNotFound, "NoSuchKey", get, "/log1", nil)

	f.ok(http.MethodPost, "/log3?uploads", "")
	f.ok(put, "?lifecycle", rules(`<Filter/><Expiration><ExpiredObjectDeleteMarker>true</ExpiredObjectDeleteMarker></Expiration>
		<NoncurrentVersionExpiration><NoncurrentDays>1</NoncurrentDays></NoncurrentVersionExpiration>
		<AbortIncompleteMultipartUpload><DaysAfterInitiation>1</DaysAfterInitiation></AbortIncompleteMultipartUpload>`))
	after(2) // the version
	after(2) // the marker that hides nothing now
	f.expectVersions("log2 "+untagged+" Version", "other "+outside+" Version")
	if got := f.ok(get, "?uploads", "").body; bytes.Contains(got, []byte("log3")) {
		f.t.Errorf("the upload is still there: %s", got)
	}
}

func (f featureTest) tryPublic() {
	f.expect(http.StatusBadRequest, "AccessControlListNotSupported", put, "/k", nil, "X-Amz-Acl", "public-read")
	f.url += "-read"
	f.ok(put, "", "", "X-Amz-Acl", "public-read")
	f.expect(http.StatusBadRequest, "InvalidRequest", put, "/k", nil, "X-Amz-Server-Side-Encryption", "AES256")
	f.expect(http.StatusBadRequest, "AccessControlListNotSupported", put, "?acl", nil, "X-Amz-Acl", "private")
	f.expectHeaders(f.ok(put, "/k", "open", "X-Amz-Acl", "public-read"), "X-Amz-Server-Side-Encryption", "")
	if a := f.do(f.newRequest(get, "/k", nil)); string(a.body) != "open" {
		f.t.Errorf("without a key: got %d %s", a.StatusCode, a.body)
	}
}
