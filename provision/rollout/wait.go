package rollout

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/cenkalti/backoff/v5"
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
	// Err is the condition's last error.
	Err error
}

func (e *WaitError) Error() string {
	return fmt.Sprintf("timed out after %s: %v", e.Waited.Round(time.Second), e.Err)
}

func (e *WaitError) Unwrap() error { return e.Err }

// Wait polls condition, first immediately and then with backoff, until it returns nil or the timeout expires. A
// check that is in progress at the timeout is canceled. Wait returns a *WaitError on timeout. If ctx is
// canceled, it returns the context's cause joined with the condition's last error. waiting, if not nil, is
// called after each failed check.
func Wait(ctx context.Context, timeout time.Duration, condition func(context.Context) error, waiting func(error)) error {
	began := time.Now()
	bounded, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	var last error
	poll := func() (struct{}, error) {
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
	_, err := backoff.Retry(bounded, poll, backoff.WithBackOff(pauses), backoff.WithMaxElapsedTime(0),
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
