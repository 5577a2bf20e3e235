package zookeeper

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/cenkalti/backoff/v5"

	"weir/provision/fleet"
	"weir/provision/fleet/health"
	"weir/provision/fleet/rollout"
	"weir/provision/remote"
	"weir/provision/remote/address"
	"weir/provision/remote/parallel"
)

// Ensemble is the [fleet.Guard] of a running ensemble. It is safe for concurrent use.
type Ensemble struct {
	Members    []Member
	ClientPort int
	// Dialer returns a dialer that connects from the member's own machine, so that a firewall between the
	// caller and the client port does not interfere.
	Dialer func(machine string) remote.Dialer
	// Leaving lists the members that are no longer declared; see [Leaver].
	Leaving []DepartingMember
	// Spec and Runner are needed by Steps and by the checks of the data. Runner runs scripts on a member's machine.
	Spec   Spec
	Runner func(machine string) remote.Runner

	// counted is the size of the server list before a member joins, or 0 if no member is joining.
	counted int

	fleet.Defaults
}

// NewEnsemble returns the guard for a change to a spec. previous is ordered newest first, and on connects to a declared
// or leaving machine.
func NewEnsemble(s Spec, previous []Spec, leaving map[string]fleet.DepartingMachine, on func(machine string) remote.Connection) Ensemble {
	e := Ensemble{
		Members: s.Members, ClientPort: s.ClientPort, Spec: s,
		Dialer: func(machine string) remote.Dialer { return on(machine) }, Runner: func(machine string) remote.Runner { return on(machine) },
	}
	for _, before := range previous {
		for _, m := range before.Members {
			l, leaves := leaving[m.Machine]
			if leaves && !slices.ContainsFunc(e.Leaving, func(newer DepartingMember) bool { return newer.Machine == m.Machine }) {
				e.Leaving = append(e.Leaving, DepartingMember{Member: m, Replaced: l.Replaced})
			}
		}
	}
	return e
}

// ProbeResult holds one member's status, or the error from probing it.
type ProbeResult struct {
	Member Member
	Status Status
	Err    error
}

// IsServing reports whether the member is part of a quorum.
func (a ProbeResult) IsServing() bool { return a.Err == nil }

// waitingForQuorum reports whether the member is running without a quorum. It is false for a member that
// rejects the command, which may have a quorum.
func (a ProbeResult) waitingForQuorum() bool {
	idle, results := errors.AsType[*NotServingError](a.Err)
	return results && idle.Response == "This ZooKeeper instance is not currently serving requests"
}

// down reports whether the member is definitely not serving. A member that timed out may still be serving.
func (a ProbeResult) down() bool { return a.waitingForQuorum() || remote.Refused(a.Err) }

// ProbeAll probes all members in parallel and returns the results in the order of Members.
func (e Ensemble) ProbeAll(ctx context.Context) []ProbeResult {
	return parallel.Map(e.Members, func(m Member) ProbeResult {
		status, err := Probe(ctx, e.Dialer(m.Machine), address.WithPort(m.Address, e.ClientPort))
		return ProbeResult{Member: m, Status: status, Err: err}
	})
}

// Conditions describes the gates for display in a plan.
func (e Ensemble) Conditions() rollout.Conditions {
	const healthy = "all members are serving requests and one is the leader"
	return rollout.Conditions{Before: healthy, After: healthy, Healthy: healthy + ", and their server lists match"}
}

// Healthy is the ensemble-wide health gate. It returns nil if [Check] finds no problem.
func (e Ensemble) Healthy(ctx context.Context) error { return Check(e.ProbeAll(ctx)).Err() }

// CanStop is the health gate before a machine is changed. A member that is or may be serving can be stopped
// only while all others are serving.
// A member that is not serving can always be stopped, because the change may
// be what repairs it. Differing server lists are tolerated, because they converge by the end of a change.
func (e Ensemble) CanStop(ctx context.Context, machine string) error {
	e = e.during(machine, true)
	results := e.ProbeAll(ctx)
	if safeToStop(results, machine) {
		return nil
	}
	if f := checkRoles(results); len(f) > 0 && !e.awaitsStandalone(results) {
		if unresponsive(results, machine) {
			return fmt.Errorf("%w; if the member is hung, stop it as root on %s: systemctl stop %s", f.Err(), machine, Unit)
		}
		return f.Err()
	}
	return e.checkListsUpdated(ctx, results, machine)
}

// unresponsive reports whether the machine's member did not respond but may still be serving.
func unresponsive(results []ProbeResult, machine string) bool {
	return slices.ContainsFunc(results, func(a ProbeResult) bool { return a.Member.Machine == machine && !a.IsServing() && !a.down() })
}

// safeToStop reports whether the machine's member is not serving, or is unresponsive while the others are
// either all healthy or all down.
func safeToStop(results []ProbeResult, machine string) bool {
	i := slices.IndexFunc(results, func(a ProbeResult) bool { return a.Member.Machine == machine })
	if i < 0 || results[i].IsServing() {
		return false
	}
	others := slices.Delete(slices.Clone(results), i, i+1)
	othersDown := len(others) > 0 && !slices.ContainsFunc(others, func(a ProbeResult) bool { return !a.down() })
	return results[i].down() || len(checkRoles(others)) == 0 || othersDown
}

// CheckRejoined is the health gate after a machine has changed. It checks that every member is serving again,
// so that the next one can be stopped.
func (e Ensemble) CheckRejoined(ctx context.Context, machine string) error {
	results := e.during(machine, false).ProbeAll(ctx)
	if e.outvoted(results, machine) {
		return nil
	}
	return checkRoles(results).Err()
}

// Joined is the health gate after new members have started, before the others have them in their server lists.
func (e Ensemble) Joined(ctx context.Context) error {
	results := e.ProbeAll(ctx)
	if e.awaitsStandalone(results) {
		return nil
	}
	return checkRoles(results).Err()
}

// Order returns the pending machines in restart order: members that are not serving first, then followers, and
// the leader last to minimize elections.
func (e Ensemble) Order(ctx context.Context, pending []string) ([]rollout.Turn, error) {
	return e.withLeavers(e.ProbeAll(ctx), pending)
}

// Order is like [Ensemble.Order], but works on existing probe results. Ties keep the order of the members. It
// returns a permanent error if no pending machine is a member.
func Order(results []ProbeResult, pending []string) ([]rollout.Turn, error) {
	var members []string
	by := map[string]ProbeResult{}
	down := 0
	for _, a := range results {
		m := a.Member.Machine
		if !slices.Contains(pending, m) {
			continue
		}
		by[m] = a
		if a.down() { // no other member can be stopped while this one is down
			members = slices.Insert(members, down, m)
			down++
		} else {
			members = append(members, m)
		}
	}
	if len(members) == 0 {
		return nil, backoff.Permanent(fmt.Errorf("none of the machines %s is a member of the ensemble", strings.Join(pending, ", ")))
	}
	return rollout.Arrange(members, func(machine string) (rollout.Priority, string) {
		switch a := by[machine]; {
		case !a.IsServing():
			return rollout.First, "ZooKeeper member is not serving requests"
		case a.Status.Mode == Leader:
			return rollout.Last, "ZooKeeper leader"
		}
		return rollout.Between, ""
	}), nil
}

// Check lists the problems that the probe results show. A healthy ensemble has exactly one leader and otherwise
// followers, each with its declared ID and all with the same server list. A single member must be standalone.
func Check(results []ProbeResult) health.Findings {
	f := checkRoles(results)
	checkMembership(results, &f)
	return f
}

// checkRoles is like [Check], but does not compare the server lists.
func checkRoles(results []ProbeResult) health.Findings {
	var f health.Findings
	var leaders []string
	for _, a := range results {
		subject := "zookeeper on " + a.Member.Machine
		if remote.Refused(a.Err) && !errors.As(a.Err, new(*remote.ConnectError)) { // the normal state during a start
			f.Add(subject, "", "not listening")
			continue
		} else if !a.IsServing() {
			f.Add(subject, "the member to be serving requests", "%v", a.Err)
			continue
		}
		switch mode := a.Status.Mode; {
		case mode == Leader:
			leaders = append(leaders, a.Member.Machine)
		case len(results) == 1 && mode != Standalone:
			f.Add(subject, Standalone, "%s", mode)
		case len(results) > 1 && mode != Follower:
			f.Add(subject, "leader or follower", "%s", mode)
		}
		if a.Status.ID != 0 && a.Status.ID != a.Member.ID {
			f.Add(subject, fmt.Sprintf("id %d", a.Member.ID), "id %d", a.Status.ID)
		}
	}
	if len(results) > 1 && len(leaders) != 1 && slices.ContainsFunc(results, ProbeResult.IsServing) {
		f.Add("zookeeper", "exactly one leader", "%d leaders%s", len(leaders), on(leaders))
	}
	return f
}

// checkMembership checks that all members run with the same server list. Members with different lists could
// form two separate majorities.
func checkMembership(results []ProbeResult, f *health.Findings) {
	var first *ProbeResult
	for _, a := range results {
		if !a.IsServing() || len(a.Status.Membership) == 0 {
			continue
		}
		if first == nil {
			first = &a
		} else if !slices.Equal(first.Status.Membership, a.Status.Membership) {
			f.Add("zookeeper on "+a.Member.Machine,
				fmt.Sprintf("the same server list as %s: %s", first.Member.Machine, strings.Join(first.Status.Membership, " ")),
				"server list %s", strings.Join(a.Status.Membership, " "))
		}
	}
}

func on(machines []string) string {
	if len(machines) == 0 {
		return ""
	}
	return " (" + strings.Join(machines, ", ") + ")"
}
