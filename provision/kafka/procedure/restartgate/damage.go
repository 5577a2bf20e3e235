package restartgate

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/cenkalti/backoff/v5"

	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/storage"
	"weir/provision/message/hint"
	"weir/provision/remote/parallel"
)

// ReplicaCheck configures the check for damaged replicas. A broker with such a replica halts at the next change of the
// partition's leader epoch. If it is also the ZooKeeper controller, it can return as the leader, and the followers then truncate
// their logs. Its own restart closes the deleted segments, which may be the last copy, and hides the gap that they leave.
// The zero value finds nothing, which suits the procedures that rebuild replicas.
type ReplicaCheck struct {
	// Disks holds the log directories to inspect, by machine.
	Disks map[string]storage.Disk
	// CanRebuild is true if ops repair can rebuild a replica before the change has finished.
	CanRebuild bool
}

// CheckReplicas returns an error if the machine has a damaged replica. The other gates deal with an unreachable machine.
func (r Roll) CheckReplicas(ctx context.Context, name string) error {
	found, _ := r.Replicas.Disks[name].Damage(ctx)
	if found = found.With(storage.DamagedFile.NeedsRebuild); len(found) == 0 {
		return nil
	}
	if last := r.lastCopies(ctx, name, found); len(last) > 0 {
		return hint.Wrap(fmt.Errorf("machine %s: %s; partition %s has no other in-sync replica", name, last, last[0].Log()),
			"keep the broker on %s running, because a restart can lose records, and copy the topic elsewhere (%s)", name, storage.DamageManual)
	}
	err := fmt.Errorf("machine %s: %s", name, found)
	if r.Replicas.CanRebuild {
		return hint.Wrap(err, "before any broker restarts, rebuild the replica with "+hint.DirectRepair+" (%s)", storage.DamageManual)
	}
	return hint.Wrap(err, "if the partition has an intact replica elsewhere, stop the damaged broker with `ops exec %s --root -- systemctl stop %s`, "+
		"wait for new leaders, move the damaged replicas out of its log directory, and start it again; "+
		"repeat this command once it is back in the ISR (%s)", name, kafka.Unit, storage.DamageManual)
}

// lastCopies returns the files of the partitions whose only in-sync replica is on the machine.
func (r Roll) lastCopies(ctx context.Context, name string, found storage.Damage) storage.Damage {
	v, _ := r.Admin.View(ctx) // the result only selects the hint
	last := map[string]bool{}
	for _, p := range v.Partitions {
		last[p.String()] = slices.Equal(p.ISR, []int32{r.Brokers[name]})
	}
	return found.With(func(f storage.DamagedFile) bool { return last[f.Log()] })
}

// findDamage returns the result of the replica check for each declared broker, by ID.
func (r Roll) findDamage(ctx context.Context) map[int32]error {
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(r.Replicas.Disks)), func(name string) bool { return !r.Declares(name) })
	damage := map[int32]error{}
	for i, err := range parallel.Map(names, func(name string) error { return r.CheckReplicas(ctx, name) }) {
		damage[r.Brokers[names[i]]] = err
	}
	return damage
}

// checkDamage returns a permanent error if a registered broker has a damaged replica. An unregistered broker may still stop,
// because that moves no leadership.
func checkDamage(v cluster.View, damage map[int32]error, stopping int32) error {
	for _, id := range slices.Sorted(maps.Keys(damage)) {
		if damage[id] != nil && v.Registered(id) && v.Registered(stopping) {
			return backoff.Permanent(damage[id])
		}
	}
	return nil
}
