package client

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/floe-storage/floe/buffers"
	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/p2p"
	"github.com/floe-storage/floe/p2p/exchange"
	"github.com/floe-storage/floe/p2p/tracing"
	"github.com/floe-storage/floe/shard"
)

const (
	// silence is how long a read waits while nothing at all arrives, before it gives up.
	silence = 30 * time.Second
	// readTries is how often a read is tried again when too few nodes could be reached. A peer that
	// has just joined may not know the way to them yet.
	readTries       = 3
	readPause       = 300 * time.Millisecond // before the first of them; it doubles
	metadataTimeout = 10 * time.Second       // for one node
)

// ReadOptions says how a blob is read.
type ReadOptions struct {
	Check shard.Check // of the whole blob against its metadata; the zero value suits most callers
}

// Read returns the bytes of a certified blob. They belong to the caller. Errors: [ErrNotFound],
// [ErrUnavailable], [ErrInconsistent], [ErrDenied].
func (c *Client) Read(ctx context.Context, id shard.BlobID, opt ReadOptions) (_ []byte, err error) {
	ctx, span := tracing.Start(ctx, "read")
	tracing.Note(span, "blob", id)
	defer func() { span.End(err) }()
	r, _, err := c.locateBlob(ctx, id)
	if err != nil {
		return nil, err
	}
	data, shared, err := r.readContent(ctx, opt.Check)
	if err != nil {
		return nil, c.explainIfEnded(ctx, id, err)
	}
	if shared {
		data = slices.Clone(data)
	}
	return data, nil
}

// locateBlob reads a blob's status and chooses the committees to read it from.
func (c *Client) locateBlob(ctx context.Context, id shard.BlobID) (*readRun, ledger.Status, error) {
	net, status, err := c.directory.findStatus(ctx, id)
	if err != nil {
		return nil, status, err
	}
	if err := Readable(id, status); err != nil {
		return nil, status, err
	}
	ex, err := c.exchangeFor(net)
	if err != nil {
		return nil, status, err
	}
	r := &readRun{client: c, exchange: ex, params: net.Committee.Params(), id: id, certified: status.Blob.Certified}
	r.chooseCommittees(net)
	return r, status, nil
}

// explainIfEnded returns err, or why the blob cannot be read any more if that is the reason for
// err.
func (c *Client) explainIfEnded(ctx context.Context, id shard.BlobID, err error) error {
	if !errors.Is(err, ErrUnavailable) {
		return err
	}
	now, fault := c.Status(ctx, id)
	if fault != nil || !now.Gone() {
		return err
	}
	c.directory.forgetBlob(id)
	return Readable(id, now)
}

// Readable returns nil if a blob with this status can be read, and otherwise an [ErrNotFound],
// [ErrInconsistent] or [ErrDenied].
func Readable(id shard.BlobID, s ledger.Status) error {
	switch {
	case s.Available():
		return nil
	case s.Kind == ledger.StatusInvalid:
		return fmt.Errorf("%w: %v: recorded in epoch %d on evidence %x", ErrInconsistent, id, s.Invalid.Epoch, s.Invalid.Evidence)
	case s.Kind == ledger.StatusDenied:
		return fmt.Errorf("%w: %v: recorded in epoch %d", ErrDenied, id, s.Denied.Epoch)
	case s.Kind == ledger.StatusRegistered:
		return fmt.Errorf("%w: %v is registered and not yet certified", ErrNotFound, id)
	default:
		return fmt.Errorf("%w: %v", ErrNotFound, id)
	}
}

// readRun is one read of a blob.
type readRun struct {
	client    *Client
	exchange  *exchange.Client
	params    shard.Params
	id        shard.BlobID
	certified committee.Epoch      // in which the blob was certified
	committee *committee.Committee // its members should have the blob
	other     *committee.Committee // its members may have what the others lack; nil: none
	md        *shard.Metadata
}

// chooseCommittees chooses the committee to read from. While shards are handed over, that is the
// committee that was responsible when the blob was certified; the other one serves as a fallback.
// walrus-ledger.md §4.4
func (r *readRun) chooseCommittees(net *Network) {
	r.committee, r.other = net.Committee, net.Previous
	if net.Previous != nil && r.certified < net.System.Epoch {
		r.committee, r.other = net.Previous, net.Committee
	}
}

// readContent returns the bytes of the blob. If shared is true, the caller must not change them.
func (r *readRun) readContent(ctx context.Context, check shard.Check) (data []byte, shared bool, err error) {
	c := r.client
	if data, ok := c.cache.getContent(r.id, check); ok {
		return data, true, nil
	}
	if err := r.retryUnavailable(ctx, r.loadMetadata); err != nil {
		return nil, false, err
	}
	if !c.cache.acceptsSize(int64(r.md.Size)) {
		data, err = r.fetchAndDecode(ctx, check)
		return data, false, err
	}
	data, err = c.fetched.do(ctx, pieceKey{blob: r.id, kind: pieceContent, check: check}, func(ctx context.Context) ([]byte, error) {
		own := *r
		data, err := own.fetchAndDecode(ctx, check)
		if err == nil {
			c.cache.putContent(r.id, check, data)
		}
		return data, err
	})
	return data, true, err
}

// fetchEnough fetches as many slivers as decoding needs. They belong to the caller.
func (r *readRun) fetchEnough(ctx context.Context) ([]shard.Sliver, error) {
	var slivers []shard.Sliver
	g := r.newAnyFetcher(func(s shard.Sliver) error {
		slivers = append(slivers, s)
		return nil
	})
	if err := r.retryUnavailable(ctx, g.run); err != nil {
		return nil, err
	}
	return slivers, nil
}

// recycleSlivers offers the memory of fetched slivers for reuse.
func recycleSlivers(slivers []shard.Sliver) {
	for _, s := range slivers {
		buffers.Recycle(s.Data)
	}
}

// fetchAndDecode fetches enough slivers and decodes them, all in memory.
func (r *readRun) fetchAndDecode(ctx context.Context, check shard.Check) ([]byte, error) {
	slivers, err := r.fetchEnough(ctx)
	if err != nil {
		return nil, err
	}
	defer recycleSlivers(slivers)
	_, span := tracing.Start(ctx, "decode")
	data, err := shard.Decode(r.params, r.md, slivers, check)
	span.End(err)
	if err != nil {
		return nil, r.explainDecodeError(ctx, err)
	}
	return data, nil
}

// explainDecodeError says why valid slivers do not make a blob. If the blob was encoded wrongly, it
// reports the blob to members.
func (r *readRun) explainDecodeError(ctx context.Context, err error) error {
	var lie *shard.InconsistentBlobError
	if errors.As(err, &lie) {
		r.client.reportInconsistent(ctx, r.id, r.md)
		return fmt.Errorf("%w: %v: %w", ErrInconsistent, r.id, err)
	}
	return fmt.Errorf("decode blob %v: %w", r.id, err)
}

// retryUnavailable calls do again while it returns [ErrUnavailable], up to readTries times.
func (r *readRun) retryUnavailable(ctx context.Context, do func(context.Context) error) error {
	for try := 0; ; try++ {
		err := do(ctx)
		if err == nil || try == readTries || !errors.Is(err, ErrUnavailable) || errors.Is(err, errSilent) {
			return err
		}
		select {
		case <-time.After(readPause << try):
		case <-ctx.Done():
			return ctx.Err()
		}
		if net, err := r.client.Network(ctx); err == nil { // an epoch may have begun, or its hand-over ended
			r.chooseCommittees(net)
		}
	}
}

// unavailableError returns an [ErrUnavailable] that says what is missing, with the errors of the
// nodes.
func unavailableError(faults []error, format string, args ...any) error {
	err := fmt.Errorf("%w: "+format, append([]any{ErrUnavailable}, args...)...)
	if len(faults) > 0 {
		err = fmt.Errorf("%w: %w", err, errors.Join(faults...))
	}
	return err
}

// loadMetadata sets md, from the cache or from the nodes.
func (r *readRun) loadMetadata(ctx context.Context) error {
	if r.md != nil {
		return nil
	}
	c := r.client
	if r.md = c.cache.getMetadata(r.id); r.md != nil {
		return nil
	}
	md, err := c.described.do(ctx, r.id, func(ctx context.Context) (*shard.Metadata, error) {
		own := *r
		ctx, span := tracing.Start(ctx, "metadata")
		md, err := own.fetchMetadata(ctx)
		span.End(err)
		if err == nil {
			c.cache.putMetadata(r.id, md)
		}
		return md, err
	})
	r.md = md
	return err
}

// orderMembers returns the members in the order in which to ask them: connected ones first,
// recently failed ones last, and otherwise shuffled.
func (c *Client) orderMembers(net *committee.Committee) []*committee.Member {
	members := net.Members()
	out := make([]*committee.Member, len(members))
	for i, j := range rand.Perm(len(members)) {
		out[i] = &members[j]
	}
	rank := make(map[*committee.Member]int, len(out))
	for _, m := range out {
		rank[m] = c.rankMember(m)
	}
	slices.SortStableFunc(out, func(a, b *committee.Member) int { return rank[a] - rank[b] })
	return out
}

func (c *Client) rankMember(m *committee.Member) int {
	switch id := p2p.PeerID(m.NetworkKey); {
	case c.standing.isFailing(id):
		return 2
	case c.host.Connected(id):
		return 0
	default:
		return 1
	}
}

// membersToAsk returns all members that may have something of the blob, in the order in which to
// ask them.
func (r *readRun) membersToAsk() []*committee.Member {
	members := r.client.orderMembers(r.committee)
	if r.other == nil {
		return members
	}
	for _, m := range r.client.orderMembers(r.other) {
		if !slices.ContainsFunc(members, func(o *committee.Member) bool { return o.NetworkKey == m.NetworkKey }) {
			members = append(members, m)
		}
	}
	return members
}
