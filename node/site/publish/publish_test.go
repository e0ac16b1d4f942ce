package publish_test

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/longtest"
	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/client"
	"github.com/floe-storage/floe/node/devnet"
	"github.com/floe-storage/floe/node/share/browsertest"
	"github.com/floe-storage/floe/node/site"
	"github.com/floe-storage/floe/node/site/publish"
)

func file(text string) *fstest.MapFile {
	return &fstest.MapFile{Data: []byte(text), ModTime: time.Unix(1, 0)}
}

func openNetwork(t *testing.T) *devnet.Net {
	t.Helper()
	if testing.Short() {
		t.Skip("runs a network")
	}
	net, err := devnet.Open(t.Context(), devnet.Config{Dir: t.TempDir(), Nodes: 4, Shards: 12, HTTP: "127.0.0.1:0"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := net.Close(); err != nil {
			t.Error(err)
		}
	})
	return net
}

// publishFolder publishes a folder, and returns how many transactions that took.
func publishFolder(t *testing.T, s *client.Session, name string, dir fs.FS) (*publish.Result, uint64) {
	t.Helper()
	before := readNonce(t, s)
	f, err := publish.ReadFolder(t.Context(), dir)
	if err != nil {
		t.Fatal(err)
	}
	r, err := f.Publish(t.Context(), s, name, publish.Options{Epochs: 2})
	if err != nil {
		t.Fatal(err)
	}
	return r, readNonce(t, s) - before
}

func readNonce(t *testing.T, s *client.Session) (nonce uint64) {
	t.Helper()
	err := s.Ledger.View(t.Context(), func(r ledger.Reader, _ uint64) error {
		account, err := ledger.ReadAccount(r, s.Wallet.Address())
		nonce = account.Nonce
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return nonce
}

// address returns the address of a site at the gateway of a network.
func address(net *devnet.Net, name site.Name) string {
	_, port, _ := strings.Cut(strings.TrimPrefix(net.URL(), "http://"), ":")
	return "http://" + name.String() + "." + site.LocalDomain + ":" + port
}

// get returns the status and the beginning of the body. It follows no redirects.
func get(t *testing.T, text string) string {
	t.Helper()
	c := publish.NewClient(time.Minute)
	c.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, text, http.NoBody)
	if err != nil {
		t.Fatal(err)
	}
	answer, err := c.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	b, err := io.ReadAll(answer.Body)
	if err != nil {
		t.Fatal(err)
	}
	return strings.TrimSpace(fmt.Sprintf("%d %s%.60s", answer.StatusCode, answer.Header.Get("Location"), b))
}

// A folder becomes a site, changes, and goes back. Each publishing takes two transactions, and only changes are stored.
func TestPublish(t *testing.T) {
	t.Parallel()
	net := openNetwork(t)
	s := net.Client()
	dir := fstest.MapFS{
		"index.html": file("first"), "about.html": file("about"), "docs/index.html": file("docs"), "404.html": file("lost"), ".env": file("secret"),
		"_redirects": file("/old /about 302\n/private/* /about 302"), "ws-resources.json": file(`{"ignore": ["/notes/*"], "routes": {"/app/*": "/app.html"}}`),
		"notes/a.txt": file("draft"), "app.html": file("app"), "same.html": file("first"),
	}
	for i := range 300 { // far more than a quilt has patches
		dir[fmt.Sprintf("many/%d.txt", i)] = file(fmt.Sprint("file ", i))
	}
	r, sent := publishFolder(t, s, "blog", dir)
	if r.Changed != 308 || sent != 3 { // the pool, its anchor, and the files
		t.Errorf("%d files stored with %d transactions, want 308 with three", r.Changed, sent)
	}
	name := site.Name{Pool: r.Bucket.Pool().ID}
	at := address(net, name)
	compare := func(at string, want map[string]string) {
		t.Helper()
		for path, answer := range want {
			if got := get(t, at+path); got != answer {
				t.Errorf("%s%s: got %q, want %q", at, path, got, answer)
			}
		}
	}
	compare(at, map[string]string{
		"/": "200 first", "/about": "200 about", "/about.html": "200 about", "/docs": "302 /docs/", "/docs/": "200 docs", "/nothing": "404 lost",
		"/old": "302 /about", "/app/view": "200 app", "/many/7.txt": "200 file 7", "/many/299.txt": "200 file 299", "/same": "200 first",
		"/.env": "404 lost", "/notes/a.txt": "404 lost", "/_redirects": "404 lost", "/v1/api": "404 lost", "/metrics": "404 lost",
	})
	compare(net.URL(), map[string]string{"/site/" + name.String() + "/a%20b?c": "302 " + strings.TrimPrefix(at, "http:") + "/a%20b?c"})
	first := r.Bucket.Tree().History()[0].Height

	page := strings.Repeat("a page ", 800_000/7)
	dir["about.html"] = file("about us")
	dir["large.html"] = file(page)                                                        // the pool has to grow
	dir["index.html"] = &fstest.MapFile{Data: []byte("first"), ModTime: time.Unix(99, 0)} // built again
	delete(dir, "app.html")
	dir["ws-resources.json"] = file("{}")
	r, sent = publishFolder(t, s, "blog", dir)
	if r.Changed != 4 || r.Removed != 1 || r.Same != 305 || r.Bytes != int64(len("about us{}draft"+page)) || sent != 1 { // the draft is no longer ignored
		t.Errorf("got %+v with %d transactions, want 4 changed and 1 removed", r, sent)
	}
	stored, ok := r.Bucket.Tree().Lookup("large.html")
	if blob, err := s.Open(t.Context(), stored.Content.Blob); !ok || err != nil || blob.Size() > 2*int64(len(page)) {
		t.Errorf("a change of %d bytes is in a blob of %v bytes, %v", len(page), blob, err)
	}
	changed := map[string]string{"/about": "200 about us", "/app/view": "404 lost", "/many/7.txt": "200 file 7", "/large": "200 " + page[:60]}
	poll(t, func() bool { return get(t, at+"/about") == changed["/about"] })
	compare(at, changed)
	compare(address(net, site.Name{Pool: name.Pool, Version: first}), map[string]string{"/about": "200 about", "/app/view": "200 app"})
	if r, sent = publishFolder(t, s, "blog", dir); r.Changed+r.Removed != 0 || sent != 0 {
		t.Errorf("got %+v with %d transactions for the same folder", r, sent)
	}

	portal, err := url.Parse(at + "/")
	if err != nil {
		t.Fatal(err)
	}
	rules, err := site.ReadRules(r.Bucket)
	if err != nil {
		t.Fatal(err)
	}
	compared, different, err := publish.Verify(t.Context(), publish.NewClient(time.Minute), portal, r.Bucket.Tree(), rules)
	if compared != 307 || len(different) > 0 || err != nil {
		t.Errorf("verify: got %d files compared, different %v, %v", compared, different, err)
	}
	if _, different, err := publish.Verify(t.Context(), publish.NewClient(time.Minute), portal, r.Bucket.Tree().At(first), rules); len(different) != 2 || err != nil {
		t.Errorf("verify an older tree: got %v, %v, want about.html and app.html", different, err)
	}

	if r, err = publish.Rollback(t.Context(), r.Bucket, first); err != nil || r.Bytes != 0 || r.Changed != 3 {
		t.Errorf("rollback: got %+v, %v", r, err)
	}
	poll(t, func() bool { return get(t, at+"/about") == "200 about" })
	compare(at, map[string]string{"/app/view": "200 app"})
	if _, err := publish.Rollback(t.Context(), r.Bucket, 1); !errors.Is(err, publish.ErrVersion) {
		t.Errorf("rollback to no version: got %v, want %v", err, publish.ErrVersion)
	}
}

// poll waits until a gateway has seen a change.
func poll(t *testing.T, done func() bool) {
	t.Helper()
	for end := time.Now().Add(time.Minute); !done(); time.Sleep(bucket.Freshness / 4) {
		if time.Now().After(end) {
			t.Fatal("the change is not seen after a minute")
		}
	}
}

func TestReadFolder(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		dir    fstest.MapFS
		fault  string
		notice string
	}{
		"empty":    {fstest.MapFS{".git/config": file("")}, "no files", ""},
		"no index": {fstest.MapFS{"a.html": file("")}, "", "there is no index.html"},
		"loop":     {fstest.MapFS{"index.html": file(""), "_redirects": file("/a /b\n/b /a")}, "in a circle", ""},
		"route":    {fstest.MapFS{"index.html": file(""), "ws-resources.json": file(`{"routes": {"/*": "/x"}}`)}, "no file /x", ""},
		"hidden":   {fstest.MapFS{"index.html": file(""), ".git/config": file("")}, "", `left out ".git"`},
		"script":   {fstest.MapFS{"index.html": file(""), "a\n<script>.html": file("")}, "", `left out "a\n<script>.html"`},
		"line":     {fstest.MapFS{"index.html": file(""), "_redirects": file("/a")}, "", "left out _redirects, line 1"},
	} {
		f, err := publish.ReadFolder(t.Context(), tt.dir)
		if (err == nil) != (tt.fault == "") || err != nil && !strings.Contains(err.Error(), tt.fault) {
			t.Errorf("%s: got %v, want %q", name, err, tt.fault)
		}
		if err == nil && (len(f.Notices) != 1 || !strings.Contains(f.Notices[0], tt.notice)) {
			t.Errorf("%s: got notices %q, want %q", name, f.Notices, tt.notice)
		}
	}
}

func TestDefaultName(t *testing.T) {
	t.Parallel()
	for dir, want := range map[string]string{
		"/home/ada/blog": "blog", "/home/ada/blog/public": "blog", "/home/ada/My Blog/dist": "my-blog", "/": "", "/x": "", "/home/ada/dist/out/build": "",
	} {
		if got := publish.DefaultName(dir); got != want {
			t.Errorf("%s: got %q, want %q", dir, got, want)
		}
	}
}

// readingPage keeps a secret, and opens another site, which reports what it can read of it.
const readingPage = `<!DOCTYPE html><title>site</title><body><script>
const other = new URLSearchParams(location.search).get("other"), api = new URLSearchParams(location.search).get("api");
const attempt = async (what) => { try { return String(await what()); } catch (e) { return e.name; } };
(async () => {
	if (other) {
		localStorage.secret = document.cookie = "secret=1";
		location = other + "/?api=" + encodeURIComponent(api) + "&first=" + encodeURIComponent(location.origin);
		return;
	}
	const first = new URLSearchParams(location.search).get("first"), frame = document.createElement("iframe");
	frame.src = first + "/plain.html";
	document.body.append(frame);
	await new Promise((done) => { frame.onload = done; });
	const report = {
		storage: String(localStorage.secret), cookie: document.cookie,
		frame: await attempt(() => frame.contentWindow.localStorage.secret),
		fetched: await attempt(async () => (await fetch(first + "/plain.html")).text()),
		spent: await attempt(async () => (await fetch(api + "/v1/blobs", {method: "PUT", body: "of a site"})).status),
		own: await attempt(async () => (await fetch("/v1/blobs", {method: "PUT", body: "of a site"})).status),
	};
	await fetch("REPORTS", {method: "POST", mode: "no-cors", body: JSON.stringify(report)});
})();
</script>`

// Two sites cannot read each other's storage or pages, and neither can spend the money of the gateway.
func TestLongBrowserOrigins(t *testing.T) {
	longtest.SkipUnlessWanted(t)
	t.Parallel()
	browser := browsertest.Find(t)
	net := openNetwork(t)
	reports := browsertest.NewReports()
	server := newServer(t, reports)
	sites := make([]string, 2)
	for i := range sites {
		dir := fstest.MapFS{"index.html": file(strings.ReplaceAll(readingPage, "REPORTS", server)), "plain.html": file("plain")}
		r, _ := publishFolder(t, net.Client(), fmt.Sprint("site-", i), dir)
		sites[i] = address(net, site.Name{Pool: r.Bucket.Pool().ID})
	}
	before := readNonce(t, net.Client())
	var got map[string]string
	browsertest.Show(t, browser, sites[0]+"/?"+url.Values{"other": {sites[1]}, "api": {net.URL()}}.Encode(), reports, &got)
	for what, want := range map[string]string{
		"storage": "undefined", "cookie": "", "frame": "SecurityError", "fetched": "TypeError", "spent": "TypeError", "own": "405",
	} {
		if got[what] != want {
			t.Errorf("%s: got %q, want %q", what, got[what], want)
		}
	}
	if spent := readNonce(t, net.Client()) - before; spent != 0 {
		t.Errorf("the sites have sent %d transactions", spent)
	}
}

func newServer(t *testing.T, h http.Handler) string {
	t.Helper()
	server := httptest.NewServer(h)
	t.Cleanup(server.Close)
	return server.URL
}
