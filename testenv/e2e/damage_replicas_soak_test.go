//go:build soak

package e2e

import (
	"context"
	"os/exec"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/IBM/sarama"
)

func (c recreatedCluster) timeZero(t *testing.T) {
	c.plainCreate(t, "zero", "cleanup.policy=compact")
	c.fill(t, "zero")
	wantAll(t, c.run(t, 2, "group reset zero --topic zero --to-time 0 --dry-run"), "ambiguous time")
	wantAll(t, c.run(t, 2, "topic delete-records zero --before-time 0 --dry-run"), "ambiguous time")
	wantAll(t, c.run(t, 1, "topic delete-records zero --before-offset 5 --dry-run"), "cleanup.policy is compact")
}

// One topic is recreated before the maintenance begins, and one too late for it to clear the old retention.
func (c recreatedCluster) emptiedReplica(t *testing.T) {
	c.leave(t, "early", "retention.ms=1000")
	c.plainCreate(t, "early")
	c.fill(t, "early")
	c.run(t, 0, "maintenance enable k-3 --yes")
	c.run(t, 0, "verify --only topics,partitions")
	c.leave(t, "late", "retention.ms=1000")
	assignment := map[int32][]int32{0: {1, 3, 2}, 1: {2, 1, 3}, 2: {1, 2, 3}}
	if err := c.admin(t).CreateTopic("late", &sarama.TopicDetail{NumPartitions: -1, ReplicationFactor: -1, ReplicaAssignment: assignment}, false); err != nil {
		t.Fatal(err)
	}
	for partition := range 3 {
		c.kcatProduce(t, "late", recreatedRecords, "-p", strconv.Itoa(partition))
	}
	wantAll(t, c.run(t, 10, "verify --only topics"), "retention.ms to topic late")

	c.restart(t, "k-3")
	eventually(t, "broker 3 expires the records", func() bool {
		return c.on(t, "k-3", "find /var/lib/weir/kafka/late-? -name '*.log' -size +0c || true") == ""
	})
	const found = "broker 3 is in the ISR of late-0, but is missing offsets 0 to 99"
	wantAll(t, c.run(t, 10, "verify --only partitions"), found, "3 replicas are missing records")
	wantAll(t, c.run(t, 1, "maintenance disable k-3 --yes"), "no changes were made", "the new leader would lose records: broker 3 is in the ISR of late-")
	c.wantRestarted(t, 0, func() { wantAll(t, c.run(t, 1, "roll --only k-1 --yes"), found) })
	wantAll(t, c.run(t, 0, "repair --yes --no-verify"), "rebuild 3 replicas")
	c.run(t, 0, "maintenance disable k-3 --yes")
	c.wantLeaders(t, "late", "map[1:1 2:1 3:1]")
	c.awaitInSync(t)
	if early, late := c.count(t, "early"), c.count(t, "late"); early != recreatedRecords || late != 3*recreatedRecords {
		t.Errorf("got %d and %d records, want %d in each partition", early, late, recreatedRecords)
	}
}

func (c recreatedCluster) kcatProduce(t *testing.T, topic string, records int, options ...string) {
	t.Helper()
	cmd := exec.Command("kcat", append([]string{"-b", strings.Join(c.brokers, ","), "-P", "-K", ":", "-t", topic}, options...)...)
	cmd.Stdin = strings.NewReader(strings.Repeat("key:"+strings.Repeat("v", 1000)+"\n", records))
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("kcat: %v: %s", err, out)
	}
}

// The leader's next write after a short truncation leaves zeros, which its followers cannot read past. The test follows the manual.
func (c recreatedCluster) corruptLeader(t *testing.T) {
	detail := &sarama.TopicDetail{NumPartitions: -1, ReplicationFactor: -1, ReplicaAssignment: map[int32][]int32{0: {3, 1, 2}}}
	admin := c.admin(t)
	if err := admin.CreateTopic("holed", detail, false); err != nil {
		t.Fatal(err)
	}
	const replica = kafkaData + "/holed-0"
	const segment = replica + "/00000000000000000000.log"
	c.kcatProduce(t, "holed", 1)
	c.kcatProduce(t, "holed", 1)
	c.on(t, "k-3", "truncate -s $(($(stat -c %s "+segment+") / 2)) "+segment) // the leader needs its first batch to accept a write
	c.kcatProduce(t, "holed", 1, "-X", "acks=1")
	eventuallyWithin(t, 2*time.Minute, "both followers leave the ISR", func() bool {
		topics, err := admin.DescribeTopics([]string{"holed"})
		return err == nil && len(topics[0].Partitions[0].Isr) == 1
	})
	wantAll(t, c.run(t, 10, "verify --only machines,brokers,partitions,disk"), segment+" is corrupt")
	wantAll(t, c.run(t, 10, "doctor"), segment+" is corrupt", "docs/troubleshooting.md#damaged-files")
	c.on(t, "k-3", "systemctl stop weir-kafka && mv "+replica+" /root")
	c.run(t, 0, "repair --yes --no-verify")
	if c.awaitInSync(t); c.count(t, "holed") != 2 {
		t.Errorf("got %d records, want the 2 committed ones", c.count(t, "holed"))
	}
	c.run(t, 0, "verify --only disk")
}

func (c recreatedCluster) noFalseAlarm(t *testing.T) {
	topics := map[string][]string{
		"by-time": {"retention.ms=2000"}, "by-size": {"retention.bytes=200000"}, "by-request": nil,
		"by-key": {"cleanup.policy=compact,delete", "retention.bytes=200000", "min.cleanable.dirty.ratio=0.01"},
	}
	for name, settings := range topics {
		c.plainCreate(t, name, append(settings, "segment.ms=1000", "segment.jitter.ms=900")...)
	}
	ctx, stop := context.WithCancel(t.Context())
	admin := c.admin(t)
	var load sync.WaitGroup
	defer load.Wait()
	defer stop()
	load.Go(func() {
		for written := int64(0); ctx.Err() == nil; written += recreatedRecords {
			for name := range topics {
				c.kcatProduce(t, name, recreatedRecords)
			}
			if err := admin.DeleteRecords("by-request", map[int32]int64{0: written + 1}); err != nil {
				t.Error(err)
			}
		}
	})
	for range 20 {
		c.run(t, 0, "verify --slow "+busyHost)
	}
}

// Broker 1 has the longest log, but only broker 2 has the acknowledged records of the next epoch. The last leader is cordoned and lost.
func (c recreatedCluster) divergedReplica(t *testing.T) {
	rule := " INPUT -p tcp --dport 9092 -s " + damageNet + ".12/31 -j REJECT --reject-with tcp-reset"
	detail := &sarama.TopicDetail{
		NumPartitions: -1, ReplicationFactor: -1, ReplicaAssignment: map[int32][]int32{0: {1, 2, 3}}, ConfigEntries: map[string]*string{"min.insync.replicas": new("1")},
	}
	if err := c.admin(t).CreateTopic("diverged", detail, false); err != nil {
		t.Fatal(err)
	}
	c.kcatProduce(t, "diverged", 10)
	c.run(t, 0, "config set broker 3 cordoned.log.dirs=* --yes")
	c.on(t, "k-1", "iptables -w -I"+rule+"; iptables -w -I"+strings.NewReplacer("INPUT", "OUTPUT", "dport", "sport", "-s ", "-d ").Replace(rule))
	c.kcatProduce(t, "diverged", 500, "-X", "acks=1")
	c.on(t, "k-1", "systemctl stop weir-kafka; iptables -w -F")
	c.kcatProduce(t, "diverged", recreatedRecords)
	c.on(t, "k-2", "systemctl stop weir-kafka")
	c.on(t, "k-3", "systemctl stop weir-kafka")
	c.on(t, "k-1", "systemctl start weir-kafka")
	c.on(t, "k-2", "systemctl start weir-kafka")
	eventually(t, "both brokers respond", func() bool {
		return topicSettingsOn(c.brokers[0], "diverged")+topicSettingsOn(c.brokers[1], "diverged") == strings.Repeat("min.insync.replicas=1", 2)
	})
	wantAll(t, c.run(t, 0, "topic elect --unclean diverged --yes"), "broker 2 would become the leader, with 110 records", "broker 1 has a longer log", "broker 3 leaves diverged-0")
	if got := c.count(t, "diverged"); got != 110 {
		t.Errorf("got %d records, want 110", got)
	}
}
