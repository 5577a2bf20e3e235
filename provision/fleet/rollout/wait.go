package rollout

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/cenkalti/backoff/v5"

	"weir/provision/fleet/lockset"
	"weir/provision/fleet/progress"
	"weir/provision/message/hint"
)

// Polling intervals for a condition. They start short, because most conditions are met within a second, but
// never so short that polling burdens the cluster. Each interval grows by pauseGrowth, which keeps it at about
// 5% of the time waited so far, so a broker that starts in 8 s is noticed within 0.5 s. There is no jitter,
// because there is only one waiter.
const (
	firstPause  = 150 * time.Millisecond
	lastPause   = 1500 * time.Millisecond
	pauseGrowth = 1.04
)

// WaitError means that a condition was not met before the timeout.
type WaitError struct {
	Waited time.Duration
	// Stalled describes the measured operations that made no progress during Waited. It is empty if there were none.
	Stalled string
	// Err is the condition's last error.
	Err error
}

func (e *WaitError) Error() string {
	if e.Stalled != "" {
		return fmt.Sprintf("no progress for %s: %s; %v", e.Waited.Round(time.Second), e.Stalled, e.Err)
	}
	return fmt.Sprintf("timed out after %s: %v", e.Waited.Round(time.Second), e.Err)
}

func (e *WaitError) Unwrap() error { return e.Err }

// Wait polls condition, first immediately and then with backoff, until it returns nil or the timeout expires. A
// check that is in progress at the timeout is canceled. Wait returns a *WaitError on timeout. If ctx is
// canceled, it returns the context's cause joined with the condition's last error. waiting, if not nil, is
// called after each failed check.
func Wait(ctx context.Context, timeout time.Duration, condition func(context.Context) error, waiting func(error)) error {
	bounded, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	return poll(ctx, bounded, condition, waiting)
}

// progressError is a condition's error as it is shown during a wait.
type progressError struct {
	summary string
	err     error
	// obstructed is true if the summary names an obstacle.
	obstructed bool
}

func (e *progressError) Error() string { return e.summary }

func (e *progressError) Unwrap() error { return e.err }

// Await is like [Wait], but times out only after stall has passed without progress. The condition registers its
// probes with [progress.Track]. Without probes, or if they fail, stall is a fixed timeout. The error that
// waiting receives describes the progress, if there is any to show. It omits the condition's hints for the first quarter of
// a stall, because most waits end without any action. A timeout has a hint.
// The condition is only evaluated while the locks in ctx are held.
func Await(ctx context.Context, stall time.Duration, condition func(context.Context) error, waiting func(error)) error {
	bounded, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	deadline := time.AfterFunc(stall, func() { cancel(context.DeadlineExceeded) })
	defer deadline.Stop()
	tracked, monitor := progress.NewMonitor(bounded, stall)
	err := poll(ctx, tracked, lockset.Require(condition), func(err error) {
		monitor.Sample(bounded, err)
		idle := monitor.Idle(time.Now())
		deadline.Reset(stall - idle)
		if cause, hints := hint.Split(err.Error()); len(hints) > 0 && idle < stall/4 {
			err = &progressError{summary: cause, err: err}
		}
		if summary := monitor.Summary(); summary != "" && monitor.Stalled() {
			err = &progressError{fmt.Sprintf("%s; no progress for %s; %v", summary, idle.Round(time.Second), err), err, monitor.Obstructed()}
		} else if summary != "" {
			err = &progressError{summary, err, monitor.Obstructed()}
		}
		if waiting != nil {
			waiting(err)
		}
	})
	late, timedOut := err.(*WaitError) // not errors.As, because a permanent error may wrap the timeout of another wait
	if !timedOut || bounded.Err() == nil {
		return err
	}
	if late.Stalled = monitor.Summary(); late.Stalled != "" {
		late.Waited = stall
	} else if len(hint.All(late)) > 0 {
		return late
	}
	return hint.Wrap(late, "%s", cmp.Or(monitor.Hint(), "to find the cause, run `ops doctor`"))
}

// poll calls condition with bounded, which is derived from ctx, until it returns nil or bounded ends.
func poll(ctx, bounded context.Context, condition func(context.Context) error, waiting func(error)) error {
	began := time.Now()
	var last error
	check := func() (struct{}, error) {
		err := condition(bounded)
		// Keep the previous error if this check failed only because it was canceled.
		if err != nil && (last == nil || bounded.Err() == nil) {
			last = err
		}
		return struct{}{}, err
	}
	pauses := backoff.NewExponentialBackOff()
	pauses.InitialInterval, pauses.MaxInterval = firstPause, lastPause
	pauses.Multiplier, pauses.RandomizationFactor = pauseGrowth, 0
	_, err := backoff.Retry(bounded, check, backoff.WithBackOff(pauses), backoff.WithMaxElapsedTime(0),
		backoff.WithNotify(func(err error, _ time.Duration) {
			if waiting != nil {
				waiting(err)
			}
		}))
	switch {
	case err == nil:
		return nil
	case ctx.Err() != nil:
		return errors.Join(context.Cause(ctx), last)
	case bounded.Err() != nil:
		return &WaitError{Waited: time.Since(began), Err: last}
	}
	return err // the condition returned a permanent error (backoff.Permanent)
}
