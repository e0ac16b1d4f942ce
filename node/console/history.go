package console

import (
	"context"
	"encoding/hex"
	"fmt"
	"slices"
	"sort"
	"sync"
	"time"

	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/committee/ledgerrpc"
	"github.com/floe-storage/floe/node/client"
	"github.com/floe-storage/floe/node/describe"
	"github.com/floe-storage/floe/shard"
)

const (
	mostHistories = 64                     // blobs whose events are remembered
	mostSearches  = 4                      // at a time
	mostMoments   = 100                    // events of one blob
	fewBlocks     = 100                    // are read before anybody sees that they were not
	beforeProof   = 500                    // blocks before a blob's certification in which its registration is looked for
	historyWait   = 150 * time.Millisecond // how long a page waits for the first events; the rest comes to it later
	historySearch = 10 * time.Second       // how long a search goes on after that
)

// blobEvent is something that has happened to a blob.
type blobEvent struct {
	At     time.Time `json:"at"`
	When   string    `json:"-"`
	Text   string    `json:"text"`
	Height uint64    `json:"height,omitempty"` // of the block; 0: the nodes have said it
	Tx     string    `json:"tx,omitempty"`     // that caused it
}

// historyReader searches the ledger for what has happened to blobs. It remembers what it has found, and where to go on.
type historyReader struct {
	ledger ledgerrpc.Ledger
	found  func()        // called when a search has found something
	turns  chan struct{} // has a token for each search that goes on

	mu    sync.Mutex // mu guards the field below.
	blobs map[shard.BlobID]*blobHistory
}

// blobHistory is what the ledger says of one blob. The lock of the reader guards it.
type blobHistory struct {
	next      uint64 // the first block that has not been read
	moments   []blobEvent
	used      time.Time
	searching chan struct{} // closed when the search ends; nil: none goes on
}

func newHistoryReader(l ledgerrpc.Ledger, found func()) *historyReader {
	return &historyReader{ledger: l, found: found, turns: make(chan struct{}, mostSearches), blobs: map[shard.BlobID]*blobHistory{}}
}

// eventsOf returns what is known of a blob, and the first block that has not been read. A search goes on if that is not the
// newest one.
func (h *historyReader) eventsOf(ctx context.Context, b ledger.Blob, newest uint64, dates describe.Calendar) ([]blobEvent, uint64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	known := h.blobs[b.BlobID]
	if known == nil {
		first := b.Point.Height
		if first == 0 { // it is not certified yet
			first = newest
		}
		h.dropOldestLocked()
		known = &blobHistory{next: max(first, beforeProof+1) - beforeProof}
		h.blobs[b.BlobID] = known
	}
	known.used = time.Now()
	if known.searching == nil && known.next <= newest {
		known.searching = make(chan struct{})
		go h.updateHistory(context.WithoutCancel(ctx), known, b, newest, dates) // ends with its limit
	}
	if done := known.searching; done != nil && len(known.moments) == 0 {
		h.mu.Unlock()
		select {
		case <-done:
		case <-time.After(historyWait):
		case <-ctx.Done():
		}
		h.mu.Lock()
	}
	return slices.Clone(known.moments), known.next
}

func (h *historyReader) dropOldestLocked() {
	if len(h.blobs) < mostHistories {
		return
	}
	var oldest shard.BlobID
	for id, known := range h.blobs {
		if first := h.blobs[oldest]; first == nil || known.used.Before(first.used) {
			oldest = id
		}
	}
	delete(h.blobs, oldest)
}

// addNote adds what the nodes say of a blob, if its events are remembered.
func (h *historyReader) addNote(id shard.BlobID, format string, args ...any) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if known := h.blobs[id]; known != nil {
		known.addLocked(blobEvent{At: time.Now(), Text: fmt.Sprintf(format, args...)})
	}
}

func (b *blobHistory) addLocked(news ...blobEvent) {
	b.moments = append(b.moments, news...)
	b.moments = b.moments[max(len(b.moments)-mostMoments, 0):]
}

// updateHistory reads the blocks up to the newest one, and tells the open pages if it has found something.
func (h *historyReader) updateHistory(ctx context.Context, known *blobHistory, b ledger.Blob, newest uint64, dates describe.Calendar) {
	ctx, cancel := context.WithTimeout(ctx, historySearch)
	defer cancel()
	changed := false
	select {
	case h.turns <- struct{}{}:
		changed = h.readBlocks(ctx, known, b, newest, dates)
		<-h.turns
	case <-ctx.Done():
	}
	h.mu.Lock()
	close(known.searching)
	known.searching = nil
	h.mu.Unlock()
	if changed {
		h.found()
	}
}

// readBlocks reports whether it has found something.
func (h *historyReader) readBlocks(ctx context.Context, known *blobHistory, b ledger.Blob, newest uint64, dates describe.Calendar) (found bool) {
	h.mu.Lock()
	from := known.next
	h.mu.Unlock()
	for block, err := range h.ledger.Events(ctx, from) {
		if err != nil {
			return found // the next page goes on from here
		}
		var news []blobEvent
		for _, ev := range block.Events {
			if text := describeEvent(ev.Event, b, dates); text != "" {
				news = append(news, blobEvent{At: time.UnixMilli(int64(block.Time)), Text: text, Height: block.Height, Tx: hashText(ev.Tx)})
			}
		}
		h.mu.Lock()
		known.next = block.Height + 1
		known.addLocked(news...)
		h.mu.Unlock()
		found = found || len(news) > 0
		if block.Height >= newest {
			return found
		}
	}
	return found
}

// hashText returns the hash of a transaction; "" if the block did something by itself.
func hashText(tx [32]byte) string {
	if tx == ([32]byte{}) {
		return ""
	}
	return hex.EncodeToString(tx[:])
}

// renewalFaults says why the network does not extend a bucket, and what to do.
var renewalFaults = map[string]string{
	ledger.NoBalance: "floe bucket fund gives it money", ledger.NoPrice: "storage costs more than its owner allows",
	ledger.NoCapacity: "no space was left", ledger.NoEpoch: "it is paid for as far ahead as storage is sold",
	ledger.NoFunds: "its owner's account has too little", ledger.NoMonthly: "floe bucket renew --monthly lets a month cost more",
}

// describeEvent says what an event means for a blob; "" if it is about something else.
func describeEvent(ev ledger.Event, b ledger.Blob, dates describe.Calendar) string {
	about, err := ev.Subjects()
	if err != nil || !slices.Contains(about.Blobs, b.BlobID) && (b.Pool.IsZero() || !slices.Contains(about.Objects, b.Pool)) {
		return ""
	}
	parsed, err := ev.Parse()
	if err != nil {
		return ""
	}
	switch v := parsed.(type) {
	case ledger.BlobRegistered:
		return fmt.Sprintf("Registered and paid until %s: nodes take its slivers", dates.FormatDate(v.End))
	case ledger.BlobCertified:
		if v.Extension {
			return "Extended until " + dates.FormatDate(v.End)
		}
		return "Certified: enough nodes have signed that they hold it"
	case ledger.BlobDeleted:
		return "Deleted by its owner"
	case ledger.BlobExpired:
		return "Its time has ended"
	case ledger.BlobBurned:
		return "Nobody owns it any more, so nobody can delete it"
	case ledger.BlobShared:
		return "Shared: anybody may pay for more time"
	case ledger.BlobFunded:
		return describe.RoundWAL(v.Amount) + " WAL given for more time"
	case ledger.BlobInvalid:
		return "Recorded as encoded wrongly"
	case ledger.AttributesSet:
		return "Its attributes were changed"
	case ledger.PoolExtended:
		return "Its bucket was extended until " + dates.FormatDate(v.End)
	case ledger.PoolRenewed:
		return "The network has extended its bucket until " + dates.FormatDate(v.End)
	case ledger.PoolNotRenewed:
		return "The network could not extend its bucket: " + renewalFaults[v.Reason]
	}
	return ""
}

// historyOf lists what has happened to a blob, the latest first, and counts the blocks that remain to be read if they are many.
func (c *Console) historyOf(ctx context.Context, s *client.FileStatus, now snapshot, dates describe.Calendar) (moments []blobEvent, unread int) {
	moments, next := c.history.eventsOf(ctx, s.Blob, now.Height, dates)
	slices.Reverse(moments)
	sort.SliceStable(moments, func(i, j int) bool { return moments[i].At.After(moments[j].At) })
	for i := range moments {
		moments[i].When = describe.Date(moments[i].At, now.now)
	}
	if unread = int(now.Height + 1 - min(next, now.Height+1)); unread <= fewBlocks {
		unread = 0
	}
	return moments, unread
}
