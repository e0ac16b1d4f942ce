package exchange

import (
	"bytes"
	"context"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/floe-storage/floe/p2p"
	"github.com/floe-storage/floe/p2p/wire"
	"github.com/floe-storage/floe/shard"
)

// lender is a handler that overwrites each sliver when it gets it back.
type lender struct {
	*memory
	lent, returned atomic.Int64
}

func (l *lender) LendSliver(ctx context.Context, from p2p.PeerID, blob shard.BlobID, id SliverID, reserve Reserve) (shard.Sliver, func(), error) {
	s, err := l.Sliver(ctx, from, blob, id, reserve)
	s.Data = slices.Clone(s.Data)
	l.lent.Add(1)
	return s, func() { clear(s.Data); l.returned.Add(1) }, err
}

// The server gives back what it has borrowed, but only after it has sent it.
func TestLentSlivers(t *testing.T) {
	t.Parallel()
	f := setup(t, 3, tcp, nil)
	missing := SliverID{Axis: shard.Primary, Index: 1}
	f.store(func(id SliverID) bool { return id == missing })
	if err := f.server.Close(); err != nil {
		t.Fatal(err)
	}
	l := &lender{memory: f.handler}
	var err error
	if f.server, err = Serve(f.hosts[0], l, ServerConfig{Params: f.params}); err != nil {
		t.Fatal(err)
	}
	var ids []SliverID
	for _, s := range f.slivers {
		ids = append(ids, SliverID{Axis: s.Axis, Index: s.Index})
	}
	i := 0
	for s, err := range f.client.Slivers(t.Context(), f.to, f.blob, ids) {
		if wire.IsNotFound(err) != (ids[i] == missing) || ids[i] != missing && !bytes.Equal(s.Data, f.slivers[i].Data) {
			t.Errorf("%v: got other bytes, or %v", ids[i], err)
		}
		i++
	}
	if err := f.server.Close(); err != nil { // waits for the call
		t.Fatal(err)
	}
	if want := int64(len(ids)); l.lent.Load() != want || l.returned.Load() != want {
		t.Errorf("%d slivers were lent and %d returned, want %d", l.lent.Load(), l.returned.Load(), want)
	}
}
