// Package recovery restores a KRaft quorum after a majority of its voters lost their metadata.
//
// Kafka has no tool that overrides the voter set (KIP-1347 proposes one). A recovery takes the most complete
// surviving copy of the metadata log and appends a VotersRecord that makes one controller, the seed, the only voter.
// Surviving brokers then take over every partition that they hold. Only after that are the lost nodes formatted and
// started: Kafka may otherwise elect an empty broker as the last known leader, and the survivors would truncate
// their logs to match it.
//
// [Cluster.Plan] inspects the machines without changing them, and [Plan.Run] carries out the result.
//
// Formatting a replacement with a lost voter's identity would avoid writing to the log, but it needs that machine back at its
// old address and cannot use a broker's newer log. The cost is a dependency on the log format, so only tested versions are
// accepted. The record has a much higher epoch, so that a lost voter that returns cannot overwrite it. Until the survivors
// lead, a file next to the log blocks ops up from every workstation. A recovery restores the installed roles, because halfway
// through a role change no stack file describes the quorum.
//
// A recovery exports the time of its latest step as a metric, which the alert for unclean elections consults. A silence would
// need access to Alertmanager, and would also hide a real election.
//
// This package is not part of weir's public API.
package recovery

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"weir/provision/fleet/rollout"
	"weir/provision/inventory"
	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/storage"
	"weir/provision/kafka/procedure"
	"weir/provision/kafka/procedure/remedy"
	"weir/provision/message/hint"
	"weir/provision/remote"
	"weir/provision/remote/address"
	"weir/provision/remote/parallel"
	"weir/provision/remote/timeout"
)

// Cluster describes the declared nodes of a KRaft cluster and how to reach them.
type Cluster struct {
	name    string
	version kafka.Version
	// home is the directory of the current Kafka release on every machine.
	home      string
	backupDir string
	nodes     []Node
	// successors lists the nodes with which an unfinished change replaces others.
	successors []Node
	// removed lists the nodes of removed machines that are reachable again, and unknown the unreachable undeclared machines.
	removed []Node
	unknown []*NodeState
	dialer  remote.Dialer
}

// Node is a Kafka process: a broker, a controller, or both.
type Node struct {
	Machine            string
	ID                 int32
	Broker, Controller bool

	host string
	// brokerAddress is the host:port at which weir reaches the broker.
	brokerAddress string
	disk          storage.Disk
	// planned is true if only the stack file has the node, because the change that adds it has not finished.
	planned bool
}

func (n Node) String() string {
	role := "node"
	switch {
	case n.ID == unknownID:
		return n.Machine
	case !n.Controller:
		role = "broker"
	case !n.Broker:
		role = "controller"
	}
	return fmt.Sprintf("%s %d on %s", role, n.ID, n.Machine)
}

// backupDir holds the archives of the metadata on every surviving machine.
const backupDir = "/var/lib/weir/metadata-backup"

// New returns the cluster of an inventory. on returns the connection to a machine, and dialer connects and
// authenticates to brokers.
func New(c inventory.Cluster, on func(machine string) remote.Runner, dialer remote.Dialer) (Cluster, error) {
	k := c.Kafka
	if k == nil || kafka.Mode(k.Mode) != kafka.KRaft {
		return Cluster{}, hint.Wrap(errors.New("quorum recovery is supported only for KRaft clusters without ZooKeeper"),
			"see %s", remedy.RecoveryManual)
	}
	if c.ZooKeeper != nil {
		if err := procedure.Check(procedure.DualWrite, procedure.Recovery); err != nil {
			return Cluster{}, err
		}
	}
	version := kafka.VersionOrDefault(k.Version)
	version.Name = k.Version
	out := Cluster{name: c.Name, version: version.In(kafka.KRaft), home: k.Home, backupDir: backupDir, dialer: dialer}
	for _, m := range c.Machines {
		if id, ok := k.Brokers[m.Name]; ok {
			disk := storage.BrokerDisk(on(m.Name), k.ConfigFile, k.LogDirs(m.Name))
			disk.Unit = k.Unit
			out.nodes = append(out.nodes, Node{
				Machine: m.Name, ID: id, Broker: true, Controller: k.Combined(m.Name), host: m.Address, brokerAddress: address.WithPort(m.Address, k.Port),
				disk: disk,
			})
		}
		if q := k.Controllers; q.Has(m.Name) {
			out.nodes = append(out.nodes, Node{
				Machine: m.Name, ID: q.Members[m.Name], Controller: true, host: m.Address,
				disk: storage.Disk{Machine: on(m.Name), Dir: q.DataDir, Config: q.ConfigFile, Unit: q.Unit},
			})
		}
	}
	return out, nil
}

// Declared returns the nodes of a declaration in KRaft mode, for [Cluster.CheckVoters] and [Cluster.Stopped].
func Declared(d kafka.Declaration, machines remote.Machines) Cluster {
	out := Cluster{home: d.Spec.Release.Link()}
	for _, n := range d.Spec.Nodes() {
		disk := storage.ControllerDisk(d.Spec, machines.On(d.Hosts[n.Machine]))
		if n.IsBroker() {
			disk = storage.BrokerDisk(disk.Machine, d.Spec.ConfigFile(), d.Spec.LogDirs(n.Machine))
			disk.Unit = n.Unit()
		}
		out.nodes = append(out.nodes, Node{Machine: n.Machine, ID: n.ID, Broker: n.IsBroker(), Controller: n.IsController(), host: n.Address, disk: disk})
	}
	return out
}

func checkVersion(version string) error {
	if v, _ := kafka.LookUp(version); !kafka.RecoverQuorum.SupportedBy(v) {
		return hint.Wrap(fmt.Errorf("quorum recovery supports Kafka %s, not %s", kafka.RecoverQuorum.Versions(), remote.Plain(version)),
			"see %s", remedy.RecoveryManual)
	}
	return nil
}

// Machines returns the names of the machines that may have a node of the cluster, in inventory order.
func (c Cluster) Machines() []string {
	var names []string
	for _, n := range slices.Concat(c.nodes, c.successors) {
		if !slices.Contains(names, n.Machine) {
			names = append(names, n.Machine)
		}
	}
	return append(names, machinesOf(c.unknown)...)
}

// leaderTimeout bounds a DescribeQuorum request. A broker holds the request while the quorum has no leader.
const leaderTimeout = 4 * time.Second

// quorum returns the quorum as its leader describes it, or nil if no broker reaches a leader.
func (c Cluster) quorum(ctx context.Context) *adminapi.Quorum {
	access := adminapi.Access{Client: "weir", Version: c.version.Protocol, Negotiates: true, Dialer: c.dialer, Answer: leaderTimeout}
	responses := parallel.Map(c.nodes, func(n Node) *adminapi.Quorum {
		if !n.Broker {
			return nil
		}
		if q, err := access.DescribeQuorum(ctx, n.brokerAddress); err == nil {
			return &q
		}
		return nil
	})
	for _, q := range responses {
		if q != nil && hasMajority(*q) {
			return q
		}
	}
	return nil
}

// hasMajority reports whether most voters follow the leader. A leader that has just lost its followers responds
// for a few more seconds before it resigns.
func hasMajority(q adminapi.Quorum) bool {
	return 2*len(filter(q.Voters, cluster.CaughtUp)) > len(q.Voters)
}

// resignTimeout limits the wait for a leader to notice that it has lost its majority. Kafka takes 1.5 times
// controller.quorum.fetch.timeout.ms, which is 2 s by default.
const resignTimeout = 10 * time.Second

// resigns reports whether the quorum loses its leader within resignTimeout. Until then, the leader describes the voters
// that have just failed as caught up.
func resigns(ctx context.Context, describe func(context.Context) *adminapi.Quorum) bool {
	return rollout.Wait(ctx, timeout.Scaled(ctx, resignTimeout), func(ctx context.Context) error {
		if describe(ctx) != nil {
			return errors.New("the quorum has a leader")
		}
		return ctx.Err() // a canceled request does not show that the leader is gone
	}, nil) == nil
}

// filter returns the items for which keep is true.
func filter[T any](items []T, keep func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(items), func(item T) bool { return !keep(item) })
}
