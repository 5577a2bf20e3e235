package opsconn

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/cluster"
	"weir/provision/remote"
	"weir/provision/remote/parallel"
	"weir/provision/remote/timeout"
)

// queryTimeout bounds a query to one broker: connecting over SSH plus two round trips. A broker that takes
// longer is too slow for its clients as well.
const queryTimeout = 6 * time.Second

// Query calls f with a connection to the broker at address (host:port), with a timeout of six seconds. Errors
// include the address.
func Query[T any](ctx context.Context, s *Session, address string, f func(*sarama.Broker) (T, error)) (T, error) {
	ctx, cancel := timeout.Limit(ctx, queryTimeout)
	defer cancel()
	resp, err := adminapi.WithConn(ctx, s.config(timeout.Factor(ctx)), address, f)
	if err != nil {
		return resp, &QueryError{address, err}
	}
	return resp, nil
}

// QueryError records which broker failed to respond and why. Its message omits repeated causes.
type QueryError struct {
	Address string
	Err     error
}

func (e *QueryError) Error() string {
	return fmt.Sprintf("broker at %s: %s", e.Address, remote.Reason(e.Err))
}

func (e *QueryError) Unwrap() error { return e.Err }

// QueryAll queries the brokers concurrently and returns the responses and errors by broker ID. An unresponsive
// broker does not delay the queries to the others.
func QueryAll[T any](ctx context.Context, s *Session, brokers map[int32]string, f func(id int32, b *sarama.Broker) (T, error)) (map[int32]T, map[int32]error) {
	ctx, cancel := timeout.Limit(ctx, queryTimeout)
	defer cancel()
	responses, failed := adminapi.QueryAll(ctx, s.config(timeout.Factor(ctx)), brokers, f)
	for id, err := range failed {
		failed[id] = &QueryError{brokers[id], err}
	}
	return responses, failed
}

// QueryAny queries the brokers concurrently and returns the first successful response.
func QueryAny[T any](ctx context.Context, s *Session, brokers map[int32]string, f func(*sarama.Broker) (T, error)) (T, error) {
	resp, errs := parallel.First(slices.Sorted(maps.Values(brokers)), func(address string) (T, error) { return Query(ctx, s, address, f) })
	if len(brokers) == 0 {
		return resp, errors.New("the metadata lists no brokers")
	}
	return resp, errors.Join(errs...)
}

// View returns the cluster metadata from the first broker that responds, including the eligible leaders of
// leaderless partitions. The other parts are unknown; see [Session.Read].
func (s *Session) View(ctx context.Context) (cluster.View, error) {
	view, err := s.AnyMetadata(ctx)
	if err = cmp.Or(err, view.Err()); err != nil {
		return cluster.View{}, err
	}
	return s.Read(ctx, view, cluster.EligibleLeaders, view.Brokers)
}

// Read adds parts to a view, according to the first of the brokers that responds. On failure, it returns the view unchanged.
func (s *Session) Read(ctx context.Context, view cluster.View, parts cluster.Part, brokers map[int32]string) (cluster.View, error) {
	if len(brokers) == 0 {
		return view, nil
	}
	ctx, cancel := timeout.Limit(ctx, queryTimeout)
	defer cancel()
	k := s.Cluster.Kafka
	reader := cluster.Reader{Access: s.Access(), Version: kafka.VersionOrDefault(k.Version).In(kafka.Mode(k.Mode)), Restricted: s.IsClient()}
	read, errs := parallel.First(slices.Sorted(maps.Values(brokers)), func(address string) (cluster.View, error) {
		return timeout.Bounded(ctx, func() (cluster.View, error) {
			b := sarama.NewBroker(address)
			defer b.Close()
			return reader.Read(ctx, b, view, parts)
		})
	})
	if errs != nil {
		return view, errors.Join(errs...)
	}
	return read, nil
}

// AdminFeatures are the Kafka features required by the topic, group and config commands.
const AdminFeatures = kafka.ReplicaMoves

// RequireFeature returns an error if the cluster's Kafka version lacks f. In that case, the operation requires
// Kafka's own tools on a broker's machine.
func (s *Session) RequireFeature(f kafka.Feature) error {
	if s.Cluster.Kafka == nil {
		return ErrNoKafka
	}
	version, known := kafka.LookUp(s.Cluster.Kafka.Version)
	switch {
	case !known:
		return fmt.Errorf("unsupported Kafka version %s: expected one of %s", s.Cluster.Kafka.Version, kafka.SupportedText())
	case !version.Features.Has(f):
		return fmt.Errorf("this operation is not supported on Kafka %s; use Kafka's own tools in %s/bin on a broker machine",
			version.Name, strings.TrimRight(s.Cluster.Kafka.Home, "/"))
	}
	return nil
}

// Admin returns an admin client for changing topics and configs. It bootstraps only from brokers that currently
// respond, so that a dead broker does not delay callers. The caller must close it.
func (s *Session) Admin(ctx context.Context) (*cluster.Admin, error) {
	if err := s.RequireFeature(kafka.AdminProtocol); err != nil {
		return nil, err
	}
	version, _ := kafka.LookUp(s.Cluster.Kafka.Version)
	declared := s.BrokerAddresses()
	responses, failed := QueryAll(ctx, s, declared, func(_ int32, b *sarama.Broker) (*sarama.MetadataResponse, error) {
		return b.GetMetadata(adminapi.MetadataWithoutTopics(s.Config().Version))
	})
	if len(responses) == 0 {
		return nil, &cluster.UnreachableError{Addresses: s.Bootstrap(), Err: errors.Join(slices.Collect(maps.Values(failed))...)}
	}
	var alive []string
	for _, id := range slices.Sorted(maps.Keys(responses)) {
		alive = append(alive, declared[id])
	}
	return s.newAdmin(alive, version, nil)
}

// WithBroker connects to the machine's broker at its declared address and calls query. The connection is closed
// when query returns. If ctx is done first, WithBroker stops waiting.
func WithBroker[T any](ctx context.Context, s *Session, machine string, query func(*sarama.Broker) (T, error)) (T, error) {
	address, err := s.BrokerAddress(machine)
	if err != nil {
		var zero T
		return zero, err
	}
	return adminapi.WithConn(ctx, s.config(timeout.Factor(ctx)), address, query)
}

// DialDirect connects to host:port from this host, never through SSH. Use it to check whether local clients can
// reach the address.
func (s *Session) DialDirect(ctx context.Context, network, address string) (net.Conn, error) {
	return s.opts.Direct.DialContext(ctx, network, address)
}

// IsKRaft reports whether the cluster runs in KRaft mode.
func (s *Session) IsKRaft() bool {
	k := s.Cluster.Kafka
	return k != nil && kafka.Mode(k.Mode) == kafka.KRaft
}

// ControllerEndpoint returns a broker that accepts requests for the controller. This is the controller itself
// or, with dedicated controllers, any broker, because every broker forwards such requests. If there is no such
// broker, known is false.
func (s *Session) ControllerEndpoint(view cluster.View) (id int32, address string, known bool) {
	address, known = view.Brokers[view.Controller]
	if known || view.Controller < 0 || !s.IsKRaft() || len(view.Brokers) == 0 {
		return view.Controller, address, known
	}
	id = slices.Min(slices.Collect(maps.Keys(view.Brokers)))
	return id, view.Brokers[id], true
}

// UpgradableFeatures returns the feature levels that can be raised because every declared broker supports a
// higher level. It returns an error if a broker does not respond, and nil for ZooKeeper clusters.
func (s *Session) UpgradableFeatures(ctx context.Context) ([]kafka.Level, error) {
	if !s.IsKRaft() {
		return nil, nil
	}
	addresses := s.Cluster.Bootstrap()
	all, errs := parallel.Try(addresses, func(address string) (adminapi.Features, error) {
		return s.Access().Features(ctx, address)
	})
	for i, err := range errs {
		if err != nil {
			return nil, &QueryError{addresses[i], err}
		}
	}
	return kafka.UpgradableLevels(all), nil
}
