package monitoring

import (
	"slices"
	"strings"

	"weir/infra/stack/config"
	"weir/infra/stack/survey"
	"weir/provision/connect"
	"weir/provision/hdfs"
	"weir/provision/machine"
	"weir/provision/monitoring"
	"weir/provision/remote/address"
	"weir/provision/spark"
)

// Recover recovers the monitoring section. The exporters are not recovered as jobs, because users do not
// declare them.
func (comp Component) Recover(r *survey.Survey) {
	names := r.MachinesWith(monitoring.Component)
	if len(names) == 0 {
		return
	}
	found := &config.Monitoring{}
	var pair []monitoring.Machine
	for _, name := range names {
		s, home, err := monitoring.Read(r.Remains[name].Texts, comp.recoverParts(r))
		if err != nil {
			r.Add(name, "%v", err)
		}
		if !home || err != nil || len(pair) > 0 { // after an interrupted change, only one machine may list the pair
			continue
		}
		pair = s.Machines
		found = &config.Monitoring{Retention: s.Retention, Interval: config.Duration(s.Interval), Alertmanager: s.Alertmanager, Watchdog: s.Watchdog, Alerts: s.Alerts}
		switch {
		case s.Elsewhere:
			found.Prometheus = noPrometheus
		case len(pair) == 0 && r.Found.Config.Machines[0].Name != name:
			found.Prometheus = name
		}
	}
	found.Machines = recoverPair(r, pair)
	found.Bind = recoverBind(monitoring.ReadListen(r.Remains[names[0]].Texts), r.Found.Config.Kafka)
	found.Allow = monitoring.ReadAllow(r.Remains[names[0]].Texts)
	r.Found.Config.Monitoring = found
	if needsAllow(r.Found.Config) {
		r.Note("`ops up` requires the IP address of your Prometheus server in monitoring.allow")
	}
}

// recoverBind returns the value of monitoring.bind that results in the listen address, or "" if the default does.
func recoverBind(listen string, k *config.Kafka) string {
	inherited := config.BindAddress
	if k != nil && k.Bind != "" {
		inherited = k.Bind
	}
	if !address.Wildcard(listen) {
		listen = config.BindAddress
	}
	if listen == inherited {
		return ""
	}
	return listen
}

// recoverParts returns the optional components whose alerts were installed, unless they were disabled. An exporter has a
// flag for each component that it queries.
func (comp Component) recoverParts(r *survey.Survey) (parts []string) {
	exporterHas := func(flag string) bool {
		return slices.ContainsFunc(r.Names, func(name string) bool {
			return slices.ContainsFunc(allExporters(), func(e exporter) bool {
				return strings.Contains(r.Remains[name].Texts[machine.UnitDir+"/"+e.unit()], "--"+flag+"=")
			})
		})
	}
	for _, part := range []string{hdfs.Component, spark.Component} {
		if exporterHas(part) {
			parts = append(parts, part)
		}
	}
	if len(r.MachinesWith(connect.Component)) > 0 { // its workers report through the node exporter
		parts = append(parts, connect.Component)
	}
	for _, j := range comp.scrapedJobs(r.Found.Config) {
		parts = append(parts, j.Job.Kind)
	}
	if exporterHas(certificateUsersFlag) {
		parts = append(parts, monitoring.ClientCertificates)
	}
	return parts
}

// recoverPair returns the current names of a pair's machines. A lost machine may have a new name, or may not be
// among the recovered machines at all, in which case another machine takes its place.
func recoverPair(r *survey.Survey, pair []monitoring.Machine) (names []string) {
	c := r.Found.Config
	for _, was := range pair {
		i := r.MachineIndex(was.Name)
		if i < 0 {
			i = slices.IndexFunc(c.Machines, func(m config.Machine) bool { return m.Address == was.Address })
		}
		if names = append(names, ""); i >= 0 && !slices.Contains(names, c.Machines[i].Name) {
			names[len(names)-1] = c.Machines[i].Name
		}
	}
	for i, name := range names {
		if name == "" {
			names[i] = otherMachine(c, names...)
			r.Note("monitoring also ran on %s, which is not among these machines; check monitoring.machines", pair[i].Name)
		}
	}
	return slices.DeleteFunc(names, func(name string) bool { return name == "" })
}
