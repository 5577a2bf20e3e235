package provider

import (
	"time"

	"github.com/pulumi/pulumi-go-provider/infer"

	"weir/infra/provider/internal/lifecycle"
	"weir/infra/stack/carry"
	"weir/provision/monitoring"
)

// Monitoring runs Prometheus with alerting rules on one or two machines and collects metrics from all machines. A
// machine that cannot install the packages is skipped.
type Monitoring struct {
	lifecycle.Resource[MonitoringArgs, *MonitoringArgs, MonitoringState]
}

func newMonitoring(env *Env) *Monitoring {
	return &Monitoring{lifecycle.Resource[MonitoringArgs, *MonitoringArgs, MonitoringState]{
		Env:   env.lifecycle,
		State: func(a MonitoringArgs, seen lifecycle.Seen) MonitoringState { return MonitoringState{a, seen} },
		Args:  func(s *MonitoringState) *MonitoringArgs { return &s.MonitoringArgs },
	}}
}

func (m *Monitoring) descriptor() descriptor { return installed(infer.Resource(m), "cluster") }

// WatchedMachine is a machine that exports metrics.
type WatchedMachine struct {
	// The name of the machine, used in messages.
	Machine string `pulumi:"machine"`
	// The address that Prometheus scrapes.
	Address string `pulumi:"address"`
	// The address that the machine's metrics exporter listens on.
	Listen string `pulumi:"listen"`
	// The data directories on the machine.
	Disks []string `pulumi:"disks,optional"`
	// The SSH connection settings for the machine.
	Connection lifecycle.Connection `pulumi:"connection"`
}

func (m WatchedMachine) place() (string, lifecycle.Connection) { return m.Machine, m.Connection }

// ScrapeTarget is a metrics endpoint.
type ScrapeTarget struct {
	// The name of the Prometheus job, which identifies the source of the metrics.
	Job string `pulumi:"job"`
	// The machine that serves the endpoint.
	Machine string `pulumi:"machine"`
	// The address of the endpoint, as host:port.
	Address string `pulumi:"address"`
}

// MonitoringArgs holds the inputs of the Monitoring resource.
type MonitoringArgs struct {
	// The name of the cluster that owns the machines.
	Cluster string `pulumi:"cluster"`
	// The machines that export metrics.
	Nodes []WatchedMachine `pulumi:"nodes"`
	// The machine that runs Prometheus.
	Home string `pulumi:"home"`
	// A second machine that runs an identical Prometheus server, so that alerts survive the loss of either machine.
	SecondHome *string `pulumi:"secondHome,optional"`
	// Whether Prometheus runs externally. If true, only its configuration files are written to the machine.
	Elsewhere *bool `pulumi:"elsewhere,optional"`
	// Whether the cluster is secured. If true, Prometheus and the machines' exporters accept only the nodes and the
	// addresses in allow.
	Secured *bool `pulumi:"secured,optional"`
	// Further IP addresses and CIDR blocks that may connect. Setting it enables the packet filter in any cluster.
	Allow []string `pulumi:"allow,optional"`
	// How long metrics are retained. Defaults to 15d.
	Retention *string `pulumi:"retention,optional"`
	// The scrape interval in seconds. Defaults to 30.
	IntervalSeconds *float64 `pulumi:"intervalSeconds,optional"`
	// The address of the Alertmanager that receives the alerts, as host:port. Separate several addresses with commas.
	Alertmanager *string `pulumi:"alertmanager,optional"`
	// Whether to install the alert Watchdog, which always fires, for a dead man's switch.
	Watchdog *bool `pulumi:"watchdog,optional"`
	// Overrides by alert name: how long the condition must hold before the alert fires, or off to disable the
	// alert.
	Alerts map[string]string `pulumi:"alerts,optional"`
	// The components other than Kafka to install alerts for: client-certificates, connect, hdfs, spark.
	Parts []string `pulumi:"parts,optional"`
	// Additional endpoints that Prometheus scrapes.
	Targets []ScrapeTarget `pulumi:"targets,optional"`
	// Whether deleting the resource also deletes the stored metrics.
	DeleteData *bool `pulumi:"deleteData,optional"`
	lifecycle.OnMachines
}

// MonitoringState holds the stored state of the Monitoring resource.
type MonitoringState struct {
	MonitoringArgs
	lifecycle.Seen
}

// Spec converts the arguments to a monitoring spec.
func (m *MonitoringArgs) Spec() monitoring.Spec {
	s := monitoring.Spec{Interval: time.Duration(value(m.IntervalSeconds) * float64(time.Second))}
	carry.Copy(&s, m)
	for _, n := range m.Nodes {
		s.Machines = append(s.Machines, monitoring.Machine{Name: n.Machine, Address: n.Address, Listen: n.Listen, Disks: n.Disks})
	}
	for _, t := range m.Targets {
		s.Targets = append(s.Targets, monitoring.Target{Job: t.Job, Machine: t.Machine, Address: t.Address})
	}
	return s
}

func (m *MonitoringArgs) DesiredState() (lifecycle.Targets, error) {
	spec := m.Spec()
	if err := monitoring.Validate(spec).Err(); err != nil {
		return nil, err
	}
	return targetsOf(m.Nodes, spec.States(), nil)
}

func (m *MonitoringArgs) DeletesData() bool { return value(m.DeleteData) }

// Metrics exposes broker and controller metrics to Prometheus. It never restarts a server, so the metrics
// appear after the server's next restart.
type Metrics struct {
	lifecycle.Resource[MetricsArgs, *MetricsArgs, MetricsState]
}

func newMetrics(env *Env) *Metrics {
	return &Metrics{lifecycle.Resource[MetricsArgs, *MetricsArgs, MetricsState]{
		Env:   env.lifecycle,
		State: func(a MetricsArgs, seen lifecycle.Seen) MetricsState { return MetricsState{a, seen} },
		Args:  func(s *MetricsState) *MetricsArgs { return &s.MetricsArgs },
	}}
}

func (m *Metrics) descriptor() descriptor { return installed(infer.Resource(m), "cluster") }

// MetricsNode is a machine that runs a Kafka broker or controller.
type MetricsNode struct {
	// The name of the machine, used in messages.
	Machine string `pulumi:"machine"`
	// The address that the metrics endpoint listens on.
	Listen string `pulumi:"listen"`
	// The systemd units of the machine's broker and controller.
	Units []string `pulumi:"units"`
	// The SSH connection settings for the machine.
	Connection lifecycle.Connection `pulumi:"connection"`
}

func (n MetricsNode) place() (string, lifecycle.Connection) { return n.Machine, n.Connection }

// MetricsArgs holds the inputs of the Metrics resource.
type MetricsArgs struct {
	// The name of the cluster that owns the machines.
	Cluster string `pulumi:"cluster"`
	// The machines that run brokers or controllers.
	Nodes []MetricsNode `pulumi:"nodes"`
	// Computed: the digest of the release.
	Digest *string `pulumi:"digest,optional"`
	lifecycle.OnMachines
}

// MetricsState holds the stored state of the Metrics resource.
type MetricsState struct {
	MetricsArgs
	lifecycle.Seen
}

func (m *MetricsArgs) Software() *lifecycle.Software {
	return &lifecycle.Software{
		Name: monitoring.AgentName, Version: monitoring.AgentVersion, Root: "/opt/weir/" + monitoring.AgentComponent, Property: "nodes",
		Digest: &m.Digest, Lock: builtIn(monitoring.AgentRelease),
	}
}

func (m *MetricsArgs) DesiredState() (lifecycle.Targets, error) {
	agents := monitoring.Agents{Cluster: m.Cluster, Release: m.Software().Release()}
	for _, n := range m.Nodes {
		agents.Nodes = append(agents.Nodes, monitoring.Node{Machine: n.Machine, Listen: n.Listen, Units: n.Units})
	}
	return targetsOf(m.Nodes, agents.States(), nil)
}

// DeletesData returns true, because the metrics agent has no data to keep.
func (m *MetricsArgs) DeletesData() bool { return true }
