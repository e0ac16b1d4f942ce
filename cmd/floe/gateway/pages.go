package gateway

import (
	"context"
	"time"

	"github.com/floe-storage/floe/cmd/floe/cli"
	"github.com/floe-storage/floe/cmd/floe/config"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/client"
	"github.com/floe-storage/floe/node/console"
	"github.com/floe-storage/floe/node/httpapi"
)

// newPages returns the pages for browsers. They stand in front of the API.
func newPages(a *cli.App, s *client.Session, api *httpapi.API, buckets bucket.Config) (*console.Console, error) {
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
		cfg.Folders = func() ([]console.SyncedFolder, error) { return listFolders(a, cfg.Account) }
	}
	return console.New(cfg)
}

// listFolders returns what floe folder list says of the folders of an account.
func listFolders(a *cli.App, owner ledger.Address) (rows []console.SyncedFolder, err error) {
	folders, err := config.OpenFolders(a)
	if err != nil {
		return nil, nil //nolint:nilerr // a user without a home has no folders
	}
	all, err := folders.List()
	for _, f := range all {
		if f.Owner != owner {
			continue
		}
		state, says := f.Judge(folders.Status(f), time.Now())
		isWell := state == config.FolderInStep || state == config.FolderWorking || state == config.FolderPaused
		rows = append(rows, console.SyncedFolder{Dir: f.Dir, Place: f.Place(), Says: says, Trouble: !isWell})
	}
	return rows, err
}
