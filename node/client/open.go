package client

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/floe-storage/floe/buffers"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/p2p/tracing"
	"github.com/floe-storage/floe/shard"
)

// ErrRange says that the caller asked for bytes that the blob does not have.
var ErrRange = errors.New("client: outside of the blob")

// Blob is a blob that can be read. It is safe for concurrent use and need not be closed.
type Blob struct {
	status ledger.Status
	r      readRun // with the metadata; copied for each use
}

// Open looks a blob up: its status on the ledger and its verified metadata. It fetches no sliver.
// Errors: [ErrNotFound], [ErrUnavailable], [ErrInconsistent], [ErrDenied].
func (c *Client) Open(ctx context.Context, id shard.BlobID) (_ *Blob, err error) {
	ctx, span := tracing.Start(ctx, "open")
	tracing.Note(span, "blob", id)
	defer func() { span.End(err) }()
	r, status, err := c.locateBlob(ctx, id)
	if err != nil {
		return nil, err
	}
	if err := r.retryUnavailable(ctx, r.loadMetadata); err != nil {
		return nil, c.explainIfEnded(ctx, id, err)
	}
	return &Blob{status: status, r: *r}, nil
}

// ID returns the blob ID.
func (b *Blob) ID() shard.BlobID { return b.r.id }

// Size returns the size in bytes.
func (b *Blob) Size() int64 { return int64(b.r.md.Size) }

// Status returns what the ledger said when the blob was opened.
func (b *Blob) Status() ledger.Status { return b.status }

// Params returns the parameters of the blob's encoding.
func (b *Blob) Params() shard.Params { return b.r.params }

// newReadRun returns the state for one read of the blob.
func (b *Blob) newReadRun() *readRun {
	r := b.r
	if net := r.client.directory.lastNetwork(); net != nil { // the blob may have been opened epochs ago
		r.chooseCommittees(net)
	}
	return &r
}

// WriteTo writes the whole blob and returns the number of bytes written. It checks the blob before
// it writes the first byte. What does not fit into Config.Memory waits in files. Errors:
// [ErrUnavailable], [ErrInconsistent], [ErrNotFound] for a blob that has ended meanwhile, and the
// errors of w.
func (b *Blob) WriteTo(ctx context.Context, w io.Writer, check shard.Check) (n int64, err error) {
	ctx, span := tracing.Start(ctx, "read")
	tracing.Note(span, "blob", b.r.id)
	defer func() {
		span.Count("size", n)
		span.End(err)
	}()
	r := b.newReadRun()
	out := &countingWriter{ctx: ctx, w: w}
	err = r.writeBlob(ctx, out, check)
	if err != nil && out.n == 0 && out.err == nil {
		err = r.client.explainIfEnded(ctx, r.id, err)
	}
	return out.n, err
}

// countingWriter counts the bytes written, and refuses to write after ctx has ended.
type countingWriter struct {
	ctx context.Context //nolint:containedctx // for io.Writer, within one call
	w   io.Writer
	n   int64
	err error // of w
}

// Write implements [io.Writer].
func (c *countingWriter) Write(b []byte) (int, error) {
	if err := c.ctx.Err(); err != nil {
		return 0, err
	}
	n, err := c.w.Write(b)
	c.n, c.err = c.n+int64(n), err
	return n, err
}

// writeBlob writes the whole blob.
func (r *readRun) writeBlob(ctx context.Context, w io.Writer, check shard.Check) error {
	files := r.client.files
	if r.md.Size <= uint64(files.Memory)/inMemory {
		data, _, err := r.readContent(ctx, check)
		if err == nil {
			_, err = w.Write(data)
		}
		return err
	}
	if give, ok := r.client.held.tryAcquire(2 * int64(r.md.Size)); ok { // for the slivers and the blob
		defer give()
		return r.writeFromMemory(ctx, w, check)
	}
	files.Stop = ctx.Err
	d, err := shard.NewDecoder(r.params, r.md, files)
	if err != nil {
		return err
	}
	g := r.newAnyFetcher(func(s shard.Sliver) error {
		defer buffers.Recycle(s.Data)
		return d.Add(s)
	})
	if err = r.retryUnavailable(ctx, g.run); err == nil {
		_, span := tracing.Start(ctx, "decode")
		err = d.Decode(w, check)
		span.End(err)
		if err != nil && ctx.Err() == nil {
			err = r.explainDecodeError(ctx, err)
		}
	}
	return errors.Join(err, d.Close())
}

// writeFromMemory fetches enough slivers into memory, and writes the blob.
func (r *readRun) writeFromMemory(ctx context.Context, w io.Writer, check shard.Check) error {
	slivers, err := r.fetchEnough(ctx)
	if err != nil {
		return err
	}
	defer recycleSlivers(slivers)
	_, span := tracing.Start(ctx, "decode")
	pieces, err := shard.DecodePieces(r.params, r.md, slivers, check)
	span.End(err)
	if err != nil {
		return r.explainDecodeError(ctx, err)
	}
	for _, piece := range pieces {
		if _, err := w.Write(piece); err != nil {
			return err
		}
	}
	return nil
}

// inMemory is how many times its own size a blob takes at most while it is decoded or encoded in
// memory.
const inMemory = 8

// Slivers fetches and verifies slivers of one axis. The indexes must be different and below the
// number of shards. The result has no order and belongs to the caller. If the holders of a sliver
// do not send it, Slivers rebuilds it from what other nodes hold. Errors: [ErrUnavailable],
// [shard.ErrIndex], and [ErrInconsistent] if the other slivers show that this one was encoded
// wrongly.
func (b *Blob) Slivers(ctx context.Context, a shard.Axis, want []shard.SliverIndex) ([]shard.Sliver, error) {
	r := b.newReadRun()
	for _, i := range want {
		if int(i) >= r.params.Shards() {
			return nil, fmt.Errorf("%v sliver %d of blob %v: %w", a, i, r.id, shard.ErrIndex)
		}
	}
	out, err := r.fetchSlivers(ctx, a, want)
	if err != nil {
		return nil, r.client.explainIfEnded(ctx, r.id, err)
	}
	return out, nil
}

func (r *readRun) fetchSlivers(ctx context.Context, a shard.Axis, want []shard.SliverIndex) ([]shard.Sliver, error) {
	symbolSize, err := r.params.SymbolSize(r.md.Size)
	if err != nil {
		return nil, err
	}
	var out []shard.Sliver
	var lacking []shard.SliverIndex
	for _, i := range want {
		if data, ok := r.client.cache.getSliver(r.id, a, i); ok {
			out = append(out, shard.Sliver{Axis: a, Index: i, SymbolSize: symbolSize, Data: slices.Clone(data)})
		} else {
			lacking = append(lacking, i)
		}
	}
	if len(lacking) == 0 {
		return out, nil
	}
	g := r.newExactFetcher(a, lacking, func(s shard.Sliver) error {
		r.client.cache.putSliver(r.id, &s)
		out = append(out, s)
		return nil
	})
	err = r.retryUnavailable(ctx, func(ctx context.Context) error {
		err := g.run(ctx)
		if !errors.Is(err, ErrUnavailable) {
			return err
		}
		if fault := g.recoverMissing(ctx); fault != nil {
			return fmt.Errorf("%w; %w", err, fault)
		}
		return nil
	})
	return out, err
}
