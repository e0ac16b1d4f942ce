package bucket

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/node/bucket/tree"
	"github.com/floe-storage/floe/node/client"
	"github.com/floe-storage/floe/shard"
)

// Machines share a bucket without a lock. Each decides from the state at a height, and lets the ledger refuse its
// transaction if that state no longer holds: see [ledger.GuardPool]. The marks of a blob say what it changes:
//
//	0 to 255    a keyed hash of each path that it has an entry for; conditions depend on these
//	256 to 509  a hash of each blob that it refers to, or of itself if it is a file; that blob's deletion depends on it
//	510         it is a copy for links
//	511         it is a checkpoint, which refers to any blob
//
// So a blob without marks is content that waits for its description, or has got it from a later blob.
const (
	pathMarks      = 256
	blobMarks      = 254
	linkMark       = 510
	checkpointMark = 511
)

// errStale says that a change was planned from a state that no longer holds, and has to be planned again.
var errStale = fmt.Errorf("%w: other machines change the bucket too often at the moment", client.ErrUnavailable)

// isStale reports whether planning a change again may help.
func isStale(err error) bool {
	return errors.Is(err, errStale) || refusedWith(err, ledger.CodePoolChanged) || refusedWith(err, ledger.CodeAlreadyInPool)
}

// guardAge is how old a state may be that a first attempt relies on. An older one would more often be refused.
const guardAge = time.Second

func blobMark(id shard.BlobID) uint16 { return pathMarks + uint16(id[0])%blobMarks }

// keyedHash returns a hash that only those can compute who have ever had the keys of the bucket.
func (d *bucketDescription) keyedHash(purpose string, data []byte) []byte {
	secret := ""
	if len(d.keys) > 0 {
		secret = d.keys[len(d.keys)-1].String()
	}
	sum := hmac.New(sha256.New, []byte(purpose+secret))
	_, _ = sum.Write(data) // hashes never fail
	return sum.Sum(nil)
}

func (d *bucketDescription) pathMark(path string) uint16 {
	return uint16(d.keyedHash("floe/bucket-mark/1", []byte(tree.Normalize(path)))[0])
}

// blobGuard decides whether a blob may still be certified.
type blobGuard struct {
	write            *bucketWrite
	touches, depends ledger.Marks
	pin              []byte
	needs            []shard.BlobID           // other blobs that it refers to
	check            func(*bucketState) error // what depends stands for; may be nil
	inParts          bool                     // the blob is the manifest of a file

	mu       sync.Mutex     // mu guards the fields below.
	admitted []shard.BlobID // the parts in any order, and then the blob itself
	asked    bool
}

// guardChanges returns the guard for a blob with changes.
func (w *bucketWrite) guardChanges(c *tree.Changes) *blobGuard {
	g := &blobGuard{write: w}
	needs := map[shard.BlobID]bool{{}: true}
	var conditional []string
	for i := range c.Entries {
		x := &c.Entries[i]
		mark := w.about.pathMark(x.Path)
		g.touches.Add(mark)
		if w.conditions[x.Path] != nil {
			g.depends.Add(mark)
			conditional = append(conditional, x.Path)
		}
		if !needs[x.Content.Blob] {
			needs[x.Content.Blob] = true
			g.needs = append(append(g.needs, x.Content.Blob), w.partsOf(x.Content.Blob)...)
		}
	}
	isOurs := func(v tree.Version) bool {
		return v.Sequence == c.Sequence && v.Written.Equal(c.Time) && v.Writer == c.Writer
	}
	g.check = func(now *bucketState) error {
		for _, path := range conditional {
			// An attempt that was thought to be lost may have made the condition false.
			if err := w.conditions[path](now.tree); err != nil && !slices.ContainsFunc(now.tree.Versions(path), isOurs) {
				return err
			}
		}
		return nil
	}
	return g
}

// admit notes a blob that is about to be stored.
func (g *blobGuard) admit(id shard.BlobID) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.admitted = append(slices.DeleteFunc(g.admitted, func(other shard.BlobID) bool { return other == id }), id)
}

// begin returns the blobs that the blob refers to, and whether the guard was asked before.
func (g *blobGuard) begin() (needs []shard.BlobID, again bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	again, g.asked = g.asked, true
	if !g.inParts || len(g.admitted) == 0 {
		return g.needs, again
	}
	return slices.Concat(g.needs, g.admitted[:len(g.admitted)-1]), again
}

// messages is the [client.StoreOptions.Guard] of the blob.
func (g *blobGuard) messages(ctx context.Context) ([]ledger.Message, error) {
	w := g.write
	needs, again := g.begin()
	now := w.bucket.snapshot()
	if again || time.Since(now.readAt) > guardAge {
		if err := w.bucket.Refresh(ctx); err != nil {
			return nil, err
		}
		now = w.bucket.snapshot()
	}
	if now.anchor.object != w.state.anchor.object || now.standing() == HandedOver { // it may have another key now
		return nil, errStale
	}
	if g.check != nil {
		if err := g.check(&now); err != nil {
			return nil, err
		}
	}
	guard := ledger.GuardPool{
		Pool: now.pool.ID, Since: now.height, Depends: g.depends, Change: w.id, Touches: g.touches, Pin: g.pin,
		Keeps: []shard.BlobID{now.anchor.blob}, KeepsAll: g.inParts || len(needs) >= ledger.MaxKept,
	}
	if !guard.KeepsAll {
		guard.Keeps = append(guard.Keeps, needs...)
	}
	if isLedgerChecking := now.logged && !guard.KeepsAll && !again; !isLedgerChecking {
		if err := w.bucket.requireKept(ctx, needs); err != nil {
			return nil, err
		}
	}
	if !now.logged {
		return nil, nil
	}
	if guard.Touches != (ledger.Marks{}) {
		for _, id := range slices.Concat(needs, g.itself()) {
			guard.Touches.Add(blobMark(id))
		}
	}
	return []ledger.Message{guard}, nil
}

// itself returns the blob if it is a file. An interrupted upload may have registered it long ago, so a cleaner may be about to
// delete it.
func (g *blobGuard) itself() []shard.BlobID {
	g.mu.Lock()
	defer g.mu.Unlock()
	return slices.Clone(g.admitted[max(len(g.admitted)-1, 0):])
}

// partMessages is the [client.FileOptions.PartGuard] of all files. It gives the parts no marks.
func (w *bucketWrite) partMessages(context.Context) ([]ledger.Message, error) {
	if !w.state.logged {
		return nil, nil
	}
	return []ledger.Message{ledger.GuardPool{Pool: w.state.pool.ID, Since: w.bucket.snapshot().height}}, nil
}

// requireKept returns errStale unless the pool has all the blobs.
func (b *Bucket) requireKept(ctx context.Context, blobs []shard.BlobID) error {
	found, err := findObjects(ctx, b.session.Chain(), b.Pool().ID, blobs)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(blobs, func(id shard.BlobID) bool { return !found[id].isCertified() }) {
		return errStale
	}
	return nil
}
