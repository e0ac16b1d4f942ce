package bucket

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"sync"
	"time"

	"github.com/floe-storage/floe/node/bucket/tree"
)

// A Bucket is a file system. It follows links within the bucket. A folder exists if it has an entry or files in it.
// Methods without a context cannot be canceled.
var (
	_ fs.ReadDirFS  = (*Bucket)(nil)
	_ fs.StatFS     = (*Bucket)(nil)
	_ fs.ReadLinkFS = (*Bucket)(nil)
)

// maxLinks is how many links are followed before they count as a loop.
const maxLinks = 40

// fileInfo describes a file, a link or a folder.
type fileInfo struct {
	name    string
	folder  bool
	version tree.Version
}

// Name implements [fs.FileInfo].
func (i *fileInfo) Name() string { return i.name }

// Size implements [fs.FileInfo].
func (i *fileInfo) Size() int64 { return i.version.Size }

// IsDir implements [fs.FileInfo].
func (i *fileInfo) IsDir() bool { return i.folder }

// Sys implements [fs.FileInfo].
func (i *fileInfo) Sys() any { return nil }

// ModTime implements [fs.FileInfo].
func (i *fileInfo) ModTime() time.Time {
	if i.folder {
		return time.Time{}
	}
	return i.version.Modified
}

// Mode implements [fs.FileInfo].
func (i *fileInfo) Mode() fs.FileMode {
	switch {
	case i.folder:
		return fs.ModeDir | 0o755
	case i.version.Kind == tree.Link:
		return fs.ModeSymlink | 0o777
	case i.version.Executable:
		return 0o755
	default:
		return 0o644
	}
}

// Lstat describes the file, folder or link with a name. It does not follow the link. It implements [fs.ReadLinkFS].
func (b *Bucket) Lstat(name string) (fs.FileInfo, error) { return b.describeName("lstat", name) }

func (b *Bucket) describeName(op, name string) (*fileInfo, error) {
	if !fs.ValidPath(name) {
		return nil, &fs.PathError{Op: op, Path: name, Err: fs.ErrInvalid}
	}
	now := b.Tree()
	if name == "." || now.HasFolder(name) {
		return &fileInfo{name: path.Base(name), folder: true}, nil
	}
	if v, ok := now.Lookup(name); ok {
		return &fileInfo{name: path.Base(name), version: v}, nil
	}
	return nil, &fs.PathError{Op: op, Path: name, Err: fs.ErrNotExist}
}

// ReadLink returns the target of a link. It implements [fs.ReadLinkFS].
func (b *Bucket) ReadLink(name string) (string, error) {
	i, err := b.describeName("readlink", name)
	if err == nil && (i.folder || i.version.Kind != tree.Link) {
		err = &fs.PathError{Op: "readlink", Path: name, Err: fs.ErrInvalid}
	}
	if err != nil {
		return "", err
	}
	return i.version.Target, nil
}

// resolveLinks follows the links in a name and describes the file or folder at the end. It also returns its path.
func (b *Bucket) resolveLinks(op, name string) (*fileInfo, string, error) {
	at := name
	for range maxLinks {
		i, err := b.describeName(op, at)
		if err != nil {
			return nil, "", &fs.PathError{Op: op, Path: name, Err: errors.Unwrap(err)}
		}
		if i.folder || i.version.Kind != tree.Link {
			i.name = path.Base(name)
			return i, at, nil
		}
		if at = path.Join(path.Dir(at), i.version.Target); path.IsAbs(i.version.Target) || !fs.ValidPath(at) {
			return nil, "", &fs.PathError{Op: op, Path: name, Err: errLeaves}
		}
	}
	return nil, "", &fs.PathError{Op: op, Path: name, Err: errCircle}
}

var (
	errLeaves = errors.New("the link leads out of the bucket")
	errCircle = errors.New("the links lead in a circle")
	errFolder = fmt.Errorf("it is a folder: %w", fs.ErrNotExist)
)

// Stat describes the file or folder with a name, after following links. It implements [fs.StatFS].
func (b *Bucket) Stat(name string) (fs.FileInfo, error) {
	i, _, err := b.resolveLinks("stat", name)
	if err != nil {
		return nil, err
	}
	return i, nil
}

// Follow returns the file at a path, after following links. Its error is an [fs.PathError], which matches
// fs.ErrNotExist if there is no such file.
func (b *Bucket) Follow(name string) (tree.Version, error) {
	i, _, err := b.resolveLinks("open", name)
	if err == nil && i.folder {
		err = &fs.PathError{Op: "open", Path: name, Err: errFolder}
	}
	if err != nil {
		return tree.Version{}, err
	}
	return i.version, nil
}

// ReadDir lists a folder. It implements [fs.ReadDirFS].
func (b *Bucket) ReadDir(name string) ([]fs.DirEntry, error) {
	i, at, err := b.resolveLinks("readdir", name)
	if err == nil && !i.folder {
		err = &fs.PathError{Op: "readdir", Path: name, Err: errors.New("it is not a folder")}
	}
	if err != nil {
		return nil, err
	}
	if at == "." {
		at = ""
	}
	children, _ := b.Tree().Children(at)
	out := make([]fs.DirEntry, len(children))
	for i, c := range children {
		out[i] = fs.FileInfoToDirEntry(&fileInfo{name: c.Name, folder: c.Folder, version: c.Version})
	}
	return out, nil
}

// Open opens a file or folder for reading. A file is also an [io.Seeker] and an [io.ReaderAt]. Open implements
// [fs.FS].
func (b *Bucket) Open(name string) (fs.File, error) {
	i, _, err := b.resolveLinks("open", name)
	if err != nil {
		return nil, err
	}
	if i.folder {
		entries, err := b.ReadDir(name)
		return &openFolder{info: i, rest: entries}, err
	}
	c, err := b.Content(b.ctx, i.version)
	if err != nil {
		return nil, &fs.PathError{Op: "open", Path: name, Err: err}
	}
	return &openFile{info: i, content: c, ctx: b.ctx}, nil
}

// Remove removes a file.
func (b *Bucket) Remove(name string) error {
	_, err := b.Delete(b.ctx, name)
	return err
}

// Rename gives a file another name. It replaces any file that has this name.
func (b *Bucket) Rename(from, to string) error {
	_, err := b.Move(b.ctx, map[string]string{from: to})
	return err
}

// Create returns a writer for the content of a file. Close stores the file and returns an error if that fails.
func (b *Bucket) Create(name string) (io.WriteCloser, error) {
	clean, err := tree.CleanPath(name)
	if err != nil {
		return nil, err
	}
	f, err := os.CreateTemp("", "floe-")
	if err != nil {
		return nil, err
	}
	if err := os.Remove(f.Name()); err != nil { // the open file remains until it is closed or the process ends
		return nil, errors.Join(err, f.Close())
	}
	return &createdFile{File: f, bucket: b, path: clean}, nil
}

// createdFile is a file that the caller of Create is writing.
type createdFile struct {
	*os.File

	bucket *Bucket
	path   string
}

// Close stores the file.
func (c *createdFile) Close() error {
	defer c.File.Close() //nolint:errcheck // nothing is lost with it
	info, err := c.Stat()
	if err != nil {
		return err
	}
	_, err = c.bucket.Put(c.bucket.ctx, []Upload{{
		Entry: tree.Entry{Path: c.path, Modified: time.Now()},
		Open:  func() (io.ReadCloser, error) { return io.NopCloser(io.NewSectionReader(c.File, 0, info.Size())), nil },
	}}, nil)
	return err
}

// openFolder is a folder that is open for reading.
type openFolder struct {
	info *fileInfo
	rest []fs.DirEntry
}

// Stat implements [fs.File].
func (f *openFolder) Stat() (fs.FileInfo, error) { return f.info, nil }

// Close implements [fs.File].
func (f *openFolder) Close() error { return nil }

// Read implements [fs.File].
func (f *openFolder) Read([]byte) (int, error) {
	return 0, &fs.PathError{Op: "read", Path: f.info.name, Err: errors.New("it is a folder")}
}

// ReadDir implements [fs.ReadDirFile].
func (f *openFolder) ReadDir(n int) ([]fs.DirEntry, error) {
	if n <= 0 || n > len(f.rest) {
		if n > 0 && len(f.rest) == 0 {
			return nil, io.EOF
		}
		n = len(f.rest)
	}
	some := f.rest[:n]
	f.rest = f.rest[n:]
	return some, nil
}

// openFile is a file that is open for reading. Sequential reads share one stream.
type openFile struct {
	info    *fileInfo
	content *Content
	ctx     context.Context //nolint:containedctx // of the bucket
	at      int64
	stream  *io.PipeReader // begins at position at; nil: none
	ended   chan struct{}  // closed when the goroutine that writes to stream has ended

	random   sync.Once // sets the fields below, for ReadAt
	anywhere io.ReaderAt
	fault    error
}

// Stat implements [fs.File].
func (f *openFile) Stat() (fs.FileInfo, error) { return f.info, nil }

// Read implements [fs.File].
func (f *openFile) Read(b []byte) (int, error) {
	if f.at >= f.content.size {
		return 0, io.EOF
	}
	if f.stream == nil {
		in, out := io.Pipe()
		f.stream, f.ended = in, make(chan struct{})
		go func(off int64, ended chan struct{}) { // ends when everything is read or the reader is closed
			defer close(ended)
			_, err := f.content.WriteTo(f.ctx, out, off, f.content.size-off)
			_ = out.CloseWithError(err) // never fails
		}(f.at, f.ended)
	}
	n, err := f.stream.Read(b)
	f.at += int64(n)
	return n, err
}

// Seek implements [io.Seeker].
func (f *openFile) Seek(offset int64, whence int) (int64, error) {
	switch whence {
	case io.SeekCurrent:
		offset += f.at
	case io.SeekEnd:
		offset += f.content.size
	}
	if offset < 0 {
		return f.at, &fs.PathError{Op: "seek", Path: f.info.name, Err: fs.ErrInvalid}
	}
	if offset != f.at {
		f.stopStream()
		f.at = offset
	}
	return offset, nil
}

// ReadAt implements [io.ReaderAt].
func (f *openFile) ReadAt(b []byte, off int64) (int, error) {
	if off < 0 {
		return 0, &fs.PathError{Op: "read", Path: f.info.name, Err: fs.ErrInvalid}
	}
	f.random.Do(func() { f.anywhere, f.fault = f.content.readerAt(f.ctx) })
	if f.fault != nil {
		return 0, f.fault
	}
	return f.anywhere.ReadAt(b, off)
}

func (f *openFile) stopStream() {
	if f.stream != nil {
		_ = f.stream.Close() // never fails
		<-f.ended
		f.stream = nil
	}
}

// Close stops reading.
func (f *openFile) Close() error {
	f.stopStream()
	return nil
}
