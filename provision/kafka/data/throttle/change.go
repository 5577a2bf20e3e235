package throttle

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/IBM/sarama"
	"github.com/cenkalti/backoff/v5"

	"weir/provision/fleet/rollout"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/message/phrase"
	"weir/provision/remote/parallel"
	"weir/provision/remote/timeout"
)

const (
	// changeTimeout bounds setting or removing throttles, even after an interrupt. It allows for a controller election.
	changeTimeout = 30 * time.Second
	// PropagationTimeout bounds the wait for a broker to report a changed config. It learns of the change from
	// ZooKeeper or the controller after a short delay.
	PropagationTimeout = 15 * time.Second
)

// each calls do concurrently for each of the [Groups]. It returns the throttles for which do failed.
func each(all []Throttle, do func(group []Throttle) error) (left []Throttle, err error) {
	groups := Groups(all)
	errs := parallel.Map(groups, do)
	for i, err := range errs {
		if err != nil {
			left = append(left, groups[i]...)
		}
	}
	return left, errors.Join(errs...)
}

// subjects names the topics or the broker of a group.
func subjects(group []Throttle) string {
	var names []string
	for _, t := range group {
		names = append(names, t.subject().String())
	}
	return phrase.List(slices.Compact(names))
}

// awaitPropagation waits until the brokers report the throttles as set or as removed. Without it, a run could
// leave behind a throttle that it had just set, or mistake one that it had just removed for another tool's.
func awaitPropagation(ctx context.Context, c Cluster, group []Throttle, set bool) error {
	return rollout.Wait(ctx, timeout.Scaled(ctx, PropagationTimeout), func(ctx context.Context) error {
		values, err := Read(ctx, c, group)
		if err != nil {
			return err
		}
		for _, t := range group {
			if _, exists := values[t.subject()]; exists && (set && !values.applied(t) || !set && values.Of(t) == t.Value) {
				return fmt.Errorf("%s is still reported as %.200q", t, values.Of(t))
			}
		}
		return nil
	}, nil)
}

// Set applies the throttles and waits until the brokers report them. It skips deleted topics. It ignores cancellation,
// because a request that was sent takes effect and must be visible before it can be removed.
func Set(ctx context.Context, c Cluster, all []Throttle) error {
	ctx = context.WithoutCancel(ctx)
	_, err := each(all, func(group []Throttle) error {
		err := submit(ctx, c, group)
		if err == nil {
			err = awaitPropagation(ctx, c, group, true)
			if err != nil && group[0].recipient() == AllBrokers && submit(ctx, c, group) == nil { // a topic may have been recreated without them
				err = awaitPropagation(ctx, c, group, true)
			}
		}
		if err != nil {
			return fmt.Errorf("set throttles on %s: %w", subjects(group), err)
		}
		return nil
	})
	return err
}

// submit repeats the idempotent request for one group until the controller accepts or refuses it.
func submit(ctx context.Context, c Cluster, group []Throttle) error {
	return rollout.Wait(ctx, timeout.Scaled(ctx, changeTimeout), func(ctx context.Context) (err error) {
		var values Values
		if slices.ContainsFunc(group, func(t Throttle) bool { return t.Name == adminapi.FollowerReplicas }) {
			if values, err = Read(ctx, c, group); err != nil {
				return err
			}
		}
		err = write(ctx, c, group, func(t Throttle) string { return values.with(t, t.Value) })
		if refusal, refused := errors.AsType[*adminapi.RefusedError](err); refused && refusal.Err != sarama.ErrRequestTimedOut && refusal.Err != sarama.ErrNotController {
			return backoff.Permanent(err)
		}
		return err
	}, nil)
}

// Remove removes the throttles that still have the values that were set, and waits until the brokers report the
// removal. It ignores cancellation, continues after errors, and returns the throttles that remain.
func Remove(ctx context.Context, c Cluster, all []Throttle) (left []Throttle, err error) {
	ctx, cancel := timeout.Limit(context.WithoutCancel(ctx), changeTimeout)
	defer cancel()
	return each(all, func(group []Throttle) error {
		if err := repeatOnTimeout(ctx, func() error { return removeGroup(ctx, c, group) }); err != nil {
			return fmt.Errorf("remove throttles from %s: %w", subjects(group), err)
		}
		return nil
	})
}

// repeatOnTimeout calls an idempotent operation until it ends without a timeout or ctx is done. A broker that has just
// copied replicas can be slow to respond. It pauses between attempts, because a timeout error can be returned immediately.
func repeatOnTimeout(ctx context.Context, do func() error) (err error) {
	_ = rollout.Wait(ctx, timeout.Scaled(ctx, changeTimeout), func(context.Context) error { // the result is the last attempt's error
		err = do()
		if _, timedOut := errors.AsType[*timeout.Error](err); timedOut {
			return err
		}
		return nil
	}, nil)
	return err
}

func removeGroup(ctx context.Context, c Cluster, group []Throttle) error {
	values, err := Read(ctx, c, group)
	if err != nil {
		return err
	}
	ours := slices.DeleteFunc(slices.Clone(group), func(t Throttle) bool { return values.Of(t) != t.Value })
	if len(ours) == 0 {
		return nil
	}
	if err := write(ctx, c, ours, func(t Throttle) string { return values.with(t, "") }); err != nil {
		return err
	}
	return awaitPropagation(ctx, c, ours, false)
}
