package restartgate

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/client/registry"
	"weir/provision/kafka/procedure/reconfigure"
)

func (r Roll) store() reconfigure.Store {
	s := reconfigure.Store{Access: r.Admin.Access(), Peers: r.Peers}
	s.ZooKeeper, _ = r.Admin.Ensemble().(*registry.Registry)
	return s
}

// listenerOverrides returns, by machine, the dynamic listeners that override server.properties. They are read from ZooKeeper, because
// they can make a broker unreachable. others is a copy of the gates without those brokers.
func (r Roll) listenerOverrides(ctx context.Context) (all map[string]map[string]string, others Roll) {
	if len(r.Removed) == 0 {
		return nil, r
	}
	stored, _ := r.store().Listeners(ctx) // the requests to the brokers then find the overrides, or fail
	all, r.Brokers = map[string]map[string]string{}, maps.Clone(r.Brokers)
	for machine, id := range r.Brokers {
		own := stored[fmt.Sprint(id)]
		if maps.DeleteFunc(own, func(name, _ string) bool { return !slices.Contains(r.Removed[id], name) }); len(own) > 0 {
			all[machine] = own
			delete(r.Brokers, machine)
		}
	}
	return all, r
}

// revertListeners deletes the result of listenerOverrides. It precedes the gates, which cannot pass while a broker is unreachable.
func (r Roll) revertListeners(ctx context.Context) error {
	all, _ := r.listenerOverrides(ctx)
	for _, machine := range slices.Sorted(maps.Keys(all)) {
		names := slices.Sorted(maps.Keys(all[machine]))
		if err := r.store().Alter(ctx, adminapi.OneBroker(r.Brokers[machine]), adminapi.Change{Unset: names}); err != nil {
			return fmt.Errorf("delete the dynamic listeners of broker %d: %w", r.Brokers[machine], err)
		}
		if r.OnOverridesDeleted != nil {
			r.OnOverridesDeleted(machine, names)
		}
	}
	return nil
}
