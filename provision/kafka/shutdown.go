package kafka

import (
	"cmp"
	"time"

	"weir/provision/problem"
)

// Limits for a broker's shutdown, in seconds.
const (
	// defaultShutdownTimeout comfortably exceeds the worst case of a controlled shutdown: 3 attempts of up to 30 s
	// (controller.socket.timeout.ms), 5 s apart, followed by closing the logs.
	defaultShutdownTimeout = 180
	// minShutdownTimeout allows for one attempt, and rejects a value that was meant as minutes.
	minShutdownTimeout = 30
	// maxShutdownTimeout rejects a value that was meant as milliseconds.
	maxShutdownTimeout = 6 * 60 * 60
)

// shutdownTimeout returns how long a broker may take to stop before it is killed.
func (s Spec) shutdownTimeout() time.Duration {
	return time.Duration(cmp.Or(s.ShutdownTimeoutSeconds, defaultShutdownTimeout)) * time.Second
}

// readShutdownTimeout is the inverse of shutdownTimeout. It leaves the default unset.
func (s *Spec) readShutdownTimeout(d time.Duration) {
	if seconds := int(d / time.Second); seconds != defaultShutdownTimeout {
		s.ShutdownTimeoutSeconds = seconds
	}
}

func validateShutdownTimeout(s Spec, p *problem.List) {
	if n := s.ShutdownTimeoutSeconds; n != 0 && (n < minShutdownTimeout || n > maxShutdownTimeout) {
		p.Add("shutdownTimeoutSeconds", "invalid value %d: must be between %d and %d seconds", n, minShutdownTimeout, maxShutdownTimeout)
	}
}
