package transaction

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/IBM/sarama"

	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/client/rawrequest"
	"weir/provision/kafka/cluster"
)

// producers returns the producers that have an open transaction in each partition.
func (c Cluster) producers(ctx context.Context, partitions []cluster.Partition) (map[rawrequest.Partition][]sarama.ProducerState, map[rawrequest.Partition]error) {
	return cluster.QueryLeaders(ctx, c.config(ctx), c.View, partitions, describeProducers)
}

func describeProducers(leader *sarama.Broker, partitions []rawrequest.Partition) (map[rawrequest.Partition][]sarama.ProducerState, map[rawrequest.Partition]error, error) {
	byTopic := map[string][]int32{}
	for _, p := range partitions {
		byTopic[p.Topic] = append(byTopic[p.Topic], p.ID)
	}
	request := &sarama.DescribeProducersRequest{}
	for _, topic := range slices.Sorted(maps.Keys(byTopic)) {
		request.Topics = append(request.Topics, sarama.DescribeProducersRequestTopic{Name: topic, PartitionIndexes: byTopic[topic]})
	}
	response, err := leader.DescribeProducers(request)
	if err != nil {
		return nil, nil, err
	}
	found, failed := map[rawrequest.Partition][]sarama.ProducerState{}, map[rawrequest.Partition]error{}
	for _, t := range response.Topics {
		for _, p := range t.Partitions {
			switch at, err := (rawrequest.Partition{Topic: t.Name, ID: p.PartitionIndex}), adminapi.ResponseError(p.ErrorCode, p.ErrorMessage); {
			case errors.Is(err, sarama.ErrTopicAuthorizationFailed):
				failed[at] = fmt.Errorf("listing the producers requires Read on topic %s", t.Name)
			case err != nil:
				failed[at] = err
			default:
				found[at] = slices.DeleteFunc(p.ActiveProducers, func(s sarama.ProducerState) bool { return s.CurrentTxnStartOffset < 0 })
			}
		}
	}
	return found, failed, nil
}
