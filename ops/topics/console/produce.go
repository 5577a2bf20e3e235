package console

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"
	"time"

	"github.com/IBM/sarama"

	"weir/ops/connect"
	"weir/ops/internal/murmur"
	"weir/ops/topics/config"
	"weir/provision/kafka"
	"weir/provision/problem"
	"weir/provision/timeout"
)

const (
	// ackTimeout limits the time until a record is acknowledged: a broker that died is missed after its
	// session of 18 s.
	ackTimeout = 30 * time.Second
	// stoppedTimeout limits it for records under way when the run is interrupted: a person waits. A
	// broker that lives answers within that.
	stoppedTimeout = 2 * time.Second
	// closeTimeout limits the end of a producer that has nothing left to send.
	closeTimeout = 2 * time.Second
	// retryPause is between the tries of one record, retries how many there are: the last one fails
	// with a broker's reason, if ackTimeout does not end them.
	retryPause = 250 * time.Millisecond
	retries    = int(ackTimeout / retryPause)
	// window bounds the records under way, in bytes: a slow connection can send them within ackTimeout,
	// and one to the other side of the world is kept busy.
	window = 8 << 20
	// lineLimit bounds a line, in bytes: more than a broker takes by default.
	lineLimit = 16 << 20
)

// Writing says what to write.
type ProduceOptions struct {
	Topic string
	// Partition takes all records; nil leaves it to their keys.
	Partition *int32
	// Key is the key of records that bring none, Headers go to all.
	Key     *string
	Headers []sarama.RecordHeader
	Format  Format
}

// Written counts what became of the records.
type Written struct {
	Acknowledged int
	Failed       int
}

// writer is one run.
type writer struct {
	ProduceOptions
	producer sarama.AsyncProducer
	// limit is the most bytes of a record that the topic takes; declared says that
	// the stack file is where that is changed.
	limit    int
	declared bool
	inFlight flight
	Written
	// err is the first reason to stop.
	err error
}

// noTopic names the topic that was meant, where one is close.
func noTopic(client sarama.Client, name string) error {
	topics, _ := client.Topics() // it has just answered
	if near := problem.Nearest(name, topics); near != "" {
		return fmt.Errorf("there is no topic %s; did you mean %s?", name, near)
	}
	return fmt.Errorf("there is no topic %s; to make it: ops topic create %[1]s", name)
}

// Produce writes the lines of in as records, each acknowledged by all replicas
// in sync before it counts. At the first one that fails, or is no record, it
// stops reading; those before are waited for.
func Produce(ctx context.Context, s *connect.Session, w ProduceOptions, in io.Reader) (Written, error) {
	config := s.Config()
	config.Producer.Idempotent = s.RequireFeature(kafka.Transactions) == nil
	config.Net.MaxOpenRequests = 1
	config.Producer.Retry.Max, config.Producer.Retry.Backoff = retries, retryPause
	config.Producer.Partitioner = w.partitioner
	config.Producer.MaxMessageBytes = batchLimit(ctx, s, w.Topic)
	admin, err := s.Client(ctx)
	if err != nil {
		return Written{}, err
	}
	partitions, err := timeout.Bounded(ctx, func() ([]int32, error) { return admin.Partitions(w.Topic) })
	if errors.Is(err, sarama.ErrUnknownTopicOrPartition) {
		return Written{}, noTopic(admin, w.Topic)
	}
	if err != nil {
		return Written{}, fmt.Errorf("topic %s: %w", w.Topic, err)
	}
	if w.Partition != nil && (*w.Partition < 0 || int(*w.Partition) >= len(partitions)) {
		return Written{}, fmt.Errorf("topic %s has no partition %d; it has %d", w.Topic, *w.Partition, len(partitions))
	}
	producer, err := timeout.Bounded(ctx, func() (sarama.AsyncProducer, error) {
		return sarama.NewAsyncProducer(s.Cluster.Bootstrap(), config)
	})
	if err != nil {
		return Written{}, err
	}
	run := &writer{ProduceOptions: w, producer: producer, limit: config.Producer.MaxMessageBytes, declared: declares(s, w.Topic)}
	run.loop(ctx, w.Format.lines(ctx, in))
	if late, ok := errors.AsType[*lateError](run.err); ok && ctx.Err() == nil {
		late.why = diagnoseTopic(ctx, s, w.Topic)
	}
	return run.Written, run.err
}

// batchLimit returns the largest batch, and so the largest record, that the topic takes. It can
// be above a broker's default if the topic or the broker says so. Sarama fills batches up to
// it.
func batchLimit(ctx context.Context, s *connect.Session, name string) int {
	const key = "max.message.bytes"
	fallback := sarama.NewConfig().Producer.MaxMessageBytes
	found, err := config.Get(ctx, s, config.Subject{Topic: true, Name: name}, key)
	if err != nil {
		return fallback // what is too large is refused then, and said so
	}
	n, err := strconv.Atoi(found[0].Value)
	if err != nil || n < 1 {
		return fallback
	}
	return min(n, lineLimit)
}

// loop sends lines and counts what is acknowledged, until both are at an end, or the oldest record under
// way has waited for too long. Others may be acknowledged meanwhile: each partition has its own leader.
func (w *writer) loop(ctx context.Context, in <-chan input) {
	limit := timeout.Of(ctx, ackTimeout)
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
			n += 1 + further // the record's first line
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
				return // closing would go on trying
			}
		}
	}
	w.close()
}

// close ends the producer, which has nothing left to send, within its own limits.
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

// next returns the record of a line; nil ends the run.
func (w *writer) next(one input, open bool, n int) *sarama.ProducerMessage {
	if !open {
		return nil
	}
	if errors.Is(one.err, bufio.ErrTooLong) {
		one.err = fmt.Errorf("it has more than %d bytes, the limit for a line", lineLimit)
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
	m.Metadata = &delivery{line: n, bytes: m.ByteSize(recordFormatVersion)}
	return m
}

// partitioner chooses as Kafka's own producer does: the record's partition, or
// its key's, or one after the other.
func (w ProduceOptions) partitioner(topic string) sarama.Partitioner {
	return &partitioner{roundRobin: sarama.NewRoundRobinPartitioner(topic)}
}

type partitioner struct{ roundRobin sarama.Partitioner }

func (p *partitioner) Partition(m *sarama.ProducerMessage, count int32) (int32, error) {
	switch {
	case m.Partition >= count:
		return 0, fmt.Errorf("there is no partition %d", m.Partition)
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

// RequiresConsistency says that a record goes to its partition or nowhere.
func (p *partitioner) RequiresConsistency() bool { return true }
