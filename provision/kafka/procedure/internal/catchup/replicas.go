package catchup

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"weir/provision/fleet/progress"
	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/message/hint"
	"weir/provision/remote/parallel"
)

// Replicas measures the out-of-sync replicas of each broker against their leaders.
func (n Nodes) Replicas(ctx context.Context, v cluster.View) (report progress.Report) {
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
			total, known := measured[p.Leader].Sizes[p.String()]
			w.Items[p.String()] = progress.Item{Done: follower.Sizes[p.String()], Total: total, Unknown: !responded || !known}
		}
		report.Work = append(report.Work, w)
		for _, dir := range follower.Offline {
			err := fmt.Errorf("log directory %s of %s is offline", dir, n.name("broker", id))
			report.Obstacles = append(report.Obstacles, hint.Wrap(err, "check the disk with `ops doctor` (docs/data.md#a-lost-disk)"))
		}
	}
	return report
}

// measure returns the given replicas of each broker that responds, and the unit of their sizes.
func (n Nodes) measure(ctx context.Context, v cluster.View, replicas map[int32][]cluster.Partition) (all map[int32]cluster.Logs, unit string) {
	if !n.Admin.Version().Features.Has(kafka.AdminProtocol) {
		return n.endOffsets(ctx, v.With(func(p cluster.Partition) bool { return len(v.Lagging(p)) > 0 })), "record"
	}
	all = map[int32]cluster.Logs{}
	ids := slices.Sorted(maps.Keys(replicas))
	for i, found := range parallel.Map(ids, func(id int32) cluster.Logs { return n.Admin.LogSizes(ctx, v.Brokers[id], replicas[id]) }) {
		if found.Sizes != nil {
			all[ids[i]] = found
		}
	}
	return all, ""
}

// endOffsets replaces logSizes for Kafka 0.8, which does not report sizes.
func (n Nodes) endOffsets(ctx context.Context, partitions []cluster.Partition) map[int32]cluster.Logs {
	all := map[int32]cluster.Logs{}
	if len(partitions) == 0 {
		return all
	}
	held, _ := n.Admin.ReplicaLogs(ctx, partitions) // unreachable brokers are absent from the result
	for partition, copies := range held {
		for id, c := range copies {
			if all[id].Sizes == nil {
				all[id] = cluster.Logs{Sizes: map[string]int64{}}
			}
			all[id].Sizes[partition] = c.End
		}
	}
	return all
}
