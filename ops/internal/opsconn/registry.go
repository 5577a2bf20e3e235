package opsconn

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"weir/provision/kafka"
	"weir/provision/kafka/client/registry"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/storage"
	"weir/provision/kafka/procedure/peers"
	"weir/provision/kafka/procedure/safety"
	"weir/provision/remote"
	"weir/provision/remote/address"
)

// KafkaAdmin returns the admin client that gates and changes use to query the brokers. It dials through the
// session, so close it before the session.
func (s *Session) KafkaAdmin(version kafka.Version) (*cluster.Admin, error) {
	var old cluster.Registry // avoid storing a typed nil pointer in the interface
	if r := s.Registry(); r != nil {
		old = r
	}
	return s.newAdmin(s.Bootstrap(), version, old)
}

func (s *Session) newAdmin(bootstrap []string, version kafka.Version, old cluster.Registry) (*cluster.Admin, error) {
	k := s.Cluster.Kafka
	admin, err := cluster.NewAdmin(bootstrap, version.In(kafka.Mode(k.Mode)), s, old)
	if err != nil {
		return nil, err
	}
	if s.IsClient() {
		admin.Restrict()
	}
	for _, m := range s.Cluster.Machines {
		if _, broker := k.Brokers[m.Name]; broker || k.Controllers.Has(m.Name) {
			admin.Machines().All = append(admin.Machines().All, s.On(m.Name))
		}
	}
	return admin, nil
}

// Registry returns a ZooKeeper-based client for clusters whose brokers predate the admin protocol, or nil if
// the brokers support that protocol.
func (s *Session) Registry() *registry.Registry {
	k, z := s.Cluster.Kafka, s.Cluster.ZooKeeper
	if k == nil || z == nil {
		return nil
	}
	if kafka.VersionOrDefault(k.Version).Features.Has(kafka.AdminProtocol) {
		return nil
	}
	return &registry.Registry{ZooKeeper: s.Cluster.ZooKeeperConnect(), Chroot: k.Chroot, Dialer: s, Tool: registry.ToolOn(s.brokerMachines()...)}
}

// brokerMachines returns the machines that run a broker. Each is connected on first use.
func (s *Session) brokerMachines() (all []remote.Runner) {
	for _, m := range s.Cluster.Machines {
		if _, ok := s.Cluster.Kafka.Brokers[m.Name]; ok {
			all = append(all, s.On(m.Name))
		}
	}
	return all
}

// BrokerDisks returns the brokers' data directories by machine. The map is empty if the inventory does not list
// them.
func (s *Session) BrokerDisks() map[string]storage.Disk {
	k, all := s.Cluster.Kafka, map[string]storage.Disk{}
	if k == nil || k.DataDir == "" {
		return all
	}
	for _, m := range s.brokerMachines() {
		all[m.Machine()] = storage.BrokerDisk(m, k.ConfigFile, k.LogDirs(m.Machine()))
	}
	return all
}

// ControllerDisks returns the dedicated controllers' data directories by machine.
func (s *Session) ControllerDisks() map[string]storage.Disk {
	all := map[string]storage.Disk{}
	if k := s.Cluster.Kafka.Controllers; k != nil {
		for name := range k.Members {
			all[name] = storage.Disk{Machine: s.On(name), Dir: k.DataDir, Config: k.ConfigFile, Unit: k.Unit}
		}
	}
	return all
}

// Node is a broker or a dedicated controller.
type Node = safety.Node

// Nodes returns the nodes whose directories are known, in the order of their machines.
func (s *Session) Nodes() (all []Node) {
	k := s.Cluster.Kafka
	if k == nil {
		return nil
	}
	brokers, controllers := s.BrokerDisks(), s.ControllerDisks()
	for _, m := range s.Cluster.Machines {
		if disk, has := brokers[m.Name]; has {
			disk.Unit = k.Unit
			all = append(all, Node{ID: k.Brokers[m.Name], Machine: m.Name, Disk: disk})
		}
		if disk := controllers[m.Name]; disk.Dir != "" {
			all = append(all, Node{ID: k.Controllers.Members[m.Name], Machine: m.Name, Disk: disk})
		}
	}
	return all
}

// Peers returns the listeners at which the Kafka nodes connect to each other.
func (s *Session) Peers() peers.Network {
	k, n := s.Cluster.Kafka, peers.Network{On: func(machine string) remote.Runner { return s.On(machine) }}
	for _, m := range s.Cluster.Machines {
		if id, broker := k.Brokers[m.Name]; broker {
			n.Endpoints = append(n.Endpoints, peers.Endpoint{ID: id, Machine: m.Name, Address: k.AmongBrokers(address.WithPort(m.Address, k.Port))})
		}
	}
	if !s.ExpectsLeader() {
		return n
	}
	_, port := s.Voters()
	voters := k.Voters()
	for _, m := range s.Cluster.Machines {
		if id, votes := voters[m.Name]; votes {
			n.Endpoints = append(n.Endpoints, peers.Endpoint{ID: id, Machine: m.Name, Address: address.WithPort(m.Address, port), Controller: true})
		}
	}
	return n
}

// completeMetadata fills in what old brokers omit or report incorrectly: the controller, the broker list while
// no topic exists, and the ISR. After a replica rejoins, only its leader and ZooKeeper know that it is in sync
// (KAFKA-1367, fixed in 0.9). Concurrent calls share one ZooKeeper query.
func (s *Session) completeMetadata(ctx context.Context, view *cluster.View) error {
	r := s.Registry()
	if r == nil {
		return nil
	}
	result, err, _ := s.ensemble.Do("", func() (any, error) { return r.View(ctx) })
	if err != nil {
		return fmt.Errorf("read cluster metadata from ZooKeeper: %w", err)
	}
	stored := result.(cluster.View)
	view.Controller = stored.Controller
	for i, p := range view.Partitions {
		if at := slices.IndexFunc(stored.Partitions, func(k cluster.Partition) bool { return k.Key() == p.Key() }); at >= 0 {
			view.Partitions[i].Leader, view.Partitions[i].ISR = stored.Partitions[at].Leader, stored.Partitions[at].ISR
		}
	}
	if len(view.Brokers) == 0 {
		maps.Copy(view.Brokers, stored.Brokers)
	}
	return nil
}
