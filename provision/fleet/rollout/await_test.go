package rollout_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"weir/provision/fleet/progress"
	"weir/provision/fleet/rollout"
	"weir/provision/message/hint"
)

const (
	mebibyte = 1 << 20
	// backlog takes 15 minutes at 1 MiB/s.
	backlog = 900 * mebibyte
)

var errLagging = errors.New("not in the ISR")

// replicaAt returns the sizes of a follower and its leader after some seconds.
type replicaAt func(seconds int64) progress.Item

// catchUp returns a condition that is met once the replica has caught up.
func catchUp(replica replicaAt) func(context.Context) error {
	began := time.Now()
	now := func() progress.Item { return replica(int64(time.Since(began).Seconds())) }
	return func(ctx context.Context) error {
		progress.Track(ctx, "replicas", func(context.Context) (progress.Report, error) {
			if now().Unknown {
				return progress.Report{}, errors.New("no response")
			}
			work := progress.Work{Name: "catch-up of broker 2", Items: map[string]progress.Item{"t-0": now()}, Hint: "check broker 2"}
			return progress.Report{Work: []progress.Work{work}}, nil
		})
		if item := now(); item.Unknown || item.Done < item.Total {
			return errLagging
		}
		return nil
	}
}

func TestAwait(t *testing.T) {
	for _, c := range []struct {
		name    string
		replica replicaAt
		// The wait ends between from and to, with the error want.
		from, to time.Duration
		want     string
	}{
		{"a catch-up of 15 minutes succeeds", func(s int64) progress.Item { return progress.Item{Done: s * mebibyte, Total: backlog} },
			15 * time.Minute, 15*time.Minute + 2*time.Second, ""},
		{"a catch-up of 12 hours against new writes succeeds", func(s int64) progress.Item {
			return progress.Item{Done: s * 100 * mebibyte, Total: (12*3600*70 + s*30) * mebibyte}
		}, 12 * time.Hour, 12*time.Hour + 2*time.Second, ""},
		{"failed measurements are not a stall", func(s int64) progress.Item {
			return progress.Item{Done: s * mebibyte, Total: backlog, Unknown: s%120 > 70}
		}, 15 * time.Minute, 16 * time.Minute, ""},
		{"one that stops fails within 5 minutes", func(s int64) progress.Item { return progress.Item{Done: min(s, 700) * mebibyte, Total: backlog} },
			700*time.Second + progress.StallTimeout, 700*time.Second + 5*time.Minute,
			"no progress for 4m0s: catch-up of broker 2: 200 MiB left, 0 B/s; not in the ISR\nhint: check broker 2"},
		{"copying while falling behind is a stall", func(s int64) progress.Item { return progress.Item{Done: s * mebibyte, Total: backlog + 2*s*mebibyte} },
			progress.StallTimeout, progress.StallTimeout, "/s while 2 MiB/s arrive"},
		{"retention is not progress", func(s int64) progress.Item { return progress.Item{Total: backlog - s*mebibyte} },
			progress.StallTimeout, progress.StallTimeout, "no progress for 4m0s"},
		{"without a measurement, the timeout is fixed", func(int64) progress.Item { return progress.Item{Unknown: true} },
			progress.StallTimeout, progress.StallTimeout, "timed out after 4m0s: not in the ISR\nhint: to find the cause, run `ops doctor`"},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				began := time.Now()
				err := rollout.Await(t.Context(), progress.StallTimeout, catchUp(c.replica), nil)
				if took := time.Since(began); took < c.from || took > c.to {
					t.Errorf("ended after %s, want between %s and %s", took, c.from, c.to)
				}
				if (err == nil) != (c.want == "") || err != nil && (!strings.Contains(err.Error(), c.want) || !errors.Is(err, errLagging)) {
					t.Errorf("got %v, want %q", err, c.want)
				}
			})
		})
	}
}

func TestAwait_FlappingReplicaDoesNotExtendItForever(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		flapping := func(context.Context) (report progress.Report, _ error) {
			if second := int64(time.Since(began).Seconds()) % 120; second < 90 {
				report.Work = []progress.Work{{Name: "catch-up", Items: map[string]progress.Item{"t-0": {Done: second, Total: 90}}}}
			}
			return report, nil
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		err := rollout.Await(ctx, progress.StallTimeout, func(ctx context.Context) error {
			progress.Track(ctx, "replicas", flapping)
			return errLagging
		}, nil)
		if !errors.As(err, new(*rollout.WaitError)) {
			t.Errorf("got %v after %s, want a timeout", err, time.Since(began))
		}
	})
}

func TestAwait_ShowsHintOnlyAfterAWhile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		err := rollout.Await(t.Context(), 4*time.Minute, func(context.Context) error { return hint.Wrap(errLagging, "stop it") }, func(err error) {
			waited := time.Since(began)
			if shown := strings.Contains(hint.Message(err), "stop it"); shown != (waited >= time.Minute) || !errors.Is(err, errLagging) {
				t.Errorf("got %q after %s", err, waited)
			}
		})
		if !slices.Equal(hint.All(err), []string{"stop it"}) {
			t.Errorf("got %q, want the condition's hint", err)
		}
	})
}

func TestAwait_CancelsHangingCheck(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		err := rollout.Await(t.Context(), time.Minute, func(ctx context.Context) error { <-ctx.Done(); return errLagging }, nil)
		if late, ok := errors.AsType[*rollout.WaitError](err); !ok || late.Waited != time.Minute {
			t.Errorf("got %v, want a timeout after one minute", err)
		}
	})
}

// displayed runs a rollout of one machine, and returns its lines and its last status.
func displayed(t *testing.T, r rollout.Rollout) (lines []string, status string, err error) {
	r.Running, r.Switch = []string{"m2"}, func(context.Context, string) error { return nil }
	r.Observe = rollout.Display(func(_, text string) { status = text }, func(machine, text string) { lines = append(lines, machine+": "+text) })
	err = rollout.Run(t.Context(), r)
	return lines, status, err
}

func TestDisplay_ShowsProgress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		condition := catchUp(func(s int64) progress.Item { return progress.Item{Done: s * mebibyte, Total: backlog} })
		lines, status, err := displayed(t, rollout.Rollout{After: func(ctx context.Context, _ string) error { return condition(ctx) }})
		if err != nil || len(lines) > 32 {
			t.Fatalf("got %v and %d lines, want success and at most two lines per minute", err, len(lines))
		}
		var left, minutes int
		var rate, unit string
		_, err = fmt.Sscanf(lines[10], "m2: wait until it is back: catch-up of broker 2: %d MiB left, %s %s about %d min", &left, &rate, &unit, &minutes)
		if err != nil || left < 580 || left > 600 || minutes != 10 {
			t.Errorf("after five minutes: got %q (%v), want about 600 MiB and 10 minutes", lines[10], err)
		}
		if !strings.HasPrefix(status, "wait until it is back [15m") || lines[len(lines)-1] != "m2: "+status {
			t.Errorf("the last status is %q and the last line is %q, want only the step and its duration", status, lines[len(lines)-1])
		}
	})
}

func TestDisplay_ShowsCauseDuringStall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		condition := catchUp(func(int64) progress.Item { return progress.Item{Total: backlog} })
		lines, _, _ := displayed(t, rollout.Rollout{After: func(ctx context.Context, _ string) error { return condition(ctx) }})
		if line := lines[3]; !strings.Contains(line, "no progress for") || !strings.Contains(line, errLagging.Error()) {
			t.Errorf("got %q, want the stall and the condition's error", line)
		}
	})
}

func TestDisplay_ShowsObstacle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		lines, _, err := displayed(t, rollout.Rollout{
			After: func(context.Context, string) error { return errLagging },
			Probe: func(context.Context) (progress.Report, error) {
				return progress.Report{Obstacles: []error{hint.Wrap(errors.New("machine m3 is unreachable"), "start it")}}, nil
			},
		})
		if !strings.HasPrefix(lines[1], "m2: wait until it is back: machine m3 is unreachable (5s") || !strings.HasSuffix(lines[0], errLagging.Error()+" (1s elapsed)") {
			t.Errorf("got %q, want the reason after 1s and the unreachable machine after 5s", lines[:2])
		}
		if err == nil || !strings.Contains(err.Error(), "machine m3 is unreachable") || !slices.Equal(hint.All(err), []string{"start it"}) {
			t.Errorf("got %v, want the machine and its hint", err)
		}
	})
}

func TestDisplay_ExplainsHangingCheck(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		lines, _, _ := displayed(t, rollout.Rollout{
			Before: func(context.Context, string) error { time.Sleep(20 * time.Second); return nil },
			Probe: func(context.Context) (progress.Report, error) {
				return progress.Report{Obstacles: []error{hint.Wrap(errors.New("machine m3 is unreachable"), "start it")}}, nil
			},
		})
		want := []string{
			"m2: wait until it may change: requests to the cluster are still in progress (3s elapsed)",
			"m2: wait until it may change: machine m3 is unreachable (3s elapsed)",
			"m2: wait until it may change [20s]",
		}
		if !slices.Equal(lines, want) {
			t.Errorf("got %q, want %q", lines, want)
		}
	})
}

func TestDisplay_SlowCheckReplacesPreviousReason(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		checks := 0
		lines, _, err := displayed(t, rollout.Rollout{After: func(ctx context.Context, _ string) error {
			checks++
			if checks == 1 {
				return errLagging
			}
			time.Sleep(10 * time.Second)
			rollout.Announce(ctx, "reading records")
			time.Sleep(30 * time.Second)
			return nil
		}})
		want := []string{
			"m2: wait until it is back: requests to the cluster are still in progress (3s elapsed)",
			"m2: wait until it is back: reading records (36s elapsed)",
			"m2: wait until it is back [40.2s]",
		}
		if err != nil || !slices.Equal(lines, want) {
			t.Errorf("got %q (%v), want %q", lines, err, want)
		}
	})
}

func TestAwait_DropsSummaryOfFinishedOperation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		errCanary := errors.New("the canary cannot write")
		began := time.Now()
		finished := func() bool { return time.Since(began) > 7*time.Second } // between two measurements
		probe := func(context.Context) (progress.Report, error) {
			if finished() {
				return progress.Report{}, nil
			}
			work := progress.Work{Name: "log loading", Items: map[string]progress.Item{"t-0": {Total: 1}}}
			return progress.Report{Work: []progress.Work{work}}, nil
		}
		condition := func(ctx context.Context) error {
			progress.Track(ctx, "logs", probe)
			if finished() {
				return errCanary
			}
			return errLagging
		}
		_ = rollout.Await(t.Context(), time.Minute, condition, func(err error) {
			if finished() && err.Error() != errCanary.Error() {
				t.Errorf("after %s: got %q, want %q", time.Since(began), err, errCanary)
			}
		})
	})
}
