package e2e

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"
	"weir/testenv"

	"github.com/IBM/sarama"
)

// load is a background producer that runs while a cluster is being changed. It sends numbered messages at a
// steady rate, with acks=all and idempotence enabled.
type load struct {
	topic    string
	producer sarama.AsyncProducer
	config   *sarama.Config
	brokers  []string
	stop     context.CancelFunc
	sent     int
	done     sync.WaitGroup

	mu     sync.Mutex
	acked  map[int]bool
	failed []error
	// slowest is the longest time that a message has waited for its acknowledgment since the last logPause.
	slowest time.Duration
}

const (
	// loadRate is the number of messages per second.
	loadRate = 200
	// loadLinger is how long the producer batches messages. One request per message would cost the brokers a
	// third of a two-core host.
	loadLinger = 250 * time.Millisecond
	// loadTimeout bounds the delivery time of a message, like Kafka's delivery.timeout.ms. It also bounds
	// reading the topic back.
	loadTimeout = 2 * time.Minute
)

// startLoad creates the topic and starts producing to it.
func startLoad(t *testing.T, topic string, brokers []string) *load {
	t.Helper()
	return startLoadAs(t, topic, brokers, loadConfig())
}

// startLoadAs is like startLoad but uses the given client config, for example to authenticate.
func startLoadAs(t *testing.T, topic string, brokers []string, config *sarama.Config) *load {
	t.Helper()
	admin, err := sarama.NewClusterAdmin(brokers, config)
	if err != nil {
		t.Fatal(err)
	}
	defer admin.Close()
	replicas := min(3, len(brokers))
	inSync := fmt.Sprint(max(1, replicas-1))
	err = admin.CreateTopic(topic, &sarama.TopicDetail{
		NumPartitions: 3, ReplicationFactor: int16(replicas), ConfigEntries: map[string]*string{"min.insync.replicas": &inSync},
	}, false)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if admin, err := sarama.NewClusterAdmin(brokers, config); err == nil {
			_ = admin.DeleteTopic(topic)
			_ = admin.Close()
		}
	})
	return startLoadOn(t, topic, brokers, config)
}

// startLoadOn is like startLoadAs for an existing, empty topic.
func startLoadOn(t *testing.T, topic string, brokers []string, config *sarama.Config) *load {
	t.Helper()
	l := &load{topic: topic, brokers: brokers, config: config, acked: map[int]bool{}}
	producerConfig := *l.config
	producerConfig.Metadata.Retry.Max = leaderRetries
	producerConfig.Producer.Flush.Frequency = loadLinger
	var err error
	if l.producer, err = sarama.NewAsyncProducer(brokers, &producerConfig); err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(t.Context())
	l.stop = stop
	l.done.Go(func() { l.send(ctx) })
	l.done.Go(l.collectAcks)
	l.done.Go(l.collectErrors)
	t.Cleanup(stop)
	return l
}

func loadConfig() *sarama.Config {
	c := sarama.NewConfig()
	c.Version = sarama.V3_9_2_0
	c.Metadata.AllowAutoTopicCreation = false
	// On a busy host, freshly started brokers can take longer than sarama's default of 3s to create a topic.
	// The topic is still created, so a retry would fail because it already exists.
	c.Admin.Timeout = c.Net.ReadTimeout - time.Second
	c.Producer.RequiredAcks, c.Producer.Idempotent = sarama.WaitForAll, true
	c.Producer.Return.Successes, c.Producer.Return.Errors = true, true
	c.Producer.Partitioner = sarama.NewRoundRobinPartitioner
	c.Net.MaxOpenRequests = 1
	// Retry for long enough to outlast a dead broker's session timeout.
	c.Producer.Retry.Max, c.Producer.Retry.Backoff = 600, 100*time.Millisecond
	return c
}

// leaderRetries is the number of metadata retries, 250ms apart, that fit in loadTimeout. sarama fails a message
// once they are exhausted, even if the only broker is merely restarting.
const leaderRetries = int(loadTimeout / (250 * time.Millisecond))

func (l *load) send(ctx context.Context) {
	tick := time.NewTicker(time.Second / loadRate)
	defer tick.Stop()
	defer l.producer.AsyncClose()
	for {
		select {
		case <-ctx.Done():
			l.drain()
			return
		case <-tick.C:
			l.producer.Input() <- &sarama.ProducerMessage{Topic: l.topic, Value: sarama.StringEncoder(strconv.Itoa(l.sent)), Metadata: l.sent, Timestamp: time.Now()}
			l.sent++
		}
	}
}

// drain waits until every message has been acknowledged or has failed. Once the producer is closing, sarama
// fails messages instead of retrying them.
func (l *load) drain() {
	for deadline := time.Now().Add(loadTimeout); time.Now().Before(deadline); time.Sleep(10 * time.Millisecond) {
		l.mu.Lock()
		known := len(l.acked) + len(l.failed)
		l.mu.Unlock()
		if known == l.sent {
			return
		}
	}
}

func (l *load) collectAcks() {
	for m := range l.producer.Successes() {
		l.mu.Lock()
		l.acked[m.Metadata.(int)], l.slowest = true, max(l.slowest, time.Since(m.Timestamp))
		l.mu.Unlock()
	}
}

// logPause logs the longest write pause since the previous call. It includes up to loadLinger of batching.
func (l *load) logPause(t *testing.T) {
	t.Helper()
	l.mu.Lock()
	defer l.mu.Unlock()
	t.Logf("longest write pause: %s", l.slowest.Round(10*time.Millisecond))
	l.slowest = 0
}

func (l *load) collectErrors() {
	for err := range l.producer.Errors() {
		l.mu.Lock()
		l.failed = append(l.failed, err)
		l.mu.Unlock()
	}
}

// finish stops the producer and reads the topic from the beginning. It checks that every message was
// acknowledged and appears exactly once, in order.
func (l *load) finish(t *testing.T) {
	t.Helper()
	l.stop()
	l.done.Wait()
	if len(l.failed) > 0 {
		t.Errorf("%d of %d messages failed, the first one: %v", len(l.failed), l.sent, l.failed[0])
	}
	if len(l.acked) != l.sent {
		t.Errorf("%d of %d messages were acknowledged", len(l.acked), l.sent)
	}
	found, disordered, err := l.read(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	lost, twice := 0, 0
	for seq := range l.acked {
		switch found[seq] {
		case 0:
			lost++
		case 1:
		default:
			twice++
		}
	}
	if lost+twice+disordered > 0 {
		t.Errorf("of %d messages %d are lost, %d are there more than once, %d are out of order", l.sent, lost, twice, disordered)
	}
	if l.sent < loadRate {
		t.Errorf("only %d messages were sent: that proves nothing", l.sent)
	}
	t.Logf("%d messages acknowledged and read back once, in order", len(found))
}

// read returns the number of occurrences of each message in the topic, and the number of messages that are out
// of order within their partition.
func (l *load) read(ctx context.Context) (found map[int]int, disordered int, err error) {
	ctx, cancel := context.WithTimeout(ctx, loadTimeout)
	defer cancel()
	client, err := newReadingClient(l.brokers, l.config)
	if err != nil {
		return nil, 0, err
	}
	defer client.Close()
	consumer, err := sarama.NewConsumerFromClient(client)
	if err != nil {
		return nil, 0, err
	}
	defer consumer.Close()
	partitions, err := client.Partitions(l.topic)
	if err != nil {
		return nil, 0, err
	}
	found = map[int]int{}
	for _, partition := range partitions {
		n, err := l.readPartition(ctx, client, consumer, partition, found)
		if err != nil {
			return nil, 0, err
		}
		disordered += n
	}
	return found, disordered, nil
}

func (l *load) readPartition(ctx context.Context, client sarama.Client, consumer sarama.Consumer, partition int32, found map[int]int) (disordered int, err error) {
	end, err := client.GetOffset(l.topic, partition, sarama.OffsetNewest)
	if err != nil || end == 0 {
		return 0, err
	}
	pc, err := consumer.ConsumePartition(l.topic, partition, sarama.OffsetOldest)
	if err != nil {
		return 0, err
	}
	defer pc.Close()
	for last := -1; ; {
		select {
		case m := <-pc.Messages():
			seq, err := strconv.Atoi(string(m.Value))
			if err != nil {
				return 0, err
			}
			if seq < last {
				disordered++
			}
			last = seq
			found[seq]++
			if m.Offset == end-1 {
				return disordered, nil
			}
		case <-ctx.Done():
			return 0, fmt.Errorf("partition %d of %s was not read to offset %d within %s", partition, l.topic, end, loadTimeout)
		}
	}
}

// unpreferred returns the partitions whose leader is not the preferred replica.
func unpreferred(t *testing.T, brokers []string) []string {
	t.Helper()
	admin, err := sarama.NewClusterAdmin(brokers, loadConfig())
	if err != nil {
		t.Fatal(err)
	}
	defer admin.Close()
	topics, err := admin.ListTopics()
	if err != nil {
		t.Fatal(err)
	}
	described, err := admin.DescribeTopics(slices.Collect(maps.Keys(topics)))
	if err != nil {
		t.Fatal(err)
	}
	var all []string
	for _, topic := range described {
		for _, p := range topic.Partitions {
			if len(p.Replicas) > 0 && p.Leader != p.Replicas[0] {
				all = append(all, fmt.Sprintf("%s-%d", topic.Name, p.ID))
			}
		}
	}
	slices.Sort(all)
	return all
}

// produceNumbered writes count numbered messages and waits for them to be acknowledged.
func produceNumbered(t *testing.T, brokers []string, topic string, count int) {
	t.Helper()
	producer, err := sarama.NewSyncProducer(brokers, loadConfig())
	if err != nil {
		t.Fatal(err)
	}
	defer producer.Close()
	const batch = 1000
	for first := 0; first < count; first += batch {
		messages := make([]*sarama.ProducerMessage, batch)
		for i := range messages {
			messages[i] = &sarama.ProducerMessage{Topic: topic, Value: sarama.StringEncoder(fmt.Sprint(first + i))}
		}
		if err := producer.SendMessages(messages); err != nil {
			var failed sarama.ProducerErrors
			errors.As(err, &failed)
			t.Fatalf("%v: %v", err, failed)
		}
	}
}

// countedMessages is the number of messages written by the data loss tests. It matches the number once lost
// when an empty broker became leader.
const countedMessages = 1000

// existingCluster is an unmanaged cluster installed as the article describes: under the home directory of a
// user fams, with handwritten config files, and started with nohup. To make adoption harder, the home directory
// is private, the user's shell prints a greeting for every command, and the last machine's servers run under
// custom units in which Kafka requires ZooKeeper.
type existingCluster struct {
	machines []testenv.Machine
	brokers  []string
	// different optionally names a machine whose broker has its own heap size and settings.
	different string
}

// wantMessages checks that the topic holds each of count numbered messages exactly once and in order.
func (h existingCluster) wantMessages(t *testing.T, topic string, count int) {
	t.Helper()
	l := &load{topic: topic, brokers: h.brokers, config: loadConfig()}
	found, disordered, err := l.read(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for n := range count {
		if found[n] != 1 {
			t.Fatalf("message %d is there %d times, want once", n, found[n])
		}
	}
	if len(found) != count || disordered > 0 {
		t.Errorf("of %d messages %d are there, %d out of order", count, len(found), disordered)
	}
}
