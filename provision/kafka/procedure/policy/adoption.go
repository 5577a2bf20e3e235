package policy

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"weir/provision/kafka"
	"weir/provision/kafka/client/adminpool"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/storage"
	"weir/provision/kafka/procedure"
	"weir/provision/kafka/procedure/restartgate"
	"weir/provision/machine"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
	"weir/provision/remote/parallel"
)

// checkAdoption refuses the changes that need weir's own services on machines where an adoption has not installed them yet.
// Removing weir from such a machine would leave its original server running, and a role change would edit files that do not exist.
func (c Change) checkAdoption(ctx context.Context, roll restartgate.Roll) error {
	if len(c.Previous) == 0 {
		return c.checkAdoptedVoters(ctx, roll)
	}
	first, leaving := c.Previous[len(c.Previous)-1], c.Departures.Leaving()
	requests := slices.DeleteFunc(procedure.Between(procedure.DeclaredLayout(c.Declaration), procedure.DeclaredLayout(first)), func(k procedure.Kind) bool {
		return k != procedure.RoleChange && k != procedure.VoterChange
	})
	if !first.Spec.Adopt || len(requests)+len(leaving) == 0 {
		return nil
	}
	pending, stopped, err := c.unadopted(ctx, first)
	if err != nil || len(pending) == 0 {
		return err
	}
	for _, name := range pending {
		if l, leaves := leaving[name]; leaves && l.Replaced {
			requests = append(requests, procedure.Replacement)
		} else if leaves {
			requests = append(requests, procedure.Removal)
		}
	}
	for _, request := range requests {
		if err := procedure.Check(procedure.Adoption, request, "MACHINES", phrase.List(pending)); err != nil {
			return err
		}
	}
	if len(stopped) > 0 && usesOnlyKRaft(first.Spec) && hasLeader(ctx, roll) != nil {
		return hint.Wrap(fmt.Errorf("cannot remove or replace a machine without an active controller, and the stopped nodes on %s have not been adopted yet", phrase.List(stopped)),
			"give the data directories back to the original user, start the original servers on %s, then run `ops up` again (docs/adopt.md#roll-back-an-adoption)", phrase.List(stopped))
	}
	return nil
}

// checkAdoptedVoters refuses to begin an adoption whose stack file omits a working voter. Its nodes would restart with roles or
// bootstrap controllers that do not match the quorum.
func (c Change) checkAdoptedVoters(ctx context.Context, roll restartgate.Roll) error {
	if !c.Spec.Adopt || !usesOnlyKRaft(c.Spec) {
		return nil
	}
	describeCtx, cancel := adminpool.LimitDescribe(ctx)
	defer cancel()
	v, err := roll.Admin.View(describeCtx)
	if err != nil || v.Quorum == nil { // the gates wait for the cluster
		return nil
	}
	declared := slices.Collect(maps.Values(votersOf(c.Spec)))
	var undeclared []int32
	for _, voter := range v.Quorum.Voters {
		if cluster.CaughtUp(voter) && !slices.Contains(declared, voter.ID) {
			undeclared = append(undeclared, voter.ID)
		}
	}
	if len(undeclared) == 0 {
		return nil
	}
	if pending, _, err := c.unadopted(ctx, c.Declaration); err != nil || len(pending) == 0 {
		return err
	}
	return hint.Wrap(fmt.Errorf("cannot adopt the cluster: nodes %s are voters, but the stack file declares the controllers %s", cluster.IDs(undeclared), cluster.IDs(declared)),
		"declare its current roles, and change them once it is adopted (docs/adopt.md)")
}

// unadopted returns the reachable machines that still have an original server, and the subset whose server is stopped. Both
// include a machine on which an update was killed between disabling that server and enabling weir's.
func (c Change) unadopted(ctx context.Context, d kafka.Declaration) (pending, stopped []string, err error) {
	states, err := kafka.States(d.Spec)
	if err != nil {
		return nil, nil, err
	}
	nodes := d.Spec.Nodes()
	type server struct{ exists, runs bool }
	for i, s := range parallel.Map(nodes, func(n kafka.Node) server {
		on, state := c.Clients.Fleet.Pool.On(d.Hosts[n.Machine]), states[n.Machine]
		seen, err := machine.Observe(ctx, on, state)
		at := slices.IndexFunc(state.Services, func(v machine.Service) bool { return v.Unit == n.Unit() && v.Takeover != nil })
		if err != nil || at < 0 { // the plan reports an unreachable machine
			return server{}
		}
		v := state.Services[at]
		if seen.HasOriginalServer(v) {
			return server{true, len(seen.Displaced(v)) > 0}
		}
		// weir also disables the service of a node that it removes.
		stays := slices.ContainsFunc(c.Spec.Nodes(), func(now kafka.Node) bool { return now.ID == n.ID && now.Machine == n.Machine })
		if !stays || seen.Services[v.Unit].Enabled {
			return server{}
		}
		dir, err := storage.BrokerDisk(on, d.Spec.ConfigFile(), []string{v.Takeover.Data}).Observe(ctx, n.ID)
		return server{exists: err == nil && dir.Records}
	}) {
		if s.exists {
			pending = append(pending, nodes[i].Machine)
		}
		if s.exists && !s.runs {
			stopped = append(stopped, nodes[i].Machine)
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(pending))), slices.Compact(slices.Sorted(slices.Values(stopped))), nil
}
