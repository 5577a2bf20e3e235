package reassign

import (
	"context"
	"net"
	"slices"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/inventory"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/throttle"
)

// oneBroker returns a session and the mock broker behind it, which serves the given responses.
func oneBroker(t *testing.T, responses map[string]sarama.MockResponse) (*Session, *sarama.MockBroker) {
	t.Helper()
	server := sarama.NewMockBroker(t, 1)
	t.Cleanup(server.Close)
	var keys []sarama.ApiVersionsResponseKey
	for key, newest := range map[int16]int16{3: 7, 32: 2, 35: 1, 44: 0, 45: 0, 46: 0} { // Metadata, config and reassignment APIs
		keys = append(keys, sarama.ApiVersionsResponseKey{ApiKey: key, MaxVersion: newest})
	}
	responses["ApiVersionsRequest"] = sarama.NewMockApiVersionsResponse(t).SetApiKeys(keys)
	responses["MetadataRequest"] = sarama.NewMockMetadataResponse(t).SetController(1).SetBroker(server.Addr(), 1).SetLeader("t", 0, 1)
	server.SetHandlerByMap(responses)
	k := &inventory.Kafka{Version: "3.9.2", Brokers: map[string]int32{"node1": 1}}
	return &Session{Conn: brokerConn(server.Addr()), Cluster: inventory.Cluster{Kafka: k}, Store: Store{Dir: t.TempDir()}}, server
}

// brokerConn reads the metadata from the broker at an address.
type brokerConn string

func (brokerConn) Access() adminapi.Access {
	return adminapi.Access{Client: "test", Version: sarama.V2_8_0_0, Negotiates: true, Dialer: &net.Dialer{}, Answer: time.Minute}
}

func (c brokerConn) View(ctx context.Context) (cluster.View, error) {
	return adminapi.WithConn(ctx, c.Access().Config(ctx), string(c), func(b *sarama.Broker) (cluster.View, error) {
		resp, err := b.GetMetadata(sarama.NewMetadataRequest(c.Access().Version, nil))
		if err != nil {
			return cluster.View{}, err
		}
		return cluster.ViewOf(resp), nil
	})
}

// countRequests returns the number of requests of type T that the broker received.
func countRequests[T any](b *sarama.MockBroker) int {
	return len(slices.DeleteFunc(b.History(), func(r sarama.RequestResponse) bool {
		_, is := any(r.Request).(T)
		return !is
	}))
}

// If a broker reports config changes late, the throttle must still be removed, and the next batch must not
// mistake it for another tool's.
func TestThrottles_ToleratePropagationDelay(t *testing.T) {
	rate := Throttle{Broker: 1, Name: adminapi.LeaderRate, Value: "1000"}
	none := &sarama.DescribeConfigsResponse{Version: 2, Resources: []*sarama.ResourceResponse{{Type: sarama.BrokerResource, Name: "1"}}}
	made := &sarama.DescribeConfigsResponse{Version: 2, Resources: []*sarama.ResourceResponse{{
		Type: sarama.BrokerResource, Name: "1",
		Configs: []*sarama.ConfigEntry{{Name: rate.Name, Value: rate.Value, Source: sarama.SourceDynamicBroker}},
	}}}
	s, server := oneBroker(t, map[string]sarama.MockResponse{
		// Two stale responses after the throttle is set, then current ones, then two stale ones after it is
		// removed.
		"DescribeConfigsRequest":         sarama.NewMockSequence(none, none, made, made, made, made, none),
		"IncrementalAlterConfigsRequest": sarama.NewMockIncrementalAlterConfigsResponse(t),
	})
	all := []Throttle{rate}
	if err := throttle.Set(t.Context(), s, all); err != nil {
		t.Fatal(err)
	}
	if left, err := throttle.Remove(t.Context(), s, all); len(left) > 0 || err != nil {
		t.Fatalf("left %v, %v", left, err)
	}
	if n := countRequests[*sarama.IncrementalAlterConfigsRequest](server); n != 2 {
		t.Errorf("the settings were changed %d times, want set and removed", n)
	}
	if _, err := (Run{Session: s, Log: &Log{}}).claim(t.Context(), all); err != nil {
		t.Errorf("for the next batch: %v", err)
	}
}

// If a busy cluster fails a metadata request before a batch, the request is retried.
func TestView_RetriesFailedRequests(t *testing.T) {
	responses := map[string]sarama.MockResponse{}
	s, server := oneBroker(t, responses)
	valid := responses["MetadataRequest"]
	malformed := sarama.NewMockWrapper(&sarama.HeartbeatResponse{}) // too short to decode as a metadata response
	responses["MetadataRequest"] = sarama.NewMockSequence(malformed, malformed, valid)
	server.SetHandlerByMap(responses)
	view, err := (Run{Session: s}).view(t.Context())
	if err != nil || len(view.Brokers) != 1 {
		t.Errorf("got %v, %v; want the view that came at last", view, err)
	}
}

// A controller may start a batch even though the request timed out.
func TestBegin_DoesNotResubmitAfterTimeout(t *testing.T) {
	under := &sarama.ListPartitionReassignmentsResponse{}
	under.AddBlock("t", 0, []int32{1, 2}, []int32{2}, []int32{1})
	s, server := oneBroker(t, map[string]sarama.MockResponse{
		"AlterPartitionReassignmentsRequest": sarama.NewMockWrapper(&sarama.AlterPartitionReassignmentsResponse{ErrorCode: sarama.ErrRequestTimedOut}),
		"ListPartitionReassignmentsRequest":  sarama.NewMockWrapper(under),
	})
	moves := []Move{{Topic: "t", From: []int32{1}, To: []int32{2}}}
	if started, _, err := (Run{Session: s}).start(t.Context(), moves); err != nil || len(started) != 1 {
		t.Errorf("a batch that is under way: %v", err)
	}
	if n := countRequests[*sarama.AlterPartitionReassignmentsRequest](server); n != 1 {
		t.Errorf("the controller was told %d times, want once", n)
	}
}

func TestLeftover_FindsBrokerAndTopicThrottles(t *testing.T) {
	configResponse := func(kind sarama.ConfigResourceType, name, setting, value string, source sarama.ConfigSource) *sarama.DescribeConfigsResponse {
		return &sarama.DescribeConfigsResponse{Version: 2, Resources: []*sarama.ResourceResponse{{
			Type: kind, Name: name, Configs: []*sarama.ConfigEntry{{Name: setting, Value: value, Source: source}},
		}}}
	}
	s, _ := oneBroker(t, map[string]sarama.MockResponse{"DescribeConfigsRequest": sarama.NewMockSequence(
		configResponse(sarama.BrokerResource, "1", adminapi.LeaderRate, "1000", sarama.SourceDynamicBroker),
		configResponse(sarama.TopicResource, "t", adminapi.LeaderReplicas, "0:1", sarama.SourceTopic),
	)})
	got, err := Leftover(t.Context(), s)
	want := []Throttle{{Broker: 1, Name: adminapi.LeaderRate, Value: "1000"}, {Topic: "t", Name: adminapi.LeaderReplicas, Value: "0:1"}}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("got %v, %v; want %v", got, err, want)
	}
}
