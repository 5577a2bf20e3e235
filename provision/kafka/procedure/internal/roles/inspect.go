package roles

import (
	"context"
	"errors"
	"maps"
	"net"
	"slices"
	"strings"

	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/storage"
	"weir/provision/kafka/procedure/quorum"
	"weir/provision/kafka/procedure/safety"
	"weir/provision/machine/unit"
	"weir/provision/remote/parallel"
)

// declaration returns the declared nodes and their history, without any facts.
func (c Change) declaration() quorum.State {
	s := quorum.State{Static: c.Spec.StaticQuorum(), History: quorum.History{Departures: c.Roll.Departures()}}
	for _, n := range c.Spec.Nodes() {
		s.Nodes = append(s.Nodes, quorum.Node{ID: n.ID, Machine: n.Machine, Broker: n.IsBroker(), Controller: n.IsController(), Address: c.Spec.ControllerAddress(n.Address)})
	}
	for _, was := range c.Previous {
		s.History.Switched = s.History.Switched || was.HasDedicated() != c.Spec.HasDedicated()
		s.History.RemovedController = s.History.RemovedController || slices.ContainsFunc(was.Controllers, func(before kafka.Controller) bool {
			return !hasController(c.Spec, before.ID)
		})
	}
	return s
}

func hasController(s kafka.Spec, id int32) bool {
	return slices.ContainsFunc(s.Controllers, func(c kafka.Controller) bool { return c.ID == id })
}

// described adds the quorum in v to a state. It locates the undeclared voters by their earlier declarations, or else by their
// addresses.
func (c Change) described(s quorum.State, v cluster.View) quorum.State {
	s = safety.Described(s, v)
	s.History.Machines = map[int32]string{}
	for i, r := range s.Voters {
		host, _, err := net.SplitHostPort(r.Address)
		if s.Voters[i].Address = ""; err == nil {
			s.Voters[i].Address = c.Spec.ControllerAddress(host)
		}
		for _, was := range c.Previous {
			if j := slices.IndexFunc(was.Controllers, func(before kafka.Controller) bool { return before.ID == r.ID }); j >= 0 {
				host = was.Controllers[j].Address
			}
		}
		if j := slices.IndexFunc(s.Nodes, func(n quorum.Node) bool { return n.Address == c.Spec.ControllerAddress(host) }); j >= 0 {
			s.History.Machines[r.ID] = s.Nodes[j].Machine
		}
	}
	return s
}

// describe queries the quorum. The state has no other facts.
func (c Change) describe(ctx context.Context) (cluster.View, quorum.State, error) {
	v, err := c.Roll.Admin.View(ctx)
	if err == nil && v.Quorum == nil {
		err = errors.New("the cluster has no controller quorum")
	}
	if err != nil {
		return v, quorum.State{}, err
	}
	return v, c.described(c.declaration(), v), nil
}

// inspect returns the declaration with the facts in the files of all brokers that are not absent. migrating is true if the
// cluster uses ZooKeeper, or a broker still knows the temporary controllers of a migration.
func (c Change) inspect(ctx context.Context, absent []string) (s quorum.State, migrating bool) {
	if c.Spec.Phase() != kafka.InKRaft && !c.Spec.HasDedicated() {
		return s, true
	}
	s = c.declaration()
	var brokers, unread []*quorum.Node
	for i, n := range s.Nodes {
		if n.Broker && !slices.Contains(absent, n.Machine) {
			brokers = append(brokers, &s.Nodes[i])
		}
	}
	seen, errs := parallel.Try(brokers, func(n *quorum.Node) (storage.Observation, error) { return c.Roll.Disks[n.Machine].Observe(ctx, n.ID) })
	var combinedMode []*quorum.Node
	for i, n := range brokers {
		if errs[i] != nil {
			unread = append(unread, n)
		}
		if errs[i] != nil || !seen[i].Installed { // there is no KRaft broker yet
			continue
		}
		combined := seen[i].HasRole(kafka.ControllerRole)
		if n.Mismatched = combined != n.Controller; !n.Mismatched && !c.Spec.HasDedicated() {
			combinedMode = append(combinedMode, n)
		}
		n.OwnVote = seen[i].OwnVote && (!combined || !n.Controller || s.History.Switched) // otherwise, it has not left the quorum
		migrating = migrating || c.Spec.ControllerPort != kafka.MigrationPort && seen[i].BootstrapsFromPort(kafka.MigrationPort)
	}
	seen, errs = parallel.Try(combinedMode, func(n *quorum.Node) (storage.Observation, error) {
		return storage.ControllerDisk(c.Spec, c.Roll.Disks[n.Machine].Machine).Observe(ctx, kafka.ControllerID(n.ID))
	})
	for i, n := range combinedMode { // their machines must not have a dedicated controller
		if n.Mismatched = seen[i].Configured; errs[i] != nil {
			unread = append(unread, n)
		}
	}
	if len(unread) > 0 && len(unread) < len(brokers) && !migrating {
		// A voter must not be restarted as a broker only. The health gates stop no broker while the quorum is unknown.
		_, running, _ := c.describe(ctx)
		for _, n := range unread {
			n.Mismatched = len(running.FormerOn(n.Machine)) > 0
		}
	}
	return s, migrating
}

// mismatched returns the machines whose files have other roles than the declared ones.
func mismatched(s quorum.State) (machines []string) {
	for _, n := range s.Nodes {
		if n.Mismatched {
			machines = append(machines, n.Machine)
		}
	}
	return machines
}

// changesVersion reports whether the run changes the Kafka version. An upgrade that was reverted before it reached any
// machine does not count, although the state keeps its declaration until an update has finished. Neither does a lost
// machine that is being removed.
func (c Change) changesVersion(ctx context.Context) bool {
	if !slices.ContainsFunc(c.Previous, func(s kafka.Spec) bool { return s.Version != c.Spec.Version }) {
		return false
	}
	if c.Previous[len(c.Previous)-1].Version != c.Spec.Version || c.Spec.Release.Digest == "" {
		return true
	}
	return slices.Contains(parallel.Map(slices.Collect(maps.Keys(c.Roll.Disks)), func(name string) bool {
		disk := c.Roll.Disks[name]
		disk.Home = c.Spec.Release.Link()
		seen, err := disk.Observe(ctx, c.Roll.Brokers[name])
		stays := slices.ContainsFunc(c.Spec.Nodes(), func(n kafka.Node) bool { return n.Machine == name })
		return err != nil && stays || seen.ReleaseDir != "" && seen.ReleaseDir != c.Spec.Release.Dir()
	}), true)
}

// observe adds the facts about the running cluster to a state. A broker on an absent machine counts as stopped, because that
// machine is created empty.
func (c Change) observe(ctx context.Context, s quorum.State, absent []string) (cluster.View, quorum.State, error) {
	v, err := c.Roll.Admin.View(ctx)
	if err != nil {
		return v, s, err
	}
	s.Nodes = slices.Clone(s.Nodes)
	for i := range s.Nodes {
		n := &s.Nodes[i]
		_, n.Registered = v.Brokers[n.ID]
		n.HasReplicas = slices.ContainsFunc(v.Partitions, func(p cluster.Partition) bool { return slices.Contains(p.Replicas, n.ID) })
		switch {
		case n.Registered:
			settings, err := c.Roll.Admin.Settings(ctx, n.ID, kafka.BootstrapControllersKey)
			if err != nil {
				return v, s, err
			}
			n.Bootstrap = strings.Split(strings.ReplaceAll(settings[kafka.BootstrapControllersKey], " ", ""), ",")
		case n.Broker && slices.Contains(absent, n.Machine):
			n.Stopped = true
		case n.Broker:
			is, err := unit.Inspect(ctx, c.Roll.Disks[n.Machine].Machine, kafka.Unit)
			n.Stopped, n.Failed = err == nil && (!is.Runs() || is.Restarts > 0), err != nil
		case !v.Votes(n.ID) && slices.ContainsFunc(c.Previous, func(was kafka.Spec) bool { return hasController(was, n.ID) }):
			is, err := unit.Inspect(ctx, c.Roll.Disks[n.Machine].Machine, kafka.ControllerUnit)
			n.Runs = err == nil && is.Runs()
		}
	}
	return v, c.described(s, v), nil
}
