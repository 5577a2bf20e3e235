package recount

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/IBM/sarama"
	"golang.org/x/sync/errgroup"

	"weir/jobs/kafkaclient"
	"weir/jobs/popularity/snapshot"
	"weir/jobs/popularity/snapshotlog"
	"weir/ops/internal/topics/records"
	"weir/provision/inventory"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/remote/timeout"
)

// snapshotTail is the number of messages read from the end of the snapshot topic. With the article's few pages,
// that covers several minutes. With many pages it is less than one publication, whose marker
// is then used without its increments.
const snapshotTail = 2000

// Watch observes a calculator's snapshots until they are conclusive.
type Watch struct {
	Job          inventory.Job
	Input        records.Bounds
	Spans        *spans
	ExpectsInput bool
	// Delays is set by the caller if the snapshots are inconclusive.
	Delays   Delays
	activity activity
	evidence Evidence
	// checked holds, for each partition, the offset up to which evidence covers the totals.
	checked map[int32]int64
	// topicID is the ID of the input topic, or empty if the brokers report none.
	topicID string
	// snapshots holds the bounds of the snapshot topic when the watch started.
	snapshots records.Bounds
	// markers holds the last markers when the watch started, however far back they are.
	markers snapshotlog.Markers
	// first holds, for each partition, the input offset covered by the latest snapshot that existed when the
	// watch started.
	first map[int32]int64
}

// NewWatch reads the state of a calculator's topics. spanLimit is the maximum number of records in a span.
func NewWatch(ctx context.Context, client sarama.Client, job inventory.Job, spanLimit int64) (*Watch, error) {
	partitions, err := timeout.Bounded(ctx, func() ([]int32, error) { return client.Partitions(job.Topic) })
	if err != nil {
		return nil, fmt.Errorf("topic %s: %w", job.Topic, err)
	}
	w := &Watch{Job: job}
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() (err error) {
		w.Input, err = records.ReadBounds(ctx, client, job.Topic)
		return err
	})
	group.Go(func() (err error) {
		w.snapshots, err = records.ReadBounds(ctx, client, job.SnapshotTopic)
		return err
	})
	group.Go(func() (err error) {
		w.topicID, err = timeout.Bounded(ctx, func() (string, error) { return topicID(ctx, client, job.Topic) })
		if err != nil {
			return fmt.Errorf("topic %s: %w", job.Topic, err)
		}
		return nil
	})
	group.Go(func() (err error) {
		w.markers, err = timeout.Bounded(ctx, func() (snapshotlog.Markers, error) {
			markers, _, err := snapshotlog.Log{Client: client, Topic: job.SnapshotTopic}.Markers(ctx, partitions)
			return markers, err
		})
		if err != nil {
			return fmt.Errorf("find the last markers in topic %s: %w", job.SnapshotTopic, err)
		}
		return nil
	})
	if err := group.Wait(); err != nil {
		return nil, err
	}
	w.Spans = NewSpans(w.Input.Start, spanLimit)
	return w, nil
}

// Follow reads the tail of the snapshot topic and then follows new publications. It stops when the snapshots
// have caught up with the input topic and there is something to recount, or when limit elapses. Use Unproven to
// find out what is still missing.
func (w *Watch) Follow(ctx context.Context, client sarama.Client, limit time.Duration) error {
	topic := w.snapshots
	ctx, cancel := context.WithTimeout(ctx, limit)
	messages, complete := make(chan *sarama.ConsumerMessage), make(chan int32)
	failures := make(chan error, len(topic.End))
	var wg sync.WaitGroup
	defer wg.Wait()
	defer cancel()
	for p, end := range topic.End {
		old := records.Range{Topic: w.Job.SnapshotTopic, Partition: p, From: max(topic.Start[p], end-snapshotTail), To: end}
		wg.Go(func() {
			if err := tail(ctx, client, old, messages, complete); err != nil {
				failures <- err
			}
		})
	}
	return w.fold(ctx, len(topic.End), messages, complete, failures)
}

// fold processes snapshot messages. behind is the number of partitions whose existing tail has not yet been
// read.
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
				return fmt.Errorf("did not reach the end of topic %s in time: %w", w.Job.SnapshotTopic, context.Cause(ctx))
			}
			w.markFirst()
			return nil
		}
	}
}

// take adds a publication if m completes one for the job's input topic. It ignores tombstones.
func (w *Watch) take(a *snapshot.Assembler, m *sarama.ConsumerMessage) error {
	if m.Value == nil {
		return nil
	}
	message, err := snapshot.Decode(m.Key, m.Value)
	if err != nil {
		return err
	}
	w.observe(message)
	if next, complete := a.Add(message); complete && w.isInput(next.Position) {
		w.Spans.add(next)
	} else if message.Marker != nil && w.isInput(message.Marker.Position) {
		w.Spans.addMarker(*message.Marker)
	}
	return nil
}

// isInput reports whether a snapshot belongs to the current input topic, rather than to a deleted one of the same name.
func (w *Watch) isInput(p snapshot.Position) bool {
	_, exists := w.Input.End[p.Partition]
	return exists && p.Topic == w.Job.Topic && (p.TopicID == w.topicID || p.TopicID == "" || w.topicID == "")
}

// topicID queries a leader of the topic, because any other broker may be down.
func topicID(ctx context.Context, client sarama.Client, name string) (string, error) {
	leader, err := client.Leader(name, 0)
	if err != nil {
		return "", err
	}
	return adminapi.WithConn(ctx, client.Config(), leader.Addr(), func(b *sarama.Broker) (string, error) {
		topic, err := kafkaclient.DescribeOn(b, client.Config().Version, name)
		return topic.ID, err
	})
}

func (w *Watch) markFirst() {
	if w.first != nil {
		return
	}
	for p, m := range w.markers {
		if w.Spans.ByPartition[p] == nil && w.isInput(m.Position) {
			w.Spans.addMarker(m)
		}
	}
	w.activity.countedFirst = w.activity.counted
	w.first = map[int32]int64{}
	for p, one := range w.Spans.ByPartition {
		w.first[p] = one.Until
	}
}

// proven reports whether the snapshots of every partition have caught up or are advancing, and there are
// records to recount if any are expected.
func (w *Watch) proven() bool {
	for p := range w.Input.End {
		if w.stalled(p) {
			return false
		}
	}
	if w.HasTotalsOfDeletedTopic() {
		return false
	}
	return !w.ExpectsInput || w.Spans.Records() > 0
}

// HasTotalsOfDeletedTopic reports whether the latest totals of a partition count the visits of a deleted topic of the
// same name. The calculator then stops, even if it has not noticed the new topic yet.
func (w *Watch) HasTotalsOfDeletedTopic() bool {
	for p := range w.Input.End {
		m := w.markers[p]
		if m.Total.N > 0 && m.Topic == w.Job.Topic && !w.isInput(m.Position) && w.Spans.ByPartition[p] == nil {
			return true
		}
	}
	return false
}

// stalled reports whether a partition has uncounted records and its snapshots did not advance during the watch.
func (w *Watch) stalled(p int32) bool {
	one := w.Spans.ByPartition[p]
	if one == nil {
		return w.Input.End[p] > w.Input.Start[p]
	}
	first, seen := w.first[p]
	return one.Until < w.Input.End[p] && seen && one.Until <= first
}

// tail sends a partition's messages to messages, starting at the beginning of old, until ctx is done. After the
// last message in old, it sends the partition number to complete.
func tail(
	ctx context.Context, client sarama.Client, old records.Range,
	messages chan<- *sarama.ConsumerMessage, complete chan<- int32,
) error {
	err := records.Follower{
		Range:    old,
		OnRecord: func(m *sarama.ConsumerMessage) { send(ctx, messages, m) },
		Complete: func() { send(ctx, complete, old.Partition) },
		OnError:  func(error) {}, // errors may be transient; missing snapshots are reported later
	}.RunDedicated(ctx, client)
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

// Unproven lists the reasons why the snapshots seen within limit are inconclusive.
func (w *Watch) Unproven(limit time.Duration) (reasons []string) {
	for _, p := range slices.Sorted(maps.Keys(w.Input.End)) {
		switch one := w.Spans.ByPartition[p]; {
		case !w.stalled(p), w.delayed(p):
		case one == nil:
			reasons = append(reasons, fmt.Sprintf("no complete snapshot of partition %d appeared in topic %s within %s", p, w.Job.SnapshotTopic, limit))
		default:
			reasons = append(reasons, fmt.Sprintf("snapshots of partition %d are stuck at offset %d of %d and did not advance within %s",
				p, one.Until, w.Input.End[p], limit))
		}
	}
	late := w.Delays.SlowCommit() || w.awaitsPublication()
	if len(reasons) == 0 && !late && w.ExpectsInput && w.Spans.Records() == 0 {
		reasons = append(reasons, fmt.Sprintf("topic %s received no messages between two snapshots within %s although a producer is declared", w.Job.Topic, limit))
	}
	return reasons
}
