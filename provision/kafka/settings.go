package kafka

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"weir/provision/kafka/listener"
	"weir/provision/machine/properties"
)

// ServerProperties returns a broker's server.properties.
func (s Spec) ServerProperties(b Broker) properties.File { return s.serverProperties(s.BrokerNode(b)) }

func (s Spec) serverProperties(n Node) properties.File {
	s = s.On(n)
	file := properties.File{s.section(fileHeader+"\nThe article's settings, in the names of Kafka "+s.Version+".", s.articleSettings(n))}
	if !s.Plain {
		file = append(file,
			s.section("What a cluster needs today: copies, and no loss of what was acknowledged.", append(s.durability(), s.smallClusterSettings()...)),
			s.section("How long data is kept, said rather than implied.", retention()),
			s.section("How a broker stops, starts and is missed.", append(liveness(), s.tuning()...)))
	}
	return file.Override(s.config())
}

func (s Spec) articleSettings(b Node) []setting {
	first, listeners := s.BaseListener(), s.Endpoints()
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
		{key: listener.ControllerNamesKey, value: s.controllerEndpoints().names(), needs: KRaftMode},
		{key: "port", value: strconv.Itoa(first.Port), unless: Listeners},
		{key: "host.name", value: bind, unless: Listeners},
		{key: "advertised.host.name", value: b.Address, unless: Listeners, added: true},
		{key: "listeners", value: listeners.bound(b), needs: Listeners, note: instead},
		{key: "advertised.listeners", value: listeners.advertised(b), needs: Listeners},
		{key: "listener.security.protocol.map", value: listeners.protocolMap(), needs: NamedListeners},
		{key: listener.InterBrokerKey, value: s.InterBrokerListener().Name, needs: NamedListeners},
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
	return slices.Concat(settings, s.idGenerationSettings(b), s.sessionSettings(), s.fetchBackoffSettings(), s.metadataClientSettings())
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

// lines returns the settings in a broker's server.properties as a map.
func (s Spec) lines(b Broker) map[string]string {
	return linesOf(s.ServerProperties(b))
}

// rolesNote returns the comment that is written next to a broker's process.roles.
func (s Spec) rolesNote(n Node) string {
	switch {
	case n.IsController():
		return "the brokers keep the cluster's metadata themselves, instead of ZooKeeper"
	case s.HasDedicated():
		return "controllers of their own keep the cluster's metadata"
	case s.Phase() < Doubled:
		return "the controllers beside the brokers keep the cluster's metadata"
	}
	return "other brokers are the controllers"
}

// config returns the user's settings adapted to the migration phase: each mode has its own authorizer class,
// and the inter-broker protocol version applies only to ZooKeeper mode.
func (s Spec) config() map[string]string {
	all := maps.Clone(s.Config)
	if is := all[authorizerKey]; is == aclAuthorizer || is == standardAuthorizer {
		all[authorizerKey] = aclAuthorizer
		if s.Mode == KRaft {
			all[authorizerKey] = standardAuthorizer
		}
	}
	if s.Phase() >= Awaiting {
		delete(all, protocolVersionKey)
	}
	s.renameOAuthHandlers(all)
	s.resolvePluginClients(all)
	return s.externalize(all)
}

// MinInsyncReplicas returns the broker default for min.insync.replicas. It is 2 with a replication factor of 3,
// and 1 otherwise, because requiring both of two replicas would turn every restart into an outage.
//
// A plain server.properties keeps Kafka's default of 1.
func (s Spec) MinInsyncReplicas() int {
	if s.Plain {
		return 1
	}
	return max(1, s.replicas()-1)
}
