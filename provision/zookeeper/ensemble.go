package zookeeper

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/cenkalti/backoff/v5"

	"weir/provision/address"
	"weir/provision/fleet"
	"weir/provision/health"
	"weir/provision/parallel"
	"weir/provision/remote"
	"weir/provision/rollout"
)

// Ensemble asks running members. It is safe for concurrent use.
type Ensemble struct {
	Members    []Member
	ClientPort int
	// Dialer returns the dialer for a member's machine: its own, so that a
	// firewall between the caller and the client port does not matter.
	Dialer func(machine string) remote.Dialer
	// Leaving are members that are no longer declared; see [Leaver].
	Leaving []Leaver
	// Spec and Runner, which asks a member's machine, are what Steps needs.
	Spec   Spec
	Runner func(machine string) remote.Runner

	// counted is the number of members on the list before one joined; 0 where none does.
	counted int
}

// Answer holds the answer of one member, or the reason why there is none.
type ProbeResult struct {
	Member Member
	Status Status
	Err    error
}

// Serves says that the member takes part in a quorum.
func (a ProbeResult) Serves() bool { return a.Err == nil }

// waits says that the member runs and has no quorum. One that refuses the question may have one.
func (a ProbeResult) waitingForQuorum() bool {
	idle, results := errors.AsType[*NotServingError](a.Err)
	return results && idle.Answer == "This ZooKeeper instance is not currently serving requests"
}

// down says that the member serves nobody for sure. One that has not answered in time may serve.
func (a ProbeResult) down() bool { return a.waitingForQuorum() || remote.Refused(a.Err) }

// Ask asks all members at once. The answers are in the order of Members.
func (e Ensemble) ProbeAll(ctx context.Context) []ProbeResult {
	return parallel.Map(e.Members, func(m Member) ProbeResult {
		status, err := Probe(ctx, e.Dialer(m.Machine), address.WithPort(m.Address, e.ClientPort))
		return ProbeResult{Member: m, Status: status, Err: err}
	})
}

// Guard lists what is asked of the members when some of them change.
func (e Ensemble) Guard() fleet.Guard {
	const healthy = "every member serves, and one leads"
	return fleet.Guard{
		MayLeave: e.MayLeave, Steps: e.Steps, Order: e.Order, Before: e.CanStop, After: e.CheckRejoined, Joined: e.Joined, Healthy: e.Healthy,
		Conditions: rollout.Conditions{Before: healthy, After: healthy, Healthy: healthy + ", all with the same list of members"},
	}
}

// Healthy is the gate of the whole ensemble: nil where Check finds nothing.
func (e Ensemble) Healthy(ctx context.Context) error { return Check(e.ProbeAll(ctx)).Err() }

// Before is the gate in front of a change of one machine: a member that serves, or
// may serve, may be stopped only while every other one serves. One that does not serve
// may be changed at any time: that may be its cure. Members that were restarted
// with another list than the others agree with them again at the end of a change.
func (e Ensemble) CanStop(ctx context.Context, machine string) error {
	e = e.during(machine, true)
	results := e.ProbeAll(ctx)
	if safeToStop(results, machine) {
		return nil
	}
	if f := checkRoles(results); len(f) > 0 && !e.awaitsStandalone(results) {
		if unresponsive(results, machine) {
			return fmt.Errorf("%w; if it hangs, stop it, as root on %s: systemctl stop %s", f.Err(), machine, Unit)
		}
		return f.Err()
	}
	return e.checkListsUpdated(ctx, results, machine)
}

// silent reports whether the machine's member may serve, although it has not answered.
func unresponsive(results []ProbeResult, machine string) bool {
	return slices.ContainsFunc(results, func(a ProbeResult) bool { return a.Member.Machine == machine && !a.Serves() && !a.down() })
}

// spareable says that the machine's member does not serve, or has not answered and either the others serve
// without it or no other one can.
func safeToStop(results []ProbeResult, machine string) bool {
	i := slices.IndexFunc(results, func(a ProbeResult) bool { return a.Member.Machine == machine })
	if i < 0 || results[i].Serves() {
		return false
	}
	others := slices.Delete(slices.Clone(results), i, i+1)
	othersDown := len(others) > 0 && !slices.ContainsFunc(others, func(a ProbeResult) bool { return !a.down() })
	return results[i].down() || len(checkRoles(others)) == 0 || othersDown
}

// After is the gate after a change of one machine: every member serves again, so that the
// next may go.
func (e Ensemble) CheckRejoined(ctx context.Context, machine string) error {
	results := e.during(machine, false).ProbeAll(ctx)
	if e.outvoted(results, machine) {
		return nil
	}
	return checkRoles(results).Err()
}

// Joined is the gate after new members have joined, while the others do not have them on
// their lists.
func (e Ensemble) Joined(ctx context.Context) error {
	results := e.ProbeAll(ctx)
	if e.awaitsStandalone(results) {
		return nil
	}
	return checkRoles(results).Err()
}

// Order returns pending as it should change: members that do not serve first,
// then followers, the leader last, as fewer elections follow.
func (e Ensemble) Order(ctx context.Context, pending []string) ([]rollout.Turn, error) {
	return e.withLeavers(e.ProbeAll(ctx), pending)
}

// Order is Ensemble.Order on answers already had. Among equals the order of
// members decides. That no member is pending is an error that will not go away.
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
		if a.down() { // no other may be stopped before
			members = slices.Insert(members, down, m)
			down++
		} else {
			members = append(members, m)
		}
	}
	if len(members) == 0 {
		return nil, backoff.Permanent(fmt.Errorf("none of the machines %s is a member of the ensemble", strings.Join(pending, ", ")))
	}
	return rollout.Arrange(members, func(machine string) (rollout.Place, string) {
		switch a := by[machine]; {
		case !a.Serves():
			return rollout.First, "its member does not serve"
		case a.Status.Mode == Leader:
			return rollout.Last, "its member leads"
		}
		return rollout.Between, ""
	}), nil
}

// Check says what is wrong with an ensemble that gave these answers: it should
// have one leader, all others following it, each with its own id, and all with
// the same membership. A single member is to be standalone.
func Check(results []ProbeResult) health.Findings {
	f := checkRoles(results)
	checkMembership(results, &f)
	return f
}

// sound is Check without the membership.
func checkRoles(results []ProbeResult) health.Findings {
	var f health.Findings
	var leaders []string
	for _, a := range results {
		subject := "zookeeper on " + a.Member.Machine
		if !a.Serves() {
			f.Add(subject, "a member that serves", "%v", a.Err)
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
	if len(results) > 1 && len(leaders) != 1 {
		f.Add("zookeeper", "exactly one leader", "%d leaders%s", len(leaders), on(leaders))
	}
	return f
}

// checkMembership compares what the members run with: two that started from
// different lists can both find a majority.
func checkMembership(results []ProbeResult, f *health.Findings) {
	var first *ProbeResult
	for _, a := range results {
		if !a.Serves() || len(a.Status.Membership) == 0 {
			continue
		}
		if first == nil {
			first = &a
		} else if !slices.Equal(first.Status.Membership, a.Status.Membership) {
			f.Add("zookeeper on "+a.Member.Machine,
				fmt.Sprintf("the membership of %s: %s", first.Member.Machine, strings.Join(first.Status.Membership, " ")),
				"membership %s", strings.Join(a.Status.Membership, " "))
		}
	}
}

func on(machines []string) string {
	if len(machines) == 0 {
		return ""
	}
	return " (" + strings.Join(machines, ", ") + ")"
}
