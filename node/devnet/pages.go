package devnet

import (
	"context"
	"net/http"
	"time"

	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/console"
	"github.com/floe-storage/floe/node/httpapi"
	"github.com/floe-storage/floe/node/s3"
)

// newConsole returns the pages for browsers, in front of everything else that the network answers over HTTP.
func (n *Net) newConsole(handler *httpapi.API, api http.Handler) (*console.Console, error) {
	cfg := console.Config{
		Network: n.gateway, Ledger: n.gateway.Ledger, API: api, Account: n.gateway.Wallet.Address(), Logger: n.log,
		Buckets: func(ctx context.Context) ([]*bucket.Bucket, error) {
			return bucket.List(ctx, n.gateway, bucket.Config{Logger: n.log})
		},
		EndedBuckets: func(ctx context.Context) ([]*bucket.EndedError, error) {
			return bucket.ListEnded(ctx, n.gateway, bucket.Config{})
		},
		LastBlock: func(ctx context.Context) (time.Time, error) {
			h, err := n.gateway.Ledger.Header(ctx, 0)
			return h.Time, err
		},
		Access: func(r *http.Request) httpapi.Access {
			if s3.IsSigned(r) { // it is for S3, whatever its path
				return httpapi.Access{Site: true}
			}
			return handler.AccessOf(r)
		},
	}
	if n.cfg.Controls {
		cfg.Devnet, cfg.DevnetToken = n.Standing, n.token
		cfg.Gift = func(ctx context.Context, to ledger.Address) (uint64, error) {
			_, err := n.gateway.Wallet.Send(ctx, ledger.Send{To: to, Amount: gift})
			return gift, err
		}
	}
	return console.New(cfg)
}

// PagesURL returns the address that opens the network's pages in a browser, and lets that browser break the network if
// it was opened with Controls. Anybody who knows it may do that on this machine.
func (n *Net) PagesURL() string {
	if n.token == "" {
		return n.URL() + "/"
	}
	return n.URL() + "/?token=" + n.token
}
