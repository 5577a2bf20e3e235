package rollout

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"time"

	"weir/provision/message/hint"
	"weir/provision/remote/timeout"
)

// slowCheck is how long one check of a gate may run before it is reported. A healthy cluster responds within milliseconds.
const slowCheck = 3 * time.Second

var errSlowCheck = errors.New("requests to the cluster are still in progress")

// explainSlow wraps the arguments of a wait, so that waiting is also called during a slow check. Requests to a machine that
// has lost power fail only after several timeouts, and the check has no error to show until then.
func (r *run) explainSlow(condition func(context.Context) error, waiting func(error)) (func(context.Context) error, func(error)) {
	reason := errSlowCheck
	report := func(err error) {
		reason = err
		waiting(err)
	}
	return func(ctx context.Context) error {
		var wg sync.WaitGroup
		defer wg.Wait()
		checking, done := context.WithCancel(ctx)
		defer done()
		wg.Go(func() {
			for timeout.Pause(checking, slowCheck) == nil {
				report(reason)
				if obstacle := r.obstacle(checking); obstacle != nil && checking.Err() == nil {
					cause, _ := hint.Split(hint.Message(obstacle))
					report(&progressError{cause, obstacle, true})
				}
			}
		})
		return condition(ctx)
	}, report
}

// obstacle returns the first obstacle that the probe finds, or nil.
func (r *run) obstacle(ctx context.Context) error {
	if r.Probe == nil {
		return nil
	}
	found, _ := r.Probe(ctx) // the check reports its own failure
	return cmp.Or(found.Obstacles...)
}
