// Package bench measures producer, consumer and end-to-end performance of a cluster from the operator's
// workstation.
//
// It uses a temporary topic, which it deletes even if the run fails or is interrupted. The producer is
// idempotent and uses acks=all. The results include the network path to the cluster, so run the benchmark close
// to it.
package bench

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
	"github.com/IBM/sarama"

	"weir/ops/internal/opsconn"
	"weir/provision/fleet/rollout"
	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/message/hint"
	"weir/provision/remote/timeout"
)

// Benchmark modes.
const (
	Producer = "producer"
	Consumer = "consumer"
	EndToEnd = "end-to-end"
)

// Limits on Options. The benchmark is a spot check of a cluster that is serving other traffic, not a load test.
const (
	MaxRecords = 10_000_000
	MaxSize    = 512 << 10
	MaxRate    = 1_000_000
	// MaxBytes limits the size of the topic per replica.
	MaxBytes = 2 << 30
	// minSize leaves room for the send timestamp.
	minSize = 8

	// topicTimeout bounds creating and deleting the topic. A dead controller is detected when its 18 s session
	// expires, and failover takes a few more seconds.
	topicTimeout = 30 * time.Second
	// interruptedTimeout bounds deleting the topic after an interrupt, when the user is waiting for the command
	// to exit.
	interruptedTimeout = 5 * time.Second
	// idleTimeout is how long to wait for another record before counting the rest as lost. A dead leader is
	// detected within its 18 s session timeout.
	idleTimeout = 25 * time.Second
	// maxLatency is the highest latency recorded. Higher values are clamped to it.
	maxLatency = 10 * time.Minute
)

// Options configure the load.
type Options struct {
	Records, Size int
	// Rate is the number of records per second, or 0 for no limit.
	Rate       int
	Partitions int
}

// Validate returns an error if an option is out of range.
func (o Options) Validate() error {
	for _, b := range []struct {
		name             string
		value, low, high int
	}{
		{"records", o.Records, 1, MaxRecords}, {"size", o.Size, minSize, MaxSize},
		{"rate", o.Rate, 0, MaxRate}, {"partitions", o.Partitions, 1, 100},
	} {
		if b.value < b.low || b.value > b.high {
			return fmt.Errorf("invalid --%s %d: must be between %d and %d", b.name, b.value, b.low, b.high)
		}
	}
	if total := o.Records * o.Size; total > MaxBytes {
		return hint.Wrap(fmt.Errorf("%d records of %d bytes total %d bytes, which exceeds the limit of %d bytes", o.Records, o.Size, total, MaxBytes),
			"reduce --records or --size")
	}
	return nil
}

// Result holds the results of a benchmark. Its JSON form is stable: fields are only ever added.
type Result struct {
	What       string  `json:"what"`
	Topic      string  `json:"topic"`
	Partitions int     `json:"partitions"`
	Replicas   int     `json:"replicas"`
	Records    int     `json:"records"`
	RecordSize int     `json:"recordBytes"`
	Seconds    float64 `json:"seconds"`
	PerSecond  float64 `json:"recordsPerSecond"`
	MBytes     float64 `json:"megabytesPerSecond"`
	// Latency is the time from sending a record to its acknowledgement or, in end-to-end mode, until it is
	// consumed. It is omitted in consumer mode.
	Latency *Latency `json:"latencyMilliseconds,omitempty"`
	// FetchLatency is the time from sending a fetch request until its records are decoded. It is set in
	// consumer mode.
	FetchLatency *Latency `json:"fetchMilliseconds,omitempty"`
	// Fetches is the number of fetch requests that returned records.
	Fetches int `json:"fetches,omitempty"`
	// Failed is the number of records that were not acknowledged. Lost is the number that were acknowledged but
	// never consumed.
	Failed int `json:"failed"`
	Lost   int `json:"lost"`
}

// Latency holds latency percentiles in milliseconds.
type Latency struct {
	P50  float64 `json:"p50"`
	P95  float64 `json:"p95"`
	P99  float64 `json:"p99"`
	P999 float64 `json:"p999"`
	Max  float64 `json:"max"`
}

// latencyOf converts a histogram of microseconds to percentiles.
func latencyOf(h *hdrhistogram.Histogram) *Latency {
	at := func(q float64) float64 { return float64(h.ValueAtQuantile(q)) / 1000 }
	return &Latency{P50: at(50), P95: at(95), P99: at(99), P999: at(99.9), Max: float64(h.Max()) / 1000}
}

// newHistogram returns a histogram of microseconds up to maxLatency, with three significant digits.
func newHistogram() *hdrhistogram.Histogram {
	return hdrhistogram.New(1, maxLatency.Microseconds(), 3)
}

func recordLatency(h *hdrhistogram.Histogram, d time.Duration) {
	_ = h.RecordValue(min(max(d.Microseconds(), 1), maxLatency.Microseconds())) // cannot fail: the value is clamped to the histogram's range
}

// run is a benchmark in progress.
type run struct {
	Options
	session  *opsconn.Session
	client   sarama.Client
	topic    string
	replicas int
	// begins and ends hold, for each partition, the offset of the first measured record and the offset after
	// the last acknowledged record.
	begins, ends []int64
}

// Run runs a benchmark. It deletes the topic before returning, and returns an error if that fails.
func Run(ctx context.Context, s *opsconn.Session, mode string, o Options) (result Result, err error) {
	admin, err := s.Admin(ctx)
	if err != nil {
		return Result{}, err
	}
	defer admin.Close()
	r := &run{Options: o, session: s, topic: "weir-bench-" + strings.ToLower(rand.Text()[:8]), ends: make([]int64, o.Partitions)}
	defer func() { err = errors.Join(err, r.remove(ctx, admin)) }()
	if err := r.create(ctx, admin); err != nil {
		return Result{}, err
	}
	config := s.Config()
	config.Producer.Idempotent, config.Net.MaxOpenRequests = true, 1
	config.Producer.Retry.Max, config.Producer.Retry.Backoff = 100, 100*time.Millisecond
	config.Producer.Partitioner = sarama.NewRoundRobinPartitioner
	config.Producer.MaxMessageBytes = 1_000_000
	if r.client, err = r.open(ctx, config); err != nil {
		return Result{}, err
	}
	defer r.client.Close()
	if err := r.warm(ctx); err != nil {
		return Result{}, err
	}
	switch mode {
	case Producer:
		result, err = r.send(ctx, time.Now(), r.Rate)
	case Consumer:
		if result, err = r.send(ctx, time.Now(), 0); err == nil {
			result, err = r.consume(ctx, result)
		}
	default:
		result, err = r.endToEnd(ctx)
	}
	result.What, result.Topic, result.Partitions, result.Replicas, result.RecordSize = mode, r.topic, r.Partitions, r.replicas, r.Size
	if result.Seconds > 0 {
		result.PerSecond = float64(result.Records) / result.Seconds
		result.MBytes = result.PerSecond * float64(r.Size) / 1e6
	}
	return result, err
}

func (r *run) open(ctx context.Context, config *sarama.Config) (sarama.Client, error) {
	return timeout.Bounded(ctx, func() (sarama.Client, error) { return sarama.NewClient(r.session.Cluster.Bootstrap(), config) })
}

// warm sends one unmeasured record to each partition. Followers of a new partition take a second or two to
// start fetching, and the results should reflect an established topic.
func (r *run) warm(ctx context.Context) error {
	first := *r
	first.Records = r.Partitions // the round-robin partitioner sends one record to each partition
	if _, err := first.send(ctx, time.Now(), 0); err != nil {
		return fmt.Errorf("cannot produce to topic %s: %w", r.topic, err)
	}
	r.begins = slices.Clone(r.ends)
	return nil
}

// create creates the topic with one replica per live broker, up to three. It retries during a controller
// election.
func (r *run) create(ctx context.Context, admin *cluster.Admin) error {
	return rollout.Wait(ctx, timeout.Scaled(ctx, topicTimeout), func(ctx context.Context) error {
		v, err := admin.View(ctx)
		if err != nil {
			return err
		}
		r.replicas = max(1, min(3, len(v.Brokers)))
		err = admin.Create(ctx, kafka.Topic{
			Name: r.topic, Partitions: int32(r.Partitions), ReplicationFactor: int16(r.replicas),
			Config: map[string]string{"min.insync.replicas": strconv.Itoa(max(1, r.replicas-1))},
		})
		if errors.Is(err, sarama.ErrTopicAlreadyExists) { // the name is random, so an earlier attempt succeeded and its response was lost
			return nil
		}
		return err
	}, nil)
}

// remove deletes the topic, even if ctx has been canceled.
func (r *run) remove(ctx context.Context, admin *cluster.Admin) error {
	limit := timeout.Scaled(ctx, topicTimeout)
	if ctx.Err() != nil {
		limit = interruptedTimeout
	}
	err := rollout.Wait(context.WithoutCancel(ctx), limit, func(ctx context.Context) error {
		err := admin.Delete(ctx, r.topic)
		if errors.Is(err, sarama.ErrUnknownTopicOrPartition) { // already deleted or never created
			return nil
		}
		return err
	}, nil)
	if err != nil {
		return hint.Wrap(fmt.Errorf("cannot delete benchmark topic %s: %w", r.topic, err),
			"delete it with `ops topic delete %s`", r.topic)
	}
	return nil
}

// value returns a record value: the send time relative to the start of the run, followed by varying filler
// bytes.
func (r *run) value(since time.Duration) []byte {
	v := make([]byte, r.Size)
	for i := range v {
		v[i] = byte(i*31 + i>>8)
	}
	binary.BigEndian.PutUint64(v, uint64(since.Nanoseconds()))
	return v
}

// pace waits until the nth record is due and reports whether it should still be sent.
func (r *run) pace(ctx context.Context, began time.Time, n, rate int) bool {
	if rate > 0 {
		due := began.Add(time.Duration(float64(n) / float64(rate) * float64(time.Second)))
		if wait := time.Until(due); wait > time.Millisecond { // timers are not accurate below a millisecond
			select {
			case <-time.After(wait):
			case <-ctx.Done():
			}
		}
	}
	return ctx.Err() == nil
}
