package keygen

import (
	"bytes"
	"io"

	"github.com/floe-storage/floe/access/curve"
	"github.com/floe-storage/floe/access/ibe"
)

// PassOn returns the deal with which a former holder passes on one of its shares. It keeps no secret of the deal: if the
// deal gets lost, make another one. Errors come from random only.
func (c *Ceremony) PassOn(random io.Reader, share ibe.Share) ([]byte, error) {
	return c.dealSecret(random, int(share.Seat)-1, share.Secret)
}

// HasDealt reports whether a dealer has published a deal that is well-formed. If the dealer is a former holder's seat, the
// deal also distributes the share of that seat and nothing else.
func (c *Ceremony) HasDealt(dealer int) bool { return dealer < len(c.deals) && c.deals[dealer] != nil }

// parseFormerDeals parses the deals of former seats. Those that do not begin with the public part of the seat's share count as
// missing.
func (b *Board) parseFormerDeals() []*openDeal {
	f := b.Former
	out := make([]*openDeal, len(f.Deals))
	for i, deal := range f.Deals {
		if len(deal) != b.DealSize() {
			continue
		}
		if share := f.Key.Seat(uint16(i + 1)).Bytes(); bytes.HasPrefix(deal, share[:]) {
			out[i] = b.parseDeal(i, deal)
		}
	}
	return out
}

// formerFactors returns how often the share of each former seat counts in the secret.
func formerFactors(dealers []int) []curve.Scalar {
	seats := make([]uint16, len(dealers))
	for i, dealer := range dealers {
		seats[i] = uint16(dealer + 1)
	}
	return ibe.InterpolationFactors(seats)
}
