package adopt

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"weir/provision/kafka"
	"weir/provision/kafka/access"
	"weir/provision/machine/layout"
	"weir/provision/machine/process"
	"weir/provision/problem"
	"weir/provision/zookeeper"
)

// Found describes a running cluster in terms of weir's specs.
type Found struct {
	// Addresses maps machine names to the addresses that their servers use to reach each other.
	Addresses map[string]string
	// ZooKeeper and Kafka are the specs of the cluster as it runs, without a release.
	ZooKeeper zookeeper.Spec
	Kafka     kafka.Spec
	// RunningVersion is the running Kafka version, if the Kafka spec declares a newer one.
	RunningVersion string
	// ClusterID is the Kafka cluster ID.
	ClusterID string
	// Servers lists the processes that weir's services will replace.
	Servers []Server
	// BehaviorChanges lists the changes in behavior that the user must confirm.
	BehaviorChanges []string
	// Access holds the cluster's ACLs, passwords and quotas. It is empty if the cluster has no authorizer.
	Access Access
}

// Access holds a cluster's ACLs, passwords and quotas. Adoption leaves them unchanged.
type Access struct {
	Rules []access.Rule
	// Passwords lists the SCRAM mechanisms for which each user has a password.
	Passwords map[string][]string
	Quotas    []access.Limits
}

// SuperUsers returns the names of the users in super.users, who bypass all ACLs.
func (f Found) SuperUsers() (names []string) {
	for principal := range strings.SplitSeq(f.Kafka.Config["super.users"], ";") {
		if name, ok := access.ParsePrincipal(strings.TrimSpace(principal)); ok {
			names = append(names, name)
		}
	}
	return names
}

// Server is a running server process, with its machine and data directory.
type Server struct {
	Machine string
	process.Java
	Data string
	// MoreData lists a broker's additional log directories, as with JBOD.
	MoreData []string
	// written holds the settings in the server's properties and JAAS files. settings holds the ones that remain
	// to be evaluated.
	written, settings map[string]string
}

// ReplacementUnit returns the systemd unit that replaces the process.
func (s Server) ReplacementUnit() string { return unitOf(s.Java) }

// DataDirs returns all of the server's data directories.
func (s Server) DataDirs() []string { return append([]string{s.Data}, s.MoreData...) }

// Evaluate combines the machines' inspection results into one cluster. Each problem names a machine or setting,
// the finding and a fix. The cluster must not be adopted if there are any problems.
func Evaluate(machines []Machine) (Found, problem.List) {
	j := evaluator{machines: map[string]Machine{}, found: Found{Addresses: map[string]string{}}}
	elsewhere := false
	for _, m := range machines {
		j.names = append(j.names, m.Name)
		j.machines[m.Name] = m
		j.machine(m)
		elsewhere = elsewhere || m.Owner != "" || slices.ContainsFunc(m.Servers, func(s process.Java) bool { return s.InContainer })
	}
	if elsewhere {
		return j.found, j.problems // evaluating only the remaining servers would be misleading
	}
	machineProblems := j.problems
	j.problems = nil
	found, problems := j.cluster()
	return found, slices.Concat(machineProblems, problems)
}

// cluster evaluates the servers of all machines together.
func (j *evaluator) cluster() (Found, problem.List) {
	brokers, controllers := j.servers(kafka.Unit), j.servers(kafka.ControllerUnit)
	if len(brokers) == 0 && len(controllers) > 0 {
		j.missing(false, true)
		return j.found, j.problems
	}
	if inKRaft(brokers) {
		if j.checkVersion(slices.Concat(controllers, brokers), kafka.KRaft); len(j.problems) == 0 {
			j.kraft(brokers, controllers)
		}
		return j.valid()
	}
	for _, c := range controllers {
		j.add(c.Machine, "%s is a KRaft controller, but the brokers still use ZooKeeper; complete the migration to KRaft or stop the controllers first", c.Java)
	}
	members := j.servers(zookeeper.Unit)
	if len(members) == 0 || len(brokers) == 0 {
		j.missing(len(members) == 0, len(brokers) == 0)
		return j.found, j.problems
	}
	if j.checkVersion(brokers, kafka.ZooKeeper); len(j.problems) > 0 {
		return j.found, j.problems // further checks would only repeat the problem
	}
	j.ensemble(members)
	j.brokers(brokers, members)
	j.found.Servers = slices.Concat(members, brokers)
	j.addresses()
	j.ensembleSettings(members)
	j.found.Kafka.ZooKeeper = j.found.ZooKeeper.Connect()
	j.brokerSettings(brokers, kafkaManaged, kafkaUnsupported)
	j.secrets()
	j.refuseZooKeeperSecrets()
	j.release(members, brokers)
	return j.valid()
}

// valid validates the resulting specs, unless there are problems already.
func (j *evaluator) valid() (Found, problem.List) {
	if len(j.problems) == 0 && j.found.Kafka.Mode != kafka.KRaft {
		j.problems = append(j.problems, zookeeper.Validate(j.found.ZooKeeper)...)
	}
	if len(j.problems) == 0 {
		j.problems = append(j.problems, kafka.Validate(j.found.Kafka)...)
	}
	return j.found, j.problems
}

// evaluator accumulates the results and problems of an evaluation.
type evaluator struct {
	names    []string // the machine names, in input order
	machines map[string]Machine
	found    Found
	problems problem.List
	// secured is true if the cluster uses TLS, SASL or ACLs, which are preserved.
	secured bool
	// controllerJVMOptions holds the JVM options of the dedicated controllers.
	controllerJVMOptions string
	// clientListeners holds the listeners of all brokers that may turn out to be external.
	clientListeners []clientListener
	// lists holds each member's server.N lines, by machine and ID.
	lists map[string]map[int]peer
}

func (j *evaluator) add(dataLayout, format string, args ...any) {
	j.problems.Add(dataLayout, format, args...)
}

func (j *evaluator) differs(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	if !slices.Contains(j.found.BehaviorChanges, text) {
		j.found.BehaviorChanges = append(j.found.BehaviorChanges, text)
	}
}

// machine reports the conditions on one machine that prevent adopting any server on it.
func (j *evaluator) machine(m Machine) {
	if m.Owner != "" {
		j.add(m.Name, "already belongs to cluster %q; use that cluster's stack, or remove the machine from that cluster first", m.Owner)
	}
	units := map[string]bool{}
	for _, s := range m.Servers {
		switch {
		case s.Unit != "" && units[s.Unit]:
			j.add(m.Name, "%s runs two servers, which cannot be stopped separately; start each manually or from its own unit and retry", s.Unit)
		case s.InContainer:
			j.add(m.Name, "%s runs in a container with a separate file system, which is not supported; run the server directly on the machine first", s)
		case s.UsersUnit:
			j.add(m.Name, "%s is managed by the systemd user instance of %s, which could restart it; run systemctl --user disable --now %[3]s, start the server manually and retry", s, s.User, s.Unit)
		}
		if found, next := s.StopBlocker(); found != "" {
			j.add(m.Name, "%s; %s, then retry", found, next)
		}
		if len(s.Bound) > 0 {
			j.add(m.Name, "%s would be stopped along with %s because of BindsTo=; %s, then retry", strings.Join(s.Bound, ", "), s.Unit, s.UnbindHint())
		}
		units[s.Unit] = true
	}
	j.dependents(m)
	for _, s := range m.Starters {
		unit := strings.TrimSuffix(path.Base(s.File), ".service") + ".service"
		if !slices.ContainsFunc(m.Servers, func(p process.Java) bool { return p.Unit == unit }) {
			j.add(m.Name, "%s would restart the old server (%q); remove that line or disable whatever runs it, then retry", s.File, s.Line)
		}
	}
}

// dependents reports the units that could restart a replaced unit through a dependency.
func (j *evaluator) dependents(m Machine) {
	for _, s := range m.Servers {
		for _, unit := range s.Dependents {
			if !slices.ContainsFunc(m.Servers, func(p process.Java) bool { return p.Unit == unit }) {
				j.differs("%s: %s depends on %s and may start it at the next boot; change the dependency to %s", m.Name, unit, s.Unit, unitOf(s))
			}
		}
	}
}

func (j *evaluator) missing(members, brokers bool) {
	where := "on any of " + strings.Join(j.names, ", ")
	if members {
		j.add("zookeeper", "not running %s; start ZooKeeper, or specify the machines that it runs on", where)
	}
	if brokers {
		j.add("kafka", "no broker is running %s; start the brokers, or specify the machines that they run on", where)
	}
}

// servers returns the processes that the given unit replaces, at most one per machine, with their settings.
func (j *evaluator) servers(unit string) []Server {
	var found []Server
	for _, name := range j.names {
		first := ""
		for _, p := range j.machines[name].Servers {
			if unitOf(p) != unit || p.InContainer {
				continue
			}
			if p.Config == "" {
				j.add(name, "%s: cannot read the configuration file %q", p, p.ConfigFile())
				continue
			}
			if first != "" {
				j.add(name, "%s runs alongside %s; only one server of each kind per machine is supported", p, first)
				continue
			}
			first = p.String()
			settings, err := p.Settings()
			if err != nil {
				j.add(name, "%s: %v", p, err)
				continue
			}
			if p.Truncated {
				j.add(name, "%s: its properties file or JAAS file is larger than 64 KiB; shorten the file, restart the server and retry", p)
			}
			settings = j.withJAAS(name, p, settings)
			found = append(found, Server{Machine: name, Java: p, written: settings, settings: settings})
		}
	}
	return found
}

// data checks that a server's data directories can be transferred to the service user.
func (j *evaluator) data(s *Server, key, value string) {
	listed := slices.DeleteFunc(strings.Split(value, ","), func(dir string) bool { return strings.TrimSpace(dir) == "" })
	if len(listed) == 0 {
		listed = []string{""}
	}
	for i, value := range listed { // empty entries, as from a trailing comma, were dropped above
		dir := j.checkDataDir(s, key, strings.TrimSpace(value))
		if i == 0 {
			s.Data = dir
		} else {
			s.MoreData = append(s.MoreData, dir)
		}
	}
}

// checkDataDir checks one data directory and returns its absolute path.
func (j *evaluator) checkDataDir(s *Server, key, value string) string {
	dataLayout, dir := s.Machine, s.Absolute(value)
	switch d := j.machines[s.Machine].Data[dir]; {
	case value == "":
		j.add(dataLayout, "%s does not set %s", s.ConfigFile(), key)
	case d.Kind == "":
		j.add(dataLayout, "%s refers to %s, which does not exist", key, dir)
	case d.Kind != "directory":
		j.add(dataLayout, "%s refers to %s, which is a %s; set it to the real directory, restart the server and retry", key, dir, d.Kind)
	case strings.HasPrefix(dir, "/tmp/") || strings.HasPrefix(dir, "/var/tmp/"):
		j.add(dataLayout, "%s refers to %s, but /tmp and /var/tmp are hidden from services and cleaned periodically by systemd; stop the "+
			"server, copy %[2]s with cp -a to a new directory such as /srv/kafka, update %[1]s, start the server and retry", key, dir)
	case d.Home:
		j.add(dataLayout, "%s refers to the home directory %s, whose entire contents would change owner; move the data to a dedicated directory", key, dir)
	case d.InaccessibleAncestor != "":
		j.add(dataLayout, "%s refers to %s, but the service user would be unable to access %s; run chmod o+x %[3]s", key, dir, d.InaccessibleAncestor)
	}
	return dir
}

// dataLayout returns a layout with only the data directory set.
func dataLayout(dir string) layout.Layout { return layout.Layout{DataDir: dir} }
