package light

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"time"

	cmtmath "github.com/cometbft/cometbft/libs/math"
	cmttypes "github.com/cometbft/cometbft/types"

	"github.com/floe-storage/floe/committee"
)

const (
	// DefaultTrustPeriod is how long a header is trusted. It is shorter than the time for which validators can
	// be punished for what they signed.
	DefaultTrustPeriod = committee.TrustPeriod

	// maxClockDrift is how far a header may be ahead of our clock. It is far less than the day that is left to prove
	// a lie.
	maxClockDrift = 10 * time.Minute
	maxFetches    = 256 // headers in between that one verification may fetch
)

// trustLevel is how much of the power at a trusted height must have signed a later header: more than this.
var trustLevel = cmtmath.Fraction{Numerator: 1, Denominator: 3}

// quorumLevel takes the place of trustLevel where the signers may have nothing to lose any more.
var quorumLevel = cmtmath.Fraction{Numerator: 2, Denominator: 3}

// errGap says that too few of the trusted validators signed a header, so one in between is needed.
var errGap = errors.New("light: a header in between is needed")

// verifyNext verifies one header, starting from a trusted one. The error is errGap, ErrExpired, ErrClock, or
// says what is wrong with the header. The header's time counts only once its signatures hold, because anybody can
// write any time.
//
// It has the same result as Verify in CometBFT's package light, which would link a whole node into each client.
func verifyNext(trusted, b *cmttypes.LightBlock, period time.Duration, now time.Time) error {
	if isExpired(trusted, period, now) {
		return expiredError(trusted)
	}
	if err := verifySuccessor(trusted, b); err != nil {
		return err
	}
	return checkClock(b, now)
}

// isExpired reports whether a header is too old to vouch for others.
func isExpired(b *cmttypes.LightBlock, period time.Duration, now time.Time) bool {
	return !b.Time.Add(period).After(now)
}

func expiredError(b *cmttypes.LightBlock) error {
	return fmt.Errorf("%w: the header of height %d is of %v", ErrExpired, b.Height, b.Time)
}

// checkClock returns ErrClock if a verified header is too far ahead of the clock.
func checkClock(b *cmttypes.LightBlock, now time.Time) error {
	if !b.Time.Before(now.Add(maxClockDrift)) {
		return fmt.Errorf("%w: it says %v", ErrClock, b.Time)
	}
	return nil
}

// verifySuccessor checks that b follows from a trusted header below it, whatever the time is now.
func verifySuccessor(trusted, b *cmttypes.LightBlock) error {
	if err := b.SignedHeader.ValidateBasic(trusted.ChainID); err != nil {
		return err
	}
	switch {
	case b.Height <= trusted.Height:
		return errors.New("its height is not above the trusted one")
	case !b.Time.After(trusted.Time):
		return fmt.Errorf("its time %v is not after the trusted one, %v", b.Time, trusted.Time)
	case !bytes.Equal(b.ValidatorsHash, b.ValidatorSet.Hash()):
		return errors.New("it names other validators than those that came with it")
	}
	if b.Height == trusted.Height+1 {
		if !bytes.Equal(b.ValidatorsHash, trusted.NextValidatorsHash) {
			return errors.New("the header before announces other validators")
		}
		return b.ValidatorSet.VerifyCommitLight(trusted.ChainID, b.Commit.BlockID, b.Height, b.Commit)
	}
	return verifySigners(trusted, b, trustLevel)
}

// verifySigners checks that validators with more than a share of the power at a trusted header have signed b, and
// that b's own validators have. It returns errGap if too few of the former have.
func verifySigners(trusted, b *cmttypes.LightBlock, share cmtmath.Fraction) error {
	verified := cmttypes.NewSignatureCache()
	err := trusted.ValidatorSet.VerifyCommitLightTrustingWithCache(trusted.ChainID, b.Commit, share, verified)
	if _, few := errors.AsType[cmttypes.ErrNotEnoughVotingPowerSigned](err); few {
		return errGap
	}
	if err != nil {
		return err
	}
	// The source chose these validators, and there may be many. So this comes last.
	return b.ValidatorSet.VerifyCommitLightWithCache(trusted.ChainID, b.Commit.BlockID, b.Height, b.Commit, verified)
}

// verifyEarlier verifies a header that is not above a trusted one, which must not be expired. An honest validator
// signs only a true header, whatever its height. But the validators of an expired header could complete the commit
// of a block that was proposed and not chosen, so such a header needs a quorum of the trusted ones.
func verifyEarlier(trusted, b *cmttypes.LightBlock, period time.Duration, now time.Time) error {
	if isExpired(b, period, now) {
		return verifySigners(trusted, b, quorumLevel)
	}
	return verifySigners(trusted, b, trustLevel)
}

// verifyCommit checks that b's own validators have signed it. That alone proves nothing: b names them itself.
func verifyCommit(b *cmttypes.LightBlock) error {
	return b.ValidatorSet.VerifyCommitLight(b.ChainID, b.Commit.BlockID, b.Height, b.Commit)
}

// verifySkipping verifies target, starting from a trusted header below it. It returns all headers that are
// trusted as a result, in order, with target last. It calls fetch for headers in between.
func verifySkipping(ctx context.Context, fetch func(ctx context.Context, height uint64) (*cmttypes.LightBlock, error),
	trusted, target *cmttypes.LightBlock, period time.Duration, now time.Time,
) ([]*cmttypes.LightBlock, error) {
	var trace []*cmttypes.LightBlock
	ahead := []*cmttypes.LightBlock{target} // a stack: the last one is tried next
	fetched := 0
	for len(ahead) > 0 {
		b := ahead[len(ahead)-1]
		err := verifyNext(trusted, b, period, now)
		switch {
		case err == nil:
			trusted, ahead = b, ahead[:len(ahead)-1]
			trace = append(trace, b)
			continue
		case !errors.Is(err, errGap):
			return nil, fmt.Errorf("header of height %d on the ground of %d: %w", b.Height, trusted.Height, err)
		}
		if fetched++; fetched > maxFetches {
			return nil, ErrFar
		}
		pivot, err := fetch(ctx, uint64(trusted.Height+(b.Height-trusted.Height)/2))
		if err != nil {
			return nil, err
		}
		ahead = append(ahead, pivot)
	}
	return trace, nil
}

// names reports whether b is the header that the root names. A root of height 0 names the header of height 1.
func (r Root) names(b *cmttypes.LightBlock) bool {
	hash := [32]byte(b.Hash())
	if r.Height == 0 {
		hash = [32]byte(b.ValidatorsHash)
	}
	return hash == r.Hash && uint64(b.Height) == max(r.Height, 1)
}

// checkRoot verifies that b is the header that the root names, and its signatures.
func (r Root) checkRoot(b *cmttypes.LightBlock) error {
	if !r.names(b) {
		return fmt.Errorf("the header of height %d is not the one that the trust root names", b.Height)
	}
	return b.ValidatorSet.VerifyCommitLight(r.ChainID, b.Commit.BlockID, b.Height, b.Commit)
}
