package keyclient

import (
	"context"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"time"

	"filippo.io/age"

	"github.com/floe-storage/floe/access/policy"
	"github.com/floe-storage/floe/access/request"
	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
)

// A reader keeps the keys that it has got, and may ask for keys that no file has yet. So a resource that many
// files share has a name that only their owner can compute, and the name changes when somebody stops being a reader.

const (
	// shortName is how long a name lasts if the ledger cannot tell when somebody stops being a reader, in ms.
	shortName = 30_000
	// clockMargin is how far the writer's clock and the time by which nodes decide can be apart, in ms.
	clockMargin = uint64(2 * request.Window / time.Millisecond)
)

// keySharing says which files have the same key of the network.
type keySharing int

const (
	withinSealer keySharing = iota // for a subscription, as withinOwner
	withinOwner                    // the files of an owner and a day, until somebody stops being a reader
	withinDay
)

// policyView is what a writer knows about a policy at a moment.
type policyView struct {
	record      ledger.Policy
	rule        policy.Expression
	revocations ledger.Revocations
	namedDays   bool   // all nodes know the day of a policy.NamedDayResource
	now         uint64 // ms since 1970
}

// viewPolicy reads a policy from the ledger.
func (c *Client) viewPolicy(ctx context.Context, id committee.ObjectID) (v policyView, err error) {
	err = c.cfg.Ledger.View(ctx, func(r ledger.Reader, _ uint64) (err error) {
		v, err = readPolicyView(r, id, uint64(time.Now().UnixMilli())) //nolint:gosec // after 1970
		return err
	})
	return v, err
}

func readPolicyView(r ledger.Reader, id committee.ObjectID, now uint64) (v policyView, err error) {
	if v.record, err = ledger.ReadPolicy(r, id); err != nil {
		return v, err
	}
	if v.rule, err = policy.Parse(v.record.Rule); err != nil {
		return v, err
	}
	if v.revocations, err = ledger.ReadRevocations(r, v.record); err != nil {
		return v, err
	}
	system, err := ledger.ReadSystem(r)
	v.namedDays, v.now = system.KnowsRevocations(), now
	return v, err
}

// newResource returns the resource for files that are encrypted now.
func (v policyView) newResource(owner *age.X25519Identity, sharing keySharing) (policy.Resource, error) {
	subscription := v.rule.Uses(policy.KindSubscription)
	switch {
	case sharing == withinDay, subscription && !v.namedDays:
		return policy.DayResource(v.now), nil
	case sharing == withinSealer && !subscription:
		return policy.NewResource(rand.Reader)
	}
	info := fmt.Sprintf("floe/day-name/1 %x %x%s", v.record.ID[:], policy.DayResource(v.now), v.lastLoss())
	if v.mayMissLoss() {
		info += fmt.Sprintf(" %d %d %d", v.record.Version, v.record.Members, v.now/shortName)
	}
	name, err := hkdf.Key(sha256.New, []byte(owner.String()), nil, info, policy.NameSize)
	if err != nil {
		return "", err
	}
	return policy.NamedDayResource(v.now, [policy.NameSize]byte(name)), nil
}

// lastLoss returns a text that changes when somebody stops being a reader. It is empty if nobody has so far.
func (v policyView) lastLoss() string {
	var ended uint64
	for _, end := range v.revocations.Ends {
		if end <= v.now {
			ended = max(ended, end)
		}
	}
	if v.revocations.Height == 0 && ended == 0 {
		return ""
	}
	return fmt.Sprintf(" revoked %d ended %d", v.revocations.Height, ended)
}

// mayMissLoss reports whether somebody can stop being a reader while lastLoss stays the same. That is so around the end of
// an access, too: nodes may still release keys when the writer's clock says that it is over.
func (v policyView) mayMissLoss() bool {
	for _, end := range v.revocations.Ends {
		if max(end, v.now)-min(end, v.now) <= clockMargin {
			return true
		}
	}
	return !v.revocations.Complete
}
