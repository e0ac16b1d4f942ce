package keygen

import (
	"crypto/sha256"
	"encoding/binary"
	"io"

	"github.com/floe-storage/floe/access/curve"
	"github.com/floe-storage/floe/access/ibe"
)

const (
	dealProofTag  = "floe/deal-proof/1\x00"
	shareProofTag = "floe/share-proof/1\x00"

	dealProofSize = 3 * curve.ScalarSize
)

// proveDeal returns the proof that a dealer knows d and the secret that it deals. Without the first, a dispute against it
// could open another dealer's shares. Without the second, it could cancel the secrets of the others and choose the key.
func proveDeal(random io.Reader, session [32]byte, dealer int, d, secret curve.Scalar) ([]byte, error) {
	v, err := curve.RandomScalar(random)
	if err != nil {
		return nil, err
	}
	w, err := curve.RandomScalar(random)
	if err != nil {
		return nil, err
	}
	challenge := dealChallenge(session, dealer, curve.BaseG1(d), curve.BaseG1(v), curve.BaseG2(secret), curve.BaseG2(w))
	return joinScalars(challenge, v.Add(challenge.Mul(d)), w.Add(challenge.Mul(secret))), nil
}

// isProven reports whether a proof is for this deal, by this dealer and in this session.
func (d *openDeal) isProven(proof []byte, session [32]byte, dealer int) bool {
	scalars, ok := splitScalars(proof)
	if !ok {
		return false
	}
	challenge, minus := scalars[0], []curve.Scalar{curve.Scalar{}.Sub(scalars[0])}
	first := curve.BaseG1(scalars[1]).Add(curve.SumG1([]curve.G1{d.random}, minus))
	second := curve.BaseG2(scalars[2]).Add(curve.SumG2(d.points[:1], minus))
	return dealChallenge(session, dealer, d.random, first, d.points[0], second) == challenge
}

func dealChallenge(session [32]byte, dealer int, random, first curve.G1, constant, second curve.G2) curve.Scalar {
	p, q, r, s := random.Bytes(), first.Bytes(), constant.Bytes(), second.Bytes()
	return hashToScalar([]byte(dealProofTag), session[:], binary.LittleEndian.AppendUint16(nil, uint16(dealer)), p[:], q[:], r[:], s[:])
}

// ShareProof shows that a holder has its shares, and reveals nothing about them.
type ShareProof [2 * curve.ScalarSize]byte

// ProveShares returns the proof for all shares of a holder, in the order of their seats. It counts only for the occasion,
// which must name the key. Errors come from random only.
func ProveShares(random io.Reader, occasion [32]byte, shares []ibe.Share) (ShareProof, error) {
	var sum curve.Scalar
	for _, s := range shares {
		sum = sum.Add(s.Secret.Mul(seatFactor(occasion, s.Seat)))
	}
	w, err := curve.RandomScalar(random)
	if err != nil {
		return ShareProof{}, err
	}
	challenge := shareChallenge(occasion, curve.BaseG2(sum), curve.BaseG2(w))
	return ShareProof(joinScalars(challenge, w.Add(challenge.Mul(sum)))), nil
}

// Shows reports whether the proof was made for the occasion, with the shares of so many seats from the first one on.
func (p ShareProof) Shows(k ibe.NetworkKey, occasion [32]byte, first, seats uint16) bool {
	scalars, ok := splitScalars(p[:])
	if !ok || seats == 0 {
		return false
	}
	points, factors := make([]curve.G2, seats), make([]curve.Scalar, seats)
	for i := range seats {
		public := k.Seat(first + i).Bytes()
		point, err := curve.ParseG2(public[:])
		if err != nil {
			return false
		}
		points[i], factors[i] = point, seatFactor(occasion, first+i)
	}
	sum := curve.SumG2(points, factors)
	commitment := curve.BaseG2(scalars[1]).Add(curve.SumG2([]curve.G2{sum}, []curve.Scalar{curve.Scalar{}.Sub(scalars[0])}))
	return shareChallenge(occasion, sum, commitment) == scalars[0]
}

// seatFactor returns how often a seat's share counts in a proof, so that one proof needs all shares.
func seatFactor(occasion [32]byte, seat uint16) curve.Scalar {
	return hashToScalar([]byte(shareProofTag), occasion[:], binary.LittleEndian.AppendUint16(nil, seat))
}

func shareChallenge(occasion [32]byte, sum, commitment curve.G2) curve.Scalar {
	p, q := sum.Bytes(), commitment.Bytes()
	return hashToScalar([]byte(shareProofTag), occasion[:], p[:], q[:])
}

func hashToScalar(parts ...[]byte) curve.Scalar {
	h := sha256.New()
	for _, p := range parts {
		h.Write(p)
	}
	hash := h.Sum(nil)
	hash[0] &= 0x3f // below the order of the groups
	s, _ := curve.ParseScalar(hash)
	return s
}

func joinScalars(scalars ...curve.Scalar) []byte {
	var out []byte
	for _, s := range scalars {
		b := s.Bytes()
		out = append(out, b[:]...)
	}
	return out
}

// splitScalars reads what joinScalars returns.
func splitScalars(b []byte) (scalars []curve.Scalar, ok bool) {
	for ; len(b) > 0; b = b[curve.ScalarSize:] {
		s, err := curve.ParseScalar(b[:curve.ScalarSize])
		if err != nil {
			return nil, false
		}
		scalars = append(scalars, s)
	}
	return scalars, true
}
