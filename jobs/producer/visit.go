package producer

import (
	"strconv"
	"time"

	"weir/jobs/behavior"
)

// Visit is a generated message.
type Visit struct {
	// Page is the page number, starting at 1.
	Page   int
	Clicks int
	// Stay is in minutes, in the range [0, Shape.MaxStay).
	Stay float32
	// Like is 1, 0 or -1.
	Like int
	// Flaw is the defect that makes the message invalid, or 0 for a valid message.
	Flaw flaw
	// Late is the amount by which the timestamp precedes the due time.
	Late time.Duration
	// EndsRound is true for the last message of a round.
	EndsRound bool
}

// flaw is a kind of invalid message. There is one for each behavior.Reason.
type flaw uint8

const (
	flawEmpty flaw = iota + 1
	flawMissingFields
	flawNoPage
	flawBadClicks
	flawNegativeClicks
	flawBadStay
	flawNegativeStay
	flawBadLike

	numFlaws = int(flawBadLike)
)

// AppendText appends the text form of the message to dst.
func (v *Visit) AppendText(dst []byte) []byte {
	page := strconv.AppendInt(append(dst, "page"...), int64(v.Page), 10)
	if v.Flaw != 0 {
		return v.appendFlawed(dst, page)
	}
	return behavior.AppendVisit(page, v.Clicks, v.Stay, v.Like)
}

// appendFlawed appends an invalid message to dst. page is dst with the page ID already appended.
func (v *Visit) appendFlawed(dst, page []byte) []byte {
	switch v.Flaw {
	case flawEmpty:
		return dst
	case flawMissingFields:
		return strconv.AppendInt(append(page, '|'), int64(v.Clicks), 10)
	case flawNoPage:
		return behavior.AppendVisit(dst, v.Clicks, v.Stay, v.Like)
	case flawBadClicks:
		return append(page, "|many|1.0|0"...)
	case flawNegativeClicks:
		return behavior.AppendVisit(page, -v.Clicks, v.Stay, v.Like)
	case flawBadStay:
		return append(page, "|1|long|0"...)
	case flawNegativeStay:
		return append(page, "|1|-1.0|0"...)
	default:
		return behavior.AppendVisit(page, v.Clicks, v.Stay, 2)
	}
}
