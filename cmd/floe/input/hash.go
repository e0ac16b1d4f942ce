package input

import (
	"crypto/sha256"
	"io"

	"github.com/floe-storage/floe/internal/heartbeat"
)

const hashedBlock = 1 << 20 // bytes

// HashContent returns a hash of a file's content. Afterwards, the input returns no byte that the hash does not cover: if the
// file has changed, reading fails with a [*ChangedError]. Only inputs of a known size have a hash.
func (in *File) HashContent() (sum [sha256.Size]byte, err error) {
	r := &hashedReader{in: in.Reader, name: in.Name}
	all := sha256.New()
	for from := int64(0); from < in.Size; from += hashedBlock {
		block := sha256.New()
		if _, err := io.Copy(block, io.NewSectionReader(in.close, from, min(hashedBlock, in.Size-from))); err != nil {
			return sum, err
		}
		r.sums = append(r.sums, [sha256.Size]byte(block.Sum(nil)))
		all.Write(block.Sum(nil))
		heartbeat.Beat()
	}
	all.Sum(sum[:0])
	in.Reader = r
	return sum, nil
}

// hashedReader returns the blocks of a content whose hashes are right.
type hashedReader struct {
	in   io.Reader
	name string
	sums [][sha256.Size]byte // of the blocks that are left
	left []byte              // of the present block
}

// Read implements [io.Reader].
func (r *hashedReader) Read(b []byte) (int, error) {
	if len(r.left) == 0 {
		block, err := io.ReadAll(io.LimitReader(r.in, hashedBlock))
		if err != nil {
			return 0, err
		}
		if len(block) == 0 && len(r.sums) == 0 {
			return 0, io.EOF
		}
		if len(r.sums) == 0 || sha256.Sum256(block) != r.sums[0] {
			return 0, &ChangedError{r.name, "was written to"}
		}
		r.left, r.sums = block, r.sums[1:]
	}
	n := copy(b, r.left)
	r.left = r.left[n:]
	return n, nil
}
