package store

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/floe-storage/floe/buffers"
	"github.com/floe-storage/floe/durable"
)

// segmentsName is the name of the directory with the segments.
const segmentsName = "segments"

const (
	// segmentThreshold is the length from which slivers and metadata go to a
	// segment. Badger would copy them again and again during compaction.
	segmentThreshold = 1 << 10
	// segmentSize is the length after which a segment is closed. Larger segments
	// mean fewer files; smaller ones need less copying to be emptied.
	segmentSize = 64 << 20
	// laneCount is how many segments are written at the same time. A disk syncs
	// several files in little more time than one.
	laneCount = 8
)

// errAway says that a segment does not exist (any more).
var errAway = errors.New("segment is missing")

// valuePointer says where a value lies in the segments.
type valuePointer struct{ segment, offset, length uint32 }

const pointerLen = 12

func (p valuePointer) append(b []byte) []byte {
	b = binary.LittleEndian.AppendUint32(b, p.segment)
	b = binary.LittleEndian.AppendUint32(b, p.offset)
	return binary.LittleEndian.AppendUint32(b, p.length)
}

func parsePointer(b []byte) (valuePointer, bool) {
	if len(b) != pointerLen {
		return valuePointer{}, false
	}
	p := valuePointer{binary.LittleEndian.Uint32(b), binary.LittleEndian.Uint32(b[4:]), binary.LittleEndian.Uint32(b[8:])}
	return p, p.length <= maxSealedLength
}

// segment describes a segment's file.
type segment struct {
	size  int64 // of the file
	alive int64 // bytes in the file to which a row points
	pins  int   // appends to which no row points yet
	open  bool  // a segmentWriter appends to it
}

// segmentStore manages the files of large values. It only appends to files, and
// never to those from before the last Open. It removes a file as a whole when no
// row points to it.
type segmentStore struct {
	dir    string
	lanes  [laneCount]segmentWriter
	shared sharedAppends

	// mu guards the fields below. Lock a lane's mu before this one.
	mu   sync.Mutex
	all  map[uint32]*segment
	next uint32 // number of the next segment
	turn int    // lane that the next caller waits for if all are busy
}

// segmentWriter writes one segment at a time.
type segmentWriter struct {
	// mu is held during an append and its sync, and guards the fields below.
	mu     sync.Mutex
	f      *os.File // nil: no segment yet
	number uint32
	size   int64
}

// segmentEntry is a value to append: parts, sealed under key.
type segmentEntry struct {
	key      []byte
	parts    [][]byte
	uncached bool // it is not worth room in the system's cache
}

func (g *segmentStore) path(number uint32) string {
	return filepath.Join(g.dir, fmt.Sprintf("%08d.seg", number))
}

// load lists the existing segments.
func (g *segmentStore) load(dir string) error {
	g.dir, g.all, g.shared.turn = dir, map[uint32]*segment{}, make(chan struct{}, 1)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	names, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	for _, e := range names {
		var number uint32
		if _, err := fmt.Sscanf(e.Name(), "%d.seg", &number); err != nil || e.Name() != filepath.Base(g.path(number)) {
			continue
		}
		info, err := e.Info()
		if err != nil {
			return err
		}
		g.all[number] = &segment{size: info.Size()}
		g.next = max(g.next, number+1)
	}
	return nil
}

// append writes values, makes them durable and returns where they are. It protects
// them from collection until the caller calls release. The caller does so when rows
// point to the values, or when it is clear that none ever will.
func (g *segmentStore) append(entries []segmentEntry) (at []valuePointer, release func(), err error) {
	l := g.lockWriter()
	defer l.mu.Unlock()
	var pinned []uint32
	release = func() { g.unpin(pinned) }
	for len(entries) > 0 && err == nil {
		if l.f == nil || l.size >= segmentSize {
			if err = g.rotateSegment(l); err != nil {
				break
			}
		}
		var written []valuePointer
		written, err = l.writeSome(entries)
		for range written {
			g.pin(l.number)
			pinned = append(pinned, l.number)
		}
		at, entries = append(at, written...), entries[len(written):]
	}
	if err == nil && l.f != nil {
		err = l.f.Sync()
	}
	if err != nil {
		// The end of the segment is unknown. Append no more to it, but keep its
		// values.
		g.closeSegment(l)
		release()
		return nil, nil, err
	}
	g.updateSize(l)
	return at, release, nil
}

// writeSome writes the first entry, and as many of the next ones as fit into the segment and are cached like it.
func (l *segmentWriter) writeSome(entries []segmentEntry) ([]valuePointer, error) {
	var at []valuePointer
	var parts [][]byte
	end := l.size
	for _, e := range entries {
		if end >= segmentSize || e.uncached != entries[0].uncached {
			break
		}
		header, size := sealHeader(e.key, e.parts)
		at = append(at, valuePointer{l.number, uint32(end), uint32(size)})
		parts = append(append(parts, header), e.parts...)
		end += int64(size)
	}
	write := writeParts
	if entries[0].uncached {
		write = writePartsUncached
	}
	if err := write(l.f, l.size, parts); err != nil {
		return nil, err
	}
	l.size = end
	return at, nil
}

// lockWriter locks the first free lane, or waits for one.
func (g *segmentStore) lockWriter() *segmentWriter {
	for i := range g.lanes {
		if g.lanes[i].mu.TryLock() {
			return &g.lanes[i]
		}
	}
	g.mu.Lock()
	g.turn = (g.turn + 1) % laneCount
	l := &g.lanes[g.turn]
	g.mu.Unlock()
	l.mu.Lock()
	return l
}

// rotateSegment starts a new segment in a lane and makes the old one durable.
func (g *segmentStore) rotateSegment(l *segmentWriter) error {
	if l.f != nil {
		err := l.f.Sync()
		g.closeSegment(l)
		if err != nil {
			return err
		}
	}
	g.mu.Lock()
	number := g.next
	if number == math.MaxUint32 {
		g.mu.Unlock()
		return errors.New("no number left for a segment")
	}
	g.next++
	g.all[number] = &segment{open: true}
	g.mu.Unlock()
	f, err := os.OpenFile(g.path(number), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err == nil {
		err = durable.SyncDir(g.dir)
	}
	l.f, l.number, l.size = f, number, 0
	if err != nil {
		g.closeSegment(l)
	}
	return err
}

// closeSegment closes a lane's segment.
func (g *segmentStore) closeSegment(l *segmentWriter) {
	if l.f != nil {
		g.updateSize(l)
		_ = l.f.Close() // all values that count are synced
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if seg := g.all[l.number]; seg != nil {
		seg.open = false
	}
	l.f = nil
}

// updateSize records the length of a lane's segment.
func (g *segmentStore) updateSize(l *segmentWriter) {
	size := l.size
	if info, err := l.f.Stat(); err == nil {
		size = info.Size() // includes what a failed append has left
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.all[l.number].size = size
}

func (g *segmentStore) pin(number uint32) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.all[number].pins++
}

func (g *segmentStore) unpin(numbers []uint32) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, n := range numbers {
		g.all[n].pins--
	}
}

// addAliveBytes adds to the number of bytes to which rows point. If rows name a
// missing segment, it remembers the number, so that no new segment gets it.
func (g *segmentStore) addAliveBytes(number uint32, bytes int64) {
	g.mu.Lock()
	defer g.mu.Unlock()
	seg := g.all[number]
	if seg == nil {
		seg = &segment{}
		g.all[number] = seg
		g.next = max(g.next, number+1)
	}
	seg.alive += bytes
}

// holdsPointer reports whether a segment is long enough for a pointer.
func (g *segmentStore) holdsPointer(p valuePointer) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	seg := g.all[p.segment]
	return seg != nil && int64(p.offset)+int64(p.length) <= seg.size
}

// readMode says how to read a value, and how it was read.
type readMode struct {
	fresh bool // return what is on the disk now, not what the system has cached
	lend  bool // use memory that the caller recycles

	disk bool   // a fresh read has really read the disk
	lent []byte // the memory to recycle
}

// read returns the bytes at p. It returns errAway if there is no such segment,
// [ErrCorrupt] if the disk does not have the bytes, and another error if the
// process could not read.
func (g *segmentStore) read(p valuePointer, mode *readMode) ([]byte, error) {
	f, err := os.Open(g.path(p.segment))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, errAway
	}
	if err != nil {
		return nil, err
	}
	defer f.Close() //nolint:errcheck // read only
	// The pointer has a checksum, but the file may have been cut.
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	if int64(p.offset)+int64(p.length) > info.Size() {
		return nil, fmt.Errorf("%w: segment %d has %d bytes, value ends at %d", ErrCorrupt, p.segment, info.Size(), int64(p.offset)+int64(p.length))
	}
	var b []byte
	if mode.lend {
		b = buffers.Take(int(p.length))
		mode.lent = b
	} else {
		b = make([]byte, p.length)
	}
	if mode.fresh {
		mode.disk, err = readFresh(f, b, int64(p.offset))
	} else {
		_, err = f.ReadAt(b, int64(p.offset))
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrCorrupt, err)
	}
	return b, nil
}

// mostlyDead returns the numbers of closed segments whose dead part is at least
// ratio: at most limit of them, those with the smallest live part first.
func (g *segmentStore) mostlyDead(ratio float64, limit int) []uint32 {
	g.mu.Lock()
	defer g.mu.Unlock()
	var list []uint32
	for n, seg := range g.all {
		if !seg.open && seg.pins == 0 && seg.size > 0 && float64(seg.size-seg.alive) >= ratio*float64(seg.size) {
			list = append(list, n)
		}
	}
	part := func(n uint32) float64 { return float64(g.all[n].alive) / float64(g.all[n].size) }
	slices.SortFunc(list, func(a, b uint32) int {
		if part(a) < part(b) {
			return -1
		}
		return 1
	})
	return list[:min(limit, len(list))]
}

// withoutRows returns the numbers of closed segments to which no row points.
func (g *segmentStore) withoutRows() []uint32 {
	g.mu.Lock()
	defer g.mu.Unlock()
	var list []uint32
	for n, seg := range g.all {
		if !seg.open && seg.pins == 0 && seg.alive <= 0 {
			list = append(list, n)
		}
	}
	return list
}

// remove removes segments to which no row points. The caller makes sure that the
// deletion of the rows is durable, so that no row comes back.
func (g *segmentStore) remove(numbers []uint32) (removed int, err error) {
	for _, n := range numbers {
		if err := os.Remove(g.path(n)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return removed, err
		}
		g.mu.Lock()
		delete(g.all, n)
		g.mu.Unlock()
		removed++
	}
	return removed, nil
}

// retireDead closes open segments whose dead part is at least ratio, so that they
// can be collected. It skips segments that are being written.
func (g *segmentStore) retireDead(ratio float64) {
	for i := range g.lanes {
		l := &g.lanes[i]
		if !l.mu.TryLock() {
			continue
		}
		if l.f != nil {
			g.mu.Lock()
			seg := g.all[l.number]
			dead := seg.pins == 0 && float64(seg.size-seg.alive) >= ratio*float64(seg.size)
			g.mu.Unlock()
			if dead {
				g.closeSegment(l)
			}
		}
		l.mu.Unlock()
	}
}

// totals returns the size of all segments, the number of bytes to which rows point,
// and the number of files.
func (g *segmentStore) totals() (size, alive uint64, files int) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, seg := range g.all {
		size += uint64(seg.size)
		alive += uint64(max(seg.alive, 0))
	}
	return size, alive, len(g.all)
}

// close closes all lanes. Nobody may append any more.
func (g *segmentStore) close() {
	for i := range g.lanes {
		l := &g.lanes[i]
		l.mu.Lock()
		if l.f != nil {
			g.closeSegment(l)
		}
		l.mu.Unlock()
	}
}
