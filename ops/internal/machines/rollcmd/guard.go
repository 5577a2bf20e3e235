package rollcmd

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/cenkalti/backoff/v5"

	"weir/ops/internal/opsconn"
	"weir/provision/fleet"
	"weir/provision/fleet/health"
	"weir/provision/fleet/rollout"
	"weir/provision/inventory"
	"weir/provision/kafka"
	"weir/provision/kafka/procedure"
	"weir/provision/kafka/procedure/restartgate"
	"weir/provision/kafka/procedure/safety"
	"weir/provision/message/hint"
	"weir/provision/remote"
	"weir/provision/remote/address"
	"weir/provision/zookeeper"
)

// Brokers provides the broker gates that every change uses, plus those specific to a rolling restart. The
// caller must call Close.
type Brokers struct {
	restartgate.Roll
	session *opsconn.Session
}

// NewBrokers returns the gates for the session's brokers. They dial through the session.
func NewBrokers(s *opsconn.Session, allowUnderReplicated bool, warn func(machine string, f health.Findings)) (*Brokers, error) {
	k := s.Cluster.Kafka
	version, ok := kafka.LookUp(k.Version)
	if !ok {
		return nil, fmt.Errorf("unsupported Kafka version %s", k.Version)
	}
	admin, err := s.KafkaAdmin(version)
	if err != nil {
		return nil, err
	}
	gates := restartgate.New(admin, *k, s.BrokerDisks(), s.Peers(), warn)
	gates.AllowUnderReplicated = allowUnderReplicated
	return &Brokers{gates, s}, nil
}

// controllers returns the gates for the dedicated controllers, which the cluster must have.
func (b *Brokers) controllers() restartgate.Controllers {
	s, k := b.session, b.session.Cluster.Kafka.Controllers
	var addresses []string
	for _, m := range s.Cluster.Machines {
		if k.Has(m.Name) {
			addresses = append(addresses, address.WithPort(m.Address, k.Port))
		}
	}
	return restartgate.NewControllers(b.ForControllers(addresses, k.Members, s.ControllerDisks()))
}

// Pacing returns the healthy period and the hooks that the last update has applied.
func Pacing(c inventory.Cluster, o Options) fleet.Pacing {
	k, brokers := c.Kafka, map[string]restartgate.PacedBroker{}
	for _, m := range c.Machines {
		if id, hasBroker := k.Brokers[m.Name]; hasBroker {
			brokers[m.Name] = restartgate.PacedBroker{ID: id, Address: m.Address, Host: m.Host}
		}
	}
	return restartgate.Pacing{
		MinHealthySeconds: k.MinHealthySeconds, HookTimeoutSeconds: k.HookTimeoutSeconds,
		BeforeRestart: k.BeforeRestart, AfterRestart: k.AfterRestart, Stack: o.Stack, Dir: o.Dir,
	}.For(brokers)
}

// Close closes the admin connections.
func (b *Brokers) Close() error { return b.Admin.Close() }

// CanStop extends the standard gate. It also waits for reassignments to finish, because they copy data from the
// brokers, and for the broker to finish log recovery, which a restart would begin again.
func (b *Brokers) CanStop(ctx context.Context, machine string) error {
	return b.CanStopAfter(ctx, machine, func() error { return b.checkIdle(ctx, machine) })
}

// checkIdle is the part of CanStop that extends the standard gate.
func (b *Brokers) checkIdle(ctx context.Context, machine string) error {
	if err := b.Settled(ctx); err != nil {
		return err
	}
	v, err := b.Admin.View(ctx)
	if err != nil {
		return err
	}
	if _, registered := v.Brokers[b.Brokers[machine]]; !registered {
		p, err := Inspect(ctx, b.session, machine, b.session.Cluster.Kafka.Unit)
		if err == nil && p.Runs() && p.Recovering() != "" {
			return fmt.Errorf("the broker is still loading its logs: %s", p.Recovering())
		}
	}
	return nil
}

// Settled returns an error while a reassignment or controller election is in progress.
func (b *Brokers) Settled(ctx context.Context) error {
	moving, err := b.Admin.Reassigning(ctx)
	if err == nil && len(moving) > 0 {
		err = procedure.Check(procedure.Reassignment, procedure.RollingRestart, "PARTITIONS", strings.Join(moving, ", "))
	}
	if err != nil {
		return err
	}
	return b.CheckVoterSet(ctx)
}

// Actions completes the restart like any change, and then waits until every partition is led by its preferred leader.
func (b *Brokers) Actions() fleet.Actions {
	a := b.Roll.Actions()
	a.Healthy = b.Completion()
	a.Healthy.After = append(a.Healthy.After, fleet.OnCluster("", b.checkPreferred))
	return a
}

// InSync returns nil once the machine's broker is back in sync. Unlike [fleet.IsBack], it does not wait for its controller.
func (b *Brokers) InSync(ctx context.Context, machine string) error {
	return b.Upkeep().Run(ctx, func(ctx context.Context) error { return b.CheckRejoined(ctx, machine) })
}

func (b *Brokers) checkPreferred(ctx context.Context) error {
	v, err := b.Admin.View(ctx)
	if err != nil {
		return err
	}
	d, err := safety.MayChangeLeaders(ctx, b.Admin, safety.Election, v.Select(v.Unpreferred()))
	if err = cmp.Or(err, d.Err()); err != nil {
		return err
	}
	var f health.Findings
	for topic, partitions := range v.Unpreferred() {
		f.Add("topic "+topic, "preferred leaders", "partitions %v have a non-preferred leader", partitions)
	}
	return f.Err()
}

// Members returns the session's ZooKeeper ensemble, which provides its gates. Each member is queried from its
// own machine.
func Members(s *opsconn.Session) zookeeper.Ensemble {
	e := s.Ensemble()
	e.Dialer = func(machine string) remote.Dialer { return s.On(machine) }
	return e
}

// FailFast replaces a gate's error with a permanent one if the machine's restarted unit has failed for good. Otherwise, the gate
// would report only that the server is missing until it timed out.
func FailFast(ctx context.Context, s *opsconn.Session, machine, unit string, gateErr error) error {
	if gateErr == nil {
		return nil
	}
	if p, err := Inspect(ctx, s, machine, unit); err == nil && p.FailureReason() != "" {
		return backoff.Permanent(fmt.Errorf("the server failed to start: %s", p.FailureReason()))
	}
	return gateErr
}

// order returns the guard's current restart order. If that cannot be determined, it returns the machines in
// name order along with the error.
func order(ctx context.Context, g fleet.Restarter, pending []string) ([]rollout.Turn, error) {
	turns, err := g.Order(ctx, pending)
	if err != nil {
		turns = nil
		for _, m := range pending {
			turns = append(turns, rollout.Turn{Machine: m})
		}
		return turns, hint.Wrap(fmt.Errorf("cannot determine the restart order: %w", err), "to find the cause, run `ops doctor`")
	}
	return turns, nil
}
