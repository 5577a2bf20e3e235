package topic

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"time"

	"github.com/IBM/sarama"

	"weir/ops/internal/connection"
	"weir/provision/kafka/cluster"
	"weir/provision/timeout"
	"weir/provision/wire"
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
	leaders, byLeader := map[int32]string{}, map[int32][]Partition{}
	for _, p := range partitions {
		if address, known := view.Brokers[p.Leader]; known {
			leaders[p.Leader], byLeader[p.Leader] = address, append(byLeader[p.Leader], p.Key())
			failed[p.Key()] = fmt.Errorf("the leader (broker %d) did not respond", p.Leader) // until it does
		} else {
			failed[p.Key()] = sarama.ErrLeaderNotAvailable
		}
	}
	type response struct {
		found  map[Partition]int64
		failed map[Partition]error
	}
	responses, _ := connection.QueryAll(ctx, s, leaders, func(id int32, b *sarama.Broker) (r response, err error) {
		r.found, r.failed, err = wire.Offsets(b, sarama.NewOffsetRequest(s.Config().Version), byLeader[id], when)
		return r, err
	})
	for _, r := range responses {
		maps.Copy(offsets, r.found)
		maps.Copy(failed, r.failed)
	}
	maps.DeleteFunc(failed, func(p Partition, _ error) bool { _, found := offsets[p]; return found })
	return offsets, failed
}

// The limits of [FollowLeaders]. The brokers normally learn of a new leader within a fraction of a second.
const (
	leaderChangeTimeout = 3 * time.Second
	leaderChangePause   = 200 * time.Millisecond
)

// FollowLeaders calls read, and repeats it with a new view while it reports that a leader has changed. read keeps its own results
// and errors.
func FollowLeaders(ctx context.Context, view cluster.View, refresh func(context.Context) (cluster.View, error), read func(cluster.View) error) {
	for deadline := time.Now().Add(timeout.Scaled(ctx, leaderChangeTimeout)); ; {
		err := read(view)
		changed := errors.Is(err, sarama.ErrNotLeaderForPartition) || errors.Is(err, sarama.ErrOffsetNotAvailable)
		if !changed || time.Now().After(deadline) || timeout.Pause(ctx, leaderChangePause) != nil {
			return
		}
		if view, err = refresh(ctx); err != nil {
			return
		}
	}
}
