package cluster

import (
	"cmp"
	"context"
	"fmt"

	"github.com/IBM/sarama"

	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/client/rawrequest"
)

// QueryLeaders calls query concurrently for the leaders of the partitions, and returns a result or an error for each partition.
func QueryLeaders[T any](ctx context.Context, c *sarama.Config, v View, partitions []Partition,
	query func(leader *sarama.Broker, led []rawrequest.Partition) (map[rawrequest.Partition]T, map[rawrequest.Partition]error, error),
) (map[rawrequest.Partition]T, map[rawrequest.Partition]error) {
	leaders, led := map[int32]string{}, map[int32][]rawrequest.Partition{}
	for _, p := range partitions {
		if address, known := v.Brokers[p.Leader]; known {
			leaders[p.Leader], led[p.Leader] = address, append(led[p.Leader], p.Key())
		}
	}
	type response struct {
		found  map[rawrequest.Partition]T
		failed map[rawrequest.Partition]error
	}
	responses, errs := adminapi.QueryAll(ctx, c, leaders, func(id int32, b *sarama.Broker) (r response, err error) {
		r.found, r.failed, err = query(b, led[id])
		return r, err
	})
	found, failed := map[rawrequest.Partition]T{}, map[rawrequest.Partition]error{}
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
func (v View) Logs(ctx context.Context, c *sarama.Config, partitions []Partition) (map[rawrequest.Partition]rawrequest.Log, map[rawrequest.Partition]error) {
	return QueryLeaders(ctx, c, v, partitions, func(b *sarama.Broker, led []rawrequest.Partition) (map[rawrequest.Partition]rawrequest.Log, map[rawrequest.Partition]error, error) {
		return rawrequest.Logs(b, c.Version, led)
	})
}
