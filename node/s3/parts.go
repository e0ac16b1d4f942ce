package s3

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/floe-storage/floe/node/bucket/tree"
	"github.com/floe-storage/floe/node/httpapi/spill"
	"github.com/floe-storage/floe/node/s3/s3error"
)

const (
	maxParts    = 10_000
	partLife    = 7 * 24 * time.Hour // how long an upload waits for its next part
	maxUploads  = 10_000
	maxFinished = 1000 // results of finished uploads that are remembered
	aboutFile   = "about.json"
	partSuffix  = ".json"
)

// partStore keeps the parts of unfinished uploads on disk, also when the gateway starts anew. Each upload has a
// folder with a file that describes it, and two files for each part: the content and its description.
type partStore struct {
	dir   string
	space *spill.Space

	mu       sync.Mutex // mu guards the fields below, and the fields of uploads that say so.
	uploads  map[string]*partUpload
	finished []string // IDs of finished uploads, the oldest first
}

// partUpload is an upload in parts.
type partUpload struct {
	ID      string
	Bucket  string
	Key     string
	Started time.Time
	Entry   tree.Entry            // of the future object
	Sum     objectSum             // the checksum that the object shall have; its value is empty
	parts   map[int]*uploadedPart // guarded by partStore.mu
	latest  time.Time             // when the last part came; guarded by partStore.mu
	result  *finishedParts        // of a finished upload; guarded by partStore.mu

	finishing sync.Mutex // held while the object is stored
}

// objectSum is an objectChecksum on disk.
type objectSum struct{ Algorithm, Value, Kind string }

// finishedParts is the object that an upload has become.
type finishedParts struct {
	tag      string
	checksum objectChecksum
	stored   storedObject
}

// uploadedPart is a part of an upload.
type uploadedPart struct {
	Number  int
	Size    int64
	MD5     []byte
	CRC     uint32 // CRC-32C, by which damage of the disk is found
	Sum     objectSum
	Written time.Time
	File    string // name of the content's file
}

// openPartStore opens the folder of unfinished uploads. It drops uploads that it cannot read.
func openPartStore(dir string, space *spill.Space) (*partStore, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("folder of uploads: %w", err)
	}
	s := &partStore{dir: dir, space: space, uploads: map[string]*partUpload{}}
	folders, err := os.ReadDir(dir)
	if err != nil {
		return nil, fmt.Errorf("folder of uploads: %w", err)
	}
	for _, f := range folders {
		u, err := s.readUpload(f.Name())
		if err != nil {
			if err := os.RemoveAll(filepath.Join(dir, f.Name())); err != nil {
				return nil, err
			}
			continue
		}
		s.uploads[u.ID] = u
	}
	return s, nil
}

// readUpload reads an upload and its parts from the disk, and takes room for them.
func (s *partStore) readUpload(id string) (*partUpload, error) {
	u := &partUpload{parts: map[int]*uploadedPart{}}
	if err := readJSON(filepath.Join(s.dir, id, aboutFile), u); err != nil {
		return nil, err
	}
	if u.ID != id {
		return nil, errors.New("s3: the folder belongs to another upload")
	}
	u.latest = u.Started
	names, err := filepath.Glob(filepath.Join(s.dir, id, "part-*"+partSuffix))
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		p := &uploadedPart{}
		if readJSON(name, p) != nil || p.Number < 1 || p.Number > maxParts || filepath.Base(p.File) != p.File {
			continue
		}
		if info, err := os.Stat(filepath.Join(s.dir, id, p.File)); err != nil || info.Size() != p.Size || s.space.Reserve(p.Size) != nil {
			continue // the client sends it again
		}
		u.parts[p.Number] = p
		if p.Written.After(u.latest) {
			u.latest = p.Written
		}
	}
	return u, nil
}

func readJSON(path string, into any) error {
	b, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	return json.Unmarshal(b, into)
}

// writeJSON replaces a file as a whole.
func writeJSON(path string, from any) error {
	b, err := json.Marshal(from)
	if err != nil {
		return err
	}
	if err := os.WriteFile(path+".new", b, 0o600); err != nil {
		return spill.OrFull(err)
	}
	return os.Rename(path+".new", path)
}

// create begins an upload.
func (s *partStore) create(u *partUpload) error {
	u.ID, u.Started, u.latest, u.parts = rand.Text(), time.Now(), time.Now(), map[int]*uploadedPart{}
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.uploads) >= maxUploads {
		return s3error.ErrSlowDown
	}
	if err := os.Mkdir(filepath.Join(s.dir, u.ID), 0o700); err != nil {
		return spill.OrFull(err)
	}
	if err := writeJSON(filepath.Join(s.dir, u.ID, aboutFile), u); err != nil {
		return err
	}
	s.uploads[u.ID] = u
	return nil
}

// find returns an upload of an object. A finished one is also found.
func (s *partStore) find(name, key, id string) (*partUpload, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	u := s.uploads[id]
	if u == nil || u.Bucket != name || u.Key != key {
		return nil, s3error.ErrNoSuchUpload.With("UploadId", id)
	}
	return u, nil
}

// findOpen returns an upload that is not finished.
func (s *partStore) findOpen(name, key, id string) (*partUpload, error) {
	u, err := s.find(name, key, id)
	if err == nil && s.resultOf(u) != nil {
		err = s3error.ErrNoSuchUpload.With("UploadId", id)
	}
	return u, err
}

func (s *partStore) resultOf(u *partUpload) *finishedParts {
	s.mu.Lock()
	defer s.mu.Unlock()
	return u.result
}

// writePart writes a part. receive writes its content and returns what it learned of it.
func (s *partStore) writePart(u *partUpload, number int, size int64, receive func(io.Writer) (*uploadedPart, error)) (_ *uploadedPart, err error) {
	if err := s.space.Reserve(size); err != nil {
		return nil, err
	}
	name := fmt.Sprintf("part-%05d-%s", number, rand.Text()[:8])
	path := filepath.Join(s.dir, u.ID, name)
	defer func() {
		if err != nil {
			s.space.Release(size)
			err = errors.Join(err, removeFile(path))
		}
	}()
	f, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if errors.Is(err, fs.ErrNotExist) { // the upload was ended meanwhile
		return nil, s3error.ErrNoSuchUpload.With("UploadId", u.ID)
	}
	if err != nil {
		return nil, spill.OrFull(err)
	}
	p, err := receive(f)
	if err = errors.Join(err, f.Close()); err != nil {
		return nil, spill.OrFull(err)
	}
	p.Number, p.Size, p.Written, p.File = number, size, time.Now(), name
	return p, s.recordPart(u, p)
}

// recordPart adds a part to its upload and removes an earlier part with the same number.
func (s *partStore) recordPart(u *partUpload, p *uploadedPart) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if u.result != nil || s.uploads[u.ID] != u {
		return s3error.ErrNoSuchUpload.With("UploadId", u.ID)
	}
	if err := writeJSON(filepath.Join(s.dir, u.ID, fmt.Sprintf("part-%05d%s", p.Number, partSuffix)), p); err != nil {
		return err
	}
	old := u.parts[p.Number]
	u.parts[p.Number], u.latest = p, p.Written
	if old == nil {
		return nil
	}
	s.space.Release(old.Size)
	return removeFile(filepath.Join(s.dir, u.ID, old.File)) // those who read it can go on
}

func removeFile(path string) error {
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// listParts returns the parts of an upload, ordered by their numbers.
func (s *partStore) listParts(u *partUpload) []uploadedPart {
	s.mu.Lock()
	defer s.mu.Unlock()
	out := make([]uploadedPart, 0, len(u.parts))
	for _, p := range u.parts {
		out = append(out, *p)
	}
	slices.SortFunc(out, func(a, b uploadedPart) int { return a.Number - b.Number })
	return out
}

// listUploads returns the unfinished uploads of a bucket, ordered by key and then by their age.
func (s *partStore) listUploads(name string) []*partUpload {
	s.mu.Lock()
	defer s.mu.Unlock()
	var out []*partUpload
	for _, u := range s.uploads {
		if u.Bucket == name && u.result == nil {
			out = append(out, u)
		}
	}
	slices.SortFunc(out, func(a, b *partUpload) int {
		if c := strings.Compare(a.Key, b.Key); c != 0 {
			return c
		}
		return a.Started.Compare(b.Started)
	})
	return out
}

// finish removes the parts of an upload. It remembers the result, because clients that miss the answer ask again.
func (s *partStore) finish(u *partUpload, result *finishedParts) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	u.result = result
	s.finished = append(s.finished, u.ID)
	if len(s.finished) > maxFinished {
		delete(s.uploads, s.finished[0])
		s.finished = s.finished[1:]
	}
	return s.removeLocked(u)
}

// removeLocked removes the parts of an upload from the disk.
func (s *partStore) removeLocked(u *partUpload) error {
	for _, p := range u.parts {
		s.space.Release(p.Size)
	}
	u.parts = nil
	return os.RemoveAll(filepath.Join(s.dir, u.ID))
}

// abort ends an upload and removes its parts.
func (s *partStore) abort(u *partUpload) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.uploads[u.ID] != u || u.result != nil {
		return nil
	}
	delete(s.uploads, u.ID)
	return s.removeLocked(u)
}

// removeOld ends uploads whose last part came before a time.
func (s *partStore) removeOld(before time.Time) {
	s.removeAll(func(u *partUpload) bool { return u.latest.Before(before) })
}

// removeBucket ends all uploads of a bucket.
func (s *partStore) removeBucket(name string) {
	s.removeAll(func(u *partUpload) bool { return u.Bucket == name })
}

// removeAll ends the uploads for which a function returns true. Files that cannot be removed stay until the next
// start.
func (s *partStore) removeAll(isUnwanted func(*partUpload) bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for id, u := range s.uploads {
		if u.result == nil && isUnwanted(u) && u.finishing.TryLock() {
			delete(s.uploads, id)
			_ = s.removeLocked(u) // see above
			u.finishing.Unlock()
		}
	}
}
