package recovery

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/kafkatest"
)

// rebuiltPlan has broker 1 as the survivor, and brokers 2 and 3 as rebuilt.
func rebuiltPlan() *Plan {
	return &Plan{Phase: Done, named: []string{"m2", "m3"}, Nodes: []*NodeState{
		{Node: Node{Machine: "m1", ID: 1, Broker: true}}, {Node: Node{Machine: "m2", ID: 2, Broker: true}}, {Node: Node{Machine: "m3", ID: 3, Broker: true}},
	}}
}

func TestPlanElections(t *testing.T) {
	type ids = []int32
	all := ids{1, 2, 3}
	for _, c := range []struct {
		name              string
		running, replicas ids
		leader            int32
		records           int64
		phase             Phase
		refused           bool
	}{
		{"has a leader", all, ids{2}, 2, 0, Done, false},
		{"only replica was lost", all, ids{2}, -1, 0, ElectGivenUp, false},
		{"only replica kept its records", all, ids{2}, -1, 7, ElectGivenUp, false},
		{"all replicas are empty", all, ids{2, 3}, -1, 0, ElectGivenUp, false},
		{"replicas have records", all, ids{2, 3}, -1, 7, Done, true},
		{"replica on a survivor", all, ids{2, 1}, -1, 0, Done, true},
		{"replica on an unknown broker", all, ids{2, 9}, -1, 0, Done, true},
		{"broker is stopped", ids{1, 2}, ids{2, 3}, -1, 0, Done, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			p := rebuiltPlan()
			err := p.planElections(t.Context(), kafkatest.Brokers(t, c.running, c.replicas, ids{c.leader}, c.records))
			if _, refused := errors.AsType[*OfflineError](err); refused != c.refused || (err != nil) != c.refused || p.Phase != c.phase {
				t.Errorf("got phase %d and %v, want phase %d and refused = %t", p.Phase, err, c.phase, c.refused)
			}
		})
	}
}

func TestRun_ElectsGivenUpPartitionsOnly(t *testing.T) {
	version := kafka.VersionOrDefault(kafka.DefaultVersion)
	version.Negotiates = false
	b := sarama.NewMockBroker(t, 2)
	defer b.Close()
	// Partition 0 is on the rebuilt broker. Partition 1 also has a replica on another broker, and stays offline.
	serve := func(leader int32, isr []int32) {
		metadata := &sarama.MetadataResponse{Version: sarama.NewMetadataRequest(version.Protocol, nil).Version, ControllerID: 2}
		metadata.AddBroker(b.Addr(), 2)
		metadata.AddTopicPartition("t", 0, leader, []int32{2}, isr, nil, sarama.ErrNoError)
		metadata.AddTopicPartition("t", 1, -1, []int32{2, 1}, nil, nil, sarama.ErrNoError)
		b.SetHandlerByMap(map[string]sarama.MockResponse{
			"MetadataRequest":     sarama.NewMockWrapper(metadata),
			"ElectLeadersRequest": sarama.NewMockWrapper(&sarama.ElectLeadersResponse{Version: 2}),
			"DescribeConfigsRequest": sarama.NewMockWrapper(&sarama.DescribeConfigsResponse{Version: 2, Resources: []*sarama.ResourceResponse{{
				Type: sarama.TopicResource, Name: "t", Configs: []*sarama.ConfigEntry{{Name: kafka.MinISRKey, Value: "1"}},
			}}}),
		})
	}
	serve(-1, nil)
	admin, err := cluster.NewAdmin([]string{b.Addr()}, version, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer admin.Close()
	r := &run{Plan: rebuiltPlan(), admin: admin}
	r.Phase, r.Nodes = ElectGivenUp, r.Nodes[1:2]
	r.Options = Options{Timeout: 20 * time.Second, Step: func(string, string) {}, Warn: func(text string) { t.Error("warning:", text) }}
	r.Waiting = func(string) {
		for _, exchange := range b.History() {
			if e, ok := exchange.Request.(*sarama.ElectLeadersRequest); ok && e.Type == sarama.UncleanElection {
				if !slices.Equal(e.TopicPartitions["t"], []int32{0}) {
					t.Errorf("elected %v, want only t-0", e.TopicPartitions)
				}
				serve(2, []int32{2})
			}
		}
	}
	for _, step := range r.steps() {
		if err = step(t.Context()); err != nil {
			break
		}
	}
	if left, ok := errors.AsType[*OfflineError](err); !ok || len(left.Partitions) != 1 || left.Partitions[0].ID != 1 {
		t.Errorf("got %v, want only t-1 to stay offline", err)
	}
}
