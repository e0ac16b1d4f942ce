package s3_test

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/client"
	"github.com/floe-storage/floe/node/devnet"
	"github.com/floe-storage/floe/node/s3"
	"github.com/floe-storage/floe/node/site"
)

const storedPage = "<script>stored()</script>"

// pageWalk sends requests that may bring a stored page, as a browser or with a signature.
type pageWalk struct {
	s3Client

	signs  bool
	served []string // the requests that have brought the page
}

// ask sends a request that prefers HTML.
func (w *pageWalk) ask(method, target, body string, headers ...string) answer {
	w.t.Helper()
	r := w.newRequest(method, target, []byte(body))
	r.Header.Set("Accept", "text/html")
	for pair := range slices.Chunk(headers, 2) {
		r.Header.Set(pair[0], pair[1])
	}
	r.Host = cmp.Or(r.Header.Get("Host"), r.Host)
	if w.signs {
		w.sign(r, []byte(body))
	}
	got, err := http.DefaultTransport.RoundTrip(r) // which follows no redirect
	if err != nil {
		w.t.Fatal(err)
	}
	defer got.Body.Close()
	content, err := io.ReadAll(got.Body)
	if err != nil {
		w.t.Fatal(err)
	}
	return answer{got, content}
}

// visit checks that an answer with the stored page runs no script.
func (w *pageWalk) visit(method, target, body string, headers ...string) {
	w.t.Helper()
	a := w.ask(method, target, body, headers...)
	if !bytes.Contains(a.body, []byte(storedPage)) {
		return
	}
	w.served = append(w.served, method+" "+target)
	if a.Header.Get("Content-Security-Policy") != "sandbox" || a.Header.Get("X-Content-Type-Options") != "nosniff" {
		w.t.Errorf("%s %s brings the stored page with %v", method, target, a.Header)
	}
}

// storeEverywhere stores the page in each form, and returns the values of the API's parameters that name it.
func (w *pageWalk) storeEverywhere() map[string]string {
	w.t.Helper()
	put := func(target, body, kind string, into any) {
		a := w.ask(http.MethodPut, target, body, "Content-Type", kind)
		if err := json.Unmarshal(a.body, into); err != nil || a.StatusCode != http.StatusOK {
			w.t.Fatalf("PUT %s: %s, %v", target, a.body, err)
		}
	}
	var blob struct {
		NewlyCreated struct{ BlobObject struct{ ID, BlobID string } }
	}
	var quilt client.StoredQuilt
	put("/v1/blobs", storedPage, "text/html", &blob)
	put("/v1/quilts", "--b\r\nContent-Disposition: form-data; name=\"p.html\"\r\n\r\n"+storedPage+"\r\n--b--\r\n", "multipart/form-data; boundary=b", &quilt)
	put("/v1/buckets/box/p.html", storedPage, "text/html", new(any))
	object, patch := blob.NewlyCreated.BlobObject, quilt.StoredQuiltBlobs[0].QuiltPatchID
	return map[string]string{
		"{blob_id}": object.BlobID, "{id}": object.BlobID, "{blob_object_id}": object.ID, "{bucket}": "box", "{path}": "p.html",
		"{quilt_id}": patch.Quilt.String(), "{quilt_patch_id}": patch.String(), "{identifier}": "p.html",
	}
}

// walkAPI visits each route of the API's own description that can answer with content.
func (w *pageWalk) walkAPI(values map[string]string) {
	w.t.Helper()
	var described struct{ Paths map[string]map[string]any }
	if err := json.Unmarshal(w.ask(http.MethodGet, "/v1/api/openapi.json", "").body, &described); err != nil {
		w.t.Fatal(err)
	}
	blob := values["{blob_id}"]
	for path, methods := range described.Paths {
		if path == "/v1/events" { // it never ends
			continue
		}
		target := regexp.MustCompile(`\{\w+\}`).ReplaceAllStringFunc(path, func(name string) string { return cmp.Or(values[name], "none") })
		if methods["get"] != nil {
			w.visit(http.MethodGet, target, "")
			w.visit(http.MethodGet, fmt.Sprintf("%s?start=0&length=%d", target, len(storedPage)), "")
			w.visit(http.MethodGet, target+"?ids="+blob, "")
		}
		if methods["post"] != nil {
			w.visit(http.MethodPost, target, fmt.Sprintf(`{"ids": [%q]}`, blob), "Content-Type", "application/json")
		}
	}
	for _, page := range []string{"/", "/?bucket=box", "/blob/" + blob, "/blob/" + values["{quilt_id}"], "/search?q=" + blob} { // of the console
		w.visit(http.MethodGet, page, "")
	}
}

// walkS3 visits each operation of S3 that reads.
func (w *pageWalk) walkS3() {
	w.t.Helper()
	for _, target := range s3.ListTargets("box", "p.html") {
		if target[0] == http.MethodGet {
			w.visit(target[0], target[1], "")
		}
	}
	w.visit(http.MethodGet, "/box/p.html?response-content-type=image%2Fsvg%2Bxml", "")
	w.visit(http.MethodGet, "/box/p.html", "", "Range", "bytes=0-")
	w.visit(http.MethodGet, "/p.html", "", "Host", "box.s3.example.org")
}

// expectServed checks that the walk has reached the page in each way that is known.
func (w *pageWalk) expectServed(ways ...string) {
	w.t.Helper()
	for _, way := range ways {
		if !slices.ContainsFunc(w.served, func(s string) bool { return strings.Contains(s, way) }) {
			w.t.Errorf("no request with %q has brought the page: %q", way, w.served)
		}
	}
}

// A devnet has all that a gateway serves on one port: the API, the console, S3 and sites. floe s3 has a port of its own.
func TestStoredPagesRunNoScriptOnAnyRoute(t *testing.T) {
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
	box, err := bucket.Create(t.Context(), net.Client(), "box", bucket.CreateOptions{Epochs: 3, Public: true}, bucket.Config{})
	if err != nil {
		t.Fatal(err)
	}
	id, secret, err := net.S3Key()
	if err != nil {
		t.Fatal(err)
	}
	shared := s3Client{t, net.URL(), id, secret, net}
	browser := &pageWalk{s3Client: shared}
	browser.walkAPI(browser.storeEverywhere())
	browser.expectServed("by-object-id", "byte-range", "/stream", "GET /v1alpha/blobs/concat", "POST /v1alpha/blobs/concat", "by-quilt-id", "by-quilt-patch-id", "/v1/buckets/")

	own, _ := startGateway(t, net, net.Client(), t.TempDir())
	for _, w := range []*pageWalk{{s3Client: shared, signs: true}, {s3Client: own, signs: true}, {s3Client: own}} {
		w.walkS3()
		w.expectServed("/box/p.html")
	}

	// Only the host of a site runs its scripts, and that host has no API.
	host := site.Name{Pool: box.Pool().ID}.String() + "." + site.LocalDomain
	if a := browser.ask(http.MethodGet, "/p.html", "", "Host", host); string(a.body) != storedPage || a.Header.Get("Origin-Agent-Cluster") != "?1" {
		t.Errorf("the site: got %s with %v", a.body, a.Header)
	}
	if a := browser.ask(http.MethodGet, "/v1/buckets/box", "", "Host", host); a.StatusCode != http.StatusNotFound {
		t.Errorf("the API on the site's host: got %d %s", a.StatusCode, a.body)
	}
}
