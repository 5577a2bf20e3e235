//go:build soak

package e2e

import (
	"slices"
	"strings"
	"testing"

	"github.com/IBM/sarama"

	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
)

// TestReplay_NetworkFaults_Soak replays scenarios of the simulator on one cluster, and checks what the model assumes about them.
func TestReplay_NetworkFaults_Soak(t *testing.T) {
	c := newReplay(t, 3, newestKafka+", brokers: {node-1: 1, node-2: 2, node-3: 3}")
	for _, replay := range []struct {
		name string
		run  func(*testing.T)
	}{{"cut off", c.replayCut}, {"one-way partition", c.replayCutLink}, {"frozen broker", c.replayFreeze}} {
		if !t.Run(replay.name, replay.run) {
			return
		}
		c.run(t, "verify", "--only", "brokers,listeners,partitions", "--exit-when-healthy", "--interval", "1s")
	}
	c.wantRepaired(t)
}

// listedBrokers returns the number of brokers in the metadata of the broker on a machine, or 0 if it does not respond.
func (c procedureCluster) listedBrokers(t *testing.T, n int) int {
	count, _ := adminapi.WithConn(t.Context(), loadConfig(), c.address(n, 9092), func(b *sarama.Broker) (int, error) {
		metadata, err := b.GetMetadata(adminapi.MetadataWithoutTopics(sarama.V3_9_2_0))
		if err != nil {
			return 0, err
		}
		return len(metadata.Brokers), nil
	})
	return count
}

// wantRollRefused runs a rolling restart that must stop no broker, and returns its output.
func (c procedureCluster) wantRollRefused(t *testing.T, args ...string) string {
	t.Helper()
	before := c.nodes().mainPIDs(t, kafkaUnit)
	out := c.expect(t, 1, append([]string{"roll", "--yes", "--no-resume", "--timeout", "20s"}, args...)...)
	if after := c.nodes().mainPIDs(t, kafkaUnit); !slices.Equal(after, before) {
		t.Errorf("got PIDs %v, want %v", after, before)
	}
	return out
}

// plain cut:m3 wait roll
func (c procedureCluster) replayCut(t *testing.T) {
	m := c.machine(3)
	m.Address = procedureSubnet + "13"
	defer heal(t, m)
	if err := m.Cut(t.Context(), procedureSubnet+"11", procedureSubnet+"12"); err != nil {
		t.Fatal(err)
	}
	eventually(t, "broker 3 is fenced", func() bool { return c.listedBrokers(t, 1) == 2 && c.listedBrokers(t, 2) == 2 })
	if got := c.listedBrokers(t, 3); got != 3 {
		t.Errorf("got %d brokers in the stale metadata of broker 3, want 3, as in the model", got)
	}
	wantAll(t, c.wantRollRefused(t), "node-3 cannot reach broker 1 on node-1", "broker 2 on node-2", "check the firewalls")
}

// plain cut-link:m2 roll, for only that broker, and then for only the one that it cannot reach
func (c procedureCluster) replayCutLink(t *testing.T) {
	rule := "OUTPUT -d " + procedureSubnet + "13 -p tcp -m multiport --dports 9092,9093 -j DROP"
	undo(t, c.machine(2), "iptables -w -D "+rule)
	on(t, c.machine(2), "iptables -w -I "+rule)
	out := c.wantRollRefused(t, "--only", "node-2")
	wantAll(t, out, "node-2 cannot reach broker 3 on node-3")
	wantNone(t, out, "on node-1 at", "node-3 cannot reach")
	wantAll(t, c.wantRollRefused(t, "--only", "node-3"), "node-2 cannot reach broker 3 on node-3")
}

// plain freeze:m3 wait roll, for only that broker
func (c procedureCluster) replayFreeze(t *testing.T) {
	before := c.nodes().mainPIDs(t, kafkaUnit)
	on(t, c.machine(3), "systemctl kill --kill-who=main --signal=STOP "+kafka.Unit)
	eventually(t, "broker 3 is fenced", func() bool { return c.listedBrokers(t, 1) == 2 && c.listedBrokers(t, 2) == 2 })
	wantNone(t, c.run(t, "roll", "--yes", "--no-resume", "--only", "node-3"), "cannot reach")
	if after := c.nodes().mainPIDs(t, kafkaUnit); after[2] == before[2] || !slices.Equal(after[:2], before[:2]) {
		t.Errorf("got PIDs %v after %v, want a restart only of the last broker", after, before)
	}
	if log := on(t, c.machine(3), "journalctl -u "+kafka.Unit+" -o cat"); strings.Contains(log, "timed out. Killing") {
		t.Error("got a kill by systemd, want a clean shutdown after SIGCONT, as in the model")
	}
}
