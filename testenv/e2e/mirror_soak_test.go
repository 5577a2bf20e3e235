//go:build soak

package e2e

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/connect/connector"
	"weir/provision/connect/mirror"
	"weir/provision/kafka/listener"
	"weir/provision/remote"
)

// After a migration, the old cluster becomes the standby of the new one, and takes over when that one is lost.
func TestMirror_MigrateAndFailOver_Soak(t *testing.T) {
	m := newClusterPair(t)
	m.killsWorker = true
	step(t, "migrate", m.migrate)
	step(t, "skipped topic", m.skippedTopic)
	step(t, "reverse", m.reverse)
	step(t, "small message limit", m.smallMessageLimit)
	step(t, "read denied", m.readDenied)
	step(t, "share group", m.shareGroup)
	step(t, "fail over", m.failOver)
}

// skippedTopic adds a topic that matches the mirror's pattern, and one of the default exclusions.
func (m *clusterPair) skippedTopic(t *testing.T) {
	m.old.mustOps(t, 0, "topic", "create", "orders-internal", "--partitions", "1", "--yes")
	wantAll(t, m.next.mustOps(t, 10, "mirror", "status", "--require-safe").stdout, "exclusions skip orders-internal")
	m.old.mustOps(t, 0, "topic", "delete", "orders-internal", "--yes-delete-data")
}

// fromNext returns the mirror of the secured cluster.
func (m *clusterPair) fromNext(t *testing.T) string {
	return fmt.Sprintf("  mirrors: [{name: next, from: {bootstrap: %q, user: shop, password: shop, caCertificate: %q}, topics: [\"orders.*\"], groups: [\"billing.*\"]}]\n",
		m.atNext.brokers[0], m.next.ca(t).Certificate)
}

// reverse mirrors the secured cluster into the old one, which is refused while that would form a loop.
func (m *clusterPair) reverse(t *testing.T) {
	m.old.setSecret(t, "connect.shop", mirrorPassword)
	fromNext := m.fromNext(t)
	wantAll(t, m.old.up(t, 1, oldSections+workerSection+fromNext), "the source has the mirror old from this cluster for orders.*")
	m.next.up(t, 0, m.base)
	wantAll(t, m.old.up(t, 1, oldSections+workerSection+fromNext), "this cluster already has records in orders")
	m.old.mustOps(t, 0, "topic", "delete", mirrored, "--yes", "--allow-declared") // also deletes the group's offsets
	m.old.up(t, 0, oldSections+workerSection+fromNext)
	m.old.awaitMirror(t, "a complete standby", func(s mirror.Status) bool { return s.Safe })
	wantAll(t, m.next.up(t, 1, m.base+m.fromOld), "the source has the mirror next from this cluster")
}

// The workers of Kafka 3.9 would retry a batch forever if the copy had the source's limit (KAFKA-8350).
func (m *clusterPair) smallMessageLimit(t *testing.T) {
	m.next.mustOps(t, 0, "topic", "create", "orders-small", "--partitions", "1", "--config", "max.message.bytes=10000", "--yes")
	source := kafkaEnd{shopClient: m.atNext}
	for first := 0; first < 20_000; first += 2000 {
		source.send(t, numbers("orders-small", first+1, first+2000), func(c *sarama.Config) { c.Producer.MaxMessageBytes = 9000 })
	}
	m.old.awaitMirror(t, "a complete copy", func(s mirror.Status) bool { return s.Safe && len(s.Topics) == 2 })
	wantAll(t, m.old.mustOps(t, 0, "mirror", "verify", "--topic", "orders-small").stdout, "20000")
}

// readDenied revokes Read in the source, which leaves the connector RUNNING.
func (m *clusterPair) readDenied(t *testing.T) {
	m.next.up(t, 0, strings.Replace(m.base, `read: ["orders*", `, `read: [`, 1))
	kafkaEnd{shopClient: m.atNext}.send(t, numbers("orders-small", 1, 100))
	// The lag can include the last transaction marker in each partition of orders.
	stalled := regexp.MustCompile(`(?s)blocked_topics\{mirror="next"\} 2\n.*lag_records\{mirror="next"\} 10[0-3]\n.*lag_seconds\{mirror="next"\} [1-9]`)
	var metrics string
	defer func() { t.Log(metrics) }()
	eventuallyWithin(t, 4*time.Minute, "the lag in the metrics", func() bool {
		metrics = on(t, m.old.machines[0], "cat /run/weir-connect.prom")
		return pace(t.Context(), 2*time.Second) && stalled.MatchString(metrics)
	})
	wantAll(t, m.old.mustOps(t, 10, "verify", "--only", "connect").all(), "mirror.next.topics")
	logged, _ := strconv.Atoi(strings.TrimSpace(on(t, m.old.machines[0], "journalctl -u weir-connect | grep -c 'Failure during poll' || true")))
	if t.Logf("the worker logged %d failed polls", logged); logged > 500 {
		t.Errorf("got %d log lines for failed polls, want at most 500", logged)
	}
	m.next.up(t, 0, m.base)
	m.old.awaitMirror(t, "a complete copy", func(s mirror.Status) bool { return s.Safe })
}

// shareGroup runs a share consumer in the source until it times out.
func (m *clusterPair) shareGroup(t *testing.T) {
	settings := connector.Properties(map[string]string{
		"security.protocol": "SASL_SSL", "sasl.mechanism": "SCRAM-SHA-512", "sasl.jaas.config": listener.LoginSetting("SCRAM-SHA-512", "shop", mirrorPassword),
		"ssl.truststore.type": "PEM", "ssl.truststore.certificates": m.next.ca(t).Certificate,
	})
	on(t, m.next.machines[0], "printf %s "+remote.Quote(settings)+" >/root/shop.properties; /opt/weir/kafka/current/bin/kafka-run-class.sh "+
		"org.apache.kafka.tools.consumer.ConsoleShareConsumer --command-config /root/shop.properties --group billing-queue --topic orders-small "+
		"--timeout-ms 10000 --bootstrap-server "+m.atNext.brokers[0]+" || true")
	wantAll(t, m.old.mustOps(t, 10, "mirror", "status", "--require-safe").stdout, "the share groups billing-queue")
	m.old.up(t, 0, oldSections+workerSection+strings.Replace(m.fromNext(t), "billing.*", "billing", 1))
}

// failOver follows the procedure in docs/mirrors.md. It lets the mirror catch up first, so that no record is lost.
func (m *clusterPair) failOver(t *testing.T) {
	stopProducer, stopConsumer := m.atNext.produce(t, m.sent), m.atNext.consume(t, m.read, sarama.OffsetNewest)
	m.read.await(t, m.sent+3000)
	stopConsumer()
	m.old.awaitMirror(t, "unread records", func(s mirror.Status) bool { return translated(s) && s.Groups[0].SourceLag > 1000 })
	m.sent = stopProducer()
	m.old.awaitMirror(t, "no lag", func(s mirror.Status) bool { return s.Safe })
	m.old.mustOps(t, 0, "group", "reset", shopGroup, "--to-latest", "--yes") // as after a trial run on the standby
	wantAll(t, m.old.mustOps(t, 10, "mirror", "status", "--require-safe").stdout, "offsets of billing in this cluster are ahead")
	m.old.mustOps(t, 0, "group", "delete", shopGroup, "--yes")
	m.old.awaitMirror(t, "offsets that were translated again", func(s mirror.Status) bool { return s.Safe })
	wantNone(t, on(t, m.old.machines[0], "journalctl -o cat | grep -aF -e -marker || true; grep -rhaoF -e -marker /var/lib/weir || true"), "-marker")
	if err := m.next.machines[0].Kill(t.Context()); err != nil {
		t.Fatal(err)
	}
	wantAll(t, m.old.mustOps(t, 1, "mirror", "status").stdout, "the lag is unknown")
	m.old.up(t, 0, oldSections+workerSection)
	stop := m.atOld.produce(t, m.sent)
	m.atOld.consume(t, m.read, sarama.OffsetNewest)
	m.read.await(t, m.sent+500)
	m.sent = stop()
	m.read.await(t, m.sent)
	_, repeated := m.read.count()
	t.Logf("the group read all %d records; %d reads were repeats", m.sent, repeated)
}
