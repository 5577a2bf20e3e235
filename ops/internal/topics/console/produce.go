package console

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"
	"sync"
	"time"

	"github.com/IBM/sarama"

	"weir/ops/internal/murmur"
	"weir/ops/internal/opsconn"
	"weir/ops/internal/topics/config"
	"weir/provision/kafka"
	"weir/provision/kafka/access"
	"weir/provision/message/hint"
	"weir/provision/problem"
	"weir/provision/remote/timeout"
)

const (
	// ackTimeout bounds the wait for a record's acknowledgement. It exceeds the 18 s session timeout after
	// which a dead broker is detected.
	ackTimeout = 30 * time.Second
	// stoppedTimeout replaces ackTimeout for in-flight records after an interrupt, when the user is waiting. A
	// live broker responds within that time.
	stoppedTimeout = 2 * time.Second
	// closeTimeout bounds closing a producer that has nothing left to send.
	closeTimeout = 2 * time.Second
	// retryPause is the backoff between attempts to send a record, and retries is the number of attempts. The
	// last attempt fails with the broker's error unless ackTimeout expires first.
	retryPause = 250 * time.Millisecond
	retries    = int(ackTimeout / retryPause)
	// window limits the bytes in flight. It is small enough for a slow connection to send within ackTimeout,
	// and large enough to keep a high-latency connection busy.
	window = 8 << 20
	// lineLimit is the maximum length of a line in bytes. It exceeds a broker's default message size limit.
	lineLimit = 16 << 20
)

// ProduceOptions specifies where and how to produce records.
type ProduceOptions struct {
	Topic string
	// Partition receives all records. If it is nil, records are partitioned by key.
	Partition *int32
	// Key is the default for records without a key. Headers are added to every record.
	Key     *string
	Headers []sarama.RecordHeader
	Format  Format
	// AllowExpiry writes records even if the topic's retention would delete them immediately.
	AllowExpiry bool
}

// Written counts the acknowledged and failed records.
type Written struct {
	Acknowledged int
	Failed       int
}

// writer holds the state of one Produce call.
type writer struct {
	ProduceOptions
	producer sarama.AsyncProducer
	// limit is the topic's maximum record size in bytes. declared is true if the topic, and therefore the
	// limit, is managed in the stack file.
	limit    int
	declared bool
	// limitDenied is true if limit is only the default, because the client may not read the topic's settings.
	limitDenied bool
	// retention reads the topic's limits on first use.
	retention func() *retention
	inFlight  flight
	Written
	// err is the first error, which stops the run.
	err error
}

// noTopic returns the error for an unknown topic, suggesting a similar name if there is one.
func noTopic(client sarama.Client, name string, isClient bool) error {
	topics, _ := client.Topics() // the metadata was just fetched, so an error is unlikely
	if near := problem.Nearest(name, topics); near != "" {
		return fmt.Errorf("topic %s does not exist; did you mean %s?", name, near)
	}
	next := "to create it"
	if isClient {
		next = "ask the cluster's operator to create it or, if you have the Create permission"
	}
	return hint.Wrap(fmt.Errorf("topic %s does not exist", name), "%s, run `ops topic create %s`", next, name)
}

// Produce writes each line of in as a record with acks=all. At the first record that fails or cannot be parsed,
// it stops reading and waits for the earlier records.
func Produce(ctx context.Context, s *opsconn.Session, w ProduceOptions, in io.Reader) (Written, error) {
	if err := s.RequireOnTopic(ctx, w.Topic, access.Write); err != nil {
		return Written{}, err
	}
	config := s.Config()
	config.Producer.Idempotent = s.RequireFeature(kafka.Transactions) == nil
	config.Net.MaxOpenRequests = 1
	config.Producer.Retry.Max, config.Producer.Retry.Backoff = retries, retryPause
	config.Producer.Partitioner = w.partitioner
	limit, limitErr := batchLimit(ctx, s, w.Topic)
	config.Producer.MaxMessageBytes = limit
	admin, err := s.Client(ctx)
	if err != nil {
		return Written{}, err
	}
	partitions, err := timeout.Bounded(ctx, func() ([]int32, error) { return admin.Partitions(w.Topic) })
	if errors.Is(err, sarama.ErrUnknownTopicOrPartition) {
		return Written{}, noTopic(admin, w.Topic, s.IsClient())
	}
	if err != nil {
		return Written{}, fmt.Errorf("topic %s: %w", w.Topic, err)
	}
	if w.Partition != nil && (*w.Partition < 0 || int(*w.Partition) >= len(partitions)) {
		return Written{}, fmt.Errorf("topic %s has no partition %d (partition count: %d)", w.Topic, *w.Partition, len(partitions))
	}
	producer, err := timeout.Bounded(ctx, func() (sarama.AsyncProducer, error) {
		return sarama.NewAsyncProducer(s.Bootstrap(), config)
	})
	if err != nil {
		return Written{}, err
	}
	run := &writer{ProduceOptions: w, producer: producer, limit: limit, limitDenied: opsconn.IsDenied(limitErr), declared: declares(s, w.Topic)}
	run.retention = sync.OnceValue(func() *retention { return readRetention(ctx, s, w.Topic, len(partitions)) })
	run.loop(ctx, w.Format.lines(ctx, in))
	if late, ok := errors.AsType[*lateError](run.err); ok && ctx.Err() == nil {
		late.why = diagnoseTopic(ctx, s, w.Topic)
	}
	return run.Written, run.err
}

// batchLimit returns the topic's maximum batch size, which is also its maximum record size. The topic or broker
// config may raise it above the default. sarama fills batches up to this size. With an error, it returns the default.
func batchLimit(ctx context.Context, s *opsconn.Session, name string) (int, error) {
	const key = "max.message.bytes"
	fallback := sarama.NewConfig().Producer.MaxMessageBytes
	found, err := config.Get(ctx, s, config.Subject{Topic: true, Name: name}, key)
	if err != nil {
		return fallback, err // the broker then rejects oversized records, which is reported
	}
	n, err := strconv.Atoi(found[0].Value)
	if err != nil || n < 1 {
		return fallback, err
	}
	return min(n, lineLimit), nil
}

// loop sends records and counts acknowledgements until the input is exhausted and nothing is in flight, or
// until the oldest in-flight record times out. Newer records may still be acknowledged in the meantime, because
// each partition has its own leader.
func (w *writer) loop(ctx context.Context, in <-chan input) {
	limit := timeout.Scaled(ctx, ackTimeout)
	var waiting *sarama.ProducerMessage
	clock := time.NewTicker(tick)
	defer clock.Stop()
	for n, further := 0, 0; in != nil || waiting != nil || w.inFlight.records > 0; {
		var to chan<- *sarama.ProducerMessage
		from := in
		if waiting != nil {
			from = nil
			if w.inFlight.bytes < window {
				to = w.producer.Input()
			}
		}
		select {
		case one, open := <-from:
			n += 1 + further // n is the number of the record's first line
			further = bytes.Count(one.text, []byte("\n"))
			if open && w.Format.blank(one.text) && one.err == nil {
				continue
			}
			if waiting = w.next(one, open, n); waiting == nil {
				in = nil
			}
		case to <- waiting:
			w.inFlight.add(waiting.Metadata.(*delivery), time.Now())
			waiting = nil
		case done := <-w.producer.Successes():
			w.Acknowledged++
			w.inFlight.end(done.Metadata.(*delivery))
		case failed := <-w.producer.Errors():
			w.Failed++
			w.inFlight.end(failed.Msg.Metadata.(*delivery))
			w.stop(w.refused(failed))
			in, waiting = nil, nil
		case <-ctx.Done():
			if in != nil || waiting != nil {
				w.stop(errors.New("interrupted"))
			}
			in, waiting, ctx = nil, nil, context.WithoutCancel(ctx)
			limit = stoppedTimeout
			w.inFlight.restart(time.Now())
		case now := <-clock.C:
			if oldest := w.inFlight.oldest(); oldest != nil && now.Sub(oldest.since) > limit {
				w.Failed += w.inFlight.records
				if w.err != nil {
					w.err = fmt.Errorf("%w; %s", w.err, unknownOutcome)
				}
				w.stop(&lateError{line: oldest.line, after: limit})
				return // skip close, which would keep retrying
			}
		}
	}
	w.close()
}

// close closes the idle producer, waiting at most closeTimeout.
func (w *writer) close() {
	w.producer.AsyncClose()
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	for successes, failures := w.producer.Successes(), w.producer.Errors(); successes != nil || failures != nil; {
		select {
		case _, open := <-successes:
			if !open {
				successes = nil
			}
		case _, open := <-failures:
			if !open {
				failures = nil
			}
		case <-ctx.Done():
			return
		}
	}
}

func (w *writer) stop(why error) {
	if w.err == nil {
		w.err = why
	}
}

// next converts one input to a record. It returns nil if the run should stop.
func (w *writer) next(one input, open bool, n int) *sarama.ProducerMessage {
	if !open {
		return nil
	}
	if errors.Is(one.err, bufio.ErrTooLong) {
		one.err = fmt.Errorf("exceeds the maximum line length of %d bytes", lineLimit)
	}
	if one.err != nil {
		w.stop(fmt.Errorf("line %d: %w", n, one.err))
		return nil
	}
	m, err := w.Format.Parse(one.text)
	if err != nil {
		w.stop(fmt.Errorf("line %d: %w", n, err))
		return nil
	}
	m.Topic = w.Topic
	m.Headers = append(m.Headers, w.Headers...)
	if m.Key == nil && w.Key != nil {
		m.Key = sarama.StringEncoder(*w.Key)
	}
	if w.Partition != nil {
		m.Partition = *w.Partition
	}
	if size := m.ByteSize(recordFormatVersion); size > w.limit {
		w.stop(w.tooLarge(n, size))
		return nil
	}
	if !m.Timestamp.IsZero() && !w.AllowExpiry {
		if err := w.retention().admit(m); err != nil {
			w.stop(fmt.Errorf("line %d: %w", n, err))
			return nil
		}
	}
	m.Metadata = &delivery{line: n, bytes: m.ByteSize(recordFormatVersion)}
	return m
}

// partitioner returns a partitioner that behaves like the Java producer's. It uses the record's explicit
// partition, then the hash of its key, and round-robin for records without a key.
func (w ProduceOptions) partitioner(topic string) sarama.Partitioner {
	return &partitioner{roundRobin: sarama.NewRoundRobinPartitioner(topic)}
}

type partitioner struct{ roundRobin sarama.Partitioner }

func (p *partitioner) Partition(m *sarama.ProducerMessage, count int32) (int32, error) {
	switch {
	case m.Partition >= count:
		return 0, fmt.Errorf("partition %d does not exist", m.Partition)
	case m.Partition >= 0:
		return m.Partition, nil
	case m.Key == nil:
		return p.roundRobin.Partition(m, count)
	}
	key, err := m.Key.Encode()
	if err != nil {
		return 0, err
	}
	return murmur.Partition(key, int(count)), nil
}

// RequiresConsistency returns true, so that a record is never redirected to another partition.
func (p *partitioner) RequiresConsistency() bool { return true }
