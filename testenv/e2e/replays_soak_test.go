//go:build soak

package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/startcheck"
)

// These tests replay scenarios of the simulator on real nodes. In the model, the printed hints repair each of them.

// newReplay creates a plaintext cluster whose first three machines have brokers, and writes records to it.
func newReplay(t *testing.T, machines int, keys string) procedureCluster {
	t.Helper()
	c := newProcedureCluster(t)
	c.declare(t, machines, keys)
	c.run(t, "up", "--yes", "--no-verify")
	existingCluster{brokers: c.addresses(3, 9092)}.seedTopic(t, "kept", keptMessages)
	return c
}

// wantRepaired requires one update to leave a healthy cluster with all records.
func (c procedureCluster) wantRepaired(t *testing.T) {
	t.Helper()
	out := c.run(t, "up", "--yes")
	wantAll(t, out, "is healthy")
	existingCluster{brokers: c.addresses(1, 9092)}.wantMessages(t, "kept", keptMessages)
}

// plain stop-all tls up@N start-all repair
func TestReplay_TLSSwitchOfStoppedCluster_Soak(t *testing.T) {
	c := newReplay(t, 3, newestKafka)
	c.onFirst(t, 3, "systemctl stop --no-block "+kafka.Unit+"; systemctl kill --signal=KILL "+kafka.Unit+"; systemctl stop "+kafka.Unit)
	c.declare(t, 3, tlsLayout.keys)
	c.killWhen(t, func(ctx context.Context) bool {
		_, err := c.machine(1).Exec(ctx, "systemctl", "is-active", kafka.Unit)
		return err == nil
	}, "up", "--yes")
	c.onFirst(t, 3, "systemctl start "+kafka.Unit)
	c.wantRepaired(t)
}

// dedicated dedicated up@N revert repair, killed when the last dedicated controller has left the quorum
func TestReplay_RevertAfterControllersLeft_Soak(t *testing.T) {
	const (
		combined  = newestKafka + ", brokers: {node-1: 1, node-2: 2, node-3: 3}"
		dedicated = combined + ", controllers: {node-4: 3004, node-5: 3005, node-6: 3006}"
	)
	c := newReplay(t, 6, dedicated)
	access := adminapi.Access{Client: "test", Version: sarama.V3_9_2_0, Negotiates: true, Dialer: &net.Dialer{}, Answer: 10 * time.Second}
	c.declare(t, 6, combined)
	c.killWhen(t, func(ctx context.Context) bool {
		ids, err := voters(ctx, access, c.address(1, 9092))
		return err == nil && slices.Equal(ids, []int32{1, 2, 3})
	}, "up", "--yes")
	c.declare(t, 6, dedicated)
	c.wantRepaired(t)
}

// plain colocated up empty:m3 replace:m3 repair
func TestReplay_ReplacesEmptyMachineWithBothRoles_Soak(t *testing.T) {
	const keys = newestKafka + ", brokers: {node-1: 1, node-2: 2, node-3: 3}, " + dedicatedControllers
	c := newReplay(t, 3, keys)
	c.loseDisks(t, kafka.Unit, 3)
	c.loseDisks(t, kafka.ControllerUnit, 3)
	replace := strings.NewReplacer("node-3", "node-4", procedureSubnet+"13", procedureSubnet+"14, replaces: node-3", "3003", "3004")
	if err := c.write(procedureStack, replace.Replace(procedureStackFile(3, keys))); err != nil {
		t.Fatal(err)
	}
	c.wantRepaired(t)
}

// plain stop:m3 replace:m3 tls up@N repair, killed when the successor has been started
func TestReplay_ReplacesStoppedBrokerDuringTLSSwitch_Soak(t *testing.T) {
	const keys = newestKafka + ", deleteData: true, brokers: {node-1: 1, node-2: 2, node-3: 3}"
	c := newReplay(t, 3, keys)
	on(t, c.machine(3), "systemctl stop "+kafka.Unit)
	replace := strings.NewReplacer("node-3", "node-4", procedureSubnet+"13", procedureSubnet+"14, replaces: node-3")
	if err := c.write(procedureStack, replace.Replace(procedureStackFile(3, keys+", tls: {}"))); err != nil {
		t.Fatal(err)
	}
	c.killWhen(t, func(ctx context.Context) bool {
		_, err := c.machine(4).Exec(ctx, "systemctl", "is-active", kafka.Unit)
		return err == nil
	}, "up", "--yes", "--yes-delete-data")
	if got := on(t, c.machine(3), "ls /etc/systemd/system /var/lib/weir/kafka"); strings.Contains(got, kafka.Unit) || !strings.Contains(got, "kept-0") {
		t.Errorf("got these files on the replaced machine, want its data without its unit:\n%s", got)
	}
	c.run(t, "up", "--yes", "--yes-delete-data", "--no-verify")
	wantAll(t, c.run(t, "runs", "show", "last"), "remove data /var/lib/weir/kafka")
	c.run(t, "roll", "--yes")
	c.wantRepaired(t)
}

// plain empty:m3 colocated up@N wait repair, killed when the broker's disk has been formatted
func TestReplay_RoleChangeWithReformattedVoter_Soak(t *testing.T) {
	const combined = newestKafka + ", brokers: {node-1: 1, node-2: 2, node-3: 3}"
	c := newReplay(t, 3, combined)
	c.loseDisks(t, kafka.Unit, 3)
	c.declare(t, 3, combined+", "+dedicatedControllers)
	c.killWhen(t, func(ctx context.Context) bool {
		_, err := c.machine(3).Exec(ctx, "test", "-s", "/var/lib/weir/kafka/meta.properties")
		return err == nil
	}, "up", "--yes")
	on(t, c.machine(3), "touch "+startcheck.OverrideFile(kafka.Unit))
	eventually(t, "systemd restarts the broker with both roles", func() bool {
		return strings.Contains(on(t, c.machine(3), "ls /var/lib/weir/kafka"), "kept-0")
	})
	c.wantRepaired(t)
}

// plain colocated up stop-all colocated up@N wait repair, killed when only the controller on node-3 has been started
func TestReplay_StoppedBrokerTakesOverControllerPort_Soak(t *testing.T) {
	const combined = newestKafka + ", brokers: {node-1: 1, node-2: 2, node-3: 3}"
	c := newReplay(t, 3, combined+", "+dedicatedControllers)
	on(t, c.machine(3), "systemctl stop "+kafka.Unit)
	c.declare(t, 3, combined)
	c.wantRepaired(t)
	c.run(t, "roll", "--yes")
}

// zookeeper migrate up empty:m2 up@N repair, killed when the rebuilt controller has been started
func TestReplay_RebuiltMigrationControllerBecomesVoter_Soak(t *testing.T) {
	const (
		jvm      = `jvmOptions: "` + quickJVM + ` -XX:SharedArchiveFile=/var/cache/weir/kafka-3.9.2.jsa"`
		ensemble = "zookeeper: {members: {node-1: 1}, heap: 128m, " + jvm + "}"
	)
	c := newProcedureCluster(t)
	c.declare(t, 3, jvm, ensemble)
	c.run(t, "up", "--yes", "--no-verify")
	existingCluster{brokers: c.addresses(3, 9092)}.seedTopic(t, "kept", keptMessages)
	c.declare(t, 3, jvm+", mode: kraft", ensemble)
	c.run(t, "up", "--yes", "--no-verify")
	on(t, c.machine(2), "systemctl stop "+kafka.ControllerUnit+"; find /var/lib/weir/kafka-controller -mindepth 1 -delete")
	c.killWhen(t, func(ctx context.Context) bool {
		_, err := c.machine(2).Exec(ctx, "systemctl", "is-active", kafka.ControllerUnit)
		return err == nil
	}, "up", "--yes")
	c.wantRepaired(t)
	access := adminapi.Access{Client: "test", Version: sarama.V3_9_2_0, Negotiates: true, Dialer: &net.Dialer{}, Answer: 10 * time.Second}
	q, err := access.DescribeQuorum(t.Context(), c.address(1, 9092))
	meta := on(t, c.machine(2), "cat /var/lib/weir/kafka-controller/meta.properties")
	if !slices.ContainsFunc(q.Voters, func(v adminapi.QuorumReplica) bool {
		return strings.Contains(meta, "directory.id="+v.Directory.String())
	}) {
		t.Errorf("got the voters %v and error %v, want one with the directory ID in:\n%s", q.Voters, err, meta)
	}
	c.run(t, "roll", "--yes")
}

// kafkaPending reports whether the saved state has a pending operation on the Kafka resource. The provider's update is
// briefly pending before it, but a kill at that point leaves no unfinished update.
func (c procedureCluster) kafkaPending(context.Context) bool {
	type operation struct{ Resource struct{ Type string } }
	var saved struct {
		Checkpoint struct {
			Latest struct {
				Pending []operation `json:"pending_operations"`
			}
		}
	}
	text, err := os.ReadFile(filepath.Join(c.dir, ".weir/state/.pulumi/stacks/weir", c.stack+".json"))
	return err == nil && json.Unmarshal(text, &saved) == nil &&
		slices.ContainsFunc(saved.Checkpoint.Latest.Pending, func(o operation) bool { return o.Resource.Type == "weir:index:Kafka" })
}

// secured security up@1 revert repair
func TestReplay_RevertKeepsPortsClosed_Soak(t *testing.T) {
	c := newProcedureCluster(t)
	c.declare(t, 3, securedRoles)
	c.run(t, "up", "--yes", "--no-verify")
	before := c.nodes().mainPIDs(t, kafkaUnit)
	c.declare(t, 3, tlsLayout.keys)
	c.killWhen(t, c.kafkaPending, "up", "--yes")
	wantAll(t, c.run(t, "status"), "has not finished")
	c.declare(t, 3, securedRoles)
	out := c.run(t, "up", "--yes")
	wantAll(t, out, "is healthy")
	wantNone(t, out, "unauthenticated clients")
	if after := c.nodes().mainPIDs(t, kafkaUnit); !slices.Equal(after, before) {
		t.Errorf("got PIDs %v, want %v", after, before)
	}
}

// plain replicas:1 up replicas:3 reassignments>kill up up
func TestReplay_KilledChangeOfReplicationFactorResumes_Soak(t *testing.T) {
	c := newReplay(t, 3, newestKafka)
	declareReplicas := func(n int) {
		c.declare(t, 3, newestKafka, fmt.Sprintf("topics: [{name: grown, partitions: 1, replicationFactor: %d, config: {min.insync.replicas: 1}}]", n))
	}
	declareReplicas(1)
	c.run(t, "up", "--yes", "--no-verify")
	producer := reassignCluster{brokers: c.addresses(3, 9092)}.producer(t)
	if err := producer.SendMessages(filler("grown", 800<<20/fillerBytes)); err != nil { // two throttled copies take half a minute
		t.Fatal(err)
	}
	admin, err := sarama.NewClusterAdmin(c.addresses(3, 9092), loadConfig())
	if err != nil {
		t.Fatal(err)
	}
	defer admin.Close()
	copying := reassigning(admin, "grown")
	declareReplicas(3)
	c.killWhen(t, func(context.Context) bool { return copying() }, "up", "--yes", "--no-verify")
	c.run(t, "up", "--yes", "--no-verify")
	if copying() {
		t.Error("got exit code 0 during the reassignment, want ops up to wait for it")
	}
	if got := replicasOfTopic(t, admin, "grown"); len(got[0]) != 3 {
		t.Errorf("got the replicas %v, want three", got)
	}
	c.run(t, "verify", "--only", "topics,partitions") // reports leftover throttles
	c.run(t, "roll", "--yes")
	c.wantRepaired(t)
}
