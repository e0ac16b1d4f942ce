package auditor

import (
	"sync"
	"time"

	"github.com/floe-storage/floe/audit"
	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/shard"
)

// maxFindings limits the findings that are kept of each member. The counts go on.
const maxFindings = 32

// Finding is a blob for which a member does not have what it should.
type Finding struct {
	Blob   shard.BlobID `json:"blob"`
	Shard  shard.Index  `json:"shard"`
	Axis   string       `json:"axis"`
	Reason string       `json:"reason"`
	At     time.Time    `json:"at"`
}

// epochBook has what this node knows of its rounds in one epoch.
type epochBook struct {
	epoch     committee.Epoch
	committee *committee.Committee
	began     time.Time
	length    time.Duration // of the epoch, at least
	opens     time.Time     // when the first rounds may begin
	settle    time.Duration // after which a blob that was certified in this epoch counts
	former    bool          // members may speak FormerProtocol

	// mu guards the fields below.
	mu      sync.Mutex
	blobs   countedBlobs
	members map[committee.NodeID]*memberRecord
	own     []Finding // losses of this node that a round has shown
	// reported has the counts that this node reports, by member. Nil: rounds still count.
	reported []reportedCounts
	rebuilt  map[rebuiltSliver]bool
}

// rebuiltSliver is a sliver that a member has rebuilt from symbols of other nodes.
type rebuiltSliver struct {
	member committee.NodeID
	blob   shard.BlobID
	shard  shard.Index
	axis   shard.Axis
}

// maxRebuilt limits the slivers that are remembered.
const maxRebuilt = 1 << 17

func newEpochBook(e committee.Epoch) *epochBook {
	return &epochBook{epoch: e, members: map[committee.NodeID]*memberRecord{}, rebuilt: map[rebuiltSliver]bool{}}
}

// memberRecord has the rounds with one member.
type memberRecord struct {
	busy        bool                    // the member has begun a round that is not over
	commitments [audit.Rounds]*[32]byte // by which the member has begun its rounds
	begun       [audit.Rounds]int       // how often it has begun them
	asked       [audit.Rounds]uint32    // blobs of a round that the member knows of and has not answered for
	done        [audit.Rounds]*roundResult
	tries       int    // rounds that this node has begun
	fault       string // of the last one that failed
	findings    []Finding
}

// roundResult is what a round has shown.
type roundResult struct {
	record          audit.RoundRecord
	right, compared uint32 // of the other member
	ownRight        uint32 // of this node, as the other member says
	ownCompared     uint32
	fetched         bool // as audit.IsFetched says of the other member
}

// recordOf returns the record of a member. The caller holds mu.
func (b *epochBook) recordOf(id committee.NodeID) *memberRecord {
	m := b.members[id]
	if m == nil {
		m = &memberRecord{}
		b.members[id] = m
	}
	return m
}

// countedBlobs returns what was counted last.
func (b *epochBook) countedBlobs() countedBlobs {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.blobs
}

// noteBlobs records how many blobs there are.
func (b *epochBook) noteBlobs(c countedBlobs) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if c.height >= b.blobs.height {
		b.blobs = c
	}
}

// noteAsked records that a member knows for which blobs a round asks, so that it has to answer.
func (b *epochBook) noteAsked(id committee.NodeID, round uint8, blobs int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if m := b.recordOf(id); m.done[round] == nil {
		m.asked[round] = uint32(blobs)
	}
}

// noteTry records the result of an attempt to begin a round.
func (b *epochBook) noteTry(id committee.NodeID, err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	m := b.recordOf(id)
	m.tries++
	if m.fault = ""; err != nil {
		m.fault = err.Error()
	}
}

// noteResult records a round. It returns false if the round does not count, because this node has a result of it already, or
// has reported its audits.
func (b *epochBook) noteResult(id committee.NodeID, r *roundResult, findings []Finding) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	m := b.recordOf(id)
	if m.done[r.record.Number] != nil || b.reported != nil {
		return false
	}
	m.done[r.record.Number], m.asked[r.record.Number] = r, 0
	m.findings = append(m.findings, findings[:min(len(findings), maxFindings-len(m.findings))]...)
	return true
}

// noteOwnLoss records that this node lacks something.
func (b *epochBook) noteOwnLoss(f Finding) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if len(b.own) < maxFindings {
		b.own = append(b.own, f)
	}
}

// noteRebuilt records that a member has rebuilt a sliver.
func (b *epochBook) noteRebuilt(s rebuiltSliver) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if len(b.rebuilt) < maxRebuilt {
		b.rebuilt[s] = true
	}
}

// hasRebuilt reports whether a member has rebuilt a sliver in this epoch.
func (b *epochBook) hasRebuilt(s rebuiltSliver) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.rebuilt[s]
}

// isDone reports whether a round with a member is over.
func (b *epochBook) isDone(id committee.NodeID, round uint8) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.recordOf(id).done[round] != nil
}

// countRounds returns the numbers of right and of compared symbols, and of finished rounds. Nothing is right if the
// member has fetched what one of the rounds asked for; see [audit.IsFetched].
func (m *memberRecord) countRounds() (right, compared uint32, rounds int) {
	fetched := false
	for i, r := range m.done {
		compared += m.asked[i]
		if r != nil {
			right, compared = right+r.right, compared+r.compared
			fetched = fetched || r.fetched
			rounds++
		}
	}
	if fetched {
		right = 0
	}
	return right, compared, rounds
}

// makeTranscript returns what this node reports of a member. alone says that this node has reached so few members that it
// blames nobody for silence. The caller holds mu.
func (b *epochBook) makeTranscript(id committee.NodeID, alone bool) audit.Transcript {
	m := b.recordOf(id)
	right, compared, rounds := m.countRounds()
	t := audit.Transcript{Right: right, Compared: compared}
	if rounds == 0 && compared == 0 && m.tries > 0 && b.blobs.groupBlobs > 0 && !alone {
		t.Compared = 1 // it never answered
	}
	for _, r := range m.done {
		if r != nil {
			t.Rounds = append(t.Rounds, r.record)
		}
	}
	return t
}

// isAlone reports whether this node has done rounds with less than half of the members that it has tried to reach. The
// caller holds mu.
func (b *epochBook) isAlone() bool {
	tried, reached := 0, 0
	for _, m := range b.members {
		_, _, rounds := m.countRounds()
		if rounds > 0 {
			reached++
		}
		if rounds > 0 || m.tries > 0 {
			tried++
		}
	}
	return 2*reached < tried
}

// makeTranscripts returns one transcript for each member, in the order of the committee.
func (b *epochBook) makeTranscripts() []audit.Transcript {
	b.mu.Lock()
	defer b.mu.Unlock()
	alone := b.isAlone()
	list := make([]audit.Transcript, len(b.committee.Members()))
	for i, m := range b.committee.Members() {
		if b.members[m.ID] != nil {
			list[i] = b.makeTranscript(m.ID, alone)
		}
		if b.reported != nil {
			list[i].Right, list[i].Compared = b.reported[i].right, b.reported[i].compared
		}
	}
	return list
}

// isReported reports whether rounds no longer count.
func (b *epochBook) isReported() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.reported != nil
}

// closeRounds fixes the counts that this node reports: later rounds do not change them. It returns them, and whether this is
// the first call in the epoch.
func (b *epochBook) closeRounds() (counts []reportedCounts, first bool) {
	list := b.makeTranscripts()
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.reported != nil {
		return b.reported, false
	}
	for i := range list {
		counts = append(counts, reportedCounts{list[i].Right, list[i].Compared})
	}
	b.reported = counts
	return counts, true
}
