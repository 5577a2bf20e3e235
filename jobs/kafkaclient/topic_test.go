package kafkaclient

import (
	"context"
	"errors"
	"slices"
	"testing"

	"github.com/IBM/sarama"
)

// metadataResponse returns a metadata response that describes topic t, or reports the given error code for it.
func metadataResponse(broker *sarama.MockBroker, code sarama.KError) *sarama.MetadataResponse {
	r := &sarama.MetadataResponse{Version: sarama.NewMetadataRequest(mockConfig().Version, nil).Version}
	r.AddBroker(broker.Addr(), broker.BrokerID())
	if code != sarama.ErrNoError {
		r.AddTopic("t", code)
		return r
	}
	r.AddTopicPartition("t", 0, broker.BrokerID(), nil, nil, nil, sarama.ErrNoError)
	return r
}

func TestAwaitDescription_RetriesUntilTopicExists(t *testing.T) {
	broker := sarama.NewMockBroker(t, 1)
	defer broker.Close()
	responses := sarama.NewMockSequence(
		metadataResponse(broker, sarama.ErrLeaderNotAvailable), metadataResponse(broker, sarama.ErrUnknownTopicOrPartition),
		metadataResponse(broker, sarama.ErrNoError))
	broker.SetHandlerByMap(map[string]sarama.MockResponse{"MetadataRequest": responses})
	client, err := sarama.NewClient([]string{broker.Addr()}, mockConfig())
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	topic, err := AwaitDescription(t.Context(), client, "t")
	if err != nil || !slices.Equal(topic.Partitions, []int32{0}) {
		t.Errorf("got %+v, %v; want partition 0", topic, err)
	}
}

func TestAwaitDescription_StopsOnCancel(t *testing.T) {
	broker := sarama.NewMockBroker(t, 1)
	defer broker.Close()
	responses := sarama.NewMockSequence(metadataResponse(broker, sarama.ErrLeaderNotAvailable))
	broker.SetHandlerByMap(map[string]sarama.MockResponse{"MetadataRequest": responses})
	client, err := sarama.NewClient([]string{broker.Addr()}, mockConfig())
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	ctx, stop := context.WithCancel(t.Context())
	stop()
	if _, err := AwaitDescription(ctx, client, "t"); !errors.Is(err, context.Canceled) || !errors.Is(err, sarama.ErrLeaderNotAvailable) {
		t.Errorf("got %v, want that it was stopped, and what it waited for", err)
	}
}

// mockConfig returns a client configuration for mock brokers, with version negotiation disabled.
func mockConfig() *sarama.Config {
	c := Config("test", Version{})
	c.ApiVersionsRequest = false
	return c
}
