package writer

import (
	"slices"
	"time"

	"weir/jobs/backup/archive"
)

const (
	// minStep is the smallest change of the machine's clock that is corrected. It is above a leap second.
	minStep = 2 * time.Second
	// resetStep is a step back that is more likely a reset clock than the correction of one that was ahead.
	resetStep      = 24 * time.Hour
	maxCorrections = 100
)

// SteadyClock continues the steady time of a backup. Expiry uses it, so that a wrong date deletes nothing. The successive writers
// of a process share one, so that it also advances while a full destination accepts no checkpoint.
type SteadyClock struct {
	// Uptime reads a monotonic clock.
	Uptime func() time.Duration
	origin time.Time
	// continues is the steady time of the last checkpoint.
	continues time.Time
	// setBackAt is the first checkpoint after this process saw the clock go back.
	setBackAt int64
}

func (c *SteadyClock) now() time.Time { return c.origin.Add(c.Uptime()).Truncate(time.Millisecond) }

func (c *SteadyClock) resume(last time.Time) {
	if !last.Equal(c.continues) {
		c.origin, c.continues = last.Add(-c.Uptime()), last
	}
}

// startClock continues from the last checkpoint.
func (w *Writer) startClock() {
	if w.state.Number == 0 {
		w.state.Time = w.now()
	}
	w.Steady.resume(w.state.Steady())
	w.skew = w.state.Time.Sub(w.state.Steady())
	w.readClocks()
}

// readClocks returns both times. If the machine's clock was set back, it also sets back the times of the live generations, which
// would otherwise claim records that have not been written yet.
func (w *Writer) readClocks() (now, steady time.Time) {
	for again := true; again; again = w.Steady.now().Sub(steady) > minStep/10 { // a pause between the readings would look like a step
		steady, now = w.Steady.now(), w.now()
	}
	step := now.Sub(steady) - w.skew
	if w.skew += step; step > -minStep {
		return now, steady
	}
	for _, t := range w.live() {
		for _, at := range []*time.Time{&t.Since, &t.CompleteAt, &t.SeenAt, &t.ObservedAt} {
			if at.After(now) {
				*at = at.Add(step)
			}
		}
		for _, gaps := range [][]archive.Gap{t.Gaps, t.Overwritten, t.LostTombstones} {
			for i := range gaps {
				gaps[i].WrittenAfter = time.Time{}
			}
		}
		for i, p := range w.buffer(t).partitions {
			w.buffer(t).partitions[i] = partition{pages: p.pages, completeAt: t.CompleteAt, fetchedAt: t.SeenAt}
		}
	}
	return now, steady
}

// stamp dates the next checkpoint. A step forward cannot be told from a pause, so the earlier checkpoints are corrected when the
// clock goes back. If it then returns, that step was the wrong one, and only the checkpoints since then are corrected.
func (w *Writer) stamp(c *archive.Checkpoint) {
	now, steady := w.readClocks()
	now = now.Add(time.Millisecond) // the reading was rounded down
	k := archive.Correction{Until: c.Number, Time: now, SteadyTime: steady, Step: now.Sub(c.Time) - steady.Sub(c.Steady())}
	c.Corrections = slices.DeleteFunc(c.Corrections, func(old archive.Correction) bool { return old.Until <= c.Oldest })
	switch last := len(c.Corrections) - 1; {
	case k.Step <= -minStep:
		w.Log.Warn("the machine's clock was set back", "by", -k.Step)
		c.Corrections, w.Steady.setBackAt = append(c.Corrections[max(0, last+2-maxCorrections):], k), c.Number
	case last >= 0 && w.Steady.undoes(k.Step, c.Corrections[last]):
		k.From = c.Corrections[last].Until
		c.Corrections[last] = k
	default:
		now = later(now, c.Time.Add(time.Millisecond))
	}
	c.Time, c.SteadyTime = now, steady
}

// undoes reports whether a step reverts a step back. After a restart, it can also be the time for which the service was stopped.
func (c *SteadyClock) undoes(step time.Duration, back archive.Correction) bool {
	return back.Step < 0 && step+back.Step > -minStep/2 && (c.setBackAt == back.Until || back.Step <= -resetStep)
}
