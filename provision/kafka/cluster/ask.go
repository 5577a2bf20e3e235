package cluster

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"sync"

	"github.com/IBM/sarama"

	"weir/provision/broker"
	"weir/provision/kafka"
)

// View asks for everything: the controller, whose metadata is the freshest, or
// another broker where that one does not answer.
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

// view is View for one caller.
func (a *Admin) view(ctx context.Context) (View, error) {
	var v View
	err := a.do(ctx, "asking for the cluster's state", func(client sarama.Client, admin sarama.ClusterAdmin) error {
		broker, resp, err := a.metadata(client, admin)
		if err != nil {
			return err
		}
		if v, err = ViewOf(resp); err != nil {
			return err
		}
		if err := a.fetchQuorum(ctx, broker.Addr(), &v); err != nil {
			return err
		}
		if err := v.readMinISR(broker, a.version); err != nil {
			return err
		}
		return a.fetchEligible(ctx, broker.Addr(), &v)
	})
	if err != nil { // an answer that comes too late may still be written to v
		return View{}, err
	}
	return v, nil
}

// metadata returns the answer of the first broker that has one, and that broker. A broker
// that is starting and does not know the cluster's metadata yet does not count.
func (a *Admin) metadata(client sarama.Client, admin sarama.ClusterAdmin) (*sarama.Broker, *sarama.MetadataResponse, error) {
	if err := refresh(client); err != nil {
		return nil, nil, err
	}
	brokers := client.Brokers()
	if controller, err := client.Controller(); err == nil {
		brokers = append([]*sarama.Broker{controller}, brokers...)
	}
	errs := []error{sarama.ErrOutOfBrokers}
	for _, b := range brokers {
		_ = b.Open(client.Config()) // one that is open stays so; what fails shows below
		resp, err := b.GetMetadata(sarama.NewMetadataRequest(a.access.Version, nil))
		if err == nil {
			err = checkMetadataLoaded(b, admin, resp)
		}
		if err == nil {
			return b, resp, nil
		}
		errs = append(errs, fmt.Errorf("broker %d at %s: %w", b.ID(), b.Addr(), err))
	}
	queried := make([]string, len(brokers))
	for i, b := range brokers {
		queried[i] = b.Addr()
	}
	return nil, nil, &UnreachableError{Asked: queried, Err: errors.Join(errs...)}
}

// errNoBrokersKnown is a broker's state while it starts (KAFKA-7924).
var errNoBrokersKnown = errors.New("it knows no brokers yet")

// errNoTopicsKnown is the state after that: a new controller tells brokers of each other
// before it tells them of topics (KafkaController.onControllerFailover).
var errNoTopicsKnown = errors.New("it knows no topics yet")

// behindTheLook are the errors that say that a topic does not exist, or that the caller
// lacks a permission. Other errors can come before Kafka looks for the topic: a controller
// that has just started knows of no brokers, and refuses even a single replica
// (ZkAdminManager.createTopics).
var conclusiveCreateErrors = []error{sarama.ErrPolicyViolation, sarama.ErrTopicAuthorizationFailed, sarama.ErrClusterAuthorizationFailed}

// told returns an error where a broker that has just started does not have the metadata
// yet. Where it reports no topics and has logs of some, the controller is asked whether
// these could be created.
func checkMetadataLoaded(b *sarama.Broker, admin sarama.ClusterAdmin, resp *sarama.MetadataResponse) error {
	switch {
	case len(resp.Brokers) == 0:
		return errNoBrokersKnown
	case len(resp.Topics) > 0:
		return nil
	}
	dirs, err := broker.LogDirs(b)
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
				return fmt.Errorf("%w, and the controller does not say whether there are any: %w", errNoTopicsKnown, err)
			}
		}
	}
	return nil
}

// refresh makes the client learn brokers and controller. That some partitions
// have no leader, which sarama reports as a failure, is what a view is to show.
func refresh(client sarama.Client) error {
	err := client.RefreshMetadata()
	if errors.Is(err, sarama.ErrLeaderNotAvailable) || errors.Is(err, sarama.ErrReplicaNotAvailable) {
		return nil
	}
	return err
}

// ViewOf takes a View from a broker's metadata. It does not tell
// min.insync.replicas, which is taken to be 1: ask [Admin.View] where that
// matters. The error is one of a topic.
func ViewOf(m *sarama.MetadataResponse) (View, error) {
	v := View{Controller: m.ControllerID, Brokers: map[int32]string{}}
	if m.ClusterID != nil {
		v.ClusterID = *m.ClusterID
	}
	for _, b := range m.Brokers {
		v.Brokers[b.ID()] = b.Addr()
		v.SetRack(b.ID(), b.Rack())
	}
	for _, t := range m.Topics {
		if t.Err != sarama.ErrNoError && t.Err != sarama.ErrLeaderNotAvailable {
			return View{}, fmt.Errorf("topic %s: %w", t.Name, t.Err)
		}
		for _, p := range t.Partitions {
			// A partition's own error repeats what leader and ISR say.
			v.Partitions = append(v.Partitions, Partition{
				Topic: t.Name, ID: p.ID, TopicID: t.Uuid, Leader: p.Leader, Replicas: p.Replicas, ISR: p.Isr, MinISR: 1,
			})
		}
	}
	v.Sort()
	return v, nil
}

// readMinISR asks for the setting of all topics in one request.
func (v *View) readMinISR(b *sarama.Broker, version kafka.Version) error {
	var queried []broker.ConfigQuery
	for _, p := range v.Partitions {
		if n := len(queried); n == 0 || queried[n-1].Subject.Name != p.Topic {
			queried = append(queried, broker.ConfigQuery{Subject: broker.Topic(p.Topic), Names: []string{kafka.MinISRKey}})
		}
	}
	results, err := broker.Settings(b, queried...)
	if err != nil {
		return err
	}
	minISR := map[string]int{}
	for _, a := range results {
		if a.Err != nil {
			return a.Err
		}
		for _, c := range a.Settings {
			if n, err := strconv.Atoi(c.Value); err == nil && c.Name == kafka.MinISRKey {
				minISR[a.Subject.Name] = n
			}
		}
	}
	for i, p := range v.Partitions {
		n, ok := minISR[p.Topic]
		if !ok {
			return fmt.Errorf("topic %s: the cluster does not report its %s", p.Topic, kafka.MinISRKey)
		}
		v.Partitions[i].MinISR = version.InSync(n, len(p.Replicas))
	}
	return nil
}

// Answers asks one broker itself, by its advertised listener, and returns the
// error where it does not answer or does not know its cluster.
func (a *Admin) Answers(ctx context.Context, id int32) error {
	if a.registry != nil {
		return a.pingLegacy(ctx, id)
	}
	return a.do(ctx, fmt.Sprintf("asking broker %d itself", id), func(client sarama.Client, admin sarama.ClusterAdmin) error {
		// A connection from before a restart is of no worth.
		if err := client.RefreshBrokers(a.bootstrap); err != nil {
			return err
		}
		if err := refresh(client); err != nil {
			return err
		}
		broker, err := client.Broker(id)
		if err != nil {
			return err
		}
		resp, err := broker.GetMetadata(sarama.NewMetadataRequest(a.access.Version, nil))
		if err != nil {
			return err
		}
		return checkMetadataLoaded(broker, admin, resp)
	})
}

// ElectPreferred gives the partitions back to their preferred leaders where
// those are in sync. Nothing to move is no error.
func (a *Admin) ElectPreferred(ctx context.Context) error {
	v, err := a.View(ctx)
	if err != nil {
		return err
	}
	return a.Elect(ctx, v.Unpreferred())
}

// Elect has the preferred leaders of these partitions, by topic, lead them again.
func (a *Admin) Elect(ctx context.Context, partitions map[string][]int32) error {
	if len(partitions) == 0 {
		return nil
	}
	if a.registry != nil {
		return a.registry.Elect(ctx, partitions)
	}
	return a.do(ctx, "electing preferred leaders", func(client sarama.Client, _ sarama.ClusterAdmin) error {
		return broker.Elect(client, sarama.PreferredElection, partitions)
	})
}

// batch joins the questions that callers ask at the same time into one request: a stack may have
// hundreds of topics, and a cluster answers for all as quickly as for one. The zero value is ready.
type batch[Q, A any] struct {
	// turn belongs to the caller whose request is under way.
	turn sync.Mutex

	mu    sync.Mutex
	queue []*pending[Q, A]
}

// pending is the question of one caller, and the answer once there is one.
type pending[Q, A any] struct {
	query  Q
	result A
	err    error
	done   bool
}

// ask returns the answer to a question. request answers several, in their order; it runs with the
// context of one of the callers, and the others ask again if that ends.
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

// Reassigning are the partitions whose replicas are being moved, "topic-0",
// sorted. Versions that do not tell (before 2.4) have none.
func (a *Admin) Reassigning(ctx context.Context) ([]string, error) {
	if !a.version.Protocol.IsAtLeast(sarama.V2_4_0_0) {
		return nil, nil
	}
	var moving []string
	err := a.do(ctx, "asking what is being moved", func(_ sarama.Client, admin sarama.ClusterAdmin) error {
		controller, err := admin.Controller()
		if err != nil {
			return err
		}
		found, err := a.access.Reassigning(ctx, controller.Addr())
		moving = nil
		for topic, partitions := range found {
			for _, id := range partitions {
				moving = append(moving, fmt.Sprintf("%s-%d", topic, id))
			}
		}
		slices.Sort(moving)
		return err
	})
	return moving, err
}
