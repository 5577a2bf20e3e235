//go:build !own

package e2e

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/jobs/producer"
)

// flood is a topic of a test's own, with three partitions, and what is known of it.
type floodTopic struct {
	t      *testing.T
	topic  string
	shape  producer.Shape // of the messages
	client sarama.Client
	admin  sarama.ClusterAdmin
}

// newFlood makes the topic, and removes it after the test.
func newFloodTopic(t *testing.T, topic string) *floodTopic {
	t.Helper()
	cluster(t)
	config := loadConfig()
	config.Consumer.IsolationLevel = sarama.ReadCommitted
	client, err := sarama.NewClient(brokers, config)
	if err != nil {
		t.Fatal(err)
	}
	admin, err := sarama.NewClusterAdminFromClient(client)
	if err != nil {
		t.Fatal(err)
	}
	if err := admin.CreateTopic(topic, &sarama.TopicDetail{NumPartitions: 3, ReplicationFactor: 3}, false); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := errors.Join(admin.DeleteTopic(topic), admin.Close()); err != nil {
			t.Errorf("remove topic %s: %v", topic, err)
		}
	})
	return &floodTopic{t, topic, producer.Article(), client, admin}
}

// process is a producer on this computer, with a manifest.
type producerProcess struct {
	*exec.Cmd
	manifest string
	output   *bytes.Buffer
}

// start starts a producer of the flood; small batches make for many in flight.
func (l *floodTopic) start(args ...string) *producerProcess {
	l.t.Helper()
	p := &producerProcess{manifest: filepath.Join(l.t.TempDir(), "manifest.json"), output: &bytes.Buffer{}}
	p.Cmd = exec.Command(filepath.Join(shared.dir, "bin", "jobs", "linux-"+runtime.GOARCH, "weir-producer"),
		append([]string{"--bootstrap-server", strings.Join(brokers, ","), "--topic", l.topic, "--throughput", "-1",
			"--batch-size", "8192", "--quiet", "--metrics-address", "127.0.0.1:0", "--manifest", p.manifest}, args...)...)
	p.Stdout, p.Stderr = p.output, p.output
	if err := p.Start(); err != nil {
		l.t.Fatal(err)
	}
	l.t.Cleanup(func() { // it has ended, where all went well
		if p.ProcessState == nil {
			_ = p.Process.Kill()
			_ = p.Wait()
		}
		if l.t.Failed() {
			l.t.Logf("a producer said:\n%s", p.output)
		}
	})
	return p
}

// end sends a signal and waits for an exit code; -1 is that of a kill.
func (l *floodTopic) end(p *producerProcess, signal syscall.Signal, code int) {
	l.t.Helper()
	if err := p.Process.Signal(signal); err != nil {
		l.t.Fatal(err)
	}
	_ = p.Wait() // the exit code says it
	if got := p.ProcessState.ExitCode(); got != code {
		l.t.Fatalf("the producer ended with exit code %d, want %d\n%s", got, code, p.output)
	}
}

// moveLeaders gives each partition another leader, and waits until it has it.
func (l *floodTopic) moveLeaders() {
	l.t.Helper()
	topics, err := l.admin.DescribeTopics([]string{l.topic})
	if err != nil {
		l.t.Fatal(err)
	}
	assignment := make([][]int32, 3)
	for _, p := range topics[0].Partitions {
		assignment[p.ID] = append(slices.Clone(p.Replicas[1:]), p.Replicas[0])
	}
	if err := l.admin.AlterPartitionReassignments(l.topic, assignment); err != nil {
		l.t.Fatal(err)
	}
	l.until("every partition has its new leader", func() bool {
		_, err := l.admin.ElectLeaders(sarama.PreferredElection, map[string][]int32{l.topic: {0, 1, 2}})
		topics, described := l.admin.DescribeTopics([]string{l.topic})
		return errors.Join(err, described) == nil && !slices.ContainsFunc(topics[0].Partitions, func(p *sarama.PartitionMetadata) bool {
			return p.Leader != assignment[p.ID][0]
		})
	})
}

// healthy asks every broker itself: one that was killed is in sync in the eyes
// of the others until its session ends.
func (l *floodTopic) healthy() bool { return inSync(brokers) == nil }

// more waits until the topic holds so many more records than now.
func (l *floodTopic) awaitRecords(records int64) {
	l.t.Helper()
	before := l.size()
	l.until(fmt.Sprintf("%d more records", records), func() bool { return l.size() >= before+records })
}

// floodTimeout bounds the wait for a broker that was killed to be in sync
// again, and the reading of a partition: a session of 6 s and a start of 10,
// many times over, as two cores may serve three brokers and a flood.
const floodTimeout = 3 * time.Minute

// until waits until something holds.
func (l *floodTopic) until(what string, holds func() bool) {
	l.t.Helper()
	for deadline := time.Now().Add(floodTimeout); !holds(); time.Sleep(100 * time.Millisecond) {
		if time.Now().After(deadline) {
			l.t.Fatalf("waited %s: %s", floodTimeout, what)
		}
	}
}

// size returns the number of offsets in the topic; 0 if a partition's leader does not answer.
func (l *floodTopic) size() (n int64) {
	for partition := range int32(3) {
		end, err := l.client.GetOffset(l.topic, partition, sarama.OffsetNewest)
		if err != nil {
			return 0
		}
		n += end
	}
	return n
}

// compare recounts the topic, message by message and in plain arithmetic. Each
// partition must hold what the seed gives it, from the first message on, once,
// in order and nothing else; and the sums must be the manifest's.
func (l *floodTopic) compare(p *producerProcess, seed uint64, run string) error {
	l.t.Helper()
	_, err := l.compareAndCount(p, seed, run)
	return err
}

// compared does the same as compare, and returns the counts of each partition.
func (l *floodTopic) compareAndCount(p *producerProcess, seed uint64, run string) ([3]partitionCounts, error) {
	l.t.Helper()
	var parts [3]partitionCounts
	var manifest producer.Manifest
	text, err := os.ReadFile(p.manifest)
	if err == nil {
		err = json.Unmarshal(text, &manifest)
	}
	if err != nil {
		return parts, err
	}
	if manifest.Unknown != 0 || manifest.Seed != seed {
		return parts, fmt.Errorf("the manifest has %d unknown messages, seed %d; want none, and %d", manifest.Unknown, manifest.Seed, seed)
	}
	sums := recount{}
	for partition := range parts {
		part, err := l.recount(partition, seed, run)
		if err != nil {
			return parts, err
		}
		parts[partition] = part
		acknowledged := manifest.Partitions[partition]
		if counted, bad := acknowledged.Acknowledged, acknowledged.Bad; counted != part.messages || bad != int64(len(part.bad)) {
			return parts, fmt.Errorf("partition %d holds %d messages, %d of them bad; %d and %d were acknowledged",
				partition, part.messages, len(part.bad), counted, bad)
		}
		sums.addAll(part.sums)
	}
	return parts, sums.equal(manifest.Pages)
}

func TestProducer_ExactlyOnceAcrossBrokerKillsAndLeaderChanges(t *testing.T) {
	l := newFloodTopic(t, "flood-faults")
	p := l.start("--seed", "11")
	for _, victim := range []string{"weir-2", "weir-3"}[:victims] {
		l.awaitRecords(50_000)
		pid := mainPID(t, victim, "weir-kafka.service")
		inside(t, victim, "kill", "-KILL", pid)
		l.until("the broker is back in sync", func() bool { return mainPID(t, victim, "weir-kafka.service") != pid && l.healthy() })
		l.awaitRecords(50_000)
		l.moveLeaders()
	}
	l.awaitRecords(50_000)
	l.end(p, syscall.SIGTERM, 0)
	t.Logf("the producer said:\n%s", p.output)
	if err := l.compare(p, 11, ""); err != nil {
		t.Fatal(err)
	}
	// The comparison can fail: it sees a single record too many.
	l.inject("page1|1|1.0|1")
	if err := l.compare(p, 11, ""); err == nil {
		t.Error("a record that nobody counted was not noticed")
	}
}

// plant puts a record into partition 0.
func (l *floodTopic) inject(value string) {
	l.t.Helper()
	l.injectAt(0, value)
}

func (l *floodTopic) injectAt(partition int32, value string) {
	l.t.Helper()
	config := *l.client.Config()
	config.Producer.Return.Successes = true
	config.Producer.RequiredAcks = sarama.WaitForAll // else readers may not see it yet
	config.Producer.Partitioner = sarama.NewManualPartitioner
	l.until(fmt.Sprintf("a broker that knows partition %d takes a message", partition), func() bool {
		sync, err := sarama.NewSyncProducer(brokers, &config)
		if err != nil {
			l.t.Fatal(err)
		}
		defer sync.Close()
		_, _, err = sync.SendMessage(&sarama.ProducerMessage{Topic: l.topic, Partition: partition, Value: sarama.StringEncoder(value)})
		if err != nil && !errors.Is(err, sarama.ErrInvalidPartition) {
			l.t.Fatal(err)
		}
		return err == nil
	})
}

func TestProducer_ResumesKilledRunExactlyOnce(t *testing.T) {
	l := newFloodTopic(t, "flood-runs")
	args := []string{"--seed", "12", "--run-id", "nightly"}
	for range 4 {
		p := l.start(args...)
		l.awaitRecords(20_000)
		time.Sleep(rand.N(300 * time.Millisecond)) // any moment is one to be killed at
		l.end(p, syscall.SIGKILL, -1)
	}
	frozen := l.start(args...)
	l.awaitRecords(20_000)
	if err := frozen.Process.Signal(syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}
	last := l.start(args...)
	l.awaitRecords(20_000)
	l.end(frozen, syscall.SIGCONT, 1)
	wantAll(t, frozen.output.String(), "another producer has taken over the run")
	l.awaitRecords(20_000)
	l.end(last, syscall.SIGTERM, 0)
	if err := l.compare(last, 12, "nightly"); err != nil {
		t.Fatalf("%v\n%s", err, last.output)
	}
}

func TestProducer_DeterministicForSeed(t *testing.T) {
	for _, pace := range []string{"-1", "20000"} {
		t.Run("throughput "+pace, func(t *testing.T) {
			l := newFloodTopic(t, "flood-seed"+pace)
			p := l.start("--seed", "13", "--throughput", pace, "--num-records", "30000", "--compression-type", "lz4")
			if err := p.Wait(); err != nil {
				t.Fatalf("%v\n%s", err, p.output)
			}
			if err := l.compare(p, 13, ""); err != nil {
				t.Fatal(err)
			}
		})
	}
}
