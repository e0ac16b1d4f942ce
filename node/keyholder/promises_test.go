package keyholder_test

import (
	"bytes"
	"crypto/rand"
	"io"
	"os"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/floe-storage/floe/access/curve"
	"github.com/floe-storage/floe/access/ibe"
	"github.com/floe-storage/floe/committee/ledger"
	"github.com/floe-storage/floe/longtest"
	"github.com/floe-storage/floe/node/keyholder"
)

// These tests are named after what the manual's page on policies promises.

func TestLongMembersMakeAKeyWhenTheFirstPolicyAppears(t *testing.T) {
	longtest.SkipUnlessWanted(t)
	t.Parallel()
	w := newKeyedWorld(t, ledger.LatestVersion())
	for i, h := range w.holders {
		if h.Seats() == 0 {
			t.Errorf("member %d has no shares", i)
		}
	}
}

func TestLongMoreThanTwoThirdsOfTheSharesAreNeeded(t *testing.T) {
	longtest.SkipUnlessWanted(t)
	t.Parallel()
	w := newKeyedWorld(t, ledger.LatestVersion())
	var shares []ibe.Share
	for _, h := range w.holders {
		shares = append(shares, h.SharesOf(1)...)
	}
	giveSecret := func(some []ibe.Share) bool {
		seats := make([]uint16, len(some))
		for i, s := range some {
			seats[i] = s.Seat
		}
		var secret curve.Scalar
		for i, factor := range ibe.InterpolationFactors(seats) {
			secret = secret.Add(factor.Mul(some[i].Secret))
		}
		return ibe.Share{Secret: secret}.Public() == w.key(1).Public()
	}
	twoThirds := 2 * len(shares) / 3
	if few, enough := giveSecret(shares[:twoThirds]), giveSecret(shares[:twoThirds+1]); few || !enough {
		t.Errorf("%d of %d shares give the secret: %t; one more: %t", twoThirds, len(shares), few, enough)
	}
}

func TestOnlyTheReaderThatAsksCanOpenAPartOfAKey(t *testing.T) {
	t.Parallel()
	share, identity := ibe.Share{Seat: 1, Secret: curve.NewScalar(5)}, []byte("a file")
	var readers [2]ibe.Requester
	for i := range readers {
		var err error
		if readers[i], err = ibe.NewRequester(rand.Reader); err != nil {
			t.Fatal(err)
		}
	}
	part, err := share.Release(rand.Reader, identity, readers[0].Key)
	if err != nil {
		t.Fatal(err)
	}
	own, other := share.Public().Check(readers[0].Open(part), identity), share.Public().Check(readers[1].Open(part), identity)
	if own != nil || other == nil {
		t.Errorf("the reader: %v; another one: %v", own, other)
	}
}

func TestLongAccountThatHasEncryptedAFileOpensItWithoutTheNetwork(t *testing.T) {
	longtest.SkipUnlessWanted(t)
	t.Parallel()
	w := newKeyedWorld(t, ledger.LatestVersion())
	r, err := age.Decrypt(bytes.NewReader(w.mustSeal(w.client(2))), author)
	if err != nil {
		t.Fatal(err)
	}
	if got, err := io.ReadAll(r); err != nil || string(got) != "the plan" {
		t.Errorf("got %q, %v", got, err)
	}
}

func TestLongOldSharesAreErasedOnceTheKeyIsPassedOn(t *testing.T) {
	longtest.SkipUnlessWanted(t)
	t.Parallel()
	w := newKeyedWorld(t, ledger.LatestVersion())
	w.chain.EndEpoch()
	w.work(holds(2, members), everybody...)
	w.holders[0].SawBlock(w.lastBlock().Add(time.Minute))
	if _, err := w.holders[0].TakeSteps(t.Context()); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(keyholder.SeedFiles(w.seedDir(0))[1]); err == nil || len(w.holders[0].SharesOf(1)) > 0 {
		t.Errorf("the seed: %v; %d shares in memory", err, len(w.holders[0].SharesOf(1)))
	}
}
