package bucket

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/floe-storage/floe/access/envelope"
	"github.com/floe-storage/floe/node/bucket/tree"
	"github.com/floe-storage/floe/node/client"
	"github.com/floe-storage/floe/shard"
)

// A quilt has fewer patches than a website has files. So files that are stored together share one patch, one behind the
// other. The location of such a file is the patch with the offset and the number of its bytes: .floe/files@4096+300. In
// format 1 it has only the offset.
const packPatch = ".floe/files"

func (d *bucketDescription) formatPackLocation(offset, length int) string {
	if !d.isSigned() {
		return fmt.Sprintf("%s@%d", packPatch, offset)
	}
	return fmt.Sprintf("%s@%d+%d", packPatch, offset, length)
}

// parsePackLocation returns where a file is in the patch that it shares with others; a length of -1 is not known. It returns
// false for a file with a patch of its own.
func parsePackLocation(patch string) (offset, length int64, ok bool) {
	text, ok := strings.CutPrefix(patch, packPatch+"@")
	if !ok {
		return 0, 0, false
	}
	first, second, hasLength := strings.Cut(text, "+")
	offset, err := strconv.ParseInt(first, 10, 64)
	if err != nil || offset < 0 || !hasLength {
		return offset, -1, err == nil && offset >= 0
	}
	length, err = strconv.ParseInt(second, 10, 64)
	return offset, length, err == nil && length >= 0
}

// storedPart is a content that shares a patch with others.
type storedPart struct {
	patch     *client.Patch
	off, size int64
}

func (p storedPart) length() int64 { return p.size }
func (p storedPart) writeRange(ctx context.Context, w io.Writer, off, n int64) (int64, error) {
	return p.patch.WriteTo(ctx, w, p.off+off, n)
}

func (p storedPart) writeAll(ctx context.Context, w io.Writer, _ shard.Check) (int64, error) {
	return p.patch.WriteTo(ctx, w, p.off, p.size)
}

// openPart finds a content in the patch that it shares with others. If its length is not known, it follows from the size
// and from the head of the age file.
func openPart(ctx context.Context, part storedPart, size int64, isEncrypted bool) (storedBytes, error) {
	if part.off > part.patch.Size {
		return nil, errBeyondPatch
	}
	if part.size < 0 && isEncrypted {
		var begin bytes.Buffer
		if _, err := part.writeRange(ctx, &begin, 0, min(envelope.MaxHead, part.patch.Size-part.off)); err != nil {
			return nil, err
		}
		header, err := cutHeader(begin.Bytes())
		if err != nil {
			return nil, fmt.Errorf("%w: %w", tree.ErrMalformed, err)
		}
		const nonce = 16 // bytes that follow the header
		part.size = envelope.SealedSize(header, size) + nonce
	} else if part.size < 0 {
		part.size = size
	}
	if part.size < 0 || part.size > part.patch.Size-part.off {
		return nil, errBeyondPatch
	}
	return part, nil
}

var errBeyondPatch = fmt.Errorf("%w: the file lies beyond the end of its patch", tree.ErrMalformed)
