package reassign

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/IBM/sarama"

	"weir/provision/inventory"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/client/rawrequest"
	"weir/provision/kafka/cluster"
)

// newRun returns a run with an empty record, and the output that it reports.
func newRun(t *testing.T, s *Session) (Run, *strings.Builder) {
	t.Helper()
	log, _, err := OpenLog(t.Context(), s, nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { log.Close() })
	var out strings.Builder
	report := func(text string) { out.WriteString(text + "\n") }
	return Run{Session: s, Log: log, OnResult: report, OnProgress: report, Warn: report}, &out
}

func TestStart_ReadsPartitionErrors(t *testing.T) {
	response := &sarama.AlterPartitionReassignmentsResponse{}
	response.AddError("t", 0, sarama.ErrNoError, nil)
	response.AddError("t", 1, sarama.ErrInvalidReplicaAssignment, new("broker 2 is cordoned"))
	response.AddError("deleted", 0, sarama.ErrUnknownTopicOrPartition, nil)
	s, _ := oneBroker(t, map[string]sarama.MockResponse{"AlterPartitionReassignmentsRequest": sarama.NewMockWrapper(response)})
	r, out := newRun(t, s)
	to := []int32{2}
	started, rejected, err := r.start(t.Context(), []Move{{Topic: "t", To: to}, {Topic: "deleted", To: to}, {Topic: "t", ID: 1, To: to}})
	if err != nil || !slices.Equal(names(started), []string{"t-0"}) {
		t.Errorf("started %v, %v; want only t-0", started, err)
	}
	if !errors.Is(rejected, sarama.ErrInvalidReplicaAssignment) || !strings.Contains(rejected.Error(), "partition t-1") || !strings.Contains(rejected.Error(), "cordoned") {
		t.Errorf("rejected: %v; want t-1 with the controller's message", rejected)
	}
	if got, want := out.String(), "skipped deleted-0: its topic was deleted\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestObservation_State(t *testing.T) {
	m := Move{Topic: "t", From: []int32{0, 1}, To: []int32{0, 2}, topicID: [16]byte{1}}
	partition := func(id byte, isr []int32, replicas ...int32) []cluster.Partition {
		return []cluster.Partition{{Topic: "t", TopicID: [16]byte{id}, Replicas: replicas, ISR: isr}}
	}
	for _, c := range []struct {
		name       string
		brokers    int
		partitions []cluster.Partition
		inProgress bool
		want       moveState
	}{
		{"copying", 3, partition(1, m.From, 0, 2, 1), true, copying},
		{"complete", 3, partition(1, m.To, 0, 2), false, complete},
		{"waiting for the ISR", 3, partition(1, []int32{0}, 0, 2), false, copying},
		{"deleted", 3, nil, false, topicGone},
		{"missing from stale metadata", 3, nil, true, copying},
		{"recreated with the same replicas", 3, partition(2, m.From, 0, 1), false, topicGone},
		{"cancelled by another tool", 3, partition(1, m.From, 0, 1), false, abandoned},
		{"target down", 2, partition(1, m.From, 0, 2, 1), true, targetDown},
	} {
		t.Run(c.name, func(t *testing.T) {
			o := observation{view: view(c.brokers)}
			o.view.Partitions = c.partitions
			if c.inProgress {
				o.reassignments = map[rawrequest.Partition]adminapi.Reassignment{m.partition(): {}}
			}
			if got := o.state(m); got != c.want {
				t.Errorf("got state %d, want %d", got, c.want)
			}
		})
	}
}

// toDeadBroker returns a cluster in which t-0 moves from broker 1 to broker 2, which is down. The controller lists the
// move that many times.
func toDeadBroker(t *testing.T, listings int, original int32) (*Session, *sarama.MockBroker) {
	active := &sarama.ListPartitionReassignmentsResponse{}
	active.AddBlock("t", 0, []int32{2, original}, []int32{2}, []int32{original})
	accepted := &sarama.AlterPartitionReassignmentsResponse{}
	accepted.AddError("t", 0, sarama.ErrNoError, nil)
	return oneBroker(t, map[string]sarama.MockResponse{
		"ListPartitionReassignmentsRequest":  sarama.NewMockSequence(append(slices.Repeat([]any{active}, listings), &sarama.ListPartitionReassignmentsResponse{})...),
		"AlterPartitionReassignmentsRequest": sarama.NewMockWrapper(accepted),
		"DescribeLogDirsRequest":             sarama.NewMockDescribeLogDirsResponse(t),
	})
}

func TestDeadBroker(t *testing.T) {
	moves := []Move{{Topic: "t", From: []int32{1}, To: []int32{2}}}
	cancellations := countRequests[*sarama.AlterPartitionReassignmentsRequest]
	t.Run("resume cancels and keeps its throttle on record", func(t *testing.T) {
		s, server := toDeadBroker(t, 2, 1)
		s.Cluster.Kafka.Brokers["node2"] = 2
		r, out := newRun(t, s)
		throttle := Throttle{Broker: 2, Name: adminapi.LeaderRate, Value: "1"}
		err := r.Resume(t.Context(), Record{Moves: moves, Throttles: []Throttle{throttle}}, nil)
		if err != nil || cancellations(server) != 1 || !r.Log.holds(throttle) {
			t.Errorf("got %v after %d cancellations, holding %v\n%s", err, cancellations(server), r.Log.held, out)
		}
	})
	t.Run("a run cancels only after the grace period", func(t *testing.T) {
		s, server := toDeadBroker(t, 3, 1)
		r, _ := newRun(t, s)
		tracker := &tracker{run: r, all: moves, pending: moves, states: map[rawrequest.Partition]timedState{}}
		if status, err := tracker.poll(t.Context()); err != nil || status.blocker != "broker 2 is down" || cancellations(server) > 0 {
			t.Fatalf("first poll: blocker %q, %v, %d cancellations", status.blocker, err, cancellations(server))
		}
		state := tracker.states[moves[0].partition()]
		state.since = state.since.Add(-brokerDownTimeout)
		tracker.states[moves[0].partition()] = state
		if status, err := tracker.poll(t.Context()); err != nil || status.pending > 0 || cancellations(server) != 1 || len(tracker.failures) != 1 {
			t.Errorf("second poll: %d pending, %v, %d cancellations, failures %v", status.pending, err, cancellations(server), tracker.failures)
		}
	})
	t.Run("another tool's move needs a drain and a confirmation", func(t *testing.T) {
		s, server := toDeadBroker(t, 3, 1)
		r, _ := newRun(t, s)
		yes := func(string) (bool, error) { return true, nil }
		if err := r.Resume(t.Context(), Record{}, yes); err == nil || !strings.Contains(err.Error(), "`ops drain 2`") || cancellations(server) > 0 {
			t.Errorf("without a drain: got %v after %d cancellations", err, cancellations(server))
		}
		r.Drain = []int32{2}
		if err := r.Resume(t.Context(), Record{}, yes); err != nil || cancellations(server) != 1 {
			t.Errorf("with a drain: got %v after %d cancellations", err, cancellations(server))
		}
	})
	t.Run("no cancellation without an original replica in the ISR", func(t *testing.T) {
		s, server := toDeadBroker(t, 1, 3)
		r, _ := newRun(t, s)
		if err := r.cancel(t.Context(), moves); err == nil || !strings.Contains(err.Error(), "could lose records") || cancellations(server) > 0 {
			t.Errorf("got %v after %d cancellations", err, cancellations(server))
		}
	})
}

func TestDeclaredThrottle_Stays(t *testing.T) {
	configs := sarama.NewMockWrapper(&sarama.DescribeConfigsResponse{Version: 2, Resources: []*sarama.ResourceResponse{
		{Type: sarama.TopicResource, Name: "t", Configs: []*sarama.ConfigEntry{{Name: adminapi.LeaderReplicas, Value: "*", Source: sarama.SourceTopic}}},
		{Type: sarama.BrokerResource, Name: "1"},
	}})
	s, _ := oneBroker(t, map[string]sarama.MockResponse{"DescribeConfigsRequest": configs})
	s.Cluster.Topics = []inventory.Topic{{Name: "t", Config: map[string]string{adminapi.LeaderReplicas: "*"}}}
	r, _ := newRun(t, s)
	rate := Throttle{Broker: 1, Name: adminapi.LeaderRate, Value: "1"}
	got, err := r.claim(t.Context(), []Throttle{rate, {Topic: "t", Name: adminapi.LeaderReplicas, Value: "0:1"}, {Topic: "deleted", Name: adminapi.LeaderReplicas, Value: "0:1"}})
	if err != nil || len(got) != 2 || got[0] != rate || got[1].Topic != "deleted" {
		t.Errorf("claimed %v, %v; want all but the wildcard", got, err)
	}
	if left, err := Leftover(t.Context(), s); err != nil || len(left) > 0 {
		t.Errorf("leftover throttles: %v, %v; want none", left, err)
	}
}
