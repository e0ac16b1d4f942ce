package admin

import (
	"fmt"
	"strings"
	"time"

	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/node/auditor"
	"github.com/floe-storage/floe/p2p"
	"github.com/floe-storage/floe/shard"
)

// Status is the state of a node at one moment. Sizes are in bytes.
type Status struct {
	Node   committee.NodeID `json:"node"`
	Peer   string           `json:"peer"`
	Addrs  []string         `json:"addrs"`
	Uptime time.Duration    `json:"uptimeNanos"`

	Version   string   `json:"version"`   // the program's version, as peers see it
	Protocols []string `json:"protocols"` // that it speaks, with their versions

	// Ready reports whether nothing is missing, and Line says it in one line. [Status.Judge] sets both from the other
	// fields.
	Ready   bool     `json:"ready"`
	Line    string   `json:"line"`
	Missing []string `json:"missing"` // what is missing, in a few words each

	Chain   Chain   `json:"chain"`
	Stake   Stake   `json:"stake"`
	Shards  Shards  `json:"shards"`
	Store   Store   `json:"store"`
	Repair  Repair  `json:"repair"`
	Scrub   Scrub   `json:"scrub"`
	Gossip  Gossip  `json:"gossip"`
	Court   Court   `json:"court"`
	Audits  Audits  `json:"audits"`
	Network Network `json:"network"`
	Key     Key     `json:"key"`

	// Fault says what has ended a part of the node; "" while all is well.
	Fault string `json:"fault,omitempty"`
}

// Chain is how far the node has followed the ledger.
type Chain struct {
	ID        string          `json:"id"`
	Epoch     committee.Epoch `json:"epoch"`
	Height    uint64          `json:"height"`
	BlockTime time.Time       `json:"blockTime"` // of the last block, by the network's clock
	Behind    bool            `json:"behind"`    // other nodes have further blocks
	Starting  bool            `json:"starting"`  // since its start, the node has not been as far as the others
	// Lag is how old the last blocks were when they arrived, by our clock. Arrived is when the last one did. See
	// [Lag.Least].
	Lag     time.Duration `json:"lagNanos"`
	Arrived time.Time     `json:"arrived"`
	// Patience is the age of the last block beyond which something is wrong.
	Patience time.Duration `json:"patienceNanos"`
	Bytes    uint64        `json:"bytes"`    // of the ledger's files: blocks, state, snapshots, and the log of consensus
	LogBytes uint64        `json:"logBytes"` // of these, the log of consensus messages
	// Full is when the ledger began to wait here for room on the disk; zero: it does not wait.
	Full time.Time `json:"full,omitzero"`
	// Stalled says that no block comes, why, and what to do; "" while the ledger goes on. [Status.Judge] sets it from
	// the other fields.
	Stalled string `json:"stalled,omitempty"`
}

// Stake is what the ledger says about the node as a candidate.
type Stake struct {
	Registered bool   `json:"registered"`
	Exiting    bool   `json:"exiting"` // it has asked to leave
	Left       bool   `json:"left"`    // it was registered, and has left for good
	Amount     uint64 `json:"amount"`  // FROST
	// Earning is what the node would be paid, in FROST, if the running epoch ended now. Earned is what it was paid
	// for the last epochs, the newest first.
	Earning uint64   `json:"earning"`
	Earned  []Earned `json:"earned,omitempty"`
	// Risks say what the node may lose, and why; empty while all is well.
	Risks []string `json:"risks,omitempty"`
	// Unable says why the node cannot send its reports to the ledger, and what to do; "" if it can. Such a node still
	// serves readers and writers, so it counts as ready.
	Unable string `json:"unable,omitempty"`
}

// Earned is what a node was paid for an epoch, in FROST.
type Earned struct {
	Epoch      committee.Epoch `json:"epoch"`
	Amount     uint64          `json:"amount"`
	Commission uint64          `json:"commission"` // the operator's part of Amount
}

// Shards are the shards that the node holds, takes over or hands over.
type Shards struct {
	Held   []shard.Index `json:"held"`   // in the running committee; empty: the node is not a member
	Moving int           `json:"moving"` // of Held, not complete here yet
	Giving int           `json:"giving"` // kept until other nodes have taken them over
	Moved  uint64        `json:"moved"`  // taken over since the start
	Given  uint64        `json:"givenUp"`
}

// Store describes what is on the disk.
type Store struct {
	Slivers     int    `json:"slivers"`
	SliverBytes uint64 `json:"sliverBytes"`
	DiskBytes   uint64 `json:"diskBytes"`
	DeadBytes   uint64 `json:"deadBytes"`
	FreeBytes   uint64 `json:"freeBytes"`
	Quarantined int    `json:"quarantined"`
	Refused     uint64 `json:"refused"` // writes refused for lack of room, since the start
	Full        bool   `json:"full"`
	Limit       uint64 `json:"limitBytes,omitempty"` // for all files of the node; 0: the whole disk
	Used        uint64 `json:"usedBytes,omitempty"`  // of Limit
	Broken      string `json:"broken,omitempty"`     // what the disk failed to keep
	Aside       bool   `json:"aside"`                // a damaged store was moved aside and kept

	Reclaimed      time.Time `json:"reclaimed"` // when room was last given back; zero: never
	ReclaimedBytes uint64    `json:"reclaimedBytes"`
	ReclaimFault   string    `json:"reclaimFault,omitempty"`
}

// Repair describes what was restored, and what still has to be.
type Repair struct {
	Waiting  int       `json:"waiting"` // blobs to check
	Active   int       `json:"active"`
	Lost     int       `json:"lost"`   // waiting or active blobs that are known to lack something
	Oldest   time.Time `json:"oldest"` // when the oldest of them was lost; zero: none is
	Margins  [5]int    `json:"margins"`
	Restored uint64    `json:"restoredBytes"`
	Pulled   uint64    `json:"pulledBytes"`
	Failures uint64    `json:"failures"`
	Dropped  uint64    `json:"dropped"`
	Liars    int       `json:"liars"`
	// Bound is how many bytes per second the node may pull now, while it serves readers and writers; 0: no bound.
	Bound int64 `json:"boundBytesPerSecond"`
}

// MarginNames name the entries of Repair.Margins. These count the blobs in the queue by how many pairs are left
// beyond the ones that a reader needs, as a share of the greatest possible number.
var MarginNames = [5]string{"unreadable", "<25%", "<50%", "<75%", "<=100%"}

// Scrub is the progress of the slow check that reads everything again.
type Scrub struct {
	Done   float64       `json:"done"`  // of the running pass, 0 to 1
	Ended  time.Time     `json:"ended"` // of the last pass; zero: none has ended
	Bad    uint64        `json:"bad"`   // found since the start
	Period time.Duration `json:"periodNanos"`
}

// Gossip is about what members tell each other of the slivers that they hold.
type Gossip struct {
	Believed  int    `json:"believedBlobs"`    // blobs with remembered announcements
	Announced uint64 `json:"announced"`        // announcements of this node since the start
	Heard     uint64 `json:"heard"`            // of other nodes
	LeftOut   uint64 `json:"leftOut"`          // entries of this node left out for lack of room
	Differing int    `json:"differingMembers"` // that say that they hold another set of blobs than this node
	Patrolled uint64 `json:"patrolledRanges"`
	Found     uint64 `json:"foundLost"` // lost blobs found on patrol
}

// Court is about proofs against blobs that were encoded wrongly.
type Court struct {
	Open     int    `json:"open"`    // blobs with a proof here that the ledger has not recorded yet
	Notices  int    `json:"notices"` // blobs against which other nodes say they have a proof
	Opened   uint64 `json:"opened"`  // proofs found or accepted since the start
	Attested uint64 `json:"attested"`
	Refused  uint64 `json:"refused"` // wrong proofs
	Recorded uint64 `json:"recorded"`
}

// Audits says what comparisons with the other members have shown in the running epoch.
type Audits = auditor.Status

// Network is about the nodes that this node is connected to.
type Network struct {
	Peers     int                    `json:"peers"`
	Members   int                    `json:"members"`   // others in the running committee
	Connected int                    `json:"connected"` // of Members
	Relayed   int                    `json:"relayed"`   // of Connected, only through a relay
	Consensus int                    `json:"consensus"` // peers with which the node exchanges blocks
	Agents    map[string]int         `json:"agents"`    // programs of the connected members, by name
	Others    []string               `json:"others"`    // members that speak other versions of a protocol, a sentence each
	Reach     p2p.Reach              `json:"reach"`
	Traffic   map[string]p2p.Traffic `json:"traffic"` // bytes, by protocol
}

// enoughMembers bounds the members that count for connections: half of them have to be connected. In a larger
// committee, a node keeps only the connections that it needs.
const enoughMembers = 20

// Judge sets Ready, Line and Missing from the other fields, as of now.
func (s *Status) Judge(now time.Time) {
	s.Missing = []string{}
	missing := func(is bool, format string, args ...any) {
		if is {
			s.Missing = append(s.Missing, fmt.Sprintf(format, args...))
		}
	}
	clock := s.Chain.Clock(now)
	s.Chain.Stalled = ""
	if clock == "" {
		s.Chain.Stalled = s.Chain.describeStall(now)
	}
	missing(s.Fault != "", "a part of the node has ended: %s", s.Fault)
	missing(s.Store.Broken != "", "the disk does not keep what is written: replace it and start again")
	missing(s.Chain.Height == 0, "no block is here yet")
	missing(s.Chain.Starting && s.Chain.Height > 0, "it gets the blocks since it was stopped")
	missing(clock != "", "%s", clock)
	missing(s.Chain.Stalled != "", "%s", s.Chain.Stalled)
	alone := s.Network.Connected == 0 && s.Network.Members > 0
	missing(alone, "none of %d other members can be reached: see that this machine is online and that UDP gets through; if they have moved, floe network join with a new card", s.Network.Members)
	missing(!alone && 2*s.Network.Connected < min(s.Network.Members, enoughMembers), "only %d of %d other members are connected", s.Network.Connected, s.Network.Members)
	missing(!s.Network.Reach.Direct && len(s.Network.Reach.Relays) == 0,
		"nobody can dial this node, and no relay has taken it yet: open its UDP port, or have the router forward it and announce the address")
	missing(len(s.Network.Others) > 0, "%s: %s", otherVersions(len(s.Network.Others)), strings.Join(s.Network.Others, ", "))
	missing(s.Shards.Moving > 0, "%s of %d to be taken over", formatCount(s.Shards.Moving, "shard"), len(s.Shards.Held))
	missing(s.Repair.Lost > 0, "%s", s.Repair.describeRestoring(now))
	missing(s.Store.Full, "disk full: writes are refused: make room, or take a larger disk; nothing that was acknowledged is lost")
	s.Ready = len(s.Missing) == 0
	switch {
	case !s.Ready:
		s.Line = "not ready: " + strings.Join(s.Missing, "; ")
	case len(s.Shards.Held) == 0:
		s.Line = fmt.Sprintf("standing by: epoch %d, height %d, no shard assigned%s", s.Chain.Epoch, s.Chain.Height, s.explainIdle())
	default:
		s.Line = fmt.Sprintf("ready: epoch %d, height %d, %s, %s, nothing lost",
			s.Chain.Epoch, s.Chain.Height, formatCount(len(s.Shards.Held), "shard"), formatCount(s.Store.Slivers, "sliver"))
	}
	if s.Stake.Unable != "" {
		s.Line += "; warning: " + s.Stake.Unable
	}
}

// describeRestoring says what the node lacks, and whether it is lost: after its disk was replaced, the node lacks
// everything, but nothing is lost.
func (r *Repair) describeRestoring(now time.Time) string {
	said := fmt.Sprintf("%s to be restored from the other nodes, the oldest for %s", formatCount(r.Lost, "blob"), roundDuration(now.Sub(r.Oldest)))
	if gone := r.Margins[0]; gone > 0 {
		return fmt.Sprintf("%s; of %d too little is left as long as other nodes are away", said, gone)
	}
	return said + "; nothing is lost"
}

// describeStall says that no block comes, and why. It returns "" if blocks come.
func (c *Chain) describeStall(now time.Time) string {
	age := now.Sub(c.BlockTime)
	switch {
	case !c.Full.IsZero():
		return fmt.Sprintf("no block since %s: the disk is full, and the ledger stands still here: make room, and it goes on by itself", c.Full.UTC().Format(time.RFC3339))
	case c.Height > 0 && c.Patience > 0 && age > c.Patience:
		return fmt.Sprintf("the last block is %s old: the ledger stands still, or this node is cut off", roundDuration(age))
	}
	return ""
}

// explainIdle says why a node that lacks nothing has nothing to do, if its operator can change that.
func (s *Status) explainIdle() string {
	switch {
	case !s.Stake.Registered && s.Stake.Left:
		return ": it has left the network, and can be stopped"
	case !s.Stake.Registered:
		return ": it is not registered: floe node register"
	case s.Stake.Exiting:
		return ": it has left, and can be stopped"
	case s.Stake.Amount == 0:
		return fmt.Sprintf(": nothing is staked on it any more: floe stake add %v 1000WAL", s.Node)
	}
	return ""
}

func otherVersions(n int) string { return formatCount(n, "member") + " of other versions" }

func formatCount(n int, of string) string {
	if n == 1 {
		return "1 " + of
	}
	return fmt.Sprintf("%d %ss", n, of)
}

// roundDuration rounds a duration for display.
func roundDuration(d time.Duration) time.Duration {
	if d > time.Minute {
		return d.Round(time.Minute)
	}
	return d.Round(time.Second)
}
