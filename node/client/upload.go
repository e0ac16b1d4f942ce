package client

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync/atomic"
	"time"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/p2p"
	"github.com/floe-storage/floe/p2p/exchange"
	"github.com/floe-storage/floe/p2p/tracing"
	"github.com/floe-storage/floe/p2p/wire"
	"github.com/floe-storage/floe/shard"
)

const (
	uploadTries  = 10                     // again to one node, while it says "later", cannot be reached or hangs up
	uploadPause  = 100 * time.Millisecond // before the first of them, unless the node says how long; it doubles
	longestPause = 800 * time.Millisecond // if it doubled further, a write would wait long after the node is ready
	longestWait  = 5 * time.Second        // a node that asks for a longer pause is left out
	// uploadStall is how long an upload may make no progress before the client gives up on the
	// node. The node may have to wait for the ledger and for its disk.
	uploadStall   = 30 * time.Second
	progressEvery = 200 * time.Millisecond // between two reports when no node answers
	// tailTime is how long, at least, nodes that were slower than the quorum still receive slivers.
	// They repair what does not arrive.
	tailTime = 3 * time.Second
)

// ErrNotEnoughConfirmations says that a blob was paid for and sent, but that too few nodes
// confirmed that they hold it. Storing it again continues with the same registration.
var ErrNotEnoughConfirmations = errors.New("client: too few storage nodes confirmed")

// uploadAnswer is one node's answer to an upload.
type uploadAnswer struct {
	member       *committee.Member
	confirmation *exchange.SignedConfirmation
	err          error
}

// collectCertificate sends every node its slivers and collects confirmations until they make a
// certificate. The other uploads continue for a while after that. together is nil if the blob is sent alone.
func (s *storeRun) collectCertificate(ctx context.Context, together *jointUploads) (_ committee.Certificate, err error) {
	ctx, span := tracing.Start(ctx, string(StepUpload))
	defer func() { span.End(err) }()
	c := s.client
	members := s.net.Committee.Members()
	ex, err := c.exchangeFor(s.net)
	if err != nil {
		together.giveUp()
		return committee.Certificate{}, err
	}
	uploads, cancel := context.WithCancel(context.WithoutCancel(ctx)) // they may outlive ctx
	done, ok := c.tails.trackUploads(len(members), cancel)
	if !ok {
		together.giveUp()
		cancel()
		return committee.Certificate{}, ErrClosed
	}
	r := &uploadRound{
		client: c, exchange: ex, committee: s.net.Committee, id: s.result.BlobID, md: s.md, source: s.source,
		epoch: s.net.System.Epoch, persistence: committee.Persistence{Deletable: s.object.Deletable},
		first: newFirstPass(len(members)),
	}
	r.slots = newUploadSlots(s.net.Committee, r.totalBytes(), &r.sent)
	s.uploaded = r.slots.releaseAll
	s.source.addUsers(len(members))
	if r.persistence.Deletable {
		r.persistence.Object = s.object.ID
	}
	began := time.Now()
	results := make(chan uploadAnswer, len(members))
	for i := range members {
		m, holds := &members[i], s.holders[members[i].ID]
		earlier := s.entry.findConfirmation(r, m)
		go func() { // ends with its upload, at the latest when uploads is canceled; tails waits for it
			defer done()
			confirmation, err := earlier, error(nil)
			if c := together.joinCall(uploads, r, m, earlier == nil && !holds); c != nil {
				confirmation = c
			}
			if confirmation == nil {
				confirmation, err = r.uploadUntilConfirmed(uploads, m, holds)
			}
			r.first.finishNode(m.ID)
			if fault := r.source.removeUser(); fault != nil {
				c.log.DebugContext(ctx, "end of a temporary file", "err", fault)
			}
			results <- uploadAnswer{m, confirmation, err}
		}()
	}
	collector, err := s.gatherConfirmations(ctx, r, results)
	if err != nil {
		cancel()
		if c.tails.isClosing() {
			err = ErrClosed
		}
		return committee.Certificate{}, err
	}
	r.slots.noteQuorum()
	time.AfterFunc(max(tailTime, time.Since(began)), cancel)
	return collector.Certificate()
}

// gatherConfirmations collects answers until they are a quorum, or until those that are left cannot make one.
func (s *storeRun) gatherConfirmations(ctx context.Context, r *uploadRound, results <-chan uploadAnswer) (*committee.Collector, error) {
	collector := committee.NewCollector(r.committee, committee.Confirmation{
		Epoch: r.epoch, Blob: r.id, Persistence: r.persistence,
	}.Message())
	collector.CheckWith(&s.client.signatures)
	total := r.committee.Shards()
	var faults []error
	var full committee.Weight  // shards whose nodes have no room
	var waiting []uploadAnswer // their signatures are not checked yet
	large := r.totalBytes() >= crowdSize
	tick := time.NewTicker(progressEvery)
	defer tick.Stop()
	left := committee.Weight(total) // of the members that have not answered
	for committee.Quorum(collector.HopedWeight()+left, total) {
		select {
		case <-tick.C:
		case a := <-results:
			left -= a.member.Weight()
			if a.err == nil {
				s.holders[a.member.ID] = true
				s.noteNodeEpoch(a.confirmation)
				a.err = collector.AddUnchecked(a.member.ID, *a.confirmation)
			}
			if a.err == nil {
				waiting = append(waiting, a)
			}
			if a.err != nil {
				if wire.CodeOf(a.err) == wire.CodeWrongShard {
					s.behind = true // another committee is responsible already
				}
				s.client.log.DebugContext(ctx, "no confirmation", "peer", p2p.PeerID(a.member.NetworkKey), "blob", r.id, "err", a.err)
				if wire.IsDiskFull(a.err) {
					full += a.member.Weight()
				}
				faults = append(faults, fmt.Errorf("node %s: %w", a.member.Name, a.err))
			}
			// The signatures of a small blob cost more than the rest, so they are checked together.
			if large || committee.Quorum(collector.HopedWeight(), total) {
				faults = append(faults, s.checkConfirmations(ctx, r, collector, waiting)...)
				waiting = nil
			}
		case <-ctx.Done():
			return nil, ctx.Err()
		}
		s.opt.Progress(Progress{
			Step: StepUpload, Done: int(collector.HopedWeight()), Total: total, Bytes: r.sent.Load(), AllBytes: r.totalBytes(),
		})
		if collector.Quorum() {
			return collector, nil
		}
	}
	faults = append(faults, s.checkConfirmations(ctx, r, collector, waiting)...)
	return nil, s.client.withFullError(fmt.Errorf("%w: weight %d of %d: %w",
		ErrNotEnoughConfirmations, collector.Weight(), total, errors.Join(faults...)), full, total)
}

// checkConfirmations checks the signatures that the collector has not checked, and records the answers whose signatures
// are right. It returns the faults of the others.
func (s *storeRun) checkConfirmations(ctx context.Context, r *uploadRound, collector *committee.Collector, answers []uploadAnswer) (faults []error) {
	wrong := collector.Check()
	for _, a := range answers {
		if err := wrong[a.member.ID]; err != nil {
			s.client.log.DebugContext(ctx, "no confirmation", "peer", p2p.PeerID(a.member.NetworkKey), "blob", r.id, "err", err)
			faults = append(faults, fmt.Errorf("node %s: %w", a.member.Name, err))
			continue
		}
		if err := s.entry.recordConfirmation(r, a.member, a.confirmation); err != nil { // at worst sent again
			s.client.log.WarnContext(ctx, "confirmation not noted", "blob", r.id, "err", err)
		}
	}
	return faults
}

// noteNodeEpoch records that a node is in a later epoch than the run's network.
func (s *storeRun) noteNodeEpoch(c *exchange.SignedConfirmation) {
	if said, err := committee.ParseConfirmation(c.Message); err == nil && said.Epoch > s.net.System.Epoch {
		s.behind = true
	}
}

// uploadRound is one attempt to have the committee of an epoch confirm a blob. Its uploads share
// only this value with the goroutine of Store.
type uploadRound struct {
	client      *Client
	exchange    *exchange.Client
	committee   *committee.Committee
	epoch       committee.Epoch
	id          shard.BlobID
	persistence committee.Persistence
	md          *shard.Metadata
	source      *sharedSource
	first       *firstPass
	slots       uploadSlots
	sent        atomic.Int64 // bytes of slivers that nodes have received, repeated ones included
}

// sliverSize returns the bytes of a sliver.
func (r *uploadRound) sliverSize(a shard.Axis) int {
	symbolSize, err := r.committee.Params().SymbolSize(r.md.Size)
	if err != nil { // not of a blob that was encoded
		return 0
	}
	return r.committee.Params().SliverSize(a, symbolSize)
}

// totalBytes returns the size of all slivers.
func (r *uploadRound) totalBytes() int64 {
	return int64(r.committee.Shards()) * int64(r.sliverSize(shard.Primary)+r.sliverSize(shard.Secondary))
}

// uploadUntilConfirmed uploads the slivers of one node. It tries again while the node asks it to
// wait, is behind, or restarts. If the node has said that it holds all its slivers,
// uploadUntilConfirmed asks only for the confirmation.
func (r *uploadRound) uploadUntilConfirmed(ctx context.Context, m *committee.Member, holds bool) (*exchange.SignedConfirmation, error) {
	for try := 0; ; try++ {
		var confirmation *exchange.SignedConfirmation
		var err error
		if holds {
			confirmation, err = r.askConfirmation(ctx, m)
			holds = !wire.IsNotFound(err)
		} else {
			leave, fault := r.slots.waitForSlot(ctx)
			if fault != nil {
				return nil, fault
			}
			confirmation, err = r.uploadOnce(ctx, m)
			holds = err == nil
			leave(holds)
		}
		if errors.Is(err, errDropped) && ctx.Err() == nil {
			r.first.finishNode(m.ID)
			if err := r.first.wait(ctx); err != nil {
				return nil, err
			}
			continue // now no other node needs the memory
		}
		if err == nil && !r.isFromEarlierEpoch(confirmation) || try == uploadTries {
			return confirmation, err
		}
		wait := min(uploadPause<<try, longestPause)
		if err != nil {
			pause, later := wire.IsBusy(err)
			again := later || wire.IsNotRegistered(err) || wire.IsNotFound(err) ||
				errors.Is(err, p2p.ErrUnreachable) || errors.Is(err, p2p.ErrReset) || errors.Is(err, io.ErrUnexpectedEOF)
			if !again || pause > longestWait {
				return nil, err
			}
			wait = max(wait, pause)
		}
		select {
		case <-time.After(wait):
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// isFromEarlierEpoch reports whether a node has confirmed in an earlier epoch, because it has not
// seen the current one begin.
func (r *uploadRound) isFromEarlierEpoch(c *exchange.SignedConfirmation) bool {
	said, err := committee.ParseConfirmation(c.Message)
	return err == nil && said.Epoch < r.epoch
}

// askConfirmation asks a node that holds its slivers for a confirmation.
func (r *uploadRound) askConfirmation(ctx context.Context, m *committee.Member) (*exchange.SignedConfirmation, error) {
	ctx, cancel := context.WithTimeout(ctx, uploadStall)
	defer cancel()
	c, err := r.exchange.Confirm(ctx, m.NetworkKey, r.id, r.persistence)
	return &c, err
}

// uploadOnce sends a node its slivers once. It gives up when the upload makes no progress.
func (r *uploadRound) uploadOnce(ctx context.Context, m *committee.Member) (*exchange.SignedConfirmation, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	p := &nodeUpload{uploadRound: r, member: m, cancel: cancel}
	p.stall = time.AfterFunc(uploadStall, func() { cancel(errStalled) })
	defer p.stall.Stop()
	result, err := r.exchange.Upload(ctx, m.NetworkKey, exchange.Upload{
		Blob: r.id, Persistence: r.persistence, Epoch: r.epoch,
		Metadata: r.md, Slivers: p.sliversToSend(ctx), Confirm: true,
		Progress: func(bytes int) { p.stall.Reset(uploadStall); r.sent.Add(int64(bytes)) },
	})
	cause := context.Cause(ctx)
	switch {
	case p.err != nil:
		return nil, p.err
	case err != nil && (errors.Is(cause, errStalled) || errors.Is(cause, errDropped)):
		return nil, fmt.Errorf("%w: %w", cause, err)
	case err == nil && result.Confirmation == nil:
		return nil, errors.New("stored, but not confirmed")
	}
	return result.Confirmation, err
}
