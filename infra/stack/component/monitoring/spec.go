package monitoring

import (
	"slices"
	"strings"

	"weir/infra/stack/carry"
	"weir/infra/stack/component/jobs"
	"weir/infra/stack/config"
	"weir/provision/kafka"
	"weir/provision/machine"
	"weir/provision/monitoring"
	"weir/provision/remote/address"
)

// exportsKafkaMetrics reports whether the brokers and controllers export metrics.
func exportsKafkaMetrics(c config.Config) bool { return c.Monitoring != nil && c.Kafka != nil }

// secured reports whether the config restricts who can list the topics and groups in Kafka. With custom listeners,
// one that is not in plaintext is enough.
func secured(c config.Config) bool {
	if c.Kafka == nil {
		return false
	}
	protected := func(l config.Listener) bool { return l.Protocol != kafka.Plaintext }
	return c.Kafka.Security != nil || slices.ContainsFunc(c.Kafka.Listeners, protected)
}

// homeMachines returns the machines that run the exporter and Prometheus, or that hold the configuration files
// for an external server. There are at most maxHomes, even if the config is invalid.
func homeMachines(c config.Config) []string {
	switch m := c.Monitoring; {
	case len(m.Machines) > 0:
		return m.Machines[:min(len(m.Machines), maxHomes)]
	case m.Prometheus != noPrometheus && m.Prometheus != "":
		return []string{m.Prometheus}
	case len(c.Machines) > 0:
		return []string{c.Machines[0].Name}
	}
	return nil
}

// maxHomes is the maximum length of monitoring.machines.
const maxHomes = 2

// baseSpec returns the monitoring spec without the parts and targets of other components.
func baseSpec(c config.Config) monitoring.Spec {
	m := c.Monitoring
	s := monitoring.Spec{Cluster: c.Name, Elsewhere: m.Prometheus == noPrometheus}
	s.Secured = secured(c) && !needsAllow(c) // a repair, which needs no allow, must not stop the scrapes
	carry.Copy(&s, m)
	homes := homeMachines(c)
	if len(homes) > 0 {
		s.Home = homes[0]
	}
	if len(homes) > 1 {
		s.SecondHome = homes[1]
	}
	var brokers map[string]int32
	if c.Kafka != nil {
		brokers = c.Kafka.Brokers
	}
	for _, one := range c.Machines {
		watched := monitoring.Machine{Name: one.Name, Address: one.Address, Listen: c.MetricsHost(one.Name)}
		if _, broker := brokers[one.Name]; broker {
			watched.Disks = homeDisks(c, one.Name)
		}
		s.Machines = append(s.Machines, watched)
	}
	return s
}

// Spec returns the monitoring spec. c.Monitoring must not be nil.
func (comp Component) Spec(c config.Config) monitoring.Spec {
	s := baseSpec(c)
	if c.Kafka == nil {
		return s
	}
	for _, probe := range comp.probes(c, homeMachines(c)...) {
		s.Parts = append(s.Parts, probe.Component)
	}
	if len(certificateUsers(c)) > 0 {
		s.Parts = append(s.Parts, monitoring.ClientCertificates)
	}
	for _, n := range agents(c).Nodes {
		for _, unit := range n.Units {
			job, port := monitoring.AgentTarget(unit)
			s.Targets = append(s.Targets, monitoring.Target{Job: job, Machine: n.Machine, Address: address.WithPort(c.AddressOf(n.Machine), port)})
		}
	}
	for _, e := range exporters(c) {
		s.Targets = append(s.Targets, monitoring.Target{Job: monitoring.ExporterJob, Machine: e.Machine, Address: address.WithPort(c.AddressOf(e.Machine), e.port)})
	}
	for _, j := range comp.scrapedJobs(c) {
		s.Targets = append(s.Targets, monitoring.Target{Job: j.Job.Name, Machine: j.Job.Machine, Address: address.WithPort(c.AddressOf(j.Job.Machine), j.Ports[0])})
	}
	return s
}

// scrapedJobs returns the implied jobs of the monitored servers. Each serves metrics on its first port, and its kind is the name
// of its component.
func (comp Component) scrapedJobs(c config.Config) (all []jobs.ImpliedJob) {
	for _, server := range comp.watched {
		if owner, ok := server.(jobs.Owner); ok && owner.Configured(c) {
			all = append(all, owner.ImpliedJobs(c)...)
		}
	}
	return all
}

// homeDisks returns the log directories of a machine's broker that are under /home. All other directories are
// monitored by default. c.Kafka must not be nil.
func homeDisks(c config.Config, machine string) []string {
	return slices.DeleteFunc(c.KafkaSpec().LogDirs(machine), func(dir string) bool { return !strings.HasPrefix(dir, "/home/") })
}

// agents returns the spec of the metrics agents for brokers and controllers. It has no nodes if they do not
// export metrics.
func agents(c config.Config) monitoring.Agents {
	a := monitoring.Agents{Cluster: c.Name, Release: machine.Release{
		Name: monitoring.AgentName, Version: monitoring.AgentVersion, Root: config.SoftwareRoot + monitoring.AgentComponent,
	}}
	if !exportsKafkaMetrics(c) {
		return a
	}
	if lock, err := monitoring.AgentRelease(); err == nil {
		a.Release.Digest, _ = lock.Digest() // best effort; without a digest, the release is not inspected
	}
	for _, m := range c.Machines {
		node := monitoring.Node{Machine: m.Name, Listen: c.MetricsHost(m.Name)}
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
