package bucketsim

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"io/fs"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/node/bucket"
	"github.com/floe-storage/floe/node/bucket/tree"
	"github.com/floe-storage/floe/node/sim/virtual"
	"github.com/floe-storage/floe/shard"
	"github.com/floe-storage/floe/shard/manifest"
)

// scene is a public bucket on two machines, for histories that are too unlikely for a random run.
type scene struct {
	t                        *testing.T
	net                      *network
	writer, cleaner, auditor *machine
}

func playScene(t *testing.T, script func(*scene)) {
	t.Helper()
	virtual.Prepare()
	synctest.Test(t, func(t *testing.T) {
		s := &scene{t: t}
		var err error
		s.net, err = newNetwork(4, ledger.LatestVersion())
		s.must(err)
		s.writer, s.cleaner = s.net.addMachine("writer", ownerAccount), s.net.addMachine("cleaner", ownerAccount)
		s.auditor = s.net.addMachine("auditor", ownerAccount)
		defer func() {
			s.must(s.net.disconnect())
			time.Sleep(time.Minute) // goroutines of libraries notice the end at their next tick
		}()
		s.must(s.net.connect(t.Context()))
		s.writer.bucket, err = bucket.Create(t.Context(), s.writer.session, bucketName, bucket.CreateOptions{Public: true, Epochs: epochsSold}, bucket.Config{})
		s.must(err)
		s.cleaner.bucket, err = bucket.Open(t.Context(), s.cleaner.session, bucketName, bucket.Config{})
		s.must(err)
		script(s)
	})
}

func (s *scene) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func noise(size uint64) []byte {
	data := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{}).Read(data) // it never fails
	return data
}

func (s *scene) put(ctx context.Context, path string, data []byte) error {
	open := func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(data)), nil }
	_, err := s.writer.bucket.Put(ctx, []bucket.Upload{{Entry: tree.Entry{Path: path}, Open: open}}, nil)
	return err
}

func (s *scene) clean() error {
	_, err := s.cleaner.bucket.Clean(s.t.Context(), time.Now().Add(time.Second))
	return err
}

func (s *scene) requireFile(path string, want []byte) {
	s.t.Helper()
	b, err := bucket.Open(s.t.Context(), s.auditor.session, bucketName, bucket.Config{})
	s.must(err)
	got, err := fs.ReadFile(b, path)
	s.must(err)
	if !bytes.Equal(got, want) {
		s.t.Fatalf("%s has other bytes", path)
	}
}

// interrupt runs an operation of a machine, and another function before its nth call to the ledger. It returns false if
// the operation has fewer calls.
func (s *scene) interrupt(m *machine, n int, operation func() error, meanwhile func()) (isReached bool, err error) {
	m.line.stopAt(n, false)
	defer m.line.reset()
	done := make(chan error, 1)
	go func() { done <- operation() }()
	select {
	case err := <-done:
		return false, err
	case <-m.line.stopped:
		meanwhile()
		m.line.resume()
		return true, <-done
	}
}

// abandonUpload kills the writer when the last blob of a file is registered, and lets more than a week pass.
func (s *scene) abandonUpload(path string, data []byte, blobs int) {
	s.net.storage.refusesOrders.Store(true)
	ctx, kill := context.WithCancel(s.t.Context())
	defer kill()
	line, done := s.writer.line, make(chan error, 1)
	line.stopAt(1, true)
	go func() { done <- s.put(ctx, path, data) }()
	for s.countBlobs() < 1+blobs {
		select {
		case err := <-done:
			s.t.Fatalf("the upload has ended too early: %v", err)
		case <-line.stopped:
		}
		if s.countBlobs() < 1+blobs {
			line.stopAt(1, true)
			line.resume()
		}
	}
	kill()
	line.cut(forever, false)
	line.stopAt(0, false)
	line.resume()
	if <-done == nil {
		s.t.Fatal("the upload was not interrupted")
	}
	line.reset()
	for range 3 {
		s.must(s.net.endEpoch(s.t.Context()))
	}
}

// countBlobs counts the pool's blobs, certified or not.
func (s *scene) countBlobs() (n int) {
	state, _ := s.net.chain.head()
	s.must(ledger.AscendPool(state, s.writer.bucket.Pool().ID, shard.BlobID{}, func(shard.BlobID, committee.ObjectID) bool {
		n++
		return true
	}))
	return n
}

func TestAnUploadThatResumesWhileItsLeftoversAreCleanedIsKept(t *testing.T) {
	for _, isSplit := range []bool{false, true} {
		t.Run(fmt.Sprint("in parts ", isSplit), func(t *testing.T) {
			for call, isReached := 1, true; isReached && !t.Failed(); call++ {
				playScene(t, func(s *scene) {
					size, blobs := s.net.params.MaxBlobSize()/4, 1
					if isSplit {
						size = s.net.params.MaxBlobSize() + 1
						parts, err := manifest.Count(size, manifest.DefaultPartSize(s.net.params))
						s.must(err)
						blobs += parts
					}
					data := noise(size)
					s.abandonUpload("film", data, blobs)
					var err error
					isReached, err = s.interrupt(s.cleaner, call, s.clean, func() {
						if s.put(s.t.Context(), "film", data) != nil { // the deletion was on its way already
							s.must(s.put(s.t.Context(), "film", data))
						}
					})
					s.must(err)
					if isReached {
						s.requireFile("film", data)
					}
				})
			}
		})
	}
}

func TestCleaningKeepsARemovedFileThatIsAPartOfAnother(t *testing.T) {
	playScene(t, func(s *scene) {
		whole := noise(s.net.params.MaxBlobSize() + 1)
		s.must(s.put(s.t.Context(), "beginning", slices.Clone(whole[:manifest.DefaultPartSize(s.net.params)])))
		s.must(s.put(s.t.Context(), "whole", whole))
		_, err := s.writer.bucket.Delete(s.t.Context(), "beginning")
		s.must(err)
		s.must(s.clean())
		s.requireFile("whole", whole)
	})
}
