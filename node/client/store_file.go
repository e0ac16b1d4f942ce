package client

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/shard"
	"github.com/floe-storage/floe/shard/manifest"
)

// FileOptions says how a file is to be kept. The Attributes go to the blob that has the file's ID.
type FileOptions struct {
	StoreOptions
	// PartSize splits a larger file into parts of so many bytes, at most the size of the largest
	// blob. 0: only a file larger than the largest blob is split, into parts of
	// [manifest.DefaultPartSize].
	PartSize int64
	// NoSplit refuses a file that is larger than the largest blob.
	NoSplit bool
	// PartGuard is the Guard of each part. The Guard of StoreOptions is for the blob that has the file's ID.
	PartGuard func(ctx context.Context) ([]ledger.Message, error)
}

// FileResult is the result of storing a file.
type FileResult struct {
	// Blob is the blob with the file's ID: the file itself, or the manifest of its parts.
	Blob  *StoreResult
	Size  uint64         // of the file, in bytes
	Parts []*StoreResult // in the order of the file; nil if it is one blob
	Cost  uint64         // FROST, of all blobs
	// PaidBefore is FROST that earlier attempts had paid, besides Cost.
	PaidBefore uint64
	End        committee.Epoch // the first blob of the file ends when this epoch starts
}

// StoreFile stores a file that may be larger than the largest blob: size bytes of r, or everything
// up to its end if size is negative. It stores a file that fits as [Client.StoreFrom] does. It
// splits a larger file into parts, stores several small parts at a time, and stores their manifest
// when all parts are certified. Parts that are already stored cost nothing, so storing the same
// file again continues where it stopped. All parts last as long as Epochs says at the beginning.
//
// A file of unknown size that is not split by PartSize waits in a temporary file until it is known
// to be larger than a blob.
//
// Errors: as for StoreFrom; [*shard.TooLargeError] with NoSplit; [manifest.ErrSizes] for a file of
// too many parts; [ErrOptions].
func (c *Client) StoreFile(ctx context.Context, r io.Reader, size int64, opt FileOptions) (*FileResult, error) {
	return c.storeWholeOrSplit(ctx, r, size, opt, c.StoreFrom)
}

// storeFunc stores a blob, or finds out what that would cost.
type storeFunc func(ctx context.Context, r io.Reader, size int64, opt StoreOptions) (*StoreResult, error)

// storeWholeOrSplit stores a file as one blob or in parts.
func (c *Client) storeWholeOrSplit(ctx context.Context, r io.Reader, size int64, opt FileOptions, put storeFunc) (*FileResult, error) {
	if c.wallet == nil {
		return nil, ErrNoAccount
	}
	net, err := c.Network(ctx)
	if err != nil {
		return nil, err
	}
	params := net.Committee.Params()
	if err := opt.check(params); err != nil {
		return nil, err
	}
	whole := int64(params.MaxBlobSize()) // the largest file that is stored as one blob
	if opt.PartSize > 0 {
		whole = opt.PartSize
	}
	if size < 0 && !opt.NoSplit {
		held, n, err := c.spoolToFile(r, whole)
		if err != nil {
			return nil, err
		}
		defer held.Close() //nolint:errcheck // it is deleted, and was only read
		if r = io.MultiReader(held, r); n <= whole {
			size = n
		}
	}
	if opt.NoSplit || size >= 0 && size <= whole {
		b, err := put(ctx, r, size, opt.StoreOptions)
		if err != nil {
			return nil, err
		}
		return &FileResult{Blob: b, Size: b.Size, Cost: b.Cost, PaidBefore: b.PaidBefore, End: b.Blob.Storage.End}, nil
	}
	s := &fileSplitter{
		client: c, put: put, opt: opt, params: params, net: net,
		until: net.System.Epoch + committee.Epoch(max(opt.Epochs, 1)),
	}
	s.m.PartSize = uint64(opt.PartSize)
	if s.m.PartSize == 0 {
		s.m.PartSize = manifest.DefaultPartSize(params)
	}
	if last := s.manifestOptions(); last.check(net.Params) != nil { // before the parts are paid for
		return nil, last.check(net.Params)
	}
	f, err := s.run(ctx, r, size)
	if refusedWith(err, ledger.CodeInsufficientFunds) && size >= 0 {
		err = fmt.Errorf("%w; the whole file takes up to %d FROST", err, s.estimatePrice(size))
	}
	return f, err
}

// check refuses options that make no sense in a network with the parameters p.
func (o FileOptions) check(p shard.Params) error {
	switch {
	case o.PartSize < 0 || uint64(o.PartSize) > p.MaxBlobSize():
		return fmt.Errorf("%w: parts of %d bytes, want 1 to %d", ErrOptions, o.PartSize, p.MaxBlobSize())
	case o.PartSize > 0 && o.NoSplit:
		return fmt.Errorf("%w: a file that is not to be split has no size of parts", ErrOptions)
	default:
		return nil
	}
}

// fileSplitter stores a file in parts.
type fileSplitter struct {
	client *Client
	put    storeFunc
	opt    FileOptions
	params shard.Params
	net    *Network
	until  committee.Epoch // when all parts are to end
	m      manifest.Manifest
	result FileResult
	room   int64                    // bytes of small parts that may be in memory
	under  orderedTasks[storedPart] // parts that are being stored

	earlier storedBlobs
}

// storedPart is the result of storing a part.
type storedPart struct {
	blob *StoreResult
	err  error
}

const (
	// partsAtOnce is how many small parts are stored at a time, and partsBytes how many bytes they
	// have together, unless the client has less memory.
	partsAtOnce = 8
	partsBytes  = 8 << 20
	// Of larger parts, at least two are stored at a time: one is read and encoded while the nodes
	// receive the other. More of them fill the time in which one waits for the ledger, as long as they
	// have at most largePartsBytes together, because each needs temporary files.
	leastLargeParts = 2
	mostLargeParts  = 4
	largePartsBytes = 128 << 20
)

// run stores the parts and then their manifest. size is negative if it is not known.
func (s *fileSplitter) run(ctx context.Context, r io.Reader, size int64) (*FileResult, error) {
	if !s.opt.Storage.IsZero() {
		return nil, errOneStorage
	}
	parts := 0 // not known
	if size >= 0 {
		var err error
		if parts, err = s.countParts(uint64(size)); err != nil {
			return nil, err
		}
	}
	s.opt.Progress = serializeProgress(s.opt.Progress)
	s.room = int64(min(partsBytes, s.client.files.Memory))
	s.under = orderedTasks[storedPart]{most: partsAtOnce, room: s.room}
	defer s.under.wait()
	in := bufio.NewReader(r)
	read := uint64(0)
	for i := 0; ; i++ {
		if _, err := in.Peek(1); errors.Is(err, io.EOF) && size < 0 {
			break
		}
		n := int64(-1)
		from := &io.LimitedReader{R: in, N: int64(s.m.PartSize)}
		if size >= 0 {
			if n = min(size-int64(read), int64(s.m.PartSize)); n == 0 {
				break
			}
		} else if _, err := s.countParts(read + 1); err != nil && i > 0 { // before it is paid for
			return nil, err
		}
		if err := s.storePart(ctx, from, n, i, parts); err != nil {
			return nil, err
		}
		read += s.m.PartSize - uint64(from.N)
	}
	if err := s.awaitParts(func() bool { return false }); err != nil {
		return nil, err
	}
	return s.storeManifest(ctx)
}

// estimatePrice returns what a file costs if none of its parts is stored yet, in FROST, with fees
// and deposits.
func (s *fileSplitter) estimatePrice(size int64) (sum uint64) {
	blob := func(size uint64) uint64 {
		encoded, err := s.params.EncodedSize(size)
		p := &storePlan{net: s.net, end: s.until, request: &storeRequest{StoreOptions: s.opt.StoreOptions, size: size, encoded: encoded}}
		p.registerIn(ledger.Storage{}, ledger.Pool{ID: s.opt.Pool})
		c, fault := p.priceOf(0)
		if err != nil || fault != nil {
			return 0
		}
		return uint64(c.total())
	}
	parts, rest := uint64(size)/s.m.PartSize, uint64(size)%s.m.PartSize
	sum = parts * blob(s.m.PartSize)
	if rest > 0 {
		sum += blob(rest)
	}
	return sum + blob((parts+2)*shard.BlobIDSize)
}

// countParts returns how many parts a file of that size has. It fails if the manifest would be too
// large for a blob.
func (s *fileSplitter) countParts(size uint64) (int, error) {
	parts, err := manifest.Count(size, s.m.PartSize)
	if err != nil {
		return 0, err
	}
	if most := s.params.MaxBlobSize() / shard.BlobIDSize; uint64(parts) >= most {
		return 0, fmt.Errorf("%w: the manifest of %d parts is larger than a blob can be", manifest.ErrSizes, parts)
	}
	return parts, nil
}

// storePart stores part i of parts, with n bytes of r, or everything that r has if n is negative.
// It waits only until the part is read.
func (s *fileSplitter) storePart(ctx context.Context, r io.Reader, n int64, i, parts int) error {
	opt := s.opt.optionsForPart(i, parts)
	opt.Attributes, opt.earlier = nil, &s.earlier // attributes are for the file
	opt.Guard = s.opt.PartGuard
	if 2*s.m.PartSize > uint64(s.room) {
		return s.storeLargePart(ctx, r, n, opt)
	}
	data := make([]byte, 0, max(n, 0))
	buf := bytes.NewBuffer(data)
	if _, err := buf.ReadFrom(r); err != nil {
		return fmt.Errorf("part %d: %w", i+1, err)
	}
	data = buf.Bytes()
	if int64(len(data)) < n {
		return fmt.Errorf("part %d: %w", i+1, io.ErrUnexpectedEOF)
	}
	size := int64(len(data))
	if err := s.awaitParts(func() bool { return !s.under.isFull(size) }); err != nil {
		return err
	}
	s.under.begin(size, func() storedPart {
		b, err := s.storeFileBlob(ctx, bytes.NewReader(data), size, opt)
		return storedPart{b, err}
	})
	return nil
}

// storeLargePart stores a part that is encoded while it is read. It returns when that is done; the
// nodes then receive the part while the next one is encoded.
func (s *fileSplitter) storeLargePart(ctx context.Context, r io.Reader, n int64, opt StoreOptions) error {
	most := int(min(max(largePartsBytes/s.m.PartSize, leastLargeParts), mostLargeParts))
	if err := s.awaitParts(func() bool { return len(s.under.running) < most }); err != nil {
		return err
	}
	encoded := make(chan bool, 2)
	admit := opt.Admit
	opt.Admit = func(ctx context.Context, id shard.BlobID) error {
		encoded <- true
		if admit == nil {
			return nil
		}
		return admit(ctx, id)
	}
	s.under.begin(0, func() storedPart {
		b, err := s.storeFileBlob(ctx, r, n, opt)
		encoded <- false // unless Admit was called before
		return storedPart{b, err}
	})
	if <-encoded {
		return nil
	}
	return s.awaitParts(func() bool { return false }) // it has failed, or only its cost was wanted
}

// awaitParts waits for parts, the oldest first, until none is left or enough returns true.
func (s *fileSplitter) awaitParts(enough func() bool) error {
	for !enough() {
		p, ok := s.under.next()
		if !ok {
			return nil
		}
		if err := s.recordPart(p); err != nil {
			return err
		}
	}
	return nil
}

// recordPart adds the next part to the manifest and to the result.
func (s *fileSplitter) recordPart(p storedPart) error {
	if p.err != nil {
		return fmt.Errorf("part %d: %w", len(s.m.Parts)+1, p.err)
	}
	s.m.Parts = append(s.m.Parts, p.blob.BlobID)
	s.m.Size += p.blob.Size
	s.result.Parts = append(s.result.Parts, p.blob)
	s.addCosts(p.blob)
	return nil
}

// addCosts adds the costs of a blob to the result, which ends with the first of its blobs.
func (s *fileSplitter) addCosts(b *StoreResult) {
	s.result.Cost += b.Cost
	s.result.PaidBefore += b.PaidBefore
	if end := b.Blob.Storage.End; s.result.End == 0 || end < s.result.End {
		s.result.End = end
	}
}

// storeFileBlob stores a blob of the file so that it ends with the others.
func (s *fileSplitter) storeFileBlob(ctx context.Context, r io.Reader, n int64, opt StoreOptions) (*StoreResult, error) {
	net, err := s.client.Network(ctx)
	if err != nil {
		return nil, err
	}
	opt.Epochs, opt.asked = 1, max(s.opt.Epochs, 1)
	if now := net.System.Epoch; s.until > now {
		opt.Epochs = uint32(s.until - now)
	}
	return s.put(ctx, r, n, opt)
}

// manifestOptions returns the options for the manifest: with the attributes of the file, and one
// that marks the manifest.
func (s *fileSplitter) manifestOptions() StoreOptions {
	opt := s.opt.StoreOptions
	mark := ledger.Attribute{Key: manifest.AttributeKey, Value: manifest.AttributeValue}
	opt.Attributes = append([]ledger.Attribute{mark}, opt.Attributes...)
	return opt
}

// storeManifest stores the manifest and marks it as one.
func (s *fileSplitter) storeManifest(ctx context.Context) (*FileResult, error) {
	list, err := s.m.AppendBinary(nil)
	if err != nil {
		return nil, err
	}
	opt := s.manifestOptions()
	store := func() error {
		s.result.Blob, err = s.storeFileBlob(ctx, bytes.NewReader(list), int64(len(list)), opt)
		if err != nil {
			return fmt.Errorf("manifest: %w", err)
		}
		s.addCosts(s.result.Blob)
		return nil
	}
	if err := store(); err != nil {
		return nil, err
	}
	s.result.Size = s.m.Size
	if !s.result.Blob.AlreadyCertified {
		return &s.result, nil
	}
	marked, err := s.client.isMarkedManifest(ctx, s.result.Blob.BlobID)
	if err == nil && !marked { // somebody has stored the same bytes without the mark
		opt.Force = true
		err = store()
	}
	if err != nil {
		return nil, err
	}
	return &s.result, nil
}

// spoolToFile reads up to limit+1 bytes into a temporary file without a name. It returns the file,
// positioned at its beginning, and the number of bytes.
func (c *Client) spoolToFile(r io.Reader, limit int64) (*os.File, int64, error) {
	f, err := os.CreateTemp(c.files.TempDir, "floe-")
	if err != nil {
		return nil, 0, fmt.Errorf("make temporary file: %w", err)
	}
	err = os.Remove(f.Name())
	n := int64(0)
	if err == nil {
		n, err = io.Copy(f, io.LimitReader(r, limit+1))
	}
	if err == nil {
		_, err = f.Seek(0, io.SeekStart)
	}
	if err != nil {
		return nil, 0, errors.Join(fmt.Errorf("read file: %w", err), f.Close())
	}
	return f, n, nil
}
