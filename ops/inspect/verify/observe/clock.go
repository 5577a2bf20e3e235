package observe

import (
	"time"

	"weir/provision/reply"
)

// Offset is a range for the time by which a clock is ahead of this computer's: the true value
// is somewhere between asking and hearing.
type Offset struct {
	Least, Most time.Duration
	Known       bool
}

// Middle returns the most probable offset.
func (o Offset) Middle() time.Duration { return (o.Least + o.Most) / 2 }

// Doubt returns the largest possible error of Middle.
func (o Offset) Uncertainty() time.Duration { return (o.Most - o.Least) / 2 }

// clockOf returns the offset of a machine's clock, unknown where the text is no time.
func clockOf(h *reply.Recorder, text string) Offset {
	lo, hi, err := h.Offset(text)
	return Offset{lo, hi, err == nil}
}

// OffsetBetween returns the offset of a clock that was read between two times of this computer.
func OffsetBetween(clock, sent, received time.Time) Offset {
	return Offset{clock.Sub(received), clock.Sub(sent), true}
}
