package ledger

import "github.com/floe-storage/floe/committee"

// advanceEpoch moves the epoch on as far as time allows. The hand-over of shards ends, the next committee is
// chosen halfway through the rest of the epoch, and at its end the next epoch begins. The next epoch waits for
// shards that are still being handed over, but not beyond the hand-over's deadline. So a new holder has all the
// time that it was promised, and a shard never moves again before it has arrived. No message is needed for
// this, and only a timekeeper can end an epoch early. advanceEpoch returns the changes for consensus.
// walrus-ledger.md §2.6, §3.8
func (x *execution) advanceEpoch(now uint64) []ValidatorUpdate {
	var updates []ValidatorUpdate
	before := x.system
	if x.isHandoverOverdue() {
		x.closeHandover()
	}
	x.settleHandover(now)
	cut := x.endsEarly()
	if x.system.Phase == PhaseSettled && (cut || now >= x.system.Settled+x.params.EpochDuration/2) {
		x.selectCommittee()
	}
	x.closeReports(now)
	if x.system.Phase == PhaseSelected && x.system.Deadline == 0 && (cut || now >= x.system.Settled+x.params.EpochDuration) {
		updates = x.changeEpoch(now)
		x.settleHandover(now)
	}
	x.advanceResharing(before, now)
	return updates
}

// settleHandover ends the hand-over phase once a quorum holds the shards that it should, or no shard is left to
// hand over.
func (x *execution) settleHandover(now uint64) {
	sys := x.system
	if sys.Phase != PhaseHandover || sys.Deadline != 0 && !committee.Quorum(committee.Weight(sys.Synced), int(x.params.Shards)) {
		return
	}
	sys.Phase, sys.Settled = PhaseSettled, now
	x.setSystem(sys)
	x.emit(HandoverEnded{Epoch: sys.Epoch, Time: now, Synced: sys.Synced})
	x.releaseServed()
}

// changeEpoch distributes the ended epoch's revenue and begins the next epoch with the committee that was
// chosen for it. walrus-ledger.md §2.6
func (x *execution) changeEpoch(now uint64) []ValidatorUpdate {
	ended := x.system.Epoch
	before, after := x.assignmentOf(ended), x.assignmentOf(ended+1)
	x.noteEnd(before, after)
	if ended > firstEpoch {
		x.judgeComplaints(x.assignmentOf(ended-1), before)
	}
	x.judgeAudits(before.Members)
	x.forgetNotes()
	x.paySubsidies(before.Members)
	burned, carried := x.shareOut(before)

	sys := x.system
	sys.Epoch, sys.EpochStart = ended+1, now
	sys.Phase, sys.Settled = PhaseHandover, 0
	sys.Supply -= burned
	sys.Synced, sys.Deadline = 0, 0
	capacity := max(sys.Capacity, x.mostUsed())
	sys.Capacity = 0
	x.setSystem(sys)
	x.emit(EpochChanged{Epoch: sys.Epoch, Start: now, Burned: burned, Carried: carried})
	x.emptyTreasury()
	x.enactChanges()

	if p := x.params; p.Capacity != capacity {
		p.Capacity = capacity
		x.setParams(p)
		x.emit(CapacityChanged{Epoch: sys.Epoch, Capacity: capacity})
	}
	x.openHandover(before, after)
	x.rotateKeys(after)
	x.updatePrices()
	return validatorChanges(before, after)
}

// mostUsed returns the most bytes sold for any one epoch. The capacity never falls below that, because storage
// that was sold is kept.
func (x *execution) mostUsed() uint64 {
	var most uint64
	x.state.Ascend([]byte{keyRing}, []byte{keyRing + 1}, func(key, _ []byte) bool {
		r, err := readRecord[ringEntry](x.state, key, "ring entry")
		panicIfDamaged(err)
		most = max(most, r.Used)
		return true
	})
	return most
}

// assignmentOf returns the assignment of an epoch that has begun, or whose committee is chosen.
func (x *execution) assignmentOf(e committee.Epoch) assignment {
	a, err := readAssignment(x.state, e)
	panicIfDamaged(err)
	return a
}
