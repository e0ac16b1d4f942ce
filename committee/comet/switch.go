package comet

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cometbft/cometbft/libs/service"
	cmtp2p "github.com/cometbft/cometbft/p2p"
	"github.com/cometbft/cometbft/p2p/conn"
	"github.com/cosmos/gogoproto/proto"

	"github.com/floe-storage/floe/p2p"
)

// Limits of the switch.
const (
	maxGuests      = 64                     // peers outside the committee
	guestTurn      = time.Minute            // then each may stay this long before another takes its place
	maxMessageSize = maxBlockSize + 256<<10 // the largest message is a whole block
	raceWindow     = 3 * time.Second        // two streams opened within it may be a race
	stopPatience   = 5 * time.Second        // how long stop waits for readers after consensus has failed
)

// roundsName is the name of the reactor that gossips about consensus.
const roundsName = "CONSENSUS"

type namedReactor struct {
	name string
	cmtp2p.Reactor
}

// messageChannel is one of the kinds of messages that share a stream.
type messageChannel struct {
	conn.ChannelDescriptor
	reactor cmtp2p.Reactor
}

// peerSwitch carries the messages of CometBFT's reactors over the streams of one host. It implements CometBFT's
// p2p.Switcher. The methods that it needs only for that are in reactor.go.
type peerSwitch struct {
	*service.BaseService

	cfg      *Config
	log      *slog.Logger
	hello    helloMessage // ours
	reactors []namedReactor
	channels []messageChannel // the most urgent first
	news     *gossipSignal
	reached  func(p cmtp2p.Peer, height int64) // called when a peer has a new height; may be nil
	listens  func(member bool) bool            // reports whether to dial the whole committee
	waits    func() bool                       // reports whether consensus has not begun
	voter    []byte                            // our address as a validator; nil: we vote on nothing
	eager    int                               // relayAtOnce, except in tests
	lingers  atomic.Bool                       // peers will be woken soon
	patience time.Duration                     // for the exchange that opens a stream
	wake     chan struct{}
	cancel   context.CancelFunc // ends dialing and all streams
	work     sync.WaitGroup     // streams and dials; Add only under mu while running

	mu      sync.Mutex // mu guards the fields below.
	running bool
	peers   map[p2p.PeerID]*peer      // running peers, and those that have not ended yet
	lines   map[p2p.PeerID]*dialState // peers that we dial
	bans    map[p2p.PeerID]*peerBan
	wanted  map[p2p.PeerID]bool // the committee and seeds, as last asked; only setWanted writes it
	broad   bool                // the whole committee was dialed when we last looked
	roster  roundMembers
}

var _ cmtp2p.Switcher = (*peerSwitch)(nil)

func newSwitch(cfg *Config, reactors []namedReactor) *peerSwitch {
	s := &peerSwitch{
		cfg:      cfg,
		log:      cfg.Logger,
		hello:    helloMessage{session: newSession(), chainID: cfg.ChainID, genesis: cfg.chainHash()},
		reactors: reactors,
		news:     newGossipSignal(),
		listens:  func(bool) bool { return false },
		waits:    func() bool { return false },
		eager:    relayAtOnce,
		patience: cmp.Or(cfg.helloTimeout, helloTimeout),
		wake:     make(chan struct{}, 1),
		peers:    map[p2p.PeerID]*peer{},
		lines:    map[p2p.PeerID]*dialState{},
		bans:     map[p2p.PeerID]*peerBan{},
		wanted:   map[p2p.PeerID]bool{},
		roster:   roundMembers{left: map[p2p.PeerID]int64{}, at: time.Now()},
	}
	if cfg.Host != nil {
		s.roster.self = cfg.Host.ID()
	}
	s.BaseService = service.NewBaseService(logBridge{log: cfg.Logger}, "Switch", s)
	for _, r := range reactors {
		for _, d := range r.GetChannels() {
			c := messageChannel{d.FillDefaults(), r.Reactor}
			c.RecvMessageCapacity = min(c.RecvMessageCapacity, maxMessageSize)
			s.channels = append(s.channels, c)
		}
		r.SetSwitch(s)
	}
	slices.SortStableFunc(s.channels, func(a, b messageChannel) int { return b.Priority - a.Priority })
	return s
}

func newSession() uint64 {
	var b [8]byte
	_, _ = rand.Read(b[:]) // never fails
	return binary.LittleEndian.Uint64(b[:])
}

// start starts the reactors, and then accepts and dials peers until stop, or until ctx ends.
func (s *peerSwitch) start(ctx context.Context) error {
	ctx, s.cancel = context.WithCancel(ctx)
	if err := s.Start(); err != nil {
		return err
	}
	for i, r := range s.reactors {
		if err := r.Start(); err != nil {
			s.cancel()
			s.stopReactors(s.reactors[:i], false)
			return fmt.Errorf("start %s: %w", r.name, err)
		}
	}
	if s.cfg.Host == nil {
		return nil
	}
	s.setWanted(s.cfg.otherMembers(), s.cfg.otherSeeds()) // before a member can connect and be taken for a guest
	s.mu.Lock()
	s.running = true
	s.work.Go(func() { s.dialLoop(ctx) })
	s.mu.Unlock()
	s.cfg.Host.Handle(protocol, func(_ context.Context, from p2p.PeerID, st *p2p.Stream) {
		if s.beginWork() {
			defer s.work.Done()
			s.acceptStream(ctx, from, st)
		}
	})
	return nil
}

// beginWork counts a stream or a late send. It returns false once the switch is stopping.
func (s *peerSwitch) beginWork() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.running {
		s.work.Add(1)
	}
	return s.running
}

// disconnectAll drops all peers and accepts no more. It does not block.
func (s *peerSwitch) disconnectAll() {
	s.mu.Lock()
	was := s.running
	s.running = false
	peers := slices.Collect(maps.Values(s.peers))
	s.mu.Unlock()
	if was {
		s.cfg.Host.Unhandle(protocol)
	}
	s.cancel()
	for _, p := range peers {
		p.end(errLeaving)
	}
}

// stop disconnects all peers and stops the reactors. Streams end while consensus still runs, because otherwise a
// reader could wait for it for ever. If consensus has failed, readers may already wait for it, and stop leaves them
// behind after a while.
func (s *peerSwitch) stop(failed bool) {
	s.disconnectAll()
	ended := make(chan struct{})
	go func() { // ends with the last stream
		s.work.Wait()
		close(ended)
	}()
	if failed {
		select {
		case <-ended:
		case <-time.After(stopPatience):
			s.log.Warn("streams still wait for the consensus that failed")
		}
	} else {
		<-ended
	}
	s.stopReactors(s.reactors, failed)
	_ = s.Stop() // was started
}

// stopReactors stops the reactors in the order of start, because block sync waits for consensus to take its block.
// When consensus has failed, it does not take the block any more, and is stopped first.
func (s *peerSwitch) stopReactors(reactors []namedReactor, failed bool) {
	for _, r := range reactors {
		if failed && r.name == roundsName {
			_ = r.Stop() // was started
		}
	}
	for _, r := range reactors {
		if r.IsRunning() {
			_ = r.Stop() // is running
		}
	}
}

// acceptStream handles a stream that a peer opened.
func (s *peerSwitch) acceptStream(ctx context.Context, from p2p.PeerID, st *p2p.Stream) {
	stop := context.AfterFunc(ctx, st.Reset)
	defer stop()
	if st.SetDeadline(time.Now().Add(s.patience)) != nil {
		return
	}
	theirs, err := readHello(st)
	if err != nil {
		s.log.DebugContext(ctx, "consensus stream without a hello", "peer", from, "err", err)
		st.Reset()
		return
	}
	p := newPeer(s, from, st, false, theirs.session)
	var v helloVerdict
	if !s.hello.sameChain(theirs) {
		v = otherChain
		s.reportChain(from, theirs)
	} else {
		v = s.admitPeer(ctx, p)
	}
	_, err = st.Write(s.hello.append([]byte{byte(v)}))
	if v == accepted {
		s.servePeer(p, err)
		return
	}
	_ = st.CloseWrite() // the peer notices if the verdict does not arrive
}

// openStream opens a stream to a peer and serves it until it ends.
func (s *peerSwitch) openStream(ctx context.Context, id p2p.PeerID) error {
	ctx, cancel := context.WithCancel(ctx) // lasts as long as the stream; slow ends a dial that takes too long
	defer cancel()
	slow := time.AfterFunc(s.patience, cancel)
	st, err := s.cfg.Host.Open(ctx, id, protocol)
	if err != nil {
		slow.Stop()
		return err
	}
	defer st.Reset()
	theirs, err := s.exchangeHello(st)
	if err != nil || !slow.Stop() {
		return errors.Join(err, ctx.Err())
	}
	p := newPeer(s, id, st, true, theirs.session)
	if v := s.admitPeer(ctx, p); v != accepted {
		return &refusedError{v}
	}
	s.wakeDialer() // another may be dialed
	s.servePeer(p, nil)
	return nil
}

func (s *peerSwitch) exchangeHello(st *p2p.Stream) (theirs helloMessage, err error) {
	if err := st.SetDeadline(time.Now().Add(s.patience)); err != nil {
		return theirs, err
	}
	if _, err := st.Write(s.hello.append(nil)); err != nil {
		return theirs, err
	}
	var v [1]byte
	if _, err := st.Read(v[:]); err != nil {
		return theirs, err
	}
	if theirs, err = readHello(st); err != nil {
		return theirs, err
	}
	if !s.hello.sameChain(theirs) {
		s.reportChain(st.Peer(), theirs)
		return theirs, &refusedError{otherChain}
	}
	if helloVerdict(v[0]) != accepted {
		return theirs, &refusedError{helloVerdict(v[0])}
	}
	return theirs, nil
}

// reportChain logs that a peer is on another chain, once in a while for each peer.
func (s *peerSwitch) reportChain(id p2p.PeerID, theirs helloMessage) {
	if s.banPeer(id) {
		s.log.Warn("peer of another chain refused", "peer", id, "chain", theirs.chainID, "genesis", fmt.Sprintf("%x", theirs.genesis[:8]),
			"want_chain", s.hello.chainID, "want_genesis", fmt.Sprintf("%x", s.hello.genesis[:8]))
	}
}

// admitPeer makes p the peer of its ID. If p takes the place of an older stream or of a guest, admitPeer waits until
// the reactors have released that one.
func (s *peerSwitch) admitPeer(ctx context.Context, p *peer) helloVerdict {
	for {
		s.mu.Lock()
		old, v := s.admitLocked(p)
		s.mu.Unlock()
		if old == nil {
			return v
		}
		if old.id == p.id {
			old.end(errReplaced)
		} else {
			old.end(errTurn)
		}
		select {
		case <-old.done:
		case <-ctx.Done():
			return leaving
		}
	}
}

// admitLocked returns the peer that has to end first, or the verdict.
func (s *peerSwitch) admitLocked(p *peer) (*peer, helloVerdict) {
	switch old := s.peers[p.id]; {
	case !s.running:
		return nil, leaving
	case s.bannedLocked(p.id):
		return nil, banned
	case old != nil && !s.replacesStream(p, old):
		return nil, duplicate
	case old != nil:
		return old, 0
	case !s.wanted[p.id]:
		if guests, oldest := s.guestsLocked(); guests >= maxGuests {
			if time.Since(oldest.since) < guestTurn {
				return nil, full
			}
			return oldest, 0
		}
	}
	p.wanted.Store(s.wanted[p.id])
	s.peers[p.id] = p
	return nil, accepted
}

// replacesStream decides between two streams of the same two nodes. A later one means that the peer has lost the
// older, or has restarted. Only two streams that were opened from both ends at about the same time are a race. Both
// ends must then keep the same one: the stream opened by the smaller peer ID.
func (s *peerSwitch) replacesStream(p, old *peer) bool {
	if p.session != old.session || p.outbound == old.outbound || p.since.Sub(old.since) > raceWindow {
		return true
	}
	self := s.cfg.Host.ID()
	return p.outbound == (slices.Compare(self[:], p.id[:]) < 0)
}

// guestsLocked returns how many peers are not in the committee, and the one among them that has been here the
// longest.
func (s *peerSwitch) guestsLocked() (n int, oldest *peer) {
	for id, p := range s.peers {
		if s.wanted[id] {
			continue
		}
		if n++; oldest == nil || p.since.Before(oldest.since) {
			oldest = p
		}
	}
	return n, oldest
}

// servePeer runs an admitted peer. It returns when the stream has ended and the reactors have released the peer. A
// fault that happened before ends the peer at once.
func (s *peerSwitch) servePeer(p *peer, fault error) {
	for _, r := range s.reactors {
		r.InitPeer(p)
	}
	// No reactor must find the peer before it is ready: they panic over a peer that they have not prepared.
	p.ready.Store(true)
	for _, r := range s.reactors {
		if r.name != roundsName {
			r.AddPeer(p)
		}
	}
	s.updateRounds(p)
	s.log.Debug("peer joined", "peer", p.id, "outbound", p.outbound)
	_ = p.stream.SetDeadline(time.Time{}) // if the stream is gone, readLoop fails
	var writer sync.WaitGroup
	writer.Go(func() {
		if err := p.writeLoop(); err != nil {
			p.end(err)
		}
	})
	if fault == nil {
		fault = p.readLoop()
	}
	if errors.Is(fault, errFrame) && s.banPeer(p.id) {
		s.log.Warn("peer misbehaved", "peer", p.id, "err", fault)
	}
	p.end(fault)
	writer.Wait()
	for _, r := range s.reactors {
		r.RemovePeer(p, p.reason)
	}
	s.log.Debug("peer left", "peer", p.id, "reason", p.reason)
	s.mu.Lock()
	delete(s.peers, p.id)
	s.mu.Unlock()
	close(p.done)
	s.wakeDialer()
}

// encodeFrame encodes a message as a frame, and returns the index of its channel.
func (s *peerSwitch) encodeFrame(e cmtp2p.Envelope) (int, []byte, error) {
	i := slices.IndexFunc(s.channels, func(c messageChannel) bool { return c.ID == e.ChannelID })
	if i < 0 {
		return 0, nil, fmt.Errorf("%w: no channel %#x", errFrame, e.ChannelID)
	}
	msg := fixFirstStep(e.Message)
	s.news.note(msg)
	if w, ok := msg.(cmtp2p.Wrapper); ok {
		msg = w.Wrap()
	}
	body, err := proto.Marshal(msg)
	if err != nil {
		return 0, nil, fmt.Errorf("encode message: %w", err)
	}
	frame := make([]byte, 0, 1+binary.MaxVarintLen32+len(body))
	frame = binary.AppendUvarint(append(frame, e.ChannelID), uint64(len(body)))
	return i, append(frame, body...), nil
}

// activePeers returns the peers that are ready and running.
func (s *peerSwitch) activePeers() []*peer {
	s.mu.Lock()
	defer s.mu.Unlock()
	out := make([]*peer, 0, len(s.peers))
	for _, p := range s.peers {
		if p.isActive() {
			out = append(out, p)
		}
	}
	return out
}
