package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/connect/mirror"
	"weir/provision/kafka/client/adminapi"
)

const (
	mirrorPassword = "Shp-3c1d-marker"
	mirrored       = "orders"
	shopGroup      = "billing"

	// oldSections declares Kafka 3.9 with ZooKeeper.
	oldSections = `zookeeper: {heap: 128m, jvmOptions: "` + quickJVM + `"}
kafka:
  allowAnonymous: true
  heap: 384m
  jvmOptions: "` + quickJVM + `"
  config: {log.cleaner.dedupe.buffer.size: 4194304, offsets.topic.num.partitions: 3, transaction.state.log.num.partitions: 3}
`
	workerSection = "connect:\n  heap: 384m\n  jvmOptions: \"" + quickJVM + "\"\n"
	shopUser      = `users:
  shop: {write: ["orders*"], read: ["orders*", "__weir_mirror*"], groups: ["billing*"], acls: [{allow: [DescribeConfigs], topics: ["orders*"]}]}
`
)

// shopClient reaches one of the clusters as the application does.
type shopClient struct {
	brokers []string
	config  *sarama.Config
}

func newShopClient(t *testing.T, address string, login *adminapi.Login) shopClient {
	config := loadConfig()
	config.Consumer.IsolationLevel = sarama.ReadCommitted
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	if login != nil {
		if err := login.Apply(config); err != nil {
			t.Fatal(err)
		}
	}
	return shopClient{[]string{address}, config}
}

// produce sends 500 numbered records a second, starting with the given number. The returned function stops it, and
// returns the next number. All records before that were acknowledged.
func (c shopClient) produce(t *testing.T, next int) (stop func() int) {
	producer, err := sarama.NewSyncProducer(c.brokers, c.config)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	var wg sync.WaitGroup
	wg.Go(func() {
		defer producer.Close()
		for pace(ctx, 200*time.Millisecond) {
			batch := make([]*sarama.ProducerMessage, 100)
			for i := range batch {
				number := strconv.Itoa(next + i)
				batch[i] = &sarama.ProducerMessage{Topic: mirrored, Value: sarama.StringEncoder(number), Headers: []sarama.RecordHeader{{Key: []byte("n"), Value: []byte(number)}}}
			}
			if err := producer.SendMessages(batch); err != nil {
				t.Errorf("produce: %v", err)
				return
			}
			next += len(batch)
		}
	})
	stop = func() int { cancel(); wg.Wait(); return next }
	t.Cleanup(func() { stop() })
	return stop
}

// tally counts how often a consumer group has read each number.
type tally struct {
	t    *testing.T
	mu   sync.Mutex
	seen map[int]int
}

func (*tally) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (*tally) Cleanup(sarama.ConsumerGroupSession) error { return nil }

func (y *tally) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for m := range claim.Messages() {
		number, err := strconv.Atoi(string(m.Value))
		if err != nil || len(m.Headers) != 1 || string(m.Headers[0].Value) != string(m.Value) {
			y.t.Errorf("record %q: got the headers %v, want one with the record's value", m.Value, m.Headers)
		}
		y.mu.Lock()
		y.seen[number]++
		y.mu.Unlock()
		session.MarkMessage(m, "")
	}
	return nil
}

func (y *tally) count() (distinct, repeated int) {
	y.mu.Lock()
	defer y.mu.Unlock()
	for _, n := range y.seen {
		repeated += n - 1
	}
	return len(y.seen), repeated
}

// await waits until the group has read at least n different records.
func (y *tally) await(t *testing.T, n int) {
	t.Helper()
	eventuallyWithin(t, 2*time.Minute, fmt.Sprintf("%d records", n), func() bool { distinct, _ := y.count(); return distinct >= n })
}

// consume runs the group until the returned function is called. A partition without an offset starts at initial.
func (c shopClient) consume(t *testing.T, into *tally, initial int64) (stop func()) {
	config := *c.config
	config.Consumer.Offsets.Initial = initial
	group, err := sarama.NewConsumerGroup(c.brokers, shopGroup, &config)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	var wg sync.WaitGroup
	wg.Go(func() {
		defer group.Close()
		for pace(ctx, 200*time.Millisecond) {
			_ = group.Consume(ctx, []string{mirrored}, into) // a persistent error ends in a timeout of await
		}
	})
	stop = func() { cancel(); wg.Wait() }
	t.Cleanup(stop)
	return stop
}

// awaitMirror polls ops mirror status until the condition holds.
func (s sshStack) awaitMirror(t *testing.T, what string, holds func(mirror.Status) bool, flags ...string) (status mirror.Status) {
	t.Helper()
	defer func() { t.Logf("%s: %+v", what, status) }()
	eventuallyWithin(t, 3*time.Minute, what, func() bool {
		var all []mirror.Status
		r, err := s.ops(t.Context(), append([]string{"mirror", "status", "-o", "json"}, flags...)...)
		if err != nil || json.Unmarshal([]byte(r.stdout), &all) != nil || len(all) != 1 {
			status.Error = r.all()
			return !pace(t.Context(), time.Second)
		}
		status = all[0]
		return holds(status)
	})
	return status
}

func translated(s mirror.Status) bool { return len(s.Groups) == 1 && s.Groups[0].Untranslated == 0 }

// clusterPair is Kafka 3.9 with ZooKeeper, and a secured 4.4 cluster with a Connect worker.
type clusterPair struct {
	old, next     sshStack
	atOld, atNext shopClient
	// base is the stack file of the new cluster without a mirror, and fromOld is the mirror.
	base, fromOld string
	// read tracks the records that the group has consumed in both clusters, and sent counts the produced ones.
	read *tally
	sent int
	// killsWorker adds a crash to the migration. The worker may then wait a minute for its open transaction.
	killsWorker bool
}

func newClusterPair(t *testing.T) *clusterPair {
	m := &clusterPair{old: newSSHStack(t, "old", 4), next: newSSHStack(t, "next", 5), read: &tally{t: t, seen: map[int]int{}}}
	m.old.apply(t, 0, m.old.stackFile(t, oldSections+"topics: [{name: orders, partitions: 3}]\n"))
	m.atOld = newShopClient(t, m.old.machines[0].Address+":9092", nil)
	m.base = fmt.Sprintf(securedBroker, m.next.machines[0].Name) + shopUser + workerSection
	m.fromOld = mirrorOf(m.atOld)
	m.next.setFile(t, m.next.stackFile(t, m.base))
	m.next.setSecret(t, "password.shop", mirrorPassword)
	return m
}

// mirrorOf returns the key of the connect section that mirrors the source's orders and all of its groups.
func mirrorOf(source shopClient) string {
	return fmt.Sprintf("  mirrors: [{name: old, from: {bootstrap: %q}, topics: [\"orders.*\"], groups: [\".*\"]}]\n", source.brokers[0])
}

// migrate follows the procedure in docs/mirrors.md under load.
func (m *clusterPair) migrate(t *testing.T) {
	stopProducer, stopConsumer := m.atOld.produce(t, 0), m.atOld.consume(t, m.read, sarama.OffsetOldest)
	m.read.await(t, 1000)
	topics := m.old.mustOps(t, 0, "topic", "list", "--internal", "-o", "json").stdout
	m.next.apply(t, 0, m.next.stackFile(t, m.base+m.fromOld))
	login := adminapi.Login{User: "shop", Password: mirrorPassword, Mechanism: "SCRAM-SHA-512", Authority: m.next.ca(t).Certificate}
	m.atNext = newShopClient(t, m.next.machines[0].Address+":9096", &login)
	m.next.awaitMirror(t, "translated offsets", translated)
	wantAll(t, m.next.mustOps(t, 10, "mirror", "status", "--require-safe").stdout, "producers are still writing to orders", "consumers of billing are still running")
	if m.killsWorker {
		on(t, m.next.machines[0], "systemctl kill --signal=KILL weir-connect.service")
	}
	distinct, _ := m.read.count()
	m.read.await(t, distinct+2000)
	stopConsumer() // before the producer, so that unread records remain
	m.next.awaitMirror(t, "unread records", func(s mirror.Status) bool { return translated(s) && s.Groups[0].SourceLag > 1000 })
	m.next.mustOps(t, 0, "verify", "--only", "connect", "--slow", busyHost)
	m.sent = stopProducer()
	m.next.awaitMirror(t, "a safe cutover", func(s mirror.Status) bool { return s.Safe })
	wantAll(t, m.next.mustOps(t, 1, "connector", "reset", "mirror.old.topics", "--yes").all(), "mirror recopy")
	m.next.mustOps(t, 0, "mirror", "status", "--require-safe")
	wantAll(t, m.next.mustOps(t, 0, "mirror", "verify").stdout, strconv.Itoa(m.sent), "the copies equal their source")
	if after := m.old.mustOps(t, 0, "topic", "list", "--internal", "-o", "json").stdout; strings.Count(after, `"name"`) != strings.Count(topics, `"name"`) {
		t.Errorf("source topics: got %s, want %s", after, topics)
	}
	stop := m.atNext.consume(t, m.read, sarama.OffsetNewest) // a missing offset would skip records
	m.read.await(t, m.sent)
	stop()
	_, repeated := m.read.count()
	t.Logf("the group read all %d records, %d of them twice", m.sent, repeated)
	if n := strings.Count(m.next.mustOps(t, 0, "console", "consumer", mirrored, "--from-beginning", "--to-end").stdout, "\n"); n != m.sent {
		t.Errorf("got %d records in the target, want %d", n, m.sent)
	}
}

// recopy deletes the copy, which the mirror's offsets do not reveal, and repairs it.
func (m *clusterPair) recopy(t *testing.T) {
	m.next.mustOps(t, 0, "topic", "delete", mirrored, "--yes")
	wantAll(t, m.next.mustOps(t, 10, "mirror", "status", "--require-safe").stdout, "the copy of orders was deleted", "mirror recopy")
	m.next.mustOps(t, 0, "mirror", "recopy", "old", mirrored, "--yes")
	m.next.awaitMirror(t, "a complete copy", func(s mirror.Status) bool { return s.Safe })
	wantAll(t, m.next.mustOps(t, 0, "mirror", "verify").stdout, strconv.Itoa(m.sent), "the copies equal their source")
}

// A consumer group moves from Kafka 3.9 with ZooKeeper to a secured 4.4 cluster without skipping a record.
func testMirror_GroupCutsOver(t *testing.T) {
	m := newClusterPair(t)
	step(t, "migrate", m.migrate)
	step(t, "recopy", m.recopy)
}
