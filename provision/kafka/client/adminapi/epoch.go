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
	request := kmsg.NewPtrOffsetForLeaderEpochRequest()
	request.Version, request.ReplicaID = 4, -1
	request.Topics = []kmsg.OffsetForLeaderEpochRequestTopic{{
		Topic: p.Topic, Partitions: []kmsg.OffsetForLeaderEpochRequestTopicPartition{{Partition: p.ID, CurrentLeaderEpoch: -1, LeaderEpoch: epoch}},
	}}
	response, err := Call[*kmsg.OffsetForLeaderEpochResponse](ctx, a, address, request)
	if err != nil {
		return false, err
	}
	if len(response.Topics) != 1 || len(response.Topics[0].Partitions) != 1 {
		return false, sarama.ErrIncompleteResponse
	}
	found := response.Topics[0].Partitions[0]
	return found.LeaderEpoch == epoch && found.EndOffset >= end, ResponseError(found.ErrorCode, nil)
}
