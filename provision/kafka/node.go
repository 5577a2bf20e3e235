package kafka

import (
	"cmp"
	"maps"
	"slices"

	"weir/provision/machine/jvm"
	"weir/provision/machine/layout"
	"weir/provision/remote/address"
)

const (
	// controllerIDOffset is added to a broker's ID to get the ID of its co-located controller.
	controllerIDOffset = 3000
	// defaultControllerHeap is enough for the metadata of tens of thousands of partitions.
	defaultControllerHeap = "192m"
)

// Roles is a set of the values of process.roles.
type Roles uint8

// The roles of a node. A node in combined mode has both.
const (
	BrokerRole Roles = 1 << iota
	ControllerRole
	CombinedRoles = BrokerRole | ControllerRole
)

// String returns the value of process.roles.
func (r Roles) String() string {
	return [...]string{"", "broker", "controller", "broker,controller"}[r&CombinedRoles]
}

// Node is one Kafka process. A machine runs at most one broker and one dedicated controller.
type Node struct {
	Machine string
	ID      int32
	// Address, Bind, Rack and After have the same meaning as in [Broker].
	Address, Bind, Rack string
	After               []string
	Roles               Roles
	// Temporary marks a controller that exists only during a migration from ZooKeeper.
	Temporary bool
	// Service holds the node's effective heap size, JVM options, directories and settings.
	jvm.Service
}

// IsBroker reports whether the node has the broker role.
func (n Node) IsBroker() bool { return n.Roles&BrokerRole != 0 }

// IsController reports whether the node has the controller role, and so is a voter.
func (n Node) IsController() bool { return n.Roles&ControllerRole != 0 }

// Unit returns the name of the node's systemd unit.
func (n Node) Unit() string {
	if n.IsBroker() {
		return Unit
	}
	return ControllerUnit
}

// bind returns the local address that the node listens on.
func (n Node) bind() string { return cmp.Or(n.Bind, n.Address) }

// Nodes returns the processes that run in the spec's phase: the brokers in order, then the controllers that run
// as separate processes.
func (s Spec) Nodes() []Node {
	s = s.WithDefaults()
	var all []Node
	for _, b := range s.Brokers {
		all = append(all, s.BrokerNode(b))
	}
	if s.HasDedicated() || s.Phase().dedicated() {
		controllers, _ := s.DedicatedControllers()
		for _, c := range controllers {
			all = append(all, s.ControllerNode(c))
		}
	}
	return all
}

// BrokerNode returns the node of a broker, with its machine's overrides applied. The spec's defaults must have been applied.
func (s Spec) BrokerNode(b Broker) Node {
	n := Node{Machine: b.Machine, ID: b.ID, Address: b.Address, Bind: b.Bind, Rack: b.Rack, After: b.After, Roles: BrokerRole}
	n.Service = overrideFor(s.Overrides, b.Machine).applyTo(s.shared().Service)
	if s.Phase() >= Doubled && s.isVoter(b) {
		n.Roles = CombinedRoles
	}
	return n
}

// ControllerNode returns the node of a controller that runs as a separate process. The spec's defaults must have
// been applied.
func (s Spec) ControllerNode(c Controller) Node {
	s = s.shared()
	n := Node{Machine: c.Machine, ID: c.ID, Address: c.Address, Bind: c.Bind, After: c.After, Roles: ControllerRole, Temporary: !s.HasDedicated()}
	n.Service = s.withControllerConfig().Service
	n.Heap, n.Layout, n.Adopt = cmp.Or(s.ControllerHeap, defaultControllerHeap), s.ControllerLayout(), s.Adopt && !n.Temporary
	return n
}

// isVoter reports whether the broker is also a controller once the cluster runs in KRaft mode. The default
// depends only on the IDs, so it survives reordering the machines and losing the state.
func (s Spec) isVoter(b Broker) bool {
	if s.HasDedicated() {
		return false
	}
	if len(s.Voters) > 0 {
		return slices.Contains(s.Voters, b.Machine)
	}
	lower := 0
	for _, other := range s.Brokers {
		if other.ID < b.ID {
			lower++
		}
	}
	return lower < MaxControllers
}

// VotingBrokers returns the brokers that are also controllers once the cluster runs in KRaft mode, in order.
func (s Spec) VotingBrokers() []Broker {
	return slices.DeleteFunc(slices.Clone(s.Brokers), func(b Broker) bool { return !s.isVoter(b) })
}

// BrokerOnly returns the machines whose brokers are not voters in a cluster without dedicated controllers, in order.
func (s Spec) BrokerOnly() (machines []string) {
	for _, b := range s.Brokers {
		if !s.HasDedicated() && !s.isVoter(b) {
			machines = append(machines, b.Machine)
		}
	}
	return machines
}

// observesBrokers reports whether n is a broker-only node in a cluster whose controllers run on other brokers.
func (s Spec) observesBrokers(n Node) bool {
	return n.IsBroker() && !s.HasDedicated() && !s.isVoter(Broker{Machine: n.Machine, ID: n.ID})
}

// BootstrapControllers returns the addresses in a node's controller.quorum.bootstrap.servers.
func (s Spec) BootstrapControllers(n Node) []string {
	all := s.ControllerAddresses()
	if s.observesBrokers(n) {
		slices.Sort(all) // a change restarts the node, so the order of the machines must not matter
	}
	for _, at := range s.formerControllers {
		if !slices.Contains(all, at) {
			all = append(all, at)
		}
	}
	return all
}

// WithFormerControllers returns the spec whose nodes also bootstrap from the given host:port addresses. During a
// role change, none of the declared controllers may be a voter yet.
func (s Spec) WithFormerControllers(addresses []string) Spec {
	s.formerControllers = addresses
	return s
}

// ExpectedVoters returns the controllers of a KRaft cluster, whether dedicated or in combined mode.
func (s Spec) ExpectedVoters() []Controller {
	all := slices.Clone(s.Controllers)
	for _, b := range s.VotingBrokers() {
		all = append(all, Controller{Machine: b.Machine, ID: b.ID, Address: b.Address, Bind: b.Bind})
	}
	return all
}

// On returns the spec as one node sees it: Heap, JVMOptions, Layout and Config are the node's. Methods that take
// another broker or controller still use that node's settings.
func (s Spec) On(n Node) Spec {
	shared := s.shared().Service
	s.Service, s.sharedService = n.Service, &shared
	return s
}

// shared is the inverse of [Spec.On].
func (s Spec) shared() Spec {
	if s.sharedService != nil {
		s.Service, s.sharedService = *s.sharedService, nil
	}
	return s
}

// adminAddress returns the host:port address at which weir and Kafka's tools reach a node.
func (s Spec) adminAddress(n Node) string {
	if n.IsBroker() {
		return address.WithPort(n.Address, s.AdminListener().Port)
	}
	_, port := s.DedicatedControllers()
	return address.WithPort(n.Address, port)
}

// MaxControllers is the maximum number of voters, whether dedicated or in combined mode. Every additional voter
// slows down metadata changes, and the Kafka documentation recommends three or five.
const MaxControllers = 5

// applyTo returns the service with the override's settings. It does not modify the service's Config.
func (o Override) applyTo(s jvm.Service) jvm.Service {
	s.Heap, s.JVMOptions = cmp.Or(o.Heap, s.Heap), cmp.Or(o.JVMOptions, s.JVMOptions)
	s.Layout = s.Layout.On(o.DataDirs...)
	if len(o.Config) > 0 {
		merged := maps.Clone(o.Config)
		for key, value := range s.Config {
			if _, overridden := merged[key]; !overridden {
				merged[key] = value
			}
		}
		s.Config = merged
	}
	return s
}

// overrideFor merges the overrides that list a machine into one. Later ones take precedence.
func overrideFor(all []Override, machine string) (merged Override) {
	merged.Config = map[string]string{}
	for _, o := range all {
		if !slices.Contains(o.Machines, machine) {
			continue
		}
		merged.Heap, merged.JVMOptions = cmp.Or(o.Heap, merged.Heap), cmp.Or(o.JVMOptions, merged.JVMOptions)
		if len(o.DataDirs) > 0 {
			merged.DataDirs = o.DataDirs
		}
		maps.Copy(merged.Config, o.Config)
	}
	return merged
}

// ControllerID returns the node ID of the controller that is co-located with the given broker.
func ControllerID(broker int32) int32 { return broker + controllerIDOffset }

// ControllerLayout returns the directories of a dedicated controller. They are outside the broker's log
// directory, because the broker treats every subdirectory there as a partition.
func (s Spec) ControllerLayout() layout.Layout {
	l := layout.Default(Component + "-controller")
	l.User, l.Home, l.ConfigDir = s.Layout.User, s.Layout.Home, s.Layout.ConfigDir
	l.DataDir = cmp.Or(s.ControllerDataDir, l.DataDir)
	return l
}

// DedicatedControllers returns the controllers that run as separate processes, and their port. These are the
// declared controllers or, during a ZooKeeper migration, one temporary controller per future voter.
func (s Spec) DedicatedControllers() (all []Controller, port int) {
	if s.HasDedicated() {
		return s.Controllers, s.ControllerPort
	}
	for _, b := range s.VotingBrokers() {
		all = append(all, b.migrationController())
	}
	return all, MigrationPort
}

// RunningControllers returns the dedicated controllers that should currently be running, and their port: the
// declared controllers, or the temporary controllers of a migration that can still be rolled back.
func (s Spec) RunningControllers() (all []Controller, port int) {
	if s = s.WithDefaults(); s.HasDedicated() || s.Phase() == Migrated {
		return s.DedicatedControllers()
	}
	return nil, 0
}

// migrationController returns the temporary controller that runs on the broker's machine during a ZooKeeper
// migration.
func (b Broker) migrationController() Controller {
	return Controller{Machine: b.Machine, ID: ControllerID(b.ID), Address: b.Address, Bind: b.Bind, After: b.After}
}

// ControllerAddress returns the host:port address of a dedicated controller.
func (s Spec) ControllerAddress(host string) string {
	return address.WithPort(host, s.WithDefaults().ControllerPort)
}

// ControllerAddresses returns the host:port addresses of the controllers.
func (s Spec) ControllerAddresses() []string {
	var addrs []string
	for _, port := range s.controllerPorts() {
		for _, c := range s.ExpectedVoters() {
			addrs = append(addrs, address.WithPort(c.Address, port))
		}
	}
	return addrs
}

func (s Spec) controllerPorts() []int {
	switch p := s.Phase(); {
	case s.HasDedicated() || p > Doubled:
		return []int{s.ControllerPort}
	case p == Doubled:
		return []int{s.ControllerPort, MigrationPort}
	}
	return []int{MigrationPort}
}
