package e2e

import (
	"fmt"
	"maps"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/jobs/behavior"
	"weir/jobs/popularity/snapshot"
)

// sparkStack is the stack of a cluster with HDFS and Spark.
var sparkStack = stackName + "-spark"

const sparkConfig = `config:
  weir:cluster:
    machines:
      - {name: spark-1, address: 172.30.97.11, container: true}
      - {name: spark-2, address: 172.30.97.12, container: true}
      - {name: spark-3, address: 172.30.97.13, container: true}
    containers: {subnet: 172.30.97.0/24}
    kafka: {mode: kraft, version: 4.4.0, heap: 384m, jvmOptions: "-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:SharedArchiveFile=/var/cache/weir/kafka-4.4.0.jsa", config: {log.cleaner.dedupe.buffer.size: 4194304, offsets.topic.num.partitions: 3, transaction.state.log.num.partitions: 3}}
    hdfs: {}
    spark: {cores: 2, memory: 1g}
    topics:
      - {name: user-behavior-topic, partitions: 3}
    jobs:
      - {name: popular, kind: spark, machine: spark-3, topic: user-behavior-topic, cores: 1}
      - {name: own, kind: spark, machine: spark-2, jar: own.jar, class: forum.Own, arguments: [1000, "a b $x"], cores: 1}
`

// sparkTimeout allows for the first batch on a busy host, when the driver and each executor load thousands of
// classes.
const sparkTimeout = 8 * time.Minute

// spark is the project of sparkStack, with a Kafka client and the totals of all messages sent so far.
type spark struct {
	project
	client sarama.Client
	sent   recount
}

func newSpark(t *testing.T) *spark {
	t.Helper()
	s := &spark{project: newProject(t, sparkStack).withContainers(t, "spark-", 3), sent: recount{}}
	s.compile(t)
	s.setFile(t, sparkConfig)
	return s
}

// compile builds own.jar, a user-supplied Spark program, in the project directory.
func (s *spark) compile(t *testing.T) {
	t.Helper()
	root, err := repository()
	if err != nil {
		t.Fatal(err)
	}
	linked := exec.CommandContext(t.Context(), "go", "run", "./provision/release/linked", "spark", "4.3.0")
	linked.Dir = root
	home, err := linked.Output()
	if err != nil {
		t.Fatal(err)
	}
	classes := t.TempDir()
	for _, c := range [][]string{
		{"javac", "--release", "17", "-d", classes, "-cp", strings.TrimSpace(string(home)) + "/jars/*", "testdata/Own.java"},
		{"jar", "--create", "--file", filepath.Join(s.dir, "own.jar"), "-C", classes, "."},
	} {
		if out, err := exec.CommandContext(t.Context(), c[0], c[1:]...).CombinedOutput(); err != nil {
			t.Fatalf("%s: %v: %s", c[0], err, out)
		}
	}
}

// send produces n messages and adds them to the expected totals.
func (s *spark) send(t *testing.T, n int) {
	t.Helper()
	p, err := sarama.NewSyncProducerFromClient(s.client)
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close()
	var all []*sarama.ProducerMessage
	for i := range n {
		value := fmt.Sprintf("page%d|%d|%d.%09d|%d", i%7, i%5+1, i%4, i, i%3-1)
		s.sent.add(value)
		all = append(all, &sarama.ProducerMessage{Topic: "user-behavior-topic", Value: sarama.StringEncoder(value)})
	}
	if err := p.SendMessages(all); err != nil {
		t.Fatal(err)
	}
}

// awaitTotals waits until the job's published totals exactly match the expected totals.
func (s *spark) awaitTotals(t *testing.T) {
	t.Helper()
	var last error
	eventuallyWithin(t, sparkTimeout, "the job publishes the sums of all messages", func() bool {
		pages, err := s.published(t)
		if last = err; err == nil {
			last = s.sent.equal(pages)
		}
		if last != nil {
			time.Sleep(time.Second) // back off, because each attempt rereads the whole topic
		}
		return last == nil
	})
}

// published returns the job's published totals across all partitions. It returns an error if any partition has
// not been counted to its end.
func (s *spark) published(t *testing.T) (map[string]behavior.Sums, error) {
	t.Helper()
	const topic = "user-behavior-topic.spark.popularity"
	end, err := s.client.GetOffset(topic, 0, sarama.OffsetNewest)
	if err != nil || end == 0 {
		return nil, fmt.Errorf("nothing is published: %w", err)
	}
	consumer, err := sarama.NewConsumerFromClient(s.client)
	if err != nil {
		return nil, err
	}
	defer consumer.Close()
	partition, err := consumer.ConsumePartition(topic, 0, sarama.OffsetOldest)
	if err != nil {
		return nil, err
	}
	defer partition.Close()
	var view snapshot.View
	for m := range partition.Messages() {
		message, err := snapshot.Decode(m.Key, m.Value)
		if err != nil {
			return nil, err
		}
		if view.Add(message); m.Offset+1 >= end {
			break
		}
	}
	all := map[string]behavior.Sums{}
	for p := range int32(3) {
		found, ok := view.Snapshot(p)
		next, err := s.client.GetOffset("user-behavior-topic", p, sarama.OffsetNewest)
		if err != nil || !ok || found.NextOffset != next {
			return nil, fmt.Errorf("partition %d: got offset %d, want %d: %w", p, found.NextOffset, next, err)
		}
		for _, page := range slices.Sorted(maps.Keys(found.Pages)) {
			sums := all[page]
			if err := sums.Add(found.Pages[page]); err != nil {
				return nil, err
			}
			all[page] = sums
		}
	}
	return all, nil
}

// begin deploys the cluster and connects to it.
func (s *spark) begin(t *testing.T) {
	t.Helper()
	s.mustOps(t, 0, "up", "--yes", "--no-verify")
	s.connect(t, "172.30.97.11:9092", loadConfig())
}

func (s *spark) connect(t *testing.T, broker string, config *sarama.Config) {
	t.Helper()
	client, err := newReadingClient([]string{broker}, config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = client.Close() })
	s.client = client
}

// printed returns all matches of pattern in the logs of the user-supplied job.
func (s *spark) printed(t *testing.T, pattern string) []string {
	t.Helper()
	logs := s.mustOps(t, 0, "job", "logs", "own", "--lines", "10000").stdout
	return regexp.MustCompile(pattern).FindAllString(logs, -1)
}

// verify requires the given checks to pass. A driver loads its REST API on the first request, while it competes with the
// cluster's other JVMs for the CPUs.
func (s *spark) verify(t *testing.T, checks string) {
	t.Helper()
	s.mustOps(t, 0, "verify", "--only", checks, "--slow", busyHost)
}

func testSpark_CountsEveryMessageOnce(t *testing.T) {
	s := newSpark(t)
	s.begin(t)
	s.send(t, 1000)
	s.awaitTotals(t)
	const batch = `counted \d+ rows`
	eventuallyWithin(t, sparkTimeout, "the custom program runs with its arguments, and its query has results", func() bool {
		return len(s.printed(t, `sum 999000 \[a b \$x\]`)) > 0 && len(s.printed(t, batch)) > 1
	})

	on(t, s.machine(3), "systemctl kill --signal=KILL weir-job-popular.service")
	s.mustOps(t, 0, "job", "restart", "own", "--yes")
	before := len(s.printed(t, batch))
	s.send(t, 1000)
	s.awaitTotals(t)
	var rows []string
	eventuallyWithin(t, sparkTimeout, "its query has further results after the restart", func() bool {
		rows = s.printed(t, batch)
		return len(rows) > before+1 // one batch may be replayed after the restart
	})
	if slices.Contains(rows[1:], rows[0]) {
		t.Errorf("got the rows %q, want the query to resume without repeating the first", rows)
	}
	wantAll(t, s.mustOps(t, 0, "up", "--yes", "--no-verify").all(), ": no changes")
	s.verify(t, "hdfs,spark,jobs")
}
