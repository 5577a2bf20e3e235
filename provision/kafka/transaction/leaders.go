package transaction

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/IBM/sarama"

	"weir/provision/broker"
	"weir/provision/kafka/cluster"
	"weir/provision/wire"
)

// queryLeaders calls query once for each leader, and returns a result or an error for each partition.
func queryLeaders[T any](ctx context.Context, c Cluster, partitions []cluster.Partition,
	query func(*sarama.Broker, []wire.Partition) (map[wire.Partition]T, map[wire.Partition]error, error),
) (map[wire.Partition]T, map[wire.Partition]error) {
	leaders, led := map[int32]string{}, map[int32][]wire.Partition{}
	for _, p := range partitions {
		if address, known := c.View.Brokers[p.Leader]; known {
			leaders[p.Leader], led[p.Leader] = address, append(led[p.Leader], p.Key())
		}
	}
	type response struct {
		found  map[wire.Partition]T
		failed map[wire.Partition]error
	}
	responses, errs := broker.QueryAll(ctx, c.config(ctx), leaders, func(id int32, b *sarama.Broker) (r response, err error) {
		r.found, r.failed, err = query(b, led[id])
		return r, err
	})
	found, failed := map[wire.Partition]T{}, map[wire.Partition]error{}
	for _, p := range partitions {
		if result, ok := responses[p.Leader].found[p.Key()]; ok {
			found[p.Key()] = result
		} else {
			failed[p.Key()] = cmp.Or(responses[p.Leader].failed[p.Key()], errs[p.Leader], error(sarama.ErrLeaderNotAvailable))
		}
	}
	return found, failed
}

// Offsets returns the last stable offset and the high watermark of each partition, or an error. It requires Describe on the
// topics.
func (c Cluster) Offsets(ctx context.Context, partitions []cluster.Partition) (map[wire.Partition]wire.Stable, map[wire.Partition]error) {
	return queryLeaders(ctx, c, partitions, func(b *sarama.Broker, led []wire.Partition) (map[wire.Partition]wire.Stable, map[wire.Partition]error, error) {
		return wire.StableOffsets(b, c.Access.Version, led)
	})
}

// producers returns the producers that have an open transaction in each partition.
func (c Cluster) producers(ctx context.Context, partitions []cluster.Partition) (map[wire.Partition][]sarama.ProducerState, map[wire.Partition]error) {
	return queryLeaders(ctx, c, partitions, describeProducers)
}

func describeProducers(leader *sarama.Broker, partitions []wire.Partition) (map[wire.Partition][]sarama.ProducerState, map[wire.Partition]error, error) {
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
	found, failed := map[wire.Partition][]sarama.ProducerState{}, map[wire.Partition]error{}
	for _, t := range response.Topics {
		for _, p := range t.Partitions {
			switch at, err := (wire.Partition{Topic: t.Name, ID: p.PartitionIndex}), broker.ResponseError(p.ErrorCode, p.ErrorMessage); {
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
