package status

import (
	"strings"
	"testing"

	"weir/ops/internal/topics/topic"
	"weir/ops/internal/ui/table"
	"weir/provision/kafka/client/adminapi"
)

func TestReassignments_ShowLagAndDeadTargets(t *testing.T) {
	disk := func(bytes int64) topic.Disk {
		return topic.Disk{Partitions: map[topic.Partition]topic.Replica{{Topic: "t"}: {Bytes: bytes}}}
	}
	s := Status{Kafka: &Kafka{Brokers: []Broker{{ID: 1, Registered: true}, {ID: 2, Registered: true}, {ID: 3}}}}
	s.Reassignments = reassignmentsOf([]adminapi.Reassignment{
		{Topic: "t", Replicas: []int32{2, 1}, Adding: []int32{2}, Removing: []int32{1}},
		{Topic: "t", Partition: 1, Replicas: []int32{1, 3}, Adding: []int32{3}},
	}, s.Kafka, map[int32]topic.Disk{1: disk(100), 2: disk(30)})
	var out strings.Builder
	if err := WriteTable(&out, s, table.Style{}); err != nil {
		t.Fatal(err)
	}
	const want = "REASSIGNING FROM TO LAG t-0 1 2 70 B of 100 B t-1 1 1 3 blocked: broker 3 is down"
	if !strings.Contains(strings.Join(strings.Fields(out.String()), " "), want) {
		t.Errorf("got\n%s\nwant %q", &out, want)
	}
}
