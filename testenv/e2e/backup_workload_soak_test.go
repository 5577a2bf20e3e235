//go:build soak

package e2e

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/IBM/sarama"

	backuparchive "weir/jobs/backup/archive"
	backupclient "weir/jobs/backup/client"
)

const ledgerPartitions = 2

// The table is compacted. The workload deletes records from the purged topic, recreates the next one, and restores into the copy.
const ledgerLog, ledgerTable, ledgerPurged, ledgerRecreated, ledgerCopy = "ledger.log", "ledger.table", "ledger.purged", "ledger.recreated", "ledger.copy"

// ledgerRecord has a unique id, which is sent as a header. An empty value is a tombstone.
type ledgerRecord struct {
	id, key, value string
	timestamp      int64
}

// ledgerPartition holds what Kafka has acknowledged for a partition.
type ledgerPartition struct {
	// records holds the committed records by offset, including those that Kafka has removed since.
	records map[int64]ledgerRecord
	groups  map[string]int64
	// settledStart is a log start offset that the backup has observed.
	settledStart, start, end int64
}

// isLastValue reports whether compaction must keep an offset.
func (p ledgerPartition) isLastValue(offset int64) bool {
	for other, r := range p.records {
		if other > offset && r.key == p.records[offset].key {
			return false
		}
	}
	return p.records[offset].value != ""
}

type ledgerTopic [ledgerPartitions]ledgerPartition

func newLedgerTopic() *ledgerTopic {
	var t ledgerTopic
	for p := range t {
		t[p] = ledgerPartition{records: map[int64]ledgerRecord{}, groups: map[string]int64{}}
	}
	return &t
}

func (t ledgerTopic) clone() ledgerTopic {
	for p := range t {
		t[p].records, t[p].groups = maps.Clone(t[p].records), maps.Clone(t[p].groups)
	}
	return t
}

// ledgerLogID identifies one of the logs that have had a topic's name.
type ledgerLogID struct {
	id        string
	successor bool
}

type ledgerTarget struct {
	topic     string
	partition int32
}

type ledgerProducer struct {
	sarama.SyncProducer
	group string
	// pending holds the records of the open transaction.
	pending map[ledgerTarget]map[int64]ledgerRecord
}

// ledgerWorkload sends one request at a time, so that its ledger is exact between two steps.
type ledgerWorkload struct {
	*rand.Rand
	t         *testing.T
	cluster   backupCluster
	client    sarama.Client
	kafka     *backupclient.Client
	topics    map[string]*ledgerTopic
	logs      map[*ledgerTopic]ledgerLogID
	producers []*ledgerProducer
	sent      int
}

func (w *ledgerWorkload) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

func (w *ledgerWorkload) randomTopic() string {
	names := append(slices.Sorted(maps.Keys(w.topics)), ledgerTable)
	return names[w.IntN(len(names))]
}

func (w *ledgerWorkload) create(name string, settings map[string]string) {
	_, err := w.kafka.Create(w.t.Context(), backupclient.NewTopic{Name: name, Partitions: ledgerPartitions, Replicas: int16(w.cluster.brokers), Settings: settings}, false)
	w.must(err)
	eventually(w.t, name+" is empty", func() bool { return slices.Max(w.ends(name)) == 0 })
	w.register(name, newLedgerTopic())
}

func (w *ledgerWorkload) register(name string, log *ledgerTopic) {
	eventually(w.t, name+" has a new id", func() bool {
		topic, err := w.kafka.Topic(w.t.Context(), name)
		if err == nil {
			w.logs[log] = ledgerLogID{topic.ID(), w.topics[name] != nil}
		}
		return err == nil && topic.ID() != w.logs[w.topics[name]].id
	})
	w.topics[name] = log
}

func (w *ledgerWorkload) ends(topic string) []int64 {
	ends, err := w.kafka.TopicOffsets(w.t.Context(), backupclient.HighWatermark, topic)
	w.must(err)
	return ends
}

// remove deletes a topic, and waits until Kafka has deleted its groups' offsets too.
func (w *ledgerWorkload) remove(name string) {
	w.closeProducers()
	w.must(w.kafka.Delete(w.t.Context(), name))
	eventually(w.t, name+" is deleted", func() bool {
		_, err := w.kafka.Topic(w.t.Context(), name)
		return errors.Is(err, sarama.ErrUnknownTopicOrPartition) && len(w.committed(name)) == 0
	})
}

func (w *ledgerWorkload) committed(topic string) []backuparchive.GroupOffset {
	all, err := backupclient.Retry(w.t.Context(), func() (map[string][]backuparchive.GroupOffset, error) {
		return w.kafka.Committed(w.t.Context(), "group0", "group1", "group2", "group3")
	})
	w.must(err)
	return all[topic]
}

// producer returns one of four producers, of which two are transactional.
func (w *ledgerWorkload) producer() *ledgerProducer {
	for i := len(w.producers); i < 4; i++ {
		config := *w.client.Config()
		p := &config.Producer
		p.Idempotent, p.Compression, p.Retry.Max, config.Net.MaxOpenRequests = true, sarama.CompressionCodec(w.IntN(5)), 600, 1
		if i >= 2 {
			p.Transaction.ID, p.Transaction.Retry.Max, p.Transaction.Timeout = fmt.Sprint("ledger", i), 600, 10*time.Minute
		}
		producer, err := sarama.NewSyncProducer([]string{w.client.Brokers()[0].Addr()}, &config)
		w.must(err)
		w.producers = append(w.producers, &ledgerProducer{producer, fmt.Sprint("group", i), map[ledgerTarget]map[int64]ledgerRecord{}})
	}
	return w.producers[w.IntN(len(w.producers))]
}

func (w *ledgerWorkload) closeProducers() {
	for _, p := range w.producers {
		w.endTransaction(p)
		w.must(p.Close())
	}
	w.producers = nil
}

func (w *ledgerWorkload) produce(p *ledgerProducer, topic string) {
	to := ledgerTarget{topic, w.Int32N(ledgerPartitions)}
	log := &w.topics[topic][to.partition]
	records := log.records
	if p.IsTransactional() {
		if len(p.pending) == 0 {
			w.must(p.BeginTxn())
		}
		if p.pending[to] == nil {
			p.pending[to] = map[int64]ledgerRecord{}
		}
		records = p.pending[to]
	}
	var messages []*sarama.ProducerMessage
	for range 1 + w.IntN(4) {
		messages = append(messages, w.message(to))
	}
	w.must(p.SendMessages(messages))
	for _, m := range messages {
		records[m.Offset], log.end = m.Metadata.(ledgerRecord), max(log.end, m.Offset+1)
	}
}

func (w *ledgerWorkload) message(to ledgerTarget) *sarama.ProducerMessage {
	w.sent++
	r := ledgerRecord{id: fmt.Sprint(w.sent), key: fmt.Sprint("key", w.IntN(12)), timestamp: time.Now().UnixMilli()}
	m := &sarama.ProducerMessage{Topic: to.topic, Partition: to.partition, Key: sarama.StringEncoder(r.key), Timestamp: time.UnixMilli(r.timestamp)}
	if w.IntN(4) > 0 {
		r.value = "value" + r.id
		m.Value = sarama.StringEncoder(r.value)
	}
	m.Headers, m.Metadata = []sarama.RecordHeader{{Key: []byte("id"), Value: []byte(r.id)}}, r
	return m
}

// endTransaction commits or aborts, together with an offset commit. It waits for the markers, which Kafka writes after its response.
func (w *ledgerWorkload) endTransaction(p *ledgerProducer) {
	if len(p.pending) == 0 {
		return
	}
	topic, o := w.randomPosition(p.group)
	w.must(p.AddOffsetsToTxn(map[string][]*sarama.PartitionOffsetMetadata{topic: {{Partition: o.Partition, Offset: o.Offset, LeaderEpoch: -1}}}, o.Group))
	commit := w.IntN(3) > 0
	if commit {
		w.must(p.CommitTxn())
		eventually(w.t, "the offset is committed", func() bool { return slices.Contains(w.committed(topic), o) })
		w.topics[topic][o.Partition].groups[o.Group] = o.Offset
	} else {
		w.must(p.AbortTxn())
	}
	for to, records := range p.pending {
		log := &w.topics[to.topic][to.partition]
		eventually(w.t, "the marker is written", func() bool { return w.ends(to.topic)[to.partition] > log.end })
		if log.end++; commit {
			maps.Copy(log.records, records)
		}
	}
	clear(p.pending)
}

func (w *ledgerWorkload) randomPosition(group string) (string, backuparchive.GroupOffset) {
	topic, p := w.randomTopic(), w.Int32N(ledgerPartitions)
	return topic, backuparchive.GroupOffset{Group: group, Partition: p, Offset: w.Int64N(w.topics[topic][p].end + 1)}
}

func (w *ledgerWorkload) commitOffset() {
	topic, o := w.randomPosition(fmt.Sprint("group", w.IntN(2)))
	w.must(w.kafka.Commit(w.t.Context(), o.Group, topic, []backuparchive.GroupOffset{o}))
	w.topics[topic][o.Partition].groups[o.Group] = o.Offset
}

func (w *ledgerWorkload) deleteRecords() {
	p := w.Int32N(ledgerPartitions)
	log := &w.topics[ledgerPurged][p]
	log.start = max(log.start, log.end-w.Int64N(8))
	admin, err := sarama.NewClusterAdminFromClient(w.client)
	w.must(err)
	w.must(admin.DeleteRecords(ledgerPurged, map[int32]int64{p: log.start}))
}

// read returns the contents of a restored topic. It decodes them with sarama instead of the code under test.
func (w *ledgerWorkload) read(topic string) *ledgerTopic {
	got := newLedgerTopic()
	for p, end := range w.ends(topic) {
		eventually(w.t, topic+" is read", func() bool { return end == 0 || w.fetch(topic, int32(p), &got[p]) == nil && got[p].end >= end })
	}
	for _, o := range w.committed(topic) {
		got[o.Partition].groups[o.Group] = o.Offset
	}
	return got
}

func (w *ledgerWorkload) fetch(topic string, p int32, into *ledgerPartition) error {
	refreshed := w.client.RefreshMetadata(topic)
	leader, err := w.client.Leader(topic, p)
	if err := errors.Join(refreshed, err); err != nil {
		return err
	}
	request := &sarama.FetchRequest{Version: 10, MaxBytes: 1 << 20, SessionEpoch: -1}
	request.AddBlock(topic, p, into.end, 1<<20, -1)
	response, err := leader.Fetch(request)
	if err != nil {
		return err
	}
	for _, set := range response.GetBlock(topic, p).RecordsSet {
		for _, r := range set.RecordBatch.Records {
			offset, at := set.RecordBatch.FirstOffset+r.OffsetDelta, set.RecordBatch.FirstTimestamp.Add(r.TimestampDelta)
			into.records[offset], into.end = ledgerRecord{string(r.Headers[0].Value), string(r.Key), string(r.Value), at.UnixMilli()}, offset+1
		}
	}
	return nil
}
