package gateway

import (
	"github.com/floe-storage/floe/cmd/floe/cli"
	"github.com/floe-storage/floe/internal/bucketlife"
	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/client"
)

// noExtendUsage describes the flag --no-extend.
const noExtendUsage = "do not extend the buckets that it writes to, and only warn before they end"

// newKeeper returns the keeper of an account's buckets, and makes buckets tell it of writes.
func newKeeper(a *cli.App, s *client.Session, buckets *bucket.Config, extend bool) *bucketlife.Keeper {
	if buckets.Anchors == nil {
		buckets.Anchors = &bucket.Anchors{}
	}
	keeper := bucketlife.NewKeeper(bucketlife.Config{
		Session: s, Buckets: *buckets, Extend: extend, Say: func(text string) { a.PrintNotice("%s", text) },
	})
	buckets.Writing = keeper.Writing
	return keeper
}
