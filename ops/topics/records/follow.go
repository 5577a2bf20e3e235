// Package records reads partitions, and knows when it has all of a stretch.
//
// What it guarantees: a stretch is complete once its last offset came, or once the
// partition's leader has answered that nothing which a reader may see is left of it.
// That nothing comes for a while proves nothing: a broker may be paused, slow or dead.
package records

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/IBM/sarama"

	"weir/jobs/popularity/fetch"
	"weir/provision/timeout"
)

// silence is the time without a record after which the leader is asked for the last offset: a
// fetch that finds records takes milliseconds.
const idleInterval = 250 * time.Millisecond

// Stretch is a partition's records from one offset up to, not including, another.
type Range struct {
	Topic     string
	Partition int32
	From, To  int64
}

// OpenError says that the rest of a stretch cannot be read before a transaction ends.
type OpenError struct {
	// Offset is the first offset of the transaction, Hidden the number of offsets from there to
	// the end of the stretch.
	Offset, Hidden int64
}

func (e *OpenError) Error() string {
	return fmt.Sprintf("a transaction is open at offset %d: the %d offsets from there on cannot be read before it ends", e.Offset, e.Hidden)
}

// Follower reads on from the beginning of a stretch, beyond its end too. Its functions
// are called by one goroutine.
type Follower struct {
	Range
	// Each is given the committed records in order.
	Each func(*sarama.ConsumerMessage)
	// Complete is called once all of the stretch was given.
	Complete func()
	// Trouble is called with the reason why no records come at the moment, such as an
	// *OpenError.
	Trouble func(error)
}

// following is a run of a Follower.
type followerRun struct {
	Follower
	client   sarama.Client
	next     int64 // the offset after the last record
	complete bool
	checking bool
	results  chan checkResult
}

type checkResult struct {
	ahead fetch.Ahead
	err   error
}

// Run reads until ctx ends, which is its error then, or until the partition cannot be
// read further: its records were deleted meanwhile, for one.
func (f Follower) Run(ctx context.Context, client sarama.Client, consumer sarama.Consumer) error {
	pc, err := timeout.Bounded(ctx, func() (sarama.PartitionConsumer, error) {
		return consumer.ConsumePartition(f.Topic, f.Partition, f.From)
	})
	if err != nil {
		return err
	}
	defer pc.AsyncClose() // one whose broker is dead would take its time
	run := &followerRun{Follower: f, client: client, next: f.From, results: make(chan checkResult, 1)}
	run.reached(f.From)
	return run.loop(ctx, pc)
}

func (f *followerRun) loop(ctx context.Context, pc sarama.PartitionConsumer) error {
	idle := time.NewTimer(idleInterval)
	defer idle.Stop()
	for {
		select {
		case m, open := <-pc.Messages():
			if !open {
				return finalError(pc)
			}
			f.Each(m)
			f.reached(m.Offset + 1)
			idle.Reset(idleInterval)
		case err, open := <-pc.Errors():
			if open {
				f.Trouble(err.Err)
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

// ended returns the reason why a partition is not read further.
func finalError(pc sarama.PartitionConsumer) error {
	last := errors.New("the reader stopped")
	for err := range pc.Errors() {
		last = err.Err
	}
	return last
}

// reached notes that all before an offset was given.
func (f *followerRun) reached(next int64) {
	f.next = max(f.next, next)
	if !f.complete && f.next >= f.To {
		f.complete = true
		f.Complete()
	}
}

// ask asks the leader, and looks up the leader again if it does not answer.
func (f *followerRun) checkRemaining(ctx context.Context, from int64) {
	ahead, err := timeout.Bounded(ctx, func() (fetch.Ahead, error) {
		return fetch.Peek(ctx, f.client, f.Topic, f.Partition, from, f.To)
	})
	if err != nil && ctx.Err() == nil {
		_, _ = timeout.Bounded(ctx, func() (struct{}, error) { return struct{}{}, f.client.RefreshMetadata(f.Topic) })
	}
	f.results <- checkResult{ahead, err}
}

// hear takes an answer. An error is no trouble by itself: the reader has its own where
// it is in any.
func (f *followerRun) handleResult(a checkResult) {
	switch {
	case a.err != nil:
	case a.ahead.Open && a.ahead.Next >= f.next:
		f.Trouble(&OpenError{Offset: a.ahead.Next, Hidden: f.To - a.ahead.Next})
	case !a.ahead.Open && a.ahead.Next >= f.To:
		f.reached(f.To)
	}
}
