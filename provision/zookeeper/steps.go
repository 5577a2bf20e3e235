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
	"sync"

	"github.com/cenkalti/backoff/v5"

	"weir/provision/address"
	"weir/provision/fleet"
	"weir/provision/machine"
	"weir/provision/remote"
)

// Steps are the parts in which the ensemble becomes what is declared; see [path].
// Members without data are kept from making up an ensemble by themselves while
// another one has data: it would begin anew, and empty that one when it joins.
//
// It needs Spec and Runner, and says nothing without.
func (e Ensemble) Steps(ctx context.Context) ([]fleet.Step, error) {
	if e.Runner == nil {
		return nil, nil
	}
	all := e
	all.Members = slices.Concat(e.Members, e.parting())
	results := all.ProbeAll(ctx)
	serving := slices.DeleteFunc(slices.Clone(results), func(a ProbeResult) bool { return !a.Serves() })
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

// path compares the list that those that serve have with the declared one.
func (e Ensemble) path(serving []ProbeResult) path {
	ids, settled := listed(serving, len(e.Members))
	p := path{unsettled: !settled}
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
	for _, l := range e.Leaving { // one that runs stops only while all on the list serve, and who joins does not yet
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

// tellLists asks the configuration of members that do not tell their list themselves:
// those before 3.5, and those that were started by hand and answer srvr alone.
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

// listed returns the ids on the lists of the members that serve, and whether all have the
// same list. Where no list can be seen, it returns nil if the members that serve are a
// majority of the declared ones, else their own ids.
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

// apart finds members that serve, and not with each other.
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
	return backoff.Permanent(fmt.Errorf("%s serves alone, and %s as another ensemble: joined, one would lose its data\n"+
		"hint: check which of the two ensembles has Kafka's data (/brokers/topics), and back up both data directories; "+
		"only if %s started empty, run on each of them: systemctl stop %s && mv %s %[5]s.aside; then run this again",
		serving[i].Member.Machine, names(others), names(others), Unit, remote.Quote(e.Spec.dataDirs()[0])))
}

// mayMove refuses to replace a member by one that the others would look for at the old address: before 3.5, those with
// higher ids connect to it, and not it to them, by their own lists (QuorumCnxManager.receiveConnection).
func (e Ensemble) mayMove(serving []ProbeResult) error {
	v := serving[0].Status.Version
	if !strings.HasPrefix(v, "3.4.") {
		return nil
	}
	for _, l := range e.Leaving {
		for _, m := range e.Members {
			serves := slices.ContainsFunc(serving, func(a ProbeResult) bool { return a.Member == m })
			if m.ID == l.ID && m.Address != l.Address && !serves && e.listsOldAddress(serving, l) {
				return backoff.Permanent(fmt.Errorf("%s takes the place of %s, and members of ZooKeeper %s with higher ids than %d would look for it at the old address: give it that address, %s, or %s",
					m.Machine, l.Machine, v, m.ID, l.Address, hintStartTogether))
			}
		}
	}
	return nil
}

// lookedFor says that a member with a higher id has the leaver's address on its list.
func (e Ensemble) listsOldAddress(serving []ProbeResult, l Leaver) bool {
	place := fmt.Sprintf("server.%d=%s", l.ID, address.WithPort(l.Address, e.Spec.PeerPort))
	return slices.ContainsFunc(serving, func(a ProbeResult) bool {
		return a.Member.ID > l.ID && slices.ContainsFunc(a.Status.Membership, func(line string) bool { return strings.HasPrefix(line, place+":") })
	})
}

// mayJoin refuses a new member that would not follow: a member that knows of a later leader
// than the ensemble does, or has data where the other served alone, is followed itself.
func (e Ensemble) mayJoin(ctx context.Context, serving []ProbeResult, p path) error {
	if len(p.joining) == 0 {
		return nil
	}
	next := p.joining[0]
	if v := serving[0].Status.Version; strings.HasPrefix(v, "3.4.") && len(p.counted) > 1 {
		for _, m := range p.counted {
			if m.ID > next.ID {
				return backoff.Permanent(fmt.Errorf("%s is to join with id %d, and ZooKeeper %s accepts a new member only where its id is the highest: give it one above %d", next.Machine, next.ID, v, m.ID))
			}
		}
	}
	d, err := e.Spec.ReadDisk(ctx, e.Runner(next.Machine))
	if _, unreachable := errors.AsType[*remote.ConnectError](err); unreachable {
		return nil // a preview; nothing is done to a machine that is away
	}
	epoch := uint64(0) // a follower tells that of the last transaction it had, which may be older
	for _, a := range serving {
		epoch = max(epoch, a.Status.ZxID>>32)
	}
	standalone := serving[0].Status.Mode == Standalone
	if err != nil || !(d.Holds && standalone || d.Epoch > epoch) {
		return err
	}
	return backoff.Permanent(fmt.Errorf("%s is to join %s and has data of another ensemble, which would take the place of theirs: move %s on %s away, and run this again",
		next.Machine, names(p.counted), e.Spec.dataDirs()[0], next.Machine))
}

// awaken has those that have data serve before any that has none is started.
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
		return nil, fmt.Errorf("%s of %d members has the ensemble's data and does not serve, and %s would begin without it: have it serve first (systemctl start %s); "+
			"or, where what the others had is lost for good, copy %s, owner and all, from there to %d of them, and run this again",
			names(holding), len(e.Members), names(empty), Unit, e.Spec.dataDirs()[0], quorum(len(e.Members))-len(holding))
	}
	return e.steps([]move{
		{text: "start " + names(holding) + ", with the data", members: e.Members, only: holding},
		{text: "start " + names(empty), members: e.Members},
	})
}

// mayBegin refuses to begin anew where the ensemble's data would leave with its members. Nothing is removed from a
// machine that cannot be reached.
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
			return fmt.Errorf("%s leaves with the ensemble's data, and no member that stays has it: list %[1]s again, run ops up, and take it out once others serve with it", l.Machine)
		}
	}
	return nil
}

// disks tells the members that have data from those that have none.
func (e Ensemble) disks(ctx context.Context) (holding, empty []Member, err error) {
	disks, errs := make([]Disk, len(e.Members)), make([]error, len(e.Members))
	var wg sync.WaitGroup
	for i, m := range e.Members {
		wg.Go(func() { disks[i], errs[i] = e.Spec.ReadDisk(ctx, e.Runner(m.Machine)) })
	}
	wg.Wait()
	for i, m := range e.Members {
		if disks[i].Holds {
			holding = append(holding, m)
		} else {
			empty = append(empty, m)
		}
	}
	return holding, empty, errors.Join(errs...)
}

// steps are moves with the states of machines, and with guards.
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
		s := fleet.Step{Text: m.text, States: states, Guard: next.Guard()}
		if m.resigns != "" {
			s.Restart, s.On = Unit, m.resigns
		}
		for _, l := range next.Leaving {
			s.Leaving = append(s.Leaving, l.Machine)
		}
		all[i] = s
	}
	return all, nil
}

// madeBy returns the ensemble that a move makes.
func (e Ensemble) ensembleAfter(m move, last bool) Ensemble {
	leaving := e.Leaving
	e.Members, e.Leaving, e.counted = m.members, nil, m.counted
	if m.only != nil {
		e.Members = m.only
	}
	for _, l := range leaving {
		// A machine whose place another one takes goes before all others.
		if l.Replaced || l.Machine == m.off || last {
			e.Leaving = append(e.Leaving, l)
		}
	}
	return e
}

func has(members []Member, machine string) bool {
	return slices.ContainsFunc(members, func(m Member) bool { return m.Machine == machine })
}

// path is a change of a running ensemble's list of members.
//
// Static lists are changed by restarts, so that for a while some members count by the
// old list and others by the new one. Where the two differ by one member, each majority
// of the one has a member in common with each of the other: no two leaders can commit,
// and whoever is elected has all that was committed. Where they differ by two, three of
// five could elect a leader while the other two are still a majority of three.
type path struct {
	// counted are the members on the list now, joining those to be added to it, in
	// their order, and parting those to be taken off.
	counted, joining, parting []Member
	// unsettled says that some that run do not have that list yet.
	unsettled bool
	// leads is the leader's machine.
	leads string
}

// move is a part of a path.
type move struct {
	text string
	// members are the list after the move; off is a machine that is taken off it.
	members []Member
	off     string
	// only are the members that are changed; nil is all of them.
	only []Member
	// resigns is a machine whose member is restarted as it is, so that another leads.
	resigns string
	// counted is the number of members on the list before one joined.
	counted int
}

// moves returns the moves of the path. Members join before others leave, as more can then
// be spared.
func (p path) moves() []move {
	var all []move
	list := slices.Clone(p.counted)
	if p.unsettled && len(p.joining)+len(p.parting) > 0 {
		all = append(all, move{text: "all get the list " + names(list), members: slices.Clone(list)})
	}
	for _, m := range p.joining {
		all = append(all, move{text: m.Machine + " joins", members: append(slices.Clone(list), m), counted: len(list)})
		list = append(list, m)
	}
	// A follower finds no leader that is not on its list. The last leader to be taken
	// off has resigned by then: it is restarted with the list that lacks the one before.
	parting := slices.Clone(p.parting)
	slices.SortStableFunc(parting, func(a, b Member) int { return cmp.Compare(p.rank(a), p.rank(b)) })
	if len(parting) > 0 && len(all) == 0 && parting[0].Machine == p.leads {
		all = append(all, move{text: p.leads + " leaves and leads: it is restarted, so that another one leads", members: list, resigns: p.leads})
	}
	for _, m := range parting {
		list = slices.DeleteFunc(slices.Clone(list), func(o Member) bool { return o.ID == m.ID })
		all = append(all, move{text: m.Machine + " leaves", members: list, off: m.Machine})
	}
	return all
}

func (p path) rank(m Member) int {
	if m.Machine == p.leads {
		return 1
	}
	return 0
}

// awaited says that a member that served alone has yet to be restarted for another one,
// which runs and waits for it: two elect no leader without each other.
func (e Ensemble) awaitsStandalone(results []ProbeResult) bool {
	serving, waiting := splitByQuorum(results)
	return e.counted == 1 && len(serving) == 1 && serving[0].Status.Mode == Standalone && len(waiting) == len(results)-1
}

// outvoted says that of two members the one was restarted for a third, and that these
// two have elected a leader. The other one, which counts by the list of two, finds none
// until it is restarted itself, and is next.
func (e Ensemble) outvoted(results []ProbeResult, restarted string) bool {
	serving, waiting := splitByQuorum(results)
	return e.counted == 2 && len(serving) == 2 && len(waiting) == 1 && waiting[0].Member.Machine != restarted && len(checkRoles(serving)) == 0
}

// apartBy tells members that serve from those that run and have no quorum to serve with.
func splitByQuorum(results []ProbeResult) (serving, waiting []ProbeResult) {
	for _, a := range results {
		if a.waitingForQuorum() {
			waiting = append(waiting, a)
		} else if a.Serves() {
			serving = append(serving, a)
		}
	}
	return serving, waiting
}
