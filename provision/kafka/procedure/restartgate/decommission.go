package restartgate

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/IBM/sarama"
	"github.com/cenkalti/backoff/v5"

	"weir/provision/fleet/health"
	"weir/provision/fleet/rollout"
	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/procedure/remedy"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
	"weir/provision/remote/timeout"
)

// DepartingBroker is a broker whose machine is no longer declared.
type DepartingBroker struct {
	ID int32
	// Address is the broker's client address, as host:port.
	Address string
	// Replaced is true if another machine takes over the broker's ID and rebuilds its replicas.
	Replaced bool
	// Down is true if the broker is being replaced, and was not running when the change began.
	Down bool
	// NeverCreated is true if only an interrupted update declared the node, and its machine has no trace of it.
	NeverCreated bool
	// DrainPlanned is true in a preview if the broker will be drained before the change.
	DrainPlanned bool
}

const (
	// sessionTimeout is an upper bound on how long a dead broker stays registered. Since Kafka 2.5, the default
	// ZooKeeper session timeout is 18 s.
	sessionTimeout = 30 * time.Second
)

// needsLeaving adds a remedy to the error of a change that removes machines while the quorum is down. `ops exec` cannot start
// a broker that only an interrupted update has declared, although it may be a voter on which the quorum depends.
func (r Roll) needsLeaving(ctx context.Context, err error) error {
	several := len(r.replaced(cluster.View{}, nil)) > 1
	for _, machine := range slices.Sorted(maps.Keys(r.Leaving)) {
		if l := r.Leaving[machine]; several && l.Replaced && !l.Down { // it may be the only broker that responds
			return remedy.For(remedy.PostponeReplacement, machine).Wrap(err)
		}
		disk, known := r.Disks[machine]
		if !known || disk.Unit == kafka.ControllerUnit || r.Leaving[machine].Replaced {
			continue
		}
		if n, failed := disk.Observe(ctx, r.Leaving[machine].ID); failed == nil && n.Installed && n.Records && n.State == "inactive" {
			return remedy.For(remedy.Redeclare, machine).Wrap(err)
		}
	}
	return remedy.For(remedy.StartNodes).Wrap(err)
}

// MayLeave returns an error if the departing brokers cannot be removed: one still holds replicas, one is still
// running on an unreachable machine while another machine takes over its ID, or several are being replaced at
// once.
func (r Roll) MayLeave(ctx context.Context, unreachable, interrupted []string) error {
	if len(r.Leaving) == 0 {
		return nil
	}
	return rollout.Wait(ctx, timeout.Scaled(ctx, sessionTimeout), func(ctx context.Context) error {
		v, err := r.Admin.View(ctx)
		if err != nil && !r.Admin.Version().UsesKRaft() { // only weir may start these brokers, because one without its data would start empty
			if i := slices.IndexFunc(interrupted, func(machine string) bool { return !r.Declares(machine) }); i >= 0 {
				return hint.Wrap(fmt.Errorf("cannot remove or replace a machine without an active controller: %w", err),
					"add %s back to the stack file, and start the brokers with `ops up` first", interrupted[i])
			}
			v, err = r.Admin.LastKnown(ctx)
		}
		if err != nil {
			return r.needsLeaving(ctx, fmt.Errorf("cannot remove or replace a machine without an active controller: %w", err))
		}
		if err := r.checkDrained(v, unreachable); err != nil {
			return backoff.Permanent(err)
		}
		if err := r.checkReplacedStopped(v, unreachable); err != nil {
			return err
		}
		if err := rollout.OneByOne(r.replaced(v, interrupted)); err != nil {
			return backoff.Permanent(err)
		}
		return r.checkOthersRun(v, interrupted)
	}, nil)
}

// checkOthersRun returns an error if a running broker is replaced while another one is down. The replaced broker has to
// stop before any other starts, and its gate would wait for that one.
func (r Roll) checkOthersRun(v cluster.View, interrupted []string) error {
	for _, old := range r.replaced(v, interrupted) {
		if !old.OldRunning || !old.NewRunning { // NewRunning only means that its ID is registered
			continue
		}
		_, noMajority := v.CanStopController(int32(old.ID))
		for _, machine := range slices.Sorted(maps.Keys(r.Brokers)) {
			id := r.Brokers[machine]
			if _, registered := v.Brokers[id]; !registered && (holdsReplicas(v, id) || v.Votes(id) && len(noMajority) > 0) {
				return remedy.For(remedy.PostponeReplacement, old.Machine).Wrap(fmt.Errorf("cannot replace %s while the broker on %s is down", old.Machine, machine))
			}
		}
	}
	return nil
}

// replaced returns the machines whose brokers move to other machines. Those listed in interrupted count as
// running.
func (r Roll) replaced(v cluster.View, interrupted []string) (all []rollout.Replaced) {
	for _, machine := range slices.Sorted(maps.Keys(r.Leaving)) {
		if l := r.Leaving[machine]; l.Replaced {
			_, registered := v.Brokers[l.ID]
			all = append(all, rollout.Replaced{Machine: machine, ID: int(l.ID), OldRunning: slices.Contains(interrupted, machine), NewRunning: registered})
		}
	}
	return all
}

// checkDrained returns an error that names the replicas a departing broker still holds.
func (r Roll) checkDrained(v cluster.View, unreachable []string) error {
	for _, machine := range slices.Sorted(maps.Keys(r.Leaving)) {
		l := r.Leaving[machine]
		held := v.With(func(p cluster.Partition) bool { return slices.Contains(p.Replicas, l.ID) && !p.OfReceipt() })
		if l.Replaced || l.DrainPlanned || len(held) == 0 {
			continue
		}
		var names []string
		for _, p := range held {
			names = append(names, p.String())
		}
		ids := r.brokersToDrain(v)
		next := fmt.Sprintf("keep the machine in the stack file until you have drained the broker with kafka-reassign-partitions.sh or `ops drain %s`", ids)
		if strings.Contains(ids, ",") {
			next = fmt.Sprintf("keep the machines in the stack file until you have drained all departing brokers with kafka-reassign-partitions.sh or `ops drain %s`", ids)
		}
		if slices.Contains(unreachable, machine) {
			next = fmt.Sprintf("the machine is unreachable; if it is lost, add a machine with replaces: %s, or reassign its replicas with `ops drain %s`", machine, ids)
			if i := slices.IndexFunc(held, cluster.Partition.Offline); i >= 0 {
				next += fmt.Sprintf("; first give %s a leader: start the other brokers, or else run `ops topic elect --unclean %s`, which can lose records", held[i], held[i].Topic)
			}
		}
		return hint.Wrap(fmt.Errorf("cannot remove broker %d on %s: it still has replicas of %s", l.ID, machine, phrase.List(names)),
			"%s", next)
	}
	return nil
}

// brokersToDrain returns the comma-separated IDs of the brokers that leave for good. Draining only some of them would move
// replicas to the others, even to brokers that are empty now.
func (r Roll) brokersToDrain(v cluster.View) string {
	var ids []string
	for _, machine := range slices.Sorted(maps.Keys(r.Leaving)) {
		l := r.Leaving[machine]
		_, registered := v.Brokers[l.ID]
		if !l.Replaced && (registered || holdsReplicas(v, l.ID)) { // a departing dedicated controller is neither
			ids = append(ids, fmt.Sprint(l.ID))
		}
	}
	return strings.Join(ids, ",")
}

// checkReplacedStopped returns an error if a broker is still running on an unreachable machine while another
// machine is about to take over its ID.
func (r Roll) checkReplacedStopped(v cluster.View, unreachable []string) error {
	var f health.Findings
	for _, machine := range unreachable {
		l, leaves := r.Leaving[machine]
		if leaves && l.Replaced && v.Brokers[l.ID] == l.Address {
			f.Add(fmt.Sprintf("broker %d at %s", l.ID, l.Address), "it to be stopped, because its replacement uses the same node id and the two would conflict",
				"still registered, but its machine %s is unreachable; stop the broker, then try again", machine)
		}
	}
	return f.Err()
}

// checkGone is the health gate after a broker has been removed from its machine.
func (r Roll) checkGone(v cluster.View, machine string) error {
	l := r.Leaving[machine]
	var f health.Findings
	if at, registered := v.Brokers[l.ID]; registered && at == l.Address {
		f.Add(fmt.Sprintf("broker %d on %s", l.ID, machine), "no longer registered", "still registered at %s", at)
	}
	return f.Err()
}

// The controllers keep the registration of a removed broker, including the feature levels it supported, and
// refuse to raise any level beyond those. See KIP-584 and ClusterControlManager.

// unregisterLeft unregisters the brokers that this change removes, once they have stopped.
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

// UnregisterStopped waits until the cluster has fenced an undeclared broker that was just stopped, and unregisters it
// unless it holds replicas.
func (r Roll) UnregisterStopped(ctx context.Context, id int32) error {
	if !r.Admin.Version().UsesKRaft() {
		return nil
	}
	return rollout.Wait(ctx, timeout.Scaled(ctx, sessionTimeout), func(ctx context.Context) error {
		v, err := r.Admin.View(ctx)
		if err != nil {
			return err
		}
		if at, serves := v.Brokers[id]; serves {
			return fmt.Errorf("broker %d is still registered at %s", id, at)
		}
		return r.unregister(ctx, v, []int32{id})
	}, nil)
}

// unregisterFenced unregisters brokers that were removed by earlier changes.
func (r Roll) unregisterFenced(ctx context.Context, v cluster.View) error {
	const noBroker = -1
	fenced, err := r.Admin.Access().Fenced(ctx, v.AnyBroker(noBroker))
	if errors.Is(err, sarama.ErrUnsupportedVersion) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("listing fenced brokers: %w", err)
	}
	return r.unregister(ctx, v, fenced)
}

// unregister unregisters each of the given brokers that is undeclared, is not running and holds no replicas.
func (r Roll) unregister(ctx context.Context, v cluster.View, ids []int32) error {
	declared := r.Machines()
	for _, id := range ids {
		_, stays := declared[id]
		_, serves := v.Brokers[id]
		if stays || serves || holdsReplicas(v, id) {
			continue
		}
		if err := r.Admin.Access().Unregister(ctx, v.AnyBroker(id), id); err != nil {
			return fmt.Errorf("unregistering removed broker %d: %w", id, err)
		}
	}
	return nil
}

func holdsReplicas(v cluster.View, id int32) bool {
	return slices.ContainsFunc(v.Partitions, func(p cluster.Partition) bool { return slices.Contains(p.Replicas, id) })
}
