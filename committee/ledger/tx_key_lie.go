package ledger

import (
	"encoding/binary"
	"slices"

	"github.com/floe-storage/floe/access/ibe"
	"github.com/floe-storage/floe/access/policy"
	"github.com/floe-storage/floe/access/request"
	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/shard/bcs"
)

// workKeyLie is for the points of two generations, and for pairings.
const workKeyLie = 12_000

// ReportKeyLie shows that a holder of the network's key has sent a wrong part of a key to a reader. The node loses a part of
// its stake, at most once in an epoch. Anybody may send it, and gains nothing by it. It counts as long as the node
// decided by the ledger at a height at which the present holders had taken over.
type ReportKeyLie struct {
	Node    committee.NodeID
	Request []byte // the canonical bytes of a request.Request
	Answer  []byte // the canonical bytes of the request.Answer that the node has signed
	Item    uint8  // the place of the item with the wrong part
	Part    uint8  // the place of the wrong part
}

func (ReportKeyLie) kind() byte { return kindReportKeyLie }

func (ReportKeyLie) sinceVersion() uint64 { return reshareVersion }

func (ReportKeyLie) work() uint64 { return workPlain + workKeyLie }

func (m *ReportKeyLie) listFields(c *codec) {
	c.nodeID(&m.Node)
	c.bytes(&m.Request, (*request.Request)(nil).MaxSize())
	c.bytes(&m.Answer, MaxTxSize)
	c.u8(&m.Item)
	c.u8(&m.Part)
}

func (m ReportKeyLie) apply(x *execution) *Error {
	r, err := request.Parse(m.Request)
	if err != nil {
		return refuse(CodeBadDeal, "%v", err)
	}
	a, d := &request.Answer{}, bcs.NewDecoder(m.Answer)
	if a.DecodeFrom(d); d.Finish() != nil {
		return refuse(CodeBadDeal, "malformed answer")
	}
	if int(m.Item) >= len(r.Items) || int(m.Item) >= len(a.Releases) || int(m.Part) >= len(a.Releases[m.Item].Parts) {
		return refuse(CodeBadDeal, "the answer has no part %d of item %d", m.Part, m.Item)
	}
	number, isRetired := FindRetiredKey(x.state, r.Key)
	if !isRetired {
		return x.judgeKeyLie(m, r, a)
	}
	var refusal *Error
	x.underKey(number, func() { refusal = x.judgeKeyLie(m, r, a) })
	return refusal
}

// judgeKeyLie punishes a holder if its answer to a request has a wrong part.
func (x *execution) judgeKeyLie(m ReportKeyLie, r *request.Request, a *request.Answer) *Error {
	t, err := ReadKeyTerm(x.state)
	if err != nil {
		return refuse(CodeNotFound, "%v", err)
	}
	if a.Height < t.Height {
		return refuse(CodeExpired, "the answer is of height %d, and the holders have changed at %d", a.Height, t.Height)
	}
	for generation := t.Generation; generation > 0 && generation+1 >= t.Generation; generation-- { // former holders answer for a moment
		k, err := ReadKeyOf(x.state, generation)
		panicIfDamaged(err)
		if err := x.refuseHonest(k, m, r, a); err != nil {
			return err
		}
	}
	return x.punishKeyLie(t, m.Node, r, a)
}

// refuseHonest returns an error if the part of a key is right, or if nobody could make a right one.
func (x *execution) refuseHonest(k NetworkKey, m ReportKeyLie, r *request.Request, a *request.Answer) *Error {
	points, err := ibe.ParseNetworkKey(k.Points)
	panicIfDamaged(err)
	to, err := ibe.ParseRequestKey(r.To[:])
	if err != nil || !to.Matches() || r.Key != request.KeyID(points.Public()) {
		return refuse(CodeBadDeal, "nobody could answer the request rightly")
	}
	part, first := a.Releases[m.Item].Parts[m.Part], uint16(1)
	for _, h := range k.Holders {
		if h.Node == m.Node && part.Seat >= first && part.Seat < first+h.Seats {
			item := r.Items[m.Item]
			key, err := ibe.ParseSealedKey(part.Key[:])
			if err == nil && points.Seat(part.Seat).CheckSealed(key, policy.Identity(x.params.ChainID, item.Policy, item.Resource), to) == nil {
				return refuse(CodeBadDeal, "the part of the key is right")
			}
		}
		first += h.Seats
	}
	return nil
}

// punishKeyLie burns a part of the stake of a holder that has signed an answer.
func (x *execution) punishKeyLie(t KeyTerm, node committee.NodeID, r *request.Request, a *request.Answer) *Error {
	var holders []KeyHolder
	for generation := t.Generation; generation > 0 && generation+1 >= t.Generation; generation-- {
		k, err := ReadKeyOf(x.state, generation)
		panicIfDamaged(err)
		holders = append(holders, k.Holders...)
	}
	if !slices.ContainsFunc(holders, func(h KeyHolder) bool { return h.Node == node && a.Verify(r, h.Peer) == nil }) {
		return refuse(CodeBadDeal, "node %v holds no part of the key, or has not signed the answer", node)
	}
	key, epoch := append([]byte{keyCeremony, keyLieRecord}, node[:]...), binary.BigEndian.AppendUint32(nil, uint32(x.system.Epoch))
	if slices.Equal(x.state.Get(key), epoch) {
		return refuse(CodeReported, "node %v has paid for this in this epoch", node)
	}
	x.state.Set(key, epoch)
	x.emit(KeyLieShown{Epoch: x.system.Epoch, Node: node})
	x.penalizeKeyFault(node)
	return nil
}
