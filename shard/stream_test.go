package shard_test

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime/debug"
	"sync"
	"testing"
	"testing/iotest"

	"github.com/floe-storage/floe/shard"
	"github.com/floe-storage/floe/shard/shardtest"
)

// littleMemory makes blobs count as large and tiles small.
const littleMemory = 1

// A blob from a reader has the same slivers as one in memory, whatever the size of
// the tiles.
func TestEncoderAgainstEncode(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct{ n, size, memory int }{
		{4, 0, littleMemory},
		{4, 1, 0},
		{4, 5000, littleMemory},
		{4, 390000, littleMemory},
		{7, 100000, littleMemory},
		{10, 1, littleMemory},
		{10, 28 * 128, littleMemory},
		{10, 28*128 + 1, littleMemory},
		{10, 28*256 - 40, littleMemory},
		{10, 1800000, littleMemory},
		{10, 100000, 0},
		{25, 300000, littleMemory},
		{31, 200000, littleMemory},
		{100, 2278 * 300, littleMemory},
		{100, 2278*384 - 500, 1 << 20},
		{103, 2000000, 2 << 20},
	} {
		t.Run(fmt.Sprintf("n=%d/size=%d/memory=%d", tt.n, tt.size, tt.memory), func(t *testing.T) {
			t.Parallel()
			p := shardtest.MustParams(tt.n)
			blob := shardtest.Blob("stream", tt.size)
			wantMeta, want, err := shard.Encode(p, blob)
			if err != nil {
				t.Fatal(err)
			}
			dir := t.TempDir()
			cfg := shard.StreamConfig{TempDir: dir, Memory: tt.memory}
			md, err := shard.ComputeMetadataFrom(p, bytes.NewReader(blob), uint64(len(blob)), cfg)
			if err != nil {
				t.Fatal(err)
			}
			if md.ID() != wantMeta.ID() {
				t.Errorf("metadata alone: got blob %v, want %v", md.ID(), wantMeta.ID())
			}
			testEncoder(t, p, blob, wantMeta, want, cfg)
			asked := int64(0)
			cfg.Hold = func(bytes int64) bool { asked += bytes; return true }
			testEncoder(t, p, blob, wantMeta, want, cfg)
			small := tt.size <= cmp.Or(tt.memory, shard.DefaultMemory)/8
			if total := int64(sliversSize(want)); asked > total || (asked == 0) != small {
				t.Errorf("asked for %d bytes, the slivers have %d", asked, total)
			}
			nothingLeft(t, dir)
		})
	}
}

func sliversSize(pairs []shard.SliverPair) (size int) {
	for _, p := range pairs {
		size += len(p.Primary.Data) + len(p.Secondary.Data)
	}
	return size
}

// testEncoder compares the results of an Encoder with those from Encode.
func testEncoder(t *testing.T, p shard.Params, blob []byte, wantMeta *shard.Metadata, want []shard.SliverPair, cfg shard.StreamConfig) {
	t.Helper()
	r := io.MultiReader(iotest.HalfReader(bytes.NewReader(blob)), bytes.NewReader([]byte("beyond")))
	e, err := shard.NewEncoder(p, r, uint64(len(blob)), cfg)
	if err != nil {
		t.Fatal(err)
	}
	if got := e.Metadata(); got.ID() != wantMeta.ID() || got.Size != wantMeta.Size {
		t.Fatalf("got blob %v of %d bytes, want %v of %d", got.ID(), got.Size, wantMeta.ID(), wantMeta.Size)
	}
	i := 0
	for pair, err := range e.Pairs() {
		if err != nil {
			t.Fatal(err)
		}
		samePair(t, pair, want[i])
		i++
	}
	n := p.Shards()
	if i != n {
		t.Errorf("got %d pairs, want %d", i, n)
	}
	for _, i := range []int{n - 1, 0, n / 2} {
		pair, err := e.Pair(shard.PairIndex(i))
		if err != nil {
			t.Fatal(err)
		}
		samePair(t, pair, want[i])
	}
	if _, err := e.Pair(shard.PairIndex(n)); !errors.Is(err, shard.ErrIndex) {
		t.Errorf("pair beyond the last: got %v, want %v", err, shard.ErrIndex)
	}
	sameSlivers(t, e, want)
	closeTwice(t, e)
	if _, err := e.Sliver(shard.Primary, 0, nil); !errors.Is(err, shard.ErrClosed) {
		t.Errorf("after Close: got %v, want %v", err, shard.ErrClosed)
	}
	if _, err := e.Pair(0); !errors.Is(err, shard.ErrClosed) {
		t.Errorf("after Close: got %v, want %v", err, shard.ErrClosed)
	}
}

// sameSlivers reads some slivers from several goroutines at once.
func sameSlivers(t *testing.T, e *shard.Encoder, want []shard.SliverPair) {
	t.Helper()
	var all sync.WaitGroup
	for worker := range 3 {
		all.Go(func() {
			var buf []byte
			for i := worker; i < len(want); i += 1 + len(want)/4 {
				p, err := e.Sliver(shard.Primary, want[i].Primary.Index, buf)
				if err != nil || !bytes.Equal(p.Data, want[i].Primary.Data) {
					t.Errorf("%v differs: %v", &p, err)
				}
				s, err := e.Sliver(shard.Secondary, want[i].Secondary.Index, nil)
				if err != nil || s.Index != want[i].Secondary.Index || !bytes.Equal(s.Data, want[i].Secondary.Data) {
					t.Errorf("%v differs: %v", &s, err)
				}
				if !e.Shared(shard.Primary, p.Index) {
					buf = p.Data
				}
			}
		})
	}
	all.Wait()
	if _, err := e.Sliver(shard.Primary, shard.SliverIndex(len(want)), nil); !errors.Is(err, shard.ErrIndex) {
		t.Errorf("sliver beyond the last: got %v, want %v", err, shard.ErrIndex)
	}
	if _, err := e.Sliver(2, 0, nil); !errors.Is(err, shard.ErrAxis) {
		t.Errorf("sliver of no axis: got %v, want %v", err, shard.ErrAxis)
	}
}

func samePair(t *testing.T, got, want shard.SliverPair) {
	t.Helper()
	for _, s := range [][2]shard.Sliver{{got.Primary, want.Primary}, {got.Secondary, want.Secondary}} {
		if s[0].Axis != s[1].Axis || s[0].Index != s[1].Index || s[0].SymbolSize != s[1].SymbolSize ||
			!bytes.Equal(s[0].Data, s[1].Data) {
			t.Fatalf("%v differs", &s[1])
		}
	}
}

func closeTwice(t *testing.T, c io.Closer) {
	t.Helper()
	for range 2 {
		if err := c.Close(); err != nil {
			t.Errorf("close: %v", err)
		}
	}
}

// nothingLeft checks that no temporary files remain.
func nothingLeft(t *testing.T, dir string) {
	t.Helper()
	if list, err := os.ReadDir(dir); err != nil || len(list) > 0 {
		t.Errorf("left behind: %v, %v", list, err)
	}
}

func TestEncoderErrors(t *testing.T) {
	t.Parallel()
	p := shardtest.MustParams(10)
	broken := errors.New("broken")
	hold := func(int64) bool { return true }
	for _, cfg := range []shard.StreamConfig{{}, {Memory: littleMemory}, {Memory: littleMemory, Hold: hold}} {
		dir := t.TempDir()
		cfg.TempDir = dir
		tests := []struct {
			name string
			r    io.Reader
			size uint64
			want error
		}{
			{"short", bytes.NewReader(make([]byte, 99)), 100, io.ErrUnexpectedEOF},
			{"empty", bytes.NewReader(nil), 100, io.ErrUnexpectedEOF},
			{"failing", io.MultiReader(bytes.NewReader(make([]byte, 50)), iotest.ErrReader(broken)), 100, broken},
		}
		for _, tt := range tests {
			if _, err := shard.NewEncoder(p, tt.r, tt.size, cfg); !errors.Is(err, tt.want) {
				t.Errorf("%s: got %v, want %v", tt.name, err, tt.want)
			}
		}
		var tooLarge *shard.TooLargeError
		if _, err := shard.NewEncoder(p, nil, p.MaxBlobSize()+1, cfg); !errors.As(err, &tooLarge) {
			t.Errorf("too large: got %v", err)
		}
		if _, err := shard.NewEncoder(shard.Params{}, nil, 1, cfg); !errors.Is(err, shard.ErrParams) {
			t.Errorf("no parameters: got %v", err)
		}
		nothingLeft(t, dir)
	}
	cfg := shard.StreamConfig{TempDir: t.TempDir() + "/missing", Memory: littleMemory}
	if _, err := shard.NewEncoder(p, bytes.NewReader(make([]byte, 9)), 9, cfg); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("no directory: got %v", err)
	}
}

// An encoder that reuses memory shows nothing of the blob that was there before.
func TestEncoderWithRecycledMemory(t *testing.T) { //nolint:paralleltest // it stops garbage collection
	defer debug.SetGCPercent(debug.SetGCPercent(-1)) // or the memory would be freed
	p := shardtest.MustParams(400)
	cfg := shard.StreamConfig{Memory: littleMemory, Hold: func(int64) bool { return true }, Recycle: true}
	full := p.Rows() * p.Cols() * 2
	for _, size := range []int{full, full / 2} { // both have symbols of two bytes
		blob := shardtest.Blob("recycled", size)
		md, pairs, err := shard.Encode(p, blob)
		if err != nil {
			t.Fatal(err)
		}
		testEncoder(t, p, blob, md, pairs, cfg)
	}
}
