package verify

import (
	"testing"

	"weir/provision/kafka"
)

func TestEvalTieredStorage(t *testing.T) {
	s := settings{topics: map[string]topicSettings{
		"events": {effective: map[string]string{kafka.TieredTopicKey: "true"}}, "local": {effective: map[string]string{kafka.TieredTopicKey: "false"}},
	}}
	wantFinding(t, evalTieredStorage(s), "", "")
	s.untiered = []string{"node2"}
	wantFinding(t, evalTieredStorage(s), "node2", "topic events uses tiered storage, which is disabled on node2")
}
