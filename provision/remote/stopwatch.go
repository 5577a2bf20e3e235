package remote

import (
	"context"
	"sync"
	"time"

	"weir/provision/remote/timeout"
)

// stopwatch measures the round-trip time to a machine during its SSH handshake. The TCP handshake would only measure
// the way to a forwarded port, and a request after the login would wait for the machine's PAM session.
//
// Both measurements include some work of sshd. The first is available early, and the second is more exact.
type stopwatch struct {
	observe func(roundTrip time.Duration)

	started, keyReceived time.Time
	keyOnce, methodsOnce sync.Once
}

func newStopwatch(ctx context.Context, h Host) *stopwatch {
	observe := func(roundTrip time.Duration) { timeout.Observe(ctx, h.bareAddress(), roundTrip) }
	return &stopwatch{observe: observe, started: time.Now()}
}

// hostKeyReceived follows two round trips: the exchange of versions and algorithms, and the key exchange.
func (s *stopwatch) hostKeyReceived() {
	s.keyOnce.Do(func() {
		s.keyReceived = time.Now()
		s.observe(s.keyReceived.Sub(s.started) / 2)
	})
}

// methodsReceived follows two more: the service request, and the request for the authentication methods.
func (s *stopwatch) methodsReceived() {
	s.methodsOnce.Do(func() { s.observe(time.Since(s.keyReceived) / 2) })
}
