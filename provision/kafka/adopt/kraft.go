package adopt

import (
	"cmp"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"

	"weir/provision/kafka"
	"weir/provision/kafka/listener"
)

// KRaft settings that define a node's roles and its place in the quorum.
const (
	rolesKey       = "process.roles"
	controllersKey = "controller.listener.names"
	migrationKey   = "zookeeper.metadata.migration.enable"
	metadataKey    = "metadata.log.dir"
	controllerRole = "controller"
)

// inKRaft reports whether all brokers run in KRaft mode.
func inKRaft(brokers []Server) bool {
	return len(brokers) > 0 && !slices.ContainsFunc(brokers, func(b Server) bool { return b.settings[rolesKey] == "" })
}

// roles returns a node's sorted process.roles.
func roles(settings map[string]string) []string {
	all := strings.Split(strings.ReplaceAll(settings[rolesKey], " ", ""), ",")
	slices.Sort(all)
	return all
}

// kraft evaluates a KRaft cluster. Its voters are either dedicated controllers, or some or all of its brokers.
func (j *evaluator) kraft(brokers, controllers []Server) {
	for i := range brokers {
		j.node(&brokers[i])
	}
	j.countVoters(brokers, controllers)
	for i := range controllers {
		j.node(&controllers[i])
	}
	if len(j.problems) > 0 {
		return // further checks would only repeat the problem
	}
	j.refuseUnsupported(slices.Concat(brokers, controllers))
	j.brokers(brokers, nil)
	j.controllerListener(slices.Concat(brokers, controllers))
	j.dedicated(controllers)
	j.votingBrokers(brokers)
	j.found.Servers = slices.Concat(controllers, brokers)
	j.addresses()
	j.secured = secured(slices.Concat(brokers, controllers))
	j.brokerSettings(brokers, kraftManaged, j.unsupportedInKRaft)
	j.controllerSettings(controllers, j.sharedBroker(brokers[0]))
	j.secrets()
	j.checkAuthFiles()
	j.voters()
	if j.found.RunningVersion != "" {
		j.differs("Kafka is upgraded from %s to %s; the upgrade can be rolled back until you finalize it with `ops up --yes-finalize`", j.found.RunningVersion, j.found.Kafka.Version)
	}
}

// combinedMachines returns the machines whose brokers are also controllers.
func combinedMachines(brokers []Server) (machines []string) {
	for _, b := range brokers {
		if slices.Contains(roles(b.settings), controllerRole) {
			machines = append(machines, b.Machine)
		}
	}
	return machines
}

// countVoters checks that the number of controllers is supported.
func (j *evaluator) countVoters(brokers, controllers []Server) {
	switch n := len(combinedMachines(brokers)) + len(controllers); {
	case n == 0:
		j.add("kafka", "the cluster has dedicated controllers, but none is running on %s; include the controllers' machines", strings.Join(j.names, ", "))
	case len(controllers) > 0 && len(controllers) < n:
		j.add("kafka", "the quorum has both dedicated controllers and brokers in combined mode; remove one kind from the quorum and retry")
	case n > kafka.MaxControllers:
		j.add("kafka", "%d nodes are controllers, but at most %d controllers are supported; remove some from the quorum and retry", n, kafka.MaxControllers)
	}
}

// votingBrokers declares which brokers are also controllers, unless they are the default ones.
func (j *evaluator) votingBrokers(brokers []Server) {
	k, combined := &j.found.Kafka, combinedMachines(brokers)
	if !slices.EqualFunc(k.VotingBrokers(), combined, func(b kafka.Broker, machine string) bool { return b.Machine == machine }) {
		k.Voters = combined
	}
}

// unsupportedInKRaft reports whether a setting prevents adopting a KRaft cluster.
func (j *evaluator) unsupportedInKRaft(key string) bool {
	return key != kafka.VotersKey && kafkaUnsupported(key) && !(j.secured && isAccessSetting(key))
}

func kraftManaged(key string) bool {
	return kafkaManaged(key) || slices.Contains([]string{rolesKey, "node.id", controllersKey, "controller.quorum.bootstrap.servers"}, key)
}

// node checks a node's controller settings. It then removes the controller listener, so that the remaining
// listeners can be evaluated as for any broker.
func (j *evaluator) node(b *Server) {
	b.settings = maps.Clone(b.settings)
	name := b.settings[controllersKey]
	switch {
	case strings.EqualFold(b.settings[migrationKey], "true"):
		j.add(b.Machine, "%s sets %s, so a migration from ZooKeeper to KRaft is in progress; complete it first", b.ConfigFile(), migrationKey)
	case !strings.EqualFold(name, kafka.ControllerListener):
		j.add(b.Machine, "%s is %s, but only a single controller listener named %s is supported", controllersKey, name, kafka.ControllerListener)
	}
	if b.ReplacementUnit() == kafka.Unit {
		j.metadata(b)
		for _, key := range []string{"listeners", "advertised.listeners"} {
			b.settings[key] = withoutControllers(b.settings[key])
		}
	}
	for key, value := range b.settings {
		if listener.NamesStore(key) && value != "" {
			b.settings[key] = b.Absolute(value)
		}
		if strings.HasPrefix(key, "zookeeper.") {
			j.differs("server.properties: %s is omitted, because this Kafka version ignores it", key)
			delete(b.settings, key)
		}
	}
}

// metadata rejects a node whose metadata log is not in its first log directory, because the adopted node would
// start without it.
func (j *evaluator) metadata(b *Server) {
	first, _, _ := strings.Cut(cmp.Or(b.settings["log.dirs"], b.settings["log.dir"]), ",")
	if dir := b.settings[metadataKey]; dir != "" && b.Absolute(dir) != b.Absolute(strings.TrimSpace(first)) {
		j.add(b.Machine, "%s is %s, but the metadata log must be in the first log directory; weir does not move it", metadataKey, dir)
	}
	delete(b.settings, metadataKey)
}

// withoutControllers removes the controller listener from a listener list.
func withoutControllers(list string) string {
	var others []string
	for text := range strings.SplitSeq(list, ",") {
		if l, ok := parseListener(strings.TrimSpace(text)); !ok || l.name != kafka.ControllerListener {
			others = append(others, strings.TrimSpace(text))
		}
	}
	return strings.Join(others, ",")
}

// voters checks that every controller in a static quorum was discovered and will listen at its listed address.
func (j *evaluator) voters() {
	list := kafka.Voters(j.found.Kafka.Config[kafka.VotersKey])
	if j.found.Kafka.Config[kafka.VotersKey] == "" || len(j.problems) > 0 {
		return
	}
	voters := j.found.Kafka.ExpectedVoters()
	for _, id := range slices.Sorted(maps.Keys(list)) {
		i := slices.IndexFunc(voters, func(c kafka.Controller) bool { return strconv.Itoa(int(c.ID)) == id })
		host, port, err := net.SplitHostPort(list[id])
		switch {
		case i < 0:
			j.add("kafka "+kafka.VotersKey, "lists controller %s at %s, which is not running on any of the specified machines; include its machine", id, list[id])
		case err != nil || port != strconv.Itoa(j.found.Kafka.ControllerPort):
			j.add("kafka "+kafka.VotersKey, "lists controller %s at %q, but that controller listens on port %d; correct the setting", id, list[id], j.found.Kafka.ControllerPort)
		case voters[i].Bind == "" && !j.sameMachine(voters[i].Machine, host, voters[i].Address):
			j.add(voters[i].Machine, "the other controllers connect to %s, but this node would listen only on %s; bind it "+
				"to all interfaces (listeners=PLAINTEXT://:%d,CONTROLLER://:%d), restart it and retry",
				host, voters[i].Address, j.found.Kafka.BaseListener().Port, j.found.Kafka.ControllerPort)
		}
	}
}
