package shard_test

import (
	"errors"
	"fmt"
	"testing"

	"github.com/floe-storage/floe/shard"
	"github.com/floe-storage/floe/shard/shardtest"
)

// Symbols just below and above the size from which they are coded in place give slivers
// that fit their metadata, also if the last row is short.
func TestSliversOfLargeSymbols(t *testing.T) {
	t.Parallel()
	for _, n := range []int{4, 10, 31} {
		p := shardtest.MustParams(n)
		sizes := []int{4094, 4096, 4098, 4160, 4222}
		if n == 31 {
			sizes = append(sizes, 40002) // the slivers are too large for the caches
		}
		for _, symbolSize := range sizes {
			for _, missing := range []int{0, 1, symbolSize + 1} {
				size := p.Rows()*p.Cols()*symbolSize - missing
				if got, err := p.SymbolSize(uint64(size)); err != nil || got > symbolSize {
					t.Fatalf("%d bytes: got symbols of %d bytes, %v", size, got, err)
				}
				t.Run(fmt.Sprintf("n=%d/%d", n, size), func(t *testing.T) {
					blob := shardtest.Blob("large", size)
					md, pairs, err := shard.Encode(p, blob)
					if err != nil {
						t.Fatal(err)
					}
					if alone, err := shard.ComputeMetadata(p, blob); err != nil || alone.ID() != md.ID() {
						t.Errorf("without slivers: got %v, %v, want %v", alone.ID(), err, md.ID())
					}
					for _, pair := range pairs {
						for i, err := range shard.VerifySlivers(p, md, []shard.Sliver{pair.Primary, pair.Secondary}) {
							if err != nil {
								t.Errorf("sliver %d of pair %d: %v", i, pair.Primary.Index, err)
							}
						}
					}
				})
			}
		}
	}
}

// Slivers with large symbols are verified in pieces. A wrong byte in any of them is found.
func TestVerifyInPieces(t *testing.T) {
	t.Parallel()
	const symbolSize = 20002 // three pieces with 31 shards
	p := shardtest.MustParams(31)
	md, pairs, err := shard.Encode(p, shardtest.Blob("pieces", p.Rows()*p.Cols()*symbolSize))
	if err != nil {
		t.Fatal(err)
	}
	check := shard.NewVerifier(p)
	for _, s := range []shard.Sliver{pairs[20].Primary, pairs[20].Secondary} {
		for _, at := range []int{0, symbolSize / 2, symbolSize - 1, len(s.Data) - 1} {
			s.Data[at]++
			if err := check.Verify(md, []shard.Sliver{s})[0]; !errors.Is(err, shard.ErrMismatch) {
				t.Errorf("%v with a wrong byte at %d: got %v", &s, at, err)
			}
			s.Data[at]--
			if err := check.Verify(md, []shard.Sliver{s})[0]; err != nil {
				t.Errorf("%v after a wrong one: %v", &s, err)
			}
		}
	}
}
