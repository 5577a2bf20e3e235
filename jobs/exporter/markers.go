package exporter

import (
	"context"
	"maps"
	"time"

	"github.com/IBM/sarama"

	"weir/jobs/popularity/fetch"
)

const (
	// fewOffsets and stillFor say when a group may have read all records, although offsets are left: the end
	// of a transaction takes one, and many consumers commit the offset before it.
	markerCheckMaxLag = 100
	markerCheckMinAge = time.Minute
)

// stretch names the offsets that a group has left in a partition.
type offsetRange struct {
	partition
	from, to int64
}

// unread counts the records of a stretch, and tells the age of the oldest.
func (w *watcher) unread(ctx context.Context, now time.Time, s offsetRange) (records int64, age time.Duration) {
	age = w.ends[s.partition].age(now, s.from)
	if s.to-s.from <= markerCheckMaxLag && age >= markerCheckMinAge {
		s.from = w.nextRecord(ctx, s)
		age = w.ends[s.partition].age(now, s.from)
	}
	return max(0, s.to-s.from), age
}

// nextRecord returns the offset of a stretch's first record, or its end where it has none. If that is not
// known, each offset counts.
func (w *watcher) nextRecord(ctx context.Context, s offsetRange) int64 {
	if next, known := w.next[s]; known {
		return next
	}
	if ctx.Err() != nil || w.config.Net.TLS.Enable { // in a closed cluster, the exporter may read no record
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
	ahead, err := fetch.Peek(ctx, client, s.topic, s.id, s.from, s.to)
	if err != nil || ahead.Open {
		return s.from
	}
	w.next[s] = ahead.Next
	return ahead.Next
}

// forgetNext keeps what is known of stretches that end where their partitions do.
func (w *watcher) pruneNext(newest map[partition]int64) {
	maps.DeleteFunc(w.next, func(s offsetRange, _ int64) bool { return s.to != newest[s.partition] })
}
