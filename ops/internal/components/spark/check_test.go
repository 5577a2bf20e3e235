package spark

import (
	"strings"
	"testing"
	"time"

	"weir/ops/internal/components/descriptor"
	"weir/ops/internal/inspect/verify/report"
	"weir/provision/inventory"
	"weir/provision/spark"
)

// recorder is a Checker that only records findings and warnings.
type recorder struct {
	descriptor.Checker
	findings []report.Finding
	warnings []string
}

func (*recorder) Cluster() inventory.Cluster { return inventory.Cluster{} }
func (*recorder) Note(string, ...any)        {}
func (r *recorder) Fail(f ...report.Finding) { r.findings = append(r.findings, f...) }
func (r *recorder) Warn(w ...string)         { r.warnings = append(r.warnings, w...) }

func TestEvalQueries_StuckBatchesAndUnnamedQueries(t *testing.T) {
	const unnamed = "0b5d7a44-3f61-4c7e-9a55-0d2f7f0c1a2b"
	now := time.Date(2026, time.December, 23, 18, 0, 0, 0, time.UTC)
	for _, w := range []struct {
		name string
		last map[string]time.Duration
		// since is how long the current batch has been running, or 0 if there is none.
		since            time.Duration
		own              bool
		finding, warning string // empty if none is expected
	}{
		{name: "batches complete", last: map[string]time.Duration{"visits": time.Second}, since: time.Second},
		{name: "no records yet", last: map[string]time.Duration{"visits": 0}},
		{name: "the first batch is stuck", last: map[string]time.Duration{"visits": 0}, since: 18 * time.Minute, finding: "running for 18m0s without completing"},
		{name: "a later batch is stuck", last: map[string]time.Duration{"visits": 3 * time.Second}, since: 6 * time.Minute, finding: "running for 6m0s without completing"},
		{name: "batches are long", last: map[string]time.Duration{"visits": 4 * time.Minute}, since: 6 * time.Minute},
		{name: "a query has no name", last: map[string]time.Duration{unnamed: time.Second, "visits": time.Second}, warning: "job own has 1 unnamed query"},
		{name: "built-in job", last: map[string]time.Duration{unnamed: time.Second}, own: true},
	} {
		t.Run(w.name, func(t *testing.T) {
			job, running := inventory.Job{Name: "own", Kind: spark.JobKind, Machine: "node1", Unit: "weir-job-own.service"}, time.Time{}
			if w.own {
				job.SnapshotTopic = "popularity-snapshots"
			}
			if w.since > 0 {
				running = now.Add(-w.since)
			}
			r := &recorder{}
			evalQueries(r, job, w.last, running, now)
			var found []string
			for _, f := range r.findings {
				found = append(found, f.Found)
			}
			for _, is := range []struct{ got, want string }{{strings.Join(found, "; "), w.finding}, {strings.Join(r.warnings, "; "), w.warning}} {
				if (is.got == "") != (is.want == "") || !strings.Contains(is.got, is.want) {
					t.Errorf("got %q, want %q", is.got, is.want)
				}
			}
		})
	}
}
