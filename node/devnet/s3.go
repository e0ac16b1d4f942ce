package devnet

import (
	"context"
	"path/filepath"

	"github.com/floe-storage/floe/node/httpapi/spill"
	"github.com/floe-storage/floe/node/s3"
)

// s3Access is what the access key of a devnet allows.
func s3Access() s3.Access { return s3.Access{Name: "devnet"} }

// openS3 returns a gateway for S3, which also serves the buckets of the paying account. It runs until ctx ends.
func (n *Net) openS3(ctx context.Context, dir string, space *spill.Space) (*s3.Gateway, error) {
	keys, err := s3.NewKeyring(n.gateway.Wallet)
	if err != nil {
		return nil, err
	}
	g, err := s3.New(s3.Config{
		Session: n.gateway, Keys: keys, Spill: space, Uploads: filepath.Join(dir, "s3"), Buckets: n.bucketConfig(), Logger: n.log,
	})
	if err != nil {
		return nil, err
	}
	n.serving.Go(func() { // ends with Close
		if err := g.Run(ctx); err != nil {
			n.log.ErrorContext(ctx, "the S3 gateway ended", "err", err)
		}
	})
	return g, nil
}

// S3Key returns an access key for the S3 gateway, which has the address of the HTTP API.
func (n *Net) S3Key() (id, secret string, err error) {
	keys, err := s3.NewKeyring(n.gateway.Wallet)
	if err != nil {
		return "", "", err
	}
	return s3Access().ID(), keys.Secret(s3Access()), nil
}
