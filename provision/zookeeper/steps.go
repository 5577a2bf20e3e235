package zookeeper

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/cenkalti/backoff/v5"

	"weir/provision/fleet"
	"weir/provision/machine"
	"weir/provision/message/hint"
	"weir/provision/remote"
	"weir/provision/remote/address"
	"weir/provision/remote/parallel"
)

// Steps returns the steps that bring the ensemble to its declared membership; see [transition]. It keeps empty
// members from forming a quorum while another member has data, because they would start over and erase that
// member when it joins.
//
// Steps requires Spec and Runner, and returns nil if Runner is not set.
func (e Ensemble) Steps(ctx context.Context) ([]fleet.Step, error) {
	if e.Runner == nil {
		return nil, nil
	}
	all := e
	all.Members = slices.Concat(e.Members, e.parting())
	results := all.ProbeAll(ctx)
	serving := slices.DeleteFunc(slices.Clone(results), func(a ProbeResult) bool { return !a.IsServing() })
	if len(serving) == 0 {
		return e.coldStartSteps(ctx)
	}
	if err := e.checkSingleEnsemble(serving); err != nil {
		return nil, err
	}
	if err := e.readServerLists(ctx, serving); err != nil {
		return nil, err
	}
	if err := e.mayMove(serving); err != nil {
		return nil, err
	}
	p := e.path(serving)
	if err := e.mayJoin(ctx, serving, p); err != nil {
		return nil, err
	}
	return e.steps(p.moves())
}

// path compares the serving members' server list with the declared one.
func (e Ensemble) path(serving []ProbeResult) transition {
	ids, settled := listed(serving, len(e.Members))
	p := transition{unsettled: !settled}
	for _, a := range serving {
		if a.Status.Mode == Leader {
			p.leads = a.Member.Machine
		}
	}
	for _, m := range e.Members {
		if ids == nil || ids[m.ID] {
			p.counted = append(p.counted, m)
		} else {
			p.joining = append(p.joining, m)
		}
	}
	for _, l := range e.Leaving { // replace first, because a running member stops only while all listed members are serving
		back := slices.ContainsFunc(serving, func(a ProbeResult) bool { return a.Member.ID == l.ID })
		p.unsettled = p.unsettled || l.Replaced && !back && len(p.joining) > 0
	}
	for _, m := range e.parting() {
		serves := slices.ContainsFunc(serving, func(a ProbeResult) bool { return a.Member == m })
		if ids == nil && serves || ids[m.ID] {
			p.counted, p.parting = append(p.counted, m), append(p.parting, m)
		}
	}
	return p
}

// readServerLists reads the server list from the configuration of members that do not report it: versions
// before 3.5, and manually started members that allow only srvr.
func (e Ensemble) readServerLists(ctx context.Context, serving []ProbeResult) error {
	for i, a := range serving {
		if len(a.Status.Membership) > 0 || a.Status.Mode == Standalone {
			continue
		}
		d, err := e.Spec.ReadDisk(ctx, e.Runner(a.Member.Machine))
		if err != nil {
			return err
		}
		serving[i].Status.Membership = d.Listed
	}
	return nil
}

// listed returns the IDs in the serving members' server lists, and whether all lists are identical. If no list
// is available, it returns nil when the serving members are a majority of the declared ones, and their own IDs
// otherwise.
func listed(serving []ProbeResult, declared int) (ids map[int]bool, settled bool) {
	ids, settled = map[int]bool{}, true
	entries := 0
	for i, a := range serving {
		settled = settled && slices.Equal(a.Status.Membership, serving[0].Status.Membership)
		for _, line := range serving[i].Status.Membership {
			id, _, _ := strings.Cut(strings.TrimPrefix(line, "server."), "=")
			if n, err := strconv.Atoi(id); err == nil {
				ids[n], entries = true, entries+1
			}
		}
	}
	if entries > 0 {
		return ids, settled
	}
	if len(serving) >= quorum(declared) {
		return nil, true
	}
	for _, a := range serving {
		ids[a.Member.ID] = true
	}
	return ids, true
}

// checkSingleEnsemble returns an error if a standalone member is serving separately from the others.
func (e Ensemble) checkSingleEnsemble(serving []ProbeResult) error {
	i := slices.IndexFunc(serving, func(a ProbeResult) bool { return a.Status.Mode == Standalone })
	if i < 0 || len(serving) == 1 {
		return nil
	}
	var others []Member
	for j, a := range serving {
		if j != i {
			others = append(others, a.Member)
		}
	}
	return backoff.Permanent(hint.Wrap(fmt.Errorf("ZooKeeper is running standalone on %s and as a separate ensemble on %s; merging them would lose the data of one", serving[i].Member.Machine, names(others)),
		"check which of the two has Kafka's data (/brokers/topics) and back up both data directories; only "+
			"if %s started empty, run systemctl stop %s && mv %s %[3]s.aside on each of those machines and retry", names(others), Unit, remote.Quote(e.Spec.dataDirs()[0])))
}

// mayMove returns an error if a replacement member could not be found at its new address. Before ZooKeeper 3.5,
// members with higher IDs initiate the connection, using the address in their own server lists
// (QuorumCnxManager.receiveConnection).
func (e Ensemble) mayMove(serving []ProbeResult) error {
	v := serving[0].Status.Version
	if !strings.HasPrefix(v, "3.4.") {
		return nil
	}
	for _, l := range e.Leaving {
		for _, m := range e.Members {
			serves := slices.ContainsFunc(serving, func(a ProbeResult) bool { return a.Member == m })
			if m.ID == l.ID && m.Address != l.Address && !serves && e.listsOldAddress(serving, l) {
				return backoff.Permanent(hint.Wrap(fmt.Errorf("%s cannot replace %s at a new address: ZooKeeper %s members with an id above %d would keep using the old one", m.Machine, l.Machine, v, m.ID),
					"give the new machine the address %s, or %s", l.Address, hintStartTogether))
			}
		}
	}
	return nil
}

// listsOldAddress reports whether a member with a higher ID has the leaver's address in its server list.
func (e Ensemble) listsOldAddress(serving []ProbeResult, l DepartingMember) bool {
	place := fmt.Sprintf("server.%d=%s", l.ID, address.WithPort(l.Address, e.Spec.PeerPort))
	return slices.ContainsFunc(serving, func(a ProbeResult) bool {
		return a.Member.ID > l.ID && slices.ContainsFunc(a.Status.Membership, func(line string) bool { return strings.HasPrefix(line, place+":") })
	})
}

// mayJoin returns an error if a new member would win the election instead of following. That happens if it has
// a higher epoch than the ensemble, or has data when joining a standalone server.
func (e Ensemble) mayJoin(ctx context.Context, serving []ProbeResult, p transition) error {
	if len(p.joining) == 0 {
		return nil
	}
	next := p.joining[0]
	if v := serving[0].Status.Version; strings.HasPrefix(v, "3.4.") && len(p.counted) > 1 {
		for _, m := range p.counted {
			if m.ID > next.ID {
				return backoff.Permanent(hint.Wrap(fmt.Errorf("%s cannot join with id %d: ZooKeeper %s requires a new member to have the highest id", next.Machine, next.ID, v),
					"use an id above %d", m.ID))
			}
		}
	}
	d, err := e.Spec.ReadDisk(ctx, e.Runner(next.Machine))
	if _, unreachable := errors.AsType[*remote.ConnectError](err); unreachable {
		return nil // tolerated in a preview; an unreachable machine is never changed
	}
	epoch := uint64(0) // use the maximum, because a follower reports the epoch of its last transaction
	for _, a := range serving {
		epoch = max(epoch, a.Status.ZxID>>32)
	}
	standalone := serving[0].Status.Mode == Standalone
	if err != nil || !(d.Holds && standalone || d.Epoch > epoch) {
		return err
	}
	return backoff.Permanent(hint.Wrap(fmt.Errorf("%s cannot join %s: it has data from another ZooKeeper ensemble, which would overwrite the current data", next.Machine, names(p.counted)),
		"move %s aside on %s and retry", e.Spec.dataDirs()[0], next.Machine))
}

// coldStartSteps starts the members that have data, and waits until they serve before starting any empty
// member.
func (e Ensemble) coldStartSteps(ctx context.Context) ([]fleet.Step, error) {
	holding, empty, err := e.disks(ctx)
	switch {
	case err != nil:
		return nil, err
	case len(holding) == 0:
		return nil, e.mayBegin(ctx)
	case len(empty) == 0:
		return nil, nil
	case len(holding) < quorum(len(e.Members)):
		return nil, hint.Wrap(fmt.Errorf("ZooKeeper is down and only %s (of %d members) still has data; %s would start empty and overwrite it", names(holding), len(e.Members), names(empty)),
			"start the members that have data first (systemctl start %s); if the other members' data is permanently lost, "+
				"copy %s to %d of them, preserving ownership, and retry (docs/disaster-recovery.md#restore-a-zookeeper-ensemble)", Unit, e.Spec.dataDirs()[0], quorum(len(e.Members))-len(holding))
	}
	return e.steps([]move{
		{text: "start the members that have data: " + names(holding), members: e.Members, only: holding},
		{text: "start " + names(empty), members: e.Members},
	})
}

// mayBegin returns an error if a new ensemble would be formed while the only members with data are leaving. It
// skips unreachable machines, from which nothing is removed.
func (e Ensemble) mayBegin(ctx context.Context) error {
	for _, l := range e.Leaving {
		d, err := e.Spec.ReadDisk(ctx, e.Runner(l.Machine))
		if _, unreachable := errors.AsType[*remote.ConnectError](err); unreachable {
			continue
		}
		if err != nil {
			return err
		}
		if d.Holds {
			return hint.Wrap(fmt.Errorf("cannot remove %s: it has the ZooKeeper data and none of the remaining members does", l.Machine),
				"add %s back to the stack file, run `ops up`, and remove it after the other members have joined", l.Machine)
		}
	}
	return nil
}

// disks splits the members into those with data and those without.
func (e Ensemble) disks(ctx context.Context) (holding, empty []Member, err error) {
	disks, errs := parallel.Try(e.Members, func(m Member) (Disk, error) { return e.Spec.ReadDisk(ctx, e.Runner(m.Machine)) })
	for i, m := range e.Members {
		if disks[i].Holds {
			holding = append(holding, m)
		} else {
			empty = append(empty, m)
		}
	}
	return holding, empty, errors.Join(errs...)
}

// steps converts moves to steps, with their machine states and guards.
func (e Ensemble) steps(moves []move) ([]fleet.Step, error) {
	all := make([]fleet.Step, len(moves))
	for i, m := range moves {
		spec := e.Spec
		spec.Members = m.members
		states, err := States(spec)
		if err != nil {
			return nil, err
		}
		if m.only != nil {
			maps.DeleteFunc(states, func(machine string, _ machine.State) bool { return !has(m.only, machine) })
		}
		next := e.ensembleAfter(m, i == len(moves)-1)
		s := fleet.Step{Text: m.text, States: states, Gates: next}
		if m.resigns != "" {
			s.Restart, s.On = Unit, []string{m.resigns}
		}
		for _, l := range next.Leaving {
			s.Leaving = append(s.Leaving, l.Machine)
		}
		all[i] = s
	}
	return all, nil
}

// ensembleAfter returns the ensemble that results from a move.
func (e Ensemble) ensembleAfter(m move, last bool) Ensemble {
	leaving := e.Leaving
	e.Members, e.Leaving, e.counted = m.members, nil, m.counted
	if m.only != nil {
		e.Members = m.only
	}
	for _, l := range leaving {
		// A replaced machine leaves in the first step.
		if l.Replaced || l.Machine == m.off || last {
			e.Leaving = append(e.Leaving, l)
		}
	}
	return e
}

func has(members []Member, machine string) bool {
	return slices.ContainsFunc(members, func(m Member) bool { return m.Machine == machine })
}

// transition describes a change to the server list of a running ensemble.
//
// A static list is changed by restarting members, so for a while some use the old list and others the new one.
// If the lists differ by one member, every majority of one overlaps every majority of the other. Two leaders
// then cannot both commit, and any elected leader has all committed data. If they differ by two, three of five
// members could elect a leader while the other two still form a majority of the old three.
type transition struct {
	// counted lists the members in the current server list, joining the members to add, in order, and parting
	// the members to remove.
	counted, joining, parting []Member
	// unsettled is true if some running members do not have the current list yet.
	unsettled bool
	// leads is the machine of the current leader.
	leads string
}

// move is one step of a transition.
type move struct {
	text string
	// members is the server list after the move. off is the machine that the move removes, if any.
	members []Member
	off     string
	// only restricts the move to these members. If it is nil, all members change.
	only []Member
	// resigns is a machine whose member is restarted unchanged, to trigger a leader election.
	resigns string
	// counted is the size of the server list before a member joins.
	counted int
}

// moves returns the moves of the transition. Members join before others leave, which keeps the ensemble more fault
// tolerant.
func (p transition) moves() []move {
	var all []move
	list := slices.Clone(p.counted)
	if p.unsettled && len(p.joining)+len(p.parting) > 0 {
		all = append(all, move{text: "set the server list to " + names(list) + " on all members", members: slices.Clone(list)})
	}
	for _, m := range p.joining {
		all = append(all, move{text: "add " + m.Machine + " to the ensemble", members: append(slices.Clone(list), m), counted: len(list)})
		list = append(list, m)
	}
	// Remove the leader last, because a follower cannot follow a leader that is not in its list. By then it has
	// stepped down, having been restarted when the previous member was removed.
	parting := slices.Clone(p.parting)
	slices.SortStableFunc(parting, func(a, b Member) int { return cmp.Compare(p.rank(a), p.rank(b)) })
	if len(parting) > 0 && len(all) == 0 && parting[0].Machine == p.leads {
		all = append(all, move{text: "restart " + p.leads + " to elect a new leader before it is removed", members: list, resigns: p.leads})
	}
	for _, m := range parting {
		list = slices.DeleteFunc(slices.Clone(list), func(o Member) bool { return o.ID == m.ID })
		all = append(all, move{text: "remove " + m.Machine + " from the ensemble", members: list, off: m.Machine})
	}
	return all
}

func (p transition) rank(m Member) int {
	if m.Machine == p.leads {
		return 1
	}
	return 0
}

// awaitsStandalone reports whether a joining member is waiting for a standalone member to restart with the new
// list. Two members cannot elect a leader without each other.
func (e Ensemble) awaitsStandalone(results []ProbeResult) bool {
	serving, waiting := splitByQuorum(results)
	return e.counted == 1 && len(serving) == 1 && serving[0].Status.Mode == Standalone && len(waiting) == len(results)-1
}

// outvoted reports whether, while growing from two members to three, the restarted member and the new one have
// elected a leader. The remaining member still has the two-member list and cannot join until it is restarted,
// which happens next.
func (e Ensemble) outvoted(results []ProbeResult, restarted string) bool {
	serving, waiting := splitByQuorum(results)
	return e.counted == 2 && len(serving) == 2 && len(waiting) == 1 && waiting[0].Member.Machine != restarted && len(checkRoles(serving)) == 0
}

// splitByQuorum splits the results into serving members and members that are running without a quorum.
func splitByQuorum(results []ProbeResult) (serving, waiting []ProbeResult) {
	for _, a := range results {
		if a.waitingForQuorum() {
			waiting = append(waiting, a)
		} else if a.IsServing() {
			serving = append(serving, a)
		}
	}
	return serving, waiting
}
