//go:build soak

package e2e

import (
	"os"
	"slices"
	"strings"
	"testing"

	provision "weir/provision/machine"
	"weir/provision/workstation/runlog"
	"weir/testenv"
)

// A machine is added, up is interrupted just after starting its broker, and the machine is then removed from
// the broker list.
func TestRemoveBroker_StopsBrokerStartedByInterruptedUp_Soak(t *testing.T) {
	p := cluster(t)
	restoreOnCleanup(t, p)
	if err := p.write(stackName, fourBrokers); err != nil {
		t.Fatal(err)
	}
	before := p.mustOps(t, 0, "stack", "inventory", "--stack", stackName).stdout
	g := target{p, stackName, []testenv.Machine{machine("weir-4")}}
	interrupt := fault{"it is interrupted", func(t *testing.T, r *opsProcess) {
		if err := r.cmd.Process.Signal(os.Interrupt); err != nil {
			t.Error(err)
		}
	}}
	started := func(entries []runlog.Entry) bool {
		return slices.ContainsFunc(entries, func(e runlog.Entry) bool {
			return e.Step != nil && e.Step.Machine == "weir-4" && e.Step.Action == provision.Start && e.Step.Target == "weir-kafka.service"
		})
	}
	res, last, injected := g.interrupted(t, interrupt, started, "up", "--stack", stackName, "--no-verify")
	t.Logf("interrupted behind %q, it said:\n%s", last, res.all())
	if !injected || mainPID(t, "weir-4", "weir-kafka.service") == "0" {
		t.Fatal("no broker was started on weir-4 before the interrupt")
	}
	if now := p.mustOps(t, 0, "stack", "inventory", "--stack", stackName).stdout; now != before {
		t.Errorf("after the interrupt, the verbs go by what was wished:\n%s", difference(before, now))
	}

	three := strings.Replace(fourBrokers, "    kafka: {", "    kafka: {brokers: {weir-1: 0, weir-2: 1, weir-3: 2}, ", 1)
	if err := p.write(stackName, three); err != nil {
		t.Fatal(err)
	}
	wantAll(t, p.mustOps(t, 0, "preview", "--stack", stackName).stdout, "weir-4", "stop service weir-kafka.service", "it is being removed")
	p.mustOps(t, 0, "up", "--stack", stackName, "--no-verify")
	if pid := mainPID(t, "weir-4", "weir-kafka.service"); pid != "0" {
		t.Errorf("the broker of weir-4 runs on (pid %s)", pid)
	}
	wantAll(t, p.mustOps(t, 0, "up", "--stack", stackName).stdout, "no changes, checked in")

	if err := p.write(stackName, strings.ReplaceAll(fourBrokers, "weir-4", "weir-5")); err != nil {
		t.Fatal(err)
	}
	wantAll(t, p.mustOps(t, 1, "up", "--stack", stackName, "--no-verify").all(), "id 3 previously belonged to weir-4")
}
