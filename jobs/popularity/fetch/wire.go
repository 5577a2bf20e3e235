package fetch

import (
	"encoding/binary"
	"fmt"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// The Fetch API key and the supported versions (see "Fetch API" in the Kafka protocol guide). Version 4 added
// transactions, version 12 added the last fetched epoch check (KIP-595) and compact encoding, and version 13
// requires topic IDs.
const (
	fetchKey    = 1
	oldestFetch = 4
	newestFetch = 12
)

// noEpoch represents an unknown leader epoch.
const noEpoch = -1

// request is a Fetch request for a single partition.
type request struct {
	topic     string
	partition int32
	offset    int64
	// leaderEpoch is the current leader epoch as far as we know, and lastEpoch is the leader epoch of the
	// record before offset. Either is noEpoch if unknown.
	leaderEpoch, lastEpoch int32
	maxBytes               int32
}

// append appends the size-prefixed request to dst.
func (r request) append(dst []byte, version int16, correlation int32, clientID string) []byte {
	partition := kmsg.NewFetchRequestTopicPartition()
	partition.Partition, partition.FetchOffset, partition.PartitionMaxBytes = r.partition, r.offset, r.maxBytes
	partition.CurrentLeaderEpoch, partition.LastFetchedEpoch = r.leaderEpoch, r.lastEpoch
	topic := kmsg.NewFetchRequestTopic()
	topic.Topic, topic.Partitions = r.topic, []kmsg.FetchRequestTopicPartition{partition}
	all := kmsg.NewFetchRequest() // no fetch session
	all.Version, all.IsolationLevel = version, int8(sarama.ReadCommitted)
	all.MaxWaitMillis, all.MinBytes, all.MaxBytes = int32(maxWait.Milliseconds()), 1, r.maxBytes
	all.Topics = []kmsg.FetchRequestTopic{topic}
	return kmsg.NewRequestFormatter(kmsg.FormatterClientID(clientID)).AppendRequest(dst, &all, correlation)
}

// response is the part of a Fetch response for one partition.
type response struct {
	throttle int32 // throttle time in milliseconds
	present  bool  // whether the response includes the partition
	err      sarama.KError
	// highWater is the high watermark, lastStable the last stable offset and logStart the log start offset.
	highWater, lastStable, logStart int64
	aborted                         []transaction // in the order sent by the broker
	// diverges is true if the log was truncated: the epoch that we last read ends at divergedAt, before our
	// offset.
	diverges   bool
	divergedAt int64
	records    []byte
	// old holds the messages from a broker older than 0.10, in which case records is empty.
	old []*sarama.MessageBlock
}

// transaction is an aborted transaction.
type transaction = kmsg.FetchResponseTopicPartitionAbortedTransaction

// parse decodes a response. The returned records alias frame.
func parse(frame []byte, version int16, correlation, partition int32) (response, error) {
	header := 4
	if version >= 12 {
		header++ // the tagged field count, assumed to be zero
	}
	if len(frame) < header {
		return response{}, fmt.Errorf("fetch response is too short (%d bytes)", len(frame))
	}
	if got := int32(binary.BigEndian.Uint32(frame)); got != correlation {
		return response{}, fmt.Errorf("correlation id mismatch: got %d, expected %d", got, correlation)
	}
	all := kmsg.FetchResponse{Version: version}
	if err := all.ReadFrom(frame[header:]); err != nil {
		return response{}, err
	}
	found := response{throttle: all.ThrottleMillis, err: sarama.KError(all.ErrorCode)}
	for _, t := range all.Topics {
		for _, p := range t.Partitions {
			if p.Partition != partition {
				continue
			}
			found = response{
				throttle: all.ThrottleMillis, present: true, err: sarama.KError(p.ErrorCode),
				highWater: p.HighWatermark, lastStable: p.LastStableOffset, logStart: p.LogStartOffset,
				aborted: p.AbortedTransactions, records: p.RecordBatches,
			}
			if d := p.DivergingEpoch; d.Epoch >= 0 {
				found.diverges, found.divergedAt = true, d.EndOffset
			}
		}
	}
	return found, nil
}
