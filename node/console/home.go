package console

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"sort"
	"strings"
	"sync"
	"time"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/committee/ledgerrpc"
	"github.com/floe-storage/floe/internal/bucketlife"
	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/client"
	"github.com/floe-storage/floe/node/describe"
)

const (
	mostFiles  = 100                   // on the first page
	freshFiles = time.Second           // how old the list of files may be
	staleWait  = 50 * time.Millisecond // how long a page waits for a newer list, if there is an older one
	ownedLimit = time.Minute           // for reading all files of an account
)

// homeView is the data of the first page.
type homeView struct {
	Account ledger.Address       `json:"account"`
	Balance uint64               `json:"balance"` // FROST
	Buckets []bucketRow          `json:"buckets"`
	Ended   []*bucket.EndedError `json:"endedBuckets,omitempty"`
	Folders []SyncedFolder       `json:"folders,omitempty"`
	Files   []fileRow            `json:"files"` // those that end first
	Total   int                  `json:"totalFiles"`
	Keep    *keepOffer           `json:"keep,omitempty"`
	Drop    *dropOffer           `json:"-"`
}

// More returns how many files are not listed.
func (h homeView) More() int { return h.Total - len(h.Files) }

type bucketRow struct {
	Name     string          `json:"name"`
	Public   bool            `json:"public"`
	Files    int             `json:"files"`
	Used     uint64          `json:"usedBytes"`
	Month    uint64          `json:"month"` // FROST that a month costs
	EndEpoch committee.Epoch `json:"endEpoch"`
	Until    string          `json:"until"`
	Soon     bool            `json:"endsSoon"`
	Renewed  bool            `json:"renewed"`           // from the account
	Warning  string          `json:"warning,omitempty"` // of its end, with the command that prevents it
	size     uint64
}

// Address returns the page of the bucket.
func (b bucketRow) Address() string { return folderAddress(b.Name, "", "") }

type fileRow struct {
	Name     string             `json:"name,omitempty"`
	Blob     string             `json:"blobId"`
	Object   committee.ObjectID `json:"object"`
	Size     uint64             `json:"size"`
	State    string             `json:"state"`
	EndEpoch committee.Epoch    `json:"endEpoch"` // 0: a part is missing
	Until    string             `json:"until"`
	Soon     bool               `json:"endsSoon"`
	start    committee.Epoch
	encoded  uint64
}

// Label returns what the file is called on the page.
func (f fileRow) Label() string {
	if f.Name != "" {
		return f.Name
	}
	return shorten(f.Blob)
}

// ownedFiles is everything that the gateway's account keeps.
type ownedFiles struct {
	balance uint64
	buckets []bucketRow
	ended   []*bucket.EndedError
	files   []fileRow
	partial error // some files could not be read
}

// ownedCache keeps the list of the account's files, which may be long.
type ownedCache struct {
	cfg    Config
	recent recent[*ownedFiles]

	mu      sync.Mutex // mu guards the field below.
	buckets map[committee.ObjectID]*bucket.Bucket
}

func newOwnedCache(cfg Config) *ownedCache {
	c := &ownedCache{cfg: cfg}
	c.recent.load = c.load
	return c
}

// forget makes the next page wait for a new list.
func (c *ownedCache) forget() {
	c.recent.mu.Lock()
	defer c.recent.mu.Unlock()
	c.recent.at = time.Time{}
}

// get returns the files. If reading them takes long, it returns the last list that it knows.
func (c *ownedCache) get(ctx context.Context) (*ownedFiles, error) {
	if v, ok := c.recent.peek(freshFiles); ok {
		return v, nil
	}
	type result struct {
		files *ownedFiles
		err   error
	}
	done := make(chan result, 1)
	go func() { // ends with its limit
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), ownedLimit)
		defer cancel()
		files, err := c.recent.get(ctx, freshFiles)
		done <- result{files, err}
	}()
	var late <-chan time.Time
	old, known := c.recent.peek(ownedLimit)
	if known {
		late = time.After(staleWait)
	}
	select {
	case r := <-done:
		return r.files, r.err
	case <-late:
		return old, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// load reads everything that the account keeps.
func (c *ownedCache) load(ctx context.Context) (*ownedFiles, error) {
	out := &ownedFiles{}
	all, err := c.cfg.Network.AccountBlobs(ctx, c.cfg.Account)
	if all == nil {
		return nil, err
	}
	out.partial = err
	inParts := map[committee.ObjectID]client.OwnedFile{}
	for _, f := range all.Files {
		inParts[f.Object.ID] = f
	}
	for _, b := range all.Blobs() {
		if b.Storage.End <= all.Epoch {
			continue
		}
		row := fileRow{
			Blob: b.BlobID.String(), Object: b.ID, Size: b.Size, State: describe.Object(b, all.Epoch), EndEpoch: b.Storage.End, start: b.Storage.Start, encoded: b.Storage.Size,
		}
		if f, ok := inParts[b.ID]; ok {
			row.Size, row.EndEpoch = f.Manifest.Size, f.End
			row.State += ", " + describe.Count(len(f.Manifest.Parts), "part")
			for _, part := range all.Objects {
				if slices.Contains(f.Manifest.Parts, part.BlobID) {
					row.encoded += part.Storage.Size
				}
			}
		}
		out.files = append(out.files, row)
	}
	sort.SliceStable(out.files, func(i, j int) bool { return out.files[i].EndEpoch < out.files[j].EndEpoch })
	if err := c.nameFiles(ctx, out); err != nil {
		return nil, err
	}
	return out, c.loadBuckets(ctx, out)
}

// nameFiles reads the balance, and the names of the files that are shown.
func (c *ownedCache) nameFiles(ctx context.Context, out *ownedFiles) error {
	shown := out.files[:min(len(out.files), mostFiles)]
	wants := ledger.AccountWants(c.cfg.Account)
	for _, f := range shown {
		wants.Keys = append(wants.Keys, ledger.AttributesKey(f.Object))
	}
	return ledgerrpc.ViewAhead(ctx, c.cfg.Ledger, wants, func(r ledger.Reader, _ uint64) error {
		account, err := ledger.ReadAccount(r, c.cfg.Account)
		if err != nil {
			return err
		}
		out.balance = account.Balance
		for i := range shown {
			attributes, err := ledger.ReadAttributes(r, shown[i].Object)
			if refusal, ok := errors.AsType[*ledger.Error](err); ok && refusal.Code == ledger.CodeNotFound {
				continue // it has ended since
			}
			if err != nil {
				return err
			}
			shown[i].Name, _ = nameAmong(attributes)
		}
		return nil
	})
}

// loadBuckets brings the known buckets up to date, and looks for others if the account has more or fewer pools.
func (c *ownedCache) loadBuckets(ctx context.Context, out *ownedFiles) error {
	if c.cfg.Buckets == nil {
		return nil
	}
	all, err := c.cfg.Buckets(ctx)
	if err != nil {
		return err
	}
	known := map[committee.ObjectID]*bucket.Bucket{}
	c.mu.Lock()
	before := c.buckets
	c.mu.Unlock()
	for _, b := range all {
		id := b.Pool().ID
		if old := before[id]; old != nil { // it has read its index already
			b = old
		}
		if err := b.Refresh(ctx); err != nil {
			return err
		}
		known[id] = b
		life, err := bucketlife.ReadStatus(ctx, b)
		if err != nil {
			return err
		}
		pool := b.Pool()
		out.buckets = append(out.buckets, bucketRow{
			Name: b.Name(), Public: b.Public(), Files: b.Tree().Len(), Used: pool.Used, Month: life.Month, EndEpoch: life.Until, size: pool.Size,
			Soon: life.EndsSoon, Renewed: life.Monthly > 0 && life.Obstacle == "", Warning: life.Warning(),
		})
	}
	if c.cfg.EndedBuckets != nil {
		if out.ended, err = c.cfg.EndedBuckets(ctx); err != nil {
			return err
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.buckets = known
	return nil
}

// buildHome shows the files of the gateway's account to those who may see them, and the network to all others.
func (c *Console) buildHome(ctx context.Context, v visit) (*page, error) {
	if c.cfg.Account == (ledger.Address{}) || !v.visitor.ReadPrivate {
		return c.buildNetwork(ctx, v)
	}
	if query, err := url.ParseQuery(v.query); err == nil && query.Has("bucket") {
		return c.buildFolder(ctx, query)
	}
	now, err := c.readNetwork(ctx)
	if err != nil {
		return nil, err
	}
	owned, err := c.owned.get(ctx)
	if err != nil {
		return nil, err
	}
	dates := describe.NewCalendar(now.Params, now.System, now.now)
	view := &homeView{
		Account: c.cfg.Account, Balance: owned.balance, Total: len(owned.files), Ended: owned.ended[:min(len(owned.ended), mostFiles)],
		Buckets: slices.Clone(owned.buckets), Files: slices.Clone(owned.files[:min(len(owned.files), mostFiles)]),
	}
	for i := range view.Buckets {
		b := &view.Buckets[i]
		b.Until = dates.FormatDate(b.EndEpoch)
	}
	for i := range view.Files {
		f := &view.Files[i]
		f.Soon = f.EndEpoch == 0 || dates.EndsSoon(f.start, f.EndEpoch)
		if f.Until = "parts are missing"; f.EndEpoch != 0 {
			f.Until = dates.FormatDate(f.EndEpoch)
		}
	}
	view.Keep = offerAll(now, owned, dates, v.visitor)
	if v.visitor.Store {
		view.Drop = newDropOffer(now)
	}
	p := &page{Title: "Your files", Data: view, command: "floe blob list, floe bucket list"}
	p.Mood, p.Says, p.Next = judgeFiles(owned, dates, view.Keep)
	if owned.partial != nil {
		p.Mood, p.Next = moodWait, strings.TrimSpace(p.Next+" Some files in parts are listed part by part, for too few nodes answer to read their lists.")
	}
	c.addFolders(p, view)
	p.parts = []string{"files"}
	if view.Drop != nil {
		p.parts = []string{"-drop", "files"}
	}
	return p, nil
}

// judgeFiles says how everything is that an account keeps.
func judgeFiles(owned *ownedFiles, dates describe.Calendar, offer *keepOffer) (mood, says, next string) {
	if len(owned.files)+len(owned.buckets) == 0 && len(owned.ended) > 0 {
		return moodWait, "Nothing is stored any more.", "floe bucket create NAME --renew makes a bucket that the network keeps paid."
	}
	if len(owned.files)+len(owned.buckets) == 0 {
		return moodGood, "Nothing is stored yet.", "Drop a file here, or use floe store FILE."
	}
	first := committee.Epoch(1<<32 - 1)
	broken := 0
	for _, f := range owned.files {
		if f.EndEpoch == 0 {
			broken++
			continue
		}
		first = min(first, f.EndEpoch)
	}
	for _, b := range owned.buckets {
		first = min(first, b.EndEpoch)
	}
	switch {
	case broken > 0:
		return moodBad, fmt.Sprintf("Parts of %s are missing.", describe.Count(broken, "file")), "Store them again with floe store FILE: it brings back only what is missing."
	case offer != nil:
		return moodWait, fmt.Sprintf("%s on %s.", endSoon(offer), dates.FormatDate(first)), offer.Advice
	case slices.ContainsFunc(owned.buckets, func(b bucketRow) bool { return b.Warning != "" }):
		return moodWait, "A bucket will end unless you act.", "Below the buckets you find what prevents that."
	}
	return moodGood, fmt.Sprintf("Everything that you store is safe until %s.", dates.FormatDate(first)), ""
}

func endSoon(o *keepOffer) string {
	var what []string
	if n := len(o.Objects); n > 0 {
		what = append(what, describe.Count(n, "file"))
	}
	if n := len(o.Buckets); n > 0 {
		what = append(what, describe.Count(n, "bucket"))
	}
	verb := " end soon, the first"
	if len(o.Objects)+len(o.Buckets) == 1 {
		verb = " ends soon,"
	}
	return strings.Join(what, " and ") + verb
}
