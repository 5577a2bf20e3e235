// Package kafka says what the brokers, controllers and topics of a Kafka cluster should be.
//
// [States] is pure: the same spec gives the same machine states. The packages below ask a running
// cluster and change it.
//
// Limits: only clusters without ZooKeeper can ask who connects: see [Security]. There, either every broker is a controller too, or
// the controllers are processes of their own: declared ones, or one beside each broker during the
// migration from ZooKeeper to KRaft; see [Phase].
package kafka

import (
	"strings"

	"weir/provision/address"
	"weir/provision/jvm"
	"weir/provision/layout"
)

// Unit is the name of the service on every broker's machine.
const Unit = "weir-kafka.service"

// Main is the main class of a broker.
const Main = "kafka.Kafka"

// Component is the name of the brokers in a machine's manifest.
const Component = "kafka"

// DefaultVersion is the last version that runs with ZooKeeper, as the article's cluster
// does.
const DefaultVersion = "3.9.2"

// Newest is the newest version that weir supports, the one for new clusters.
const Newest = "4.4.0"

// The listener by which controllers reach each other, and its port. Controllers that run
// beside the brokers have another port: the brokers are to have the first one later.
const (
	ControllerListener    = "CONTROLLER"
	DefaultControllerPort = 9093
	MigrationPort         = 9095
)

// Spec describes a cluster's brokers. Fields that are zero take the defaults named.
type Spec struct {
	// Cluster owns the machines.
	Cluster string
	// Version is Kafka's (DefaultVersion); see Supported.
	Version string
	// Mode says who keeps the metadata (ZooKeeper). With KRaft the brokers do, as
	// controllers, and ZooKeeper and Chroot are empty. Where they are not, the cluster
	// comes from there, and can go back: see [Migrated].
	Mode    Mode
	Brokers []Broker
	// Controllers keep the metadata as processes of their own, on machines with a broker or
	// without. Where there are none, each broker of KRaft is a controller too.
	Controllers []Controller
	// ControllerDataDir is the directory in which they keep the metadata, and
	// ControllerHeap their heap, "512m"; where these are empty, they have a directory of
	// their own and 192m.
	ControllerDataDir, ControllerHeap string
	// ZooKeeper are the ensemble's client addresses, host:port; Chroot is the
	// path below which this cluster keeps everything ("/kafka"), empty for none.
	ZooKeeper []string
	Chroot    string
	// ControllerPort is the port of the controllers (DefaultControllerPort), and ControllerProtocol the security
	// protocol there (Plaintext).
	ControllerPort     int
	ControllerProtocol string
	// Listeners has the listeners of every broker (one, PLAINTEXT on 9092). Jobs use the
	// first, and so do brokers among themselves where they have no TLS.
	Listeners []Listener
	// Secrets are settings like those of Config whose values only the servers' user reads.
	Secrets map[string]string
	// ControllerConfig has the settings of dedicated controllers that differ from Config.
	ControllerConfig map[string]string
	// TLS adds two listeners with encryption; nil adds none.
	TLS *TLS
	// Security closes the cluster to everybody without a certificate or a password; nil
	// leaves it open. It needs TLS.
	Security *Security

	Inputs[string, bool, int]
	// Service says how each broker runs; its Config is merged into server.properties.
	jvm.Service

	// between is a phase on the way from one mode to the other; else Mode says it.
	transitional Phase
}

// Inputs are the settings that a [Spec] has as they are declared, in the section kafka of a stack file or by the resource
// Kafka. Both embed them, so that a new setting is declared here alone. Its comment describes it to their users. Pulumi
// tells what is not set by pointers: the types of texts, flags and numbers are parameters.
type Inputs[Text, Flag, Number any] struct {
	// RaiseLevels has the feature levels follow the software, which cannot be undone: the up after the
	// one that upgrades it raises them.
	RaiseLevels Flag `yaml:"raiseLevels" pulumi:"raiseLevels,optional" json:",omitempty"`
}

// Broker is one broker.
type Broker struct {
	Machine string
	// ID is its broker.id, 0 or more, unique; its data carries it for ever.
	ID int32
	// Address is the one for the other brokers and the clients, without a port.
	Address string
	// Bind is the local address to listen on where it is not Address, as with address
	// translation ("0.0.0.0").
	Bind string
	// Rack is broker.rack: what fails as a whole with the machine. All brokers have one,
	// or none; Kafka spreads the copies of new topics over them.
	Rack string
	// After are units of the same machine that start before it, as ZooKeeper's.
	After []string
}

// Controller is a dedicated controller.
type Controller struct {
	Machine string
	// ID is its node.id: no broker and no other controller has it.
	ID int32
	// Address is the one for the brokers and the other controllers, without a port, and Bind
	// as a broker's.
	Address, Bind string
	// After are units of the same machine that start before it.
	After []string
}

// WithDefaults returns the spec with every field set that has a default.
func (s Spec) WithDefaults() Spec {
	if s.Version == "" {
		s.Version = DefaultVersion
	}
	if len(s.Listeners) == 0 {
		s.Listeners = []Listener{{Name: Plaintext, Protocol: Plaintext, Port: defaultPort}}
	}
	if s.Mode == "" {
		s.Mode = ZooKeeper
	}
	if s.Security != nil {
		s.Security = s.Security.withDefaults()
	}
	if s.Mode == KRaft && s.ControllerPort == 0 {
		s.ControllerPort = s.ControllerListener().Port
	}
	if s.TLS != nil {
		s.TLS = s.TLS.withDefaults()
	}
	s.Layout = s.Layout.Or(layout.Default(Component))
	return s
}

// version returns the features of the brokers in their cluster's mode.
func (s Spec) version() Version { return versions[s.Version].In(s.Mode) }

// Bootstrap returns the addresses, host:port, by which weir and Kafka's tools reach the brokers,
// in their order. Clients of an open cluster use them too.
func (s Spec) Bootstrap() []string {
	addrs := make([]string, len(s.Brokers))
	for i, b := range s.Brokers {
		addrs[i] = s.ClientAddress(b)
	}
	return addrs
}

// Open says that some listener uses neither encryption nor authentication: everybody who
// reaches its port may read and write everything. Users are warned.
func (s Spec) Open() bool {
	for _, l := range s.WithDefaults().openListeners() {
		if l.Protocol == Plaintext {
			return true
		}
	}
	return false
}

// replicas is the default replication factor: three where there are as many brokers.
func (s Spec) replicas() int { return min(3, len(s.Brokers)) }

// ConfigFile is the path of server.properties on every machine.
func (s Spec) ConfigFile() string {
	return s.WithDefaults().Layout.ConfigDir + "/server.properties"
}

// connect is zookeeper.connect.
func (s Spec) connect() string { return strings.Join(s.ZooKeeper, ",") + s.Chroot }

// ClientAddress returns the address of a broker that [Spec.Bootstrap] has, host:port.
func (s Spec) ClientAddress(b Broker) string {
	s = s.WithDefaults()
	if s.Security != nil && s.TLS != nil {
		return address.WithPort(b.Address, s.TLS.BrokersPort)
	}
	return address.WithPort(b.Address, s.Listeners[0].Port)
}
