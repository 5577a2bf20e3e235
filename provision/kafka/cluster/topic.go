package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/IBM/sarama"

	"weir/provision/broker"
	"weir/provision/kafka"
)

// Describe returns a topic as it is; where there is none the error is ErrNoTopic.
func (a *Admin) Describe(ctx context.Context, name string) (kafka.Topic, error) {
	if a.registry != nil {
		return a.registry.Describe(ctx, name)
	}
	return a.descriptions.do(ctx, name, func(ctx context.Context, names []string) ([]kafka.Topic, []error) {
		found, errs := a.describe(ctx, "describing topic "+name, names...)
		return found, errs
	})
}

// Topics returns topics as they are, in the order of their names as given, with two
// questions to the cluster for all of them; before 0.10.1 it is asked for each. One that
// is not there is ErrNoTopic.
func (a *Admin) Topics(ctx context.Context, names ...string) ([]kafka.Topic, error) {
	if a.registry == nil {
		all, errs := a.describe(ctx, "describing the topics", names...)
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

// describe returns the topics, each with its own error, in the order of their names.
func (a *Admin) describe(ctx context.Context, what string, names ...string) ([]kafka.Topic, []error) {
	all, errs := make([]kafka.Topic, len(names)), make([]error, len(names))
	err := a.do(ctx, what, func(client sarama.Client, admin sarama.ClusterAdmin) error {
		b, resp, err := a.metadata(client, admin)
		if err != nil {
			return err
		}
		var found []string
		for n, name := range names {
			all[n], errs[n] = kafka.Topic{Name: name}, kafka.ErrNoTopic
			for _, t := range resp.Topics {
				if t.Name == name {
					countPartitions(&all[n], t.Partitions)
					found, errs[n] = append(found, name), nil
				}
			}
		}
		results, err := broker.TopicOverrides(b, found...)
		for i, config := range results {
			for n, name := range names {
				if name == found[i] {
					all[n].Config = config
				}
			}
		}
		return err
	})
	if err != nil { // an answer that comes too late may still be written to the others
		return make([]kafka.Topic, len(names)), slices.Repeat([]error{err}, len(names))
	}
	return all, errs
}

// countPartitions fills in how many partitions a topic has, and how many replicas.
func countPartitions(t *kafka.Topic, partitions []*sarama.PartitionMetadata) {
	t.Partitions = int32(len(partitions))
	for i, p := range partitions {
		if n := int16(len(p.Replicas)); i == 0 || n < t.ReplicationFactor {
			t.ReplicationFactor = n
		}
	}
}

// Create makes a topic. One that exists is sarama.ErrTopicAlreadyExists: the
// caller decides whether to adopt it.
func (a *Admin) Create(ctx context.Context, t kafka.Topic) error {
	if a.registry != nil {
		return a.registry.Create(ctx, t)
	}
	_, err := a.creations.do(ctx, t, a.create)
	return err
}

// create makes several topics with one request.
func (a *Admin) create(ctx context.Context, topics []kafka.Topic) ([]struct{}, []error) {
	details := map[string]*sarama.TopicDetail{}
	for _, t := range topics {
		config := make(map[string]*string, len(t.Config))
		for k, v := range t.Config {
			config[k] = &v
		}
		details[t.Name] = &sarama.TopicDetail{NumPartitions: t.Partitions, ReplicationFactor: t.ReplicationFactor, ConfigEntries: config}
	}
	errs := make([]error, len(topics))
	retried := false
	err := a.change(ctx, "creating topic "+topics[0].Name, func(client sarama.Client, _ sarama.ClusterAdmin) error {
		results, err := broker.CreateTopics(client, details)
		for i, t := range topics {
			errs[i] = results[t.Name]
			if retried && errors.Is(errs[i], sarama.ErrTopicAlreadyExists) { // it was made, and the answer came too late
				errs[i] = nil
			}
		}
		retried = true
		return err
	})
	if err != nil { // as in describe
		return make([]struct{}, len(topics)), slices.Repeat([]error{err}, len(topics))
	}
	for i, t := range topics {
		if errs[i] != nil {
			errs[i] = fmt.Errorf("kafka: creating topic %s: %w", t.Name, errs[i])
		}
	}
	return make([]struct{}, len(topics)), errs
}

// Change carries out what Compare found: first the settings, then the partitions. Partitions that
// cannot be added are refused before anything is changed.
func (a *Admin) Change(ctx context.Context, name string, c kafka.TopicChange) error {
	if a.registry != nil {
		return a.registry.Change(ctx, name, c)
	}
	add := func(validateOnly bool) error {
		v, err := a.View(ctx)
		if err != nil {
			return err
		}
		a.ReadCordons(ctx, &v)
		added := v.assignNewPartitions(name, int(c.Partitions)-len(v.Of(name)))
		return a.change(ctx, fmt.Sprintf("raising topic %s to %d partitions", name, c.Partitions), func(_ sarama.Client, admin sarama.ClusterAdmin) error {
			return admin.CreatePartitions(name, c.Partitions, added, validateOnly)
		})
	}
	if c.Partitions > 0 {
		if err := add(true); err != nil {
			return err
		}
	}
	if len(c.Set)+len(c.Unset) > 0 {
		err := a.change(ctx, "changing the settings of topic "+name, func(client sarama.Client, _ sarama.ClusterAdmin) error {
			return broker.AlterByAny(client, broker.Topic(name), broker.Change{Set: c.Set, Unset: c.Unset})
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

// Delete removes a topic and all of its messages. One that is not there is no error.
func (a *Admin) Delete(ctx context.Context, name string) error {
	if a.registry != nil {
		return a.registry.Delete(ctx, name)
	}
	return a.change(ctx, "deleting topic "+name, func(_ sarama.Client, admin sarama.ClusterAdmin) error {
		if err := admin.DeleteTopic(name); !errors.Is(err, sarama.ErrUnknownTopicOrPartition) {
			return err
		}
		return nil
	})
}

// TopicReady is the gate after a change of a topic: it has the partitions that it should, and
// replicas are in sync on all brokers that serve. One that is off copies them when it is back.
func (a *Admin) TopicReady(ctx context.Context, t kafka.Topic) error {
	v, err := a.View(ctx)
	if err != nil {
		return err
	}
	v.Partitions = v.Of(t.Name)
	if n := len(v.Partitions); n != int(t.Partitions) {
		return fmt.Errorf("topic %s has %d of %d partitions", t.Name, n, t.Partitions)
	}
	v.Partitions = v.With(func(p Partition) bool {
		return slices.ContainsFunc(p.Replicas, func(id int32) bool {
			_, live := v.Brokers[id]
			return live && !slices.Contains(p.ISR, id)
		})
	})
	return v.CheckPartitions().Err()
}

// SpreadLeaders makes each broker that is off the preferred leader of one of a new topic's partitions,
// where others are that of several: Kafka names brokers that are off last among the replicas.
func (a *Admin) SpreadLeaders(ctx context.Context, topic string) error {
	v, err := a.View(ctx)
	if err != nil {
		return err
	}
	return a.reorderReplicas(ctx, v.Unled(topic))
}

// Unled returns a partition of the topic for each broker that is off and the preferred leader of none, with that
// broker as the first of its replicas.
func (v View) Unled(topic string) (changed []Partition) {
	partitions, leads, offline := v.Of(topic), map[int32]int{}, map[int32]bool{}
	for _, p := range partitions {
		leads[p.Replicas[0]]++
		for _, id := range p.Replicas {
			_, live := v.Brokers[id]
			offline[id] = !live
		}
	}
	for _, id := range slices.Sorted(maps.Keys(offline)) {
		if !offline[id] || leads[id] > 0 {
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

// TopicIDs returns the ids of the cluster's topics, by name.
func (a *Admin) TopicIDs(ctx context.Context) (map[string]string, error) {
	ids := map[string]string{}
	err := a.do(ctx, "asking for the topics' ids", func(client sarama.Client, admin sarama.ClusterAdmin) error {
		_, resp, err := a.metadata(client, admin)
		if err != nil {
			return err
		}
		for _, t := range resp.Topics {
			if t.Uuid != (sarama.Uuid{}) {
				ids[t.Name] = broker.DirectoryID(t.Uuid).String()
			}
		}
		return nil
	})
	return ids, err
}

// more says where further partitions of a topic go, the preferred leader first: to the brokers
// that have fewest of it, and to racks apart. Kafka itself goes on from the topic's first
// partition, which can leave a broker without any. It is nil where too few brokers run: Kafka
// refuses that with its own words.
func (v View) assignNewPartitions(topic string, partitions int) [][]int32 {
	leads, replicas, all := map[int32]int{}, map[int32]int{}, map[int32]int{}
	factor := 0
	for _, p := range v.Partitions {
		for i, id := range p.Replicas {
			all[id]++
			if p.Topic != topic {
				continue
			}
			replicas[id]++
			if i == 0 {
				leads[id]++
			}
			factor = max(factor, i+1)
		}
	}
	if factor == 0 || factor > len(v.Assignable()) {
		return nil
	}
	var added [][]int32
	for range partitions {
		var to []int32
		for range factor {
			free := slices.DeleteFunc(v.Assignable(), func(id int32) bool { return slices.Contains(to, id) })
			id := slices.MinFunc(free, func(a, b int32) int {
				first := 0
				if len(to) == 0 {
					first = cmp.Compare(leads[a], leads[b])
				}
				return cmp.Or(first, cmp.Compare(v.sameRackCount(a, to), v.sameRackCount(b, to)), cmp.Compare(replicas[a], replicas[b]), cmp.Compare(all[a], all[b]), cmp.Compare(a, b))
			})
			to = append(to, id)
			replicas[id]++
			all[id]++
		}
		leads[to[0]]++
		added = append(added, to)
	}
	return added
}

// neighbours counts those of these brokers that share a rack with another one.
func (v View) sameRackCount(of int32, brokers []int32) (n int) {
	for _, id := range brokers {
		if v.Racks[of] != "" && v.Racks[id] == v.Racks[of] {
			n++
		}
	}
	return n
}

// HoldMinISR has a running broker take a lower min.insync.replicas, or keep the one that it has
// where want is higher.
func (a *Admin) HoldMinISR(ctx context.Context, id int32, want int) (lowered bool, err error) {
	err = a.do(ctx, fmt.Sprintf("changing %s of broker %d", kafka.MinISRKey, id), func(client sarama.Client, _ sarama.ClusterAdmin) error {
		current, err := brokerSettings(client, id, []string{kafka.MinISRKey})
		if err != nil {
			return err
		}
		value, lower := minISRToHold(current[kafka.MinISRKey], want)
		if value == 0 {
			return nil
		}
		if err = a.alter(client, id, map[string]string{kafka.MinISRKey: strconv.Itoa(value)}); err == nil {
			lowered = lower
		}
		return err
	})
	return lowered, err
}

// held returns the value that a broker gets before restarts: 0 leaves it.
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
