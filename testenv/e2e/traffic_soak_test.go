//go:build soak

package e2e

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/ops/opstest"
	"weir/testenv"
)

var trafficStack = stackName + "-traffic"

const (
	trafficNet    = "172.30.164."
	fourthMachine = "      - {name: traffic-4, address: " + trafficNet + "14, container: true}\n"
	// Retention keeps shrinking the topic logs.
	trafficConfig = `config:
  weir:cluster:
    machines:
      - {name: traffic-1, address: ` + trafficNet + `11, container: true}
      - {name: traffic-2, address: ` + trafficNet + `12, container: true}
      - {name: traffic-3, address: ` + trafficNet + `13, container: true}
` + fourthMachine + `    containers: {subnet: ` + trafficNet + `0/24}
    monitoring: {machines: [traffic-1], prometheus: none, interval: 10s}
    kafka:
      mode: kraft
      version: 4.4.0
      voters: [traffic-1, traffic-2, traffic-3]
      heap: 320m
      jvmOptions: "-XX:+UseSerialGC -XX:TieredStopAtLevel=1"
      balance: always
      balanceTraffic: true
      config: {offsets.topic.num.partitions: 4, log.retention.check.interval.ms: 3000}
    topics:
      - {name: orders, partitions: 48, replicationFactor: 3}
      - {name: clicks, partitions: 24, replicationFactor: 3}
      - {name: logs, partitions: 1, replicationFactor: 3, config: {segment.bytes: 1048576, retention.bytes: 100000}}
`
	trafficRecordBytes = 4000
	// logsRate is the number of records per second in the topic logs, which a group reads.
	logsRate = 10
	// trafficWindow is how long the brokers' own counters are compared.
	trafficWindow = 10 * time.Second
)

// skewedLoad writes to each partition at a constant rate.
type skewedLoad struct {
	stop  func()
	acked map[string]int64
	errs  []error
}

// startSkewedLoad writes about 900 KB/s. Most of it goes to the partitions that the first broker leads and the last one does not
// have, so that balancing it requires copies.
func startSkewedLoad(t *testing.T, client sarama.Client) *skewedLoad {
	type stream struct {
		topic     string
		partition int32
		rate, due float64
	}
	var hot, streams []*stream
	for name, replicas := range assignmentOf(t, client) {
		topic, id, _ := strings.Cut(name, "-")
		partition, _ := strconv.Atoi(id)
		s := &stream{topic: topic, partition: int32(partition), rate: 0.4, due: float64(len(streams)) / 73}
		if streams = append(streams, s); topic == "logs" {
			s.rate = logsRate
		} else if replicas[0] == 0 && !slices.Contains(replicas, 3) || replicas[0] == 1 && !slices.Contains(replicas, 3) && partition%2 == 0 {
			hot = append(hot, s)
		}
	}
	for i, s := range hot {
		s.rate = 180 / float64(len(hot)) * (0.6 + 0.8*float64(i)/float64(len(hot)))
	}
	t.Logf("%d of %d partitions are hot", len(hot), len(streams))
	producer, err := sarama.NewAsyncProducerFromClient(client)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	var done sync.WaitGroup
	l := &skewedLoad{acked: map[string]int64{}, stop: func() { cancel(); done.Wait() }}
	done.Go(func() {
		defer producer.AsyncClose()
		tick, last := time.NewTicker(100*time.Millisecond), time.Now()
		defer tick.Stop()
		for ; ctx.Err() == nil; <-tick.C {
			elapsed := time.Since(last)
			last = last.Add(elapsed)
			for _, s := range streams {
				for s.due += s.rate * min(2, elapsed.Seconds()); s.due >= 1; s.due-- {
					producer.Input() <- &sarama.ProducerMessage{Topic: s.topic, Partition: s.partition, Value: make(sarama.ByteEncoder, trafficRecordBytes)}
				}
			}
		}
	})
	done.Go(func() {
		for m := range producer.Successes() {
			l.acked[m.Topic]++
		}
	})
	done.Go(func() {
		for err := range producer.Errors() {
			l.errs = append(l.errs, err)
		}
	})
	t.Cleanup(l.stop)
	return l
}

// assignmentOf returns the replicas of the test's partitions, and checks that the first one leads.
func assignmentOf(t *testing.T, client sarama.Client) map[string][]int32 {
	t.Helper()
	all, topics := map[string][]int32{}, []string{"orders", "clicks", "logs"}
	if err := client.RefreshMetadata(topics...); err != nil {
		t.Fatal(err)
	}
	for _, topic := range topics {
		partitions, _ := client.Partitions(topic) // cached
		for _, id := range partitions {
			replicas, _ := client.Replicas(topic, id)
			if leader, err := client.Leader(topic, id); err != nil || leader.ID() != replicas[0] {
				t.Errorf("%s-%d is not led by the first of %v: %v", topic, id, replicas, err)
			}
			all[fmt.Sprint(topic, "-", id)] = replicas
		}
	}
	return all
}

// scrapeValue returns one series from a metrics endpoint, or 0 if it is missing.
func scrapeValue(t *testing.T, address, series string) float64 {
	t.Helper()
	response, err := (&http.Client{Timeout: time.Minute, Transport: &http.Transport{DisableKeepAlives: true}}).Get("http://" + address + "/metrics")
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	var value float64
	if match := regexp.MustCompile(`(?m)^` + regexp.QuoteMeta(series) + ` (\S+)`).FindSubmatch(text); match != nil {
		value, _ = strconv.ParseFloat(string(match[1]), 64)
	}
	return value
}

// bytesInRates returns the bytes per second that clients write to each broker according to Kafka's own BytesInPerSec, and the
// ratio of the highest to the mean.
func bytesInRates(t *testing.T, brokers int) (rates []float64, peak float64) {
	t.Helper()
	read := func() (counts []float64, times []time.Time) {
		for i := range brokers {
			counts = append(counts, scrapeValue(t, fmt.Sprint(trafficNet, 11+i, ":9391"), "kafka_server_brokertopicmetrics_bytesin_total"))
			times = append(times, time.Now())
		}
		return counts, times
	}
	read() // the first scrape is slow
	before, began := read()
	time.Sleep(trafficWindow)
	after, ended := read()
	var sum float64
	for i := range brokers {
		rates = append(rates, (after[i]-before[i])/ended[i].Sub(began[i]).Seconds())
		sum += rates[i]
	}
	peak = slices.Max(rates) * float64(brokers) / sum
	t.Logf("BytesInPerSec: %.0f; the busiest has %.3f times the mean", rates, peak)
	return rates, peak
}

// discardingGroup consumes and commits.
type discardingGroup struct{}

func (discardingGroup) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (discardingGroup) Cleanup(sarama.ConsumerGroupSession) error { return nil }
func (discardingGroup) ConsumeClaim(s sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for m := range claim.Messages() {
		s.MarkMessage(m, "")
	}
	return nil
}

func TestTraffic_BalancesSkewedLoad_Soak(t *testing.T) {
	p := newTestProject(t)
	sweep := func() {
		if _, err := testenv.Sweep(cleanupContext(t), trafficStack); err != nil {
			t.Error(err)
		}
	}
	sweep() // clean up after a killed run
	t.Cleanup(sweep)
	ops := func(t *testing.T, code int, args ...string) result {
		t.Helper()
		began := time.Now()
		r := p.mustOps(t, code, append(args, "--stack", trafficStack)...)
		if text := r.all(); !slices.Contains(args, "json") {
			t.Logf("ops %s (%.1f s):\n%s", strings.Join(args, " "), time.Since(began).Seconds(), text[max(0, len(text)-5000):])
		}
		return r
	}
	up := func(t *testing.T, config string) result {
		if err := p.write(trafficStack, config); err != nil {
			t.Fatal(err)
		}
		return ops(t, 0, "up", "--no-verify", "--yes")
	}
	up(t, trafficConfig)
	ops(t, 0, "topic", "create", "spare", "--partitions", "1", "--yes")
	config, bootstrap := loadConfig(), []string{trafficNet + "11:9092", trafficNet + "12:9092"}
	config.Producer.Partitioner, config.Metadata.Retry.Max = sarama.NewManualPartitioner, leaderRetries
	client, err := newReadingClient(bootstrap, config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { client.Close() })
	group, err := sarama.NewConsumerGroup(bootstrap, "reader", loadConfig())
	if err != nil {
		t.Fatal(err)
	}
	reading, stopReading := context.WithCancel(t.Context())
	var reader sync.WaitGroup
	reader.Go(func() {
		for reading.Err() == nil && group.Consume(reading, []string{"logs"}, discardingGroup{}) == nil {
		}
	})
	defer func() { stopReading(); reader.Wait(); group.Close() }()
	load := startSkewedLoad(t, client)
	skew, peak := bytesInRates(t, 4)
	if peak < 1.5 {
		t.Fatal("the load is not skewed")
	}
	within := func(t *testing.T, what string, got, want, tolerance float64) {
		t.Helper()
		if t.Logf("%s: %.0f, want %.0f", what, got, want); math.Abs(got-want) > tolerance*want {
			t.Errorf("%s is off by more than %.0f%%", what, 100*tolerance)
		}
	}
	save := func(t *testing.T) (file string, d opstest.Reassignment) {
		file = filepath.Join(t.TempDir(), "plan.json")
		text := []byte(ops(t, 0, "balance", "--dry-run", "-o", "json").stdout)
		if err := errors.Join(os.WriteFile(file, text, 0o600), json.Unmarshal(text, &d)); err != nil {
			t.Fatal(err)
		}
		return file, d
	}

	t.Run("status and the exporter show the traffic", func(t *testing.T) {
		wantAll(t, ops(t, 0, "status").stdout, "TRAFFIC OVER 0.5 s", "broker 3", "topic orders")
		bytesInRates(t, 4) // the exporter needs two polls under load
		within(t, "the exporter's writes to broker 0", scrapeValue(t, trafficNet+"11:9393", `weir_broker_write_bytes_per_second{instance="traffic-1"}`), skew[0], 0.2)
		within(t, "the exporter's writes to logs", scrapeValue(t, trafficNet+"11:9393", `weir_topic_write_bytes_per_second{topic="logs"}`), logsRate*trafficRecordBytes, 0.2)
	})
	t.Run("an outdated plan is refused", func(t *testing.T) {
		file, d := save(t)
		within(t, "the plan's writes to broker 0", d.Brokers[0].TrafficBefore.WriteBytes, skew[0], 0.15)
		within(t, "the plan's reads", 4*d.Traffic.Mean.ReadBytes, logsRate*trafficRecordBytes, 0.15)
		before := assignmentOf(t, client)
		ops(t, 0, "topic", "alter", "spare", "--partitions", "2", "--yes")
		wantAll(t, ops(t, 1, "balance", "--plan", file, "--yes").stderr, "the assignment of spare has changed")
		if !maps.EqualFunc(before, assignmentOf(t, client), slices.Equal) {
			t.Error("the assignment has changed")
		}
	})
	t.Run("the saved plan runs and evens out the writes", func(t *testing.T) {
		file, d := save(t)
		want := assignmentOf(t, client)
		for _, m := range d.Moves {
			if want[m.String()] != nil {
				want[m.String()] = m.To
			}
		}
		wantAll(t, ops(t, 0, "balance", "--plan", file, "--yes").stdout, "; copying the replicas")
		wantAll(t, ops(t, 0, "balance", "--plan", file, "--yes").stdout, "the plan is complete")
		if _, peak := bytesInRates(t, 4); peak > 1.1 {
			t.Error("the busiest broker is more than 10% above the mean")
		}
		if got := assignmentOf(t, client); !maps.EqualFunc(got, want, slices.Equal) {
			t.Errorf("got assignment %v, want %v", got, want)
		}
	})
	t.Run("a second run moves nothing", func(t *testing.T) {
		wantAll(t, ops(t, 0, "balance", "--yes").stdout, "nothing to move: no move would")
		ops(t, 0, "verify", "--only", "topics,partitions")
	})
	t.Run("a drain keeps the balance", func(t *testing.T) {
		wantAll(t, up(t, strings.Replace(trafficConfig, fourthMachine, "", 1)).all(), "traffic of the preferred leaders")
		if _, peak := bytesInRates(t, 3); peak > 1.1 {
			t.Error("the busiest broker is more than 10% above the mean")
		}
	})
	t.Run("no record is lost after a rolling restart", func(t *testing.T) {
		load.stop()
		if len(load.errs) > 0 {
			t.Errorf("%d writes failed, the first with %v", len(load.errs), load.errs[0])
		}
		ops(t, 0, "roll", "--yes")
		for _, topic := range []string{"orders", "clicks"} {
			var stored int64
			partitions, _ := client.Partitions(topic) // cached
			for _, id := range partitions {
				end, err := client.GetOffset(topic, id, sarama.OffsetNewest)
				if err != nil {
					t.Fatal(err)
				}
				stored += end
			}
			if t.Logf("%s: %d records acknowledged, %d stored", topic, load.acked[topic], stored); stored != load.acked[topic] || stored == 0 {
				t.Error("the counts differ")
			}
		}
	})
}
