package bucketsim

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/bucket/tree"
	"github.com/floe-storage/floe/shard/quilt"
)

// secretMark is in the contents and in some names of a private bucket. The storage node must never see it.
const secretMark = "~SECRET~"

// content is bytes that a machine has tried to store.
type content struct {
	data        []byte
	hash        [32]byte
	firstHeight uint64 // at which a version had it first; 0: none yet
	links       int    // how often a link to it was asked for
	// isAbandoned says that an upload of it into a public bucket may be left over, which has the blob ID of the content.
	isAbandoned bool
}

// accentedName is a name in the two forms of Unicode.
type accentedName struct{ composed, decomposed string }

// The names with accents that are written before and after the bucket is signed.
//
//nolint:gochecknoglobals // constants
var (
	releasedAccents = accentedName{"caf\u00e9", "cafe\u0301"}
	signedAccents   = accentedName{"na\u00efve", "nai\u0308ve"}
)

func (s *simulation) mark() string {
	if s.shape.Public {
		return "~public~"
	}
	return secretMark
}

// newContent returns bytes that are new, if the size allows that.
func (s *simulation) newContent(size int) *content {
	data := make([]byte, size)
	_, _ = s.bytes.Read(data) // never fails
	const markEvery = 40
	for at := 8; at+len(secretMark) <= size; at += markEvery {
		copy(data[at:], s.mark())
	}
	return s.noteContent(data)
}

func (s *simulation) noteContent(data []byte) *content {
	c := &content{data: data, hash: sha256.Sum256(data)}
	if known := s.contents[c.hash]; known != nil {
		return known
	}
	s.contents[c.hash] = c
	s.recent = append(s.recent[max(len(s.recent)-recentContents+1, 0):], c)
	return c
}

// recentContents is how many contents are stored again now and then. Some of them are removed or cleaned by then.
const recentContents = 12

// anyContent returns a small content most of the time, and else an earlier one or one at a threshold.
func (s *simulation) anyContent() *content {
	const ageChunk = 64 << 10
	switch n := s.dice.IntN(100); {
	case n < 15 && len(s.running) > 0 && len(s.recent) > 0: // probably what a stopped operation stores
		return s.recent[len(s.recent)-1]
	case n < 20 && len(s.recent) > 0:
		return pick(s, s.recent)
	case n < 23:
		return s.newContent(s.dice.IntN(3))
	case n < 24:
		return s.newContent(ageChunk - 1 + s.dice.IntN(3))
	case n < 27:
		return s.newContent(s.largeSize() - 2 + s.dice.IntN(4))
	default:
		return s.newContent(16 + s.dice.IntN(1<<s.dice.IntN(12)))
	}
}

// largeSize returns the least size of a file that gets a blob of its own.
func (s *simulation) largeSize() int { return int(s.net.params.MaxBlobSize()/8) + 1 }

// anyPath returns one of a few paths. While an operation is stopped, it is often one of that operation's.
func (s *simulation) anyPath() string {
	if len(s.running) > 0 && s.chance(60) {
		if paths := slices.Sorted(maps.Keys(pick(s, s.running).writes)); len(paths) > 0 {
			return pick(s, paths)
		}
	}
	accents := signedAccents
	if !s.signed {
		accents = releasedAccents
	}
	switch n := s.dice.IntN(100); {
	case n < 5:
		return accents.composed
	case n < 10:
		return accents.decomposed
	case n < 13:
		return "long/" + strings.Repeat("n", tree.MaxPath-len("long/"))
	default:
		return pick(s, []string{"a", "b", "c", "d", "d/e", "d/f", "d.g", s.mark() + "name"})
	}
}

// storedPath returns the path under which the bucket keeps a name.
func (s *simulation) storedPath(name string) string {
	if name == releasedAccents.decomposed {
		return releasedAccents.composed
	}
	return name
}

// presentPath returns a path that has a file. It returns false if there is none.
func (s *simulation) presentPath() (string, bool) {
	if path := s.storedPath(s.anyPath()); s.model.present(path) != nil && len(s.running) > 0 {
		return path, true
	}
	files := s.model.files()
	paths := slices.Sorted(maps.Keys(files))
	if len(paths) == 0 {
		return "", false
	}
	for _, path := range paths {
		if files[path].Size >= int64(s.largeSize()) && s.chance(50) { // they make each audit slow
			return path, true
		}
	}
	return pick(s, paths), true
}

// newUpload returns the upload of a content. Its time of modification tells it from all others.
func (s *simulation) newUpload(name string, c *content) bucket.Upload {
	s.uploads++
	e := tree.Entry{Path: name, Modified: time.Unix(s.uploads, s.uploads), Size: int64(len(c.data)), Hash: c.hash, Executable: s.chance(10)}
	if s.chance(15) {
		e.Type, e.Properties = "text/plain", []tree.Property{{Key: "etag", Value: s.mark()}}
	}
	if s.chance(3) { // more than the attributes of a blob hold
		e.Properties = nil
		for i := range 4 {
			e.Properties = append(e.Properties, tree.Property{Key: fmt.Sprint("key", i), Value: strings.Repeat("v", tree.MaxProperty)})
		}
	}
	return s.uploadOf(e)
}

func (s *simulation) uploadOf(e tree.Entry) bucket.Upload {
	u := bucket.Upload{Entry: tree.Entry{
		Path: e.Path, Kind: e.Kind, Modified: e.Modified, Size: e.Size, Hash: e.Hash, Executable: e.Executable, Type: e.Type, Properties: e.Properties, Target: e.Target,
	}}
	if e.Kind == tree.File {
		data := s.contents[e.Hash].data
		u.Open = func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(data)), nil }
		u.Hashed = s.chance(30)
	}
	return u
}

// anyUpload returns a file most of the time, and else a link, a removal, an earlier version or a copy of another file.
func (s *simulation) anyUpload() bucket.Upload {
	name := s.anyPath()
	history := s.model.paths[s.storedPath(name)]
	switch n := s.dice.IntN(100); {
	case n < 5:
		s.uploads++
		return s.uploadOf(tree.Entry{Path: name, Kind: tree.Link, Target: s.mark(), Modified: time.Unix(s.uploads, 0)})
	case n < 9:
		return s.uploadOf(tree.Entry{Path: name, Kind: tree.Removed})
	case n < 16 && len(history) > 0:
		return s.uploadOf(pick(s, history).Entry)
	case n < 24:
		source, ok := s.presentPath()
		if !ok {
			return s.newUpload(name, s.anyContent())
		}
		copied := s.model.present(source).Entry
		copied.Path = name
		return s.uploadOf(copied)
	default:
		return s.newUpload(name, s.anyContent())
	}
}

// newPut returns the operation that stores uploads. Of several with one path it takes the first.
func (s *simulation) newPut(kind string, uploads ...bucket.Upload) *operation {
	op := &operation{kind: kind, change: change{writes: map[string]*write{}}, isLegacy: true}
	var distinct []bucket.Upload
	for _, u := range uploads {
		path := s.storedPath(u.Path)
		if op.writes[path] != nil {
			continue
		}
		op.writes[path], distinct = &write{entry: u.Entry}, append(distinct, u)
		op.isLegacy = op.isLegacy && (u.Kind != tree.File || s.contents[u.Hash].firstHeight == 0)
		if len(distinct) <= 4 {
			op.detail += fmt.Sprintf("%+.16q=%d:%d:%x ", u.Path, u.Kind, u.Size, u.Hash[:4])
		}
	}
	put := (*bucket.Bucket).Put
	if s.chance(25) {
		put, op.detail = (*bucket.Bucket).PutTogether, op.detail+"together"
	}
	op.call = func(ctx context.Context, b *bucket.Bucket) error {
		_, err := put(b, ctx, distinct, nil)
		return err
	}
	return op
}

func (s *simulation) drawPut() *operation {
	uploads := []bucket.Upload{s.anyUpload()}
	for s.chance(30) {
		uploads = append(uploads, s.anyUpload())
	}
	return s.newPut("put", uploads...)
}

// drawPutMany stores about as many files as fit into a quilt or two.
func (s *simulation) drawPutMany() *operation {
	var uploads []bucket.Upload
	for i := range (1+s.dice.IntN(2))*quilt.MaxPatches(s.net.params) - 2 + s.dice.IntN(3) + 1 {
		uploads = append(uploads, s.newUpload(fmt.Sprint("many/", i), s.anyContent()))
	}
	return s.newPut("put many", uploads...)
}

// drawPutCopies stores one content under many names.
func (s *simulation) drawPutCopies() *operation {
	c := s.newContent(pick(s, []int{100, s.largeSize()}))
	var uploads []bucket.Upload
	for i := range pick(s, []int{2, 5, 12, 50}) {
		uploads = append(uploads, s.newUpload(fmt.Sprint("many/", i), c))
	}
	return s.newPut("put copies", uploads...)
}

// drawPutHuge stores a file at one of the limits of a blob, beside a small one. It may be the last such file again, or
// share most parts with it.
func (s *simulation) drawPutHuge() *operation {
	const ageOverhead = 400 // bytes, about
	most := int(s.net.params.MaxBlobSize())
	var c *content
	switch n := s.dice.IntN(4); {
	case n == 0 && s.lastHuge != nil:
		c = s.noteContent(s.lastHuge)
	case n == 1 && len(s.lastHuge) > most:
		c = s.noteContent(binary.LittleEndian.AppendUint64(s.lastHuge[:most:most], s.dice.Uint64()))
	default:
		c = s.newContent(pick(s, []int{most / 4, most/4 + 1, most / 2, most - s.dice.IntN(2*ageOverhead), most, most + 1, most + 1}))
	}
	s.lastHuge = c.data
	return s.newPut("put huge", s.newUpload(s.anyPath(), c), s.anyUpload())
}

// drawPutOtherForm replaces a file that a release has stored, by the other Unicode form of its name.
func (s *simulation) drawPutOtherForm() *operation {
	v := s.model.present(releasedAccents.composed)
	if v == nil || v.Height > s.signedAt || len(s.running) > 0 {
		return nil
	}
	op := s.newPut("put", s.newUpload(releasedAccents.decomposed, s.anyContent()))
	op.isAlone = true // otherwise the file might be removed meanwhile, and the name would be a new one
	return op
}

var errCondition = errors.New("the condition does not hold")

// drawPutIf stores a file if its path is as it is now, or if it has no file.
func (s *simulation) drawPutIf() *operation {
	u := s.newUpload(s.anyPath(), s.anyContent())
	path := s.storedPath(u.Path)
	want := s.model.present(path)
	if s.chance(15) {
		want = nil
	}
	holds := func(now *tree.Entry) bool {
		return want == nil && now == nil || want != nil && now != nil && sameFile(&want.Entry, now)
	}
	u.If = func(now tree.Version, there bool) error {
		if there && holds(&now.Entry) || !there && holds(nil) {
			return nil
		}
		return errCondition
	}
	op := s.newPut("put if", u)
	w := op.writes[path]
	w.condition = func(now *version) bool { return now == nil && holds(nil) || now != nil && holds(&now.Entry) }
	op.excuses = func(err error) bool { return errors.Is(err, errCondition) && w.wasRefusable }
	op.isLegacy = false
	return op
}

// excuseMissing lets an operation fail if one of the paths had no file at some moment, or in the machine's stale tree.
func excuseMissing(op *operation, paths []string) {
	op.excuses = func(err error) bool {
		wasMissing := slices.ContainsFunc(op.states, func(files map[string]*version) bool {
			return slices.ContainsFunc(paths, func(path string) bool { return files[path] == nil })
		})
		_, isAboutPath := errors.AsType[*fs.PathError](err)
		return errors.Is(err, fs.ErrNotExist) && isAboutPath && (wasMissing || op.isStale)
	}
}

// drawDelete removes a file, or the whole folder of many.
func (s *simulation) drawDelete() *operation {
	first, ok := s.presentPath()
	if !ok {
		return nil
	}
	paths := []string{first}
	if strings.HasPrefix(first, "many/") {
		paths = slices.DeleteFunc(slices.Sorted(maps.Keys(s.model.files())), func(path string) bool { return !strings.HasPrefix(path, "many/") })
	}
	return newDelete(paths)
}

func newDelete(paths []string) *operation {
	op := &operation{kind: "delete", detail: fmt.Sprintf("%+.16q, %d in all", paths[0], len(paths)), change: change{writes: map[string]*write{}}, isLegacy: true}
	for _, path := range paths {
		op.writes[path] = &write{entry: tree.Entry{Path: path, Kind: tree.Removed}}
	}
	op.call = func(ctx context.Context, b *bucket.Bucket) error {
		_, err := b.Delete(ctx, paths...)
		return err
	}
	excuseMissing(op, paths)
	return op
}

// drawMove moves a file, or lets two swap their paths. It prefers a target that has a copy of the file.
func (s *simulation) drawMove() *operation {
	from, ok := s.presentPath()
	name := s.anyPath()
	for _, path := range slices.Sorted(maps.Keys(s.model.files())) {
		if ok && path != from && sameFile(&s.model.present(path).Entry, &s.model.present(from).Entry) {
			name = path
		}
	}
	to := s.storedPath(name)
	if !ok || from == to {
		return nil
	}
	names := map[string]string{from: name}
	op := &operation{kind: "move", detail: fmt.Sprintf("%+.16q to %+.16q", from, name), change: change{
		writes: map[string]*write{from: {entry: tree.Entry{Path: from, Kind: tree.Removed}}, to: {movedFrom: from}},
	}}
	if s.model.present(to) != nil && s.chance(30) {
		names[to], op.writes[from] = from, &write{movedFrom: to}
		op.detail += " and back"
	}
	op.call = func(ctx context.Context, b *bucket.Bucket) error {
		_, err := b.Move(ctx, names)
		return err
	}
	excuseMissing(op, slices.Collect(maps.Keys(names)))
	return op
}
