package rollout

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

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

func TestRun_RestoresLeadersBeforeFirstAndAfterEachBatch(t *testing.T) {
	var d callLog
	if err := Run(t.Context(), d.withLeaders(nil)); err != nil {
		t.Fatal(err)
	}
	d.expect(t, "check a", "leaders [a]", "before a", "switch a", "after a", "leaders []", "before b", "switch b", "after b", "leaders []", "healthy")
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
