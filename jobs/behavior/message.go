// Package behavior defines the user behavior messages of the case study and the exact arithmetic on them.
//
// A message describes one visit to one page: the number of clicks, the minutes spent on the page, and a like or
// dislike. Its text form is "page37|5|1.5119122|-1". Popularity is linear in these three values, so totals are
// kept as integers and weights are applied when a total is read. The result is therefore independent of message
// order, restarts and partitioning. Minutes are stored in units of 1e-9 and are rounded half to even only once,
// when a message is parsed.
package behavior

import (
	"bytes"
	"strconv"
)

// Limits on the fields of a message. A value outside them is treated as a sender error. They guarantee that no
// total overflows before 9.2e9 maximum-valued messages.
const (
	// MaxPageBytes is the maximum length of a page ID.
	MaxPageBytes = 1024
	// MaxClicks is the maximum number of clicks in one visit.
	MaxClicks = 1_000_000_000
	// MaxStayMinutes is the maximum duration of one visit, just under two years.
	MaxStayMinutes = 1_000_000
	// NanoPerMinute is the number of stay units in a minute.
	NanoPerMinute = 1_000_000_000
)

// Message describes one page visit.
type Message struct {
	// Page is the page ID: 1 to MaxPageBytes bytes of UTF-8 without '|' or control characters. In a message
	// returned by Parse, it aliases the input.
	Page []byte
	// Clicks is the number of clicks, from 0 to MaxClicks.
	Clicks int64
	// StayNano is the time spent on the page in units of 1e-9 minutes, from 0 to MaxStayMinutes*NanoPerMinute.
	StayNano int64
	// Like is 1 (liked), -1 (disliked) or 0 (neither).
	Like int64
}

// AppendVisit appends the fields that follow the page ID, in the article's format. The stay is a 32-bit float
// formatted as the JVM does it: the shortest decimal that round-trips, always with a fractional part, and in
// scientific notation below 0.001 ("4.5E-4").
func AppendVisit(dst []byte, clicks int, stay float32, like int) []byte {
	dst = appendInt(append(dst, '|'), clicks)
	dst = appendFloat(append(dst, '|'), stay)
	return appendInt(append(dst, '|'), like)
}

// appendInt appends n in decimal, with a fast path for the common single-digit case.
func appendInt(dst []byte, n int) []byte {
	if 0 <= n && n < 10 {
		return append(dst, byte('0'+n))
	}
	return strconv.AppendInt(dst, int64(n), 10)
}

// appendFloat appends f in the format of Java's Float.toString. f must be finite and non-negative.
func appendFloat(dst []byte, f float32) []byte {
	switch {
	case f == 0:
		return append(dst, "0.0"...)
	case f < 1e-3 || f >= 1e7:
		return appendExponent(dst, f)
	}
	return appendPlain(dst, f)
}

func appendExponent(dst []byte, f float32) []byte {
	// Convert Go's d.ddde-04 and de-04 to Java's d.dddE-4 and d.0E-4.
	var buf [24]byte
	text := strconv.AppendFloat(buf[:0], float64(f), 'e', -1, 32)
	digits, exponent, _ := bytes.Cut(text, []byte{'e'})
	dst = append(dst, digits...)
	if len(digits) == 1 {
		dst = append(dst, '.', '0')
	}
	dst = append(dst, 'E')
	if exponent[0] == '-' {
		dst = append(dst, '-')
	}
	return append(dst, bytes.TrimLeft(exponent[1:], "0")...)
}
