// Package cluster asks a running Kafka cluster, and changes its topics, settings and voters.
//
// [Admin] speaks Kafka's protocol through any dialer. What it saw is a [View], a plain value, and
// every judgement is made on that.
package cluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/broker"
	"weir/provision/kafka"
	"weir/provision/remote"
)

// requestTimeout bounds one request; a controller that creates a topic of many
// partitions needs seconds.
const requestTimeout = 20 * time.Second

// Admin asks a cluster and changes its topics. It is safe for concurrent use;
// calls go one after another. A connection that broke, as each restart of a
// broker breaks some, is made anew by the next call.
type Admin struct {
	bootstrap []string
	version   kafka.Version
	access    broker.Access
	registry  Registry // nil where the brokers take all requests
	ensemble  Registry // asked where no broker answers; it may be nil
	// controllers has the addresses that are asked in place of brokers: see OfControllers.
	controllers []string

	// views, descriptions and creations join what callers ask at the same time.
	views        batch[struct{}, View]
	descriptions batch[string, kafka.Topic]
	creations    batch[kafka.Topic, struct{}]

	mu     sync.Mutex
	client sarama.Client
	admin  sarama.ClusterAdmin
	// failed is when, and why, no broker could be connected to.
	failed time.Time
	reason error
}

// NewAdmin returns an Admin for the cluster behind bootstrap (host:port). It
// connects on first use, through dialer, or directly where that is nil.
//
// Versions without the admin protocol need a registry; for the others, which ask it
// only while no broker answers, it may be nil.
func NewAdmin(bootstrap []string, version kafka.Version, dialer remote.Dialer, registry Registry) (*Admin, error) {
	a := &Admin{bootstrap: bootstrap, version: version, ensemble: registry}
	if !version.Features.Has(kafka.AdminProtocol) {
		if registry == nil || !registry.ChangesTopics() {
			return nil, fmt.Errorf("kafka %s has no admin protocol: its ensemble and a machine with its tools must be known", version.Name)
		}
		a.registry = registry
	}
	if dialer == nil {
		dialer = &net.Dialer{}
	}
	a.access = broker.Access{Client: "weir", Version: version.Protocol, Negotiates: version.Negotiates, Dialer: dialer, Answer: requestTimeout}
	return a, nil
}

// Access returns how single brokers are asked.
func (a *Admin) Access() broker.Access { return a.access }

// Version returns what the cluster's version can do in its mode.
func (a *Admin) Version() kafka.Version { return a.version }

// Controllers returns the addresses of the controllers that are asked in place of brokers; see
// [Admin.OfControllers].
func (a *Admin) Controllers() []string { return slices.Clone(a.controllers) }

// config is for connections that outlive the call that needs them first.
func (a *Admin) config(ctx context.Context) *sarama.Config {
	c := a.access.Config(context.WithoutCancel(ctx))
	// Callers wait by their own condition and deadline; retries below them only
	// hide what they should see.
	c.Admin.Retry.Max, c.Admin.Retry.Backoff = 2, 200*time.Millisecond
	c.Metadata.Retry.Max = 0
	c.Metadata.RefreshFrequency = 0
	return c
}

// Close ends all connections. The Admin connects again where it is used again.
func (a *Admin) Close() error {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.drop()
}

func (a *Admin) drop() error {
	if a.admin == nil {
		return nil
	}
	err := a.admin.Close() // closes the client too
	a.admin, a.client = nil, nil
	return err
}

// do runs one operation with a connected client. One that fails on a broken
// connection is repeated once on new ones: the broker may have restarted since.
//
// Who waited while a connection failed shares that failure: ten callers of a
// cluster that is down wait as long as one.
func (a *Admin) do(ctx context.Context, what string, op func(sarama.Client, sarama.ClusterAdmin) error) error {
	started := time.Now()
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.failed.After(started) {
		return fmt.Errorf("kafka: %s: %w", what, a.reason)
	}
	reused := a.admin != nil
	err := a.try(ctx, op)
	if reused && isConnectionError(err) && ctx.Err() == nil {
		err = a.try(ctx, op)
	}
	if err != nil {
		if a.admin == nil && ctx.Err() == nil {
			a.failed, a.reason = time.Now(), err
		}
		return fmt.Errorf("kafka: %s: %w", what, err)
	}
	return nil
}

// try runs op in a goroutine, as sarama knows no contexts: a cancelled call
// returns at once, and closing the connections ends what it left behind.
func (a *Admin) try(ctx context.Context, op func(sarama.Client, sarama.ClusterAdmin) error) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	client, admin := a.client, a.admin
	done := make(chan error, 1)
	go func() {
		var err error
		if admin == nil {
			client, admin, err = a.connect(ctx)
		}
		if err == nil {
			err = op(client, admin)
		}
		done <- err
	}()
	select {
	case err := <-done:
		a.client, a.admin = client, admin
		if isConnectionError(err) {
			_ = a.drop() // what broke cannot be closed any better
		}
		return err
	case <-ctx.Done():
		a.client, a.admin = nil, nil
		go func() {
			<-done
			if admin != nil {
				_ = admin.Close()
			}
		}()
		return context.Cause(ctx)
	}
}

func (a *Admin) connect(ctx context.Context) (sarama.Client, sarama.ClusterAdmin, error) {
	first, err := a.firstResponsive(ctx)
	if err != nil {
		return nil, nil, err
	}
	client, err := sarama.NewClient([]string{first}, a.config(ctx))
	if errors.Is(err, sarama.ErrOutOfBrokers) {
		return nil, nil, &UnreachableError{Asked: a.bootstrap, Err: err}
	}
	if err != nil {
		return nil, nil, err
	}
	admin, err := sarama.NewClusterAdminFromClient(client)
	if err != nil {
		_ = client.Close()
		return nil, nil, err
	}
	return client, admin, nil
}

// answering returns the address of the broker that answers first. Sarama asks one after the other, and waits
// for each whose machine is off.
func (a *Admin) firstResponsive(ctx context.Context) (string, error) {
	type response struct {
		address string
		err     error
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	results := make(chan response, len(a.bootstrap))
	for _, address := range a.bootstrap {
		go func() {
			_, err := a.ControllerBy(ctx, address)
			results <- response{address, err}
		}()
	}
	var errs []error
	for range a.bootstrap {
		res := <-results
		if res.err == nil {
			return res.address, nil
		}
		errs = append(errs, res.err)
	}
	return "", &UnreachableError{Asked: a.bootstrap, Err: sarama.Wrap(sarama.ErrOutOfBrokers, errs...)}
}

// broken says that an error came from a connection and not from the cluster's
// answer. Sarama hands back a broker with a dead connection until it is closed.
func isConnectionError(err error) bool {
	var network net.Error
	return errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, net.ErrClosed) ||
		errors.Is(err, syscall.EPIPE) || errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.ECONNREFUSED) ||
		errors.Is(err, sarama.ErrNotConnected) || errors.Is(err, sarama.ErrClosedClient) ||
		errors.Is(err, sarama.ErrOutOfBrokers) || errors.Is(err, sarama.ErrBrokerNotAvailable) ||
		errors.As(err, &network)
}

// Client returns a separate client for writing and reading: it waits for each answer for
// the given time. It refreshes metadata only on request. Close it.
func (a *Admin) Client(ctx context.Context, response time.Duration) (sarama.Client, error) {
	own := &Admin{bootstrap: a.bootstrap, version: a.version, access: a.access}
	own.access.Answer = response
	return sarama.NewClient(own.bootstrap, own.config(ctx))
}

// CreateAssigned makes a topic whose replicas are where the assignment says, a list of
// brokers for each partition, the preferred leader first.
func (a *Admin) CreateAssigned(ctx context.Context, name string, assignment [][]int32, config map[string]string) error {
	detail := &sarama.TopicDetail{ // the counts follow from the assignment, and must not be said twice
		NumPartitions: -1, ReplicationFactor: -1, ReplicaAssignment: map[int32][]int32{}, ConfigEntries: map[string]*string{},
	}
	for i, replicas := range assignment {
		detail.ReplicaAssignment[int32(i)] = replicas
	}
	for k, v := range config {
		detail.ConfigEntries[k] = &v
	}
	return a.do(ctx, "creating topic "+name, func(_ sarama.Client, admin sarama.ClusterAdmin) error {
		return admin.CreateTopic(name, detail, false)
	})
}

// Extend adds partitions to a topic that has some, with replicas where the assignment says.
func (a *Admin) Extend(ctx context.Context, name string, current int, assignment [][]int32) error {
	return a.do(ctx, "adding partitions to topic "+name, func(_ sarama.Client, admin sarama.ClusterAdmin) error {
		return admin.CreatePartitions(name, int32(current+len(assignment)), assignment, false)
	})
}

// Watched has the features with which a cluster can be used while it changes: topics by request, and
// records of the current format. 0.8.2.1 has neither.
const Watched = kafka.AdminProtocol | kafka.Transactions

// CanBeWatched says that the cluster's version has that.
func (a *Admin) CanBeWatched() bool { return a.version.Features.Has(Watched) }

// Registry does what brokers take no request for before Kafka 0.10.1: an [Admin] of such a cluster
// leaves these calls to it. Package registry implements it.
type Registry interface {
	// ChangesTopics reports whether it can do more than read.
	ChangesTopics() bool
	View(ctx context.Context) (View, error)
	Describe(ctx context.Context, name string) (kafka.Topic, error)
	Create(ctx context.Context, t kafka.Topic) error
	Change(ctx context.Context, name string, c kafka.TopicChange) error
	Delete(ctx context.Context, name string) error
	// DeletionMark returns where a deletion is noted that may not have been carried out.
	DeletionMark(ctx context.Context, name string) (string, error)
	Elect(ctx context.Context, partitions map[string][]int32) error
}

// Mark is the path in ZooKeeper of a deletion that was asked for and that the brokers may
// not have carried out, empty where there is none: a topic that is there goes with its
// messages once they delete topics. Only versions without the admin protocol have it.
func (a *Admin) Mark(ctx context.Context, name string) (string, error) {
	if a.registry == nil {
		return "", nil
	}
	return a.registry.DeletionMark(ctx, name)
}

// answersOld asks a broker itself. It knows the others only once there is a topic.
func (a *Admin) pingLegacy(ctx context.Context, id int32) error {
	v, err := a.registry.View(ctx)
	if err != nil {
		return err
	}
	address, ok := v.Brokers[id]
	if !ok {
		return fmt.Errorf("kafka: broker %d: %w", id, sarama.ErrBrokerNotFound)
	}
	_, err = broker.WithConn(ctx, a.config(ctx), address, func(b *sarama.Broker) (*sarama.MetadataResponse, error) {
		return b.GetMetadata(sarama.NewMetadataRequest(a.access.Version, nil))
	})
	if err != nil {
		return fmt.Errorf("kafka: asking broker %d itself: %w", id, err)
	}
	return nil
}
