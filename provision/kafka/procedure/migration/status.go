package migration

import (
	"context"
	"errors"
	"maps"
	"slices"

	"weir/provision/kafka"
	"weir/provision/kafka/data/storage"
	"weir/provision/remote/parallel"
)

// machineStatus is the migration state of one machine, as derived from the observations of its broker and its controller.
type machineStatus struct {
	// roles and copying are the broker's process.roles and zookeeper.metadata.migration.enable values.
	roles, copying string
	// installed is true if the machine has a broker, controller if it has a migration controller, and writes if
	// that controller writes to ZooKeeper.
	installed, controller, writes bool
	// holds is true if a controller is running or has metadata on disk. stale is true if the broker has a copy
	// of the KRaft metadata log, which is useless in ZooKeeper mode. pending is true if the broker has not been
	// restarted since its files changed.
	holds, stale, pending bool
	// stopped is true if the broker is not running, and idle if its migration controller is installed but not running.
	stopped, idle bool
	// brokerOnly is true if the machine gets no controller. moved is true if its broker's bootstrap list names no
	// migration controller.
	brokerOnly, moved bool
}

// phase returns the phase that the machine's files correspond to.
func (p machineStatus) phase() kafka.Phase {
	switch {
	case p.roles == "" && p.copying == "true" && (p.controller || p.brokerOnly):
		return kafka.Copying
	case p.roles == "" && p.copying == "true":
		return kafka.Awaiting
	case p.roles == "":
		return kafka.InZooKeeper
	case p.moved && !p.controller:
		return kafka.InKRaft
	case p.roles == "broker" && p.controller && !p.writes:
		return kafka.Severed
	case p.roles == "broker":
		return kafka.Migrated
	case p.controller:
		return kafka.Doubled
	}
	return kafka.InKRaft
}

// canRollBack reports whether the machine can still be rolled back to ZooKeeper.
func (p machineStatus) canRollBack() bool { return p.writes && p.phase() <= kafka.Migrated }

func holdsMetadata(p machineStatus) bool { return p.holds }

func lacksBroker(p machineStatus) bool { return !p.installed }

// finalizing reports whether the machine has passed the last phase that can be rolled back.
func finalizing(p machineStatus) bool { return p.phase() > kafka.Migrated }

func statusOf(broker, controller storage.Observation, brokerOnly bool) machineStatus {
	const migrates = "zookeeper.metadata.migration.enable"
	settings := broker.Settings()
	return machineStatus{
		roles: settings["process.roles"], copying: settings[migrates],
		installed: broker.Configured, controller: controller.Configured, writes: controller.Settings()[migrates] == "true",
		holds: controller.Occupied || controller.Running(), stale: broker.Log.Exists, pending: broker.Pending,
		stopped: !broker.Running(), idle: controller.Configured && !controller.Running(),
		brokerOnly: brokerOnly, moved: settings[kafka.BootstrapControllersKey] != "" && !broker.BootstrapsFromPort(kafka.MigrationPort),
	}
}

// machineStatuses holds the status of each declared machine, by name.
type machineStatuses map[string]machineStatus

func (m Migration) statuses(ctx context.Context) (machineStatuses, error) {
	return readStatuses(ctx, m.Spec, m.Roll.Brokers, m.Roll.Disks)
}

func readStatuses(ctx context.Context, s kafka.Spec, ids map[string]int32, disks map[string]storage.Disk) (machineStatuses, error) {
	names := slices.Sorted(maps.Keys(ids))
	statuses, errs := parallel.Try(names, func(name string) (machineStatus, error) {
		var broker, controller storage.Observation
		observeBroker := func() (err error) {
			broker, err = disks[name].Observe(ctx, ids[name])
			return err
		}
		observeController := func() (err error) {
			controller, err = storage.ControllerDisk(s, disks[name].Machine).Observe(ctx, kafka.ControllerID(ids[name]))
			return err
		}
		err := parallel.Do(observeBroker, observeController)
		return statusOf(broker, controller, slices.Contains(s.BrokerOnly(), name)), err
	})
	found := machineStatuses{}
	for i, name := range names {
		if errs[i] == nil {
			found[name] = statuses[i]
		}
	}
	return found, errors.Join(errs...)
}

// Phases returns the migration phase of each reachable declared machine, based on its files. The brokers' IDs and
// disks are keyed by machine.
func Phases(ctx context.Context, s kafka.Spec, ids map[string]int32, disks map[string]storage.Disk) (map[string]kafka.Phase, error) {
	all, err := readStatuses(ctx, s, ids, disks)
	phases := map[string]kafka.Phase{}
	for name, p := range all {
		phases[name] = p.phase()
	}
	return phases, err
}

// settled reports whether no machine has any trace of a migration.
func (ps machineStatuses) settled() bool {
	return !ps.any(func(p machineStatus) bool {
		return p.phase() != kafka.InZooKeeper || p.controller || p.holds || p.stale
	})
}

// any reports whether condition holds for at least one machine.
func (ps machineStatuses) any(condition func(machineStatus) bool) bool {
	for _, p := range ps {
		if condition(p) {
			return true
		}
	}
	return false
}
