package ledger

// These kinds of messages sell and give access to files.
const (
	kindSetOffer    byte = 94
	kindBuyAccess   byte = 95
	kindGrantAccess byte = 96

	kindReportReleases byte = 97

	kindGiveAccess byte = 125

	kindRequireRule byte = 170
)

// marketMessageCodec is messageCodec for the kinds above.
func marketMessageCodec(kind byte) (recordCodec[Message], bool) {
	switch kind {
	case kindSetOffer:
		return codecOf[Message, SetOffer](), true
	case kindBuyAccess:
		return codecOf[Message, BuyAccess](), true
	case kindGrantAccess:
		return codecOf[Message, GrantAccess](), true
	case kindGiveAccess:
		return codecOf[Message, GiveAccess](), true
	case kindRequireRule:
		return codecOf[Message, RequireRule](), true
	case kindReportReleases:
		return codecOf[Message, ReportReleases](), true
	}
	return levelMessageCodec(kind)
}
