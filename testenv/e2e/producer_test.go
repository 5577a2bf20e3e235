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

// floodTopic is a three-partition topic dedicated to one test, with the clients needed to inspect it.
type floodTopic struct {
	t      *testing.T
	topic  string
	shape  producer.Shape // shape of the generated messages
	client sarama.Client
	admin  sarama.ClusterAdmin
}

// newFloodTopic creates the topic and deletes it when the test ends.
func newFloodTopic(t *testing.T, topic string) *floodTopic {
	t.Helper()
	cluster(t)
	config := loadConfig()
	config.Consumer.IsolationLevel = sarama.ReadCommitted
	client, err := newReadingClient(brokers, config)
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

// producerProcess is a weir-producer process running on the host, with the path of its manifest.
type producerProcess struct {
	*exec.Cmd
	manifest string
	output   *bytes.Buffer
}

// start starts a producer for the topic. It uses small batches to keep many requests in flight.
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
	l.t.Cleanup(func() { // the process is still running only if the test failed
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

// end sends a signal to the producer and checks its exit code, which is -1 if it was killed.
func (l *floodTopic) end(p *producerProcess, signal syscall.Signal, code int) {
	l.t.Helper()
	if err := p.Process.Signal(signal); err != nil {
		l.t.Fatal(err)
	}
	_ = p.Wait() // the exit code is checked below
	if got := p.ProcessState.ExitCode(); got != code {
		l.t.Fatalf("the producer ended with exit code %d, want %d\n%s", got, code, p.output)
	}
}

// moveLeaders moves every partition to a different leader and waits for the change.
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

// healthy reports whether all replicas are in sync. It queries every broker, because a killed broker stays in
// the ISR until its session expires.
func (l *floodTopic) healthy() bool { return inSync(brokers) == nil }

// awaitRecords waits until the topic has grown by the given number of records.
func (l *floodTopic) awaitRecords(records int64) {
	l.t.Helper()
	before := l.size()
	l.until(fmt.Sprintf("%d more records", records), func() bool { return l.size() >= before+records })
}

// floodTimeout bounds reading a partition and waiting for a killed broker to rejoin the ISR. That normally
// takes a 6s session timeout plus a 10s startup, but can take far longer when three brokers and an unthrottled
// producer share two cores.
const floodTimeout = 3 * time.Minute

// until polls until holds returns true, and fails the test after floodTimeout.
func (l *floodTopic) until(what string, holds func() bool) {
	l.t.Helper()
	for deadline := time.Now().Add(floodTimeout); !holds(); time.Sleep(100 * time.Millisecond) {
		if time.Now().After(deadline) {
			l.t.Fatalf("waited %s: %s", floodTimeout, what)
		}
	}
}

// size returns the sum of the partitions' end offsets, or 0 if a leader is unreachable.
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

// compare recounts the topic independently, message by message. Each partition must hold exactly the messages
// that the seed generates for it, once and in order, and the totals must match the producer's manifest.
func (l *floodTopic) compare(p *producerProcess, seed uint64, run string) error {
	l.t.Helper()
	_, err := l.compareAndCount(p, seed, run)
	return err
}

// compareAndCount is like compare but also returns the counts for each partition.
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

func testProducer_ExactlyOnceAcrossBrokerKillsAndLeaderChanges(t *testing.T) {
	produceAcrossBrokerKills(t, "weir-2")
}

// produceAcrossBrokerKills kills the brokers on the given machines in turn, and moves the leaders after each kill.
func produceAcrossBrokerKills(t *testing.T, victims ...string) {
	l := newFloodTopic(t, "flood-faults")
	p := l.start("--seed", "11")
	for _, victim := range victims {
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
	// Check that the comparison can fail: it must detect a single extra record.
	l.inject("page1|1|1.0|1")
	if err := l.compare(p, 11, ""); err == nil {
		t.Error("a record that nobody counted was not noticed")
	}
}

// inject writes a record to partition 0.
func (l *floodTopic) inject(value string) {
	l.t.Helper()
	l.injectAt(0, value)
}

func (l *floodTopic) injectAt(partition int32, value string) {
	l.t.Helper()
	config := *l.client.Config()
	config.Producer.Return.Successes = true
	config.Producer.RequiredAcks = sarama.WaitForAll // otherwise consumers may not see the record yet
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

func testProducer_ResumesKilledRunExactlyOnce(t *testing.T) {
	l := newFloodTopic(t, "flood-runs")
	args := []string{"--seed", "12", "--run-id", "nightly"}
	for range 4 {
		p := l.start(args...)
		l.awaitRecords(20_000)
		time.Sleep(rand.N(300 * time.Millisecond)) // kill at a random moment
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
	wantAll(t, frozen.output.String(), "another producer has taken over run ")
	l.awaitRecords(20_000)
	l.end(last, syscall.SIGTERM, 0)
	if err := l.compare(last, 12, "nightly"); err != nil {
		t.Fatalf("%v\n%s", err, last.output)
	}
}

func testProducer_DeterministicForSeed(t *testing.T) {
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
