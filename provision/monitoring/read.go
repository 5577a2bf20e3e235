package monitoring

import (
	"fmt"
	"net"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"weir/provision/machine"
	"weir/provision/machine/systemd"
)

// Read reconstructs the non-default settings from a machine's files; it is the inverse of [Spec.States]. texts
// holds the files by path, and parts is the value of [Spec.Parts]. home is false if the machine has no Prometheus files.
// Only for a pair, the result has Home and SecondHome, and lists those two in Machines.
func Read(texts map[string]string, parts []string) (s Spec, home bool, err error) {
	s.Parts = parts
	alerts, home := texts[configDir+"/alerts.yml"]
	if !home {
		return s, false, nil
	}
	var r rules
	if err := yaml.Unmarshal([]byte(alerts), &r); err != nil {
		return s, true, fmt.Errorf("read alerts.yml: %w", err)
	}
	name := "prometheus.yml"
	if _, own := texts[configDir+"/"+name]; !own {
		s.Elsewhere, name = true, "scrape.yml"
	}
	var c config
	if err := yaml.Unmarshal([]byte(texts[configDir+"/"+name]), &c); err != nil {
		return s, true, fmt.Errorf("read %s: %w", name, err)
	}
	s.readPair(c)
	s.readAlerts(r)
	if s.Elsewhere {
		return s, true, nil
	}
	if s.Interval, err = time.ParseDuration(c.Global["scrape_interval"]); err != nil {
		return s, true, fmt.Errorf("read prometheus.yml: %w", err)
	}
	if s.Interval == DefaultInterval {
		s.Interval = 0
	}
	if c.Alerting != nil && len(c.Alerting.Alertmanagers) == 1 && len(c.Alerting.Alertmanagers[0].StaticConfigs) == 1 {
		s.Alertmanager = strings.Join(c.Alerting.Alertmanagers[0].StaticConfigs[0].Targets, ",")
	}
	unit, err := systemd.Read(texts[machine.UnitDir+"/"+ServerUnit])
	for _, word := range unit.Command {
		if value, ok := strings.CutPrefix(word, retentionFlag); ok && value != DefaultRetention {
			s.Retention = value
		}
	}
	return s, true, err
}

// ReadListen returns the [Machine.Listen] of the machine with the given files, or "" if they do not have it.
func ReadListen(texts map[string]string) (host string) {
	unit, _ := systemd.Read(texts[machine.UnitDir+"/"+MachineUnit]) // an invalid unit has no such flag
	for _, word := range unit.Command {
		if value, ok := strings.CutPrefix(word, listenFlag); ok {
			host, _, _ = net.SplitHostPort(value)
		}
	}
	return host
}

// readPair sets the machines of a pair, which are the targets of the exporters' or the servers' job.
func (s *Spec) readPair(c config) {
	for _, job := range c.ScrapeConfigs {
		if job.Name != ExporterJob && job.Name != serverJob || len(job.StaticConfigs) != 2 {
			continue
		}
		for _, target := range job.StaticConfigs {
			host, _, _ := net.SplitHostPort(strings.Join(target.Targets, ",")) // an invalid address matches no machine
			s.Machines = append(s.Machines, Machine{Name: target.Labels["instance"], Address: host})
		}
		s.Home, s.SecondHome = s.Machines[0].Name, s.Machines[1].Name
		return
	}
}

// readAlerts sets Watchdog, and the alerts that the user has disabled or given a different duration.
func (s *Spec) readAlerts(r rules) {
	after := map[string]string{}
	for _, g := range r.Groups {
		for _, one := range g.Rules {
			after[one.Alert] = one.For
		}
	}
	changes := map[string]string{}
	for _, a := range Alerts {
		value, present := after[a.Name]
		if a.Component == watchdogPart {
			s.Watchdog = present
		}
		switch {
		case !present && !s.installs(a): // the cluster does not have this component
		case !present:
			changes[a.Name] = Off
		case value != formatFor(a.For):
			changes[a.Name] = value
			if value == "" {
				changes[a.Name] = "0s"
			}
		}
	}
	if len(changes) > 0 {
		s.Alerts = changes
	}
}
