package monitoring

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"weir/provision/kafka/security/raftcert"
	"weir/provision/machine"
	"weir/provision/machine/systemd"
	"weir/provision/problem"
	"weir/provision/remote/address"
)

const (
	// Component is the name under which Prometheus and the node exporters appear in a machine's manifest.
	Component = "monitoring"
	// ServerUnit and MachineUnit are the systemd units of Prometheus and the node exporter.
	ServerUnit  = "weir-prometheus.service"
	MachineUnit = "weir-node-exporter.service"

	// The ports of Prometheus, the node exporter and weir's exporter.
	ServerPort   = 9090
	MachinePort  = 9390
	ExporterPort = 9393
	// SecondExporterPort is the port of a pair's second exporter. It differs from ExporterPort, so that either
	// exporter can move to a machine that the other has not left yet.
	SecondExporterPort = 9394

	// ExporterJob is the Prometheus job name of weir's exporter, whose metrics cover the whole cluster.
	ExporterJob = "weir"
	// serverJob is the job in which the servers of a pair scrape each other.
	serverJob = "weir-prometheus"

	retentionFlag = "--storage.tsdb.retention.time="
	listenFlag    = "--web.listen-address="

	user      = "weir-monitoring"
	home      = "/var/lib/weir/monitoring"
	configDir = "/etc/weir/monitoring"
)

// Spec describes a cluster's monitoring. Zero fields take their documented defaults.
type Spec struct {
	Cluster  string
	Machines []Machine
	// Home is the machine that runs Prometheus, or that only holds the files for an external one.
	Home string
	// SecondHome is an optional machine that has the same services and files as Home. The two form a pair.
	SecondHome string
	// Elsewhere is true if an external Prometheus scrapes the exporters.
	Elsewhere bool
	// Secured is true if Kafka's clients must authenticate. Prometheus and the exporters then accept only Machines
	// and Allow.
	Secured bool
	// Allow lists further IP addresses and CIDR blocks that may connect. It also enables that filter without Secured.
	Allow []string
	// Retention is how long Prometheus keeps metrics. The default is DefaultRetention.
	Retention string
	// Interval is the scrape interval. The default is DefaultInterval.
	Interval time.Duration
	// Alertmanager holds the comma-separated host:port addresses that alerts are sent to. It may be empty.
	Alertmanager string
	// Watchdog installs the alert that always fires.
	Watchdog bool
	// Alerts overrides, by alert name, how long the condition must hold, such as "10m". The value Off disables
	// the alert.
	Alerts map[string]string
	// Parts lists the names of the cluster's optional components, whose alerts are installed too.
	Parts []string
	// Targets lists additional scrape targets.
	Targets []Target
}

// Machine is a monitored machine.
type Machine struct {
	Name string
	// Listen is the local address on which metrics are served, and Address is the one that Prometheus scrapes.
	Listen, Address string
	// Disks lists data directories whose file systems are reported wherever they are mounted.
	Disks []string
}

// Target is a Prometheus scrape target.
type Target struct {
	// Job is the Prometheus job name, such as "kafka" or ExporterJob.
	Job string
	// Machine is the machine's name, and Address is the target's host:port.
	Machine, Address string
}

// The default retention and scrape interval.
const (
	DefaultRetention = "15d"
	DefaultInterval  = 30 * time.Second
)

// paired reports whether monitoring runs on two machines.
func (s Spec) paired() bool { return s.SecondHome != "" }

// isHome reports whether a machine runs Prometheus, or holds the files for an external one.
func (s Spec) isHome(m Machine) bool { return m.Name == s.Home || m.Name == s.SecondHome }

// alertmanagers returns the addresses that alerts are sent to.
func (s Spec) alertmanagers() (all []string) {
	if s.Alertmanager == "" {
		return nil
	}
	for one := range strings.SplitSeq(s.Alertmanager, ",") {
		all = append(all, strings.TrimSpace(one))
	}
	return all
}

// States returns the desired state of each machine, by machine name.
func (s Spec) States() map[string]machine.State {
	states := map[string]machine.State{}
	for _, m := range s.Machines {
		state := machine.State{
			Cluster: s.Cluster, Component: Component, Machine: m.Name,
			Users:       []machine.User{{Name: user, Home: home}},
			Directories: []machine.Directory{{Path: home, Owner: user, Group: user, Mode: 0o750, Data: true}},
			Requires:    machine.Requirements{Listen: []string{m.Listen}},
		}
		add(&state, nodeExporter(), MachineUnit, MachinePort, s.filter(m).Restrict(s.exporter(m)), nil)
		if s.isHome(m) {
			s.addServer(&state, m)
		}
		s.filter(m).AddResolver(&state)
		states[m.Name] = state
	}
	return states
}

// add adds a packaged program to the machine state as a service that restarts when any of its files changes.
func add(state *machine.State, p machine.Package, unit string, port int, service systemd.Service, files []machine.File) {
	var watches []string
	for _, f := range files {
		watches = append(watches, f.Path)
	}
	file := service.File(unit)
	state.Packages = append(state.Packages, p)
	state.Files = append(append(state.Files, files...), file)
	state.Services = append(state.Services, machine.Service{Unit: unit, Watches: append(watches, file.Path), Ports: []int{port}, Package: p.Name})
}

// nodeExporter returns the node exporter's package. Like the Prometheus package, it is detected by the exact
// path that the unit runs, so a copy in /usr/local/bin does not count.
func nodeExporter() machine.Package {
	return machine.Package{Name: "prometheus-node-exporter", Provides: "/usr/bin/prometheus-node-exporter", Unit: "prometheus-node-exporter.service", Optional: true}
}

func prometheus() machine.Package {
	return machine.Package{Name: "prometheus", Provides: "/usr/bin/prometheus", Unit: "prometheus.service", Optional: true}
}

// service returns the unit settings that Prometheus and the node exporter share.
func service(description string, command ...string) systemd.Service {
	const openFiles, stopTimeout, restartDelay = 65536, 30 * time.Second, 5 * time.Second
	return systemd.Service{
		Description: description, User: user, Command: command, Directory: home, Writes: []string{home},
		OpenFiles: openFiles, StopTimeout: stopTimeout, RestartDelay: restartDelay, Always: true,
	}
}

func (s Spec) exporter(m Machine) systemd.Service {
	unit := service("Metrics of machine "+m.Name, nodeExporter().Provides, listenFlag+address.WithPort(m.Listen, MachinePort),
		"--collector.disable-defaults", "--collector.cpu", "--collector.diskstats", "--collector.filesystem", "--collector.loadavg",
		"--collector.meminfo", "--collector.netdev", "--collector.uname", "--collector.textfile", "--collector.textfile.directory="+raftcert.MetricsDir)
	unit.Reads = slices.Clone(m.Disks)
	return unit
}

// configFile returns a Prometheus or Grafana configuration file.
func configFile(name, content string) machine.File {
	return machine.File{Path: configDir + "/" + name, Owner: "root", Group: "root", Mode: 0o644, Content: content}
}

// addServer adds Prometheus to the machine state, or only its configuration files if Prometheus is external.
func (s Spec) addServer(state *machine.State, m Machine) {
	for _, dir := range []string{"", "/consoles", "/grafana", "/grafana/provisioning"} {
		state.Directories = append(state.Directories, machine.Directory{Path: configDir + dir, Owner: "root", Group: "root", Mode: 0o755, Exclusive: dir == ""})
	}
	server := address.WithPort(m.Address, ServerPort)
	state.Files = append(state.Files, configFile("grafana/weir.json", s.Grafana()))
	for _, name := range slices.Sorted(maps.Keys(s.provisioning(server))) {
		state.Files = append(state.Files, configFile("grafana/provisioning/"+name, s.provisioning(server)[name]))
	}
	alerts := configFile("alerts.yml", s.Rules())
	if s.Elsewhere {
		state.Files = append(state.Files, alerts, configFile("scrape.yml", s.Scrape()))
		return
	}
	for _, t := range s.targets() {
		state.Requires.Scrapes = append(state.Requires.Scrapes, t.Address)
	}
	state.Files = append(state.Files, configFile("consoles/"+consoleName, s.Console()))
	unit := service("Prometheus of cluster "+s.Cluster, prometheus().Provides,
		"--config.file="+configDir+"/prometheus.yml", "--storage.tsdb.path="+home+"/prometheus",
		retentionFlag+cmp.Or(s.Retention, DefaultRetention),
		fmt.Sprintf("--query.lookback-delta=%.0fs", s.lookback().Seconds()),
		"--web.console.templates="+configDir+"/consoles", listenFlag+address.WithPort(m.Listen, ServerPort))
	add(state, prometheus(), ServerUnit, ServerPort, s.filter(m).Restrict(unit),
		[]machine.File{alerts, configFile("prometheus.yml", s.Config())})
}

// lookback returns how long a series counts after its last sample. A restart of Prometheus writes no staleness markers for the
// targets that it removes, so the alerts of a replaced machine fire for that long. Prometheus's default is five minutes.
func (s Spec) lookback() time.Duration {
	return min(max(4*cmp.Or(s.Interval, DefaultInterval), time.Minute), 5*time.Minute)
}

// Off is the value that disables an alert.
const Off = "off"

// retention matches a Prometheus retention period.
var retention = regexp.MustCompile(`^[1-9][0-9]*[hdwy]$`)

// Validate returns all problems with the user-configurable fields of a spec.
func Validate(s Spec) (p problem.List) {
	if s.Retention != "" && !retention.MatchString(s.Retention) {
		p.Add("retention", `invalid value %q: expected a number of hours, days, weeks or years, such as "48h" or "15d"`, s.Retention)
	}
	if s.Interval != 0 && (s.Interval < time.Second || s.Interval > 2*time.Minute) {
		p.Add("interval", "must be between 1s and 2m, got %s; Prometheus treats samples older than 5m as stale", s.Interval)
	}
	validateAllow(s.Allow, &p)
	for _, one := range s.alertmanagers() {
		if !address.ValidWithPort(one) {
			p.Add("alertmanager", `invalid address %q: expected HOST:PORT, such as "10.0.0.9:9093"`, one)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(s.Alerts)) {
		if !slices.ContainsFunc(Alerts, func(a Alert) bool { return a.Name == name }) {
			p.Add("alerts."+name, "unknown alert; valid names are %s", strings.Join(names(), ", "))
			continue
		}
		after, err := time.ParseDuration(s.Alerts[name])
		if s.Alerts[name] != Off && (err != nil || after < 0 || after > 24*time.Hour) {
			p.Add("alerts."+name, `invalid value %q: expected off, or how long the condition must hold (up to 24h), such as "10m"`, s.Alerts[name])
		}
	}
	return p
}

func names() (all []string) {
	for _, a := range Alerts {
		all = append(all, a.Name)
	}
	return all
}
