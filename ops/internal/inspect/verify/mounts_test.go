package verify

import (
	"strings"
	"testing"

	"weir/ops/internal/inspect/verify/observe"
	"weir/provision/inventory"
	"weir/provision/mount"
)

func TestMountFirst_PrecedesRepair(t *testing.T) {
	var stopped observe.Unit
	stopped.Load, stopped.Active, stopped.Result = "loaded", "inactive", "success"
	findings := append(evalUnit(inventory.Machine{Name: "m1"}, stopped), evalUnit(inventory.Machine{Name: "m2"}, stopped)...)
	mountFirst(findings, map[string][]mount.Directory{"m1": {{Path: "/data/kafka", Mount: "/", InFstab: "/data"}}})
	if !strings.HasPrefix(findings[0].Next, "mount the disk or its replacement at /data") || findings[1].Next != "`ops repair`" {
		t.Errorf("got %+v, want the mount as the next step on m1 only", findings)
	}
}
