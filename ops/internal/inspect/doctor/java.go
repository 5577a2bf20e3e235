package doctor

import (
	"maps"
	"slices"

	"weir/ops/internal/components"
	"weir/ops/internal/inspect/status"
	"weir/provision/inventory"
	"weir/provision/message/phrase"
)

// Java records advice for each service that still runs a JVM that an update has replaced.
func (r *Report) Java(machines []status.Machine) {
	outdated, services := map[string][]string{}, map[string]string{}
	for _, m := range machines {
		for _, v := range m.Services {
			if v.JavaReplaced() && !r.isUnfit(m.Name) { // otherwise, it would not start again
				outdated[v.Unit], services[v.Unit] = append(outdated[v.Unit], m.Name), v.Component
			}
		}
	}
	for _, unit := range slices.Sorted(maps.Keys(outdated)) {
		const problem = " runs a JVM whose files were replaced, or that is no longer the default"
		r.Advise("cluster", "java", unit+" on "+phrase.List(outdated[unit])+problem,
			"to load the installed JVM, run `"+restartCommand(services[unit])+"`")
	}
}

// restartCommand returns the command that restarts the outdated processes of a service or a job.
func restartCommand(service string) string {
	switch service {
	case inventory.KafkaService, inventory.ControllerService:
		return "ops roll --if-required"
	case inventory.ZooKeeperService:
		return "ops roll --if-required --zookeeper"
	}
	for _, c := range components.Restartable() {
		if slices.Contains(c.Restart.Services(), service) {
			return "ops roll --if-required --" + c.Name
		}
	}
	return "ops job restart " + service
}
