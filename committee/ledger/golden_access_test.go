package ledger

import (
	"github.com/floe-storage/floe/access/keygen"
	"github.com/floe-storage/floe/committee"
)

func goldenAccessMessages() []Message {
	object, node := Object(counting[committee.ObjectID](0x10)), counting[committee.NodeID](0x90)
	key := [48]byte{1, 47: 2}
	dispute := keygen.Dispute{Dealer: 0x0102, Seat: 0x0304, Common: key, Challenge: counting[[32]byte](0x20), Response: counting[[32]byte](0x40)}
	return []Message{
		CreatePolicy{Rule: []byte{2}, Frozen: true, Members: []Address{counting[Address](0x70)}},
		ChangePolicy{Policy: object, Rule: []byte{2}, Admin: counting[Address](0x70), Freeze: true},
		ChangePolicyList{Policy: object, List: 0x0102, Remove: []Address{counting[Address](0x30)}, Add: []Address{counting[Address](0x70)}},
		DeletePolicy{Policy: object},
		JoinCeremony{Node: node, Key: key},
		DealShares{Node: node, Attempt: 0x01020304, Deal: []byte{5, 6, 7}},
		CheckShares{Node: node, Attempt: 0x01020304, Disputes: []keygen.Dispute{dispute}},
		ConfirmKey{Node: node, Attempt: 0x01020304, Points: []byte{5, 6, 7}},
		JoinResharing{Node: node, Generation: 0x05060708, Attempt: 0x01020304, Key: key},
		DealResharing{Node: node, Generation: 0x05060708, Attempt: 0x01020304, Deals: []byte{5, 6, 7}},
		CheckResharing{Node: node, Generation: 0x05060708, Attempt: 0x01020304, Disputes: []keygen.Dispute{dispute}},
		ConfirmResharing{Node: node, Generation: 0x05060708, Attempt: 0x01020304, Points: []byte{5, 6, 7}},
		ReportKeyLie{Node: node, Request: []byte{5, 6, 7}, Answer: []byte{8, 9}, Item: 3, Part: 4},
		SetAuditLevel{Policy: object, Level: LevelStrict},
		AnnounceReleases{Releases: []ReleaseName{{Policy: counting[committee.ObjectID](0x10), Name: counting[[32]byte](0x20)}}},
		AccuseDealers{Node: node, Attempt: 0x01020304, Disputes: []keygen.Dispute{dispute}},
		ForKey{Number: 0x01020304, Message: JoinCeremony{Node: node, Key: key}},
		ShowShares{Node: node, Generation: 0x05060708, Proof: keygen.ShareProof{1, 63: 2}},
		ReportLostShares{Node: node, Generation: 0x05060708},
		VoteNextKey{Node: node, Number: 0x01020304},
	}
}

func goldenAccessEvents() []typedEvent {
	object, admin := counting[committee.ObjectID](0x10), counting[Address](0x50)
	return []typedEvent{
		PolicyChanged{Policy: object, Admin: admin, Version: 0x01020304, Frozen: true},
		PolicyListChanged{Policy: object, List: 0x0102, Added: 3, Removed: 4},
		PolicyDeleted{Policy: object, Admin: admin},
		CeremonyStepDone{Epoch: 5, Node: counting[committee.NodeID](0x90), Attempt: 6, Step: 7},
		NetworkKeyMade{Epoch: 5, Key: counting[[32]byte](0x20)},
		ResharingAdvanced{Epoch: 5, Generation: 6, Attempt: 7, Step: 8},
		KeyHoldersChanged{Epoch: 5, Generation: 6},
		KeyLieShown{Epoch: 5, Node: counting[committee.NodeID](0x90)},
		KeyHoldersCalled{Epoch: 5, Number: 6},
		KeyHolderAnswered{Epoch: 5, Node: counting[committee.NodeID](0x90), Number: 6, Lost: true},
		NextKeyVoted{Epoch: 5, Node: counting[committee.NodeID](0x90), Weight: 6},
		NetworkKeyRetired{Epoch: 5, Number: 6, Voted: true},
		ReleasesAnnounced{Account: admin, Count: 3, Paid: 4},
	}
}
