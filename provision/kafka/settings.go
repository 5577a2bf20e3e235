package kafka

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"weir/provision/broker"
	"weir/provision/properties"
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
func (s Spec) ServerProperties(b Broker) properties.File { return s.serverProperties(s.BrokerNode(b)) }

func (s Spec) serverProperties(n Node) properties.File {
	s = s.On(n)
	file := properties.File{s.section(fileHeader+"\nThe article's settings, in the names of Kafka "+s.Version+".", s.articleSettings(n))}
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

func (s Spec) articleSettings(b Node) []setting {
	first, listeners := s.Listeners[0], s.Endpoints()
	bind := b.bind()
	instead := "instead of port=" + strconv.Itoa(first.Port) + " and host.name=" + bind
	if !s.admitsAll() {
		instead = "each of them asks who connects"
	}
	settings := []setting{
		{key: "broker.id", value: strconv.Itoa(int(b.ID)), unless: KRaftMode},
		{key: "node.id", value: strconv.Itoa(int(b.ID)), needs: KRaftMode, note: "instead of broker.id"},
		{key: "process.roles", value: b.Roles.String(), needs: KRaftMode, note: s.rolesNote(b)},
		{key: BootstrapControllersKey, value: strings.Join(s.BootstrapControllers(b), ","), needs: KRaftMode},
		{key: controllerListenersKey, value: s.controllerEndpoints().names(), needs: KRaftMode},
		{key: "port", value: strconv.Itoa(first.Port), unless: Listeners},
		{key: "host.name", value: bind, unless: Listeners},
		{key: "advertised.host.name", value: b.Address, unless: Listeners, added: true},
		{key: "listeners", value: listeners.bound(b), needs: Listeners, note: instead},
		{key: "advertised.listeners", value: listeners.advertised(b), needs: Listeners},
		{key: "listener.security.protocol.map", value: listeners.protocolMap(), needs: NamedListeners},
		{key: InterBrokerListenerKey, value: s.interBrokerListener(), needs: NamedListeners},
		{key: "zookeeper.connect", value: s.connect(), needs: ZooKeeperMode,
			note: "the article's zookeeper.contact is a slip of the pen"},
		{key: "log.dirs", value: strings.Join(s.Layout.DataDirs(), ",")},
	}
	if s.StaticQuorum() {
		settings = slices.DeleteFunc(settings, func(row setting) bool { return row.key == BootstrapControllersKey })
	}
	settings = slices.Concat(settings, s.encryption(), s.authorization(), listeners.authentication(), s.tokenSettings(), listeners.bootstrapSettings())
	if b.Rack != "" {
		settings = append(settings, setting{key: "broker.rack", value: b.Rack, needs: Racks})
	}
	if p := s.Phase(); p == Awaiting || p == Copying {
		settings = append(settings, s.migrationSettings(b)...)
	}
	return slices.Concat(settings, s.idGenerationSettings(b), s.sessionSettings(), s.fetchBackoffSettings())
}

// reservedKey is the setting for the largest ID that can be configured on a ZooKeeper-mode broker.
const reservedKey = "reserved.broker.max.id"

// idGenerationSettings lets a broker keep an ID that was generated through ZooKeeper. Generated IDs start above
// the reserved range, and a broker rejects such an ID in its configuration while ID generation is enabled.
func (s Spec) idGenerationSettings(b Node) []setting {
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
