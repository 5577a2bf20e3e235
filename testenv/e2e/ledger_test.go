package e2e

import (
	"errors"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/IBM/sarama"
)

// ledger writes numbered records with acks=all and remembers the acknowledged ones.
type ledger struct {
	load
	next  int
	acked []int
}

func newLedger(topic string, brokers []string, config *sarama.Config) *ledger {
	return &ledger{load: load{topic: topic, brokers: brokers, config: config}}
}

// write sends batches of records until one fails or count were sent.
func (l *ledger) write(count int) error {
	config := *l.config
	config.Producer.Retry.Max, config.Producer.Timeout = 10, 2*time.Second
	config.Producer.Idempotent = false
	producer, err := sarama.NewSyncProducer(l.brokers, &config)
	if err != nil {
		return err
	}
	defer producer.Close()
	for end := l.next + count; l.next < end; time.Sleep(50 * time.Millisecond) {
		var batch []*sarama.ProducerMessage
		for range 30 {
			batch = append(batch, &sarama.ProducerMessage{Topic: l.topic, Value: sarama.StringEncoder(strconv.Itoa(l.next)), Metadata: l.next})
			l.next++
		}
		err := producer.SendMessages(batch)
		failed, _ := errors.AsType[sarama.ProducerErrors](err)
		for _, m := range batch {
			if !slices.ContainsFunc(failed, func(e *sarama.ProducerError) bool { return e.Msg == m }) {
				l.acked = append(l.acked, m.Metadata.(int))
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (l *ledger) mustWrite(t *testing.T) {
	t.Helper()
	eventually(t, "300 records are acknowledged", func() bool { return l.write(300) == nil })
}

// check writes more records, and then reads back every acknowledged one.
func (l *ledger) check(t *testing.T) {
	t.Helper()
	l.mustWrite(t)
	found, _, err := l.read(t.Context())
	if err != nil {
		t.Errorf("%s: cannot read back the %d acknowledged records: %v", l.topic, len(l.acked), err)
		return
	}
	missing := slices.DeleteFunc(slices.Clone(l.acked), func(n int) bool { return found[n] > 0 })
	t.Logf("%s: read back %d of %d acknowledged records", l.topic, len(l.acked)-len(missing), len(l.acked))
	if len(missing) > 0 {
		t.Errorf("%s: got %d missing acknowledged records, want none", l.topic, len(missing))
	}
}

// committedOffset returns the offset of the group "readers" for partition 0, after committing a positive offset.
func (l *ledger) committedOffset(t *testing.T, commit int64) (offset int64) {
	t.Helper()
	eventually(t, "the group coordinator responds", func() bool {
		client, err := sarama.NewClient(l.brokers, l.config)
		if err != nil {
			return false
		}
		defer client.Close()
		coordinator, err := client.Coordinator("readers")
		if err != nil {
			return false
		}
		if commit > 0 {
			request := &sarama.OffsetCommitRequest{Version: 2, ConsumerGroup: "readers", ConsumerGroupGeneration: -1, RetentionTime: -1}
			request.AddBlock(l.topic, 0, commit, 0, "")
			if response, err := coordinator.CommitOffset(request); err != nil || response.Errors[l.topic][0] != sarama.ErrNoError {
				return false
			}
		}
		response, err := coordinator.FetchOffset(sarama.NewOffsetFetchRequest(sarama.V2_8_0_0, "readers", map[string][]int32{l.topic: {0}}))
		if err != nil || response.GetBlock(l.topic, 0) == nil || response.GetBlock(l.topic, 0).Err != sarama.ErrNoError {
			return false
		}
		offset = response.GetBlock(l.topic, 0).Offset
		return true
	})
	return offset
}
