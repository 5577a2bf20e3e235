package console

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/IBM/sarama"

	"weir/ops/internal/opsconn"
	"weir/ops/internal/topics/records"
	"weir/provision/kafka/access"
	"weir/provision/message/phrase"
	"weir/provision/remote/timeout"
)

const (
	// endTimeout is how long a partition may stay idle when reading to the end. Leader failover and most
	// transactions take less time.
	endTimeout = 30 * time.Second
	// tick is the interval at which timeouts are checked.
	tick = 200 * time.Millisecond
)

// Start specifies where to start consuming. The first field that is set takes effect. The zero value starts at
// the end.
type Start struct {
	Beginning bool
	// Offset is an absolute offset or, if negative, an offset relative to the end.
	Offset *int64
	Time   *time.Time
}

// ConsumeOptions specifies what to consume.
type ConsumeOptions struct {
	Topic string
	// Partitions lists the partitions to consume. If empty, all are consumed.
	Partitions []int32
	Start      Start
	// Count stops after this many records. Zero means no limit.
	Count int
	// ToEnd stops at the end offsets that the partitions had when consuming started.
	ToEnd bool
	// Timeout fails if no record arrives for this long. Zero means no timeout.
	Timeout time.Duration
	Format  Format
	// Warn is called for each problem that does not stop consuming.
	Warn func(string)
}

// reader holds the state of one Consume call.
type reader struct {
	ConsumeOptions
	out        io.Writer
	isClient   bool
	partitions map[int32]*partitionState
	read       int
	lastAny    time.Time
}

// Consume writes records to out as lines until it has read the requested records. If it cannot, the error
// describes the missing ones. Without Count or ToEnd, it continues until ctx is done, which is not an error.
func Consume(ctx context.Context, s *opsconn.Session, r ConsumeOptions, out io.Writer) (read int, err error) {
	if err := s.RequireOnTopic(ctx, r.Topic, access.Read); err != nil {
		return 0, err
	}
	client, err := s.Client(ctx)
	if err != nil {
		return 0, err
	}
	consumer, err := sarama.NewConsumerFromClient(client)
	if err != nil {
		return 0, err
	}
	run := &reader{ConsumeOptions: r, out: out, isClient: s.IsClient(), partitions: map[int32]*partitionState{}}
	reading, stop := context.WithCancel(ctx)
	defer stop()
	events, err := run.open(reading, client, consumer)
	if err != nil {
		return 0, err
	}
	err = run.loop(ctx, events)
	return run.read, err
}

func (r *reader) open(ctx context.Context, client sarama.Client, consumer sarama.Consumer) (<-chan event, error) {
	partitions, err := timeout.Bounded(ctx, func() ([]int32, error) { return client.Partitions(r.Topic) })
	if errors.Is(err, sarama.ErrUnknownTopicOrPartition) {
		return nil, noTopic(client, r.Topic, r.isClient)
	}
	if err != nil {
		return nil, fmt.Errorf("topic %s: %w", r.Topic, err)
	}
	for _, p := range r.Partitions {
		if !slices.Contains(partitions, p) {
			return nil, fmt.Errorf("topic %s has no partition %d; available partitions: %v", r.Topic, p, partitions)
		}
	}
	if len(r.Partitions) > 0 {
		partitions = r.Partitions
	}
	events := make(chan event)
	states, errs := r.beginAll(ctx, client, partitions)
	r.lastAny = time.Now()
	for i, p := range partitions {
		one, err := states[i], errs[i]
		if err != nil {
			// Keep reading the other partitions. The final error reports this one.
			r.partitions[p] = &partitionState{end: noEnd, last: time.Now(), stopped: true}
			r.fail(p, err)
			continue
		}
		one.last, r.partitions[p] = time.Now(), one
		go follow(ctx, client, consumer, records.Range{Topic: r.Topic, Partition: p, From: one.next, To: one.end}, events)
	}
	return events, nil
}

// beginAll calls begin for all partitions concurrently, because each call can wait for a new leader.
func (r *reader) beginAll(ctx context.Context, client sarama.Client, partitions []int32) ([]*partitionState, []error) {
	states, errs := make([]*partitionState, len(partitions)), make([]error, len(partitions))
	var wg sync.WaitGroup
	for i, p := range partitions {
		wg.Go(func() {
			states[i], errs[i] = timeout.Bounded(ctx, func() (*partitionState, error) { return r.begin(client, p) })
		})
	}
	wg.Wait()
	return states, errs
}

// begin determines the start and end offsets for a partition.
func (r *reader) begin(client sarama.Client, p int32) (*partitionState, error) {
	first, err := client.GetOffset(r.Topic, p, sarama.OffsetOldest)
	if err != nil {
		return nil, err
	}
	end, err := client.GetOffset(r.Topic, p, sarama.OffsetNewest)
	if err != nil {
		return nil, err
	}
	at := int64(-1)
	if r.Start.Time != nil {
		if at, err = client.GetOffset(r.Topic, p, r.Start.Time.UnixMilli()); err != nil {
			return nil, err
		}
	}
	from, err := r.Start.offset(first, end, at)
	if err != nil {
		return nil, err
	}
	return &partitionState{next: from, end: end}, nil
}

// offset returns the start offset for a partition with the offset range [first, end). at is the offset for
// Time, or -1 if there is no record at or after that time.
func (s Start) offset(first, end, at int64) (int64, error) {
	switch {
	case s.Beginning:
		return first, nil
	case s.Offset != nil && *s.Offset < 0:
		return max(first, end+*s.Offset), nil
	case s.Offset != nil && (*s.Offset < first || *s.Offset > end):
		return 0, fmt.Errorf("offset %d is out of range (earliest %d, latest %d)", *s.Offset, first, end)
	case s.Offset != nil:
		return *s.Offset, nil
	case s.Time != nil && at >= 0:
		return at, nil
	}
	return end, nil
}

func (r *reader) loop(ctx context.Context, events <-chan event) error {
	clock := time.NewTicker(tick)
	defer clock.Stop()
	for {
		if done, err := r.done(time.Now()); done || err != nil {
			return err
		}
		select {
		case e := <-events:
			if err := r.handle(e); err != nil {
				return err
			}
		case <-clock.C:
		case <-ctx.Done():
			return r.interrupted()
		}
	}
}

func (r *reader) take(one *partitionState, m *sarama.ConsumerMessage) error {
	one.next, one.last, one.failing = m.Offset+1, time.Now(), nil
	defer r.markActive(one.last)
	if r.ToEnd && m.Offset >= one.end {
		return nil // produced after consuming started
	}
	text, err := r.Format.Line(m)
	if err == nil {
		_, err = r.out.Write(text)
	}
	if err == nil {
		r.read++
	}
	return err
}

// markActive records that a record arrived. Time spent blocked on a slow output does not count toward any
// partition's idle time.
func (r *reader) markActive(since time.Time) {
	r.lastAny = time.Now()
	if busy := r.lastAny.Sub(since); busy > tick {
		for _, one := range r.partitions {
			one.last = one.last.Add(busy)
		}
	}
}

// done reports whether consuming should stop, because it has either finished or cannot finish.
func (r *reader) done(now time.Time) (bool, error) {
	if r.Count > 0 && r.read >= r.Count {
		return true, nil
	}
	if r.Timeout > 0 && now.Sub(r.lastAny) > r.Timeout {
		return true, r.incomplete(fmt.Sprintf("no records received for %s", r.Timeout))
	}
	if !r.ToEnd {
		for _, one := range r.partitions {
			if !one.stopped {
				return false, nil
			}
		}
		return true, r.incomplete("no partition can be read")
	}
	ended := true
	for _, one := range r.partitions {
		if !one.ended() {
			ended = false
			if now.Sub(one.last) > endTimeout || one.stopped && r.readablePartitionsEnded() {
				return true, r.incomplete("some partitions could not be read to the end")
			}
		}
	}
	if ended && r.Count > 0 {
		return true, r.incomplete("reached the end of all partitions")
	}
	return ended, nil
}

// readablePartitionsEnded reports whether every partition that has not failed has been read to its end.
func (r *reader) readablePartitionsEnded() bool {
	for _, one := range r.partitions {
		if !one.stopped && !one.ended() {
			return false
		}
	}
	return true
}

// interrupted returns the error for a canceled run, or nil if no records were outstanding.
func (r *reader) interrupted() error {
	if r.Count > 0 || r.ToEnd || r.missing() != "" {
		return r.incomplete("interrupted")
	}
	return nil
}

// missing lists the partitions that are currently failing or, with ToEnd, were not read to the end.
func (r *reader) missing() string {
	var names []string
	for _, p := range slices.Sorted(maps.Keys(r.partitions)) {
		if detail := r.partitions[p].missing(r.ToEnd); detail != "" {
			names = append(names, fmt.Sprintf("%s-%d%s", r.Topic, p, detail))
		}
	}
	return strings.Join(names, ", ")
}

// incomplete returns the error for a run that did not read all requested records.
func (r *reader) incomplete(why string) error {
	text := fmt.Sprintf("%s: %s read", why, phrase.Count(r.read, "record"))
	if r.Count > 0 {
		text = fmt.Sprintf("%s: %d of %s read", why, r.read, phrase.Count(r.Count, "record"))
	}
	if missing := r.missing(); missing != "" {
		text += "; incomplete partitions: " + missing
	}
	return errors.New(text)
}
