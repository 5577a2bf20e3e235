package restartgate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/storage"
	"weir/provision/kafka/procedure"
	"weir/provision/kafka/procedure/quorum"
)

// Departures returns the departing nodes, for the planner.
func (r Roll) Departures() (all []quorum.Departure) {
	for _, machine := range slices.Sorted(maps.Keys(r.Leaving)) {
		l := r.Leaving[machine]
		all = append(all, quorum.Departure{ID: l.ID, Replaced: l.Replaced, Down: l.Down})
	}
	return all
}

// declaration returns the nodes of these gates, for the planner.
func (r Roll) declaration() quorum.State {
	s, nodes, voters := quorum.State{History: quorum.History{Departures: r.Departures()}}, r.Machines(), r.voters()
	maps.Copy(nodes, voters)
	for _, id := range slices.Sorted(maps.Keys(nodes)) {
		s.Nodes = append(s.Nodes, quorum.Node{ID: id, Machine: nodes[id], Controller: voters[id] != ""})
	}
	return s
}

// Reach calls [Roll.Execute] for the nodes of these gates.
func (r Roll) Reach(ctx context.Context, v cluster.View, g quorum.Goal) error {
	return r.Execute(ctx, v, r.declaration(), g)
}

// AdmitAll returns the goal that makes all declared controllers voters. Gates that may not change the quorum only check that
// they are, unless the voters are not among their nodes.
func (r Roll) AdmitAll(v cluster.View) quorum.Goal {
	g := quorum.Goal{Fixed: r.Mode != ManagedVoters, MaxFetchAge: maxRejoinLag}
	for id, machine := range r.members() {
		if _, known := r.Disks[machine]; known && !(g.Fixed && v.HasDedicated()) {
			g.Admit = append(g.Admit, id)
		}
	}
	return g
}

// RepairQuorum adds the declared controllers that are ready, as after their disks were replaced, and removes the departing ones
// that lag. Either would otherwise block every restart.
func (r Roll) RepairQuorum(ctx context.Context, v cluster.View) error {
	var g quorum.Goal
	if r.Mode == ManagedVoters && len(v.CheckQuorum(r.voters())) > 0 {
		g = r.AdmitAll(v)
	}
	g.Optional, g.Remove = true, quorum.LaggingDepartures
	return r.Reach(ctx, v, g)
}

// CheckDepartures returns an error if a broker is removed or a running one is replaced, and a procedure of the same run
// does not allow that.
func (r Roll) CheckDepartures(during procedure.Kind) error {
	var replaced, removed error
	if len(r.ReplacedInPlace) > 0 {
		replaced = procedure.Check(during, procedure.Replacement)
	}
	for _, l := range r.Leaving {
		switch {
		case l.NeverCreated:
		case !l.Replaced:
			removed = procedure.Check(during, procedure.Removal)
		case !l.Down || !procedure.AllowsRepair(during):
			replaced = procedure.Check(during, procedure.Replacement)
		}
	}
	return cmp.Or(replaced, removed)
}

// IsReplaced reports whether another machine takes over a broker's ID.
func (r Roll) IsReplaced(id int32) bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(r.Leaving)), func(l DepartingBroker) bool { return l.ID == id && l.Replaced })
}

// CheckVoters returns an error unless the voters are exactly the declared controllers and all are caught up.
func (r Roll) CheckVoters(ctx context.Context) error {
	r.TrackCatchUp(ctx)
	v, err := r.Admin.View(ctx)
	if err != nil {
		return err
	}
	return v.CheckQuorum(r.members()).Err()
}

// maxRejoinLag is the maximum lag at which a controller counts as having rejoined after a restart. A restart
// takes longer than this, so fetches from before it do not count.
const maxRejoinLag = 900 * time.Millisecond

// CheckVoterSet returns an error if the voters differ from the declared controllers, as they do while a
// migration is being finalized.
func (r Roll) CheckVoterSet(ctx context.Context) error {
	if !r.Admin.Version().UsesKRaft() {
		return nil
	}
	v, err := r.Admin.View(ctx)
	if err != nil || v.Quorum == nil {
		return err
	}
	want := cluster.ExpectedVoters(*v.Quorum, r.voters())
	for _, id := range slices.Sorted(maps.Keys(want)) {
		if !v.Votes(id) {
			return errors.Unwrap(StepError(quorum.NotVoter(id, want[id]))) // not permanent, because another run may be adding it
		}
	}
	for _, voter := range v.Quorum.Voters {
		if _, declared := want[voter.ID]; !declared {
			return fmt.Errorf("controller %d is a voter, but the last finished update did not declare it; make the declared controllers the voters with `ops up`", voter.ID)
		}
	}
	return nil
}

// EnsureVoter returns nil once a machine's controller is a voter with its current directory, and has fetched from the leader
// within the given duration.
func (r Roll) EnsureVoter(ctx context.Context, v cluster.View, machine string, within time.Duration) error {
	g, machines := r.AdmitAll(v), r.Machines()
	g.Admit, g.MaxFetchAge = slices.DeleteFunc(g.Admit, func(id int32) bool { return machines[id] != machine }), within
	return r.Reach(ctx, v, g)
}

// SetVoters makes the voters exactly the declared controllers, at the end of a change.
func (r Roll) SetVoters(ctx context.Context) error {
	if r.Mode != ManagedVoters {
		return nil
	}
	v, err := r.Admin.View(ctx)
	if err != nil {
		return err
	}
	g := r.AdmitAll(v)
	g.Remove, r.Leaving = quorum.AllFormer, nil // the departing nodes have stopped by now, or are out of reach
	return r.Reach(ctx, v, g)
}

// ClearVotes lets the nodes on the machines start again if they have left the quorum.
func (r Roll) ClearVotes(ctx context.Context, v cluster.View, machines ...string) error {
	s, own := r.declaration(), r.Machines()
	for i, n := range s.Nodes {
		s.Nodes[i].OwnVote = own[n.ID] != "" && slices.Contains(machines, n.Machine)
	}
	return r.Execute(ctx, v, s, quorum.Goal{})
}

// clearObservedVotes calls ClearVotes for the machines whose directories hold a vote. It changes nothing while the
// quorum is unknown, because the nodes may be the voters that it is waiting for.
func (r Roll) clearObservedVotes(ctx context.Context, dirs []storage.Observation, machines []string) error {
	machines = slices.DeleteFunc(slices.Clone(machines), func(machine string) bool {
		return !slices.ContainsFunc(dirs, func(d storage.Observation) bool { return d.Machine == machine && d.OwnVote })
	})
	if len(machines) == 0 {
		return nil
	}
	v, err := r.Admin.View(ctx)
	if err != nil {
		return ctx.Err()
	}
	return r.ClearVotes(ctx, v, machines...)
}
