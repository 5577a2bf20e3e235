// Package monitoring is the component for the monitoring section of the stack file: the metrics agents,
// Prometheus and the exporter.
package monitoring

import (
	"fmt"

	"weir/infra/internal/component"
	"weir/infra/internal/component/jobs"
	"weir/infra/internal/config"
	"weir/infra/internal/declare"
	"weir/infra/internal/survey"
	"weir/infra/internal/validate"
	"weir/provision/address"
	"weir/provision/inventory"
	"weir/provision/job"
	"weir/provision/monitoring"
	"weir/provision/release"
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

// Roles returns the machine that runs Prometheus.
func (Component) Roles(c config.Config) []component.Role {
	return []component.Role{{Key: "monitoring.prometheus", Machines: []string{c.Monitoring.Prometheus}}}
}

// Exclude does nothing, because the section has no list of machines.
func (Component) Exclude(*config.Config, func(string) bool) {}

// Settings returns nothing, because the component has no pass-through settings.
func (Component) Settings(config.Config) map[string]component.Settings { return nil }

// Warn does nothing, because the component has no warnings.
func (Component) Warn(config.Config, *component.Warnings) {}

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
	m := c.Config.Monitoring
	if m.Prometheus == "" && len(c.Config.Machines) > 0 && !c.Undecodable["monitoring.prometheus"] {
		m.Prometheus = c.Config.Machines[0].Name
	}
	if m.Prometheus != noPrometheus {
		c.MachineRef("monitoring.prometheus", m.Prometheus)
	}
	for _, p := range monitoring.Validate(comp.Spec(*c.Config)) {
		c.Add("monitoring."+p.Path, "%s", p.Message)
	}
	for i, j := range c.Config.Jobs {
		if j.Name == exporterJob {
			c.Add(fmt.Sprintf("jobs[%d].name", i), "job name %s is reserved when monitoring is enabled; choose a different name", exporterJob)
		}
	}
}

// prometheus returns the inventory entry for the Prometheus server that weir manages, or nil.
func prometheus(c config.Config) *inventory.Monitoring {
	if c.Monitoring.Prometheus == noPrometheus {
		return nil
	}
	home := homeMachine(c)
	m := inventory.Monitoring{Machine: home, Address: address.WithPort(c.AddressOf(home), monitoring.ServerPort), Unit: monitoring.ServerUnit}
	if c.Kafka != nil {
		m.Exporter = job.Spec{Name: exporterJob}.Unit()
	}
	return &m
}

// watchers returns the monitoring services in their inventory form, complementing prometheus.
func watchers(c config.Config) (all []inventory.Server) {
	for _, m := range c.Machines {
		all = append(all, inventory.Server{Name: inventory.MachineMetrics, Machine: m.Name, Unit: monitoring.MachineUnit, Port: monitoring.MachinePort})
	}
	switch home := homeMachine(c); {
	case c.Monitoring.Prometheus != noPrometheus:
		all = append(all, inventory.Server{Name: inventory.PrometheusService, Machine: home, Unit: monitoring.ServerUnit, Port: monitoring.ServerPort})
	case c.Kafka != nil:
		all = append(all, inventory.Server{Name: inventory.ExporterService, Machine: home, Unit: job.Spec{Name: exporterJob}.Unit(), Port: monitoring.ExporterPort})
	}
	return all
}

// Recover recovers the monitoring section. The exporter is not recovered as a job, because users do not
// declare it.
func (Component) Recover(r *survey.Survey) {
	names := r.MachinesWith(monitoring.Component)
	if len(names) == 0 {
		return
	}
	found := &config.Monitoring{}
	for _, name := range names {
		s, home, err := monitoring.Read(r.Remains[name].Texts)
		if err != nil {
			r.Add(name, "%v", err)
		}
		if !home || err != nil {
			continue
		}
		found.Retention, found.Interval, found.Alertmanager, found.Alerts = s.Retention, config.Duration(s.Interval), s.Alertmanager, s.Alerts
		switch {
		case s.Elsewhere:
			found.Prometheus = noPrometheus
		case r.Found.Config.Machines[0].Name != name:
			found.Prometheus = name
		}
	}
	r.Found.Config.Monitoring = found
}
