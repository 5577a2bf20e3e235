package rollout

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cenkalti/backoff/v5"
)

func TestWait_ReturnsImmediatelyIfMet(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		if err := Wait(t.Context(), time.Minute, func(context.Context) error { return nil }, nil); err != nil {
			t.Fatal(err)
		}
		if took := time.Since(began); took != 0 {
			t.Errorf("took %v, want no time", took)
		}
	})
}

func TestWait_BoundsDelayAndPollCount(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		polls := 0
		err := Wait(t.Context(), 5*time.Minute, func(context.Context) error {
			polls++
			if time.Since(began) < time.Minute {
				return errGateClosed
			}
			return nil
		}, nil)
		if late := time.Since(began) - time.Minute; err != nil || late > lastPause {
			t.Errorf("error %v, seen %v late, want at most %v", err, late, lastPause)
		}
		if polls > 80 {
			t.Errorf("looked %d times in a minute, which disturbs", polls)
		}
	})
}

func TestWait_DelayWithinFivePercent(t *testing.T) {
	for _, holds := range []time.Duration{300 * time.Millisecond, time.Second, 3 * time.Second, 8 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			err := Wait(t.Context(), time.Minute, func(context.Context) error {
				if time.Since(began) < holds {
					return errGateClosed
				}
				return nil
			}, nil)
			maxDelay := firstPause + holds/20
			if late := time.Since(began) - holds; err != nil || late > maxDelay {
				t.Errorf("what holds after %v: error %v, seen %v late, want at most %v", holds, err, late, maxDelay)
			}
		})
	}
}

func TestWait_TimeoutKeepsLastError(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		// The last check is canceled, and its error must not hide the real reason.
		polls := 0
		err := Wait(t.Context(), 10*time.Second, func(ctx context.Context) error {
			if polls++; polls < 3 {
				return errGateClosed
			}
			<-ctx.Done()
			return ctx.Err()
		}, nil)
		over, ok := errors.AsType[*WaitError](err)
		if !ok || !errors.Is(err, errGateClosed) || over.Waited != 10*time.Second {
			t.Errorf("got %v, want 10s waited for %v", err, errGateClosed)
		}
	})
}

func TestWait_CancelReportsCauseAndLastError(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancelCause(t.Context())
		interrupted := errors.New("interrupted by the operator")
		time.AfterFunc(3*time.Second, func() { cancel(interrupted) })
		err := Wait(ctx, time.Minute, func(context.Context) error { return errGateClosed }, nil)
		if !errors.Is(err, interrupted) || !strings.Contains(err.Error(), errGateClosed.Error()) {
			t.Errorf("got %v, want both %v and %v", err, interrupted, errGateClosed)
		}
	})
}

func TestWait_StopsOnPermanentError(t *testing.T) {
	polls := 0
	err := Wait(t.Context(), time.Minute, func(context.Context) error {
		polls++
		return backoff.Permanent(errGateClosed)
	}, nil)
	if !errors.Is(err, errGateClosed) || polls != 1 {
		t.Errorf("got %v after %d looks, want %v after one", err, polls, errGateClosed)
	}
}
