package rolling

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"

	"github.com/IBM/sarama"

	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
)

// Levels says whether the feature levels of the cluster are raised.
type Levels struct {
	// Upgraded says that brokers may have run another version until now.
	Upgraded bool
	// Finalise has Finish raise the levels to those of the software, unless Upgraded. That cannot
	// be undone.
	Finalise bool
	// Raised, when set, is called with the raised levels.
	Raised func([]kafka.Level)
}

// overlook keeps removed controllers from blocking the feature levels. Kafka
// before 4.4 forgets none of them, and raises no level that one of them did not know
// (KAFKA-20395): those of a migration from ZooKeeper, and of machines that were removed. It
// takes them for controllers of the declared version from then on.
func (r Roll) updateStaleControllers(ctx context.Context, v cluster.View) error {
	leader, listener, err := r.leaderEndpoint(v)
	if err != nil {
		return err
	}
	all, err := r.Admin.Access().Controllers(ctx, leader)
	if errors.Is(err, sarama.ErrUnsupportedVersion) {
		return nil // by the level in force, from before 3.7, controllers do not register at all (KIP-919)
	}
	if err != nil {
		return fmt.Errorf("asking controller %d for the others: %w", v.Quorum.Leader, err)
	}
	for _, c := range all {
		if v.Quorum.Has(c.ID) {
			continue
		}
		c.Listener = listener
		if err := r.Admin.Access().Register(ctx, leader, c, r.Admin.Version().Levels); err != nil {
			return fmt.Errorf("controller %d is no more, and in the way of the feature levels: %w", c.ID, err)
		}
	}
	return nil
}

// leads returns the address of the leader among the controllers, host:port, and the name of its
// listener.
func (r Roll) leaderEndpoint(v cluster.View) (at, listener string, err error) {
	formats := r.Formats
	if r.controllerFormats != nil {
		formats = r.controllerFormats
	}
	leader := formats[r.voters()[v.Quorum.Leader]]
	host, port, err := leader.Endpoint()
	if err != nil {
		return "", "", fmt.Errorf("where controller %d listens: %w", v.Quorum.Leader, err)
	}
	return net.JoinHostPort(host, strconv.Itoa(int(port))), leader.Listener, nil
}

// raises says that Finish raises the feature levels. The change that upgrades the software does
// not: people can go back after it, and may want to.
func (r Roll) raises() bool { return r.Finalise && !r.Upgraded && r.Admin.Version().UsesKRaft() }

// Raises says which levels Finish would raise.
func (r Roll) Raises(ctx context.Context) ([]kafka.Level, error) {
	if !r.raises() {
		return nil, nil
	}
	behind, err := r.Admin.UpgradableLevels(ctx)
	if err != nil {
		return behind, err
	}
	v, err := r.Admin.View(ctx)
	if err != nil {
		return behind, err
	}
	if moves, err := r.convertsQuorum(ctx, v); err != nil || moves {
		behind = append(behind, dynamicQuorumLevel)
		return behind, err
	}
	return behind, nil
}

// raise finalises the levels that all brokers can work with. That cannot be undone: Kafka
// refuses to lower them.
func (r Roll) raise(ctx context.Context) error {
	behind, err := r.Admin.UpgradableLevels(ctx)
	if err != nil || len(behind) == 0 {
		return err
	}
	v, err := r.Admin.View(ctx)
	if err != nil {
		return err
	}
	levels := map[string]int16{}
	for _, l := range behind {
		levels[l.Feature] = l.Can
	}
	if err := errors.Join(r.unregisterFenced(ctx, v), r.updateStaleControllers(ctx, v)); err != nil {
		return err
	}
	const noBroker = -1
	if err := r.Admin.Access().Raise(ctx, v.AnyBroker(noBroker), levels); err != nil {
		return fmt.Errorf("raising the feature levels: %w", err)
	}
	if r.Raised != nil {
		r.Raised(behind)
	}
	// Levels decide which settings a broker has of its own: a min.insync.replicas is the
	// whole cluster's from then on (KIP-966).
	return r.applyDynamic(ctx)
}

// mayUpgrade is [cluster.Admin.CheckUpgrade] where the brokers' version may have changed.
func (r Roll) mayUpgrade(ctx context.Context) error {
	if !r.Upgraded {
		return nil
	}
	return r.Admin.CheckUpgrade(ctx)
}
