// Package lag measures how far a reader is behind in the partitions of a cluster.
//
// This package is not part of weir's public API.
package lag

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/IBM/sarama"

	"weir/provision/connect/rest"
	"weir/provision/kafka/client/rawrequest"
)

// Partition identifies a partition.
type Partition = rawrequest.Partition

// Range holds a partition's first offset, its last stable offset and its high watermark. End is below High while a
// transaction is open.
type Range struct{ Start, End, High int64 }

// Positions maps partitions to the offset that a reader will read next.
type Positions map[Partition]int64

// Topics returns the sorted topics that have a position.
func (at Positions) Topics() (topics []string) {
	for p := range at {
		topics = append(topics, p.Topic)
	}
	slices.Sort(topics)
	return slices.Compact(topics)
}

// SinkPositions returns the positions in a sink connector's offsets.
func SinkPositions(offsets []rest.Offset) Positions {
	return positions(offsets, "kafka_topic", "kafka_partition", "kafka_offset", 0)
}

// MirrorPositions returns the positions in the offsets of a MirrorSourceConnector, which stores the offset of the
// last record that it copied.
func MirrorPositions(offsets []rest.Offset) Positions {
	return positions(offsets, "topic", "partition", "offset", 1)
}

func positions(offsets []rest.Offset, topicKey, partitionKey, offsetKey string, toNext int64) Positions {
	integer := func(v any) (int64, error) { number, _ := v.(json.Number); return number.Int64() }
	all := Positions{}
	for _, o := range offsets {
		topic, _ := o.Partition[topicKey].(string)
		id, idErr := integer(o.Partition[partitionKey])
		if offset, err := integer(o.Offset[offsetKey]); err == nil && idErr == nil {
			all[Partition{Topic: topic, ID: int32(id)}] = offset + toNext
		}
	}
	return all
}

// Ranges returns the current range of every partition of the selected topics.
func Ranges(client sarama.Client, selected func(topic string) bool) (map[Partition]Range, error) {
	if err := client.RefreshMetadata(); err != nil {
		return nil, err
	}
	topics, err := client.Topics()
	if err != nil {
		return nil, err
	}
	byLeader := map[*sarama.Broker][]Partition{}
	for _, topic := range slices.DeleteFunc(topics, func(t string) bool { return !selected(t) }) {
		ids, err := client.Partitions(topic)
		if err != nil {
			return nil, fmt.Errorf("topic %s: %w", topic, err)
		}
		for _, id := range ids {
			leader, err := client.Leader(topic, id)
			if err != nil {
				return nil, fmt.Errorf("partition %s-%d: %w", topic, id, err)
			}
			byLeader[leader] = append(byLeader[leader], Partition{Topic: topic, ID: id})
		}
	}
	ranges := map[Partition]Range{}
	for leader, partitions := range byLeader {
		logs, failed, err := rawrequest.Logs(leader, sarama.V0_11_0_0, partitions)
		if err = cmp.Or(err, rawrequest.JoinErrors(failed)); err != nil {
			return nil, fmt.Errorf("list offsets on %s: %w", leader.Addr(), err)
		}
		for p, l := range logs {
			ranges[p] = Range{l.Earliest, l.Stable, l.Latest}
		}
	}
	return ranges, nil
}

// The sizes of a fetch that looks for the next record, and of one that reads all records.
const (
	peekBytes = 16 << 10
	readBytes = 1 << 20
)

// Of returns the number of offsets from the first unread record to the end of the range. It is 0 if only
// transaction markers and aborted records remain, which no reader ever passes.
func Of(client sarama.Client, p Partition, r Range, position int64) (int64, error) {
	next, err := scan(client, p, max(position, r.Start), r.End, peekBytes, func(int64, *sarama.RecordBatch, *sarama.Record) bool { return false })
	return max(0, r.End-next), err
}

// Read calls each for the committed records from the offset start up to, but not including, end.
func Read(client sarama.Client, p Partition, start, end int64, each func(*sarama.Record)) error {
	next, err := scan(client, p, start, end, readBytes, func(offset int64, _ *sarama.RecordBatch, r *sarama.Record) bool {
		if offset < end {
			each(r)
		}
		return offset < end
	})
	if err == nil && next < end {
		err = fmt.Errorf("partition %s-%d has no readable record at offset %d", p.Topic, p.ID, next)
	}
	return err
}

// scan fetches until end or until visit returns false, and returns the offset at which it stopped.
func scan(client sarama.Client, p Partition, position, end int64, size int32, visit rawrequest.Visitor) (int64, error) {
	for position < end {
		block, err := fetch(client, p, position, size)
		if err != nil {
			return 0, fmt.Errorf("read partition %s-%d: %w", p.Topic, p.ID, err)
		}
		next, stopped := rawrequest.Walk(block, position, visit)
		if stopped || next == position {
			return next, nil
		}
		position = next
	}
	return position, nil
}

func fetch(client sarama.Client, p Partition, offset int64, size int32) (*sarama.FetchResponseBlock, error) {
	leader, err := client.Leader(p.Topic, p.ID)
	if err != nil {
		return nil, err
	}
	// Version 10 is the first that may return zstd batches.
	return rawrequest.Fetch{Version: 10, Topic: p.Topic, ID: p.ID, Offset: offset, MaxBytes: size, Isolation: sarama.ReadCommitted}.From(leader)
}

// ByTopic returns a reader's lag in each topic of ranges. It starts a partition without a position at the beginning.
func ByTopic(client sarama.Client, ranges map[Partition]Range, at Positions) (map[string]int64, error) {
	lags := map[string]int64{}
	for p, r := range ranges {
		n, err := Of(client, p, r, at[p])
		if err != nil {
			return nil, err
		}
		lags[p.Topic] += n
	}
	return lags, nil
}
