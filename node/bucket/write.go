package bucket

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"filippo.io/age"

	"github.com/floe-storage/floe/access/envelope"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/node/bucket/tree"
	"github.com/floe-storage/floe/node/client"
	"github.com/floe-storage/floe/node/keyclient"
	"github.com/floe-storage/floe/shard"
	"github.com/floe-storage/floe/shard/quilt"
)

const (
	largeFile     = 1 << 20 // bytes above which a file gets a blob of its own
	quiltBytes    = 8 << 20 // of contents in a quilt, at most
	filesAtOnce   = 2
	entryPiece    = ledger.MaxAttributeValue
	entryPieces   = 6 // for the changes of a large file; other attributes need room too
	entryEstimate = 256
	namesBytes    = 32 << 10 // of the entries that are in the same quilt as their content, at most
)

// bucketWrite is one attempt to store a change of a bucket.
type bucketWrite struct {
	bucket *Bucket
	id     uint64      // random, for the ledger
	state  bucketState // from which the change was planned
	params shard.Params
	about  *bucketDescription
	sealer *keyclient.Sealer // encrypts for the readers of the bucket's policy; nil without one
	head   []byte            // as long as the head of each encrypted content; nil: the bucket is public
	all    int64             // bytes of contents
	// conditions must hold for the tree when the entry of their path is certified.
	conditions map[string]func(*tree.Tree) error

	mu           sync.Mutex // mu guards the fields below.
	progress     func(done, all int64)
	done         int64
	cost         uint64
	room         uint64                          // encoded bytes of room that are bought but not used yet
	late         []tree.Entry                    // entries of stored contents that are not in the same blobs
	parts        map[shard.BlobID][]shard.BlobID // of the files that were stored in parts
	skipped      []string                        // the paths that were left out
	skippedBytes int64
	recorded     []string // the paths whose entries are certified
}

// storeApart stores contents and records entries, each as soon as it can. It stores large files first.
func (w *bucketWrite) storeApart(ctx context.Context, contents []*pendingContent, loose []tree.Entry) error {
	large, groups, err := w.groupContents(contents, loose)
	if err != nil {
		return err
	}
	if err := w.storeFiles(ctx, large, groups); err != nil {
		return err
	}
	if err := w.storeQuilts(ctx, groups); err != nil {
		return err
	}
	return w.storeEntries(ctx, w.late)
}

// storeEntries records entries whose contents are stored. If they need several blobs, the removals come last, so that an
// interruption leaves no moved file without a name.
func (w *bucketWrite) storeEntries(ctx context.Context, entries []tree.Entry) error {
	isRemoval := func(x tree.Entry) bool { return x.Kind == tree.Removed }
	others := slices.DeleteFunc(slices.Clone(entries), isRemoval)
	removals := slices.DeleteFunc(slices.Clone(entries), func(x tree.Entry) bool { return !isRemoval(x) })
	for _, some := range [][]tree.Entry{others, removals} {
		if len(some) == 0 {
			continue
		}
		_, groups, err := w.groupContents(nil, some)
		if err != nil {
			return err
		}
		if err := w.makeRoom(ctx, nil, groups); err != nil {
			return err
		}
		if err := w.storeQuilts(ctx, groups); err != nil {
			return err
		}
	}
	return nil
}

// newWrite begins a change of a state. The caller must call end.
func (b *Bucket) newWrite(ctx context.Context, now bucketState) (*bucketWrite, error) {
	net, err := b.session.Network(ctx)
	if err != nil {
		return nil, err
	}
	w := &bucketWrite{bucket: b, id: rand.Uint64(), state: now, params: net.Committee.Params(), about: now.about, parts: map[shard.BlobID][]shard.BlobID{}}
	if w.about.isPublic() {
		return w, nil
	}
	if len(w.about.keys) == 0 {
		return nil, fmt.Errorf("bucket %s: this account reads it by its policy, and has no key to write with", w.about.name)
	}
	if w.sealer, err = b.newSealer(ctx, w.about, w.about.keys[0]); err != nil {
		return nil, err
	}
	w.head, err = w.newHead()
	return w, err
}

// end gives back the room that the write has not used.
func (w *bucketWrite) end() {
	w.bucket.giveRoom(w.room)
	w.room = 0
}

// storedSize returns how many bytes the network stores for n bytes of content.
func (w *bucketWrite) storedSize(n int64) int64 {
	if w.head == nil {
		return n
	}
	return envelope.SealedSize(w.head, n)
}

func (w *bucketWrite) partsOf(file shard.BlobID) []shard.BlobID {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.parts[file]
}

// groupContents returns the contents that get a blob of their own, and the quilts for the others. The largest contents come
// first.
func (w *bucketWrite) groupContents(contents []*pendingContent, loose []tree.Entry) (large []*pendingContent, groups []quiltBatch, err error) {
	limit := min(int64(largeFile), int64(w.params.MaxBlobSize()/8))
	n := 0
	for _, c := range contents {
		w.all += c.size
		if c.size > limit {
			n++
		}
	}
	for _, g := range w.groupForQuilts(contents[n:], loose) {
		fitting, err := w.splitToFit(g)
		if err != nil {
			return nil, nil, err
		}
		groups = append(groups, fitting...)
	}
	return contents[:n], groups, nil
}

// splitToFit halves a batch until each part fits into a quilt. It has to try, because the room that a quilt wastes depends
// on the sizes of its files.
func (w *bucketWrite) splitToFit(g quiltBatch) ([]quiltBatch, error) {
	_, err := w.buildQuilt(g, false)
	if !errors.Is(err, quilt.ErrTooLarge) || len(g.contents)+len(g.loose) < 2 {
		return []quiltBatch{g}, err
	}
	halves := [2]quiltBatch{{contents: g.contents[:len(g.contents)/2]}, {contents: g.contents[len(g.contents)/2:], loose: g.loose}}
	if len(g.contents) < 2 {
		halves = [2]quiltBatch{{contents: g.contents, loose: g.loose[:len(g.loose)/2]}, {loose: g.loose[len(g.loose)/2:]}}
	}
	var all []quiltBatch
	for _, half := range halves {
		for _, c := range half.contents {
			half.bytes += c.size
		}
		fitting, err := w.splitToFit(half)
		if err != nil {
			return nil, err
		}
		all = append(all, fitting...)
	}
	return all, nil
}

// newMember returns a blob that was just stored. data must be what a reader has once it has understood the blob.
func newMember(r *client.StoreResult, role blobRole, data []byte) *poolBlob {
	return &poolBlob{blob: r.BlobID, object: r.Blob.ID, height: r.Blob.Point.Height, encoded: r.Encoded, role: role, data: data, plain: true}
}

// rememberStored keeps a blob that was just stored, so that the bucket need not fetch it.
func (b *Bucket) rememberStored(m *poolBlob) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.stored = append(b.stored, m)
}

// quiltBatch is the contents and entries for one quilt.
type quiltBatch struct {
	contents []*pendingContent
	loose    []tree.Entry
	bytes    int64
}

// groupForQuilts divides small contents, the largest first, among quilts. Neighbors have similar sizes, which wastes
// the least room. Entries without content join them.
func (w *bucketWrite) groupForQuilts(contents []*pendingContent, loose []tree.Entry) []quiltBatch {
	patches := quilt.MaxPatches(w.params) - 1 // one patch is for the changes
	most := min(int64(quiltBytes), int64(w.params.MaxBlobSize()/2))
	var groups []quiltBatch
	for _, c := range contents {
		last := len(groups) - 1
		if last < 0 || len(groups[last].contents) == patches || groups[last].bytes+c.size > most {
			groups = append(groups, quiltBatch{})
			last++
		}
		groups[last].contents = append(groups[last].contents, c)
		groups[last].bytes += c.size
	}
	for i := 0; len(loose) > 0; i++ {
		if i == len(groups) {
			groups = append(groups, quiltBatch{})
		}
		room := most - groups[i].bytes
		n := 0
		for ; n < len(loose) && n < tree.MaxEntries/2 && (room > 0 || n == 0); n++ {
			room -= entrySize(loose[n])
		}
		if n == 0 {
			continue
		}
		groups[i].loose, loose = loose[:n], loose[n:]
	}
	return groups
}

// entrySize estimates how many bytes an entry takes.
func entrySize(e tree.Entry) int64 {
	n := entryEstimate + len(e.Path) + len(e.Target) + len(e.Type) + 16*len(e.Amends)
	for _, p := range e.Properties {
		n += len(p.Key) + len(p.Value)
	}
	return int64(n)
}

// contentRecipient returns the recipient to which contents are encrypted, or nil for a public bucket.
func (w *bucketWrite) contentRecipient() *age.X25519Recipient {
	if w.about.isPublic() {
		return nil
	}
	return w.about.keys[0].Recipient()
}

// encryptContent encrypts data unless the bucket is public.
func (w *bucketWrite) encryptContent(data []byte) ([]byte, error) {
	if w.sealer != nil {
		return sealWith(w.sealer, data)
	}
	if r := w.contentRecipient(); r != nil {
		return encrypt(data, r)
	}
	return data, nil
}

// storeOptions returns the options for storing a blob of the bucket.
func (w *bucketWrite) storeOptions(attributes ...ledger.Attribute) client.StoreOptions {
	return client.StoreOptions{Pool: w.state.pool.ID, Deletable: true, Admit: w.bucket.cfg.Admit, Attributes: attributes, KeepAttributes: true}
}

// fileOptions returns the options for storing a file that may need parts.
func (w *bucketWrite) fileOptions(g *blobGuard, attributes ...ledger.Attribute) client.FileOptions {
	opt := client.FileOptions{StoreOptions: w.storeOptions(attributes...), PartGuard: w.partMessages}
	opt.Guard = g.messages
	opt.Admit = func(ctx context.Context, id shard.BlobID) error {
		g.admit(id)
		if w.bucket.cfg.Admit == nil {
			return nil
		}
		return w.bucket.cfg.Admit(ctx, id)
	}
	return opt
}

// sealedChanges are the changes of a blob in all their forms.
type sealedChanges struct {
	*tree.Changes

	plain, sealed []byte
}

// errTooManyEntries says that readers refuse so many entries in one blob.
var errTooManyEntries = fmt.Errorf("%w: too many entries for one blob", quilt.ErrTooLarge)

// sealChanges returns the changes with these entries and the present time, once it has seen that readers understand them.
// Unless isFinal, it only finds out how long they are.
func (w *bucketWrite) sealChanges(entries []tree.Entry, isFinal bool) (c sealedChanges, err error) {
	c.Changes = &tree.Changes{Sequence: w.state.tree.Sequence(), Time: time.Now(), Entries: entries}
	if w.about.isSigned() {
		c.Writer = w.about.signerKey
	}
	for i := range entries {
		if isFinal && w.about.isSigned() {
			_, entries[i].Signature = w.bucket.session.Wallet.SignText(c.Statement(w.state.pool.ID, &entries[i]))
		}
	}
	if c.plain, err = c.AppendBinary(nil); err != nil {
		return c, err
	}
	size := w.storedSize(int64(len(c.plain)))
	if len(entries) > tree.MaxEntries || size > maxSealedChanges {
		return c, errTooManyEntries
	}
	if !isFinal {
		c.sealed = make([]byte, size)
		return c, nil
	}
	if c.sealed, err = w.encryptContent(c.plain); err != nil {
		return c, err
	}
	read := poolBlob{data: c.sealed}
	if err := read.decodeChanges(w.about); err != nil {
		return c, fmt.Errorf("nothing is stored that readers would refuse: %w", err)
	}
	isSame := func(x, y tree.Entry) bool { return x.Path == y.Path && x.Content == y.Content && x.Equal(&y) }
	if !slices.EqualFunc(entries, read.changes.Entries, isSame) {
		return c, errors.New("nothing is stored that readers would misread")
	}
	return c, nil
}

// storedBlob is a blob that a write has stored.
type storedBlob struct {
	*client.StoreResult

	role    blobRole
	changes *sealedChanges // nil: the blob was there already, with other changes
	late    []tree.Entry   // entries for its contents that it does not have itself
	bytes   int64          // of its contents
	room    uint64         // that was bought for it, with all its parts
	cost    uint64
}

// recordStored records that a blob is stored.
func (w *bucketWrite) recordStored(s storedBlob) {
	w.mu.Lock()
	defer w.mu.Unlock()
	room := min(s.room, w.room)
	w.room -= room
	w.bucket.giveRoom(room)
	w.cost += s.cost
	w.done += s.bytes
	for _, x := range s.late {
		x.Content.Blob = s.BlobID
		w.late = append(w.late, x)
	}
	if s.changes != nil {
		w.bucket.rememberStored(newMember(s.StoreResult, s.role, s.changes.plain))
		for i := range s.changes.Entries {
			w.recorded = append(w.recorded, s.changes.Entries[i].Path)
		}
	}
	if w.progress != nil {
		w.progress(w.done, w.all)
	}
}

// withPatchLocation returns the entries with a patch of the blob that carries them as their content; "" stands for
// the whole blob.
func withPatchLocation(entries []tree.Entry, patch string) []tree.Entry {
	out := slices.Clone(entries)
	for i := range out {
		out[i].Content = tree.Location{Patch: patch}
	}
	return out
}
