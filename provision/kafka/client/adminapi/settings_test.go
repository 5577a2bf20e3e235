package adminapi

import (
	"errors"
	"net"
	"slices"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/kafka/client/rawrequest"
)

// connected returns a connection to a mock broker with the given responses.
func connected(t *testing.T, responses map[string]sarama.MockResponse) *sarama.Broker {
	t.Helper()
	server := sarama.NewMockBroker(t, 1)
	t.Cleanup(server.Close)
	responses["ApiVersionsRequest"] = sarama.NewMockApiVersionsResponse(t).SetApiKeys([]sarama.ApiVersionsResponseKey{
		{ApiKey: 32, MaxVersion: 2}, {ApiKey: 35, MaxVersion: 4}, {ApiKey: 44}, // DescribeConfigs, DescribeLogDirs and IncrementalAlterConfigs
	})
	server.SetHandlerByMap(responses)
	c := Access{Client: "test", Version: sarama.V3_9_2_0, Negotiates: true, Dialer: &net.Dialer{}, Answer: 10 * time.Second}.Config(t.Context())
	b, err := rawrequest.Connect(c, server.Addr())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { b.Close() })
	return b
}

func TestSettings_MatchesResultsToQueries(t *testing.T) {
	entry := func(value string, source sarama.ConfigSource) []*sarama.ConfigEntry {
		return []*sarama.ConfigEntry{{Name: "retention.ms", Value: value, Source: source}}
	}
	b := connected(t, map[string]sarama.MockResponse{"DescribeConfigsRequest": sarama.NewMockWrapper(&sarama.DescribeConfigsResponse{
		Version: settingsVersion, Resources: []*sarama.ResourceResponse{ // deliberately in a different order than the queries
			{Type: sarama.TopicResource, Name: "1", Configs: entry("5", sarama.SourceTopic)},
			{Type: sarama.TopicResource, Name: "gone", ErrorCode: int16(sarama.ErrUnknownTopicOrPartition), ErrorMsg: "it is not there"},
			{Type: sarama.BrokerResource, Name: "1", Configs: entry("7", sarama.SourceStaticBroker)},
		},
	})})
	responses, err := Settings(b, ConfigQuery{Subject: OneBroker(1)}, ConfigQuery{Subject: Topic("gone")}, ConfigQuery{Subject: Topic("1")}, ConfigQuery{Subject: Topic("untold")})
	if err != nil || len(responses) != 4 {
		t.Fatalf("got %v, %v", responses, err)
	}
	if responses[0].Settings[0].Value != "7" || responses[2].Settings[0].Value != "5" {
		t.Errorf("broker 1 has 7 and topic 1 has 5; got %+v and %+v", responses[0], responses[2])
	}
	if !errors.Is(responses[1].Err, sarama.ErrUnknownTopicOrPartition) || !errors.Is(responses[3].Err, sarama.ErrIncompleteResponse) {
		t.Errorf("got %v and %v, want why two topics are not told", responses[1].Err, responses[3].Err)
	}
	if overrides, err := TopicOverrides(b, "1"); err != nil || overrides[0]["retention.ms"] != "5" {
		t.Errorf("made for topic 1: got %v, %v", overrides, err)
	}
}

func TestAlter_ReturnsBrokerErrorMessage(t *testing.T) {
	b := connected(t, map[string]sarama.MockResponse{"IncrementalAlterConfigsRequest": sarama.NewMockWrapper(&sarama.IncrementalAlterConfigsResponse{
		Resources: []*sarama.AlterConfigsResourceResponse{{Type: sarama.TopicResource, Name: "t", ErrorCode: int16(sarama.ErrInvalidConfig), ErrorMsg: "-5 is too small"}},
	})})
	err := Alter(b, Topic("t"), Change{Set: map[string]string{"retention.ms": "-5"}}, true)
	if err == nil || err.Error() != "config request for topic t was rejected: -5 is too small" || !errors.Is(err, sarama.ErrInvalidConfig) {
		t.Errorf("got %v", err)
	}
}

func TestLogDirs_SingleTopic(t *testing.T) {
	var dirs sarama.MockResponse = sarama.NewMockDescribeLogDirsResponse(t).SetLogDirs("/data", map[string]int{"t": 2})
	found, err := LogDirs(connected(t, map[string]sarama.MockResponse{"DescribeLogDirsRequest": dirs}), sarama.DescribeLogDirsRequestTopic{Topic: "t", PartitionIDs: []int32{0}})
	if err != nil || !slices.ContainsFunc(found, func(d sarama.DescribeLogDirsResponseDirMetadata) bool { return d.Path == "/data" }) {
		t.Errorf("got %+v, %v", found, err)
	}
}
