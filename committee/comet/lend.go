package comet

import (
	"context"
	"encoding/binary"
	"io"
	"sync"
	"time"

	"github.com/floe-storage/floe/p2p"
)

// snapshotProtocol is the name of the protocol for snapshots.
const snapshotProtocol = "snapshot/1"

// What a peer may ask for, one question for each stream.
const (
	askSnapshots  = 0 // the list: count u8, and for each snapshot height u64le ‖ SHA-256 of its manifest
	askManifest   = 1 // of a height
	askChunk      = 2 // by height and index
	askLightBlock = 3 // of a height; 0: the newest
	askHeaders    = 4 // from a height downwards, at most index of them: each is length u16le ‖ protobuf
)

// snapshotStatus begins an answer.
type snapshotStatus byte

const (
	lent        snapshotStatus = 0
	lentNone    snapshotStatus = 1 // there is no such thing here
	lentBusy    snapshotStatus = 2 // ask another, or later
	lentOther   snapshotStatus = 3 // we belong to another chain
	questionLen                = 32 + 1 + 8 + 4
	answerHead                 = 1 + 4
)

// Limits on what peers may take from us.
const (
	maxBorrowers  = 256              // peers that we remember
	peerQuestions = 8                // of one peer at once
	allQuestions  = 64               // of all peers at once
	peerRate      = 32 << 20         // bytes a second, in the long run
	peerBurst     = 256 << 20        // and at once
	questionCost  = 4 << 10          // bytes that each question counts for in any case
	lendTimeout   = 30 * time.Second // for one question and its answer
)

// snapshotQuestion is what a peer asks for.
type snapshotQuestion struct {
	chain  [32]byte // Config.chainHash
	what   byte
	height uint64
	index  uint32
}

func (q snapshotQuestion) append(b []byte) []byte {
	b = append(append(b, q.chain[:]...), q.what)
	b = binary.LittleEndian.AppendUint64(b, q.height)
	return binary.LittleEndian.AppendUint32(b, q.index)
}

func readQuestion(r io.Reader) (q snapshotQuestion, err error) {
	var b [questionLen]byte
	if _, err := io.ReadFull(r, b[:]); err != nil {
		return q, err
	}
	copy(q.chain[:], b[:])
	q.what = b[32]
	q.height = binary.LittleEndian.Uint64(b[33:])
	q.index = binary.LittleEndian.Uint32(b[41:])
	return q, nil
}

// snapshotServer lends snapshots, and the light blocks that prove them, to peers.
type snapshotServer struct {
	n          *Node
	chain      [32]byte
	useCounter // counts running answers

	mu        sync.Mutex // mu guards the fields below.
	borrowers map[p2p.PeerID]*peerQuota
	questions int
	exact     map[uint64][]byte // light blocks next to our snapshots, by height
}

// peerQuota is what a peer may still take.
type peerQuota struct {
	questions int
	credit    int64 // bytes
	at        time.Time
}

func newSnapshotServer(n *Node) *snapshotServer {
	return &snapshotServer{n: n, chain: n.cfg.chainHash(), borrowers: map[p2p.PeerID]*peerQuota{}, exact: map[uint64][]byte{}}
}

// serve starts to answer peers. All answers end with ctx.
func (l *snapshotServer) serve(ctx context.Context) {
	l.n.cfg.Host.Handle(snapshotProtocol, func(_ context.Context, from p2p.PeerID, st *p2p.Stream) {
		if !l.enter() {
			return
		}
		defer l.leave()
		stop := context.AfterFunc(ctx, st.Reset)
		defer stop()
		if err := st.SetDeadline(time.Now().Add(lendTimeout)); err != nil {
			return
		}
		q, err := readQuestion(st)
		if err != nil {
			st.Reset()
			return
		}
		status, body := l.answerQuestion(ctx, from, q)
		head := binary.LittleEndian.AppendUint32([]byte{byte(status)}, uint32(len(body)))
		if _, err := st.Write(append(head, body...)); err == nil {
			_ = st.CloseWrite() // the peer notices if it does not arrive
		}
	})
}

// close stops answering and waits for running answers. The context of serve must have ended.
func (l *snapshotServer) close() {
	l.n.cfg.Host.Unhandle(snapshotProtocol)
	idle, _ := l.shut()
	<-idle
}

func (l *snapshotServer) answerQuestion(ctx context.Context, from p2p.PeerID, q snapshotQuestion) (snapshotStatus, []byte) {
	if q.chain != l.chain {
		return lentOther, nil
	}
	if !l.admitQuestion(from) {
		return lentBusy, nil
	}
	body := l.findAnswer(ctx, q)
	l.chargePeer(from, len(body))
	if body == nil {
		return lentNone, nil
	}
	return lent, body
}

// findAnswer returns what q asks for, or nil if we do not have it.
func (l *snapshotServer) findAnswer(ctx context.Context, q snapshotQuestion) []byte {
	switch q.what {
	case askSnapshots:
		return l.listSnapshots()
	case askLightBlock:
		return l.lightBlock(ctx, q.height)
	case askHeaders:
		return l.headersDownFrom(ctx, q.height, q.index)
	}
	for _, m := range l.n.shelf.list() {
		switch {
		case m.height != q.height:
		case q.what == askManifest:
			return m.append(nil)
		case q.what == askChunk && int(q.index) < len(m.chunks):
			if b, err := l.n.shelf.readChunk(q.height, q.index); err == nil { // else it was just removed
				return b
			}
		}
	}
	return nil
}

// listSnapshots lists only the snapshots that a peer can join by: that takes the validators of the two heights after
// them.
func (l *snapshotServer) listSnapshots() []byte {
	out := []byte{0}
	for _, m := range l.n.shelf.list() {
		if m.height+2 > l.n.Height() {
			continue
		}
		id := m.id()
		out[0]++
		out = append(binary.LittleEndian.AppendUint64(out, m.height), id[:]...)
	}
	return out
}

// lightBlock is Node.LightBlock, except that next to a snapshot it includes the exact proposer priorities. A node
// that joins goes on from these. They take long to compute, so lightBlock keeps them.
func (l *snapshotServer) lightBlock(ctx context.Context, height uint64) []byte {
	near := height > 0 && (l.n.shelf.has(height-1) || height > 1 && l.n.shelf.has(height-2))
	if !near {
		b, err := l.n.LightBlock(ctx, height)
		if err != nil {
			return nil
		}
		return b
	}
	l.mu.Lock()
	b := l.exact[height]
	l.mu.Unlock()
	if b != nil {
		return b
	}
	c, err := l.n.enterChain(ctx)
	if err != nil {
		return nil
	}
	defer c.leave()
	block, err := c.engine.lightBlock(height, c.engine.states.LoadValidators)
	if err != nil {
		return nil
	}
	if b, err = block.Marshal(); err != nil {
		return nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for old := range l.exact {
		if !l.n.shelf.has(old-1) && !l.n.shelf.has(old-2) {
			delete(l.exact, old)
		}
	}
	l.exact[height] = b
	return b
}

// admitQuestion admits a question, unless the peer, or all peers together, ask too much.
func (l *snapshotServer) admitQuestion(from p2p.PeerID) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := time.Now()
	p := l.borrowers[from]
	if p == nil {
		if len(l.borrowers) >= maxBorrowers {
			l.forgetLocked(now)
		}
		if len(l.borrowers) >= maxBorrowers {
			return false
		}
		p = &peerQuota{credit: peerBurst, at: now}
		l.borrowers[from] = p
	}
	p.earnCredit(now)
	if p.credit <= 0 || p.questions >= peerQuestions || l.questions >= allQuestions {
		return false
	}
	p.credit -= questionCost
	p.questions++
	l.questions++
	return true
}

func (l *snapshotServer) chargePeer(from p2p.PeerID, size int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	p := l.borrowers[from] // stays while it has a question
	p.credit -= int64(size)
	p.questions--
	l.questions--
}

// forgetLocked drops peers that ask nothing and owe nothing.
func (l *snapshotServer) forgetLocked(now time.Time) {
	for id, p := range l.borrowers {
		if p.earnCredit(now); p.questions == 0 && p.credit == peerBurst {
			delete(l.borrowers, id)
		}
	}
}

func (p *peerQuota) earnCredit(now time.Time) {
	elapsed := min(now.Sub(p.at), peerBurst/peerRate*time.Second)
	p.credit = min(p.credit+elapsed.Milliseconds()*(peerRate/1000), peerBurst)
	p.at = now
}
