package files

import (
	"context"
	"errors"
	"io"

	"github.com/floe-storage/floe/access/envelope"
	"github.com/floe-storage/floe/cmd/floe/cli"
	"github.com/floe-storage/floe/cmd/floe/config"
	"github.com/floe-storage/floe/cmd/floe/connect"
	"github.com/floe-storage/floe/cmd/floe/sealing"
	"github.com/floe-storage/floe/committee/ledgerrpc"
	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/client"
	"github.com/floe-storage/floe/shard"
)

// openedFile is a file as floe read shows it: if it was encrypted when it was stored, its content.
type openedFile struct {
	*client.File

	open    func(ctx context.Context) (*bucket.Content, error) // returns nil if the file stands for itself
	content *bucket.Content
	known   bool // whether the file stands for itself
}

// openWithAccount returns a file. It loads the account of the flags only if the file is encrypted.
func openWithAccount(a *cli.App, net *connect.Flags, s *client.Session, f *client.File) *openedFile {
	return &openedFile{File: f, open: func(ctx context.Context) (*bucket.Content, error) {
		if c, err := bucket.OpenMarked(ctx, f); c == nil || err != nil {
			return nil, err
		}
		key, err := net.LoadAccount(a, config.DevnetDir(a))
		if err != nil {
			return nil, err
		}
		account, err := sealing.NewAccount(s, ledgerrpc.NewWallet(s.Ledger, key))
		if err != nil {
			return nil, err
		}
		return bucket.OpenMarked(ctx, f, account.IdentitiesOf(ctx, f)...)
	}}
}

// openContent finds out whether the file stands for itself.
func (f *openedFile) openContent(ctx context.Context) (err error) {
	if !f.known {
		f.content, err = f.open(ctx)
		f.known = err == nil
	}
	return err
}

// Size returns the size of the content, once settle was called.
func (f *openedFile) Size() int64 {
	if f.content != nil {
		return f.content.Size()
	}
	return f.File.Size()
}

// WriteTo writes the content. It fetches a file that stands for itself only once.
func (f *openedFile) WriteTo(ctx context.Context, w io.Writer, check shard.Check) (int64, error) {
	if !f.known {
		s := &magicSniffer{w: w}
		n, err := f.File.WriteTo(ctx, s, check)
		if !s.stopped {
			return n, errors.Join(err, s.writeHeldBack())
		}
		if err := f.openContent(ctx); err != nil {
			return 0, err
		}
	}
	if f.content == nil {
		return f.File.WriteTo(ctx, w, check)
	}
	n, err := f.content.WriteTo(ctx, w, 0, f.content.Size())
	return n, sealing.ExplainRefusal(err)
}

// WriteRange writes a part of the content.
func (f *openedFile) WriteRange(ctx context.Context, w io.Writer, off, n int64) (int64, error) {
	if err := f.openContent(ctx); err != nil {
		return 0, err
	}
	if f.content == nil {
		return f.File.WriteRange(ctx, w, off, n)
	}
	n, err := f.content.WriteTo(ctx, w, off, n)
	return n, sealing.ExplainRefusal(err)
}

// magicSniffer passes on a file unless it begins like an age file.
type magicSniffer struct {
	w       io.Writer
	begin   []byte // held back until there is enough to decide
	decided bool
	stopped bool // it begins like an age file, and nothing was written
}

var errMagic = errors.New("the file may be encrypted")

// Write implements [io.Writer].
func (s *magicSniffer) Write(b []byte) (int, error) {
	if s.decided {
		return s.w.Write(b)
	}
	if s.begin = append(s.begin, b...); len(s.begin) < envelope.MagicSize {
		return len(b), nil
	}
	if s.decided = true; envelope.MayBeMarked(s.begin) {
		s.stopped = true
		return 0, errMagic
	}
	if _, err := s.w.Write(s.begin); err != nil {
		return 0, err
	}
	return len(b), nil
}

// writeHeldBack writes what was held back of a short file.
func (s *magicSniffer) writeHeldBack() error {
	if s.decided || len(s.begin) == 0 {
		return nil
	}
	_, err := s.w.Write(s.begin)
	return err
}
