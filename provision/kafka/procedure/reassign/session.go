package reassign

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/inventory"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/throttle"
	"weir/provision/remote/parallel"
	"weir/provision/remote/timeout"
)

// queryTimeout bounds a query to one broker, including a connection through SSH.
const queryTimeout = 6 * time.Second

// Conn provides the metadata that a run polls. It can be lighter than [cluster.Admin.View], which also reads every topic's configs.
type Conn = throttle.Cluster

// Session holds the connections to a running cluster.
type Session struct {
	Conn
	Admin *cluster.Admin
	// Cluster describes the declared brokers and topics. Its machines are not used.
	Cluster inventory.Cluster
	// Store holds the record of the moves.
	Store Store
}

// declaredBrokers returns the IDs of the brokers that the cluster should have.
func (s *Session) declaredBrokers() []int32 {
	return slices.Sorted(maps.Values(s.Cluster.Kafka.Brokers))
}

// FullView returns a view with the topics' min.insync.replicas and the brokers' cordons.
func (s *Session) FullView(ctx context.Context) (cluster.View, error) {
	view, err := s.Admin.View(ctx)
	s.Admin.ReadCordons(ctx, &view)
	return view, err
}

// Sizes fetches the log directories and replica sizes of each broker.
func (s *Session) Sizes(ctx context.Context, brokers map[int32]string) (map[int32]adminapi.Disk, map[int32]error) {
	ctx, cancel := timeout.Limit(ctx, queryTimeout)
	defer cancel()
	return adminapi.QueryAll(ctx, s.Access().Config(ctx), brokers, func(_ int32, b *sarama.Broker) (adminapi.Disk, error) { return adminapi.ReadDisk(b) })
}

// Reassignments lists all reassignments in progress, whichever tool started them.
func (s *Session) Reassignments(ctx context.Context) ([]adminapi.Reassignment, error) {
	return toController(ctx, s, func(address string) ([]adminapi.Reassignment, error) { return s.Access().Reassignments(ctx, address) })
}

// Reassign sends assignments to the controller; see [adminapi.Access.Reassign].
func (s *Session) Reassign(ctx context.Context, assignments []adminapi.Assignment) (adminapi.PartitionErrors, error) {
	return toController(ctx, s, func(address string) (adminapi.PartitionErrors, error) {
		return s.Access().Reassign(ctx, address, assignments)
	})
}

// toController calls send with the address of the controller, or of a broker that forwards to a dedicated one.
func toController[T any](ctx context.Context, c Conn, send func(address string) (T, error)) (result T, _ error) {
	view, err := c.View(ctx)
	if err != nil {
		return result, err
	}
	if view.Controller < 0 || len(view.Brokers) == 0 {
		return result, errors.New("the cluster has no active controller")
	}
	address := cmp.Or(view.Brokers[view.Controller], view.AnyBroker(view.Controller))
	if result, err = send(address); err != nil {
		return result, fmt.Errorf("broker at %s: %w", address, err)
	}
	return result, nil
}

// queryAny queries the brokers concurrently and returns the first successful response.
func queryAny[T any](ctx context.Context, c Conn, brokers map[int32]string, f func(*sarama.Broker) (T, error)) (result T, _ error) {
	if len(brokers) == 0 {
		return result, errors.New("the metadata lists no brokers")
	}
	ctx, cancel := timeout.Limit(ctx, queryTimeout)
	defer cancel()
	result, errs := parallel.First(slices.Sorted(maps.Values(brokers)), func(address string) (T, error) {
		return adminapi.WithConn(ctx, c.Access().Config(ctx), address, f)
	})
	return result, errors.Join(errs...)
}
