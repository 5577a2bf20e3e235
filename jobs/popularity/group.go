package popularity

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/IBM/sarama"

	"weir/jobs/kafkaclient"
	"weir/jobs/popularity/request"
	"weir/jobs/popularity/store"
)

// group reads and commits the offsets of a consumer group. The calculator does not join the group. It mirrors
// its offsets there for lag monitoring tools, and reads them back only to detect a missing or restored state.
type group struct {
	client sarama.Client
	name   string
	topic  string
}

// commitMetadata returns the metadata of a position's committed offset.
func commitMetadata(p store.Position) string {
	if p.Breaks == nil {
		return ""
	}
	return fmt.Sprint(request.BreakPrefix, time.UnixMilli(p.Breaks.Last().Time).Unix())
}

// mirror commits the given positions to the group. They may lag behind the stored positions, and are ahead of them
// only after a truncation.
func (g group) mirror(_ context.Context, positions map[int32]store.Position) error {
	coordinator, err := g.client.Coordinator(g.name)
	if err != nil {
		return fmt.Errorf("find coordinator for group %s: %w", g.name, err)
	}
	request := &sarama.OffsetCommitRequest{
		Version:                 g.requestVersion(2, 1),
		ConsumerGroup:           g.name,
		ConsumerGroupGeneration: sarama.GroupGenerationUndefined,
		RetentionTime:           -1, // use the broker's default retention
	}
	for partition, p := range positions {
		request.AddBlock(g.topic, partition, p.Next, sarama.ReceiveTime, commitMetadata(p))
	}
	response, err := coordinator.CommitOffset(request)
	if err != nil {
		_ = coordinator.Close() // do not reuse a broken connection
		return errors.Join(err, g.client.RefreshCoordinator(g.name))
	}
	for _, partitions := range response.Errors {
		for partition, code := range partitions {
			if !errors.Is(code, sarama.ErrNoError) {
				_ = g.client.RefreshCoordinator(g.name) // the coordinator may have moved; errors surface on the next attempt
				return fmt.Errorf("commit offset for partition %d in group %s: %w", partition, g.name, code)
			}
		}
	}
	return nil
}

// requestVersion picks the request version for current or legacy brokers. Version 1 is the first that stores
// offsets in Kafka itself.
func (g group) requestVersion(current, legacy int16) int16 {
	if kafkaclient.IsLegacy(g.client.Config()) {
		return legacy
	}
	return current
}

// committed returns the group's committed offsets, omitting partitions without one. It retries for up to
// AwaitLimit, because the group coordinator is created on first use.
func (g group) committed(ctx context.Context, partitions []int32) (map[int32]int64, error) {
	ctx, cancel := context.WithTimeout(ctx, kafkaclient.AwaitLimit)
	defer cancel()
	for attempt := 1; ; attempt++ {
		offsets, err := g.fetchOffsets(partitions)
		if err == nil {
			return offsets, nil
		}
		if errors.Is(err, sarama.ErrGroupAuthorizationFailed) || errors.Is(err, sarama.ErrTopicAuthorizationFailed) {
			return nil, fmt.Errorf("fetch committed offsets for group %s: %w", g.name, err)
		}
		_ = g.client.RefreshCoordinator(g.name) // the coordinator may have moved; errors surface on the next attempt
		if kafkaclient.Pause(ctx, attempt) != nil {
			return nil, fmt.Errorf("fetch committed offsets for group %s: %w", g.name, err)
		}
	}
}

// tryCommittedTimeout is how long startup waits for the group's offsets when they are optional.
const tryCommittedTimeout = 10 * time.Second

// tryCommitted is a best-effort version of committed. It returns nil if the offsets are unavailable.
func (g group) tryCommitted(ctx context.Context, partitions []int32) map[int32]int64 {
	ctx, cancel := context.WithTimeout(ctx, tryCommittedTimeout)
	defer cancel()
	offsets, err := g.committed(ctx, partitions)
	if err != nil {
		return nil
	}
	return offsets
}

func (g group) fetchOffsets(partitions []int32) (map[int32]int64, error) {
	coordinator, err := g.client.Coordinator(g.name)
	if err != nil {
		return nil, err
	}
	request := &sarama.OffsetFetchRequest{Version: g.requestVersion(5, 1), ConsumerGroup: g.name}
	for _, partition := range partitions {
		request.AddPartition(g.topic, partition)
	}
	response, err := coordinator.FetchOffset(request)
	if err != nil {
		_ = coordinator.Close()
		return nil, err
	}
	if !errors.Is(response.Err, sarama.ErrNoError) {
		return nil, response.Err
	}
	offsets := map[int32]int64{}
	for _, partition := range partitions {
		block := response.GetBlock(g.topic, partition)
		if block == nil {
			return nil, sarama.ErrIncompleteResponse
		}
		if !errors.Is(block.Err, sarama.ErrNoError) {
			return nil, block.Err
		}
		if block.Offset >= 0 {
			offsets[partition] = block.Offset
		}
	}
	return offsets, nil
}
