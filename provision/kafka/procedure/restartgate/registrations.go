package restartgate

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"

	"github.com/IBM/sarama"

	"weir/provision/fleet/health"
	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/cluster"
)

// unregisterControllers unregisters the controllers that are neither declared nor voters, even if an
// earlier change removed them. If the cluster does not support that, [Roll.updateStaleControllers] deals with them.
func (r Roll) unregisterControllers(ctx context.Context) error {
	if !r.Mode.managesQuorum() || !kafka.UnregisterController.SupportedBy(r.Admin.Version()) {
		return nil
	}
	v, err := r.Admin.View(ctx)
	if err != nil {
		return err
	}
	leader, _, err := r.leaderEndpoint(v)
	if err != nil {
		return err
	}
	all, err := r.Admin.Access().Controllers(ctx, leader)
	if err != nil && !errors.Is(err, sarama.ErrUnsupportedVersion) && r.Warn != nil { // the next change tries again
		r.Warn(r.voters()[v.Quorum.Leader], health.Findings{{Subject: "removed controllers", Found: "not unregistered: " + err.Error()}})
	}
	all = slices.DeleteFunc(all, func(c adminapi.Voter) bool { return v.Votes(c.ID) || r.voters()[c.ID] != "" })
	if len(all) == 0 {
		return nil
	}
	levels, err := r.Admin.FinalizedLevels(ctx)
	if err != nil || kafka.UnregisterController.CheckLevels(levels) != nil {
		return err
	}
	for _, c := range all {
		if err := r.Admin.Access().UnregisterController(ctx, v.AnyBroker(c.ID), c.ID); err != nil {
			return fmt.Errorf("unregistering removed controller %d: %w", c.ID, err)
		}
	}
	return nil
}

// updateStaleControllers keeps removed controllers from blocking a feature level upgrade. Kafka before 4.4
// never unregisters a controller, such as a migration controller or one on a removed machine, and refuses any
// level that it did not support (KAFKA-20395). The workaround re-registers each one with the levels of the
// declared version.
func (r Roll) updateStaleControllers(ctx context.Context, v cluster.View) error {
	leader, listener, err := r.leaderEndpoint(v)
	if err != nil {
		return err
	}
	all, err := r.Admin.Access().Controllers(ctx, leader)
	if errors.Is(err, sarama.ErrUnsupportedVersion) {
		return nil // below the 3.7 metadata version, controllers do not register (KIP-919)
	}
	if err != nil {
		return fmt.Errorf("fetching the registered controllers from controller %d: %w", v.Quorum.Leader, err)
	}
	for _, c := range all {
		if _, isBroker := r.Machines()[c.ID]; v.Votes(c.ID) || v.Quorum.Has(c.ID) && !isBroker { // a former voter may still run as a broker
			continue
		}
		c.Listener = listener
		if err := r.Admin.Access().Register(ctx, leader, c, r.Admin.Version().Levels); err != nil {
			return fmt.Errorf("cannot finalize the feature levels: removed controller %d is still registered and could not be updated: %w", c.ID, err)
		}
	}
	return nil
}

// leaderEndpoint returns the quorum leader's host:port address and listener name.
func (r Roll) leaderEndpoint(v cluster.View) (at, listener string, err error) {
	leader := r.Formats[r.voters()[v.Quorum.Leader]]
	host, port, err := leader.Endpoint()
	if err != nil {
		return "", "", fmt.Errorf("determining the endpoint of controller %d: %w", v.Quorum.Leader, err)
	}
	return net.JoinHostPort(host, strconv.Itoa(int(port))), leader.Listener, nil
}
