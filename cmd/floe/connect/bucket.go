package connect

import (
	"os"
	"path/filepath"

	"github.com/floe-storage/floe/cmd/floe/cli"
	"github.com/floe-storage/floe/node/bucket"
)

// BucketConfig returns the configuration for opening buckets: the folder for caches, and the owner.
func BucketConfig(a *cli.App, n *Flags, owner string) (bucket.Config, error) {
	cfg := bucket.Config{Logger: a.NewLogger(), Warn: func(text string) { a.PrintNotice("%s", text) }}
	dir := a.Getenv("XDG_CACHE_HOME")
	if dir == "" {
		dir, _ = os.UserCacheDir() // without this folder there is no cache
	}
	if dir != "" {
		cfg.CacheDir = filepath.Join(dir, "floe", "buckets")
	}
	if owner == "" {
		return cfg, nil
	}
	var err error
	cfg.Owner, err = n.Accounts.ResolveAddress(a, owner)
	return cfg, err
}
