package stack

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	"weir/infra/internal/carry"
	"weir/infra/weir"
	"weir/provision/address"
	"weir/provision/hdfs"
	"weir/provision/inventory"
	"weir/provision/job"
	"weir/provision/kafka"
	"weir/provision/machine"
	"weir/provision/monitoring"
	"weir/provision/spark"
)

// noPrometheus is the value of monitoring.prometheus that selects an external Prometheus server.
const noPrometheus = "none"

func (c *checker) monitoring() {
	m := c.config.Monitoring
	if m == nil {
		return
	}
	if m.Prometheus == "" && len(c.config.Machines) > 0 && !c.broken["monitoring.prometheus"] {
		m.Prometheus = c.config.Machines[0].Name
	}
	if m.Prometheus != noPrometheus {
		c.machineRef("monitoring.prometheus", m.Prometheus)
	}
	for _, p := range monitoring.Validate(c.config.MonitoringSpec()) {
		c.add("monitoring."+p.Path, "%s", p.Message)
	}
	for i, j := range c.config.Jobs {
		if j.Name == exporterJob {
			c.add(fmt.Sprintf("jobs[%d].name", i), "job name %s is reserved when monitoring is enabled; choose a different name", exporterJob)
		}
	}
}

// exportsKafkaMetrics reports whether the brokers and controllers export metrics.
func (c Config) exportsKafkaMetrics() bool { return c.Monitoring != nil && c.Kafka != nil }

// metricsListenAddress returns the address on which a machine serves its metrics.
func (c Config) metricsListenAddress(m Machine) string {
	if c.Kafka != nil {
		return cmp.Or(c.Kafka.Bind, m.Address)
	}
	return m.Address
}

// monitoringHome returns the machine that runs Prometheus, or that holds the configuration files for an
// external server.
func (c Config) monitoringHome() string {
	if c.Monitoring.Prometheus == noPrometheus {
		return c.Machines[0].Name
	}
	return c.Monitoring.Prometheus
}

// MonitoringSpec returns the monitoring spec. c.Monitoring must not be nil.
func (c Config) MonitoringSpec() monitoring.Spec {
	m := c.Monitoring
	s := monitoring.Spec{Cluster: c.Name, Elsewhere: m.Prometheus == noPrometheus}
	carry.Over(&s, m)
	if len(c.Machines) > 0 {
		s.Home = c.monitoringHome()
	}
	var brokers map[string]int32
	var disks []string
	if c.Kafka != nil {
		brokers, disks = c.Kafka.Brokers, c.disks()
	}
	for _, one := range c.Machines {
		watched := monitoring.Machine{Name: one.Name, Address: one.Address, Listen: c.metricsListenAddress(one)}
		if _, broker := brokers[one.Name]; broker {
			watched.Disks = disks
		}
		s.Machines = append(s.Machines, watched)
	}
	if c.Kafka == nil {
		return s
	}
	if c.HDFS != nil {
		s.Parts = append(s.Parts, hdfs.Component)
	}
	if c.Spark != nil && c.Spark.Master == s.Home {
		s.Parts = append(s.Parts, spark.Component)
	}
	for _, n := range c.agents().Nodes {
		for _, unit := range n.Units {
			job, port := monitoring.AgentTarget(unit)
			s.Targets = append(s.Targets, monitoring.Target{Job: job, Machine: n.Machine, Address: address.WithPort(c.addressOf(n.Machine), port)})
		}
	}
	s.Targets = append(s.Targets, monitoring.Target{Job: monitoring.ExporterJob, Machine: s.Home, Address: address.WithPort(c.addressOf(s.Home), monitoring.ExporterPort)})
	return s
}

// prometheus returns the inventory entry for the Prometheus server that weir manages, or nil.
func (c Config) prometheus() *inventory.Monitoring {
	if c.Monitoring == nil || c.Monitoring.Prometheus == noPrometheus {
		return nil
	}
	home := c.monitoringHome()
	m := inventory.Monitoring{Machine: home, Address: address.WithPort(c.addressOf(home), monitoring.ServerPort), Unit: monitoring.ServerUnit}
	if c.Kafka != nil {
		m.Exporter = job.Spec{Name: exporterJob}.Unit()
	}
	return &m
}

// watchers returns the monitoring services in their inventory form, complementing [Config.prometheus].
func (c Config) watchers() (all []inventory.Server) {
	if c.Monitoring == nil {
		return nil
	}
	for _, m := range c.Machines {
		all = append(all, inventory.Server{Name: inventory.MachineMetrics, Machine: m.Name, Unit: monitoring.MachineUnit, Port: monitoring.MachinePort})
	}
	switch home := c.monitoringHome(); {
	case c.Monitoring.Prometheus != noPrometheus:
		all = append(all, inventory.Server{Name: inventory.PrometheusService, Machine: home, Unit: monitoring.ServerUnit, Port: monitoring.ServerPort})
	case c.Kafka != nil:
		all = append(all, inventory.Server{Name: inventory.ExporterService, Machine: home, Unit: job.Spec{Name: exporterJob}.Unit(), Port: monitoring.ExporterPort})
	}
	return all
}

func (c Config) addressOf(machine string) string {
	for _, m := range c.Machines {
		if m.Name == machine {
			return m.Address
		}
	}
	return ""
}

// disks returns the brokers' log directories under /home. All other directories are monitored by default.
// c.Kafka must not be nil.
func (c Config) disks() []string {
	return slices.DeleteFunc(c.KafkaSpec().WithDefaults().Layout.DataDirs(), func(dir string) bool { return !strings.HasPrefix(dir, "/home/") })
}

// agents returns the spec of the metrics agents for brokers and controllers. It has no nodes if they do not
// export metrics.
func (c Config) agents() monitoring.Agents {
	a := monitoring.Agents{Cluster: c.Name, Release: machine.Release{
		Name: monitoring.AgentName, Version: monitoring.AgentVersion, Root: softwareRoot + monitoring.AgentComponent,
	}}
	if !c.exportsKafkaMetrics() {
		return a
	}
	if lock, err := monitoring.AgentRelease(); err == nil {
		a.Release.Digest, _ = lock.Digest() // best effort; without a digest, the release is not inspected
	}
	for _, m := range c.Machines {
		node := monitoring.Node{Machine: m.Name, Listen: c.metricsListenAddress(m)}
		if _, ok := c.Kafka.Brokers[m.Name]; ok {
			node.Units = append(node.Units, kafka.Unit)
		}
		if _, ok := c.Kafka.Controllers[m.Name]; ok {
			node.Units = append(node.Units, kafka.ControllerUnit)
		}
		if len(node.Units) > 0 {
			a.Nodes = append(a.Nodes, node)
		}
	}
	return a
}

// exporterJob is the name of the job that exports consumer group metrics. The name is reserved if monitoring is
// enabled.
const exporterJob = "exporter"

// exporter returns the metrics exporter as a Job, because it is deployed like one.
func (c Config) exporter() Job {
	return Job{Name: exporterJob, Kind: exporterJob, Machine: c.monitoringHome()}
}

// exporterFlags returns the metrics exporter's command-line flags.
func (c Config) exporterFlags() []string {
	var brokers []string
	spec := c.KafkaSpec().WithDefaults()
	for _, b := range spec.Brokers {
		brokers = append(brokers, b.Machine+"="+spec.ClientAddress(b))
	}
	home := Machine{Address: c.addressOf(c.monitoringHome())}
	flags := []string{
		"--brokers=" + strings.Join(brokers, ","), "--members=" + strings.Join(c.quorumMembers(spec), ","),
		"--interval=" + cmp.Or(time.Duration(c.Monitoring.Interval), monitoring.DefaultInterval).String(),
		"--" + metricsFlag + "=" + address.WithPort(c.metricsListenAddress(home), monitoring.ExporterPort),
	}
	if spec.TLS != nil {
		flags = append(flags, fmt.Sprintf("--tls-port=%d", spec.TLS.Port))
	} else if i := slices.IndexFunc(spec.Listeners, kafka.Listener.Encrypted); i >= 0 {
		flags = append(flags, fmt.Sprintf("--tls-port=%d", spec.Listeners[i].Port))
	}
	if c.HDFS != nil {
		flags = append(flags, "--hdfs="+address.WithPort(c.addressOf(c.HDFS.NameNode), hdfs.NameNodeHTTPPort))
	}
	if c.Spark != nil && c.Spark.Master == c.monitoringHome() { // the master's web UI is only reachable locally
		flags = append(flags, "--spark="+c.SparkSpec().MasterConsole())
	}
	if v, _ := kafka.LookUp(spec.Version); !v.Negotiates {
		flags = append(flags, "--kafka-version="+v.Name)
	}
	return flags
}

// quorumMembers returns the members of the metadata quorum, as machine=id for controllers and machine=address
// for ZooKeeper servers.
func (c Config) quorumMembers(spec kafka.Spec) (all []string) {
	controllers, _ := spec.RunningControllers()
	for _, one := range controllers {
		all = append(all, fmt.Sprintf("%s=%d", one.Machine, one.ID))
	}
	switch {
	case len(all) > 0:
	case spec.Mode == kafka.KRaft:
		for _, b := range spec.Brokers {
			all = append(all, fmt.Sprintf("%s=%d", b.Machine, b.ID))
		}
	default:
		for _, m := range c.ZooKeeperSpec().WithDefaults().Members {
			all = append(all, m.Machine+"="+address.WithPort(m.Address, c.ZooKeeper.ClientPort))
		}
	}
	return all
}

// metrics declares the metrics agents. It runs before the brokers are declared, so that they export metrics
// from their first start.
func (d *declaration) metrics() (err error) {
	a := d.cfg.agents()
	if len(a.Nodes) == 0 {
		return nil
	}
	var nodes weir.MetricsNodeArray
	for _, n := range a.Nodes {
		nodes = append(nodes, weir.MetricsNodeArgs{
			Machine: pulumi.String(n.Machine), Listen: pulumi.String(n.Listen), Units: pulumi.ToStringArray(n.Units), Connection: d.connection(n.Machine),
		})
	}
	d.agents, err = weir.NewMetrics(d.ctx, "metrics", &weir.MetricsArgs{Cluster: pulumi.String(a.Cluster), Nodes: nodes}, d.options(a.Nodes[0].Machine, d.hosts...)...)
	if err == nil {
		d.all = append(d.all, d.agents.URN())
	}
	return err
}

// monitoring declares Prometheus and the exporter. Prometheus does not need to wait for the brokers, because
// alerts only fire after a grace period.
func (d *declaration) monitoring() error {
	if d.cfg.Monitoring == nil {
		return nil
	}
	s := d.cfg.MonitoringSpec()
	args := &weir.MonitoringArgs{DeleteData: flag(d.deleteData())}
	carry.Over(args, s)
	if s.Interval > 0 {
		args.IntervalSeconds = pulumi.Float64Ptr(s.Interval.Seconds())
	}
	var nodes weir.WatchedMachineArray
	for _, m := range s.Machines {
		nodes = append(nodes, weir.WatchedMachineArgs{
			Machine: pulumi.String(m.Name), Address: pulumi.String(m.Address), Listen: pulumi.String(m.Listen), Disks: texts(m.Disks), Connection: d.connection(m.Name),
		})
	}
	var targets weir.ScrapeTargetArray
	for _, t := range s.Targets {
		targets = append(targets, weir.ScrapeTargetArgs{Job: pulumi.String(t.Job), Machine: pulumi.String(t.Machine), Address: pulumi.String(t.Address)})
	}
	args.Nodes, args.Targets = nodes, targets
	watched, err := weir.NewMonitoring(d.ctx, "monitoring", args, d.options(s.Home, d.hosts...)...)
	if err != nil {
		return err
	}
	d.all = append(d.all, watched.URN())
	if d.cfg.Kafka == nil {
		return nil
	}
	return d.job(d.cfg.exporter(), []int{monitoring.ExporterPort}, d.cfg.exporterFlags(), append(d.declared[:len(d.declared):len(d.declared)], d.brokers)...)
}
