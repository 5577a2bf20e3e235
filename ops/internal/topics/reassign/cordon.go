package reassign

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"weir/ops/internal/topics/topic"
	"weir/provision/broker"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/throttle"
)

// WhileCordoned runs drain with the brokers of r.Drain cordoned, so that they get no new partitions, and uncordons them
// however it ends. An existing cordon belongs to someone else and stays unchanged. The cluster must support KIP-1066.
func (r Run) WhileCordoned(ctx context.Context, drain func() error) error {
	view, err := r.view(ctx)
	if err != nil {
		return err
	}
	var ours []Throttle
	for _, id := range r.Drain {
		cordon := Throttle{Broker: id, Name: broker.Cordoned, Value: broker.AllLogDirs}
		if _, live := view.Brokers[id]; !live {
			continue
		}
		existing, err := current(ctx, r.Session, []Throttle{cordon})
		if err != nil {
			return err
		}
		if existing.Of(cordon) == "" {
			ours = append(ours, cordon)
		}
	}
	if err := r.Log.hold(ours, ours); err != nil {
		return err
	}
	if err = throttle.Set(ctx, r.Session, ours); err == nil {
		err = drain()
	}
	return errors.Join(err, r.release(ctx, ours))
}

// pinned reports whether a plan leaves a partition unchanged because it has a replica on a cordoned broker. The controller
// rejects every assignment that names such a broker, so a partition that must change loses that replica too.
func pinned(v cluster.View, p cluster.Partition, mustChange bool) bool {
	return !mustChange && slices.ContainsFunc(p.Replicas, v.Cordoned)
}

// CordonWarnings describes how cordons affect a plan that drains the given brokers.
func CordonWarnings(v cluster.View, drained []int32) (warnings []string) {
	for _, id := range slices.Sorted(maps.Keys(v.Cordons)) {
		if v.Cordoned(id) && !slices.Contains(drained, id) {
			warnings = append(warnings, fmt.Sprintf("broker %d is cordoned (%s): it receives no new replicas, and its partitions can be reassigned only by moving them off this broker", id, broker.Cordoned))
		}
	}
	return warnings
}

// MarkCordoned flags the log directories that v reports as cordoned, so that plans put no replicas there.
func MarkCordoned(v cluster.View, disks map[int32]topic.Disk) {
	for id, d := range disks {
		for i, dir := range d.Dirs {
			d.Dirs[i].Cordoned = v.Cordoned(id) || slices.Contains(v.Cordons[id].Dirs, dir.Path)
		}
	}
}
