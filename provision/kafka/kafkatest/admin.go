package kafkatest

import (
	"context"
	"net"
	"syscall"
	"testing"

	"github.com/IBM/sarama"

	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/registry"
)

// Silent is a cluster of KRaft of which no broker answers.
func RefusingAdmin(t *testing.T, version string) *cluster.Admin {
	t.Helper()
	a, err := cluster.NewAdmin([]string{"broker.invalid:9092"}, kafka.Assume(version).In(kafka.KRaft), refusing{}, nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = a.Close() })
	return a
}

// refusing is a network that refuses all connections.
type refusing struct{}

func (refusing) DialContext(context.Context, string, string) (net.Conn, error) {
	return nil, syscall.ECONNREFUSED
}

// Broker is an Admin of a cluster with one broker, the id 1, that leads t-0 and is to
// share it with these.
func Broker(t *testing.T, replicas, insync []int32, records int64) *cluster.Admin {
	t.Helper()
	return Brokers(t, []int32{1}, replicas, insync, records)
}

// Brokers is answering with these brokers; each has all records.
func Brokers(t *testing.T, ids, replicas, insync []int32, records int64) *cluster.Admin {
	t.Helper()
	version := kafka.Assume(kafka.DefaultVersion)
	version.Negotiates = false
	metadata := &sarama.MetadataResponse{Version: sarama.NewMetadataRequest(version.Protocol, nil).Version, ControllerID: 1}
	var brokers []*sarama.MockBroker
	for _, id := range ids {
		b := sarama.NewMockBroker(t, id)
		t.Cleanup(b.Close)
		metadata.AddBroker(b.Addr(), id)
		brokers = append(brokers, b)
	}
	metadata.AddTopicPartition("t", 0, insync[0], replicas, insync, nil, sarama.ErrNoError)
	settings := &sarama.DescribeConfigsResponse{Version: 2, Resources: []*sarama.ResourceResponse{{
		Type: sarama.TopicResource, Name: "t", Configs: []*sarama.ConfigEntry{{Name: kafka.MinISRKey, Value: "1"}},
	}}}
	for _, b := range brokers {
		b.SetHandlerByMap(map[string]sarama.MockResponse{
			"MetadataRequest": sarama.NewMockWrapper(metadata), "DescribeConfigsRequest": sarama.NewMockWrapper(settings),
			"OffsetRequest": sarama.NewMockOffsetResponse(t).SetOffset("t", 0, sarama.OffsetOldest, 5).SetOffset("t", 0, sarama.OffsetNewest, 5+records),
		})
	}
	a, err := cluster.NewAdmin([]string{brokers[0].Addr()}, version, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { a.Close() })
	return a
}

// Unreachable is a cluster of which no address is known.
func Unreachable(t *testing.T, version string) *cluster.Admin {
	t.Helper()
	a, err := cluster.NewAdmin(nil, kafka.Assume(version), nil, registry.Registry{ZooKeeper: []string{"ensemble.invalid:2181"}, Tool: registry.ToolOn()})
	if err != nil {
		t.Fatal(err)
	}
	return a.OfControllers(nil)
}

// Levelled is a cluster with that metadata.version in force, and a topic with these settings.
func WithMetadataVersion(t *testing.T, version string, metadata int16, topic map[string]string) *cluster.Admin {
	t.Helper()
	mock := sarama.NewMockBroker(t, 1)
	t.Cleanup(mock.Close)
	v := kafka.Assume(version).In(kafka.KRaft)
	response := &sarama.MetadataResponse{Version: 5, ControllerID: 1}
	response.AddBroker(mock.Addr(), 1)
	response.AddTopicPartition("t", 0, 1, []int32{1}, []int32{1}, nil, sarama.ErrNoError)
	settings := &sarama.ResourceResponse{Type: sarama.TopicResource, Name: "t"}
	for name, value := range topic {
		settings.Configs = append(settings.Configs, &sarama.ConfigEntry{Name: name, Value: value, Source: sarama.SourceTopic})
	}
	// What a broker has no row for here, it is asked in the oldest version that it may be.
	keys := []sarama.ApiVersionsResponseKey{{ApiKey: 3, MaxVersion: 5}, {ApiKey: 18, MaxVersion: 3}, {ApiKey: 32, MaxVersion: 2}}
	mock.SetHandlerByMap(map[string]sarama.MockResponse{
		"ApiVersionsRequest": sarama.NewMockWrapper(&sarama.ApiVersionsResponse{
			Version: 3, ApiKeys: keys, FinalizedFeatures: []sarama.FinalizedFeatureKey{{Name: "metadata.version", MaxVersionLevel: metadata, MinVersionLevel: metadata}},
		}),
		"MetadataRequest":        sarama.NewMockWrapper(response),
		"DescribeConfigsRequest": sarama.NewMockWrapper(&sarama.DescribeConfigsResponse{Version: 2, Resources: []*sarama.ResourceResponse{settings}}),
	})
	a, err := cluster.NewAdmin([]string{mock.Addr()}, v, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = a.Close() })
	return a
}
