package verify

import (
	"strings"
	"testing"

	"weir/ops/internal/inspect/status"
	"weir/provision/kafka/cluster"
)

func TestInternalWarnings(t *testing.T) {
	for _, c := range []struct{ topic, policy, size, want string }{
		{"__consumer_offsets", "compact", "1048588", ""},
		{"__consumer_offsets", "", "", ""},
		{"__consumer_offsets", "delete", "1048588", "needs cleanup.policy: compact, but has delete"},
		{"__consumer_offsets", "compact", "200", "max.message.bytes=200 is below"},
		{"clicks", "delete", "100", ""},
	} {
		effective := map[string]string{policySetting: c.policy, "max.message.bytes": c.size}
		got := strings.Join(internalWarnings(settings{topics: map[string]topicSettings{c.topic: {effective: effective, overrides: effective}}}), "\n")
		if (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

func TestInternalWarnings_NameTheBrokersSizeLimitOnce(t *testing.T) {
	inherited := topicSettings{effective: map[string]string{"max.message.bytes": "200"}}
	got := internalWarnings(settings{topics: map[string]topicSettings{"__consumer_offsets": inherited, "__transaction_state": inherited}})
	if want := "`ops config set broker all --unset message.max.bytes`"; len(got) != 1 || !strings.Contains(got[0], want) {
		t.Errorf("got %q, want one warning with %s", got, want)
	}
}

func TestEvalReplicas_NamesTheElectionForAStaleELR(t *testing.T) {
	p := cluster.Partition{Topic: "one", Leader: -1, Replicas: []int32{2}, LastKnownELR: []int32{2}, StaleELR: true}
	got := evalReplicas(article(), []status.Topic{{Name: "one", Observed: []cluster.Partition{p}}}, nil, "")
	if len(got) != 1 || got[0].Machine != "node3" || !strings.Contains(got[0].Next, "`ops topic elect --unclean one --dry-run`") {
		t.Errorf("got %+v, want only the election, on node3", got)
	}
}

func TestEvalReplicas_SuggestsNoRebalanceDuringADrain(t *testing.T) {
	p := cluster.Partition{Topic: "one", Leader: 0, Replicas: []int32{0, 1}, ISR: []int32{0}}
	for resume, want := range map[string]string{"": "`ops balance`", "`ops drain 2`": "`ops drain 2`"} {
		got := evalReplicas(article(), []status.Topic{{Name: "one", Observed: []cluster.Partition{p}}}, map[string][]int32{"one": {0}}, resume)
		if len(got) != 1 || got[0].Next != want {
			t.Errorf("got %+v, want one finding with the next step %s", got, want)
		}
	}
}
