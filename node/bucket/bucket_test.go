package bucket_test

import (
	"bytes"
	"crypto/ed25519"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"testing/iotest"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/longtest"
	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/bucket/tree"
	"github.com/floe-storage/floe/node/client"
	"github.com/floe-storage/floe/node/devnet"
)

// upload returns a file with reproducible bytes.
func upload(path string, seed uint64, size int) (bucket.Upload, []byte) {
	data := make([]byte, size)
	rng := rand.New(rand.NewPCG(seed, uint64(size)))
	for i := range data {
		data[i] = byte(rng.Uint32())
	}
	return bucket.Upload{
		Entry: tree.Entry{Path: path, Modified: time.Unix(int64(seed), 5), Type: "text/plain", Executable: seed%2 == 1},
		Open:  func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(data)), nil },
	}, data
}

type network struct {
	t   *testing.T
	net *devnet.Net
}

// session joins the network with an account that has money.
func (n network) session(key ed25519.PrivateKey) *client.Session {
	n.t.Helper()
	ctx := n.t.Context()
	s, err := client.Dial(ctx, client.DialConfig{Bootstrap: n.net.Bootstrap(), Root: n.net.Card().Root, Account: key})
	if err != nil {
		n.t.Fatal(err)
	}
	n.t.Cleanup(func() { _ = s.Close() })
	balance, err := s.Wallet.Balance(ctx)
	if err == nil && balance == 0 {
		_, err = n.net.Client().Wallet.Send(ctx, ledger.Send{To: s.Wallet.Address(), Amount: 100 * ledger.FrostPerWAL})
	}
	if err != nil {
		n.t.Fatal(err)
	}
	n.catchUp(s)
	return s
}

// catchUp waits until a session sees everything that was written so far. Its peer may be some blocks behind the one
// through which that was written.
func (n network) catchUp(s *client.Session) {
	n.t.Helper()
	newest, height := uint64(0), uint64(0)
	for i := range n.net.Card().Nodes {
		newest = max(newest, n.net.Node(i).Height())
	}
	for height+1 < newest { // the newest block only proves the state before it
		if err := s.Ledger.View(n.t.Context(), func(_ ledger.Reader, at uint64) error { height = at; return nil }); err != nil {
			n.t.Fatal(err)
		}
	}
}

func newKey(t *testing.T) ed25519.PrivateKey {
	t.Helper()
	_, key, err := ed25519.GenerateKey(nil)
	if err != nil {
		t.Fatal(err)
	}
	return key
}

func TestLongBucket(t *testing.T) {
	longtest.SkipUnlessWanted(t)
	t.Parallel()
	testBucket(t, false)
}

func TestLongPublicBucket(t *testing.T) {
	longtest.SkipUnlessWanted(t)
	t.Parallel()
	testBucket(t, true)
}

// testBucket stores files on one machine. Another one finds them with nothing but the account's key. They are changed,
// moved, removed and shared with another account.
func testBucket(t *testing.T, public bool) {
	t.Helper()
	net, err := devnet.Open(t.Context(), devnet.Config{Dir: t.TempDir(), Nodes: 4, Shards: 12, HTTP: "127.0.0.1:0"})
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := net.Close(); err != nil {
			t.Error(err)
		}
	}()
	network{t, net}.tryBucket(t, public)
}

func (n network) tryBucket(t *testing.T, public bool) {
	key := newKey(t)
	owner := n.session(key)
	ctx := t.Context()
	cfg := bucket.Config{CacheDir: t.TempDir()}
	b, err := bucket.Create(ctx, owner, "photos", bucket.CreateOptions{Public: public, Epochs: 3}, cfg)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := bucket.Create(ctx, owner, "photos", bucket.CreateOptions{}, cfg); !errors.Is(err, bucket.ErrExists) {
		t.Errorf("a second bucket of one name: got %v, want %v", err, bucket.ErrExists)
	}

	first, _ := upload("some/small.txt", 1, 2000)
	link := bucket.Upload{Entry: tree.Entry{Path: "link", Kind: tree.Link, Target: "some/small.txt"}}
	if _, err := b.Put(ctx, []bucket.Upload{first, link}, nil); err != nil {
		t.Fatal(err)
	}
	if err := fstest.TestFS(b, "some/small.txt", "link"); err != nil {
		t.Errorf("as a file system: %v", err)
	}
	for _, name := range []string{"some/small.txt", "link"} {
		if err := b.Remove(name); err != nil {
			t.Fatal(err)
		}
	}

	want := map[string][]byte{}
	var uploads []bucket.Upload
	sizes := map[string]int{"empty": 0, "one": 1, "2026/Übung.txt": 5000, "large": 400_000, "larger than a blob": 4_000_000, "white space at the end ": 10}
	for i := range 12 {
		sizes[fmt.Sprintf("2026/small %d", i)] = 100 + 300*i
	}
	seed := uint64(0)
	for _, path := range slices.Sorted(maps.Keys(sizes)) {
		seed++
		size := sizes[path]
		u, data := upload(path, seed, size)
		uploads, want[path] = append(uploads, u), data
	}
	twin, _ := upload("a second name", 99, 0)
	twin.Open = uploads[0].Open
	uploads, want[twin.Path] = append(uploads, twin), want[uploads[0].Path]
	uploads = append(uploads, bucket.Upload{Entry: tree.Entry{Path: "2026/link", Kind: tree.Link, Target: "../one", Modified: time.Unix(1, 0)}})
	r, err := b.Put(ctx, uploads, nil)
	if err != nil {
		t.Fatal(err)
	}
	if r.Files != len(uploads) || r.Cost == 0 {
		t.Errorf("got %+v, want %d files that cost something", r, len(uploads))
	}
	delete(want, "2026/link")
	check := func(b *bucket.Bucket) {
		t.Helper()
		v, ok := b.Tree().Lookup("2026/link")
		if !ok || v.Target != "../one" {
			t.Errorf("got link %+v", v.Entry)
		}
		links := map[string][]byte{"2026/link": nil}
		if got, all := b.Tree().Len(), len(want)+len(links); got != all {
			t.Errorf("got %d files, want %d", got, all)
		}
		for path, data := range want {
			checkFile(t, b, path, data)
		}
	}
	check(b)
	priced, err := bucket.Create(ctx, owner, "priced", bucket.CreateOptions{Public: public, Epochs: 3}, cfg)
	if err != nil {
		t.Fatal(err)
	}
	n.tryCosts(t, priced)

	// Storing the same files again costs nothing.
	if r, err := b.Put(ctx, uploads, nil); err != nil || r.Cost != 0 || r.Same != len(uploads) {
		t.Errorf("again: got %+v, %v", r, err)
	}
	// Another machine sees the same files, with the key alone or with a cache.
	for _, dir := range []string{"", cfg.CacheDir} {
		other, err := bucket.Open(ctx, n.session(key), "photos", bucket.Config{CacheDir: dir})
		if err != nil {
			t.Fatal(err)
		}
		check(other)
	}
	// Change, move and remove.
	u, data := upload("one", 1000, 777)
	if _, err := b.Put(ctx, []bucket.Upload{u}, nil); err != nil {
		t.Fatal(err)
	}
	want["one"] = data
	if _, err := b.Move(ctx, map[string]string{"large": "moved/large", "one": "empty", "empty": "one"}); err != nil {
		t.Fatal(err)
	}
	want["moved/large"], want["one"], want["empty"] = want["large"], want["empty"], want["one"]
	delete(want, "large")
	if _, err := b.Delete(ctx, "2026/small 3", "2026/small 4", "larger than a blob"); err != nil {
		t.Fatal(err)
	}
	delete(want, "larger than a blob")
	delete(want, "2026/small 3")
	delete(want, "2026/small 4")
	if _, err := b.Delete(ctx, "2026/small 3"); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("removed twice: got %v, want %v", err, fs.ErrNotExist)
	}
	check(b)
	used := b.Pool().Used
	if count, err := b.Clean(ctx, time.Now().Add(time.Hour)); err != nil || count == 0 || b.Pool().Used+2*4_000_000 > used { // the parts of the large file, encoded
		t.Errorf("cleaned %d blobs (%v), %d of %d bytes are used", count, err, b.Pool().Used, used)
	}
	fresh, err := bucket.Open(ctx, n.session(key), "photos", bucket.Config{})
	if err != nil {
		t.Fatal(err)
	}
	check(fresh)
	n.tryNonsense(t, b, cfg)
	check(b)
	n.trySharing(t, b, check)
	n.tryResuming(t, b)
	n.tryTwoMachines(t, key)
}

// tryTwoMachines lets two machines of one account write to a bucket at once, with several requests on each. They use
// each other's room, and see the same tree in the end.
func (n network) tryTwoMachines(t *testing.T, key ed25519.PrivateKey) {
	t.Helper()
	ctx := t.Context()
	var machines []*bucket.Bucket
	var writing errgroup.Group
	for m := range 2 {
		b, err := bucket.Open(ctx, n.session(key), "photos", bucket.Config{})
		if err != nil {
			t.Fatal(err)
		}
		machines = append(machines, b)
		for i := range 4 {
			writing.Go(func() error {
				own, _ := upload(fmt.Sprintf("machine %d/%d", m, i), uint64(1000*m+i), 300_000)
				both, _ := upload("both", uint64(2000*m+i), 100)
				_, err := b.Put(ctx, []bucket.Upload{own, both}, nil)
				return err
			})
		}
	}
	if err := writing.Wait(); err != nil {
		t.Fatal(err)
	}
	var trees []string
	for _, b := range machines {
		n.catchUp(b.Session())
		if err := b.Refresh(ctx); err != nil {
			t.Fatal(err)
		}
		var tree strings.Builder
		for v := range b.Tree().WithPrefix("") {
			fmt.Fprintf(&tree, "%s %x\n", v.Path, v.Hash)
		}
		if got := strings.Count(tree.String(), "machine "); got != 8 || !strings.Contains(tree.String(), "both ") {
			t.Errorf("got %d files, want 8", got)
		}
		trees = append(trees, tree.String())
	}
	if trees[0] != trees[1] {
		t.Errorf("two machines see\n%s\nand\n%s", trees[0], trees[1])
	}
}

// tryResuming stores a large file again after an interruption. Though the file is encrypted, its parts are the same
// as before, so none is stored twice.
func (n network) tryResuming(t *testing.T, b *bucket.Bucket) {
	t.Helper()
	ctx := t.Context()
	u, data := upload("resumed", 77, 16_000_000)
	blobs := func(do func() error) uint64 {
		t.Helper()
		before := b.Pool().Count
		if err := do(); err != nil {
			t.Fatal(err)
		}
		return b.Pool().Count - before
	}
	want := blobs(func() error {
		whole, _ := upload("whole", 78, len(data))
		_, err := b.Put(ctx, []bucket.Upload{whole}, nil)
		return err
	})
	broken, opened := u, 0
	broken.Open = func() (io.ReadCloser, error) {
		if opened++; opened == 1 { // this call only hashes the file
			return u.Open()
		}
		return io.NopCloser(io.MultiReader(bytes.NewReader(data[:len(data)-10]), iotest.ErrReader(io.ErrClosedPipe))), nil
	}
	got := blobs(func() error {
		if _, err := b.Put(ctx, []bucket.Upload{broken}, nil); !errors.Is(err, io.ErrClosedPipe) {
			t.Fatalf("interrupted: got %v, want %v", err, io.ErrClosedPipe)
		}
		if _, ok := b.Tree().Lookup("resumed"); ok {
			t.Error("a file is there that was not stored as a whole")
		}
		_, err := b.Put(ctx, []bucket.Upload{u}, nil)
		return err
	})
	if got != want {
		t.Errorf("%d blobs are stored for the file, want %d", got, want)
	}
	checkFile(t, b, "resumed", data)
}

// tryNonsense stores malformed blobs in the pool that claim to belong to the bucket. It also damages the cache.
func (n network) tryNonsense(t *testing.T, b *bucket.Bucket, cfg bucket.Config) {
	t.Helper()
	ctx, s := t.Context(), b.Session()
	for i, attributes := range [][]ledger.Attribute{
		{{Key: "floe", Value: "changes"}},
		{{Key: "floe", Value: "bucket"}},
		{{Key: "floe", Value: "file"}, {Key: "floe-00", Value: "not base64"}},
		{{Key: "floe", Value: "file"}, {Key: "floe-00", Value: "AAAA"}},
		{{Key: "floe", Value: "file"}},
		{{Key: "floe", Value: "something new"}},
		nil,
	} {
		_, err := s.Store(ctx, fmt.Appendf(nil, "nonsense %d", i), client.StoreOptions{Pool: b.Pool().ID, Deletable: true, Attributes: attributes})
		if err != nil {
			t.Fatalf("%v: %v", attributes, err)
		}
	}
	if err := b.Refresh(ctx); err != nil {
		t.Errorf("with nonsense in the bucket: %v", err)
	}
	caches, err := filepath.Glob(filepath.Join(cfg.CacheDir, "*"))
	if err != nil || len(caches) == 0 {
		t.Fatalf("no cache (%v)", err)
	}
	for _, junk := range [][]byte{nil, []byte("junk"), append([]byte{2, 255, 255, 255, 7}, make([]byte, 1000)...)} {
		for _, path := range caches {
			if info, err := os.Stat(path); err == nil && info.IsDir() {
				continue // interrupted uploads
			}
			if err := os.WriteFile(path, junk, 0o600); err != nil {
				t.Fatal(err)
			}
		}
		again, err := bucket.Open(ctx, s, "photos", cfg)
		if err != nil || again.Tree().Len() != b.Tree().Len() {
			t.Errorf("with a cache of %d other bytes: got %v", len(junk), err)
		}
	}
}

// tryCosts compares the cost that Cost returns with the money that storing takes from the account.
func (n network) tryCosts(t *testing.T, b *bucket.Bucket) {
	t.Helper()
	ctx, wallet := t.Context(), b.Session().Wallet
	for name, sizes := range map[string][]int{"small": {10, 2000, 30_000}, "large": {200_000}, "in parts": {5_000_000}, "all": {5, 250_000, 1000}, "nothing": nil} {
		var uploads []bucket.Upload
		for i, size := range sizes {
			u, _ := upload(fmt.Sprintf("costs/%s %d", name, i), uint64(size+i), size)
			uploads = append(uploads, u)
		}
		want, err := b.Cost(ctx, uploads)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		before, err := wallet.Balance(ctx)
		if err != nil {
			t.Fatal(err)
		}
		got, err := b.Put(ctx, uploads, nil)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		after, err := wallet.Balance(ctx)
		if err != nil {
			t.Fatal(err)
		}
		if *got != *want || before-after != want.Cost {
			t.Errorf("%s: %d FROST were paid, and %+v returned; want %+v", name, before-after, *got, *want)
		}
	}
}

func checkFile(t *testing.T, b *bucket.Bucket, path string, data []byte) {
	t.Helper()
	f, err := b.Open(path)
	if err != nil {
		if !strings.HasSuffix(path, " ") { // fs.FS allows such a name too
			t.Errorf("%s: %v", path, err)
		}
		return
	}
	defer f.Close()
	got, err := io.ReadAll(f)
	if err != nil || !bytes.Equal(got, data) {
		t.Errorf("%s: got %d bytes (%v), want %d others", path, len(got), err, len(data))
	}
	from := int64(len(data) / 3)
	part := make([]byte, len(data)/2)
	if n, err := f.(io.ReaderAt).ReadAt(part, from); len(part) > 0 && (err != nil || !bytes.Equal(part, data[from:from+int64(len(part))])) {
		t.Errorf("%s: a range: got %d bytes (%v), want %d others", path, n, err, len(part))
	}
}

// trySharing shares a private bucket with another account, and then stops sharing it.
func (n network) trySharing(t *testing.T, b *bucket.Bucket, check func(*bucket.Bucket)) {
	t.Helper()
	ctx := t.Context()
	reader := n.session(newKey(t))
	open := func() (*bucket.Bucket, error) {
		return bucket.Open(ctx, reader, "photos", bucket.Config{Owner: b.Owner()})
	}
	if b.Public() {
		other, err := open()
		if err != nil {
			t.Fatal(err)
		}
		check(other)
		return
	}
	if _, err := open(); !errors.Is(err, bucket.ErrNoBucket) {
		t.Fatalf("a stranger opens a private bucket: got %v, want %v", err, bucket.ErrNoBucket)
	}
	identity, err := bucket.Identity(reader.Wallet)
	if err != nil {
		t.Fatal(err)
	}
	if err := b.Share(ctx, identity.Recipient().String()); err != nil {
		t.Fatal(err)
	}
	other, err := open()
	if err != nil {
		t.Fatal(err)
	}
	check(other)
	if err := b.Unshare(ctx, identity.Recipient().String()); err != nil {
		t.Fatal(err)
	}
	if _, err := open(); !errors.Is(err, bucket.ErrNoBucket) {
		t.Errorf("a former reader opens the bucket: got %v, want %v", err, bucket.ErrNoBucket)
	}
	check(b)
}
