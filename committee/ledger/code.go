package ledger

import "fmt"

// Code says why a transaction was refused. Codes are stable: programs may
// depend on them. CodeOK is success.
type Code uint32

// The codes; those after CodeOK say why a transaction was refused.
const (
	CodeOK                Code = 0
	CodeMalformed         Code = 1  // not the canonical bytes of a transaction
	CodeWrongChain        Code = 2  // signed for another network
	CodeBadSignature      Code = 3  // the signature is not by the sender's key
	CodeNonceUsed         Code = 4  // a transaction with this nonce was applied before: a replay
	CodeNonceAhead        Code = 5  // an earlier nonce is missing
	CodeTxExpired         Code = 6  // expired, or valid for too long
	CodeFeeTooLow         Code = 7  // less than the transaction's size and work cost
	CodeInsufficientFunds Code = 8  // the account cannot pay
	CodeNotFound          Code = 9  // no such object
	CodeNotOwner          Code = 10 // the object belongs to another account
	CodeWrongKind         Code = 11 // an object of one kind where another is needed, such as a blob for storage
	CodeBadEpochs         Code = 12 // zero epochs, or further ahead than storage is sold
	CodeBadSize           Code = 13 // a size of zero, or a blob too large for the shards
	CodeNoCapacity        Code = 14 // the network does not have that much space left
	CodeResourceBounds    Code = 15 // the storage begins after the running epoch
	CodeResourceSize      Code = 16 // the storage is smaller than the encoded blob
	CodeBadEncoding       Code = 17 // an encoding that is not supported
	CodeBadBlobID         Code = 18 // the blob ID does not follow from root, size and encoding
	CodeAlreadyCertified  Code = 19
	CodeNotCertified      Code = 20
	CodeExpired           Code = 21 // the object has ended
	CodeBadCertificate    Code = 22 // malformed, badly signed, or about something else
	CodeNoQuorum          Code = 23 // the certificate's signers have too little weight
	CodeWrongEpoch        Code = 24 // the certificate is for another epoch
	CodeBadPersistence    Code = 25 // certified as permanent but registered as deletable, or the reverse
	CodeNotDeletable      Code = 26
	CodeOverflow          Code = 27 // an amount beyond 64 bits
	CodeTooMuchWork       Code = 28 // more work than fits into a block
	CodeBadText           Code = 29 // too long, not UTF-8, or too many
	CodeBadRate           Code = 30 // above the allowed basis points
	CodeBadPossession     Code = 31 // no proof that the sender has the secret key

	CodeInvalidBlob   Code = 40 // the blob is recorded as encoded incorrectly
	CodeShared        Code = 41 // the blob is shared, so its owner cannot do this any more
	CodeNotShared     Code = 42
	CodePooled        Code = 43 // the blob is in a pool, so this works only for the whole pool
	CodeNotAdjacent   Code = 44 // the epochs of the two do not adjoin
	CodeDifferentSize Code = 45 // the storage has another size
	CodeBadAttribute  Code = 46 // not UTF-8, too long, or too many
	CodeNoAttribute   Code = 47 // no attribute to set or to remove
	CodeAlreadyInPool Code = 48 // the pool has this blob already
	CodePoolFull      Code = 49 // the pool has too little room
	CodePoolNotEmpty  Code = 50 // the pool still has blobs
	CodeNobody        Code = 51 // the zero address, which belongs to nobody

	CodeKeyTaken  Code = 70 // another node has registered the key
	CodeNotMember Code = 71 // the node is not in the running epoch's committee
	CodeReported  Code = 72 // the node has nothing to report, or has reported before
	CodeBadShards Code = 73 // not the shards that the node has to report, or out of order
	CodeBadVote   Code = 74 // a price above the limit
	CodeExiting   Code = 75 // the node is leaving

	CodeStakeTooSmall  Code = 100 // less than the minimum stake, or nothing
	CodeStakeRequested Code = 101 // the withdrawal is requested already
	CodeStakeIdle      Code = 102 // the stake serves no committee: withdraw it directly
	CodeStakeServes    Code = 103 // the stake serves a committee: request the withdrawal first
	CodeStakeEarly     Code = 104 // the stake has not left yet
	CodeStakeHeld      Code = 105 // the stake has left, but is held because its node can still be punished
	CodeStakePart      Code = 106 // nothing, or not less than the whole stake
	CodeStakeMismatch  Code = 107 // the two stakes cannot be joined
	CodeSameNode       Code = 108 // the stake is with that node already

	CodeBadParams      Code = 121 // invalid changes of parameters
	CodeAlreadyVoted   Code = 122 // the node's last vote was the same
	CodeAlreadyDecided Code = 123 // decided already
	CodeBadVersion     Code = 124 // not the next version of the rules, or an invalid epoch for it
	CodeBadSequence    Code = 125 // the deny list is not newer than the present one
	CodeWrongNode      Code = 126 // the certificate is about another node

	CodeBadRule      Code = 140 // the rule of a policy is malformed, or there is nothing to change
	CodeFrozen       Code = 141 // the policy can never change again
	CodeInList       Code = 142 // the account is in the list already
	CodeListNotEmpty Code = 143 // the policy still has accounts in its lists
	CodeWrongStep    Code = 144 // the key ceremony is at another step, or needs nothing from this node

	CodeBadDeal       Code = 145 // wrong shares of the network's key, or a wrong accusation about them
	CodeBadOffer      Code = 150 // access is not for sale like that, or costs more now
	CodeBought        Code = 151 // accounts have paid for it, so it cannot be taken back
	CodeWrongTime     Code = 160 // not in this part of the epoch
	CodeBadTranscript Code = 161 // the transcript of audits does not support the report
	CodeBadLevel      Code = 170 // no such audit level, or the policy's readers announce nothing
	CodeAnnounced     Code = 171 // the release was announced before

	CodeOrderExpired Code = 181 // nodes need not keep the blobs of the order any more
	CodeOrderUsed    Code = 182 // the order was fulfilled before

	CodePoolChanged Code = 200 // the pool is no longer as its guard wants it
)

// An Error says why the ledger refused something.
type Error struct {
	Code Code
	Info string // in words, for people
}

// Error returns the reason in words.
func (e *Error) Error() string { return "ledger: " + e.Info }

func refuse(c Code, format string, args ...any) *Error {
	return &Error{Code: c, Info: fmt.Sprintf(format, args...)}
}

// lastCode is the highest code.
const lastCode = CodePoolChanged
