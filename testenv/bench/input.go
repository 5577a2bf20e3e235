package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"

	"github.com/IBM/sarama"

	"weir/jobs/behavior"
	"weir/jobs/producer"
)

// input is a topic that is filled before the measurement, together with the totals from its producer's
// manifest.
type input struct {
	topic    string
	brokers  string // comma-separated host:port list
	messages int64
	sums     map[string]string // messages, clicks, 1e-9 minutes and likes, by page
}

// The input size in millions of messages, and the number of runs per measurement. The environment variables are
// meant for developing the benchmark; short runs are dominated by startup and give meaningless results.
var (
	millions = setting("WEIR_BENCH_MILLIONS", 40)
	numRuns  = setting("WEIR_BENCH_RUNS", 5)
)

// alternate repeats the turns numRuns times. It reverses every other round, so that a host that gets slower or faster favors no turn.
func alternate[T any](turns ...T) (all []T) {
	turns = slices.Clone(turns)
	for range numRuns {
		all = append(all, turns...)
		slices.Reverse(turns)
	}
	return all
}

func setting(name string, fallback int64) int64 {
	n, err := strconv.ParseInt(cmp.Or(os.Getenv(name), "-"), 10, 64)
	if err != nil || n < 1 {
		return fallback
	}
	return n
}

// Page counts of the two inputs, both of which use the article's message format.
const (
	articlePages = 100
	manyPages    = 1_000_000
)

// input returns a topic with the given numbers of pages and messages, filling it on first use.
func (l *lab) input(ctx context.Context, pages int, messages int64) (*input, error) {
	in := &input{topic: fmt.Sprintf("bench-%d-pages-%d-messages", pages, messages), messages: messages, brokers: l.broker, sums: map[string]string{}}
	if l.broker == "" {
		s, err := l.ensureServing(ctx)
		if err != nil {
			return nil, err
		}
		in.brokers = strings.Join(s.brokers().Bootstrap(), ",")
	}
	key := in.brokers + " " + in.topic
	if l.inputs[key] != nil {
		return l.inputs[key], nil
	}
	fmt.Fprintf(l.progress, "  filling %s with %d messages (not measured)\n", in.topic, messages)
	if err := in.makeTopics(1); err != nil {
		return nil, err
	}
	manifest := filepath.Join(l.dir, in.topic+".json")
	if _, err := in.produce(ctx, "--throughput", "-1", "--num-records", fmt.Sprint(messages), "--pages", fmt.Sprint(pages), "--manifest", manifest); err != nil {
		return nil, err
	}
	if err := in.readManifest(manifest); err != nil {
		return nil, err
	}
	if l.inputs == nil {
		l.inputs = map[string]*input{}
	}
	l.inputs[key] = in
	return in, nil
}

// makeTopics creates the input topic and the calculators' output topics. One replica is enough for an input
// that is only consumed.
func (in *input) makeTopics(replicas int16) error {
	config := sarama.NewConfig()
	config.Version = sarama.V2_8_0_0
	admin, err := sarama.NewClusterAdmin(strings.Split(in.brokers, ","), config)
	if err != nil {
		return err
	}
	compact := map[string]*string{"cleanup.policy": new("compact")}
	outputReplicas := int16(min(3, 1+strings.Count(in.brokers, ",")))
	for _, suffix := range []string{goResults, ".dead-letter", sparkResults, ".spark.dead-letter"} {
		if err := admin.CreateTopic(in.topic+suffix, &sarama.TopicDetail{NumPartitions: 1, ReplicationFactor: outputReplicas, ConfigEntries: compact}, false); err != nil {
			return errors.Join(err, admin.Close())
		}
	}
	return errors.Join(
		admin.CreateTopic(in.topic, &sarama.TopicDetail{NumPartitions: 3, ReplicationFactor: replicas}, false),
		admin.Close(),
	)
}

// job returns the path of a job binary.
func job(name string) string {
	return filepath.Join("bin", "jobs", "linux-"+runtime.GOARCH, "weir-"+name)
}

// produce runs weir-producer to completion.
func (in *input) produce(ctx context.Context, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, job("producer"), append([]string{"--bootstrap-server", in.brokers, "--topic", in.topic,
		"--seed", "1", "--quiet", "--metrics-address", "127.0.0.1:0"}, args...)...)
	output, err := cmd.CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("weir-producer: %w\n%s", err, output)
	}
	return string(output), nil
}

func (in *input) readManifest(path string) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	var m producer.Manifest
	if err := json.Unmarshal(text, &m); err != nil {
		return err
	}
	if m.Acknowledged != in.messages || m.Unknown != 0 {
		return fmt.Errorf("topic %s: the producer reported %d acknowledged and %d unconfirmed messages, expected %d acknowledged", in.topic, m.Acknowledged, m.Unknown, in.messages)
	}
	for page, sums := range m.Pages {
		in.sums[page] = formatTotals(sums)
	}
	return nil
}

// formatTotals formats totals the way all engines print them.
func formatTotals(s behavior.Sums) string {
	return fmt.Sprintf("%d %d %s %d", s.N, s.Clicks, s.StayNano, s.Like)
}
