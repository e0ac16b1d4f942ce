package ledger

import "github.com/floe-storage/floe/committee"

// dutyVersion is the version of the rules since which a node's duties may go without a fee.
const dutyVersion = 8

// How much a node may send without a fee in an epoch, in bytes plus units of work. A member of the last, the running or
// the next committee has room for several attempts to pass a key on. Other nodes have an eighth of that.
const (
	memberAllowance    = 8 << 20
	candidateAllowance = 1 << 20
)

// A dutyMessage is one that it takes to run a node, and that only the node's account may send. To make a message a
// duty, give it this method below.
type dutyMessage interface {
	dutyOf() committee.NodeID
}

func (m ReportSync) dutyOf() committee.NodeID        { return m.Node }
func (m AnswerComplaints) dutyOf() committee.NodeID  { return m.Node }
func (m ReportAudits) dutyOf() committee.NodeID      { return m.Node }
func (m ReportScores) dutyOf() committee.NodeID      { return m.Node }
func (m ShowAudit) dutyOf() committee.NodeID         { return m.Node }
func (m ReportReleases) dutyOf() committee.NodeID    { return m.Node }
func (m JoinCeremony) dutyOf() committee.NodeID      { return m.Node }
func (m DealShares) dutyOf() committee.NodeID        { return m.Node }
func (m CheckShares) dutyOf() committee.NodeID       { return m.Node }
func (m AccuseDealers) dutyOf() committee.NodeID     { return m.Node }
func (m ConfirmKey) dutyOf() committee.NodeID        { return m.Node }
func (m JoinResharing) dutyOf() committee.NodeID     { return m.Node }
func (m DealResharing) dutyOf() committee.NodeID     { return m.Node }
func (m CheckResharing) dutyOf() committee.NodeID    { return m.Node }
func (m ConfirmResharing) dutyOf() committee.NodeID  { return m.Node }
func (m ShowShares) dutyOf() committee.NodeID        { return m.Node }
func (m ReportLostShares) dutyOf() committee.NodeID  { return m.Node }
func (m VoteNextKey) dutyOf() committee.NodeID       { return m.Node }
func (m UpdateNode) dutyOf() committee.NodeID        { return m.Node }
func (m RotateKey) dutyOf() committee.NodeID         { return m.Node }
func (m VotePrices) dutyOf() committee.NodeID        { return m.Node }
func (m ProposeParams) dutyOf() committee.NodeID     { return m.Node }
func (m VoteUpgrade) dutyOf() committee.NodeID       { return m.Node }
func (m CollectCommission) dutyOf() committee.NodeID { return m.Node }
func (m ExitNode) dutyOf() committee.NodeID          { return m.Node }

func (m ForKey) dutyOf() committee.NodeID {
	id, _ := nodeOnDuty([]Message{m.Message})
	return id
}

// AreDuties reports whether all messages are duties of one node: its reports, its part in making and passing on keys,
// its votes, changes of its addresses and keys, collecting its commission, and leaving. Since version 8 of the rules,
// the node's account may send such a transaction with a fee of 0, up to an allowance for each epoch. So a node whose
// account is empty can still do what it would lose stake for.
func AreDuties(messages []Message) bool {
	_, ok := nodeOnDuty(messages)
	return ok
}

func nodeOnDuty(messages []Message) (id committee.NodeID, ok bool) {
	for i, m := range messages {
		duty, ok := m.(dutyMessage)
		if !ok || i > 0 && duty.dutyOf() != id {
			return id, false
		}
		id = duty.dutyOf()
	}
	return id, id != committee.NodeID{}
}

// asksForAllowance reports whether a transaction is to be paid from its node's allowance instead of by a fee.
func (u *rules) asksForAllowance(tx *Signed) bool {
	return u.version >= dutyVersion && tx.Fee == 0 && AreDuties(tx.Messages) && u.leastFee(tx) > 0
}

// chargeAllowance takes a transaction from the allowance of its node. If it refuses, state is unchanged.
func (u *rules) chargeAllowance(state Store, tx *Signed) *Error {
	id, _ := nodeOnDuty(tx.Messages)
	n, err := ReadNode(state, id)
	if err != nil || n.Account != tx.Sender() {
		return refuse(CodeFeeTooLow, "fee of 0 FROST, %d are needed: only a node's own account sends its duties without one", u.leastFee(tx))
	}
	used := readNote(state, noteAllowance, id) + uint64(len(tx.body)+len(tx.Key)+len(tx.Signature)) + workOf(tx.Messages)
	if used > u.allowanceOf(state, id) {
		return refuse(CodeFeeTooLow, "fee of 0 FROST, %d are needed: node %v has used up its allowance for epoch %d", u.leastFee(tx), id, u.system.Epoch)
	}
	writeNote(state, noteAllowance, id, used)
	return nil
}

func (u *rules) allowanceOf(r Reader, id committee.NodeID) uint64 {
	x := &execution{rules: *u, state: NewOverlay(r)}
	e := u.system.Epoch
	chosen := u.system.Phase == PhaseSelected && x.inCommittee(e+1, id)
	if chosen || x.inCommittee(e, id) || x.servedLast(id) {
		return memberAllowance
	}
	return candidateAllowance
}

// ReadAllowance returns how much a node may still send without a fee in the running epoch, in bytes plus units of work;
// see [AreDuties]. It is 0 before version 8 of the rules.
func ReadAllowance(r Reader, id committee.NodeID) (uint64, error) {
	sys, err := ReadSystem(r)
	if err != nil || sys.Version() < dutyVersion {
		return 0, err
	}
	u := rules{system: sys}
	allowance := u.allowanceOf(r, id)
	return allowance - min(allowance, readNote(r, noteAllowance, id)), nil
}
