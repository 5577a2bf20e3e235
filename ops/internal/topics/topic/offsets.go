package topic

import (
	"context"
	"fmt"

	"github.com/IBM/sarama"

	"weir/ops/internal/connection"
	"weir/provision/kafka/cluster"
)

// Special timestamps that Offsets accepts in addition to Unix milliseconds.
const (
	Latest   = sarama.OffsetNewest
	Earliest = sarama.OffsetOldest
)

// Offsets queries the partitions' leaders concurrently for the first offset at or after the timestamp when. The
// offset is -1 if there is no such record. The second map holds the errors by partition.
func Offsets(ctx context.Context, s *connection.Session, view cluster.View, partitions []cluster.Partition, when int64) (map[Partition]int64, map[Partition]error) {
	offsets, failed := map[Partition]int64{}, map[Partition]error{}
	leaders, byLeader := map[int32]string{}, map[int32][]cluster.Partition{}
	for _, p := range partitions {
		address, known := view.Brokers[p.Leader]
		if !known {
			failed[Partition{p.Topic, p.ID}] = sarama.ErrLeaderNotAvailable
			continue
		}
		leaders[p.Leader] = address
		byLeader[p.Leader] = append(byLeader[p.Leader], p)
	}
	version := s.Config().Version
	responses, errs := connection.QueryAll(ctx, s, leaders, func(id int32, b *sarama.Broker) (*sarama.OffsetResponse, error) {
		request := sarama.NewOffsetRequest(version)
		for _, p := range byLeader[id] {
			request.AddBlock(p.Topic, p.ID, when, 1)
		}
		return b.GetAvailableOffsets(request)
	})
	for id, all := range byLeader {
		for _, p := range all {
			at := Partition{p.Topic, p.ID}
			if errs[id] != nil {
				failed[at] = fmt.Errorf("the leader (broker %d) did not respond", id)
				continue
			}
			switch block := responses[id].GetBlock(p.Topic, p.ID); {
			case block == nil:
				failed[at] = sarama.ErrIncompleteResponse
			case block.Err != sarama.ErrNoError:
				failed[at] = block.Err
			case len(block.Offsets) == 0: // Kafka before 0.10.1 returns an empty list if there is no such offset
				offsets[at] = -1
			default:
				offsets[at] = block.Offsets[0]
			}
		}
	}
	return offsets, failed
}
