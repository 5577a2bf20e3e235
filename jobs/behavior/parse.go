package behavior

import (
	"bytes"
	"fmt"
	"unicode/utf8"
)

// Reason identifies why a record is not a valid message. Values are short and stable, so they can be used in
// headers and metric labels.
type Reason string

// Reasons for rejecting a record.
const (
	ReasonEmpty       Reason = "empty"
	ReasonFields      Reason = "not-four-fields"
	ReasonPage        Reason = "bad-page"
	ReasonClicks      Reason = "bad-clicks"
	ReasonClicksRange Reason = "clicks-out-of-range"
	ReasonStay        Reason = "bad-stay"
	ReasonStayRange   Reason = "stay-out-of-range"
	ReasonLike        Reason = "bad-like"
)

// expected describes the valid input, for use in error messages.
func (r Reason) expected() string {
	switch r {
	case ReasonPage:
		return "a page id of 1 to 1024 bytes of UTF-8 without control characters"
	case ReasonClicks:
		return "an integer click count"
	case ReasonClicksRange:
		return "a click count between 0 and 1000000000"
	case ReasonStay:
		return "a stay in minutes as a decimal number with an optional exponent"
	case ReasonStayRange:
		return "a stay between 0 and 1000000 minutes"
	case ReasonLike:
		return "a like value of 1, 0 or -1"
	default:
		return "page|clicks|minutes|like"
	}
}

// ParseError is returned by Parse for an invalid message.
type ParseError struct{ Reason Reason }

func (e *ParseError) Error() string {
	return fmt.Sprintf("invalid behavior message (%s): expected %s", e.Reason, e.Reason.expected())
}

// Grammar is the version of the text form that [Parse] accepts. [ParseStrict] accepts the previous one.
const Grammar = 2

// Parse parses one message. As in the article's parser, each number is a decimal that may be padded with spaces, tabs and line
// ends. The clicks and the like must equal an integer exactly. A byte order mark before the page ID is ignored.
//
// Parse does not allocate for a valid message, and the returned Page aliases line. For an invalid message the
// error is a *ParseError.
func Parse(line []byte) (Message, error) {
	if m, ok := parseFast(line); ok {
		return m, nil
	}
	return parseSlow(bytes.TrimPrefix(line, []byte("\ufeff")), false)
}

// ParseStrict is like Parse for the first version of the text form, with which existing totals may have been counted. It accepts
// no padding and only plain integers, and treats a byte order mark as part of the page ID.
func ParseStrict(line []byte) (Message, error) {
	if m, ok := parseFast(line); ok {
		return m, nil
	}
	return parseSlow(line, true)
}

func parseSlow(line []byte, strict bool) (Message, error) {
	if len(line) == 0 {
		return Message{}, &ParseError{ReasonEmpty}
	}
	a := bytes.IndexByte(line, '|')
	if a < 0 {
		return Message{}, &ParseError{ReasonFields}
	}
	b := a + 1 + bytes.IndexByte(line[a+1:], '|')
	if b == a {
		return Message{}, &ParseError{ReasonFields}
	}
	c := b + 1 + bytes.IndexByte(line[b+1:], '|')
	if c == b || bytes.IndexByte(line[c+1:], '|') >= 0 {
		return Message{}, &ParseError{ReasonFields}
	}
	m := Message{Page: line[:a:a]}
	var reason Reason
	switch {
	case !validPage(m.Page):
		reason = ReasonPage
	case strict:
		reason = m.parseStrictFields(line[a+1:b], line[b+1:c], line[c+1:])
	default:
		reason = m.parseFields(unpad(line[a+1:b]), unpad(line[b+1:c]), unpad(line[c+1:]))
	}
	if reason != "" {
		return Message{}, &ParseError{reason}
	}
	return m, nil
}

func unpad(field []byte) []byte { return bytes.Trim(field, " \t\r\n") }

func (m *Message) parseFields(clicks, stay, score []byte) (reason Reason) {
	var ok bool
	if m.Clicks, ok = parseInteger(clicks); !ok {
		return ReasonClicks
	}
	if m.Clicks < 0 || m.Clicks > MaxClicks {
		return ReasonClicksRange
	}
	if m.StayNano, reason = parseStay(stay); reason != "" {
		return reason
	}
	if m.Like, ok = parseInteger(score); !ok || m.Like < -1 || m.Like > 1 {
		return ReasonLike
	}
	return ""
}

// parseInteger parses a decimal whose value is an integer. Beyond MaxClicks, the result is only known to be out of range.
func parseInteger(s []byte) (n int64, ok bool) {
	d, ok := scanDecimal(s)
	if !ok {
		return 0, false
	}
	point := len(d.whole) + d.exponent
	for i := max(point, 0); i < d.len(); i++ {
		if d.digit(i) != 0 {
			return 0, false
		}
	}
	for i := 0; i < point && n <= MaxClicks && (i < d.len() || n > 0); i++ {
		if n *= 10; i < d.len() {
			n += d.digit(i)
		}
	}
	if d.negative {
		n = -n
	}
	return n, true
}

func (m *Message) parseStrictFields(clicks, stay, score []byte) (reason Reason) {
	if m.Clicks, reason = parseClicks(clicks); reason != "" {
		return reason
	}
	if m.StayNano, reason = parseStay(stay); reason != "" {
		return reason
	}
	var ok bool
	if m.Like, ok = parseLike(score); !ok {
		return ReasonLike
	}
	return ""
}

func validPage(page []byte) bool {
	if len(page) == 0 || len(page) > MaxPageBytes {
		return false
	}
	for _, c := range page {
		if c < 0x20 || c == 0x7f {
			return false
		}
	}
	// Page IDs become JSON keys in snapshots. Encoding would replace invalid UTF-8, so two distinct pages could
	// collide.
	return utf8.Valid(page)
}

// parseClicks parses a decimal integer. It accepts a minus sign so that a negative count is reported as out of
// range rather than malformed.
func parseClicks(s []byte) (int64, Reason) {
	negative := len(s) > 0 && s[0] == '-'
	if negative {
		s = s[1:]
	}
	if len(s) == 0 {
		return 0, ReasonClicks
	}
	var n int64
	for _, c := range s {
		if c < '0' || c > '9' {
			return 0, ReasonClicks
		}
		if n <= MaxClicks {
			n = n*10 + int64(c-'0')
		}
	}
	if n > MaxClicks || negative && n != 0 {
		return 0, ReasonClicksRange
	}
	return n, ""
}
