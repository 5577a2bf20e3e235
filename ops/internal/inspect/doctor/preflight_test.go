package doctor

import (
	"slices"
	"strings"
	"testing"

	"weir/ops/internal/inspect/status"
	"weir/ops/internal/inspect/verify/report"
	"weir/provision/machine/unit"
	"weir/provision/preflight"
)

func refusal(check, found string) preflight.Result {
	finding := preflight.Finding{Machine: "m1", Severity: preflight.Refuse, Found: found, Next: "fix it"}
	return preflight.Result{Name: check, Findings: []preflight.Finding{finding}}
}

func TestPreflight_CauseReplacesRepair(t *testing.T) {
	broker := status.Service{Unit: "u", Known: true, Active: "activating", Sub: "auto-restart", Restarts: 3}
	found := status.Status{Machines: []status.Machine{
		{Name: "m1", Reachable: true, Services: []status.Service{broker}},
		{Name: "m2", Reachable: true, Services: []status.Service{{Known: true, Active: "active", Sub: "running", PID: 7}}},
	}}
	found.Away = []string{"u on m1"}
	if got := failingMachines(found); !slices.Equal(got, []string{"m1"}) {
		t.Errorf("got the failing machines %v, want m1", got)
	}
	java := report.Finding{Kind: report.UnusableJava, Machine: "m1", Found: "old Java", Next: "replace it", Cause: true}
	for want, c := range map[string]struct {
		result preflight.Result
		checks []report.Finding
	}{
		"10.0.0.1 is not one of": {refusal("names", "10.0.0.1 is not one of the machine's addresses"), nil},
		"old Java":               {refusal("java", "the same problem"), []report.Finding{java}},
	} {
		r := Report{crashing: []string{"m1"}}
		checks := report.Report{Checks: []report.Result{{Findings: c.checks}}}
		r.addPreflight(preflight.Report{Checks: []preflight.Result{c.result}}, found, checks)
		r.Causes(checks)
		r.Services(found, false)
		if len(r.Findings) != 2 || !strings.HasPrefix(r.Findings[0].Found, want) {
			t.Fatalf("got %+v, want %q and then the services", r.Findings, want)
		}
		if got := r.crashFix("m1", nil, "", unit.Exit{Code: 1}) + r.Findings[1].Fix; strings.Contains(got, "ops repair") {
			t.Errorf("%s: got the advice %q, want no repair", want, got)
		}
	}
}

func TestPreflight_TimeoutIsNoCause(t *testing.T) {
	var r Report
	result := preflight.Report{Checks: []preflight.Result{refusal("ssh", "timed out")}}
	r.addPreflight(result, status.Status{}, report.Report{})
	if len(r.Findings) != 1 || r.Findings[0].State != Skipped || r.isUnfit("m1") {
		t.Errorf("got %+v, want a skipped check", r)
	}
}
