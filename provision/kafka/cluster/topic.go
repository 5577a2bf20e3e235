package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/remote/timeout"
)

// ExistingTopic is a topic in the cluster.
type ExistingTopic struct {
	kafka.Topic
	// ID distinguishes the topic from earlier ones with its name. It is empty before Kafka 2.8.
	ID string
}

// Describe returns the current state of a topic, or ErrNoTopic if it does not exist.
func (a *Admin) Describe(ctx context.Context, name string) (kafka.Topic, error) {
	found, err := a.Identify(ctx, name)
	return found.Topic, err
}

// Identify is like [Admin.Describe], but also returns the topic's ID.
func (a *Admin) Identify(ctx context.Context, name string) (ExistingTopic, error) {
	if a.registry != nil {
		found, err := a.registry.Describe(ctx, name)
		return ExistingTopic{Topic: found}, err
	}
	return a.descriptions.do(ctx, name, func(ctx context.Context, names []string) ([]ExistingTopic, []error) {
		return a.describe(ctx, "describing topics", false, names...)
	})
}

func topicID(t *sarama.TopicMetadata) string {
	if t.Uuid == (sarama.Uuid{}) {
		return ""
	}
	return adminapi.DirectoryID(t.Uuid).String()
}

// Topics returns the current state of the named topics, in the given order. It needs a few requests in total, or
// one lookup per topic before Kafka 0.10.1. A missing topic results in ErrNoTopic.
func (a *Admin) Topics(ctx context.Context, names ...string) ([]kafka.Topic, error) {
	if a.registry == nil {
		found, errs := a.describe(ctx, "describing topics", true, names...)
		all := make([]kafka.Topic, len(found))
		for i, t := range found {
			all[i] = t.Topic
		}
		return all, errors.Join(errs...)
	}
	var all []kafka.Topic
	for _, name := range names {
		t, err := a.registry.Describe(ctx, name)
		if err != nil {
			return nil, err
		}
		all = append(all, t)
	}
	return all, nil
}

// describe returns a topic and an error for each name, in the same order. Unless exact is set, it tolerates a controller that
// does not list the reassignments.
func (a *Admin) describe(ctx context.Context, what string, exact bool, names ...string) ([]ExistingTopic, []error) {
	all, errs := make([]ExistingTopic, len(names)), make([]error, len(names))
	err := a.do(ctx, what, func(client sarama.Client, admin sarama.ClusterAdmin) error {
		b, resp, err := a.topicMetadata(client, admin, names)
		if err != nil {
			return err
		}
		var targets map[string][]int32
		if slices.ContainsFunc(resp.Topics, mayBeMoving) {
			if targets, err = a.reassignmentTargets(ctx, b); err != nil && exact {
				return err
			}
			if b, resp, err = a.topicMetadata(client, admin, names); err != nil { // a reassignment may have just finished
				return err
			}
		}
		found := make([]string, len(resp.Topics))
		for i, t := range resp.Topics {
			found[i] = t.Name
		}
		overrides, err := adminapi.TopicOverrides(b, found...)
		if err != nil {
			return err
		}
		existing := map[string]ExistingTopic{}
		for i, t := range resp.Topics {
			topic := kafka.Topic{Name: t.Name, Config: overrides[i]}
			countPartitions(&topic, t.Partitions, targets)
			existing[t.Name] = ExistingTopic{topic, topicID(t)}
		}
		for i, name := range names {
			all[i], errs[i] = ExistingTopic{Topic: kafka.Topic{Name: name}}, kafka.ErrNoTopic
			if topic, exists := existing[name]; exists {
				all[i], errs[i] = topic, nil
			}
		}
		return nil
	})
	if err != nil { // do not return all or errs, which a late response may still write to
		return make([]ExistingTopic, len(names)), slices.Repeat([]error{err}, len(names))
	}
	return all, errs
}

// mayBeMoving reports whether a reassignment can inflate the topic's lowest replica count. A moving partition lists its old and
// new replicas, and some of them are not in sync.
func mayBeMoving(t *sarama.TopicMetadata) bool {
	return slices.ContainsFunc(t.Partitions, func(p *sarama.PartitionMetadata) bool { return len(p.Isr) < len(p.Replicas) })
}

// reassignmentsTimeout leaves time to describe a topic while the quorum has no leader.
const reassignmentsTimeout = 3 * time.Second

// reassignmentTargets returns the final replicas of the moving partitions.
func (a *Admin) reassignmentTargets(ctx context.Context, controller *sarama.Broker) (map[string][]int32, error) {
	ctx, cancel := timeout.Limit(ctx, reassignmentsTimeout)
	defer cancel()
	moving, err := a.access.Reassignments(ctx, controller.Addr())
	targets := map[string][]int32{}
	for _, r := range moving {
		targets[r.String()] = r.Target()
	}
	return targets, err
}

// countPartitions sets the topic's partition count and the replication factor that it has after any reassignments.
func countPartitions(t *kafka.Topic, partitions []*sarama.PartitionMetadata, targets map[string][]int32) {
	t.Partitions = int32(len(partitions))
	for i, p := range partitions {
		if n := int16(cmp.Or(len(targets[Partition{Topic: t.Name, ID: p.ID}.String()]), len(p.Replicas))); i == 0 || n < t.ReplicationFactor {
			t.ReplicationFactor = n
		}
	}
}

// Create creates a topic. If it already exists, Create returns sarama.ErrTopicAlreadyExists, and the caller
// decides whether to adopt it.
func (a *Admin) Create(ctx context.Context, t kafka.Topic) error {
	if a.registry != nil {
		return a.registry.Create(ctx, t)
	}
	return a.createClean(ctx, t.Name, t.Config, func() error {
		_, err := a.creations.do(ctx, t, a.create)
		return err
	})
}

func detailOf(t kafka.Topic) *sarama.TopicDetail {
	config := make(map[string]*string, len(t.Config))
	for k, v := range t.Config {
		config[k] = &v
	}
	return &sarama.TopicDetail{NumPartitions: t.Partitions, ReplicationFactor: t.ReplicationFactor, ConfigEntries: config}
}

// create creates several topics in one request.
func (a *Admin) create(ctx context.Context, topics []kafka.Topic) ([]struct{}, []error) {
	details := map[string]*sarama.TopicDetail{}
	assignments, unplaced := a.assignNewTopics(ctx, topics)
	for i, t := range topics {
		if unplaced[i] != nil {
			continue
		}
		details[t.Name] = detailOf(t)
		if assignments[i] != nil {
			setAssignment(details[t.Name], assignments[i])
		}
	}
	if len(details) == 0 {
		return make([]struct{}, len(topics)), unplaced
	}
	errs := make([]error, len(topics))
	retried := false
	err := a.change(ctx, "creating topic "+topics[0].Name, func(client sarama.Client, _ sarama.ClusterAdmin) error {
		results, err := adminapi.CreateTopics(client, details)
		for i, t := range topics {
			errs[i] = cmp.Or(unplaced[i], results[t.Name])
			if retried && errors.Is(errs[i], sarama.ErrTopicAlreadyExists) { // the first attempt succeeded but timed out
				errs[i] = nil
			}
		}
		retried = true
		return err
	})
	if err != nil { // do not return errs, which a late response may still write to
		return make([]struct{}, len(topics)), slices.Repeat([]error{err}, len(topics))
	}
	for i, t := range topics {
		if errs[i] != nil {
			errs[i] = fmt.Errorf("kafka: creating topic %s: %w", t.Name, errs[i])
		}
	}
	return make([]struct{}, len(topics)), errs
}

// Change applies the result of [kafka.Compare]: first the settings, then the new partitions. It validates the
// partition increase before changing anything.
func (a *Admin) Change(ctx context.Context, name string, c kafka.TopicChange) error {
	if a.registry != nil {
		return a.registry.Change(ctx, name, c)
	}
	add := func(validateOnly bool) error {
		v, err := a.View(ctx)
		if err != nil {
			return err
		}
		if err := a.checkNotMoving(ctx, name, len(v.Of(name))); err != nil {
			return err
		}
		a.readPlacement(ctx, &v)
		added, err := v.assignNewPartitions(name, int(c.Partitions)-len(v.Of(name)), a.version.UsesKRaft())
		if err != nil {
			return err
		}
		return a.change(ctx, fmt.Sprintf("increasing the partition count of topic %s to %d", name, c.Partitions), func(_ sarama.Client, admin sarama.ClusterAdmin) error {
			return admin.CreatePartitions(name, c.Partitions, added, validateOnly)
		})
	}
	if c.Partitions > 0 {
		if err := add(true); err != nil {
			return err
		}
	}
	if len(c.Set)+len(c.Unset) > 0 {
		err := a.change(ctx, "updating the configuration of topic "+name, func(client sarama.Client, _ sarama.ClusterAdmin) error {
			return adminapi.AlterViaAnyBroker(client, adminapi.Topic(name), adminapi.Change{Set: c.Set, Unset: c.Unset})
		})
		if err != nil {
			return err
		}
	}
	if c.Partitions == 0 {
		return nil
	}
	return add(false)
}

// ValidateCreate asks Kafka whether it accepts a new topic's name and settings. Old versions, whose topics are written to
// ZooKeeper, cannot tell.
func (a *Admin) ValidateCreate(ctx context.Context, t kafka.Topic) error {
	if a.registry != nil {
		return nil
	}
	return a.change(ctx, "validating topic "+t.Name, func(_ sarama.Client, admin sarama.ClusterAdmin) error {
		const validateOnly = true
		if err := admin.CreateTopic(t.Name, detailOf(t), validateOnly); !errors.Is(err, sarama.ErrInvalidReplicationFactor) {
			return err
		}
		return nil // Create may assign replicas to brokers that are down
	})
}

// ValidateSettings is like [Admin.ValidateCreate] for the settings of a change.
func (a *Admin) ValidateSettings(ctx context.Context, name string, c kafka.TopicChange) error {
	if a.registry != nil || len(c.Set)+len(c.Unset) == 0 {
		return nil
	}
	return a.change(ctx, "validating the configuration of topic "+name, func(_ sarama.Client, admin sarama.ClusterAdmin) error {
		b, err := admin.Controller()
		if err != nil {
			return err
		}
		const validateOnly = true
		return adminapi.Alter(b, adminapi.Topic(name), adminapi.Change{Set: c.Set, Unset: c.Unset}, validateOnly)
	})
}

// Delete deletes a topic and all of its messages. It succeeds if the topic does not exist.
func (a *Admin) Delete(ctx context.Context, name string) error {
	if a.registry != nil {
		return a.registry.Delete(ctx, name)
	}
	return a.deleteClean(ctx, name, func(ctx context.Context) error { return a.DeleteWithSettings(ctx, name) })
}

// DeleteWithSettings is like [Admin.Delete], but does not unset the topic's settings first, so a denial changes nothing.
func (a *Admin) DeleteWithSettings(ctx context.Context, name string) error {
	return a.change(ctx, "deleting topic "+name, func(_ sarama.Client, admin sarama.ClusterAdmin) error {
		if err := admin.DeleteTopic(name); !errors.Is(err, sarama.ErrUnknownTopicOrPartition) {
			return err
		}
		return nil
	})
}

// TopicReady is the health gate after a topic change. It checks that the topic has the desired partition count
// and that its replicas on live brokers are in sync. A broker that is down catches up when it returns.
func (a *Admin) TopicReady(ctx context.Context, t kafka.Topic) error {
	v, err := a.TopicView(ctx, t.Name)
	if err != nil {
		return err
	}
	if n := len(v.Partitions); n != int(t.Partitions) {
		return fmt.Errorf("topic %s has %d of %d partitions", t.Name, n, t.Partitions)
	}
	v.Partitions = v.With(func(p Partition) bool {
		return slices.ContainsFunc(p.Missing(), v.Registered)
	})
	return v.CheckPartitions().Err()
}

// SpreadLeaders makes each offline broker the preferred leader of one partition of a new topic, if another
// broker is the preferred leader of several. Kafka always puts offline brokers last in the replica list.
func (a *Admin) SpreadLeaders(ctx context.Context, topic string) error {
	v, err := a.TopicView(ctx, topic)
	if err != nil {
		return err
	}
	return a.reorderReplicas(ctx, v.Unled(topic))
}

// Unled picks one partition of the topic for each offline broker that is neither a preferred leader nor demoted,
// and returns it with that broker as the first replica.
func (v View) Unled(topic string) (changed []Partition) {
	partitions, leads, offline := v.Of(topic), map[int32]int{}, map[int32]bool{}
	for _, p := range partitions {
		leads[p.Replicas[0]]++
		for _, id := range p.Replicas {
			offline[id] = !v.Registered(id)
		}
	}
	for _, id := range slices.Sorted(maps.Keys(offline)) {
		if !offline[id] || leads[id] > 0 || v.Demoted(id) {
			continue
		}
		for i, p := range partitions {
			if first := p.Replicas[0]; leads[first] > 1 && slices.Contains(p.Replicas, id) {
				p.Replicas = slices.Insert(slices.DeleteFunc(slices.Clone(p.Replicas), func(other int32) bool { return other == id }), 0, id)
				leads[first], leads[id] = leads[first]-1, 1
				partitions[i], changed = p, append(changed, p)
				break
			}
		}
	}
	return changed
}

// TopicIDs returns the IDs of the cluster's topics, by name.
func (a *Admin) TopicIDs(ctx context.Context) (map[string]string, error) {
	ids := map[string]string{}
	err := a.do(ctx, "fetching topic ids", func(client sarama.Client, admin sarama.ClusterAdmin) error {
		_, resp, err := a.metadata(client, admin)
		if err != nil {
			return err
		}
		for _, t := range resp.Topics {
			if id := topicID(t); id != "" {
				ids[t.Name] = id
			}
		}
		return nil
	})
	return ids, err
}

// HoldMinISR lowers a running broker's min.insync.replicas to want, or pins its current value if want is
// higher.
func (a *Admin) HoldMinISR(ctx context.Context, id int32, want int) (lowered bool, err error) {
	err = a.do(ctx, fmt.Sprintf("updating %s on broker %d", kafka.MinISRKey, id), func(client sarama.Client, _ sarama.ClusterAdmin) error {
		current, err := brokerSettings(client, id, []string{kafka.MinISRKey})
		if err != nil {
			return err
		}
		value, lower := minISRToHold(current[kafka.MinISRKey], want)
		if value == 0 {
			return nil
		}
		if err = a.alter(ctx, client, id, map[string]string{kafka.MinISRKey: strconv.Itoa(value)}); err == nil {
			lowered = lower
		}
		return err
	})
	return lowered, err
}

// minISRToHold returns the min.insync.replicas value to set before a rolling restart, or 0 to leave it
// unchanged.
func minISRToHold(current effectiveSetting, want int) (value int, lower bool) {
	now, err := strconv.Atoi(current.value)
	switch {
	case err != nil || now == want || now < want && current.persistent:
		return 0, false
	case now > want:
		return want, true
	}
	return now, false
}
