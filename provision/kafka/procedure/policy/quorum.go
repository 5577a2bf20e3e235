package policy

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/client/adminpool"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/storage"
	"weir/provision/kafka/procedure/recovery"
	"weir/provision/kafka/procedure/remedy"
	"weir/provision/kafka/procedure/restartgate"
	"weir/provision/machine"
	"weir/provision/remote/parallel"
)

func usesOnlyKRaft(s kafka.Spec) bool { return s.Mode == kafka.KRaft && len(s.ZooKeeper) == 0 }

// checkQuorumSurvives refuses every change to a cluster that has lost its quorum, because a recovery expects the nodes
// and listeners of the last update. The quorum is lost if it has no leader, and in none of the previous declarations
// does a majority of the controllers have the metadata.
func (c Change) checkQuorumSurvives(ctx context.Context, roll restartgate.Roll) error {
	if len(c.Previous) == 0 || slices.ContainsFunc(c.previousSpecs(), func(s kafka.Spec) bool { return !usesOnlyKRaft(s) }) {
		return nil
	}
	var controllers []storage.Observation
	var oldest kafka.Spec
	for i, was := range c.previousSpecs() {
		oldest, controllers = was, c.inspectNodes(ctx, roll, was, true)
		switch missing := len(withoutMetadata(controllers)); {
		case missing == 0 && i == 0 && !c.hadOtherVoters(was):
			return nil
		case 2*missing < len(controllers): // a controller that only another declaration has may be a voter too
			return c.checkMajority(ctx, roll)
		}
	}
	all := slices.Concat(controllers, c.inspectNodes(ctx, roll, oldest, false))
	for _, d := range all {
		if err := d.CheckNoRecovery(); err != nil {
			return err
		}
		if d.Restored {
			return c.checkFinishesRecovery(oldest, d.Machine)
		}
	}
	if !slices.ContainsFunc(all, func(d storage.Observation) bool { return d.Formatted && d.Records }) {
		return nil // the gates distinguish a new cluster from one without any metadata
	}
	if hasLeader(ctx, roll) == nil { // the quorum has been recovered without the lost machines
		return c.checkKeepsMetadata(controllers)
	}
	lost := withoutMetadata(controllers)
	unreachable := slices.DeleteFunc(controllers, func(d storage.Observation) bool { return !d.Unreachable })
	next := remedy.Remedy{Action: remedy.RecoverQuorum, Machines: withoutMetadata(all), Unreachable: withoutMetadata(unreachable)}
	return next.Wrap(fmt.Errorf("the quorum is lost: %d of %d controllers are unreachable or have no metadata (%s)", len(lost), len(controllers), strings.Join(lost, ", ")))
}

// checkMajority refuses a change if the quorum is down and a missing controller prevents a majority. That happens if the quorum
// has fewer voters than declared controllers, or needs a controller that the change removes and would not start.
func (c Change) checkMajority(ctx context.Context, roll restartgate.Roll) error {
	if hasLeader(ctx, roll) == nil {
		return nil
	}
	return c.nodes().CheckVoters(ctx, func(id int32) bool { return !c.declaresNode(id) })
}

// nodes returns the nodes of the last update that finished, and the nodes that unfinished updates have added.
func (c Change) nodes() recovery.Cluster {
	last := len(c.Previous) - 1
	all := recovery.Declared(c.Previous[last], c.Clients.Fleet.Pool)
	for _, d := range slices.Backward(c.Previous[:last]) {
		all = all.WithPlanned(recovery.Declared(d, c.Clients.Fleet.Pool))
	}
	return all
}

// checkFinishesRecovery refuses a change that needs an active controller before it would start the restored one.
func (c Change) checkFinishesRecovery(was kafka.Spec, restoredOn string) error {
	sameMachine := func(a, b kafka.Broker) bool { return a.Machine == b.Machine }
	if slices.EqualFunc(was.Brokers, c.Spec.Brokers, sameMachine) && c.Spec.HasDedicated() && !switchesListeners(c.Spec, was) {
		return nil
	}
	return remedy.For(remedy.Revert).Wrap(fmt.Errorf("cannot change the brokers, roles or listeners until the controller that a quorum recovery restored on %s has started", restoredOn))
}

// checkKeepsMetadata refuses to remove the last controllers that have the metadata before the lost ones are rebuilt.
func (c Change) checkKeepsMetadata(controllers []storage.Observation) error {
	holders := slices.DeleteFunc(slices.Clone(controllers), func(d storage.Observation) bool { return !d.Records })
	if len(holders) == 0 || slices.ContainsFunc(holders, func(d storage.Observation) bool { _, stays := c.Hosts[d.Machine]; return stays }) {
		return nil
	}
	return remedy.For(remedy.Revert).Wrap(fmt.Errorf("cannot remove machine %s until the other controllers have the cluster metadata", holders[0].Machine))
}

func switchesListeners(now, was kafka.Spec) bool {
	return (now.TLS == nil) != (was.TLS == nil) || (now.Security == nil) != (was.Security == nil)
}

// withoutMetadata returns the sorted machines of the directories that have no metadata log.
func withoutMetadata(dirs []storage.Observation) (machines []string) {
	for _, d := range dirs {
		if !d.Records {
			machines = append(machines, d.Machine)
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(machines)))
}

// inspectNodes returns the metadata directories of a previous declaration's controllers, or of its other nodes. A
// machine that cannot be inspected is assumed to have its metadata, unless the change cannot wait for it to return:
// because it removes the machine, or switches the listeners.
func (c Change) inspectNodes(ctx context.Context, roll restartgate.Roll, was kafka.Spec, controllers bool) []storage.Observation {
	nodes := slices.DeleteFunc(was.Nodes(), func(n kafka.Node) bool { return n.IsController() != controllers })
	return parallel.Map(nodes, func(n kafka.Node) storage.Observation {
		_, stays := c.Hosts[n.Machine]
		disk := storage.BrokerDisk(roll.Disks[n.Machine].Machine, was.ConfigFile(), was.LogDirs(n.Machine))
		if !n.IsBroker() {
			disk = storage.ControllerDisk(was, disk.Machine)
		}
		dir, err := disk.Observe(ctx, n.ID)
		if err != nil {
			dir.Records = !dir.Unreachable || stays && !switchesListeners(c.Spec, was)
		}
		return dir
	})
}

// votersOf returns the IDs of the declared controllers, by machine.
func votersOf(s kafka.Spec) map[string]int32 {
	ids := map[string]int32{}
	for _, q := range s.ExpectedVoters() {
		ids[q.Machine] = q.ID
	}
	return ids
}

// hadOtherVoters reports whether a previous declaration has other controllers than s.
func (c Change) hadOtherVoters(s kafka.Spec) bool {
	return slices.ContainsFunc(c.previousSpecs(), func(was kafka.Spec) bool { return !maps.Equal(votersOf(was), votersOf(s)) })
}

// voterDrift returns a difference for each declared controller that runs but does not vote, as after an interrupted
// quorum recovery. The update that follows adds it to the quorum.
func (c Change) voterDrift(ctx context.Context, admin *cluster.Admin, unreachable []string) map[string][]machine.Difference {
	if !usesOnlyKRaft(c.Spec) || c.Spec.StaticQuorum() || len(unreachable) > 0 {
		return nil
	}
	ctx, cancel := adminpool.LimitDescribe(ctx)
	defer cancel()
	v, err := admin.View(ctx)
	if err != nil || v.Quorum == nil { // the services' states describe a cluster that is down
		return nil
	}
	all := map[string][]machine.Difference{}
	for name, id := range votersOf(c.Spec) {
		if !v.Follows(id) && slices.ContainsFunc(v.Quorum.Observers, func(o adminapi.QuorumReplica) bool { return o.ID == id && cluster.CaughtUp(o) }) {
			all[name] = []machine.Difference{{Kind: "setting", Target: "quorum role", Found: "observer", Expected: "voter"}}
		}
	}
	return all
}
