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

const placementConfig = `config:
  weir:cluster:
    machines:
      - {name: k-1, address: NET.11, container: true}
      - {name: k-2, address: NET.12, container: true}
      - {name: k-3, address: NET.13, container: true}
      - {name: k-4, address: NET.14, container: true}
    containers: {subnet: NET.0/24}
    kafka:
      mode: kraft
      version: 4.4.0
      heap: 320m
      jvmOptions: "-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:SharedArchiveFile=/var/cache/weir/kafka-4.4.0.jsa"
      rebuildThrottle: 1MiB/s
      config: {log.cleaner.dedupe.buffer.size: 4194304, offsets.topic.num.partitions: 3}
      brokers: {k-1: 1, k-2: 2, k-3: 3, k-4: 4}
    topics:
      - {name: orders, partitions: 4, replicationFactor: 3}
`

const (
	placementNet = "172.30.177"
	// placementTopic is declared while a broker is drained.
	placementTopic = "      - {name: declared, partitions: 4, replicationFactor: 2}\n"
)

func TestPlacement_Soak(t *testing.T) {
	c := startBrokers(t, "placement", placementNet, placementConfig)
	t.Run("partitions_during_move", c.refusesPartitionsDuringMove)
	t.Run("drained_broker", func(t *testing.T) { c.keepsDrainedBrokerEmpty(t, adminapi.AllLogDirs) })
	t.Run("lost_record", c.restoresWithoutRecord)
	t.Run("legacy_record", c.readsLegacyRecord)
	t.Run("standing_throttle", c.keepsStandingThrottle)
	c.run(t, 0, "roll --yes")
}

func TestPlacement_ZooKeeper_Soak(t *testing.T) {
	c := startBrokers(t, "placement", placementNet, strings.NewReplacer(inZooKeeperMode...).Replace(placementConfig))
	t.Run("drained_broker", func(t *testing.T) { c.keepsDrainedBrokerEmpty(t, "") })
	t.Run("erased_rebuild_lists", c.rebuildSurvivesVerify)
	t.Run("standing_throttle", c.keepsStandingThrottle)
	c.run(t, 0, "roll --yes")
}

// kcatReplicas returns the replicas of each partition of a topic, or of all topics.
func (c reassignCluster) kcatReplicas(t *testing.T, topic string) (all [][]int) {
	t.Helper()
	var metadata struct {
		Topics []struct {
			Topic      string
			Partitions []struct{ Replicas []struct{ ID int } }
		}
	}
	check(t, json.Unmarshal(must(exec.CommandContext(t.Context(), "kcat", "-L", "-J", "-m", "20", "-b", c.brokers[0]).Output())(t), &metadata))
	for _, one := range metadata.Topics {
		for _, p := range one.Partitions {
			var ids []int
			for _, r := range p.Replicas {
				ids = append(ids, r.ID)
			}
			if topic == "" || topic == one.Topic {
				all = append(all, ids)
			}
		}
	}
	return all
}

// kafkaTool runs one of Kafka's tools on k-1.
func (c reassignCluster) kafkaTool(t *testing.T, name, args string) string {
	t.Helper()
	return on(t, testenv.Machine{Stack: c.stack, Name: "k-1"}, fmt.Sprintf("/opt/weir/kafka/current/bin/%s --bootstrap-server %s %s 2>&1", name, c.brokers[0], args))
}

// clusterWide returns the cluster-wide dynamic settings.
func clusterWide(t *testing.T, admin sarama.ClusterAdmin) map[string]string {
	t.Helper()
	all := map[string]string{}
	for _, e := range must(admin.DescribeConfigs([]*sarama.ConfigResource{{Type: sarama.BrokerResource}}, sarama.DescribeConfigsOptions{}))(t)[0].Configs {
		all[e.Name] = e.Value
	}
	return all
}

// setClusterWide deletes the setting if value is empty.
func setClusterWide(t *testing.T, admin sarama.ClusterAdmin, name, value string) {
	t.Helper()
	entry := sarama.IncrementalAlterConfigsEntry{Operation: sarama.IncrementalAlterConfigsOperationSet, Value: &value}
	if value == "" {
		entry = sarama.IncrementalAlterConfigsEntry{Operation: sarama.IncrementalAlterConfigsOperationDelete}
	}
	check(t, admin.IncrementalAlterConfig(sarama.BrokerResource, "", map[string]sarama.IncrementalAlterConfigsEntry{name: entry}, false))
	eventually(t, name+" has changed", func() bool { _, set := clusterWide(t, admin)[name]; return set == (value != "") })
}

func (c reassignCluster) refusesPartitionsDuringMove(t *testing.T) {
	c.create(t, "moving", slowMove, []int32{1})
	move := c.start(t, "topic reassign moving --to 2 --throttle 1 --yes")
	move.until(t, "the move has begun", reassigning(c.admin(t), "moving"))
	wantAll(t, c.run(t, 1, "topic alter moving --partitions 3 --yes"), "while moving-0 is being reassigned")
	move.wait(t, 0)
	c.run(t, 0, "topic alter moving --partitions 3 --yes")
	if got := c.kcatReplicas(t, "moving"); len(got) != 3 || len(slices.Concat(got...)) != 3 {
		t.Errorf("got the replicas %v, want one for each of three partitions", got)
	}
}

// keepsDrainedBrokerEmpty expects the given cordon on the drained broker.
func (c reassignCluster) keepsDrainedBrokerEmpty(t *testing.T, cordon string) {
	c.run(t, 0, "verify --only groups,probe") // Kafka itself places __consumer_offsets
	admin := c.admin(t)
	c.create(t, "large", slowMove, []int32{4})
	c.run(t, 0, "maintenance enable k-4 --reason bad-disk --yes")
	drain := c.start(t, "drain 4 --throttle 1 --yes")
	drain.until(t, "the move has begun", reassigning(admin, "large"))
	wantNone(t, c.run(t, 0, "drift"), adminapi.Cordoned)
	drain.wait(t, 0)

	check(t, c.write(c.stack, c.config+placementTopic))
	for _, line := range []string{
		"topic create manual --partitions 8 --replication-factor 2 --yes", "topic alter manual --partitions 9 --yes", "topic reassign manual --replication-factor 3 --yes",
		"up --yes", "balance --sample 0 --yes", "drift",
	} {
		if c.run(t, 0, line); slices.Contains(slices.Concat(c.kcatReplicas(t, "")...), 4) {
			t.Errorf("after ops %s: got replicas on broker 4, want none", line)
		}
	}
	wantAll(t, c.run(t, 1, "topic create wide --replication-factor 4 --yes"), "broker 4 is drained and in maintenance")
	if got := cordonOf(t, admin, 4); got != cordon {
		t.Errorf("got the cordon %q, want %q", got, cordon)
	}
	if cordon == "" {
		c.create(t, "foreign", 0, []int32{1, 4})
		wantAll(t, c.run(t, 0, "status"), "broker 4 was drained, but has received replicas of foreign-0")
	} else {
		c.run(t, 0, "roll --only k-4 --yes")
	}

	c.run(t, 0, "maintenance disable k-4 --yes")
	c.run(t, 0, "topic create wide --replication-factor 4 --yes")
	c.run(t, 0, "topic reassign orders --to 1,2,3,4 --yes")
	c.wantLeaders(t, "orders", "map[1:1 2:1 3:1 4:1]")
}

func (c reassignCluster) restoresWithoutRecord(t *testing.T) {
	admin := c.admin(t)
	c.run(t, 0, "maintenance enable k-3 --yes")
	for name := range clusterWide(t, admin) {
		if strings.HasPrefix(name, adminapi.DemotionPrefix) {
			setClusterWide(t, admin, name, "")
		}
	}
	wantNone(t, c.run(t, 0, "status"), "in maintenance")
	c.run(t, 0, "maintenance disable k-3 --yes")
	c.wantLeaders(t, "orders", "map[1:1 2:1 3:1 4:1]")
}

func (c reassignCluster) readsLegacyRecord(t *testing.T) {
	const record = "weir.demoted.2.maintenance.1777863721.YW5uQGxhcHRvcA.c2xvdyBkaXNr"
	admin := c.admin(t)
	setClusterWide(t, admin, record, "true")
	wantAll(t, c.run(t, 0, "maintenance enable k-2 --yes"), "enabled by ann@laptop at 2026-05-04T03:02:01Z: slow disk", "it leads 0 partitions")
	c.run(t, 0, "maintenance disable k-2 --yes")
	eventually(t, "the record is deleted", func() bool { _, set := clusterWide(t, admin)[record]; return !set })
}

func (c reassignCluster) keepsStandingThrottle(t *testing.T) {
	const rate = "104857600"
	pids := func() (all string) {
		for i := range 4 {
			all += on(t, testenv.Machine{Stack: c.stack, Name: fmt.Sprint("k-", i+1)}, brokerPID)
		}
		return all
	}
	admin, before, config := c.admin(t), pids(), c.config+placementTopic
	check(t, c.write(c.stack, strings.Replace(config, "config: {log", "config: {"+adminapi.FollowerRate+": "+rate+", log", 1)))
	c.run(t, 0, "up --yes")
	c.create(t, "throttled", 1, []int32{1})
	c.run(t, 0, "topic reassign throttled --to 2 --yes")
	wantAll(t, c.run(t, 0, "topic reassign --remove-throttles --yes"), "no throttles remain")
	c.run(t, 0, "drift")
	if got := clusterWide(t, admin)[adminapi.FollowerRate]; got != rate {
		t.Errorf("got the rate %q, want %s", got, rate)
	}
	check(t, c.write(c.stack, config))
	c.run(t, 0, "up --yes")
	if got := clusterWide(t, admin)[adminapi.FollowerRate]; got != "" || pids() != before {
		t.Errorf("after the removal: got the rate %q and PIDs %q, want no rate and PIDs %q", got, pids(), before)
	}
}

func (c reassignCluster) rebuildSurvivesVerify(t *testing.T) {
	first := sarama.NewBroker(c.brokers[0]) // an admin client could choose the stopped broker
	check(t, first.Open(loadConfig()))
	defer first.Close()
	c.create(t, "rebuilt", 3*slowMove, []int32{1, 2, 3})
	on(t, testenv.Machine{Stack: c.stack, Name: "k-3"}, emptyDisk)
	repair := c.start(t, "repair --yes --no-verify")
	listed := func() bool {
		return must(adminapi.SettingsOf(first, adminapi.Topic("rebuilt"), adminapi.FollowerReplicas))(t)[0].Value != ""
	}
	repair.until(t, "broker 3 copies with a throttle", func() bool {
		return listed() && len(must(first.GetMetadata(sarama.NewMetadataRequest(sarama.V2_4_0_0, nil)))(t).Brokers) == 4
	})
	// Without its throttle, the copy would finish before weir's next check.
	block := " OUTPUT -d " + placementNet + ".11 -p tcp --dport 9092 -j DROP"
	on(t, testenv.Machine{Stack: c.stack, Name: "k-3"}, "iptables -w -I"+block)
	on(t, testenv.Machine{Stack: c.stack, Name: "k-1"}, `echo '{"version":1,"partitions":[{"topic":"rebuilt","partition":0,"replicas":[1,2,3]}]}' >/tmp/moves.json`)
	wantAll(t, c.kafkaTool(t, "kafka-reassign-partitions.sh", "--verify --reassignment-json-file /tmp/moves.json"), "Clearing topic-level throttles")
	eventuallyWithin(t, time.Minute, "the list is restored", listed)
	on(t, testenv.Machine{Stack: c.stack, Name: "k-3"}, "iptables -w -D"+block)
	c.run(t, 0, "config set broker all "+adminapi.FollowerRate+"=50000000 --yes")
	repair.wait(t, 0)
	admin := c.admin(t)
	eventually(t, "the rebuild leaves no setting", func() bool { return len(clusterWide(t, admin)) == 0 && !listed() })
}
