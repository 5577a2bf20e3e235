//go:build soak

package e2e

import "testing"

func TestSoakInternalTopics_GainReplicasWithBrokers(t *testing.T) {
	c := newRaftCluster(t)
	c.declare(t, "      brokers: {raft-1: 1}\n      voters: [raft-1]\n")
	if c.run(t, 0, "up", "--yes", "--slow", "3"); t.Failed() { // its health check creates __consumer_offsets
		return
	}
	c.declare(t, "      brokers: {raft-1: 1, raft-2: 2}\n      voters: [raft-1]\n")
	wantAll(t, c.run(t, 0, "up", "--yes", "--slow", "3").all(), "internal topics is raised to 2", "adding replicas to the internal topics")
}
