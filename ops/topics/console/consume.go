package console

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/IBM/sarama"

	"weir/ops/connect"
	"weir/ops/topics/records"
	"weir/provision/timeout"
)

const (
	// endTimeout limits the time without a message from a partition, for a reader that goes to
	// the end. A leader that died is replaced sooner, and most transactions end sooner.
	endTimeout = 30 * time.Second
	// tick is the interval at which that is checked.
	tick = 200 * time.Millisecond
)

// Start says where reading begins: exactly one of its fields counts, in this order; the zero
// value means the end.
type Start struct {
	Beginning bool
	// Offset is an offset; negative, so many records before the end.
	Offset *int64
	Time   *time.Time
}

// Reading says what to read.
type ConsumeOptions struct {
	Topic string
	// Partitions to read; none means all.
	Partitions []int32
	Start      Start
	// Count ends after so many records; 0 is no limit.
	Count int
	// ToEnd ends where the partitions ended when reading began.
	ToEnd bool
	// Timeout gives up when nothing came for so long; 0 is never.
	Timeout time.Duration
	Format  Format
	// Warn is called with each problem while reading goes on.
	Warn func(string)
}

// reader is one run.
type reader struct {
	ConsumeOptions
	out        io.Writer
	partitions map[int32]*partitionState
	read       int
	lastAny    time.Time
}

// Consume writes records as lines until it has what it was to read. An error says
// what it did not get. Without Count and ToEnd it goes on until ctx ends, which
// is no error.
func Consume(ctx context.Context, s *connect.Session, r ConsumeOptions, out io.Writer) (read int, err error) {
	client, err := s.Client(ctx)
	if err != nil {
		return 0, err
	}
	consumer, err := sarama.NewConsumerFromClient(client)
	if err != nil {
		return 0, err
	}
	run := &reader{ConsumeOptions: r, out: out, partitions: map[int32]*partitionState{}}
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
		return nil, noTopic(client, r.Topic)
	}
	if err != nil {
		return nil, fmt.Errorf("topic %s: %w", r.Topic, err)
	}
	for _, p := range r.Partitions {
		if !slices.Contains(partitions, p) {
			return nil, fmt.Errorf("topic %s has no partition %d; it has %v", r.Topic, p, partitions)
		}
	}
	if len(r.Partitions) > 0 {
		partitions = r.Partitions
	}
	events := make(chan event)
	r.lastAny = time.Now()
	for _, p := range partitions {
		one, err := timeout.Bounded(ctx, func() (*partitionState, error) { return r.begin(client, p) })
		if err != nil {
			// The others are read nevertheless; how it ends tells of this one.
			r.partitions[p] = &partitionState{end: noEnd, last: time.Now(), stopped: true}
			r.fail(p, err)
			continue
		}
		r.partitions[p] = one
		go follow(ctx, client, consumer, records.Range{Topic: r.Topic, Partition: p, From: one.next, To: one.end}, events)
	}
	return events, nil
}

// begin finds where a partition is read from and to.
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
	return &partitionState{next: from, end: end, last: time.Now()}, nil
}

// offset returns the first offset to read in a partition that has the offsets from first to
// end. at is the offset for Time, or -1 if no record is that late.
func (s Start) offset(first, end, at int64) (int64, error) {
	switch {
	case s.Beginning:
		return first, nil
	case s.Offset != nil && *s.Offset < 0:
		return max(first, end+*s.Offset), nil
	case s.Offset != nil && (*s.Offset < first || *s.Offset > end):
		return 0, fmt.Errorf("there is no offset %d; the partition has %d to %d", *s.Offset, first, end)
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
		return nil // came after reading began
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

// listen notes that a record came. If writing its line took long, because the reader of our
// output was slow, that time does not count as silence of any partition.
func (r *reader) markActive(since time.Time) {
	r.lastAny = time.Now()
	if busy := r.lastAny.Sub(since); busy > tick {
		for _, one := range r.partitions {
			one.last = one.last.Add(busy)
		}
	}
}

// done says whether all was read that was to be, or will never be.
func (r *reader) done(now time.Time) (bool, error) {
	if r.Count > 0 && r.read >= r.Count {
		return true, nil
	}
	if r.Timeout > 0 && now.Sub(r.lastAny) > r.Timeout {
		return true, r.incomplete(fmt.Sprintf("no record came for %s", r.Timeout))
	}
	if !r.ToEnd {
		return false, nil
	}
	ended := true
	for _, one := range r.partitions {
		if !one.ended() {
			ended = false
			if now.Sub(one.last) > endTimeout || one.stopped && r.readablePartitionsEnded() {
				return true, r.incomplete("not all partitions could be read to their end")
			}
		}
	}
	if ended && r.Count > 0 {
		return true, r.incomplete("the partitions end there")
	}
	return ended, nil
}

// otherwiseEnded says that all partitions that can be read were.
func (r *reader) readablePartitionsEnded() bool {
	for _, one := range r.partitions {
		if !one.stopped && !one.ended() {
			return false
		}
	}
	return true
}

// interrupted returns the error for a run that was ended from outside, or nil if it had nothing
// left to read.
func (r *reader) interrupted() error {
	if r.Count > 0 || r.ToEnd || r.missing() != "" {
		return r.incomplete("interrupted")
	}
	return nil
}

// missing names the partitions that give nothing now, or that were to be read to their
// ends and were not.
func (r *reader) missing() string {
	var names []string
	for _, p := range slices.Sorted(maps.Keys(r.partitions)) {
		if detail := r.partitions[p].missing(r.ToEnd); detail != "" {
			names = append(names, fmt.Sprintf("%s-%d%s", r.Topic, p, detail))
		}
	}
	return strings.Join(names, ", ")
}

// short returns the error of a run that did not read everything that it should.
func (r *reader) incomplete(why string) error {
	text := fmt.Sprintf("%s: %d records read", why, r.read)
	if r.Count > 0 {
		text = fmt.Sprintf("%s: %d of %d records read", why, r.read, r.Count)
	}
	if missing := r.missing(); missing != "" {
		text += "; not read: " + missing
	}
	return errors.New(text)
}
