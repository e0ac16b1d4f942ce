package client

import (
	"context"
	"errors"
	"iter"
	"time"

	"github.com/floe-storage/floe/buffers"
	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/shard"
)

var (
	errStalled = errors.New("client: the node takes nothing more")
	errDropped = errors.New("client: the node keeps others waiting")
)

// nodeUpload is the upload of slivers to one node. Slivers that are read from files take memory
// while they are sent. If a node keeps that memory for long while others wait for it, the node
// drops out of the first pass.
type nodeUpload struct {
	*uploadRound
	member *committee.Member
	cancel context.CancelCauseFunc
	stall  *time.Timer // ends an upload that makes no progress
	err    error       // of the source
}

// sliversToSend yields the slivers for the shards of the node. If the source fails, it cancels the
// upload.
func (p *nodeUpload) sliversToSend(ctx context.Context) iter.Seq[shard.Sliver] {
	params := p.committee.Params()
	return func(yield func(shard.Sliver) bool) {
		for _, at := range p.member.Shards {
			pair := params.PairOf(p.id, at)
			for _, axis := range []shard.Axis{shard.Primary, shard.Secondary} {
				ok, err := p.yieldSliver(ctx, axis, params.SliverOf(axis, pair), yield)
				if err != nil {
					p.err = err
					p.cancel(err)
				}
				if !ok || err != nil {
					return
				}
			}
		}
	}
}

// yieldSliver yields one sliver. It waits for memory if the sliver must be read from a file.
func (p *nodeUpload) yieldSliver(ctx context.Context, a shard.Axis, i shard.SliverIndex, yield func(shard.Sliver) bool) (bool, error) {
	if p.source.Shared(a, i) {
		s, err := p.source.Sliver(a, i, nil)
		return err == nil && yield(s), err
	}
	size := p.sliverSize(a)
	p.stall.Stop() // this wait is not the node's fault
	give, err := p.client.memory.acquire(ctx, int64(size))
	if err != nil {
		return false, err
	}
	defer give()
	p.stall.Reset(uploadStall)
	buf := buffers.Take(size)
	defer buffers.Recycle(buf)
	s, err := p.source.Sliver(a, i, buf)
	if err != nil {
		return false, err
	}
	began := time.Now()
	late := p.first.dropIfSlow(p.member.ID, p.client.memory, func() { p.cancel(errDropped) })
	ok := yield(s)
	late.Stop()
	p.first.recordTime(time.Since(began))
	return ok, nil
}
