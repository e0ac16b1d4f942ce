package ledger

// These kinds of messages pass the network's key on to other holders, and replace it.
const (
	kindJoinResharing    byte = 104
	kindDealResharing    byte = 105
	kindCheckResharing   byte = 106
	kindConfirmResharing byte = 107
	kindReportKeyLie     byte = 108

	kindForKey           byte = 155
	kindShowShares       byte = 156
	kindReportLostShares byte = 157
	kindVoteNextKey      byte = 158
)

// reshareMessageCodec is messageCodec for the kinds above.
func reshareMessageCodec(kind byte) (recordCodec[Message], bool) {
	switch kind {
	case kindJoinResharing:
		return codecOf[Message, JoinResharing](), true
	case kindDealResharing:
		return codecOf[Message, DealResharing](), true
	case kindCheckResharing:
		return codecOf[Message, CheckResharing](), true
	case kindConfirmResharing:
		return codecOf[Message, ConfirmResharing](), true
	case kindReportKeyLie:
		return codecOf[Message, ReportKeyLie](), true
	case kindForKey:
		return codecOf[Message, ForKey](), true
	case kindShowShares:
		return codecOf[Message, ShowShares](), true
	case kindReportLostShares:
		return codecOf[Message, ReportLostShares](), true
	case kindVoteNextKey:
		return codecOf[Message, VoteNextKey](), true
	}
	return marketMessageCodec(kind)
}
