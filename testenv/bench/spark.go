package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/IBM/sarama"

	"weir/jobs/behavior"
	"weir/jobs/popularity/snapshot"
)

const (
	// goResults and sparkResults are appended to the input topic's name to form the snapshot topic names.
	goResults, sparkResults = ".popularity", ".spark.popularity"
	// sparkMaxBatch is the maximum number of messages per micro-batch, chosen to maximize Spark's throughput.
	sparkMaxBatch = 4 * million
	// sparkCPURatio is the target ratio of the Spark job's CPU time to the calculator's.
	sparkCPURatio = 10
	// resultTimeout is how long to wait for a result after a start, which includes loading Spark.
	resultTimeout = 5 * time.Minute
)

// measureSpark compares the calculator with the equivalent Spark job.
func measureSpark(ctx context.Context, l *lab) (findings, error) {
	stop, err := l.startBroker(ctx)
	if err != nil {
		return findings{}, err
	}
	defer stop()
	calculator, err := newCalculator()
	if err != nil {
		return findings{}, err
	}
	job, err := sparkJob(ctx, l)
	if err != nil {
		return findings{}, err
	}
	found, err := l.compareEngines(ctx, job, job.name, sparkCPURatio)
	for _, e := range []engine{calculator, job} {
		if err == nil {
			var more findings
			more, err = l.live(ctx, e)
			found.add(more)
		}
	}
	return found, err
}

// sparkJob builds the Spark job and returns an engine that runs it in a single process.
func sparkJob(ctx context.Context, l *lab) (engine, error) {
	if out, err := exec.CommandContext(ctx, "make", "spark").CombinedOutput(); err != nil {
		return engine{}, fmt.Errorf("make spark: %w\n%s", err, out)
	}
	spark, err := linked(ctx, "spark", "4.3.0")
	if err != nil {
		return engine{}, err
	}
	settings := filepath.Join(l.dir, "spark.properties")
	text := "spark.master local[1]\nspark.ui.enabled false\nspark.driver.host 127.0.0.1\nspark.sql.shuffle.partitions 1\n"
	if err := os.WriteFile(settings, []byte(text), 0o644); err != nil {
		return engine{}, err
	}
	var counted atomic.Int64
	return engine{
		name: "Spark job", warm: 30, results: sparkResults,
		command: func(in *input, dir string) []string {
			counted.Store(0)
			tops, _, err := in.tops(sparkResults)
			if err != nil {
				return []string{"echo", err.Error()}
			}
			go func() {
				for top := range tops {
					n := int64(0)
					for _, next := range top.offsets {
						n += next
					}
					counted.Store(n)
				}
			}()
			return []string{"env", "SPARK_HOME=" + spark, "SPARK_LOCAL_IP=127.0.0.1", "java", "-Xmx1g", "-XX:+UseSerialGC", "-Djava.io.tmpdir=" + dir,
				"-cp", spark + "/jars/*", "org.apache.spark.deploy.SparkSubmit", "--properties-file", settings,
				"--class", "weir.popularity.WebPagePopularityValueCalculator", "bin/jobs/weir-popularity-spark.jar",
				"--bootstrap-server", in.brokers, "--topic", in.topic,
				"--state-dir", dir + "/state", "--max-offsets-per-trigger", fmt.Sprint(max(100_000, min(sparkMaxBatch, in.messages/10)))}
		},
		counted: func(line string) (int64, bool) { return counted.Load(), strings.HasPrefix(line, "Time: ") },
		finish: func(c *engineProcess) (map[string]string, error) {
			c.kill()
			return c.in.published()
		},
	}, nil
}

func (in *input) config() *sarama.Config {
	config := sarama.NewConfig()
	config.Version = sarama.V2_8_0_0
	return config
}

// published returns the totals from the Spark job's snapshot topic, across all partitions.
func (in *input) published() (map[string]string, error) {
	client, err := sarama.NewClient(strings.Split(in.brokers, ","), in.config())
	if err != nil {
		return nil, err
	}
	defer client.Close()
	topic := in.topic + sparkResults
	end, err := client.GetOffset(topic, 0, sarama.OffsetNewest)
	if err != nil {
		return nil, err
	}
	consumer, err := sarama.NewConsumerFromClient(client)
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
	totals, sums := map[string]behavior.Sums{}, map[string]string{}
	for p := range int32(3) {
		s, ok := view.Snapshot(p)
		if !ok {
			return nil, fmt.Errorf("the snapshot of partition %d in topic %s is incomplete", p, topic)
		}
		for page, more := range s.Pages {
			total := totals[page]
			if err := total.Add(more); err != nil {
				return nil, err
			}
			totals[page], sums[page] = total, formatTotals(total)
		}
	}
	return sums, nil
}

// live measures an idle engine that has caught up: the latency from producing a message to the published
// ranking, its memory use, and its recovery time after a kill.
func (l *lab) live(ctx context.Context, e engine) (findings, error) {
	in := &input{topic: "bench-live-" + strings.ReplaceAll(e.name, " ", "-"), brokers: l.broker}
	if err := in.makeTopics(1); err != nil {
		return findings{}, err
	}
	dir, err := os.MkdirTemp(l.dir, "live-")
	if err != nil {
		return findings{}, err
	}
	command := e.command(in, dir)
	start := func() (*engineProcess, time.Duration, error) {
		began := time.Now()
		c, err := l.startUnpinned(ctx, command, in, dir)
		if err != nil {
			return nil, 0, err
		}
		go func() {
			for c.lines.Scan() {
			}
		}()
		err = in.awaitRanked(ctx, e.results)
		if err != nil {
			err = fmt.Errorf("%s: %w\n%s", e.name, err, c.errOutput.String())
		}
		return c, time.Since(began), err
	}
	latency := timing(fmt.Sprintf("End-to-end latency from produce to published top 10 (idle): %s", e.name), 0)
	memory := &measurement{work: "… RSS", unit: mebibytes}
	recovery := timing("… recovery time after `kill -9`", 0)
	c, _, err := start()
	for range numRuns {
		if err != nil {
			break
		}
		for range 10 {
			began := time.Now()
			if err = in.awaitRanked(ctx, e.results); err != nil {
				break
			}
			latency.add(time.Since(began))
		}
		memory.values = append(memory.values, resident(c.Process.Pid))
		c.kill()
		command = slices.DeleteFunc(command, func(word string) bool { return word == "--rebuild" })
		var took time.Duration
		if c, took, err = start(); err == nil {
			l.record(recovery, took)
		}
	}
	if c != nil {
		c.kill()
	}
	return findings{rows: []*measurement{latency, memory, recovery}}, err
}

// awaitRanked sends a message and waits until a published ranking includes it.
func (in *input) awaitRanked(ctx context.Context, results string) error {
	tops, stop, err := in.tops(results)
	if err != nil {
		return err
	}
	defer stop()
	config := in.config()
	config.Producer.Return.Successes = true
	producer, err := sarama.NewSyncProducer(strings.Split(in.brokers, ","), config)
	if err != nil {
		return err
	}
	defer producer.Close()
	partition, offset, err := producer.SendMessage(&sarama.ProducerMessage{Topic: in.topic, Value: sarama.StringEncoder("page1|1|1.0|1")})
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, resultTimeout)
	defer cancel()
	for {
		select {
		case top := <-tops:
			if top.offsets[partition] > offset {
				return nil
			}
		case <-ctx.Done():
			return fmt.Errorf("the message did not appear in a published ranking within %s", resultTimeout)
		}
	}
}

// resident returns the resident set size of a process in MiB; see proc(5).
func resident(pid int) float64 {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid)) // an exited process is reported as 0
	_, rest, _ := strings.Cut(string(text), "VmRSS:")
	kib, _, _ := strings.Cut(strings.TrimSpace(rest), " ")
	return number(kib) / 1024
}

// published holds the offsets of a ranking and the time at which it was received.
type published struct {
	at      time.Time
	offsets map[int32]int64
}

// tops streams newly published rankings until stop is called. It uses separate connections, because a broker
// processes each connection's requests in order, and a long-polling fetch would delay produce requests.
func (in *input) tops(results string) (tops <-chan published, stop func(), err error) {
	consumer, err := sarama.NewConsumer(strings.Split(in.brokers, ","), in.config())
	if err != nil {
		return nil, nil, err
	}
	from, err := consumer.ConsumePartition(in.topic+results, 0, sarama.OffsetNewest)
	if err != nil {
		return nil, nil, errors.Join(err, consumer.Close())
	}
	const bufferSize = 1000 // large enough that the sender never blocks
	all := make(chan published, bufferSize)
	go func() {
		for m := range from.Messages() {
			if string(m.Key) != snapshot.TopKey {
				continue
			}
			at := time.Now()
			if message, err := snapshot.Decode(m.Key, m.Value); err == nil {
				all <- published{at, message.Top.Offsets}
			}
		}
	}()
	return all, func() { _ = from.Close(); _ = consumer.Close() }, nil
}
