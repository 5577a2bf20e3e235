package doctor

import (
	"context"
	"slices"
	"strings"

	"weir/ops/internal/inspect/status"
	"weir/ops/internal/inspect/verify/report"
	"weir/ops/internal/opsconn"
	"weir/provision/machine"
	"weir/provision/message/phrase"
	"weir/provision/preflight"
	"weir/provision/remote"
	"weir/provision/remote/timeout"
)

// fixMachineFirst is the fix of a problem that another problem of its machine may have caused.
const fixMachineFirst = "fix the machine's problem first, as described above"

// coveredChecks lists the preflight checks whose problems doctor reports for every machine, or that stop no service.
var coveredChecks = []string{machine.CheckSystemd, machine.CheckMounts, machine.CheckReach, "tunnels", "monitoring"}

// Preflight runs the preflight checks on the machines that have a failing service, and records the requirements that
// they no longer meet. subjects returns the requirements of all machines, and is called only if one of them fails.
func (r *Report) Preflight(
	ctx context.Context, s *opsconn.Session, found status.Status, checks report.Report,
	subjects func() (all []preflight.Subject, skip []string, err error),
) {
	failing := failingMachines(found)
	if len(failing) == 0 {
		return
	}
	all, skip, err := subjects()
	if err != nil {
		r.Skip("machine", "preflight", "cannot check the requirements of "+phrase.List(failing)+": "+err.Error())
		return
	}
	all = slices.DeleteFunc(all, func(one preflight.Subject) bool { return !slices.Contains(failing, one.Host.Name) })
	for i := range all {
		all[i].Endpoints = nil // see Tunnels
	}
	ctx, cancel := timeout.Limit(ctx, machineTimeout)
	defer cancel()
	connect := func(h remote.Host) remote.Runner { return s.On(h.Name) }
	options := preflight.Options{Skip: slices.Concat(skip, coveredChecks)}
	result := preflight.Run(ctx, connect, s.Cluster.Name, all, options)
	r.addPreflight(result, found, checks)
}

// failingMachines returns the reachable machines with a service that is down or crashing, or an unresponsive broker.
func failingMachines(found status.Status) (names []string) {
	fails := func(v status.Service) bool { return v.CrashLooping() || (v.Down() && !v.Skipped() && !v.Waiting()) }
	for _, m := range found.Machines {
		unresponsive := found.Kafka != nil && slices.ContainsFunc(found.Kafka.Brokers, func(b status.Broker) bool {
			return b.Machine == m.Name && !b.Answers
		})
		if m.Reachable && (unresponsive || slices.ContainsFunc(m.Services, fails)) {
			names = append(names, m.Name)
		}
	}
	return names
}

// addPreflight records the refusals that no other check reports, and the advice about memory.
func (r *Report) addPreflight(result preflight.Report, found status.Status, checks report.Report) {
	full := found.Full()
	for _, c := range result.Checks {
		for _, f := range c.Findings {
			text := f.Found + " (expected " + f.Expected + ")"
			switch {
			case f.Severity != preflight.Refuse:
				if c.Name == "memory" {
					r.Advise("machine", f.Machine, text, f.Next)
				}
			case c.Name == "ssh":
				r.Skip("machine", f.Machine, "the preflight checks did not finish: "+f.Found)
			case c.Name == machine.CheckSpace && len(full[f.Machine]) > 0:
			case c.Name == machine.CheckJava && hasUnusableJava(checks, f.Machine):
			default:
				r.add("machine", f.Machine, Bad, text, f.Next)
				r.unfit = append(r.unfit, f.Machine)
			}
		}
	}
}

func hasUnusableJava(checks report.Report, name string) bool {
	return slices.ContainsFunc(checks.Checks, func(c report.Result) bool {
		return slices.ContainsFunc(c.Findings, func(f report.Finding) bool {
			return f.Kind == report.UnusableJava && slices.Contains(strings.Split(f.Machine, ", "), name)
		})
	})
}
