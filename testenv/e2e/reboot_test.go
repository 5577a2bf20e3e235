package e2e

import (
	"fmt"
	"strings"
	"testing"
)

// On Debian, updates that require a reboot create /run/reboot-required, which the reboot clears.
func testRollingReboot_RebootsOnlyMachinesThatRequireIt(t *testing.T) {
	p := cluster(t)
	roll := []string{"roll", "--reboot", "--if-required"}
	inside(t, "weir-2", "touch", "/run/reboot-required")
	before := bootTimes(t)
	wantAll(t, p.mustOps(t, 0, append(roll, "--yes")...).stdout, "1 machine rebooted in", "receipt: ")
	after := bootTimes(t)
	if after[0] != before[0] || after[1] == before[1] || after[2] != before[2] {
		t.Errorf("got the boot times %v after %v, want a reboot only of weir-2", after, before)
	}
	for _, unit := range []string{"weir-zookeeper", "weir-kafka", "weir-job-popularity"} {
		inside(t, "weir-2", "systemctl", "is-active", unit)
	}
	if moved := unpreferred(t, brokers); len(moved) > 0 {
		t.Errorf("got other leaders for %v, want the preferred leaders", moved)
	}
	wantAll(t, p.mustOps(t, 0, append(roll, "--dry-run")...).stdout, "weir-2  (no reboot required)", "nothing to reboot")
}

// bootTimes returns the start time of PID 1 on each machine, in host clock ticks.
func bootTimes(t *testing.T) (all [3]string) {
	t.Helper()
	for i := range all {
		all[i] = strings.Fields(inside(t, fmt.Sprintf("weir-%d", i+1), "cat", "/proc/1/stat"))[21]
	}
	return all
}
