//go:build soak

package e2e

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/kafka/client/adminapi"
	"weir/testenv"
)

const reassignConfig = `config:
  weir:cluster:
    machines:
      - {name: k-1, address: NET.11, container: true, rack: north}
      - {name: k-2, address: NET.12, container: true, rack: north}
      - {name: k-3, address: NET.13, container: true, rack: north}
      - {name: k-4, address: NET.14, container: true, rack: south}
    containers: {subnet: NET.0/24}
    kafka:
      mode: kraft
      version: 4.4.0
      heap: 320m
      jvmOptions: "-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:SharedArchiveFile=/var/cache/weir/kafka-4.4.0.jsa"
      dataDirs: [/var/lib/weir/kafka, /var/lib/weir/second]
      config: {broker.heartbeat.interval.ms: 500, log.cleaner.dedupe.buffer.size: 4194304, offsets.topic.num.partitions: 3}
      brokers: {k-1: 1, k-2: 2, k-3: 3, k-4: 4}
    topics:
      - {name: orders, partitions: 2, replicationFactor: 3}
      - name: slow
        partitions: 2
        replicationFactor: 2
        config: {leader.replication.throttled.replicas: "*", follower.replication.throttled.replicas: "*"}
`

const (
	reassignNet = "172.30.148"
	// fillerBytes is the size of the records with which the test fills partitions.
	fillerBytes = 100_000
	// slowMove is a number of such records that takes more than ten seconds to copy with --throttle 1.
	slowMove = 250
)

// reassignCluster is a cluster of brokers 1 to 4, of which broker 4 is the only one in its rack.
type reassignCluster struct {
	project
	stack, config string
	brokers       []string
}

func TestSoakReassignment(t *testing.T) {
	if room, err := hasRoom(); err != nil || !room {
		t.Fatalf("less than a fifth of this host's disk is free, so a drain finds no room: %v", err)
	}
	c := reassignCluster{project: newTestProject(t), stack: stackName + "-reassign", config: strings.ReplaceAll(reassignConfig, "NET", reassignNet)}
	for i := range 3 {
		c.brokers = append(c.brokers, fmt.Sprintf("%s.%d:9092", reassignNet, 11+i))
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
	t.Run("warns_about_rack_spread", c.warnsAboutRackSpread)
	t.Run("reads_foreign_timestamps", c.readsForeignTimestamps)
	t.Run("keeps_declared_throttles", c.keepsDeclaredThrottles)
	t.Run("respects_cordons", c.respectsCordons)
	t.Run("drains_while_topics_change", c.drainsWhileTopicsChange)
	t.Run("drains_late_partitions", c.drainsLatePartitions)
	t.Run("suggests_a_throttle", c.suggestsThrottle)
	t.Run("cancels_moves_to_dead_broker", c.cancelsMovesToDeadBroker)
	t.Run("previews_drain", c.previewsDrain)
}

// run runs an ops command line, logs its output and checks its exit code.
func (c reassignCluster) run(t *testing.T, code int, line string) string {
	t.Helper()
	return c.start(t, line).wait(t, code)
}

// backgroundOps is an ops process whose output can be read while it runs.
type backgroundOps struct {
	cmd   *exec.Cmd
	began time.Time
	done  chan struct{}
	mu    sync.Mutex
	out   strings.Builder
}

func (p project) start(t *testing.T, line string) *backgroundOps {
	t.Helper()
	cmd := p.command(t.Context(), append(strings.Fields(line), "--stack", p.stack)...)
	b := &backgroundOps{cmd: cmd, began: time.Now(), done: make(chan struct{})}
	b.cmd.Stdout, b.cmd.Stderr = b, b
	b.cmd.Cancel, b.cmd.WaitDelay = func() error { return b.cmd.Process.Signal(os.Interrupt) }, time.Minute
	if err := b.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	go func() {
		defer close(b.done)
		_ = b.cmd.Wait() // wait checks the exit code
		t.Logf("ops %s (%s):\n%s", line, time.Since(b.began).Round(time.Second), b.output())
	}()
	t.Cleanup(func() { <-b.done })
	return b
}

func (b *backgroundOps) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.out.Write(p)
}

func (b *backgroundOps) output() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.out.String()
}

func (b *backgroundOps) running() bool {
	select {
	case <-b.done:
		return false
	default:
		return true
	}
}

// until waits for a condition, and fails if the process exits first.
func (b *backgroundOps) until(t *testing.T, what string, holds func() bool) {
	t.Helper()
	eventually(t, what, func() bool { return !b.running() || holds() })
	if !b.running() {
		t.Fatalf("ops exited before %s", what)
	}
}

func (b *backgroundOps) wait(t *testing.T, code int) string {
	t.Helper()
	select {
	case <-b.done:
	case <-time.After(opsTimeout):
		t.Fatalf("%s is still running after %s", b.cmd, opsTimeout)
	}
	if got := b.cmd.ProcessState.ExitCode(); got != code {
		t.Errorf("%s: got exit code %d, want %d", b.cmd, got, code)
	}
	return b.output()
}

func (c reassignCluster) admin(t *testing.T) sarama.ClusterAdmin {
	t.Helper()
	admin, err := sarama.NewClusterAdmin(c.brokers, loadConfig())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { admin.Close() })
	return admin
}

// create creates a topic with the given replicas for each partition, fills its first partition, and deletes it after the test.
func (c reassignCluster) create(t *testing.T, topic string, records int, replicas ...[]int32) {
	t.Helper()
	admin := c.admin(t)
	detail := &sarama.TopicDetail{NumPartitions: -1, ReplicationFactor: -1, ReplicaAssignment: map[int32][]int32{}}
	for i, r := range replicas {
		detail.ReplicaAssignment[int32(i)] = r
	}
	// The controller learns of a lifted cordon only with the broker's next heartbeat.
	eventually(t, "topic "+topic+" is created", func() bool { return admin.CreateTopic(topic, detail, false) == nil })
	t.Cleanup(func() { _ = admin.DeleteTopic(topic) }) // the test may have deleted it
	if records > 0 {
		if err := c.producer(t).SendMessages(filler(topic, records)); err != nil {
			t.Fatal(err)
		}
	}
}

func (c reassignCluster) producer(t *testing.T) sarama.SyncProducer {
	t.Helper()
	config := loadConfig()
	config.Producer.Partitioner, config.Producer.Idempotent = sarama.NewManualPartitioner, false
	config.Producer.Flush.MaxMessages, config.Metadata.Retry.Max = 5, 100
	producer, err := sarama.NewSyncProducer(c.brokers, config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { producer.Close() })
	return producer
}

func filler(topic string, records int) (all []*sarama.ProducerMessage) {
	value := make([]byte, fillerBytes)
	rand.Read(value)
	for range records {
		all = append(all, &sarama.ProducerMessage{Topic: topic, Value: sarama.ByteEncoder(value)})
	}
	return all
}

func replicasOfTopic(t *testing.T, admin sarama.ClusterAdmin, topic string) (all [][]int32) {
	t.Helper()
	topics, err := admin.DescribeTopics([]string{topic})
	if err != nil {
		t.Fatal(err)
	}
	slices.SortFunc(topics[0].Partitions, func(a, b *sarama.PartitionMetadata) int { return cmp.Compare(a.ID, b.ID) })
	for _, p := range topics[0].Partitions {
		all = append(all, p.Replicas)
	}
	return all
}

func wantNoReplicaOn(t *testing.T, admin sarama.ClusterAdmin, id int32, topics ...string) {
	t.Helper()
	for _, topic := range topics {
		if all := replicasOfTopic(t, admin, topic); len(all) == 0 || slices.Contains(slices.Concat(all...), id) {
			t.Errorf("topic %s: got the replicas %v, want none on broker %d", topic, all, id)
		}
	}
}

// reassigning returns a condition that holds while the first partition of a topic is being reassigned.
func reassigning(admin sarama.ClusterAdmin, topic string) func() bool {
	return func() bool {
		found, _ := admin.ListPartitionReassignments(topic, []int32{0})
		return len(found[topic]) > 0
	}
}

func cordonOf(t *testing.T, admin sarama.ClusterAdmin, id int32) string {
	t.Helper()
	return must(describeSetting(admin, sarama.BrokerResource, fmt.Sprint(id), adminapi.Cordoned))(t)
}

// cordon cordons log directories until the end of the test.
func cordon(t *testing.T, admin sarama.ClusterAdmin, id int32, dirs string) {
	t.Helper()
	alter := func(entry sarama.IncrementalAlterConfigsEntry) {
		if err := admin.IncrementalAlterConfig(sarama.BrokerResource, fmt.Sprint(id), map[string]sarama.IncrementalAlterConfigsEntry{adminapi.Cordoned: entry}, false); err != nil {
			t.Error(err)
		}
	}
	alter(sarama.IncrementalAlterConfigsEntry{Operation: sarama.IncrementalAlterConfigsOperationSet, Value: &dirs})
	t.Cleanup(func() {
		alter(sarama.IncrementalAlterConfigsEntry{Operation: sarama.IncrementalAlterConfigsOperationDelete})
		eventually(t, "the cordon is lifted", func() bool { return cordonOf(t, admin, id) == "" })
	})
}

func (c reassignCluster) warnsAboutRackSpread(t *testing.T) {
	wantAll(t, c.run(t, 0, "drain 4 --dry-run"), "warning: reduced rack fault tolerance: orders-0, orders-1", "all replicas in rack north")
}

func (c reassignCluster) readsForeignTimestamps(t *testing.T) {
	c.create(t, "times", 0, []int32{1})
	c.run(t, 0, "topic alter times --config retention.ms=-1 --yes")
	produce := c.command(t.Context(), "console", "producer", "times", "-f", "json", "--stack", c.stack)
	produce.Stdin = strings.NewReader(`{"value":"1","time":"2026-03-04 10:00:00Z"}` + "\n" + `{"value":"2","time":"2026-03-04T10:00:00+0000"}` + "\n")
	if out, err := produce.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	if got := c.run(t, 0, "console consumer times --from-beginning --count 2 -f json"); strings.Count(got, "2026-03-04T10:00:00Z") != 2 {
		t.Errorf("got %q, want two records with the timestamp 2026-03-04T10:00:00Z", got)
	}
}

func (c reassignCluster) keepsDeclaredThrottles(t *testing.T) {
	wantAll(t, c.run(t, 0, "topic reassign slow --to 1,2 --yes"), "batch 1 of 1 complete: moved")
	wantAll(t, c.run(t, 0, "topic reassign --remove-throttles --yes"), "no throttles remain")
	wantAll(t, c.run(t, 0, "topic describe slow"), "matches the stack file", adminapi.LeaderReplicas+"=*", adminapi.FollowerReplicas+"=*")
}

func (c reassignCluster) respectsCordons(t *testing.T) {
	admin := c.admin(t)
	c.create(t, "rejected", slowMove, []int32{1}, []int32{1})
	c.create(t, "shared", 0, []int32{3, 4}, []int32{1, 4})
	move := c.start(t, "topic reassign rejected --to 3 --batch 1 --throttle 1 --yes")
	move.until(t, "the first batch has started", reassigning(admin, "rejected"))
	cordon(t, admin, 3, "*")
	wantAll(t, move.wait(t, 1), "the controller rejected 1 move: partition rejected-1", "cordoned")

	wantAll(t, c.run(t, 1, "topic reassign rejected --to 3 --yes"), "broker 3 is cordoned")
	wantAll(t, c.run(t, 0, "topic reassign shared --remove-broker 4 --yes"), "warning: broker 3 is cordoned", "receipt: ")
	c.run(t, 0, "topic alter shared --partitions 6 --yes")
	wantNoReplicaOn(t, admin, 3, "shared")
	wantAll(t, c.run(t, 0, "topic reassign --remove-throttles --yes"), "no throttles remain")
	if got := cordonOf(t, admin, 3); got != "*" {
		t.Errorf("got the cordon %q, want the operator's *", got)
	}
}

func (c reassignCluster) drainsWhileTopicsChange(t *testing.T) {
	admin := c.admin(t)
	c.create(t, "a-large", slowMove, []int32{1, 4})
	for _, topic := range []string{"b-deleted", "c-recreated", "growing"} {
		c.create(t, topic, 0, []int32{1, 4})
	}
	drain := c.start(t, "drain 4 --batch 1 --throttle 1 --yes")
	drain.until(t, "the first batch has started", reassigning(admin, "a-large"))
	for _, topic := range []string{"b-deleted", "c-recreated"} {
		if err := admin.DeleteTopic(topic); err != nil {
			t.Error(err)
		}
	}
	c.create(t, "c-recreated", 0, []int32{2})
	wantAll(t, c.run(t, 0, "status"), "REASSIGNING", "a-large-0")
	partitions := 1
	for ; drain.running() && !strings.Contains(drain.output(), "batch 5 of"); time.Sleep(100 * time.Millisecond) {
		if cordonOf(t, admin, 4) != "*" && !strings.Contains(drain.output(), "batch 5 of") {
			t.Errorf("got no cordon on broker 4 after this output, want one throughout the drain:\n%s", drain.output())
			break
		}
		if partitions < 8 && !strings.Contains(drain.output(), "batch 4 of") {
			partitions++
			c.mustOps(t, 0, "topic", "alter", "growing", "--partitions", fmt.Sprint(partitions), "--yes", "--stack", c.stack)
		}
	}
	out := drain.wait(t, 0)
	wantAll(t, out, "skipped b-deleted-0: its topic was deleted", "skipped c-recreated-0: its topic was recreated")
	if lag := regexp.MustCompile(`done, \d+ (B|KiB|MiB) left`); !lag.MatchString(out) {
		t.Errorf("got this output, want it to match %q:\n%s", lag, out)
	}
	wantNoReplicaOn(t, admin, 4, "a-large", "c-recreated", "growing", "orders", "slow")
	if got := cordonOf(t, admin, 4); got != "" || partitions == 1 {
		t.Errorf("after the drain: got the cordon %q and %d partitions of growing, want no cordon and several partitions", got, partitions)
	}
}

// An operator's cordon of one log directory stays as it is, so new partitions can still land on the broker.
func (c reassignCluster) drainsLatePartitions(t *testing.T) {
	const dir = "/var/lib/weir/second"
	admin := c.admin(t)
	cordon(t, admin, 4, dir)
	c.create(t, "reborn", 2*slowMove, []int32{1, 4})
	drain := c.start(t, "topic reassign reborn --remove-broker 4 --throttle 1 --yes")
	drain.until(t, "the move has started", reassigning(admin, "reborn"))
	if err := admin.DeleteTopic("reborn"); err != nil {
		t.Fatal(err)
	}
	c.create(t, "reborn", 0, []int32{4, 2}, []int32{3, 4})
	wantAll(t, drain.wait(t, 0), "skipped reborn-0", "also moving 2 partitions")
	wantNoReplicaOn(t, admin, 4, "reborn")
	if got := cordonOf(t, admin, 4); got != dir {
		t.Errorf("got the cordon %q, want the operator's %q", got, dir)
	}
}

// Writes of 0.6 MB/s are below the throttle of 1 MiB/s, but three replicas take three times as much.
func (c reassignCluster) suggestsThrottle(t *testing.T) {
	c.create(t, "hot", 150, []int32{1, 2, 3})
	producer := c.producer(t)
	ctx, stop := context.WithCancel(t.Context())
	var writer sync.WaitGroup
	writer.Go(func() {
		for tick := time.Tick(time.Second); ctx.Err() == nil; <-tick {
			if err := producer.SendMessages(filler("hot", 6)); err != nil {
				t.Error(err)
			}
		}
	})
	defer writer.Wait()
	defer stop()
	suggestion := regexp.MustCompile(`rerun it with (--throttle \d+)`)
	move := c.start(t, "topic reassign hot --to 1,2,4 --throttle 1 --yes")
	move.until(t, "it suggests a throttle", func() bool { return suggestion.MatchString(move.output()) })
	if err := move.cmd.Process.Signal(os.Interrupt); err != nil {
		t.Fatal(err)
	}
	<-move.done
	wantNone(t, c.run(t, 0, "topic reassign hot --to 1,2,4 --yes "+suggestion.FindStringSubmatch(move.output())[1]), "the lag has not decreased")
}

func (c reassignCluster) cancelsMovesToDeadBroker(t *testing.T) {
	admin, machine := c.admin(t), testenv.Machine{Stack: c.stack, Name: "k-4"}
	c.create(t, "big", 2*slowMove, []int32{1, 2})
	c.create(t, "stranded", 0, []int32{1, 4})
	move := c.start(t, "topic reassign big --to 1,4 --throttle 1 --yes")
	move.until(t, "the move has started", reassigning(admin, "big"))
	on(t, machine, "systemctl kill --signal=KILL weir-kafka.service; systemctl stop weir-kafka.service")
	defer func() {
		if t.Failed() {
			t.Log(on(t, machine, "journalctl --output=cat --unit weir-kafka.service | grep -v -e ' INFO ' -e ' = ' | tail -n 60"))
		}
	}()
	defer func() {
		on(t, machine, "systemctl start weir-kafka.service")
		eventually(t, "broker 4 is back", func() bool { live, _, _ := admin.DescribeCluster(); return len(live) == 4 })
		wantAll(t, c.run(t, 0, "topic reassign --remove-throttles"), "no throttles remain")
	}()
	wantAll(t, move.wait(t, 1), "broker 4 is down: cancelled the move of big-0")
	admin = c.admin(t) // KRaft names a random broker as the controller, and sarama keeps that connection
	wantNoReplicaOn(t, admin, 4, "big")

	if err := admin.AlterPartitionReassignments("big", [][]int32{{1, 4}}); err != nil {
		t.Fatal(err)
	}
	wantAll(t, c.run(t, 0, "drain 4 --yes"), "cancelled another tool's move of big-0")
	wantNoReplicaOn(t, admin, 4, "big", "stranded")
	if got := replicasOfTopic(t, admin, "big")[0]; !slices.Equal(got, []int32{1, 2}) {
		t.Errorf("big-0: got the replicas %v, want its original ones", got)
	}
}

func (c reassignCluster) previewsDrain(t *testing.T) {
	c.create(t, "leaving", 10, []int32{4, 1})
	config := regexp.MustCompile(`.*name: k-4.*\n`).ReplaceAllString(c.config, "")
	if err := c.write(c.stack, strings.Replace(config, ", k-4: 4}", "}\n      balance: always", 1)); err != nil {
		t.Fatal(err)
	}
	wantAll(t, c.run(t, 0, "preview -o markdown"), "brokers to drain before their removal: 4", "leaving-0", "reduced rack fault tolerance", "k-4")
	wantAll(t, c.run(t, 0, "up --yes --no-verify"), "reduced rack fault tolerance")
	wantNoReplicaOn(t, c.admin(t), 4, "leaving")
}
