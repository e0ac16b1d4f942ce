package curve

import (
	"fmt"
	"math/big"
	"math/bits"

	circl "github.com/cloudflare/circl/ecc/bls12381"
	"github.com/consensys/gnark-crypto/ecc"
	gnark "github.com/consensys/gnark-crypto/ecc/bls12-381"
)

// G2 is a point of the second group. The zero value is the point at infinity. Points can be compared with ==.
type G2 struct{ p gnark.G2Affine }

// ParseG2 reads what [G2.Bytes] returns. It refuses the point at infinity, and everything else that is not a point of
// the group, with [ErrPoint].
func ParseG2(b []byte) (G2, error) {
	var g G2
	if len(b) != G2Size {
		return g, fmt.Errorf("%w: %d bytes, want %d", ErrPoint, len(b), G2Size)
	}
	if n, err := g.p.SetBytes(b); err != nil || n != G2Size || g.p.IsInfinity() { // it checks the group
		return G2{}, fmt.Errorf("%w of the second group", ErrPoint)
	}
	return g, nil
}

// Bytes returns the compressed point.
func (g G2) Bytes() [G2Size]byte { return g.p.Bytes() }

// IsZero reports whether g is the point at infinity.
func (g G2) IsZero() bool { return g.p.IsInfinity() }

// Add returns g + h.
func (g G2) Add(h G2) G2 {
	var sum G2
	sum.p.Add(&g.p, &h.p)
	return sum
}

// Mul returns g times s, in the same time for every s.
func (g G2) Mul(s Scalar) G2 {
	var product circl.G2
	p := g.toCircl()
	product.ScalarMult(&s.n, &p)
	return fromCirclG2(&product)
}

func (g G2) toCircl() (p circl.G2) {
	raw := g.p.RawBytes()
	if err := p.SetBytes(raw[:]); err != nil {
		panic("curve: a point of the second group is none for circl") //nolint:forbidigo // invariant: both libraries have the same curve
	}
	return p
}

// BaseG2 returns the generator of the second group times s, in the same time for every s.
func BaseG2(s Scalar) G2 { return fromCirclG2(baseG2().multiplyBase(s)) }

func fromCirclG2(product *circl.G2) G2 {
	if product.IsIdentity() {
		return G2{}
	}
	b := product.Bytes() // the coordinates, each with its second part first; all flags are 0
	var g G2
	g.p.X.A1.SetBytes(b[:fieldSize])
	g.p.X.A0.SetBytes(b[fieldSize : 2*fieldSize])
	g.p.Y.A1.SetBytes(b[2*fieldSize : 3*fieldSize])
	g.p.Y.A0.SetBytes(b[3*fieldSize:])
	return g
}

// EvaluateG2 returns the sum of the points, each times x to the power of its place: the value at x of the polynomial
// with these coefficients. It is fast because x is small. x must not be 0.
func EvaluateG2(coefficients []G2, x uint16) G2 {
	var sum gnark.G2Jac // the zero value is the point at infinity
	for i := len(coefficients) - 1; i >= 0; i-- {
		product := sum
		for bit := bits.Len16(x) - 2; bit >= 0; bit-- { // double and add, after the highest bit
			product.DoubleAssign()
			if x>>bit&1 == 1 {
				product.AddAssign(&sum)
			}
		}
		product.AddMixed(&coefficients[i].p)
		sum = product
	}
	var g G2
	g.p.FromJacobian(&sum)
	return g
}

// SumG2 returns the sum of the points, each times the factor at its place. The time depends on the factors, so they
// must not be secret.
func SumG2(points []G2, factors []Scalar) G2 {
	if len(points) == 1 { // several times faster
		var product G2
		product.p.ScalarMultiplication(&points[0].p, toNumbers(factors)[0].BigInt(new(big.Int)))
		return product
	}
	affine := make([]gnark.G2Affine, len(points))
	for i := range points {
		affine[i] = points[i].p
	}
	var sum G2
	if _, err := sum.p.MultiExp(affine, toNumbers(factors), ecc.MultiExpConfig{NbTasks: 1}); err != nil {
		panic("curve: sum of points: " + err.Error()) //nolint:forbidigo // invariant: there is a factor for each point
	}
	return sum
}
