package ledger

import (
	"crypto/sha256"
	"encoding/binary"
	"math"
	"slices"

	"github.com/floe-storage/floe/audit"
	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/shard"
)

const (
	drawTag = "floe/audit/1 draw"
	// drawAfter is how many blocks after a report it is decided whether its reporter has to show a transcript.
	drawAfter = 10
	// drawnPart is how many reports there are for each drawn one, whose reporter has to show a transcript.
	drawnPart = 20
	// showBlocks is how many blocks a reporter has to show it.
	showBlocks = 100
	// unshownPenalty is what a reporter pays that does not, in basis points of its stake.
	unshownPenalty = 1
)

// The stages of a report.
const (
	reportMade      uint8 = iota
	reportDrawn           // its reporter has to show a transcript
	reportShown           // and has done so
	reportDismissed       // and has not done so in time
)

// Drawn is the transcript that a reporter has to show.
type Drawn struct {
	Member   committee.NodeID // with which the reporter did the audit
	Draw     [32]byte         // chooses the symbol; see audit.Transcript.Draw
	Deadline uint64           // it can be shown up to this height, and since version 8 for as long as that takes on an idle chain
}

func (d *Drawn) listFields(c *codec) {
	c.nodeID(&d.Member)
	c.fixed(d.Draw[:])
	c.u64(&d.Deadline)
}

// ReadDrawn returns the transcript that a node has to show. It returns false if there is none.
func ReadDrawn(r Reader, id committee.NodeID) (Drawn, bool, error) {
	if r.Get(auditReportKey(id)) == nil {
		return Drawn{}, false, nil
	}
	v, err := readRecord[auditReport](r, auditReportKey(id), "report of audits")
	return v.Drawn, v.Stage == reportDrawn, err
}

// dueKey returns the key that says to look at a report at a height.
func dueKey(height uint64, id committee.NodeID) []byte {
	return append(binary.BigEndian.AppendUint64([]byte{keyAudit, auditDue}, height), id[:]...)
}

// examineReports draws reports whose reporters have to show a transcript, and dismisses those that were not shown in time. Without
// this, members could report that all is well and never audit anybody. The hash of a later block decides, so nobody knows
// beforehand which report it will be.
func (x *execution) examineReports() {
	if x.version < auditVersion {
		return
	}
	for _, key := range x.auditsDue(x.height) {
		id := committee.NodeID(key[10:])
		v, err := readRecord[auditReport](x.state, auditReportKey(id), "report of audits")
		panicIfDamaged(err)
		if v.Stage == reportDrawn && !x.hasPassed(readNote(x.state, noteDrawn, id), x.params.idleTime(showBlocks)) {
			continue
		}
		x.state.Delete(key)
		if v.Stage == reportMade {
			x.drawReport(id, v)
			continue
		}
		v.Stage = reportDismissed
		x.state.Set(auditReportKey(id), encode(v))
		x.emit(AuditsDismissed{Epoch: x.system.Epoch, Node: id})
		x.penalize(id, FaultReport, unshownPenalty)
	}
}

// auditsDue returns the keys that say to look at a report at a height or earlier.
func (x *execution) auditsDue(height uint64) [][]byte {
	var due [][]byte
	panicIfDamaged(ascendPrefix(x.state, []byte{keyAudit, auditDue}, func(key, _ []byte) error {
		if binary.BigEndian.Uint64(key[2:]) <= height {
			due = append(due, slices.Clone(key))
		}
		return nil
	}))
	return due
}

// drawReport decides by the block's hash whether a reporter has to show a transcript, and which one.
func (x *execution) drawReport(id committee.NodeID, v auditReport) {
	seed := sha256.Sum256(slices.Concat([]byte(drawTag), x.lot[:], id[:]))
	members := slices.DeleteFunc(slices.Clone(x.assignmentOf(x.system.Epoch).Members), func(m assignedMember) bool { return m.ID == id })
	if binary.BigEndian.Uint64(seed[:])%drawnPart != 0 || len(members) == 0 {
		return
	}
	member := members[binary.BigEndian.Uint64(seed[8:])%uint64(len(members))].ID
	v.Stage, v.Drawn = reportDrawn, Drawn{Member: member, Draw: sha256.Sum256(seed[:]), Deadline: x.height + showBlocks}
	x.state.Set(auditReportKey(id), encode(v))
	x.state.Set(dueKey(v.Deadline+1, id), nil)
	if x.version >= timedVersion {
		writeNote(x.state, noteDrawn, id, x.time)
	}
	x.emit(AuditDrawn{Epoch: x.system.Epoch, Node: id, Drawn: v.Drawn})
}

// dismissLateReports makes the reports not count that are drawn and not shown when the epoch ends. Reports that are too young to have
// been drawn are drawn now. So nobody can avoid to be drawn by being late. Nobody pays for that either, because the time was too short.
func (x *execution) dismissLateReports() {
	if x.version < shownVersion {
		return
	}
	for _, key := range x.auditsDue(math.MaxUint64) {
		id := committee.NodeID(key[10:])
		v, err := readRecord[auditReport](x.state, auditReportKey(id), "report of audits")
		panicIfDamaged(err)
		if v.Stage == reportMade {
			x.drawReport(id, v)
			v, err = readRecord[auditReport](x.state, auditReportKey(id), "report of audits")
			panicIfDamaged(err)
		}
		if v.Stage == reportDrawn {
			v.Stage = reportDismissed
			x.state.Set(auditReportKey(id), encode(v))
			x.emit(AuditsDismissed{Epoch: x.system.Epoch, Node: id})
		}
	}
}

// DeletedKey returns the key that says that a certified blob was deleted in an epoch.
func DeletedKey(e committee.Epoch, id shard.BlobID) []byte {
	return append(binary.BigEndian.AppendUint32([]byte{keyDeleted}, uint32(e)), id[:]...)
}

// noteDeleted records that a certified blob is deleted. A reporter need not show a symbol of it any more.
func (x *execution) noteDeleted(id shard.BlobID) {
	if x.version >= shownVersion {
		x.state.Set(DeletedKey(x.system.Epoch, id), []byte{1})
	}
}

// forgetDeleted removes such records of past epochs, at most maxExpired in a block.
func (x *execution) forgetDeleted() {
	if x.version < shownVersion {
		return
	}
	var old [][]byte
	x.state.Ascend([]byte{keyDeleted}, DeletedKey(x.system.Epoch, shard.BlobID{}), func(key, _ []byte) bool {
		old = append(old, slices.Clone(key))
		return len(old) < maxExpired
	})
	for _, key := range old {
		x.state.Delete(key)
	}
}

// hasEnded reports whether a blob that was certified when the epoch began has ended since.
func (x *execution) hasEnded(id shard.BlobID) bool {
	s, err := ReadStatus(x.state, id)
	if err != nil || !s.Gone() {
		return false
	}
	return x.version < shownVersion || s.Kind != StatusNone || x.state.Get(DeletedKey(x.system.Epoch, id)) != nil
}

// ShowAudit shows the transcript that was drawn from a member's report of audits: that it is in the report and gives the reported
// score, that the other member has signed it, and that the reporter had a symbol that was drawn, too. If a member does not show
// it within 100 blocks, its report does not count, and it pays a small part of its stake. Since version 8 of the rules it has at
// least the time that these blocks take on an idle chain. Only the node's account may send it.
type ShowAudit struct {
	Node  committee.NodeID
	Epoch committee.Epoch // the running one
	Shown audit.Shown
}

func (ShowAudit) kind() byte { return kindShowAudit }

func (ShowAudit) sinceVersion() uint64 { return auditVersion }

func (ShowAudit) work() uint64 { return workShown }

func (m *ShowAudit) listFields(c *codec) {
	c.nodeID(&m.Node)
	c.epoch(&m.Epoch)
	if c.out != nil {
		m.Shown.EncodeTo(c.out)
	} else {
		m.Shown.DecodeFrom(c.in)
	}
}

func (m ShowAudit) apply(x *execution) *Error {
	if _, err := x.controlledMember(m.Node); err != nil {
		return err
	}
	if err := x.ofThisEpoch(m.Epoch); err != nil {
		return err
	}
	d, drawn, err := ReadDrawn(x.state, m.Node)
	switch {
	case err != nil:
		return refuseDamaged(err)
	case !drawn:
		return refuse(CodeReported, "node %v has no transcript to show", m.Node)
	}
	v, err := readRecord[auditReport](x.state, auditReportKey(m.Node), "report of audits")
	if err != nil {
		return refuseDamaged(err)
	}
	about := audit.Report{
		Committee: x.committee, Reporter: m.Node, Member: d.Member, Score: audit.Score(v.Scores[x.committee.IndexOf(d.Member)]), Root: v.Root,
		Packed: x.version >= packedVersion, Ended: x.hasEnded,
	}
	if err := m.Shown.Verify(about, d.Draw); err != nil {
		return refuse(CodeBadTranscript, "%v", err)
	}
	v.Stage = reportShown
	x.state.Set(auditReportKey(m.Node), encode(v))
	x.state.Delete(dueKey(d.Deadline+1, m.Node))
	x.emit(AuditShown{Epoch: m.Epoch, Node: m.Node, Member: d.Member})
	return nil
}
