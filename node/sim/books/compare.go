package books

import (
	"encoding/binary"
	"errors"
	"slices"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
)

// These are the first bytes of the keys in the ledger's state, one for each kind of record.
const (
	atRevenue byte = 0x03
	atAccount byte = 0x05
	atStorage byte = 0x06
	atBlob    byte = 0x07
	atNode    byte = 0x0a
	atPool    byte = 0x10
	atFund    byte = 0x14
	atExit    byte = 0x16
	atStake   byte = 0x17
	atRenewal byte = 0x1e
	atPolicy  byte = 0x21
	atOrder   byte = 0x32
)

// compareEntries compares every entry that the books or the ledger have changed.
func (b *Books) compareEntries(r ledger.Reader, changed [][]byte) {
	for _, key := range changed {
		switch rest := key[1:]; {
		case key[0] == atRevenue && len(rest) == 4:
			b.revenues.changed[committee.Epoch(binary.BigEndian.Uint32(rest))] = true
		case len(rest) < 32:
		case key[0] == atAccount:
			b.accounts.changed[ledger.Address(rest)] = true
		case key[0] == atStorage:
			b.storages.changed[committee.ObjectID(rest)] = true
		case key[0] == atBlob:
			b.blobs.changed[committee.ObjectID(rest)] = true
		case key[0] == atPool:
			b.pools.changed[committee.ObjectID(rest)] = true
		case key[0] == atNode:
			b.nodes.changed[committee.NodeID(rest)] = true
		case key[0] == atFund, key[0] == atExit:
			b.funds.changed[committee.NodeID(rest[:32])] = true
		case key[0] == atRenewal && rest[0] == 0:
			b.renewals.changed[committee.ObjectID(rest[1:])] = true
		case key[0] == atOrder && rest[0] == 0:
			b.orders.changed[committee.ObjectID(rest[1:])] = true
		case key[0] == atPolicy:
			b.policies.changed[committee.ObjectID(rest)] = true
		case key[0] == atStake:
			b.stakes.changed[committee.ObjectID(rest)] = true
		}
	}
	b.compareTotals(r)
	b.compareOwned(r)
	b.compareOrders(r)
	b.compareNodes(r)
	b.comparePolicies(r)
	b.compareLevels(r)
	clear(b.accounts.changed)
	clear(b.storages.changed)
	clear(b.blobs.changed)
	clear(b.pools.changed)
	clear(b.renewals.changed)
	clear(b.nodes.changed)
	clear(b.funds.changed)
	clear(b.stakes.changed)
	clear(b.revenues.changed)
}

// compareEntry notes a fault if the ledger and the books differ in an entry.
func compareEntry[T comparable](b *Books, got, want T, err error, what string, id any) {
	if refusal, ok := errors.AsType[*ledger.Error](err); ok && refusal.Code == ledger.CodeNotFound {
		err = nil // absent is zero in the books as well
	}
	switch {
	case err != nil:
		b.addFault("height %d: %s %v: %v", b.height, what, id, err)
	case got != want:
		b.addFault("height %d: %s %v is %+v, and should be %+v", b.height, what, id, got, want)
	}
}

func (b *Books) compareTotals(r ledger.Reader) {
	type sum struct {
		epoch   committee.Epoch
		phase   ledger.Phase
		supply  uint64
		version uint64
	}
	s, err := ledger.ReadSystem(r)
	compareEntry(b, sum{s.Epoch, s.Phase, s.Supply, s.Protocol.Version}, sum{b.epoch, b.phase, b.supply, b.rules.Version}, err, "the system", "")
	p, err := ledger.ReadParams(r)
	compareEntry(b, p, b.params, err, "the parameters", "")
	left, err := ledger.ReadSubsidyFund(r)
	compareEntry(b, left, b.subsidy, err, "the fund for subsidies", "")
	for e := range b.revenues.changed {
		key := binary.BigEndian.AppendUint32([]byte{atRevenue}, uint32(e))
		var got epochRevenue
		if v := r.Get(key); len(v) == 3*8 {
			got = epochRevenue{binary.LittleEndian.Uint64(v), binary.LittleEndian.Uint64(v[8:]), binary.LittleEndian.Uint64(v[16:])}
		}
		compareEntry(b, got, b.revenues.get(e), nil, "the revenue of epoch", e)
	}
}

func storageOf(s ledger.Storage) storageRecord { return storageRecord{s.Owner, s.Start, s.End, s.Size} }

// compareOwned compares accounts, storage, blobs and pools.
func (b *Books) compareOwned(r ledger.Reader) {
	for id := range b.accounts.changed {
		a, err := ledger.ReadAccount(r, id)
		compareEntry(b, accountRecord{a.Balance, a.Nonce}, b.accounts.get(id), err, "account", id)
	}
	for id := range b.storages.changed {
		s, err := ledger.ReadStorage(r, id)
		compareEntry(b, storageOf(s), b.storages.get(id), err, "storage", id)
	}
	for id := range b.blobs.changed {
		v, err := ledger.ReadBlob(r, id)
		got := blobRecord{storageOf(v.Storage), v.BlobID, v.Deletable, v.Shared, v.Certified != 0, v.Pool, v.Deposit, v.Funds}
		got.owner = v.Owner
		compareEntry(b, got, b.blobWithPool(id), err, "blob object", id)
	}
	for id := range b.renewals.changed {
		b.pools.changed[id] = true
	}
	for id := range b.pools.changed {
		p, err := ledger.ReadPool(r, id)
		v, _, fault := ledger.ReadRenewal(r, id)
		compareEntry(b, renewal{v.Balance, v.MostPrice, v.Next}, b.renewals.get(id), fault, "what is left to extend pool", id)
		compareEntry(b, poolRecord{storageRecord{p.Owner, p.Start, p.End, p.Size}, p.Used, p.Count}, b.pools.get(id), err, "pool", id)
	}
}

// compareNodes compares nodes, the stake behind them, and the worth of each stake.
func (b *Books) compareNodes(r ledger.Reader) {
	type told struct {
		account        ledger.Address
		deposit, stake uint64
		exiting        bool
	}
	next := b.epoch + 1
	if b.phase == ledger.PhaseSelected {
		next++
	}
	for id := range b.nodes.changed {
		got, err := ledger.ReadNode(r, id)
		n := b.nodes.get(id)
		want := told{n.account, n.deposit, b.funds.get(id).balanceAt(b.epoch, next), n.exiting}
		compareEntry(b, told{got.Account, got.Deposit, got.Stake, got.Exiting}, want, err, "node", id)
	}
	for id := range b.funds.changed {
		p, err := ledger.ReadStakePool(r, id)
		money, f := p.Money(), b.funds.get(id)
		start := append([]byte{atExit}, id[:]...)
		r.Ascend(start, append(slices.Clone(start), 0xff, 0xff, 0xff, 0xff, 0), func(_, v []byte) bool {
			money += binary.LittleEndian.Uint64(v[len(v)-8:])
			return true
		})
		compareEntry(b, [3]uint64{money, p.Commission, p.Blocked}, [3]uint64{f.totalMoney(), f.earned, f.held}, err, "stake and commission of node", id)
	}
	type part struct {
		owner       ledger.Address
		node, to    committee.NodeID
		principal   uint64
		from, until committee.Epoch
		worth       uint64
	}
	for id, s := range b.stakes.rows {
		if b.funds.changed[s.node] {
			b.stakes.changed[id] = true
		}
	}
	for id := range b.stakes.changed {
		got, err := ledger.ReadStake(r, id)
		worth := uint64(0)
		if err == nil {
			worth, err = ledger.ReadStakeValue(r, got)
		}
		s, want := b.stakes.get(id), uint64(0)
		if b.stakes.has(id) {
			want = b.funds.get(s.node).stakeWorth(s, b.epoch)
		}
		p := got.Position
		compareEntry(b, part{got.Owner, got.Node, got.To, p.Principal, p.Activation, p.Withdraw, worth},
			part{s.owner, s.node, s.to, s.principal, s.from, s.until, want}, err, "stake", id)
	}
}
