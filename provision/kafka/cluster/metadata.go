package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/kafka/client/adminapi"
	"weir/provision/remote/timeout"
)

// View returns the state of the whole cluster. It queries the controller, which has the freshest metadata, and
// falls back to another broker if the controller does not respond.
func (a *Admin) View(ctx context.Context) (View, error) {
	if a.registry != nil {
		return a.registry.View(ctx)
	}
	if len(a.controllers) > 0 {
		return a.viewControllers(ctx)
	}
	return a.views.do(ctx, struct{}{}, func(ctx context.Context, callers []struct{}) ([]View, []error) {
		v, err := a.view(ctx)
		views, errs := make([]View, len(callers)), make([]error, len(callers))
		for i := range callers {
			views[i], errs[i] = v, err
			views[i].Brokers, views[i].Partitions = maps.Clone(v.Brokers), slices.Clone(v.Partitions)
		}
		return views, errs
	})
}

// view fetches a View without coalescing concurrent calls.
func (a *Admin) view(ctx context.Context) (View, error) {
	return query(ctx, a, "fetching cluster metadata", func(client sarama.Client, admin sarama.ClusterAdmin) (View, error) {
		ahead := a.readAhead(ctx, a.lastSource.Swap(nil))
		defer ahead.cancel()
		if err := refreshUnlessNew(client); err != nil {
			return View{}, err
		}
		if b := a.confirm(client, ahead); b != nil {
			a.lastSource.Store(ahead.source)
			return a.reader().Read(ctx, b, ahead.view, EligibleLeaders)
		}
		began := time.Now()
		b, resp, err := a.firstMetadata(client, admin)
		if err != nil {
			return View{}, err
		}
		v, err := a.completeView(ctx, b, resp, true)
		if err == nil && time.Since(began) < timeout.Scaled(ctx, aheadTimeout) {
			a.rememberSource(b, v)
		}
		return v, err
	})
}

// completeView adds the state that is missing from a broker's metadata response.
func (a *Admin) completeView(ctx context.Context, b *sarama.Broker, resp *sarama.MetadataResponse, withQuorum bool) (View, error) {
	v := ViewOf(resp)
	v.Partial = a.restricted
	if err := v.Err(); err != nil {
		return v, err
	}
	var complete View
	var quorumErr, readErr error
	var wg sync.WaitGroup
	withoutQuorum := v
	wg.Go(func() { complete, readErr = a.reader().Read(ctx, b, withoutQuorum, allParts) })
	if withQuorum && !a.restricted {
		quorumErr = a.fetchQuorum(ctx, b.Addr(), &v)
	}
	wg.Wait()
	complete.Controller, complete.Quorum = v.Controller, v.Quorum
	return complete, cmp.Or(quorumErr, readErr)
}

// metadata returns the first usable metadata response and the broker that sent it. It skips brokers that are
// still starting and have no metadata yet.
func (a *Admin) metadata(client sarama.Client, admin sarama.ClusterAdmin) (*sarama.Broker, *sarama.MetadataResponse, error) {
	if err := refreshUnlessNew(client); err != nil {
		return nil, nil, err
	}
	return a.firstMetadata(client, admin)
}

// firstMetadata is like metadata for a client that has just been refreshed.
func (a *Admin) firstMetadata(
	client sarama.Client, admin sarama.ClusterAdmin,
) (*sarama.Broker, *sarama.MetadataResponse, error) {
	brokers := client.Brokers()
	if controller, err := client.Controller(); err == nil {
		brokers = append([]*sarama.Broker{controller}, brokers...)
	}
	errs := []error{sarama.ErrOutOfBrokers}
	for _, b := range brokers {
		_ = b.Open(client.Config()) // no-op if already open; a failure surfaces in the next request
		resp, err := b.GetMetadata(sarama.NewMetadataRequest(a.access.Version, nil))
		if err == nil {
			err = checkMetadataLoaded(b, admin, resp)
		}
		if err == nil || a.tolerates(err) {
			return b, resp, nil
		}
		errs = append(errs, fmt.Errorf("broker %d at %s: %w", b.ID(), b.Addr(), err))
	}
	queried := make([]string, len(brokers))
	for i, b := range brokers {
		queried[i] = b.Addr()
	}
	return nil, nil, &UnreachableError{Addresses: queried, Err: errors.Join(errs...)}
}

// errNoBrokersKnown is returned for a starting broker that has no broker list yet (KAFKA-7924).
var errNoBrokersKnown = errors.New("the broker has not received the list of brokers yet")

// errNoTopicsKnown is returned for a starting broker that has the broker list but no topics yet. A new
// controller sends the brokers before the topics (KafkaController.onControllerFailover).
var errNoTopicsKnown = errors.New("the broker has not received topic metadata yet")

// conclusiveCreateErrors lists the CreateTopics errors which imply that the topic does not exist or that the
// caller lacks permission. Other errors can occur before Kafka checks for the topic. For example, a controller
// that just started has no live brokers and rejects even one replica (ZkAdminManager.createTopics).
var conclusiveCreateErrors = []error{sarama.ErrPolicyViolation, sarama.ErrTopicAuthorizationFailed, sarama.ErrClusterAuthorizationFailed}

// checkMetadataLoaded returns an error if a broker that just started does not have the cluster metadata yet. If
// the broker reports no topics but has logs on disk, a validate-only CreateTopics request checks whether those
// topics exist.
func checkMetadataLoaded(b *sarama.Broker, admin sarama.ClusterAdmin, resp *sarama.MetadataResponse) error {
	switch {
	case len(resp.Brokers) == 0:
		return errNoBrokersKnown
	case len(resp.Topics) > 0:
		return nil
	}
	dirs, err := adminapi.LogDirs(b)
	if err != nil {
		return err
	}
	for _, dir := range dirs {
		for _, t := range dir.Topics {
			const validateOnly = true
			err := admin.CreateTopic(t.Topic, &sarama.TopicDetail{NumPartitions: 1, ReplicationFactor: 1}, validateOnly)
			switch {
			case errors.Is(err, sarama.ErrTopicAlreadyExists):
				return errNoTopicsKnown
			case err != nil && !slices.ContainsFunc(conclusiveCreateErrors, func(e error) bool { return errors.Is(err, e) }):
				return fmt.Errorf("%w, and the controller could not confirm whether any topics exist: %w", errNoTopicsKnown, err)
			}
		}
	}
	return nil
}

// refresh updates the client's list of brokers and its controller. It ignores the errors that sarama returns
// for leaderless partitions, because a View is meant to show those.
func refresh(client sarama.Client) error {
	err := client.RefreshMetadata()
	if errors.Is(err, sarama.ErrLeaderNotAvailable) || errors.Is(err, sarama.ErrReplicaNotAvailable) {
		return nil
	}
	return err
}

// newClient is a client during the call that has connected it, and has thereby fetched the metadata.
type newClient struct{ sarama.Client }

func refreshUnlessNew(client sarama.Client) error {
	if _, isNew := client.(newClient); isNew {
		return nil
	}
	return refresh(client)
}

// ViewOf builds a View from a metadata response. Every [Part] is unknown until a [Reader] has read it.
// Unless [View.Err] is nil, partitions may be missing.
func ViewOf(m *sarama.MetadataResponse) View {
	v := View{Controller: m.ControllerID, Brokers: map[int32]string{}, Topics: map[string]Topic{}, unknown: allParts}
	if m.ClusterID != nil {
		v.ClusterID = *m.ClusterID
	}
	for _, b := range m.Brokers {
		v.Brokers[b.ID()] = b.Addr()
		v.SetRack(b.ID(), b.Rack())
	}
	for _, t := range m.Topics {
		topic := Topic{Internal: t.IsInternal}
		if t.Err != sarama.ErrNoError && t.Err != sarama.ErrLeaderNotAvailable {
			topic.Err = t.Err
		}
		v.Topics[t.Name] = topic
		for _, p := range t.Partitions {
			// Ignore the partition's error code, which only repeats what the leader and ISR show.
			v.Partitions = append(v.Partitions, Partition{
				Topic: t.Name, ID: p.ID, TopicID: t.Uuid, Leader: p.Leader, Replicas: p.Replicas, ISR: p.Isr, OfflineReplicas: p.OfflineReplicas, MinISR: 1,
			})
		}
	}
	v.Sort()
	return v
}

// PingBroker sends a metadata request directly to a broker's advertised listener. It returns an error if the
// broker does not respond or does not have the cluster metadata yet.
func (a *Admin) PingBroker(ctx context.Context, id int32) error {
	if a.registry != nil {
		return a.pingLegacy(ctx, id)
	}
	return a.do(ctx, fmt.Sprintf("contacting broker %d", id), func(client sarama.Client, admin sarama.ClusterAdmin) error {
		known, err := find(client, id)
		if err != nil {
			return err
		}
		// The client's own connection may predate a restart.
		_, err = adminapi.WithConn(ctx, a.config(ctx), known.Addr(), func(b *sarama.Broker) (any, error) {
			resp, err := b.GetMetadata(sarama.NewMetadataRequest(a.access.Version, nil))
			if err != nil {
				return nil, err
			}
			return nil, checkMetadataLoaded(b, admin, resp)
		})
		return err
	})
}

// Elect triggers a preferred leader election for the given partitions, keyed by topic. Package safety decides which may have one.
func (a *Admin) Elect(ctx context.Context, partitions map[string][]int32) error {
	if len(partitions) == 0 {
		return nil
	}
	if a.registry != nil {
		return a.registry.Elect(ctx, partitions)
	}
	return a.do(ctx, "electing preferred leaders", func(client sarama.Client, _ sarama.ClusterAdmin) error {
		return adminapi.Elect(client, sarama.PreferredElection, partitions)
	})
}

// Responds reports whether the broker at a host:port address responds within [ProbeTimeout].
func (a *Admin) Responds(ctx context.Context, address string) bool {
	ctx, cancel := timeout.Limit(ctx, ProbeTimeout)
	defer cancel()
	_, err := a.listBrokers(ctx, address)
	return err == nil
}

// batch coalesces concurrent calls into one request. A stack can have hundreds of topics, and the cluster
// handles a request for all of them as quickly as for one. The zero value is ready to use.
type batch[Q, A any] struct {
	// turn is held by the caller whose request is in flight.
	turn sync.Mutex

	mu    sync.Mutex
	queue []*pending[Q, A]
}

// pending holds one caller's query and, once available, its result.
type pending[Q, A any] struct {
	query  Q
	result A
	err    error
	done   bool
}

// do returns the result for query. request handles several queries at once and returns their results in order.
// It runs with the context of one caller; if that context is canceled, the other callers retry.
func (b *batch[Q, A]) do(ctx context.Context, query Q, request func(context.Context, []Q) ([]A, []error)) (A, error) {
	own := &pending[Q, A]{query: query}
	b.mu.Lock()
	b.queue = append(b.queue, own)
	b.mu.Unlock()

	b.turn.Lock()
	defer b.turn.Unlock()
	if own.done {
		return own.result, own.err
	}
	b.mu.Lock()
	all := b.queue
	b.queue = nil
	b.mu.Unlock()
	queries := make([]Q, len(all))
	for i, p := range all {
		queries[i] = p.query
	}
	results, errs := request(ctx, queries)
	cancelled := ctx.Err() != nil
	for i, p := range all {
		p.result, p.err, p.done = results[i], errs[i], !cancelled
		if cancelled && p != own {
			b.mu.Lock()
			b.queue = append(b.queue, p)
			b.mu.Unlock()
		}
	}
	return own.result, own.err
}

// Reassigning returns the sorted names, such as "topic-0", of the partitions that are being reassigned. It
// returns nil for versions before 2.4, which do not report reassignments.
func (a *Admin) Reassigning(ctx context.Context) ([]string, error) {
	if !a.version.Protocol.IsAtLeast(sarama.V2_4_0_0) {
		return nil, nil
	}
	const what = "listing partition reassignments"
	return query(ctx, a, what, func(client sarama.Client, admin sarama.ClusterAdmin) (moving []string, _ error) {
		controller, err := admin.Controller()
		if err != nil {
			return nil, err
		}
		found, err := a.access.Reassignments(ctx, controller.Addr())
		// In KRaft mode, the metadata names a random broker, which may be registered but unreachable, and every broker
		// forwards the request.
		for _, b := range client.Brokers() {
			if isConnectionError(err) && a.version.UsesKRaft() && b.ID() != controller.ID() {
				found, err = a.access.Reassignments(ctx, b.Addr())
			}
		}
		for _, r := range found {
			moving = append(moving, r.String())
		}
		slices.Sort(moving)
		return moving, err
	})
}
