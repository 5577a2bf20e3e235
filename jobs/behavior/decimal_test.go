package behavior

import (
	"math"
	"strconv"
	"strings"
	"testing"
)

// plainRange is the half-open range of nonzero floats that are printed without an exponent, as bit patterns.
var plainRange = [2]uint32{math.Float32bits(1e-3), math.Float32bits(1e7)}

func TestAppendPlain_MatchesStrconv(t *testing.T) {
	const prime = 101 // a prime stride covers every pattern of low bits
	checkPlain(t, plainRange[0], plainRange[1], prime)
	for power := uint32(118); power <= 150; power++ { // values around 2^-9 through 2^23
		checkPlain(t, power<<23-1000, power<<23+1000, 1)
	}
	for places := 1; places <= 7; places++ { // values around short decimals
		for n := range 100 {
			near := math.Float32bits(float32(float64(1+n) / math.Pow10(places)))
			if plainRange[0]+10 < near {
				checkPlain(t, near-10, near+10, 1)
			}
		}
	}
}

// checkPlain compares appendPlain with strconv for every step-th float in [from, to).
func checkPlain(t *testing.T, from, to, step uint32) {
	t.Helper()
	var buf [2][32]byte
	for bits := from; bits < to; bits += step {
		f := math.Float32frombits(bits)
		got := string(appendPlain(buf[0][:0], f))
		want := string(strconv.AppendFloat(buf[1][:0], float64(f), 'f', -1, 32))
		if !strings.Contains(want, ".") {
			want += ".0"
		}
		if got != want {
			t.Fatalf("%#08x is printed as %s, want %s", bits, got, want)
		}
	}
}
