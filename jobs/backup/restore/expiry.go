package restore

import (
	"context"
	"math"
	"slices"
	"strconv"
	"strings"

	"weir/jobs/backup/archive"
	"weir/jobs/fetch"
)

// Expiry estimates how much of the restored data is already beyond one of the topic's final settings.
type Expiry struct {
	// Setting is the limit or the cleanup policy, as NAME=VALUE.
	Setting string `json:"setting"`
	// Records counts offsets. For compaction, it is all of them, although the last record of each key stays.
	Records int64 `json:"records"`
	// Bytes is their size in one replica, from the average size of a stored record.
	Bytes int64 `json:"bytes"`
	// Held is true for a retention limit, which the restore leaves at -1 so that these records stay.
	Held bool `json:"held"`
}

// retentionLimit returns the value of a retention setting, and whether it deletes records.
func retentionLimit(settings map[string]string, name string) (int64, bool) {
	limit, err := strconv.ParseInt(settings[name], 10, 64)
	return limit, err == nil && limit >= 0 && strings.Contains(settings["cleanup.policy"], "delete")
}

// retentionTime returns the latest time, in milliseconds, at which Kafka may be applying retention.ms.
func (r Request) retentionTime() int64 {
	if r.TimeUnknown {
		return math.MaxInt64 / 2 // leaves room for the subtraction of a negative timestamp
	}
	return r.Now().UnixMilli()
}

// planExpiry estimates from the backup, because the records are not in Kafka yet.
func (r Request) planExpiry(ctx context.Context, t *Topic) error {
	p, final, size := t.point, t.marker.Limits, t.point.source.RecordBytes()
	add := func(name string, records int64) {
		if records > 0 {
			t.Expiries = append(t.Expiries, Expiry{name + "=" + final[name], records, int64(float64(records) * size), name != "cleanup.policy"})
		}
	}
	if limit, ok := retentionLimit(final, "retention.ms"); ok {
		records, err := p.olderThan(ctx, r.Archive, r.retentionTime()-limit)
		if err != nil {
			return err
		}
		add("retention.ms", records)
	}
	if limit, ok := retentionLimit(final, "retention.bytes"); ok && size > 0 {
		excess := 0.0
		for i, from := range p.from {
			excess += max(0, float64(p.until[i]-from)-float64(limit)/size)
		}
		add("retention.bytes", int64(excess+0.5))
	}
	if strings.Contains(final["cleanup.policy"], "compact") {
		add("cleanup.policy", t.Offsets)
	}
	return nil
}

// olderThan counts the point's offsets before a timestamp. It bisects the segments, and so assumes that timestamps mostly increase.
func (p *point) olderThan(ctx context.Context, a archive.Archive, timestamp int64) (records int64, err error) {
	rest := *p.source
	if rest.FirstSegment, err = a.Seek(ctx, p.source, p.from); err != nil {
		return 0, err
	}
	last, _, err := a.SearchSegments(ctx, &rest, func(s *archive.Segment) bool { return !slices.Equal(offsetsAt(s, timestamp), s.First()) })
	if last == nil {
		return 0, err
	}
	ends := offsetsAt(last, timestamp)
	for i, from := range p.from {
		records += max(0, min(archive.At(ends, i), p.until[i])-from)
	}
	return records, nil
}

// offsetsAt returns the offset of each partition's first batch that is not older than a timestamp, or the segment's end.
func offsetsAt(s *archive.Segment, timestamp int64) []int64 {
	offsets := slices.Clone(s.Next)
	for p, batches := range s.Batches {
		for b := range fetch.Batches(batches) {
			if b.MaxTime >= timestamp || b.MaxTime == fetch.NoTime {
				offsets[p] = b.Offset
				break
			}
		}
	}
	return offsets
}
