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
	"cmp"
	"maps"
	"slices"
	"strings"

	"weir/provision/kafka/internal/tokens"
	"weir/provision/kafka/listener"
	"weir/provision/kafka/security/certificate"
	"weir/provision/machine/jvm"
	"weir/provision/machine/layout"
	"weir/provision/release/plugin"
	"weir/provision/remote/address"
)

// The types of a spec's listeners and of its identity provider.
type (
	Listener         = listener.Listener
	ExternalListener = listener.External
	OAuth            = tokens.Provider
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
	// ZooKeeper lists the ensemble's client addresses as host:port.
	ZooKeeper []string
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
	// Overrides replaces settings for some brokers. Later entries take precedence; see [Spec.BrokerNode].
	Overrides []Override
	// TLS, if not nil, adds two encrypted listeners.
	TLS *TLS
	// Security, if not nil, requires every client to authenticate with a certificate or password. It requires
	// TLS.
	Security *Security
	// Plugins lists the plugins that Release contains; see [WithPlugins].
	Plugins []plugin.Plugin

	Options
	// Service configures each broker's process. Its Config is merged into server.properties.
	jvm.Service

	// transitional is the intermediate migration phase, if any. If it is unset, the phase is derived from Mode.
	transitional Phase
	// formerControllers lists additional bootstrap controllers; see [Spec.WithFormerControllers].
	formerControllers []string
	// sharedService holds the cluster-wide Service while that field holds one node's; see [Spec.On].
	sharedService *jvm.Service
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
		s.Listeners = []Listener{listener.Default()}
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
	return address.WithPort(b.Address, s.AdminListener().Port)
}

// Declared returns the user's settings, including secrets.
func (s Spec) Declared() map[string]string {
	all := maps.Clone(s.Config)
	if all == nil {
		all = map[string]string{}
	}
	maps.Copy(all, s.Secrets)
	return all
}

// TLS holds the ports and certificates of the encrypted listeners.
type TLS struct {
	// Port is the client port and BrokersPort is the inter-broker port. Both have defaults.
	Port, BrokersPort int
	// Authority is the CA certificate, and Certificates holds each broker's private key and certificate by
	// machine name, all PEM-encoded. If one is omitted, the machine keeps its existing file.
	Authority    string
	Certificates map[string]string
	// AuthorityKey is the CA's private key. Every machine has a root-only copy, so that the CA survives the
	// loss of the stack's state. Root on a broker can already read and modify all data.
	AuthorityKey string

	// AuthorityMark identifies the CA when its certificate is not available.
	AuthorityMark string
	// PlainInterBroker keeps inter-broker traffic on plaintext until all brokers have the TLS listener.
	PlainInterBroker bool
}

func (t TLS) withDefaults() *TLS {
	t.Port, t.BrokersPort = cmp.Or(t.Port, DefaultTLSPort), cmp.Or(t.BrokersPort, DefaultBrokersPort)
	if t.Authority != "" {
		t.AuthorityMark = certificate.ShortFingerprint(t.Authority)
	}
	return &t
}

// Security enables authentication on every listener and denies any request that no ACL allows.
type Security struct {
	// Port is the port for SASL/SCRAM clients. The default is DefaultPasswordsPort.
	Port int
	// Stage tracks the progress of enabling or disabling authentication on a running cluster.
	Stage Stage
	// Disabling is true if the stage is part of disabling authentication.
	Disabling bool
	// OAuth, if not nil, lets clients authenticate with tokens on the SASL listeners.
	OAuth *OAuth
}

// Stage is a step in enabling authentication on a running cluster. Every node must have the listeners of one
// stage before any node uses them in the next.
type Stage int

const (
	// Closed is the final stage, in which unauthenticated clients are rejected.
	Closed Stage = iota
	// Opened is the stage in which all listeners exist and every request is allowed. Nodes still connect to the
	// controllers over plaintext.
	Opened
	// Moved is like Opened, except that nodes connect to the controllers over mTLS.
	Moved
)

func (s Security) withDefaults() *Security {
	s.Port = cmp.Or(s.Port, DefaultPasswordsPort)
	return &s
}

// AtStage returns a copy of the spec for the given stage.
func (s Spec) AtStage(stage Stage) Spec {
	security := *s.Security
	security.Stage = stage
	s.Security, s.ControllerPort = &security, 0
	return s.WithDefaults()
}

// HasAuthorizer reports whether the brokers enforce ACLs.
func (s Spec) HasAuthorizer() bool { return s.Security != nil || s.Config[authorizerKey] != "" }

// admitsAll reports whether unauthenticated clients have full access.
func (s Spec) admitsAll() bool { return s.Security == nil || s.Security.Stage != Closed }

// Override replaces some of the spec's settings for the brokers on the given machines. Empty fields replace
// nothing. It does not apply to dedicated controllers, even on the same machines.
type Override struct {
	Machines []string
	// Heap and JVMOptions have the same meaning as in [jvm.Service].
	Heap, JVMOptions string
	// DataDirs replaces all log directories.
	DataDirs []string
	// Config is merged into the spec's Config; see [MustBeShared].
	Config map[string]string
}

// oauth returns the identity provider, or nil if the cluster does not use OAuth.
func (s Spec) oauth() *OAuth {
	if s.Security == nil {
		return nil
	}
	return s.Security.OAuth
}

// HasDedicated reports whether the spec declares dedicated controllers.
func (s Spec) HasDedicated() bool { return len(s.Controllers) > 0 }

// StaticQuorum reports whether the voters are listed in the configuration.
func (s Spec) StaticQuorum() bool { return s.Config[VotersKey] != "" }

// withControllerConfig returns the spec with the controller-specific overrides applied to Config.
func (s Spec) withControllerConfig() Spec {
	if len(s.ControllerConfig) > 0 {
		s.Config = maps.Clone(s.Config)
		if s.Config == nil {
			s.Config = map[string]string{}
		}
		maps.Copy(s.Config, s.ControllerConfig)
	}
	return s
}

func (s Spec) ControllerFile() string { return s.Layout.ConfigDir + "/controller.properties" }
