package catchup

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/IBM/sarama"

	"weir/provision/broker"
	"weir/provision/hint"
	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/parallel"
	"weir/provision/progress"
	"weir/provision/remote"
	"weir/provision/reply"
)

// logs describes the replicas of a broker that has responded.
type logs struct {
	// sizes is keyed by partition. A replica that the broker has not created yet is missing.
	sizes map[string]int64
	// offline lists the broker's failed log directories.
	offline []string
}

// replicas measures the out-of-sync replicas of each broker against their leaders.
func (n Nodes) replicas(ctx context.Context, v cluster.View) (report progress.Report) {
	lagging, involved := map[int32][]cluster.Partition{}, map[int32][]cluster.Partition{}
	for _, p := range v.With(cluster.Partition.UnderReplicated) {
		for _, id := range p.Replicas {
			if !slices.Contains(p.ISR, id) {
				lagging[id] = append(lagging[id], p)
			}
		}
		if followers := v.Lagging(p); len(followers) > 0 {
			for _, id := range append(followers, p.Leader) {
				involved[id] = append(involved[id], p)
			}
		}
	}
	measured, unit := n.measure(ctx, v, involved)
	for _, id := range slices.Sorted(maps.Keys(lagging)) {
		w := progress.Work{
			Name: "catch-up of " + n.name("broker", id), Unit: unit, Items: map[string]progress.Item{},
			Hint: "check the broker's log with " + n.logsCommand(id) + ", and its disks, network and replication throttles with `ops doctor`",
		}
		follower, responded := measured[id]
		for _, p := range lagging[id] {
			total, known := measured[p.Leader].sizes[p.String()]
			w.Items[p.String()] = progress.Item{Done: follower.sizes[p.String()], Total: total, Unknown: !responded || !known}
		}
		report.Work = append(report.Work, w)
		for _, dir := range follower.offline {
			err := fmt.Errorf("log directory %s of %s is offline", dir, n.name("broker", id))
			report.Obstacles = append(report.Obstacles, hint.Wrap(err, "check the disk with `ops doctor` (docs/data.md#a-lost-disk)"))
		}
	}
	return report
}

// measure returns the given replicas of each broker that responds, and the unit of their sizes.
func (n Nodes) measure(ctx context.Context, v cluster.View, replicas map[int32][]cluster.Partition) (all map[int32]logs, unit string) {
	if !n.Admin.Version().Features.Has(kafka.AdminProtocol) {
		return n.endOffsets(ctx, v.With(func(p cluster.Partition) bool { return len(v.Lagging(p)) > 0 })), "record"
	}
	all = map[int32]logs{}
	ids := slices.Sorted(maps.Keys(replicas))
	for i, found := range parallel.Map(ids, func(id int32) logs { return n.logSizes(ctx, v.Brokers[id], replicas[id]) }) {
		if found.sizes != nil {
			all[ids[i]] = found
		}
	}
	return all, ""
}

// logSizes queries one broker for the sizes of some replicas in bytes. The result is zero if that fails.
func (n Nodes) logSizes(ctx context.Context, address string, partitions []cluster.Partition) logs {
	var topics []sarama.DescribeLogDirsRequestTopic
	for _, p := range partitions { // a view is sorted by topic
		if len(topics) == 0 || topics[len(topics)-1].Topic != p.Topic {
			topics = append(topics, sarama.DescribeLogDirsRequestTopic{Topic: p.Topic})
		}
		last := &topics[len(topics)-1]
		last.PartitionIDs = append(last.PartitionIDs, p.ID)
	}
	dirs, err := broker.WithConn(ctx, n.Admin.Access().Config(ctx), address, func(b *sarama.Broker) ([]sarama.DescribeLogDirsResponseDirMetadata, error) {
		return broker.LogDirs(b, topics...)
	})
	if err != nil {
		return logs{}
	}
	found := logs{sizes: map[string]int64{}}
	for _, dir := range dirs {
		if dir.ErrorCode == sarama.ErrKafkaStorageError {
			found.offline = append(found.offline, remote.Plain(reply.Clip(dir.Path)))
		}
		for _, t := range dir.Topics {
			for _, p := range t.Partitions {
				if !p.IsTemporary {
					found.sizes[cluster.Partition{Topic: t.Topic, ID: p.PartitionID}.String()] = p.Size
				}
			}
		}
	}
	return found
}

// endOffsets replaces logSizes for Kafka 0.8, which does not report sizes.
func (n Nodes) endOffsets(ctx context.Context, partitions []cluster.Partition) map[int32]logs {
	all := map[int32]logs{}
	if len(partitions) == 0 {
		return all
	}
	held, _ := n.Admin.ReplicaLogs(ctx, partitions) // unreachable brokers are absent from the result
	for partition, copies := range held {
		for id, c := range copies {
			if all[id].sizes == nil {
				all[id] = logs{sizes: map[string]int64{}}
			}
			all[id].sizes[partition] = c.End
		}
	}
	return all
}
