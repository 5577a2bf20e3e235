// Package connect derives the machine states of Kafka Connect workers, and gates their rolling restart. Its
// subpackages declare, deploy and inspect the connectors that run on the workers.
//
// The key of the REST API's CA is also on the workers' machines, because workers with different CAs reject each other during
// a rolling restart. The release always includes MirrorMaker, so that removing a mirror during a failover restarts no
// worker.
//
// A timer on each worker restarts failed tasks and writes their metrics. The exporter would need a REST certificate for
// that, and an extension inside the worker could not report that the worker is down.
//
// This package is not part of weir's public API.
package connect

import (
	"cmp"
	"slices"
	"strings"

	"weir/provision/connect/connector"
	"weir/provision/connect/rest"
	"weir/provision/inventory"
	"weir/provision/kafka"
	"weir/provision/kafka/access"
	"weir/provision/kafka/security/certificate"
	"weir/provision/machine"
	"weir/provision/machine/jvm"
	"weir/provision/machine/layout"
	"weir/provision/machine/properties"
	"weir/provision/machine/systemd"
	"weir/provision/problem"
	"weir/provision/release/plugin"
)

const (
	// Component is the name of the component, and of its service.
	Component = "connect"
	// Unit runs a worker. Timer starts the supervisor, which restarts the worker's failed tasks.
	Unit           = "weir-connect.service"
	Timer          = "weir-connect-supervisor.timer"
	supervisorUnit = "weir-connect-supervisor.service"

	// DefaultPort is the port of the REST API, and DefaultHeap is a worker's maximum heap size.
	DefaultPort = 8083
	DefaultHeap = "512m"

	// ExactlyOnceKey is the worker setting that makes source connectors write in transactions.
	ExactlyOnceKey = "exactly.once.source.support"
)

// Spec describes the workers of one cluster. Zero fields take their documented defaults.
type Spec struct {
	Cluster string
	Workers []jvm.Node
	// KafkaVersion is the version of the release that the workers run.
	KafkaVersion string
	Release      machine.Release
	// Bootstrap lists the brokers, as host:port.
	Bootstrap []string
	// Login holds the workers' Kafka credentials as Java client properties. It is empty if the brokers do not
	// require authentication.
	Login string
	// Port defaults to DefaultPort, and Heap to DefaultHeap. JVMOptions replaces the garbage collector's settings.
	Port             int
	Heap, JVMOptions string
	// Config is merged into worker.properties.
	Config  map[string]string
	Plugins []plugin.Plugin
	// CA and CAKey belong to the REST API's CA, and Certificates holds each worker's certificate by machine. It
	// is not the cluster's CA, because Connect accepts every certificate that its CA has signed.
	CA, CAKey    string
	Certificates map[string]certificate.Pair
}

// WithDefaults returns s with empty fields set to their defaults.
func (s Spec) WithDefaults() Spec {
	s.Port, s.Heap = cmp.Or(s.Port, DefaultPort), cmp.Or(s.Heap, DefaultHeap)
	return s
}

// Validate returns all problems with s.
func Validate(s Spec) (p problem.List) {
	if s.Cluster == "" {
		p.Add("cluster", "is required")
	}
	if len(s.Workers) == 0 {
		p.Add("workers", "at least one worker is required")
	}
	jvm.ValidateNodes("workers", s.Workers, &p)
	if v, known := kafka.LookUp(s.KafkaVersion); !known || !v.Features.Has(kafka.Transactions) {
		p.Add("version", "Kafka Connect requires Kafka 3.9 or later, got %q", s.KafkaVersion)
	}
	if len(s.Bootstrap) == 0 {
		p.Add("bootstrap", "at least one broker is required")
	}
	if s.Port < 0 || s.Port > 65535 {
		p.Add("port", "must be between 1 and 65535, got %d", s.Port)
	}
	systemd.CheckHeap("heap", s.Heap, &p)
	systemd.CheckJVMOptions("jvmOptions", s.JVMOptions, &p)
	properties.Check("config", s.Config, reserved, &p)
	if providers, set := s.Config["config.providers"]; set && !slices.Contains(strings.Split(strings.ReplaceAll(providers, " ", ""), ","), "file") {
		p.Add(`config["config.providers"]`, "must include file, which resolves the credentials and secrets")
	}
	validatePlugins(s.Plugins, &p)
	return p
}

// reserved returns advice for a worker setting that cannot be overridden, and "" for any other.
func reserved(key string) string {
	switch {
	case key == "plugin.path":
		return "use connect.plugins instead"
	case key == "listeners", strings.HasPrefix(key, "listeners."), key == "admin.listeners", strings.HasPrefix(key, "rest.advertised."):
		return "only the port of the REST API can be changed, with connect.port"
	case key == "group.id", key == "bootstrap.servers", strings.HasSuffix(key, ".storage.topic"), strings.HasPrefix(key, "config.providers.file."):
		return "remove it"
	}
	return ""
}

// Topics returns the workers' internal topics without a replication factor. The partition counts are Kafka's
// defaults, except that 5 partitions are enough for the offsets.
func Topics() []kafka.Topic {
	compacted := func(name string, partitions int32) kafka.Topic {
		return kafka.Topic{Name: name, Partitions: partitions, Config: map[string]string{"cleanup.policy": "compact"}}
	}
	return []kafka.Topic{compacted(connector.ConfigsTopic, 1), compacted(connector.OffsetsTopic, 5), compacted(connector.StatusTopic, 5)}
}

// ACLs returns the ACLs that the workers need without any connector.
func ACLs() []access.ACL { return connector.WorkerPermissions().ACLs() }

// Inventory describes the workers to the commands.
func (s Spec) Inventory() *inventory.Connect {
	c := &inventory.Connect{Port: s.WithDefaults().Port}
	for _, w := range s.Workers {
		c.Workers = append(c.Workers, w.Machine)
	}
	return c
}

// NewClient returns a client for the workers of a cluster that has them. on returns a machine by name.
func NewClient(c inventory.Cluster, on func(machine string) rest.Machine) *rest.Client {
	var workers []rest.Worker
	for _, name := range c.Connect.Workers {
		m, _ := c.Machine(name) // an unknown machine fails when it is dialed
		workers = append(workers, rest.NewWorker(name, m.Address, c.Connect.Port, on(name)))
	}
	return rest.NewClient(workers)
}

// dirs returns the workers' user and directories.
func dirs() layout.Layout { return layout.Default(Component) }
