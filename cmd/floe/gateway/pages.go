package gateway

import (
	"context"
	"time"

	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/client"
	"github.com/floe-storage/floe/node/console"
	"github.com/floe-storage/floe/node/httpapi"
)

// newPages returns the pages for browsers. They stand in front of the API.
func newPages(s *client.Session, api *httpapi.API, buckets bucket.Config) (*console.Console, error) {
	cfg := console.Config{
		Network: s, Ledger: s.Ledger, API: api, Access: api.AccessOf, Logger: buckets.Logger,
		LastBlock: func(ctx context.Context) (time.Time, error) {
			h, err := s.Ledger.Header(ctx, 0)
			return h.Time, err
		},
	}
	if s.Wallet != nil {
		cfg.Account = s.Wallet.Address()
		cfg.Buckets = func(ctx context.Context) ([]*bucket.Bucket, error) { return bucket.List(ctx, s, buckets) }
		cfg.EndedBuckets = func(ctx context.Context) ([]*bucket.EndedError, error) { return bucket.ListEnded(ctx, s, buckets) }
	}
	return console.New(cfg)
}
