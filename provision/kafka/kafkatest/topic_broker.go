package kafkatest

import (
	"crypto/md5"
	"maps"
	"net"
	"slices"
	"strconv"
	"sync"
	"testing"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/remote/remotetest"
)

// TopicBroker is a single broker that creates, describes and deletes topics, and counts that work.
type TopicBroker struct {
	// Address is the broker's loopback address.
	Address string

	mu         sync.Mutex
	partitions map[string]int32
	logs       map[string]Log
	deletions  map[string]byte // by name; it distinguishes the topics' ids
	settings   cluster.SettingSources
	starting   bool
	described  int
}

// maxRecords is the number of metadata records above which a KRaft controller rejects a request.
const maxRecords = 10_000

// StartTopicBroker starts a broker without topics.
func StartTopicBroker(t *testing.T) *TopicBroker {
	t.Helper()
	b := &TopicBroker{partitions: map[string]int32{}, logs: map[string]Log{}, deletions: map[string]byte{}}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.Address = remotetest.Serve(t, func(conn net.Conn) { serveRequests(conn, b.respond) })
	return b
}

// Described returns the number of topics in all metadata and config responses so far.
func (b *TopicBroker) Described() int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.described
}

// Restart makes the broker report no topics although it has their logs, like a broker that is still starting.
func (b *TopicBroker) Restart() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.starting = true
}

func (b *TopicBroker) respond(request kmsg.Request) kmsg.Response {
	b.mu.Lock()
	defer b.mu.Unlock()
	response := request.ResponseKind()
	switch r := response.(type) {
	case *kmsg.ApiVersionsResponse:
		for key, version := range map[kmsg.Key]int16{kmsg.Metadata: 10, kmsg.CreateTopics: 5, kmsg.DeleteTopics: 3, kmsg.DescribeConfigs: 2, kmsg.DescribeLogDirs: 1, kmsg.ListOffsets: 4, kmsg.IncrementalAlterConfigs: 1} {
			r.ApiKeys = append(r.ApiKeys, kmsg.ApiVersionsResponseApiKey{ApiKey: key.Int16(), MaxVersion: version})
		}
	case *kmsg.MetadataResponse:
		b.metadata(request.(*kmsg.MetadataRequest), r)
	case *kmsg.CreateTopicsResponse:
		b.create(request.(*kmsg.CreateTopicsRequest), r)
	case *kmsg.DeleteTopicsResponse:
		for _, name := range request.(*kmsg.DeleteTopicsRequest).TopicNames {
			b.remove(name)
			r.Topics = append(r.Topics, kmsg.DeleteTopicsResponseTopic{Topic: &name})
		}
	case *kmsg.DescribeConfigsResponse:
		for _, resource := range request.(*kmsg.DescribeConfigsRequest).Resources {
			if resource.ResourceName != "" { // not the cluster-wide settings
				b.described++
			}
			r.Resources = append(r.Resources, kmsg.DescribeConfigsResponseResource{
				ResourceType: resource.ResourceType, ResourceName: resource.ResourceName,
				Configs: append(b.configs(resource), kmsg.DescribeConfigsResponseResourceConfig{Name: kafka.MinISRKey, Value: kmsg.StringPtr("1"), Source: kmsg.ConfigSourceDefaultConfig}),
			})
		}
	case *kmsg.ListOffsetsResponse:
		b.listOffsets(request.(*kmsg.ListOffsetsRequest), r)
	case *kmsg.ListPartitionReassignmentsResponse:
		b.listReassignments(r)
	case *kmsg.DescribeLogDirsResponse:
		r.Dirs = make([]kmsg.DescribeLogDirsResponseDir, 1)
		for name := range b.partitions {
			r.Dirs[0].Topics = append(r.Dirs[0].Topics, kmsg.DescribeLogDirsResponseDirTopic{
				Topic: name, Partitions: []kmsg.DescribeLogDirsResponseDirTopicPartition{{Size: int64(len(b.logs[name].Ages)) * recordBytes}},
			})
		}
	}
	return response
}

func (b *TopicBroker) metadata(request *kmsg.MetadataRequest, r *kmsg.MetadataResponse) {
	host, text, _ := net.SplitHostPort(b.Address)
	port, _ := strconv.Atoi(text)
	r.Brokers, r.ControllerID = []kmsg.MetadataResponseBroker{{NodeID: 1, Host: host, Port: int32(port)}}, 1
	var names []string
	for _, t := range request.Topics {
		names = append(names, *t.Topic)
	}
	if request.Topics == nil && !b.starting {
		names = slices.Sorted(maps.Keys(b.partitions))
	}
	for _, name := range names {
		b.described++
		t := kmsg.MetadataResponseTopic{Topic: &name, ErrorCode: int16(sarama.ErrUnknownTopicOrPartition)}
		if request.AllowAutoTopicCreation && b.partitions[name] == 0 {
			b.partitions[name] = 1
		}
		for id := int32(0); id < b.partitions[name] && !b.starting; id++ {
			t.ErrorCode, t.TopicID = 0, md5.Sum(append([]byte(name), b.deletions[name]))
			t.Partitions = append(t.Partitions, kmsg.MetadataResponseTopicPartition{Partition: id, Leader: 1, Replicas: append([]int32{1}, b.logs[name].MovingTo...), ISR: []int32{1}})
		}
		r.Topics = append(r.Topics, t)
	}
}

func (b *TopicBroker) create(request *kmsg.CreateTopicsRequest, r *kmsg.CreateTopicsResponse) {
	var records int32
	for _, t := range request.Topics {
		records += 1 + t.NumPartitions
	}
	for _, t := range request.Topics {
		code := sarama.ErrNoError
		switch {
		case records > maxRecords:
			code = sarama.ErrPolicyViolation
		case b.partitions[t.Topic] > 0:
			code = sarama.ErrTopicAlreadyExists
		case !request.ValidateOnly:
			b.partitions[t.Topic] = t.NumPartitions
		}
		r.Topics = append(r.Topics, kmsg.CreateTopicsResponseTopic{Topic: t.Topic, ErrorCode: int16(code)})
	}
}
