package popularity

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/IBM/sarama"

	"weir/jobs/popularity/fetch"
	"weir/jobs/popularity/snapshot"
)

// tombstonesLimit limits the search for pages of earlier states: enough for tens of
// millions. Publications wait for it, once in a state's life.
const tombstonesTimeout = time.Minute

// remnants holds the pages of earlier states in the snapshot topic, by input
// partition. Its keys are the partitions that are searched.
type stalePages map[int32]map[string]bool

// see takes the topic's next message; the last one of a page counts.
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

// writeTombstones deletes the pages of earlier states from partitions where this state is
// published for the first time: its own pages follow. Readers skip those that stay,
// but nothing else would ever delete them.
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
		return fmt.Errorf("look for pages of earlier states in %s: %w", o.snapshotTopic, err)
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

// look reads the snapshot topic, where messages of an input partition are in one
// partition: see byInput.
func (o *publisher) scanStalePages(ctx context.Context, stale stalePages, state string) error {
	partitions, err := o.client.Partitions(o.snapshotTopic)
	for i, partition := range partitions {
		if err == nil {
			err = o.read(ctx, o.snapshotTopic, partition, sarama.OffsetOldest, func(r *fetch.Record) {
				m, err := snapshot.Decode(r.Key, r.Value)
				if err == nil && int(m.Partition)%len(partitions) == i { // others stay
					stale.observe(m, state)
				}
			})
		}
	}
	return err
}

// endTombstones ends the search and the writing, where they are under way.
func (e *engine) cancelTombstones() {
	if stop := e.stopTombstones.Load(); stop != nil {
		(*stop)()
	}
}

// tombstonesOnce calls writeTombstones before the first attempt to publish. It gives up if the
// topic cannot be read, for example without the right to, and if a partition is
// released: its next owner's pages must not be deleted.
func (e *engine) tombstonesOnce(ctx context.Context, all []publication) error {
	bounded, cancel := context.WithTimeout(ctx, tombstonesTimeout)
	defer cancel()
	e.stopTombstones.Store(&cancel)
	defer e.stopTombstones.Store(nil)
	err := e.publisher.writeTombstones(bounded, all)
	if err != nil && bounded.Err() != nil && ctx.Err() == nil {
		e.log.Warn("pages of earlier states may stay in the snapshot topic; readers pass over them", "because", err)
		err = nil
	}
	for i := range all {
		all[i].first = all[i].first && err != nil
	}
	return err
}
