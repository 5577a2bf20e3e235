package behavior

import (
	"fmt"
	"math/big"
	"math/bits"
)

// Uint128 is an unsigned 128-bit integer. The zero value is 0, and values can be compared with ==.
type Uint128 struct{ Hi, Lo uint64 }

// Add returns u+v and reports whether the sum overflowed.
func (u Uint128) Add(v Uint128) (sum Uint128, overflow bool) {
	lo, carry := bits.Add64(u.Lo, v.Lo, 0)
	hi, carry := bits.Add64(u.Hi, v.Hi, carry)
	return Uint128{hi, lo}, carry != 0
}

// Sub returns u-v and reports whether v is larger than u.
func (u Uint128) Sub(v Uint128) (difference Uint128, underflow bool) {
	lo, borrow := bits.Sub64(u.Lo, v.Lo, 0)
	hi, borrow := bits.Sub64(u.Hi, v.Hi, borrow)
	return Uint128{hi, lo}, borrow != 0
}

// Big returns the number as a new big.Int.
func (u Uint128) Big() *big.Int {
	n := new(big.Int).SetUint64(u.Hi)
	return n.Lsh(n, 64).Or(n, new(big.Int).SetUint64(u.Lo))
}

// String returns u in base 10.
func (u Uint128) String() string { return u.Big().String() }

// MarshalJSON encodes u as a JSON number with full precision and no exponent.
func (u Uint128) MarshalJSON() ([]byte, error) { return []byte(u.String()), nil }

// UnmarshalJSON decodes the output of MarshalJSON and rejects anything else.
func (u *Uint128) UnmarshalJSON(text []byte) error {
	n, ok := new(big.Int).SetString(string(text), 10)
	if !ok || n.Sign() < 0 || n.BitLen() > 128 {
		return fmt.Errorf("%q is not an unsigned 128-bit integer", text)
	}
	u.Lo = new(big.Int).And(n, new(big.Int).SetUint64(^uint64(0))).Uint64()
	u.Hi = n.Rsh(n, 64).Uint64()
	return nil
}
