package bucket

import (
	"crypto/sha256"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"filippo.io/age"

	"github.com/floe-storage/floe/access/envelope"
	"github.com/floe-storage/floe/durable"
)

// An interrupted upload can resume only if the same bytes come again, but an age file has other bytes each time it is
// made. So the client keeps the head of the file until the content is stored. The head holds the key of the rest,
// encrypted to the bucket's key. Only those who have the bucket's key can read it.

const headLife = 7 * 24 * time.Hour // how long to keep the head of an interrupted upload

// headFile returns the path at which to keep the head of an upload, or "" if the bucket has no cache.
func (w *bucketWrite) headFile(c *pendingContent) string {
	if w.bucket.cache == "" {
		return ""
	}
	readers := w.contentRecipient().String()
	if w.sealer != nil {
		readers += w.sealer.Scope()
	}
	name := sha256.Sum256(append(c.hash[:], readers...))
	return filepath.Join(w.bucket.cache+"-uploads", fmt.Sprintf("%x", name[:16]))
}

// newHead returns the head of an encrypted content.
func (w *bucketWrite) newHead() ([]byte, error) {
	if w.sealer != nil {
		return w.sealer.NewHead()
	}
	return envelope.NewHead(w.contentRecipient())
}

// sealStream returns a content as an age file. After an interrupted upload, the file has the same bytes as before.
func (w *bucketWrite) sealStream(c *pendingContent, in io.Reader) (io.Reader, error) {
	head, err := KeepHead(w.headFile(c), w.about.keys[0], w.newHead)
	if err != nil {
		return nil, err
	}
	return envelope.Seal(head, in, w.about.keys[0])
}

// KeepHead returns the head that is kept in a file. If there is none that the identity opens, KeepHead makes one, and keeps
// it for a week. Without a path it keeps nothing. The name of the file must depend on the content, because a head must
// never be used for another one.
func KeepHead(path string, identity age.Identity, newHead func() ([]byte, error)) ([]byte, error) {
	if path == "" {
		return newHead()
	}
	head, err := os.ReadFile(path)
	if err == nil && len(head) <= envelope.MaxHead {
		if _, err := age.DecryptHeader(envelope.HeaderOf(head), identity); err == nil {
			return head, nil
		}
	}
	removeOldHeads(filepath.Dir(path))
	if head, err = newHead(); err != nil {
		return nil, err
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err == nil {
		_ = durable.WriteFile(path, head, 0o600) // if this fails, an interrupted upload starts again
	}
	return head, nil
}

// removeOldHeads deletes the heads of uploads that nobody has resumed.
func removeOldHeads(dir string) {
	found, _ := os.ReadDir(dir) // the folder may not exist
	for _, f := range found {
		if info, err := f.Info(); err == nil && time.Since(info.ModTime()) > headLife {
			_ = os.Remove(filepath.Join(dir, f.Name())) // the next upload tries again
		}
	}
}
