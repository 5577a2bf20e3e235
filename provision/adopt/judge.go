package adopt

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"weir/provision/kafka"
	"weir/provision/kafka/access"
	"weir/provision/layout"
	"weir/provision/problem"
	"weir/provision/process"
	"weir/provision/zookeeper"
)

// Found is a cluster as it runs, in the terms in which weir declares one.
type Found struct {
	// Addresses maps machines to the addresses at which their servers reach each other.
	Addresses map[string]string
	// ZooKeeper and Kafka declare the cluster as it is, without a release.
	ZooKeeper zookeeper.Spec
	Kafka     kafka.Spec
	// Was is the version that runs, where Kafka declares a newer one.
	Was string
	// ClusterID is Kafka's own.
	ClusterID string
	// Servers are the processes that will be taken the place of.
	Servers []Server
	// Different lists the changes in behaviour, for a person to agree to.
	Different []string
	// Access holds the users' rights, passwords and quotas; it is empty in a cluster without an authorizer.
	Access Access
}

// Access has the rights, passwords and quotas that a cluster keeps. A take-over leaves them as they are.
type Access struct {
	Rules []access.Rule
	// Passwords has the mechanisms for which a user has a password.
	Passwords map[string][]string
	Quotas    []access.Limits
}

// SuperUsers are the users who may do everything, whatever the rules say.
func (f Found) SuperUsers() (names []string) {
	for principal := range strings.SplitSeq(f.Kafka.Config["super.users"], ";") {
		if name, ok := access.ParsePrincipal(strings.TrimSpace(principal)); ok {
			names = append(names, name)
		}
	}
	return names
}

// Server is a process, the machine that it runs on and its data directory.
type Server struct {
	Machine string
	process.Java
	Data string
	// MoreData are further data directories of a broker, as on other disks.
	MoreData []string
	// written are the settings in its properties file, and in the one for logins; settings are those that are left to judge.
	written, settings map[string]string
}

// Becomes is the unit that takes its place.
func (s Server) ReplacementUnit() string { return unitOf(s.Java) }

// DataDirs are all directories of the server's data.
func (s Server) DataDirs() []string { return append([]string{s.Data}, s.MoreData...) }

// Judge makes one cluster of what the machines said. Where there are problems,
// each names a machine or a setting, what was found and what to do; the cluster
// must not be taken over then.
func Evaluate(machines []Machine) (Found, problem.List) {
	j := evaluator{machines: map[string]Machine{}, found: Found{Addresses: map[string]string{}}}
	elsewhere := false
	for _, m := range machines {
		j.names = append(j.names, m.Name)
		j.machines[m.Name] = m
		j.machine(m)
		elsewhere = elsewhere || m.Owner != "" || slices.ContainsFunc(m.Servers, func(s process.Java) bool { return s.Elsewhere })
	}
	if elsewhere {
		return j.found, j.problems // the others would be judged without those
	}
	machineProblems := j.problems
	j.problems = nil
	found, problems := j.cluster()
	return found, slices.Concat(machineProblems, problems)
}

// cluster judges the servers of all machines together.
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
		j.add(c.Machine, "runs %s, a controller without ZooKeeper, and the brokers have theirs there: the cluster is on its way to KRaft; finish that first, or end the controllers", c.Java)
	}
	members := j.servers(zookeeper.Unit)
	if len(members) == 0 || len(brokers) == 0 {
		j.missing(len(members) == 0, len(brokers) == 0)
		return j.found, j.problems
	}
	if j.checkVersion(brokers, kafka.ZooKeeper); len(j.problems) > 0 {
		return j.found, j.problems // what follows would only repeat it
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

// valid adds what is wrong with what would be declared, where nothing else is.
func (j *evaluator) valid() (Found, problem.List) {
	if len(j.problems) == 0 && j.found.Kafka.Mode != kafka.KRaft {
		j.problems = append(j.problems, zookeeper.Validate(j.found.ZooKeeper)...)
	}
	if len(j.problems) == 0 {
		j.problems = append(j.problems, kafka.Validate(j.found.Kafka)...)
	}
	return j.found, j.problems
}

// judge collects while it goes.
type evaluator struct {
	names    []string // the machines, in their order
	machines map[string]Machine
	found    Found
	problems problem.List
	// secured says that the cluster has TLS, SASL or rights, which are kept.
	secured bool
	// ofControllers are the JVM options of dedicated controllers.
	controllerJVMOptions string
	// lists are the members' server lines, by machine and id.
	lists map[string]map[int]peer
}

func (j *evaluator) add(dataLayout, format string, args ...any) {
	j.problems.Add(dataLayout, format, args...)
}

func (j *evaluator) differs(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	if !slices.Contains(j.found.Different, text) {
		j.found.Different = append(j.found.Different, text)
	}
}

// machine says what of one machine speaks against taking over anything there.
func (j *evaluator) machine(m Machine) {
	if m.Owner != "" {
		j.add(m.Name, "belongs to cluster %q already: continue with the stack of that cluster, or take it out of there first", m.Owner)
	}
	units := map[string]bool{}
	for _, s := range m.Servers {
		switch {
		case s.Unit != "" && units[s.Unit]:
			j.add(m.Name, "%s runs both of its servers, and cannot be stopped for one: start each by hand or by a unit of its own, and run again", s.Unit)
		case s.Elsewhere:
			j.add(m.Name, "%s runs in a container of its own, with paths that are not the machine's: weir runs servers on the machine itself; move it there first", s)
		case s.UsersUnit:
			j.add(m.Name, "%s belongs to the service manager of user %s: start it by hand in its place first, so that nothing else starts it again (systemctl --user disable --now %[3]s)", s, s.User, s.Unit)
		}
		if found, next := s.StopBlocker(); found != "" {
			j.add(m.Name, "%s: %s, and run again", found, next)
		}
		if len(s.Bound) > 0 {
			j.add(m.Name, "%s would end with %s, to which it is bound: %s, and run again", strings.Join(s.Bound, ", "), s.Unit, s.UnbindHint())
		}
		units[s.Unit] = true
	}
	j.dependents(m)
	for _, s := range m.Starters {
		unit := strings.TrimSuffix(path.Base(s.File), ".service") + ".service"
		if !slices.ContainsFunc(m.Servers, func(p process.Java) bool { return p.Unit == unit }) {
			j.add(m.Name, "%s would start a server again (%q): remove that line, or disable what runs it, and run again", s.File, s.Line)
		}
	}
}

// dependents names what may start a unit again that was taken over.
func (j *evaluator) dependents(m Machine) {
	for _, s := range m.Servers {
		for _, unit := range s.Dependents {
			if !slices.ContainsFunc(m.Servers, func(p process.Java) bool { return p.Unit == unit }) {
				j.differs("%s: %s depends on %s, and may start it again at the next boot: write %s there instead", m.Name, unit, s.Unit, unitOf(s))
			}
		}
	}
}

func (j *evaluator) missing(members, brokers bool) {
	where := "on none of " + strings.Join(j.names, ", ")
	if members {
		j.add("zookeeper", "runs %s: start it, or name the machines that it runs on", where)
	}
	if brokers {
		j.add("kafka", "runs %s: start the brokers, or name their machines", where)
	}
}

// servers are the processes whose place a unit takes, one a machine, with their settings.
func (j *evaluator) servers(unit string) []Server {
	var found []Server
	for _, name := range j.names {
		first := ""
		for _, p := range j.machines[name].Servers {
			if unitOf(p) != unit || p.Elsewhere {
				continue
			}
			if p.Config == "" {
				j.add(name, "%s: its file %q cannot be read", p, p.ConfigFile())
				continue
			}
			if first != "" {
				j.add(name, "runs %s beside %s: weir runs one of a kind on a machine", p, first)
				continue
			}
			first = p.String()
			settings, err := p.Settings()
			if err != nil {
				j.add(name, "%s: %v", p, err)
				continue
			}
			if p.Truncated {
				j.add(name, "%s: its properties file or JAAS file is larger than 64 KiB\nhint: shorten the file, restart that server, and run again", p)
			}
			settings = j.withJAAS(name, p, settings)
			found = append(found, Server{Machine: name, Java: p, written: settings, settings: settings})
		}
	}
	return found
}

// data checks that a server's directory can be handed to the service's user.
func (j *evaluator) data(s *Server, key, value string) {
	listed := slices.DeleteFunc(strings.Split(value, ","), func(dir string) bool { return strings.TrimSpace(dir) == "" })
	if len(listed) == 0 {
		listed = []string{""}
	}
	for i, value := range listed { // a comma at the end is none's
		dir := j.checkDataDir(s, key, strings.TrimSpace(value))
		if i == 0 {
			s.Data = dir
		} else {
			s.MoreData = append(s.MoreData, dir)
		}
	}
}

// oneOf checks one directory of a server's data.
func (j *evaluator) checkDataDir(s *Server, key, value string) string {
	dataLayout, dir := s.Machine, s.Absolute(value)
	switch d := j.machines[s.Machine].Data[dir]; {
	case value == "":
		j.add(dataLayout, "%s has no %s", s.ConfigFile(), key)
	case d.Kind == "":
		j.add(dataLayout, "%s names %s, which is not there", key, dir)
	case d.Kind != "directory":
		j.add(dataLayout, "%s names %s, which is a %s: write the directory itself, restart that server, and run again", key, dir, d.Kind)
	case strings.HasPrefix(dir, "/tmp/") || strings.HasPrefix(dir, "/var/tmp/"):
		j.add(dataLayout, "%s names %s: services do not see what is below /tmp and /var/tmp, and systemd removes it after some days\n"+
			"hint: stop that server, copy %[2]s with cp -a to a new directory such as /srv/kafka, set %[1]s to it, start the server, and run again", key, dir)
	case d.Home:
		j.add(dataLayout, "%s names %s, which is a user's home directory: all in it would be handed over; move the data to a directory of its own", key, dir)
	case d.Closed != "":
		j.add(dataLayout, "%s names %s, and other users may not enter %s: chmod o+x %[3]s, as the service runs as a user of its own", key, dir, d.Closed)
	}
	return dir
}

// at is a layout with only the data directory set.
func dataLayout(dir string) layout.Layout { return layout.Layout{DataDir: dir} }
