package main

import "testing"

func TestBucketBugsFitTheSources(t *testing.T) {
	t.Parallel()
	for _, b := range bucketBugs {
		if _, err := b.writeOverlay("../..", t.TempDir()); err != nil {
			t.Errorf("%s: %v", b.name, err)
		}
	}
}
