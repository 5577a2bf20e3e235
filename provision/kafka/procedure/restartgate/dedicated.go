package restartgate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/cenkalti/backoff/v5"

	"weir/provision/fleet/rollout"
	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/storage"
	"weir/provision/kafka/procedure/quorum"
	"weir/provision/message/hint"
)

// Dedicated holds the health gates for a cluster with dedicated controllers, in which a machine runs a broker,
// a controller or both.
type Dedicated struct {
	Roll
	Quorum Controllers
	// formats holds the storage format parameters of each broker, by machine.
	formats map[string]storage.Format
	// stay lists the host:port addresses of the declared controllers.
	stay []string
}

// NewDedicated returns the health gates for a cluster, given the brokers' gates r. leaving holds the
// controllers that are no longer declared, by machine. The spec must be valid.
func NewDedicated(s kafka.Spec, r Roll, leaving map[string]DepartingBroker) Dedicated {
	s = s.WithDefaults()
	controllers := ControllerGates(s, r)
	controllers.Leaving = leaving
	r.Batching.Excluded = map[string]string{}
	for machine, l := range leaving {
		r.Batching.Excluded[machine] = hostsVoter
		controllers.Admin = controllers.Admin.ForControllers(append(controllers.Admin.Controllers(), l.Address))
		if _, stays := controllers.Disks[machine]; !stays && r.Disks[machine].Machine != nil {
			controllers.Disks[machine] = storage.ControllerDisk(s, r.Disks[machine].Machine)
		}
	}
	r.Mode, r.Controllers, r.Formats = managedControllers, controllers.Brokers, controllers.Formats
	return Dedicated{Roll: r, Quorum: NewControllers(controllers), formats: storage.BrokerFormats(s), stay: s.ControllerAddresses()}
}

// Conditions describes the gates of both the brokers and the controllers.
func (s Dedicated) Conditions() rollout.Conditions {
	b, c := s.Roll.Conditions(), s.Quorum.Conditions()
	return rollout.Conditions{Before: b.Before + "; " + c.Before, After: b.After + "; " + c.After, Healthy: b.Healthy + "; " + c.Healthy, Leaders: b.Leaders}
}

// Order restarts the controller-only machines first, with the quorum leader last among them, and then the
// brokers.
func (s Dedicated) Order(ctx context.Context, pending []string) ([]rollout.Turn, error) {
	v, err := s.Quorum.Admin.View(ctx)
	if err != nil {
		return nil, err
	}
	hasBroker := func(machine string) bool { _, has := s.ID(machine); return has }
	controllerOnly := slices.DeleteFunc(slices.Clone(pending), hasBroker)
	turns := s.Quorum.arrange(v, controllerOnly)
	if len(controllerOnly) == len(pending) {
		return turns, nil
	}
	brokers, err := s.Admin.View(ctx)
	if err != nil {
		return nil, err
	}
	brokers.Controller = -1
	for machine, id := range s.Quorum.Brokers {
		if broker, has := s.ID(machine); has && id == v.Controller {
			brokers.Controller = broker
		}
	}
	follows := func(machine string) bool { return !s.Quorum.Declares(machine) || v.Follows(s.Quorum.Brokers[machine]) }
	more, err := s.OrderBy(brokers, slices.DeleteFunc(slices.Clone(pending), func(m string) bool { return !hasBroker(m) }), "its controller is the quorum leader", follows)
	return append(turns, s.inBatches(brokers, more)...), err
}

// CanStop returns an error unless the machine's broker, controller or both can be stopped safely.
func (s Dedicated) CanStop(ctx context.Context, machine string) error {
	if _, hasBroker := s.ID(machine); hasBroker {
		if err := s.Roll.CanStop(ctx, machine); err != nil {
			return err
		}
	} else if v, err := s.Admin.View(ctx); err != nil {
		return err
	} else if err := s.Quorum.checkStaticAllowed(ctx, v, machine); err != nil {
		return err
	} else if _, err := s.checkConversion(ctx, v); err != nil {
		return err
	}
	if !s.Quorum.has(machine) {
		return nil
	}
	if !s.Quorum.Declares(machine) {
		if err := s.canRemoveController(ctx, machine); err != nil {
			return err
		}
	}
	return s.Quorum.CanStop(ctx, machine)
}

// CheckRejoined checks the machine's broker, if it has one. The action that admits its controller has waited for that.
func (s Dedicated) CheckRejoined(ctx context.Context, machine string) error {
	if !s.has(machine) {
		return nil
	}
	return s.Roll.CheckRejoined(ctx, machine)
}

// brokerStarts returns the starts of the machines that run a broker.
func (s Dedicated) brokerStarts(starts []rollout.Start) []rollout.Start {
	return slices.DeleteFunc(slices.Clone(starts), func(start rollout.Start) bool { return !s.Declares(start.Machine) })
}

// MayStart returns an error if the servers cannot start safely with the data on their machines.
func (s Dedicated) MayStart(ctx context.Context, starts []rollout.Start) (later []string, err error) {
	all, brokers, controllers, err := s.inspectStorage(ctx, starts...)
	if err != nil || !all.HasMetadata {
		return nil, err
	}
	if err := s.checkStaticRemoval(ctx, slices.Concat(brokers, controllers), starts); err != nil {
		return nil, err
	}
	if slices.ContainsFunc(controllers, func(d storage.Observation) bool { return d.Restored }) {
		return s.stoppedBrokers(starts), nil // their data can be checked only once the restored controller runs
	}
	majority := func() (bool, error) { return s.Quorum.Nodes().CheckMajority(controllers) }
	if _, lacking := majority(); lacking != nil {
		// With a leader, the quorum is growing or has been recovered.
		if _, err := s.Quorum.Admin.View(ctx); err != nil {
			if err := s.checkMajority(starts, majority); err != nil {
				return nil, err
			}
		}
	}
	blank, err := s.Quorum.awaitingQuorum(ctx, starts, controllers)
	if err != nil || len(s.brokerStarts(starts)) == 0 {
		return blank, err
	}
	if err := s.mayUpgrade(ctx); err != nil {
		return nil, err
	}
	returning := slices.DeleteFunc(slices.Clone(starts), func(start rollout.Start) bool { // stopped controllers that have their metadata
		return s.Declares(start.Machine) || start.Runs || start.New || slices.Contains(all.Unformatted, start.Machine)
	})
	if later, err = s.mayReturn(ctx, s.brokerStarts(starts), returning, storage.Unformatted(brokers), majority); err != nil {
		return nil, err
	}
	return s.afterOthers(ctx, starts, union(later, blank))
}

// afterOthers is [loss.Check.AfterOthers] for the brokers among starts. A machine's controller waits with its broker, so it
// defers no further machines if the quorum would then lack a majority.
func (s Dedicated) afterOthers(ctx context.Context, starts []rollout.Start, later []string) ([]string, error) {
	waiting, err := s.losses().AfterOthers(ctx, s.brokerStarts(starts), later)
	colocated := slices.DeleteFunc(slices.Clone(waiting), func(machine string) bool { return !s.Quorum.Declares(machine) })
	if err == nil && 2*len(colocated) >= len(s.Quorum.Brokers) {
		return later, nil
	}
	return waiting, err
}

// stoppedBrokers returns the machines among starts whose broker is not running.
func (s Dedicated) stoppedBrokers(starts []rollout.Start) (machines []string) {
	for _, start := range s.brokerStarts(starts) {
		if !start.Runs {
			machines = append(machines, start.Machine)
		}
	}
	return machines
}

// inspectStorage reads and validates the metadata directories of all brokers and controllers.
func (s Dedicated) inspectStorage(ctx context.Context, starts ...rollout.Start) (f storage.Formation, brokers, controllers []storage.Observation, err error) {
	if controllers, err = s.Quorum.Nodes().Dirs(ctx, starts...); err != nil {
		return f, nil, nil, &rollout.QueryError{Err: err}
	}
	if brokers, err = s.Nodes().Dirs(ctx, starts...); err != nil {
		return f, nil, nil, &rollout.QueryError{Err: err}
	}
	if f, err = s.Quorum.Nodes().Form(controllers); !f.HasMetadata {
		err = cmp.Or(s.Quorum.mayBegin(ctx), storage.CheckControllersLost(controllers, brokers), err)
	}
	if err != nil {
		return f, nil, nil, err
	}
	return f, brokers, controllers, f.CheckBrokers(brokers)
}

// Prepare formats empty directories. The controllers go first, because they determine a new cluster's ID.
func (s Dedicated) Prepare(ctx context.Context, machines []string) error {
	f, brokers, controllers, err := s.inspectStorage(ctx)
	if err != nil {
		return err
	}
	if err := s.ClearLeftovers(ctx, machines...); err != nil {
		return err
	}
	if err := s.losses().OverrideAccepted(ctx, machines); err != nil {
		return err
	}
	s.Rebuilds.Begin(ctx, machines...)
	if err := errors.Join(s.Quorum.clearObservedVotes(ctx, controllers, machines), s.clearObservedVotes(ctx, brokers, machines)); err != nil {
		return err
	}
	of := func(all []string) []string {
		return slices.DeleteFunc(slices.Clone(machines), func(m string) bool { return !slices.Contains(all, m) })
	}
	if len(of(f.Unformatted)) > 0 || slices.ContainsFunc(controllers, s.Nodes().Unreadable) {
		if err := s.Quorum.Prepare(ctx, machines); err != nil {
			return err
		}
	}
	nodes := s.Nodes()
	nodes.Formats = s.formats
	var options []string
	if f.HasMetadata {
		if options, err = nodes.Join(ctx, brokers); err != nil {
			return err
		}
	}
	unformatted := of(storage.Unformatted(brokers))
	if len(unformatted) == 0 {
		return nil
	}
	if f, _, _, err = s.inspectStorage(ctx); err != nil {
		return err
	}
	return nodes.Format(ctx, unformatted, f.Cluster, options...)
}

// canRemoveController returns an error if removing a controller could leave a broker unable to find the quorum.
// A broker that loses the leader contacts only the bootstrap controllers that were configured when it started
// (KafkaRaftClient.pollFollowerAsObserver).
func (s Dedicated) canRemoveController(ctx context.Context, machine string) error {
	if v, err := s.Quorum.Admin.View(ctx); err != nil || !v.Votes(s.Quorum.Leaving[machine].ID) {
		return err
	}
	declared := s.Machines()
	for _, id := range slices.Sorted(maps.Keys(declared)) {
		is, err := s.Admin.Settings(ctx, id, kafka.BootstrapControllersKey)
		if err != nil && (s.IsReplaced(id) || s.isUnused(ctx, id)) { // a new broker starts later, with the declared controllers
			continue
		}
		if err != nil {
			return fmt.Errorf("reading the bootstrap controllers of broker %d: %w", id, err)
		}
		if known := strings.Split(strings.ReplaceAll(is[kafka.BootstrapControllersKey], " ", ""), ","); !quorum.KnowsEnough(known, s.stay) {
			return backoff.Permanent(hint.Wrap(fmt.Errorf("broker %d on %s is configured with too few of the remaining controllers because it has not restarted since new ones were added", id, declared[id]),
				"run `ops up` again, which restarts that broker first"))
		}
	}
	return nil
}

// isUnused reports whether a broker is known to be neither registered nor assigned any replica.
func (s Dedicated) isUnused(ctx context.Context, id int32) bool {
	v, err := s.Admin.View(ctx)
	_, registered := v.Brokers[id]
	return err == nil && !registered && !slices.ContainsFunc(v.Partitions, func(p cluster.Partition) bool { return slices.Contains(p.Replicas, id) })
}
