package recount

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/IBM/sarama"

	"weir/jobs/popularity/snapshot"
	"weir/ops/topics/records"
	"weir/provision/inventory"
	"weir/provision/timeout"
)

// snapshotTail is the number of messages that are read from the end of the snapshot topic: some
// minutes of the article's few pages. With many pages it is less than one publication, and the
// next ones are waited for.
const snapshotTail = 2000

// bounds are the first and the next offset of each partition of a topic.
type bounds struct{ Start, End map[int32]int64 }

// ReadBounds asks for the offsets of a topic.
func ReadBounds(ctx context.Context, client sarama.Client, topic string) (bounds, error) {
	b := bounds{map[int32]int64{}, map[int32]int64{}}
	partitions, err := timeout.Bounded(ctx, func() ([]int32, error) { return client.Partitions(topic) })
	if err != nil {
		return b, fmt.Errorf("topic %s: %w", topic, err)
	}
	for _, p := range partitions {
		if b.Start[p], err = records.Start(ctx, client, topic, p); err == nil {
			b.End[p], err = records.End(ctx, client, topic, p)
		}
		if err != nil {
			return b, fmt.Errorf("offsets of %s-%d: %w", topic, p, err)
		}
	}
	return b, nil
}

// Watch is the wait for snapshots that prove something.
type Watch struct {
	Job   inventory.Job
	Input bounds
	Spans *spans
	Fed   bool
	// first holds, by partition, the input offset up to which the snapshots had counted when
	// the newest one that existed at the beginning was read.
	first map[int32]int64
}

// Follow reads the snapshot topic's end and then what is published, until the
// snapshots have caught up with the topic and there is something to recount, or
// the limit is over. What is missing then is for judgeWatch to say.
func (w *Watch) Follow(ctx context.Context, client sarama.Client, limit time.Duration) error {
	topic, err := ReadBounds(ctx, client, w.Job.SnapshotTopic)
	if err != nil {
		return err
	}
	consumer, err := sarama.NewConsumerFromClient(client)
	if err != nil {
		return err
	}
	defer consumer.Close()
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	messages, complete := make(chan *sarama.ConsumerMessage), make(chan int32)
	failures := make(chan error, len(topic.End))
	var wg sync.WaitGroup
	defer wg.Wait()
	defer cancel()
	for p, end := range topic.End {
		old := records.Range{Topic: w.Job.SnapshotTopic, Partition: p, From: max(topic.Start[p], end-snapshotTail), To: end}
		wg.Go(func() {
			if err := tail(ctx, client, consumer, old, messages, complete); err != nil {
				failures <- err
			}
		})
	}
	return w.fold(ctx, len(topic.End), messages, complete, failures)
}

// fold takes in what is published; behind is how many partitions have an old end that
// is not yet read.
func (w *Watch) fold(ctx context.Context, behind int, messages <-chan *sarama.ConsumerMessage, complete <-chan int32, failures <-chan error) error {
	var assembler snapshot.Assembler
	for {
		if behind == 0 {
			w.markFirst()
			if w.proven() {
				return nil
			}
		}
		select {
		case m := <-messages:
			if err := w.take(&assembler, m); err != nil {
				return fmt.Errorf("%s-%d, offset %d: %w", m.Topic, m.Partition, m.Offset, err)
			}
		case <-complete:
			behind--
		case err := <-failures:
			return err
		case <-ctx.Done():
			if behind > 0 {
				return fmt.Errorf("the end of topic %s was not read in time: %w", w.Job.SnapshotTopic, context.Cause(ctx))
			}
			w.markFirst()
			return nil
		}
	}
}

// take adds a message's publication, where it completes one of this job's topic.
// Deletions, of a compacted topic, have no value.
func (w *Watch) take(a *snapshot.Assembler, m *sarama.ConsumerMessage) error {
	if m.Value == nil {
		return nil
	}
	message, err := snapshot.Decode(m.Key, m.Value)
	if err != nil {
		return err
	}
	if next, complete := a.Add(message); complete && next.Topic == w.Job.Topic {
		w.Spans.add(next)
	}
	return nil
}

func (w *Watch) markFirst() {
	if w.first != nil {
		return
	}
	w.first = map[int32]int64{}
	for p, one := range w.Spans.Of {
		w.first[p] = one.Until
	}
}

// proven says that every partition's snapshots have caught up or move, and that
// there is something to recount where there should be.
func (w *Watch) proven() bool {
	for p := range w.Input.End {
		if w.stalled(p) {
			return false
		}
	}
	return !w.Fed || w.Spans.Records() > 0
}

// stalled says that a partition has records that its snapshots have not
// counted, and that they did not move while we watched.
func (w *Watch) stalled(p int32) bool {
	one := w.Spans.Of[p]
	if one == nil {
		return w.Input.End[p] > w.Input.Start[p]
	}
	first, seen := w.first[p]
	return one.Until < w.Input.End[p] && seen && one.Until <= first
}

// tail sends a partition's messages, from the beginning of its old end on, until ctx
// ends, and its number once the old end was sent.
func tail(ctx context.Context, client sarama.Client, consumer sarama.Consumer, old records.Range, messages chan<- *sarama.ConsumerMessage, complete chan<- int32) error {
	err := records.Follower{
		Range:    old,
		Each:     func(m *sarama.ConsumerMessage) { send(ctx, messages, m) },
		Complete: func() { send(ctx, complete, old.Partition) },
		Trouble:  func(error) {}, // it may pass; what did not come in time is judged
	}.Run(ctx, client, consumer)
	if ctx.Err() != nil {
		return nil
	}
	return fmt.Errorf("read %s-%d from offset %d: %w", old.Topic, old.Partition, old.From, err)
}

func send[T any](ctx context.Context, to chan<- T, v T) {
	select {
	case to <- v:
	case <-ctx.Done():
	}
}

// Unproven lists why the snapshots that were seen within a limit prove nothing.
func (w *Watch) Unproven(limit time.Duration) (reasons []string) {
	for _, p := range slices.Sorted(maps.Keys(w.Input.End)) {
		switch one := w.Spans.Of[p]; {
		case !w.stalled(p):
		case one == nil:
			reasons = append(reasons, fmt.Sprintf("no complete snapshot of partition %d on %s within %s", p, w.Job.SnapshotTopic, limit))
		default:
			reasons = append(reasons, fmt.Sprintf("the snapshots of partition %d stand at offset %d of %d and did not move within %s",
				p, one.Until, w.Input.End[p], limit))
		}
	}
	if len(reasons) == 0 && w.Fed && w.Spans.Records() == 0 {
		reasons = append(reasons, fmt.Sprintf("no message of topic %s came between two snapshots within %s although a producer is declared", w.Job.Topic, limit))
	}
	return reasons
}
