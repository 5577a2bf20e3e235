package records

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/IBM/sarama"

	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/client/rawrequest"
	"weir/provision/remote/parallel"
	"weir/provision/remote/timeout"
)

// End returns a partition's end offset, which is the offset of the next record to be written.
func End(ctx context.Context, client sarama.Client, topic string, partition int32) (int64, error) {
	ends, err := listOffsets(ctx, client, topic, []int32{partition}, sarama.OffsetNewest)
	return ends[partition], err
}

// Bounds holds the log start offset and the end offset of each partition of a topic.
type Bounds struct{ Start, End map[int32]int64 }

// ReadBounds returns the bounds of a topic. It sends two concurrent requests to each leader.
func ReadBounds(ctx context.Context, client sarama.Client, topic string) (Bounds, error) {
	partitions, err := timeout.Bounded(ctx, func() ([]int32, error) { return client.Partitions(topic) })
	if err != nil {
		return Bounds{}, fmt.Errorf("topic %s: %w", topic, err)
	}
	var b Bounds
	var startErr error
	var wg sync.WaitGroup
	wg.Go(func() { b.Start, startErr = listOffsets(ctx, client, topic, partitions, sarama.OffsetOldest) })
	b.End, err = listOffsets(ctx, client, topic, partitions, sarama.OffsetNewest)
	wg.Wait()
	if startErr != nil {
		return Bounds{}, startErr
	}
	return b, err
}

// listOffsets is like [sarama.Client.GetOffset] for several partitions. It does not use the client's connections,
// on which concurrent requests wait for each other.
func listOffsets(
	ctx context.Context, client sarama.Client, topic string, partitions []int32, at int64,
) (map[int32]int64, error) {
	found, err := timeout.Bounded(ctx, func() (map[int32]int64, error) {
		found, failed := queryLeaders(ctx, client, topic, partitions, at)
		if slices.ContainsFunc(slices.Collect(maps.Values(failed)), isConnectionError) {
			if err := client.RefreshMetadata(topic); err != nil {
				return nil, err
			}
			found, failed = queryLeaders(ctx, client, topic, partitions, at)
		}
		for _, p := range slices.Sorted(maps.Keys(failed)) {
			err := failed[p]
			if !isConnectionError(err) { // the client waits for a new leader
				found[p], err = client.GetOffset(topic, p, at)
			}
			if err != nil {
				return nil, fmt.Errorf("partition %d: %w", p, err)
			}
		}
		return found, nil
	})
	if err != nil {
		return nil, fmt.Errorf("list offsets of %s: %w", topic, err)
	}
	return found, nil
}

// isConnectionError reports whether err is not one of Kafka's error codes.
func isConnectionError(err error) bool { return !errors.As(err, new(sarama.KError)) }

// queryLeaders sends one request to each leader, and returns an offset or an error for each partition.
func queryLeaders(
	ctx context.Context, client sarama.Client, topic string, partitions []int32, at int64,
) (found map[int32]int64, failed map[int32]error) {
	found, failed = map[int32]int64{}, map[int32]error{}
	led := map[string][]rawrequest.Partition{}
	for _, p := range partitions {
		leader, err := client.Leader(topic, p)
		if err != nil {
			failed[p] = err
			continue
		}
		led[leader.Addr()] = append(led[leader.Addr()], rawrequest.Partition{Topic: topic, ID: p})
	}
	type response struct {
		offsets  map[rawrequest.Partition]int64
		rejected map[rawrequest.Partition]error
	}
	addresses := slices.Sorted(maps.Keys(led))
	responses, errs := parallel.Try(addresses, func(address string) (response, error) {
		return adminapi.WithConn(ctx, client.Config(), address, func(b *sarama.Broker) (response, error) {
			request := sarama.NewOffsetRequest(client.Config().Version)
			offsets, rejected, err := rawrequest.Offsets(b, request, led[address], at)
			return response{offsets, rejected}, err
		})
	})
	for i, address := range addresses {
		for _, p := range led[address] {
			switch {
			case errs[i] != nil:
				failed[p.ID] = errs[i]
			case responses[i].rejected[p] != nil:
				failed[p.ID] = responses[i].rejected[p]
			default:
				found[p.ID] = responses[i].offsets[p]
			}
		}
	}
	return found, failed
}

// IsOffsetDeleted reports whether err means that retention has deleted the requested offset.
func IsOffsetDeleted(err error) bool { return errors.Is(err, sarama.ErrOffsetOutOfRange) }
