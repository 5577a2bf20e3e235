package verify

import (
	"strings"
	"testing"

	"weir/ops/internal/inspect/status"
	"weir/ops/internal/inspect/verify/report"
	"weir/provision/inventory"
	"weir/provision/machine/mount"
)

func TestMountFirst_PrecedesRepair(t *testing.T) {
	var stopped status.Service
	stopped.Load, stopped.Active, stopped.Result = "loaded", "inactive", "success"
	var findings []report.Finding
	misplaced := mount.Directory{Path: "/data/kafka", Mount: "/", Unmounted: "/data"}
	for _, m := range []status.Machine{{Name: "m1", WrongMounts: []status.WrongMount{{Hint: misplaced.Hint("m1")}}}, {Name: "m2"}} {
		findings = append(findings, mountFirst(evalUnit(inventory.Machine{Name: m.Name}, stopped), m)...)
	}
	if !strings.HasPrefix(findings[0].Next, "mount the disk or its replacement at /data") || findings[1].Next != "`ops repair`" {
		t.Errorf("got %+v, want the mount as the next step on m1 only", findings)
	}
}
