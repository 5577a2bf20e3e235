package reconfigure

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/client/registry"
	"weir/provision/kafka/internal/leftover"
	"weir/provision/kafka/procedure/peers"
	"weir/provision/remote"
	"weir/provision/remote/parallel"
	"weir/provision/remote/timeout"
)

const (
	// storeTimeout allows for several starts of controllers that crash together with their brokers.
	storeTimeout = 80 * time.Second
	// storePoll is short, because such controllers have a leader only for a moment after each start.
	storePoll = 100 * time.Millisecond
	// listenersTimeout leaves a refresh enough time for the brokers while ZooKeeper is down.
	listenersTimeout = 2 * time.Second
)

// Store reaches the dynamic settings without a broker. A broker rejects a change to another broker's settings, so nothing else
// can remove a value that keeps one from running.
type Store struct {
	Access adminapi.Access
	// Peers has the KRaft controllers, which accept changes directly (KIP-919). Without controllers, ZooKeeper is used.
	Peers     peers.Network
	ZooKeeper *registry.Registry
}

func (s Store) inZooKeeper() bool {
	return len(s.Peers.Endpoints.Controllers()) == 0 && s.ZooKeeper != nil && len(s.ZooKeeper.ZooKeeper) > 0
}

// Read returns the dynamic settings that a machine's broker applies when it starts, by broker ID, and the cluster-wide ones under "".
func (s Store) Read(ctx context.Context, on remote.Runner) (map[string]map[string]string, error) {
	if s.inZooKeeper() {
		return s.ZooKeeper.BrokerSettings(ctx)
	}
	return leftover.BrokerSettings(ctx, on)
}

// Listeners returns the dynamic settings that change the brokers' addresses, by broker ID. Only ZooKeeper mode has any.
func (s Store) Listeners(ctx context.Context) (map[string]map[string]string, error) {
	if !s.inZooKeeper() {
		return nil, nil
	}
	ctx, cancel := timeout.Limit(ctx, listenersTimeout)
	defer cancel()
	all, err := s.ZooKeeper.BrokerSettings(ctx)
	for _, settings := range all {
		maps.DeleteFunc(settings, func(name, _ string) bool { return name != AdvertisedKey && name != "listeners" })
	}
	return all, err
}

// Alter applies a change that no broker validates, so it must only remove values or restore earlier ones.
func (s Store) Alter(ctx context.Context, of adminapi.Subject, c adminapi.Change) error {
	if s.inZooKeeper() {
		return s.ZooKeeper.AlterBroker(ctx, of, c)
	}
	controllers := s.Peers.Endpoints.Controllers()
	if len(controllers) == 0 {
		return errors.New("the addresses of the controllers are unknown")
	}
	ctx, cancel := timeout.Limit(ctx, storeTimeout)
	defer cancel()
	// It waits for all attempts to end, because a late one could undo a later change.
	_, errs := parallel.Try(controllers, func(at peers.Endpoint) (none struct{}, err error) {
		for {
			err = alter(ctx, s.Access, at.Address, of, c, false)
			if refused, is := errors.AsType[*adminapi.RefusedError](err); err == nil || is && refused.Permanent() {
				cancel()
			}
			if timeout.Pause(ctx, storePoll) != nil {
				return none, err
			}
		}
	})
	if slices.Contains(errs, nil) {
		return nil
	}
	return fmt.Errorf("no controller accepted the change: %w", errors.Join(errs...))
}

func alter(ctx context.Context, a adminapi.Access, address string, of adminapi.Subject, c adminapi.Change, validateOnly bool) error {
	_, err := adminapi.WithConn(ctx, a.Config(ctx), address, func(b *sarama.Broker) (struct{}, error) {
		return struct{}{}, adminapi.Alter(b, of, c, validateOnly)
	})
	return err
}
