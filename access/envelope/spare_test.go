package envelope_test

import (
	"bytes"
	"crypto/rand"
	"errors"
	"testing"

	"filippo.io/age"

	"github.com/floe-storage/floe/access/curve"
	"github.com/floe-storage/floe/access/envelope"
	"github.com/floe-storage/floe/access/ibe"
	"github.com/floe-storage/floe/access/policy"
	"github.com/floe-storage/floe/access/request"
)

var errDeadKey = errors.New("the key is dead")

func mustHave[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// A file's key is dead. Strangers can put spares beside it, too.
func TestOnlyASpareWithTheKeyOfTheFileOpensIt(t *testing.T) {
	t.Parallel()
	dead, next := ibe.Share{Secret: curve.NewScalar(5)}, ibe.Share{Secret: curve.NewScalar(7)}
	author, item := mustHave(age.GenerateX25519Identity()), request.Item{Policy: policy.ID{1}, Resource: policy.DayResource(0)}
	newHeader := func() []byte {
		return envelope.HeaderOf(mustHave(envelope.NewHead(&envelope.Recipient{Network: "test", Item: item, Key: dead.Public()}, author.Recipient())))
	}
	header := newHeader()
	lock := mustHave(envelope.Locks(header))[0]
	right := mustHave(envelope.NewSpare(header, lock, author, next.Public()))
	ofOtherFile := mustHave(envelope.NewSpare(newHeader(), lock, author, next.Public()))
	ofOtherKey := mustHave(envelope.NewSpare(header, lock, author, ibe.Share{Secret: curve.NewScalar(9)}.Public()))
	otherPolicy := lock
	otherPolicy.Item.Policy[0]++
	ofOtherPolicy := mustHave(envelope.NewSpare(header, otherPolicy, author, next.Public()))
	ofDeadKey := mustHave(envelope.NewSpare(header, lock, author, dead.Public()))
	wrong := []string{"", "nonsense", right[:100], ofOtherKey, ofOtherFile, ofOtherPolicy}
	for name, tt := range map[string]struct {
		spares []string
		denied bool
		want   error
	}{
		"none":                       {want: errDeadKey},
		"wrong ones":                 {spares: wrong, want: errDeadKey},
		"the right one after these":  {spares: append(wrong, right)},
		"the policy does not let in": {spares: []string{right}, denied: true, want: envelope.ErrDenied},
		"nor behind a dead spare":    {spares: []string{ofDeadKey, right}, denied: true, want: envelope.ErrDenied},
	} {
		reader := &envelope.Identity{
			Spares: func(envelope.Lock) ([]byte, []string, error) { return header, tt.spares, nil },
			Derive: func(l envelope.Lock) (public ibe.PublicKey, key ibe.IdentityKey, err error) {
				switch {
				case l.Key == lock.Key:
					return public, key, errDeadKey
				case l.Key != request.KeyID(next.Public()):
					return public, key, envelope.ErrNoSuchKey
				case tt.denied:
					return public, key, envelope.ErrDenied
				}
				requester := mustHave(ibe.NewRequester(rand.Reader))
				sealed, err := next.Release(rand.Reader, policy.Identity(l.Network, l.Item.Policy, l.Item.Resource), requester.Key)
				return next.Public(), requester.Open(sealed), err
			},
		}
		got, err := age.DecryptHeader(header, reader)
		if !errors.Is(err, tt.want) || err == nil && !bytes.Equal(got, mustHave(age.DecryptHeader(header, author))) {
			t.Errorf("%s: got %v, want %v", name, err, tt.want)
		}
	}
}

func TestASpareUnderADeadKeyDoesNotHideThePolicysRefusal(t *testing.T) {
	t.Parallel()
	living, dead := ibe.Share{Secret: curve.NewScalar(5)}.Public(), ibe.Share{Secret: curve.NewScalar(7)}.Public()
	author, item := mustHave(age.GenerateX25519Identity()), request.Item{Policy: policy.ID{1}, Resource: policy.DayResource(0)}
	header := envelope.HeaderOf(mustHave(envelope.NewHead(&envelope.Recipient{Network: "test", Item: item, Key: living}, author.Recipient())))
	reader := &envelope.Identity{
		Spares: func(l envelope.Lock) ([]byte, []string, error) {
			return header, []string{mustHave(envelope.NewSpare(header, l, author, dead))}, nil
		},
		Derive: func(l envelope.Lock) (public ibe.PublicKey, key ibe.IdentityKey, err error) {
			if l.Key == request.KeyID(dead) {
				return public, key, errDeadKey
			}
			return public, key, envelope.ErrDenied
		},
	}
	if _, err := age.DecryptHeader(header, reader); !errors.Is(err, envelope.ErrDenied) {
		t.Errorf("got %v, want a refusal", err)
	}
}
