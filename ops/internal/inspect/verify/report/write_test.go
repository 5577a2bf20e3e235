package report

import (
	"bytes"
	"errors"
	"strings"
	"testing"
	"time"

	"weir/ops/internal/exit"
	"weir/ops/internal/indent"
	"weir/ops/internal/ui/table"
	"weir/testenv/golden"
)

func TestExitCode(t *testing.T) {
	tests := []struct {
		name   string
		report Report
		want   exit.Code
	}{
		{"all ok", Report{Checks: []Result{{Outcome: OK}, {Outcome: Skipped}}}, exit.OK},
		{"one failed", Report{Checks: []Result{{Outcome: OK}, {Outcome: Failed}}}, exit.Unhealthy},
		{"all skipped proves nothing", Report{Checks: []Result{{Outcome: Skipped}}}, exit.Unhealthy},
		{"nothing could be checked", Report{Error: "unreachable", Checks: []Result{{Outcome: Failed}}}, exit.Failed},
		{"interrupted after a good check", Report{Error: "interrupted", Checks: []Result{{Outcome: OK}}}, exit.Failed},
		{"invalid options", Report{Error: "no such check", Usage: true}, exit.InvalidUsage},
	}
	for _, tt := range tests {
		tt.report.Conclude()
		if got := tt.report.ExitCode(); got != tt.want {
			t.Errorf("%s: got %d, want %d", tt.name, got, tt.want)
		}
	}
}

// sample returns a report with a failed, a passed and a skipped check.
func sample() Report {
	return Report{
		Cluster: "article", Started: time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC), Seconds: 7.31,
		Checks: []Result{
			{Name: "machines", Title: "machines answer, units run and listen", Outcome: Failed, Seconds: 0.42, Machines: []string{"node3"},
				Summary: "3 machines, 5 units running",
				Findings: []Finding{{Machine: "node3", Found: "weir-kafka.service is\nfailed \x1b[31m(exit-code)", Expected: "active (running)",
					Next: "ssh fams@192.168.1.3 'journalctl -u weir-kafka.service -n 50 --no-pager'"}},
				Evidence: []string{"node1: weir-kafka.service active, pid 477, 0 restarts"}},
			{Name: "partitions", Title: "leaders and replicas, internal topics too", Outcome: OK, Seconds: 0.1, Machines: []string{"node1", "node2"},
				Summary:  "56 partitions of 3 topics, 1 internal, led and in sync",
				Findings: []Finding{}, Evidence: []string{"__consumer_offsets: 50 partitions, replication factor 3"}},
			{Name: "jobs", Title: "jobs at work, results recounted", Outcome: Skipped, Reason: "no job is declared", Machines: []string{}, Findings: []Finding{}, Evidence: []string{}},
		},
	}
}

func TestWrite_AllFormats(t *testing.T) {
	var plain, wide, terminal, object, document, junit bytes.Buffer
	r := sample()
	for _, err := range []error{
		WriteTable(&plain, r, table.Style{}), WriteTable(&terminal, r, table.Style{Color: true, Unicode: true}), indent.JSON(&object, r),
		WriteWide(&wide, r, table.Style{}), indent.YAML(&document, r), WriteJUnit(&junit, r),
	} {
		if err != nil {
			t.Fatal(err)
		}
	}
	golden.Compare(t, "report.txt", plain.String())
	golden.Compare(t, "report-terminal.txt", terminal.String())
	golden.Compare(t, "report.json", object.String())
	golden.Compare(t, "report-wide.txt", wide.String())
	golden.Compare(t, "report.yaml", document.String())
	golden.Compare(t, "report.xml", junit.String())
}

func TestSummaryLine_MatchesExitCode(t *testing.T) {
	tests := []struct {
		report Report
		want   string
	}{
		{Report{Cluster: "c", Healthy: true, Checks: []Result{{Outcome: OK}}}, "cluster c is healthy: 1 ok, 0 failed, 0 skipped in 0.0 s"},
		{Report{Cluster: "c", Checks: []Result{{Outcome: Failed}}}, "cluster c is NOT healthy: 0 ok, 1 failed"},
		{Report{Cluster: "c", Error: "nobody answered"}, "cluster c could not be checked: nobody answered"},
		{Report{Error: `there is no check "x"`, Usage: true}, `there is no check "x"`},
	}
	for _, tt := range tests {
		if got := summaryLine(tt.report, table.Style{}); !strings.HasPrefix(got, tt.want) {
			t.Errorf("got %q, want %q", got, tt.want)
		}
	}
}

func TestWriteTable_MergesFindingsAcrossTopics(t *testing.T) {
	c := Result{Name: "topics", Outcome: Failed}
	for _, name := range []string{"clicks", "orders", "views", "carts", "visits", "users"} {
		c.Findings = append(c.Findings, Finding{Topic: name, Machine: "db-1", Found: "topic " + name + ": min.insync.replicas=1", Expected: "min.insync.replicas=2", Next: "ops up"})
		c.WarnedOf, c.Warnings = append(c.WarnedOf, name), append(c.Warnings, "topic "+name+" needs all of its replicas")
	}
	c.Warnings = append(c.Warnings, "and 980 more topics")
	var out, object strings.Builder
	r := Report{Checks: []Result{c}}
	if err := errors.Join(WriteTable(&out, r, table.Style{}), indent.JSON(&object, r)); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		"db-1: topic clicks: min.insync.replicas=1 (also applies to orders, views, carts and 2 more)\n",
		"warning: topic clicks needs all of its replicas (also applies to orders, views, carts and 2 more)\n", "warning: and 980 more topics\n",
	} {
		if strings.Count(out.String(), want) != 1 {
			t.Errorf("want once %q, got\n%s", want, out.String())
		}
	}
	if got := out.String(); strings.Contains(got, "users") || !strings.Contains(object.String(), "topic users: min.insync.replicas=1") {
		t.Errorf("people read each name, or programs do not:\n%s\n%s", got, object.String())
	}
}

func TestWriteTable_ToleratedFindingIsNotOK(t *testing.T) {
	var out strings.Builder
	err := WriteTable(&out, Report{Healthy: true, Checks: []Result{{Name: "access", Outcome: OK, Tolerated: true}}}, table.Style{})
	if got := out.String(); err != nil || !strings.HasPrefix(got, "warning  access") || !strings.Contains(got, "1 with warnings, 0 ok") {
		t.Errorf("got %q, %v; want a warning instead of ok", got, err)
	}
}

func TestWriteTable_UndeclaredComponentsShareOneLine(t *testing.T) {
	var out strings.Builder
	err := WriteTable(&out, Report{Checks: []Result{
		{Name: "hdfs", Outcome: Skipped, Undeclared: true}, {Name: "disk", Outcome: Skipped, Reason: "not selected"}, {Name: "spark", Outcome: Skipped, Undeclared: true},
	}}, table.Style{})
	const want = "skipped  disk                 not selected\nskipped  not declared: hdfs, spark\n\n"
	if got := out.String(); err != nil || !strings.HasPrefix(got, want) || !strings.Contains(got, "3 skipped") {
		t.Errorf("got %q and %v, want %q and 3 skipped checks", got, err, want)
	}
}
