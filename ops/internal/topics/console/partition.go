package console

import (
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/IBM/sarama"

	"weir/ops/internal/topics/records"
)

// partitionState tracks the progress of consuming one partition.
type partitionState struct {
	// next is the next offset to read, and end is the end offset when consuming started.
	next, end int64
	last      time.Time
	// complete is true if nothing is left to read before end. stopped is true if the partition is no longer
	// being consumed.
	complete, stopped bool
	// failing is the error that currently prevents reading the partition.
	failing error
}

// noEnd is used as the end offset when the real one is unknown.
const noEnd = math.MaxInt64

// ended reports whether the partition has been read to its end.
func (one *partitionState) ended() bool { return one.complete || one.next >= one.end }

// missing describes the unread offsets of the partition and, if known, the reason.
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

// event reports progress on a partition. Either one of message, complete and err is set, or stopped is set
// together with err.
type event struct {
	partition int32
	message   *sarama.ConsumerMessage
	complete  bool
	err       error
	stopped   bool
}

// follow sends a partition's events to the reader until ctx is done.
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
		OnRecord: func(m *sarama.ConsumerMessage) { emit(event{message: m}) },
		Complete: func() { emit(event{complete: true}) },
		OnError:  func(err error) { emit(event{err: err}) },
	}.Run(ctx, client, consumer)
	emit(event{err: err, stopped: true})
}

// handle processes one event.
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

// fail records a partition's error and warns about it unless the partition was already failing.
func (r *reader) fail(p int32, trouble error) {
	one := r.partitions[p]
	var open *records.OpenTransactionError
	switch {
	case one.stopped:
		r.Warn(fmt.Sprintf("cannot read partition %s-%d: %v", r.Topic, p, trouble))
	case one.failing != nil:
	case errors.As(trouble, &open):
		r.Warn(fmt.Sprintf("%s-%d: %v; waiting for the transaction to complete", r.Topic, p, trouble))
	default:
		r.Warn(fmt.Sprintf("%s-%d: %v; retrying", r.Topic, p, trouble))
	}
	one.failing = trouble
}
