package rollout

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cenkalti/backoff/v5"
)

// inPairs returns a rollout of a to d in two batches. Its switches end in name order, after one second each.
func (d *callLog) inPairs() Rollout {
	r := d.rollout()
	r.Running = []string{"a", "b", "c", "d"}
	r.Order = func(_ context.Context, pending []string) (turns []Turn, _ error) {
		d.write("order %s", strings.Join(pending, ","))
		for i, m := range pending {
			turns = append(turns, Turn{Machine: m, Batch: 1 + i/2})
		}
		return turns, nil
	}
	r.Switch = func(ctx context.Context, m string) error {
		time.Sleep(time.Second + time.Duration(m[0]))
		d.write("switch %s", m)
		return ctx.Err()
	}
	r.AfterBatch = func(context.Context) error { d.write("after the batch"); return nil }
	return r
}

func TestRun_SwitchesBatchesConcurrently(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var d callLog
		var lines []string
		r, began := d.inPairs(), time.Now()
		r.Observe = Display(func(_, _ string) {}, func(_, text string) { lines = append(lines, text) })
		if err := Run(t.Context(), r); err != nil {
			t.Fatal(err)
		}
		d.expect(t, "order a,b,c,d", "before a", "before b", "order a,b", "switch a", "switch b", "after a", "after b", "after the batch",
			"order c,d", "before c", "before d", "order c,d", "switch c", "switch d", "after c", "after d", "after the batch", "healthy")
		if took := time.Since(began).Round(time.Second); took != 2*time.Second {
			t.Errorf("took %s of virtual time, want one second for each batch", took)
		}
		if want := []string{"next batch: a, b", "next batch: c, d"}; !slices.Equal(lines, want) {
			t.Errorf("displayed %q, want %q", lines, want)
		}
	})
}

func TestDisplay_NamesEveryMachineOfBatch(t *testing.T) {
	for _, phase := range []Phase{Started, Waiting, Finished} {
		var status string
		Display(func(_, text string) { status = text }, func(_, _ string) {})(Event{Machine: "b", Batch: []string{"a", "b"}, Step: After, Phase: phase})
		if !strings.HasSuffix(status, "; batch: a, b") {
			t.Errorf("%s: got the status %q, want both machines", phase, status)
		}
	}
}

func TestRun_RepeatsAllGatesOfBatchWhileOneIsClosed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var d callLog
		r, closed := d.inPairs(), true
		r.Running = r.Running[:2]
		r.Before = func(_ context.Context, m string) error {
			if d.write("before %s", m); m == "b" && closed {
				closed = false
				return errGateClosed
			}
			return nil
		}
		if err := Run(t.Context(), r); err != nil {
			t.Fatal(err)
		}
		d.expect(t, "order a,b", "before a", "before b", "order a,b", "before a", "before b", "order a,b",
			"switch a", "switch b", "after a", "after b", "after the batch", "healthy")
	})
}

func TestRun_PostponesMachineThatNoLongerFitsItsBatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var d callLog
		r := d.inPairs()
		r.Running = r.Running[:2]
		inPairs := r.Order
		r.Order = func(ctx context.Context, pending []string) ([]Turn, error) {
			if slices.Contains(d.lines, "before b") {
				return Unbatched(inPairs)(ctx, pending)
			}
			return inPairs(ctx, pending)
		}
		if err := Run(t.Context(), r); err != nil {
			t.Fatal(err)
		}
		d.expect(t, "order a,b", "before a", "before b", "order a,b", "switch a", "after a", "after the batch",
			"order b", "before b", "switch b", "after b", "after the batch", "healthy")
	})
}

func TestRun_FailureInBatchStopsRollout(t *testing.T) {
	failing := func(machines string, step func(context.Context, string) error) func(context.Context, string) error {
		return func(ctx context.Context, m string) error {
			if strings.Contains(machines, m) {
				return backoff.Permanent(fmt.Errorf("%s broke", m))
			}
			return step(ctx, m)
		}
	}
	for _, c := range []struct {
		name   string
		change func(*Rollout)
		want   string
		done   []string
	}{
		{"a gate before", func(r *Rollout) { r.Before = failing("b", r.Before) },
			"machine a: wait until it may change: machine b in the same batch: b broke; stopped with changes still pending on a, b, c, d", nil},
		{"one switch", func(r *Rollout) { r.Switch = failing("a", r.Switch) },
			"a broke; changed in the same batch, but not checked: b; stopped with changes still pending on a, c, d", nil},
		{"both switches", func(r *Rollout) { r.Switch = failing("ab", r.Switch) },
			"a broke\nb broke; stopped with changes still pending on a, b, c, d", nil},
		{"the first gate after", func(r *Rollout) { r.After = failing("a", r.After) },
			"machine a: wait until it is back: a broke; changed in the same batch, but not checked: b; stopped with changes still pending on a, c, d", nil},
		{"the last gate after", func(r *Rollout) { r.After = failing("b", r.After) },
			"machine b: wait until it is back: b broke; stopped with changes still pending on b, c, d", []string{"a"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var d callLog
				r := d.inPairs()
				c.change(&r)
				err := Run(t.Context(), r)
				if stopped, ok := errors.AsType[*Error](err); !ok || err.Error() != c.want || !slices.Equal(stopped.Done, c.done) {
					t.Errorf("got %#v (%v), want %q with %q done", err, err, c.want, c.done)
				}
				if slices.Contains(d.lines, "before c") {
					t.Errorf("the next batch began: %q", d.lines)
				}
			})
		})
	}
}
