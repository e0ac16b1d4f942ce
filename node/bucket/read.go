package bucket

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"sync"

	"filippo.io/age"

	"github.com/floe-storage/floe/node/bucket/tree"
	"github.com/floe-storage/floe/node/client"
	"github.com/floe-storage/floe/shard"
)

// notExist returns the error for a path without a file.
func notExist(path string) error { return &fs.PathError{Op: "open", Path: path, Err: fs.ErrNotExist} }

// Content gives access to the content of a file. It is safe for concurrent use and need not be closed.
type Content struct {
	size       int64
	blob       shard.BlobID
	stored     storedBytes
	identities []age.Identity // nil: the content is not encrypted
}

// storedBytes is a content as the network stores it, so possibly encrypted.
type storedBytes interface {
	length() int64
	writeRange(ctx context.Context, w io.Writer, off, n int64) (int64, error)
	writeAll(ctx context.Context, w io.Writer, check shard.Check) (int64, error)
}

type storedFile struct{ *client.File }

func (f storedFile) length() int64 { return f.Size() }
func (f storedFile) writeRange(ctx context.Context, w io.Writer, off, n int64) (int64, error) {
	return f.WriteRange(ctx, w, off, n)
}

func (f storedFile) writeAll(ctx context.Context, w io.Writer, check shard.Check) (int64, error) {
	return f.WriteTo(ctx, w, check)
}

type storedPatch struct{ *client.Patch }

func (p storedPatch) length() int64 { return p.Size }
func (p storedPatch) writeRange(ctx context.Context, w io.Writer, off, n int64) (int64, error) {
	return p.WriteTo(ctx, w, off, n)
}

func (p storedPatch) writeAll(ctx context.Context, w io.Writer, _ shard.Check) (int64, error) {
	return p.WriteTo(ctx, w, 0, p.Size)
}

// lostError says that the network no longer has the content of a file. It matches [client.ErrNotFound], but not
// fs.ErrNotExist: the bucket still has the file.
type lostError struct{ error }

// Is makes [errors.Is] accept client.ErrNotFound.
func (lostError) Is(target error) bool { return target == client.ErrNotFound }

// contentError adds the path of a file to an error from reading its content.
func contentError(path string, err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return lostError{fmt.Errorf("%s: %w", path, err)}
	}
	return fmt.Errorf("%s: %w", path, err)
}

// Content opens the content of a present or earlier version of a file. It finds it even if cleaning has moved it to another
// blob since the version was looked up.
func (b *Bucket) Content(ctx context.Context, v tree.Version) (*Content, error) {
	if v.Kind != tree.File {
		return nil, notExist(v.Path)
	}
	c := &Content{size: v.Size}
	if about := b.snapshot().about; !about.isPublic() {
		c.identities = about.identities()
	}
	moving := &movingBytes{bucket: b, version: v}
	if err := moving.open(ctx); err != nil {
		return nil, contentError(v.Path, err)
	}
	c.blob, c.stored = moving.version.Content.Blob, moving
	if v.Content.Patch == "" { // cleaning does not move it
		c.stored = moving.stored
	}
	if c.identities == nil && c.stored.length() != v.Size {
		return nil, fmt.Errorf("%s: %w: the bucket says that it has %d bytes, and %d are stored", v.Path, tree.ErrMalformed, v.Size, c.stored.length())
	}
	return c, nil
}

// openStored opens the stored bytes of a file at their location.
func (b *Bucket) openStored(ctx context.Context, x *tree.Entry) (storedBytes, error) {
	if x.Content.Patch == "" {
		f, err := b.session.OpenFile(ctx, x.Content.Blob)
		return storedFile{f}, err
	}
	q, err := b.session.OpenQuilt(ctx, x.Content.Blob)
	if err != nil {
		return nil, err
	}
	offset, length, isPacked := parsePackLocation(x.Content.Patch)
	if !isPacked {
		p, err := q.Patch(ctx, x.Content.Patch)
		return storedPatch{p}, err
	}
	p, err := q.Patch(ctx, packPatch)
	if err != nil {
		return nil, err
	}
	return openPart(ctx, storedPart{p, offset, length}, x.Size, !b.Public())
}

// Size returns the size of the content in bytes.
func (c *Content) Size() int64 { return c.size }

// Blobs returns the IDs of the blobs that hold the content.
func (c *Content) Blobs() []shard.BlobID {
	blobs := []shard.BlobID{c.blob}
	if f, ok := c.stored.(storedFile); ok && f.Manifest() != nil {
		blobs = append(blobs, f.Manifest().Parts...)
	}
	return blobs
}

// WriteTo writes n bytes of the content to w, starting at off, and returns how many bytes it has written. It fetches
// only the parts that it needs.
func (c *Content) WriteTo(ctx context.Context, w io.Writer, off, n int64) (int64, error) {
	written, err := c.writeRange(ctx, w, off, n)
	if errors.Is(err, fs.ErrNotExist) {
		err = lostError{err}
	}
	return written, err
}

func (c *Content) writeRange(ctx context.Context, w io.Writer, off, n int64) (int64, error) {
	switch {
	case off < 0 || n < 0 || off > c.size || n > c.size-off:
		return 0, fmt.Errorf("%w: %d bytes from %d on of %d", client.ErrRange, n, off, c.size)
	case c.identities != nil && (off > 0 || n < c.size):
		plain, err := c.readerAt(ctx)
		if err != nil {
			return 0, err
		}
		return io.CopyBuffer(w, io.NewSectionReader(plain, off, n), make([]byte, pieceSize))
	case c.identities != nil:
		return c.decryptAll(ctx, w)
	case off == 0 && n == c.size:
		return c.stored.writeAll(ctx, w, shard.CheckDefault)
	default:
		return c.stored.writeRange(ctx, w, off, n)
	}
}

// readerAt returns a reader for random access. The reader keeps the piece that it fetched last.
func (c *Content) readerAt(ctx context.Context) (io.ReaderAt, error) {
	stored := &pieceReader{ctx: ctx, from: c.stored}
	if c.identities == nil {
		return stored, nil
	}
	plain, size, err := age.DecryptReaderAt(stored, c.stored.length(), c.identities...)
	if err == nil && size != c.size {
		err = errSize
	}
	return plain, err
}

// errSize says that the size of a content differs from the one that the bucket records.
var errSize = fmt.Errorf("%w: the content has another size than the bucket says", tree.ErrMalformed)

// decryptAll decrypts the content while fetching it.
func (c *Content) decryptAll(ctx context.Context, w io.Writer) (int64, error) {
	ctx, cancel := context.WithCancel(ctx)
	in, out := io.Pipe()
	done := make(chan struct{})
	go func() { // the deferred calls end it
		defer close(done)
		_, err := c.stored.writeAll(ctx, out, shard.CheckSkip) // decryption detects any change
		_ = out.CloseWithError(err)                            // never fails
	}()
	defer func() {
		cancel()
		_ = in.Close() // never fails
		<-done
	}()
	plain, err := age.Decrypt(in, c.identities...)
	if err != nil {
		return 0, err
	}
	n, err := io.Copy(w, plain)
	if err == nil && n != c.size {
		err = errSize
	}
	return n, err
}

// pieceSize is how many bytes of an encrypted content one request fetches.
const pieceSize = 1 << 20

// pieceReader reads a content at any position. It keeps the last piece, because the age library reads in small steps.
type pieceReader struct {
	ctx  context.Context //nolint:containedctx // of those who read
	from storedBytes

	mu   sync.Mutex // mu guards the fields below, and is held while a piece is fetched.
	at   int64
	last []byte
}

// ReadAt implements [io.ReaderAt].
func (p *pieceReader) ReadAt(b []byte, off int64) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	read := 0
	for read < len(b) {
		at := off + int64(read)
		if at >= p.from.length() {
			return read, io.EOF
		}
		if at < p.at || at >= p.at+int64(len(p.last)) {
			start := at / pieceSize * pieceSize
			var piece bytes.Buffer
			if _, err := p.from.writeRange(p.ctx, &piece, start, min(pieceSize, p.from.length()-start)); err != nil {
				return read, err
			}
			if p.at, p.last = start, piece.Bytes(); at-start >= int64(len(p.last)) {
				return read, errors.Join(io.ErrUnexpectedEOF, errSize)
			}
		}
		read += copy(b[read:], p.last[at-p.at:])
	}
	return read, nil
}
