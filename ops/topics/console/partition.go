package console

import (
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/IBM/sarama"

	"weir/ops/topics/records"
)

// reading is one partition.
type partitionState struct {
	// next is the first offset not yet read, end where reading may end.
	next, end int64
	last      time.Time
	// complete says that nothing is left to read before end, over that the partition
	// is not read further.
	complete, stopped bool
	// failing is the reason why the partition returns nothing now.
	failing error
}

// noEnd is the end of a partition whose end is unknown.
const noEnd = math.MaxInt64

// ended says that a partition is read to its end.
func (one *partitionState) ended() bool { return one.complete || one.next >= one.end }

// missing describes the offsets of a partition that were not read, and why, as far as that is
// known.
func (one *partitionState) missing(toEnd bool) string {
	text := ""
	if toEnd && !one.ended() && one.end != noEnd {
		text = fmt.Sprintf(" from offset %d to %d", one.next, one.end)
	}
	if one.failing != nil {
		text += fmt.Sprintf(" (%v)", one.failing)
	}
	return text
}

// event reports one change of a partition: one of its fields, or over with an error.
type event struct {
	partition int32
	message   *sarama.ConsumerMessage
	complete  bool
	err       error
	stopped   bool
}

// follow takes what is new of a partition to the reader, until ctx ends.
func follow(ctx context.Context, client sarama.Client, consumer sarama.Consumer, s records.Range, events chan<- event) {
	emit := func(e event) {
		e.partition = s.Partition
		select {
		case events <- e:
		case <-ctx.Done():
		}
	}
	err := records.Follower{
		Range:    s,
		Each:     func(m *sarama.ConsumerMessage) { emit(event{message: m}) },
		Complete: func() { emit(event{complete: true}) },
		Trouble:  func(err error) { emit(event{err: err}) },
	}.Run(ctx, client, consumer)
	emit(event{err: err, stopped: true})
}

// hear takes in what is new.
func (r *reader) handle(e event) error {
	one := r.partitions[e.partition]
	switch {
	case e.message != nil:
		return r.take(one, e.message)
	case e.complete:
		one.complete, one.failing = true, nil
	default:
		one.stopped = e.stopped
		r.fail(e.partition, e.err)
	}
	return nil
}

// fail notes what is in the way, and warns of it where it is new.
func (r *reader) fail(p int32, trouble error) {
	one := r.partitions[p]
	var open *records.OpenError
	switch {
	case one.stopped:
		r.Warn(fmt.Sprintf("%s-%d cannot be read: %v", r.Topic, p, trouble))
	case one.failing != nil:
	case errors.As(trouble, &open):
		r.Warn(fmt.Sprintf("%s-%d: %v; waiting for that", r.Topic, p, trouble))
	default:
		r.Warn(fmt.Sprintf("%s-%d: %v; trying again", r.Topic, p, trouble))
	}
	one.failing = trouble
}
