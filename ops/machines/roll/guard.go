package roll

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/cenkalti/backoff/v5"

	"weir/ops/connect"
	"weir/provision/fleet"
	"weir/provision/health"
	"weir/provision/kafka"
	"weir/provision/kafka/rolling"
	"weir/provision/remote"
	"weir/provision/rollout"
	"weir/provision/zookeeper"
)

// Brokers are the gates of a cluster's brokers, as every change of them has them,
// and those that only a roll needs. Close ends their connections.
type Brokers struct {
	rolling.Roll
	session *connect.Session
}

// NewBrokers returns the gates of the session's brokers. Connections go as the
// session's do.
func NewBrokers(s *connect.Session, allowUnderReplicated bool, warn func(machine string, f health.Findings)) (*Brokers, error) {
	k := s.Cluster.Kafka
	version, ok := kafka.LookUp(k.Version)
	if !ok {
		return nil, fmt.Errorf("kafka %s is not a version that weir knows", k.Version)
	}
	admin, err := s.KafkaAdmin(version)
	if err != nil {
		return nil, err
	}
	gates := rolling.Roll{Admin: admin, Brokers: k.Brokers, AllowUnderReplicated: allowUnderReplicated, Warn: warn, Disks: s.BrokerDisks()}
	if k.Controllers != nil {
		gates.Controllers = k.Controllers.Members
	}
	return &Brokers{gates, s}, nil
}

// Guard is that of every change, with what only a roll needs.
func (b *Brokers) Guard() fleet.Guard {
	g := b.Roll.Guard()
	g.Before, g.Healthy = b.Before, b.Healthy
	return g
}

// Close ends the connections.
func (b *Brokers) Close() error { return b.Admin.Close() }

// Before also waits for reassignments to end, which copy from the brokers, and
// for a broker that loads its logs: a restart would have it begin again.
func (b *Brokers) Before(ctx context.Context, machine string) error {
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
			return fmt.Errorf("its broker is still loading its logs: %s", p.Recovering())
		}
	}
	return b.Roll.CanStop(ctx, machine)
}

// Settled fails while replicas are being moved, and while the controllers change.
func (b *Brokers) Settled(ctx context.Context) error {
	moving, err := b.Admin.Reassigning(ctx)
	if err == nil && len(moving) > 0 {
		err = fmt.Errorf("replicas are being moved: %s", strings.Join(moving, ", "))
	}
	if err != nil {
		return err
	}
	return b.CheckVoterSet(ctx)
}

// Healthy gives partitions back to their preferred leaders, and holds once each
// has its own.
func (b *Brokers) Healthy(ctx context.Context) error {
	if err := b.Finish(ctx); err != nil {
		return err
	}
	v, err := b.Admin.View(ctx)
	if err != nil {
		return err
	}
	var f health.Findings
	for topic, partitions := range v.Unpreferred() {
		f.Add("topic "+topic, "preferred leaders", "partitions %v are not led by them", partitions)
	}
	return f.Err()
}

// Members returns the gates of the session's ensemble, each member asked from its
// own machine.
func Members(s *connect.Session) zookeeper.Ensemble {
	e := zookeeper.Ensemble{ClientPort: s.Cluster.ZooKeeper.ClientPort, Dialer: func(machine string) remote.Dialer { return s.On(machine) }}
	for _, m := range s.Cluster.Machines {
		if id, ok := s.Cluster.ZooKeeper.Members[m.Name]; ok {
			e.Members = append(e.Members, zookeeper.Member{Machine: m.Name, ID: id, Address: m.Address})
		}
	}
	return e
}

// watched returns a guard that ends the wait for a server that does not come back: the gate would only say what the
// cluster misses, until the timeout.
func failFast(g fleet.Guard, s *connect.Session, unit string) fleet.Guard {
	after := g.IsBack
	g.Admit = nil
	g.After = func(ctx context.Context, machine string) error {
		err := after(ctx, machine)
		if err == nil {
			return nil
		}
		if p, inspectErr := Inspect(ctx, s, machine, unit); inspectErr == nil {
			if why := p.FailureReason(); why != "" {
				return backoff.Permanent(fmt.Errorf("it does not come back: %s", why))
			}
		}
		return err
	}
	return g
}

// order returns the guard's current order. If the cluster does not report it, the machines are
// in the order of their names, with the reason.
func order(ctx context.Context, g fleet.Guard, pending []string) ([]rollout.Turn, error) {
	turns, err := g.Order(ctx, pending)
	if err != nil {
		turns = nil
		for _, m := range pending {
			turns = append(turns, rollout.Turn{Machine: m})
		}
		return turns, errors.Join(errors.New("the order is not known"), err)
	}
	return turns, nil
}
