package reassign

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/IBM/sarama"
	"github.com/cenkalti/backoff/v5"

	"weir/provision/fleet/rollout"
	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/message/phrase"
	"weir/provision/remote/timeout"
)

// maxNamed is the number of partitions that a message lists.
const maxNamed = 5

// start submits moves to the controller and returns those that it accepted. rejected describes the others, except for
// deleted topics, which are skipped. A controller that misses the request timeout may still start the moves, so only
// those that are not in progress are sent again.
func (r Run) start(ctx context.Context, moves []Move) (started []Move, rejected, err error) {
	var rejections []error
	pending := moves
	started = slices.Clone(moves)
	err = rollout.Wait(ctx, timeout.Scaled(ctx, beginTimeout), func(ctx context.Context) error {
		// An interrupt waits for the response, so that it can cancel what was started.
		results, err := r.Session.Reassign(context.WithoutCancel(ctx), assignments(pending, func(m Move) []int32 { return m.To }))
		if refused(err) {
			return backoff.Permanent(err)
		}
		if err != nil {
			if pending = r.unstarted(ctx, pending); len(pending) == 0 {
				return nil
			}
			return err
		}
		var retry []Move
		for i, m := range pending {
			switch result := results[i]; {
			case result == nil:
				continue
			case topicDeleted(result):
				r.skip(m, reasonDeleted)
			case refused(result):
				rejections = append(rejections, result)
			default:
				retry, err = append(retry, m), result
				continue
			}
			started = slices.DeleteFunc(started, func(other Move) bool { return other.partition() == m.partition() })
		}
		pending = retry
		return err
	}, nil)
	if n := len(rejections); n > 0 {
		rejected = fmt.Errorf("the controller rejected %s: %w", phrase.Count(n, "move"), errors.Join(rejections[:min(n, maxNamed)]...))
	}
	return started, rejected, err
}

func assignments(moves []Move, replicas func(Move) []int32) (all []adminapi.Assignment) {
	for _, m := range moves {
		all = append(all, adminapi.Assignment{Topic: m.Topic, Partition: m.ID, Replicas: replicas(m)})
	}
	return all
}

// refused reports whether Kafka rejected a request for good. After a timeout, the request may have taken effect.
func refused(err error) bool {
	var code sarama.KError
	return errors.As(err, &code) && code != sarama.ErrRequestTimedOut && code != sarama.ErrNotController
}

func topicDeleted(err error) bool {
	return errors.Is(err, kafka.ErrNoTopic) || errors.Is(err, sarama.ErrUnknownTopicOrPartition)
}

// unstarted returns the moves that are neither in progress nor complete, or all moves if that is unknown.
func (r Run) unstarted(ctx context.Context, moves []Move) []Move {
	o, err := r.observe(ctx)
	if err != nil {
		return moves
	}
	return slices.DeleteFunc(slices.Clone(moves), func(m Move) bool {
		p, _ := m.find(o.view)
		return o.inProgress(m) || slices.Equal(p.Replicas, m.To)
	})
}

// cancel cancels those of the moves that are in progress, even after ctx has ended.
func (r Run) cancel(ctx context.Context, moves []Move) error {
	return rollout.Wait(context.WithoutCancel(ctx), timeout.Scaled(ctx, settleTimeout), func(ctx context.Context) error {
		o, err := r.observe(ctx)
		if err != nil {
			return fmt.Errorf("cannot list the reassignments: %w", err)
		}
		active := slices.DeleteFunc(slices.Clone(moves), func(m Move) bool { return !o.inProgress(m) })
		if len(active) == 0 {
			return nil
		}
		safe := slices.DeleteFunc(slices.Clone(active), func(m Move) bool { return !o.canCancel(m) })
		if len(safe) == 0 {
			return backoff.Permanent(fmt.Errorf("cancelling the move of %s could lose records: no original replica is in the ISR", phrase.JoinTruncated(names(active), maxNamed)))
		}
		results, err := r.Session.Reassign(ctx, assignments(safe, func(Move) []int32 { return nil }))
		// An error for a move that has completed meanwhile disappears with the next attempt.
		if err := errors.Join(err, results.Err()); err != nil {
			return fmt.Errorf("cannot cancel %s: %w", phrase.Count(len(safe), "move"), err)
		}
		return fmt.Errorf("%s still in progress after the cancellation", phrase.Count(len(safe), "move"))
	}, nil)
}
