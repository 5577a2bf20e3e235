package reassign

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/cenkalti/backoff/v5"

	"weir/ops/internal/connection"
	"weir/ops/internal/topics/config"
	"weir/provision/parallel"
	"weir/provision/rollout"
	"weir/provision/timeout"
)

// each calls do concurrently for the throttles of each topic or broker. It returns the throttles for which do
// failed.
func each(all []Throttle, do func(group []Throttle) error) (left []Throttle, err error) {
	groups := bySubject(all)
	errs := parallel.Map(groups, do)
	for i, err := range errs {
		if err != nil {
			left = append(left, groups[i]...)
		}
	}
	return left, errors.Join(errs...)
}

// propagationTimeout bounds the wait for a broker to report a changed config. It learns of the change from
// ZooKeeper or the controller after a short delay.
const propagationTimeout = 15 * time.Second

// awaitPropagation waits until the brokers report the throttles as set or as removed. Without it, a run could
// leave behind a throttle that it had just set, or mistake one that it had just removed for another tool's.
func awaitPropagation(ctx context.Context, s *connection.Session, group []Throttle, set bool) error {
	return rollout.Wait(ctx, timeout.Scaled(ctx, propagationTimeout), func(ctx context.Context) error {
		values, err := currentValues(ctx, s, group)
		if topicDeleted(err) {
			return backoff.Permanent(err)
		}
		if err != nil {
			return err
		}
		for _, t := range group {
			if (values[t.Name] == t.Value) != set {
				return fmt.Errorf("%s is still reported as %q", t, values[t.Name])
			}
		}
		return nil
	}, nil)
}

// set applies the throttles. It ignores cancellation, because a request that was sent takes effect and must be
// visible before it can be removed.
func set(ctx context.Context, s *connection.Session, all []Throttle) error {
	ctx = context.WithoutCancel(ctx)
	_, err := each(all, func(group []Throttle) error {
		err := setGroup(ctx, s, group)
		if group[0].Topic != "" && errors.As(err, new(*rollout.WaitError)) {
			err = setGroup(ctx, s, group) // the topic may have been recreated without them
		}
		if err != nil && !topicDeleted(err) {
			return fmt.Errorf("set throttles on %s: %w", group[0].subject(), err)
		}
		return nil
	})
	return err
}

// setGroup sets the throttles of one subject and waits until they are reported.
func setGroup(ctx context.Context, s *connection.Session, group []Throttle) error {
	change := config.Change{Set: map[string]string{}}
	for _, t := range group {
		change.Set[t.Name] = t.Value
	}
	err := rollout.Wait(ctx, timeout.Scaled(ctx, settleTimeout), func(ctx context.Context) error { // the request is idempotent
		err := config.Alter(ctx, s, group[0].subject(), change, false)
		if refused(err) {
			return backoff.Permanent(err)
		}
		return err
	}, nil)
	if err != nil {
		return err
	}
	return awaitPropagation(ctx, s, group, true)
}

// release removes throttles and cordons of the run. Settings that cannot be removed now stay on record for a later run. A
// broker that is down is not an error: only the broker itself accepts changes to its settings.
func (r Run) release(ctx context.Context, all []Throttle) error {
	if len(all) == 0 {
		return nil
	}
	view, unknown := r.viewOnce(context.WithoutCancel(ctx))
	var reachable, deferred []Throttle
	for _, t := range all {
		if _, live := view.Brokers[t.Broker]; live || t.Topic != "" || unknown != nil {
			reachable = append(reachable, t)
		} else if slices.Contains(slices.Collect(maps.Values(r.Session.Cluster.Kafka.Brokers)), t.Broker) {
			deferred = append(deferred, t)
		} // otherwise the broker has left the cluster
	}
	for _, group := range bySubject(deferred) {
		r.OnResult(fmt.Sprintf("broker %d is down, so its throttle or cordon cannot be removed; once the broker is back online, run `ops repair`", group[0].Broker))
	}
	left, err := remove(ctx, r.Session, reachable)
	return errors.Join(err, r.Log.hold(all, append(left, deferred...)))
}

// removeTimeout bounds removing a run's throttles, even after an interrupt.
const removeTimeout = 30 * time.Second

// remove removes the throttles that still have the values that were set, and waits until the brokers report the
// removal. It continues after errors and returns the throttles that remain.
func remove(ctx context.Context, s *connection.Session, all []Throttle) (left []Throttle, err error) {
	ctx, cancel := timeout.Limit(context.WithoutCancel(ctx), removeTimeout)
	defer cancel()
	return each(all, func(group []Throttle) error {
		err := repeatOnTimeout(ctx, func() error { return removeOf(ctx, s, group) })
		if topicDeleted(err) { // the topic was deleted along with its configs
			return nil
		}
		if err != nil {
			return fmt.Errorf("remove throttles from %s: %w", group[0].subject(), err)
		}
		return nil
	})
}

// repeatOnTimeout calls an idempotent operation until it ends without a timeout or ctx is done. A broker that has just
// copied replicas can be slow to respond.
func repeatOnTimeout(ctx context.Context, do func() error) error {
	for {
		err := do()
		if _, timedOut := errors.AsType[*timeout.Error](err); !timedOut || ctx.Err() != nil {
			return err
		}
	}
}

// removeOf removes the throttles of one topic or broker that still have the values that were set.
func removeOf(ctx context.Context, s *connection.Session, group []Throttle) error {
	values, err := currentValues(ctx, s, group)
	if err != nil {
		return err
	}
	ours := slices.DeleteFunc(slices.Clone(group), func(t Throttle) bool { return values[t.Name] != t.Value })
	if len(ours) == 0 {
		return nil
	}
	var change config.Change
	for _, t := range ours {
		change.Unset = append(change.Unset, t.Name)
	}
	if err := config.Alter(ctx, s, group[0].subject(), change, false); err != nil {
		return err
	}
	return awaitPropagation(ctx, s, ours, false)
}
