package docs

import (
	"fmt"
	"strings"
	"testing"

	"weir/testenv/golden"
)

// reasons describes the settings that have no comment in the generated properties files.
var reasons = map[string]string{
	"server.1":                            "`zookeeper.members`: a line for each",
	"server.2":                            "the same",
	"server.3":                            "the same",
	"node.id":                             "`kafka.brokers`; instead of `broker.id`",
	"broker.id":                           "`kafka.brokers`",
	"controller.quorum.bootstrap.servers": "the controllers",
	"controller.listener.names":           "a listener has a name",
	"advertised.listeners":                "where clients are sent; `kafka.tls` adds two listeners",
	"listener.security.protocol.map":      "the same",
	"inter.broker.listener.name":          "the same",
	"group.id":                            "that of Kafka's own sample file",
	"4lw.commands.whitelist":              "the health checks ask with these; it cannot be changed",
	"autopurge.purgeInterval":             "hours; Kafka's ZooKeeper never purges by default",
	"initLimit":                           "`zookeeper.initLimit`",
	"syncLimit":                           "`zookeeper.syncLimit`",
	"tickTime":                            "`zookeeper.tickTime`",
	"clientPort":                          "`zookeeper.clientPort`",
	"dataDir":                             "`zookeeper.dataDir`; `myid` is in it too",
	"log.dirs":                            "`kafka.dataDir`, `kafka.dataDirs`: the messages, not logs",
	"num.partitions":                      "of topics that are created without a number",
	"default.replication.factor":          "the same; with Kafka's own default, 1, a lost machine loses messages",
	"delete.topic.enable":                 "it was off in Kafka 0.8",
	"offsets.topic.replication.factor":    "internal topics need replicas as others do",
	"transaction.state.log.replication.factor": "the same",
	"transaction.state.log.min.isr":            "the same",
	"log.retention.hours":                      "Kafka's default, a week",
	"log.retention.check.interval.ms":          "five minutes",
	"log.segment.bytes":                        "1 GiB; whole segments are deleted",
	"offsets.retention.minutes":                "as long as messages are kept",
	"controlled.shutdown.max.retries":          "systemd waits longer (180 s) than all tries take",
	"controlled.shutdown.retry.backoff.ms":     "the same",
	"zookeeper.connection.timeout.ms":          "a garbage collection must not end the session",
	"zookeeper.session.timeout.ms":             "the same",
	"replica.lag.time.max.ms":                  "a replica that lags for longer is out of sync",
	"auto.leader.rebalance.enable":             "partitions return to their preferred leaders",
}

// TestSettingsReference_IsUpToDate makes the page from the files that weir writes for a
// cluster of three.
func TestSettingsReference_IsUpToDate(t *testing.T) {
	var page strings.Builder
	listed := map[string]bool{}
	fmt.Fprint(&page, "<!-- Generated from provision's golden files; go test ./docs -run Reference -update rewrites it. -->\n\n"+
		"# Settings that weir writes\n\nThe files of a cluster of three machines. `kafka.config` and `zookeeper.config` in [the stack file](config.md)\n"+
		"override a setting, unless the stack file has a key of its own for it. Replicas are as many as there are brokers,\n"+
		"three at most; `min.insync.replicas` is one less, and at least 1.\n\n"+
		"The heap is `kafka.heap` and `zookeeper.heap`. If it is not set, a broker takes a quarter of the machine's memory, from\n"+
		"256 MB to 6 GB, and ZooKeeper an eighth, from 128 MB to 1 GB. A control group's limit counts as the memory.\n")
	for _, file := range []struct{ title, golden string }{
		{"Kafka: /etc/weir/kafka/server.properties", "kafka/testdata/kraft/4.4.0.properties"},
		{"Kafka 3.9.2 with ZooKeeper: besides", "kafka/testdata/server.properties"},
		{"Clients: /etc/weir/kafka/producer.properties", "kafka/testdata/producer.properties"},
		{"Clients: /etc/weir/kafka/consumer.properties", "kafka/testdata/consumer.properties"},
		{"ZooKeeper: /etc/weir/zookeeper/zookeeper.properties", "zookeeper/testdata/zookeeper.properties"},
	} {
		fmt.Fprintf(&page, "\n## %s\n\n| Setting | Value | |\n|---|---|---|\n", file.title)
		for _, row := range settings(read(t, "../provision/"+file.golden+".golden")) {
			if !listed[row] {
				page.WriteString(row)
			}
			listed[row] = true
		}
	}
	golden.File(t, "reference/settings.md", page.String())
}

// settings returns a table row for each property in file. The comment above a property becomes its description.
func settings(file string) (rows []string) {
	comment := ""
	for line := range strings.Lines(file) {
		line = strings.TrimSpace(line)
		if text, ok := strings.CutPrefix(line, "# "); ok {
			comment = text
			continue
		}
		key, value, ok := strings.Cut(line, "=")
		if ok {
			reason := reasons[key]
			if reason == "" {
				reason = comment
			}
			rows = append(rows, fmt.Sprintf("| `%s` | `%s` | %s |\n", key, value, reason))
		}
		comment = ""
	}
	return rows
}
