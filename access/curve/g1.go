package curve

import (
	"errors"
	"fmt"
	"math/big"

	circl "github.com/cloudflare/circl/ecc/bls12381"
	"github.com/consensys/gnark-crypto/ecc"
	gnark "github.com/consensys/gnark-crypto/ecc/bls12-381"
	"github.com/consensys/gnark-crypto/ecc/bls12-381/fr"
)

// The sizes of compressed points, in bytes.
const (
	G1Size = 48
	G2Size = 96
)

const fieldSize = 48 // bytes of a coordinate

// ErrPoint says that bytes are not a usable point: not on the curve, outside the group, or at infinity.
var ErrPoint = errors.New("curve: invalid point")

// G1 is a point of the first group. The zero value is the point at infinity. Points can be compared with ==.
type G1 struct{ p gnark.G1Affine }

// ParseG1 reads what [G1.Bytes] returns. It refuses the point at infinity, and everything else that is not a point of
// the group, with [ErrPoint].
func ParseG1(b []byte) (G1, error) {
	var g G1
	if len(b) != G1Size {
		return g, fmt.Errorf("%w: %d bytes, want %d", ErrPoint, len(b), G1Size)
	}
	if n, err := g.p.SetBytes(b); err != nil || n != G1Size || g.p.IsInfinity() { // it checks the group
		return G1{}, fmt.Errorf("%w of the first group", ErrPoint)
	}
	return g, nil
}

// HashToG1 returns a point that depends on the message. Nobody knows its factor over any other point. tag keeps the
// uses of the function apart.
func HashToG1(message, tag []byte) G1 {
	p, err := gnark.HashToG1(message, tag)
	if err != nil {
		panic("curve: hash to the first group: " + err.Error()) //nolint:forbidigo // invariant: tags are constants that fit
	}
	return G1{p}
}

// Bytes returns the compressed point.
func (g G1) Bytes() [G1Size]byte { return g.p.Bytes() }

// IsZero reports whether g is the point at infinity.
func (g G1) IsZero() bool { return g.p.IsInfinity() }

// Add returns g + h.
func (g G1) Add(h G1) G1 {
	var sum G1
	sum.p.Add(&g.p, &h.p)
	return sum
}

// Sub returns g - h.
func (g G1) Sub(h G1) G1 {
	var difference G1
	difference.p.Sub(&g.p, &h.p)
	return difference
}

// Mul returns g times s, in the same time for every s.
func (g G1) Mul(s Scalar) G1 {
	var product circl.G1
	p := g.toCircl()
	product.ScalarMult(&s.n, &p)
	return fromCirclG1(&product)
}

func (g G1) toCircl() (p circl.G1) {
	raw := g.p.RawBytes()
	if err := p.SetBytes(raw[:]); err != nil {
		panic("curve: a point of the first group is none for circl") //nolint:forbidigo // invariant: both libraries have the same curve
	}
	return p
}

// BaseG1 returns the generator of the first group times s, in the same time for every s.
func BaseG1(s Scalar) G1 { return fromCirclG1(baseG1().multiplyBase(s)) }

func fromCirclG1(p *circl.G1) G1 {
	if p.IsIdentity() {
		return G1{}
	}
	b := p.Bytes() // the coordinates; all flags are 0
	var g G1
	g.p.X.SetBytes(b[:fieldSize])
	g.p.Y.SetBytes(b[fieldSize:])
	return g
}

// SumG1 returns the sum of the points, each times the factor at its place. The time depends on the factors, so they
// must not be secret.
func SumG1(points []G1, factors []Scalar) G1 {
	if len(points) == 1 { // several times faster
		var product G1
		product.p.ScalarMultiplication(&points[0].p, toNumbers(factors)[0].BigInt(new(big.Int)))
		return product
	}
	affine := make([]gnark.G1Affine, len(points))
	for i := range points {
		affine[i] = points[i].p
	}
	var sum G1
	if _, err := sum.p.MultiExp(affine, toNumbers(factors), ecc.MultiExpConfig{NbTasks: 1}); err != nil {
		panic("curve: sum of points: " + err.Error()) //nolint:forbidigo // invariant: there is a factor for each point
	}
	return sum
}

// toNumbers returns the scalars as gnark has them.
func toNumbers(scalars []Scalar) []fr.Element {
	out := make([]fr.Element, len(scalars))
	for i, s := range scalars {
		b := s.Bytes()
		out[i].SetBytes(b[:])
	}
	return out
}
