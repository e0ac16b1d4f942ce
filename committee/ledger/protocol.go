package ledger

import (
	"errors"
	"fmt"
)

const (
	firstVersion  = 1 // of the rules, as in the first release
	latestVersion = 8

	// ProtocolVersion is the version of the rules in the first release.
	//
	// Deprecated: Use [LatestVersion].
	ProtocolVersion = firstVersion
)

// These versions of the rules changed something. [Machine.ApplyBlock] compares the block's version with them.
const (
	atRiskVersion  = 2 // stake behind a member's signatures stays liable for another epoch
	alikeVersion   = 2 // a complaint costs the accuser as much as the accused together
	depositVersion = 2 // a node gets its deposit back while its pool still has stake of others
	feesVersion    = 2 // fees get no subsidy

	complaintVersion = 3 // complaints can be answered, and are decided when the epoch ends
	liabilityVersion = 3 // stake that left is held for committee.LiabilityPeriod, and evidence counts for as long
	stateVersion     = 3 // records that stay in the state need a deposit, and empty accounts are removed

	remainderVersion = 4 // accounts may have less than the deposit, and then pay for their records
	accessVersion    = 4 // policies, and the key that enforces them

	reshareVersion = 5 // the holders of that key pass it on to later committees
	marketVersion  = 5 // access to the files of a policy can be sold, and can end
	auditVersion   = 5 // members report how they have audited each other, and rewards follow from that

	orderVersion   = 6 // one transaction registers and certifies blobs that nodes have taken before
	levelVersion   = 6 // policies have audit levels
	disputeVersion = 6 // wrong accusations cost stake in the ceremony that makes the key, too
	placeVersion   = 6 // holders of the key that stay keep their places
	giftVersion    = 6 // an account can pay for the access of another one
	shownVersion   = 6 // reporters of audits cannot avoid to show a symbol, neither with a blob that never was nor by being late

	packedVersion = 7 // reports of audits have four bits for each member
)

// LatestVersion returns the latest version of the rules that this program knows. New networks begin with it.
func LatestVersion() uint64 { return latestVersion }

// ErrProtocol says that the network has moved to a version of the rules that this program does not know. Only a
// newer release can continue.
var ErrProtocol = errors.New("ledger: the network runs by rules that this program does not know")

// Version returns the version of the rules in the running epoch.
func (s System) Version() uint64 {
	if s.Protocol.Start > s.Epoch {
		return s.Protocol.Version - 1 // versions follow each other
	}
	return s.Protocol.Version
}

// CheckProtocol returns [ErrProtocol] if this program must not apply the block after the state r. A version is
// in force from the block after the one that begins its first epoch.
func CheckProtocol(r Reader) error {
	s, err := ReadSystem(r)
	if err != nil {
		return err
	}
	if v := s.Version(); v > latestVersion {
		return fmt.Errorf("%w: version %d since epoch %d, the latest known is %d", ErrProtocol, v, s.Protocol.Start, latestVersion)
	}
	return nil
}

// A laterMessage was added after the first version of the rules.
type laterMessage interface {
	sinceVersion() uint64 // the first version of the rules that has the message
}

// requireKnownMessages refuses messages that this network does not have. Older programs, which do not know
// them, refuse them in the same way, so the transaction must not cost anything.
func (u *rules) requireKnownMessages(messages []Message) *Error {
	for _, m := range messages {
		later, ok := m.(laterMessage)
		if ok && later.sinceVersion() > u.version || m.kind() == kindEndEpoch && u.timekeeper == (Address{}) {
			return refuse(CodeMalformed, "%v: message of an unknown kind", ErrTx)
		}
	}
	return nil
}
