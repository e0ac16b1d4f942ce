package bucketsim

import (
	"bytes"
	"context"
	"maps"
	"slices"
	"strconv"

	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/bucket/tree"
)

// The keys of the model's settings.
const (
	settingRetention = "retention"
	settingMonthly   = "monthly"
	settingReader    = "reader " // and the recipient
)

// audit opens the bucket with nothing but the owner's key, compares it with the model and reads every byte. If the
// ledger has no new block, there is nothing new to see.
func (s *simulation) audit(ctx context.Context) error {
	_, height := s.net.chain.head()
	if height == s.model.height {
		return nil
	}
	s.result.Audits++
	if s.net.storage.sawSecret.Load() {
		return violation(ruleExposed, "the storage node has got a private name or content in plain text")
	}
	b, err := bucket.Open(ctx, s.auditor.session, bucketName, bucket.Config{})
	if err != nil {
		return violation(ruleLost, "the owner cannot open the bucket: %v", err)
	}
	if b.Pool().ID != s.pool {
		return violation(ruleSwapped, "the name of the bucket leads to a stranger's pool")
	}
	s.audited = b
	added, err := s.auditVersions(b.Tree())
	if err != nil {
		return err
	}
	if err := s.auditSettings(ctx, b); err != nil {
		return err
	}
	since := s.model.height
	s.model.height = height
	for _, op := range s.running {
		op.isInFlight = false
		op.notePresent(s.model)
		if err := op.checkMoves(s.model, since); err != nil {
			return err
		}
	}
	if err := s.auditContents(ctx, b); err != nil {
		return err
	}
	if err := s.auditLinks(ctx); err != nil {
		return err
	}
	return s.auditRemovedReaders(ctx, added, since)
}

// runningChanges returns the changes that may have had an effect since the last audit, in the order of their transactions.
func (s *simulation) runningChanges() (all []*change) {
	for i, op := range s.running {
		if op.isInFlight || i == len(s.running)-1 {
			all = append(all, &op.change)
		}
	}
	return all
}

// auditVersions compares the versions of all paths with the model, and returns the new ones.
func (s *simulation) auditVersions(t *tree.Tree) (added []*version, err error) {
	running := s.runningChanges()
	paths := slices.Collect(maps.Keys(s.model.paths))
	for _, c := range running {
		paths = slices.AppendSeq(paths, maps.Keys(c.writes))
	}
	for v := range t.WithPrefix("") {
		paths = append(paths, v.Path)
	}
	slices.Sort(paths)
	for _, path := range slices.Compact(paths) {
		seen := slices.DeleteFunc(slices.Clone(t.Versions(path)), func(v tree.Version) bool { return v.Path != path })
		slices.Reverse(seen)
		more, err := s.model.advance(path, seen, running)
		if err != nil {
			return nil, err
		}
		added = append(added, more...)
	}
	for _, v := range added {
		if c := s.contents[v.Hash]; v.Kind == tree.File && c.firstHeight == 0 {
			c.firstHeight = v.Height
		}
	}
	if err := compareFiles(t, s.model.files()); err != nil {
		return nil, err
	}
	return added, s.auditAccents(t)
}

// compareFiles checks that a tree lists the wanted files and no others, and finds each by its name.
func compareFiles(t *tree.Tree, want map[string]*version) error {
	listed := 0
	for v := range t.WithPrefix("") {
		listed++
		if w := want[v.Path]; w == nil || w.Height != v.Height || !sameFile(&w.Entry, &v.Entry) {
			return violation(ruleSwapped, "%s is listed, and is not the present version", describe(&v))
		}
	}
	if listed != len(want) || t.Len() != len(want) {
		return violation(ruleLost, "%d files are listed and %d counted, want %d", listed, t.Len(), len(want))
	}
	for path, w := range want {
		if v, ok := t.Lookup(path); !ok || v.Height != w.Height || v.Path != path {
			return violation(ruleLost, "%s is not found by its name", describe(&w.Version))
		}
	}
	return nil
}

// auditAccents checks that a file answers to both Unicode forms of its name if it has the format of the releases, and
// that a new one does not.
func (s *simulation) auditAccents(t *tree.Tree) error {
	if v := s.model.present(releasedAccents.composed); v != nil && v.Height <= s.signedAt {
		if _, found := t.Lookup(releasedAccents.decomposed); !found {
			return violation(ruleLost, "%s is not found by the other form of its name", describe(&v.Version))
		}
	}
	if v, found := t.Lookup(signedAccents.decomposed); found && v.Path != signedAccents.decomposed {
		return violation(ruleSwapped, "%s is found by the other form of its name", describe(&v))
	}
	return nil
}

func (s *simulation) auditSettings(ctx context.Context, b *bucket.Bucket) error {
	life, err := b.Life(ctx)
	if err != nil {
		return violation(ruleUnreadable, "the life of the bucket: %v", err)
	}
	seen := map[string]string{settingRetention: b.Retention().String(), settingMonthly: strconv.FormatUint(life.Monthly, 10)}
	for _, reader := range b.Readers() {
		seen[settingReader+reader] = "yes"
	}
	if b.Public() != s.shape.Public {
		return violation(ruleExposed, "the bucket is public: %t", b.Public())
	}
	return s.model.advanceSettings(seen, s.runningChanges())
}

// auditContents reads every byte of every version.
func (s *simulation) auditContents(ctx context.Context, b *bucket.Bucket) error {
	read := map[storedContent]bool{}
	for path := range s.model.paths {
		for _, v := range b.Tree().Versions(path) {
			if err := s.auditSignature(&v); err != nil {
				return err
			}
			place := storedContent{v.Content, v.Hash}
			if v.Kind != tree.File || read[place] {
				continue
			}
			read[place] = true
			if s.places[place] == 0 {
				s.places[place] = s.model.height
			}
			if err := s.readContent(ctx, b, &v); isViolation(err) {
				return err
			} else if err != nil {
				return violation(ruleUnreadable, "%s: %v", describe(&v), err)
			}
		}
	}
	return nil
}

// signedVersion stands for all that a signature covers, and the signature.
type signedVersion struct {
	id        [16]byte
	signature [64]byte
}

// auditSignature checks that the owner has signed a version, unless it is older than the bucket's signature.
func (s *simulation) auditSignature(v *tree.Version) error {
	key := signedVersion{v.ID(), v.Signature}
	if v.Height <= s.signedAt || s.verified[key] {
		return nil
	}
	if ledger.AddressOf(v.Writer[:]) != accountAddress(ownerAccount) || !v.Verify(s.pool) {
		return violation(ruleChanged, "the owner has not signed %s", describe(v))
	}
	s.verified[key] = true
	return nil
}

// readContent reads a version. Wrong bytes are a violation; other errors are the bucket's.
func (s *simulation) readContent(ctx context.Context, b *bucket.Bucket, v *tree.Version) error {
	c, err := b.Content(ctx, *v)
	if err != nil {
		return err
	}
	got := bytes.NewBuffer(make([]byte, 0, v.Size+bytes.MinRead))
	if _, err := c.WriteTo(ctx, got, 0, c.Size()); err != nil {
		return err
	}
	return s.compareContent(v, got.Bytes())
}

func (s *simulation) compareContent(v *tree.Version, got []byte) error {
	if !bytes.Equal(got, s.contents[v.Hash].data) {
		return violation(ruleChanged, "%s has other bytes than were stored", describe(v))
	}
	return nil
}

// readPool returns the bucket's pool and the ledger's running state.
func (s *simulation) readPool() (ledger.Pool, ledger.System, error) {
	state, _ := s.net.chain.head()
	sys, err := ledger.ReadSystem(state)
	if err != nil {
		return ledger.Pool{}, sys, err
	}
	pool, err := ledger.ReadPool(state, s.pool)
	return pool, sys, err
}
