package kafka

import (
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"weir/provision/kafka/configdef"
	"weir/provision/kafka/listener"
	"weir/provision/machine"
	"weir/provision/machine/memo"
	"weir/provision/machine/properties"
	"weir/provision/machine/systemd"
	"weir/provision/problem"
)

const (
	// controllerBytes is the disk space required for the metadata log and its snapshots.
	controllerBytes = 512 << 20
	// controllerStopTimeout exceeds the 5 s that the active controller takes to resign.
	controllerStopTimeout = 30 * time.Second
)

// controllerOnlyState returns the base state of a machine that runs a controller but no broker.
func (s Spec) controllerOnlyState(n Node) machine.State {
	state := s.baseState(n, controllerBytes)
	state.Files = []machine.File{s.logging()}
	state.Requires.Reach = s.reachControllers(n.ID)
	return state
}

// addController adds a controller process to the state of its machine. state is the broker's state, or the zero
// value if the machine has no broker.
func (s Spec) addController(state *machine.State, n Node) {
	if state.Machine == "" {
		*state = s.controllerOnlyState(n)
	} else {
		addControllerDirs(state, n.Layout)
		if state.Requires.Heap > 0 {
			state.Requires.Heap += systemd.HeapBytes(n.Heap)
		}
	}
	_, port := s.DedicatedControllers()
	logging, file := s.logging(), s.controllerProperties(n)
	config := n.Layout.ConfigFile("controller.properties", file.String())
	config.Unread = s.controllerSpec().optional()
	if !n.Temporary {
		// Controllers read the unclean leader election setting from their own properties files.
		config.Live = slices.DeleteFunc(slices.Clone(s.live(n)), func(key string) bool { return key == uncleanKey })
		config.Unread = append(config.Unread, s.Unread()...)
		config.Fixed = []machine.Fixed{{Key: "kafka.controllerDataDir", Setting: "log.dirs", Part: "^(.+?)/*$", Running: true, Stopped: true,
			Next: "revert the change; to move the controllers to another disk, mount it at the current path"}}
	}
	service := s.controllerUnit(n, config.Path, logging.Path)
	unit := service.File(ControllerUnit)
	config.Once, unit.Once = s.Phase() == Doubled, s.Phase() == Doubled
	state.Files = append(state.Files, config, unit)
	watches := append([]string{config.Path, logging.Path, unit.Path, s.Release.Link()}, s.addCertificates(state, n)...)
	watches = append(watches, s.addSecretsFile(state)...)
	if colocated := slices.ContainsFunc(state.Files, func(f machine.File) bool { return f.Path == s.controllerLogin() }); s.Endpoints().AreCustom() && !colocated {
		state.Files = append(state.Files, s.controllerLoginFile(linesOf(file)))
	}
	state.Services = append(state.Services, machine.Service{
		Unit: ControllerUnit, Watches: watches,
		Ports: []int{port}, First: n.Layout.DataDir + " will be formatted first if it is empty",
		Needs: []string{n.Layout.DataDir + "/" + formattedFile}, Takeover: n.Takeover(controllerTakeover),
		Trial: s.trial(config), Votes: true, PortsFrom: Unit,
	})
	s.addStartCheck(state, n, service)
}

// addCertificates adds a controller's certificate files to the machine state in a secured cluster, skipping any
// that were already added for the broker. It returns the paths that the controller reads.
func (s Spec) addCertificates(state *machine.State, n Node) (paths []string) {
	if s.Security == nil {
		return nil
	}
	for _, f := range s.certificates(n.Machine) {
		if !slices.ContainsFunc(state.Files, func(existing machine.File) bool { return existing.Path == f.Path }) {
			state.Files = append(state.Files, f)
		}
		if f.Path != s.caKeyFile() { // no server reads the CA key
			paths = append(paths, f.Path)
		}
	}
	return paths
}

// controllerTakeover describes how to adopt a controller. It matches the broker's, except that the metadata log
// may have a separate directory.
var controllerTakeover = machine.Takeover{Main: Main, Starts: brokerTakeover.Starts, Keys: append([]string{"metadata.log.dir"}, brokerTakeover.Keys...), Timeout: controllerStopTimeout}

func (s Spec) controllerUnit(n Node, config, logging string) systemd.Service {
	s.JVMOptions = n.JVMOptions
	c := s.withAllowedURLs()
	c.Heap, c.Layout = n.Heap, n.Layout
	unit := c.ServerUnit("kafka-server-start.sh", config, logging)
	unit.Description = fmt.Sprintf("Kafka controller %d of cluster %s", n.ID, s.Cluster)
	if s.Phase() <= Migrated {
		unit.After, unit.Wants = n.After, n.After
	}
	s.afterCertificates(&unit)
	unit.OpenFiles, unit.StopTimeout = OpenFiles, controllerStopTimeout
	return unit
}

// controllerSpec returns the spec used to generate a controller's properties file. A migration controller's
// file is the same in every phase, apart from the ZooKeeper settings, so that other phase changes do not
// restart it.
func (s Spec) controllerSpec() Spec {
	if s.HasDedicated() {
		return s
	}
	return s.At(Copying)
}

// ControllerProperties returns a controller's controller.properties. It includes the broker settings, because
// controllers use them to create topics. [Spec.Unread] lists the settings that have no effect on a controller.
func (s Spec) ControllerProperties(c Controller) properties.File {
	return s.shared().controllerProperties(s.ControllerNode(c))
}

func (s Spec) controllerProperties(n Node) properties.File {
	_, port := s.DedicatedControllers()
	if s.Security == nil {
		s.TLS = nil // without security, only brokers use TLS
	}
	listeners := s.controllerEndpoints()
	listeners[0].Port = port // migration controllers use a different port
	known := s.controllerSpec()
	settings := []setting{
		{key: "process.roles", value: n.Roles.String()},
		{key: "node.id", value: strconv.Itoa(int(n.ID))},
		{key: BootstrapControllersKey, value: strings.Join(known.BootstrapControllers(n), ",")},
		{key: "controller.listener.names", value: listeners.names()},
		{key: "listeners", value: listeners.bound(n)},
		{key: "advertised.listeners", value: listeners.advertised(n)},
		{key: "listener.security.protocol.map", value: known.Endpoints().Of(^ForExternalClients).protocolMap()},
		{key: "log.dirs", value: n.Layout.DataDir},
	}
	if s.Phase() <= Migrated {
		settings = append(settings,
			setting{key: "zookeeper.metadata.migration.enable", value: "true", note: "it copies the metadata, and writes there whatever changes"},
			setting{key: "zookeeper.connect", value: s.connect()},
			setting{key: listener.InterBrokerKey, value: s.InterBrokerListener().Name, note: "by which it tells the brokers of ZooKeeper"})
	}
	settings = slices.Concat(settings, s.encryption(), s.authorization(), known.sessionSettings())
	s.Mode = KRaft
	if s.StaticQuorum() {
		settings = slices.DeleteFunc(settings, func(row setting) bool { return row.key == BootstrapControllersKey })
	}
	file := properties.File{s.section(fileHeader, settings)}
	if !s.Plain {
		file = append(file, s.section("What new topics have.", s.durability()))
	}
	return file.Override(s.On(n).config())
}

// Voters parses a controller.quorum.voters value and returns the host:port addresses by node ID.
func Voters(list string) map[string]string {
	all := map[string]string{}
	for voter := range strings.SplitSeq(list, ",") {
		id, at, _ := strings.Cut(strings.TrimSpace(voter), "@")
		all[id] = at
	}
	return all
}

// validateStaticQuorum checks that the voter list matches the declared controllers, because a static quorum
// cannot add or remove voters.
func validateStaticQuorum(s Spec, p *problem.List) {
	if !s.StaticQuorum() {
		return
	}
	at := fmt.Sprintf("config[%q]", VotersKey)
	if s.Phase() != InKRaft && !s.HasDedicated() {
		p.Add(at, "is not supported in a cluster that uses or is migrating from ZooKeeper; remove it")
		return
	}
	var declared, listed []string
	list := Voters(s.Config[VotersKey])
	for _, c := range s.ExpectedVoters() {
		id := strconv.Itoa(int(c.ID))
		declared = append(declared, id)
		if host := hostOf(list[id]); c.Bind == "" && net.ParseIP(host) != nil && net.ParseIP(c.Address) != nil && !net.ParseIP(host).Equal(net.ParseIP(c.Address)) {
			p.Add(at, "lists node %s at %s, but the node listens on %s; correct the address", id, host, c.Address)
		}
	}
	for id := range list {
		listed = append(listed, id)
	}
	slices.Sort(declared)
	slices.Sort(listed)
	if !slices.Equal(declared, listed) {
		p.Add(at, "lists nodes %s, but the controllers are %s; a static quorum cannot add or remove controllers (see docs/adopt.md#static-quorums)",
			strings.Join(listed, ", "), strings.Join(declared, ", "))
	}
}

// brokerOnlyPrefixes lists prefixes of the settings that only brokers use. Group settings are listed
// individually, because controllers validate group configs against the remaining group limits
// (ControllerConfigurationValidator). They likewise validate topic configs against log.*.
var brokerOnlyPrefixes = []string{
	"add.partitions.to.txn.", "alter.log.dirs.", "auto.create.topics.enable", "broker.heartbeat.interval.ms", "broker.rack",
	"controlled.shutdown.", "delete.records.purgatory.", "fetch.", "group.coordinator.", "group.initial.rebalance.delay.ms",
	"group.max.session.timeout.ms", "group.max.size", "group.min.session.timeout.ms", "initial.broker.registration.timeout.ms",
	"max.incremental.fetch.session.cache.slots", "num.replica.", "offset.metadata.max.bytes", "offsets.", "producer.",
	"remote.fetch.", "remote.list.", "remote.log.index.", "remote.log.manager.", "remote.log.reader.", "replica.",
	"replication.quota.", "share.", "telemetry.max.bytes", "transaction.", "transactional.",
}

// Unread returns the keys in controller.properties that have no effect on a controller. They stay in the file,
// because removing them would needlessly change it on every cluster.
func (s Spec) Unread() []string { return slices.Clone(brokerOnlyKeys(s.Version)) }

var brokerOnlyKeys = memo.Of(func(version string) []string {
	return slices.DeleteFunc(configdef.Of(version).Names(configdef.Broker), func(key string) bool {
		return !slices.ContainsFunc(brokerOnlyPrefixes, func(prefix string) bool { return strings.HasPrefix(key, prefix) })
	})
})
