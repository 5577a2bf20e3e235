package reassign

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/throttle"
	"weir/provision/kafka/procedure/demotion"
)

// WhileCordoned runs drain with the brokers of r.Drain cordoned, so that they get no new partitions, and uncordons them however it ends,
// unless they are now empty and in maintenance. An existing cordon stays unchanged. The cluster must support KIP-1066.
func (r Run) WhileCordoned(ctx context.Context, admin *cluster.Admin, drain func() error) error {
	view, err := r.view(ctx)
	if err != nil {
		return err
	}
	var ours []Throttle
	var ids []int32
	for _, id := range r.Drain {
		cordon := demotion.Cordon(id)
		if _, live := view.Brokers[id]; !live {
			continue
		}
		existing, err := current(ctx, r.Session, []Throttle{cordon})
		if err != nil {
			return err
		}
		if existing.Of(cordon) == "" {
			ours, ids = append(ours, cordon), append(ids, id)
		}
	}
	if err := r.Log.hold(ours, ours); err != nil {
		return err
	}
	if err = throttle.Set(ctx, r.Session, ours); err == nil {
		err = drain()
	}
	if err == nil {
		err = KeepDrained(ctx, admin, ids...)
	}
	if err = errors.Join(err, r.release(ctx, ours)); err == nil {
		admin.ReadCordons(ctx, &view)
		admin.AwaitUncordoned(ctx, slices.DeleteFunc(ids, view.Cordoned)...)
	}
	return err
}

// KeepDrained keeps new replicas off the brokers in maintenance that a drain has emptied. The drain itself has cordoned those in own.
func KeepDrained(ctx context.Context, admin *cluster.Admin, own ...int32) error {
	view, err := admin.View(ctx)
	if err != nil || len(view.Demotions) == 0 {
		return err
	}
	return demotion.UpdateCordons(ctx, admin, view, own...)
}

// outlastsDrain reports whether a setting is a cordon that now belongs to the broker's maintenance.
func (r Run) outlastsDrain(ctx context.Context, t Throttle) bool {
	if t.Name != adminapi.Cordoned {
		return false
	}
	owner := demotion.CordonOwner(t.Broker)
	values, _ := throttle.Read(context.WithoutCancel(ctx), r.Session, []Throttle{owner}) // if it is lifted by mistake, ops repair restores it
	return values.Of(owner) != ""
}

// OwnsCordon reports whether weir has cordoned a broker, for its maintenance or for a drain. A drain whose
// record is only on another host is recognized by its moves.
func OwnsCordon(ctx context.Context, s *Session, id int32) bool {
	if slices.Contains(s.ReadRecord(ctx).Drained(), id) || (Run{Session: s}).outlastsDrain(ctx, demotion.Cordon(id)) {
		return true
	}
	moving, _ := s.Reassignments(ctx)
	return slices.ContainsFunc(moving, func(m adminapi.Reassignment) bool { return slices.Contains(m.Removing, id) })
}

// pinned reports whether a plan leaves a partition unchanged because it has a replica on an excluded broker. The controller
// rejects every assignment that names a cordoned one, so a partition that must change loses that replica too.
func pinned(v cluster.View, p cluster.Partition, mustChange bool) bool {
	return !mustChange && slices.ContainsFunc(p.Replicas, v.Excluded)
}

// PlacementWarnings describes how cordons and maintenance affect the moves of a plan that drains the given brokers.
func PlacementWarnings(v cluster.View, moves []Move, drained []int32) (warnings []string) {
	for _, id := range slices.Sorted(maps.Keys(v.Brokers)) {
		switch {
		case slices.Contains(drained, id):
		case v.Drained(id):
			warnings = append(warnings, fmt.Sprintf("broker %d is drained and in maintenance, so it receives no replicas", id))
		case v.Cordoned(id):
			warnings = append(warnings, fmt.Sprintf("broker %d is cordoned (%s): it receives no new replicas, and its partitions can be reassigned only by moving them off this broker", id, adminapi.Cordoned))
		case v.InMaintenance(id) && slices.ContainsFunc(moves, func(m Move) bool { return slices.Contains(m.Added(), id) }):
			warnings = append(warnings, fmt.Sprintf("broker %d is in maintenance, but receives replicas, because the requested placement needs it", id))
		}
	}
	return warnings
}

// MarkCordoned flags the log directories that v reports as cordoned, so that plans put no replicas there.
func MarkCordoned(v cluster.View, disks map[int32]adminapi.Disk) {
	for id, d := range disks {
		for i, dir := range d.Dirs {
			d.Dirs[i].Cordoned = v.Cordoned(id) || slices.Contains(v.Cordons[id].Dirs, dir.Path)
		}
	}
}
