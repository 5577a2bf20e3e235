package reassign

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/cenkalti/backoff/v5"

	"weir/ops/connect"
	"weir/ops/topics/config"
	"weir/provision/parallel"
	"weir/provision/rollout"
	"weir/provision/timeout"
)

// each does something for the throttles of each subject, all at the same time; left
// are those of which it failed.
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

// toldTimeout bounds the wait until a broker tells its settings as they were changed:
// it learns of a change from ZooKeeper, or from the controller, a moment later.
const propagationTimeout = 15 * time.Second

// told waits until brokers report throttles as they were set, or as removed. A run that asked
// sooner would leave a throttle that it had just set, or mistake one that it had just removed
// for another tool's.
func awaitPropagation(ctx context.Context, s *connect.Session, group []Throttle, set bool) error {
	return rollout.Wait(ctx, timeout.Of(ctx, propagationTimeout), func(ctx context.Context) error {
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

// set makes the throttles. An interrupt waits for it: what is sent is carried out, and
// must be seen to be removed.
func set(ctx context.Context, s *connect.Session, all []Throttle) error {
	ctx = context.WithoutCancel(ctx)
	_, err := each(all, func(group []Throttle) error {
		err := setGroup(ctx, s, group)
		if group[0].Topic != "" && errors.As(err, new(*rollout.WaitError)) {
			err = setGroup(ctx, s, group) // the topic may have been recreated without them
		}
		if err != nil && !topicDeleted(err) {
			return fmt.Errorf("set the throttles of %s: %w", group[0].subject(), err)
		}
		return nil
	})
	return err
}

// setGroup sets the throttles of one subject and waits until they are reported.
func setGroup(ctx context.Context, s *connect.Session, group []Throttle) error {
	change := config.Change{Set: map[string]string{}}
	for _, t := range group {
		change.Set[t.Name] = t.Value
	}
	err := rollout.Wait(ctx, timeout.Of(ctx, settleTimeout), func(ctx context.Context) error { // the request is idempotent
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
		r.Told(fmt.Sprintf("broker %d is down and keeps its throttle or cordon; the next ops up removes that once the broker is back", group[0].Broker))
	}
	left, err := remove(ctx, r.Session, reachable)
	return errors.Join(err, r.Log.hold(all, append(left, deferred...)))
}

// removeTimeout bounds the removal of a run's throttles, also after an interrupt.
const removeTimeout = 30 * time.Second

// remove removes the throttles that are still as they were set, and waits until the brokers
// report that. It continues if one cannot be removed, and returns those that are left.
func remove(ctx context.Context, s *connect.Session, all []Throttle) (left []Throttle, err error) {
	ctx, cancel := timeout.Limit(context.WithoutCancel(ctx), removeTimeout)
	defer cancel()
	return each(all, func(group []Throttle) error {
		err := removeOf(ctx, s, group)
		if topicDeleted(err) { // deleted meanwhile, with its settings
			return nil
		}
		if err != nil {
			return fmt.Errorf("the throttles of %s could not be removed: %w", group[0].subject(), err)
		}
		return nil
	})
}

// removeOf takes away those of one subject that are still as they were set.
func removeOf(ctx context.Context, s *connect.Session, group []Throttle) error {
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
