package s3_test

import (
	"bufio"
	"bytes"
	"context"
	"crypto/md5"
	"crypto/sha256"
	"encoding/hex"
	"encoding/xml"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/floe-storage/floe/longtest"
	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/client"
	"github.com/floe-storage/floe/node/devnet"
	"github.com/floe-storage/floe/node/httpapi/spill"
	"github.com/floe-storage/floe/node/s3"
	"github.com/floe-storage/floe/node/s3/sigv4"
)

// s3Client sends signed requests to a gateway.
type s3Client struct {
	t      *testing.T
	url    string
	id     string
	secret string
	net    *devnet.Net
}

// answer is what a gateway has answered.
type answer struct {
	*http.Response

	body []byte
}

// send sends a request. headers are names and values.
func (c s3Client) send(method, path string, body []byte, headers ...string) answer {
	c.t.Helper()
	r := c.newRequest(method, path, body)
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	c.sign(r, body)
	return c.do(r)
}

func (c s3Client) sign(r *http.Request, body []byte) {
	sum := sha256.Sum256(body)
	sigv4.Sign(r, c.id, c.secret, hex.EncodeToString(sum[:]), time.Now())
}

func (c s3Client) do(r *http.Request) answer {
	c.t.Helper()
	w, err := http.DefaultClient.Do(r)
	if err != nil {
		c.t.Fatal(err)
	}
	defer w.Body.Close()
	got, err := io.ReadAll(w.Body)
	if err != nil {
		c.t.Fatal(err)
	}
	return answer{w, got}
}

// expect sends a request and compares the status, and the code of an error if it is not "".
func (c s3Client) expect(status int, code, method, path string, body []byte, headers ...string) answer {
	c.t.Helper()
	a := c.send(method, path, body, headers...)
	if a.StatusCode != status || code != "" && !strings.Contains(string(a.body), "<Code>"+code+"</Code>") {
		c.t.Errorf("%s %s: got %d %s, want %d %s", method, path, a.StatusCode, a.body, status, code)
	}
	return a
}

// listKeys returns the keys and entity tags in a bucket.
func (c s3Client) listKeys(path string) (keys, tags []string) {
	c.t.Helper()
	var page struct {
		Contents       []struct{ Key, ETag string }
		CommonPrefixes []struct{ Prefix string }
	}
	if err := xml.Unmarshal(c.expect(http.StatusOK, "", http.MethodGet, path, nil).body, &page); err != nil {
		c.t.Fatal(err)
	}
	for _, o := range page.Contents {
		keys, tags = append(keys, o.Key), append(tags, o.ETag)
	}
	for _, p := range page.CommonPrefixes {
		keys = append(keys, p.Prefix)
	}
	return keys, tags
}

func randomBytes(seed uint64, n int) []byte {
	b := make([]byte, n)
	rng := rand.New(rand.NewPCG(seed, uint64(n)))
	for i := range b {
		b[i] = byte(rng.Uint32())
	}
	return b
}

func newGateway(t *testing.T, session *client.Session, dir string) (*s3.Gateway, *s3.Keyring) {
	t.Helper()
	space, err := spill.Open(filepath.Join(dir, "spill"), 1<<30)
	if err != nil {
		t.Fatal(err)
	}
	keys, err := s3.NewKeyring(session.Wallet, "lost")
	if err != nil {
		t.Fatal(err)
	}
	g, err := s3.New(s3.Config{
		Session: session, Keys: keys, Spill: space, Uploads: filepath.Join(dir, "uploads"), Buckets: bucket.Config{CacheDir: filepath.Join(dir, "cache")},
		Domains: []string{"s3.example.org"},
	})
	if err != nil {
		t.Fatal(err)
	}
	return g, keys
}

// startGateway serves the buckets of a session's account from a folder.
func startGateway(t *testing.T, net *devnet.Net, session *client.Session, dir string) (s3Client, *s3.Keyring) {
	t.Helper()
	g, keys := newGateway(t, session, dir)
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { _ = g.Run(ctx) })
	server := httptest.NewServer(g)
	t.Cleanup(func() {
		server.Close()
		cancel()
		running.Wait()
	})
	return s3Client{t, server.URL, "test", keys.Secret(s3.Access{Name: "test"}), net}, keys
}

func TestLongGateway(t *testing.T) {
	longtest.SkipUnlessWanted(t)
	t.Parallel()
	net, err := devnet.Open(t.Context(), devnet.Config{Dir: t.TempDir(), Nodes: 4, Shards: 12, HTTP: "127.0.0.1:0"})
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := net.Close(); err != nil {
			t.Error(err)
		}
	}()
	dir := t.TempDir()
	c, keys := startGateway(t, net, net.Client(), dir)
	c.expect(http.StatusNotFound, "NoSuchBucket", http.MethodGet, "/photos", nil)
	c.expect(http.StatusOK, "", http.MethodPut, "/photos", nil)
	c.expect(http.StatusConflict, "BucketAlreadyOwnedByYou", http.MethodPut, "/photos", nil)
	c.tryObjects()
	c.tryEmptyBody()
	c.tryConditions()
	c.tryAccess(keys)
	c.tryTogether()
	c.tryDamage()
	c.expect(http.StatusOK, "", http.MethodPut, "/photos/hosts/file", []byte("host"))
	c.tryHosts()
	c.tryOldLinks()
	c.tryForm()
	id := c.tryParts()

	// Another gateway has the same objects, and an upload goes on after a restart.
	before, tags := c.listKeys("/photos?max-keys=900")
	other, _ := startGateway(t, net, net.Client(), t.TempDir())
	if got, gotTags := other.listKeys("/photos/"); !slices.Equal(got, before) || !slices.Equal(gotTags, tags) || len(got) < 30 {
		t.Errorf("another gateway lists %q, want %q", got, before)
	}
	again, _ := startGateway(t, net, net.Client(), dir)
	again.finishParts(id)
	again.expect(http.StatusConflict, "BucketNotEmpty", http.MethodDelete, "/photos", nil)
	c.trySeveral()
}

// tryEmptyBody sends what boto3 sends for an empty file. A connection serves several such requests.
func (c s3Client) tryEmptyBody() {
	c.t.Helper()
	conn, err := new(net.Dialer).DialContext(c.t.Context(), "tcp", strings.TrimPrefix(c.url, "http://"))
	if err != nil {
		c.t.Fatal(err)
	}
	defer conn.Close()
	answers := bufio.NewReader(conn)
	for range 2 {
		if _, err := io.WriteString(conn, "PUT /photos/empty HTTP/1.1\r\nHost: h\r\nContent-Length: 0\r\nExpect: 100-continue\r\n\r\n"); err != nil {
			c.t.Fatal(err)
		}
		for _, want := range []int{http.StatusContinue, http.StatusForbidden} {
			r, err := http.ReadResponse(answers, nil)
			if err != nil {
				c.t.Fatal(err)
			}
			_, _ = io.Copy(io.Discard, r.Body) // the next answer follows
			_ = r.Body.Close()                 // never fails
			if r.StatusCode != want {
				c.t.Errorf("an empty body that waits: got %d, want %d", r.StatusCode, want)
			}
		}
	}
}

// tryObjects stores, reads, lists, copies and deletes objects.
func (c s3Client) tryObjects() {
	small, large := randomBytes(1, 5000), randomBytes(2, 3_000_000)
	for key, body := range map[string][]byte{"a/small": small, "a/large": large, "empty": nil, "folder/": nil, "a/%25%20%C3%BC+%26": small} {
		sum := md5.Sum(body)
		put := c.expect(http.StatusOK, "", http.MethodPut, "/photos/"+key, body, "X-Amz-Meta-Mtime", "1500000000.5", "Content-Type", "text/x")
		if want := `"` + hex.EncodeToString(sum[:]) + `"`; put.Header.Get("ETag") != want {
			c.t.Errorf("%s: got tag %s, want %s", key, put.Header.Get("ETag"), want)
		}
		if cost, err := strconv.Atoi(put.Header.Get("X-Floe-Cost")); err != nil || cost == 0 || put.Header.Get("X-Amz-Expiration") == "" {
			c.t.Errorf("%s: got headers %v", key, put.Header)
		}
		got := c.expect(http.StatusOK, "", http.MethodGet, "/photos/"+key, nil)
		if !bytes.Equal(got.body, body) || got.Header.Get("ETag") != put.Header.Get("ETag") || got.Header.Get("Content-Type") != "text/x" ||
			got.Header.Get("X-Amz-Meta-Mtime") != "1500000000.5" {
			c.t.Errorf("%s: got %d bytes, %v", key, len(got.body), got.Header)
		}
	}
	for header, want := range map[string][]byte{
		"bytes=0-0": large[:1], "bytes=-7": large[len(large)-7:], "bytes=1500000-1700000": large[1500000:1700001], "bytes=2999999-9999999": large[2999999:],
	} {
		if got := c.expect(http.StatusPartialContent, "", http.MethodGet, "/photos/a/large", nil, "Range", header); !bytes.Equal(got.body, want) {
			c.t.Errorf("%s: got %d bytes, want %d", header, len(got.body), len(want))
		}
	}
	c.expect(http.StatusRequestedRangeNotSatisfiable, "InvalidRange", http.MethodGet, "/photos/a/small", nil, "Range", "bytes=5000-")
	c.expect(http.StatusNotFound, "NoSuchKey", http.MethodGet, "/photos/folder", nil)
	c.expect(http.StatusOK, "", http.MethodPut, "/photos/copy", nil, "X-Amz-Copy-Source", "/photos/a/large")
	if got := c.expect(http.StatusOK, "", http.MethodGet, "/photos/copy", nil); !bytes.Equal(got.body, large) {
		c.t.Errorf("the copy has %d other bytes", len(got.body))
	}
	c.expect(http.StatusNoContent, "", http.MethodDelete, "/photos/empty", nil)
	c.expect(http.StatusNoContent, "", http.MethodDelete, "/photos/empty", nil)
	for query, want := range map[string][]string{
		"":                                {"a/% ü+&", "a/large", "a/small", "copy", "folder/"},
		"/?delimiter=/":                   {"copy", "a/", "folder/"},
		"?prefix=a/l":                     {"a/large"},
		"?list-type=2&max-keys=2":         {"a/% ü+&", "a/large"},
		"?start-after=a/z&list-type=2":    {"copy", "folder/"},
		"?encoding-type=url&prefix=a/%25": {"a/%25%20%C3%BC%2B%26"},
	} {
		if got, _ := c.listKeys("/photos" + query); !slices.Equal(got, want) {
			c.t.Errorf("%q: got %q, want %q", query, got, want)
		}
	}
}

// tryConditions checks conditions on reading and writing, and bodies that are not what their headers say.
func (c s3Client) tryConditions() {
	tag := c.expect(http.StatusOK, "", http.MethodHead, "/photos/copy", nil).Header.Get("ETag")
	c.expect(http.StatusNotModified, "", http.MethodGet, "/photos/copy", nil, "If-None-Match", tag)
	c.expect(http.StatusPreconditionFailed, "PreconditionFailed", http.MethodGet, "/photos/copy", nil, "If-Match", `"other"`)
	c.expect(http.StatusPreconditionFailed, "PreconditionFailed", http.MethodPut, "/photos/copy", []byte("x"), "If-None-Match", "*")
	c.expect(http.StatusPreconditionFailed, "PreconditionFailed", http.MethodPut, "/photos/copy", []byte("x"), "If-Match", `"other"`)
	c.expect(http.StatusOK, "", http.MethodPut, "/photos/copy", []byte("x"), "If-Match", tag)
	c.expect(http.StatusOK, "", http.MethodPut, "/photos/once", []byte("x"), "If-None-Match", "*")
	c.expect(http.StatusBadRequest, "BadDigest", http.MethodPut, "/photos/bad", []byte("x"), "X-Amz-Checksum-Crc32", "AAAAAA==")
	c.expect(http.StatusBadRequest, "BadDigest", http.MethodPut, "/photos/bad", []byte("x"), "Content-MD5", "AAAAAAAAAAAAAAAAAAAAAA==")
	c.expect(http.StatusNotFound, "NoSuchKey", http.MethodGet, "/photos/bad", nil)
}

// tryAccess checks what each access key allows.
func (c s3Client) tryAccess(keys *s3.Keyring) {
	use := func(a s3.Access) s3Client { return s3Client{c.t, c.url, a.ID(), keys.Secret(a), c.net} }
	reader := use(s3.Access{Name: "laptop", ReadOnly: true, Until: time.Now().Add(48 * time.Hour), Bucket: "photos"})
	reader.expect(http.StatusOK, "", http.MethodGet, "/photos/once", nil)
	reader.expect(http.StatusForbidden, "AccessDenied", http.MethodPut, "/photos/once", []byte("y"))
	reader.expect(http.StatusForbidden, "AccessDenied", http.MethodGet, "/other", nil)
	use(s3.Access{Name: "old", Until: time.Now().Add(-48 * time.Hour)}).expect(http.StatusForbidden, "InvalidAccessKeyId", http.MethodGet, "/photos/once", nil)
	use(s3.Access{Name: "lost"}).expect(http.StatusForbidden, "InvalidAccessKeyId", http.MethodGet, "/photos/once", nil)
	wrong := reader
	wrong.id = "laptop" // more rights with the same secret
	wrong.expect(http.StatusForbidden, "SignatureDoesNotMatch", http.MethodGet, "/photos/once", nil)

	r, err := http.NewRequestWithContext(c.t.Context(), http.MethodGet, c.url+"/photos/once", http.NoBody)
	if err != nil {
		c.t.Fatal(err)
	}
	if a := c.do(r); a.StatusCode != http.StatusForbidden {
		c.t.Errorf("without a signature: got %d", a.StatusCode)
	}
	link := sigv4.Presign(r, reader.id, reader.secret, time.Now(), time.Minute)
	if r, err = http.NewRequestWithContext(c.t.Context(), http.MethodGet, link, http.NoBody); err != nil {
		c.t.Fatal(err)
	}
	if a := c.do(r); a.StatusCode != http.StatusOK || string(a.body) != "x" {
		c.t.Errorf("by a presigned URL: got %d %s", a.StatusCode, a.body)
	}
}

// tryTogether stores many small objects at once. They share blobs.
func (c s3Client) tryTogether() {
	before := c.storedBlobs()
	var wg sync.WaitGroup
	const objects = 24
	for i := range objects {
		wg.Go(func() {
			c.expect(http.StatusOK, "", http.MethodPut, fmt.Sprintf("/photos/many/%d", i), randomBytes(uint64(i), 10_000))
		})
	}
	wg.Wait()
	if got := c.storedBlobs() - before; got == 0 || got > objects/3 {
		c.t.Errorf("%d objects that were stored at once have %d blobs", objects, got)
	}
}

// storedBlobs returns how many blobs the bucket has.
func (c s3Client) storedBlobs() int {
	b, err := bucket.Open(c.t.Context(), c.net.Client(), "photos", bucket.Config{})
	if err != nil {
		c.t.Fatal(err)
	}
	return int(b.Pool().Count)
}

const partSize = 5 << 20

// tryParts begins an upload and sends two of its three parts. It returns the ID of the upload.
func (c s3Client) tryParts() string {
	var begun struct {
		ID string `xml:"UploadId"`
	}
	if err := xml.Unmarshal(c.expect(http.StatusOK, "", http.MethodPost, "/photos/parts?uploads", nil).body, &begun); err != nil {
		c.t.Fatal(err)
	}
	c.sendPart(begun.ID, 2)
	c.sendPart(begun.ID, 1)
	c.sendPart(begun.ID, 1)
	return begun.ID
}

func partBytes(number int) []byte { return randomBytes(uint64(number), partSize-number/3*1000) }

func (c s3Client) sendPart(id string, number int) {
	c.expect(http.StatusOK, "", http.MethodPut, fmt.Sprintf("/photos/parts?partNumber=%d&uploadId=%s", number, id), partBytes(number))
}

// finishParts sends the last part and makes an object of all.
func (c s3Client) finishParts(id string) {
	c.sendPart(id, 3)
	var list strings.Builder
	var whole, sums []byte
	for n := 1; n <= 3; n++ {
		sum := md5.Sum(partBytes(n))
		whole, sums = append(whole, partBytes(n)...), append(sums, sum[:]...)
		fmt.Fprintf(&list, "<Part><PartNumber>%d</PartNumber><ETag>%x</ETag></Part>", n, sum)
	}
	wanted := []byte("<CompleteMultipartUpload>" + list.String() + "</CompleteMultipartUpload>")
	for range 2 { // a client that has missed the answer asks again
		c.expect(http.StatusOK, "", http.MethodPost, "/photos/parts?uploadId="+id, wanted)
	}
	got := c.expect(http.StatusOK, "", http.MethodGet, "/photos/parts", nil)
	if want := fmt.Sprintf(`"%x-3"`, md5.Sum(sums)); !bytes.Equal(got.body, whole) || got.Header.Get("ETag") != want {
		c.t.Errorf("got %d bytes with tag %s, want %d with %s", len(got.body), got.Header.Get("ETag"), len(whole), want)
	}
	part := c.expect(http.StatusPartialContent, "", http.MethodGet, "/photos/parts?partNumber=2", nil)
	if !bytes.Equal(part.body, partBytes(2)) || part.Header.Get("X-Amz-Mp-Parts-Count") != "3" {
		c.t.Errorf("part 2 has %d other bytes", len(part.body))
	}
	c.expect(http.StatusNotFound, "NoSuchUpload", http.MethodGet, "/photos/parts?uploadId="+id, nil)
}
