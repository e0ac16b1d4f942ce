package books

import (
	"math"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
)

// keyLieFine is what a node pays that has sent a wrong key to a reader, in basis points of its stake.
const keyLieFine = 500

// doNodes carries out a message about nodes. It does not check keys, names and votes.
func (x *txExecution) doNodes(m ledger.Message) ledger.Code {
	switch m := m.(type) {
	case ledger.RegisterNode:
		x.blind = true
		if c := x.chargeSender(x.params.NodeDeposit); c != ledger.CodeOK {
			return c
		}
		id := ledger.NodeIDOf(m.Candidate.BLSKey)
		x.nodes.set(id, nodeOf(m.Candidate, x.params.NodeDeposit))
		x.funds.set(id, newFund(m.Candidate.Commission))
	case ledger.UpdateNode:
		return x.checkNodeAccount(m.Node)
	case ledger.RotateKey:
		return x.checkNodeAccount(m.Node)
	case ledger.VotePrices:
		if c := x.checkNodeAccount(m.Node); c != ledger.CodeOK {
			return c
		}
		n := x.nodes.get(m.Node)
		n.storagePrice, n.writePrice = m.Votes.StoragePrice, m.Votes.WritePrice
		x.nodes.set(m.Node, n)
		x.updatePrices()
	case ledger.SetCommission:
		if c := x.checkNodeAccount(m.Node); c != ledger.CodeOK {
			return c
		}
		f := x.funds.get(m.Node).copy()
		f.rates[x.epoch+2] = m.Rate
		x.setFund(m.Node, f)
	case ledger.CollectCommission:
		if c := x.checkNodeAccount(m.Node); c != ledger.CodeOK {
			return c
		}
		f := x.funds.get(m.Node)
		x.creditAccount(x.sender, f.earned-f.held)
		f.earned = f.held
		x.setFund(m.Node, f)
	case ledger.ExitNode:
		n := x.nodes.get(m.Node)
		if c := firstRefusal(x.checkNodeAccount(m.Node), refuseUnless(!n.exiting, ledger.CodeExiting)); c != ledger.CodeOK {
			return c
		}
		n.exiting = true
		x.nodes.set(m.Node, n)
		x.releaseNode(m.Node)
	case ledger.TransferNode:
		if c := x.checkNodeAccount(m.Node); c != ledger.CodeOK {
			return c
		}
		n := x.nodes.get(m.Node)
		n.account = m.To
		x.nodes.set(m.Node, n)
	case ledger.ReportSync:
		return x.reportSync(m)
	case ledger.AnswerComplaints:
		return x.applyDenial(m)
	case ledger.ReportAudits:
		return x.noteReport(m.Node, m.Epoch, m.Scores)
	case ledger.ReportScores:
		return x.noteReport(m.Node, m.Epoch, spreadScores(m.Scores, len(x.committees[x.epoch])))
	case ledger.ShowAudit:
		return x.noteShown(m)
	case ledger.ProposeParams, ledger.VoteUpgrade, ledger.UpdateProtocol, ledger.AnnounceDenyList, ledger.UpdateDenyList, ledger.DeleteDenied:
		x.blind = true // they move no FROST, and the ledger reports what follows from them
	case ledger.JoinCeremony, ledger.DealShares, ledger.CheckShares, ledger.ConfirmKey,
		ledger.JoinResharing, ledger.DealResharing, ledger.ConfirmResharing, ledger.ReportReleases,
		ledger.ShowShares, ledger.ReportLostShares, ledger.VoteNextKey:
		x.blind = true // likewise
	case ledger.AccuseDealers, ledger.CheckResharing, ledger.ForKey:
		x.blind = true
		x.fineKeyFaults()
	case ledger.ReportKeyLie:
		x.blind = true // the books do not check the proof
		x.burnStake(m.Node, keyLieFine, math.MaxUint64, x.epoch)
	default:
		return x.doStakes(m)
	}
	return ledger.CodeOK
}

// fineKeyFaults takes the fine from the nodes that the ledger has found guilty in a dispute. The books do not judge that.
func (x *txExecution) fineKeyFaults() {
	for _, e := range x.events {
		v, _ := e.Parse()
		if p, ok := v.(ledger.NodePenalized); ok && p.Fault == ledger.FaultKeyShare {
			x.burnStake(p.Node, keyLieFine, math.MaxUint64, x.epoch)
		}
	}
	x.events = nil
}

// checkNodeAccount refuses a sender that is not the account of the node.
func (x *txExecution) checkNodeAccount(id committee.NodeID) ledger.Code {
	return firstRefusal(refuseUnless(x.nodes.has(id), ledger.CodeNotFound), refuseUnless(x.nodes.get(id).account == x.sender, ledger.CodeNotOwner))
}

// reportSync notes that a member has its shards, except for those that it reports as lost.
func (x *txExecution) reportSync(m ledger.ReportSync) ledger.Code {
	n := x.nodes.get(m.Node)
	gained := 0
	for _, member := range x.committees[x.epoch] {
		for _, s := range member.shards {
			if x.epoch > 1 && member.id == m.Node && x.shardHolder(x.epoch-1, s) != m.Node {
				gained++
			}
		}
	}
	c := firstRefusal(x.checkNodeAccount(m.Node), refuseUnless(m.Epoch == x.epoch, ledger.CodeWrongEpoch), refuseUnless(gained > 0 && n.reported != m.Epoch, ledger.CodeReported))
	if c != ledger.CodeOK {
		return c
	}
	n.reported = m.Epoch
	x.nodes.set(m.Node, n)
	x.chargeLostShards(m)
	for s := range x.handing.rows {
		if x.shardHolder(x.epoch, s) == m.Node {
			x.handing.drop(s)
		}
	}
	if x.deadline != 0 {
		x.synced += x.shardCountOf(x.epoch, m.Node)
		if len(x.handing.rows) == 0 {
			x.deadline = 0
			x.releaseServed()
		}
	}
	return ledger.CodeOK
}

// doStakes carries out a message about stake.
func (x *txExecution) doStakes(m ledger.Message) ledger.Code {
	switch m := m.(type) {
	case ledger.Stake:
		c := firstRefusal(x.takesStake(m.Node), refuseUnless(m.Amount >= max(x.params.MinStake, 1), ledger.CodeStakeTooSmall), x.chargeSender(m.Amount))
		if c != ledger.CodeOK {
			return c
		}
		f := x.funds.get(m.Node).copy()
		e := x.enterFund(&f, m.Amount)
		x.setFund(m.Node, f)
		x.stakes.set(x.nextObjectID(), stakeRecord{owner: x.sender, node: m.Node, principal: m.Amount, from: e})
	case ledger.RequestWithdraw:
		id := x.resolveRef(m.Stake)
		s, c := x.ownStake(id)
		if c != ledger.CodeOK {
			return c
		}
		if s.to != (committee.NodeID{}) {
			s.to = committee.NodeID{}
		} else if c := x.askBack(&s); c != ledger.CodeOK {
			return c
		}
		x.stakes.set(id, s)
	case ledger.Withdraw:
		id := x.resolveRef(m.Stake)
		s, c := x.ownStake(id)
		if c != ledger.CodeOK {
			return c
		}
		f := x.funds.get(s.node).copy()
		amount, c := x.leaveFund(&f, s)
		if c != ledger.CodeOK {
			return c
		}
		x.creditAccount(x.sender, amount)
		x.stakes.drop(id)
		x.setFund(s.node, f)
	case ledger.SplitStake:
		id := x.resolveRef(m.Stake)
		s, c := x.ownStake(id)
		if c != ledger.CodeOK {
			return c
		}
		rest, taken, c := x.splitStake(s, m.Amount)
		if c != ledger.CodeOK {
			return c
		}
		x.stakes.set(id, rest)
		x.stakes.set(x.nextObjectID(), taken)
	case ledger.JoinStake:
		id, other := x.resolveRef(m.First), x.resolveRef(m.Second)
		a, c := x.ownStake(id)
		b, d := x.ownStake(other)
		if c = firstRefusal(c, d, refuseUnless(id != other, ledger.CodeStakeMismatch)); c != ledger.CodeOK {
			return c
		}
		if a, c = x.joinStakes(a, b); c != ledger.CodeOK {
			return c
		}
		x.stakes.set(id, a)
		x.stakes.drop(other)
	case ledger.Redelegate:
		return x.redelegateStake(x.resolveRef(m.Stake), m.To)
	default:
		x.addFault("the books know no message %T", m)
	}
	return ledger.CodeOK
}

// ownStake returns a stake that the sender owns.
func (x *txExecution) ownStake(id committee.ObjectID) (stakeRecord, ledger.Code) {
	s := x.stakes.get(id)
	return s, firstRefusal(refuseUnless(x.stakes.has(id), ledger.CodeNotFound), refuseUnless(s.owner == x.sender, ledger.CodeNotOwner))
}

// redelegateStake moves a stake to another node: now if it is free, otherwise as soon as it is.
func (x *txExecution) redelegateStake(id committee.ObjectID, to committee.NodeID) ledger.Code {
	s, c := x.ownStake(id)
	if c = firstRefusal(c, refuseUnless(to != s.node, ledger.CodeSameNode), x.takesStake(to)); c != ledger.CodeOK {
		return c
	}
	switch c = x.moveStake(id, to); {
	case c == ledger.CodeOK, c == ledger.CodeStakeTooSmall:
		return c
	case c == ledger.CodeStakeServes:
		if c = x.askBack(&s); c != ledger.CodeOK {
			return c
		}
	case s.until == 0:
		return c
	}
	s.to = to
	x.stakes.set(id, s)
	return ledger.CodeOK
}
