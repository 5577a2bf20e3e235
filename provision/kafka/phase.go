package kafka

// Phase is a step in the migration from ZooKeeper to KRaft. The configuration of the brokers and their
// co-located controllers differs in each phase. A migration passes through the phases in order, and can be
// rolled back up to and including Migrated.
type Phase int

// The migration phases, in order.
const (
	// InZooKeeper means that ZooKeeper stores the metadata.
	InZooKeeper Phase = iota
	// Awaiting means that the brokers are configured with the controllers' addresses, but no controller is
	// running yet.
	Awaiting
	// Copying means that a controller runs on each voter's machine. The KRaft controllers take over, copy the
	// metadata and write every change back to ZooKeeper.
	//
	// Contrary to the Apache documentation, the controllers start after the brokers have restarted, while
	// nothing else is in progress. A broker drops its pending controller requests when the controller changes
	// (NodeToControllerRequestThread.maybeResetNetworkClient in 3.9). If a dropped request was an ISR change,
	// the broker sends no further one until it restarts.
	Copying
	// Migrated means that the brokers get their metadata from the controllers, which still write to ZooKeeper
	// (dual-write mode). A cluster can stay in this phase, which is the last that can be rolled back.
	Migrated
	// Severed means that the controllers no longer write to ZooKeeper. Earlier versions of weir ran this as a
	// separate step and may have been interrupted in it.
	Severed
	// Doubled means that the brokers run in combined mode alongside the temporary controllers, which stay
	// unchanged until they are removed. The first broker to become the active controller finalizes the
	// migration (ActivationRecordsGenerator in 3.9).
	Doubled
	// InKRaft means that the brokers in combined mode are the only controllers. Broker-only nodes skip Doubled.
	InKRaft
)

func (p Phase) String() string {
	return [...]string{
		"ZooKeeper", "ZooKeeper, waiting for the KRaft controllers", "ZooKeeper, being copied to KRaft",
		"KRaft, dual-write mode (rollback possible)", "KRaft, no longer writing to ZooKeeper", "KRaft, finalizing (switching to combined mode)", "KRaft",
	}[p]
}

// dedicated reports whether the controllers run as separate processes in this phase.
func (p Phase) dedicated() bool { return p > Awaiting && p < InKRaft }

// Phase returns the migration phase that the spec declares.
func (s Spec) Phase() Phase {
	switch {
	case s.transitional != InZooKeeper:
		return s.transitional
	case s.Mode != KRaft:
		return InZooKeeper
	case len(s.ZooKeeper) > 0:
		return Migrated
	case s.HasDedicated():
		return Severed
	}
	return InKRaft
}

// At returns a copy of the spec for migration phase p.
func (s Spec) At(p Phase) Spec {
	s.transitional, s.Mode = p, ZooKeeper
	if p >= Migrated {
		s.Mode = KRaft
	}
	return s.WithDefaults()
}

// CanMigrate reports whether the cluster's version supports both ZooKeeper and KRaft.
func (s Spec) CanMigrate() bool {
	v, known := LookUp(s.Version)
	return known && v.Runs(ZooKeeper) && v.Runs(KRaft)
}

// stoppedUnits returns the units that are no longer running by the time that a machine's state drops them. A migration
// stops its controllers in a step of its own.
func (s Spec) stoppedUnits() []string {
	if s.CanMigrate() && !s.HasDedicated() {
		return []string{ControllerUnit}
	}
	return nil
}
