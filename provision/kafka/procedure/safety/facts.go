package safety

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/orphan"
	"weir/provision/kafka/data/storage"
	"weir/provision/remote"
	"weir/provision/remote/parallel"
	"weir/provision/remote/timeout"
	"weir/provision/zookeeper"
)

// scanTimeout allows for two passes over half a million segments, and ends before a gate's own timeout.
const scanTimeout = 3 * time.Minute

// Node is a Kafka process, and the facts on its machine.
type Node struct {
	ID      int32
	Machine string
	Disk    storage.Disk

	Scan storage.Scan
	// BadKeyStores has the reasons why the node would not rejoin the cluster.
	BadKeyStores []string
	// Unknown is the error of an inspection that did not complete.
	Unknown error
	// Unresponsive is true if the broker does not respond to requests either.
	Unresponsive bool
}

func (n Node) unit() string { return cmp.Or(n.Disk.Unit, kafka.Unit) }

// Facts is the state of a cluster for one decision.
type Facts struct {
	// View is read after the scans.
	View  cluster.View
	Nodes []Node
	Gaps  cluster.Gaps
	// BadZooKeeper is the reason why a restarted broker or a new controller would read wrong metadata.
	BadZooKeeper error
	// GapsUnknown and ZooKeeperUnknown are the errors of the comparisons that did not complete.
	GapsUnknown, ZooKeeperUnknown error
	Version                       kafka.Version
}

// serves reports whether clients or the quorum rely on a node.
func (f Facts) serves(n Node) bool {
	return !n.Unresponsive && (f.View.Registered(n.ID) || f.View.Follows(n.ID))
}

// node returns a node's facts, if it was to be inspected.
func (f Facts) node(id int32) (Node, bool) {
	if i := slices.IndexFunc(f.Nodes, func(n Node) bool { return n.ID == id }); i >= 0 {
		return f.Nodes[i], true
	}
	return Node{ID: id}, false
}

// Damage returns a node's damaged files.
func (f Facts) Damage(id int32) storage.Damage {
	n, _ := f.node(id)
	return n.Scan.Damage
}

// Cluster is the source of the facts.
type Cluster struct {
	Admin *cluster.Admin
	// Nodes lists the nodes to inspect. If it is nil, they are the brokers on the client's machines.
	Nodes []Node
	// Release is the link to the nodes' release if they use TLS, for the check of the key stores. Reboots also checks the
	// key stores that a boot would install.
	Release string
	Reboots bool
}

// Observe collects the facts for an intent, except for those from which it is exempt. It fails only if the metadata cannot be read.
func (c Cluster) Observe(ctx context.Context, i Intent) (f Facts, err error) {
	f.Version = c.Admin.Version()
	var wg sync.WaitGroup
	if i.needs(Scanned) {
		wg.Go(func() { f.Nodes = c.inspect(ctx, i) })
	}
	if i.needs(ZooKeeper) && !f.Version.UsesKRaft() && len(c.Admin.Controllers()) == 0 {
		wg.Go(func() { f.BadZooKeeper, f.ZooKeeperUnknown = c.compareZooKeeper(ctx) })
	}
	wg.Wait()
	if i.Path == Outage { // no controller responds, but the brokers still serve
		f.View.Brokers = map[int32]string{}
		for _, n := range f.Nodes {
			f.View.Brokers[n.ID] = n.Machine
		}
		return f, ctx.Err()
	}
	if f.View, err = c.Admin.View(ctx); err != nil {
		return f, err
	}
	f.Nodes = parallel.Map(f.identified(), func(n Node) Node {
		n.Unresponsive = n.Unknown != nil && f.View.Registered(n.ID) && len(c.Admin.Controllers()) == 0 && !c.Admin.Responds(ctx, f.View.Brokers[n.ID])
		return n
	})
	if i.needs(Gaps) {
		f.Gaps, f.GapsUnknown = c.Admin.FindGaps(ctx, f.View.Brokers, i.compared(f.View))
	}
	return f, ctx.Err()
}

// compared returns the partitions whose replicas must be compared with their leaders.
func (i Intent) compared(v cluster.View) []cluster.Partition {
	changed := byName(i.Partitions)
	return v.With(func(p cluster.Partition) bool {
		_, changes := changed[p.String()]
		return changes || i.stops(p.Leader) || i.Action == Discard
	})
}

func byName(partitions []cluster.Partition) map[string]cluster.Partition {
	all := make(map[string]cluster.Partition, len(partitions))
	for _, p := range partitions {
		all[p.String()] = p
	}
	return all
}

// unidentified is the ID of a node until its scan has reported one.
const unidentified = -1

func (c Cluster) inspect(ctx context.Context, i Intent) []Node {
	if c.Nodes == nil {
		for _, on := range c.Admin.Machines().All {
			c.Nodes = append(c.Nodes, Node{ID: unidentified, Machine: on.Machine(), Disk: storage.Disk{Machine: on}})
		}
	}
	return parallel.Map(c.Nodes, func(n Node) Node {
		if n = n.Scanned(ctx); n.Unknown == nil && c.Release != "" && i.stops(n.ID) && i.needs(KeyStores) {
			found, err := kafka.StoreChecker(c.Release).Verify(ctx, n.Disk.Machine)
			if n.BadKeyStores, n.Unknown = found.Installed, err; c.Reboots { // the machine may not have saved the good copies yet
				n.BadKeyStores = append(n.BadKeyStores, found.Rejected...)
			}
		}
		return n
	})
}

// Scanned returns the node with the state of its files.
func (n Node) Scanned(ctx context.Context) Node {
	ctx, cancel := timeout.LimitTo(ctx, scanTimeout, "the scan did not finish within")
	defer cancel()
	if n.Scan, n.Unknown = n.Disk.Scan(ctx); n.ID == unidentified && n.Unknown == nil && n.Scan.Running {
		n.ID = n.Scan.NodeID
	}
	return n
}

// identified attributes the failed scans of unidentified nodes to the registered brokers that no scan has reported.
func (f Facts) identified() []Node {
	all := slices.DeleteFunc(slices.Clone(f.Nodes), func(n Node) bool { return n.ID == unidentified })
	for _, n := range f.Nodes {
		if n.ID != unidentified || n.Unknown == nil {
			continue
		}
		for _, n.ID = range slices.Sorted(maps.Keys(f.View.Brokers)) {
			if _, reported := f.node(n.ID); !reported {
				all = append(all, n)
			}
		}
	}
	return all
}

func (c Cluster) compareZooKeeper(ctx context.Context) (bad, unknown error) {
	var err error
	var wg sync.WaitGroup
	found, unlisted := orphan.FindWith(ctx, c.Admin, func(ensemble []string) {
		wg.Go(func() { err = zookeeper.CheckAgreement(ctx, c.Admin.Access().Dialer, ensemble) })
	})
	wg.Wait()
	if errors.Is(err, zookeeper.ErrDiverged) { // first, because the topics were read from any member
		return err, nil
	}
	if i := slices.IndexFunc(found.Topics, orphan.Topic.Served); i >= 0 {
		return found.Topics[i].Err(), nil
	}
	if errors.As(unlisted, new(*remote.ConnectError)) { // the scan of that machine has failed too
		unlisted = nil
	}
	return nil, cmp.Or(unlisted, err)
}
