package adminapi

import (
	"errors"
	"net"
	"testing"
	"time"

	"github.com/IBM/sarama"
)

func TestElect_GroupsPartitionsByError(t *testing.T) {
	failed := map[int32]*sarama.PartitionResult{}
	for id := range int32(20) {
		failed[id] = &sarama.PartitionResult{ErrorCode: sarama.ErrPreferredLeaderNotAvailable}
	}
	server := sarama.NewMockBroker(t, 1)
	t.Cleanup(server.Close)
	server.SetHandlerByMap(map[string]sarama.MockResponse{
		"ApiVersionsRequest":  sarama.NewMockApiVersionsResponse(t).SetApiKeys([]sarama.ApiVersionsResponseKey{{ApiKey: 3, MaxVersion: 11}, {ApiKey: 43, MaxVersion: 2}}),
		"MetadataRequest":     sarama.NewMockMetadataResponse(t).SetBroker(server.Addr(), 1).SetController(1),
		"ElectLeadersRequest": sarama.NewMockSequence(&sarama.ElectLeadersResponse{Version: 2, ReplicaElectionResults: map[string]map[int32]*sarama.PartitionResult{"t": failed}}),
	})
	client, err := sarama.NewClient([]string{server.Addr()}, Access{Client: "test", Version: sarama.V3_9_2_0, Negotiates: true, Dialer: &net.Dialer{}, Answer: 10 * time.Second}.Config(t.Context()))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { client.Close() })
	err = Elect(client, sarama.PreferredElection, map[string][]int32{"t": {0}})
	if want := "partition t-0, t-1, t-10 and 17 more: " + sarama.ErrPreferredLeaderNotAvailable.Error(); err == nil || err.Error() != want {
		t.Errorf("got %v, want %s", err, want)
	}
}

func TestElect_RetriesUntilComplete(t *testing.T) {
	result := func(whole, one sarama.KError) *sarama.ElectLeadersResponse {
		return &sarama.ElectLeadersResponse{Version: 2, ErrorCode: whole, ReplicaElectionResults: map[string]map[int32]*sarama.PartitionResult{"t": {0: {ErrorCode: one}}}}
	}
	over := result(sarama.ErrNoError, sarama.ErrElectionNotNeeded)
	for _, c := range []struct {
		name      string
		responses []any
		want      error
		requests  int
	}{
		{"immediate success", []any{result(sarama.ErrNoError, sarama.ErrNoError)}, nil, 1},
		{"brokers have not caught up yet", []any{result(sarama.ErrNoError, sarama.ErrRequestTimedOut), over}, nil, 2},
		{"the controller changes", []any{result(sarama.ErrNotController, sarama.ErrNoError), over}, nil, 2},
		{"preferred replica is down", []any{result(sarama.ErrNoError, sarama.ErrPreferredLeaderNotAvailable)}, sarama.ErrPreferredLeaderNotAvailable, 1},
	} {
		t.Run(c.name, func(t *testing.T) {
			server := sarama.NewMockBroker(t, 1)
			t.Cleanup(server.Close)
			server.SetHandlerByMap(map[string]sarama.MockResponse{
				"ApiVersionsRequest":  sarama.NewMockApiVersionsResponse(t).SetApiKeys([]sarama.ApiVersionsResponseKey{{ApiKey: 3, MaxVersion: 11}, {ApiKey: 43, MaxVersion: 2}}),
				"MetadataRequest":     sarama.NewMockMetadataResponse(t).SetBroker(server.Addr(), 1).SetController(1),
				"ElectLeadersRequest": sarama.NewMockSequence(c.responses...),
			})
			client, err := sarama.NewClient([]string{server.Addr()}, Access{Client: "test", Version: sarama.V3_9_2_0, Negotiates: true, Dialer: &net.Dialer{}, Answer: 10 * time.Second}.Config(t.Context()))
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { client.Close() })
			if err := Elect(client, sarama.PreferredElection, map[string][]int32{"t": {0}}); !errors.Is(err, c.want) {
				t.Errorf("got %v, want %v", err, c.want)
			}
			requests := 0
			for _, r := range server.History() {
				if e, is := r.Request.(*sarama.ElectLeadersRequest); is {
					if requests++; e.TimeoutMs > 1000 {
						t.Errorf("the controller may wait %d ms for what it has missed", e.TimeoutMs)
					}
				}
			}
			if requests != c.requests {
				t.Errorf("it was asked %d times, want %d", requests, c.requests)
			}
		})
	}
}
