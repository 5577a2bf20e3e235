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

// stalePages collects the keys that earlier states left in the snapshot topic.
type stalePages struct {
	// state is the ID of the current state.
	state string
	// keys holds the stale keys by input partition. An existing partition is tracked only if it has an entry.
	keys map[int32]map[string]bool
	// removedFrom is the first partition that the input topic does not have, or 0 to ignore such partitions. They are left by a
	// deleted topic of the same name.
	removedFrom int32
}

func (r stalePages) removed(partition int32) bool {
	return r.removedFrom > 0 && partition >= r.removedFrom
}

// observe processes the next message of the snapshot topic. The last message for each key wins.
func (r stalePages) observe(key string, m snapshot.Message) {
	if r.removed(m.Partition) && r.keys[m.Partition] == nil {
		r.keys[m.Partition] = map[string]bool{}
	}
	keys, wanted := r.keys[m.Partition]
	switch {
	case !wanted || m.PageID == "" && !r.removed(m.Partition): // the next publication replaces the marker
	case m.Deleted || m.Page != nil && m.Page.State == r.state || m.Marker != nil && m.Marker.State == r.state:
		delete(keys, key)
	default:
		keys[key] = true
	}
}

// writeTombstones deletes the pages that only earlier states have, for each partition that this state is about to publish
// for the first time. The owner of partition 0 also deletes the pages and markers of partitions that no longer exist.
// Readers ignore such messages, but nothing else would ever remove them from the topic.
func (o *publisher) writeTombstones(ctx context.Context, all []publication) error {
	stale := stalePages{keys: map[int32]map[string]bool{}}
	for _, p := range all {
		if p.first {
			stale.keys[p.marker.Partition], stale.state = map[string]bool{}, p.marker.State
		}
		if p.first && p.marker.Partition == 0 {
			stale.removedFrom = p.partitions
		}
	}
	if len(stale.keys) == 0 {
		return nil
	}
	if err := cmp.Or(o.scanStalePages(ctx, stale), ctx.Err()); err != nil {
		return fmt.Errorf("scan %s for pages from previous states: %w", o.snapshotTopic, err)
	}
	for _, p := range all { // if the machine is lost before it has replaced these pages, its successor needs them
		for _, c := range p.pages {
			delete(stale.keys[p.marker.Partition], snapshot.PageKey(p.marker.Partition, string(p.names.of(c.slot))))
		}
	}
	for _, partition := range slices.Sorted(maps.Keys(stale.keys)) {
		for keys := range slices.Chunk(slices.Sorted(maps.Keys(stale.keys[partition])), sendBatch) {
			if err := o.deleteKeys(ctx, partition, keys, stale.removed(partition)); err != nil {
				return err
			}
		}
	}
	return nil
}

// deleteKeys sends tombstones for an input partition. A removed partition has no owner, so it cannot be fenced.
func (o *publisher) deleteKeys(ctx context.Context, partition int32, keys []string, removed bool) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	var tombstones batch
	for _, key := range keys {
		tombstones = append(tombstones, o.message(partition, key, nil))
	}
	if removed {
		return o.send(tombstones)
	}
	return o.sendFenced(ctx, tombstones)
}

// scanStalePages reads the whole snapshot topic into stale. All messages for an input partition are expected in
// a single partition; see inputPartitioner.
func (o *publisher) scanStalePages(ctx context.Context, stale stalePages) error {
	partitions, err := o.client.Partitions(o.snapshotTopic)
	for i, partition := range partitions {
		if err == nil {
			err = o.read(ctx, o.snapshotTopic, partition, sarama.OffsetOldest, func(r *fetch.Record) {
				m, err := snapshot.Decode(r.Key, r.Value)
				if err == nil && int(m.Partition)%len(partitions) == i { // ignore undecodable and misplaced messages
					stale.observe(string(r.Key), m)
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
