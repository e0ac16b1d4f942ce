package share_test

import (
	"bytes"
	"crypto/cipher"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"filippo.io/age"
	"golang.org/x/crypto/chacha20poly1305"

	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/longtest"
	"github.com/floe-storage/floe/node/share"
	"github.com/floe-storage/floe/node/share/browsertest"
)

const sunscreen = "Ladies and Gentlemen of the class of '99: If I could offer you only one tip for the future, sunscreen would be it."

// scriptCase is a message with its key, in hexadecimal. Plain is empty if it cannot be opened.
type scriptCase struct{ Name, Key, Nonce, More, Plain, Sealed string }

// fileCase is a part of a shared file with its SHA-256, or the problem with its link.
type fileCase struct {
	Link             string
	Size, Start, End int
	Sum, Problem     string
}

type scriptCases struct {
	Sealed, Streams []scriptCase
	Files           []fileCase
	Accounts        []accountCase
}

// accountCase is an account's secret, in hexadecimal, with its address.
type accountCase struct{ Secret, Address string }

// cases returns the vectors of RFC 8439 and others, and serves files that the age library has written.
func cases(t *testing.T, mux *http.ServeMux) scriptCases {
	t.Helper()
	text := hex.EncodeToString([]byte(sunscreen))
	all := scriptCases{
		Streams: []scriptCase{{
			Name: "RFC 8439, 2.4.2", Key: "000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f", Nonce: "000000000000004a00000000", Plain: text,
			Sealed: "6e2e359a2568f98041ba0728dd0d6981e97e7aec1d4360c20a27afccfd9fae0bf91b65c5524733ab8f593dabcd62b3571639d624e65152ab8f530c359f0861d8" +
				"07ca0dbf500d6a6156a38e088a22b65e52bc514d16ccf806818ce91ab77937365af90bbf74a35be6b40b8eedf2785e42874d",
		}},
		Sealed: []scriptCase{{
			Name: "RFC 8439, 2.8.2", Key: "808182838485868788898a8b8c8d8e8f909192939495969798999a9b9c9d9e9f", Nonce: "070000004041424344454647",
			More: "50515253c0c1c2c3c4c5c6c7", Plain: text,
			Sealed: "d31a8d34648e60db7b86afbc53ef7ec2a4aded51296e08fea9e2b5a736ee62d63dbea45e8ca9671282fafb69da92728b1a71de0a9e060b2905d6a5b67ecd3b36" +
				"92ddbd7f2d778b8c9803aee328091b58fab324e4fad675945585808b4831d7bc3ff4def08e4b7a9de576d26586cec64b6116" + "1ae10b594f09e26a7e902ecbd0600691",
		}},
	}
	rng := rand.New(rand.NewPCG(1, 2))
	random := func(n int) []byte {
		b := make([]byte, n)
		for i := range b {
			b[i] = byte(rng.Uint32())
		}
		return b
	}
	for n := range 70 {
		key, nonce, more, plain := random(32), random(12), random(n%19), random(n*n%211)
		if n%5 == 0 { // numbers near the modulus
			key, plain = bytes.Repeat([]byte{0xff}, 32), bytes.Repeat([]byte{0xff}, n)
		}
		aead, err := chacha20poly1305.New(key)
		if err != nil {
			t.Fatal(err)
		}
		c := seal(aead, nonce, more, plain)
		c.Name, c.Key = fmt.Sprintf("message %d", n), hex.EncodeToString(key)
		all.Sealed = append(all.Sealed, c)
		c.Name, c.Plain = c.Name+", changed", ""
		last := "0"
		if strings.HasSuffix(c.Sealed, "0") {
			last = "1"
		}
		c.Sealed = c.Sealed[:len(c.Sealed)-1] + last
		all.Sealed = append(all.Sealed, c)
	}
	for i, n := range []int{0, 1, 1000, 65535, 65536, 65537, 131072, 300000} {
		data := random(n)
		link := serveFile(t, mux, i, data)
		for _, part := range [][2]int{{0, n}, {n / 2, n}, {n / 3, n / 2}, {max(n-1, 0), n}} {
			sum := sha256.Sum256(data[part[0]:part[1]])
			all.Files = append(all.Files, fileCase{Link: link, Size: n, Start: part[0], End: part[1], Sum: hex.EncodeToString(sum[:])})
		}
		if n == 1000 {
			before, after, _ := strings.Cut(link, "#")
			other := base64.RawURLEncoding.EncodeToString(make([]byte, 16))
			all.Files = append(all.Files,
				fileCase{Link: before, Problem: "The link is incomplete: its end, from # on, has the key."},
				fileCase{Link: before + "#" + other + "/a", Problem: "The key in the link does not open this file."},
				fileCase{Link: before + "#" + after[:10], Problem: "The key in the link does not open this file."},
				fileCase{Link: before + "#%%%/a", Problem: "The key in the link does not open this file."},
				fileCase{Link: strings.Replace(link, "/a", "/until-2020-01-31/a", 1), Problem: "This link ended on 2020-01-31."},
				fileCase{Link: "/open/gone#" + after, Problem: "This file is no longer there: its time has ended, or it was deleted."},
				fileCase{Link: "/open/behind#" + after, Problem: "The gateway says: the ledger is behind."},
				fileCase{Link: "/open/", Problem: "This is no link to a shared file."})
		}
	}
	for range 3 {
		secret := random(ed25519.SeedSize)
		address := ledger.AddressOf(ed25519.NewKeyFromSeed(secret).Public().(ed25519.PublicKey))
		all.Accounts = append(all.Accounts, accountCase{hex.EncodeToString(secret), address.String()})
	}
	all.Files = append(all.Files, policyCases(t, mux)...)
	return all
}

func seal(aead cipher.AEAD, nonce, more, plain []byte) scriptCase {
	return scriptCase{
		Nonce: hex.EncodeToString(nonce), More: hex.EncodeToString(more), Plain: hex.EncodeToString(plain),
		Sealed: hex.EncodeToString(aead.Seal(nil, nonce, plain, more)),
	}
}

// sealFile returns an age file and its key.
func sealFile(t *testing.T, data []byte) (sealed, key []byte) {
	t.Helper()
	identity, err := age.GenerateX25519Identity()
	if err != nil {
		t.Fatal(err)
	}
	var b bytes.Buffer
	w, err := age.Encrypt(&b, identity.Recipient())
	if err == nil {
		_, err = w.Write(data)
		err = errors.Join(err, w.Close())
	}
	if err != nil {
		t.Fatal(err)
	}
	last := bytes.Index(b.Bytes(), []byte("\n---")) + 1
	end := last + bytes.IndexByte(b.Bytes()[last:], '\n') + 1
	if key, err = age.DecryptHeader(b.Bytes()[:end], identity); err != nil {
		t.Fatal(err)
	}
	return b.Bytes(), key
}

// serveFile encrypts a file and serves it as a gateway does. It returns the link without the host.
func serveFile(t *testing.T, mux *http.ServeMux, number int, data []byte) string {
	t.Helper()
	sealed, key := sealFile(t, data)
	id := fmt.Sprintf("blob-%d", number)
	serveSealed(mux, id, sealed)
	text, err := share.Link{Gateway: "http://gateway", ID: id, Key: key, Name: "folder/a b.txt"}.Format()
	if err != nil {
		t.Fatal(err)
	}
	return strings.Replace(strings.TrimPrefix(text, "http://gateway"), "/a%20b.txt", "/a", 1)
}

// serveSealed serves an encrypted file as a gateway does.
func serveSealed(mux *http.ServeMux, id string, sealed []byte) {
	mux.HandleFunc("/v1/blobs/"+id, func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Access-Control-Allow-Origin", "*")
		w.Header().Set("Access-Control-Expose-Headers", "*")
		w.Header().Set("Content-Type", "application/octet-stream")
		http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(sealed))
	})
}

// newGateway serves the cases, and answers like a gateway.
func newGateway(t *testing.T) (*httptest.Server, *http.ServeMux, int) {
	t.Helper()
	mux := http.NewServeMux()
	all := cases(t, mux)
	mux.HandleFunc("/cases", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Access-Control-Allow-Origin", "*")
		_ = json.NewEncoder(w).Encode(all) // the script complains if it is cut
	})
	mux.HandleFunc("/v1/blobs/behind", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Access-Control-Allow-Origin", "*")
		w.WriteHeader(http.StatusServiceUnavailable)
		_, _ = fmt.Fprint(w, `{"error": {"message": "the ledger is behind"}}`) // as above
	})
	mux.HandleFunc("/v1/blobs/gone", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Access-Control-Allow-Origin", "*")
		w.WriteHeader(http.StatusNotFound)
	})
	mux.Handle("/open/floe.js", share.Library())
	mux.Handle("/open/keys.js", share.Keys())
	mux.Handle("/open/worker.js", share.Worker())
	mux.HandleFunc("/open/", func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Has("policy") {
			share.PolicyPage().ServeHTTP(w, r)
		} else {
			share.Page().ServeHTTP(w, r)
		}
	})
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	return server, mux, len(all.Files) + len(all.Sealed) + len(all.Streams) + len(all.Accounts)
}

// scriptResult is what the script in testdata reports.
type scriptResult struct {
	Faults  []string
	Checked int
}

func (r scriptResult) compare(t *testing.T, want int) {
	t.Helper()
	for _, fault := range r.Faults {
		t.Error(fault)
	}
	if r.Checked != want {
		t.Errorf("the script has checked %d cases, want %d", r.Checked, want)
	}
}

func readTestdata(t *testing.T, name string) string {
	t.Helper()
	b, err := os.ReadFile("testdata/" + name)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

// The script opens what other implementations have encrypted, in node.
func TestScript(t *testing.T) {
	t.Parallel()
	server, _, want := newGateway(t)
	runScript(t, server.URL).compare(t, want)
}

// runScript has node check the cases of a server.
func runScript(t *testing.T, server string) (r scriptResult) {
	t.Helper()
	node, err := exec.LookPath("node")
	if err != nil {
		t.Skip("needs node")
	}
	library := httptest.NewRecorder()
	share.Library().ServeHTTP(library, nil)
	share.Keys().ServeHTTP(library, nil)
	script := library.Body.String() + readTestdata(t, "check.js") + fmt.Sprintf("check(floe, %q).then((r) => console.log(JSON.stringify(r)));", server)
	cmd := exec.CommandContext(t.Context(), node)
	cmd.Stdin, cmd.Stderr = strings.NewReader(script), os.Stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(out, &r); err != nil {
		t.Fatalf("%.300s: %v", out, err)
	}
	return r
}

// A page of another origin opens shared files with the script of a gateway.
func TestLongBrowserScript(t *testing.T) {
	longtest.SkipUnlessWanted(t)
	t.Parallel()
	browser := browsertest.Find(t)
	gateway, _, want := newGateway(t)
	reports := browsertest.NewReports()
	mux := http.NewServeMux()
	mux.Handle("/report", reports)
	mux.HandleFunc("/", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/html")
		_, _ = fmt.Fprintf(w, `<!DOCTYPE html><script src="%[1]s/open/floe.js"></script><script src="%[1]s/open/keys.js"></script><script>%[2]s
check(floe, %[1]q).catch((e) => ({faults: [String(e)]})).then((r) => fetch("/report", {method: "POST", body: JSON.stringify(r)}));</script>`,
			gateway.URL, readTestdata(t, "check.js")) // the browser complains if it is cut
	})
	elsewhere := httptest.NewServer(mux)
	defer elsewhere.Close()
	var r scriptResult
	browsertest.Show(t, browser, elsewhere.URL, reports, &r)
	r.compare(t, want)
}

func TestFormatLink(t *testing.T) {
	t.Parallel()
	key := bytes.Repeat([]byte{0xfb}, share.KeySize)
	last := time.Date(2027, 1, 31, 0, 0, 0, 0, time.UTC)
	for _, tt := range []struct {
		link share.Link
		want string
	}{
		{share.Link{Gateway: "http://localhost:31415", ID: "ID", Key: key, Name: "2026/a b#.jpg"}, "http://localhost:31415/open/ID#-_v7-_v7-_v7-_v7-_v7-w/a%20b%23.jpg"},
		{share.Link{Gateway: "https://x.org/", ID: "ID", Key: key, Name: "a", Until: last}, "https://x.org/open/ID#-_v7-_v7-_v7-_v7-_v7-w/until-2027-01-31/a"},
		{share.Link{Gateway: "https://x.org", ID: "ID", Name: "a"}, "https://x.org/open/ID#/a"},
		{share.Link{Gateway: "https://x.org", ID: "ID", Policy: "0x1f", Name: "a", Until: last}, "https://x.org/open/ID?policy=0x1f#/until-2027-01-31/a"},
		{share.Link{Gateway: "x.org", ID: "ID"}, ""},
		{share.Link{Gateway: "file:///x", ID: "ID"}, ""},
	} {
		got, err := tt.link.Format()
		if got != tt.want || (err == nil) != (tt.want != "") {
			t.Errorf("%+v: got %s, %v, want %s", tt.link, got, err, tt.want)
		}
	}
}
