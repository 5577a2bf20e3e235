package behavior

import "math"

// pow10[n] is 10^n.
var pow10 = [...]uint64{1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11}

// appendPlain appends a float in [1e-3, 1e7) as the shortest decimal that round-trips, with at least one
// fractional digit. strconv does the same for any float but takes twice as long, which amounted to a fifth of
// the producer's CPU time.
//
// A float is an integer multiple of its ULP, and any decimal within half a ULP parses back to it. Once there
// are enough digits for adjacent decimals to be less than a ULP apart, such a decimal always exists; with one
// digit fewer, there is at most one.
func appendPlain(dst []byte, f float32) []byte {
	const mantissa = 23 // width in bits
	bits := math.Float32bits(f)
	rest := bits & (1<<mantissa - 1)
	places := 127 + mantissa - bits>>mantissa // the ULP is 2^-places
	steps := uint64(rest | 1<<mantissa)
	dst = append(appendInt(dst, int(steps>>places)), '.')

	finer := places
	if rest == 0 {
		finer++ // the gap to the next lower float is halved at a power of two
	}
	digits := finer*1233>>12 + 1 // 1233/4096 approximates log10(2) well enough in this range
	step := pow10[digits]        // one ULP, in units of 2^-places of the last digit
	exact := (steps & (1<<places - 1)) * step
	if digits > 1 {
		short := (exact>>places + 5) / 10
		off := 2 * (exact - short*10<<places)
		if int64(off) < 0 {
			off = -off
		} else if rest == 0 {
			off *= 2
		}
		if off < step || off == step && steps&1 == 0 {
			for digits--; digits > 1 && short%10 == 0; digits-- {
				short /= 10
			}
			return appendDigits(dst, short, digits)
		}
	}
	odd := exact >> places & 1 // round half to even
	return appendDigits(dst, (exact+(1<<places-1+odd)>>1)>>places, digits)
}

// appendDigits appends the given number of low-order decimal digits of n, zero-padded.
func appendDigits(dst []byte, n uint64, digits uint32) []byte {
	start := len(dst)
	dst = append(dst, "00000000000"[:digits]...)
	for i := len(dst) - 1; i >= start; i-- {
		dst[i] = byte('0' + n%10)
		n /= 10
	}
	return dst
}
