package adminapi

import (
	"context"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/provision/kafka/client/rawrequest"
)

// HasLog reports whether the leader at address has every record of a log that ends before the offset end, in the given leader
// epoch. A follower decides whether to truncate with the same request (KIP-101). Offsets are not enough, because a leader
// reuses them after an unclean election. Records that the leader has since deleted count as present. It requires Kafka 2.8.
func HasLog(ctx context.Context, a Access, address string, p rawrequest.Partition, epoch int32, end int64) (bool, error) {
	ends, err := EpochEnds(ctx, a, address, map[rawrequest.Partition]int32{p: epoch})
	return err == nil && ends[p].Epoch == epoch && ends[p].Offset >= end, err
}

// EpochEnd is the latest leader epoch in a log that is not above a requested one, and the offset at which it ends. Both are -1 if
// the requested epoch is above the leader's.
type EpochEnd struct {
	Epoch  int32
	Offset int64
}

// EpochEnds returns the end of each partition's epoch in the logs of the leader at address. It requires Kafka 2.8.
func EpochEnds(ctx context.Context, a Access, address string, epochs map[rawrequest.Partition]int32) (map[rawrequest.Partition]EpochEnd, error) {
	byTopic := map[string][]kmsg.OffsetForLeaderEpochRequestTopicPartition{}
	for p, epoch := range epochs {
		byTopic[p.Topic] = append(byTopic[p.Topic], kmsg.OffsetForLeaderEpochRequestTopicPartition{Partition: p.ID, CurrentLeaderEpoch: -1, LeaderEpoch: epoch})
	}
	request := kmsg.NewPtrOffsetForLeaderEpochRequest()
	request.Version, request.ReplicaID = 4, -1
	for topic, partitions := range byTopic {
		request.Topics = append(request.Topics, kmsg.OffsetForLeaderEpochRequestTopic{Topic: topic, Partitions: partitions})
	}
	response, err := Call[*kmsg.OffsetForLeaderEpochResponse](ctx, a, address, request)
	if err != nil {
		return nil, err
	}
	ends := map[rawrequest.Partition]EpochEnd{}
	for _, t := range response.Topics {
		for _, p := range t.Partitions {
			if err := ResponseError(p.ErrorCode, nil); err != nil {
				return nil, err
			}
			ends[rawrequest.Partition{Topic: t.Topic, ID: p.Partition}] = EpochEnd{p.LeaderEpoch, p.EndOffset}
		}
	}
	for p := range epochs {
		if _, found := ends[p]; !found {
			return nil, sarama.ErrIncompleteResponse
		}
	}
	return ends, nil
}
