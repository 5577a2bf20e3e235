package kafkatest

import (
	"context"
	"net"
	"syscall"
	"testing"

	"github.com/IBM/sarama"

	"weir/provision/kafka"
	"weir/provision/kafka/client/registry"
	"weir/provision/kafka/cluster"
)

// RefusingAdmin returns an Admin for a KRaft cluster whose brokers all refuse connections.
func RefusingAdmin(t *testing.T, version string) *cluster.Admin {
	t.Helper()
	a, err := cluster.NewAdmin([]string{"broker.invalid:9092"}, kafka.VersionOrDefault(version).In(kafka.KRaft), refusing{}, nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = a.Close() })
	return a
}

// refusing is a dialer that refuses all connections.
type refusing struct{}

func (refusing) DialContext(context.Context, string, string) (net.Conn, error) {
	return nil, syscall.ECONNREFUSED
}

// Broker returns an Admin for a mock cluster with only broker 1 running. Partition t-0 has the given replicas
// and ISR.
func Broker(t *testing.T, replicas, insync []int32, records int64) *cluster.Admin {
	t.Helper()
	return Brokers(t, []int32{1}, replicas, insync, records)
}

// Brokers is like [Broker], with the given brokers running. Each has all of the records.
func Brokers(t *testing.T, ids, replicas, insync []int32, records int64) *cluster.Admin {
	t.Helper()
	version := kafka.VersionOrDefault(kafka.DefaultVersion)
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
			"DescribeLogDirsRequest": sarama.NewMockDescribeLogDirsResponse(t),
			"OffsetRequest":          sarama.NewMockOffsetResponse(t).SetOffset("t", 0, sarama.OffsetOldest, 5).SetOffset("t", 0, sarama.OffsetNewest, 5+records),
		})
	}
	a, err := cluster.NewAdmin([]string{brokers[0].Addr()}, version, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { a.Close() })
	return a
}

// Unreachable returns an Admin that has no bootstrap addresses.
func Unreachable(t *testing.T, version string) *cluster.Admin {
	t.Helper()
	a, err := cluster.NewAdmin(nil, kafka.VersionOrDefault(version), nil, registry.Registry{ZooKeeper: []string{"ensemble.invalid:2181"}, Tool: registry.ToolOn()})
	if err != nil {
		t.Fatal(err)
	}
	return a.ForControllers(nil)
}

// WithMetadataVersion returns an Admin for a mock cluster with the given finalized metadata.version and one
// topic with the given settings.
func WithMetadataVersion(t *testing.T, version string, metadata int16, topic map[string]string) *cluster.Admin {
	t.Helper()
	mock := sarama.NewMockBroker(t, 1)
	t.Cleanup(mock.Close)
	v := kafka.VersionOrDefault(version).In(kafka.KRaft)
	response := &sarama.MetadataResponse{Version: 5, ControllerID: 1}
	response.AddBroker(mock.Addr(), 1)
	response.AddTopicPartition("t", 0, 1, []int32{1}, []int32{1}, nil, sarama.ErrNoError)
	settings := &sarama.ResourceResponse{Type: sarama.TopicResource, Name: "t"}
	for name, value := range topic {
		settings.Configs = append(settings.Configs, &sarama.ConfigEntry{Name: name, Value: value, Source: sarama.SourceTopic})
	}
	// For any API that is not listed here, the client uses the oldest version it can.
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
