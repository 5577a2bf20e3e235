package fetch

import (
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

// message returns the request as a Fetch request of the given version.
func (r request) message(version int16) *kmsg.FetchRequest {
	partition := kmsg.NewFetchRequestTopicPartition()
	partition.Partition, partition.FetchOffset, partition.PartitionMaxBytes = r.partition, r.offset, r.maxBytes
	partition.CurrentLeaderEpoch, partition.LastFetchedEpoch = r.leaderEpoch, r.lastEpoch
	topic := kmsg.NewFetchRequestTopic()
	topic.Topic, topic.Partitions = r.topic, []kmsg.FetchRequestTopicPartition{partition}
	all := kmsg.NewFetchRequest() // no fetch session
	all.Version, all.IsolationLevel = version, int8(sarama.ReadCommitted)
	all.MaxWaitMillis, all.MinBytes, all.MaxBytes = int32(maxWait.Milliseconds()), 1, r.maxBytes
	all.Topics = []kmsg.FetchRequestTopic{topic}
	return &all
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
	// divergedEpoch is the epoch that ends at divergedAt. It is older than ours if the log does not have ours.
	divergedEpoch int32
	records       []byte
	// old holds the messages from a broker older than 0.10, in which case records is empty.
	old []*sarama.MessageBlock
}

// transaction is an aborted transaction.
type transaction = kmsg.FetchResponseTopicPartitionAbortedTransaction

// partitionResponse extracts one partition from a Fetch response.
func partitionResponse(all *kmsg.FetchResponse, partition int32) response {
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
				found.divergedEpoch = d.Epoch
			}
		}
	}
	return found
}
