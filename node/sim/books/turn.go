package books

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"maps"
	"math"
	"slices"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/shard"
)

const (
	expiredPerBlock = 150 // objects that a block removes at most
	movedPerBlock   = 100 // stakes that a block moves at most
)

// beginBlock does what is due at the beginning of a block. said are the events that the ledger has emitted by
// itself; r reads the state after the block.
func (b *Books) beginBlock(block ledger.Block, said []ledger.Event, r ledger.Reader) {
	for _, v := range block.Evidence {
		b.punishDoubleSigner(v)
	}
	b.drawReports(block.Hash)
	if b.deadline != 0 && b.height >= b.deadline && b.isOver(b.started, b.timeOf(b.params.HandoverBlocks)) {
		b.closeHandover()
	}
	b.settleHandover(block.Time)
	before, cut := b.epoch, b.cut == b.epoch
	if b.phase == ledger.PhaseSettled && (cut || block.Time >= b.settled+b.params.EpochDuration/2) {
		b.noteNextCommittee(r)
	}
	if b.phase == ledger.PhaseSelected && block.Time >= b.settled+b.params.EpochDuration-b.params.EpochDuration/10 {
		b.reportsOver = true
	}
	if b.phase == ledger.PhaseSelected && b.deadline == 0 && (cut || block.Time >= b.settled+b.params.EpochDuration) {
		b.noteEnd()
		b.decideComplaints()
		b.dropLateReports(block.Hash)
		b.judgeMembers()
		b.changeEpoch(said)
		b.started = block.Time
		b.settleHandover(block.Time)
	}
	b.renewFromAccounts(b.epoch != before)
	b.renewPools()
	b.releaseStake(block.Time)
	b.removeExpired()
	b.moveStakes()
	b.reviewAccounts()
	for _, t := range b.tables() {
		t.keep()
	}
}

// punishDoubleSigner burns stake of a node that signed twice, at most once in an epoch.
func (b *Books) punishDoubleSigner(v ledger.Misbehavior) {
	for id, n := range b.nodes.rows {
		hash := sha256.Sum256(n.consensusKey[:])
		if !bytes.HasPrefix(hash[:], v.Validator[:]) || n.punished == b.epoch {
			continue
		}
		n.punished = b.epoch
		b.nodes.set(id, n)
		b.burnStake(id, uint64(b.params.DoubleSignPenalty), math.MaxUint64, b.signedIn(v.Height))
		return
	}
}

// burnStake burns a part of a node's stake and returns the FROST burned. rate is in basis points, limit in FROST.
// Stake that left with the epoch since or later pays too, if it is held.
func (b *Books) burnStake(id committee.NodeID, rate, limit uint64, since committee.Epoch) uint64 {
	if rate = min(rate, whole); rate == 0 || !b.nodes.has(id) {
		return 0
	}
	f, from := b.funds.get(id).copy(), b.liableFrom(id, since)
	numerator, denominator := rate, uint64(whole)
	if risk := f.atRisk(from); limit != math.MaxUint64 && mulDiv(risk, rate, whole)+1 >= limit {
		if limit <= 1 {
			return 0
		}
		numerator, denominator = limit-1, risk
	}
	amount := f.takePenalty(from, numerator, denominator)
	b.setFund(id, f)
	b.supply -= amount
	return amount
}

// settleHandover ends the hand-over once a quorum holds its shards.
func (b *Books) settleHandover(now uint64) {
	if b.phase == ledger.PhaseHandover && (b.deadline == 0 || 3*b.synced >= 2*int(b.params.Shards)+1) {
		b.phase, b.settled = ledger.PhaseSettled, now
		b.releaseServed()
	}
}

// closeHandover charges the nodes that have not taken their shards over in time.
func (b *Books) closeHandover() {
	late := map[committee.NodeID]uint64{}
	for s := range b.handing.rows {
		late[b.shardHolder(b.epoch, s)]++
		b.handing.drop(s)
	}
	for _, id := range slices.SortedFunc(maps.Keys(late), committee.NodeID.Compare) {
		b.burnStake(id, b.capped(late[id]*uint64(b.params.SenderPenalty)), math.MaxUint64, b.epoch)
	}
	b.deadline = 0
	b.releaseServed()
}

// noteNextCommittee notes the next committee, and lets operators collect what they earned before.
func (b *Books) noteNextCommittee(r ledger.Reader) {
	for _, m := range b.committees[b.epoch-1] {
		if f := b.funds.get(m.id); f.held > 0 {
			f.held = 0
			b.funds.set(m.id, f)
		}
	}
	if err := b.noteCommittee(r, b.epoch+1); err != nil {
		b.addFault("the next committee is due, and the ledger has none: %v", err)
	}
	b.phase = ledger.PhaseSelected
}

func (b *Books) changeEpoch(said []ledger.Event) {
	b.paySubsidies()
	b.shareOut()
	delete(b.committees, b.epoch-2)
	b.epoch++
	b.phase, b.settled, b.synced, b.deadline, b.reportsOver = ledger.PhaseHandover, 0, 0, 0, false
	if a := b.accounts.get(ledger.Treasury()); a.balance > 0 {
		b.addSettledRevenue(b.epoch, a.balance)
		b.accounts.drop(ledger.Treasury())
	}
	for _, ev := range said {
		b.applyVoteEvent(ev)
	}
	gained := map[committee.NodeID]bool{}
	for _, m := range b.committees[b.epoch] {
		for _, s := range m.shards {
			if from := b.shardHolder(b.epoch-1, s); from != m.id {
				b.handing.set(s, from)
				gained[m.id] = true
			}
		}
		if !gained[m.id] {
			b.synced += len(m.shards)
		}
	}
	if len(b.handing.rows) > 0 {
		b.deadline = b.height + b.params.HandoverBlocks
	}
	b.updatePrices()
}

// shardHolder returns the node that has a shard in an epoch.
func (b *Books) shardHolder(e committee.Epoch, s shard.Index) committee.NodeID {
	for _, m := range b.committees[e] {
		if slices.Contains(m.shards, s) {
			return m.id
		}
	}
	return committee.NodeID{}
}

// shardCountOf returns how many shards a node has in an epoch.
func (b *Books) shardCountOf(e committee.Epoch, id committee.NodeID) int {
	for _, m := range b.committees[e] {
		if m.id == id {
			return len(m.shards)
		}
	}
	return 0
}

// applyVoteEvent applies the result of a vote.
func (b *Books) applyVoteEvent(ev ledger.Event) {
	v, err := ev.Parse()
	if err != nil {
		b.addFault("event %s: %v", ev.Kind, err)
		return
	}
	switch v := v.(type) {
	case ledger.ParamChanged:
		p, err := b.params.With([]ledger.ParamChange{{Param: v.Param, Value: v.To}})
		if err != nil {
			b.addFault("a parameter that cannot be: %v", err)
		}
		b.params = p
	case ledger.CapacityChanged:
		b.params.Capacity = v.Capacity
	case ledger.ProtocolDecided:
		b.rules = ledger.Protocol{Version: v.Version, Start: v.Start}
	case ledger.DenyListUpdated:
		n := b.nodes.get(v.Node)
		n.denied = v.Size
		b.nodes.set(v.Node, n)
	}
}

// updatePrices sets each price to the lowest vote that covers a quorum of the shards, counted from the cheapest.
func (b *Books) updatePrices() {
	choose := func(now uint64, wanted func(nodeRecord) uint64) uint64 {
		type vote struct {
			price  uint64
			shards int
		}
		var votes []vote
		for _, m := range b.committees[b.epoch] {
			price := wanted(b.nodes.get(m.id))
			if price == 0 {
				price = now
			}
			votes = append(votes, vote{price, len(m.shards)})
		}
		slices.SortFunc(votes, func(a, b vote) int { return cmp.Compare(a.price, b.price) })
		sum := 0
		for _, v := range votes {
			if sum += v.shards; 3*sum >= 2*int(b.params.Shards)+1 {
				return v.price
			}
		}
		return 0
	}
	b.params.StoragePrice = choose(b.params.StoragePrice, func(n nodeRecord) uint64 { return n.storagePrice })
	b.params.WritePrice = choose(b.params.WritePrice, func(n nodeRecord) uint64 { return n.writePrice })
}

// removeExpired removes what has ended, ordered by epoch and then by ID.
func (b *Books) removeExpired() {
	type due struct {
		end committee.Epoch
		id  committee.ObjectID
	}
	var all []due
	note := func(end committee.Epoch, id committee.ObjectID) {
		if end <= b.epoch {
			all = append(all, due{end, id})
		}
	}
	for id, s := range b.storages.rows {
		note(s.end, id)
	}
	for id, v := range b.blobs.rows {
		if v.pool.IsZero() {
			note(v.end, id)
		}
	}
	for id, p := range b.pools.rows {
		note(p.end, id)
	}
	slices.SortFunc(all, func(x, y due) int { return cmp.Or(cmp.Compare(x.end, y.end), bytes.Compare(x.id[:], y.id[:])) })
	left := expiredPerBlock
	for _, d := range all[:min(len(all), expiredPerBlock)] {
		if left <= 0 {
			return
		}
		switch {
		case b.storages.has(d.id):
			b.returnPart(d.id, b.storages.get(d.id).owner)
			b.storages.drop(d.id)
			left--
		case b.blobs.has(d.id):
			b.endBlob(d.id)
			left--
		default:
			left -= b.expirePool(d.id, left)
		}
	}
}

// endBlob removes a blob. The rest of its deposit becomes revenue, and its owner gets the funds back that were
// given for it.
func (b *Books) endBlob(id committee.ObjectID) {
	v := b.blobs.get(id)
	b.blobs.drop(id)
	if v.deposit > 0 {
		b.addRevenue(v.deposit)
	}
	if v.funds > 0 {
		b.creditAccount(v.owner, v.funds)
	}
}

// expirePool removes up to limit blobs of a pool, and the pool itself when none is left.
func (b *Books) expirePool(id committee.ObjectID, limit int) int {
	var inside []committee.ObjectID
	for object, v := range b.blobs.rows {
		if v.pool == id {
			inside = append(inside, object)
		}
	}
	slices.SortFunc(inside, func(x, y committee.ObjectID) int {
		a, c := b.blobs.get(x).id, b.blobs.get(y).id
		return bytes.Compare(a[:], c[:])
	})
	inside = inside[:min(len(inside), limit)]
	p := b.pools.get(id)
	for _, object := range inside {
		p.used, p.count = p.used-b.blobs.get(object).size, p.count-1
		b.endBlob(object)
	}
	if len(inside) == limit {
		b.pools.set(id, p)
		return limit
	}
	b.dropPool(id)
	return len(inside) + 1
}

// moveStakes moves stakes that are free to the nodes that their owners have chosen.
func (b *Books) moveStakes() {
	last := b.epoch
	if b.deadline != 0 || b.version >= 2 {
		last--
	}
	if b.version >= 3 {
		last = b.heldFrom() - 1
	}
	var due []committee.ObjectID
	for id, s := range b.stakes.rows {
		if s.to != (committee.NodeID{}) && s.until <= last {
			due = append(due, id)
		}
	}
	slices.SortFunc(due, func(x, y committee.ObjectID) int {
		return cmp.Or(cmp.Compare(b.stakes.get(x).until, b.stakes.get(y).until), bytes.Compare(x[:], y[:]))
	})
	for _, id := range due[:min(len(due), movedPerBlock)] {
		s := b.stakes.get(id)
		if b.takesStake(s.to) != ledger.CodeOK || b.moveStake(id, s.to) != ledger.CodeOK {
			s.to = committee.NodeID{}
			b.stakes.set(id, s)
		}
	}
}
