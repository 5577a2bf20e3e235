package reclaim

import (
	"context"
	"slices"

	"weir/provision/kafka/data/storage"
	"weir/provision/kafka/procedure/safety"
	"weir/provision/machine/mount"
)

// PlanDefects returns the plan that replaces the broker's defective replicas. It inspects all brokers again, because a replica that
// has become the leader may be the only copy.
func (b Broker) PlanDefects(ctx context.Context) (Plan, error) {
	disk := b.disk()
	if err := mount.Check(ctx, disk.Machine, disk.Dirs()...); err != nil {
		return Plan{}, err
	}
	facts, err := b.Gates.Observed().Observe(ctx, b.intent(safety.Rebuild, nil))
	if err != nil {
		return Plan{}, err
	}
	rebuild := facts.PlanRebuild(b.id())
	if err := rebuild.Decision.Err(); err != nil {
		return Plan{}, err
	}
	replicas, err := disk.Replicas(ctx)
	if err != nil {
		return Plan{}, err
	}
	for _, f := range facts.Damage(b.id()).With(storage.DamagedFile.NeedsRebuild) { // the list omits a replica without segments
		replicas = append(replicas, storage.Replica{Dir: f.Dir, Name: f.Log()})
	}
	var d Disk
	for _, p := range rebuild.Partitions {
		name := p.String()
		if i := slices.IndexFunc(replicas, func(r storage.Replica) bool { return r.Name == name }); i >= 0 {
			d.Delete = append(d.Delete, Replica{Replica: replicas[i]})
		}
	}
	return Plan{Disks: []Disk{d}, Running: true, intent: rebuild.Intent}, nil
}
