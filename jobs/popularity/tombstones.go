package popularity

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/IBM/sarama"

	"weir/jobs/fetch"
	"weir/jobs/popularity/snapshot"
)

// tombstonesTimeout limits the scan for pages of earlier states. It is enough for tens of millions of messages.
// The scan delays publishing, but only once in the lifetime of a state.
const tombstonesTimeout = time.Minute

// stalePages holds the pages that earlier states left in the snapshot topic, by input partition. Only
// partitions that are keys of the map are tracked.
type stalePages map[int32]map[string]bool

// observe processes the next message of the snapshot topic. The last message for each page wins.
func (r stalePages) observe(m snapshot.Message, state string) {
	pages, wanted := r[m.Partition]
	switch {
	case !wanted || m.PageID == "":
	case m.Deleted || m.Page.State == state:
		delete(pages, m.PageID)
	default:
		pages[m.PageID] = true
	}
}

// writeTombstones deletes the pages of earlier states for each partition that this state is about to publish
// for the first time. Readers ignore such pages, but nothing else would ever remove them from the topic.
func (o *publisher) writeTombstones(ctx context.Context, all []publication) error {
	stale := stalePages{}
	state := ""
	for _, p := range all {
		if p.first {
			stale[p.marker.Partition], state = map[string]bool{}, p.marker.State
		}
	}
	if len(stale) == 0 {
		return nil
	}
	if err := cmp.Or(o.scanStalePages(ctx, stale, state), ctx.Err()); err != nil {
		return fmt.Errorf("scan %s for pages from previous states: %w", o.snapshotTopic, err)
	}
	var waiting batch
	for _, partition := range slices.Sorted(maps.Keys(stale)) {
		for _, page := range slices.Sorted(maps.Keys(stale[partition])) {
			if err := o.add(ctx, &waiting, partition, snapshot.PageKey(partition, page), nil); err != nil {
				return err
			}
		}
	}
	return o.sendFenced(ctx, waiting)
}

// scanStalePages reads the whole snapshot topic into stale. All messages for an input partition are expected in
// a single partition; see inputPartitioner.
func (o *publisher) scanStalePages(ctx context.Context, stale stalePages, state string) error {
	partitions, err := o.client.Partitions(o.snapshotTopic)
	for i, partition := range partitions {
		if err == nil {
			err = o.read(ctx, o.snapshotTopic, partition, sarama.OffsetOldest, func(r *fetch.Record) {
				m, err := snapshot.Decode(r.Key, r.Value)
				if err == nil && int(m.Partition)%len(partitions) == i { // ignore undecodable and misplaced messages
					stale.observe(m, state)
				}
			})
		}
	}
	return err
}

// cancelTombstones aborts the tombstone cleanup if it is running.
func (e *engine) cancelTombstones() {
	if stop := e.stopTombstones.Load(); stop != nil {
		(*stop)()
	}
}

// tombstonesOnce calls writeTombstones before a state's first publication. It gives up if the topic cannot be
// read in time, for example because of a missing ACL. It also gives up when a partition is released, because
// the next owner's pages must not be deleted.
func (e *engine) tombstonesOnce(ctx context.Context, all []publication) error {
	bounded, cancel := context.WithTimeout(ctx, tombstonesTimeout)
	defer cancel()
	e.stopTombstones.Store(&cancel)
	defer e.stopTombstones.Store(nil)
	err := e.publisher.writeTombstones(bounded, all)
	if err != nil && bounded.Err() != nil && ctx.Err() == nil {
		e.log.Warn("tombstone cleanup aborted; pages from previous states may remain in the snapshot topic, but readers ignore them", "error", err)
		err = nil
	}
	for i := range all {
		all[i].first = all[i].first && err != nil
	}
	return err
}
