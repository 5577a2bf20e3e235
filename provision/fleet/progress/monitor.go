package progress

import (
	"context"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"weir/provision/message/hint"
	"weir/provision/remote/parallel"
	"weir/provision/remote/timeout"
)

const (
	// sampleInterval is the time before the first measurement and between two measurements. Most waits are over
	// before the first one.
	sampleInterval = 5 * time.Second
	// probeTimeout limits a probe. It allows for a slow SSH handshake.
	probeTimeout = 10 * time.Second
	// maxShown is the number of operations and obstacles in a summary.
	maxShown = 3
)

// Report is the result of a probe.
type Report struct {
	Work []Work
	// Obstacles are faults that can prevent progress, such as an unreachable machine. Each should have a hint.
	Obstacles []error
}

// Probe measures the operations that a wait may depend on, and changes nothing. After an error, its operations count
// as unfinished and without progress.
type Probe func(context.Context) (Report, error)

type contextKey struct{}

// Track registers a probe with the wait that ctx belongs to, until that wait ends. It replaces a probe with the same
// name, and does nothing unless ctx has a [Monitor]. Like a deadline, the monitor is carried in the context, so that
// it does not matter how a condition is wrapped, or which of its checks fails.
func Track(ctx context.Context, name string, p Probe) {
	if m, ok := ctx.Value(contextKey{}).(*Monitor); ok {
		m.mu.Lock()
		defer m.mu.Unlock()
		m.probes[name] = p
	}
}

// Monitor runs the probes of one wait. Only [Track] may be called concurrently with its methods.
type Monitor struct {
	*Meter
	next    time.Time
	reports map[string]Report
	// reason is the condition's error at the last measurement, without its figures.
	reason string

	mu     sync.Mutex
	probes map[string]Probe
}

// NewMonitor returns a monitor for a wait that starts now, and the context for the wait's condition.
func NewMonitor(ctx context.Context, stall time.Duration) (context.Context, *Monitor) {
	now := time.Now()
	m := &Monitor{Meter: NewMeter(now, stall), next: now.Add(sampleInterval), reports: map[string]Report{}, probes: map[string]Probe{}}
	return context.WithValue(ctx, contextKey{}, m), m
}

// figure matches a number in a message.
var figure = regexp.MustCompile(`\d+`)

// Sample runs the probes if a measurement is due. It also does so if the condition now fails for another reason than
// when the summary was measured, because the summary may then describe an operation that has finished.
func (m *Monitor) Sample(ctx context.Context, failure error) {
	reason := figure.ReplaceAllString(failure.Error(), "")
	outdated := reason != m.reason && m.Summary() != ""
	if time.Now().Before(m.next) && !outdated {
		return
	}
	m.reason = reason
	m.mu.Lock()
	probes := maps.Clone(m.probes)
	m.mu.Unlock()
	names := slices.Sorted(maps.Keys(probes))
	reports := parallel.Map(names, func(name string) Report {
		ctx, cancel := timeout.Limit(ctx, probeTimeout)
		defer cancel()
		report, err := probes[name](ctx)
		if err != nil {
			return m.reports[name].unknown()
		}
		return report
	})
	if ctx.Err() != nil { // the probes were canceled, so the previous results describe the stall better
		return
	}
	for i, name := range names {
		m.reports[name] = reports[i]
	}
	m.Record(time.Now(), m.latest().Work)
	m.next = time.Now().Add(sampleInterval)
}

// unknown returns the report's operations without their amounts.
func (r Report) unknown() Report {
	work := slices.Clone(r.Work)
	for i, w := range r.Work {
		work[i].Items = map[string]Item{}
		for key := range w.Items {
			work[i].Items[key] = Item{Unknown: true}
		}
	}
	return Report{Work: work}
}

// latest merges the last reports of all probes.
func (m *Monitor) latest() (all Report) {
	for _, name := range slices.Sorted(maps.Keys(m.reports)) {
		all.Work, all.Obstacles = append(all.Work, m.reports[name].Work...), append(all.Obstacles, m.reports[name].Obstacles...)
	}
	return all
}

// Summary describes the obstacles and the measured operations in one line. It is empty if the probes found nothing.
func (m *Monitor) Summary() string {
	var parts []string
	latest := m.latest()
	for _, err := range latest.Obstacles {
		cause, _ := hint.Split(hint.Message(err))
		parts = append(parts, cause)
	}
	for _, w := range latest.Work {
		if figures := m.Figures(w); figures != "" {
			parts = append(parts, w.Name+": "+figures)
		}
	}
	if len(parts) > maxShown {
		parts = append(parts[:maxShown], "and more")
	}
	return strings.Join(parts, "; ")
}

// Obstructed reports whether the summary has an obstacle.
func (m *Monitor) Obstructed() bool { return len(m.latest().Obstacles) > 0 }

// Hint returns the next step for the first entry of the summary, or "".
func (m *Monitor) Hint() string {
	latest := m.latest()
	for _, err := range latest.Obstacles {
		if hints := hint.All(err); len(hints) > 0 {
			return hints[0]
		}
	}
	for _, w := range latest.Work {
		if m.Figures(w) != "" {
			return w.Hint
		}
	}
	return ""
}
