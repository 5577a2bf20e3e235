package zookeeper

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"weir/provision/address"
	"weir/provision/health"
	"weir/provision/remote"
	"weir/provision/rollout"
	"weir/provision/timeout"
)

// Leaver is a member that is no longer declared.
//
// A static ensemble becomes smaller in an order that keeps a quorum, and what it
// has committed, at every step. First the followers that stay are restarted with
// the new list, one at a time, while those that leave still count. Then those
// that leave are stopped: from now on the leader, which counts by the old list,
// commits only what all that stay have. The leader is restarted last; the others
// are a quorum by the new list. Stopping them first, or a leader among them,
// would leave too few to count, or a follower that finds no one to follow.
type Leaver struct {
	Member
	// Replaced says that another machine takes its place, with its id.
	Replaced bool
}

// smallest is the number of members that must stay: of two, each stops the other.
const minMembers = 3

func (e Ensemble) leaver(machine string) (Leaver, bool) {
	i := slices.IndexFunc(e.Leaving, func(l Leaver) bool { return l.Machine == machine })
	if i < 0 {
		return Leaver{}, false
	}
	return e.Leaving[i], true
}

// during returns the ensemble while a replaced member is stopped: with the old one in the
// place of the new one, or, after the stop, with neither.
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

// parting are the members that leave without a replacement.
func (e Ensemble) parting() []Member {
	var members []Member
	for _, l := range e.Leaving {
		if !l.Replaced {
			members = append(members, l.Member)
		}
	}
	return members
}

// MayLeave says why members cannot be spared. Interrupted are the machines whose
// members the change will stop or restart.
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
		return fmt.Errorf("an ensemble of %d cannot become one of %d while it serves: it would lose its quorum on the way, and each of two members stops the other; "+
			"keep %d members: declare %s, or another machine with replaces: %s", was, stay, minMembers, names(parting), parting[0].Machine)
	}
	if stay < quorum(was) {
		return fmt.Errorf("%d of %d members leave at once, and the %d that stay are not a quorum of %d; take away at most %d at a time",
			len(parting), was, stay, was, was-max(quorum(was), minMembers))
	}
	all := e
	all.Members = slices.Concat(e.Members, parting)
	return checkRestartQuorum(all.ProbeAll(ctx), parting, interrupted)
}

// remembers refuses to replace so many members at once that the new ones, which know
// nothing yet, could be a quorum by themselves and begin anew without the data.
func (e Ensemble) checkReplacementCount() error {
	replaced := map[int]bool{} // by id: a change that failed may have begun to replace one by another machine
	for _, l := range e.Leaving {
		if l.Replaced {
			replaced[l.ID] = true
		}
	}
	limit := len(e.Members) - quorum(len(e.Members))
	if len(replaced) <= limit {
		return nil
	}
	return fmt.Errorf("%d of %d members would be replaced at once: the new ones start without data, and could form a quorum without it; replace at most %d at a time",
		len(replaced), len(e.Members), limit)
}

// oneByOne refuses to replace a member that runs together with others.
func (e Ensemble) oneByOne(ctx context.Context, interrupted []string) error {
	if !slices.ContainsFunc(e.Leaving, func(l Leaver) bool { return slices.Contains(interrupted, l.Machine) }) {
		return nil
	}
	results := e.ProbeAll(ctx)
	var replaced []rollout.Replaced
	for _, l := range e.Leaving {
		if l.Replaced {
			back := slices.ContainsFunc(results, func(a ProbeResult) bool { return a.Member.ID == l.ID && a.Serves() })
			replaced = append(replaced, rollout.Replaced{Machine: l.Machine, ID: l.ID, Runs: slices.Contains(interrupted, l.Machine), Back: back})
		}
	}
	return rollout.OneByOne(replaced)
}

// spared checks, on the answers of all members, that each follower that stays can
// be spared for its restart.
func checkRestartQuorum(results []ProbeResult, parting []Member, interrupted []string) error {
	followers, serving, notServing := 0, 0, []string(nil)
	for _, a := range results {
		leaves := slices.ContainsFunc(parting, func(m Member) bool { return m.Machine == a.Member.Machine })
		switch {
		case !a.Serves():
			notServing = append(notServing, a.Member.Machine)
			continue
		case !leaves && a.Status.Mode != Leader && slices.Contains(interrupted, a.Member.Machine):
			followers++
		}
		serving++
	}
	if was := len(results); followers > 0 && serving-1 < quorum(was) {
		return fmt.Errorf("%d of %d members serve, and not %s: with one more away for its restart there would be no quorum of %d; start them first, "+
			"or put another machine in the place of one that is lost, with replaces", serving, was, strings.Join(notServing, ", "), quorum(was))
	}
	return nil
}

// holdsOn finds a member that still runs on a machine that cannot be reached, while
// another machine is to have its id. It need not serve, or answer in time.
func (e Ensemble) checkReplacedStopped(ctx context.Context, unreachable []string) error {
	if len(unreachable) == 0 || len(e.Members) == 0 {
		return nil
	}
	for _, l := range e.Leaving {
		if !l.Replaced || !slices.Contains(unreachable, l.Machine) {
			continue
		}
		// Its own machine cannot be asked to dial: one that stays is.
		for _, m := range e.Members {
			if listens(ctx, e.Dialer(m.Machine), address.WithPort(l.Address, e.ClientPort)) {
				return fmt.Errorf("member %d at %s runs, and its machine %s cannot be reached; another machine takes its id, and two members with one id damage the ensemble: stop it first",
					l.ID, l.Address, l.Machine)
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
		_ = conn.Close() // it is only to be there
	}
	return err == nil
}

// spare checks the further conditions for disturbing a machine while others leave.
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
			f.Add("zookeeper on "+a.Member.Machine, fmt.Sprintf("a list of %d members before %s leaves", len(e.Members), machine), "%d", n)
		}
	}
	return f.Err()
}

// withLeavers puts machines that leave after the followers and before the leader.
func (e Ensemble) withLeavers(results []ProbeResult, pending []string) ([]rollout.Turn, error) {
	var leavers []rollout.Turn
	for _, m := range pending {
		if _, ok := e.leaver(m); ok {
			leavers = append(leavers, rollout.Turn{Machine: m, Why: "it leaves"})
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
			return a.Member.Machine == t.Machine && a.Serves() && a.Status.Mode == Leader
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
