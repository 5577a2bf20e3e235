package popularity

import (
	"context"
	"maps"
	"slices"

	"weir/jobs/fetch"
	"weir/jobs/popularity/snapshotlog"
	"weir/jobs/popularity/store"
)

// place is an offset in a partition of the snapshot topic.
type place struct {
	partition int32
	offset    int64
}

// expectedRecords holds the checksums of records that the snapshot topic must still have: the acknowledged markers
// that have not been read back, and the last record that was read. A log loses only its end, so they prove that
// no earlier publication is lost.
type expectedRecords map[place]uint32

// checksum omits the timestamp, which the broker can set.
func checksum(key, value []byte) uint32 {
	return fetch.SampleOf(&fetch.Record{Key: key, Value: value}).Checksum
}

// lastRecords returns the last record of each partition.
func lastRecords(ctx context.Context, topic snapshotlog.Log) (expectedRecords, error) {
	from, err := topic.Ends(ctx)
	if err != nil {
		return nil, err
	}
	last := expectedRecords{}
	for partition, end := range from {
		last[place{partition, end - 1}] = 0
		from[partition] = end - 1
	}
	found := expectedRecords{}
	_, err = topic.ReadPartitions(ctx, from, func(partition int32, r *fetch.Record) {
		at := place{partition, r.Offset}
		if _, wanted := last[at]; wanted {
			found[at] = checksum(r.Key, r.Value)
		}
	})
	return found, err
}

// readAndCompare visits the records from next on, and reports whether an expected record is lost. One that compaction
// has removed is not. It returns the offsets at which to continue, and then expects only the records before them.
func (x expectedRecords) readAndCompare(
	ctx context.Context, topic snapshotlog.Log, next snapshotlog.Offsets, visit func(*fetch.Record),
) (ends snapshotlog.Offsets, lost bool, err error) {
	from := maps.Clone(next)
	for at := range x {
		if at.offset < from[at.partition] {
			from[at.partition] = at.offset
		}
	}
	last := map[int32]*fetch.Record{}
	ends, err = topic.ReadPartitions(ctx, from, func(partition int32, r *fetch.Record) {
		if sum, expected := x[place{partition, r.Offset}]; expected && sum != checksum(r.Key, r.Value) {
			lost = true
		}
		if r.Offset >= next[partition] {
			visit(r)
		}
		if last[partition] == nil {
			last[partition] = new(fetch.Record)
		}
		saved := last[partition]
		saved.Offset = r.Offset
		saved.Key = append(saved.Key[:0], r.Key...)
		saved.Value = append(saved.Value[:0], r.Value...)
	})
	if err != nil {
		return next, lost, err
	}
	beyondEnd := func(at place) bool { return at.offset >= ends[at.partition] }
	lost = lost || slices.ContainsFunc(slices.Collect(maps.Keys(x)), beyondEnd)
	clear(x)
	for partition, r := range last {
		x[place{partition, r.Offset}] = checksum(r.Key, r.Value)
	}
	return ends, lost, nil
}

// expect adds an acknowledged marker to the records that the topic must have.
func (w *writerWatch) expect(at place, sum uint32) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.next != nil { // otherwise the topic is unreadable, and the records would accumulate
		w.expected[at] = sum
	}
}

// confirm lowers the published offsets of newly acquired partitions to their last markers. The topic may
// have lost publications that no calculator was watching.
func (w *writerWatch) confirm(taken map[int32]store.Position) {
	w.seenMu.Lock()
	defer w.seenMu.Unlock()
	for partition, p := range taken {
		next, seen := w.seen[partition]
		switch {
		case seen:
			p.Published = min(p.Published, next)
		case w.blind: // a search for the pages of earlier states would delay the publication
			p.Published = p.First
		default:
			p = p.Unpublished()
		}
		taken[partition] = p
	}
}

// markUnpublished stores an identity, and that all totals must be published again.
func markUnpublished(
	ctx context.Context, state store.Store, id store.Identity, positions map[int32]store.Position,
) error {
	for partition, position := range positions {
		positions[partition] = position.Unpublished()
	}
	return state.Begin(ctx, id, positions)
}
