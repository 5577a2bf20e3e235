package preflight_test

import (
	"bytes"
	"slices"
	"strings"
	"testing"
	"time"

	"weir/ops/internal/indent"
	"weir/ops/internal/ui/table"
	show "weir/ops/internal/up/preflight"
	"weir/provision/preflight"
	"weir/testenv/golden"
)

// sampleReport returns a report with one check for each outcome.
func sampleReport() preflight.Report {
	return preflight.Report{
		Cluster: "prod", Started: time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC), Seconds: 0.42,
		Checks: []preflight.Result{
			{Name: "java", Title: "a Java runtime", Outcome: preflight.OK, Findings: []preflight.Finding{}, Evidence: []preflight.Note{
				{Machine: "db-1", Text: "Java 17 at /usr/bin/java"}, {Machine: "db-2", Text: "Java 21 at /opt/java"}, {Machine: "db-3", Text: "Java 17 at /usr/bin/java"},
			}},
			{Name: "ports", Title: "ports free", Outcome: preflight.Refused, Evidence: []preflight.Note{}, Findings: []preflight.Finding{{
				Machine: "db-2", Severity: preflight.Refuse, Found: "port 9092 is taken by nginx\x1b[2J (pid 7)", Expected: "a free port", Next: "stop that process",
			}}},
			{Name: "clock", Title: "clocks that agree", Outcome: preflight.Skipped, Findings: []preflight.Finding{}, Evidence: []preflight.Note{{Text: "given up in the config: os.skipChecks"}}},
			{Name: "storage", Title: "file systems", Outcome: preflight.Advised, Evidence: []preflight.Note{}, Findings: []preflight.Finding{{
				Machine: "db-1", Severity: preflight.Advise, Found: "/srv is on xfs", Expected: "the mount option noatime", Evidence: "/dev/sdb1", Next: "mount -o remount,noatime /srv",
			}}},
		},
	}
}

func TestWriteTable(t *testing.T) {
	for name, style := range map[string]table.Style{"report.txt": {}, "report-terminal.txt": {Color: true, Unicode: true}} {
		var out bytes.Buffer
		if err := show.WriteTable(&out, sampleReport(), style); err != nil {
			t.Fatal(err)
		}
		golden.Compare(t, name, out.String())
	}
}

func TestWriteJSON(t *testing.T) {
	var out bytes.Buffer
	if err := indent.JSON(&out, sampleReport()); err != nil {
		t.Fatal(err)
	}
	golden.Compare(t, "report.json", out.String())
}

func TestWriteTable_MergesIdenticalFindings(t *testing.T) {
	r := sampleReport()
	same := r.Checks[3].Findings[0]
	same.Machine = "db-2"
	other := same
	other.Machine, other.Found = "db-3", "/srv is on ext4"
	r.Checks[3].Findings = append(r.Checks[3].Findings, other, same)
	var out bytes.Buffer
	if err := show.WriteTable(&out, r, table.Style{}); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"db-1, db-2: /srv is on xfs", "db-3: /srv is on ext4", "2 recommendations"} {
		if strings.Count(out.String(), want) != 1 {
			t.Errorf("want %q once in:\n%s", want, out.String())
		}
	}
	want := []string{"db-1, db-2: /srv is on xfs; mount -o remount,noatime /srv", "db-3: /srv is on ext4; mount -o remount,noatime /srv"}
	if got := show.Advice(r); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
