package kafka

import (
	"cmp"
	"slices"

	"weir/provision/jvm"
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
