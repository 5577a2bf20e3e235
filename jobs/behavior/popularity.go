package behavior

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"math/big"
	"math/bits"
	"strings"
)

// weightDigits is the maximum number of decimal places in a weight.
const weightDigits = 9

// maxWeight is the largest allowed weight, one million, in units of 1e-9. It keeps every popularity below 2^191
// units of 1e-18.
const maxWeight = 1_000_000 * 1_000_000_000

// Weights holds the exact weights of a click, a minute and a like, in units of 1e-9. In the zero value all
// weights are 0; see Article.
type Weights struct{ clicks, stay, like int64 }

// Article returns the article's weights: 0.8 per click, 0.8 per minute and 1 per like.
func Article() Weights {
	return Weights{clicks: 800_000_000, stay: 800_000_000, like: 1_000_000_000}
}

// Nano returns the weights of a click, a minute and a like in units of 1e-9.
func (w Weights) Nano() (click, minute, like int64) { return w.clicks, w.stay, w.like }

// Parts splits w into three Weights, each of which keeps one weight and has the other two set to zero.
func (w Weights) Parts() (clicks, stay, likes Weights) {
	return Weights{clicks: w.clicks}, Weights{stay: w.stay}, Weights{like: w.like}
}

// ParseWeights parses "clicks,minutes,like", for example "0.8,0.8,1". Each weight must be between -1000000 and
// 1000000 and have at most nine decimal places.
func ParseWeights(s string) (Weights, error) {
	parts := strings.Split(s, ",")
	if len(parts) != 3 {
		return Weights{}, fmt.Errorf("invalid weights %q: expected three comma-separated decimals, such as 0.8,0.8,1", s)
	}
	var w [3]int64
	for i, part := range parts {
		var err error
		if w[i], err = parseWeight(strings.TrimSpace(part)); err != nil {
			return Weights{}, fmt.Errorf("invalid weights %q: %w", s, err)
		}
	}
	return Weights{w[0], w[1], w[2]}, nil
}

func parseWeight(s string) (int64, error) {
	d, ok := scanDecimal([]byte(s))
	if !ok || d.exponent != 0 || len(d.fraction) > weightDigits {
		return 0, fmt.Errorf("%q must be a decimal number with at most %d decimal places", s, weightDigits)
	}
	n, ok := d.nano()
	if !ok || n > maxWeight {
		return 0, fmt.Errorf("%q must be between -1000000 and 1000000", s)
	}
	if d.negative {
		n = -n
	}
	return n, nil
}

// String returns w in the format that ParseWeights accepts.
func (w Weights) String() string {
	one := func(v int64) string { return decimalString(big.NewInt(v), weightDigits, 0) }
	return one(w.clicks) + "," + one(w.stay) + "," + one(w.like)
}

// Popularity is an exact weighted sum in units of 1e-18, stored as a 192-bit two's complement integer. The zero
// value is 0. Values can be compared with == or Compare.
type Popularity struct{ hi, mid, lo uint64 }

// Popularity returns the weighted sum of s. It does not allocate and cannot overflow.
func (w Weights) Popularity(s Sums) Popularity {
	p := product(w.clicks, scaled(uint64(s.Clicks)), false)
	p = p.add(product(w.stay, s.StayNano, false))
	return p.add(product(w.like, scaled(magnitude(s.Like)), s.Like < 0))
}

// scaled converts a count to units of 1e-9, like a stay, so that all three terms of a popularity are in units
// of 1e-18.
func scaled(n uint64) Uint128 {
	hi, lo := bits.Mul64(n, NanoPerMinute)
	return Uint128{hi, lo}
}

func magnitude(n int64) uint64 {
	if n < 0 {
		return -uint64(n)
	}
	return uint64(n)
}

// product returns weight*value, negated if negative is true.
func product(weight int64, value Uint128, negative bool) Popularity {
	words := value.mul64(magnitude(weight))
	p := Popularity{words[0], words[1], words[2]}
	if (weight < 0) != negative {
		return p.negate()
	}
	return p
}

func (p Popularity) add(q Popularity) Popularity {
	lo, carry := bits.Add64(p.lo, q.lo, 0)
	mid, carry := bits.Add64(p.mid, q.mid, carry)
	hi, _ := bits.Add64(p.hi, q.hi, carry)
	return Popularity{hi, mid, lo}
}

func (p Popularity) negate() Popularity {
	return Popularity{^p.hi, ^p.mid, ^p.lo}.add(Popularity{lo: 1})
}

// Compare returns -1 if p < q, 0 if p == q and 1 if p > q.
func (p Popularity) Compare(q Popularity) int {
	return cmp.Or(
		cmp.Compare(int64(p.hi), int64(q.hi)),
		cmp.Compare(p.mid, q.mid),
		cmp.Compare(p.lo, q.lo),
	)
}

// Plus returns p+q. ok is false on overflow.
func (p Popularity) Plus(q Popularity) (sum Popularity, ok bool) {
	sum = p.add(q)
	sign := int64(p.hi) < 0
	return sum, sign != (int64(q.hi) < 0) || sign == (int64(sum.hi) < 0)
}

// Times returns p*n. ok is false on overflow.
func (p Popularity) Times(n int64) (product Popularity, ok bool) {
	negative := int64(p.hi) < 0
	if negative {
		p = p.negate()
	}
	over1, lo := bits.Mul64(p.lo, magnitude(n))
	over2, mid := bits.Mul64(p.mid, magnitude(n))
	over3, hi := bits.Mul64(p.hi, magnitude(n))
	mid, carry := bits.Add64(mid, over1, 0)
	hi, carry = bits.Add64(hi, over2, carry)
	product = Popularity{hi, mid, lo}
	ok = over3+carry == 0 && int64(hi) >= 0
	if negative != (n < 0) {
		product = product.negate()
	}
	return product, ok
}

// PopularityOf parses a decimal integer in units of 1e-18. It returns false if the string is malformed or the
// value is out of range.
func PopularityOf(units string) (Popularity, bool) {
	n, ok := new(big.Int).SetString(units, 10)
	if !ok || n.BitLen() > 191 {
		return Popularity{}, false
	}
	var words [24]byte
	new(big.Int).Abs(n).FillBytes(words[:])
	be := binary.BigEndian
	p := Popularity{be.Uint64(words[:]), be.Uint64(words[8:]), be.Uint64(words[16:])}
	if n.Sign() < 0 {
		p = p.negate()
	}
	return p, true
}

// String returns the exact decimal value with at least one decimal place and no other trailing zeros: "2.2",
// "3.0", "-0.000000001".
func (p Popularity) String() string { return p.Shifted(0) }

// Shifted returns p divided by 10^digits, formatted like String.
func (p Popularity) Shifted(digits int) string {
	negative := int64(p.hi) < 0
	if negative {
		p = p.negate()
	}
	n := new(big.Int).SetUint64(p.hi)
	n.Lsh(n, 128).Or(n, Uint128{p.mid, p.lo}.Big())
	if negative {
		n.Neg(n)
	}
	return decimalString(n, 2*weightDigits+digits, 1)
}

// decimalString formats n * 10^-digits, trimming trailing zeros down to minDigits decimal places.
func decimalString(n *big.Int, digits, minDigits int) string {
	sign := ""
	if n.Sign() < 0 {
		sign = "-"
	}
	text := fmt.Sprintf("%0*s", digits+1, new(big.Int).Abs(n).String())
	whole, fraction := text[:len(text)-digits], text[len(text)-digits:]
	for len(fraction) > minDigits && fraction[len(fraction)-1] == '0' {
		fraction = fraction[:len(fraction)-1]
	}
	if fraction == "" {
		return sign + whole
	}
	return sign + whole + "." + fraction
}
