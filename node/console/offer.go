package console

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/node/client"
	"github.com/floe-storage/floe/node/describe"
)

const (
	pricePath = "/price"
	month     = 365 * 24 * time.Hour / 12
	year      = 12 * month
)

// keepOffer is what it takes to keep for longer what ends soon.
type keepOffer struct {
	Epochs  uint32               `json:"epochs"`
	Price   uint64               `json:"price"` // FROST, without fees
	Objects []committee.ObjectID `json:"objects,omitempty"`
	Buckets []string             `json:"buckets,omitempty"`
	Advice  string               `json:"advice"`
	Button  bool                 `json:"-"` // the visitor may press it
	Text    string               `json:"-"` // on it
	Back    string               `json:"-"`
}

// epochsIn returns how many epochs a time is, at least 1 and at most what is sold.
func epochsIn(now snapshot, d time.Duration) uint32 {
	length := max(now.Params.EpochDuration, 1)
	return uint32(min(max((uint64(d.Milliseconds())+length-1)/length, 1), uint64(max(now.Params.MaxEpochsAhead, 1))))
}

// add adds something that takes so many encoded bytes and ends with an epoch.
func (o *keepOffer) add(now snapshot, encoded uint64, end committee.Epoch) bool {
	most := now.System.Epoch + committee.Epoch(now.Params.MaxEpochsAhead)
	if end >= most { // nobody can buy more now
		return false
	}
	o.Epochs = min(o.Epochs, uint32(most-end))
	price, err := now.Params.StorageCost(encoded, 1)
	if err != nil {
		return false
	}
	o.Price += price // of one epoch, until finish
	return true
}

// finish computes the price, and says what to do. It returns nil if there is nothing to keep.
func (o *keepOffer) finish(now snapshot, v visitor, command string) *keepOffer {
	if len(o.Objects)+len(o.Buckets) == 0 {
		return nil
	}
	o.Price *= uint64(o.Epochs)
	o.Button = (v.Manage || len(o.Objects) == 0) && (v.Buckets || len(o.Buckets) == 0)
	it := "it"
	if len(o.Objects)+len(o.Buckets) > 1 {
		it = "them"
	}
	o.Text = fmt.Sprintf("Keep %s for %s: %s WAL", it, spanOf(now, o.Epochs), describe.RoundWAL(o.Price))
	if o.Advice = o.Text + "."; !o.Button {
		o.Advice = fmt.Sprintf("%s, with %s %d.", o.Text, command, o.Epochs)
	}
	return o
}

// spanOf says how long some epochs are.
func spanOf(now snapshot, epochs uint32) string {
	d := time.Duration(uint64(epochs)*now.Params.EpochDuration) * time.Millisecond
	const day = 24 * time.Hour
	switch {
	case d >= year-day:
		return countUnits(d, year, "year")
	case d >= month-day:
		return countUnits(d, month, "month")
	case d >= day:
		return countUnits(d, day, "day")
	case d >= time.Hour:
		return countUnits(d, time.Hour, "hour")
	}
	return countUnits(d, time.Minute, "minute")
}

// countUnits counts how many more units of time there are.
func countUnits(d, unit time.Duration, name string) string {
	n := int((d + unit/2) / unit)
	if n <= 1 {
		return "one more " + name
	}
	return fmt.Sprintf("%d more %ss", n, name)
}

// offerBlob offers to keep a blob of the gateway's account; nil if it does not end soon or is somebody else's.
func (c *Console) offerBlob(now snapshot, s *client.FileStatus, dates describe.Calendar, v visitor) *keepOffer {
	b := s.Blob
	if b.Owner != c.cfg.Account || !b.Pool.IsZero() || !dates.EndsSoon(b.Storage.Start, s.End) {
		return nil
	}
	o := &keepOffer{Epochs: epochsIn(now, month), Back: "/blob/" + b.BlobID.String()}
	if o.add(now, b.Storage.Size, s.End) {
		o.Objects = append(o.Objects, b.ID)
	}
	return o.finish(now, v, "floe blob extend "+b.BlobID.String())
}

// offerAll offers to keep everything of an account that ends soon.
func offerAll(now snapshot, owned *ownedFiles, dates describe.Calendar, v visitor) *keepOffer {
	o := &keepOffer{Epochs: epochsIn(now, month), Back: "/"}
	command := "floe blob extend BLOB"
	for _, f := range owned.files {
		if f.EndEpoch != 0 && len(o.Objects) < maxFields/2 && dates.EndsSoon(f.start, f.EndEpoch) && o.add(now, f.encoded, f.EndEpoch) {
			o.Objects = append(o.Objects, f.Object)
		}
	}
	for _, b := range owned.buckets {
		if len(o.Buckets) < maxFields/2 && b.Soon && o.add(now, b.size, b.EndEpoch) {
			o.Buckets = append(o.Buckets, b.Name)
		}
	}
	if len(o.Objects) == 0 {
		command = "floe bucket extend BUCKET"
	}
	return o.finish(now, v, command)
}

// dropOffer is for how long a file that is dropped on the page can be stored.
type dropOffer struct {
	Choices []lifeChoice
	Example string // what a file costs, for browsers without the script
}

type lifeChoice struct {
	Epochs uint32
	Text   string
	Chosen bool
}

func newDropOffer(now snapshot) *dropOffer {
	o := &dropOffer{}
	for _, d := range []time.Duration{24 * time.Hour, month, year} {
		n := epochsIn(now, d)
		if len(o.Choices) > 0 && o.Choices[len(o.Choices)-1].Epochs == n {
			continue // the network sells no more
		}
		text := strings.Replace(strings.Replace(spanOf(now, n), "one more ", "a ", 1), " more", "", 1)
		o.Choices = append(o.Choices, lifeChoice{Epochs: n, Text: text})
	}
	usual := &o.Choices[min(1, len(o.Choices)-1)]
	usual.Chosen = true
	if cost, err := now.PriceOf(1<<20, usual.Epochs); err == nil {
		o.Example = fmt.Sprintf("1 MiB for %s costs %s WAL.", usual.Text, describe.RoundWAL(cost))
	}
	return o
}

// servePrice is GET /price?size=BYTES&epochs=N: what a file costs before it is sent.
func (c *Console) servePrice(w http.ResponseWriter, r *http.Request) {
	size, err := strconv.ParseUint(r.FormValue("size"), 10, 63)
	epochs, fault := strconv.ParseUint(r.FormValue("epochs"), 10, 32)
	now, unknown := c.readNetwork(r.Context())
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-store")
	if err != nil || fault != nil || epochs == 0 {
		w.WriteHeader(http.StatusBadRequest)
		_, _ = w.Write([]byte(`{"says":"size and epochs are numbers from 1 up"}` + "\n")) // as below
		return
	}
	said := struct {
		Price uint64 `json:"price"` // FROST
		Says  string `json:"says"`
	}{}
	if unknown == nil {
		said.Price, unknown = now.PriceOf(size, uint32(min(epochs, uint64(now.Params.MaxEpochsAhead))))
	}
	if said.Says = describe.Size(size) + " cost " + describe.RoundWAL(said.Price) + " WAL."; unknown != nil {
		w.WriteHeader(http.StatusServiceUnavailable)
		said.Says = "Its price is not known now: " + unknown.Error() + "."
	}
	_ = json.NewEncoder(w).Encode(said) // a client that has gone needs no answer
}
