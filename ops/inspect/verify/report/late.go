package report

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"

	"github.com/IBM/sarama"

	"weir/provision/remote"
)

// Party says who did not answer a check in time. That is no fault where the same machine or broker
// answered another check: it is slow, or this computer is.
type Party string

const (
	// SomeMachine is the machine of the finding, over SSH.
	SomeMachine Party = "machine"
	// AllBrokers stands for any broker: an answer of one can depend on all others.
	AllBrokers Party = "brokers"
	// Nobody is for a run that was stopped.
	Nobody Party = "nobody"
)

// RanOut reports whether an error is a timeout after a connection was made.
func IsTimeout(err error) bool {
	var kafkaErr sarama.KError
	var opErr *net.OpError
	if errors.As(err, &kafkaErr) || errors.As(err, &opErr) && opErr.Op == "dial" {
		return false
	}
	var netErr net.Error
	return errors.Is(err, context.DeadlineExceeded) || errors.As(err, &netErr) && netErr.Timeout()
}

// After adds to a finding what its error means: a timeout, or a container that does not exist. No
// login is advised for the latter, as its address may belong to another machine.
func (f Finding) WithCause(err error, waiting Party) Finding {
	gone, ok := errors.AsType[*remote.NoContainerError](err)
	switch {
	case ok && gone.State == "paused":
		f.Next = "ops doctor"
	case ok, errors.Is(err, remote.ErrNoNetwork):
		f.Next = "ops up"
	}
	if IsTimeout(err) {
		f.Late = waiting
	}
	return f
}

// tooSlow returns the error of a report whose checks ran out of time.
func tooSlow(checks []string) string {
	return fmt.Sprintf("time ran out for %s, although the machines answer; ops verify --slow 3 waits longer", strings.Join(checks, ", "))
}
