package cluster_test

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/IBM/sarama"

	"weir/provision/kafka/cluster"
	"weir/provision/kafka/kafkatest"
)

func TestCanStop(t *testing.T) {
	for _, test := range []struct {
		name        string
		broker      int32
		partition   cluster.Partition
		warn, block string
	}{
		{"full ISR, min ISR 2", 1, kafkatest.Partition(nil), "", ""},
		{"broker has no replica", 9, kafkatest.Partition(func(p *cluster.Partition) { p.ISR = nil }), "", ""},
		{"at min ISR, broker in the ISR", 1, kafkatest.Partition(func(p *cluster.Partition) { p.ISR = []int32{1, 2} }), "", "partition t-0: ISR [1 2] (expected an ISR larger than 2 before broker 1 stops)"},
		{"at min ISR, broker outside the ISR", 3, kafkatest.Partition(func(p *cluster.Partition) { p.ISR = []int32{2, 1} }), "", ""},
		{"already below min ISR", 3, kafkatest.Partition(func(p *cluster.Partition) { p.ISR = []int32{1} }), "", "partition t-0: ISR [1] (expected at least 2 in-sync replicas)"},
		{"every replica needed", 1, kafkatest.Partition(func(p *cluster.Partition) { p.MinISR = 3 }), "partition t-0: has 3 replicas and requires 3 in sync, so it will reject writes while broker 1 is down", ""},
		{"a single replica", 1, kafkatest.Partition(func(p *cluster.Partition) { p.Replicas, p.ISR, p.MinISR = []int32{1}, []int32{1}, 1 }), "partition t-0: has 1 replica and requires 1 in sync, so it will reject writes while broker 1 is down", ""},
		{"a single replica of a leftover canary topic", 1, kafkatest.CanaryPartition(1), "", ""},
		{"the last of two in sync", 1, kafkatest.Partition(func(p *cluster.Partition) { p.Replicas, p.ISR, p.MinISR = []int32{1, 2}, []int32{1}, 1 }), "", "partition t-0: ISR [1] (expected an ISR larger than 1 before broker 1 stops)"},
		{"last in-sync replica when all are required", 1, kafkatest.Partition(func(p *cluster.Partition) { p.Replicas, p.ISR, p.MinISR = []int32{1, 2}, []int32{1}, 2 }), "", "partition t-0: ISR [1] (expected an ISR larger than 2 before broker 1 stops)"},
		{"one of two in sync", 1, kafkatest.Partition(func(p *cluster.Partition) { p.Replicas, p.ISR, p.MinISR = []int32{1, 2}, []int32{1, 2}, 1 }), "", ""},
	} {
		warn, block := kafkatest.View(test.partition).CanStop(test.broker)
		for what, pair := range map[string][2]string{"warn": {errText(warn.Err()), test.warn}, "block": {errText(block.Err()), test.block}} {
			if pair[0] != pair[1] {
				t.Errorf("%s: %s\n got %q\nwant %q", test.name, what, pair[0], pair[1])
			}
		}
	}
}

func errText(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}

func TestCheckPartitions_ReportsMostSevereCondition(t *testing.T) {
	v := kafkatest.View(
		kafkatest.Partition(nil),
		kafkatest.Partition(func(p *cluster.Partition) { p.ID, p.ISR = 1, []int32{3, 1} }),
		kafkatest.Partition(func(p *cluster.Partition) { p.ID, p.ISR = 2, []int32{2} }),
		kafkatest.Partition(func(p *cluster.Partition) { p.ID, p.Leader, p.ISR = 3, -1, nil }),
	)
	var got []string
	for _, f := range v.CheckPartitions() {
		got = append(got, f.String())
	}
	want := []string{
		"partition t-1: ISR [1 3], replicas [1 2 3] (expected all replicas in sync)",
		"partition t-2: ISR [2], replicas [1 2 3] (expected at least 2 in-sync replicas)",
		"partition t-3: offline until one of brokers [1 2 3] is back with its data; replicas [1 2 3] (expected a leader)",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got:\n%s\nwant:\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
	if n := len(v.With(cluster.Partition.UnderReplicated)); n != 3 {
		t.Errorf("%d partitions under-replicated, want 3", n)
	}
}

func TestCheckBrokers_ReportsMissingAndUndeclared(t *testing.T) {
	v := kafkatest.View()
	v.Brokers[9], v.Controller = "d:9092", -1
	delete(v.Brokers, 3)
	err := v.CheckBrokers(map[int32]string{1: "m1", 2: "m2", 3: "m3"}).Err()
	want := "broker 3 on m3: missing (expected registered in the cluster); " +
		"broker 9 at d:9092: registered, but not in the stack file (expected only declared brokers); " +
		"controller: broker -1 (expected a registered broker)"
	if errText(err) != want {
		t.Errorf("got  %v\nwant %s", err, want)
	}
}

func TestUnpreferred_RequiresPreferredReplicaInSync(t *testing.T) {
	got := kafkatest.View(
		kafkatest.Partition(nil),
		kafkatest.Partition(func(p *cluster.Partition) { p.ID, p.Leader = 1, 2 }),
		kafkatest.Partition(func(p *cluster.Partition) { p.ID, p.Leader, p.ISR = 2, 2, []int32{2, 3} }),
	).Unpreferred()
	if want := map[string][]int32{"t": {1}}; !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestViewOf_SortsPartitions(t *testing.T) {
	id := "abc"
	v := cluster.ViewOf(&sarama.MetadataResponse{
		ClusterID: &id, ControllerID: 3,
		Topics: []*sarama.TopicMetadata{
			{Name: "b", Partitions: []*sarama.PartitionMetadata{{ID: 1, Leader: 1}, {ID: 0, Leader: -1, Err: sarama.ErrLeaderNotAvailable}}},
			{Name: "a", Partitions: []*sarama.PartitionMetadata{{ID: 0, Leader: 2, Replicas: []int32{2}, Isr: []int32{2}}}},
		},
	})
	if err := v.Err(); err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, p := range v.Partitions {
		names = append(names, p.String())
	}
	if want := []string{"a-0", "b-0", "b-1"}; !slices.Equal(names, want) || v.ClusterID != "abc" || v.Controller != 3 {
		t.Errorf("got %v of %q under %d, want %v", names, v.ClusterID, v.Controller, want)
	}
	if err := cluster.ViewOf(&sarama.MetadataResponse{Topics: []*sarama.TopicMetadata{{Name: "x", Err: sarama.ErrTopicAuthorizationFailed}}}).Err(); !errors.Is(err, sarama.ErrTopicAuthorizationFailed) {
		t.Errorf("got %v, want the topic's error", err)
	}
}

func TestCheckReplicas_ReportsLaggingBrokerOnce(t *testing.T) {
	v := cluster.View{}
	for id := range int32(60) {
		v.Partitions = append(v.Partitions, cluster.Partition{Topic: "t", ID: id, Replicas: []int32{1, 2}, ISR: []int32{1}})
	}
	v.Partitions[0].ISR, v.Partitions[59].Replicas = []int32{1, 2}, []int32{1}
	if got, want := fmt.Sprint(v.CheckReplicas(2, "broker 2 on m2")), "[broker 2 on m2: not in the ISR for 58 of 59 partitions, such as t-1 (expected in the ISR of all its partitions)]"; got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
	if found := v.CheckReplicas(1, "broker 1 on m1"); len(found) > 0 {
		t.Errorf("got %v of a broker that is in sync", found)
	}
}

// Kafka puts an offline broker last in the replica list of new partitions.
func TestLeaderReorderings_IncludesOfflineBroker(t *testing.T) {
	of := func(id int32, replicas ...int32) cluster.Partition {
		return kafkatest.Partition(func(p *cluster.Partition) { p.ID, p.Replicas = id, replicas })
	}
	for _, c := range []struct {
		name       string
		partitions []cluster.Partition
		want       map[int32][]int32
	}{
		{"one of three", []cluster.Partition{of(0, 1, 2, 3), of(1, 2, 1, 3), of(2, 1, 2, 3)}, map[int32][]int32{0: {3, 1, 2}}},
		{"broker is already a preferred leader", []cluster.Partition{of(0, 1, 2, 3), of(1, 3, 1, 2), of(2, 1, 2, 3)}, map[int32][]int32{}},
		{"fewer partitions than brokers", []cluster.Partition{of(0, 1, 2, 3), of(1, 2, 1, 3)}, map[int32][]int32{}},
		{"broker has no replica", []cluster.Partition{of(0, 1, 2), of(1, 2, 1), of(2, 1, 2)}, map[int32][]int32{}},
	} {
		v := kafkatest.View(c.partitions...)
		delete(v.Brokers, 3)
		got := map[int32][]int32{}
		for _, p := range v.Unled("t") {
			got[p.ID] = p.Replicas
		}
		if !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s: got %v, want %v", c.name, got, c.want)
		}
	}
}
