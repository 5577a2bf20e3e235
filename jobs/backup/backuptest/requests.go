package backuptest

import (
	"context"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/jobs/backup/archive"
)

const unknownTopic = int16(sarama.ErrUnknownTopicOrPartition)

var defaults = map[string]string{"cleanup.policy": "delete", "retention.ms": "604800000", "retention.bytes": "-1", "delete.retention.ms": "86400000"}

// Exchange implements [weir/jobs/backup/client.Transport].
func (c *Cluster) Exchange(ctx context.Context, _ string, request kmsg.Request, _ *[]byte) (response kmsg.Response, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if err = ctx.Err(); err == nil && c.Before != nil {
		err = c.Before(request)
	}
	if err != nil {
		return nil, err
	}
	if response = c.handle(request); c.After != nil {
		err = c.After(request)
	}
	return response, err
}

func (c *Cluster) handle(request kmsg.Request) kmsg.Response {
	switch r := request.(type) {
	case *kmsg.MetadataRequest:
		return c.metadata(r)
	case *kmsg.ListOffsetsRequest:
		return c.listOffsets(r)
	case *kmsg.FetchRequest:
		return c.fetch(r)
	case *kmsg.ProduceRequest:
		p := r.Topics[0].Partitions[0]
		result := c.Topics[r.Topics[0].Topic].Partitions[p.Partition].produce(p.Records)
		return &kmsg.ProduceResponse{Topics: []kmsg.ProduceResponseTopic{{Partitions: []kmsg.ProduceResponseTopicPartition{result}}}}
	case *kmsg.InitProducerIDRequest:
		c.nextID++
		return &kmsg.InitProducerIDResponse{ProducerID: c.nextID}
	case *kmsg.DescribeConfigsRequest:
		return c.describeConfigs(r)
	case *kmsg.CreateTopicsRequest:
		return c.createTopic(r.Topics[0], r.ValidateOnly)
	case *kmsg.DeleteTopicsRequest:
		if c.Topics[r.TopicNames[0]] == nil {
			return &kmsg.DeleteTopicsResponse{Topics: []kmsg.DeleteTopicsResponseTopic{{ErrorCode: unknownTopic}}}
		}
		c.Delete(r.TopicNames[0])
		return &kmsg.DeleteTopicsResponse{Topics: []kmsg.DeleteTopicsResponseTopic{{}}}
	case *kmsg.IncrementalAlterConfigsRequest:
		settings := c.Topics[r.Resources[0].ResourceName].Settings
		for _, config := range r.Resources[0].Configs {
			if delete(settings, config.Name); config.Value != nil {
				settings[config.Name] = *config.Value
			}
		}
		return r.ResponseKind()
	}
	return c.coordinate(request)
}

func (c *Cluster) metadata(r *kmsg.MetadataRequest) kmsg.Response {
	response := &kmsg.MetadataResponse{ClusterID: new(c.ID), Brokers: []kmsg.MetadataResponseBroker{{Host: "broker", Port: 1}}}
	for name, t := range c.Topics {
		named := slices.ContainsFunc(r.Topics, func(wanted kmsg.MetadataRequestTopic) bool { return *wanted.Topic == name })
		topic := kmsg.MetadataResponseTopic{Topic: &name, TopicID: t.id}
		for p := range t.Partitions {
			topic.Partitions = append(topic.Partitions, kmsg.MetadataResponseTopicPartition{Partition: int32(p), Replicas: []int32{0}})
		}
		if t.Denied {
			topic.ErrorCode = int16(sarama.ErrTopicAuthorizationFailed)
		}
		if named || r.Topics == nil && !t.Denied {
			response.Topics = append(response.Topics, topic)
		}
	}
	return response
}

func (c *Cluster) listOffsets(r *kmsg.ListOffsetsRequest) kmsg.Response {
	response := new(kmsg.ListOffsetsResponse)
	for _, t := range r.Topics {
		topic := kmsg.ListOffsetsResponseTopic{Topic: t.Topic}
		for _, p := range t.Partitions {
			result := kmsg.ListOffsetsResponseTopicPartition{Partition: p.Partition}
			if found := c.Topics[t.Topic]; found == nil {
				result.ErrorCode = unknownTopic
			} else {
				result.Offset = found.Partitions[p.Partition].offset(r, p.Timestamp)
			}
			topic.Partitions = append(topic.Partitions, result)
		}
		response.Topics = append(response.Topics, topic)
	}
	return response
}

func (l *Log) offset(r *kmsg.ListOffsetsRequest, timestamp int64) int64 {
	switch {
	case timestamp == sarama.OffsetOldest:
		return l.Start
	case r.ReplicaID != -1:
		return l.End
	case r.IsolationLevel == int8(sarama.ReadCommitted):
		return l.Stable()
	}
	return l.End - l.Unreplicated
}

func (c *Cluster) fetch(r *kmsg.FetchRequest) kmsg.Response {
	response, budget := new(kmsg.FetchResponse), int(r.MaxBytes)
	for _, t := range r.Topics {
		topic := kmsg.FetchResponseTopic{TopicID: t.TopicID}
		for _, p := range t.Partitions {
			result := kmsg.NewFetchResponseTopicPartition()
			result.Partition, result.ErrorCode = p.Partition, unknownTopic
			for _, found := range c.Topics {
				if found.id == t.TopicID {
					found.Partitions[p.Partition].fetch(p.FetchOffset, &budget, &result)
				}
			}
			topic.Partitions = append(topic.Partitions, result)
		}
		response.Topics = append(response.Topics, topic)
	}
	return response
}

func (l *Log) fetch(from int64, budget *int, result *kmsg.FetchResponseTopicPartition) {
	if result.ErrorCode = 0; from < l.Start || from > l.End {
		result.ErrorCode = int16(sarama.ErrOffsetOutOfRange)
		return
	}
	result.LastStableOffset, result.HighWatermark = l.Stable(), l.End-l.Unreplicated
	for _, b := range l.batches {
		if b.last < from || max(from, b.first) >= result.LastStableOffset {
			continue
		} else if *budget <= 0 {
			result.RecordBatches = append(result.RecordBatches, b.data[:len(b.data)/2]...)
			return
		}
		if result.RecordBatches, *budget = append(result.RecordBatches, b.data...), *budget-len(b.data); b.aborted {
			result.AbortedTransactions = append(result.AbortedTransactions, kmsg.FetchResponseTopicPartitionAbortedTransaction{ProducerID: b.producer, FirstOffset: b.first})
		}
	}
}

// produce applies Kafka's rules for an idempotent producer.
func (l *Log) produce(data []byte) (result kmsg.ProduceResponseTopicPartition) {
	var b kmsg.RecordBatch
	if err := b.ReadFrom(data); err != nil || b.LastOffsetDelta+1 != b.NumRecords {
		panic(fmt.Sprint("invalid batch: ", err))
	}
	expected := b.FirstSequence // an unknown producer can start anywhere
	for _, earlier := range l.batches {
		if earlier.producer != b.ProducerID || earlier.first < l.expired {
			continue
		} else if expected = earlier.sequence + int32(earlier.last-earlier.first+1); earlier.sequence == b.FirstSequence && expected == b.FirstSequence+b.NumRecords {
			return kmsg.ProduceResponseTopicPartition{BaseOffset: earlier.first}
		}
	}
	if b.FirstSequence != expected {
		return kmsg.ProduceResponseTopicPartition{ErrorCode: int16(sarama.ErrOutOfOrderSequenceNumber)}
	}
	result.BaseOffset, data = l.End, append(binary.BigEndian.AppendUint64(nil, uint64(l.End)), data[8:]...)
	l.add(batch{first: l.End, last: l.End + int64(b.LastOffsetDelta), data: data, producer: b.ProducerID, sequence: b.FirstSequence})
	return result
}

func (c *Cluster) describeConfigs(r *kmsg.DescribeConfigsRequest) kmsg.Response {
	response := new(kmsg.DescribeConfigsResponse)
	for _, wanted := range r.Resources {
		t := c.Topics[wanted.ResourceName]
		if t == nil {
			continue
		}
		resource := kmsg.DescribeConfigsResponseResource{ResourceName: wanted.ResourceName}
		for name, value := range defaults {
			resource.Configs = append(resource.Configs, kmsg.DescribeConfigsResponseResourceConfig{Name: name, Value: &value})
		}
		for name, value := range t.Settings {
			resource.Configs = append(resource.Configs, kmsg.DescribeConfigsResponseResourceConfig{Name: name, Value: &value, Source: kmsg.ConfigSourceDynamicTopicConfig})
		}
		response.Resources = append(response.Resources, resource)
	}
	return response
}

func (c *Cluster) createTopic(t kmsg.CreateTopicsRequestTopic, validateOnly bool) kmsg.Response {
	var result kmsg.CreateTopicsResponseTopic
	for name, value := range defaults {
		result.Configs = append(result.Configs, kmsg.CreateTopicsResponseTopicConfig{Name: name, Value: &value})
	}
	if c.Topics[t.Topic] != nil {
		result.ErrorCode = int16(sarama.ErrTopicAlreadyExists)
	} else if slices.ContainsFunc(t.Configs, func(c kmsg.CreateTopicsRequestTopicConfig) bool {
		return c.Name == "message.timestamp.difference.max.ms"
	}) {
		result.ErrorCode = int16(sarama.ErrInvalidConfig) // as in Kafka 4
	} else if !validateOnly {
		created := c.Create(t.Topic, int(t.NumPartitions), nil)
		for _, config := range t.Configs {
			created.Settings[config.Name] = *config.Value
		}
	}
	return &kmsg.CreateTopicsResponse{Topics: []kmsg.CreateTopicsResponseTopic{result}}
}

// coordinate handles the requests about groups.
func (c *Cluster) coordinate(request kmsg.Request) kmsg.Response {
	switch r := request.(type) {
	case *kmsg.ListGroupsRequest:
		return c.listGroups()
	case *kmsg.OffsetFetchRequest:
		return c.fetchOffsets(r)
	case *kmsg.FindCoordinatorRequest:
		response := new(kmsg.FindCoordinatorResponse)
		for _, key := range r.CoordinatorKeys {
			response.Coordinators = append(response.Coordinators, kmsg.FindCoordinatorResponseCoordinator{Key: key, Host: "broker", Port: 1})
		}
		return response
	case *kmsg.OffsetCommitRequest:
		for _, p := range r.Topics[0].Partitions {
			c.Commit(r.Topics[0].Topic, archive.GroupOffset{Group: r.Group, Partition: p.Partition, Offset: p.Offset, Metadata: *p.Metadata})
		}
	case *kmsg.DeleteGroupsRequest:
		for _, t := range c.Topics {
			delete(t.Groups, r.Groups[0])
		}
	default:
		panic(fmt.Sprintf("unknown request %T", request))
	}
	return request.ResponseKind()
}

func (c *Cluster) listGroups() kmsg.Response {
	response, groups := new(kmsg.ListGroupsResponse), slices.Collect(maps.Keys(c.Members))
	for _, t := range c.Topics {
		groups = slices.AppendSeq(groups, maps.Keys(t.Groups))
	}
	for _, name := range groups {
		response.Groups = append(response.Groups, kmsg.ListGroupsResponseGroup{Group: name, GroupState: map[bool]string{false: "Empty", true: "Stable"}[c.Members[name]]})
	}
	return response
}

func (c *Cluster) fetchOffsets(r *kmsg.OffsetFetchRequest) kmsg.Response {
	response := new(kmsg.OffsetFetchResponse)
	for _, g := range r.Groups {
		group := kmsg.OffsetFetchResponseGroup{Group: g.Group}
		for name, t := range c.Topics {
			i := slices.IndexFunc(g.Topics, func(wanted kmsg.OffsetFetchRequestGroupTopic) bool { return wanted.Topic == name })
			if i < 0 && (g.Topics != nil || len(t.Groups[g.Group]) == 0) {
				continue
			} else if t.Denied {
				c.Denials++
				continue
			}
			topic := kmsg.OffsetFetchResponseGroupTopic{Topic: name}
			for p, o := range t.Groups[g.Group] {
				if i < 0 || slices.Contains(g.Topics[i].Partitions, p) {
					topic.Partitions = append(topic.Partitions, kmsg.OffsetFetchResponseGroupTopicPartition{Partition: p, Offset: o.Offset, Metadata: &o.Metadata})
				}
			}
			group.Topics = append(group.Topics, topic)
		}
		response.Groups = append(response.Groups, group)
	}
	return response
}
