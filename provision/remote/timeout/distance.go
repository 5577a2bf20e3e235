package timeout

import (
	"context"
	"sync"
	"time"
)

const (
	// roundTripPerFactor is the round-trip time that adds 1 to the factor. Each second of a timeout therefore
	// allows for ten round trips, in addition to the time that it allows nearby.
	roundTripPerFactor = 100 * time.Millisecond
	// roundTripStep rounds the measurements down, so that a local network changes no timeout.
	roundTripStep = 25 * time.Millisecond
	// maxRoundTrip limits the factor. A longer measurement comes from a lost packet or an overloaded machine.
	maxRoundTrip = time.Second
)

// Distance holds the round-trip times from this host to other hosts. The zero value has no measurements, and is
// safe for concurrent use.
type Distance struct {
	mu       sync.Mutex
	shortest map[string]time.Duration
}

type distanceKey struct{}

// WithDistance returns a context whose timeouts follow the round-trip times that [Observe] records in d.
func WithDistance(ctx context.Context, d *Distance) context.Context {
	return context.WithValue(ctx, distanceKey{}, d)
}

func distanceOf(ctx context.Context) *Distance {
	d, _ := ctx.Value(distanceKey{}).(*Distance)
	return d
}

// Observe records that a round trip to host took at most the given time. It does nothing if ctx has no [Distance].
func Observe(ctx context.Context, host string, roundTrip time.Duration) {
	d := distanceOf(ctx)
	if d == nil {
		return
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.shortest == nil {
		d.shortest = map[string]time.Duration{}
	}
	if earlier, known := d.shortest[host]; !known || roundTrip < earlier {
		d.shortest[host] = roundTrip
	}
}

// Distant reports whether the measured round-trip time to host is longer than on a local network.
func Distant(ctx context.Context, host string) bool {
	d := distanceOf(ctx)
	if d == nil {
		return false
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.shortest[host] >= roundTripStep
}

// factor returns the factor for the most distant host. measured is false before the first measurement.
func (d *Distance) factor() (factor float64, measured bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	var longest time.Duration
	for _, roundTrip := range d.shortest {
		longest = max(longest, roundTrip)
	}
	longest = min(longest, maxRoundTrip).Truncate(roundTripStep)
	return 1 + float64(longest)/float64(roundTripPerFactor), len(d.shortest) > 0
}

// unmeasured reports whether the factor of ctx still waits for its first measurement.
func unmeasured(ctx context.Context) bool {
	d := distanceOf(ctx)
	if d == nil {
		return false
	}
	_, measured := d.factor()
	return !measured
}

// provisional is a context whose deadline moves when the factor grows. A command starts its first timeouts before it
// has opened the connection that measures the distance. Measuring in advance would delay the report of a frozen
// machine, and would log in to machines that the command may not need.
type provisional struct {
	// Context provides the values and the cause.
	context.Context
	started time.Time
	limit   time.Duration

	// done is not the embedded context's channel. Otherwise, derived contexts would attach to that context, and
	// report an expiry as context.Canceled.
	done chan struct{}
	once sync.Once
	err  error
}

func newProvisional(parent context.Context, limit time.Duration, cause func() error) (context.Context, func()) {
	inner, cancel := context.WithCancelCause(parent)
	p := &provisional{Context: inner, started: time.Now(), limit: limit, done: make(chan struct{})}
	go func() {
		for p.remaining() > 0 {
			if Pause(inner, p.remaining()) != nil {
				p.end(parent.Err(), cancel, nil)
				return
			}
		}
		p.end(context.DeadlineExceeded, cancel, cause())
	}()
	return p, func() { p.end(context.Canceled, cancel, nil) }
}

// end cancels the context with err and cause, unless it has already ended.
func (p *provisional) end(err error, cancel context.CancelCauseFunc, cause error) {
	p.once.Do(func() {
		p.err = err
		cancel(cause)
		close(p.done)
	})
}

func (p *provisional) ownDeadline() time.Time { return p.started.Add(Scaled(p.Context, p.limit)) }

func (p *provisional) remaining() time.Duration { return time.Until(p.ownDeadline()) }

// Deadline returns the deadline for the current factor.
func (p *provisional) Deadline() (time.Time, bool) {
	own := p.ownDeadline()
	if inherited, limited := p.Context.Deadline(); limited && inherited.Before(own) {
		return inherited, true
	}
	return own, true
}

func (p *provisional) Done() <-chan struct{} { return p.done }

func (p *provisional) Err() error {
	if p.Context.Err() == nil {
		return nil
	}
	<-p.done // the goroutine of newProvisional is about to close it
	return p.err
}
