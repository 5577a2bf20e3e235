package kafka

import (
	"fmt"
	"slices"
	"strings"

	"weir/provision/kafka/client/adminapi"
	"weir/provision/machine"
	"weir/provision/machine/layout"
	"weir/provision/machine/systemd"
	"weir/provision/remote/address"
)

// freeBytes is one full log segment of the default size. With less free space, a broker would fail the
// first time a busy partition rolls a segment.
const freeBytes = 1 << 30

// baseState returns the user, directories, release and requirements of a machine whose first node is n. free is
// the space that the node needs in each data directory.
func (s Spec) baseState(n Node, free int64) machine.State {
	state := n.State(free)
	state.Releases[0].Accepts = compatibleSeries(VersionOrDefault(s.Version), s.Mode)
	state.Cluster, state.Component, state.Machine = s.Cluster, Component, n.Machine
	state.Requires.Listen, state.Requires.OpenFiles = []string{n.bind()}, OpenFiles
	state.Requires.Java = s.version().MinJava()
	return state
}

// brokerState returns the state of a broker's machine. s must be the spec on that node.
func (s Spec) brokerState(n Node) machine.State {
	server := n.Layout.ConfigFile("server.properties", s.serverProperties(n).String())
	server.Live, server.Unread, server.Tuning = s.live(n), s.optional(), s.tuningLines("\n")
	logging := s.logging()
	service := s.unit(n, server.Path, logging.Path)
	unit := service.File(Unit)
	server.Fixed, unit.Fixed = s.fixed(), []machine.Fixed{machine.FixedUser(Component, hintStopAll)}
	state := s.baseState(n, freeBytes)
	state.Files = []machine.File{
		server,
		s.Layout.ConfigFile("producer.properties", s.producer().String()),
		s.Layout.ConfigFile("consumer.properties", s.consumer().String()),
		logging,
		unit,
	}
	state.Services = []machine.Service{{
		Unit: Unit,
		// The client properties files are not watched, so changing them restarts no broker.
		Watches:  []string{server.Path, logging.Path, unit.Path, s.Release.Link()},
		Ports:    s.Endpoints().On(n).Ports(),
		First:    s.prepareNote(),
		Needs:    s.requiredFiles(),
		Takeover: s.Takeover(s.takeover()),
		Trial:    s.trial(server),
		// A broker's controlled shutdown blocks if no controller is available (BrokerServer.shutdown).
		NeedsVoters: true, Votes: n.IsController() && s.Phase() != Doubled,
	}}
	if state.Services[0].Votes { // it may replace a dedicated controller on the same machine
		state.Services[0].PortsFrom = ControllerUnit
	}
	state.Files = slices.Concat(state.Files, s.loginFiles(), s.listenersFiles())
	state.Files = append(state.Files, s.overriddenFiles(n.Machine)...)
	state.Services[0].Watches = append(state.Services[0].Watches, s.addTokenValidator(&state)...)
	state.Services[0].Watches = append(state.Services[0].Watches, s.addSecretsFile(&state)...)
	for _, f := range s.certificates(n.Machine) {
		state.Files = append(state.Files, f)
		if f.Path == s.trustFile() { // a renewed keystore is reloaded without a restart; see Renewals
			state.Services[0].Watches = append(state.Services[0].Watches, f.Path)
		}
	}
	state.Requires.Reach, state.Requires.Logs, state.Requires.OpenFiles = s.reach(n.ID), n.Layout.DataDirs(), s.brokerOpenFiles()
	state.Requires.StartCheck = s.checksStarts()
	if ports := s.Endpoints().Of(ForExternalClients).Ports(); len(ports) > 0 { // a running broker may be about to open them
		state.Requires.Ports = map[string][]int{Unit: ports}
	}
	if s.Phase() == Awaiting && !s.observesBrokers(n) { // the controllers are about to start
		addControllerDirs(&state, s.ControllerLayout())
	}
	s.addStartCheck(&state, n, service)
	return state
}

// live returns the keys in a node's properties file that can change without a restart. The bootstrap controller
// list is read only at startup. A voter learns about later changes from the quorum, but a broker-only node finds a
// new leader only through that list. With dedicated controllers, package restartgate checks before it removes one that
// enough entries stay valid. In combined mode, the voters change along with the brokers, so the node restarts.
func (s Spec) live(n Node) []string {
	if s.Phase() != InKRaft && !s.HasDedicated() || s.observesBrokers(n) {
		return s.version().Dynamic
	}
	return append(slices.Clip(s.version().Dynamic), BootstrapControllersKey)
}

// optional returns the lines whose presence or absence does not trigger a restart. A migration started by an
// older weir version has different lines or none, and some lines remain after a migration. As a result, if a
// user set exactly that value and then removes it, it stays in effect until the next restart.
func (s Spec) optional() (lines []string) {
	for _, line := range s.sessionSettings() {
		lines = append(lines, line.key+"="+line.value)
	}
	if lines != nil {
		lines = append(lines, heartbeatKey+"=500")
	}
	if _, given := s.Config[fetchBackoffKey]; !given && s.Phase() != InZooKeeper {
		lines = append(lines, fetchBackoffKey+"="+fetchBackoff)
	}
	if !s.Plain {
		lines = append(lines, s.tuningLines("")...)
	}
	for _, line := range s.smallClusterSettings() {
		lines = append(lines, line.key+"="+line.value)
	}
	return append(lines, adminapi.ReplicationRates...) // see [DeclaredThrottles]
}

// prepareNote describes the step that Prepare runs before the broker starts, if any.
func (s Spec) prepareNote() string {
	if s.Phase() < Doubled && !s.HasDedicated() {
		return ""
	}
	return s.Layout.DataDir + " will be formatted first if it is empty"
}

// takeover describes how to adopt a manually started broker. It stops with a controlled shutdown like a managed
// broker, so it gets the same timeout.
func (s Spec) takeover() machine.Takeover {
	t := brokerTakeover
	t.Timeout = s.shutdownTimeout()
	return t
}

var brokerTakeover = machine.Takeover{Main: Main, Starts: `kafka-server-start|kafka\.Kafka`, Keys: []string{"log.dirs", "log.dir"}}

// requiredFiles returns the file that marks a log directory as formatted. Without it, a KRaft node is in a
// crash loop, and a status check might catch it while it is briefly running.
func (s Spec) requiredFiles() []string {
	if s.prepareNote() == "" {
		return nil
	}
	return []string{s.Layout.DataDir + "/" + formattedFile}
}

// reach returns the addresses that a node connects to: ZooKeeper, the other brokers' listeners and the
// dedicated controllers.
func (s Spec) reach(id int32) []string {
	addrs := append([]string(nil), s.ZooKeeper...)
	for _, other := range s.Brokers {
		if other.ID == id {
			continue
		}
		for _, port := range s.Endpoints().On(s.BrokerNode(other)).Of(ForBrokers | ForControllers).Ports() {
			addrs = append(addrs, address.WithPort(other.Address, port))
		}
	}
	return append(addrs, s.reachControllers(id)...)
}

// reachControllers returns the addresses of the dedicated controllers other than node id.
func (s Spec) reachControllers(id int32) (addrs []string) {
	for _, c := range s.Controllers {
		if c.ID != id {
			addrs = append(addrs, address.WithPort(c.Address, s.ControllerPort))
		}
	}
	return addrs
}

func (s Spec) unit(n Node, server, logging string) systemd.Service {
	unit := s.withAllowedURLs().ServerUnit("kafka-server-start.sh", server, logging)
	unit.Description = fmt.Sprintf("Kafka broker %d of cluster %s", n.ID, s.Cluster)
	// Use Wants rather than Requires, so that restarting a co-located service does not stop the broker.
	if s.Phase() < Migrated {
		unit.After, unit.Wants = n.After, n.After
	}
	s.afterCertificates(&unit)
	s.loadTokenValidator(&unit)
	unit.OpenFiles, unit.StopTimeout = s.brokerOpenFiles(), s.shutdownTimeout()
	return unit
}

// formattedFile is the file that records a log directory's cluster ID.
const formattedFile = "meta.properties"

const (
	hintStopAll       = "revert the change, or stop the brokers on all machines (systemctl stop " + Unit + ") and try again, so that they all start with the new configuration"
	NoRollback        = "cannot roll back to ZooKeeper because its metadata is out of date; set kafka.mode: kraft and remove the zookeeper section from the stack file"
	hintKeepZooKeeper = "restore the zookeeper section in the stack file and keep kafka.mode: kraft to start a reversible migration; then remove the section to finalize it"
)

// fixed returns the settings that cannot be changed in a rolling restart. For example, a broker restarted
// against a different metadata store would be isolated from the rest. Package migration handles the change from
// ZooKeeper to KRaft.
func (s Spec) fixed() []machine.Fixed {
	port := `:(\d+)(?:,|$)`
	if s.Phase() > Migrated || !s.Endpoints().AreCustom() { // skip the other listeners; a secured cluster has no PLAINTEXT listener
		port = "^" + Plaintext + "://[^,]*" + port
	}
	all := []machine.Fixed{
		{Key: "kafka.port", Setting: "listeners", Part: port, Both: true, Running: true, Next: hintStopAll},
		{Key: "kafka.port", Setting: "port", Part: `^(\d+)$`, Running: true, Next: hintStopAll}, // Kafka before 0.9
	}
	switch p := s.Phase(); {
	case p < Migrated:
		all = append([]machine.Fixed{
			{Key: "kafka.chroot", Setting: "zookeeper.connect", Part: `(/.*)$`, Running: true, Stopped: true,
				Next: "revert the change; a different chroot is a separate cluster without your topics, so you would have to mirror them to it (docs/mirrors.md)"},
			{Key: "the ZooKeeper ensemble's addresses", Setting: "zookeeper.connect", Part: `([^,/]+:\d+)`, Common: true, Running: true, Next: hintStopAll},
		}, all...)
	case p > Migrated:
		return append([]machine.Fixed{{Key: "zookeeper.connect", Setting: "zookeeper.connect", Part: `^(.+)$`, Running: true, Stopped: true, Next: hintKeepZooKeeper}}, all...)
	}
	return append([]machine.Fixed{{Key: "kafka.mode", Setting: "process.roles", Part: `\b(controller)\b`, Running: true, Stopped: true, Never: true, Next: NoRollback}}, all...)
}

// trial returns a check that validates a properties file with the version's StorageTool, which rejects the same
// settings as the server. The tool also inspects the data directory, and fails if its contents do not match the
// mode.
func (s Spec) trial(config machine.File) *machine.Trial {
	if !s.version().Features.Has(Listeners) { // Kafka 0.8.2.1 has no StorageTool
		return nil
	}
	identity := "version=0\nbroker.id=0\ncluster.id=trial\n"
	if strings.Contains(config.Content, "\nprocess.roles=") {
		identity = "version=1\nnode.id=0\ncluster.id=trial\n"
	}
	return &machine.Trial{
		Program: "kafka-storage.sh", Args: []string{"info", "-c"},
		Config: config.Path, DataKey: "log.dirs", DataFile: machine.File{Path: formattedFile, Content: identity},
	}
}

// addControllerDirs adds a controller's directories to the state of a broker's machine.
func addControllerDirs(state *machine.State, l layout.Layout) {
	state.Directories = append(state.Directories, l.Directories()[1:]...) // the first directory is shared with the broker
}
