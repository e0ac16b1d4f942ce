package bucketsim

import (
	"bytes"
	"context"
	"fmt"
	"slices"

	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/bucket/tree"
)

// drawRead lists the bucket and reads all files. The list must be a state that the bucket had meanwhile, and each file must
// be readable as long as the bucket keeps that version.
func (s *simulation) drawRead() *operation {
	op := &operation{kind: "read", opens: s.chance(40)}
	var listed *tree.Tree
	var failed tree.Version
	op.call = func(ctx context.Context, b *bucket.Bucket) error {
		listed = b.Tree()
		for v := range listed.WithPrefix("") {
			if v.Kind != tree.File {
				continue
			}
			if err := s.readContent(ctx, b, &v); err != nil {
				failed = v
				return err
			}
		}
		return nil
	}
	op.excuses = func(error) bool { return failed.Path != "" && !s.model.keeps(&failed) }
	op.verify = func(context.Context) error {
		if op.isStale || slices.ContainsFunc(op.states, func(files map[string]*version) bool { return compareFiles(listed, files) == nil }) {
			return nil
		}
		return fmt.Errorf("a machine lists a state that the bucket did not have while it looked: %w", compareFiles(listed, op.states[0]))
	}
	return op
}

// drawSlowRead reads the first half of a file, lets others work, and reads the rest from the same open content.
func (s *simulation) drawSlowRead() *operation {
	path, ok := s.presentPath()
	if !ok {
		return nil
	}
	var v tree.Version
	op := &operation{kind: "read slowly", detail: fmt.Sprintf("%+.16q", path)}
	op.call = func(ctx context.Context, b *bucket.Bucket) error {
		if v, ok = b.Tree().Lookup(path); !ok || v.Kind != tree.File {
			return nil
		}
		c, err := b.Content(ctx, v)
		if err != nil {
			return err
		}
		var got bytes.Buffer
		half := v.Size / 2
		if _, err := c.WriteTo(ctx, &got, 0, half); err != nil {
			return err
		}
		op.machine.line.stopNow()
		if _, err := c.WriteTo(ctx, &got, half, v.Size-half); err != nil {
			return err
		}
		return s.compareContent(&v, got.Bytes())
	}
	op.excuses = func(error) bool { return v.Path != "" && !s.model.keeps(&v) }
	return op
}
