// Package progress measures long operations, such as a replica's catch-up, so that a wait can last while the
// operation advances and fail once it has stalled.
//
// A [Meter] turns successive measurements into rates and the time of the last progress. A [Monitor] obtains the
// measurements from the probes that a wait's condition registers.
//
// This package is not part of weir's public API.
package progress

import (
	"fmt"
	"time"

	"weir/provision/message/phrase"
)

// StallTimeout is how long a wait lasts without progress. It allows for a server's start on a busy machine. Progress
// is evaluated at the end of a window, so an operation that stops is reported within five minutes.
const StallTimeout = 4 * time.Minute

const (
	// rateWindow is the period over which rates are measured. Throttled replication comes in bursts, because Kafka
	// enforces the quota over 11 seconds (replication.quota.window.num).
	rateWindow = 30 * time.Second
	// minWindows is the minimum number of windows in a stall timeout.
	minWindows = 4
	// minCatchUp is the ratio of an item's growth to the growth of its total above which it is catching up.
	minCatchUp = 1.05
	// maxCompletions is how often an item can complete and still count. Otherwise, a replica that keeps leaving and
	// rejoining the ISR would extend a wait forever.
	maxCompletions = 3
)

// Work is one measurement of an unfinished operation.
type Work struct {
	// Name identifies the operation across measurements and in messages, as in "catch-up of broker 2".
	Name string
	// Unit is the singular noun for the items' amounts, such as "record". It is empty for bytes.
	Unit string
	// Items has the unfinished parts by any stable key. An item that is no longer listed has completed.
	Items map[string]Item
	// Hint is the next step if the operation stalls.
	Hint string
}

// Item is a part of an operation, such as one replica.
type Item struct {
	// Done is the amount that has been processed, and Total is the amount to reach, or [NoTotal]. Both can grow and
	// shrink between measurements.
	Done, Total int64
	// Unknown is true if the amounts could not be measured.
	Unknown bool
}

// NoTotal is the total of an item whose size is not known in advance.
const NoTotal = -1

// growth is the sum of the increases of an item's amounts. Sizes are not compared directly, because retention also
// shrinks a leader's log.
type growth struct{ done, total int64 }

type itemKey struct{ work, item string }

// Meter decides whether operations make progress: an item completes, or it grows faster than its total.
type Meter struct {
	window       time.Duration
	lastProgress time.Time
	items        map[itemKey]Item
	completions  map[itemKey]int
	// current is the window that is still open, and previous is the one before it.
	current, previous period
}

// period holds the growth of all items during a window.
type period struct {
	start, end time.Time
	growth     map[itemKey]growth
}

// NewMeter returns a Meter for a wait that starts at now and fails after stall without progress.
func NewMeter(now time.Time, stall time.Duration) *Meter {
	// The window grows with a timeout that is scaled for a slow host, because bursts are then further apart.
	window := max(min(rateWindow, stall/minWindows), stall/(StallTimeout/rateWindow))
	return NewWindowMeter(now, window)
}

// NewWindowMeter returns a Meter that starts at now and evaluates the progress after each window.
func NewWindowMeter(now time.Time, window time.Duration) *Meter {
	return &Meter{window: window, lastProgress: now, completions: map[itemKey]int{}}
}

// Window returns the period over which the meter measures rates.
func (m *Meter) Window() time.Duration { return m.window }

// Idle returns the time since the last progress, or since the start.
func (m *Meter) Idle(now time.Time) time.Duration { return now.Sub(m.lastProgress) }

// Stalled reports whether there has been no progress since the last complete window began.
func (m *Meter) Stalled() bool {
	return m.previous.growth != nil && !m.lastProgress.After(m.previous.start)
}

// Record adds a measurement of all unfinished operations.
func (m *Meter) Record(now time.Time, work []Work) {
	if m.current.growth == nil {
		m.current = period{start: now, growth: map[itemKey]growth{}}
	}
	items := map[itemKey]Item{}
	for _, w := range work {
		for name, item := range w.Items {
			key := itemKey{w.Name, name}
			items[key] = m.advance(key, item)
		}
	}
	for key, last := range m.items {
		if _, unfinished := items[key]; !unfinished {
			m.complete(now, key, last)
		}
	}
	m.items, m.current.end = items, now
	if now.Sub(m.current.start) >= m.window {
		m.closeWindow(now)
	}
}

// advance adds an item's growth to the window, and returns the amounts to compare the next measurement with.
func (m *Meter) advance(key itemKey, item Item) Item {
	last, seen := m.items[key]
	switch {
	case !seen || last.Unknown:
	case item.Unknown:
		return last
	default:
		m.current.add(key, item.Done-last.Done, item.Total-last.Total)
	}
	return item
}

func (p period) add(key itemKey, done, total int64) {
	g := p.growth[key]
	p.growth[key] = growth{g.done + max(0, done), g.total + max(0, total)}
}

func (m *Meter) complete(now time.Time, key itemKey, last Item) {
	m.current.add(key, last.Total-last.Done, 0)
	if m.completions[key]++; m.completions[key] <= maxCompletions {
		m.lastProgress = now
	}
}

func (m *Meter) closeWindow(now time.Time) {
	for key := range m.items {
		if g := m.current.growth[key]; m.completions[key] < maxCompletions && float64(g.done) > minCatchUp*float64(g.total) {
			m.lastProgress = now
		}
	}
	m.previous, m.current = m.current, period{start: now, end: now, growth: map[itemKey]growth{}}
}

// Figures describes the latest measurement of an operation, as in "104 MiB left, 400 KiB/s, about 4m30s". It returns
// "" if no amount has been known. A node that stops responding keeps its last amounts, so that a timeout names the operation.
func (m *Meter) Figures(w Work) string {
	var done, left int64
	known, bounded := false, false
	for name, item := range w.Items {
		if last, seen := m.items[itemKey{w.Name, name}]; seen && item.Unknown {
			item = last
		}
		if !item.Unknown {
			known, bounded = true, bounded || item.Total != NoTotal
			done, left = done+item.Done, left+max(0, item.Total-item.Done)
		}
	}
	if !known {
		return ""
	}
	text := w.amount(left) + " left"
	if !bounded {
		text = w.amount(done) + " so far"
	}
	rate, inflow, measured := m.rates(w.Name)
	if !measured {
		return text
	}
	text += ", " + w.amount(int64(rate)) + "/s"
	switch {
	case bounded && left > 0 && rate > inflow:
		text += ", about " + estimate(float64(left)/(rate-inflow))
	case inflow > 0 && rate <= inflow:
		text += fmt.Sprintf(" while %s/s arrive", w.amount(int64(inflow)))
	}
	return text
}

// Inflow returns how fast an operation's totals have recently grown per second. It is unknown until a window is complete.
func (m *Meter) Inflow(work string) (rate float64, known bool) {
	_, rate, measured := m.rates(work)
	return rate, measured && m.previous.growth != nil
}

// rates returns how fast an operation's amounts and totals have grown per second since the previous window began.
func (m *Meter) rates(work string) (done, total float64, measured bool) {
	start := m.current.start
	if m.previous.growth != nil {
		start = m.previous.start
	}
	seconds := m.current.end.Sub(start).Seconds()
	for _, p := range []period{m.previous, m.current} {
		for key, g := range p.growth {
			if key.work == work {
				done, total, measured = done+float64(g.done), total+float64(g.total), true
			}
		}
	}
	return done / seconds, total / seconds, measured && seconds > 0
}

func (w Work) amount(n int64) string {
	if w.Unit == "" {
		return phrase.Bytes(n)
	}
	return phrase.Count(n, w.Unit)
}

// estimate formats a remaining time without suggesting more precision than a rate allows.
func estimate(seconds float64) string {
	switch {
	case seconds < 90:
		return fmt.Sprintf("%.0f s", max(1, seconds))
	case seconds < 90*60:
		return fmt.Sprintf("%.0f min", seconds/60)
	}
	return fmt.Sprintf("%.1f h", seconds/3600)
}
