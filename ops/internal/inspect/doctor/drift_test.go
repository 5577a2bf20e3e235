package doctor

import (
	"context"
	"strings"
	"testing"

	"weir/ops/internal/inspect/status"
	"weir/provision/machine/unit"
)

func TestChangedFiles_PrecedeTheCrash(t *testing.T) {
	files := []ChangedFile{
		{"m1", "zookeeper", "/data/myid", `has "1" instead of "2"`},
		{"m1", "kafka", "/etc/server.properties", "has been edited"},
		{"m2", "zookeeper", "/etc/zookeeper.properties", "has been edited"},
	}
	crashed := status.Service{Component: "zookeeper", Active: "failed", Restarts: 5}
	found := status.Status{Machines: []status.Machine{
		{Name: "m1", Services: []status.Service{crashed, {Component: "kafka", Active: "active"}}},
		{Name: "m2", Services: []status.Service{{Component: "zookeeper", Active: "active"}}},
	}}
	inspect := func(context.Context) ([]ChangedFile, error) { return files, nil }

	var r Report
	r.ChangedFiles(t.Context(), found, inspect)
	want := Finding{"machine", "m1", Bad, `/data/myid has "1" instead of "2"`, "run `ops repair` to restore the files"}
	if len(r.Findings) != 1 || r.Findings[0] != want {
		t.Errorf("got %+v, want %+v", r.Findings, want)
	}
	if fix := r.crashFix("m1", nil, "java.net.BindException", unit.Exit{}); !strings.Contains(fix, "changed files first") {
		t.Errorf("got the fix %q for the crash, want the changed files first", fix)
	}

	unmounted := Report{wrongMounts: []string{"m1"}}
	unmounted.ChangedFiles(t.Context(), found, inspect)
	if len(unmounted.Findings) > 0 {
		t.Errorf("with a wrong mount: got %+v, want no repair", unmounted.Findings)
	}
}
