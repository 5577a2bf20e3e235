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

// Parse parses one message. The input must match the text form exactly, with no padding or trailing newline.
// Parse does not allocate for a valid message, and the returned Page aliases line. For an invalid message the
// error is a *ParseError.
func Parse(line []byte) (Message, error) {
	if m, ok := parseFast(line); ok {
		return m, nil
	}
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
	reason := m.parseFields(line[a+1:b], line[b+1:c], line[c+1:])
	if reason != "" {
		return Message{}, &ParseError{reason}
	}
	return m, nil
}

func (m *Message) parseFields(clicks, stay, score []byte) (reason Reason) {
	if !validPage(m.Page) {
		return ReasonPage
	}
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
