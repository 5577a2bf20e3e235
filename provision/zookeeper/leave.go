package zookeeper

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"weir/provision/fleet/health"
	"weir/provision/fleet/rollout"
	"weir/provision/message/hint"
	"weir/provision/remote"
	"weir/provision/remote/address"
	"weir/provision/remote/timeout"
)

// DepartingMember is a member that is no longer declared.
//
// A static ensemble shrinks in an order that preserves its quorum and its committed data at every step. First,
// the remaining followers restart one at a time with the new server list, while the departing members still
// vote. Next, the departing members stop. From then on the leader, which still uses the old list, commits only
// writes that all remaining members have. The leader restarts last, while the others form a quorum under the
// new list. Stopping the departing members first would lose the quorum. If the leader is one of them,
// stopping it would leave the restarted followers without a leader.
type DepartingMember struct {
	Member
	// Replaced is true if another machine takes over the member's ID.
	Replaced bool
}

// minMembers is the minimum number of members that must remain. With two, stopping either loses the quorum.
const minMembers = 3

func (e Ensemble) leaver(machine string) (DepartingMember, bool) {
	i := slices.IndexFunc(e.Leaving, func(l DepartingMember) bool { return l.Machine == machine })
	if i < 0 {
		return DepartingMember{}, false
	}
	return e.Leaving[i], true
}

// during returns the ensemble as it is while a replaced member is being stopped. If with is true, the old
// member stands in for its replacement; otherwise both are excluded.
func (e Ensemble) during(machine string, with bool) Ensemble {
	l, leaves := e.leaver(machine)
	if !leaves || !l.Replaced {
		return e
	}
	e.Members = slices.DeleteFunc(slices.Clone(e.Members), func(m Member) bool { return m.ID == l.ID })
	if with {
		e.Members = append(e.Members, l.Member)
	}
	return e
}

// parting returns the members that leave without a replacement.
func (e Ensemble) parting() []Member {
	var members []Member
	for _, l := range e.Leaving {
		if !l.Replaced {
			members = append(members, l.Member)
		}
	}
	return members
}

// MayLeave returns an error if the departing members cannot be removed safely. interrupted lists the machines
// whose members the change will stop or restart.
func (e Ensemble) MayLeave(ctx context.Context, unreachable, interrupted []string) error {
	if err := e.checkReplacedStopped(ctx, unreachable); err != nil {
		return err
	}
	if err := e.checkReplacementCount(); err != nil {
		return err
	}
	if err := e.oneByOne(ctx, interrupted); err != nil {
		return err
	}
	parting := e.parting()
	if len(parting) == 0 {
		return nil
	}
	was, stay := len(e.Members)+len(parting), len(e.Members)
	if stay < minMembers {
		return hint.Wrap(fmt.Errorf("cannot shrink a running ZooKeeper ensemble from %d members to %d without losing the quorum", was, stay),
			"keep at least %d members: add %s back to the stack file, or add another machine with replaces: %s", minMembers, names(parting), parting[0].Machine)
	}
	if stay < quorum(was) {
		return hint.Wrap(fmt.Errorf("cannot remove %d of %d ZooKeeper members in one change: the remaining %d are not a majority of %[2]d", len(parting), was, stay),
			"remove at most %d at a time", was-max(quorum(was), minMembers))
	}
	all := e
	all.Members = slices.Concat(e.Members, parting)
	return checkRestartQuorum(all.ProbeAll(ctx), parting, interrupted)
}

// checkReplacementCount returns an error if so many members are replaced together that the new, empty ones
// could form a quorum and start over without the data.
func (e Ensemble) checkReplacementCount() error {
	replaced := map[int]bool{} // keyed by ID, because a failed change may have left several leavers with the same one
	for _, l := range e.Leaving {
		if l.Replaced {
			replaced[l.ID] = true
		}
	}
	limit := len(e.Members) - quorum(len(e.Members))
	if len(replaced) <= limit {
		return nil
	}
	return hint.Wrap(fmt.Errorf("cannot replace %d of %d ZooKeeper members in one change: the new, empty members could form a quorum without the data", len(replaced), len(e.Members)),
		"replace at most %d at a time", limit)
}

// oneByOne returns an error if a running member would be replaced together with another member, or while another is
// down. A replaced member stops before any other starts, so its gate would never pass.
func (e Ensemble) oneByOne(ctx context.Context, interrupted []string) error {
	if !slices.ContainsFunc(e.Leaving, func(l DepartingMember) bool { return slices.Contains(interrupted, l.Machine) }) {
		return nil
	}
	results := e.ProbeAll(ctx)
	var replaced []rollout.Replaced
	for _, l := range e.Leaving {
		if l.Replaced {
			back := slices.ContainsFunc(results, func(a ProbeResult) bool { return a.Member.ID == l.ID && a.IsServing() })
			replaced = append(replaced, rollout.Replaced{Machine: l.Machine, ID: l.ID, OldRunning: slices.Contains(interrupted, l.Machine), NewRunning: back})
		}
	}
	if err := rollout.OneByOne(replaced); err != nil {
		return err
	}
	for _, r := range replaced {
		if i := slices.IndexFunc(results, func(a ProbeResult) bool { return a.Member.ID != r.ID && remote.Refused(a.Err) }); r.OldRunning && i >= 0 {
			return hint.Wrap(fmt.Errorf("cannot replace the running ZooKeeper member on %s while the member on %s is down", r.Machine, results[i].Member.Machine),
				"add %s back to the stack file, run `ops up`, then replace it", r.Machine)
		}
	}
	return nil
}

// checkRestartQuorum checks, given the probe results of all members, that the quorum survives the restart of
// each remaining follower.
func checkRestartQuorum(results []ProbeResult, parting []Member, interrupted []string) error {
	followers, serving, notServing := 0, 0, []string(nil)
	for _, a := range results {
		leaves := slices.ContainsFunc(parting, func(m Member) bool { return m.Machine == a.Member.Machine })
		switch {
		case !a.IsServing():
			notServing = append(notServing, a.Member.Machine)
			continue
		case !leaves && a.Status.Mode != Leader && slices.Contains(interrupted, a.Member.Machine):
			followers++
		}
		serving++
	}
	if was := len(results); followers > 0 && serving-1 < quorum(was) {
		return hint.Wrap(fmt.Errorf("only %d of %d ZooKeeper members are serving requests (not serving: %s); restarting another would lose the quorum of %d", serving, was, strings.Join(notServing, ", "), quorum(was)),
			"start the missing members first, or replace a lost machine using the replaces key")
	}
	return nil
}

// checkReplacedStopped returns an error if a member is still running on an unreachable machine while another
// machine is about to take over its ID. An open client port is enough, even if the member is not serving or
// responding.
func (e Ensemble) checkReplacedStopped(ctx context.Context, unreachable []string) error {
	if len(unreachable) == 0 || len(e.Members) == 0 {
		return nil
	}
	for _, l := range e.Leaving {
		if !l.Replaced || !slices.Contains(unreachable, l.Machine) {
			continue
		}
		// Its own machine is unreachable, so dial from the remaining members' machines.
		for _, m := range e.Members {
			if listens(ctx, e.Dialer(m.Machine), address.WithPort(l.Address, e.ClientPort)) {
				return hint.Wrap(fmt.Errorf("ZooKeeper member %d is still running at %s, but its machine %s is unreachable", l.ID, l.Address, l.Machine),
					"stop that member first; its replacement reuses the id, and duplicate ids can corrupt the ensemble")
			}
		}
	}
	return nil
}

func listens(ctx context.Context, dial remote.Dialer, address string) bool {
	ctx, cancel := timeout.Limit(ctx, probeTimeout)
	defer cancel()
	conn, err := dial.DialContext(ctx, "tcp", address)
	if err == nil {
		_ = conn.Close() // only reachability matters
	}
	return err == nil
}

// checkListsUpdated checks that all followers have the new server list before a departing member is stopped.
func (e Ensemble) checkListsUpdated(_ context.Context, results []ProbeResult, machine string) error {
	l, leaves := e.leaver(machine)
	if !leaves || l.Replaced {
		return nil
	}
	var f health.Findings
	for _, a := range results {
		if len(a.Status.Membership) == 0 || a.Status.Mode == Leader {
			continue
		}
		if n := len(a.Status.Membership); n != len(e.Members) {
			f.Add("zookeeper on "+a.Member.Machine, fmt.Sprintf("%d members in the server list before %s is removed", len(e.Members), machine), "%d members", n)
		}
	}
	return f.Err()
}

// withLeavers orders departing machines after the followers and before the leader.
func (e Ensemble) withLeavers(results []ProbeResult, pending []string) ([]rollout.Turn, error) {
	var leavers []rollout.Turn
	for _, m := range pending {
		if _, ok := e.leaver(m); ok {
			leavers = append(leavers, rollout.Turn{Machine: m, Why: "being removed"})
		}
	}
	if len(leavers) == len(pending) && len(pending) > 0 {
		return leavers, nil
	}
	turns, err := Order(results, pending)
	if err != nil || len(leavers) == 0 {
		return turns, err
	}
	leads := func(t rollout.Turn) bool {
		return slices.ContainsFunc(results, func(a ProbeResult) bool {
			return a.Member.Machine == t.Machine && a.IsServing() && a.Status.Mode == Leader
		})
	}
	at := len(turns)
	if at > 0 && leads(turns[at-1]) {
		at--
	}
	return slices.Insert(turns, at, leavers...), nil
}

func quorum(members int) int { return members/2 + 1 }

func names(members []Member) string {
	var all []string
	for _, m := range members {
		all = append(all, m.Machine)
	}
	return strings.Join(all, ", ")
}
