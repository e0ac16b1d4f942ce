package keyclient

import (
	"crypto/rand"
	"errors"
	"strings"
	"testing"

	"filippo.io/age"

	"github.com/floe-storage/floe/access/curve"
	"github.com/floe-storage/floe/access/envelope"
	"github.com/floe-storage/floe/access/ibe"
	"github.com/floe-storage/floe/access/policy"
	"github.com/floe-storage/floe/access/request"
	"github.com/floe-storage/floe/committee"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/committee/ledgerrpc"
	"github.com/floe-storage/floe/committee/ledgerrpc/rpctest"
)

func newShare(t *testing.T) ibe.Share {
	t.Helper()
	s, err := curve.RandomScalar(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	return ibe.Share{Seat: 1, Secret: s}
}

// A sealer gives out no head that its readers could not open, whatever the network answers.
func TestFilesAreTriedOutBeforeTheyAreStored(t *testing.T) {
	t.Parallel()
	owner, err := age.GenerateX25519Identity()
	if err != nil {
		t.Fatal(err)
	}
	share := newShare(t)
	item := request.Item{Policy: policy.ID{1}, Resource: policy.DayResource(0)}
	for name, tt := range map[string]struct {
		secret ibe.Share
		opens  bool
	}{"the right key": {share, true}, "another key": {newShare(t), false}} {
		s := &Sealer{to: &envelope.Recipient{Network: "test", Item: item, Key: share.Public()}, owner: owner}
		s.network = &envelope.Identity{Derive: func(l envelope.Lock) (ibe.PublicKey, ibe.IdentityKey, error) {
			requester, err := ibe.NewRequester(rand.Reader)
			if err != nil {
				return ibe.PublicKey{}, ibe.IdentityKey{}, err
			}
			sealed, err := tt.secret.Release(rand.Reader, policy.Identity(l.Network, l.Item.Policy, l.Item.Resource), requester.Key)
			return share.Public(), requester.Open(sealed), err
		}}
		head, err := s.NewHead()
		if (err == nil) != tt.opens || err != nil && !strings.Contains(err.Error(), "so it is not stored") {
			t.Errorf("%s: got %d bytes and %v", name, len(head), err)
		}
	}
}

// Nothing is encrypted under a policy that does not exist, or that nobody can satisfy.
func TestSealingRefusals(t *testing.T) {
	t.Parallel()
	genesis := rpctest.Genesis(4)
	genesis.Version = ledger.LatestVersion()
	chain := rpctest.New(t, genesis)
	never, err := policy.And(policy.List(1), policy.Not(policy.List(1))).Bytes()
	if err != nil {
		t.Fatal(err)
	}
	sent, err := ledgerrpc.NewWallet(chain, rpctest.Account(0)).Send(t.Context(), ledger.CreatePolicy{Rule: never})
	if err != nil {
		t.Fatal(err)
	}
	c := &Client{cfg: Config{Ledger: chain}}
	if _, err := c.NewSealer(t.Context(), sent.Object(0), nil); !errors.Is(err, ErrNobody) {
		t.Errorf("a policy that nobody can satisfy: got %v", err)
	}
	_, err = c.NewSealer(t.Context(), committee.ObjectID{9}, nil)
	if refusal, ok := errors.AsType[*ledger.Error](err); !ok || refusal.Code != ledger.CodeNotFound {
		t.Errorf("an unknown policy: got %v", err)
	}
}
