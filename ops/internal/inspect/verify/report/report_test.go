package report

import (
	"slices"
	"strings"
	"testing"

	"weir/ops/internal/exit"
)

func TestWith_ReplacesRerunChecks(t *testing.T) {
	first := Report{Seconds: 3, Checks: []Result{{Name: "machines", Outcome: OK}, {Name: "topics", Outcome: Failed}, {Name: "jobs", Outcome: Failed}}}
	again := Report{Seconds: 2, Checks: []Result{{Name: "machines", Outcome: Skipped}, {Name: "topics", Outcome: OK}, {Name: "jobs", Outcome: Failed}}}
	got := first.With(again)
	if want := []string{"jobs"}; !slices.Equal(got.Unhealthy(), want) || got.Healthy || got.Seconds != 5 {
		t.Errorf("got %+v, want only %v to be unhealthy, after 5 s", got, want)
	}
	if got.Checks[0].Outcome != OK || first.Checks[1].Outcome != Failed {
		t.Errorf("a check that did not run again lost its result, or the first report changed: %+v, %+v", got, first)
	}
	again.Checks[2].Outcome = OK
	if got := got.With(again); !got.Healthy || got.ExitCode() != exit.OK {
		t.Errorf("got %+v, want a healthy report", got)
	}
}

// A rerun in which nothing responds must not override the result of a first run that got responses.
func TestWith_UnreachableRerunKeepsResult(t *testing.T) {
	first := Report{Checks: []Result{{Name: "probe", Outcome: OK}, {Name: "jobs", Outcome: Failed}}}
	again := Report{Error: NothingResponded, Checks: []Result{{Name: "probe", Outcome: Skipped}, {Name: "jobs", Outcome: Failed}}}
	if got := first.With(again); got.ExitCode() != exit.Unhealthy {
		t.Errorf("got %+v, want it unhealthy and no error", got)
	}
	if got := again.With(again); got.ExitCode() != exit.Failed {
		t.Errorf("nobody answered either time: got %+v, want an error", got)
	}
}

func TestAfter_ReplacesCircularHint(t *testing.T) {
	const withStep = "mount the disk; then run `ops up`"
	before := Report{Checks: []Result{{Findings: []Finding{{Next: "`ops up`"}, {Next: withStep}}}}}
	got := before.After(Up, Repair).Checks[0].Findings
	if strings.Contains(got[0].Next, "ops up") || got[1].Next != withStep || before.Checks[0].Findings[0].Next != "`ops up`" {
		t.Errorf("got %+v from %+v; want only the first suggestion replaced, in a copy", got, before.Checks[0].Findings)
	}
}

func TestMayRecover_IsFalseIfAllFindingsArePersistent(t *testing.T) {
	for _, persistent := range []bool{false, true} {
		r := Report{Checks: []Result{{Name: "topics", Outcome: Failed, Findings: []Finding{{Persistent: true}, {Persistent: persistent}}}}}
		if r.MayRecover() == persistent {
			t.Errorf("%+v: got %t", r.Checks, persistent)
		}
	}
}
