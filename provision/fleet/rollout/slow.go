package rollout

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"weir/provision/message/hint"
	"weir/provision/remote/timeout"
)

// slowCheck is how long one check of a gate may run before it is reported. A healthy cluster responds within milliseconds.
const slowCheck = 3 * time.Second

// defaultActivity describes a slow check that has not called [Announce].
const defaultActivity = "requests to the cluster are still in progress"

type activityKey struct{}

// Announce names the current activity of a gate's check. The text is shown if that check is slow.
func Announce(ctx context.Context, activity string) {
	if current, ok := ctx.Value(activityKey{}).(*atomic.Value); ok {
		current.Store(activity)
	}
}

// explainSlow wraps a wait's condition, so that waiting is also called during a slow check. Requests to a machine that
// has lost power fail only after several timeouts, and the check has no error to show until then.
func (r *run) explainSlow(condition func(context.Context) error, waiting func(error)) func(context.Context) error {
	return func(ctx context.Context) error {
		var activity atomic.Value
		activity.Store(defaultActivity)
		var wg sync.WaitGroup
		defer wg.Wait()
		checking, done := context.WithCancel(ctx)
		defer done()
		wg.Go(func() { r.reportSlowCheck(checking, &activity, waiting) })
		return condition(context.WithValue(ctx, activityKey{}, &activity))
	}
}

// reportSlowCheck reports the check's activity, or an obstacle for as long as it exists, until ctx is done. It never
// repeats the error of the previous check, whose cause may be gone.
func (r *run) reportSlowCheck(ctx context.Context, activity *atomic.Value, waiting func(error)) {
	var obstacle error
	report := func() {
		if obstacle == nil {
			waiting(errors.New(activity.Load().(string)))
			return
		}
		cause, _ := hint.Split(hint.Message(obstacle))
		waiting(&progressError{cause, obstacle, true})
	}
	for timeout.Pause(ctx, timeout.Scaled(ctx, slowCheck)) == nil {
		report()
		obstructed := obstacle != nil
		obstacle = r.obstacle(ctx)
		if ctx.Err() == nil && (obstructed || obstacle != nil) {
			report()
		}
	}
}

// obstacle returns the first obstacle that the probe finds, or nil.
func (r *run) obstacle(ctx context.Context) error {
	if r.Probe == nil {
		return nil
	}
	found, _ := r.Probe(ctx) // the check reports its own failure
	return cmp.Or(found.Obstacles...)
}
