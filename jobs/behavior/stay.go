package behavior

// maxStay is the largest stay in units of 1e-9 minutes. At 1e15, it can take another digit without overflowing
// an int64.
const maxStay = MaxStayMinutes * NanoPerMinute

// maxExponent is the value at which exponents are clamped. No record has enough digits to compensate for a
// larger exponent.
const maxExponent = 1 << 24

// decimal is a scanned decimal literal that has not been evaluated yet.
type decimal struct {
	// whole and fraction are the digits before and after the decimal point.
	whole, fraction []byte
	exponent        int
	negative        bool
}

// digit returns the i-th digit of the concatenation of whole and fraction.
func (d *decimal) digit(i int) int64 {
	if i < len(d.whole) {
		return int64(d.whole[i] - '0')
	}
	return int64(d.fraction[i-len(d.whole)] - '0')
}

func (d *decimal) len() int { return len(d.whole) + len(d.fraction) }

// parseStay parses a number of minutes and rounds it half to even to units of 1e-9. A value that exceeds the
// limit by less than half a unit is rounded down to the limit.
func parseStay(s []byte) (int64, Reason) {
	d, ok := scanDecimal(s)
	if !ok {
		return 0, ReasonStay
	}
	n, ok := d.nano()
	if !ok || d.negative && n != 0 {
		return 0, ReasonStayRange
	}
	return n, ""
}

// scanDecimal accepts [+-] digits [. digits] [(e|E) [+-] digits], with at least one digit before or after the
// point. This is the syntax that Java prints and parses.
func scanDecimal(s []byte) (d decimal, ok bool) {
	if len(s) > 0 && (s[0] == '-' || s[0] == '+') {
		d.negative = s[0] == '-'
		s = s[1:]
	}
	n := countDigits(s)
	d.whole, s = s[:n], s[n:]
	if len(s) > 0 && s[0] == '.' {
		n = countDigits(s[1:])
		d.fraction, s = s[1:1+n], s[1+n:]
	}
	if d.len() == 0 {
		return d, false
	}
	if len(s) > 0 && (s[0] == 'e' || s[0] == 'E') {
		d.exponent, ok = scanExponent(s[1:])
		return d, ok
	}
	return d, len(s) == 0
}

func scanExponent(s []byte) (int, bool) {
	negative := false
	if len(s) > 0 && (s[0] == '-' || s[0] == '+') {
		negative = s[0] == '-'
		s = s[1:]
	}
	if len(s) == 0 || countDigits(s) != len(s) {
		return 0, false
	}
	n := 0
	for _, c := range s {
		n = min(n*10+int(c-'0'), maxExponent)
	}
	if negative {
		n = -n
	}
	return n, true
}

func countDigits(s []byte) int {
	n := 0
	for n < len(s) && s[n] >= '0' && s[n] <= '9' {
		n++
	}
	return n
}

// nano returns the absolute value in units of 1e-9, rounded half to even. It returns false if the result
// exceeds maxStay.
func (d *decimal) nano() (int64, bool) {
	// kept is the number of leading digits that form the integer result.
	kept := len(d.whole) + d.exponent + 9
	var n int64
	for i := 0; i < kept && (i < d.len() || n > 0); i++ {
		n *= 10
		if i < d.len() {
			n += d.digit(i)
		}
		if n > maxStay {
			return 0, false
		}
	}
	if kept >= 0 && kept < d.len() && d.roundsUp(kept, n&1 == 1) {
		n++
	}
	return n, n <= maxStay
}

// roundsUp reports whether dropping the digits from index i rounds up: they amount to more than half a unit, or
// to exactly half and the retained value is odd.
func (d *decimal) roundsUp(i int, odd bool) bool {
	if first := d.digit(i); first != 5 {
		return first > 5
	}
	for i++; i < d.len(); i++ {
		if d.digit(i) != 0 {
			return true
		}
	}
	return odd
}
