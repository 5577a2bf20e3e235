package popularity

import (
	"context"
	"errors"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"weir/jobs/fetch"
	"weir/jobs/kafkaclient"
	"weir/jobs/popularity/request"
	"weir/jobs/popularity/store"
)

const (
	// watchInterval is how often the topic's metadata is checked for new partitions or a recreated topic.
	watchInterval = 10 * time.Second
	// shareInterval is how often partitions are rebalanced between instances. It is a tenth of the lease, after
	// which other instances would take over our partitions.
	shareInterval = time.Second
)

// follower consumes and counts one partition.
type follower struct {
	reader *fetch.Reader
	stop   context.CancelFunc
	done   chan struct{} // closed when counting has stopped
}

// rebalance acquires the partitions assigned to this instance and releases its surplus partitions.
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
	if isRewound(taken, e.ledger.identity) {
		return errRewound
	}
	e.writers.confirm(taken)
	started := time.Now()
	reporting, stop := context.WithCancel(ctx)
	defer stop()
	go progress.report(reporting, e.log)
	if err := e.ledger.LoadAssigned(ctx, taken, progress); err != nil {
		if len(e.followers) > 0 && errors.Is(err, context.Canceled) && ctx.Err() != nil {
			return nil // shutting down; let run publish the partitions that are already loaded
		}
		return err
	}
	for partition, position := range taken {
		e.log.Info("partition acquired", "partition", partition, "epoch", position.Epoch, "offset", position.Next, "pages", position.Pages)
		e.follow(ctx, reading, partition)
	}
	e.updateOthers()
	e.log.Info("state loaded", "state", e.ledger.identity.State, "partitions", len(e.ledger.shards), "pages", e.ledger.Pages(),
		"took", time.Since(started).Round(time.Millisecond))
	return nil
}

// release commits the counts of a partition and gives up its ownership.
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
		f.forget(partition) // the identity is useless once the partition is released
	}
	e.log.Info("partition released", "partition", partition, "offset", e.ledger.Position(partition).Next)
	e.meters.forget(partition)
	return e.ledger.Drop(ctx, partition)
}

// publishFinal publishes the committed totals of a partition that is being released. The next owner would do so
// too, but all instances might exit before one acquires the partition.
func (e *engine) publishFinal(ctx context.Context, partition int32) {
	if !e.snapshots.idle() || !e.ledger.HasUnpublished(partition) {
		return
	}
	if pub := e.ledger.publish(partition); !pub.first { // skip a first publication, which needs a slow scan for pages of earlier states
		e.snapshots.submit([]publication{pub})
		e.awaitDeliveries(ctx)
	}
}

// awaitDeliveries waits until no snapshot message or dead letter is in flight. One that arrived after the next
// owner's messages would make stale totals look current, or duplicate a dead letter.
func (e *engine) awaitDeliveries(ctx context.Context) {
	const pollInterval = 10 * time.Millisecond
	ctx, cancel := context.WithTimeout(ctx, closeTimeout)
	defer cancel()
	for !e.snapshots.idle() || !e.deadLetters.idle() {
		select {
		case <-time.After(pollInterval):
		case <-ctx.Done():
			e.log.Warn("releasing partition while snapshots or dead letters are still in flight", "waited", closeTimeout)
			return
		}
	}
}

// follow starts the goroutines that fetch and count a partition.
func (e *engine) follow(ctx context.Context, reading *errgroup.Group, partition int32) {
	shard := e.ledger.Shard(partition)
	own, stop := context.WithCancel(ctx)
	from := readPosition(e.settings.Topic, e.topicID, partition, shard.position)
	f := &follower{fetch.NewReader(e.client, from, e.log), stop, make(chan struct{})}
	e.followers[partition] = f
	chunks := make(chan fetch.Chunk, 1) // prefetch one chunk while the previous one is counted
	reading.Go(func() error {
		defer close(chunks)
		return unlessStopped(ctx, e.readError(f.reader.Run(own, chunks)))
	})
	reading.Go(func() error {
		defer close(f.done)
		return unlessStopped(ctx, countAll(own, shard, chunks))
	})
}

// countAll applies chunks to the shard until the channel is closed.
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

// readError converts fetch.ErrReplaced to a *RefusalError. Other errors are returned unchanged.
func (e *engine) readError(err error) error {
	if errors.Is(err, fetch.ErrReplaced) {
		return replacedError(e.settings.Topic)
	}
	return err
}

// unlessStopped suppresses the cancellation error from stopping a single partition, so that the other
// partitions keep running.
func unlessStopped(ctx context.Context, err error) error {
	if errors.Is(err, context.Canceled) && ctx.Err() == nil {
		return nil
	}
	return err
}

// watch polls the topic's metadata and sends the partition list whenever it changes. It returns an error if the
// topic or the snapshot topic has been replaced.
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
		// An update that did not restart the job must not let it take over later.
		if err := request.Done(".", request.TakeOver); err != nil {
			return err
		}
		topic, err := kafkaclient.Describe(e.client, e.settings.Topic)
		if err != nil {
			continue // the readers log connection problems
		}
		if err := checkSameTopic(e.ledger.identity, topic); err != nil {
			return err
		}
		if snapshots, err := kafkaclient.Describe(e.client, e.settings.SnapshotTopic); err == nil && snapshots.ID != "" && snapshots.ID != e.ledger.identity.SnapshotTopicID {
			return &store.LostError{Reason: "topic " + snapshots.Name + " was recreated, so all totals must be published again"}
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
