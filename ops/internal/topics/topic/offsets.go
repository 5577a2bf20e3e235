package topic

import (
	"context"
	"time"

	"github.com/IBM/sarama"

	"weir/ops/internal/opsconn"
	"weir/provision/kafka/client/rawrequest"
	"weir/provision/kafka/cluster"
	"weir/provision/remote/timeout"
)

// Earliest is the timestamp for which [Offsets] returns the log start offsets.
const Earliest = sarama.OffsetOldest

// Offsets queries the partitions' leaders concurrently for the first offset at or after the timestamp when. The
// offset is -1 if there is no such record. The second map holds the errors by partition.
func Offsets(ctx context.Context, s *opsconn.Session, view cluster.View, partitions []cluster.Partition, when int64) (map[Partition]int64, map[Partition]error) {
	config := s.Access().Config(ctx)
	return cluster.QueryLeaders(ctx, config, view, partitions, func(b *sarama.Broker, led []Partition) (map[Partition]int64, map[Partition]error, error) {
		return rawrequest.Offsets(b, sarama.NewOffsetRequest(config.Version), led, when)
	})
}

// Logs returns the offsets or an error for each selected partition, and the view that has their current leaders.
func Logs(ctx context.Context, s *opsconn.Session, view cluster.View, selected func(cluster.Partition) bool) (last cluster.View, logs map[Partition]rawrequest.Log, failed map[Partition]error) {
	followLeaders(ctx, view, s.View, func(view cluster.View) error {
		last = view
		logs, failed = view.Logs(ctx, s.Access().Config(ctx), view.With(selected))
		return rawrequest.JoinErrors(failed)
	})
	return last, logs, failed
}

// The limits of [followLeaders]. The brokers normally learn of a new leader within a fraction of a second.
const (
	leaderChangeTimeout = 3 * time.Second
	leaderChangePause   = 200 * time.Millisecond
)

// followLeaders calls read, and repeats it with a new view while it reports that a leader has changed. read keeps its own results
// and errors.
func followLeaders(ctx context.Context, view cluster.View, refresh func(context.Context) (cluster.View, error), read func(cluster.View) error) {
	for deadline := time.Now().Add(timeout.Scaled(ctx, leaderChangeTimeout)); ; {
		err := read(view)
		if !opsconn.LeaderChanged(err) || time.Now().After(deadline) || timeout.Pause(ctx, leaderChangePause) != nil {
			return
		}
		if view, err = refresh(ctx); err != nil {
			return
		}
	}
}
