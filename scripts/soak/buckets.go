package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strings"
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

// findBucketBugs plants each bug of buckets and tries seeds until it is found.
func (s *soak) findBucketBugs(ctx context.Context, only string, seeds int) error {
	root, err := os.Getwd()
	if err != nil {
		return err
	}
	missed := 0
	for _, b := range bucketBugs {
		if !strings.Contains(b.name, only) {
			continue
		}
		overlay, err := b.writeOverlay(root, s.dir)
		if err != nil {
			return err
		}
		binary, err := s.build(ctx, "floe-bug", overlay)
		if err != nil {
			return fmt.Errorf("build %q: %w", b.name, err)
		}
		found, err := s.tryBug(ctx, &b, binary, b.scenario, seeds)
		if err != nil {
			return err
		}
		if !found {
			missed++
		}
	}
	if missed > 0 {
		return fmt.Errorf("%d bugs of buckets were not found: %w", missed, errFailed)
	}
	return nil
}
