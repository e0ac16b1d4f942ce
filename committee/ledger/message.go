package ledger

import "github.com/floe-storage/floe/shard/bcs"

// Message is one step of a transaction.
type Message interface {
	kind() byte
	// work returns the units of work that the message takes; see Work.
	work() uint64
	// apply applies the message for the sender. If it refuses, the state may be half changed, and the caller
	// discards the changes.
	apply(x *execution) *Error
}

// These are the kinds of messages, as they stand in a transaction. A number never changes its meaning.
const (
	kindSend     byte = 1
	kindTransfer byte = 2
	kindReserve  byte = 3
	kindRegister byte = 4
	kindCertify  byte = 5
	kindExtend   byte = 6
	kindDelete   byte = 7

	kindBurnFunds      byte = 8
	kindReserveFor     byte = 10
	kindSplitSize      byte = 11
	kindSplitEpoch     byte = 12
	kindFuse           byte = 13
	kindDestroyStorage byte = 14
	kindExtendWith     byte = 15
	kindBurnBlob       byte = 16
	kindAttributes     byte = 17
	kindShare          byte = 18
	kindFund           byte = 19
	kindExtendShared   byte = 20
	kindInvalidate     byte = 21
	kindCreatePool     byte = 30
	kindRegisterPooled byte = 31
	kindExtendPool     byte = 32
	kindGrowPool       byte = 33
	kindShrinkPool     byte = 34
	kindDestroyPool    byte = 35
	kindFundPool       byte = 36
	kindUnfundPool     byte = 37
	kindLimitPool      byte = 38
	kindRegisterNode   byte = 40
	kindUpdateNode     byte = 41
	kindVotePrices     byte = 42
	kindSetCommission  byte = 43
	kindRotateKey      byte = 44
	kindCollect        byte = 45
	kindExitNode       byte = 46
	kindReportSync     byte = 47
	kindTransferNode   byte = 48
	kindAnswer         byte = 49

	kindStake           byte = 50
	kindRequestWithdraw byte = 51
	kindWithdraw        byte = 52
	kindSplitStake      byte = 53
	kindJoinStake       byte = 54
	kindRedelegate      byte = 55

	kindFulfillOrder byte = 134
)

// messageCodec returns the codec for a kind of message.
func messageCodec(kind byte) (recordCodec[Message], bool) {
	switch kind {
	case kindSend:
		return codecOf[Message, Send](), true
	case kindTransfer:
		return codecOf[Message, TransferObject](), true
	case kindReserve:
		return codecOf[Message, ReserveStorage](), true
	case kindRegister:
		return codecOf[Message, RegisterBlob](), true
	case kindCertify:
		return codecOf[Message, CertifyBlob](), true
	case kindExtend:
		return codecOf[Message, ExtendBlob](), true
	case kindDelete:
		return codecOf[Message, DeleteBlob](), true
	case kindBurnFunds:
		return codecOf[Message, BurnFunds](), true
	case kindReserveFor:
		return codecOf[Message, ReserveStorageFor](), true
	case kindSplitSize:
		return codecOf[Message, SplitStorageBySize](), true
	case kindSplitEpoch:
		return codecOf[Message, SplitStorageByEpoch](), true
	case kindFuse:
		return codecOf[Message, FuseStorage](), true
	case kindDestroyStorage:
		return codecOf[Message, DestroyStorage](), true
	case kindExtendWith:
		return codecOf[Message, ExtendBlobWithStorage](), true
	case kindBurnBlob:
		return codecOf[Message, BurnBlob](), true
	case kindAttributes:
		return codecOf[Message, SetAttributes](), true
	case kindShare:
		return codecOf[Message, ShareBlob](), true
	case kindFund:
		return codecOf[Message, FundBlob](), true
	case kindExtendShared:
		return codecOf[Message, ExtendSharedBlob](), true
	case kindInvalidate:
		return codecOf[Message, InvalidateBlob](), true
	case kindCreatePool:
		return codecOf[Message, CreatePool](), true
	case kindRegisterPooled:
		return codecOf[Message, RegisterPooledBlob](), true
	case kindExtendPool:
		return codecOf[Message, ExtendPool](), true
	case kindGrowPool:
		return codecOf[Message, GrowPool](), true
	case kindShrinkPool:
		return codecOf[Message, ShrinkPool](), true
	case kindDestroyPool:
		return codecOf[Message, DestroyPool](), true
	case kindFundPool:
		return codecOf[Message, FundPool](), true
	case kindUnfundPool:
		return codecOf[Message, UnfundPool](), true
	case kindLimitPool:
		return codecOf[Message, LimitPool](), true
	case kindRenewPool:
		return codecOf[Message, RenewPool](), true
	case kindLabelPool:
		return codecOf[Message, LabelPool](), true
	case kindRegisterNode:
		return codecOf[Message, RegisterNode](), true
	case kindUpdateNode:
		return codecOf[Message, UpdateNode](), true
	case kindVotePrices:
		return codecOf[Message, VotePrices](), true
	case kindSetCommission:
		return codecOf[Message, SetCommission](), true
	case kindRotateKey:
		return codecOf[Message, RotateKey](), true
	case kindCollect:
		return codecOf[Message, CollectCommission](), true
	case kindExitNode:
		return codecOf[Message, ExitNode](), true
	case kindReportSync:
		return codecOf[Message, ReportSync](), true
	case kindAnswer:
		return codecOf[Message, AnswerComplaints](), true
	case kindTransferNode:
		return codecOf[Message, TransferNode](), true
	case kindStake:
		return codecOf[Message, Stake](), true
	case kindRequestWithdraw:
		return codecOf[Message, RequestWithdraw](), true
	case kindWithdraw:
		return codecOf[Message, Withdraw](), true
	case kindSplitStake:
		return codecOf[Message, SplitStake](), true
	case kindJoinStake:
		return codecOf[Message, JoinStake](), true
	case kindRedelegate:
		return codecOf[Message, Redelegate](), true
	case kindGuardPool:
		return codecOf[Message, GuardPool](), true
	case kindFulfillOrder:
		return codecOf[Message, FulfillOrder](), true
	}
	if k, ok := auditMessageCodec(kind); ok {
		return k, true
	}
	return voteMessageCodec(kind)
}

func encodeMessage(e *bcs.Encoder, m Message) {
	e.U8(m.kind())
	if k, ok := messageCodec(m.kind()); ok {
		k.write(&codec{out: e}, m)
	}
}

func decodeMessage(d *bcs.Decoder) Message {
	k, ok := messageCodec(d.U8())
	if !ok {
		d.Fail("message of an unknown kind")
		return nil
	}
	return k.read(&codec{in: d})
}
