package sim

import (
	"crypto/sha256"
	"encoding/binary"
	"math/rand/v2"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/shard"
)

const (
	tradedSize  = 3 << 20 // bytes of storage that a trader buys at most
	tradedFrost = 5 * ledger.FrostPerWAL
	tradedLeast = 2 // a trader does something with the objects of a kind once it has this many
)

// randomTrader does whatever the ledger allows an account to do, and now and then something that it forbids. It
// covers what clients that store blobs have no use for. It reads from the ledger what it owns.
type randomTrader struct {
	dice    *rand.Rand
	me      ledger.Address
	friends []ledger.Address // the accounts that it gives things to
	nodes   []committee.NodeID
	shape   shard.Params
}

// nextMessages returns the messages of the trader's next transaction. r reads the ledger's state.
func (t *randomTrader) nextMessages(r ledger.Reader) []ledger.Message {
	if t.dice.IntN(5) == 0 {
		return t.tradeAccess(r)
	}
	owned := map[ledger.ObjectKind][]committee.ObjectID{}
	ledger.AscendOwned(r, t.me, 0, committee.ObjectID{}, func(kind ledger.ObjectKind, id committee.ObjectID) bool {
		owned[kind] = append(owned[kind], id)
		return true
	})
	kind := ledger.ObjectKind(t.dice.IntN(5)) // 0: not an object
	list := owned[kind]
	if kind != 0 && (len(list) < tradedLeast || t.dice.IntN(4) == 0) {
		return t.acquireObject(kind)
	}
	switch pick := func() ledger.Ref { return ledger.Object(list[t.dice.IntN(len(list))]) }; kind {
	case ledger.KindStorage:
		s, _ := ledger.ReadStorage(r, pick().ID) // it exists
		return t.withStorage(s, pick())
	case ledger.KindBlob:
		return t.withBlob(pick())
	case ledger.KindPool:
		if sys, _ := ledger.ReadSystem(r); sys.Version() >= ledger.AutoRenewalVersion && t.dice.IntN(8) == 0 {
			this, monthly := pick(), t.dice.Uint64N(3)*t.dice.Uint64N(1<<40)
			return []ledger.Message{ledger.RenewPool{Pool: this, Monthly: monthly}, ledger.LabelPool{Pool: this, Label: []byte("traded")}}
		}
		return t.withPool(pick())
	case ledger.KindStake:
		return t.withStake(pick(), pick())
	}
	frost := 1 + t.dice.Uint64N(tradedFrost)
	switch t.dice.IntN(4) {
	case 0:
		return []ledger.Message{ledger.Send{To: t.randomFriend(), Amount: frost}}
	case 1:
		return []ledger.Message{ledger.BurnFunds{Amount: frost}}
	case 2:
		return []ledger.Message{ledger.FundSubsidies{Amount: frost}, ledger.AddRewardsByEpoch{Amounts: []uint64{0, frost}}}
	}
	return []ledger.Message{ledger.AddRewards{Amount: frost, Epochs: 1 + t.dice.Uint32N(3)}}
}

// acquireObject returns messages that create an object of a kind.
func (t *randomTrader) acquireObject(kind ledger.ObjectKind) []ledger.Message {
	buy := ledger.ReserveStorage{Size: 1<<10 + t.dice.Uint64N(tradedSize), Epochs: 1 + t.dice.Uint32N(4)}
	switch kind {
	case ledger.KindStorage:
		return []ledger.Message{buy, ledger.SplitStorageBySize{Storage: ledger.Result(0), Size: buy.Size / 2}}
	case ledger.KindPool:
		return []ledger.Message{buy, ledger.CreatePool{Storage: ledger.Result(0)}}
	case ledger.KindStake:
		return []ledger.Message{ledger.Stake{Node: t.randomNode(), Amount: ledger.FrostPerWAL + t.dice.Uint64N(tradedFrost)}}
	case ledger.KindBlob:
	}
	root, size := t.inventBlob()
	buy.Size, _ = t.shape.EncodedSize(size) // small enough
	return []ledger.Message{buy, ledger.RegisterBlob{
		Storage: ledger.Result(0), BlobID: shard.DeriveBlobID(root, size), Root: root, Size: size, Deletable: t.dice.IntN(2) == 0,
	}}
}

func (t *randomTrader) withStorage(s ledger.Storage, other ledger.Ref) []ledger.Message {
	this := ledger.Object(s.ID)
	switch t.dice.IntN(6) {
	case 0:
		return []ledger.Message{ledger.SplitStorageBySize{Storage: this, Size: 1 + s.Size/3}}
	case 1:
		return []ledger.Message{ledger.SplitStorageByEpoch{Storage: this, Epoch: s.End - 1}}
	case 2:
		return []ledger.Message{ledger.FuseStorage{First: this, Second: other}}
	case 3:
		return []ledger.Message{ledger.DestroyStorage{Storage: this}}
	case 4:
		return []ledger.Message{ledger.CreatePool{Storage: this}, ledger.DestroyPool{Pool: ledger.Result(0)}}
	}
	return []ledger.Message{ledger.TransferObject{Object: this, To: t.randomFriend()}}
}

func (t *randomTrader) withBlob(this ledger.Ref) []ledger.Message {
	frost := t.dice.Uint64N(tradedFrost)
	switch t.dice.IntN(5) {
	case 0, 1:
		return []ledger.Message{ledger.DeleteBlob{Blob: this}}
	case 2:
		return []ledger.Message{ledger.BurnBlob{Blob: this}}
	case 3:
		return []ledger.Message{ledger.TransferObject{Object: this, To: t.randomFriend()}}
	}
	return []ledger.Message{
		ledger.ShareBlob{Blob: this, Amount: frost}, ledger.FundBlob{Blob: this, Amount: 1 + frost}, ledger.ExtendSharedBlob{Blob: this, Epochs: 1},
	}
}

func (t *randomTrader) withPool(this ledger.Ref) []ledger.Message {
	switch frost := 1 + t.dice.Uint64N(tradedFrost/1000); t.dice.IntN(9) {
	case 8:
		return []ledger.Message{ledger.FundPool{Pool: this, Amount: frost}}
	case 7:
		return []ledger.Message{ledger.LimitPool{Pool: this, MostPrice: t.dice.Uint64N(20_000)}, ledger.FundPool{Pool: this, Amount: frost}}
	case 6:
		return []ledger.Message{ledger.UnfundPool{Pool: this, Amount: frost / 10}}
	case 0:
		return []ledger.Message{ledger.ExtendPool{Pool: this, Epochs: 1}, ledger.ShrinkPool{Pool: this, Size: 1 + t.dice.Uint64N(tradedSize/8)}}
	case 1:
		return []ledger.Message{ledger.DestroyPool{Pool: this}}
	case 2:
		return []ledger.Message{ledger.TransferObject{Object: this, To: t.randomFriend()}}
	}
	root, size := t.inventBlob()
	return []ledger.Message{
		ledger.RegisterPooledBlob{Pool: this, BlobID: shard.DeriveBlobID(root, size), Root: root, Size: size, Deletable: true},
		ledger.DeleteBlob{Blob: ledger.Result(0)},
	}[:1+t.dice.IntN(2)]
}

func (t *randomTrader) withStake(this, other ledger.Ref) []ledger.Message {
	switch t.dice.IntN(9) {
	case 0:
		return []ledger.Message{ledger.SplitStake{Stake: this, Amount: ledger.FrostPerWAL}}
	case 1:
		return []ledger.Message{ledger.JoinStake{First: this, Second: other}}
	case 2:
		return []ledger.Message{ledger.Redelegate{Stake: this, To: t.randomNode()}}
	case 3:
		return []ledger.Message{ledger.TransferObject{Object: this, To: t.randomFriend()}}
	case 4, 5:
		return []ledger.Message{ledger.RequestWithdraw{Stake: this}}
	}
	return []ledger.Message{ledger.Withdraw{Stake: this}}
}

func (t *randomTrader) randomNode() committee.NodeID { return t.nodes[t.dice.IntN(len(t.nodes))] }

func (t *randomTrader) randomFriend() ledger.Address { return t.friends[t.dice.IntN(len(t.friends))] }

// inventBlob returns the root and the size of a blob that has no content.
func (t *randomTrader) inventBlob() (root shard.Hash, size uint64) {
	return sha256.Sum256(binary.LittleEndian.AppendUint64([]byte("traded"), t.dice.Uint64())), 1 + t.dice.Uint64N(1<<16)
}
