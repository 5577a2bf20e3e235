package connection

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/broker"
	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/remote"
	"weir/provision/timeout"
)

// queryTimeout bounds a query to one broker: connecting over SSH plus two round trips. A broker that takes
// longer is too slow for its clients as well.
const queryTimeout = 6 * time.Second

// Query calls f with a connection to the broker at address (host:port), with a timeout of six seconds. Errors
// include the address.
func Query[T any](ctx context.Context, s *Session, address string, f func(*sarama.Broker) (T, error)) (T, error) {
	ctx, cancel := timeout.Limit(ctx, queryTimeout)
	defer cancel()
	resp, err := broker.WithConn(ctx, s.config(timeout.Factor(ctx)), address, f)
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
	responses, failed := map[int32]T{}, map[int32]error{}
	var mu sync.Mutex
	var wg sync.WaitGroup
	for id, address := range brokers {
		wg.Go(func() {
			resp, err := Query(ctx, s, address, func(b *sarama.Broker) (T, error) { return f(id, b) })
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				failed[id] = err
			} else {
				responses[id] = resp
			}
		})
	}
	wg.Wait()
	return responses, failed
}

// QueryAny queries the brokers concurrently and returns the first successful response.
func QueryAny[T any](ctx context.Context, s *Session, brokers map[int32]string, f func(*sarama.Broker) (T, error)) (T, error) {
	type outcome struct {
		resp T
		err  error
	}
	outcomes := make(chan outcome, len(brokers))
	for _, address := range brokers {
		go func() {
			resp, err := Query(ctx, s, address, f)
			outcomes <- outcome{resp, err}
		}()
	}
	var failed []error
	for range brokers {
		o := <-outcomes
		if o.err == nil {
			return o.resp, nil
		}
		failed = append(failed, o.err)
	}
	var none T
	return none, errors.Join(failed...)
}

// View returns the cluster metadata from the first broker that responds, including the eligible leaders of
// leaderless partitions. It does not include min.insync.replicas.
func (s *Session) View(ctx context.Context) (cluster.View, error) {
	resp, err := s.AnyMetadata(ctx)
	if err != nil {
		return cluster.View{}, err
	}
	view, err := cluster.ViewOf(resp)
	if err != nil || !s.IsKRaft() {
		return view, err
	}
	errs := []error{err}
	for _, address := range view.Brokers {
		if err = view.AskEligible(ctx, s.access(), address); err == nil {
			return view, nil
		}
		errs = append(errs, err)
	}
	return view, errors.Join(errs...)
}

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
	if s.Cluster.Kafka == nil {
		return nil, ErrNoKafka
	}
	if err := s.RequireFeature(kafka.AdminProtocol); err != nil {
		return nil, err
	}
	version, _ := kafka.LookUp(s.Cluster.Kafka.Version)
	declared := map[int32]string{}
	for machine, id := range s.Cluster.Kafka.Brokers {
		address, err := s.BrokerAddress(machine)
		if err != nil {
			return nil, err
		}
		declared[id] = address
	}
	responses, failed := QueryAll(ctx, s, declared, func(_ int32, b *sarama.Broker) (*sarama.MetadataResponse, error) {
		return b.GetMetadata(sarama.NewMetadataRequest(s.Config().Version, nil))
	})
	if len(responses) == 0 {
		return nil, &cluster.UnreachableError{Addresses: s.Cluster.Bootstrap(), Err: errors.Join(slices.Collect(maps.Values(failed))...)}
	}
	var alive []string
	for _, id := range slices.Sorted(maps.Keys(responses)) {
		alive = append(alive, declared[id])
	}
	return cluster.NewAdmin(alive, version.In(kafka.Mode(s.Cluster.Kafka.Mode)), s, nil)
}

// WithBroker connects to the machine's broker at its declared address and calls query. The connection is closed
// when query returns. If ctx is done first, WithBroker stops waiting.
func WithBroker[T any](ctx context.Context, s *Session, machine string, query func(*sarama.Broker) (T, error)) (T, error) {
	address, err := s.BrokerAddress(machine)
	if err != nil {
		var zero T
		return zero, err
	}
	return broker.WithConn(ctx, s.config(timeout.Factor(ctx)), address, query)
}

// DialDirect connects to host:port from this host, never through SSH. Use it to check whether local clients can
// reach the address.
func (s *Session) DialDirect(ctx context.Context, network, address string) (net.Conn, error) {
	return s.opts.Direct.DialContext(ctx, network, address)
}

// MoveLogs tells the broker at address to move replicas between its log directories.
func (s *Session) MoveLogs(ctx context.Context, address string, to ...broker.Place) error {
	if err := s.access().MoveLogs(ctx, address, to...); err != nil {
		return &QueryError{address, err}
	}
	return nil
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

// ControllerAddress is like ControllerEndpoint, but fetches fresh metadata and returns only the address.
func (s *Session) ControllerAddress(ctx context.Context) (string, error) {
	resp, err := s.AnyMetadata(ctx)
	if err != nil {
		return "", err
	}
	view, err := cluster.ViewOf(resp)
	if err != nil {
		return "", err
	}
	_, address, known := s.ControllerEndpoint(view)
	if !known {
		return "", errors.New("the cluster has no active controller")
	}
	return address, nil
}

// Reassigning returns the partitions that are being reassigned, by topic, including reassignments that weir did
// not start.
func (s *Session) Reassigning(ctx context.Context) (map[string][]int32, error) {
	address, err := s.ControllerAddress(ctx)
	if err != nil {
		return nil, err
	}
	moving, err := s.access().Reassigning(ctx, address)
	if err != nil {
		return nil, &QueryError{address, err}
	}
	return moving, nil
}

// UpgradableFeatures returns the feature levels that can be raised because every declared broker supports a
// higher level. It returns an error if a broker does not respond, and nil for ZooKeeper clusters.
func (s *Session) UpgradableFeatures(ctx context.Context) ([]kafka.Level, error) {
	if !s.IsKRaft() {
		return nil, nil
	}
	var all []broker.Features
	for _, machine := range slices.Sorted(maps.Keys(s.Cluster.Kafka.Brokers)) {
		address, err := s.BrokerAddress(machine)
		if err != nil {
			return nil, err
		}
		f, err := s.access().Features(ctx, address)
		if err != nil {
			return nil, &QueryError{address, err}
		}
		all = append(all, f)
	}
	return kafka.UpgradableLevels(all), nil
}
