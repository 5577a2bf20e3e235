package console

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/IBM/sarama"

	"weir/ops/internal/murmur"
	"weir/ops/internal/opsconn"
	"weir/ops/internal/topics/config"
	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/message/hint"
)

const (
	retentionMs    = "retention.ms"
	retentionBytes = "retention.bytes"
	// unlimited is the value of a retention setting that deletes nothing.
	unlimited = -1
)

// retention refuses the records of an import that Kafka would acknowledge and then delete at its next retention check.
// A record belongs to an import if it has its own timestamp.
type retention struct {
	topic      string
	declared   bool
	partitions int
	// maxMillis and maxBytes are negative if the topic does not apply them.
	maxMillis, maxBytes int64
	clock               cluster.Clock
	// unknown is the reason why no record can be checked.
	unknown error
	// written holds the uncompressed bytes of the import, by partition. Records without a key or a partition
	// are spread evenly, and are counted under anyPartition.
	written map[int32]int64
}

func readRetention(ctx context.Context, s *opsconn.Session, topic string, partitions int) *retention {
	r := &retention{topic: topic, declared: declares(s, topic), partitions: partitions, written: map[int32]int64{}}
	if s.RequireFeature(kafka.AdminProtocol) != nil { // older versions have no record timestamps
		r.maxMillis = unlimited
		r.maxBytes = unlimited
		return r
	}
	if r.unknown = s.RequireOnTopic(ctx, topic, "DescribeConfigs"); r.unknown != nil {
		return r
	}
	settings, err := config.Get(ctx, s, config.Subject{Topic: true, Name: topic})
	if err != nil {
		r.unknown = err
		return r
	}
	values := map[string]string{}
	for _, setting := range settings {
		values[setting.Name] = setting.Value
	}
	r.unknown = r.setLimits(values)
	if r.unknown == nil && r.maxMillis >= 0 {
		r.clock, r.unknown = s.Clock(ctx)
	}
	return r
}

func (r *retention) setLimits(settings map[string]string) (err error) {
	if r.maxMillis, err = strconv.ParseInt(settings[retentionMs], 10, 64); err != nil {
		return fmt.Errorf("invalid %s: %w", retentionMs, err)
	}
	if r.maxBytes, err = strconv.ParseInt(settings[retentionBytes], 10, 64); err != nil {
		return fmt.Errorf("invalid %s: %w", retentionBytes, err)
	}
	if !strings.Contains(settings["cleanup.policy"], "delete") {
		r.maxMillis = unlimited
		r.maxBytes = unlimited
	}
	if settings["message.timestamp.type"] == "LogAppendTime" { // the broker replaces the timestamps
		r.maxMillis = unlimited
	}
	return nil
}

// admit returns an error if a record with a timestamp must not be written. Otherwise, it counts the record as written.
func (r *retention) admit(m *sarama.ProducerMessage) error {
	if r.unknown != nil {
		cause, _, _ := strings.Cut(r.unknown.Error(), "\n")
		err := fmt.Errorf("cannot check whether the retention of topic %s would delete this record: %s", r.topic, cause)
		return hint.Wrap(err, "omit the timestamps, or compare them with the topic's retention and add "+
			"--yes-delete-data (docs/data.md#export-a-topic)")
	}
	if r.maxMillis >= 0 && r.clock.Latest().UnixMilli()-m.Timestamp.UnixMilli() > r.maxMillis {
		return r.refuse("this record from "+m.Timestamp.UTC().Format(time.RFC3339), retentionMs, r.maxMillis)
	}
	if r.maxBytes >= 0 && r.add(m) > r.maxBytes {
		return r.refuse("the first records of this import", retentionBytes, r.maxBytes)
	}
	return nil
}

// add counts a record, and returns the size of the import in its partition.
func (r *retention) add(m *sarama.ProducerMessage) int64 {
	partition := m.Partition
	if partition < 0 && m.Key != nil {
		key, _ := m.Key.Encode() // the keys are bytes or strings
		partition = murmur.Partition(key, r.partitions)
	}
	r.written[partition] += int64(m.ByteSize(recordFormatVersion))
	size := r.written[anyPartition] / int64(r.partitions)
	if partition != anyPartition {
		size += r.written[partition]
	}
	return size
}

func (r *retention) refuse(records, setting string, limit int64) error {
	keep := fmt.Sprintf("run `ops topic alter %s --config %s=-1`", r.topic, setting)
	if r.declared {
		keep = fmt.Sprintf("set %s to -1 in the topic's config in the stack file and run `ops up`", setting)
	}
	err := fmt.Errorf("topic %s has %s=%d, so Kafka would delete %s immediately", r.topic, setting, limit, records)
	return hint.Wrap(err, "to keep the records, first %s; to let them expire, add --yes-delete-data", keep)
}
