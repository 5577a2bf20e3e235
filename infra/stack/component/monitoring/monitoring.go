// Package monitoring is the component for the monitoring section of the stack file: the metrics agents,
// Prometheus and the exporter.
package monitoring

import (
	"fmt"
	"slices"

	"weir/infra/stack/component"
	"weir/infra/stack/component/jobs"
	"weir/infra/stack/config"
	"weir/infra/stack/declare"
	"weir/infra/stack/survey"
	"weir/infra/stack/validate"
	"weir/provision/inventory"
	"weir/provision/monitoring"
	"weir/provision/release"
	"weir/provision/remote/address"
)

// Component is the descriptor of the monitoring section.
type Component struct{ watched []component.Monitored }

var _ jobs.Owner = Component{}

// New returns the component that monitors the brokers, and each of the servers that implements [component.Watched].
func New(servers []component.Server) Component {
	var comp Component
	for _, server := range servers {
		if w, ok := server.(component.Monitored); ok {
			comp.watched = append(comp.watched, w)
		}
	}
	return comp
}

// Configured reports whether the config has a monitoring section.
func (Component) Configured(c config.Config) bool { return c.Monitoring != nil }

// Roles returns the machines that run Prometheus.
func (Component) Roles(c config.Config) []component.Role {
	if len(c.Monitoring.Machines) > 0 {
		return []component.Role{{Key: "monitoring.machines", Machines: c.Monitoring.Machines}}
	}
	return []component.Role{{Key: "monitoring.prometheus", Machines: []string{c.Monitoring.Prometheus}}}
}

// Exclude removes machines from the monitoring machines.
func (Component) Exclude(c *config.Config, excluded func(string) bool) {
	c.Monitoring.Machines = slices.DeleteFunc(c.Monitoring.Machines, excluded)
}

// Settings returns nothing, because the component has no pass-through settings.
func (Component) Settings(config.Config) map[string]component.Settings { return nil }

// Warn implements [component.Component].
func (Component) Warn(c config.Config, w *component.Warnings) {
	if c.Monitoring.Bind == "" && c.Kafka != nil && c.Kafka.Bind != "" {
		w.Network.Add("monitoring", "kafka.bind also opens the monitoring ports, which have no authentication, on all interfaces; "+
			"add bind: %s to this section, or bind: %q to keep them open (docs/monitoring.md#exporters)", config.BindAddress, c.Kafka.Bind)
	}
	warnOfSingleServer(c, w)
	if needsAllow(c) {
		w.Unsafe.Add("monitoring.allow", "is required with prometheus: none, because a secured cluster's exporters "+
			"accept only listed addresses; add allow: [ADDRESS] with the IP address of your Prometheus server "+
			"(docs/monitoring.md#restrict-access)")
	}
}

// needsAllow reports whether the packet filter would block an external Prometheus.
func needsAllow(c config.Config) bool {
	return secured(c) && c.Monitoring.Prometheus == noPrometheus && len(c.Monitoring.Allow) == 0
}

// warnOfSingleServer warns if notifications depend on one machine, unless the user has chosen that in monitoring.machines. A stack
// without an Alertmanager sends none, and an external Prometheus reports the loss of the exporter.
func warnOfSingleServer(c config.Config, w *component.Warnings) {
	m := c.Monitoring
	if len(m.Machines) > 0 || m.Alertmanager == "" || m.Prometheus == noPrometheus {
		return
	}
	if other := otherMachine(c, m.Prometheus); other != "" {
		w.Durability.Add("monitoring", "no alert is sent while %[1]s is down, because only that machine runs Prometheus; add machines: [%[1]s, %[2]s] to this section (docs/monitoring.md#redundancy)", m.Prometheus, other)
	}
}

// otherMachine returns the first machine that is not among the given ones, or "".
func otherMachine(c config.Config, taken ...string) string {
	for _, m := range c.Machines {
		if !slices.Contains(taken, m.Name) {
			return m.Name
		}
	}
	return ""
}

// Releases returns the release of the metrics agent, if there are brokers to load it.
func (Component) Releases(c config.Config) ([]release.Lock, error) {
	if !exportsKafkaMetrics(c) {
		return nil, nil
	}
	lock, err := monitoring.AgentRelease()
	return []release.Lock{lock}, err
}

// States returns the states of the agents and of the monitoring services. The exporter is among the jobs.
func (comp Component) States(c config.Config) ([]component.States, error) {
	return []component.States{agents(c).States(), comp.Spec(c).States()}, nil
}

// Describe adds Prometheus and the other monitoring services to the inventory.
func (Component) Describe(c config.Config, _ string, inv *inventory.Cluster) {
	inv.Monitoring, inv.Watchers = prometheus(c), watchers(c)
}

// Resources returns the functions that declare the agents and Prometheus.
func (comp Component) Resources() map[string]declare.Func {
	return map[string]declare.Func{"Metrics": declareAgents, "Monitoring": comp.declareServer}
}

// ValidateSpec does nothing, because Validate has already checked the spec.
func (Component) ValidateSpec(*validate.Checker) {}

// Discover does nothing, because Recover recovers the whole section.
func (Component) Discover(*survey.Survey) (complete func()) { return nil }

// noPrometheus is the value of monitoring.prometheus that selects an external Prometheus server.
const noPrometheus = "none"

// Validate implements [component.Component].
func (comp Component) Validate(c *validate.Checker) {
	validateMachines(c)
	if bind := c.Config.Monitoring.Bind; !slices.Contains([]string{"", config.BindAddress, "0.0.0.0", "::"}, bind) {
		c.Add("monitoring.bind", "must be the word %s, 0.0.0.0 or ::, got %q", config.BindAddress, bind)
	}
	for _, p := range monitoring.Validate(comp.Spec(*c.Config)) {
		c.Add("monitoring."+p.Path, "%s", p.Message)
	}
	for i, j := range c.Config.Jobs {
		if slices.ContainsFunc(exporters(*c.Config), func(e exporter) bool { return e.Name == j.Name }) {
			c.Add(fmt.Sprintf("jobs[%d].name", i), "job name %s is reserved when monitoring is enabled; choose a different name", j.Name)
		}
	}
}

// validateMachines checks the two keys that select the monitoring machines, and applies the default.
func validateMachines(c *validate.Checker) {
	m := c.Config.Monitoring
	if len(m.Machines) > 0 {
		c.MachinesOrAll("monitoring.machines", &m.Machines)
		if len(m.Machines) > maxHomes {
			c.Add("monitoring.machines", "must list one or two machines, got %d", len(m.Machines))
		}
		if m.Prometheus != "" && m.Prometheus != noPrometheus && !slices.Contains(m.Machines, m.Prometheus) {
			c.Add("monitoring.prometheus", "machine %q is not listed in monitoring.machines; remove this key", m.Prometheus)
		}
		return
	}
	if m.Prometheus == "" && len(c.Config.Machines) > 0 && !c.Undecodable["monitoring.prometheus"] {
		m.Prometheus = c.Config.Machines[0].Name
	}
	if m.Prometheus != noPrometheus {
		c.MachineRef("monitoring.prometheus", m.Prometheus)
	}
}

// prometheus returns the inventory entry for the first Prometheus server that weir manages, or nil.
func prometheus(c config.Config) *inventory.Monitoring {
	all := exporters(c)
	if c.Monitoring.Prometheus == noPrometheus || len(all) == 0 {
		return nil
	}
	first := all[0]
	m := inventory.Monitoring{Machine: first.Machine, Address: address.WithPort(c.AddressOf(first.Machine), monitoring.ServerPort), Unit: monitoring.ServerUnit}
	if c.Kafka != nil {
		m.Exporter = first.unit()
	}
	return &m
}

// watchers returns the monitoring services in their inventory form, complementing prometheus.
func watchers(c config.Config) (all []inventory.Server) {
	for _, m := range c.Machines {
		all = append(all, inventory.Server{Name: inventory.MachineMetrics, Machine: m.Name, Unit: monitoring.MachineUnit, Port: monitoring.MachinePort})
	}
	external := c.Monitoring.Prometheus == noPrometheus
	for i, e := range exporters(c) {
		if c.Kafka != nil && (external || i > 0) {
			all = append(all, inventory.Server{Name: inventory.ExporterService, Machine: e.Machine, Unit: e.unit(), Port: e.port})
		}
		if !external {
			all = append(all, inventory.Server{Name: inventory.PrometheusService, Machine: e.Machine, Unit: monitoring.ServerUnit, Port: monitoring.ServerPort})
		}
	}
	return all
}
