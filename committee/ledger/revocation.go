package ledger

import (
	"encoding/binary"

	"github.com/floe-storage/floe/access/policy"
	"github.com/floe-storage/floe/committee"
)

// A reader keeps the keys that it has got. So writers that share one key among many files need to know when somebody has
// stopped being a reader.

const (
	revocationVersion = 8 // the ledger notes when an admin may have taken access away

	// maxAccessesRead bounds the records that [ReadRevocations] reads.
	maxAccessesRead = 256
)

// Revocations says when readers of a policy lose their access.
type Revocations struct {
	Height uint64   // of the last block in which the admin may have taken access away; 0: never
	Ends   []uint64 // ms since 1970, past and future: when access ends by itself
	// Complete says that no reader loses access at any other time. It is false before version 8 of the rules, for rules
	// about the owner of an object, and if more than 256 accesses have an end.
	Complete bool
}

// revocationKey returns the key of [Revocations.Height]. A policy has at most one, which its deposit covers.
func revocationKey(id committee.ObjectID) []byte {
	return append([]byte{keyMarket, marketRevocation}, id[:]...)
}

// ReadRevocations returns when readers of a policy lose their access.
func ReadRevocations(r Reader, p Policy) (Revocations, error) {
	system, err := ReadSystem(r)
	if err != nil {
		return Revocations{}, err
	}
	rule, err := policy.Parse(p.Rule)
	if err != nil {
		return Revocations{}, err
	}
	namesOwner := rule.Uses(policy.KindOwns) || rule.Uses(policy.KindPool)
	out := Revocations{Complete: system.KnowsRevocations() && !namesOwner}
	if b := r.Get(revocationKey(p.ID)); len(b) == 8 {
		out.Height = binary.BigEndian.Uint64(b)
	}
	if rule.Uses(policy.KindNot) {
		out.Ends = timesIn(rule)
	}
	if !rule.Uses(policy.KindList) { // a subscriber keeps the whole last day
		return out, nil
	}
	ends, all := readAccessEnds(r, p.ID)
	out.Ends, out.Complete = append(out.Ends, ends...), out.Complete && all
	return out, nil
}

// KnowsRevocations reports whether the network notes when access is taken away, and all its nodes know the day of a
// [policy.NamedDayResource].
func (s System) KnowsRevocations() bool { return s.Version() >= revocationVersion }

// timesIn returns the times that a rule names.
func timesIn(rule policy.Expression) (times []uint64) {
	if rule.Kind == policy.KindAfter {
		return []uint64{rule.Time}
	}
	for _, inner := range rule.Inside {
		times = append(times, timesIn(inner)...)
	}
	return times
}

// readAccessEnds returns the ends of the accesses to a policy's lists. It returns false if there are too many.
func readAccessEnds(r Reader, id committee.ObjectID) (ends []uint64, all bool) {
	prefix := append([]byte{keyMarket, marketAccess}, id[:]...)
	r.Ascend(prefix, prefixEnd(prefix), func(key, _ []byte) bool {
		ends = append(ends, binary.BigEndian.Uint64(key[len(key)-8:]))
		return len(ends) <= maxAccessesRead
	})
	if len(ends) > maxAccessesRead {
		return nil, false
	}
	return ends, true
}

// noteRevocation notes that the admin of a policy may have taken access away in this block.
func (x *execution) noteRevocation(id committee.ObjectID) {
	if x.version >= revocationVersion {
		x.state.Set(revocationKey(id), binary.BigEndian.AppendUint64(nil, x.height))
	}
}

// mayExcludeMembers reports whether an account can lose access by coming into a list.
func mayExcludeMembers(rule []byte) bool {
	e, err := policy.Parse(rule)
	return err != nil || e.Uses(policy.KindNot)
}
