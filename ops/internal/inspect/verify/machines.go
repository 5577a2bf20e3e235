package verify

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"weir/ops/internal/inspect/status"
	"weir/ops/internal/inspect/verify/report"
	"weir/provision/component/catalog"
	"weir/provision/inventory"
	"weir/provision/kafka/startcheck"
	"weir/provision/machine/unit"
	"weir/provision/message/phrase"
)

const (
	// machinesLimit allows for probing unresponsive machines twice (7 s each).
	machinesLimit = 16 * time.Second
	// machinesSettle is the grace period for a newly started unit to begin listening.
	machinesSettle = 5 * time.Second
)

// checkMachines passes if every machine is reachable over SSH, all server and monitoring units are running, enabled and
// listening on their ports, no process is frozen, and no service is in a crash loop.
func checkMachines(ctx context.Context, c *checker, r *recorder) {
	r.setActivity("waiting for machines to respond")
	var states []status.Machine
	poll := func(eval func(inventory.Cluster, status.Machine) []report.Finding, keep bool) func(time.Time) []report.Finding {
		return func(from time.Time) (f []report.Finding) {
			if seen, err := c.states(ctx, from); err == nil && keep {
				states = keepLastKnown(states, seen)
			} else if err == nil {
				states = seen
			}
			for _, s := range states {
				s.Jobs = slices.DeleteFunc(slices.Clone(s.Jobs), c.isRemovedJob)
				f = append(f, eval(c.cluster, s)...)
			}
			return f
		}
	}
	failures := c.settle(ctx, machinesSettle, poll(evalMachine, false))
	r.fail(failures...)
	r.setActivity("waiting for recently started services to stabilize")
	wait := unit.SteadyAfter
	if len(failures) > 0 {
		wait = 0 // don't wait, because the check has already failed
	}
	for _, f := range c.settle(ctx, wait, poll(evalRestarts, true)) {
		alreadyReported := func(w report.Finding) bool { return w.Machine == f.Machine && w.Unit == f.Unit }
		if f.Unit != "" && !slices.ContainsFunc(failures, alreadyReported) {
			r.fail(f)
		}
	}
	running := 0
	for _, s := range states {
		r.addMachines(s.Name)
		r.fail(evalOptional(s)...)
		r.warn(c.crashes.recovered(s)...)
		var units []string
		for _, u := range s.Services {
			if _, ok := server(c.cluster, s.Name, u.Component); !ok {
				continue
			}
			if u.Running() {
				running++
			}
			if why := startcheck.Failure(u.Status); why != "" {
				r.warn(fmt.Sprintf("%s: %s has started although its start check failed (%s); see %s#limits", s.Name, u.Unit, why, startcheck.Manual))
			}
			units = append(units, fmt.Sprintf("%s %s, pid %d, %d restarts", u.Unit, u.State(), u.PID, u.Restarts))
		}
		if s.Err == nil {
			r.note("%s: %s", s.Name, strings.Join(units, "; "))
		}
	}
	r.summarize("%s, %s running", phrase.Count(len(states), "machine"), phrase.Count(running, "unit"))
}

func (c *checker) isRemovedJob(unit string) bool { return slices.Contains(c.removedJobs, unit) }

// server returns the declared service for a component. It excludes optional services, and jobs, which have
// their own check.
func server(c inventory.Cluster, machine, component string) (inventory.Service, bool) {
	for _, s := range catalog.Services(c, machine) {
		if s.Name == component && !s.Job && !s.Optional {
			return s, true
		}
	}
	return inventory.Service{}, false
}

func evalMachine(c inventory.Cluster, s status.Machine) (f []report.Finding) {
	declared, _ := c.Machine(s.Name)
	if s.Err != nil {
		return []report.Finding{report.Finding{
			Machine: s.Name, Found: s.Err.Error(), Expected: "a response over SSH", Next: report.SSHTo(declared, ""),
		}.WithCause(s.Err, report.SomeMachine)}
	}
	for _, u := range s.Services {
		if service, ok := server(c, s.Name, u.Component); ok {
			f = append(f, evalUnit(declared, u)...)
			f = append(f, evalPort(c, s, u, service.Port)...)
		} else if _, err := c.Job(u.Component); err != nil && u.Active == "failed" { // evalOptional reports an inactive one
			f = append(f, evalUnit(declared, u)...)
		}
	}
	for _, job := range s.Jobs {
		if !slices.ContainsFunc(catalog.Services(c, s.Name), func(known inventory.Service) bool { return known.Unit == job }) {
			f = append(f, report.Finding{
				Machine: s.Name, Found: job + " is installed but not declared in the stack file", Expected: "only declared jobs; this unit may be a stale copy of one",
				Unit: job,
				Next: "add the job to the stack file and run `ops up`, or stop it with " + report.SSHTo(declared, "systemctl disable --now "+job),
			})
		}
	}
	return mountFirst(f, s)
}

// evalOptional reports the monitoring services that are stopped. An update continues if it cannot install their packages.
func evalOptional(s status.Machine) (f []report.Finding) {
	for _, u := range s.Services {
		if u.Skipped() {
			f = append(f, report.Finding{
				Machine: s.Name, Found: u.Unit + " is declared but not running", Expected: "active (running)",
				Next: "make its package available if it is missing, and run " + report.Repair, Persistent: true, Tolerated: true,
			})
		}
	}
	return f
}

// evalRestarts reports services and jobs that are in a crash loop. For a unit that has only just started, it
// returns an empty finding so that the caller polls again.
func evalRestarts(c inventory.Cluster, s status.Machine) (f []report.Finding) {
	m, _ := c.Machine(s.Name)
	for _, u := range s.Services {
		switch {
		case u.Restarting():
			f = append(f, report.Finding{
				Machine: s.Name, Found: u.Unit + " " + unit.DescribeRestarts(u.Restarts, u.Age), Expected: "a service that keeps running", Next: report.LogOf(m, u.Unit),
				Unit: u.Unit,
			})
		case u.Running() && u.Age > 0 && u.Age < unit.SteadyAfter:
			f = append(f, report.Finding{Machine: s.Name})
		}
	}
	return f
}

// evalUnit reports a unit that is not running, whose process is frozen, or that is not enabled at
// boot.
func evalUnit(m inventory.Machine, u status.Service) (f []report.Finding) {
	switch {
	case u.Waiting():
		f = append(f, report.Finding{
			Kind: report.WaitingNode, Machine: m.Name, Found: u.Unit + " is " + u.Status, Expected: "a node with complete data",
			Next: report.Repair + " if the wait does not end (" + startcheck.Manual + "#end-a-wait)", Cause: true,
		})
	case !u.Running():
		next := report.LogOf(m, u.Unit)
		if stopped(u) || u.Load == "not-found" {
			next = report.Repair
		}
		f = append(f, report.Finding{Machine: m.Name, Found: u.Unit + " is " + u.State(), Expected: "active (running)", Next: next})
	case u.Frozen():
		cause, command := "it was stopped by a signal", "systemctl kill --kill-who=main --signal=CONT "
		if u.CgroupFrozen {
			cause, command = "its control group was suspended", "systemctl thaw "
		}
		f = append(f, report.Finding{
			Kind: report.Frozen, Machine: m.Name, Found: fmt.Sprintf("%s: process %d is frozen because %s", u.Unit, u.PID, cause), Expected: "a running process",
			Next: report.SSHTo(m, command+u.Unit),
		})
	}
	if u.Load == "loaded" && u.Enabled != "" && u.Enabled != "enabled" {
		f = append(f, report.Finding{
			Machine: m.Name, Found: fmt.Sprintf("%s is %s and will not start at boot", u.Unit, u.Enabled), Expected: "enabled", Next: report.Repair,
		})
	}
	for i := range f {
		f[i].Unit = u.Unit
	}
	return f
}

// stopped reports whether a unit was stopped cleanly rather than having failed.
func stopped(u status.Service) bool {
	return u.Load == "loaded" && u.Active == "inactive" && u.Result == "success"
}

// evalPort checks on the machine itself that the service is listening. Network reachability is checked
// separately.
func evalPort(c inventory.Cluster, s status.Machine, u status.Service, port int) []report.Finding {
	if !u.Running() || port == 0 {
		return nil
	}
	if s.Ports[port] {
		return evalStaleAddress(c, s, u, port)
	}
	m, _ := c.Machine(s.Name)
	return []report.Finding{{
		Machine: s.Name, Found: fmt.Sprintf("%s is running but not listening on port %d", u.Unit, port),
		Expected: fmt.Sprintf("a listener on port %d", port), Next: report.LogOf(m, u.Unit), Unit: u.Unit,
	}}
}
