// Package input reads the files that a user names, and notices when another program changes them meanwhile.
package input

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"

	"github.com/floe-storage/floe/cmd/floe/cli"
	"github.com/floe-storage/floe/internal/heartbeat"
	"github.com/floe-storage/floe/shard"
)

// File is a file, or standard input, to store as a blob.
type File struct {
	Name string
	io.Reader
	Size    int64        // -1 if it is unknown until everything is read
	close   *os.File     // nil for standard input, and before open
	steady  *WatchedFile // nil if floe cannot detect changes
	Refused error        // why it cannot be read, if that is already known
}

// Open opens an input that has only a name so far. The size may have changed since the name was found.
func (in *File) Open(a *cli.App) error {
	if in.Refused != nil {
		return in.Refused
	}
	opened, err := Open(a, in.Name)
	if err == nil {
		*in = *opened
	}
	return err
}

// Open opens a file, or standard input for "-". The caller must close it.
func Open(a *cli.App, name string) (*File, error) {
	if name == cli.StdinName {
		a.NewLogger().Info("reading standard input")
		return &File{Name: "standard input", Reader: a.In, Size: -1}, nil
	}
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	in := &File{Name: name, Reader: f, Size: -1, close: f}
	info, err := f.Stat()
	switch {
	case err != nil:
		_ = f.Close() // read only
		return nil, err
	case info.IsDir():
		_ = f.Close() // read only
		return nil, cli.WrongUsage(fmt.Errorf("%s is a directory", name), "name a file; tar makes one of a directory")
	case info.Mode().IsRegular():
		if err := in.watchFileSize(f); err != nil {
			_ = f.Close() // read only
			return nil, err
		}
	}
	return in, nil
}

// watchFileSize sets the size of the input and starts to detect changes of the file. Some file systems, such as
// /proc, report a size of 0 for files that have content.
func (in *File) watchFileSize(f *os.File) error {
	seen, err := Watch(in.Name, f)
	if err != nil {
		return err
	}
	if seen.Size() > 0 {
		in.steady, in.Size, in.Reader = seen, seen.Size(), &watchedReader{file: f, seen: seen}
		return nil
	}
	first, err := firstByte(f)
	if err != nil {
		return err
	}
	if len(first) == 0 {
		in.Size = 0
	}
	in.Reader = io.MultiReader(bytes.NewReader(first), f)
	return nil
}

// firstByte reads one byte, or none at the end of r.
func firstByte(r io.Reader) ([]byte, error) {
	first := make([]byte, 1)
	n, err := io.ReadFull(r, first)
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return first[:n], err
}

// SizeOf returns the size of a file, or -1 if it is unknown until everything is read.
func SizeOf(path string, info fs.FileInfo) int64 {
	if !info.Mode().IsRegular() {
		return -1
	}
	if info.Size() == 0 {
		if f, err := os.Open(path); err == nil {
			first, _ := firstByte(f) // a later open reports the error
			_ = f.Close()            // read only
			if len(first) > 0 {
				return -1
			}
		}
	}
	return info.Size()
}

// GrowthNote says that the file has grown since floe read it; "" if it has not.
func (in *File) GrowthNote() string {
	if in.steady == nil {
		return ""
	}
	return in.steady.DescribeGrowth()
}

// Close closes the file.
func (in *File) Close() error {
	if in.close == nil {
		return nil
	}
	return in.close.Close()
}

// ReadAll reads the whole input. It returns an error if the input is larger than a blob can be, if possible
// before reading it.
func (in *File) ReadAll(params shard.Params) ([]byte, error) {
	limit := params.MaxBlobSize()
	if in.Size > 0 && uint64(in.Size) > limit {
		_, err := params.SymbolSize(uint64(in.Size))
		return nil, fmt.Errorf("%s: %w", in.Name, err)
	}
	data, err := readToEnd(io.LimitReader(in, int64(limit)+1), in.Size)
	if err != nil {
		return nil, AdviseChange(fmt.Errorf("read %s: %w", in.Name, err))
	}
	if n := uint64(len(data)); n > limit {
		return nil, &cli.TooLongError{Name: in.Name, Limit: shard.TooLargeError{Size: n, Max: limit, Shards: params.Shards()}}
	}
	return data, nil
}

// ContextReader returns a reader that fails when ctx ends, even while it waits for a terminal or a pipe.
func (in *File) ContextReader(ctx context.Context) io.Reader {
	if in.Size >= 0 {
		return in
	}
	return &interruptibleReader{ctx: ctx, in: in}
}

// interruptibleReader reads into buffers of its own, because an abandoned read may still write to its buffer later.
type interruptibleReader struct {
	ctx  context.Context //nolint:containedctx // it lives as long as the one call that it is made for
	in   *File
	left []byte
}

// pieceSize is how many bytes an interruptibleReader reads at once.
const pieceSize = 64 << 10

// Read implements io.Reader.
func (r *interruptibleReader) Read(b []byte) (int, error) {
	if len(r.left) == 0 {
		piece, err := cli.CallUntilDone(r.ctx, func() ([]byte, error) {
			piece := make([]byte, pieceSize)
			n, err := r.in.Read(piece)
			if n > 0 {
				err = nil // the next read returns the error again
			}
			return piece[:n], err
		})
		if err != nil {
			return 0, err
		}
		r.left = piece
		heartbeat.Beat()
	}
	n := copy(b, r.left)
	r.left = r.left[n:]
	return n, nil
}

// ExplainError adds the name of the input, or a hint, to an error about the input.
func (in *File) ExplainError(err error) error {
	if unread, ok := errors.AsType[*fs.PathError](err); ok && unread.Path == in.Name {
		return unread // the outer errors add nothing useful
	}
	large, ok := errors.AsType[*shard.TooLargeError](err)
	switch {
	case !ok:
		return AdviseChange(err)
	case in.Size < 0:
		return &cli.TooLongError{Name: in.Name, Limit: *large}
	default:
		return fmt.Errorf("%s: %w", in.Name, err)
	}
}

// ComputeMetadata computes the metadata of the input's blob. For a file, the memory it needs does not depend on the
// file's size.
func (in *File) ComputeMetadata(params shard.Params) (*shard.Metadata, error) {
	if in.Size < 0 {
		data, err := in.ReadAll(params)
		if err != nil {
			return nil, err
		}
		return shard.ComputeMetadata(params, data)
	}
	md, err := shard.ComputeMetadataFrom(params, in, uint64(in.Size), shard.StreamConfig{})
	if err != nil {
		return nil, AdviseChange(fmt.Errorf("%s: %w", in.Name, err))
	}
	return md, nil
}

// readToEnd reads r to its end. If size is known, it allocates the buffer at once.
func readToEnd(r io.Reader, size int64) ([]byte, error) {
	if size < 0 {
		return io.ReadAll(r)
	}
	data := make([]byte, 0, size+1)
	for {
		n, err := r.Read(data[len(data):cap(data)])
		data = data[:len(data)+n]
		if err == io.EOF {
			return data, nil
		}
		if err != nil {
			return data, err
		}
		if len(data) == cap(data) { // more bytes than expected
			data = append(data, 0)[:len(data)]
		}
	}
}
