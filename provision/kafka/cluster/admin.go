// Package cluster queries a running Kafka cluster and changes its topics, settings and voters.
//
// [Admin] speaks the Kafka protocol over any dialer. It returns the cluster's state as a [View], a plain value
// on which all checks operate.
//
// This package is not part of weir's public API.
package cluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/IBM/sarama"
	"github.com/cenkalti/backoff/v5"

	"weir/provision/kafka"
	"weir/provision/kafka/access"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/remote"
)

// requestTimeout is the timeout for one request. Creating a topic with many partitions can take several
// seconds.
const requestTimeout = 20 * time.Second

// Admin is an admin client for a cluster. It is safe for concurrent use, and serializes calls. If a connection
// breaks, as happens when a broker restarts, the next call reconnects.
type Admin struct {
	bootstrap []string
	version   kafka.Version
	access    adminapi.Access
	registry  Registry // nil if the brokers support the admin protocol
	ensemble  Registry // fallback when no broker responds; may be nil
	// controllers, if set, lists controller addresses to query instead of the brokers; see ForControllers.
	controllers []string
	machines    Machines
	restricted  bool // see Restrict

	// These coalesce concurrent calls into one request.
	views        batch[struct{}, View]
	topicViews   batch[string, View]
	descriptions batch[string, ExistingTopic]
	users        batch[string, access.User]
	creations    batch[kafka.Topic, struct{}]
	clocks       batch[struct{}, Clock]
	// sentinel names a topic that existed in the last listing of all topics. A starting broker reports every topic as
	// unknown, so that result is conclusive only in a response that also has an existing topic.
	sentinel atomic.Pointer[string]
	// lastSource is the source of the last view, or nil; see [Admin.readAhead].
	lastSource atomic.Pointer[source]

	mu     sync.Mutex
	client sarama.Client
	admin  sarama.ClusterAdmin
	// failed and reason record when and why connecting to the cluster last failed.
	failed time.Time
	reason error
}

// NewAdmin returns an Admin for the cluster at the given host:port bootstrap addresses. It connects on first
// use through dialer, or directly if dialer is nil.
//
// Versions without the admin protocol require a registry. For other versions it is optional, and used only when
// no broker responds.
func NewAdmin(bootstrap []string, version kafka.Version, dialer remote.Dialer, registry Registry) (*Admin, error) {
	a := &Admin{bootstrap: bootstrap, version: version, ensemble: registry}
	if !version.Features.Has(kafka.AdminProtocol) {
		if registry == nil || !registry.ChangesTopics() {
			return nil, fmt.Errorf("kafka %s has no admin API, so a ZooKeeper ensemble and a machine with the Kafka tools are required", version.Name)
		}
		a.registry = registry
	}
	if dialer == nil {
		dialer = &net.Dialer{}
	}
	a.access = adminapi.Access{Client: "weir", Version: version.Protocol, Negotiates: version.Negotiates, Dialer: dialer, Answer: requestTimeout}
	return a, nil
}

// Access returns the settings for connecting to individual brokers.
func (a *Admin) Access() adminapi.Access { return a.access }

// Version returns the cluster's Kafka version, restricted to its mode.
func (a *Admin) Version() kafka.Version { return a.version }

// Ensemble returns the registry that was passed to [NewAdmin].
func (a *Admin) Ensemble() Registry { return a.ensemble }

// Controllers returns the controller addresses that are queried instead of the brokers; see
// [Admin.ForControllers].
func (a *Admin) Controllers() []string { return slices.Clone(a.controllers) }

// config returns the sarama configuration for connections that outlive the call that opens them.
func (a *Admin) config(ctx context.Context) *sarama.Config {
	c := a.access.Config(context.WithoutCancel(ctx))
	// Callers poll with their own condition and deadline. Retrying here would only hide errors from them.
	c.Admin.Retry.Max, c.Admin.Retry.Backoff = 2, 200*time.Millisecond
	c.Metadata.Retry.Max = 0
	c.Metadata.RefreshFrequency = 0
	return c
}

// Close closes all connections. The Admin reconnects if it is used again.
func (a *Admin) Close() error {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.drop()
}

func (a *Admin) drop() error {
	if a.admin == nil {
		return nil
	}
	err := a.admin.Close() // also closes the client
	a.admin, a.client = nil, nil
	return err
}

// do runs op with a connected client. If op fails because a reused connection is broken, it is retried once on
// a new connection, since the broker may have restarted.
//
// Callers that were queued while a connection attempt failed receive the same error, so ten calls to an
// unreachable cluster take no longer than one. A config request that Kafka will keep rejecting results in a
// *backoff.PermanentError, which ends a gate.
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
	if err == nil {
		return nil
	}
	if a.admin == nil && ctx.Err() == nil {
		a.failed, a.reason = time.Now(), err
	}
	err = fmt.Errorf("kafka: %s: %w", what, err)
	if refused, ok := errors.AsType[*adminapi.RefusedError](err); ok && refused.Permanent() {
		return backoff.Permanent(err)
	}
	return err
}

// query is like do for an operation with a result. After an error, the result is zero, because a late response may still
// write to it.
func query[T any](ctx context.Context, a *Admin, what string, op func(sarama.Client, sarama.ClusterAdmin) (T, error)) (none T, _ error) {
	var result T
	if err := a.do(ctx, what, func(client sarama.Client, admin sarama.ClusterAdmin) (err error) {
		result, err = op(client, admin)
		return err
	}); err != nil {
		return none, err
	}
	return result, nil
}

// try runs op in a goroutine, because sarama does not support contexts. A canceled call returns immediately,
// and its connections are closed once op finishes.
func (a *Admin) try(ctx context.Context, op func(sarama.Client, sarama.ClusterAdmin) error) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	client, admin := a.client, a.admin
	done := make(chan error, 1)
	go func() {
		var err error
		if admin != nil {
			done <- op(client, admin)
			return
		}
		a.lastSource.Store(nil) // it may be the broker whose connection has failed
		client, admin, err = a.connect(ctx)
		if err == nil {
			err = op(newClient{client}, admin)
		}
		done <- err
	}()
	select {
	case err := <-done:
		a.client, a.admin = client, admin
		if isConnectionError(err) {
			_ = a.drop() // best effort; the connection is already broken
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
		return nil, nil, &UnreachableError{Addresses: a.bootstrap, Err: err}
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

// secondResponseTimeout is how long to wait for a second broker once one has responded. It is not scaled, because
// every connection waits that long if only one machine is running.
const secondResponseTimeout = 250 * time.Millisecond

// firstResponsive probes all bootstrap brokers in parallel and returns the address of the first to respond.
// Sarama would try them in sequence, and wait for a timeout on each machine that is down. It prefers the second if
// that one does not list the first, because a broker that is cut off from the controller keeps serving stale metadata.
func (a *Admin) firstResponsive(ctx context.Context) (string, error) {
	type response struct {
		address  string
		metadata *sarama.MetadataResponse
		err      error
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	results := make(chan response, len(a.bootstrap))
	for _, address := range a.bootstrap {
		go func() {
			metadata, err := a.listBrokers(ctx, address)
			results <- response{address, metadata, err}
		}()
	}
	var errs []error
	var first string
	var late <-chan time.Time
	for range a.bootstrap {
		select {
		case <-late:
			return first, nil
		case res := <-results:
			switch {
			case res.err != nil:
				errs = append(errs, res.err)
			case first == "":
				first, late = res.address, time.After(secondResponseTimeout)
			case listsHost(res.metadata, res.address) && !listsHost(res.metadata, first):
				return res.address, nil
			default:
				return first, nil
			}
		}
	}
	if first != "" {
		return first, nil
	}
	return "", &UnreachableError{Addresses: a.bootstrap, Err: sarama.Wrap(sarama.ErrOutOfBrokers, errs...)}
}

// listsHost reports whether the metadata has a broker on the host of an address. The port can belong to another listener.
func listsHost(m *sarama.MetadataResponse, address string) bool {
	host := address[:strings.LastIndexByte(address, ':')+1]
	return slices.ContainsFunc(m.Brokers, func(b *sarama.Broker) bool { return strings.HasPrefix(b.Addr(), host) })
}

// isConnectionError reports whether err comes from the connection rather than from a broker's response. Sarama
// keeps returning a broker with a dead connection until it is closed.
func isConnectionError(err error) bool {
	var network net.Error
	return errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, net.ErrClosed) ||
		errors.Is(err, syscall.EPIPE) || errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.ECONNREFUSED) ||
		errors.Is(err, sarama.ErrNotConnected) || errors.Is(err, sarama.ErrClosedClient) ||
		errors.Is(err, sarama.ErrOutOfBrokers) || errors.Is(err, sarama.ErrBrokerNotAvailable) ||
		errors.As(err, &network)
}

// Client returns a separate client for producing and consuming, with the given response timeout. It refreshes
// metadata only on request. The caller must close it.
func (a *Admin) Client(ctx context.Context, response time.Duration) (sarama.Client, error) {
	own := &Admin{bootstrap: a.bootstrap, version: a.version, access: a.access}
	own.access.Answer = response
	return sarama.NewClient(own.bootstrap, own.config(ctx))
}

// CreateAssigned creates a topic with an explicit replica assignment: a list of broker IDs for each partition,
// starting with the preferred leader.
func (a *Admin) CreateAssigned(ctx context.Context, name string, assignment [][]int32, config map[string]string) error {
	detail := &sarama.TopicDetail{ConfigEntries: map[string]*string{}}
	setAssignment(detail, assignment)
	for k, v := range config {
		detail.ConfigEntries[k] = &v
	}
	return a.createClean(ctx, name, config, func() error {
		return a.do(ctx, "creating topic "+name, func(_ sarama.Client, admin sarama.ClusterAdmin) error {
			return admin.CreateTopic(name, detail, false)
		})
	})
}

// Extend adds partitions with the given replica assignment to a topic whose partition count is current.
func (a *Admin) Extend(ctx context.Context, name string, current int, assignment [][]int32) error {
	if err := a.checkNotMoving(ctx, name, current); err != nil {
		return err
	}
	return a.do(ctx, "adding partitions to topic "+name, func(_ sarama.Client, admin sarama.ClusterAdmin) error {
		return admin.CreatePartitions(name, int32(current+len(assignment)), assignment, false)
	})
}

// CanaryFeatures is the set of features that the canary needs during a change: topic management through the admin API
// and the current record format. Kafka 0.8.2.1 has neither.
const CanaryFeatures = kafka.AdminProtocol | kafka.Transactions

// SupportsCanary reports whether the cluster's version has the [Watched] features.
func (a *Admin) SupportsCanary() bool { return a.version.Features.Has(CanaryFeatures) }

// Registry performs the admin operations that brokers before Kafka 0.10.1 have no API for. An [Admin] for such
// a cluster delegates to it. Package registry implements it.
type Registry interface {
	// ChangesTopics reports whether the registry can modify topics, rather than only read them.
	ChangesTopics() bool
	View(ctx context.Context) (View, error)
	Describe(ctx context.Context, name string) (kafka.Topic, error)
	Create(ctx context.Context, t kafka.Topic) error
	Change(ctx context.Context, name string, c kafka.TopicChange) error
	Delete(ctx context.Context, name string) error
	// DeletionMark returns the znode that marks the topic for deletion, if there is one.
	DeletionMark(ctx context.Context, name string) (string, error)
	Elect(ctx context.Context, partitions map[string][]int32) error
}

// Mark returns the ZooKeeper path of a pending deletion of the topic, or "" if there is none. A marked topic is
// deleted with all of its messages as soon as the brokers have topic deletion enabled. Only versions without
// the admin protocol have such marks.
func (a *Admin) Mark(ctx context.Context, name string) (string, error) {
	if a.registry == nil {
		return "", nil
	}
	return a.registry.DeletionMark(ctx, name)
}

// pingLegacy sends a metadata request directly to a pre-0.10.1 broker. It ignores the broker list in the
// response, which stays empty until a topic exists.
func (a *Admin) pingLegacy(ctx context.Context, id int32) error {
	v, err := a.registry.View(ctx)
	if err != nil {
		return err
	}
	address, ok := v.Brokers[id]
	if !ok {
		return fmt.Errorf("kafka: broker %d: %w", id, sarama.ErrBrokerNotFound)
	}
	_, err = adminapi.WithConn(ctx, a.config(ctx), address, func(b *sarama.Broker) (*sarama.MetadataResponse, error) {
		return b.GetMetadata(sarama.NewMetadataRequest(a.access.Version, nil))
	})
	if err != nil {
		return fmt.Errorf("kafka: contacting broker %d: %w", id, err)
	}
	return nil
}
