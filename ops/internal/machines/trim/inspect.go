// Package trim recovers a cluster whose disks have filled together. While the brokers are stopped, it releases the reserves
// and deletes the oldest records of one topic from their disks, as each broker's retention would.
//
// Nothing is recorded, because every intermediate state is a set of valid logs on which the brokers may start.
//
// Starting the brokers on the reserve and sending DeleteRecords would race with the producers until the next retention
// check, and would free nothing of a partition that has a single segment. Holding the producers back would need a quota or a
// firewall rule, which a kill leaves behind. The cost is a dependency on the formats of the offset index and of the stored
// topic settings.
package trim

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"weir/ops/internal/inspect/status"
	"weir/ops/internal/opsconn"
	"weir/provision/component/catalog"
	"weir/provision/inventory"
	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/storage"
	"weir/provision/machine/mount"
	"weir/provision/message/hint"
	"weir/provision/remote"
	"weir/provision/remote/parallel"
)

// Manual is the section that describes the recovery.
const Manual = "docs/data.md#all-disks-are-full"

// Cluster is the state of the machines that run a broker, a controller or ZooKeeper.
type Cluster struct {
	// Unreachable describes the machines that could not be inspected. They are left unchanged.
	Unreachable []string

	declared inventory.Cluster
	view     cluster.View
	nodes    []node
}

// node is one machine.
type node struct {
	status.Machine
	on      remote.Runner
	systems []storage.FileSystem
	// broker is nil if the machine runs no broker. committed holds the high watermarks on its disks.
	broker    *storage.Disk
	replicas  []storage.Replica
	strays    storage.Strays
	committed map[string]int64
}

// servers lists the services that Kafka needs, in the order in which they start.
var servers = []string{inventory.ZooKeeperService, inventory.ControllerService, inventory.KafkaService}

// Inspect measures the disks and their replicas. It changes nothing, and needs no running broker.
func Inspect(ctx context.Context, s *opsconn.Session) (Cluster, error) {
	return inspect(ctx, s.Cluster, viewOf(ctx, s), status.Machines(ctx, s), func(name string) remote.Runner { return s.On(name) })
}

// viewOf returns the cluster's metadata. It has no brokers unless there is a controller, without which it may be stale.
func viewOf(ctx context.Context, s *opsconn.Session) cluster.View {
	if v, err := s.AnyMetadata(ctx); err == nil && v.Controller >= 0 {
		return v
	}
	return cluster.View{}
}

// serves reports whether the cluster has a controller and a leader for every partition, and can therefore apply a shorter
// retention. Servers that cannot write do not count, because they are up for a moment in each round of a crash loop.
func (c Cluster) serves() bool {
	k, failing, failingVoters := c.declared.Kafka, map[int32]bool{}, 0
	for _, n := range c.nodes {
		if !slices.ContainsFunc(n.systems, func(fs storage.FileSystem) bool { return fs.Free < status.MinWritable }) {
			continue
		}
		if id, hasBroker := k.Brokers[n.Name]; hasBroker {
			failing[id] = true
		}
		if _, votes := k.Voters()[n.Name]; votes {
			failingVoters++
		}
	}
	if len(c.view.Brokers) == 0 || k.Mode == string(kafka.KRaft) && 2*failingVoters >= len(k.Voters()) {
		return false
	}
	return !slices.ContainsFunc(c.view.Partitions, func(p cluster.Partition) bool {
		return p.Offline() || !slices.ContainsFunc(p.ISR, func(id int32) bool { return !failing[id] })
	})
}

func inspect(ctx context.Context, declared inventory.Cluster, view cluster.View, machines []status.Machine, on func(string) remote.Runner) (Cluster, error) {
	c := Cluster{declared: declared, view: view}
	machines = slices.DeleteFunc(machines, func(m status.Machine) bool {
		if len(c.dataDirs(m.Name)) > 0 && !m.Reachable {
			c.Unreachable = append(c.Unreachable, m.Error)
		}
		return len(c.dataDirs(m.Name)) == 0 || !m.Reachable
	})
	if len(machines) == 0 {
		return c, hint.Wrap(errors.New(strings.Join(c.Unreachable, "; ")), "check the connections with `ops doctor`")
	}
	var errs []error
	c.nodes, errs = parallel.Try(machines, func(m status.Machine) (node, error) { return c.inspectNode(ctx, m, on(m.Name)) })
	return c, errors.Join(errs...)
}

// dataDirs returns the data directories of a machine's servers.
func (c Cluster) dataDirs(machine string) (dirs []string) {
	for _, service := range catalog.Services(c.declared, machine) {
		if !service.Job && slices.Contains(servers, service.Name) {
			dirs = append(dirs, service.DataDirs...)
		}
	}
	return dirs
}

func (c Cluster) inspectNode(ctx context.Context, m status.Machine, on remote.Runner) (n node, err error) {
	n = node{Machine: m, on: on}
	k := c.declared.Kafka
	if err := mount.Refuse(m.Name, m.Mounts); err != nil {
		return n, err
	}
	if k.ClusterID != "" && m.ClusterID != "" && m.ClusterID != k.ClusterID {
		return n, hint.Wrap(fmt.Errorf("machine %s has the data of cluster %s, not %s", m.Name, m.ClusterID, k.ClusterID), "check its address and its disks with `ops doctor`")
	}
	if n.systems, err = storage.BrokerDisk(on, "", c.dataDirs(m.Name)).FileSystems(ctx); err != nil {
		return n, err
	}
	if _, hasBroker := k.Brokers[m.Name]; !hasBroker {
		return n, nil
	}
	disk := storage.BrokerDisk(on, k.ConfigFile, k.LogDirs(m.Name))
	disk.Unit = k.Unit
	if empty, err := disk.Empty(ctx); err != nil || len(empty) > 0 {
		return n, err // only ops repair may start a broker that has lost data
	}
	n.broker = &disk
	if n.replicas, err = disk.Replicas(ctx); err == nil {
		n.committed, err = disk.HighWatermarks(ctx)
	}
	if err == nil {
		n.strays, err = disk.DescribeStrays(ctx)
	}
	return n, err
}

// nearlyFull reports whether a server may fail on a file system. A crash loop frees a little space at every start.
func nearlyFull(fs storage.FileSystem) bool {
	return fs.Free < max(status.MinWritable, min(fs.Total/20, 1<<30))
}

func (n node) full() bool { return slices.ContainsFunc(n.systems, nearlyFull) }

// brokerHas reports whether a file system with one of the broker's log directories satisfies a condition.
func (n node) brokerHas(match func(storage.FileSystem) bool) bool {
	return n.broker != nil && slices.ContainsFunc(n.systems, func(fs storage.FileSystem) bool {
		return match(fs) && slices.ContainsFunc(n.broker.Dirs(), func(dir string) bool { return slices.Contains(fs.Dirs, dir) })
	})
}

// Full returns the machines that have a full disk.
func (c Cluster) Full() (machines []string) {
	for _, n := range c.nodes {
		if n.full() {
			machines = append(machines, n.Name)
		}
	}
	return machines
}

// Skipped returns the machines whose brokers are left unchanged, because one of their log directories is empty.
func (c Cluster) Skipped() (machines []string) {
	for _, n := range c.nodes {
		if _, declared := c.declared.Kafka.Brokers[n.Name]; declared && n.broker == nil {
			machines = append(machines, n.Name)
		}
	}
	return machines
}

// obsoleteStrays returns the stray directories that can be deleted without asking the cluster.
func (n node) obsoleteStrays() storage.Strays {
	return slices.DeleteFunc(slices.Clone(n.strays), func(s storage.Stray) bool { return !s.Obsolete() })
}

// StrayNotes describes the stray directories of each machine, and how to delete them.
func (c Cluster) StrayNotes() (notes []string) {
	for _, n := range c.nodes {
		next := "once the cluster works, `ops disk free " + n.Name + "` checks each one and offers to delete it"
		if c.serves() {
			next = "to check and delete them, run `ops disk free " + n.Name + "`"
		} else if obsolete := n.obsoleteStrays(); len(obsolete) > 0 && n.brokerHas(nearlyFull) {
			next = "--reserve-only and --topic delete the " + obsolete.String() + " of deleted topics"
		}
		if len(n.strays) > 0 {
			notes = append(notes, fmt.Sprintf("%s has %s; %s", n.Name, n.strays, next))
		}
	}
	return notes
}

// topicOf returns the topic of a replica, or "" if the replica is marked for deletion.
func topicOf(r storage.Replica) string {
	if r.Deleted {
		return ""
	}
	return r.Name[:strings.LastIndexByte(r.Name, '-')]
}

// policy reads a topic's cleanup settings from every copy of the metadata.
func (c Cluster) policy(ctx context.Context, topic string) (p storage.TopicPolicy, err error) {
	k, z := c.declared.Kafka, c.declared.ZooKeeper
	for _, n := range c.nodes {
		from := storage.MetadataSources{Dirs: c.dataDirs(n.Name), BrokerConfig: k.ConfigFile}
		if _, member := n.Service(inventory.ZooKeeperService); member && z != nil {
			from.ZooKeeperDir, from.ZooKeeperConfig = z.DataDir, z.ConfigFile
		}
		if err := p.Read(ctx, n.on, from, topic); err != nil {
			return p, err
		}
	}
	return p, nil
}
