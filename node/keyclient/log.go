package keyclient

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/floe-storage/floe/access/ibe"
	"github.com/floe-storage/floe/access/releases"
	"github.com/floe-storage/floe/access/request"
	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/node/releaselog"
)

// LoggedRelease is a key that nodes have released to a reader.
type LoggedRelease struct {
	releases.Release

	Nodes     int  // that have noted it
	Proven    int  // of these, how many can no longer deny it, because the ledger has the root of their log
	Announced bool // the ledger has the reader's announcement, which a strict policy wants before the release
}

// ReleasesUnder returns the keys that were released in an epoch under a policy of the client's account, in the order of
// their times. Announced releases are among them even if no node has noted them. faults says which nodes do not answer, or
// lie about their logs. Each reader needs more than two thirds of the nodes' seats, so a release is missing only if nearly
// as many nodes fail.
func (c *Client) ReleasesUnder(ctx context.Context, id committee.ObjectID, e committee.Epoch) (found []LoggedRelease, faults []error, err error) {
	k, err := c.networkKey(ctx, currentID)
	if err != nil {
		return nil, nil, err
	}
	requester, err := ibe.NewRequester(rand.Reader) // the request asks for no key, but has to name one
	if err != nil {
		return nil, nil, err
	}
	admin, _, err := c.newRequest(ctx, k, []request.Item{{Policy: id, Resource: releases.ListResource()}}, requester)
	if err != nil {
		return nil, nil, err
	}
	type log struct {
		places []releases.Place
		proven bool
		own    []releases.Place // that the node never reports
		err    error
	}
	logs := make([]log, len(k.record.Holders))
	var group sync.WaitGroup
	for i, h := range k.record.Holders {
		group.Go(func() {
			logs[i].places, logs[i].proven, logs[i].err = c.listReleases(ctx, h, admin, e)
			own, _, err := c.listReleases(ctx, h, admin, e|committee.Epoch(releases.OwnLog)) // no release is in both
			logs[i].own, logs[i].err = own, errors.Join(logs[i].err, err)
		})
	}
	group.Wait()
	byName, err := c.announcedUnder(ctx, id, e)
	if err != nil {
		return nil, nil, err
	}
	for i, l := range logs {
		if l.err != nil {
			faults = append(faults, fmt.Errorf("node %v: %w", k.record.Holders[i].Node, l.err))
		}
		for at, p := range slices.Concat(l.places, l.own) {
			r := byName[p.Release.Name]
			if r == nil {
				r = &LoggedRelease{Release: p.Release}
				byName[p.Release.Name] = r
			}
			if r.Nodes++; l.proven && at < len(l.places) {
				r.Proven++
			}
		}
	}
	for _, r := range byName {
		found = append(found, *r)
	}
	slices.SortFunc(found, func(a, b LoggedRelease) int {
		if a.Time != b.Time {
			return int(min(max(int64(a.Time-b.Time), -1), 1)) //nolint:gosec // the difference wraps around to the right sign
		}
		return bytes.Compare(a.Name[:], b.Name[:])
	})
	return found, faults, nil
}

// announcedUnder returns the releases under a policy that readers have announced in an epoch, by name.
func (c *Client) announcedUnder(ctx context.Context, id committee.ObjectID, e committee.Epoch) (found map[[32]byte]*LoggedRelease, err error) {
	err = c.cfg.Ledger.View(ctx, func(r ledger.Reader, _ uint64) error {
		found = map[[32]byte]*LoggedRelease{}
		return ledger.AscendAnnouncedReleases(r, id, e, func(a ledger.AnnouncedRelease) bool {
			found[a.Name] = &LoggedRelease{Release: releases.Release{Name: a.Name, Policy: id, Account: a.Account, Time: a.Time}, Announced: true}
			return true
		})
	})
	return found, err
}

// listReleases returns what one node has noted. If the ledger has the root of its log, all of it is proven.
func (c *Client) listReleases(ctx context.Context, h ledger.KeyHolder, admin *request.Request, e committee.Epoch) (all []releases.Place, proven bool, err error) {
	committed, err := c.commitmentOf(ctx, h.Node, e)
	if err != nil {
		return nil, false, err
	}
	q := releases.Question{Epoch: uint32(e), Admin: admin}
	for {
		a, err := c.askLog(ctx, h, &q)
		if err != nil {
			return nil, false, err
		}
		for _, p := range a.Places {
			if p.Index < q.From || p.Release.Policy != admin.Items[0].Policy || committed != nil && committed.Check(p) != nil {
				return nil, false, releases.ErrProof
			}
			q.From = p.Index + 1
		}
		if all = append(all, a.Places...); len(a.Places) < releases.MaxPlaces {
			return all, committed != nil, nil
		}
	}
}

// commitmentOf returns the root of a node's log that the ledger has, or nil if it has none.
func (c *Client) commitmentOf(ctx context.Context, node committee.NodeID, e committee.Epoch) (found *releases.Commitment, err error) {
	err = c.cfg.Ledger.View(ctx, func(r ledger.Reader, _ uint64) error {
		report, err := ledger.ReadReleaseReport(r, node, e)
		if refusal, ok := errors.AsType[*ledger.Error](err); ok && refusal.Code == ledger.CodeNotFound {
			found = nil
			return nil
		}
		found = &releases.Commitment{Count: report.Count, Root: report.Root}
		return err
	})
	return found, err
}

// ErrNotReported says that the ledger does not have the root of a node's log yet.
var ErrNotReported = errors.New("keyclient: the node has not reported its log to the ledger yet")

// IsLogged reports whether a node has noted the release of an item in its log of an epoch. It is false only if the node has
// proven that. With the node's signed answer to the request, that shows that the node has lied. Errors: [ErrNotReported],
// [releases.ErrProof].
func (c *Client) IsLogged(ctx context.Context, h ledger.KeyHolder, r *request.Request, item int, e committee.Epoch) (bool, error) {
	return c.isNameLogged(ctx, h, releases.NameOf(r.Hash(), item), e)
}

func (c *Client) isNameLogged(ctx context.Context, h ledger.KeyHolder, name [32]byte, e committee.Epoch) (bool, error) {
	committed, err := c.commitmentOf(ctx, h.Node, e)
	if err != nil {
		return false, err
	}
	if committed == nil {
		return false, ErrNotReported
	}
	a, err := c.askLog(ctx, h, &releases.Question{Epoch: uint32(e), Name: name})
	if err != nil {
		return false, err
	}
	return committed.Contains(name, a.Places)
}

// LogProof is what one node can prove about a release.
type LogProof struct {
	Node   committee.NodeID
	Logged bool  // the release is in its log
	Err    error // the node has proven nothing: see [Client.IsLogged]
}

// ProveRelease asks each holder for the proof that a release is in its log of an epoch, or that it is not. announced
// reports whether the ledger has the reader's announcement; the ledger proves that itself, whatever the answer is.
func (c *Client) ProveRelease(ctx context.Context, id committee.ObjectID, name [32]byte, e committee.Epoch) (announced bool, proofs []LogProof, err error) {
	k, err := c.networkKey(ctx, currentID)
	if err != nil {
		return false, nil, err
	}
	found, err := c.announcedUnder(ctx, id, e)
	if err != nil {
		return false, nil, err
	}
	proofs = make([]LogProof, len(k.record.Holders))
	var group sync.WaitGroup
	for i, h := range k.record.Holders {
		group.Go(func() {
			proofs[i].Node = h.Node
			proofs[i].Logged, proofs[i].Err = c.isNameLogged(ctx, h, name, e)
		})
	}
	group.Wait()
	return found[name] != nil, proofs, nil
}

func (c *Client) askLog(ctx context.Context, h ledger.KeyHolder, q *releases.Question) (*releases.Answer, error) {
	ctx, cancel := context.WithTimeout(ctx, holderTimeout)
	defer cancel()
	a := &releases.Answer{}
	return a, callHolder(ctx, c.cfg.Host, h.Peer, releaselog.Protocol, q, a)
}
