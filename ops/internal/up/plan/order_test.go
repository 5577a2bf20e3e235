package plan

import (
	"slices"
	"testing"
)

func TestCompose_OrdersAllResourceTypes(t *testing.T) {
	created := []string{"Machine", "Host", "ZooKeeper", "Metrics", "Kafka", "Hdfs", "Spark", "Topic", "User", "SparkJob", "Job", "Monitoring"}
	removed := slices.Clone(created)
	slices.Reverse(removed)
	for action, want := range map[Action][]string{Create: created, Remove: removed} {
		var operations []Operation
		for _, kind := range slices.Sorted(slices.Values(created)) {
			operations = append(operations, Operation{Type: kind, Name: "it", Action: action})
		}
		var got []string
		for _, r := range Compose("lab", operations, nil).Resources {
			got = append(got, r.Type)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", action, got, want)
		}
	}
}
