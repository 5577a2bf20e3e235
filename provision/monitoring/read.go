package monitoring

import (
	"fmt"
	"strings"
	"time"

	"gopkg.in/yaml.v3"

	"weir/provision/machine"
	"weir/provision/systemd"
)

// Read reconstructs the non-default settings from a machine's files; it is the inverse of [Spec.States]. texts
// holds the files by path. home is false if the machine has no Prometheus files.
func Read(texts map[string]string) (s Spec, home bool, err error) {
	alerts, home := texts[configDir+"/alerts.yml"]
	if !home {
		return s, false, nil
	}
	var r rules
	if err := yaml.Unmarshal([]byte(alerts), &r); err != nil {
		return s, true, fmt.Errorf("read alerts.yml: %w", err)
	}
	s.Alerts = changed(r)
	text, own := texts[configDir+"/prometheus.yml"]
	if s.Elsewhere = !own; s.Elsewhere {
		return s, true, nil
	}
	var c config
	if err := yaml.Unmarshal([]byte(text), &c); err != nil {
		return s, true, fmt.Errorf("read prometheus.yml: %w", err)
	}
	if s.Interval, err = time.ParseDuration(c.Global["scrape_interval"]); err != nil {
		return s, true, fmt.Errorf("read prometheus.yml: %w", err)
	}
	if s.Interval == DefaultInterval {
		s.Interval = 0
	}
	if c.Alerting != nil && len(c.Alerting.Alertmanagers) == 1 {
		s.Alertmanager = strings.Join(c.Alerting.Alertmanagers[0].StaticConfigs[0].Targets, "")
	}
	unit, err := systemd.Read(texts[machine.UnitDir+"/"+ServerUnit])
	for _, word := range unit.Command {
		if value, ok := strings.CutPrefix(word, retentionFlag); ok && value != DefaultRetention {
			s.Retention = value
		}
	}
	return s, true, err
}

// changed returns the alerts that the user has disabled or given a different duration.
func changed(r rules) map[string]string {
	after := map[string]string{}
	for _, g := range r.Groups {
		for _, one := range g.Rules {
			after[one.Alert] = one.For
		}
	}
	changes := map[string]string{}
	for _, a := range Alerts {
		if _, present := after[a.Name]; a.Component != "" && !present {
			continue // the cluster probably does not have this component
		}
		switch value, present := after[a.Name]; {
		case !present:
			changes[a.Name] = Off
		case value != formatFor(a.For):
			changes[a.Name] = value
			if value == "" {
				changes[a.Name] = "0s"
			}
		}
	}
	if len(changes) == 0 {
		return nil
	}
	return changes
}
