package migration

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"syscall"

	"github.com/IBM/sarama"
	"github.com/cenkalti/backoff/v5"

	"weir/provision/fleet"
	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/rolling"
	"weir/provision/kafka/storage"
	"weir/provision/remote"
	"weir/provision/rollout"
)

// combinedGates guard changes of machines that run both a broker and a controller beside it.
type combinedGates struct {
	rolling.Roll
	controllers rolling.Roll
	restarts    rolling.Restarts
	// last says that the change ends here: brokers are told then what they take while they run.
	last bool
	// ready must hold before anything is done to a machine, done at the end; either may be nil.
	ready, done func(context.Context) error
	// format makes a broker's empty directory one of KRaft; nil where brokers are ZooKeeper's.
	format func(ctx context.Context, machine string) error
}

// Guard is that of the brokers, and asks the controllers, too.
func (c combinedGates) Guard() fleet.Guard {
	g := c.Roll.Guard()
	g.Order, g.Mend, g.Before, g.Release, g.After, g.Admit = c.Order, c.RepairQuorum, c.CanStop, c.Release, c.CheckRejoined, c.Admit
	g.Prepare, g.Healthy = c.Prepare, c.Healthy
	return g
}

// quorum returns a view of the controllers: from the brokers, or from the controllers where
// a broker may run in ZooKeeper mode.
func (c combinedGates) quorum(ctx context.Context) (cluster.View, error) {
	if c.Admin.Version().Features.Has(kafka.ZooKeeperMode) {
		return c.controllers.Admin.View(ctx)
	}
	return c.Admin.View(ctx)
}

// Order returns the brokers' order, with the machine last whose controller leads.
func (c combinedGates) Order(ctx context.Context, pending []string) ([]rollout.Turn, error) {
	v, err := c.Admin.View(ctx)
	if err != nil {
		return nil, err
	}
	q, err := c.quorum(ctx)
	if err != nil {
		return nil, err
	}
	v.Controller = c.colocatedBroker(q.Controller)
	return c.OrderBy(v, pending, "its controller leads", c.caughtUp(q))
}

// following says whose controllers do: while one does not, no other can be missed.
func (c combinedGates) caughtUp(q cluster.View) func(machine string) bool {
	if q.Quorum == nil {
		return nil
	}
	return func(machine string) bool {
		id, _ := c.ID(machine)
		return q.Follows(kafka.ControllerID(id))
	}
}

// beside returns the broker on whose machine a controller runs.
func (c combinedGates) colocatedBroker(controller int32) int32 {
	for machine, id := range c.controllers.Brokers {
		if id == controller {
			return c.Brokers[machine]
		}
	}
	return controller
}

// Mend takes the votes of lost controllers that leave, too.
func (c combinedGates) RepairQuorum(ctx context.Context) error {
	if c.ready != nil {
		if err := c.ready(ctx); err != nil {
			return err
		}
	}
	if err := c.Roll.RepairQuorum(ctx); err != nil {
		return err
	}
	v, err := c.quorum(ctx)
	if err != nil {
		return err
	}
	return c.controllers.RemoveLost(ctx, v)
}

// Before looks whether the others' controllers are enough, too.
func (c combinedGates) CanStop(ctx context.Context, machine string) error {
	if err := c.Roll.CanStop(ctx, machine); err != nil {
		return err
	}
	v, err := c.quorum(ctx)
	if err != nil {
		return err
	}
	id, _ := c.ID(machine)
	_, block := c.controllers.CanStopController(v, kafka.ControllerID(id))
	return block.Err()
}

// Release takes the vote of a controller that leaves, too.
func (c combinedGates) Release(ctx context.Context, machine string) error {
	delete(c.restarts, machine)
	if err := c.Roll.Release(ctx, machine); err != nil {
		return err
	}
	if c.Declares(machine) {
		return c.Prepare(ctx, []string{machine}) // it may be given another disk
	}
	v, err := c.quorum(ctx)
	if err != nil {
		return err
	}
	id, _ := c.ID(machine)
	return c.controllers.RemoveVote(ctx, v, kafka.ControllerID(id))
}

// After is that of the broker. Controllers count by what they ask from now on.
func (c combinedGates) CheckRejoined(ctx context.Context, machine string) error {
	c.restarts.MaxFetchAge(machine)
	return c.Roll.CheckRejoined(ctx, machine)
}

// Admit waits until the machine's controller follows again, too.
func (c combinedGates) Admit(ctx context.Context, machine string) error {
	if err := c.Roll.Admit(ctx, machine); err != nil || !c.Declares(machine) {
		return err
	}
	v, err := c.quorum(ctx)
	if err != nil {
		return err
	}
	return c.controllers.EnsureVoter(ctx, v, machine, c.restarts.MaxFetchAge(machine))
}

// Healthy returns nil once the brokers are healthy, all controllers vote, and done agrees.
func (c combinedGates) Healthy(ctx context.Context) error {
	whole := c.Roll.Healthy
	if c.last {
		whole = c.Finish
	}
	if err := whole(ctx); err != nil {
		return err
	}
	if err := c.controllers.SetVoters(ctx); err != nil {
		return err
	}
	if err := c.controllers.CheckVoters(ctx); err != nil || c.done == nil {
		return err
	}
	return c.done(ctx)
}

// Prepare formats what controllers, and new brokers of KRaft, begin with.
func (c combinedGates) Prepare(ctx context.Context, machines []string) error {
	if err := c.controllers.Prepare(ctx, machines); err != nil || c.format == nil {
		return err
	}
	for _, machine := range machines {
		if err := c.format(ctx, machine); err != nil {
			return err
		}
	}
	return nil
}

// awaiting returns the guard while brokers are told where controllers are to be. Partitions go back to their preferred
// leaders before those start: Kafka would move them while the machines are busy with that, and writes would wait longer.
func (m Migration) awaitingGuard() fleet.Guard {
	g := m.Roll.Guard()
	g.Healthy = func(ctx context.Context) error {
		if err := m.Roll.Admin.ElectPreferred(ctx); err != nil {
			return err
		}
		return m.Roll.Healthy(ctx)
	}
	return g
}

// copied returns nil once the controllers have the metadata, and the brokers are healthy with them.
func (m Migration) checkCopied(ctx context.Context) error {
	if err := m.ensemble().checkCopied(ctx); err != nil {
		if missing := m.allRegistered(ctx); missing != nil { // the controllers wait for all brokers
			return missing
		}
		return err
	}
	v, err := m.Roll.Admin.View(ctx)
	if err != nil {
		return err
	}
	stalled, err := m.Roll.Admin.StalledLeaders(ctx, v)
	if err != nil {
		return err
	}
	return m.Roll.CheckView(v.IgnoreStalled(stalled)) // they are restarted next
}

// beside returns the gates for the time in which brokers know the controllers.
func (m Migration) newCombinedGates(ready, done func(context.Context) error) combinedGates {
	return combinedGates{Roll: m.Roll, controllers: m.controllers, restarts: rolling.Restarts{}, last: done == nil, ready: ready, done: done}
}

// migrating returns the guard of the brokers' change to KRaft.
func (m Migration) kraftGuard() fleet.Guard {
	c := m.newCombinedGates(m.ensemble().checkCopied, nil)
	c.format = m.format
	return toleratingStalled(m.Roll, func(r rolling.Roll) fleet.Guard {
		c := c
		c.Roll = r
		return c.Guard()
	})
}

// excusing returns a guard that takes stalled brokers first, although they lack replicas, and does not wait for replicas
// that another one keeps out of sync. of has the guard for a roll that ignores these.
func toleratingStalled(r rolling.Roll, guardFor func(rolling.Roll) fleet.Guard) fleet.Guard {
	g := guardFor(r)
	g.Order = func(ctx context.Context, pending []string) ([]rollout.Turn, error) {
		r, err := r.IgnoreStalled(ctx)
		if err != nil {
			return nil, err
		}
		turns, err := guardFor(r).Order(ctx, pending)
		return r.StalledFirst(turns), err
	}
	wrap := func(which func(fleet.Guard) func(context.Context, string) error) func(context.Context, string) error {
		return func(ctx context.Context, machine string) error {
			r, err := r.IgnoreStalled(ctx)
			if err != nil {
				return err
			}
			return which(guardFor(r))(ctx, machine)
		}
	}
	g.Before = wrap(func(g fleet.Guard) func(context.Context, string) error { return g.Before })
	g.After = wrap(func(g fleet.Guard) func(context.Context, string) error { return g.After })
	return g
}

// format makes the empty directory of a new broker one of the cluster.
func (m Migration) format(ctx context.Context, name string) error {
	disk := m.Roll.Disks[name]
	for _, b := range m.Spec.Brokers {
		if b.Machine != name {
			continue
		}
		is, err := disk.Metadata(ctx, b.ID)
		if err != nil || is.Formatted {
			return err
		}
		cluster, err := m.ensemble().clusterID(ctx)
		if err != nil {
			return err
		}
		return backoff.Permanent(disk.Format(ctx, storage.NewFormat(m.Spec, m.Spec.ServerProperties(b).String()), cluster))
	}
	return nil
}

// allInKRaft fails while some broker does not have its metadata from the controllers.
func (m Migration) allInKRaft(ctx context.Context) error {
	for i, address := range m.Spec.Bootstrap() {
		_, err := m.Roll.Admin.Access().DescribeQuorum(ctx, address)
		b := m.Spec.Brokers[i]
		switch {
		case err == nil:
		case brokerReached(err):
			return fmt.Errorf("whether broker %d has its metadata from the controllers: %w", b.ID, err)
		default:
			return &brokerDownError{b, err}
		}
	}
	return nil
}

// answered says that a broker was there, although it has not said what it was asked: one that
// does not know the request hangs up.
func brokerReached(err error) bool {
	var code sarama.KError
	return errors.As(err, &code) || errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET)
}

// awayError says that a broker is missing where all are needed.
type brokerDownError struct {
	broker kafka.Broker
	err    error
}

func (e *brokerDownError) Error() string {
	return fmt.Sprintf("broker %d on %s does not answer, and all have to; if it was stopped, start %s there: %v", e.broker.ID, e.broker.Machine, kafka.Unit, e.err)
}

func (e *brokerDownError) Unwrap() error { return e.err }

// doubling returns the guard while brokers become controllers: each becomes a voter after its restart, as a node does
// that lost its disk.
//
// It begins once all brokers have their metadata from the controllers. One that has it
// from ZooKeeper would be lost as soon as a broker leads the controllers: Kafka itself does not
// refuse that (KAFKA-20960).
func (m Migration) combinedModeGuard(all machineStatuses) fleet.Guard {
	ready := m.allInKRaft
	if all.any(func(p machineStatus) bool { return p.phase() > kafka.Migrated }) { // a broker that is down may be the next
		ready = nil
	}
	g := m.newCombinedGates(ready, nil).Guard()
	g.After, g.Admit = m.Roll.CheckRejoined, m.Roll.Admit
	g.Healthy = m.checkAllVoters
	return g
}

// doubled returns nil once all brokers vote, beside the dedicated controllers.
func (m Migration) checkAllVoters(ctx context.Context) error {
	v, err := m.Roll.Admin.View(ctx)
	if err != nil {
		return err
	}
	if err := append(v.CheckBrokers(m.Roll.Machines()), v.CheckPartitions()...).Err(); err != nil {
		return err
	}
	return m.Roll.EnsureVoters(ctx, v)
}

// unreached reports whether nothing failed but connections to machines.
func onlyUnreachable(err error) bool {
	all, joined := err.(interface{ Unwrap() []error })
	return joined && !slices.ContainsFunc(all.Unwrap(), func(err error) bool {
		_, off := errors.AsType[*remote.UnreachableError](err)
		return !off
	})
}

// Agreed fails where the migration is to be finished without a confirmation, as that cannot be undone,
// and where another version is to run before it is finished. It is judged by the machines that answer.
func (m Migration) CheckConfirmed(ctx context.Context) error {
	if m.Spec.Phase() != kafka.InKRaft {
		return nil
	}
	all, err := m.statuses(ctx)
	switch {
	case err != nil && (len(all) == 0 || !onlyUnreachable(err)):
		return err
	case !m.Spec.CanMigrate() && all.any(func(p machineStatus) bool { return p.controller }):
		return fmt.Errorf("the cluster is still migrated from ZooKeeper: set kafka.version back, finish that, and go to Kafka %s then", m.Spec.Version)
	case !m.Finish && all.any(machineStatus.canRollBack):
		return ErrNotConfirmed
	}
	return nil
}
