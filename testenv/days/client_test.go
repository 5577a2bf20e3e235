package days

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// requestTimeout bounds one observation, write or read of the whole cluster. The callers retry.
const requestTimeout = 15 * time.Second

// client is the independent Kafka client.
type client struct {
	*kadm.Client
	raw *kgo.Client
}

// withClient calls use with a new client, because a cached one would remember deleted topics and stopped brokers.
func withClient(ctx context.Context, seeds []string, use func(context.Context, client) error, options ...kgo.Opt) error {
	raw, err := kgo.NewClient(append(options, kgo.SeedBrokers(seeds...), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.DisableClientMetrics(),
		kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.DisableIdempotentWrite(), kgo.RecordRetries(3), kgo.ProducerLinger(0),
		kgo.MetadataMinAge(100*time.Millisecond))...)
	if err != nil {
		return err
	}
	defer raw.Close()
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	return use(ctx, client{kadm.NewClient(raw), raw})
}

// observation is the state of the cluster, apart from its records.
type observation struct {
	facts   facts
	brokers []int32
	// replicas holds the assignments, which include both the old and the new brokers during a move.
	replicas map[partition][]int32
	// online lists the partitions that have a leader.
	online []partition
	moving bool
}

func (c client) observe(ctx context.Context) (observation, error) {
	m, err := c.Metadata(ctx)
	if err != nil {
		return observation{}, err
	}
	o := observation{facts: facts{}, brokers: m.Brokers.NodeIDs(), replicas: map[partition][]int32{}}
	maps.DeleteFunc(m.Topics, func(name string, _ kadm.TopicDetail) bool { return !slices.Contains(topicNames, name) })
	if err := c.observeTopics(ctx, &o, m.Topics); err != nil {
		return o, err
	}
	return o, errors.Join(c.observeSettings(ctx, o, m.Topics.Names()), c.observeGroups(ctx, o))
}

func (c client) observeTopics(ctx context.Context, o *observation, topics kadm.TopicDetails) error {
	moves, err := c.ListPartitionReassignments(ctx, topics.TopicsSet())
	if err != nil {
		return err
	}
	for _, t := range topics.Sorted() {
		counts := map[int32]string{}
		for _, p := range t.Partitions.Sorted() {
			counts[p.Partition] = strconv.Itoa(len(p.Replicas))
			if move, found := moves[t.Topic][p.Partition]; found {
				counts[p.Partition], o.moving = strconv.Itoa(len(move.Replicas)-len(move.RemovingReplicas)), true
			}
			o.replicas[partition{t.Topic, p.Partition}] = p.Replicas
			if slices.Contains(o.brokers, p.Leader) {
				o.online = append(o.online, partition{t.Topic, p.Partition})
			}
		}
		o.facts.set(strconv.Itoa(len(t.Partitions)), "topic", t.Topic, "partitions")
		o.facts.set(agreed("partition", counts), "topic", t.Topic, "replicas")
	}
	return nil
}

// agreed returns the common value, or lists all values if they differ.
func agreed(kind string, values map[int32]string) string {
	if distinct := slices.Compact(slices.Sorted(maps.Values(values))); len(distinct) == 1 {
		return distinct[0]
	}
	var all []string
	for _, id := range slices.Sorted(maps.Keys(values)) {
		all = append(all, fmt.Sprintf("%s on %s %d", cmp.Or(values[id], "unset"), kind, id))
	}
	return strings.Join(all, ", ")
}

// observeSettings queries every broker, because each has its own copy of the settings.
func (c client) observeSettings(ctx context.Context, o observation, topics []string) error {
	byBroker, keys := map[int32]facts{}, facts{}
	for _, id := range o.brokers {
		f, err := c.settingsOn(ctx, id, topics)
		if err != nil {
			return fmt.Errorf("describe the settings on broker %d: %w", id, err)
		}
		byBroker[id] = f
		maps.Copy(keys, f)
	}
	for k, value := range keys {
		if values := map[int32]string{}; strings.HasSuffix(k, "/"+perBrokerSetting) {
			o.facts[k] = value
		} else {
			for id, f := range byBroker {
				values[id] = f[k]
			}
			o.facts[k] = agreed("broker", values)
		}
	}
	return nil
}

func (c client) settingsOn(ctx context.Context, id int32, topics []string) (facts, error) {
	request := kmsg.NewPtrDescribeConfigsRequest()
	request.Resources = []kmsg.DescribeConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeBroker, ResourceName: fmt.Sprint(id),
		ConfigNames: append(names(clusterSettings), perBrokerSetting, fileSetting),
	}}
	for _, name := range topics {
		request.Resources = append(request.Resources,
			kmsg.DescribeConfigsRequestResource{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: name, ConfigNames: names(topicSettings)})
	}
	response, err := request.RequestWith(ctx, c.raw.Broker(int(id)))
	if err != nil {
		return nil, err
	}
	f := facts{}
	for _, r := range response.Resources {
		if err := kerr.ErrorForCode(r.ErrorCode); err != nil {
			return nil, fmt.Errorf("%s: %w", r.ResourceName, err)
		}
		for _, s := range r.Configs {
			switch {
			case s.Value == nil:
			case s.Source == kmsg.ConfigSourceDynamicTopicConfig:
				f.set(strings.TrimSuffix(*s.Value, ".0"), "topic", r.ResourceName, "config", s.Name) // Kafka reports a ratio of 1 as 1.0
			case r.ResourceType == kmsg.ConfigResourceTypeTopic:
			case s.Name == fileSetting:
				f.set(*s.Value, "broker", "file", s.Name)
			case s.Source == kmsg.ConfigSourceDynamicDefaultBrokerConfig:
				f.set(*s.Value, "broker", "all", s.Name)
			case s.Source == kmsg.ConfigSourceDynamicBrokerConfig:
				f.set(*s.Value, "broker", id, s.Name)
			}
		}
	}
	return f, nil
}

func (c client) observeGroups(ctx context.Context, o observation) error {
	for group, response := range c.FetchManyOffsets(ctx, groupNames...) {
		if err := cmp.Or(response.Err, response.Fetched.Error()); err != nil && !errors.Is(err, kerr.GroupIDNotFound) {
			return fmt.Errorf("fetch the offsets of group %s: %w", group, err)
		}
		response.Fetched.Each(func(r kadm.OffsetResponse) {
			if r.At >= 0 {
				o.facts.set(fmt.Sprint(r.At), "group", group, r.Topic, r.Partition)
			}
		})
	}
	return nil
}

// write produces with acks=all, and returns the records that were acknowledged.
func (c client) write(ctx context.Context, batch []*kgo.Record) (records, error) {
	results, written := c.raw.ProduceSync(ctx, batch...), records{}
	for _, r := range results {
		if p := (partition{r.Record.Topic, r.Record.Partition}); r.Err == nil {
			written[p] = append(written[p], recordOf(r.Record))
		}
	}
	return written, results.FirstErr()
}

func recordOf(r *kgo.Record) record {
	return record{offset: r.Offset, key: string(r.Key), checksum: crc32.ChecksumIEEE(r.Value)}
}

// logRange holds a partition's log start offset and high watermark.
type logRange struct{ start, end int64 }

func (c client) ranges(ctx context.Context, partitions []partition) (map[partition]logRange, error) {
	var topics []string
	for _, p := range partitions {
		topics = append(topics, p.topic)
	}
	all := map[partition]logRange{}
	if topics = slices.Compact(topics); len(topics) == 0 {
		return all, nil
	}
	// The requests also fail for the topics' offline partitions, so only the results of the given ones count.
	starts, startErr := c.ListStartOffsets(ctx, topics...)
	ends, endErr := c.ListEndOffsets(ctx, topics...)
	for _, p := range partitions {
		start, hasStart := starts.Lookup(p.topic, p.id)
		end, hasEnd := ends.Lookup(p.topic, p.id)
		if !hasStart || !hasEnd || start.Err != nil || end.Err != nil {
			return nil, fmt.Errorf("list the offsets of %s-%d: %v", p.topic, p.id, errors.Join(start.Err, end.Err, startErr, endErr))
		}
		all[p] = logRange{start.Offset, end.Offset}
	}
	return all, nil
}

// readReplicas returns the records of the partitions on each broker that has an in-sync replica. It fails if retention deletes
// some concurrently.
func (c client) readReplicas(ctx context.Context, partitions []partition) (map[int32]records, error) {
	m, err := c.Metadata(ctx)
	if err != nil {
		return nil, err
	}
	all := map[int32]records{}
	for _, id := range m.Brokers.NodeIDs() {
		all[id] = records{}
		for _, p := range partitions {
			if t := m.Topics[p.topic]; slices.Contains(t.Partitions[p.id].ISR, id) {
				if all[id][p], err = readReplica(ctx, c.raw.Broker(int(id)), p, t.ID); err != nil {
					return nil, fmt.Errorf("read %s-%d on broker %d: %w", p.topic, p.id, id, err)
				}
			}
		}
	}
	return all, nil
}

// readReplica reads up to the replica's own high watermark. A follower serves consumers too (KIP-392).
func readReplica(ctx context.Context, broker *kgo.Broker, p partition, topicID kadm.TopicID) (read []record, err error) {
	from, request := kmsg.NewFetchRequestTopicPartition(), kmsg.NewPtrFetchRequest()
	from.Partition, from.PartitionMaxBytes = p.id, 2*slowBytes
	if from.FetchOffset, err = logStart(ctx, broker, p); err != nil {
		return nil, err
	}
	for {
		request.Topics = []kmsg.FetchRequestTopic{{Topic: p.topic, TopicID: topicID, Partitions: []kmsg.FetchRequestTopicPartition{from}}}
		response, err := request.RequestWith(ctx, broker)
		if err != nil || len(response.Topics) == 0 {
			return nil, cmp.Or(err, errors.New("the response is empty"))
		}
		fetched, next := kgo.ProcessFetchPartition(kgo.ProcessFetchPartitionOpts{Offset: from.FetchOffset}, &response.Topics[0].Partitions[0], kgo.DefaultDecompressor(), nil)
		fetched.EachRecord(func(r *kgo.Record) { read = append(read, recordOf(r)) })
		if fetched.Err != nil || next >= fetched.HighWatermark || next == from.FetchOffset {
			return read, fetched.Err
		}
		from.FetchOffset = next
	}
}

func logStart(ctx context.Context, broker *kgo.Broker, p partition) (int64, error) {
	const debuggingReplica, earliest = -2, -2 // a follower responds only to that replica id
	at, request := kmsg.NewListOffsetsRequestTopicPartition(), kmsg.NewPtrListOffsetsRequest()
	at.Partition, at.Timestamp, request.ReplicaID = p.id, earliest, debuggingReplica
	request.Topics = []kmsg.ListOffsetsRequestTopic{{Topic: p.topic, Partitions: []kmsg.ListOffsetsRequestTopicPartition{at}}}
	response, err := request.RequestWith(ctx, broker)
	if err != nil {
		return 0, err
	}
	found := response.Topics[0].Partitions[0]
	return found.Offset, kerr.ErrorForCode(found.ErrorCode)
}

// lagging describes the brokers that are not serving, and the partitions with a replica that is not in sync.
func (c client) lagging(ctx context.Context) (all []string) {
	m, err := c.Metadata(ctx)
	for id := int32(1); id <= brokers && err == nil; id++ {
		_, err = c.settingsOn(ctx, id, nil)
	}
	if err != nil {
		return []string{err.Error()}
	}
	m.Topics.EachPartition(func(p kadm.PartitionDetail) {
		if len(p.ISR) < len(p.Replicas) || p.Leader < 0 {
			all = append(all, fmt.Sprintf("%s-%d has the replicas %v and the ISR %v", p.Topic, p.Partition, p.Replicas, p.ISR))
		}
	})
	return all
}
