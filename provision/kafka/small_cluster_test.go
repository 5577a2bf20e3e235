package kafka

import (
	"fmt"
	"slices"
	"testing"
)

func TestSmallCluster_InternalTopicsFitWithoutRestart(t *testing.T) {
	s := Spec{Version: Newest, Mode: KRaft}
	s.Config = map[string]string{TieredStorageKey: "true"}
	for id, want := range []string{"1", "2", ""} {
		s.Brokers = append(s.Brokers, Broker{Machine: fmt.Sprint("m", id), ID: int32(id), Address: fmt.Sprint("192.0.2.", id+1)})
		for _, key := range []string{ShareFactorKey, "rlmm.config.remote.log.metadata.topic.replication.factor"} {
			if got := s.Setting(s.Brokers[0], key); got != want || want != "" && !slices.Contains(s.WithDefaults().optional(), key+"="+want) {
				t.Errorf("%d brokers: got %s=%q, want %q without a restart", id+1, key, got, want)
			}
		}
	}
	s.Brokers, s.Config[ShareFactorKey] = s.Brokers[:1], "1"
	if slices.Contains(s.WithDefaults().optional(), ShareFactorKey+"=1") {
		t.Error("a declared value does not restart the broker")
	}
}
