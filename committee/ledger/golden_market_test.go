package ledger

import "github.com/floe-storage/floe/committee"

func goldenMarketMessages() []Message {
	policy := counting[committee.ObjectID](0x10)
	return []Message{
		SetOffer{Policy: Object(policy), List: 0x0102, Price: 0x03, Period: 0x04, About: "songs"},
		BuyAccess{Policy: policy, List: 0x0102, Periods: 0x03, Period: 0x04, MaxPrice: 0x05},
		GiveAccess{BuyAccess{Policy: policy, List: 0x0102, Periods: 0x03, Period: 0x04, MaxPrice: 0x05}, counting[Address](0x70)},
		RequireRule{Policy: policy, Version: 0x03},
		GrantAccess{Policy: Object(policy), List: 0x0102, Until: 0x03, Accounts: []Address{counting[Address](0x70)}},
		ReportReleases{Node: counting[committee.NodeID](0x90), Epoch: 0x03, Count: 0x04, Root: counting[[32]byte](0x20)},
	}
}

func goldenMarketEvents() []typedEvent {
	policy, buyer, seller := counting[committee.ObjectID](0x10), counting[Address](0x50), counting[Address](0x70)
	return []typedEvent{
		OfferChanged{Policy: policy, Seller: seller, List: 0x0102, Price: 0x03, Period: 0x04},
		AccessBought{Policy: policy, List: 0x0102, Buyer: buyer, Seller: seller, Paid: 0x03, From: 0x04, Until: 0x05},
		AccessGiven{Policy: policy, List: 0x0102, Buyer: buyer, Reader: buyer, Seller: seller, Paid: 0x03, From: 0x04, Until: 0x05},
		AccessGranted{Policy: policy, List: 0x0102, Accounts: 0x03, Until: 0x04},
		ReleasesReported{Node: counting[committee.NodeID](0x90), Epoch: 0x03, Count: 0x04},
	}
}
