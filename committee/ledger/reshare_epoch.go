package ledger

import (
	"bytes"
	"slices"

	"github.com/floe-storage/floe/committee"
)

// passKeyOn passes the network's key on as far as possible. before is the running state before this block. When the
// next committee is chosen, and when an epoch begins, the ledger checks whether the key needs new holders.
func (x *execution) passKeyOn(before System, now uint64) {
	if x.version < reshareVersion {
		return
	}
	if x.state.Get([]byte{keyCeremony, resharingRunning}) == nil {
		chosen := x.system.Phase == PhaseSelected && before.Phase != PhaseSelected
		if chosen || x.system.Epoch != before.Epoch {
			x.considerResharing()
		}
		return
	}
	r, err := ReadResharing(x.state)
	panicIfDamaged(err)
	step := r.Step
	for r.isStepDone(x.height) {
		r.Step++
		r.Deadline = x.height + stepBlocks
	}
	switch {
	case r.Step == StepFinished && x.system.Epoch >= r.Epoch:
		x.changeKeyHolders(&r, now)
	case r.Step != StepFinished && x.height > r.Deadline && !x.rollCall().Dead:
		x.beginResharing(r.Generation, r.Attempt+1, r.Former)
	case r.Step != step:
		x.setResharing(&r)
		x.emit(ResharingAdvanced{Epoch: r.Epoch, Generation: r.Generation, Attempt: r.Attempt, Step: uint8(r.Step)})
	}
}

func (x *execution) setResharing(r *Resharing) {
	x.state.Set([]byte{keyCeremony, resharingRunning}, encode(*r))
}

// resharingTarget returns the latest epoch whose committee is known.
func resharingTarget(s System) committee.Epoch {
	if s.Phase == PhaseSelected {
		return s.Epoch + 1
	}
	return s.Epoch
}

// considerResharing begins to pass the network's key on if that is due.
func (x *execution) considerResharing() {
	k, err := ReadNetworkKey(x.state)
	if panicIfDamaged(ignoreNotFound(err)); err != nil {
		return // there is none
	}
	t, err := ReadKeyTerm(x.state)
	panicIfDamaged(err)
	rules, err := ReadKeyRules(x.state)
	panicIfDamaged(err)
	target, call := resharingTarget(x.system), x.rollCall()
	isDue := target >= t.Epoch+committee.Epoch(rules.Epochs) || slices.Contains(call.Holders, HolderLost)
	if call.Dead || !isDue && !isShortOfHolders(call.withoutMissing(k), x.assignmentOf(target)) {
		return
	}
	x.noteExposure()
	x.forgetHolders(t.Generation)
	x.beginResharing(t.Generation+1, 1, formerHolders(k))
}

// isShortOfHolders reports whether so many holders are not in a committee that the key needs others: fewer than half of
// the seats that may fail are left.
func isShortOfHolders(k NetworkKey, a assignment) bool {
	all, left := 0, 0
	for _, h := range k.Holders {
		all += int(h.Seats)
		if h.Active && a.indexOf(h.Node) >= 0 {
			left += int(h.Seats)
		}
	}
	need := KeyThreshold(all)
	return left < need+(all-need+1)/2
}

func formerHolders(k NetworkKey) []FormerHolder {
	out := make([]FormerHolder, len(k.Holders))
	for i, h := range k.Holders {
		out[i] = FormerHolder{Node: h.Node, Seats: h.Seats}
		if !h.Active {
			out[i].State = FormerInactive
		}
	}
	return out
}

// forgetHolders removes what is known about the generations before the given one, except how it got its shares.
func (x *execution) forgetHolders(generation uint32) {
	if generation == 1 {
		return
	}
	x.forgetResharing(generation - 1)
	if generation > 2 {
		x.state.Delete(generationKey(keyOfGeneration, generation-2))
		return
	}
	for _, kind := range []byte{ceremonyKey, ceremonyDeal, ceremonyCheck} { // of the first generation
		x.deleteAll([]byte{keyCeremony, kind}, []byte{keyCeremony, kind + 1})
	}
}

// forgetResharing removes what a generation has published to get its shares.
func (x *execution) forgetResharing(generation uint32) {
	for _, kind := range []byte{resharingFinished, resharingKey, resharingDeal, resharingProven} {
		x.deleteAll(generationKey(kind, generation), generationKey(kind, generation+1))
	}
}

// deleteAll removes the values from start on and before end.
func (x *execution) deleteAll(start, end []byte) {
	var old [][]byte
	x.state.Ascend(start, end, func(key, _ []byte) bool {
		old = append(old, bytes.Clone(key))
		return true
	})
	for _, key := range old {
		x.state.Delete(key)
	}
}

// beginResharing begins an attempt to pass the network's key on to the members of the latest committee, or of the
// running one if a holder needs shares at once. Holders that have lied in an earlier attempt have no part in it.
func (x *execution) beginResharing(generation, attempt uint32, former []FormerHolder) {
	x.noteExposure()
	x.forgetResharing(generation)
	if x.version >= nextKeyVersion {
		x.state.Set(generationKey(resharingProven, generation), []byte{1})
	}
	k, err := ReadNetworkKey(x.state)
	panicIfDamaged(err)
	all := 0
	for i := range former {
		if former[i].State == FormerDealt {
			former[i].State = FormerExpected
		}
		all += int(former[i].Seats)
	}
	for i, h := range k.Holders { // one may have confirmed its shares meanwhile
		if h.Active && former[i].State == FormerInactive {
			former[i].State = FormerExpected
		}
	}
	target := resharingTarget(x.system)
	if x.rollCall().Urgent {
		target = x.system.Epoch
	}
	r := Resharing{
		Generation: generation, Attempt: attempt, Epoch: target, Deadline: x.height + stepBlocks,
		Needed: uint16(KeyThreshold(all)), Former: former, Members: assignKeySeats(x.assignmentOf(target)),
	}
	if x.version >= placeVersion {
		r.Members = keepPlaces(r.Members, k.Holders)
	}
	x.setResharing(&r)
	x.emit(ResharingAdvanced{Epoch: r.Epoch, Generation: generation, Attempt: attempt, Step: uint8(r.Step)})
}

// keepPlaces orders the members of a resharing so that as many holders as possible have the same seats as before. Then
// readers that have not heard of the change yet can use their answers; see [KeepsSeats].
func keepPlaces(members []CeremonyMember, holders []KeyHolder) []CeremonyMember {
	rest := slices.Clone(members)
	out := make([]CeremonyMember, 0, len(members))
	take := func(fits func(m CeremonyMember) bool) bool {
		i := slices.IndexFunc(rest, fits)
		if i >= 0 {
			out, rest = append(out, rest[i]), slices.Delete(rest, i, i+1)
		}
		return i >= 0
	}
	stays := func(m CeremonyMember) bool {
		return slices.ContainsFunc(holders, func(h KeyHolder) bool { return h.Node == m.Node && h.Seats == m.Seats })
	}
	for _, h := range holders {
		if !take(func(m CeremonyMember) bool { return m.Node == h.Node && m.Seats == h.Seats }) {
			take(func(m CeremonyMember) bool { return m.Seats == h.Seats && !stays(m) })
		}
	}
	return append(out, rest...)
}

// KeepsSeats reports whether a node has the same seats of a key as before it was passed on, and whether as many seats are
// needed. Then a reader that still counts on the former holders can use the node's new shares.
func KeepsSeats(before, now NetworkKey, node committee.NodeID) bool {
	firstBefore, countBefore, allBefore := seatsOfHolder(before, node)
	first, count, all := seatsOfHolder(now, node)
	return count > 0 && first == firstBefore && count == countBefore && KeyThreshold(all) == KeyThreshold(allBefore)
}

// seatsOfHolder returns the first seat of a node, the number of its seats, and the number of all seats.
func seatsOfHolder(k NetworkKey, node committee.NodeID) (first, count, all int) {
	for _, h := range k.Holders {
		if h.Node == node {
			first, count = all+1, int(h.Seats)
		}
		all += int(h.Seats)
	}
	return first, count, all
}

// changeKeyHolders lets the new holders of the network's key take over.
func (x *execution) changeKeyHolders(r *Resharing, now uint64) {
	k, err := ReadNetworkKey(x.state)
	panicIfDamaged(err)
	x.state.Set(generationKey(keyOfGeneration, r.Generation-1), encode(k))
	k.Points, k.Holders = r.Points, r.newHolders()
	x.state.Set(NetworkKeyKey(), encode(k))
	x.state.Set([]byte{keyCeremony, keyTermRecord}, encode(KeyTerm{
		Generation: r.Generation, Epoch: x.system.Epoch, Height: x.height, Time: now,
	}))
	x.state.Set(generationKey(resharingFinished, r.Generation), encode(*r))
	x.state.Delete([]byte{keyCeremony, resharingRunning})
	x.emit(KeyHoldersChanged{Epoch: x.system.Epoch, Generation: r.Generation})
	x.penalizeAbsentHolders(r)
	if x.version >= nextKeyVersion {
		x.state.Delete(rollCallKey())
		x.callHolders(now)
		if r.Epoch < resharingTarget(x.system) { // a later committee was chosen meanwhile
			x.considerResharing()
		}
	}
	x.releaseFormerHolders(r)
}

// releaseFormerHolders removes the former holders that are leaving, if nothing depends on them any more.
func (x *execution) releaseFormerHolders(r *Resharing) {
	for _, f := range r.Former {
		n, err := ReadNode(x.state, f.Node)
		panicIfDamaged(ignoreNotFound(err))
		if err == nil {
			x.releaseNode(n, x.stakePool(n.ID))
		}
	}
}

// mustPassKeyOn reports whether a node is passing its shares of one of the network's keys on. Until the new holders take
// over, readers need them, too.
func (x *execution) mustPassKeyOn(id committee.NodeID) bool {
	return passesKeyOn(x.state, id) || slices.ContainsFunc(retiredKeys(x.state), func(number uint32) bool {
		return passesKeyOn(keyView{x.state, retiredPrefix(number)}, id)
	})
}

func passesKeyOn(state Reader, id committee.NodeID) bool {
	r, err := ReadResharing(state)
	panicIfDamaged(ignoreNotFound(err))
	call, err := readRollCall(state)
	panicIfDamaged(err)
	return !call.Dead && slices.ContainsFunc(r.Former, func(f FormerHolder) bool {
		return f.Node == id && (f.State == FormerExpected || f.State == FormerDealt)
	})
}
