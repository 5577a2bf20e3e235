package rolling

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/IBM/sarama"
	"github.com/cenkalti/backoff/v5"

	"weir/provision/health"
	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/rollout"
	"weir/provision/timeout"
)

// Leaver is a broker whose machine is no longer declared.
type Leaver struct {
	ID int32
	// Address is its client address, host:port.
	Address string
	// Replaced says that another machine takes its place, with its id: its
	// replicas are rebuilt there.
	Replaced bool
	// DrainedFirst is true in a preview if the broker will be drained before the change.
	DrainedFirst bool
}

const (
	// sessionTimeout is the longest time for which a dead broker stays registered: its
	// session with ZooKeeper lasts 18 s where nothing else is said, since 2.5.
	sessionTimeout = 30 * time.Second
)

// MayLeave says why the brokers that leave cannot be spared: one still holds
// replicas, or serves on a machine that cannot be reached while another takes
// its id, or several are replaced at once.
func (r Roll) MayLeave(ctx context.Context, unreachable, interrupted []string) error {
	if len(r.Leaving) == 0 {
		return nil
	}
	return rollout.Wait(ctx, timeout.Of(ctx, sessionTimeout), func(ctx context.Context) error {
		v, err := r.Admin.View(ctx)
		if err != nil {
			return err
		}
		if err := r.checkDrained(v, unreachable); err != nil {
			return backoff.Permanent(err)
		}
		if err := r.checkReplacedStopped(v, unreachable); err != nil {
			return err
		}
		return backoff.Permanent(rollout.OneByOne(r.replaced(v, interrupted)))
	}, nil)
}

// replaced returns the machines whose brokers move to others; those of interrupted run.
func (r Roll) replaced(v cluster.View, interrupted []string) (all []rollout.Replaced) {
	for _, machine := range slices.Sorted(maps.Keys(r.Leaving)) {
		if l := r.Leaving[machine]; l.Replaced {
			_, registered := v.Brokers[l.ID]
			all = append(all, rollout.Replaced{Machine: machine, ID: int(l.ID), Runs: slices.Contains(interrupted, machine), Back: registered})
		}
	}
	return all
}

// holding names the replicas that brokers would take away.
func (r Roll) checkDrained(v cluster.View, unreachable []string) error {
	for _, machine := range slices.Sorted(maps.Keys(r.Leaving)) {
		l := r.Leaving[machine]
		held := v.With(func(p cluster.Partition) bool { return slices.Contains(p.Replicas, l.ID) && !p.OfReceipt() })
		if l.Replaced || l.DrainedFirst || len(held) == 0 {
			continue
		}
		var names []string
		for _, p := range held {
			names = append(names, p.String())
		}
		next := fmt.Sprintf("move them first (bin/ops topic reassign --remove-broker %d, or kafka-reassign-partitions.sh on a machine), with the machine in the config until that is done", l.ID)
		if slices.Contains(unreachable, machine) {
			next = fmt.Sprintf("it does not answer: if it is lost, add a machine with replaces: %s, or move its replicas with bin/ops topic reassign --remove-broker %d", machine, l.ID)
		}
		return fmt.Errorf("broker %d on %s still holds replicas, of %s; %s", l.ID, machine, kafka.List(names), next)
	}
	return nil
}

// serving finds brokers that still run on machines that cannot be reached, while another
// machine is to have their id.
func (r Roll) checkReplacedStopped(v cluster.View, unreachable []string) error {
	var f health.Findings
	for _, machine := range unreachable {
		l, leaves := r.Leaving[machine]
		if leaves && l.Replaced && v.Brokers[l.ID] == l.Address {
			f.Add(fmt.Sprintf("broker %d at %s", l.ID, l.Address), "stopped: another machine takes its id, and two brokers with one id damage each other",
				"registered, and its machine %s cannot be reached; stop it, then run this again", machine)
		}
	}
	return f.Err()
}

// gone is the gate after a broker was removed from its machine.
func (r Roll) checkGone(v cluster.View, machine string) error {
	l := r.Leaving[machine]
	var f health.Findings
	if at, registered := v.Brokers[l.ID]; registered && at == l.Address {
		f.Add(fmt.Sprintf("broker %d on %s", l.ID, machine), "no longer registered", "registered at %s", at)
	}
	return f.Err()
}

// Controllers keep the registration of a broker that has left, with the feature levels that it
// knew, and raise no level above those. See KIP-584 and ClusterControlManager.

// unregisterLeft has the cluster forget the brokers that leave in this change, once they have.
func (r Roll) unregisterLeft(ctx context.Context) error {
	if len(r.Leaving) == 0 || !r.Admin.Version().UsesKRaft() {
		return nil
	}
	v, err := r.Admin.View(ctx)
	if err != nil {
		return err
	}
	var left []int32
	for _, machine := range slices.Sorted(maps.Keys(r.Leaving)) {
		left = append(left, r.Leaving[machine].ID)
	}
	return r.unregister(ctx, v, left)
}

// unregisterFenced has the cluster forget brokers that left it in earlier changes.
func (r Roll) unregisterFenced(ctx context.Context, v cluster.View) error {
	const noBroker = -1
	fenced, err := r.Admin.Access().Fenced(ctx, v.AnyBroker(noBroker))
	if errors.Is(err, sarama.ErrUnsupportedVersion) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("asking for brokers that are not at work: %w", err)
	}
	return r.unregister(ctx, v, fenced)
}

// unregister has the cluster forget those of the brokers that are neither declared nor at work,
// and hold no replica.
func (r Roll) unregister(ctx context.Context, v cluster.View, ids []int32) error {
	declared := r.Machines()
	for _, id := range ids {
		_, stays := declared[id]
		_, serves := v.Brokers[id]
		holds := slices.ContainsFunc(v.Partitions, func(p cluster.Partition) bool { return slices.Contains(p.Replicas, id) })
		if stays || serves || holds {
			continue
		}
		if err := r.Admin.Access().Unregister(ctx, v.AnyBroker(id), id); err != nil {
			return fmt.Errorf("unregistering broker %d, which has left: %w", id, err)
		}
	}
	return nil
}
