package behavior

// fractionScale[n] is 10^(9-n), the factor that converts n fractional digits to units of 1e-9.
var fractionScale = [...]int64{1e9, 1e8, 1e7, 1e6, 1e5, 1e4, 1e3, 1e2, 10, 1}

// parseFast is the single-pass fast path for the form that nearly all messages have: an ASCII page ID, unsigned
// clicks, and a stay with at most nine decimal places and no exponent. It returns false for any other input,
// valid or not, and Parse falls back to parsing field by field. The fast path takes a third of the time.
func parseFast(line []byte) (m Message, ok bool) {
	i := 0
	for i < len(line) && line[i] != '|' {
		if line[i] < 0x20 || line[i] >= 0x7f {
			return m, false
		}
		i++
	}
	if i == 0 || i > MaxPageBytes || i == len(line) {
		return m, false
	}
	m.Page = line[:i:i]
	if m.Clicks, i = scanUint(line, i+1, MaxClicks); i == len(line) || line[i] != '|' {
		return m, false
	}
	if m.StayNano, i = scanFixed(line, i+1); i == len(line) || line[i] != '|' {
		return m, false
	}
	m.Like, ok = parseLike(line[i+1:])
	return m, ok
}

// scanUint parses the digits starting at line[i] and returns their value and the index after them. end is
// len(line) if there are no digits or the value exceeds limit.
func scanUint(line []byte, i int, limit int64) (n int64, end int) {
	start := i
	for ; i < len(line) && line[i]-'0' <= 9; i++ {
		if n = n*10 + int64(line[i]-'0'); n > limit {
			return 0, len(line)
		}
	}
	if i == start {
		return 0, len(line)
	}
	return n, i
}

// scanFixed is like scanUint but accepts a fractional part and returns the value in units of 1e-9.
func scanFixed(line []byte, i int) (n int64, end int) {
	n, i = scanUint(line, i, MaxStayMinutes)
	if i == len(line) || line[i] != '.' {
		return n * NanoPerMinute, i
	}
	start := i + 1
	var fraction int64
	for i = start; i < len(line) && line[i]-'0' <= 9; i++ {
		if i-start == len(fractionScale)-1 {
			return 0, len(line)
		}
		fraction = fraction*10 + int64(line[i]-'0')
	}
	if n = n*NanoPerMinute + fraction*fractionScale[i-start]; n > maxStay {
		return 0, len(line)
	}
	return n, i
}

func parseLike(s []byte) (int64, bool) {
	switch {
	case len(s) == 1 && s[0] == '1':
		return 1, true
	case len(s) == 1 && s[0] == '0':
		return 0, true
	case len(s) == 2 && s[0] == '-' && s[1] == '1':
		return -1, true
	}
	return 0, false
}
