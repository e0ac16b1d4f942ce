package s3_test

import (
	"context"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/floe-storage/floe/longtest"
	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/devnet"
)

// A devnet's gateway extends the bucket that it writes to in its last epoch. Another one ends, and is called so.
func TestLongBucketsAtTheirEnd(t *testing.T) {
	longtest.SkipUnlessWanted(t)
	t.Parallel()
	net, err := devnet.Open(t.Context(), devnet.Config{Dir: t.TempDir(), Nodes: 1, Shards: 4, HTTP: "127.0.0.1:0"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = net.Close() })
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	id, secret, err := net.S3Key()
	if err != nil {
		t.Fatal(err)
	}
	c := s3Client{t, net.URL(), id, secret, net}
	if _, err := bucket.Create(ctx, net.Client(), "idle", bucket.CreateOptions{}, bucket.Config{}); err != nil {
		t.Fatal(err)
	}
	used, err := bucket.Create(ctx, net.Client(), "used", bucket.CreateOptions{}, bucket.Config{})
	if err != nil {
		t.Fatal(err)
	}
	c.expect(http.StatusOK, "", http.MethodPut, "/used/backup", []byte("precious"))
	for end := used.Pool().End; used.Pool().End == end; {
		if err := used.Refresh(ctx); err != nil {
			t.Fatal("not extended:", err)
		}
	}
	if _, err := net.EndEpoch(ctx); err != nil {
		t.Fatal(err)
	}
	c.expect(http.StatusOK, "", http.MethodGet, "/used/backup", nil)
	if got := c.expect(http.StatusNotFound, "NoSuchBucket", http.MethodGet, "/idle/backup", nil).body; !strings.Contains(string(got), "idle ended on") {
		t.Errorf("got %s, want the date of the end", got)
	}
}
