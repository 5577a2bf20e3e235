package kafka

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net"
	"path"
	"slices"
	"strconv"
	"strings"

	"weir/provision/address"
	"weir/provision/broker"
	"weir/provision/layout"
	"weir/provision/machine"
	"weir/provision/properties"
	"weir/provision/systemd"
)

// setting is one line of server.properties, with the features that decide which Kafka versions get it.
type setting struct {
	key, value, note string
	// The line is written only if the version has all features in needs, and lacks the feature in unless, which
	// supersedes the setting.
	needs, unless Feature
	// added marks a setting that weir adds to the article's configuration. Plain files omit it.
	added bool
}

// fileHeader is the comment at the top of every generated file.
const fileHeader = "Written by weir; changes by hand are undone."

// ServerProperties returns a broker's server.properties.
func (s Spec) ServerProperties(b Broker) properties.File {
	file := properties.File{s.section(fileHeader+"\nThe article's settings, in the names of Kafka "+s.Version+".", s.articleSettings(b))}
	if !s.Plain {
		file = append(file,
			s.section("What a cluster needs today: copies, and no loss of what was acknowledged.", s.durability()),
			s.section("How long data is kept, said rather than implied.", retention()),
			s.section("How a broker stops, starts and is missed.", liveness()))
	}
	return file.Override(s.config())
}

// section builds a file section from the settings that apply to the Kafka version. In a plain file, it omits
// all comments.
func (s Spec) section(title string, settings []setting) properties.Section {
	has := s.version().Features
	out := properties.Section{Title: title}
	if s.Plain {
		out.Title = ""
	}
	for _, row := range settings {
		if !has.Has(row.needs) || row.unless != 0 && has.Has(row.unless) || s.Plain && row.added {
			continue
		}
		line := properties.Setting{Key: row.key, Value: row.value, Note: row.note}
		if s.Plain {
			line.Note = ""
		}
		out.Settings = append(out.Settings, line)
	}
	return out
}

func (s Spec) articleSettings(b Broker) []setting {
	first := s.Listeners[0]
	bind := b.Bind
	if bind == "" {
		bind = b.Address
	}
	roles, why := s.roles()
	instead := "instead of port=" + strconv.Itoa(first.Port) + " and host.name=" + bind
	if !s.admitsAll() {
		instead = "each of them asks who connects"
	}
	settings := []setting{
		{key: "broker.id", value: strconv.Itoa(int(b.ID)), unless: KRaftMode},
		{key: "node.id", value: strconv.Itoa(int(b.ID)), needs: KRaftMode, note: "instead of broker.id"},
		{key: "process.roles", value: roles, needs: KRaftMode, note: why},
		{key: BootstrapControllersKey, value: strings.Join(s.ControllerAddresses(), ","), needs: KRaftMode},
		{key: controllerListenersKey, value: namesOf(s.controllerListeners()), needs: KRaftMode},
		{key: "port", value: strconv.Itoa(first.Port), unless: Listeners},
		{key: "host.name", value: bind, unless: Listeners},
		{key: "advertised.host.name", value: b.Address, unless: Listeners, added: true},
		{key: "listeners", value: s.listenersOn(bind), needs: Listeners, note: instead},
		{key: "advertised.listeners", value: s.listenersOn(b.Address), needs: Listeners},
		{key: "listener.security.protocol.map", value: s.protocolMap(), needs: NamedListeners},
		{key: InterBrokerListenerKey, value: s.interBrokerListener(), needs: NamedListeners},
		{key: "zookeeper.connect", value: s.connect(), needs: ZooKeeperMode,
			note: "the article's zookeeper.contact is a slip of the pen"},
		{key: "log.dirs", value: strings.Join(s.Layout.DataDirs(), ",")},
	}
	if s.StaticQuorum() {
		settings = slices.DeleteFunc(settings, func(row setting) bool { return row.key == BootstrapControllersKey })
	}
	settings = append(settings, s.encryption()...)
	settings = append(settings, s.authorization()...)
	settings = append(settings, s.Security.passwords()...)
	if b.Rack != "" {
		settings = append(settings, setting{key: "broker.rack", value: b.Rack, needs: Racks})
	}
	if p := s.Phase(); p == Awaiting || p == Copying {
		settings = append(settings, s.migrationSettings()...)
	}
	return slices.Concat(settings, s.idGenerationSettings(b), s.sessionSettings(), s.fetchBackoffSettings())
}

// reservedKey is the setting for the largest ID that can be configured on a ZooKeeper-mode broker.
const reservedKey = "reserved.broker.max.id"

// idGenerationSettings lets a broker keep an ID that was generated through ZooKeeper. Generated IDs start above
// the reserved range, and a broker rejects such an ID in its configuration while ID generation is enabled.
func (s Spec) idGenerationSettings(b Broker) []setting {
	reserved := 1000
	if n, err := strconv.Atoi(s.Config[reservedKey]); err == nil {
		reserved = n
	}
	if int(b.ID) <= reserved {
		return nil
	}
	return []setting{{key: "broker.id.generation.enable", value: "false", needs: ZooKeeperMode | Listeners, note: "its id is above " + reservedKey}}
}

func (s Spec) durability() []setting {
	replicas, inSync := strconv.Itoa(s.replicas()), strconv.Itoa(s.MinInsyncReplicas())
	return []setting{
		{key: "num.partitions", value: replicas},
		{key: "default.replication.factor", value: replicas},
		{key: "min.insync.replicas", value: inSync,
			note: "an acks=all write is refused while fewer replicas are in sync"},
		{key: uncleanKey, value: "false",
			note: "a replica that lags may not lead: it would lose messages"},
		{key: "auto.create.topics.enable", value: "false",
			note: "a misspelt topic is an error, not a topic"},
		{key: "delete.topic.enable", value: "true"},
		{key: "log.cleaner.enable", value: "true", unless: Compaction,
			note: "compacted topics are compacted"},
		{key: "offsets.topic.replication.factor", value: replicas},
		{key: "transaction.state.log.replication.factor", value: replicas, needs: Transactions},
		{key: "transaction.state.log.min.isr", value: inSync, needs: Transactions},
	}
}

func retention() []setting {
	return []setting{
		{key: "log.retention.hours", value: "168"},
		{key: "log.retention.bytes", value: "-1", note: "of a partition; -1 is no bound"},
		{key: "log.retention.check.interval.ms", value: "300000"},
		{key: "log.segment.bytes", value: "1073741824"},
		{key: "offsets.retention.minutes", value: "10080"},
	}
}

func liveness() []setting {
	return []setting{
		{key: "controlled.shutdown.enable", value: "true",
			note: "leaders move before the broker stops; the unit waits longer than all tries"},
		{key: "controlled.shutdown.max.retries", value: "3", unless: KRaftMode},
		{key: "controlled.shutdown.retry.backoff.ms", value: "5000", unless: KRaftMode},
		{key: "zookeeper.connection.timeout.ms", value: "18000", needs: ZooKeeperMode},
		{key: "zookeeper.session.timeout.ms", value: "18000", needs: ZooKeeperMode},
		{key: "replica.lag.time.max.ms", value: "30000"},
		{key: "auto.leader.rebalance.enable", value: "true"},
		{key: "num.recovery.threads.per.data.dir", value: "2",
			note: "after a crash logs are checked by these"},
	}
}

func (s Spec) listenersOn(host string) string { return listenOn(host, s.allListeners()) }

func listenOn(host string, listeners []Listener) string {
	var out []string
	for _, l := range listeners {
		out = append(out, l.Name+"://"+address.WithPort(host, l.Port))
	}
	return strings.Join(out, ",")
}

func (s Spec) protocolMap() string {
	known := s.allListeners()
	if p := s.Phase(); p > InZooKeeper && p < Doubled {
		known = append(slices.Clip(known), s.controllerListeners()...)
	}
	var out []string
	for _, l := range known {
		out = append(out, l.Name+":"+l.Protocol)
	}
	return strings.Join(out, ",")
}

// allListeners returns a broker's plaintext and TLS listeners and, in combined mode, the controller listeners.
func (s Spec) allListeners() []Listener {
	all := slices.Concat(s.openListeners(), s.TLS.Listeners(), s.Security.listeners())
	if s.Phase() < Doubled {
		return all
	}
	return append(all, s.controllerListeners()...)
}

// producer returns producer.properties, for use with the console producer and other clients.
func (s Spec) producer() properties.File {
	brokers := strings.Join(s.Bootstrap(), ",")
	return properties.File{s.section(fileHeader, append([]setting{
		{key: "metadata.broker.list", value: brokers, unless: BrokerClients},
		{key: "producer.type", value: "async", unless: BrokerClients},
		{key: "bootstrap.servers", value: brokers, needs: BrokerClients,
			note: "instead of the article's broker.list (metadata.broker.list in 0.8)"},
		{key: "linger.ms", value: "5", added: true, needs: BrokerClients,
			note: "instead of producer.type=async: every producer is asynchronous now, this lets it fill batches"},
		{key: "acks", value: "all", added: true, needs: BrokerClients,
			note: "acknowledged means on all replicas in sync"},
		{key: "enable.idempotence", value: "true", added: true, needs: Transactions,
			note: "a retry does not write twice"},
	}, s.login()...))}
}

// consumer returns consumer.properties, for use with the console consumer and other clients.
func (s Spec) consumer() properties.File {
	return properties.File{s.section(fileHeader, append([]setting{
		{key: "zookeeper.connect", value: s.connect(), unless: BrokerClients},
		{key: "zookeeper.connection.timeout.ms", value: "6000", unless: BrokerClients, added: true},
		{key: "bootstrap.servers", value: strings.Join(s.Bootstrap(), ","), needs: BrokerClients,
			note: "instead of zookeeper.connect (the article writes zookeeper.contact): consumers ask the brokers now"},
		{key: "group.id", value: "test-consumer-group", added: true},
		{key: "auto.offset.reset", value: "earliest", added: true, needs: BrokerClients,
			note: "a new group reads from the beginning"},
	}, s.login()...))}
}

// synonyms maps dynamic settings to the lower-precedence settings that express the same value in another unit
// (see the synonyms in DynamicBrokerConfig).
var synonyms = map[string][]string{
	"log.flush.interval.ms": {"log.flush.scheduler.interval.ms"},
	"log.retention.ms":      {"log.retention.minutes", "log.retention.hours"},
	"log.roll.jitter.ms":    {"log.roll.jitter.hours"},
	"log.roll.ms":           {"log.roll.hours"},
}

// HasSynonyms reports whether the setting can also be given under another name in server.properties.
func HasSynonyms(key string) bool { return synonyms[key] != nil }

// ShadowingKeys returns, by broker ID, the sorted keys that must not be set dynamically because they would
// override a synonym in server.properties. It includes the keys used to reload certificates, because a leftover
// value would override the keystore of a new CA.
func ShadowingKeys(s Spec) map[int32][]string {
	s = s.WithDefaults()
	all := map[int32][]string{}
	for _, b := range s.Brokers {
		file := s.lines(b)
		for _, key := range s.version().Dynamic {
			if _, isSet := file[key]; !isSet && synonymLine(file, key) != "" {
				all[b.ID] = append(all[b.ID], key)
			}
		}
		if s.TLS != nil {
			for _, l := range []string{BrokersListener, ControllersListener} { // client listeners may use a user-provided certificate
				all[b.ID] = append(all[b.ID], keySetting(Listener{Name: l}))
			}
			slices.Sort(all[b.ID])
		}
	}
	return all
}

// synonymLine returns the key=value line in file that sets a synonym of key, or "" if there is none.
func synonymLine(file map[string]string, key string) string {
	for _, other := range synonyms[key] {
		if value, isSet := file[other]; isSet {
			return other + "=" + value
		}
	}
	return ""
}

// lines returns the settings in a broker's server.properties as a map.
func (s Spec) lines(b Broker) map[string]string {
	return linesOf(s.ServerProperties(b))
}

// linesOf flattens a properties file into a map.
func linesOf(file properties.File) map[string]string {
	all := map[string]string{}
	for _, section := range file {
		for _, line := range section.Settings {
			all[line.Key] = line.Value
		}
	}
	return all
}

// Setting returns the value of key in a broker's server.properties. If only a synonym is set, it returns that
// key=value line.
func (s Spec) Setting(b Broker, key string) string {
	file := s.WithDefaults().lines(b)
	if value, ok := file[key]; ok {
		return value
	}
	return synonymLine(file, key)
}

// dynamic3 lists the broker settings that Kafka 3 can update without a restart, according to "Dynamic Update
// Mode" in the broker configuration reference (KIP-226). Per-listener settings, including the security
// settings, are omitted.
var dynamic3 = []string{
	"background.threads", "compression.type", "follower.replication.throttled.rate", "leader.replication.throttled.rate",
	"log.cleaner.backoff.ms", "log.cleaner.dedupe.buffer.size", "log.cleaner.delete.retention.ms",
	"log.cleaner.io.buffer.load.factor", "log.cleaner.io.buffer.size", "log.cleaner.io.max.bytes.per.second",
	"log.cleaner.max.compaction.lag.ms", "log.cleaner.min.cleanable.ratio", "log.cleaner.min.compaction.lag.ms",
	"log.cleaner.threads", "log.cleanup.policy", "log.flush.interval.messages", "log.flush.interval.ms",
	"log.index.interval.bytes", "log.index.size.max.bytes", "log.preallocate", "log.retention.bytes", "log.retention.ms",
	"log.roll.jitter.ms", "log.roll.ms", "log.segment.bytes", "log.segment.delete.delay.ms",
	"max.connection.creation.rate", "max.connections", "max.connections.per.ip", "max.connections.per.ip.overrides",
	"message.max.bytes", "min.insync.replicas", "num.io.threads", "num.network.threads",
	"num.recovery.threads.per.data.dir", "num.replica.fetchers", "producer.id.expiration.ms", uncleanKey,
}

// dynamic returns the settings in server.properties that this version can update without a restart.
func (s Spec) dynamic(b Broker) map[string]string {
	live := s.lines(b)
	// Throttles cannot be set in a file, and are managed by partition reassignment.
	maps.DeleteFunc(live, func(key, _ string) bool {
		return !slices.Contains(s.version().Dynamic, key) || slices.Contains(broker.BrokerThrottles, key)
	})
	return live
}

// Dynamic returns, by broker ID, the settings in server.properties that take effect without a restart. The spec
// must be valid.
func Dynamic(s Spec) map[int32]map[string]string {
	s = s.WithDefaults()
	all := make(map[int32]map[string]string, len(s.Brokers))
	for _, b := range s.Brokers {
		if live := s.dynamic(b); len(live) > 0 {
			all[b.ID] = live
		}
	}
	return all
}

// RemovedDynamic returns, by broker ID, the sorted dynamic settings that are in spec was but not in spec now.
// Running brokers may still have them.
func RemovedDynamic(was, now Spec) map[int32][]string {
	stay := Dynamic(now)
	all := map[int32][]string{}
	for id, live := range Dynamic(was) {
		for _, key := range slices.Sorted(maps.Keys(live)) {
			if _, stays := stay[id][key]; !stays {
				all[id] = append(all[id], key)
			}
		}
	}
	return all
}

// uncleanKey is the setting that allows an out-of-sync replica to become leader, which loses messages.
const uncleanKey = "unclean.leader.election.enable"

// Read reconstructs the spec from a broker's files; it is the inverse of [States] for one machine. texts holds
// the machine's files by path, and version is the Kafka version. address is the machine's address, used for 0.8
// brokers that listen on all interfaces without advertising one.
//
// Brokers lists every broker named in the files, in order; brokers on other machines have ID -1. Machine and
// Release are left unset, as is Adopt, which no file records. Manually edited settings are returned in Config,
// because they are in effect.
func Read(texts map[string]string, version, address string) (s Spec, err error) {
	s = Spec{Version: version, Mode: ZooKeeper}
	if _, ok := LookUp(version); !ok {
		return s, fmt.Errorf("unsupported Kafka version %q; supported versions are %s", version, strings.Join(Supported(), ", "))
	}
	unit, err := systemd.Read(texts[machine.UnitDir+"/"+Unit])
	if err != nil || len(unit.Command) < 2 {
		return s, errorIn(Unit, err)
	}
	file := unit.Command[1]
	lines, err := properties.Parse(texts[file])
	if err != nil || lines["broker.id"]+lines["node.id"] == "" {
		return s, errorIn(file, err)
	}
	s.Heap, s.JVMOptions = unit.JVMSettings()
	s.Layout = layout.Layout{User: unit.User, ConfigDir: path.Dir(file)}.On(strings.Split(lines["log.dirs"], ",")...)
	s.Plain = !strings.HasPrefix(texts[file], "#")
	if lines["process.roles"] != "" {
		s.Mode, s.ControllerPort = KRaft, DefaultControllerPort
	} else if lines["zookeeper.metadata.migration.enable"] == "true" {
		s.transitional = Copying
		defer func() { s.transitional = InZooKeeper }()
	}
	if lines["process.roles"] == "broker" {
		s.Controllers = controllersIn(lines)
	}
	if connected := s.readZooKeeperConnect(lines, texts[s.ControllerFile()]); connected != "" {
		connect, chroot, _ := strings.Cut(connected, "/")
		s.ZooKeeper = strings.Split(connect, ",")
		if chroot != "" {
			s.Chroot = "/" + chroot
		}
	}
	b, port, err := parseBroker(lines)
	if err != nil {
		return s, errorIn(file, err)
	}
	b.Address = cmp.Or(b.Address, address)
	s.TLS, s.Security = ReadTLS(lines), readSecurity(lines)
	if s.Security != nil { // the first listener is the inter-broker one, and the controller port is derived
		port, s.ControllerPort = defaultPort, 0
	}
	s.Listeners = []Listener{{Name: Plaintext, Protocol: Plaintext, Port: port}}
	if own := readCustomListeners(lines); own != nil && s.TLS == nil {
		s.Listen(own)
	}
	if s.Brokers, err = brokerList(texts[s.Layout.ConfigDir+"/producer.properties"], b); err != nil {
		return s, err
	}
	if s.Config, err = s.userConfig(b, texts[file], lines); err != nil {
		return s, err
	}
	s.Config, s.Secrets = internalize(s.Config, texts)
	s.JVMOptions = s.declaredJVMOptions()
	return s, nil
}

// controllersIn returns the controllers named in a properties file, in order and without IDs. It omits the
// temporary controllers of a ZooKeeper migration.
func controllersIn(lines map[string]string) (all []Controller) {
	addresses := strings.Split(lines[BootstrapControllersKey], ",")
	if list := lines[VotersKey]; list != "" {
		voters := Voters(list)
		addresses = addresses[:0]
		for _, id := range slices.Sorted(maps.Keys(voters)) {
			addresses = append(addresses, voters[id])
		}
	}
	for _, at := range addresses {
		if host, port, err := net.SplitHostPort(at); err == nil && port != strconv.Itoa(MigrationPort) {
			all = append(all, Controller{ID: -1, Address: host})
		}
	}
	return all
}

// ReadController reconstructs the spec of a dedicated controller from its machine's files. ok is false if the
// machine has no dedicated controller, and controllerOnly is true if it has no broker.
func ReadController(texts map[string]string) (s Spec, controllerOnly, ok bool) {
	unit, err := systemd.Read(texts[machine.UnitDir+"/"+ControllerUnit])
	if err != nil || len(unit.Command) < 2 {
		return s, false, false
	}
	lines, err := properties.Parse(texts[unit.Command[1]])
	id, idErr := strconv.ParseInt(lines["node.id"], 10, 32)
	host, _, addrErr := endpoint(lines["advertised.listeners"])
	if errors.Join(err, idErr, addrErr) != nil || len(controllersIn(lines)) == 0 {
		return s, false, false
	}
	s.Controllers = []Controller{{ID: int32(id), Address: host}}
	if dir := lines["log.dirs"]; dir != (Spec{}).ControllerLayout().DataDir {
		s.ControllerDataDir = dir
	}
	if heap, _ := unit.JVMSettings(); heap != defaultControllerHeap {
		s.ControllerHeap = heap
	}
	if own, err := properties.Overrides(texts[unit.Command[1]]); err == nil {
		s.ControllerConfig, _ = internalize(own, texts)
	}
	return s, texts[machine.UnitDir+"/"+Unit] == "", true
}

// readZooKeeperConnect returns the zookeeper.connect value. A KRaft-mode broker has none, but its co-located
// controller does while the migration can still be rolled back.
func (s Spec) readZooKeeperConnect(broker map[string]string, controller string) string {
	if s.Mode != KRaft {
		return broker["zookeeper.connect"]
	}
	lines, _ := properties.Parse(controller) // an unparsable file is treated as empty
	return lines["zookeeper.connect"]
}

// errorIn returns an error stating that a generated file is missing or malformed. err may be nil.
func errorIn(file string, err error) error {
	return fmt.Errorf("%s is not in the format that weir generates: %w", file, cmp.Or(err, errIncomplete))
}

var errIncomplete = errors.New("the file is missing or incomplete")

// parseBroker returns the broker described by the settings, and its port. Address is empty if the settings give
// only a wildcard address.
func parseBroker(lines map[string]string) (b Broker, port int, err error) {
	id, err := strconv.ParseInt(cmp.Or(lines["node.id"], lines["broker.id"]), 10, 32)
	if err != nil {
		return b, 0, err
	}
	bind, address, text := lines["host.name"], lines["advertised.host.name"], lines["port"]
	if listener, named := lines["listeners"]; named {
		if bind, text, err = endpoint(listener); err == nil {
			address, _, err = endpoint(lines["advertised.listeners"])
		}
		if err != nil {
			return b, 0, err
		}
	}
	wildcard := bind == "0.0.0.0" || bind == "::"
	if address == "" && !wildcard { // a plain file has no advertised address
		address = bind
	}
	b = Broker{ID: int32(id), Address: address, Rack: lines["broker.rack"]}
	if wildcard {
		b.Bind = bind
	}
	port, err = strconv.Atoi(text)
	return b, port, err
}

// endpoint parses the first entry of a listener list, such as PLAINTEXT://HOST:PORT. Clients use that entry.
func endpoint(listener string) (host, port string, err error) {
	listener, _, _ = strings.Cut(listener, ",")
	_, address, _ := strings.Cut(listener, "://")
	return net.SplitHostPort(address)
}

// brokerList returns the brokers named in producer.properties, with the local broker in its position.
func brokerList(text string, own Broker) ([]Broker, error) {
	clients, err := properties.Parse(text)
	if err != nil {
		return nil, errorIn("producer.properties", err)
	}
	all := []Broker{}
	for address := range strings.SplitSeq(cmp.Or(clients["bootstrap.servers"], clients["metadata.broker.list"]), ",") {
		if host, _, err := net.SplitHostPort(address); err == nil {
			all = append(all, Broker{ID: -1, Address: host})
		}
	}
	if i := slices.IndexFunc(all, func(b Broker) bool { return b.Address == own.Address }); i >= 0 {
		all[i] = own
		return all, nil
	}
	return append([]Broker{own}, all...), nil
}

// userConfig returns the user's settings: those marked as such in the file, and those whose values differ from
// what weir would write.
func (s Spec) userConfig(b Broker, text string, lines map[string]string) (map[string]string, error) {
	own, err := properties.Overrides(text)
	if err != nil {
		return nil, err
	}
	fileHeader, placed := s.lines(b), s.articleSettings(b)
	for key, value := range lines {
		if fileHeader[key] != value && !slices.ContainsFunc(placed, func(row setting) bool { return row.key == key }) {
			own[key] = value
		}
	}
	return own, nil
}
