package exporter

import (
	"maps"
	"time"
)

// mostEnds bounds what is remembered of a partition: with a look every 30 s, at least two hours.
const maxSamples = 480

// keepUnseen is the time for which a partition is remembered that is not seen. A broker that fails hides
// the partitions that it leads, and the groups that it coordinates.
const keepUnseen = 24 * time.Hour

// ends remembers the end offsets that a partition had, the oldest first.
type offsetHistory []offsetSample

// end is an offset, and the first and the last time at which it was the partition's end.
type offsetSample struct {
	since, until time.Time
	offset       int64
}

// remember notes the ends of partitions, and forgets those that nobody reads any more.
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
	case last >= 0 && all[last].offset > offset: // the topic was made anew
		all = nil
	case len(all) == maxSamples: // every other one still tells the time well enough
		for i := range maxSamples / 2 {
			all[i] = all[2*i+1]
		}
		all = all[:maxSamples/2]
	}
	*e = append(all, offsetSample{at, at, offset})
}

// behind returns the age of the record at an offset, or 0 where there is none yet. Between two looks, records
// count as written at an even pace. What was there before the first look is at least as old as that.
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
