package kafka

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"weir/provision/address"
	"weir/provision/configdef"
	"weir/provision/machine"
	"weir/provision/problem"
	"weir/provision/systemd"
)

// What the brokers ask of a machine.
const (
	// freeBytes is one full log segment of the default size: less would stop a
	// broker at its first roll of a busy partition.
	freeBytes = 1 << 30
	// OpenFiles is the least number that Kafka's documentation asks for.
	OpenFiles = 100_000
	// stopTimeout is well above controlled shutdown: 3 tries of at most 30 s
	// (controller.socket.timeout.ms) with 5 s between them, then closing logs.
	stopTimeout = 180 * time.Second
)

// States returns what each broker's machine should be, by machine name.
// A spec that Validate finds fault with is a *problem.Error.
func States(s Spec) (map[string]machine.State, error) {
	if err := Validate(s).Err(); err != nil {
		return nil, err
	}
	return s.WithDefaults().states(), nil
}

// states returns the machine states of a valid spec with its defaults.
func (s Spec) states() map[string]machine.State {
	states := make(map[string]machine.State, len(s.Brokers))
	for _, b := range s.Brokers {
		states[b.Machine] = s.state(b)
	}
	if s.HasDedicated() {
		s.addControllers(states)
	}
	s.addRenewalServices(states)
	s.trackRaftCertificates(states)
	return states
}

func (s Spec) state(b Broker) machine.State {
	server := s.Layout.ConfigFile("server.properties", s.ServerProperties(b).String())
	server.Live, server.Unread = s.live(), s.optional()
	logging := s.logging()
	unit := s.unit(b, server.Path, logging.Path).File(Unit)
	server.Fixed, unit.Fixed = s.fixed(), []machine.Fixed{machine.FixedUser(Component, hintStopAll)}
	state := s.State(freeBytes)
	state.Releases[0].Accepts = CompatibleVersions(s.Version, s.Mode)
	state.Cluster, state.Component, state.Machine = s.Cluster, Component, b.Machine
	state.Files = []machine.File{
		server,
		s.Layout.ConfigFile("producer.properties", s.producer().String()),
		s.Layout.ConfigFile("consumer.properties", s.consumer().String()),
		logging,
		unit,
	}
	state.Services = []machine.Service{{
		Unit: Unit,
		// The clients' files are for people: a change of them disturbs no broker.
		Watches:  []string{server.Path, logging.Path, unit.Path, s.Release.Link()},
		Ports:    s.ports(),
		First:    s.prepareNote(),
		Needs:    s.requiredFiles(),
		Takeover: s.Takeover(takeover),
		Trial:    s.trial(server),
		// Without controllers, a broker waits in its controlled shutdown (BrokerServer.shutdown).
		NeedsVoters: true, Votes: s.Phase() == InKRaft && !s.HasDedicated(),
	}}
	state.Files = append(state.Files, s.loginFiles()...)
	state.Services[0].Watches = append(state.Services[0].Watches, s.addSecretsFile(&state)...)
	for _, f := range s.certificates(b.Machine) {
		state.Files = append(state.Files, f)
		if f.Path == s.trustFile() { // a running broker is told to read its key again: see Renewals
			state.Services[0].Watches = append(state.Services[0].Watches, f.Path)
		}
	}
	state.Requires.Reach, state.Requires.Listen, state.Requires.OpenFiles = s.reach(b.ID), []string{cmp.Or(b.Bind, b.Address)}, OpenFiles
	state.Requires.Logs = s.Layout.DataDirs()
	state.Requires.Java = max(state.Requires.Java, s.version().Java)
	if s.HasDedicated() {
		return state
	}
	if p := s.Phase(); p.dedicated() || p == Awaiting { // when they are to be there soon
		state.Directories = append(state.Directories, s.ControllerLayout().Directories()[1:]...) // the first is the broker's, too
	}
	if s.Phase().dedicated() {
		s.addController(&state, b.migrationController(), MigrationPort)
	}
	return state
}

// live returns the lines of server.properties whose change needs no restart. A controller
// reads the list of controllers once, when it starts, and learns of changes from the
// others. Dedicated brokers need some of that list: package rolling checks that before one
// of these controllers goes.
func (s Spec) live() []string {
	if s.Phase() != InKRaft && !s.HasDedicated() {
		return s.version().Dynamic
	}
	return append(slices.Clip(s.version().Dynamic), BootstrapControllersKey)
}

// optional returns the lines that cause no restart, be they in the file or not: a migration
// that an older version of weir began has other ones, or none, and some stay after a
// migration. A user who had set that very value, and removes it, has it until the next
// restart.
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
	return lines
}

// first describes what Prepare does.
func (s Spec) prepareNote() string {
	if s.Phase() < Doubled && !s.HasDedicated() {
		return ""
	}
	return s.Layout.DataDir + " is formatted first, where it is empty"
}

// takeover: a broker that was started by hand ends as ours do, by controlled
// shutdown, and may take as long.
var takeover = machine.Takeover{Main: Main, Starts: `kafka-server-start|kafka\.Kafka`, Keys: []string{"log.dirs", "log.dir"}, Timeout: stopTimeout}

// needs returns the file that a formatted directory has. KRaft does not start without it: systemd starts it again and again, and a look may come while it runs.
func (s Spec) requiredFiles() []string {
	if s.prepareNote() == "" {
		return nil
	}
	return []string{s.Layout.DataDir + "/" + formattedFile}
}

func (s Spec) ports() []int {
	var ports []int
	for _, l := range s.allListeners() {
		ports = append(ports, l.Port)
	}
	return ports
}

// reach returns the addresses that a node connects to: ZooKeeper, every other broker's listeners, and
// the dedicated controllers.
func (s Spec) reach(id int32) []string {
	addrs := append([]string(nil), s.ZooKeeper...)
	for _, other := range s.Brokers {
		if other.ID == id {
			continue
		}
		for _, port := range s.ports() {
			clientOnly := s.TLS != nil && port == s.TLS.Port || s.OwnListeners() && port != s.Listeners[0].Port && port != s.ControllerPort
			if !clientOnly {
				addrs = append(addrs, address.WithPort(other.Address, port))
			}
		}
	}
	return append(addrs, s.reachControllers(id)...)
}

// reachControllers returns the addresses of the dedicated controllers except the node itself.
func (s Spec) reachControllers(id int32) (addrs []string) {
	for _, c := range s.Controllers {
		if c.ID != id {
			addrs = append(addrs, address.WithPort(c.Address, s.ControllerPort))
		}
	}
	return addrs
}

func (s Spec) unit(b Broker, server, logging string) systemd.Service {
	unit := s.withAllowedURLs().Unit("kafka-server-start.sh", server, logging)
	unit.Description = fmt.Sprintf("Kafka broker %d of cluster %s", b.ID, s.Cluster)
	// Wanted and not required: a broker outlives a restart of its neighbour.
	if s.Phase() < Migrated {
		unit.After, unit.Wants = b.After, b.After
	}
	s.afterCertificates(&unit)
	unit.OpenFiles, unit.StopTimeout = OpenFiles, stopTimeout
	return unit
}

// formattedFile names the cluster of a directory.
const formattedFile = "meta.properties"

// log4j sends everything to the journal, which rotates; the shipped
// configuration also writes files that nobody removes. The loggers that it
// keeps quiet are quiet here too.
const log4j = `# Written by weir; changes by hand are undone.
log4j.rootLogger=INFO, stdout
log4j.appender.stdout=org.apache.log4j.ConsoleAppender
log4j.appender.stdout.layout=org.apache.log4j.PatternLayout
log4j.appender.stdout.layout.ConversionPattern=[%d] %p %m (%c)%n
log4j.logger.kafka.request.logger=WARN
log4j.logger.kafka.network.RequestChannel$=WARN
log4j.logger.org.apache.zookeeper=WARN
`

// log4j2 is the same for Log4j 2.
const log4j2 = `# Written by weir; changes by hand are undone.
status=error
appender.stdout.type=Console
appender.stdout.name=STDOUT
appender.stdout.layout.type=PatternLayout
appender.stdout.layout.pattern=[%d] %p %m (%c)%n
rootLogger.level=INFO
rootLogger.appenderRef.stdout.ref=STDOUT
logger.requests.name=kafka.request.logger
logger.requests.level=WARN
logger.channel.name=kafka.network.RequestChannel$
logger.channel.level=WARN
`

// logging is the file that says what the brokers log.
func (s Spec) logging() machine.File {
	if s.version().Features.Has(MovedTools) {
		return s.Layout.LoggingFile(Component, "log4j2.properties", log4j2)
	}
	return s.Layout.LoggingFile(Component, "log4j.properties", log4j)
}

const (
	hintStopAll      = "set it back; or stop the brokers on all machines (systemctl stop " + Unit + "), and run this again: they start together, as declared"
	NoRollback       = "there is no way back to ZooKeeper, as its metadata is out of date: write kafka.mode: kraft, and take the section zookeeper out"
	hintNoRoleChange = "set it back: brokers that are controllers too are not made to follow others, nor the other way round; a cluster with controllers of its own is a new one, to which the topics are copied"
	// startFirst: the controllers know each other by the listener that they had, and learn of another
	// from one that leads.
	hintStartFirst    = "start the broker first, as it is (systemctl start " + Unit + "), and run this again: who may connect changes in several steps, while all brokers run"
	hintKeepZooKeeper = "put the section zookeeper back into the config, with kafka.mode: kraft: the cluster is migrated with a way back then, and goes on without ZooKeeper once you take the section out"
)

// fixed are the settings that brokers are not given one by one: a broker that is
// restarted with another registry is alone there. The way from one mode to the other is
// package migration's.
func (s Spec) fixed() []machine.Fixed {
	port := `:(\d+)(?:,|$)`
	if s.Phase() > Migrated { // the controllers' comes to it, and a closed cluster has none
		port = "^" + Plaintext + "://[^,]*" + port
	}
	all := []machine.Fixed{
		{Key: "kafka.security", Setting: "controller.listener.names", Part: `^(CONTROLLERS?)\b`, Both: true, Stopped: true, Next: hintStartFirst},
		{Key: "kafka.port", Setting: "listeners", Part: port, Both: true, Running: true, Next: hintStopAll},
		{Key: "kafka.port", Setting: "port", Part: `^(\d+)$`, Running: true, Next: hintStopAll}, // before 0.9
	}
	if v := versions[s.Version]; s.HasDedicated() || s.Phase() == InKRaft && !v.Runs(ZooKeeper) {
		all = append(all, machine.Fixed{Key: "kafka.controllers", Setting: "process.roles", Part: `\b(controller)\b`, Running: true, Stopped: true, Next: hintNoRoleChange})
	}
	switch p := s.Phase(); {
	case p < Migrated:
		all = append([]machine.Fixed{
			{Key: "kafka.chroot", Setting: "zookeeper.connect", Part: `(/.*)$`, Running: true, Stopped: true,
				Next: "set it back: there are no topics at another path; a cluster there is one of its own, to which the topics are copied"},
			{Key: "the ensemble's addresses", Setting: "zookeeper.connect", Part: `([^,/]+:\d+)`, Common: true, Running: true, Next: hintStopAll},
		}, all...)
	case p > Migrated:
		return append([]machine.Fixed{{Key: "zookeeper.connect", Setting: "zookeeper.connect", Part: `^(.+)$`, Running: true, Stopped: true, Next: hintKeepZooKeeper}}, all...)
	}
	return append([]machine.Fixed{{Key: "kafka.mode", Setting: "process.roles", Part: `\b(controller)\b`, Running: true, Stopped: true, Never: true, Next: NoRollback}}, all...)
}

// trial has a version's own StorageTool read a properties file: it refuses what the server would.
// It shows what is in the data directory, and ends with an error where that does not suit the mode.
func (s Spec) trial(config machine.File) *machine.Trial {
	if !s.version().Features.Has(Listeners) { // 0.8.2.1 has no such tool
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

// ofBrokers has the prefixes of settings that only brokers use. Those of groups
// are named one by one: controllers check the settings of a group by the limits of the others
// (ControllerConfigurationValidator), and those of a topic by log.*.
var brokerOnlyPrefixes = []string{
	"add.partitions.to.txn.", "alter.log.dirs.", "auto.create.topics.enable", "broker.heartbeat.interval.ms", "broker.rack",
	"controlled.shutdown.", "delete.records.purgatory.", "fetch.", "group.coordinator.", "group.initial.rebalance.delay.ms",
	"group.max.session.timeout.ms", "group.max.size", "group.min.session.timeout.ms", "initial.broker.registration.timeout.ms",
	"max.incremental.fetch.session.cache.slots", "num.replica.", "offset.metadata.max.bytes", "offsets.", "producer.",
	"remote.fetch.", "remote.list.", "remote.log.index.", "remote.log.manager.", "remote.log.reader.", "replica.",
	"replication.quota.", "share.", "telemetry.max.bytes", "transaction.", "transactional.",
}

// Unread returns the lines of controller.properties that have no effect on a controller.
// They stay in the file: without them the files of all clusters would change, for nothing.
func (s Spec) Unread() []string {
	return slices.DeleteFunc(configdef.Of(s.Version).Names(configdef.Broker), func(key string) bool {
		return !slices.ContainsFunc(brokerOnlyPrefixes, func(prefix string) bool { return strings.HasPrefix(key, prefix) })
	})
}

// cleanerBuffers measures the share of a broker's log cleaner in the heap, in megabytes, where
// log.cleaner.dedupe.buffer.size says nothing else (CleanerConfig).
const cleanerBufferMB = 128

// need is the heap that a server takes besides, in megabytes. With less, each one ended for want of
// memory within seconds of its start, or when it was given its first topic (Java 17).
type heapNeed struct {
	// most is by the start script's own options. old is the part of it in the old generation, which
	// is two thirds of the heap with the serial collector.
	total, old int64
}

var (
	zooKeeperBrokerHeap = heapNeed{18, 0}  // a broker of 3.9.2 with ZooKeeper
	combinedBrokerHeap  = heapNeed{33, 19} // a broker of 3.9.2 or 4.4.0 that is a controller too
)

// controllerNeeds returns the same for dedicated controllers: of 4.4.0, and of 3.9.2.
func minControllerHeap(v Version) int64 {
	if v.Features.Has(MovedTools) {
		return 37
	}
	return 17
}

// validateHeap refuses heaps with which no server keeps running: "38m" where "384m" was meant.
func validateHeap(s Spec, p *problem.List) {
	v, known := LookUp(s.Version)
	if !known {
		return
	}
	if size := systemd.HeapBytes(s.ControllerHeap) >> 20; size > 0 && size < minControllerHeap(v) {
		p.Add("controllerHeap", "is %s, and a controller of Kafka %s does not run with less than %dm; write %s or more", s.ControllerHeap, v.Name, minControllerHeap(v), defaultControllerHeap)
	}
	if size, minimum := systemd.HeapBytes(s.Heap)>>20, s.minHeap(); v.Features.Has(Compaction) && size > 0 && size < minimum {
		p.Add("heap", "is %s, and a broker does not run with less than %dm, of which its log cleaner takes %dm; write %dm or more", s.Heap, minimum, s.cleanerHeap(), max(256, minimum))
	}
}

// leastHeap is the smallest heap with which a broker runs, in megabytes.
func (s Spec) minHeap() int64 {
	needs := zooKeeperBrokerHeap
	if s.Mode == KRaft && !s.HasDedicated() {
		needs = combinedBrokerHeap
	}
	minimum := s.cleanerHeap() + needs.total
	if strings.Contains(s.JVMOptions, "-XX:+UseSerialGC") && !strings.Contains(s.JVMOptions, "New") { // NewRatio, MaxNewSize
		minimum = max(minimum, (s.cleanerHeap()+needs.old)*3/2)
	}
	return minimum
}

func (s Spec) cleanerHeap() int64 {
	if strings.EqualFold(strings.TrimSpace(s.Config["log.cleaner.enable"]), "false") {
		return 0
	}
	if bytes, err := strconv.ParseInt(strings.TrimSpace(s.Config["log.cleaner.dedupe.buffer.size"]), 10, 64); err == nil {
		return bytes >> 20
	}
	return cleanerBufferMB
}
