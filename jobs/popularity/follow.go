package popularity

import (
	"context"
	"errors"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"weir/jobs/cluster"
	"weir/jobs/popularity/fetch"
)

const (
	// watchInterval is the interval at which the topic is checked: it may have new
	// partitions, or have been replaced.
	watchInterval = 10 * time.Second
	// shareInterval is the interval at which instances share the partitions: a
	// tenth of the time after which the others would take ours.
	shareInterval = time.Second
)

// follower reads and counts one partition.
type follower struct {
	reader *fetch.Reader
	stop   context.CancelFunc
	done   chan struct{} // closed when it no longer counts
}

// share takes partitions that are ours to count, and releases those that others
// are to count.
func (e *engine) rebalance(ctx context.Context, reading *errgroup.Group, progress *Progress) error {
	working, cancel := withGracePeriod(ctx, stopTimeout)
	defer cancel()
	taken, surplus, err := e.ledger.store.Share(working, e.partitions)
	if err != nil {
		return err
	}
	for _, partition := range surplus {
		if err := e.release(working, partition); err != nil {
			return err
		}
	}
	if len(taken) == 0 {
		e.updateOthers()
		return nil
	}
	started := time.Now()
	reporting, stop := context.WithCancel(ctx)
	defer stop()
	go progress.report(reporting, e.log)
	if err := e.ledger.Take(ctx, taken, progress); err != nil {
		if len(e.followers) > 0 && errors.Is(err, context.Canceled) && ctx.Err() != nil {
			return nil // to stop: what the others have to say is published first
		}
		return err
	}
	for partition, position := range taken {
		e.log.Info("partition taken", "partition", partition, "epoch", position.Epoch, "offset", position.Next, "pages", position.Pages)
		e.follow(ctx, reading, partition)
	}
	e.updateOthers()
	e.log.Info("state loaded", "state", e.ledger.identity.State, "partitions", len(e.ledger.shards), "pages", e.ledger.Pages(),
		"took", time.Since(started).Round(time.Millisecond))
	return nil
}

// release gives a partition up, after its counts are committed.
func (e *engine) release(ctx context.Context, partition int32) error {
	f := e.followers[partition]
	f.stop()
	<-f.done
	delete(e.followers, partition)
	if err := e.commit(ctx); err != nil {
		return err
	}
	e.cancelTombstones()
	e.awaitDeliveries(ctx)
	e.publishFinal(ctx, partition)
	e.publisher.forget(partition)
	if err := e.ledger.store.Release(ctx, partition); err != nil {
		return err
	}
	if f := e.publisher.fence; f != nil {
		f.forget(partition) // after the release: its identity has no use from then on
	}
	e.log.Info("partition released", "partition", partition, "offset", e.ledger.Position(partition).Next)
	e.meters.forget(partition)
	return e.ledger.Drop(ctx, partition)
}

// tellLast publishes the committed sums of a partition that is released. Its next owner
// would do that, but all instances may end before one takes it.
func (e *engine) publishFinal(ctx context.Context, partition int32) {
	if !e.snapshots.idle() || !e.ledger.HasUnpublished(partition) {
		return
	}
	if pub := e.ledger.publish(partition); !pub.first { // else pages of earlier states are looked for, which takes long
		e.snapshots.submit([]publication{pub})
		e.awaitDeliveries(ctx)
	}
}

// settle waits until no snapshot message and no dead letter is on its way. If one
// arrived after those of the next owner, a page would look newer than it is, or a
// letter would come twice.
func (e *engine) awaitDeliveries(ctx context.Context) {
	const pollInterval = 10 * time.Millisecond
	ctx, cancel := context.WithTimeout(ctx, closeTimeout)
	defer cancel()
	for !e.snapshots.idle() || !e.deadLetters.idle() {
		select {
		case <-time.After(pollInterval):
		case <-ctx.Done():
			e.log.Warn("a partition is released while news of it is on its way", "waited", closeTimeout)
			return
		}
	}
}

// follow starts reading a partition and counting what is read.
func (e *engine) follow(ctx context.Context, reading *errgroup.Group, partition int32) {
	shard := e.ledger.Shard(partition)
	own, stop := context.WithCancel(ctx)
	f := &follower{fetch.NewReader(e.client, shard.fetchPosition(e.settings.Topic), e.log), stop, make(chan struct{})}
	e.followers[partition] = f
	chunks := make(chan fetch.Chunk, 1) // the next chunk is fetched while one is counted
	reading.Go(func() error {
		defer close(chunks)
		return unlessStopped(ctx, readError(f.reader.Run(own, chunks)))
	})
	reading.Go(func() error {
		defer close(f.done)
		return unlessStopped(ctx, countAll(own, shard, chunks))
	})
}

// countAll counts chunks until there are no more.
func countAll(ctx context.Context, shard *Shard, chunks <-chan fetch.Chunk) error {
	for chunk := range chunks {
		err := shard.Apply(chunk)
		chunk.Release()
		if err == nil {
			err = shard.AwaitRoom(ctx)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// readError returns an error that tells what a person can do about a log that lacks records.
func readError(err error) error {
	var gone *fetch.OffsetError
	if errors.As(err, &gone) {
		return &RefusalError{err.Error(), rebuildAdvice}
	}
	return err
}

// unlessStopped returns nil for the error of a single partition that was stopped:
// the others continue.
func unlessStopped(ctx context.Context, err error) error {
	if errors.Is(err, context.Canceled) && ctx.Err() == nil {
		return nil
	}
	return err
}

// watch looks for new partitions, and ends with an error where the topic is
// another than the one counted.
func (e *engine) watch(ctx context.Context, partitions chan<- []int32) error {
	ticker := time.NewTicker(watchInterval)
	defer ticker.Stop()
	var known []int32
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-ticker.C:
		}
		topic, err := cluster.Describe(e.client, e.settings.Topic)
		if err != nil {
			continue // the readers say what is wrong
		}
		if err := checkSameTopic(e.ledger.identity, topic); err != nil {
			return err
		}
		if slices.Equal(topic.Partitions, known) {
			continue
		}
		select {
		case partitions <- topic.Partitions:
			known = topic.Partitions
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}
