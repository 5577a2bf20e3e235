package verify

import (
	"slices"
	"strings"
	"testing"

	"weir/ops/internal/inspect/verify/report"
	"weir/ops/internal/ui/table"
)

func TestKeyStoresSummary_CountsOnlyValidatedMachines(t *testing.T) {
	for validated, want := range map[int]string{
		0: "key stores and trust stores validated on 0 of 6 machines",
		1: "key stores and trust stores validated on 1 of 6 machines",
		6: "no key store or trust store would prevent a restart",
	} {
		if got := keyStoresSummary(validated, 6); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestPartialResult_PassesAndIsReplacedByRerun(t *testing.T) {
	reportOf := func(record func(*recorder)) report.Report {
		r := &recorder{stopped: func() bool { return false }}
		record(r)
		result := r.seal()
		result.Name = "keystores"
		out := report.Report{Checks: []report.Result{result}}
		out.Conclude()
		return out
	}
	first := reportOf(func(r *recorder) { r.warnPartial("timed out") })
	if !first.Healthy || !slices.Equal(first.Partial(), []string{"keystores"}) {
		t.Errorf("got %+v, want a healthy report with one partial check", first)
	}
	var out strings.Builder
	if err := report.WriteTable(&out, first, table.Style{}); err != nil || !strings.HasPrefix(out.String(), "partial  keystores") || !strings.Contains(out.String(), "1 partial, 0 ok") {
		t.Errorf("got %v and\n%s\nwant the check shown as partial", err, &out)
	}
	if again := first.With(reportOf(func(*recorder) {})); !again.Healthy || len(again.Partial())+len(again.Checks[0].Warnings) > 0 {
		t.Errorf("after the rerun: got %+v, want no partial check and no warning", again)
	}
}
