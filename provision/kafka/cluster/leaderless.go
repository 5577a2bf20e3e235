package cluster

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/IBM/sarama"
)

// NoLeader says of a cluster what every command says that finds it so.
const NoLeader = "the controllers have no leader: until a majority of them runs, nothing in the cluster can be changed"

// LeaderlessError says that a cluster cannot be changed, as none of its controllers leads.
type LeaderlessError struct {
	// Err is the error of the change.
	Err error
}

func (e *LeaderlessError) Error() string {
	return "no controller answers as the leader, and without one nothing in the cluster can be changed; a majority of the controllers must run and reach each other: ops status shows which do"
}

func (e *LeaderlessError) Unwrap() error { return e.Err }

// Unfinished says that a controller goes on with a change, although the time for its answer was over.
func Unfinished(err error) bool {
	var none *LeaderlessError
	return errors.Is(err, sarama.ErrRequestTimedOut) && !errors.As(err, &none)
}

// leaderTimeout bounds the question for the leader. A broker passes it on, and answers in
// milliseconds where there is one; else it keeps the question, as it does a change.
const leaderTimeout = 3 * time.Second

// change is do for operations that only the controllers' leader carries out: where it fails
// for lack of a leader, the error says so, instead of a timeout.
func (a *Admin) change(ctx context.Context, what string, op func(sarama.Client, sarama.ClusterAdmin) error) error {
	err := a.do(ctx, what, op)
	if !a.version.UsesKRaft() || !controllerUnresponsive(err) || a.hasLeader(ctx) {
		return err
	}
	return fmt.Errorf("kafka: %s: %w", what, &LeaderlessError{err})
}

// unanswered says that some broker was there, and that no controller has answered it.
func controllerUnresponsive(err error) bool {
	var unreachable *UnreachableError
	return !errors.As(err, &unreachable) &&
		(isConnectionError(err) || errors.Is(err, sarama.ErrRequestTimedOut) || errors.Is(err, sarama.ErrNotController))
}

// led says that a controller leads, or that there was no time to ask.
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
