package cluster_test

import (
	"errors"
	"testing"
	"time"

	"weir/provision/kafka/cluster"
	"weir/provision/kafka/kafkatest"
	"weir/provision/remote"
)

// The follower has deleted a record that is two hours old on this host's clock, and the retention is one hour.
func TestFindGaps_UsesClusterTime(t *testing.T) {
	for name, c := range map[string]struct {
		machines []remote.Runner
		gaps     int
		err      error
	}{
		"same time":        {[]remote.Runner{kafkatest.MachineAhead(0)}, 0, nil},
		"fast workstation": {[]remote.Runner{kafkatest.MachineAhead(-2 * time.Hour)}, 1, nil},
		"unknown time":     {nil, 0, cluster.ErrUnknownTime},
	} {
		t.Run(name, func(t *testing.T) {
			leader, follower := kafkatest.StartTopicBroker(t), kafkatest.StartTopicBroker(t)
			log := kafkatest.Log{Ages: []time.Duration{2 * time.Hour}}
			log.Config = map[string]string{"cleanup.policy": "delete", "retention.ms": "3600000"}
			leader.Put("t", log)
			log.Deleted = 1
			follower.Put("t", log)
			admin := leader.Admin(t)
			admin.Machines().All = c.machines
			brokers := map[int32]string{1: leader.Address, 2: follower.Address}
			p := cluster.Partition{Topic: "t", Leader: 1, Replicas: []int32{1, 2}, ISR: []int32{1, 2}}
			gaps, err := admin.FindGaps(t.Context(), brokers, []cluster.Partition{p})
			if len(gaps) != c.gaps || !errors.Is(err, c.err) {
				t.Errorf("got %d gaps and %v, want %d and %v", len(gaps), err, c.gaps, c.err)
			}
		})
	}
}
