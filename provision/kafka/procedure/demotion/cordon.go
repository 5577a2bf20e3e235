package demotion

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"

	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/throttle"
)

// Cordon returns the setting that cordons a whole broker.
func Cordon(id int32) throttle.Throttle {
	return throttle.Throttle{Broker: id, Name: adminapi.Cordoned, Value: adminapi.AllLogDirs}
}

// CordonOwner returns the record that makes a broker's cordon last until its maintenance ends.
func CordonOwner(id int32) throttle.Throttle {
	return throttle.Throttle{Broker: id, Name: adminapi.MaintenanceCordon, Value: "1"}
}

// CordonChanges lists the changes of [UpdateCordons], by broker ID.
type CordonChanges struct {
	// Drained brokers are recorded as such.
	Drained      []int32
	Cordon, Lift []int32
}

// Empty reports whether nothing is due.
func (c CordonChanges) Empty() bool { return len(c.Drained)+len(c.Cordon)+len(c.Lift) == 0 }

// PlanCordons returns the changes that are due in a view with all topics and the cordons. A broker in maintenance counts as drained
// once it is empty. Only an empty broker is cordoned, because a cordon prevents reordering its partitions. Existing cordons belong to
// someone else, except on the brokers in own.
func PlanCordons(v cluster.View, own ...int32) (c CordonChanges) {
	empty := func(id int32) bool { return len(v.Partitions) > 0 && len(hosted(v, id)) == 0 }
	for _, d := range v.Demotions {
		if d.Kind == cluster.Maintenance && !d.Drained && empty(d.Broker) {
			c.Drained = append(c.Drained, d.Broker)
		}
	}
	for _, id := range slices.Sorted(maps.Keys(v.Cordons)) {
		switch cordon := v.Cordons[id]; {
		case !v.InMaintenance(id) && cordon.ForMaintenance:
			c.Lift = append(c.Lift, id)
		case v.InMaintenance(id) && empty(id) && (len(cordon.Dirs) == 0 || slices.Contains(own, id)):
			c.Cordon = append(c.Cordon, id)
		}
	}
	return c
}

// hosted returns the partitions that have a replica on a broker, apart from the temporary ones of the canary.
func hosted(v cluster.View, id int32) []cluster.Partition {
	return v.With(func(p cluster.Partition) bool { return slices.Contains(p.Replicas, id) && !p.OfReceipt() })
}

// ReadCordons fills in v.Cordons if the cluster's feature level allows cordons.
func ReadCordons(ctx context.Context, admin *cluster.Admin, v *cluster.View) error {
	if !admin.Version().Features.Has(kafka.CordonedLogDirs) {
		return nil
	}
	var reading sync.WaitGroup
	reading.Go(func() { admin.ReadCordons(ctx, v) })
	levels, err := admin.FinalizedLevels(ctx)
	reading.Wait()
	if levels[kafka.MetadataVersion] < kafka.CordonLevel {
		v.Cordons = nil
	}
	return err
}

// UpdateCordons carries out [PlanCordons] for a recent view with all topics. A broker that is down is left to a later call.
func UpdateCordons(ctx context.Context, admin *cluster.Admin, v cluster.View, own ...int32) error {
	if err := ReadCordons(ctx, admin, &v); err != nil {
		return err
	}
	c := PlanCordons(v, own...)
	for _, id := range c.Drained {
		if err := recordDrained(ctx, admin, id); err != nil {
			return err
		}
	}
	_, err := throttle.Remove(ctx, admin, cordons(c.Lift))
	if err == nil {
		admin.AwaitUncordoned(ctx, c.Lift...)
	}
	return errors.Join(err, throttle.Set(ctx, admin, cordons(c.Cordon)))
}

func cordons(ids []int32) (all []throttle.Throttle) {
	for _, id := range ids {
		all = append(all, Cordon(id), CordonOwner(id))
	}
	return all
}

func recordDrained(ctx context.Context, admin *cluster.Admin, id int32) error {
	return await(ctx, admin.View, func(ctx context.Context, v cluster.View) (bool, error) {
		d, found := v.Demotion(id, cluster.Maintenance)
		if !found || d.Drained {
			return true, nil
		}
		d.Drained = true
		return false, admin.RecordDemotion(ctx, d)
	})
}
