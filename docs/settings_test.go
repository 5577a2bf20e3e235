package docs

import (
	"fmt"
	"strings"
	"testing"

	"weir/testenv/golden"
)

// descriptions documents every setting in the generated properties files.
var descriptions = map[string]string{
	"node.id":                                  "The node id, from `kafka.brokers`. KRaft uses it instead of `broker.id`.",
	"process.roles":                            "In combined mode, up to five brokers are also controllers.",
	"controller.quorum.bootstrap.servers":      "The controller addresses through which a node discovers the quorum.",
	"controller.listener.names":                "The listener that the controllers use.",
	"listeners":                                "The addresses that the node binds to. `kafka.tls` adds two listeners.",
	"advertised.listeners":                     "The addresses that the node advertises to clients and to other nodes.",
	"listener.security.protocol.map":           "The security protocol of each listener.",
	"inter.broker.listener.name":               "The listener that brokers use to connect to each other.",
	"log.dirs":                                 "The directories that store the partitions, from `kafka.dataDir` or `kafka.dataDirs`.",
	"num.partitions":                           "The default number of partitions for a new topic.",
	"default.replication.factor":               "The default replication factor for a new topic. With Kafka's default of 1, losing a machine loses records.",
	"min.insync.replicas":                      "Writes with `acks=all` are rejected if fewer replicas are in sync.",
	"unclean.leader.election.enable":           "An out-of-sync replica cannot become the leader, because that would lose records.",
	"auto.create.topics.enable":                "A misspelled topic name causes an error instead of creating a topic.",
	"delete.topic.enable":                      "Topics can be deleted. Kafka 0.8 disables this by default.",
	"offsets.topic.replication.factor":         "The replication factor of the internal topic for committed offsets.",
	"transaction.state.log.replication.factor": "The replication factor of the internal topic for transaction state.",
	"transaction.state.log.min.isr":            "The minimum ISR size of the internal topic for transaction state.",
	"log.retention.hours":                      "Records are retained for a week, which is Kafka's default.",
	"log.retention.bytes":                      "The size limit of each partition. -1 means no limit.",
	"log.retention.check.interval.ms":          "Brokers check for expired segments every five minutes.",
	"log.segment.bytes":                        "Segments are at most 1 GiB. Retention deletes only whole segments.",
	"offsets.retention.minutes":                "Committed offsets are retained for a week, like the records.",
	"controlled.shutdown.enable":               "A broker transfers its partition leadership before it stops.",
	"replica.fetch.backoff.ms":                 "How long a follower waits after a failed fetch, as from a new leader.",
	"replica.fetch.wait.max.ms":                "How long a follower's fetch waits for records.",
	"replica.lag.time.max.ms":                  "A follower that lags for longer than this is removed from the ISR.",
	"auto.leader.rebalance.enable":             "Leadership returns to the preferred replicas automatically.",
	"num.recovery.threads.per.data.dir":        "The number of threads per log directory that recover logs after a crash.",
	"broker.id":                                "The broker id, from `kafka.brokers`.",
	"zookeeper.connect":                        "The addresses of the ZooKeeper members.",
	"controlled.shutdown.max.retries":          "How often a broker retries a controlled shutdown. The default `shutdownTimeoutSeconds` allows for all attempts.",
	"controlled.shutdown.retry.backoff.ms":     "The delay between attempts at a controlled shutdown.",
	"zookeeper.connection.timeout.ms":          "How long a broker waits for a connection to ZooKeeper.",
	"zookeeper.session.timeout.ms":             "The session timeout is long enough to outlast a garbage collection pause.",
	"bootstrap.servers":                        "The addresses of all brokers.",
	"linger.ms":                                "How long the producer waits to fill a batch.",
	"acks":                                     "A write is acknowledged after all in-sync replicas have it.",
	"enable.idempotence":                       "Retries do not create duplicate records.",
	"group.id":                                 "The consumer group, with the same name as in Kafka's sample file.",
	"auto.offset.reset":                        "A group without committed offsets starts at the earliest record.",
	"tickTime":                                 "The length of a tick in milliseconds, from `zookeeper.tickTime`.",
	"dataDir":                                  "The directory for the data and the `myid` file, from `zookeeper.dataDir`.",
	"clientPort":                               "The port for client connections, from `zookeeper.clientPort`.",
	"initLimit":                                "The time in ticks for a follower to connect and synchronize, from `zookeeper.initLimit`.",
	"syncLimit":                                "The time in ticks for a follower to respond to the leader, from `zookeeper.syncLimit`.",
	"server.1":                                 "The address, quorum port and election port of member 1 in `zookeeper.members`.",
	"server.2":                                 "The address and ports of member 2.",
	"server.3":                                 "The address and ports of member 3.",
	"4lw.commands.whitelist":                   "The four-letter commands that weir's health checks use. This setting cannot be overridden.",
	"admin.enableServer":                       "The admin server is disabled because it would occupy port 8080.",
	"autopurge.snapRetainCount":                "The number of snapshots that a purge keeps.",
	"autopurge.purgeInterval":                  "The interval between purges, in hours. By default, ZooKeeper never purges old snapshots.",
	"clientPortAddress":                        "The machine's address. Clients cannot connect on other interfaces.",
	"maxClientCnxns":                           "The maximum number of connections from one client address.",
}

// TestSettingsReference_IsUpToDate generates the settings reference from the golden properties files of a
// three-node cluster.
func TestSettingsReference_IsUpToDate(t *testing.T) {
	var page strings.Builder
	listed := map[string]bool{}
	fmt.Fprint(&page, "<!-- Generated from provision's golden files; go test ./docs -run Reference -update rewrites it. -->\n\n"+
		"# Settings that weir writes\n\nThis page lists the generated settings for a cluster of three machines. To override one, set it under `kafka.config` or\n"+
		"`zookeeper.config` in [the stack file](config.md), or use its dedicated key if it has one. Replication factors default to\n"+
		"the number of brokers, up to three. `min.insync.replicas` is one less than that, but at least 1.\n\n"+
		"`kafka.heap` and `zookeeper.heap` set the heap sizes. By default, a broker gets a quarter of the machine's memory, between\n"+
		"256 MB and 6 GB, and ZooKeeper gets an eighth, between 128 MB and 1 GB. If a cgroup limits the memory, that limit is used.\n")
	for _, file := range []struct{ title, golden string }{
		{"Kafka: /etc/weir/kafka/server.properties", "kafka/testdata/kraft/4.4.0.properties"},
		{"Kafka 3.9.2 with ZooKeeper: additional and different settings", "kafka/testdata/server.properties"},
		{"Clients: /etc/weir/kafka/producer.properties", "kafka/testdata/producer.properties"},
		{"Clients: /etc/weir/kafka/consumer.properties", "kafka/testdata/consumer.properties"},
		{"ZooKeeper: /etc/weir/zookeeper/zookeeper.properties", "zookeeper/testdata/zookeeper.properties"},
	} {
		fmt.Fprintf(&page, "\n## %s\n\n| Setting | Value | Description |\n|---|---|---|\n", file.title)
		for _, row := range settings(t, read(t, "../provision/"+file.golden+".golden")) {
			if !listed[row] {
				page.WriteString(row)
			}
			listed[row] = true
		}
	}
	golden.File(t, "reference/settings.md", page.String())
}

// settings returns a table row for each property in file.
func settings(t *testing.T, file string) (rows []string) {
	t.Helper()
	for line := range strings.Lines(file) {
		key, value, ok := strings.Cut(strings.TrimSpace(line), "=")
		if !ok || strings.HasPrefix(key, "#") {
			continue
		}
		if descriptions[key] == "" {
			t.Errorf("setting %s has no description", key)
		}
		rows = append(rows, fmt.Sprintf("| `%s` | `%s` | %s |\n", key, value, descriptions[key]))
	}
	return rows
}
