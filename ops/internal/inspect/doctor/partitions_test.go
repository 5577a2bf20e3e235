package doctor

import (
	"strings"
	"testing"

	"weir/ops/internal/inspect/status"
	"weir/ops/internal/ui/table"
	"weir/provision/kafka/cluster"
)

func TestPartitions(t *testing.T) {
	for _, c := range []struct {
		name, version, topic string
		leader               int32
		away                 []string
		fix                  string
	}{
		{"broker 0 leads", "4.4.0", "single", 0, nil, ""},
		{"canary topic", "4.4.0", cluster.ReceiptPrefix + "1", -1, nil, ""},
		{"all brokers run", "4.4.0", "single", -1, nil, "elect --unclean single --dry-run"},
		{"a broker is down", "4.4.0", "single", -1, []string{"broker 0 on a"}, "restore the services listed above"},
		{"no election API", "0.8.2.1", "single", -1, nil, "see docs/data.md"},
	} {
		t.Run(c.name, func(t *testing.T) {
			var r Report
			topic := status.Topic{Name: c.topic, Observed: []cluster.Partition{{Topic: c.topic, ID: 0, Leader: 1}, {Topic: c.topic, ID: 1, Leader: c.leader}}}
			r.Partitions(status.Status{Kafka: &status.Kafka{Version: c.version}, Topics: []status.Topic{topic}, Away: c.away})
			if well := r.Conclude().Well; well != (c.fix == "") {
				t.Fatalf("got %+v", r)
			}
			for _, f := range r.Findings {
				if f.Found != "1 partition without a leader: single-1" || !strings.Contains(f.Fix, c.fix) {
					t.Errorf("got %+v, want single-1 and %q", f, c.fix)
				}
			}
		})
	}
}

func TestPartitions_NamesTheElectionForAStaleELR(t *testing.T) {
	p := cluster.Partition{Topic: "one", Leader: -1, Replicas: []int32{2}, LastKnownELR: []int32{2}, StaleELR: true}
	found := status.Status{Kafka: &status.Kafka{Version: "4.4.0"}, Topics: []status.Topic{{Name: "one", Observed: []cluster.Partition{p}}}}
	var r Report
	r.Partitions(found)
	var text strings.Builder
	if err := status.WriteTable(&text, found, table.Style{}); err != nil || len(r.Findings) != 1 {
		t.Fatalf("got %v and %+v", err, r)
	}
	for _, got := range []string{r.Findings[0].Fix, text.String()} {
		if !strings.Contains(got, cluster.NoAutomaticElection) || !strings.Contains(got, "`ops topic elect --unclean one --dry-run`") {
			t.Errorf("got %q, want the cause and the election", got)
		}
	}
}
