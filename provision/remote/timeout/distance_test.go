package timeout

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestFactor_FollowsDistance(t *testing.T) {
	type sample struct {
		host      string
		roundTrip time.Duration
	}
	const ms = time.Millisecond
	for name, c := range map[string]struct {
		slow    float64
		samples []sample
		want    float64
	}{
		"no measurement":          {slow: 1, want: 1},
		"local network":           {slow: 1, samples: []sample{{"a", 24 * ms}}, want: 1},
		"another continent":       {slow: 1, samples: []sample{{"a", 310 * ms}}, want: 4},
		"shortest time of a host": {slow: 1, samples: []sample{{"a", 900 * ms}, {"a", 100 * ms}, {"a", 500 * ms}}, want: 2},
		"most distant host":       {slow: 1, samples: []sample{{"jump", ms}, {"a", 200 * ms}}, want: 3},
		"limited":                 {slow: 1, samples: []sample{{"a", time.Minute}}, want: 11},
		"larger --slow":           {slow: 5, samples: []sample{{"a", 100 * ms}}, want: 5},
		"smaller --slow":          {slow: 2, samples: []sample{{"a", 300 * ms}}, want: 4},
	} {
		t.Run(name, func(t *testing.T) {
			ctx := With(WithDistance(t.Context(), new(Distance)), c.slow)
			for _, s := range c.samples {
				Observe(ctx, s.host, s.roundTrip)
			}
			if got := Factor(ctx); got != c.want {
				t.Errorf("got %v, want %v", got, c.want)
			}
		})
	}
}

func TestLimit_StartedBeforeMeasurement(t *testing.T) {
	for name, c := range map[string]struct{ roundTrip, want time.Duration }{
		"frozen machine": {want: 3 * time.Second},
		"nearby":         {roundTrip: time.Millisecond, want: 3 * time.Second},
		"distant":        {roundTrip: 300 * time.Millisecond, want: 12 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				started := time.Now()
				ctx, cancel := Limit(WithDistance(t.Context(), new(Distance)), 3*time.Second)
				defer cancel()
				derived, cancelDerived := context.WithCancel(ctx)
				defer cancelDerived()
				if c.roundTrip > 0 {
					time.Sleep(time.Second)
					Observe(ctx, "a", c.roundTrip)
				}
				if deadline, _ := ctx.Deadline(); deadline.Sub(started) != c.want {
					t.Errorf("got a deadline after %v, want %v", deadline.Sub(started), c.want)
				}
				<-derived.Done()
				if got := time.Since(started); got != c.want || !errors.Is(derived.Err(), context.DeadlineExceeded) {
					t.Errorf("got %v after %v, want an expiry after %v", derived.Err(), got, c.want)
				}
				if got := context.Cause(derived).Error(); !strings.HasPrefix(got, "no response within "+c.want.String()) {
					t.Errorf("got the cause %q, want it to name %v", got, c.want)
				}
			})
		})
	}
}

func TestLimit_CanceledBeforeMeasurement(t *testing.T) {
	interrupted := errors.New("interrupted")
	parent, interrupt := context.WithCancelCause(WithDistance(t.Context(), new(Distance)))
	own, cancelOwn := Limit(parent, time.Hour)
	inherited, cancelInherited := Limit(parent, time.Hour)
	defer cancelInherited()

	cancelOwn()
	if !errors.Is(own.Err(), context.Canceled) || inherited.Err() != nil {
		t.Errorf("got %v and %v, want only the first context canceled", own.Err(), inherited.Err())
	}
	interrupt(interrupted)
	if !errors.Is(inherited.Err(), context.Canceled) || context.Cause(inherited) != interrupted {
		t.Errorf("got %v because of %v, want the parent's cause", inherited.Err(), context.Cause(inherited))
	}
}
