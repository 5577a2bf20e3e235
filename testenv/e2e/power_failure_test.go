package e2e

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/IBM/sarama"

	"weir/provision/kafka"
	"weir/testenv"
)

// powerCut is an outage of all machines, after which one machine's disk is empty or restored from an old copy.
type powerCut struct {
	// back lists the indexes of the machines that restart before ops up runs.
	back []int
	// damaged is the index of the machine whose disk is empty, or stale if old is set.
	damaged int
	old     bool
	// dedicated is true if each machine also runs a dedicated controller, whose disk is not damaged.
	dedicated bool
}

func (c powerCut) units() string {
	if c.dedicated {
		return kafka.ControllerUnit + " " + kafka.Unit
	}
	return kafka.Unit
}

// brokerDisks lists every log directory that a newKraft broker may use.
const brokerDisks = "/var/lib/weir/kafka /var/lib/weir/second"

// snapshotLogDirs copies each log directory DIR to DIR.old, once the broker has created its replicas of the topics.
// It suspends the broker for the copy, because cp fails if a file is renamed while it runs.
func snapshotLogDirs(t *testing.T, m testenv.Machine, topics ...string) {
	t.Helper()
	for _, topic := range topics {
		eventually(t, m.Name+" has a replica of "+topic, func() bool {
			_, err := m.Exec(t.Context(), "sh", "-c", "ls /var/lib/weir/*/"+topic+"-0/partition.metadata")
			return err == nil
		})
	}
	on(t, m, `trap 'systemctl kill --signal=CONT `+kafka.Unit+`' EXIT
systemctl kill --signal=STOP `+kafka.Unit+`
for d in `+brokerDisks+`; do
	[ -d $d ] || continue
	rm -rf $d.old
	cp -a $d $d.old
	touch -d '-1 hour' $d.old/replication-offset-checkpoint
done`)
}

// These patterns match the commands that error messages suggest when records could be lost. A command ends at
// a backtick or at the end of its line.
var (
	uncleanAdvice = regexp.MustCompile("bin/ops (topic elect (?:--stack \\S+ )?--unclean [^`\n]*)")
	giveUpAdvice  = regexp.MustCompile("bin/ops up (?:--stack \\S+ )?--accept-data-loss ([^`\\s]+)")
	serviceAdvice = regexp.MustCompile("bin/ops (exec [^`\n]* systemctl (?:start|stop) [^`\n]+)")
)

// survive simulates the outage and recovers the cluster by following the hints from ops up. It uses topics with
// one, two and three replicas and 1,000 acknowledged records each. Every topic must keep all its records unless
// ops up explicitly reported it as lost.
func (c powerCut) survive(t *testing.T, k kraft, run int) {
	t.Helper()
	other := (c.damaged + 1) % 3
	only := c.damaged
	if c.old { // a stale replica is undetectable if it is the only one
		only = other
	}
	third := 3 - c.damaged - other
	topics := map[string][]int32{
		fmt.Sprintf("once-%d", run):   {int32(only)},
		fmt.Sprintf("twice-%d", run):  {int32(c.damaged), int32(other)},
		fmt.Sprintf("thrice-%d", run): {int32(c.damaged), int32(other), int32(third)},
	}
	k.assign(t, topics)
	if c.old {
		snapshotLogDirs(t, k.machines[c.damaged], fmt.Sprintf("twice-%d", run), fmt.Sprintf("thrice-%d", run))
	}
	for topic := range topics {
		produceNumbered(t, k.brokers, topic, countedMessages)
	}
	h := existingCluster{machines: k.machines, brokers: k.brokers}
	h.each(func(_ int, m testenv.Machine) {
		on(t, m, "systemctl kill --signal KILL "+c.units()+"; systemctl stop "+c.units())
	})
	damage := "rm -rf " + brokerDisks
	if c.old {
		damage = "for d in " + brokerDisks + "; do if [ -d $d.old ]; then rm -r $d; mv $d.old $d; fi; done"
	}
	on(t, k.machines[c.damaged], damage)
	for _, i := range c.back {
		on(t, k.machines[i], "systemctl start "+c.units())
	}
	if len(c.back) > 1 { // with a controller quorum, Kafka notices that the third broker is down
		eventually(t, "the restarted brokers respond", func() bool { return len(leaders(k.brokers[c.back[0]], topics)) == len(topics) })
	}
	lostTopics := k.recover(t)
	for topic := range topics {
		eventually(t, "the new leader of "+topic+" tells its offsets", func() bool { return servesEndOffset(k.brokers, topic) })
		switch {
		case !slices.Contains(lostTopics, topic):
			h.wantMessages(t, topic, countedMessages)
		case topic != fmt.Sprintf("once-%d", run):
			t.Errorf("got advice to accept the loss of %s, want none, because it has other replicas", topic)
		}
	}
}

// recover runs ops up and follows its hints until it succeeds. It returns the topics that were reported as
// lost.
func (k kraft) recover(t *testing.T) (lostTopics []string) {
	t.Helper()
	args := []string{"up", "--no-verify", "--yes"}
	const attempts = 6
	for range attempts {
		r, err := k.ops(t.Context(), args...)
		if err != nil {
			t.Fatal(err)
		}
		if r.code == 0 {
			return lostTopics
		}
		t.Logf("ops %s said:\n%s", strings.Join(args, " "), r.stderr)
		_, advice, _ := strings.Cut(r.stderr, "error: ") // skip the warnings, which repeat hints from earlier runs
		advised := false
		for _, kind := range []*regexp.Regexp{serviceAdvice, uncleanAdvice} {
			if command := kind.FindStringSubmatch(advice); command != nil {
				args := strings.Fields(strings.ReplaceAll(command[1], "--dry-run", ""))
				if args[0] == "topic" {
					args = append(args, "--yes")
				}
				k.mustOps(t, 0, args...)
				advised = true
			}
		}
		if topics := giveUpAdvice.FindStringSubmatch(advice); topics != nil {
			lostTopics = strings.Split(topics[1], ",")
			args = append(args, "--accept-data-loss", topics[1])
			advised = true
		}
		if !advised {
			t.Fatal("got a failure of ops up without a hint, want a command to run")
		}
	}
	t.Fatalf("got %d failed updates, want the hints to recover the cluster", attempts)
	return nil
}

// assign creates single-partition topics with the given replica assignments.
func (k kraft) assign(t *testing.T, topics map[string][]int32) {
	t.Helper()
	admin, err := sarama.NewClusterAdmin(k.brokers, loadConfig())
	if err != nil {
		t.Fatal(err)
	}
	defer admin.Close()
	for topic, replicas := range topics {
		detail := &sarama.TopicDetail{NumPartitions: -1, ReplicationFactor: -1, ReplicaAssignment: map[int32][]int32{0: replicas}}
		if err := admin.CreateTopic(topic, detail, false); err != nil {
			t.Fatal(err)
		}
	}
}

// servesEndOffset reports whether the leader returns the topic's end offset. After an election, it does so only
// once the followers have confirmed its high watermark.
func servesEndOffset(brokers []string, topic string) bool {
	client, err := sarama.NewClient(brokers, loadConfig())
	if err != nil {
		return false
	}
	defer client.Close()
	_, err = client.GetOffset(topic, 0, sarama.OffsetNewest)
	return err == nil
}

// leaders returns the topics' leaders according to one broker. The result is empty until the broker is serving
// requests.
func leaders(broker string, topics map[string][]int32) map[string]int32 {
	all := map[string]int32{}
	client, err := sarama.NewClient([]string{broker}, loadConfig())
	if err != nil {
		return all
	}
	defer client.Close()
	b, err := client.Controller()
	if err != nil {
		return all
	}
	resp, err := b.GetMetadata(sarama.NewMetadataRequest(sarama.V3_9_2_0, nil))
	if err != nil {
		return all
	}
	for _, topic := range resp.Topics {
		if _, asked := topics[topic.Name]; asked {
			all[topic.Name] = topic.Partitions[0].Leader
		}
	}
	return all
}

// Two machines restart before Kafka notices that the third is down. The third then comes back with an empty
// disk.
func testPowerFailure_NothingIsLostSilently(t *testing.T) {
	k := newKraft(t, "4.4.0")
	k.mustOps(t, 0, "up", "--no-verify")
	powerCut{back: []int{0, 1}, damaged: 2}.survive(t, k, 0)
}
