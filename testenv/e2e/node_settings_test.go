package e2e

import (
	"strings"
	"testing"

	"weir/provision/kafka"
)

// kafkaPIDs returns the PIDs of the broker and the dedicated controller on each machine.
func (p project) kafkaPIDs(t *testing.T) []string {
	t.Helper()
	return p.mainPIDs(t, kafka.Unit, kafka.ControllerUnit)
}

// adoptedBy returns the project with the stack and the machines of the adopted cluster.
func (h existingCluster) adoptedBy(p project) project {
	p.stack, p.machines = adoptStack, h.machines
	return p
}

// wantOnlyRestarted runs ops up, and checks that it restarts Kafka on the named machine and nowhere else. The
// name "" expects no restart.
func wantOnlyRestarted(t *testing.T, p project, name string) {
	t.Helper()
	before := p.kafkaPIDs(t)
	p.mustOps(t, 0, "up", "--yes", "--no-verify")
	for i, pids := range p.kafkaPIDs(t) {
		if restarted := pids != before[i]; restarted != (p.machines[i].Name == name) {
			t.Errorf("%s restarted: got %t, want a restart only on %q", p.machines[i].Name, restarted, name)
		}
	}
}

// wantLogLevelsApplied changes log levels temporarily on the node with the given ID, and then declares others for
// a package that is not a logger itself. No node may restart.
func wantLogLevelsApplied(t *testing.T, p project, node string) {
	t.Helper()
	const network = "org.apache.kafka.common.network"
	levels := func(args ...string) string {
		r := p.mustOps(t, 0, append([]string{"config", "get", "loggers", node}, args...)...)
		return strings.Join(strings.Fields(r.stdout), " ")
	}
	p.mustOps(t, 0, "config", "set", "loggers", node, "kafka.request.logger=error", "root=WARN", "--yes")
	wantAll(t, levels(), "root WARN temporary, declared INFO", "kafka.request.logger ERROR temporary, declared WARN")
	p.mustOps(t, 0, "config", "set", "loggers", "all", "--unset", "kafka.request.logger", "--yes")
	drift := p.mustOps(t, 10, "drift").stdout
	wantAll(t, drift, "log level root: WARN on ", " "+node+" until it restarts; expected INFO", "1 difference")

	p.editCluster(t, func(_, k map[string]any) { k["logLevels"] = map[string]any{network: "ERROR"} })
	wantOnlyRestarted(t, p, "")
	wantAll(t, levels(), "root INFO file", "kafka.request.logger WARN file", network+".Selector ERROR file")
	p.mustOps(t, 0, "drift")
}
