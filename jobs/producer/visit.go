package producer

import (
	"strconv"
	"time"

	"weir/jobs/behavior"
)

// Visit is one message to be sent.
type Visit struct {
	// Page is the page's number, from 1.
	Page   int
	Clicks int
	// Stay is in minutes, 0 included, Shape.MaxStay excluded.
	Stay float32
	// Like is 1, 0 or -1.
	Like int
	// Flaw is the fault that makes the message a bad one; 0 for none.
	Flaw flaw
	// Late is the time from its timestamp to the time at which it is due.
	Late time.Duration
	// EndsRound tells that it is the last message of its round.
	EndsRound bool
}

// flaw is a kind of bad message: one for each reason that package behavior has.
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

// AppendText appends the message's text.
func (v Visit) AppendText(dst []byte) []byte {
	page := strconv.AppendInt(append(dst, "page"...), int64(v.Page), 10)
	if v.Flaw != 0 {
		return v.appendFlawed(dst, page)
	}
	return behavior.AppendVisit(page, v.Clicks, v.Stay, v.Like)
}

// appendFlawed appends to dst, which page goes on from.
func (v Visit) appendFlawed(dst, page []byte) []byte {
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
