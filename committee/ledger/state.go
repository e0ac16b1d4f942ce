package ledger

import (
	"encoding/binary"

	"github.com/floe-storage/floe/committee"
)

// The keys of the state. Integers are big-endian so that they sort.
//
//	01                                  Params, without LaterParams
//	01 01                               LaterParams; missing if all are zero
//	02                                  System
//	03 epoch(4)                         ringEntry
//	04 epoch(4)                         assignment
//	05 address(32)                      Account
//	06 object(32)                       Storage
//	07 object(32)                       Blob
//	08 blob ID(32) rank(1) ^end(4) object(32)   its pool or nothing: the objects of a blob ID, strongest claim first
//	09 end(4) object(32)                nothing: what ends at the start of an epoch
//	0a node(32)                         Node
//	0b kind(1) key hash(32)             node: the one that registered a key; kind 3: an ID that was used
//	0c object(32)                       blobAttributes of a blob object
//	0d object(32)                       endorsement: from the certificate of a blob object
//	0e owner(32) kind(1) object(32)     nothing: the objects of an owner
//	0f blob ID(32)                      Invalid: a blob that was encoded wrongly
//	10 object(32)                       Pool
//	11 pool(32) blob ID(32)             object: the blobs in a pool
//	12 ^stake(8) node(32)               nothing: the candidates for the next committee, most stake first
//	13 epoch(4) object(32)              nothing: the stake objects that move to another node from an epoch on
//	14 node(32)                         stakePool
//	15 node(32) ^epoch(4)               stakeRate: of the pool's shares when an epoch began, latest first
//	16 node(32) epoch(4)                stakeExit: what left the pool with an epoch and is not withdrawn yet
//	17 object(32)                       StakeObject
//	18 00 from(32) shard(2)             node: the new holder of a shard, which has not reported it yet
//	18 02 from(32) shard(2)             node: the new holder of a shard, which did not get it in the running epoch
//	18 03 from(32) shard(2)             complaint: who did not get a shard, and whether the former holder denies it
//	18 01 node(32)                      epoch(4): when it was last punished for signing two blocks of a height
//	19 00 proposal(32)                  Proposal of the running epoch
//	19 01 kind(1) node(32)              proposal: a node's vote in the running epoch
//	19 02                               decidedChanges: what takes effect with the next epoch
//	1a 00 node(32)                      DenyList
//	1a 01 blob ID(32)                   Denied
//	1b                                  subsidyFund: what subsidies are paid from
//	1c height(8)                        hash(32): of the events of a block that had some
//	1d 00                               timekeeper: who may end epochs early; only if the genesis names one
//	1d 01                               epoch(4): the last one that the timekeeper ended
//	1d 02                               epoch(4): the first whose leaving stake is held; if missing, the running one
//	1d 03 epoch(4)                      pastEpoch: one that has ended, while stake that left since is held
//	1d 04 node(32)                      epoch(4): with which a former member has left the committees
//	1e 00 pool(32)                      Renewal: the money with which the network extends a pool
//	1e 01 epoch(4) pool(32)             nothing: the pools that it looks at in an epoch
//	20 object(32)                       partDeposit: for a storage resource, or a pool, that was split off another one
//	1f height(8) address(32)            nonce(8): an empty account, and the height at which it can be removed
//	1f height(8) address(32)            nonce(8) 01: an account with less than the deposit, and when it pays
//	21 policy(32)                       Policy
//	22 policy(32) list(2) address(32)   nothing: the accounts in a list of a policy; 01: at the times of their Access
//	23 address(32) policy(32)           nothing: the policies of an admin
//	24 00                               Ceremony: where the members make the network's key
//	24 01 member(2)                     key(48): to which a member's shares are encrypted
//	24 02 member(2)                     what a member has dealt; a keygen deal
//	24 03 member(2)                     disputeRecord: what a member has found wrong
//	24 04                               NetworkKey
//	24 05                               Resharing: how its holders are passing it on
//	24 06 generation(4)                 Resharing: how a generation of holders has got its shares
//	24 07 generation(4) member(2)       key(48): to which a new holder's shares are encrypted
//	24 08 generation(4) seat(2)         what a former holder's seat has dealt to a generation; a keygen deal
//	24 09                               KeyTerm: which generation serves; if missing, the first one
//	24 0a generation(4)                 NetworkKey: with the holders of a past generation
//	24 0b                               KeyRules; if missing, the default ones
//	24 0c node(32)                      epoch(4): when it was last punished for a wrong part of a key
//	24 0d                               one byte: the deals of the Ceremony have proofs
//	24 0e generation(4)                 one byte: the deals to a generation have proofs
//	24 0f                               KeyHistory; if missing, of the first key
//	24 10                               rollCall: which holders have shown their shares
//	24 11 node(32)                      epoch(4): when it last voted for the next key
//	24 12 key(4) node(32)               epoch(4) count(4): how often it has lost its shares
//	25 00 policy(32) list(2)            Offer: what it costs to come into a list of a policy
//	25 01 policy(32) list(2) address(32) until(8)  Access: when an account is in a list, if not for ever
//	25 02 address(32) policy(32) list(2)  Purchase: what an account has paid
//	25 03 node(32) epoch(4)             ReleaseReport: commits to the keys that a node has released
//	25 04 policy(32)                    height(8): when its admin may last have taken access away
//	25 05 policy(32) list(2)            soldAccess: what the buyers of a list may count on
//	26 00 policy(32)                    AuditLevel(1): of a policy; 00: the network's
//	26 01                               AuditLevel(1): of all other policies; if missing, LevelRoot
//	26 02 epoch(4) policy(32) name(32)  AnnouncedRelease: a key that a reader has announced to ask for
//	2a 00 node(32)                      auditReport: what a member says of the others in the running epoch
//	2a 01 node(32) epoch(4)             AuditResult: what followed from that in a past epoch
//	2a 02                               epoch(4): the last one in which the time for reports was over
//	2a 03 height(8) node(32)            nothing: when to look at a member's report
//	2b epoch(4) blob ID(32)             one byte: a certified blob that was deleted in an epoch, until some blocks after it
//	30 pool(32)                         PoolHistory
//	31 pool(32) 00 height(8) object(32) LoggedBlob: the certified blobs of a pool, by height
//	31 pool(32) 01 object(32)           PinnedBlob
//	33 00000000 key ID(32)              key(4): the number of a retired key
//	33 key(4) …                         what was under 24 … for a retired key, except 0b, 0c and 12
//	35 00 node(32)                      used(8): how much of its allowance for duties a node has used in the running epoch
//	35 01 node(32)                      time(8): when a member complained about shards in the running epoch
//	35 02 node(32)                      time(8): when its report of audits was drawn in the running epoch
//	32 00 pool(32)                      AutoRenewal: the order to extend a pool from its owner's account
//	32 01 epoch(4) end(4) pool(32)      nothing: the orders that the network looks at in an epoch
//	32 02 pool(32)                      label: by which its owner knows a pool
//	32 03 owner(32) ^end(4) pool(32)    EndedPool: a pool with a label that has ended, latest first
//	32 04 epoch(4) pool(32)             the key of an EndedPool that is forgotten in an epoch
const (
	keyParams byte = iota + 1
	keySystem
	keyRing
	keyCommittee
	keyAccount
	keyStorage
	keyBlob
	keyBlobIndex
	keyExpiry
	keyNode
	keyKeys
	keyAttributes
	keyCertificate
	keyOwner
	keyInvalid
	keyPool
	keyPooled
)

const (
	keyCandidate byte = 0x12
	keyMoveStake byte = 0x13
	keyStakePool byte = 0x14
	keyStakeRate byte = 0x15
	keyStakeExit byte = 0x16
	keyStake     byte = 0x17
	keyHandover  byte = 0x18
	keyVote      byte = 0x19
	keyDenied    byte = 0x1a
	keySubsidies byte = 0x1b
	keyEvents    byte = 0x1c
	keyTime      byte = 0x1d
	keyRenewal   byte = 0x1e
	keyReview    byte = 0x1f
	keyDeposit   byte = 0x20

	keyPolicy       byte = 0x21
	keyPolicyMember byte = 0x22
	keyPolicyAdmin  byte = 0x23
	keyCeremony     byte = 0x24
	keyMarket       byte = 0x25
	keyReleases     byte = 0x26
	keyGift         byte = 0x27

	keyAudit   byte = 0x2a
	keyDeleted byte = 0x2b

	keyPoolLife byte = 0x32
)

// Params are the parameters of the network. ChainID and Shards never change. Capacity and the two prices follow
// the votes of the committee's members, and the others change by proposals. Rates are in basis points: 10,000
// are the whole.
type Params struct {
	ChainID        string
	Shards         uint16
	EpochDuration  uint64 // ms from the end of the hand-over phase to the next epoch, at least
	HandoverBlocks uint64 // after which the hand-over of shards ends in any case, but not before HandoverTime
	MaxEpochsAhead uint32 // how far ahead storage is sold
	CommitteeSize  uint32 // the most nodes that may hold shards
	Capacity       uint64 // encoded bytes that the network sells per epoch
	StoragePrice   uint64 // FROST per unit and epoch
	WritePrice     uint64 // FROST per unit
	FeePerByte     uint64 // FROST per byte of a transaction
	FeePerWork     uint64 // FROST per unit of work; see Work
	DepositRate    uint16 // of a registration's write fee, deposited until the blob is certified
	NodeDeposit    uint64 // FROST, held from a node's registration to its end
	MinStake       uint64 // FROST, the smallest stake object

	BurnRate          uint16 // of an epoch's revenue
	DoubleSignPenalty uint16 // of the stake of a validator that signed two blocks of one height
	SenderPenalty     uint16 // of the stake of a node that did not hand a shard over, per shard
	ReceiverPenalty   uint16 // of the stake of a node that did not take a shard over, per shard
	SubsidyRate       uint32 // of new revenue, added from the subsidy fund
	NodeSubsidy       uint64 // FROST per member and epoch, from the subsidy fund
	ShardSubsidy      uint64 // FROST per shard and epoch, from the subsidy fund

	LaterParams
}

// Phase is the stage of an epoch.
type Phase uint8

const (
	// PhaseHandover is when members take over the shards that they gained.
	PhaseHandover Phase = iota
	// PhaseSettled is when a quorum has taken over what it should hold.
	PhaseSettled
	// PhaseSelected is when the next epoch's committee is chosen.
	PhaseSelected
)

// System is the ledger's running state.
type System struct {
	Epoch      committee.Epoch
	EpochStart uint64 // ms since 1970
	Supply     uint64 // FROST in existence
	Phase      Phase
	Settled    uint64 // ms since 1970: when the running epoch's hand-over ended; 0 during it
	Deadline   uint64 // height from which on the hand-over ends once its time is over; 0 if no shard is left to hand over
	Synced     uint16 // shards of the members that hold what they should
	Capacity   uint64 // encoded bytes that the next committee's members have voted for; 0 unless it is chosen
	Protocol   Protocol
}

// Protocol is the version of the rules that the network has agreed on.
type Protocol struct {
	Version uint64
	Start   committee.Epoch // first epoch in which it holds
}

// Account is the record of an address.
type Account struct {
	Balance uint64 // FROST
	Nonce   uint64 // of its next transaction
}

// ringEntry says what is sold and earned for one epoch.
type ringEntry struct {
	Used    uint64 // encoded bytes
	Rewards uint64 // FROST to distribute when the epoch ends
	// Subsidized is the part of Rewards that gets no subsidy: it is not revenue, or has had its subsidy.
	Subsidized uint64
}

// ReadParams returns the network's present parameters.
func ReadParams(r Reader) (Params, error) {
	p, err := readRecord[Params](r, KeyParams(), "params")
	if err == nil && r.Get(KeyLaterParams()) != nil {
		p.LaterParams, err = readRecord[LaterParams](r, KeyLaterParams(), "later params")
	}
	return p, err
}

// ReadSystem returns the ledger's running state, such as the epoch and the supply.
func ReadSystem(r Reader) (System, error) {
	return readRecord[System](r, []byte{keySystem}, "system")
}

// ReadAccount returns the account of an address. It is empty if the address was never used.
func ReadAccount(r Reader, a Address) (Account, error) {
	if r.Get(accountKey(a)) == nil {
		return Account{}, nil
	}
	return readRecord[Account](r, accountKey(a), "account")
}

// readRecord reads and decodes one value. If there is none, the error is an *Error with CodeNotFound. Any other
// error means that the state is damaged.
func readRecord[T any, P fieldListerOf[T]](r Reader, key []byte, what string) (T, error) {
	b := r.Get(key)
	if b == nil {
		var zero T
		return zero, refuse(CodeNotFound, "no such %s", what)
	}
	return parseRecord[T, P](b, what)
}

func accountKey(a Address) []byte { return append([]byte{keyAccount}, a[:]...) }

func objectKey(kind byte, id committee.ObjectID) []byte { return append([]byte{kind}, id[:]...) }

func nodeKey(id committee.NodeID) []byte { return append([]byte{keyNode}, id[:]...) }

func epochKey(kind byte, e committee.Epoch) []byte {
	return binary.BigEndian.AppendUint32([]byte{kind}, uint32(e))
}

func ringKey(e committee.Epoch) []byte { return epochKey(keyRing, e) }

func expiryKey(end committee.Epoch, id committee.ObjectID) []byte {
	return append(binary.BigEndian.AppendUint32([]byte{keyExpiry}, uint32(end)), id[:]...)
}

// KeyParams returns the key of the parameters. Nearly every reader reads it and [KeySystem] first, so a remote
// reader gets both at once.
func KeyParams() []byte { return []byte{keyParams} }

// KeyLaterParams returns the key of the parameters that were added later; see [KeyParams].
func KeyLaterParams() []byte { return []byte{keyParams, 1} }

// KeySystem returns the key of the running state; see [KeyParams].
func KeySystem() []byte { return []byte{keySystem} }
