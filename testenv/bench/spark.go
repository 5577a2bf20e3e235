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
	// goResults and sparkResults name the snapshot topics, behind the counted one.
	goResults, sparkResults = ".popularity", ".spark.popularity"
	// sparkMost is how many messages a batch has at most: as many as serve its throughput.
	sparkMaxBatch = 4 * million
	// sparkProcessor is how much more of a processor the Spark job needs at least.
	sparkCPURatio = 10
	// shownTimeout bounds the wait for a result after a start: Java loads Spark first.
	resultTimeout = 5 * time.Minute
)

// measureSpark compares the calculator with its Spark job.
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

// sparkJob is the Spark job in one process.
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
		name: "the Spark job", warm: 30, results: sparkResults,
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

// published are the sums in the snapshot topic, over all partitions.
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
			return nil, fmt.Errorf("the sums of partition %d on topic %s are incomplete", p, topic)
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

// live measures an engine that has caught up, with nothing else to do: how long a message takes to the
// published top ten, its memory, and how long results are missing after it was killed.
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
	latency := timing(fmt.Sprintf("from sending a message to the published top ten that has it, with nothing else to do: %s", e.name), 0)
	memory := &measurement{work: "… memory", unit: mebibytes}
	recovery := timing("… from a kill to results again", 0)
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

// awaitShown sends a message, and waits until a published top has it.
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
			return fmt.Errorf("no published top ten has a message that was sent %s ago", resultTimeout)
		}
	}
}

// resident is a process's memory in MiB; see proc(5).
func resident(pid int) float64 {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid)) // one that has ended has none
	_, rest, _ := strings.Cut(string(text), "VmRSS:")
	kib, _, _ := strings.Cut(strings.TrimSpace(rest), " ")
	return number(kib) / 1024
}

// published is a top, with the time at which a reader received it.
type published struct {
	at      time.Time
	offsets map[int32]int64
}

// tops returns the rankings that are published from now on, until stop is called.
// They come over separate connections: a broker answers the requests of one
// connection in order, and a fetch that waits for records would delay the messages
// that are sent.
func (in *input) tops(results string) (tops <-chan published, stop func(), err error) {
	consumer, err := sarama.NewConsumer(strings.Split(in.brokers, ","), in.config())
	if err != nil {
		return nil, nil, err
	}
	from, err := consumer.ConsumePartition(in.topic+results, 0, sarama.OffsetNewest)
	if err != nil {
		return nil, nil, errors.Join(err, consumer.Close())
	}
	const bufferSize = 1000 // more than come while nobody listens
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
