package exporter

import (
	"context"
	"maps"
	"time"

	"github.com/IBM/sarama"

	"weir/jobs/fetch"
)

const (
	// markerCheckMaxLag and markerCheckMinAge select the cases in which a group may be caught up despite a
	// nonzero lag. A transaction marker occupies an offset, and many consumers commit the offset before it.
	markerCheckMaxLag = 100
	markerCheckMinAge = time.Minute
)

// offsetRange is the range of offsets that a group has not consumed in a partition.
type offsetRange struct {
	partition
	from, to int64
}

// unread returns the number of offsets before the first record of a range, and the age of that record.
func (w *watcher) unread(ctx context.Context, now time.Time, s offsetRange) (markers int64, age time.Duration) {
	first := s.from
	if s.to-s.from <= markerCheckMaxLag && w.ends[s.partition].age(now, first) >= markerCheckMinAge {
		first = w.nextRecord(ctx, s)
	}
	return first - s.from, w.ends[s.partition].age(now, first)
}

// nextRecord returns the offset of the first data record in a range, or the end of the range if it has only
// markers. If this cannot be determined, it returns the start, so that every offset counts as lag.
func (w *watcher) nextRecord(ctx context.Context, s offsetRange) int64 {
	if next, known := w.next[s]; known {
		return next
	}
	if ctx.Err() != nil || w.config.Net.TLS.Enable { // in a secured cluster, the exporter has no permission to read records
		return s.from
	}
	var alive []string
	for _, b := range w.brokers {
		if b.conn != nil {
			alive = append(alive, b.Is)
		}
	}
	client, err := sarama.NewClient(alive, w.config)
	if err != nil {
		return s.from
	}
	defer client.Close()
	ahead, err := fetch.Peek(ctx, client, s.Topic, s.ID, s.from, s.to)
	if err != nil || ahead.Open {
		return s.from
	}
	w.next[s] = ahead.Next
	return ahead.Next
}

// pruneNext evicts cached results for ranges that no longer end at the partition's end offset.
func (w *watcher) pruneNext(newest map[partition]int64) {
	maps.DeleteFunc(w.next, func(s offsetRange, _ int64) bool { return s.to != newest[s.partition] })
}
