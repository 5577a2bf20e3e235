package e2e

import (
	"strings"
	"testing"

	"weir/provision/kafka"
	"weir/testenv"
)

// kafkaPIDs returns the PIDs of the broker and the dedicated controller on each machine.
func kafkaPIDs(t *testing.T, machines []testenv.Machine) (all []string) {
	t.Helper()
	for _, m := range machines {
		all = append(all, on(t, m, "systemctl show --property MainPID --value "+kafka.Unit+" "+kafka.ControllerUnit))
	}
	return all
}

// wantOnlyRestarted runs ops up, and checks that it restarts Kafka on the named machine and nowhere else. The
// name "" expects no restart.
func wantOnlyRestarted(t *testing.T, p project, stack string, machines []testenv.Machine, name string) {
	t.Helper()
	before := kafkaPIDs(t, machines)
	p.mustOps(t, 0, "up", "--stack", stack, "--yes", "--no-verify")
	for i, pids := range kafkaPIDs(t, machines) {
		if restarted := pids != before[i]; restarted != (machines[i].Name == name) {
			t.Errorf("%s was restarted: %t; want a restart only on %q", machines[i].Name, restarted, name)
		}
	}
}

// wantLogLevelsApplied changes log levels temporarily on the node with the given ID, and then declares others for
// a package that is not a logger itself. No node may restart.
func wantLogLevelsApplied(t *testing.T, p project, stack string, machines []testenv.Machine, node string) {
	t.Helper()
	const network = "org.apache.kafka.common.network"
	levels := func(args ...string) string {
		r := p.mustOps(t, 0, append([]string{"config", "get", "loggers", node, "--stack", stack}, args...)...)
		return strings.Join(strings.Fields(r.stdout), " ")
	}
	p.mustOps(t, 0, "config", "set", "loggers", node, "kafka.request.logger=error", "root=WARN", "--yes", "--stack", stack)
	wantAll(t, levels(), "root WARN temporary, declared INFO", "kafka.request.logger ERROR temporary, declared WARN")
	p.mustOps(t, 0, "config", "set", "loggers", "all", "--unset", "kafka.request.logger", "--yes", "--stack", stack)
	drift := p.mustOps(t, 10, "drift", "--stack", stack).stdout
	wantAll(t, drift, "log level root: WARN on ", " "+node+" until it restarts; expected INFO", "1 difference")

	editStackFile(t, p, stack, func(_, k map[string]any) { k["logLevels"] = map[string]any{network: "ERROR"} })
	wantOnlyRestarted(t, p, stack, machines, "")
	wantAll(t, levels(), "root INFO file", "kafka.request.logger WARN file", network+".Selector ERROR file")
	p.mustOps(t, 0, "drift", "--stack", stack)
}
