package bucketsim

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"slices"

	"filippo.io/age"

	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/bucket/tree"
	"github.com/floe-storage/floe/node/client"
	"github.com/floe-storage/floe/shard"
	"github.com/floe-storage/floe/shard/quilt"
)

// mostLinks is how many links the audits follow.
const mostLinks = 3

// link is what a link to a file knows.
type link struct {
	bucket.StoredFile
	storedContent // of the version, when the link was made

	isPatch bool // it names a patch of a released quilt
	isCopy  bool // it names a blob that no version has
	mayEnd  bool
}

// drawLink makes a link to a file.
func (s *simulation) drawLink() *operation {
	path, ok := s.presentPath()
	if !ok || len(s.running) > 0 {
		return nil
	}
	var made link
	var linked tree.Version
	op := &operation{kind: "link", detail: fmt.Sprintf("%+.16q", path)}
	op.call = func(ctx context.Context, b *bucket.Bucket) (err error) {
		v, ok := b.Tree().Lookup(path)
		if !ok || v.Kind != tree.File {
			return nil
		}
		s.contents[v.Hash].links++
		linked, made.storedContent = v, storedContent{v.Content, v.Hash}
		made.StoredFile, err = b.StoredFile(ctx, v)
		return err
	}
	op.excuses = func(error) bool { return linked.Path != "" && !s.model.keeps(&linked) }
	op.verify = func(ctx context.Context) error {
		if made.ID == "" {
			return nil
		}
		id, err := shard.ParseBlobID(made.ID)
		made.isPatch, made.isCopy = err != nil, err == nil && id != made.at.Blob
		made.mayEnd = !s.model.keeps(&linked) || made.isPatch && op.interrupted
		s.links = append(s.links[max(len(s.links)-mostLinks+1, 0):], &made)
		return s.auditLinks(ctx)
	}
	return op
}

// auditLinks follows the links whose contents the bucket has kept ever since.
func (s *simulation) auditLinks(ctx context.Context) error {
	versions := s.model.versions()
	repacksReleased := slices.ContainsFunc(s.running, func(op *operation) bool { return op.repacksReleased })
	for _, l := range s.links {
		isKept := slices.ContainsFunc(versions, func(v *version) bool { return v.Hash == l.hash && (l.isCopy || v.Content == l.at) })
		l.mayEnd = l.mayEnd || !isKept || l.isPatch && repacksReleased
		if l.mayEnd {
			continue
		}
		got, err := l.follow(ctx, s.auditor.session.Client)
		if err != nil {
			return violation(ruleLost, "the link to content %x: %v", l.hash[:4], err)
		}
		if !bytes.Equal(got, s.contents[l.hash].data) {
			return violation(ruleChanged, "the link to content %x leads to other bytes", l.hash[:4])
		}
	}
	return nil
}

// auditEndedLinks checks that the links to dropped contents lead nowhere.
func (s *simulation) auditEndedLinks(ctx context.Context, released bool) error {
	for _, l := range s.links {
		if s.model.hasContent(l.hash) || s.contents[l.hash].isAbandoned || l.isPatch && !released {
			continue
		}
		if _, err := l.follow(ctx, s.auditor.session.Client); err == nil {
			return violation(ruleKept, "content %x is dropped, and its link still works", l.hash[:4])
		}
	}
	return nil
}

// follow returns the file that a link leads to.
func (l *link) follow(ctx context.Context, c *client.Client) ([]byte, error) {
	var stored bytes.Buffer
	if err := l.fetch(ctx, c, &stored); err != nil {
		return nil, err
	}
	if l.Key == nil {
		return stored.Bytes(), nil
	}
	plain, err := age.Decrypt(&stored, age.NewInjectedFileKeyIdentity(l.Key))
	if err != nil {
		return nil, err
	}
	return io.ReadAll(plain)
}

func (l *link) fetch(ctx context.Context, c *client.Client, to io.Writer) error {
	if id, err := shard.ParseBlobID(l.ID); err == nil {
		f, err := c.OpenFile(ctx, id)
		if err != nil {
			return err
		}
		_, err = f.WriteTo(ctx, to, shard.CheckDefault)
		return err
	}
	id, err := quilt.ParsePatchID(l.ID)
	if err != nil {
		return err
	}
	q, err := c.OpenQuilt(ctx, id.Quilt)
	if err != nil {
		return err
	}
	p, err := q.PatchByID(ctx, id.Patch)
	if err != nil {
		return err
	}
	_, err = p.WriteTo(ctx, to, 0, p.Size)
	return err
}
