//go:build soak

package e2e

import (
	"encoding/json"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/kafka/client/adminapi"
	"weir/testenv"
)

const maintenanceConfig = `config:
  weir:cluster:
    machines:
      - {name: k-1, address: NET.11, container: true}
      - {name: k-2, address: NET.12, container: true}
      - {name: k-3, address: NET.13, container: true}
    containers: {subnet: NET.0/24}
    kafka:
      mode: kraft
      version: 4.4.0
      heap: 320m
      jvmOptions: "-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:SharedArchiveFile=/var/cache/weir/kafka-4.4.0.jsa"
      config: {log.cleaner.dedupe.buffer.size: 4194304, offsets.topic.num.partitions: 3, leader.imbalance.check.interval.seconds: 5}
      brokers: {k-1: 1, k-2: 2, k-3: 3}
    topics:
      - {name: orders, partitions: 30, replicationFactor: 3}
`

const (
	maintenanceNet = "172.30.161"
	// automaticElections covers three of the controller's checks for a leader imbalance.
	automaticElections = 16 * time.Second
)

// startMaintenanceCluster installs the cluster of maintenanceConfig, with the given replacements.
func startMaintenanceCluster(t *testing.T, oldNew ...string) reassignCluster {
	t.Helper()
	return startBrokers(t, "maintenance", maintenanceNet, strings.NewReplacer(oldNew...).Replace(maintenanceConfig))
}

// inZooKeeperMode holds the replacements that turn such a config into one with ZooKeeper.
var inZooKeeperMode = []string{"mode: kraft", "mode: zookeeper", "4.4.0", "3.9.2",
	"    kafka:\n", "    zookeeper: {heap: 128m, jvmOptions: \"-XX:+UseSerialGC -XX:TieredStopAtLevel=1\"}\n    kafka:\n"}

// startBrokers installs a cluster whose first three brokers have the addresses NET.11 to NET.13.
func startBrokers(t *testing.T, name, net, config string) reassignCluster {
	t.Helper()
	c := reassignCluster{project: newTestProject(t), stack: stackName + "-" + name, config: strings.ReplaceAll(config, "NET", net)}
	for i := range 3 {
		c.brokers = append(c.brokers, fmt.Sprintf("%s.%d:9092", net, 11+i))
	}
	sweep := func() {
		if _, err := testenv.Sweep(cleanupContext(t), c.stack); err != nil {
			t.Error(err)
		}
	}
	sweep()
	t.Cleanup(sweep)
	if err := c.write(c.stack, c.config); err != nil {
		t.Fatal(err)
	}
	c.run(t, 0, "up --yes --no-verify")
	return c
}

func TestMaintenance_Soak(t *testing.T) {
	c := startMaintenanceCluster(t)
	c.run(t, 0, "verify")
	c.create(t, "single", 0, []int32{3})
	writes := startLoadOn(t, "orders", c.brokers, loadConfig())
	run := func(name string, step func(t *testing.T)) {
		t.Run(name, func(t *testing.T) { step(t); writes.logPause(t) })
	}

	run("enable", func(t *testing.T) {
		wantAll(t, c.run(t, 0, "maintenance enable k-3 --reason slow-disk --yes"), "remains the leader of single-0 (no other replica exists)")
		c.wantLeaders(t, "orders", "map[1:15 2:15]")
		wantAll(t, c.run(t, 0, "status"), "broker 3 on k-3 is in maintenance, enabled by", "slow-disk", "it still leads single-0")
	})
	run("restart", func(t *testing.T) {
		for _, name := range []string{"k-3", "k-1"} {
			on(t, testenv.Machine{Stack: c.stack, Name: name}, "systemctl restart weir-kafka.service")
			eventually(t, "all replicas are in sync", func() bool { _, lagging := c.kcatLeaders(t, "orders"); return lagging == 0 })
		}
		for end := time.Now().Add(automaticElections); time.Now().Before(end); time.Sleep(time.Second) {
			if leaders, _ := c.kcatLeaders(t, ""); leaders[3] > 0 {
				t.Fatalf("the leaders are %v", leaders)
			}
		}
		c.wantLeaders(t, "orders", "map[1:15 2:15]") // only Kafka's election can have returned broker 1's share
	})
	run("new_topics", func(t *testing.T) {
		if err := c.admin(t).CreateTopic("foreign", &sarama.TopicDetail{NumPartitions: 6, ReplicationFactor: 3}, false); err != nil {
			t.Fatal(err)
		}
		c.wantLeaders(t, "foreign", "map[1:2 2:2 3:2]")
		wantAll(t, c.run(t, 0, "status"), "the demotion of broker 3 has not finished")
		if err := c.write(c.stack, c.config+"      - {name: declared, partitions: 6, replicationFactor: 3}\n"); err != nil {
			t.Fatal(err)
		}
		c.run(t, 0, "up --yes")
		c.run(t, 0, "topic create manual --partitions 6 --yes")
		for _, topic := range []string{"foreign", "declared", "manual"} {
			c.wantLeaders(t, topic, "map[1:3 2:3]")
		}
	})
	run("other_commands", func(t *testing.T) {
		c.run(t, 0, "balance --yes")
		wantAll(t, c.run(t, 0, "doctor"), "ops maintenance disable --stack "+c.stack+" k-3")
		if out := c.run(t, 0, "drift") + c.run(t, 0, "config get broker 1"); strings.Contains(out, adminapi.DemotionPrefix) {
			t.Error("the record appears as a setting")
		}
		c.run(t, 0, "roll --yes")
		if leaders, _ := c.kcatLeaders(t, ""); leaders[3] > 0 {
			t.Errorf("the leaders are %v", leaders)
		}
	})
	run("disable", func(t *testing.T) {
		c.run(t, 0, "maintenance disable k-3 --yes")
		c.wantLeaders(t, "orders", "map[1:10 2:10 3:10]")
		c.wantLeaders(t, "foreign", "map[1:2 2:2 3:2]")
		if out := c.run(t, 0, "status") + c.run(t, 0, "verify"); strings.Contains(out, "in maintenance") {
			t.Error("the broker is still in maintenance")
		}
	})
	run("broker_down", func(t *testing.T) {
		on(t, testenv.Machine{Stack: c.stack, Name: "k-2"}, "systemctl stop weir-kafka.service")
		wantAll(t, c.run(t, 0, "maintenance enable k-2 --yes -o json"), `"kind": "maintenance"`)
		c.run(t, 0, "repair --yes --no-verify")
		c.wantLeaders(t, "orders", "map[1:15 3:15]")
		c.run(t, 0, "maintenance disable k-2 --yes")
		c.wantLeaders(t, "orders", "map[1:10 2:10 3:10]")
	})
	c.run(t, 0, "roll --yes")
	writes.finish(t)
}

func TestMaintenance_ZooKeeper_Soak(t *testing.T) {
	c := startMaintenanceCluster(t, inZooKeeperMode...)
	writes := startLoadOn(t, "orders", c.brokers, loadConfig())
	on(t, testenv.Machine{Stack: c.stack, Name: "k-3"}, "systemctl stop weir-kafka.service")
	c.run(t, 0, "maintenance enable k-3 --reason test --yes")
	for _, replicas := range c.kcatReplicas(t, "orders") {
		if slices.Contains(replicas[:len(replicas)-1], 3) {
			t.Errorf("got the replicas %v, want broker 3 last", replicas)
		}
	}
	wantAll(t, c.kafkaTool(t, "kafka-configs.sh", "--entity-type brokers --entity-default --alter --add-config max.connections=5000"), "Completed updating")
	setClusterWide(t, c.admin(t), "max.connections", "")
	wantAll(t, c.run(t, 0, "repair --yes")+c.run(t, 0, "status"), "broker 3 on k-3 is in maintenance")
	c.wantLeaders(t, "orders", "map[1:15 2:15]")
	c.run(t, 0, "roll --yes")
	time.Sleep(automaticElections)
	c.wantLeaders(t, "orders", "map[1:15 2:15]")
	c.run(t, 0, "maintenance disable k-3 --yes")
	c.wantLeaders(t, "orders", "map[1:10 2:10 3:10]")
	c.run(t, 0, "verify")
	writes.finish(t)
}

// kcatLeaders returns how many replicated partitions of a topic, or of all topics, each broker leads, and how many are
// under-replicated.
func (c reassignCluster) kcatLeaders(t *testing.T, topic string) (leaders map[int]int, lagging int) {
	t.Helper()
	var metadata struct {
		Topics []struct {
			Topic      string
			Partitions []struct {
				Leader         int
				Replicas, ISRs []struct{}
			}
		}
	}
	out, err := exec.CommandContext(t.Context(), "kcat", "-L", "-J", "-m", "20", "-b", strings.Join(c.brokers, ",")).Output()
	if err != nil || json.Unmarshal(out, &metadata) != nil {
		t.Fatalf("kcat: %v: %s", err, out)
	}
	leaders = map[int]int{}
	for _, one := range metadata.Topics {
		for _, p := range one.Partitions {
			if len(p.Replicas) > 1 && (topic == "" || topic == one.Topic) {
				leaders[p.Leader]++
				lagging += min(1, len(p.Replicas)-len(p.ISRs))
			}
		}
	}
	return leaders, lagging
}

// wantLeaders allows a moment for the metadata to reach the broker that kcat queries.
func (c reassignCluster) wantLeaders(t *testing.T, topic, want string) {
	t.Helper()
	eventuallyWithin(t, 3*time.Second, "the leaders of "+topic+" are "+want, func() bool {
		leaders, _ := c.kcatLeaders(t, topic)
		t.Logf("leaders of %s: %v", topic, leaders)
		return fmt.Sprint(leaders) == want
	})
}
