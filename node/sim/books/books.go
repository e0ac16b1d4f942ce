package books

import (
	"fmt"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/shard"
)

// accountRecord is the balance and the nonce of an address.
type accountRecord struct{ balance, nonce uint64 }

// storageRecord is the right to keep size bytes in the epochs [start, end).
type storageRecord struct {
	owner      ledger.Address
	start, end committee.Epoch
	size       uint64
}

// blobRecord is a blob object. If it is in a pool, the pool has its owner and its epochs.
type blobRecord struct {
	storageRecord
	id             shard.BlobID
	deletable      bool
	shared         bool
	certified      bool
	pool           committee.ObjectID
	deposit, funds uint64
}

// poolRecord is storage that blobs share.
type poolRecord struct {
	storageRecord
	used, count uint64
}

// nodeRecord is a storage node, as far as money is concerned.
type nodeRecord struct {
	account      ledger.Address
	deposit      uint64
	exiting      bool
	reported     committee.Epoch // the last epoch for which it reported that it holds its shards
	storagePrice uint64          // the price that it votes for; 0: no change
	writePrice   uint64
	consensusKey [32]byte
	denied       uint64          // bytes that it refuses to serve
	punished     committee.Epoch // the last epoch in which it was punished for signing twice
	left         committee.Epoch // the first epoch in which it was no longer a member; 0: it did not leave
}

// epochRevenue is the storage sold in an epoch, and the revenue that its members will share.
type epochRevenue struct {
	used    uint64 // bytes
	rewards uint64 // FROST
	settled uint64 // the part of rewards that gets no subsidy: it had one, or does not come from storage
}

// ledgerTotals are the values that a ledger has once.
type ledgerTotals struct {
	epoch    committee.Epoch
	phase    ledger.Phase
	started  uint64          // ms since 1970
	settled  uint64          // the same
	held     committee.Epoch // the first epoch whose leaving stake is held; 0: none before the running epoch
	deadline uint64          // height
	synced   int             // shards
	supply   uint64
	subsidy  uint64 // in the fund for subsidies
	cut      committee.Epoch

	reportsOver bool // no report of audits is accepted any more
	rules       ledger.Protocol
	params      ledger.Params
}

// Books are the accounts of one ledger.
type Books struct {
	ledgerTotals
	timekeeper ledger.Address
	height     uint64
	time       uint64 // of the running block, in ms since 1970
	version    uint64 // of the rules that apply to the running block
	accounts   *table[ledger.Address, accountRecord]
	storages   *table[committee.ObjectID, storageRecord]
	blobs      *table[committee.ObjectID, blobRecord]
	pools      *table[committee.ObjectID, poolRecord]
	nodes      *table[committee.NodeID, nodeRecord]
	funds      *table[committee.NodeID, stakeFund]
	stakes     *table[committee.ObjectID, stakeRecord]
	revenues   *table[committee.Epoch, epochRevenue]
	renewals   *table[committee.ObjectID, renewal]
	orders     *table[committee.ObjectID, renewalOrder]
	partings   *table[committee.ObjectID, uint64] // deposits of storage that was split off from other storage
	accused    *table[accused, accusation]
	said       *table[committee.NodeID, saidRecord]
	lost       map[committee.NodeID]committee.Epoch // the last epoch in which a member had lost more than half of its data
	forfeited  map[committee.NodeID]uint64          // the part of the reward that members do not get, in basis points
	reviews    *table[review, reviewed]             // of accounts with less than the deposit
	invalid    *table[shard.BlobID, bool]
	handing    *table[shard.Index, committee.NodeID] // shards that are being handed over, and the nodes that give them
	pasts      map[committee.Epoch]past
	committees map[committee.Epoch][]committeeMember // the last two, the running and the next one
	policies   *table[committee.ObjectID, policyRecord]
	offers     *table[listName, ledger.Offer]
	readers    *table[readerName, []accessTime]
	purchases  *table[readerName, ledger.Purchase]
	levels     *table[committee.ObjectID, ledger.AuditLevel] // that admins have set
	announced  *table[announcement, ledger.Address]          // the keys that readers have said they will ask for
	gifts      *table[giftName, ledger.Purchase]
	sold       *table[listName, soldFiles]
	faults     []string
}

// committeeMember is a node with its shards.
type committeeMember struct {
	id     committee.NodeID
	shards []shard.Index
}

func (b *Books) tables() []reversible {
	return []reversible{
		b.accounts, b.storages, b.blobs, b.pools, b.nodes, b.funds, b.stakes, b.revenues, b.renewals, b.orders, b.partings, b.accused, b.said, b.reviews, b.invalid, b.handing,
		b.policies, b.offers, b.readers, b.purchases, b.levels, b.announced, b.gifts, b.sold,
	}
}

// New opens the books of a ledger that begins with the given genesis. r reads its first state.
func New(genesis []byte, r ledger.Reader) (*Books, error) {
	g, err := ledger.ParseGenesis(genesis)
	if err != nil {
		return nil, err
	}
	b := &Books{
		ledgerTotals: ledgerTotals{
			epoch: 1, phase: ledger.PhaseSettled, started: g.Time, settled: g.Time, synced: int(g.Params.Shards), params: g.Params,
			rules: ledger.Protocol{Version: max(g.Version, 1), Start: 1},
		},
		timekeeper: g.Timekeeper,
		accounts:   newTable[ledger.Address, accountRecord](), storages: newTable[committee.ObjectID, storageRecord](),
		blobs: newTable[committee.ObjectID, blobRecord](), pools: newTable[committee.ObjectID, poolRecord](),
		nodes: newTable[committee.NodeID, nodeRecord](), funds: newTable[committee.NodeID, stakeFund](), stakes: newTable[committee.ObjectID, stakeRecord](),
		revenues: newTable[committee.Epoch, epochRevenue](), renewals: newTable[committee.ObjectID, renewal](), partings: newTable[committee.ObjectID, uint64](), accused: newTable[accused, accusation](), said: newTable[committee.NodeID, saidRecord](), lost: map[committee.NodeID]committee.Epoch{}, reviews: newTable[review, reviewed](), invalid: newTable[shard.BlobID, bool](), handing: newTable[shard.Index, committee.NodeID](),
		policies: newTable[committee.ObjectID, policyRecord](), offers: newTable[listName, ledger.Offer](), readers: newTable[readerName, []accessTime](), purchases: newTable[readerName, ledger.Purchase](),
		levels: newTable[committee.ObjectID, ledger.AuditLevel](), announced: newTable[announcement, ledger.Address](), gifts: newTable[giftName, ledger.Purchase](),
		sold:       newTable[listName, soldFiles](),
		orders:     newTable[committee.ObjectID, renewalOrder](),
		committees: map[committee.Epoch][]committeeMember{}, pasts: map[committee.Epoch]past{},
	}
	for _, a := range g.Accounts {
		b.creditAccount(a.Address, a.Balance)
		b.supply += a.Balance
	}
	for i, n := range g.Nodes {
		id := ledger.NodeIDOf(n.BLSKey)
		f := newFund(n.Commission)
		f.entering[1] = stakeGroup{1, n.Stake}
		f.beginEpoch(1, 0)
		b.funds.set(id, f)
		b.nodes.set(id, nodeOf(n.Candidate, 0))
		b.stakes.set(ledger.ObjectIDOf(ledger.TxHash(genesis), uint32(i)), stakeRecord{owner: n.Account, node: id, principal: n.Stake, from: 1})
		b.supply += n.Stake
	}
	if err := b.noteCommittee(r, 1); err != nil {
		return nil, err
	}
	for _, t := range b.tables() {
		t.keep()
	}
	b.compareEntries(r, nil)
	return b, nil
}

func nodeOf(c ledger.Candidate, deposit uint64) nodeRecord {
	return nodeRecord{
		account: c.Account, deposit: deposit, consensusKey: c.ConsensusKey, storagePrice: c.Votes.StoragePrice, writePrice: c.Votes.WritePrice,
	}
}

// noteCommittee notes who is in the committee of an epoch.
func (b *Books) noteCommittee(r ledger.Reader, e committee.Epoch) error {
	c, err := ledger.ReadCommitteeAt(r, e)
	if err != nil {
		return err
	}
	var out []committeeMember
	for _, m := range c.Members() {
		out = append(out, committeeMember{m.ID, m.Shards})
	}
	b.committees[e] = out
	return nil
}

// addFault notes a difference.
func (b *Books) addFault(format string, args ...any) {
	const most = 10
	if len(b.faults) < most {
		b.faults = append(b.faults, fmt.Sprintf(format, args...))
	}
}

// Check applies a block to the books and compares them with the ledger. result is what the ledger made of the
// block, r reads the ledger's state after it, and changed lists the keys that the ledger has written. Check returns
// the differences for the first block that has any, and nothing after that.
func (b *Books) Check(block ledger.Block, result ledger.BlockResult, r ledger.Reader, changed [][]byte) []string {
	if len(b.faults) > 0 {
		return nil
	}
	b.height, b.time, b.version = block.Height, block.Time, b.rules.Version
	if b.rules.Start > b.epoch {
		b.version-- // the next one is decided and not yet in force
	}
	b.beginBlock(block, result.Events, r)
	for i, tx := range block.Txs {
		if i < len(result.Txs) {
			b.executeTx(tx, result.Txs[i])
		}
	}
	b.compareEntries(r, changed)
	return b.faults
}

// Counts returns how many accounts, objects and stakes the books have.
func (b *Books) Counts() (accounts, objects, stakes int) {
	return len(b.accounts.rows), len(b.storages.rows) + len(b.blobs.rows) + len(b.pools.rows), len(b.stakes.rows)
}

func (b *Books) creditAccount(to ledger.Address, amount uint64) {
	a := b.accounts.get(to)
	opened := a.balance == 0 && amount > 0
	a.balance += amount
	b.accounts.set(to, a)
	if opened && b.version >= 4 {
		b.noteReview(to)
	}
}

// addRevenue adds to the running epoch's revenue.
func (b *Books) addRevenue(amount uint64) {
	r := b.revenues.get(b.epoch)
	r.rewards += amount
	b.revenues.set(b.epoch, r)
}

// addSettledRevenue adds revenue to an epoch that does not come from storage and gets no subsidy.
func (b *Books) addSettledRevenue(e committee.Epoch, amount uint64) {
	if amount == 0 {
		return
	}
	r := b.revenues.get(e)
	r.rewards, r.settled = r.rewards+amount, r.settled+amount
	b.revenues.set(e, r)
}
