package client

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/floe-storage/floe/committee"
)

const (
	// crowdSize is the size of an upload, in bytes of slivers, from which on not all nodes receive
	// their slivers at once.
	crowdSize = 8 << 20
	// slotPatience is how long a node waits for a slot before it starts without one. It waits one
	// second longer for each slotPace bytes of the upload.
	slotPatience = 3 * time.Second
	slotPace     = 32 << 20
	slotGrace    = 50 * time.Millisecond
)

// uploadSlots limits how many nodes receive slivers at a time to about a quorum. Bandwidth and
// processors then serve the nodes that are enough to certify the blob. The others follow once it is
// certified, or sooner if one of the first fails or falls behind.
type uploadSlots struct {
	free     chan struct{} // nil: no limit
	certain  chan struct{} // closed by releaseAll
	patience time.Duration
	sent     *atomic.Int64 // bytes that all nodes have received
	enough   *atomic.Bool  // a quorum has confirmed
}

// newUploadSlots returns the slots for an upload of so many bytes of slivers. The upload counts
// in sent what it has sent.
func newUploadSlots(c *committee.Committee, bytes int64, sent *atomic.Int64) uploadSlots {
	if bytes < crowdSize {
		return uploadSlots{}
	}
	members := len(c.Members())
	// The number of nodes of average weight that make a quorum of the shards, rounded up.
	quorum := ((2*c.Shards()/3+1)*members + c.Shards() - 1) / c.Shards()
	return uploadSlots{
		free:     make(chan struct{}, min(members, quorum)),
		certain:  make(chan struct{}),
		patience: slotPatience + time.Duration(bytes/slotPace)*time.Second,
		sent:     sent,
		enough:   new(atomic.Bool),
	}
}

// noteQuorum says that no other node is needed. The others then wait for releaseAll, because they
// would delay the certificate.
func (s uploadSlots) noteQuorum() {
	if s.enough != nil {
		s.enough.Store(true)
	}
}

// releaseAll lets all nodes start: the blob is certified, or will not be. It must be called once.
func (s uploadSlots) releaseAll() {
	if s.certain != nil {
		close(s.certain)
	}
}

// waitForSlot waits for a slot, or until ctx ends. The caller gives the slot back with leave. After
// a successful upload, the slot stays taken while the other nodes use what this one has left.
func (s uploadSlots) waitForSlot(ctx context.Context) (leave func(done bool), err error) {
	if s.free == nil {
		return func(bool) {}, nil
	}
	wait := time.NewTimer(s.patience)
	defer wait.Stop()
	select {
	case s.free <- struct{}{}:
	case <-s.certain:
		return func(bool) {}, nil
	case <-wait.C:
		return func(bool) {}, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	began, before := time.Now(), s.sent.Load()
	return func(done bool) {
		if !done {
			<-s.free
			return
		}
		s.freeWhenSlower(slotGrace+time.Since(began)/4, (s.sent.Load()-before)/4)
	}, nil
}

// freeWhenSlower frees a slot after the first period in which all nodes together receive at most
// half of the usual bytes. Until then the client's line or processor is the limit, and one more node
// would only delay the quorum.
func (s uploadSlots) freeWhenSlower(period time.Duration, usual int64) {
	before := s.sent.Load()
	time.AfterFunc(period, func() {
		switch {
		case s.enough.Load():
		case s.sent.Load()-before <= usual/2:
			<-s.free
		default:
			s.freeWhenSlower(period, usual)
		}
	})
}
