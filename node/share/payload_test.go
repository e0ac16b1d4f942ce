package share_test

import (
	"bytes"
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"

	"filippo.io/age"
	"golang.org/x/crypto/chacha20poly1305"
)

const (
	chunkSize = 64 << 10
	nonceSize = 16

	changed   = "The file was changed on its way here."
	damaged   = "The file is damaged."
	notSealed = "The link is for an encrypted file, and the gateway has sent something else."
)

// payloadWriter makes age files chunk by chunk, also against the rules.
type payloadWriter struct {
	t         *testing.T
	head, key []byte // the header with the nonce; the file's key
}

// chunk returns a sealed chunk of zeros. flag is 1 for the last one.
func (p payloadWriter) chunk(number uint64, flag byte, size int) []byte {
	p.t.Helper()
	key, err := hkdf.Key(sha256.New, p.key, p.head[len(p.head)-nonceSize:], "payload", chacha20poly1305.KeySize)
	if err != nil {
		p.t.Fatal(err)
	}
	aead, err := chacha20poly1305.New(key)
	if err != nil {
		p.t.Fatal(err)
	}
	return aead.Seal(nil, append(binary.BigEndian.AppendUint64(make([]byte, 3), number), flag), make([]byte, size), nil)
}

func (p payloadWriter) file(chunks ...[]byte) []byte {
	return slices.Concat(p.head, slices.Concat(chunks...))
}

// flipped returns b with one bit changed.
func flipped(b []byte, at int) []byte {
	b = slices.Clone(b)
	b[at] ^= 1
	return b
}

// payloadCase is a stored file for a link with a key, and what the script has to say about it.
type payloadCase struct {
	stored  []byte
	size    int    // of the content, unless open has to refuse the file
	problem string // "": none
}

// payloadCases returns a case for each rule of the section "Payload" of age-encryption.org/v1, and for what comes before it.
func payloadCases(p payloadWriter) map[string]payloadCase {
	first, second, last := p.chunk(0, 0, chunkSize), p.chunk(1, 0, chunkSize), p.chunk(2, 1, 5)
	whole, wholeSize := p.file(first, second, last), 2*chunkSize+5
	nonce := len(p.head) - nonceSize
	return map[string]payloadCase{
		"chunks have 64 KiB, and the last one may be shorter": {whole, wholeSize, ""},
		"the last chunk may be full":                          {p.file(first, p.chunk(1, 1, chunkSize)), 2 * chunkSize, ""},
		"an empty payload has an empty last chunk":            {p.file(p.chunk(0, 1, 0)), 0, ""},

		"the nonce has 16 bytes":                   {p.head[:nonce+15], 0, damaged},
		"the payload key follows from the nonce":   {flipped(whole, nonce), 0, changed},
		"there is at least one chunk":              {p.file(), 0, changed},
		"an empty payload is authenticated":        {flipped(p.file(p.chunk(0, 1, 0)), len(p.head)), 0, changed},
		"a chunk has a whole tag":                  {p.file(first, p.chunk(1, 1, 0)[:15]), 0, changed},
		"only the last chunk may be short":         {p.file(p.chunk(0, 0, 5), p.chunk(1, 1, 5)), 0, changed},
		"no chunk is longer than 64 KiB":           {p.file(p.chunk(0, 1, chunkSize+1)), 0, changed},
		"the last chunk of a content is not empty": {p.file(first, p.chunk(1, 1, 0)), 0, changed},
		"the counter begins at zero":               {p.file(p.chunk(1, 1, 5)), 0, changed},
		"the counter gives the order":              {p.file(second, first, last), wholeSize, changed},
		"no chunk is left out":                     {p.file(first, last), 0, changed},
		"each chunk is authenticated":              {flipped(whole, len(p.head)+len(first)), wholeSize, changed},
		"the last chunk has the flag":              {p.file(first, p.chunk(1, 0, 5)), 0, changed},
		"the flag is 1":                            {p.file(p.chunk(0, 2, 5)), 0, changed},
		"no other chunk has the flag":              {p.file(p.chunk(0, 1, chunkSize), p.chunk(1, 1, 5)), chunkSize + 5, changed},
		"a file does not end after a chunk":        {p.file(first, second), 0, changed},
		"a file does not end within a chunk":       {whole[:len(whole)-1], 0, changed},
		"a file does not end with a tag's length":  {p.file(first, second[:16]), 0, changed},
		"nothing follows a short last chunk":       {append(slices.Clone(whole), 0), 0, changed},
		"nothing follows a full last chunk":        {p.file(p.chunk(0, 1, chunkSize), make([]byte, 16)), 0, changed},

		"the version is 1":                {bytes.Replace(whole, []byte("/v1\n"), []byte("/v2\n"), 1), 0, notSealed},
		"the file is encrypted":           {[]byte("plain text"), 0, notSealed},
		"the header's MAC has no padding": {slices.Concat(whole[:nonce-1], []byte("="), whole[nonce-1:]), 0, damaged},
	}
}

// A case without a size must fail in floe.open, so that nobody seeks in a file whose end is not proven. The script asks for no
// byte of it.
func TestBrowsersShowOnlyWhatTheKeyAuthenticates(t *testing.T) {
	t.Parallel()
	empty, key := sealFile(t, nil)
	p := payloadWriter{t: t, head: empty[:len(empty)-chacha20poly1305.Overhead], key: key}
	mux := http.NewServeMux()
	all := scriptCases{Sealed: []scriptCase{}, Streams: []scriptCase{}, Accounts: []accountCase{}}
	for rule, c := range payloadCases(p) {
		r, err := age.Decrypt(bytes.NewReader(c.stored), age.NewInjectedFileKeyIdentity(key))
		if err == nil {
			_, err = io.Copy(io.Discard, r)
		}
		if (err == nil) != (c.problem == "") {
			t.Errorf("%s: the age library says %v", rule, err)
		}
		id, sum := fmt.Sprint("case-", len(all.Files)), sha256.Sum256(make([]byte, c.size))
		serveSealed(mux, id, c.stored)
		file := fileCase{Link: "/open/" + id + "#" + base64.RawURLEncoding.EncodeToString(key) + "/" + rule, Size: c.size, End: c.size, Problem: c.problem}
		if c.problem == "" {
			file.Sum = hex.EncodeToString(sum[:])
		}
		all.Files = append(all.Files, file)
	}
	serveSealed(mux, "plain", []byte("plain"))
	sum := sha256.Sum256([]byte("plain"))
	all.Files = append(all.Files,
		fileCase{Link: "/open/plain?policy=0x1f#/a", Problem: notSealed},
		fileCase{Link: "/open/plain#/public", Size: 5, End: 5, Sum: hex.EncodeToString(sum[:])})
	mux.HandleFunc("/cases", func(w http.ResponseWriter, _ *http.Request) {
		_ = json.NewEncoder(w).Encode(all) // the script complains if it is cut
	})
	server := httptest.NewServer(mux)
	defer server.Close()
	runScript(t, server.URL).compare(t, len(all.Files))
}
