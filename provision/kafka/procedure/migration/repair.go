package migration

import (
	"context"
	"maps"

	"weir/provision/fleet"
	"weir/provision/kafka"
	"weir/provision/kafka/procedure/restartgate"
)

// MayLeave extends [restartgate.Roll.MayLeave] for a machine that was lost while the controllers were starting or stopping.
// Without their majority, nothing fences its broker, and only ZooKeeper shows that it is gone.
func (m Migration) MayLeave(ctx context.Context, unreachable, interrupted []string) error {
	refusal := m.Roll.MayLeave(ctx, unreachable, interrupted)
	if refusal == nil || len(m.Spec.ZooKeeper) == 0 || !m.Spec.CanMigrate() {
		return refusal
	}
	all, _ := m.statuses(ctx) // in a preview, the new machine may not exist yet
	if _, err := m.controllers.Admin.View(ctx); err == nil || !all.any(holdsMetadata) || m.inKRaft(ctx, all) {
		return refusal
	}
	registered, err := m.ensemble().registered(ctx)
	if err != nil {
		return refusal
	}
	m.Roll.Leaving = maps.Clone(m.Roll.Leaving)
	maps.DeleteFunc(m.Roll.Leaving, func(_ string, l restartgate.DepartingBroker) bool { return l.Down && !registered[l.ID] })
	return m.Roll.MayLeave(ctx, unreachable, interrupted)
}

// Completion returns the actions that complete a change that has no migration steps left. An interrupted run may have rebuilt a
// migration controller without making it a voter, or left the metadata of one that it removed.
func (m Migration) Completion() fleet.Around {
	switch a := m.Roll.Completion(); {
	case m.Spec.Phase() == kafka.Migrated:
		return m.newCombinedGates(nil, nil).Actions().Healthy
	case m.Spec.Phase() == kafka.InKRaft && m.Spec.CanMigrate():
		return fleet.Around{Before: []fleet.Action{fleet.OnCluster("delete the metadata of former migration controllers", m.cleanUp)}}.Then(a)
	default:
		return a
	}
}
