package doctor

import (
	"cmp"
	"slices"
	"strings"

	"weir/ops/internal/inspect/status"
)

// Services reports the unavailable services. changing is true if a run is in progress.
func (r *Report) Services(found status.Status, changing bool) {
	found = r.withoutDiagnosedJobs(found)
	down := found.UnavailableServices()
	if len(down) == 0 && len(r.diagnosedJobs) == 0 {
		r.add("cluster", "services", OK, "all declared services are running", "")
		return
	}
	stopped, starting := machinesWhere(found, hasStoppedService), machinesWhere(found, func(m status.Machine) bool { return isStarting(found, m, down) })
	problem, fix := "missing or not running: ", "run `ops repair` to start the stopped services; to find out why a service exited, run `ops logs`"
	switch {
	case len(down) == countSkipped(found):
		return // the machines check reports them, and they explain no other finding
	case len(stopped) == 0 && slices.ContainsFunc(found.Machines, func(m status.Machine) bool { return r.failed("machine", m.Name) && !m.Reachable }):
		return // it would repeat the machine's problem
	case len(r.wrongMounts) > 0:
		fix = "correct the mounts as described above, then run `ops repair`"
	case r.quorumLost():
		fix = "restore the quorum first, as described above"
	case r.ensembleLost:
		fix = ensembleFirst
	case len(r.fullDisks) > 0: // a server in a crash loop can appear to be starting or running
		fix = freeDiskFirst + ", then run `ops repair`"
	case len(r.crashing) > 0 && !slices.ContainsFunc(stopped, needsStart):
		fix = "fix the crash first, as described above; systemd then restarts the service"
		stopped = append(stopped, starting...)
	case len(r.crashing) > 0:
		fix, stopped = "fix the crash first, as described above; if a service is then still stopped, run `ops repair`", append(stopped, starting...)
	case len(stopped) == 0 && slices.ContainsFunc(failingMachines(found), r.isUnfit):
		fix = fixMachineFirst
		stopped = starting
	case slices.ContainsFunc(stopped, func(m status.Machine) bool { return r.isUnfit(m.Name) }):
		fix = fixMachineFirst + "; if a service is then still stopped, run `ops repair`"
	case len(stopped) == 0 && len(starting) > 0 && r.blocked == "":
		fix = strings.Join(status.Status{Machines: starting}.Starting(), ", ") + "; wait for startup to finish, then check again"
		stopped = starting
	case len(stopped) == 0 && r.blocked == "" && found.ZooKeeper != nil && len(down) == len(machinesWhere(found, func(m status.Machine) bool { return isUnregistered(found, m) })):
		return // the brokers check has the fix
	case len(stopped) == 0:
		problem, fix = "unavailable although no service is stopped: ", cmp.Or(r.blocked, "look for errors and long pauses with `ops logs`")
	case changing:
		fix = "if the services were stopped manually, start them with systemctl, because the current run may be waiting for them"
	}
	for _, m := range stopped {
		r.inactive = append(r.inactive, m.Name)
	}
	r.add("cluster", "services", Bad, problem+strings.Join(down, ", "), fix)
}

func countSkipped(found status.Status) (n int) {
	for _, m := range found.Machines {
		for _, v := range m.Services {
			if v.Skipped() {
				n++
			}
		}
	}
	return n
}

func machinesWhere(found status.Status, match func(status.Machine) bool) []status.Machine {
	return slices.DeleteFunc(slices.Clone(found.Machines), func(m status.Machine) bool { return !m.Reachable || !match(m) })
}

func hasStoppedService(m status.Machine) bool {
	return slices.ContainsFunc(m.Services, func(v status.Service) bool {
		return v.CrashLooping() || v.Down() && !v.Skipped() && v.Active != "activating"
	})
}

// needsStart reports whether a machine has a stopped service that systemd will not start by itself.
func needsStart(m status.Machine) bool {
	return slices.ContainsFunc(m.Services, func(v status.Service) bool {
		return v.Down() && !v.Skipped() && !v.Restarting() && v.Active != "activating"
	})
}

func (r *Report) isUnfit(machine string) bool { return slices.Contains(r.unfit, machine) }

// isStarting reports whether a recent start explains why something on a machine is down. A broker that responds has
// finished starting, even if it is not registered.
func isStarting(found status.Status, m status.Machine, down []string) bool {
	if isUnregistered(found, m) {
		return false
	}
	affected := slices.ContainsFunc(down, func(name string) bool { return strings.HasSuffix(name, " on "+m.Name) })
	return affected && len(status.Status{Machines: []status.Machine{m}}.Starting()) > 0
}

func isUnregistered(found status.Status, m status.Machine) bool {
	return found.Kafka != nil && slices.ContainsFunc(found.Kafka.Brokers, func(b status.Broker) bool { return b.Machine == m.Name && b.Answers && !b.Registered })
}
