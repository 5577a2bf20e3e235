package behavior

import (
	"errors"
	"fmt"
	"math/bits"
	"strconv"
)

// ErrOverflow is returned when a total no longer fits its integer type, which takes billions of maximum-valued
// messages. Callers must stop, because further counting would give wrong results.
var ErrOverflow = errors.New("integer overflow in page totals")

// Sums holds the message count of a page and the totals of the message fields. Values can be compared with ==.
type Sums struct {
	// N is the number of messages.
	N int64 `json:"n"`
	// Clicks is the total number of clicks.
	Clicks int64 `json:"clicks"`
	// StayNano is the total time spent on the page, in units of 1e-9 minutes.
	StayNano Uint128 `json:"stayNano"`
	// Like is the number of likes minus the number of dislikes.
	Like int64 `json:"like"`
}

// SumsOf returns the totals for a single message.
func SumsOf(m Message) Sums {
	return Sums{N: 1, Clicks: m.Clicks, StayNano: Uint128{Lo: uint64(m.StayNano)}, Like: m.Like}
}

// Count adds one message without checking for overflow, which takes more than 9.2e9 maximum-valued messages. It
// is safe to count fewer than that into one Sums and then merge it with Add, which does check.
func (s *Sums) Count(m Message) {
	s.N++
	s.Clicks += m.Clicks
	s.Like += m.Like
	lo, carry := bits.Add64(s.StayNano.Lo, uint64(m.StayNano), 0)
	s.StayNano.Lo = lo
	s.StayNano.Hi += carry
}

// Add adds v to s. On overflow it returns ErrOverflow and leaves s unchanged.
func (s *Sums) Add(v Sums) error {
	n, o1 := addInt64(s.N, v.N)
	clicks, o2 := addInt64(s.Clicks, v.Clicks)
	like, o3 := addInt64(s.Like, v.Like)
	stay, o4 := s.StayNano.Add(v.StayNano)
	if o1 || o2 || o3 || o4 {
		return ErrOverflow
	}
	*s = Sums{N: n, Clicks: clicks, StayNano: stay, Like: like}
	return nil
}

// Sub returns s minus v, where v is an earlier value of the same totals. It returns an error if v has more
// messages, clicks or minutes than s.
func (s Sums) Sub(v Sums) (Sums, error) {
	stay, underflow := s.StayNano.Sub(v.StayNano)
	if underflow || s.N < v.N || s.Clicks < v.Clicks {
		return Sums{}, fmt.Errorf("totals decreased from %+v to %+v", v, s)
	}
	return Sums{N: s.N - v.N, Clicks: s.Clicks - v.Clicks, StayNano: stay, Like: s.Like - v.Like}, nil
}

func addInt64(a, b int64) (sum int64, overflow bool) {
	sum = a + b
	return sum, (sum > a) != (b > 0) && b != 0
}

// AppendJSON appends the same output as encoding/json, but faster, because one publication can contain millions
// of totals.
func (s Sums) AppendJSON(dst []byte) []byte {
	dst = strconv.AppendInt(append(dst, `{"n":`...), s.N, 10)
	dst = strconv.AppendInt(append(dst, `,"clicks":`...), s.Clicks, 10)
	dst = append(dst, `,"stayNano":`...)
	if s.StayNano.Hi == 0 {
		dst = strconv.AppendUint(dst, s.StayNano.Lo, 10)
	} else {
		dst = s.StayNano.Big().Append(dst, 10)
	}
	dst = strconv.AppendInt(append(dst, `,"like":`...), s.Like, 10)
	return append(dst, '}')
}

// mul64 returns the 192-bit product u*w, most significant word first.
func (u Uint128) mul64(w uint64) [3]uint64 {
	hi1, lo := bits.Mul64(u.Lo, w)
	hi2, mid := bits.Mul64(u.Hi, w)
	mid, carry := bits.Add64(mid, hi1, 0)
	return [3]uint64{hi2 + carry, mid, lo}
}
