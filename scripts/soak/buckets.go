package main

import (
	"context"
	"fmt"
	"log"
)

// bucketScenario stands for floe simulate buckets where a scenario is expected.
const bucketScenario = "buckets"

// runBuckets compares buckets with their model for a range of seeds. It logs each seed as soon as it has passed.
func (s *soak) runBuckets(ctx context.Context, first uint64, seeds int) error {
	if err := s.requireBinary(ctx); err != nil {
		return err
	}
	total := 0
	for n := range seeds {
		seed := first + uint64(n)
		r, err := s.simulate(ctx, s.binary, bucketScenario, seed)
		if err != nil {
			return err
		}
		if !r.passed {
			return s.reportFailure(r, bucketScenario, seed)
		}
		var operations int
		if _, err := fmt.Sscanf(r.verdict(), "buckets, seed %d: every promise was kept (%d operations", &seed, &operations); err != nil {
			return fmt.Errorf("read the verdict %q: %w", r.verdict(), err)
		}
		total += operations
		log.Printf("%s, %v; %d operations in %d seeds so far", r.verdict(), r.took, total, n+1)
	}
	return nil
}
