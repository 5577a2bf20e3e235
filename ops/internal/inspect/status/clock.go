package status

import "time"

// Offset bounds how far a remote clock is ahead of this host's clock. It is a range because the remote clock
// was read at some point between the request and the response.
type Offset struct {
	Min, Max time.Duration
	Known    bool
}

// Middle returns the midpoint of the range, which is the best estimate of the offset.
func (o Offset) Middle() time.Duration { return (o.Min + o.Max) / 2 }

// Uncertainty returns the maximum error of Middle.
func (o Offset) Uncertainty() time.Duration { return (o.Max - o.Min) / 2 }

// OffsetBetween returns the offset of a remote clock that was read between the local times sent and received.
func OffsetBetween(clock, sent, received time.Time) Offset {
	return Offset{clock.Sub(received), clock.Sub(sent), true}
}
