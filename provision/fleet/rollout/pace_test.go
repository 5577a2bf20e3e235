package rollout

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cenkalti/backoff/v5"
)

// withLeaders returns a rollout of a and b that records the calls to RestoreLeaders, which returns err.
func (d *callLog) withLeaders(err error) Rollout {
	r := d.rollout()
	r.Running, r.Order = []string{"a", "b"}, nil
	r.Check = func(_ context.Context, m string) error { d.write("check %s", m); return nil }
	r.RestoreLeaders = func(_ context.Context, stopping []string) error { d.write("leaders %v", stopping); return err }
	return r
}

func TestRun_RestoresLeadersBeforeAndAfterEachBatch(t *testing.T) {
	var d callLog
	if err := Run(t.Context(), d.withLeaders(nil)); err != nil {
		t.Fatal(err)
	}
	d.expect(t, "check a", "leaders [a]", "before a", "switch a", "after a", "leaders []", "before b", "leaders [b]", "switch b", "after b", "leaders []", "healthy")
}

func TestRun_RestoresLeadersThatLaggedAtTheLastElection(t *testing.T) {
	var d callLog
	r := d.withLeaders(nil)
	restore, missed := r.RestoreLeaders, true
	r.RestoreLeaders = func(ctx context.Context, stopping []string) error {
		if err := restore(ctx, stopping); !missed || !slices.Contains(stopping, "b") {
			return err
		}
		missed = false
		return errGateClosed
	}
	if err := Run(t.Context(), r); err != nil {
		t.Fatal(err)
	}
	d.expect(t, "check a", "leaders [a]", "before a", "switch a", "after a", "leaders []",
		"before b", "leaders [b]", "check b", "leaders [b]", "before b", "switch b", "after b", "leaders []", "healthy")
}

func TestRun_RepairDoesNotWaitForLeaders(t *testing.T) {
	var d callLog
	r := d.withLeaders(nil)
	r.Running = []string{"a"}
	r.Order = func(context.Context, []string) ([]Turn, error) { return []Turn{{Machine: "a", First: true}}, nil }
	if err := Run(t.Context(), r); err != nil {
		t.Fatal(err)
	}
	d.expect(t, "before a", "switch a", "after a", "leaders []", "healthy")
}

func TestRun_WarnsAndContinuesWithoutLeaders(t *testing.T) {
	for name, err := range map[string]error{"timeout": errGateClosed, "failure": backoff.Permanent(errGateClosed)} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var d callLog
				var lines []string
				r := d.withLeaders(err)
				r.Observe = Display(func(string, string) {}, func(_, text string) { lines = append(lines, text) })
				if err := Run(t.Context(), r); err != nil || !slices.Contains(d.lines, "switch b") {
					t.Errorf("got %v after %q, want a complete rollout", err, d.lines)
				}
				warns := func(line string) bool {
					return strings.HasPrefix(line, "warning: cannot restore the preferred leaders") && strings.HasSuffix(line, errGateClosed.Error())
				}
				if !slices.ContainsFunc(lines, warns) {
					t.Errorf("no warning in %q", lines)
				}
			})
		})
	}
}

func TestRun_InterruptDuringElectionStopsRollout(t *testing.T) {
	var d callLog
	ctx, cancel := context.WithCancel(t.Context())
	r := d.withLeaders(nil)
	r.RestoreLeaders = func(context.Context, []string) error { cancel(); return errGateClosed }
	if err := Run(ctx, r); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want a cancellation", err)
	}
	d.expect(t, "check a")
}

// paced returns a rollout of a and b with both hooks.
func (d *callLog) paced() Rollout {
	r := d.withLeaders(nil)
	note := func(what string) func(context.Context, string) error {
		return func(_ context.Context, m string) error { d.write("%s %s", what, m); return nil }
	}
	pass := func(context.Context, string) error { return nil }
	r.Check, r.Before, r.After, r.RestoreLeaders = pass, pass, pass, nil
	r.Pacing = Pacing{Machines: []string{"a", "b", "c"}, Begin: note("begin"), Before: note("drain"), After: note("undrain")}
	return r
}

func TestRun_Hooks(t *testing.T) {
	fail := func(context.Context, string) error { return errGateClosed }
	for name, c := range map[string]struct {
		change func(*Rollout)
		want   string
		failed Step
	}{
		"surround each switch":           {func(*Rollout) {}, "begin a, drain a, switch a, undrain a, begin b, drain b, switch b, undrain b, healthy", ""},
		"skip other machines":            {func(r *Rollout) { r.Pacing.Machines = []string{"b"} }, "switch a, begin b, drain b, switch b, undrain b, healthy", ""},
		"a failure prevents the switch":  {func(r *Rollout) { r.Pacing.Before = fail }, "begin a", BeforeHook},
		"a failure prevents the next":    {func(r *Rollout) { r.Pacing.After = fail }, "begin a, drain a, switch a", AfterHook},
		"an omitted hook runs first":     {func(r *Rollout) { r.Running, r.Pacing.Due = []string{"b"}, map[string]bool{"a": true} }, "undrain a, begin b, drain b, switch b, undrain b, healthy", ""},
		"also before a second restart":   {func(r *Rollout) { r.Running, r.Pacing.Due = []string{"a"}, map[string]bool{"a": true} }, "undrain a, begin a, drain a, switch a, undrain a, healthy", ""},
		"but not before its own restart": {func(r *Rollout) { r.Running, r.Pacing.Due = []string{"a"}, map[string]bool{"a": false} }, "begin a, drain a, switch a, undrain a, healthy", ""},
		"or last, if nothing restarts":   {func(r *Rollout) { r.Running, r.Pacing.Due = nil, map[string]bool{"c": false} }, "healthy, undrain c", ""},
		"a repair waits for no hook": {func(r *Rollout) {
			r.Running, r.Pacing.Due, r.Pacing.MinHealthy, r.Check = []string{"a"}, map[string]bool{"c": true}, time.Hour, fail
			r.Order = func(context.Context, []string) ([]Turn, error) {
				return []Turn{{Machine: "a", First: true, Down: true}}, nil
			}
		}, "switch a, healthy, undrain c", ""},
	} {
		t.Run(name, func(t *testing.T) {
			var d callLog
			r := d.paced()
			c.change(&r)
			err := Run(t.Context(), r)
			if stopped, failed := errors.AsType[*Error](err); failed != (c.failed != "") || failed && stopped.Step != c.failed {
				t.Errorf("got %v, want a failure of %q", err, c.failed)
			}
			d.expect(t, strings.Split(c.want, ", ")...)
		})
	}
}

func TestRun_HealthyPeriod(t *testing.T) {
	const period = 10 * time.Minute // longer than the timeout of a gate
	for name, c := range map[string]struct {
		unhealthy func(time.Duration) bool
		want      time.Duration
		fails     bool
	}{
		"passes":         {func(time.Duration) bool { return false }, period, false},
		"starts over":    {func(at time.Duration) bool { return at > 9*time.Minute && at < 11*time.Minute }, 11*time.Minute + period, false},
		"has a deadline": {func(at time.Duration) bool { return at/time.Minute%5 == 4 }, 3*period + time.Minute, true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var d callLog
				r, began := d.paced(), time.Now()
				r.Running, r.Pacing.MinHealthy, r.Timeout = []string{"a"}, period, time.Minute
				r.Check = func(context.Context, string) error {
					if c.unhealthy(time.Since(began)) {
						return errGateClosed
					}
					return nil
				}
				err := Run(t.Context(), r)
				if took := time.Since(began); took < c.want || took > c.want+2*lastPause || (err != nil) != c.fails || c.fails == (len(d.lines) > 0) {
					t.Errorf("got %v and %q after %s, want %s", err, d.lines, took, c.want)
				}
				if c.fails && !strings.Contains(err.Error(), "has not been healthy for 10m0s; last failure: replica missing") {
					t.Errorf("%v does not give the cause", err)
				}
			})
		})
	}
}
