package cluster

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/kafka"
	"weir/provision/kafka/client/brokertest"
)

// Creating a topic with thousands of partitions can outlast the request timeout. The retry then fails with
// "already exists", which must count as success.
func TestCreate_SucceedsAfterTimedOutAttempt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		listener := brokertest.InMemory()
		b := sarama.NewMockBrokerListener(t, 1, listener)
		defer b.Close()
		exists := &sarama.CreateTopicsResponse{Version: 3, TopicErrors: map[string]*sarama.TopicError{"wide": {Err: sarama.ErrTopicAlreadyExists}}}
		b.SetHandlerByMap(map[string]sarama.MockResponse{
			"ApiVersionsRequest":  sarama.NewMockApiVersionsResponse(t).SetApiKeys([]sarama.ApiVersionsResponseKey{{ApiKey: 3, MaxVersion: 7}, {ApiKey: 19, MaxVersion: 3}}),
			"MetadataRequest":     sarama.NewMockMetadataResponse(t).SetBroker(b.Addr(), 1).SetController(1),
			"CreateTopicsRequest": sarama.NewMockSequence(sarama.NewMockWrapper(nil), exists), // the first request gets no response
		})
		version, _ := kafka.LookUp(kafka.DefaultVersion)
		admin, err := NewAdmin([]string{b.Addr()}, version.In(kafka.ZooKeeper), listener, nil)
		if err != nil {
			t.Fatal(err)
		}
		defer admin.Close()
		if err := admin.do(t.Context(), "connecting", func(sarama.Client, sarama.ClusterAdmin) error { return nil }); err != nil {
			t.Fatal(err)
		}
		if err := admin.Create(t.Context(), kafka.Topic{Name: "wide", Partitions: 2000, ReplicationFactor: 1}); err != nil {
			t.Errorf("got %v, want that the topic is made", err)
		}
	})
}

// A late response must not overwrite errors that were already returned, or the caller could see success or
// ErrNoTopic.
func TestDescribe_IgnoresLateResponse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		listener := brokertest.InMemory()
		b := sarama.NewMockBrokerListener(t, 1, listener)
		defer b.Close()
		b.SetHandlerByMap(map[string]sarama.MockResponse{
			"MetadataRequest":        sarama.NewMockMetadataResponse(t).SetBroker(b.Addr(), 1).SetController(1).SetLeader("clicks", 0, 1),
			"DescribeConfigsRequest": sarama.NewMockDescribeConfigsResponse(t),
		})
		const latency = 100 * time.Millisecond
		b.SetLatency(latency) // not safe once a client has connected
		version := kafka.VersionOrDefault(kafka.DefaultVersion)
		version.Negotiates = false
		admin, err := NewAdmin([]string{b.Addr()}, version, listener, nil)
		if err != nil {
			t.Fatal(err)
		}
		defer admin.Close()
		if err := admin.do(t.Context(), "connecting", func(sarama.Client, sarama.ClusterAdmin) error { return nil }); err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), latency/2)
		defer cancel()
		_, errs := admin.describe(ctx, "describing a topic", false, "clicks", "none")
		time.Sleep(time.Minute) // all late responses arrive
		if !slices.ContainsFunc(b.History(), func(r sarama.RequestResponse) bool {
			_, is := r.Request.(*sarama.DescribeConfigsRequest)
			return is
		}) {
			t.Error("the abandoned call did not get as far as its last request")
		}
		for _, err := range errs {
			if !errors.Is(err, context.DeadlineExceeded) {
				t.Errorf("got %v, want that there was no answer in time", err)
			}
		}
	})
}
