package cluster

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/IBM/sarama"
)

// NoLeader is the message that every command prints when the controller quorum has no leader.
const NoLeader = "the controller quorum has no leader: the cluster cannot be changed until a majority of the controllers are running"

// LeaderlessError is returned when a change fails because the controller quorum has no leader.
type LeaderlessError struct {
	// Err is the error that the change returned.
	Err error
}

func (e *LeaderlessError) Error() string {
	return "the controller quorum has no leader, so the cluster cannot be changed; a majority of the " +
		"controllers must be running and able to reach each other, check them with `ops status`"
}

func (e *LeaderlessError) Unwrap() error { return e.Err }

// IsStillProcessing reports whether a request timed out while the controller continues to process it.
func IsStillProcessing(err error) bool {
	var none *LeaderlessError
	return errors.Is(err, sarama.ErrRequestTimedOut) && !errors.As(err, &none)
}

// leaderTimeout is the timeout for looking up the quorum leader. A broker forwards the request and responds
// within milliseconds if there is a leader. Otherwise it holds the request, as it does for a change.
const leaderTimeout = 3 * time.Second

// change is like do, for operations that require the active controller. If op fails because the quorum has no
// leader, it returns a LeaderlessError instead of a timeout.
func (a *Admin) change(ctx context.Context, what string, op func(sarama.Client, sarama.ClusterAdmin) error) error {
	err := a.do(ctx, what, op)
	if !a.version.UsesKRaft() || !controllerUnresponsive(err) || a.hasLeader(ctx) {
		return err
	}
	return fmt.Errorf("kafka: %s: %w", what, &LeaderlessError{err})
}

// controllerUnresponsive reports whether err indicates that a broker was reached but no controller responded.
func controllerUnresponsive(err error) bool {
	var unreachable *UnreachableError
	return !errors.As(err, &unreachable) &&
		(isConnectionError(err) || errors.Is(err, sarama.ErrRequestTimedOut) || errors.Is(err, sarama.ErrNotController))
}

// hasLeader reports whether the quorum has a leader. It also returns true if ctx ended before that could be
// determined.
func (a *Admin) hasLeader(ctx context.Context) bool {
	access := a.access
	access.Answer = leaderTimeout
	for _, address := range a.bootstrap {
		if _, err := access.DescribeQuorum(ctx, address); err == nil {
			return true
		}
	}
	return ctx.Err() != nil
}
