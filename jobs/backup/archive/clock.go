package archive

import (
	"cmp"
	"time"
)

// Clock relates the time of a checkpoint to a clock that never jumps.
type Clock struct {
	// SteadyTime advances only while a service runs, and never faster than real time. Earlier releases did not write it.
	SteadyTime time.Time `json:"steadyTime,omitzero"`
	// Corrections applies to earlier checkpoints, in this order.
	Corrections []Correction `json:"corrections,omitempty"`
	// Corrected is the amount that a reader has added to the checkpoint's times.
	Corrected time.Duration `json:"-"`
}

// Correction states that the checkpoints [From, Until) can have been written with a wrong clock.
type Correction struct {
	From  int64 `json:"from"`
	Until int64 `json:"until"`
	// Time and SteadyTime are the readings after the clock was set, and Step is the amount by which it changed.
	Time       time.Time     `json:"time"`
	SteadyTime time.Time     `json:"steadyTime"`
	Step       time.Duration `json:"step"`
}

// Steady returns SteadyTime, or the uncorrected Time if the checkpoint has none.
func (c *Checkpoint) Steady() time.Time { return cmp.Or(c.SteadyTime, c.Time.Add(-c.Corrected)) }

// correct dates a checkpoint by its distance from each correction on the steady clock. A stopped service makes that distance too
// short, so a step back never makes a checkpoint later.
func (c *Checkpoint) correct(corrections []Correction) {
	at := c.Time
	for _, k := range corrections {
		latest := k.Time
		if !c.SteadyTime.IsZero() {
			latest = latest.Add(c.SteadyTime.Sub(k.SteadyTime))
		}
		if k.From <= c.Number && c.Number < k.Until && (k.Step > 0 || latest.Before(at)) {
			at = latest
		}
	}
	c.Corrected, c.Time = at.Sub(c.Time), at
	for _, t := range c.Topics {
		t.ObservedAt = t.ObservedAt.Add(c.Corrected)
	}
}
