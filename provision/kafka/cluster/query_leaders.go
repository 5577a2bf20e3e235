package cluster

import (
	"cmp"
	"context"
	"fmt"

	"github.com/IBM/sarama"

	"weir/provision/broker"
	"weir/provision/wire"
)

// QueryLeaders calls query concurrently for the leaders of the partitions, and returns a result or an error for each partition.
func QueryLeaders[T any](ctx context.Context, c *sarama.Config, v View, partitions []Partition,
	query func(leader *sarama.Broker, led []wire.Partition) (map[wire.Partition]T, map[wire.Partition]error, error),
) (map[wire.Partition]T, map[wire.Partition]error) {
	leaders, led := map[int32]string{}, map[int32][]wire.Partition{}
	for _, p := range partitions {
		if address, known := v.Brokers[p.Leader]; known {
			leaders[p.Leader], led[p.Leader] = address, append(led[p.Leader], p.Key())
		}
	}
	type response struct {
		found  map[wire.Partition]T
		failed map[wire.Partition]error
	}
	responses, errs := broker.QueryAll(ctx, c, leaders, func(id int32, b *sarama.Broker) (r response, err error) {
		r.found, r.failed, err = query(b, led[id])
		return r, err
	})
	found, failed := map[wire.Partition]T{}, map[wire.Partition]error{}
	for _, p := range partitions {
		if result, ok := responses[p.Leader].found[p.Key()]; ok {
			found[p.Key()] = result
		} else if led[p.Leader] == nil {
			failed[p.Key()] = sarama.ErrLeaderNotAvailable
		} else if err := errs[p.Leader]; err != nil {
			failed[p.Key()] = fmt.Errorf("the leader (broker %d) did not respond: %w", p.Leader, err)
		} else {
			failed[p.Key()] = cmp.Or(responses[p.Leader].failed[p.Key()], error(sarama.ErrIncompleteResponse))
		}
	}
	return found, failed
}

// Logs returns the offsets of each partition, or an error. It requires Describe on the topics.
func (v View) Logs(ctx context.Context, c *sarama.Config, partitions []Partition) (map[wire.Partition]wire.Log, map[wire.Partition]error) {
	return QueryLeaders(ctx, c, v, partitions, func(b *sarama.Broker, led []wire.Partition) (map[wire.Partition]wire.Log, map[wire.Partition]error, error) {
		return wire.Logs(b, c.Version, led)
	})
}
