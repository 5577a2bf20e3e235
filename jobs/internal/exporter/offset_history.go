package exporter

import (
	"maps"
	"time"
)

// maxSamples is the number of end offsets kept per partition. At one poll every 30 s, it covers at least two
// hours.
const maxSamples = 480

// keepUnseen is how long the history of a partition is kept after it was last seen. A failed broker hides the
// partitions that it leads and the groups that it coordinates.
const keepUnseen = 24 * time.Hour

// offsetHistory holds the observed end offsets of a partition, oldest first.
type offsetHistory []offsetSample

// offsetSample is an end offset with the first and last time at which it was observed.
type offsetSample struct {
	since, until time.Time
	offset       int64
}

// recordEndOffsets adds the latest end offsets to the histories, and drops partitions that no group has
// consumed for keepUnseen.
func (w *watcher) recordEndOffsets(now time.Time, newest map[partition]int64) {
	maps.DeleteFunc(w.ends, func(_ partition, e *offsetHistory) bool { return now.Sub((*e)[len(*e)-1].until) > keepUnseen })
	for p, offset := range newest {
		if w.ends[p] == nil {
			w.ends[p] = &offsetHistory{}
		}
		w.ends[p].add(now, offset)
	}
}

func (e *offsetHistory) add(at time.Time, offset int64) {
	all := *e
	last := len(all) - 1
	switch {
	case last >= 0 && all[last].offset == offset:
		all[last].until = at
		return
	case last >= 0 && all[last].offset > offset: // the topic was recreated
		all = nil
	case len(all) == maxSamples: // downsample; every second sample is still accurate enough
		for i := range maxSamples / 2 {
			all[i] = all[2*i+1]
		}
		all = all[:maxSamples/2]
	}
	*e = append(all, offsetSample{at, at, offset})
}

// age estimates the age of the record at offset, or returns 0 if it has not been written yet. Write times
// between two samples are interpolated linearly. For a record that predates the first sample, the result is a
// lower bound.
func (e *offsetHistory) age(now time.Time, offset int64) time.Duration {
	all := *e
	for i, after := range all {
		if after.offset <= offset {
			continue
		}
		if i == 0 {
			return now.Sub(after.since)
		}
		before := all[i-1]
		fraction := float64(offset-before.offset) / float64(after.offset-before.offset)
		return now.Sub(before.until.Add(time.Duration(fraction * float64(after.since.Sub(before.until)))))
	}
	return 0
}
