package restartgate

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"weir/provision/fleet/health"
	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/storage"
	"weir/provision/kafka/procedure/quorum"
	"weir/provision/kafka/procedure/safety"
	"weir/provision/remote/parallel"
)

// CanStopController returns an error unless the quorum can spare a node, and warns if it is too small to spare any. It is the
// only gate before a controller stops.
func (r Roll) CanStopController(ctx context.Context, v cluster.View, machine string, id int32) error {
	if !v.Votes(id) {
		return nil
	}
	disks := r.NodeDisks()
	if _, leaves := r.Leaving[machine]; leaves && !r.Declares(machine) {
		delete(disks, id)
	}
	s, _ := ObserveVoters(ctx, v, cluster.ExpectedVoters(*v.Quorum, r.voters()), disks) // CheckData objects to a machine that cannot be inspected
	step := withDamagedLogs(ctx, s, disks).Stop(id)
	if err := cmp.Or(StepError(step), ctx.Err()); err != nil {
		return err
	}
	if step.Reason != "" && r.Warn != nil {
		r.Warn(machine, health.Findings{{Subject: "controllers", Found: step.Reason}})
	}
	return nil
}

// checkRemoval returns an error if a step removes a working voter while another one runs without its data.
func (r Roll) checkRemoval(ctx context.Context, v cluster.View, step quorum.Step) error {
	if step.Kind != quorum.RemoveVoter || !v.Follows(step.ID) {
		return nil
	}
	disks := r.NodeDisks()
	delete(disks, step.ID)
	s, _ := ObserveVoters(ctx, v, nil, disks)
	return cmp.Or(StepError(withDamagedLogs(ctx, s, disks).Damage()), ctx.Err())
}

// NodeDisks returns the directories of all nodes that may be voters, by ID.
func (r Roll) NodeDisks() map[int32]storage.Disk {
	all := map[int32]storage.Disk{}
	maps.Copy(all, r.OtherNodes)
	for machine, id := range r.Brokers {
		all[id] = r.Disks[machine]
	}
	for machine, l := range r.Leaving {
		if !l.Replaced {
			all[l.ID] = r.Disks[machine]
		}
	}
	return all
}

// ObserveVoters returns the quorum in v with the declared controllers, and with the facts in the directories of the caught-up
// voters. declared holds machine names. failed has the error of each machine that could not be inspected.
func ObserveVoters(ctx context.Context, v cluster.View, declared map[int32]string, disks map[int32]storage.Disk) (s quorum.State, failed map[string]error) {
	machines, failed := map[int32]string{}, map[string]error{}
	maps.Copy(machines, declared)
	inspects := func(id int32) bool { return v.Follows(id) && disks[id].Machine != nil }
	for id, disk := range disks {
		if inspects(id) {
			machines[id] = disk.Machine.Machine()
		}
	}
	nodes, errs := parallel.Try(slices.Sorted(maps.Keys(machines)), func(id int32) (n quorum.Node, err error) {
		if n = (quorum.Node{ID: id, Machine: machines[id], Controller: declared[id] != ""}); inspects(id) {
			err = observeNode(ctx, disks[id], &n)
		}
		return n, err
	})
	for i, err := range errs {
		if err != nil {
			failed[nodes[i].Machine] = err
		}
	}
	return safety.Described(quorum.State{Nodes: nodes}, v), failed
}

// withDamagedLogs adds the damaged files of the voters whose directories [ObserveVoters] has inspected.
func withDamagedLogs(ctx context.Context, s quorum.State, disks map[int32]storage.Disk) quorum.State {
	s.Nodes = parallel.Map(s.Nodes, func(n quorum.Node) quorum.Node {
		if n.Directory != "" && !n.NoLog {
			found, _ := disks[n.ID].MetadataDamage(ctx)
			n.BadLog = found.String()
		}
		return n
	})
	return s
}

// observeNode fills in the facts on a node's machine.
func observeNode(ctx context.Context, disk storage.Disk, n *quorum.Node) error {
	seen, err := disk.Observe(ctx, n.ID)
	n.Directory, n.OwnVote, n.Failed = seen.Directory, seen.OwnVote, err != nil
	n.Broker, n.Stopped = seen.HasRole(kafka.BrokerRole), !seen.Running()
	n.Mismatched = seen.Configured && !seen.HasRole(kafka.ControllerRole)
	if err == nil && seen.Installed && seen.Running() {
		n.NoLog, n.NoIdentity = !seen.Records && len(seen.Log.Segments) == 0, seen.Lost()
	}
	return err
}
