package up

import (
	"strings"
	"testing"

	"weir/ops/internal/app/apptest"
	"weir/ops/internal/inspect/status"
)

func TestWarnFullDisks_ReportsOnlyFullDisks(t *testing.T) {
	a, stderr := apptest.WithInput(t, "")
	commands{a}.warnFullDisks(status.Status{Machines: []status.Machine{
		{Name: "weir-1", Disks: []status.Disk{{Path: "/var/lib/weir/kafka", TotalBytes: 100 << 30, FreeBytes: 0}}},
		{Name: "weir-2", Disks: []status.Disk{{Path: "/var/lib/weir/kafka", TotalBytes: 100 << 30, FreeBytes: 50 << 30}}},
	}})
	const want = "machine weir-1: disk is full: /var/lib/weir/kafka has 0 B free of 100.0 GiB"
	if got := stderr.String(); !strings.Contains(got, want) || strings.Contains(got, "weir-2") {
		t.Errorf("got %q, want %q, and nothing of the other machine", got, want)
	}
}
