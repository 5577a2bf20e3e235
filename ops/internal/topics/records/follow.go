// Package records reads offset ranges of a partition and reliably detects when a range is complete.
//
// A range is complete once its last offset has arrived, or once the partition's leader confirms that no visible
// records remain in it. An idle period never counts as completion, because the broker may be paused, slow or
// dead.
package records

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/IBM/sarama"

	"weir/jobs/fetch"
	"weir/provision/remote/timeout"
)

// idleInterval is how long to wait for a record before asking the leader whether any remain. A fetch that finds
// records takes only milliseconds.
const idleInterval = 250 * time.Millisecond

// Range is the half-open offset range [From, To) of a partition.
type Range struct {
	Topic     string
	Partition int32
	From, To  int64
}

// OpenTransactionError reports that an open transaction prevents reading the rest of a range.
type OpenTransactionError struct {
	// Offset is the first offset of the transaction, and Hidden is the number of offsets from there to the end
	// of the range.
	Offset, Hidden int64
}

func (e *OpenTransactionError) Error() string {
	return fmt.Sprintf("an open transaction at offset %d blocks reading the remaining %d offsets", e.Offset, e.Hidden)
}

// Follower consumes a partition from the start of a range and continues past its end. Its callbacks are all
// called from the same goroutine.
type Follower struct {
	Range
	// OnRecord is called for each committed record, in order.
	OnRecord func(*sarama.ConsumerMessage)
	// Complete is called once the entire range has been delivered.
	Complete func()
	// OnError is called with any error that currently prevents progress, such as an *OpenTransactionError.
	OnError func(error)
}

// followerRun holds the state of one Follower.Run call.
type followerRun struct {
	Follower
	client   sarama.Client
	next     int64 // offset after the last delivered record
	complete bool
	checking bool
	results  chan checkResult
}

type checkResult struct {
	ahead fetch.Backlog
	err   error
}

// Run consumes until ctx is done, in which case it returns the context's cause, or until the partition can no
// longer be read, for example because its records were deleted.
func (f Follower) Run(ctx context.Context, client sarama.Client, consumer sarama.Consumer) error {
	pc, err := timeout.Bounded(ctx, func() (sarama.PartitionConsumer, error) {
		return consumer.ConsumePartition(f.Topic, f.Partition, f.From)
	})
	if err != nil {
		return err
	}
	defer pc.AsyncClose() // Close would block if the broker is dead
	run := &followerRun{Follower: f, client: client, next: f.From, results: make(chan checkResult, 1)}
	run.reached(f.From)
	return run.loop(ctx, pc)
}

func (f *followerRun) loop(ctx context.Context, pc sarama.PartitionConsumer) error {
	idle := time.NewTimer(idleInterval)
	defer idle.Stop()
	last := errors.New("the partition consumer stopped")
	for {
		select {
		case m, open := <-pc.Messages():
			if !open {
				return finalError(pc, last)
			}
			f.OnRecord(m)
			f.reached(m.Offset + 1)
			idle.Reset(idleInterval)
		case err, open := <-pc.Errors():
			if open {
				last = err.Err
				f.OnError(err.Err)
			}
		case <-idle.C:
			if !f.complete && !f.checking {
				f.checking = true
				go f.checkRemaining(ctx, f.next)
			}
		case a := <-f.results:
			f.checking = false
			f.handleResult(a)
			idle.Reset(idleInterval)
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// finalError returns the error that stopped a partition consumer. last is the latest one that has been received.
func finalError(pc sarama.PartitionConsumer, last error) error {
	for err := range pc.Errors() {
		last = err.Err
	}
	return last
}

// reached records that all offsets before next have been delivered.
func (f *followerRun) reached(next int64) {
	f.next = max(f.next, next)
	if !f.complete && f.next >= f.To {
		f.complete = true
		f.Complete()
	}
}

// checkRemaining asks the leader whether any records remain in the range. It refreshes the metadata if the
// request fails.
func (f *followerRun) checkRemaining(ctx context.Context, from int64) {
	ahead, err := timeout.Bounded(ctx, func() (fetch.Backlog, error) {
		return fetch.Peek(ctx, f.client, f.Topic, f.Partition, from, f.To)
	})
	if err != nil && ctx.Err() == nil {
		_, _ = timeout.Bounded(ctx, func() (struct{}, error) { return struct{}{}, f.client.RefreshMetadata(f.Topic) })
	}
	f.results <- checkResult{ahead, err}
}

// handleResult processes the result of checkRemaining. It ignores errors, because the consumer reports its own
// errors if there is a real problem.
func (f *followerRun) handleResult(a checkResult) {
	switch {
	case a.err != nil:
	case a.ahead.Open && a.ahead.Next >= f.next:
		f.OnError(&OpenTransactionError{Offset: a.ahead.Next, Hidden: f.To - a.ahead.Next})
	case !a.ahead.Open && a.ahead.Next >= f.To:
		f.reached(f.To)
	}
}
