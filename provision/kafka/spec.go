// Package kafka defines the desired state of a Kafka cluster's brokers, controllers and topics.
//
// [States] is a pure function: the same spec always yields the same machine states. The subpackages query and
// modify a running cluster.
//
// A cluster is a set of nodes, each with its roles and settings. [Spec.Nodes] derives them from the spec's
// brokers and controllers. Likewise, [Spec.Endpoints] derives the one list of listeners that they serve.
//
// Authentication is supported only in KRaft mode; see [Security]. A KRaft cluster runs either in combined mode
// or with separate controller processes. The latter are either declared, or run temporarily on each broker's
// machine during a migration from ZooKeeper; see [Phase].
//
// This package is not part of weir's public API.
package kafka

import (
	"slices"
	"strings"

	"weir/provision/address"
	"weir/provision/jvm"
	"weir/provision/layout"
	"weir/provision/plugin"
)

// Unit is the name of the broker's systemd unit.
const Unit = "weir-kafka.service"

// Main is the broker's Java main class.
const Main = "kafka.Kafka"

// Component is the name under which the brokers appear in a machine's manifest.
const Component = "kafka"

// DefaultVersion is the last Kafka version that supports ZooKeeper, which the article's cluster uses.
const DefaultVersion = "3.9.2"

// Newest is the newest Kafka version that weir supports. New clusters use it.
const Newest = "4.4.0"

// The controller listener and its default port. Temporary migration controllers use MigrationPort, because the
// brokers take over the default port when they switch to combined mode.
const (
	ControllerListener    = "CONTROLLER"
	DefaultControllerPort = 9093
	MigrationPort         = 9095
)

// Spec describes a cluster's brokers and controllers. Zero fields take their documented defaults.
type Spec struct {
	// Cluster is the name of the cluster that owns the machines.
	Cluster string
	// Version is the Kafka version; see [LookUp]. The default is DefaultVersion.
	Version string
	// Mode selects where the metadata is stored. The default is ZooKeeper. In KRaft mode, the ZooKeeper and
	// Chroot fields are empty, unless the cluster is migrating and can still roll back; see [Migrated].
	Mode    Mode
	Brokers []Broker
	// Controllers lists the dedicated controllers, which may share a machine with a broker. If it is empty, a
	// KRaft cluster runs in combined mode.
	Controllers []Controller
	// Voters lists the machines whose brokers are also controllers. It cannot be combined with Controllers. The
	// default is the MaxControllers brokers with the lowest IDs.
	Voters []string
	// ControllerDataDir is the metadata directory of the dedicated controllers, and ControllerHeap is their
	// heap size, such as "512m". The defaults are a separate controller directory and 192m.
	ControllerDataDir, ControllerHeap string
	// ZooKeeper lists the ensemble's client addresses as host:port. Chroot is the optional znode path under
	// which the cluster stores its data, such as "/kafka".
	ZooKeeper []string
	Chroot    string
	// ControllerPort and ControllerProtocol are the port and security protocol of the controller listener. The
	// defaults are DefaultControllerPort and Plaintext.
	ControllerPort     int
	ControllerProtocol string
	// Listeners lists the listeners of every broker. The default is PLAINTEXT on port 9092. Jobs use the first
	// listener, as does inter-broker traffic unless TLS is enabled.
	Listeners []Listener
	// ExternalListeners lists further listeners of every broker, which have their own advertised addresses.
	ExternalListeners []ExternalListener
	// Secrets holds settings like those in Config, but only the service user can read their values.
	Secrets map[string]string
	// ControllerConfig overrides settings in Config for dedicated controllers.
	ControllerConfig map[string]string
	// Overrides replaces settings for some brokers. Later entries take precedence; see [Spec.BrokerNode].
	Overrides []Override
	// LogLevels maps logger names to their level on all brokers and controllers; see [Version.LogLevels].
	LogLevels map[string]string
	// TLS, if not nil, adds two encrypted listeners.
	TLS *TLS
	// Security, if not nil, requires every client to authenticate with a certificate or password. It requires
	// TLS.
	Security *Security
	// Plugins lists the plugins that Release contains; see [WithPlugins].
	Plugins []plugin.Plugin

	Inputs[string, bool, int]
	// Service configures each broker's process. Its Config is merged into server.properties.
	jvm.Service

	// transitional is the intermediate migration phase, if any. If it is unset, the phase is derived from Mode.
	transitional Phase
	// formerControllers lists additional bootstrap controllers; see [Spec.WithFormerControllers].
	formerControllers []string
	// sharedService holds the cluster-wide Service while that field holds one node's; see [Spec.On].
	sharedService *jvm.Service
}

// Inputs holds the settings that are copied into a [Spec] unchanged from the kafka section of a stack file or
// from the Kafka resource. Both embed it, so a new setting is declared only here, and its comment becomes the
// user documentation. The string, boolean and number types are type parameters because Pulumi represents unset
// values with pointers.
type Inputs[Text, Flag, Number any] struct {
	// RaiseLevels finalizes upgrades automatically by raising the feature levels to match the installed Kafka
	// version. This happens on the next up after the one that upgrades the software, and cannot be undone.
	RaiseLevels Flag `yaml:"raiseLevels" pulumi:"raiseLevels,optional" json:",omitempty"`
}

// Broker describes one broker.
type Broker struct {
	Machine string
	// ID is the unique, non-negative broker.id. It is stored with the broker's data and cannot change.
	ID int32
	// Address is the host that is advertised to clients and other brokers, without a port.
	Address string
	// Bind is the local address to listen on if it differs from Address, for example "0.0.0.0" behind NAT.
	Bind string
	// Rack is broker.rack, the machine's failure domain. It must be set on all brokers or on none. Kafka
	// spreads the replicas of new topics across racks.
	Rack string
	// After lists the units on the same machine that start before the broker, such as ZooKeeper.
	After []string
}

// Controller describes a dedicated controller.
type Controller struct {
	Machine string
	// ID is the node.id, which must be unique across brokers and controllers.
	ID int32
	// Address is the host that is advertised to brokers and other controllers, without a port. Bind has the
	// same meaning as [Broker.Bind].
	Address, Bind string
	// After lists the units on the same machine that start before the controller.
	After []string
}

// WithDefaults returns a copy of the spec with defaults applied to its unset fields.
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

// version returns the brokers' Kafka version, restricted to the cluster's mode.
func (s Spec) version() Version {
	v, _ := LookUp(s.Version) // Validate rejects unknown versions
	return v.In(s.Mode)
}

// Bootstrap returns the host:port addresses that weir and Kafka's tools use to reach the brokers, in broker
// order. Clients of an unauthenticated cluster use the same addresses.
func (s Spec) Bootstrap() []string {
	addrs := make([]string, len(s.Brokers))
	for i, b := range s.Brokers {
		addrs[i] = s.ClientAddress(b)
	}
	return addrs
}

// Open reports whether any listener has neither encryption nor authentication, so that anyone who can reach its
// port has full access. weir warns users about this.
func (s Spec) Open() bool {
	return slices.ContainsFunc(s.WithDefaults().Endpoints().Of(OnBrokers), func(e Endpoint) bool { return e.Protocol == Plaintext })
}

// replicas returns the default replication factor: three, or the number of brokers if there are fewer.
func (s Spec) replicas() int { return min(3, len(s.Brokers)) }

// ConfigFile returns the path of server.properties, which is the same on every machine.
func (s Spec) ConfigFile() string {
	return s.WithDefaults().Layout.ConfigDir + "/server.properties"
}

// connect returns the zookeeper.connect value.
func (s Spec) connect() string { return strings.Join(s.ZooKeeper, ",") + s.Chroot }

// ClientAddress returns the broker's host:port entry in [Spec.Bootstrap].
func (s Spec) ClientAddress(b Broker) string {
	s = s.WithDefaults()
	if s.Security != nil && s.TLS != nil {
		return address.WithPort(b.Address, s.TLS.BrokersPort)
	}
	return address.WithPort(b.Address, s.Listeners[0].Port)
}
