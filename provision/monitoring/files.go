package monitoring

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"weir/provision/remote/address"
)

// fileHeader is the comment at the top of every generated file.
const fileHeader = "# Written by weir; changes by hand are undone.\n"

// The subset of the Prometheus configuration schema that weir writes.
type (
	config struct {
		Global        map[string]string `yaml:"global"`
		RuleFiles     []string          `yaml:"rule_files"`
		Alerting      *alerting         `yaml:"alerting,omitempty"`
		ScrapeConfigs []scrape          `yaml:"scrape_configs"`
	}
	alerting struct {
		Alertmanagers []group `yaml:"alertmanagers"`
	}
	group struct {
		StaticConfigs []static `yaml:"static_configs"`
	}
	scrape struct {
		Name string `yaml:"job_name"`
		// HonorLabels preserves the exporter's instance labels, because it reports on other machines too.
		HonorLabels   bool      `yaml:"honor_labels,omitempty"`
		StaticConfigs []static  `yaml:"static_configs"`
		Relabeling    []relabel `yaml:"metric_relabel_configs,omitempty"`
	}
	relabel struct {
		Action string   `yaml:"action"`
		Source []string `yaml:"source_labels,omitempty,flow"`
		Target string   `yaml:"target_label,omitempty"`
		Regex  string   `yaml:"regex,omitempty"`
	}
	static struct {
		Targets []string          `yaml:"targets"`
		Labels  map[string]string `yaml:"labels,omitempty"`
	}
	rules struct {
		Groups []ruleGroup `yaml:"groups"`
	}
	ruleGroup struct {
		Name  string `yaml:"name"`
		Rules []rule `yaml:"rules"`
	}
	rule struct {
		Alert       string            `yaml:"alert"`
		Expr        string            `yaml:"expr"`
		For         string            `yaml:"for,omitempty"`
		Labels      map[string]string `yaml:"labels"`
		Annotations map[string]string `yaml:"annotations"`
	}
)

func encode(v any) string {
	var b strings.Builder
	b.WriteString(fileHeader)
	e := yaml.NewEncoder(&b)
	e.SetIndent(2)
	if err := e.Encode(v); err != nil {
		panic(err) // encoding these types cannot fail
	}
	return b.String()
}

// Config returns the content of prometheus.yml. It is the same on both servers of a pair, and has no external label
// that names the server, because Alertmanager deduplicates only alerts whose labels are equal.
func (s Spec) Config() string {
	interval := cmp.Or(s.Interval, DefaultInterval).String()
	c := config{
		Global:    map[string]string{"scrape_interval": interval, "evaluation_interval": interval},
		RuleFiles: []string{"alerts.yml"}, ScrapeConfigs: s.scrapes(),
	}
	if s.Alertmanager != "" {
		c.Alerting = &alerting{[]group{{[]static{{Targets: s.alertmanagers()}}}}}
	}
	return encode(c)
}

// Scrape returns a file for scrape_config_files that lists the targets for an external Prometheus.
func (s Spec) Scrape() string {
	return encode(struct {
		ScrapeConfigs []scrape `yaml:"scrape_configs"`
	}{s.scrapes()})
}

// targets returns all scrape targets.
func (s Spec) targets() []Target {
	targets := slices.Clone(s.Targets)
	for _, m := range s.Machines {
		targets = append(targets, Target{"machine", m.Name, address.WithPort(m.Address, MachinePort)})
	}
	return append(targets, s.serverTargets()...)
}

// scrapes returns the scrape configurations, with each target's instance label set to its machine name.
func (s Spec) scrapes() (all []scrape) {
	for _, t := range s.targets() {
		i := slices.IndexFunc(all, func(one scrape) bool { return one.Name == t.Job })
		if i < 0 {
			i, all = len(all), append(all, s.scrapeJob(t.Job))
		}
		all[i].StaticConfigs = append(all[i].StaticConfigs, static{[]string{t.Address}, map[string]string{"instance": t.Machine, "cluster": s.Cluster}})
	}
	return all
}

// serverTargets returns the Prometheus servers of a pair, in order.
func (s Spec) serverTargets() (all []Target) {
	if !s.paired() || s.Elsewhere {
		return nil
	}
	for _, name := range []string{s.Home, s.SecondHome} {
		if i := slices.IndexFunc(s.Machines, func(m Machine) bool { return m.Name == name }); i >= 0 {
			all = append(all, Target{serverJob, name, address.WithPort(s.Machines[i].Address, ServerPort)})
		}
	}
	return all
}

// exporterLabel names the machine whose exporter reported a series. Only a pair has this label.
const exporterLabel = "exporter"

// scrapeJob returns a job's configuration without its targets.
func (s Spec) scrapeJob(name string) scrape {
	if name != ExporterJob || !s.paired() {
		return scrape{Name: name, HonorLabels: name == ExporterJob}
	}
	// The series of the two exporters must differ in exporterLabel and in nothing else. With honor_labels, a series
	// about the whole cluster would get its exporter's machine as the instance. Here it gets no instance.
	const exported = "exported_instance"
	return scrape{Name: name, Relabeling: []relabel{
		{Action: "replace", Source: []string{"instance"}, Target: exporterLabel},
		{Action: "replace", Source: []string{exported}, Target: "instance"},
		{Action: "labeldrop", Regex: exported},
	}}
}

// formatFor formats an alert's "for" duration. It returns "" if the alert fires immediately.
func formatFor(d time.Duration) string {
	if d == 0 {
		return ""
	}
	return d.Round(time.Second).String()
}

// installs reports whether an alert applies to the cluster.
func (s Spec) installs(a Alert) bool {
	switch a.Component {
	case "":
		return true
	case pairPart:
		return s.paired()
	case watchdogPart:
		return s.Watchdog
	}
	return slices.Contains(s.Parts, a.Component)
}

// Rules returns the content of alerts.yml.
func (s Spec) Rules() string {
	g := ruleGroup{Name: "weir"}
	for _, a := range Alerts {
		if !s.installs(a) {
			continue
		}
		after := a.For
		if given := s.Alerts[a.Name]; given == Off {
			continue
		} else if given != "" {
			after, _ = time.ParseDuration(given) // already validated
		}
		r := rule{
			Alert: a.Name, Expr: a.Expr, Labels: map[string]string{"severity": a.Severity},
			Annotations: map[string]string{"summary": a.Description, "next": a.Next, "runbook": a.Runbook},
		}
		r.For = formatFor(after)
		switch {
		case a.Component == watchdogPart: // otherwise, clusters that share an Alertmanager would hide each other's silence
			r.Labels["cluster"] = s.Cluster
		case s.paired(): // one alert if either exporter sees the condition, which keeps its labels if that exporter is lost
			r.Expr = "max without (" + exporterLabel + ") (" + a.Expr + ")"
		}
		g.Rules = append(g.Rules, r)
	}
	return encode(rules{[]ruleGroup{g}})
}
