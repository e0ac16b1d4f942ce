package bucket_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/floe-storage/floe/internal/bucketlife"
	"github.com/floe-storage/floe/node/bucket"
)

// A keeper extends the bucket that is written to. Of the other one it warns in each epoch, and then says that it has ended.
func TestKeeper(t *testing.T) {
	t.Parallel()
	n, ctx := openNetwork(t), t.Context()
	s := n.session(newKey(t))
	var said []string
	say := func(text string) { said = append(said, text) }
	keeper := bucketlife.NewKeeper(bucketlife.Config{Session: s, Extend: true, Say: say})
	passive := bucketlife.NewKeeper(bucketlife.Config{Session: s, Say: say})
	expect := func(k *bucketlife.Keeper, ending float64, beginnings ...string) {
		t.Helper()
		said = nil
		if err := k.CheckAll(ctx); err != nil || !slices.EqualFunc(said, beginnings, strings.HasPrefix) {
			t.Fatalf("got %q, %v, want %q", said, err, beginnings)
		}
		metrics, err := k.Metrics().Gather()
		if err != nil {
			t.Fatal(err)
		}
		if got := metrics[1]; got.GetName() != "floe_buckets_ending" || got.GetMetric()[0].GetGauge().GetValue() != ending {
			t.Errorf("got %v, want %v buckets that end", got, ending)
		}
	}
	n.create(s, "idle", bucket.CreateOptions{}, bucket.Config{})
	used := n.create(s, "used", bucket.CreateOptions{}, bucket.Config{Writing: keeper.Writing})
	file, data := upload("a", 1, 10)
	if _, err := used.Put(ctx, []bucket.Upload{file}, nil); err != nil {
		t.Fatal(err)
	}
	passive.Writing(used)
	expect(passive, 2, "bucket idle and its files end on", "bucket used and its files end on")
	expect(keeper, 1, "bucket idle and its files end on", "extended bucket used until")
	expect(keeper, 1)
	if _, err := bucket.Create(ctx, s, "later", bucket.CreateOptions{Epochs: 6}, bucket.Config{}); err != nil {
		t.Fatal(err)
	}
	n.nextEpoch(s)
	expect(keeper, 0, "bucket idle ended on")
	n.nextEpoch(s)
	expect(keeper, 0, "extended bucket used until")
	n.nextEpoch(s)
	n.nextEpoch(s)
	expect(keeper, 1, "bucket later and its files end on", "extended bucket used until")
	n.nextEpoch(s)
	expect(keeper, 1, "bucket later and its files end on")
	checkFile(t, used, "a", data)
}
