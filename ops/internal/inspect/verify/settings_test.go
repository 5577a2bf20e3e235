package verify

import (
	"fmt"
	"net"
	"strconv"
	"testing"

	"github.com/IBM/sarama"

	"weir/ops/internal/inspect/status"
	"weir/ops/internal/inspect/verify/report"
	"weir/ops/internal/opsconn"
	"weir/provision/inventory"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/cluster"
	"weir/provision/network/networktest"
	"weir/provision/remote"
)

func TestQuerySettings_FindsReassignmentInOneRequest(t *testing.T) {
	server := sarama.NewMockBroker(t, 1)
	defer server.Close()
	a := clusterMetadata{kafka: &status.Kafka{}}
	metadata := sarama.NewMockMetadataResponse(t).SetController(1).SetBroker(server.Addr(), 1)
	for i := range 100 {
		name := fmt.Sprintf("topic-%d", i)
		metadata.SetLeader(name, 0, 1)
		a.topics = append(a.topics, status.Topic{Name: name, Declared: true, Exists: true, Observed: []cluster.Partition{{ID: 0}}})
	}
	moves := &sarama.ListPartitionReassignmentsResponse{}
	moves.AddBlock("topic-99", 0, []int32{1, 2}, []int32{2}, []int32{1})
	server.SetHandlerByMap(map[string]sarama.MockResponse{
		"ApiVersionsRequest":                sarama.NewMockApiVersionsResponse(t).SetApiKeys([]sarama.ApiVersionsResponseKey{{ApiKey: 3, MaxVersion: 7}, {ApiKey: 46}}),
		"MetadataRequest":                   metadata,
		"ListPartitionReassignmentsRequest": sarama.NewMockWrapper(moves),
	})
	_, port, _ := net.SplitHostPort(server.Addr())
	n, _ := strconv.Atoi(port)
	cluster := inventory.Cluster{
		Name:     "test",
		Machines: []inventory.Machine{{Name: "node1", Address: "127.0.0.1", Host: remote.Host{Name: "node1", Address: "127.0.0.1"}}},
		Kafka:    &inventory.Kafka{Version: "3.9.2", Brokers: map[string]int32{"node1": 1}, Port: n},
	}
	s, err := opsconn.Open(t.Context(), cluster, opsconn.Options{Network: networktest.New(t)})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	c := &checker{Session: s, cluster: cluster, ctx: t.Context()}
	if got := c.querySettings(a).moving; len(got["topic-99"]) != 1 {
		t.Errorf("got the moves %v, want that of topic-99", got)
	}
	requests := 0
	for _, exchange := range server.History() {
		if _, is := exchange.Request.(*sarama.ListPartitionReassignmentsRequest); is {
			requests++
		}
	}
	if requests != 1 {
		t.Errorf("got %d requests for 100 topics, want 1", requests)
	}
}

func TestRefusedSettings_RetriedUnlessUnauthorized(t *testing.T) {
	for code, persistent := range map[sarama.KError]bool{sarama.ErrTopicAuthorizationFailed: true, sarama.ErrUnknown: false} {
		if f := refusedSettings("node1", &adminapi.RefusedError{Subject: adminapi.Topic("orders"), Err: code}); f.Kind != report.Incomplete || f.Persistent != persistent {
			t.Errorf("%v: got %+v, want an incomplete check, persistent: %t", code, f, persistent)
		}
	}
}
